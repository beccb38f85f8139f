package io.heliograph.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.heliograph.core.config.Configuration;
import io.heliograph.core.config.ConfigurationLoader;
import io.heliograph.daemon.Daemon;
import io.heliograph.daemon.node.Bootstrap;
import io.heliograph.testing.Patience;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Commands against a real node that runs with the files of a plain {@code heliograph init}: TLS, tokens, no
 * state-changing GETs.
 */
@Isolated("a node sets the log level of the process")
@Tag("ci")
class InitializedNodeTest {

    @TempDir
    private static Path directory;

    private static Daemon node;

    @BeforeAll
    static void start() throws Exception {
        Path group = directory.resolve("group");
        Run init = Run.of(
                "init", "--group=test", "--directory=" + group, "--data-dir=data", "dc1=" + WarmUp.freeAddress());
        assertThat(init.err()).isEmpty();
        Files.move(group.resolve("cli"), directory.resolve("heliograph"));
        Path file = group.resolve("dc1/heliograph.yaml");
        // the level of logback-test.xml, which the node would override
        Configuration configuration = ConfigurationLoader.load(file, Map.of("HELIOGRAPH_LOG_LEVEL", "off"));
        Bootstrap.run(configuration);
        node = Daemon.start(configuration, file, () -> configuration);
        await().atMost(Patience.seconds(30))
                .until(() -> run("cluster list --consistent").exitCode() == 0);
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private static Run run(String line) {
        return Run.with(Map.of("XDG_CONFIG_HOME", directory.toString()), line.split(" "));
    }

    private static String done(String line) {
        Run run = run(line);
        assertThat(run.exitCode()).as(run.err()).isZero();
        return run.out();
    }

    @Test
    void when_masters_are_submitted_with_c_then_the_keys_are_rewritten_and_printed_as_by_orchestrator_client() {
        done("cluster add orders 127.0.0.31:3306");
        long before = revisionOf("orders");
        String[] keys = {
            "mysql/master/orders:127.0.0.31:3306",
            "mysql/master/orders/hostname:127.0.0.31",
            "mysql/master/orders/port:3306",
            "mysql/master/orders/ipv4:127.0.0.31",
            "mysql/master/orders/ipv6:"
        };

        run("-c submit-masters-to-kv-stores -alias orders").expectDone(keys);
        run("-c submit-masters-to-kv-stores -i 127.0.0.31").expectDone(keys);
        assertThat(done("-c submit-masters-to-kv-stores").lines()).containsSequence(keys);

        assertThat(revisionOf("orders")).isGreaterThan(before);
        run("-c submit-masters-to-kv-stores -alias nosuch")
                .expectFailure(1, "Unable to determine cluster name. clusterHint=nosuch");
        run("-c api -path submit-masters-to-kv-stores").expectFailure(1, "state-changing-gets");
    }

    @Test
    void when_a_cluster_is_renamed_and_forgotten_with_c_then_the_output_is_that_of_orchestrator_client() {
        done("cluster add users 127.0.0.32:3307");

        run("-c set-cluster-alias -i 127.0.0.32:3307 -alias people")
                .expectDone("Cluster 127.0.0.32:3307 now has alias 'people'");
        run("-c which-cluster-alias -i 127.0.0.32:3307").expectDone("people");
        run("-c forget-cluster -alias people").expectDone();

        assertThat(done("-c clusters-alias")).doesNotContain("people");
    }

    @Test
    void when_clusters_are_described_with_c_then_each_counts_its_servers() {
        done("cluster add single 127.0.0.41:1");
        done("cluster add pair 127.0.0.42:1 --server 127.0.0.43:1");

        assertThat(done("-c api -path cluster-info/alias/single")).contains("\"CountInstances\": 1,");
        assertThat(done("-c api -path cluster-info/alias/pair")).contains("\"CountInstances\": 2,");

        done("-c forget-cluster -alias single");
        done("-c forget-cluster -alias pair");
    }

    @Test
    void when_a_token_is_limited_to_some_clusters_then_it_can_rename_only_among_them() {
        done("cluster add eu-1 127.0.0.33:3306");
        Path token = directory.resolve("eu.token");
        done("token create eu --role write --cluster eu-* --secret-file " + token);
        String rename = "--token-file " + token + " -c set-cluster-alias -i 127.0.0.33:3306 -alias ";

        run(rename + "us-1").expectFailure(1, "may change only eu-*");
        done(rename + "eu-2");
    }

    @Test
    void when_a_leader_is_elected_with_c_then_the_hint_is_printed() {
        run("-c raft-elect-leader -hostname c1").expectDone("c1");
        run("-c raft-elect-leader -hostname nosuch")
                .expectFailure(1, "Cannot yield: no member with a vote is known as nosuch");
    }

    @Test
    void when_a_cluster_is_added_again_after_a_change_of_master_then_the_new_master_stays() {
        done("cluster add shop 127.0.0.34:3306");
        done("publish shop 127.0.0.35:3306");

        assertThat(done("cluster add shop 127.0.0.34:3306")).contains("unchanged", "master of shop: 127.0.0.35:3306");

        run("cluster show shop")
                .expectDone(
                        "last change of master: It is unknown whether writes were lost, because Heliograph did not"
                                + " promote the new master.",
                        "master 127.0.0.35:3306",
                        "monitoring: off",
                        "automatic failover: off");
        assertThat(done("history shop")).contains("published");
    }

    @Test
    void when_settings_are_changed_and_undone_then_each_command_prints_the_resulting_state() {
        assertThat(done("cluster add stock 127.0.0.36:1@dc1 --server 127.0.0.37:1@dc2"))
                .contains("monitoring: 127.0.0.36:1@dc1, 127.0.0.37:1@dc2 (mysql)", "automatic failover: off");
        assertThat(done("cluster configure stock --prefer 127.0.0.37:1 --same-dc-only --max-data-loss 5s"))
                .contains("preferred candidates: 127.0.0.37:1", "same data centre only: on", "maximum data loss: 5s");
        assertThat(done("pause stock --for 1h")).contains("paused until 2").doesNotContain("revision 0");
        assertThat(done("maintenance 127.0.0.37:1 --for 1h --reason patch"))
                .contains("maintenance: 127.0.0.37:1 until 2", "(patch)");
        assertThat(done("cluster show stock")).contains("paused until 2", "(patch)", "candidates: none");
        run("cluster configure stock --max-data-loss 1s").expectFailure(2, "--max-data-loss");
        run("cluster configure stock --failover-delay soon").expectFailure(2, "--failover-delay should be");
        assertThat(done("cluster configure stock --failover-delay 30s --cooldown none"))
                .contains("failover delay: 30s", "cooldown: 0s");
        assertThat(done("cluster configure stock --stall-timeout 5s"))
                .contains("stall timeout (overridden by the failover delay): 5s");
        assertThat(done("cluster configure stock --failover-delay default --cooldown default"))
                .contains("stall timeout: 5s")
                .doesNotContain("failover delay", "cooldown");
        assertThat(done("cluster configure stock --stall-timeout default")).doesNotContain("stall timeout");
        run("pause stock --for soon").expectFailure(2, "--for");
        run("token create short --role read --expires-in soon").expectFailure(2, "--expires-in: 'soon'");

        done("resume stock");
        done("maintenance 127.0.0.37:1 --end");
        done("acknowledge stock");
        assertThat(
                        done(
                                "cluster configure stock --prefer none --no-same-dc-only --max-data-loss none --server 127.0.0.37:1@none"))
                .contains(
                        "monitoring: 127.0.0.36:1@dc1, 127.0.0.37:1 (mysql)\nautomatic failover: off\nfailover readiness");
        assertThat(done("cluster configure stock --no-monitor")).contains("monitoring: off");
    }

    @Test
    void when_bootstrap_cannot_listen_then_the_error_names_the_key_and_the_address() throws Exception {
        // the running node has the address
        Configuration second = ConfigurationLoader.load(
                directory.resolve("group/dc1/heliograph.yaml"),
                Map.of("HELIOGRAPH_NODE_DATA_DIR", directory.resolve("second").toString()));

        assertThatThrownBy(() -> Bootstrap.run(second))
                .hasMessageContaining("raft.listen " + second.raft().listen());
    }

    @Test
    void when_bootstrap_is_repeated_on_a_running_member_then_only_the_same_group_is_unchanged() throws Exception {
        Path file = directory.resolve("group/dc1/heliograph.yaml");
        Run.of("bootstrap", "--config=" + file).expectDone("unchanged: dc1 is a member of group test already");
        assertThat(Run.of("bootstrap", "--config=" + file, "-o", "json").out())
                .containsIgnoringWhitespaces("\"changed\":false");

        Path other = Files.writeString(
                file.resolveSibling("other.yaml"),
                Files.readString(file).replaceFirst("(?m)^group: .*", "group: other"));
        Run.of("bootstrap", "--config=" + other).expectFailure(1, "not to node 'dc1' of group 'other'");
    }

    /** As a user without settings, on the machine of the node with this file. */
    private static Run onNode(String file, String... arguments) {
        return Run.with(
                Map.of(
                        "HELIOGRAPH_CONFIG",
                        directory.resolve("group/dc1").resolve(file).toString()),
                arguments);
    }

    @Test
    void when_a_command_runs_on_the_nodes_machine_then_it_can_read_without_options() throws Exception {
        Path file = directory.resolve("group/dc1/heliograph.yaml");
        Files.writeString(file.resolveSibling("typo.yaml"), Files.readString(file) + "lgo: {}\n");

        assertThat(onNode("heliograph.yaml", "status").out()).contains("dc1");
        assertThat(onNode("heliograph.yaml", "leader").out()).startsWith("dc1 https://");
        assertThat(onNode("typo.yaml", "leader").out()).startsWith("dc1 https://");
        onNode("heliograph.yaml", "submit").expectFailure(1, "does not allow this");
    }

    @Test
    void when_the_endpoint_is_no_member_then_it_does_not_get_the_nodes_token() throws Exception {
        try (FakeServer other = new FakeServer()) {
            onNode("heliograph.yaml", "leader", "-e", other.url());

            assertThat(other.authorizations).containsOnly("");
        }
    }

    @Test
    void when_the_node_has_answered_then_the_error_does_not_ask_whether_it_runs() {
        String url = done("leader").strip().split(" ")[1];
        Run clear = Run.atUrl(url.replace("https:", "http:"), "leader");
        Run untrusted = Run.atUrl("https://127.0.0.1:1," + url, "leader");

        clear.expectFailure(3, "it may require https://");
        untrusted.expectFailure(3, url + " cannot be reached: TLS failed");
        assertThat(clear.err() + untrusted.err()).doesNotContain("running");
    }

    @Test
    void when_the_data_directory_is_another_groups_then_check_config_rejects_the_file() throws Exception {
        Path file = directory.resolve("group/dc1/heliograph.yaml");
        Path renamed = Files.writeString(
                file.resolveSibling("renamed.yaml"),
                Files.readString(file).replaceFirst("(?m)^group: .*", "group: other"));

        assertThat(Run.of("check-config", "--config=" + file).exitCode()).isZero();
        Run.of("check-config", "--config=" + renamed).expectFailure(2, "node.data-dir", "of group 'test'");
    }

    private long revisionOf(String alias) {
        Matcher revision =
                Pattern.compile("\"revision\" *: *(\\d+)").matcher(done("cluster show " + alias + " -o json"));
        assertThat(revision.find()).isTrue();
        return Long.parseLong(revision.group(1));
    }
}
