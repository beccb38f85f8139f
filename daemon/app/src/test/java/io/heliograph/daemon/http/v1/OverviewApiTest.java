package io.heliograph.daemon.http.v1;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.command.Command;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.daemon.http.Client.Reply;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.daemon.http.Trio;
import io.heliograph.net.HostPort;
import io.heliograph.testing.Patience;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code GET /v1/overview}. */
class OverviewApiTest {

    private static JsonNode rows(TestNode node, String query) {
        return node.client.get("/v1/overview" + query).json().path("clusters");
    }

    /** Waits for one line for each row: the alias, and what the data centres name. */
    private static void awaitNamed(TestNode node, String query, String... expected) {
        await().atMost(Patience.seconds(20))
                .untilAsserted(() -> assertThat(rows(node, query))
                        .extracting(row -> row.path("alias").asText() + ": "
                                + String.join(
                                        ", ",
                                        row.path("named")
                                                .valueStream()
                                                .map(each -> each.path("master").asText() + " "
                                                        + each.path("state").asText())
                                                .toList()))
                        .containsExactly(expected));
    }

    @Test
    void when_a_store_lacks_a_master_then_that_cluster_comes_first_with_the_master_that_the_store_names()
            throws Exception {
        try (Trio trio = new Trio().open()) {
            trio.setMaster("a", "db1:1");
            trio.setMaster("b", "db2:1");
            String unchanged = "a: db1:1 current, db1:1 current, db1:1 current";
            awaitNamed(trio.dc1, "", unchanged, "b: db2:1 current, db2:1 current, db2:1 current");

            Trio.takeDown(trio.dc2);
            trio.setMaster("b", "db3:1");
            trio.setMaster("b", "db4:1");

            String stale = "b: db4:1 current, db2:1 old, db4:1 current";
            awaitNamed(trio.dc1, "", stale, unchanged);
            awaitNamed(trio.dc1, "?problems=true", stale);
            JsonNode overview = trio.dc1.client.get("/v1/overview").json();
            assertThat(overview.at("/clusters/0/health/severity").asText()).isEqualTo("critical");
            assertThat(overview.at("/clusters/0/named").findValuesAsText("severity"))
                    .containsExactly("null", "critical", "null");
            assertThat(overview.path("nodes"))
                    .filteredOn(node -> node.path("severity").asText().equals("critical"))
                    .extracting(node -> node.path("id").asText())
                    .containsExactly("dc2");
            assertThat(overview.findValues("changedAt"))
                    .extracting(JsonNode::isTextual)
                    .containsExactly(true, false);
        }
    }

    @Test
    void when_a_node_does_not_respond_then_its_master_is_not_shown_as_confirmed() throws Exception {
        try (Trio trio = new Trio().open()) {
            trio.setMaster("a", "db1:1");
            awaitNamed(trio.dc1, "", "a: db1:1 current, db1:1 current, db1:1 current");
            trio.dc3.log.becomeSilent();

            assertThat(rows(trio.dc1, "").findValuesAsText("evidence"))
                    .containsExactly("confirmed", "confirmed", "unknown");
        }
    }

    @Test
    void when_a_node_has_not_applied_a_master_then_its_stores_are_not_shown_as_current() throws Exception {
        try (Trio trio = new Trio().open()) {
            trio.setMaster("a", "db1:1");
            awaitNamed(trio.dc1, "", "a: db1:1 current, db1:1 current, db1:1 current");
            trio.dc1.state.setMaster("a", "db2:1");

            awaitNamed(trio.dc1, "", "a: db2:1 current, db1:1 old, db1:1 old");
        }
    }

    @Test
    void when_a_store_lacks_more_than_it_can_list_then_no_cluster_is_shown_as_current() throws Exception {
        try (TestNode node = TestNode.alone()) {
            Trio.takeDown(node);
            node.delivery.open();
            IntStream.range(0, 1_100).forEach(i -> node.state.setMaster("c" + i, "db" + i + ":1"));

            List<String> states = IntStream.of(0, 1_000)
                    .mapToObj(offset -> rows(node, "?limit=1000&offset=" + offset))
                    .flatMap(JsonNode::valueStream)
                    .map(row -> row.at("/named/0/state").asText())
                    .toList();

            assertThat(states).hasSize(1_100).doesNotContain("current", "");
        }
    }

    @Test
    @Tag("ci")
    void when_there_are_ten_thousand_clusters_then_the_response_is_small_and_search_finds_a_replica() throws Exception {
        try (TestNode node = TestNode.alone()) {
            IntStream.range(0, 10_000).forEach(i -> node.state.setMaster("c" + i, "db" + i + ":1"));
            node.monitor("c7", Monitoring.Kind.MYSQL, List.of(new HostPort("db7", 1), new HostPort("spare", 1)));

            Reply all = node.client.get("/v1/overview");

            assertThat(all.json().path("total").asInt()).isEqualTo(10_000);
            assertThat(all.json().path("clusters")).hasSize(100);
            assertThat(all.body()).hasSizeLessThan(100_000);
            assertThat(rows(node, "?offset=9998").findValuesAsText("alias")).containsExactly("c9998", "c9999");
            assertThat(rows(node, "?search=SPAR")).singleElement().satisfies(row -> {
                assertThat(row.path("alias").asText()).isEqualTo("c7");
                assertThat(row.path("replicas").asInt()).isEqualTo(1);
            });
        }
    }

    @Test
    void when_a_cluster_waits_for_its_first_master_then_it_is_listed_apart() throws Exception {
        try (TestNode node = TestNode.alone()) {
            node.client.call("PUT", "/v1/clusters/later/declaration", "{}");

            assertThat(node.client
                            .get("/v1/overview?search=LAT")
                            .json()
                            .at("/waiting/0")
                            .asText())
                    .isEqualTo("later");
            assertThat(node.client
                            .get("/v1/overview?search=x")
                            .json()
                            .path("waitingCount")
                            .asInt())
                    .isZero();
        }
    }

    @Test
    void when_many_clusters_have_a_problem_then_the_status_can_omit_the_list() throws Exception {
        try (TestNode node = TestNode.alone()) {
            for (String alias : List.of("a", "b", "c")) {
                node.state.setMaster(alias, alias + ":1");
                node.monitor(alias, Monitoring.Kind.MYSQL, List.of(new HostPort(alias, 1), new HostPort(alias, 2)));
                node.masters.append(new Command.WithdrawMaster(
                        alias,
                        node.state
                                .machine()
                                .state()
                                .clusters()
                                .get(alias)
                                .orElseThrow()
                                .revision()
                                .value(),
                        1,
                        true));
            }
            JsonNode all = node.client.get("/v1/status").json();

            JsonNode limited = node.client.get("/v1/status?limit=1").json();

            assertThat(all.path("problems")).hasSizeGreaterThanOrEqualTo(3);
            assertThat(limited.path("problems")).hasSize(1);
            assertThat(limited.path("headline")).isEqualTo(all.path("headline"));
        }
    }

    @Test
    void when_the_history_is_filtered_then_the_limit_counts_the_newest_changes_of_that_cluster() throws Exception {
        try (TestNode node = TestNode.alone()) {
            for (int port = 1; port <= 4; port++) {
                node.state.setMaster("a", "db1:" + port);
                node.state.setMaster("b", "db2:" + port);
            }

            assertThat(node.client.get("/v1/history?cluster=a&limit=2").json().findValuesAsText("to"))
                    .containsExactly("db1:4", "db1:3");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "overview?limit=1001, 400",
        "overview?limit=-1, 400",
        "overview?offset=-1, 400",
        "overview?problems=yes, 400",
        "overview?serach=a, 400",
        "overview?cluster=nosuch, 404",
        "status?limit=x, 400",
        "history?limit=x, 400"
    })
    void when_the_query_is_invalid_then_it_is_rejected(String target, int status) throws Exception {
        try (TestNode node = TestNode.alone()) {
            assertThat(node.client.get("/v1/" + target).status()).isEqualTo(status);
        }
    }
}
