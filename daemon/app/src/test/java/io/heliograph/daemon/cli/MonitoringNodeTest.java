package io.heliograph.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.daemon.http.TestNode;
import io.heliograph.failover.db.client.FakeDatabase;
import io.heliograph.testing.Patience;
import org.junit.jupiter.api.Test;

/** The command line against a node whose controller runs on fake databases. */
class MonitoringNodeTest {

    private static Run run(TestNode node, String line) {
        Run run = Run.of((line + " -e http://127.0.0.1:" + node.port()).split(" "));
        assertThat(run.exitCode()).as(run.err()).isZero();
        return run;
    }

    @Test
    void when_the_master_changes_then_readiness_progress_result_and_history_agree() throws Exception {
        try (FakeDatabase one = new FakeDatabase(1, true);
                FakeDatabase two = new FakeDatabase(2, true);
                TestNode node = TestNode.monitoring()) {
            two.follow(one);
            one.write();
            run(node, "cluster add orders " + one.address() + " --server " + two.address());
            run(node, "cluster configure orders --max-data-loss 5s");
            await().atMost(Patience.seconds(20))
                    .untilAsserted(
                            () -> assertThat(run(node, "cluster list").out()).contains("ready: " + two.address()));
            assertThat(run(node, "switchover orders --dry-run").out())
                    .contains("if it were automatic: ready; would promote " + two.address());

            Run switchover = run(node, "switchover orders");

            assertThat(switchover.err()).containsSubsequence("started", "writes-stopped", "published", "promoted");
            assertThat(switchover.out()).contains(one.address() + " -> " + two.address(), "writes stopped for ");
            Run history = run(node, "history orders --timeline");
            assertThat(history.out()).contains(switchover.err());
            assertThat(history.err()).isEmpty();
            assertThat(run(node, "cluster show orders").out()).contains(switchover.err());
            assertThat(run(node, "abort orders").out())
                    .contains("master " + two.address() + " is published")
                    .containsPattern(two.address() + " +writable");
        }
    }
}
