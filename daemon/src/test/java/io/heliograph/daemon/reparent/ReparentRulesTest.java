package io.heliograph.daemon.reparent;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.FailoverPolicy;
import io.heliograph.command.FailoverRestrictions;
import io.heliograph.command.Master;
import io.heliograph.command.Monitoring;
import io.heliograph.command.Reparent;
import io.heliograph.command.SemiSync;
import io.heliograph.daemon.reparent.ReparentRules.Action;
import io.heliograph.daemon.topology.Preference;
import io.heliograph.daemon.topology.ProbeResult;
import io.heliograph.daemon.topology.TestServers;
import io.heliograph.db.GtidSet;
import io.heliograph.db.ServerStatus.Source;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Cases that the simulation does not reach. */
class ReparentRulesTest {

    private static final HostPort MASTER = new HostPort("master", 1);
    private static final HostPort BACKUP = new HostPort("backup", 1);
    private static final HostPort BELOW = new HostPort("below", 1);
    private static final HostPort BEST = new HostPort("best", 1);

    private static ProbeResult replica(HostPort source, boolean receives, String transactions) {
        GtidSet gtids = GtidSet.parse(transactions);
        return ReparentHistory.observed(false, source, receives, true, true, gtids, gtids, GtidSet.NONE, true, 0);
    }

    /** That replica's connection is broken, so that it would never catch up. */
    @Test
    void when_a_candidate_has_all_transactions_then_the_failover_does_not_wait_for_a_replica_of_the_backup_server() {
        Reparent reparent = new Reparent(
                1,
                Reparent.Kind.MANUAL_FAILOVER,
                MASTER,
                MASTER,
                Reparent.Phase.DEMOTING,
                null,
                List.of(BACKUP, BELOW, BEST),
                SemiSync.NONE,
                List.of(),
                List.of(),
                "",
                "");
        RegisteredCluster cluster = new RegisteredCluster(
                "orders",
                MASTER,
                "mysql/master",
                new Master(MASTER, "", ""),
                Revision.NONE,
                0,
                new Monitoring(Monitoring.Kind.MYSQL, List.of(MASTER, BACKUP, BELOW, BEST), List.of()),
                FailoverPolicy.manual(List.of(BACKUP)),
                reparent,
                FailoverRestrictions.NONE);
        Map<HostPort, ProbeResult> view = Map.of(
                BACKUP, replica(MASTER, false, "a:1-9"),
                BELOW, replica(BACKUP, true, "a:1-5"),
                BEST, replica(MASTER, false, "a:1-9"));
        assertThat(ReparentRules.next(cluster, view, Preference.NONE, Duration.ZERO))
                .noneMatch(Action.Await.class::isInstance);
    }

    @Test
    void when_a_hung_master_misses_one_probe_then_no_replica_is_published_before_the_timeout() {
        Map<HostPort, ProbeResult> view = Map.of(BEST, replica(MASTER, false, "a:1-9"));
        RegisteredCluster cluster =
                reparenting(Reparent.Kind.MANUAL_FAILOVER, Reparent.Phase.DEMOTING, MASTER, List.of(MASTER, BEST));

        assertThat(ReparentRules.next(cluster, view, Preference.NONE, Duration.ZERO))
                .containsExactly(new Action.Await(MASTER + " is unreachable"));
        assertThat(ReparentRules.next(cluster, view, Preference.NONE, ReparentRules.TIMEOUT.plusMillis(1)))
                .containsExactly(new Action.Publish(BEST));
    }

    private static List<Action> next(
            Reparent.Kind kind, Reparent.Phase phase, HostPort to, Map<HostPort, ProbeResult> view, HostPort... more) {
        return ReparentRules.next(reparenting(kind, phase, to, more), view, Preference.NONE, Duration.ZERO);
    }

    private static RegisteredCluster reparenting(
            Reparent.Kind kind, Reparent.Phase phase, HostPort to, HostPort... more) {
        return reparenting(kind, phase, to, List.of(), more);
    }

    private static RegisteredCluster reparenting(
            Reparent.Kind kind, Reparent.Phase phase, HostPort to, List<HostPort> witnesses, HostPort... more) {
        List<HostPort> servers =
                Stream.concat(Stream.of(MASTER, BELOW, BEST), Stream.of(more)).toList();
        Reparent reparent =
                new Reparent(1, kind, MASTER, to, phase, null, witnesses, SemiSync.NONE, List.of(), List.of(), "", "");
        return new RegisteredCluster(
                "orders",
                MASTER,
                "mysql/master",
                new Master(to, "", ""),
                Revision.NONE,
                0,
                new Monitoring(Monitoring.Kind.MYSQL, servers, List.of()),
                FailoverPolicy.NONE,
                reparent,
                FailoverRestrictions.NONE);
    }

    /** The other one is applying a long transaction. */
    @Test
    void when_two_replicas_have_received_everything_then_the_one_with_the_shorter_relay_log_is_published() {
        GtidSet all = GtidSet.parse("a:1-9");
        GtidSet some = GtidSet.parse("a:1-2");
        Map<HostPort, ProbeResult> view = Map.of(
                BELOW, ReparentHistory.observed(false, MASTER, false, true, true, some, all, GtidSet.NONE, true, 0),
                BEST, ReparentHistory.observed(false, MASTER, false, true, true, all, all, GtidSet.NONE, true, 0));
        assertThat(next(Reparent.Kind.MANUAL_FAILOVER, Reparent.Phase.DEMOTING, MASTER, view))
                .containsExactly(new Action.Publish(BEST));
    }

    @Test
    void when_an_intermediate_master_is_unreachable_then_its_replica_is_repointed_once_disconnected_or_timed_out() {
        GtidSet all = GtidSet.parse("a:1-9");
        Map<HostPort, ProbeResult> view = new HashMap<>(Map.of(
                BEST, ReparentHistory.observed(true, null, false, false, false, all, all, GtidSet.NONE, true, 0),
                MASTER, replica(BEST, true, "a:1-9"),
                BELOW, replica(BACKUP, true, "a:1-9")));
        Action.Await unreachable = new Action.Await(BACKUP + " is unreachable");
        assertThat(next(Reparent.Kind.SWITCHOVER, Reparent.Phase.PROMOTING, BEST, view, BACKUP))
                .containsExactly(unreachable);
        RegisteredCluster promoting = reparenting(Reparent.Kind.SWITCHOVER, Reparent.Phase.PROMOTING, BEST, BACKUP);
        assertThat(ReparentRules.next(promoting, view, Preference.NONE, Duration.ofSeconds(11)))
                .contains(new Action.Run(BELOW, ReparentRules.Statement.REPOINT, BEST));
        view.put(BELOW, replica(BACKUP, false, "a:1-9"));
        assertThat(next(Reparent.Kind.SWITCHOVER, Reparent.Phase.PROMOTING, BEST, view, BACKUP))
                .containsExactlyInAnyOrder(new Action.Run(BELOW, ReparentRules.Statement.REPOINT, BEST), unreachable);
    }

    /** MariaDB lets some users write to a read-only server. */
    @Test
    void when_the_old_master_has_errant_transactions_after_rejoining_then_the_reparent_completes_and_lists_it() {
        ProbeResult old = replica(BEST, true, "1:1-12")
                .with(TestServers.server("1", "run", "1:1-12", -1)
                        .with(false, List.of(Source.of("2", BEST.host(), 1, true))));
        ProbeResult promoted = ReparentHistory.observed(
                true, null, false, false, false, GtidSet.parse("1:1-9"), GtidSet.NONE, GtidSet.NONE, true, 0);
        Map<HostPort, ProbeResult> view = Map.of(MASTER, old, BEST, promoted, BELOW, replica(BEST, true, "1:1-9"));
        assertThat(next(Reparent.Kind.SWITCHOVER, Reparent.Phase.PROMOTING, BEST, view))
                .containsExactly(new Action.Complete(List.of(MASTER)));
    }
}
