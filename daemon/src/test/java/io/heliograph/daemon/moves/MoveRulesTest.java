package io.heliograph.daemon.moves;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.FailoverPolicy;
import io.heliograph.command.FailoverWishes;
import io.heliograph.command.Master;
import io.heliograph.command.Move;
import io.heliograph.command.SemiSync;
import io.heliograph.command.Watch;
import io.heliograph.daemon.moves.MoveRules.Action;
import io.heliograph.daemon.topology.Observation;
import io.heliograph.daemon.topology.Preference;
import io.heliograph.daemon.topology.TestServers;
import io.heliograph.db.History;
import io.heliograph.db.Server.Source;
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
class MoveRulesTest {

    private static final HostPort MASTER = new HostPort("master", 1);
    private static final HostPort BACKUP = new HostPort("backup", 1);
    private static final HostPort BELOW = new HostPort("below", 1);
    private static final HostPort BEST = new HostPort("best", 1);

    private static Observation replica(HostPort source, boolean receives, String transactions) {
        History history = History.parse(transactions);
        return MoveHistory.observed(false, source, receives, true, true, history, history, History.NONE, true, 0);
    }

    /** Its connection to the backup server is broken, so that it never gets them. */
    @Test
    void when_another_server_has_all_writes_then_nobody_waits_for_a_replica_of_a_backup_server() {
        Move move = new Move(
                1,
                Move.Kind.CONFIRMED,
                MASTER,
                MASTER,
                Move.Phase.CLOSING,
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
                new Watch(Watch.Kind.MYSQL, List.of(MASTER, BACKUP, BELOW, BEST), List.of()),
                new FailoverPolicy(SemiSync.NONE, List.of(BACKUP), 0),
                move,
                FailoverWishes.NONE);
        Map<HostPort, Observation> view = Map.of(
                BACKUP, replica(MASTER, false, "a:1-9"),
                BELOW, replica(BACKUP, true, "a:1-5"),
                BEST, replica(MASTER, false, "a:1-9"));
        assertThat(MoveRules.next(cluster, view, Preference.NONE, Duration.ZERO))
                .noneMatch(Action.Await.class::isInstance);
    }

    @Test
    void when_a_master_that_responded_is_given_up_and_misses_a_question_then_no_replica_is_named_at_once() {
        Map<HostPort, Observation> view = Map.of(BEST, replica(MASTER, false, "a:1-9"));
        RegisteredCluster cluster = moving(Move.Kind.CONFIRMED, Move.Phase.CLOSING, MASTER, List.of(MASTER, BEST));

        assertThat(MoveRules.next(cluster, view, Preference.NONE, Duration.ZERO))
                .containsExactly(new Action.Await(MASTER + " does not respond"));
        assertThat(MoveRules.next(cluster, view, Preference.NONE, MoveRules.LIMIT.plusMillis(1)))
                .containsExactly(new Action.Name(BEST));
    }

    private static List<Action> next(
            Move.Kind kind, Move.Phase phase, HostPort to, Map<HostPort, Observation> view, HostPort... more) {
        return MoveRules.next(moving(kind, phase, to, more), view, Preference.NONE, Duration.ZERO);
    }

    private static RegisteredCluster moving(Move.Kind kind, Move.Phase phase, HostPort to, HostPort... more) {
        return moving(kind, phase, to, List.of(), more);
    }

    private static RegisteredCluster moving(
            Move.Kind kind, Move.Phase phase, HostPort to, List<HostPort> witnesses, HostPort... more) {
        List<HostPort> servers =
                Stream.concat(Stream.of(MASTER, BELOW, BEST), Stream.of(more)).toList();
        Move move = new Move(1, kind, MASTER, to, phase, null, witnesses, SemiSync.NONE, List.of(), List.of(), "", "");
        return new RegisteredCluster(
                "orders",
                MASTER,
                "mysql/master",
                new Master(to, "", ""),
                Revision.NONE,
                0,
                new Watch(Watch.Kind.MYSQL, servers, List.of()),
                FailoverPolicy.NONE,
                move,
                FailoverWishes.NONE);
    }

    /** It applies something that takes long. */
    @Test
    void when_two_replicas_have_received_all_then_the_one_with_less_to_apply_becomes_the_master() {
        History all = History.parse("a:1-9");
        History some = History.parse("a:1-2");
        Map<HostPort, Observation> view = Map.of(
                BELOW, MoveHistory.observed(false, MASTER, false, true, true, some, all, History.NONE, true, 0),
                BEST, MoveHistory.observed(false, MASTER, false, true, true, all, all, History.NONE, true, 0));
        assertThat(next(Move.Kind.CONFIRMED, Move.Phase.CLOSING, MASTER, view)).containsExactly(new Action.Name(BEST));
    }

    @Test
    void when_the_source_of_a_replica_does_not_respond_then_the_replica_moves_if_it_has_lost_it_or_after_ten_seconds() {
        History all = History.parse("a:1-9");
        Map<HostPort, Observation> view = new HashMap<>(Map.of(
                BEST, MoveHistory.observed(true, null, false, false, false, all, all, History.NONE, true, 0),
                MASTER, replica(BEST, true, "a:1-9"),
                BELOW, replica(BACKUP, true, "a:1-9")));
        Action.Await silent = new Action.Await(BACKUP + " does not respond");
        assertThat(next(Move.Kind.SWITCH, Move.Phase.OPENING, BEST, view, BACKUP))
                .containsExactly(silent);
        RegisteredCluster opening = moving(Move.Kind.SWITCH, Move.Phase.OPENING, BEST, BACKUP);
        assertThat(MoveRules.next(opening, view, Preference.NONE, Duration.ofSeconds(11)))
                .contains(new Action.Run(BELOW, MoveRules.Statement.FOLLOW, BEST));
        view.put(BELOW, replica(BACKUP, false, "a:1-9"));
        assertThat(next(Move.Kind.SWITCH, Move.Phase.OPENING, BEST, view, BACKUP))
                .containsExactlyInAnyOrder(new Action.Run(BELOW, MoveRules.Statement.FOLLOW, BEST), silent);
    }

    /** MariaDB lets some users write to a read-only server. */
    @Test
    void when_somebody_has_written_to_the_old_master_after_it_followed_then_the_move_ends_with_a_difference() {
        Observation old = replica(BEST, true, "1:1-12")
                .with(TestServers.server("1", "run", "1:1-12", -1)
                        .with(false, List.of(Source.of("2", BEST.host(), 1, true))));
        Observation opened = MoveHistory.observed(
                true, null, false, false, false, History.parse("1:1-9"), History.NONE, History.NONE, true, 0);
        Map<HostPort, Observation> view = Map.of(MASTER, old, BEST, opened, BELOW, replica(BEST, true, "1:1-9"));
        assertThat(next(Move.Kind.SWITCH, Move.Phase.OPENING, BEST, view))
                .containsExactly(new Action.End(List.of(MASTER)));
    }
}
