package io.heliograph.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.command.Command;
import io.heliograph.command.FormatLevel;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.failover.db.client.FakeDatabase;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The commands that automation repeats, against a node with a real HTTP server. */
@Tag("ci")
class FleetCommandsTest {

    private static final String ADD = "cluster add orders db1:3306@dc1 --server db2:3306@dc2 --server db3:3306@dc3";

    @TempDir
    private Path directory;

    private TestNode node;

    @BeforeEach
    void start() throws IOException {
        use(TestNode.alone());
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private void use(TestNode started) {
        node = started;
        node.commit(new Command.RaiseLevel(FormatLevel.FORMER_ALIASES));
    }

    private Run run(String command) {
        return Run.atUrl("http://127.0.0.1:" + node.port(), command.split(" "));
    }

    private String done(String command) {
        Run run = run(command);
        assertThat(run.exitCode()).as(run.err()).isZero();
        return run.out();
    }

    private String apply(String clusters, String options) throws IOException {
        return done(
                "apply -f " + Files.writeString(directory.resolve("clusters.yaml"), "clusters: " + clusters) + options);
    }

    @Test
    void when_a_cluster_is_renamed_then_its_old_alias_follows_the_master_until_it_is_removed() throws IOException {
        done("cluster add orders db1:3306");
        done("publish orders db2:3306");
        done("cluster rename orders sales");
        assertThat(done("cluster rename orders sales")).startsWith("unchanged");

        done("publish orders db3:3306 --register");
        assertThat(done("kv get mysql/master/sales")).contains("db3:3306");
        done("publish sales db4:3306");
        assertThat(done("kv get mysql/master/orders")).contains("db4:3306");
        assertThat(done("history sales")).contains("db1:3306", "db2:3306", "db3:3306", "db4:3306");
        assertThat(done("history orders")).isEqualTo(done("history sales"));
        assertThat(done("cluster list")).doesNotContain("orders");
        Path outdated = Files.writeString(directory.resolve("old.yaml"), "clusters: {orders: {}}");
        assertThat(run("apply --prune --dry-run -f " + outdated).err()).contains("renamed to sales");

        done("cluster remove orders --delete-keys");
        assertThat(run("kv get mysql/master/orders").exitCode()).isEqualTo(1);
        assertThat(run("publish orders db5:3306").exitCode()).isEqualTo(1);
        assertThat(done("kv get mysql/master/sales")).contains("db4:3306");
    }

    @Test
    void when_a_removal_is_repeated_then_it_succeeds_and_can_still_delete_the_keys() {
        done("cluster add orders db1:3306");
        done("cluster remove orders");
        assertThat(done("cluster remove orders")).startsWith("unchanged");
        assertThat(done("kv get mysql/master/orders")).contains("db1:3306");

        done("cluster remove orders --delete-keys");

        assertThat(run("kv get mysql/master/orders/port").exitCode()).isEqualTo(1);
        assertThat(done("cluster remove orders --delete-keys")).startsWith("unchanged");
    }

    @Test
    void when_apply_prunes_with_keys_then_only_those_of_the_omitted_cluster_are_deleted() throws IOException {
        apply("{a: {initial-master: 'db1:3306'}, b: {initial-master: 'db2:3306'}}", "");
        done("publish a db3:3306");

        apply("{a: {initial-master: 'db1:3306'}}", " --prune --delete-keys");

        assertThat(done("kv get mysql/master/a")).contains("db3:3306");
        assertThat(run("kv get mysql/master/b").exitCode()).isEqualTo(1);
    }

    @Test
    void when_a_new_cluster_cannot_be_monitored_then_its_initial_master_is_published() throws IOException {
        String file = "{a: {servers: ['db1:3306', 'db2:3306'], initial-master: 'db2:3306', auto-failover: true}}";

        assertThat(apply(file, "")).contains("1 added");
        assertThat(apply(file, "")).contains("1 unchanged");
        assertThat(done("cluster show a")).contains("db2:3306", "monitoring: off");
    }

    @ParameterizedTest
    @CsvSource({"--from db2:3306", "--from @dc2", "--candidate db1:3306", "--candidate @dc1"})
    void when_the_master_is_where_it_should_be_then_a_switchover_changes_nothing(String option) {
        done(ADD);
        int appended = node.log.appended();

        assertThat(done("switchover orders " + option))
                .startsWith("unchanged: the master of orders is db1:3306 in dc1");
        assertThat(node.log.appended()).isEqualTo(appended);
    }

    @ParameterizedTest
    @CsvSource({"@dc9, no server in dc9", "db9:3306, no server db9:3306"})
    void when_a_switchover_starts_from_a_place_without_a_server_then_it_says_so(String from, String note) {
        done(ADD);

        assertThat(done("switchover orders --from " + from))
                .startsWith("unchanged")
                .contains(note);
    }

    @Test
    void when_a_data_centre_is_in_maintenance_then_its_servers_are_avoided_but_not_in_maintenance() {
        done(ADD);
        done("cluster add users db4:3306@dc2 --server db5:3306@dc1");
        assertThat(run("maintenance @dc9 --for 1h").err()).contains("dc9");

        done("maintenance @dc2 --for 1h");

        assertThat(avoided()).containsExactly("dc2");
        assertThat(done("cluster show orders")).doesNotContain("maintenance: db2");
        assertThat(done("cluster list --data-centre dc2")).contains("users").doesNotContain("orders");
        done("maintenance @dc2 --end");
        assertThat(avoided()).isEmpty();
    }

    private List<String> avoided() {
        return node.state
                .machine()
                .state()
                .clusters()
                .get("orders")
                .orElseThrow()
                .restrictions()
                .avoidedDataCentres();
    }

    @Test
    void when_the_master_goes_into_maintenance_then_the_switchover_is_offered() {
        done(ADD);

        assertThat(run("maintenance db1:3306 --for 1h").err()).contains("heliograph switchover orders --from db1:3306");
    }

    @ParameterizedTest
    @CsvSource({
        "10.0.0.0/8:3306@dc1, prefix length",
        "10.1.8.1/28:3306@dc1, write 10.1.8.0/28",
        "db.example:3306@dc1, IPv4"
    })
    void when_a_range_is_invalid_then_the_error_names_the_cause(String range, String cause) {
        done(ADD);

        assertThat(run("cluster configure orders --admit " + range).err()).contains(cause);
    }

    @Test
    void when_a_node_verifies_no_certificates_then_it_admits_no_range_and_still_serves_its_replicas()
            throws IOException {
        node.close();
        use(TestNode.monitoring());
        try (FakeDatabase one = new FakeDatabase(1, true);
                FakeDatabase two = new FakeDatabase(2, true)) {
            two.follow(one);
            done("cluster add orders " + one.address() + " --server " + two.address());

            assertThat(run("cluster configure orders --admit 127.0.0.0/24:3306@dc1")
                            .err())
                    .contains("has no ca");
            await().atMost(Patience.seconds(20))
                    .untilAsserted(() -> assertThat(node.client
                                    .get("/api/cluster-osc-replicas/orders")
                                    .json()
                                    .findValues("Key")
                                    .toString())
                            .contains(Integer.toString(two.address().port()))
                            .doesNotContain(Integer.toString(one.address().port())));
        }
    }
}
