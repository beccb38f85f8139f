package io.heliograph.daemon.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.core.delivery.DriftSettings;
import io.heliograph.core.fakes.FakeStore;
import io.heliograph.core.layout.KeyLayout;
import io.heliograph.daemon.cli.Run;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.daemon.http.Trio;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What the API and the command line say while dc3 is not current. */
class BehindNodeTest {

    private static final String BEHIND = "Heliograph-Behind";
    private static final Duration LONG = Duration.ofMinutes(1);

    enum Fault {
        DISK("disk-stalled"),
        LAG("node-down"),
        NO_LEADER("node-down");

        private final String condition;

        Fault(String condition) {
            this.condition = condition;
        }
    }

    private Trio trio;

    @BeforeEach
    void start() throws IOException {
        trio = new Trio().open();
        trio.setMaster("orders", "db1:3306");
    }

    @AfterEach
    void stop() {
        trio.close();
    }

    private void begin(Fault fault) {
        switch (fault) {
            case DISK -> trio.dc3.log.diskWait = LONG;
            case LAG -> trio.dc3.log.lag = LONG;
            case NO_LEADER -> trio.dc3.log.loseLeader(LONG);
        }
    }

    private static Run run(String command, TestNode... nodes) {
        List<String> arguments = new ArrayList<>(List.of(command.split(" ")));
        for (TestNode node : nodes) {
            arguments.addAll(List.of("--endpoint", "http://127.0.0.1:" + node.port()));
        }
        return Run.of(arguments.toArray(String[]::new));
    }

    @ParameterizedTest
    @EnumSource
    void when_a_node_is_behind_then_its_responses_say_so_and_every_node_names_the_cause(Fault fault) {
        begin(fault);

        for (String path : List.of("/v1/clusters", "/v1/clusters/nosuch", "/api/master/orders", "/health/live")) {
            assertThat(trio.dc3.client.get(path).headers().firstValue(BEHIND)).isPresent();
            assertThat(trio.dc2.client.get(path).headers().firstValue(BEHIND)).isEmpty();
        }
        assertThat(trio.dc3.client.get("/v1/overview").json().path("current").asBoolean(true))
                .isFalse();
        for (TestNode node : List.of(trio.dc1, trio.dc3)) {
            assertThat(node.health.health().join().problems())
                    .extracting(each ->
                            each.subject() + " " + each.condition().kind().text())
                    .containsExactly("dc3 " + fault.condition);
        }
    }

    @ParameterizedTest
    @EnumSource
    void when_the_first_endpoint_is_behind_then_a_read_prefers_another_or_says_that_it_found_none(Fault fault) {
        begin(fault);
        trio.dc1.state.setMaster("orders", "db2:3306");
        trio.dc2.state.setMaster("orders", "db2:3306");

        for (String command : List.of("cluster list", "cluster show orders", "kv get mysql/master/orders")) {
            Run preferred = run(command, trio.dc3, trio.dc2);
            assertThat(preferred.out()).as(command).contains("db2:3306");
            assertThat(preferred.err()).as(command).isEmpty();

            Run only = run(command, trio.dc3);
            assertThat(only.out()).as(command).contains("db1:3306");
            assertThat(only.err()).as(command).containsOnlyOnce("found no current node");
        }
    }

    @Test
    void when_a_node_is_isolated_then_it_says_that_it_cannot_reach_a_leader() {
        begin(Fault.NO_LEADER);
        trio.dc1.log.close();
        trio.dc2.log.close();

        assertThat(run("leader", trio.dc3).err()).contains("dc3 cannot reach a leader");
        assertThat(run("status", trio.dc3).out()).contains("dc3 cannot reach a leader");
    }

    @Test
    void when_a_data_centre_has_no_external_store_then_the_headline_names_it_and_counts_the_others() {
        addStore(trio.dc1);
        assertThat(headline()).isEqualTo("All is well: 1 data centre has 1 master; dc2, dc3 have no store");

        addStore(trio.dc2);
        assertThat(headline()).isEqualTo("All is well: 2 data centres agree on 1 master; dc3 has no store");
    }

    private static void addStore(TestNode node) {
        node.delivery.put("consul", "consul", new FakeStore(), KeyLayout.CLASSIC, DriftSettings.DEFAULT);
        await().until(() -> node.delivery.status().stream().allMatch(store -> store.pending() == 0));
        node.recorder.recordChanges();
    }

    private String headline() {
        return trio.dc1.health.health().join().headline();
    }
}
