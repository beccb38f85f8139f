package io.heliograph.daemon.reparent;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Reparent;
import io.heliograph.command.SemiSync;
import io.heliograph.daemon.fakes.Counterexample;
import io.heliograph.daemon.reparent.ReparentHistory.Rules;
import io.heliograph.daemon.reparent.ReparentRules.Action;
import io.heliograph.daemon.topology.Preference;
import io.heliograph.daemon.topology.ProbeResult;
import io.heliograph.db.GtidSet;
import io.heliograph.db.ServerStatus.Source;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Simulated reparents: no acknowledged write is lost, and removing any one rule gives a counterexample. */
@Tag("simulation")
class ReparentRulesSimulationTest {

    private static final int HISTORIES = Integer.getInteger("simulation.histories", 50);

    private static final GtidSet NOTHING = GtidSet.NONE;
    private static final int MAX_DATA_LOSS = 20;

    /** What remains of a history: thousands of whole ones need too much memory. */
    private record Outcome(Set<String> violations, Map<String, Integer> seen, int acknowledgedWrites) {}

    /** Whether any history violates an invariant with these rules. Tries the known seed first. */
    private static boolean hasCounterexample(long known, Rules rules) {
        return hasCounterexample(known, rules, 0);
    }

    private static boolean hasCounterexample(long known, Rules rules, int maxDataLoss) {
        return Counterexample.exists(known, seed -> !new ReparentHistory(seed, rules, maxDataLoss)
                .run()
                .violations()
                .isEmpty());
    }

    /** What a leader believes of a server. */
    private record Belief(
            boolean isWritable,
            HostPort source,
            boolean receives,
            GtidSet executed,
            GtidSet received,
            GtidSet own,
            long started) {

        static Belief of(ProbeResult at) {
            return new Belief(
                    at.writable(),
                    at.source(),
                    at.server().sources().stream().anyMatch(Source::isStarted),
                    at.server().executed(),
                    at.server().retrieved(),
                    at.errant(),
                    at.server().started());
        }

        ProbeResult probeResult(ProbeResult at) {
            return ReparentHistory.observed(
                    isWritable,
                    source,
                    receives,
                    at.server().sources().stream().anyMatch(Source::isApplying),
                    at.server().isSemiSyncReplica(),
                    executed,
                    received,
                    own,
                    true,
                    started);
        }
    }

    /** Rules that believe something else about each server. */
    private static Rules believing(BiFunction<RegisteredCluster, Belief, Belief> belief) {
        return new Rules() {
            @Override
            List<? extends Action> next(
                    RegisteredCluster cluster,
                    Map<HostPort, ProbeResult> view,
                    Preference preference,
                    Duration elapsed) {
                Map<HostPort, ProbeResult> believed = new HashMap<>(view);
                believed.replaceAll((name, at) -> {
                    Belief before = Belief.of(at);
                    Belief after = belief.apply(cluster, before);
                    return after == before ? at : after.probeResult(at);
                });
                return super.next(cluster, believed, preference, elapsed);
            }
        };
    }

    /** Rules that see an altered reparent in the log. */
    private static Rules reading(UnaryOperator<Reparent> change) {
        return new Rules() {
            @Override
            List<? extends Action> next(
                    RegisteredCluster cluster,
                    Map<HostPort, ProbeResult> view,
                    Preference preference,
                    Duration elapsed) {
                Reparent reparent = cluster.reparentOrNull();
                return super.next(
                        reparent == null
                                ? cluster
                                : new RegisteredCluster(
                                        cluster.alias(),
                                        cluster.name(),
                                        cluster.prefix(),
                                        cluster.master(),
                                        cluster.revision(),
                                        0,
                                        cluster.monitoringOrNull(),
                                        cluster.policy(),
                                        change.apply(reparent),
                                        cluster.restrictions()),
                        view,
                        preference,
                        elapsed);
            }
        };
    }

    private static Reparent with(Reparent reparent, List<HostPort> witnesses, SemiSync semiSync) {
        return with(reparent, witnesses, semiSync, reparent.samples());
    }

    private static Reparent with(
            Reparent reparent, List<HostPort> witnesses, SemiSync semiSync, List<Reparent.Sample> samples) {
        return new Reparent(
                reparent.id(),
                reparent.kind(),
                reparent.from(),
                reparent.to(),
                reparent.phase(),
                reparent.earlierMaster(),
                witnesses,
                semiSync,
                reparent.unrepointed(),
                samples,
                "",
                "");
    }

    private static boolean isSwitchingOver(RegisteredCluster cluster) {
        return cluster.isDemoting() && !cluster.reparentOrNull().isFailover();
    }

    @Test
    void when_anything_fails_then_no_acknowledged_write_is_lost_and_no_second_master_accepts_any() {
        Map<String, Integer> seen = seen(0);
        assertThat(seen.get("lost")).isZero();
        assertThat(seen.getOrDefault("left to the operator", 0)).isLessThan(HISTORIES / 20);
    }

    @Test
    void when_replication_is_asynchronous_then_the_maximum_data_loss_is_not_exceeded() {
        seen(MAX_DATA_LOSS);
        assertThat(Counterexample.exists(
                        10015,
                        seed -> new ReparentHistory(seed, new Rules(), MAX_DATA_LOSS)
                                        .run()
                                        .seen()
                                        .get("lost")
                                > 0))
                .as("a history that loses writes within the limit")
                .isTrue();
    }

    @Test
    void when_a_candidate_need_not_contain_the_samples_then_the_maximum_data_loss_is_exceeded() {
        assertThat(hasCounterexample(
                        1265,
                        reading(reparent -> with(reparent, reparent.witnesses(), reparent.semiSync(), List.of())),
                        MAX_DATA_LOSS))
                .isTrue();
    }

    @Test
    void when_the_data_centre_of_the_master_is_not_preferred_then_the_master_leaves_it_without_need() {
        assertThat(hasCounterexample(8755, new Rules() {
                    @Override
                    List<? extends Action> next(
                            RegisteredCluster cluster,
                            Map<HostPort, ProbeResult> view,
                            Preference preference,
                            Duration elapsed) {
                        return super.next(cluster, view, Preference.NONE, elapsed);
                    }
                }))
                .isTrue();
    }

    /** Asserts that no history violates an invariant, and returns the counts of events. */
    private static Map<String, Integer> seen(int maxDataLoss) {
        List<Outcome> all = LongStream.range(0, HISTORIES)
                .parallel()
                .mapToObj(seed -> new ReparentHistory(seed, new Rules(), maxDataLoss).run())
                .map(history -> new Outcome(history.violations(), history.seen(), history.acknowledgedWrites()))
                .toList();
        Map<String, Integer> seen = new TreeMap<>();
        all.forEach(history -> history.seen().forEach((event, count) -> seen.merge(event, count, Integer::sum)));
        System.out.printf(
                "%d acknowledged writes in %d histories: %s%n",
                all.stream().mapToInt(Outcome::acknowledgedWrites).sum(), HISTORIES, seen);

        Map<Integer, Object> violations = new TreeMap<>();
        IntStream.range(0, HISTORIES)
                .filter(seed -> !all.get(seed).violations().isEmpty())
                .forEach(seed -> violations.put(seed, all.get(seed).violations()));
        assertThat(violations).as("violations by seed").isEmpty();
        assertThat(seen.get("promoted: switchover")).isGreaterThan(HISTORIES);
        assertThat(seen.get("promoted: failover")).isGreaterThan(HISTORIES / 10);
        return seen;
    }

    @Test
    void when_a_switchover_does_not_demote_the_old_master_first_then_writes_are_lost() {
        assertThat(hasCounterexample(
                        6250,
                        believing((cluster, server) -> isSwitchingOver(cluster) && server.source() == null
                                ? new Belief(
                                        false,
                                        server.source(),
                                        server.receives(),
                                        server.executed(),
                                        server.received(),
                                        server.own(),
                                        server.started())
                                : server)))
                .isTrue();
    }

    @Test
    void when_a_switchover_does_not_wait_for_the_last_writes_then_they_are_lost() {
        assertThat(hasCounterexample(
                        5000,
                        believing((cluster, server) -> isSwitchingOver(cluster) && server.source() == null
                                ? new Belief(
                                        server.isWritable(),
                                        server.source(),
                                        server.receives(),
                                        NOTHING,
                                        NOTHING,
                                        server.own(),
                                        server.started())
                                : server)))
                .isTrue();
    }

    @Test
    void when_only_applied_writes_count_then_some_are_lost() {
        assertThat(hasCounterexample(
                        18129,
                        believing((cluster, server) -> new Belief(
                                server.isWritable(),
                                server.source(),
                                server.receives(),
                                server.executed(),
                                server.executed(),
                                server.own(),
                                server.started()))))
                .isTrue();
    }

    @Test
    void when_a_server_that_left_the_cluster_can_become_the_master_then_writes_are_lost() {
        assertThat(hasCounterexample(
                        3179,
                        believing((cluster, server) -> new Belief(
                                server.isWritable(),
                                cluster.master().address(),
                                server.receives(),
                                server.executed(),
                                server.received(),
                                server.own(),
                                server.started()))))
                .isTrue();
    }

    @Test
    void when_receiver_threads_keep_running_during_a_failover_then_writes_are_lost() {
        assertThat(hasCounterexample(
                        12521,
                        believing((cluster, server) -> cluster.isDemoting()
                                ? new Belief(
                                        server.isWritable(),
                                        server.source(),
                                        false,
                                        server.executed(),
                                        server.received(),
                                        server.own(),
                                        server.started())
                                : server)))
                .isTrue();
    }

    @Test
    void when_restarted_replicas_count_at_once_then_writes_are_lost() {
        assertThat(hasCounterexample(
                        15655,
                        believing((cluster, server) -> new Belief(
                                server.isWritable(),
                                server.source(),
                                server.receives(),
                                server.executed(),
                                server.received(),
                                server.own(),
                                Long.MIN_VALUE))))
                .isTrue();
    }

    @Test
    void when_a_replica_with_errant_transactions_can_be_promoted_then_they_spread() {
        assertThat(hasCounterexample(
                        18127,
                        believing((cluster, server) -> new Belief(
                                server.isWritable(),
                                server.source(),
                                server.receives(),
                                server.executed(),
                                server.received(),
                                NOTHING,
                                server.started()))))
                .isTrue();
    }

    @Test
    void when_fewer_replicas_have_stopped_than_can_acknowledge_then_writes_are_lost() {
        assertThat(hasCounterexample(
                        6252,
                        reading(reparent -> with(
                                reparent,
                                reparent.witnesses(),
                                new SemiSync(
                                        reparent.semiSync().servers(),
                                        reparent.semiSync().requiredAcks() + 1,
                                        0)))))
                .isTrue();
    }

    @Test
    void when_a_manual_failover_does_not_wait_for_every_replica_then_writes_are_lost() {
        assertThat(hasCounterexample(11392, reading(reparent -> with(reparent, List.of(), reparent.semiSync()))))
                .isTrue();
    }

    @Test
    void when_a_statement_of_a_deposed_leader_can_arrive_then_the_wrong_server_is_promoted() {
        assertThat(hasCounterexample(1875, new Rules() {
                    @Override
                    boolean locks() {
                        return false;
                    }
                }))
                .isTrue();
    }

    @Test
    void when_a_leader_acts_without_confirming_its_leadership_then_the_wrong_server_is_promoted() {
        assertThat(hasCounterexample(18132, new Rules() {
                    @Override
                    boolean confirmsLeadership() {
                        return false;
                    }
                }))
                .isTrue();
    }

    @Test
    void when_servers_start_writable_then_writes_are_lost() {
        assertThat(hasCounterexample(18358, new Rules() {
                    @Override
                    boolean startsReadOnly() {
                        return false;
                    }
                }))
                .isTrue();
    }

    @Test
    void when_the_leader_of_a_group_commit_is_killed_first_then_writes_are_lost() {
        assertThat(hasCounterexample(8752, new Rules() {
                    @Override
                    boolean killsGroupLeaderLast() {
                        return false;
                    }
                }))
                .isTrue();
    }

    @Tag("long")
    @Test
    void when_a_replica_does_not_compare_gtids_again_after_stopping_then_it_diverges() {
        assertThat(hasCounterexample(1403, new Rules() {
                    @Override
                    boolean comparesAgain() {
                        return false;
                    }
                }))
                .isTrue();
    }

    @Tag("long")
    @Test
    void when_a_replica_acknowledges_at_once_after_a_restart_then_writes_are_lost() {
        assertThat(hasCounterexample(18864, new Rules() {
                    @Override
                    boolean acknowledgesAtOnce() {
                        return true;
                    }
                }))
                .isTrue();
    }
}
