package io.heliograph.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.KnownServer;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.ServerState;
import io.heliograph.command.failover.ServerState.Completeness;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.failover.db.client.FakeDatabase;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.testing.FreePorts;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A command says whether it has changed anything. The controller does not run, so only the test changes the state. */
class UnchangedTest {

    private FakeDatabase master;
    private FakeDatabase replica;
    private TestNode node;

    @BeforeEach
    void start() throws IOException {
        master = new FakeDatabase(1, true);
        replica = new FakeDatabase(2, true);
        replica.follow(master);
        master.write();
        node = TestNode.withLogin("dc1", Map.of("dc1", FreePorts.next()));
        done("cluster add orders MASTER --server REPLICA");
    }

    @AfterEach
    void stop() throws IOException {
        node.close();
        master.close();
        replica.close();
    }

    private Run run(String line) {
        return Run.atUrl(
                "http://127.0.0.1:" + node.port(),
                line.replace("MASTER", master.address().toString())
                        .replace("REPLICA", replica.address().toString())
                        .split(" "));
    }

    private String done(String line) {
        Run run = run(line);
        assertThat(run.exitCode()).as(run.err()).isZero();
        return run.out();
    }

    private void assertChangesOnce(String line, String whyUnchanged) {
        assertThat(done(line)).as(line).doesNotContain("unchanged");
        assertUnchanged(line, whyUnchanged);
    }

    private void assertUnchanged(String line, String why) {
        assertThat(done(line)).as(line).startsWith("unchanged").contains(why);
    }

    private RegisteredCluster cluster() {
        return node.state.machine().state().clusters().get("orders").orElseThrow();
    }

    private void recordReplica(UnaryOperator<ServerState> change) {
        node.commit(new Command.SetRoleState(
                "orders", cluster().revision().value(), cluster().roles().with(replica.address(), change)));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "acknowledge orders",
                "resume",
                "resume orders",
                "maintenance REPLICA --end",
                "unsafe accept-data orders REPLICA --yes",
                "unsafe declare-stopped orders REPLICA --yes",
                "unsafe release-failovers --yes",
                "cluster add orders MASTER",
                "cluster configure orders --no-auto-failover",
                "publish orders MASTER",
                "leader transfer dc1"
            })
    void when_there_is_nothing_to_change_then_text_and_json_say_so(String line) {
        assertThat(done(line)).startsWith("unchanged");
        assertThat(done(line + " -o json")).contains("\"changed\" : false");
    }

    @Test
    void when_a_command_is_repeated_then_only_the_first_run_reports_a_change() {
        List.of("pause", "pause orders", "maintenance REPLICA")
                .forEach(line -> assertThat(done(line + " --for 1h")).doesNotContain("unchanged"));

        assertChangesOnce("resume orders", "orders has no pause of its own");
        assertChangesOnce("resume", "no group-wide pause");
        assertChangesOnce("maintenance REPLICA --end", "is not in maintenance");
        assertChangesOnce("kv put a/b c", "since revision");
        assertChangesOnce("kv delete a/b", "since revision");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " orders"})
    void when_resume_is_a_dry_run_then_it_shows_the_effects_and_the_pause_stays(String alias) {
        done("pause" + alias + " --for 1h");

        assertThat(done("resume" + alias + " --dry-run")).contains("would end");

        assertThat(done("resume" + alias)).doesNotContain("unchanged");
    }

    @Test
    void when_a_member_is_added_again_then_only_another_address_is_a_change() {
        String add = "member add dc1 --http http://127.0.0.1:" + node.port() + " --raft ";

        assertUnchanged(add + "10.0.0.1:1", "is a member");
        assertThat(done(add + "10.0.0.1:2")).doesNotContain("unchanged");
    }

    @Test
    void when_a_pause_has_expired_then_ending_it_is_no_change() {
        node.commit(new Command.Pause("orders", null, 2, 1, ""));
        assertUnchanged("resume orders", "no pause");
        node.commit(new Command.Pause("orders", replica.address(), 2, 1, ""));
        assertUnchanged("maintenance REPLICA --end", "is not in maintenance");
        node.commit(new Command.Pause("", null, 2, 1, ""));
        assertUnchanged("resume", "no group-wide pause");
    }

    @Test
    void when_a_cooldown_is_acknowledged_then_that_is_a_change_unless_it_has_expired() {
        beginCooldown(1);
        assertUnchanged("acknowledge orders", "orders is not in cooldown");
        beginCooldown(System.currentTimeMillis());
        assertChangesOnce("acknowledge orders", "orders is not in cooldown");
    }

    /** An aborted failover starts a cooldown of an hour. */
    private void beginCooldown(long millis) {
        node.setPolicy(FailoverPolicy.asynchronous(5_000, List.of()));
        Reparent failover = Reparent.of(
                Reparent.Kind.MANUAL_FAILOVER, master.address(), replica.address(), Reparent.Baseline.NONE, "test");
        node.commit(new Command.BeginReparent("orders", cluster().revision().value(), failover, millis));
        node.commit(new Command.AbortReparent("orders", null, millis, 3_600_000));
        assertThat(cluster().restrictions().cooldownUntil()).isGreaterThan(millis);
    }

    @Test
    void when_data_is_accepted_then_that_is_a_change_only_if_the_log_held_something_against_it() {
        String accept = "unsafe accept-data orders REPLICA --yes";
        String runId = node.preflights
                .planner()
                .read(cluster())
                .orElseThrow()
                .get(replica.address())
                .server()
                .runId();

        recordIdentity(runId, "");
        assertUnchanged(accept, "nothing to accept");
        assertThat(Replicas.known(cluster(), replica.address())).isPresent();

        recordReplica(state -> state.with(Completeness.INCOMPLETE));
        assertChangesOnce(accept, "nothing to accept");
        recordIdentity("an earlier process", "");
        assertChangesOnce(accept, "nothing to accept");
        recordIdentity(runId, "0-1:1-999");
        assertChangesOnce(accept, "nothing to accept");
    }

    private void recordIdentity(String runId, String position) {
        node.commit(new Command.SetKnown(
                "orders",
                cluster().revision().value(),
                List.of(new KnownServer(replica.address(), runId, 0, 0, position, ""))));
    }

    @Test
    void when_a_declaration_cannot_take_a_replica_out_of_the_set_then_it_is_refused() {
        String declare = "unsafe declare-stopped orders REPLICA --yes";
        recordReplica(state -> state.inSemiSyncSet(true));

        run("unsafe declare-stopped orders MASTER --yes").expectFailure(1, "is the master");
        run(declare).expectFailure(1, "responds");
        replica.down();
        master.readOnly = true;
        run(declare).expectFailure(1, "only while the master accepts writes");
        assertThat(cluster().roles().of(replica.address()).isDeclaredStopped()).isFalse();

        master.readOnly = false;
        assertChangesOnce(declare, "has already been declared stopped");
    }
}
