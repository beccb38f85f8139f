package io.heliograph.daemon.moves;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Move;
import io.heliograph.command.SemiSync;
import io.heliograph.daemon.fakes.Counterexample;
import io.heliograph.daemon.moves.MoveHistory.Rules;
import io.heliograph.daemon.moves.MoveRules.Action;
import io.heliograph.daemon.topology.Observation;
import io.heliograph.daemon.topology.Preference;
import io.heliograph.db.History;
import io.heliograph.db.Server.Source;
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

/** Thousands of histories of moves: no acknowledged write is lost, and each rule is needed for that. */
@Tag("simulation")
class MoveRulesSimulationTest {

    private static final int HISTORIES = Integer.getInteger("simulation.histories", 50);

    private static final History NOTHING = History.NONE;
    private static final int MAY_LOSE = 20;

    /** What remains of a history: thousands of whole ones need too much memory. */
    private record Outcome(Set<String> wrong, Map<String, Integer> seen, int acknowledgedWrites) {}

    /** Whether any history goes wrong with these rules. Tries the known seed first. */
    private static boolean isEverWrong(long known, Rules rules) {
        return isEverWrong(known, rules, 0);
    }

    private static boolean isEverWrong(long known, Rules rules, int mayLose) {
        return Counterexample.exists(
                known,
                seed -> !new MoveHistory(seed, rules, mayLose).run().wrong().isEmpty());
    }

    /** What a leader believes of a server. */
    private record Belief(
            boolean isWritable,
            HostPort source,
            boolean receives,
            History executed,
            History received,
            History own,
            long started) {

        static Belief of(Observation at) {
            return new Belief(
                    at.writable(),
                    at.source(),
                    at.server().sources().stream().anyMatch(Source::isStarted),
                    at.server().executed(),
                    at.server().retrieved(),
                    at.own(),
                    at.server().started());
        }

        Observation observation(Observation at) {
            return MoveHistory.observed(
                    isWritable,
                    source,
                    receives,
                    at.server().sources().stream().anyMatch(Source::isApplying),
                    at.server().isAcknowledging(),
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
                    Map<HostPort, Observation> view,
                    Preference preference,
                    Duration elapsed) {
                Map<HostPort, Observation> believed = new HashMap<>(view);
                believed.replaceAll((name, at) -> {
                    Belief before = Belief.of(at);
                    Belief after = belief.apply(cluster, before);
                    return after == before ? at : after.observation(at);
                });
                return super.next(cluster, believed, preference, elapsed);
            }
        };
    }

    /** Rules that read another move in the log. */
    private static Rules reading(UnaryOperator<Move> change) {
        return new Rules() {
            @Override
            List<? extends Action> next(
                    RegisteredCluster cluster,
                    Map<HostPort, Observation> view,
                    Preference preference,
                    Duration elapsed) {
                Move move = cluster.moveOrNull();
                return super.next(
                        move == null
                                ? cluster
                                : new RegisteredCluster(
                                        cluster.alias(),
                                        cluster.name(),
                                        cluster.prefix(),
                                        cluster.master(),
                                        cluster.revision(),
                                        0,
                                        cluster.watchOrNull(),
                                        cluster.policy(),
                                        change.apply(move),
                                        cluster.wishes()),
                        view,
                        preference,
                        elapsed);
            }
        };
    }

    private static Move with(Move move, List<HostPort> witnesses, SemiSync semiSync) {
        return with(move, witnesses, semiSync, move.samples());
    }

    private static Move with(Move move, List<HostPort> witnesses, SemiSync semiSync, List<Move.Sample> samples) {
        return new Move(
                move.id(),
                move.kind(),
                move.from(),
                move.to(),
                move.phase(),
                move.before(),
                witnesses,
                semiSync,
                move.differing(),
                samples,
                "",
                "");
    }

    private static boolean isSwitching(RegisteredCluster cluster) {
        return cluster.isClosing() && !cluster.moveOrNull().isFailover();
    }

    @Test
    void when_anything_fails_then_no_acknowledged_write_is_lost_and_no_second_master_accepts_any() {
        Map<String, Integer> seen = seen(0);
        assertThat(seen.get("lost")).isZero();
        assertThat(seen.getOrDefault("left to a person", 0)).isLessThan(HISTORIES / 20);
    }

    @Test
    void when_replication_is_asynchronous_then_no_older_writes_are_lost_than_allowed() {
        seen(MAY_LOSE);
        assertThat(Counterexample.exists(
                        10015,
                        seed -> new MoveHistory(seed, new Rules(), MAY_LOSE)
                                        .run()
                                        .seen()
                                        .get("lost")
                                > 0))
                .as("a history that loses writes within the limit")
                .isTrue();
    }

    @Test
    void when_a_successor_need_not_have_what_the_master_had_then_older_writes_are_lost() {
        assertThat(isEverWrong(
                        1265, reading(move -> with(move, move.witnesses(), move.semiSync(), List.of())), MAY_LOSE))
                .isTrue();
    }

    @Test
    void when_the_data_centre_of_the_master_is_not_preferred_then_the_master_leaves_it_without_need() {
        assertThat(isEverWrong(8755, new Rules() {
                    @Override
                    List<? extends Action> next(
                            RegisteredCluster cluster,
                            Map<HostPort, Observation> view,
                            Preference preference,
                            Duration elapsed) {
                        return super.next(cluster, view, Preference.NONE, elapsed);
                    }
                }))
                .isTrue();
    }

    /** Runs histories without anything wrong, and says what happened. */
    private static Map<String, Integer> seen(int mayLose) {
        List<Outcome> all = LongStream.range(0, HISTORIES)
                .parallel()
                .mapToObj(seed -> new MoveHistory(seed, new Rules(), mayLose).run())
                .map(history -> new Outcome(history.wrong(), history.seen(), history.acknowledgedWrites()))
                .toList();
        Map<String, Integer> seen = new TreeMap<>();
        all.forEach(history -> history.seen().forEach((event, count) -> seen.merge(event, count, Integer::sum)));
        System.out.printf(
                "%d acknowledged writes in %d histories: %s%n",
                all.stream().mapToInt(Outcome::acknowledgedWrites).sum(), HISTORIES, seen);

        Map<Integer, Object> wrong = new TreeMap<>();
        IntStream.range(0, HISTORIES)
                .filter(seed -> !all.get(seed).wrong().isEmpty())
                .forEach(seed -> wrong.put(seed, all.get(seed).wrong()));
        assertThat(wrong).as("seeds of wrong histories").isEmpty();
        assertThat(seen.get("moved: switch")).isGreaterThan(HISTORIES);
        assertThat(seen.get("moved: failover")).isGreaterThan(HISTORIES / 10);
        return seen;
    }

    @Test
    void when_a_switch_does_not_close_the_old_master_first_then_writes_are_lost() {
        assertThat(isEverWrong(
                        6250,
                        believing((cluster, server) -> isSwitching(cluster) && server.source() == null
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
    void when_a_switch_does_not_wait_for_the_last_writes_then_they_are_lost() {
        assertThat(isEverWrong(
                        5000,
                        believing((cluster, server) -> isSwitching(cluster) && server.source() == null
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
        assertThat(isEverWrong(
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
        assertThat(isEverWrong(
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
    void when_replicas_go_on_receiving_during_a_failover_then_writes_are_lost() {
        assertThat(isEverWrong(
                        12521,
                        believing((cluster, server) -> cluster.isClosing()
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
        assertThat(isEverWrong(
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
    void when_a_replica_with_writes_of_its_own_can_become_the_master_then_they_spread() {
        assertThat(isEverWrong(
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
        assertThat(isEverWrong(
                        6252,
                        reading(move -> with(
                                move,
                                move.witnesses(),
                                new SemiSync(
                                        move.semiSync().servers(),
                                        move.semiSync().needed() + 1,
                                        0)))))
                .isTrue();
    }

    @Test
    void when_a_person_has_switched_the_master_off_and_a_replica_is_not_awaited_then_writes_are_lost() {
        assertThat(isEverWrong(11392, reading(move -> with(move, List.of(), move.semiSync()))))
                .isTrue();
    }

    @Test
    void when_a_statement_of_an_old_leader_can_arrive_then_a_wrong_server_opens() {
        assertThat(isEverWrong(1875, new Rules() {
                    @Override
                    boolean locks() {
                        return false;
                    }
                }))
                .isTrue();
    }

    @Test
    void when_a_leader_acts_without_knowing_that_it_still_leads_then_a_wrong_server_opens() {
        assertThat(isEverWrong(18132, new Rules() {
                    @Override
                    boolean confirms() {
                        return false;
                    }
                }))
                .isTrue();
    }

    @Test
    void when_servers_start_writable_then_writes_are_lost() {
        assertThat(isEverWrong(18358, new Rules() {
                    @Override
                    boolean startsReadOnly() {
                        return false;
                    }
                }))
                .isTrue();
    }

    @Test
    void when_the_client_that_waits_for_a_group_of_writes_is_ended_first_then_writes_are_lost() {
        assertThat(isEverWrong(8752, new Rules() {
                    @Override
                    boolean endsGroupsLast() {
                        return false;
                    }
                }))
                .isTrue();
    }

    @Tag("long")
    @Test
    void when_a_replica_does_not_compare_again_after_it_has_stopped_then_it_differs() {
        assertThat(isEverWrong(1403, new Rules() {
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
        assertThat(isEverWrong(18864, new Rules() {
                    @Override
                    boolean acknowledgesAtOnce() {
                        return true;
                    }
                }))
                .isTrue();
    }
}
