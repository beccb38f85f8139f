package io.heliograph.it.e2e.orchestrator;

import static io.heliograph.it.e2e.orchestrator.OrchestratorClientFixture.expectBoth;
import static io.heliograph.it.e2e.orchestrator.OrchestratorClientFixture.expectBothFail;
import static io.heliograph.it.e2e.orchestrator.OrchestratorClientFixture.expectDone;
import static io.heliograph.it.e2e.orchestrator.OrchestratorClientFixture.expectFailure;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.e2e.DataCentres;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What orchestrator clients print when they are rejected, and when nodes are down, hang, or have no majority. */
class OrchestratorClientFailureIT {

    private static final String SUBMIT = "submit-masters-to-kv-stores";
    private static final String NOT_AUTHENTICATED = ".*Authorization.*";
    private static final String WRONG_PASSWORD = ".*token.*revoked.*";
    private static final String UNKNOWN_CLUSTER = "Unable to determine cluster name. clusterHint=nosuch";

    private static OrchestratorClientFixture nodes;
    private static HeliographGroup group;

    @BeforeAll
    static void start() {
        nodes = new OrchestratorClientFixture();
        group = nodes.group;
        nodes.registerTwo();
    }

    @AfterAll
    static void stop() {
        nodes.close();
    }

    @AfterEach
    void startAllNodes() {
        group.startAll();
    }

    private static void submits(OrchestratorClient client) {
        for (CliResult result : List.of(client.script(SUBMIT), client.command(SUBMIT))) {
            assertThat(result.stderr()).isEmpty();
            assertThat(result.stdout())
                    .startsWith("mysql/master/orders:127.0.0.31:3306\n")
                    .hasLineCount(10);
            assertThat(result.exitCode()).isZero();
        }
    }

    @Test
    void when_the_password_is_missing_or_wrong_then_only_health_checks_work() {
        OrchestratorClient right = nodes.everyNode();
        OrchestratorClient anonymous = new OrchestratorClient(right.nodes(), "", "");
        OrchestratorClient wrong = new OrchestratorClient(right.nodes(), "script", "incorrect-horse");
        expectBothFail(anonymous, 1, NOT_AUTHENTICATED, SUBMIT);
        expectBothFail(anonymous, 1, NOT_AUTHENTICATED, "clusters");
        expectBothFail(wrong, 1, WRONG_PASSWORD, SUBMIT, "-alias", "orders");
        expectBothFail(wrong, 1, WRONG_PASSWORD, "which-cluster-alias", "-alias", "orders");
        for (OrchestratorClient client : List.of(anonymous, wrong)) {
            expectBoth(client, "healthy\n", "raft-health");
            expectBoth(client, group.awaitLeader().httpUri() + "/api\n", "which-api");
        }
        submits(right);
    }

    @Test
    void when_the_role_is_not_sufficient_then_both_print_the_required_one() {
        String reason = ".*viewer.*read.*write.*";
        expectBoth(nodes.viewer(), "127.0.0.31:3306\n127.0.0.32:3307\n", "clusters");
        expectBothFail(nodes.viewer(), 1, reason, SUBMIT);
        expectBothFail(nodes.viewer(), 1, reason, "raft-elect-leader", "-hostname", "dc1");
        expectBothFail(nodes.viewer(), 1, reason, "forget-cluster", "-alias", "orders");
    }

    @ParameterizedTest
    @CsvSource({
        "submit-masters-to-kv-stores, -alias",
        "which-cluster, -i",
        "which-cluster-alias, -alias",
        "which-cluster-master, -i",
        "which-cluster-instances, -alias",
        "forget-cluster, -alias"
    })
    void when_the_cluster_is_unknown_then_both_fail(String command, String option) {
        expectBothFail(nodes.everyNode(), 1, UNKNOWN_CLUSTER, command, option, "nosuch");
    }

    /** The script puts the hint into the path unencoded; the command encodes it. */
    @Test
    void when_a_hint_is_not_valid_in_a_path_then_both_fail_with_one_line() {
        for (String hint : List.of("a%2Fb", "a%zzb", "a%00b", "%", "a/b")) {
            CliResult result = nodes.everyNode().script("which-cluster", "-alias", hint);
            assertThat(result.stdout()).as(hint).isEmpty();
            assertThat(result.stderr()).as(hint).hasLineCount(1).doesNotContain("null");
            assertThat(result.exitCode()).as(hint).isEqualTo(1);
        }
        expectFailure(
                nodes.everyNode().command("which-cluster", "-alias", "a b"),
                1,
                "heliograph: Unable to determine cluster name. clusterHint=a b");
    }

    @Test
    void when_a_node_in_the_list_is_down_then_the_others_are_used() {
        HeliographNode leader = group.awaitLeader();
        HeliographNode down = group.others(leader).get(0);
        HeliographNode other = group.others(leader).get(1);
        down.kill9();
        expectBoth(nodes.client(down, other, leader), leader.httpUri() + "/api\n", "which-api");
        expectBoth(nodes.client(down, other), other.httpUri() + "/api\n", "which-api");
        submits(nodes.client(down, other, leader));
        submits(nodes.client(down, other));

        leader.kill9();
        down.start();
        HeliographNode next = group.awaitLeaderAmong(group.others(leader));
        expectBoth(nodes.client(leader, down, other), next.httpUri() + "/api\n", "which-api");
        submits(nodes.client(leader, down, other));
    }

    @Test
    void when_a_node_in_the_list_hangs_then_the_others_are_used() {
        HeliographNode leader = group.awaitLeader();
        HeliographNode follower = group.others(leader).get(0);
        HeliographNode other = group.others(leader).get(1);
        // in parallel, because each waits for the paused node until its timeout
        paused(
                follower,
                () -> inParallel(
                        () -> expectBoth(
                                nodes.client(follower, other, leader), leader.httpUri() + "/api\n", "which-api"),
                        () -> submits(nodes.client(follower, other, leader)),
                        () -> submits(nodes.client(follower, other))));
        paused(leader, () -> {
            HeliographNode next = group.awaitLeaderAmong(group.others(leader));
            inParallel(
                    () -> expectBoth(nodes.client(leader, follower, other), next.httpUri() + "/api\n", "which-api"),
                    () -> submits(nodes.client(leader, follower, other)),
                    () -> expectBoth(nodes.client(leader, follower, other), "healthy\n", "raft-health"));
        });
    }

    private static void paused(HeliographNode node, Runnable meanwhile) {
        node.pause();
        try {
            meanwhile.run();
        } finally {
            node.resume();
        }
        group.awaitSameState();
    }

    private static void inParallel(Runnable... all) {
        ExecutorService threads = Executors.newFixedThreadPool(all.length);
        try {
            CompletableFuture.allOf(Stream.of(all)
                            .map(each -> CompletableFuture.runAsync(each, threads))
                            .toArray(CompletableFuture[]::new))
                    .join();
        } finally {
            threads.shutdown();
        }
    }

    @Test
    void when_two_of_three_nodes_are_down_then_writes_fail_and_reads_work() {
        HeliographNode left = group.awaitLeader();
        group.others(left).forEach(HeliographNode::kill9);
        await("no quorum")
                .atMost(DataCentres.SOON)
                .until(() -> left.get("/api/raft-health").status() == 500);
        OrchestratorClient all = nodes.everyNode();
        OrchestratorClient single = nodes.client(left);
        // in parallel, because each waits for a leader until its timeout
        inParallel(
                () -> expectFailure(all.script(SUBMIT), 1, "no leader among " + all.nodes()),
                () -> expectFailure(all.command(SUBMIT), 3, "heliograph: not leader"),
                () -> expectBothFail(single, 3, "not leader", SUBMIT),
                () -> expectBothFail(single, 3, "not leader", SUBMIT, "-alias", "orders"),
                () -> expectBothFail(single, 1, "unhealthy", "raft-health"),
                () -> expectFailure(single.script("raft-leader"), 1, left.httpUri() + "/api is not the leader"),
                () -> expectFailure(single.command("raft-leader"), 3, "heliograph: .*cannot reach a leader.*"),
                () -> expectFailure(single.command("raft-leader-hostname"), 3, "heliograph: .*cannot reach a leader.*"),
                () -> expectFailure(
                        single.command("raft-elect-leader", "-hostname", "dc1"),
                        1,
                        "heliograph: .*cannot reach a leader.*"),
                () -> expectBothFail(single, 1, UNKNOWN_CLUSTER, SUBMIT, "-alias", "nosuch"));
        expectOutdatedRead(single, "127.0.0.31:3306,orders\n127.0.0.32:3307,users\n", "clusters-alias");
        expectOutdatedRead(single, "127.0.0.31:3306\n127.0.0.32:3307\n", "all-clusters-masters");
        expectDone(single.script("api", "-path", "leader-check"), "\"Not leader\"\n");
    }

    /** The command prints what the script does, and says on stderr that it may be out of date. */
    private static void expectOutdatedRead(OrchestratorClient client, String printed, String command) {
        expectDone(client.script(command), printed);
        CliResult result = client.command(command);
        assertThat(result.stdout()).isEqualTo(printed);
        assertThat(result.stderr()).matches("heliograph: found no current node: .*\n");
        assertThat(result.exitCode()).isZero();
    }
}
