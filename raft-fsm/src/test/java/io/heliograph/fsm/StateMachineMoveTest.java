package io.heliograph.fsm;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command;
import io.heliograph.command.Command.BeginMove;
import io.heliograph.command.Command.EndMove;
import io.heliograph.command.Command.OpenMaster;
import io.heliograph.command.Command.Pause;
import io.heliograph.command.Command.Prefer;
import io.heliograph.command.Command.SetPolicy;
import io.heliograph.command.FailoverPolicy;
import io.heliograph.command.FailoverWishes;
import io.heliograph.command.Move;
import io.heliograph.command.Move.Kind;
import io.heliograph.command.Move.Phase;
import io.heliograph.command.SemiSync;
import io.heliograph.command.Watch;
import io.heliograph.fsm.CommandResult.Reason;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Moves of masters. */
class StateMachineMoveTest {

    private static final HostPort DB1 = HostPort.parse("db1:3306");
    private static final HostPort DB2 = HostPort.parse("db2:3306");

    private final Machine m = new Machine();

    @BeforeEach
    void watch() {
        m.register("orders", "db1:3306");
        m.done(new Command.WatchCluster("orders", Watch.Kind.MYSQL, List.of(DB1, DB2)));
    }

    private RegisteredCluster cluster() {
        return m.machine.state().clusters().get("orders").orElseThrow();
    }

    private Move move() {
        return cluster().moveOrNull();
    }

    private static Move move(Kind kind) {
        return new Move(0, kind, DB1, DB2, Phase.CLOSING, null, List.of(), SemiSync.NONE, List.of(), List.of(), "", "");
    }

    private CommandResult begin(boolean isFailover) {
        Move move = move(isFailover ? Kind.CONFIRMED : Kind.SWITCH);
        return m.apply(new Command.Attributed(
                "alice", new BeginMove("orders", cluster().revision().value(), move, 5)));
    }

    private boolean open(long move, String master) {
        return m.done(new OpenMaster(move, Machine.failover("orders", master))).changed();
    }

    @Test
    void when_a_master_moves_then_it_is_published_when_it_may_be_opened() {
        begin(false);
        assertThat(cluster().master().address()).isEqualTo(DB1);
        assertThat(m.value("mysql/master/orders")).isEqualTo("db1:3306");
        long id = move().id();

        assertThat(m.done(new EndMove("orders", id, List.of(DB1))).changed())
                .as("it is closing")
                .isFalse();
        assertThat(open(id + 1, "db2:3306")).as("another move").isFalse();
        assertThat(open(id, "db2:3306")).isTrue();

        assertThat(m.value("mysql/master/orders")).isEqualTo("db2:3306");
        assertThat(move().phase()).isEqualTo(Phase.OPENING);
        assertThat(m.machine.state().failovers().all())
                .singleElement()
                .extracting(Failover::by)
                .isEqualTo("alice");
        assertThat(open(id, "db1:3306")).as("named already").isFalse();
        assertThat(m.done(new EndMove("orders", id, List.of(DB1))).changed()).isTrue();
        assertThat(move().phase()).isEqualTo(Phase.DONE);
        assertThat(move().differing()).containsExactly(DB1);
    }

    @Test
    void when_a_switch_is_given_up_then_the_old_master_may_be_opened_and_nothing_is_published() {
        begin(false);
        long revision = cluster().revision().value();

        assertThat(open(move().id(), "db1:3306")).isTrue();

        assertThat(cluster().revision().value()).isEqualTo(revision);
        assertThat(move().to()).isEqualTo(DB1);
        assertThat(move().reason()).isEqualTo("because");
    }

    @Test
    void when_the_old_master_is_gone_then_its_keys_are_empty_until_one_is_named() {
        begin(true);
        assertThat(m.value("mysql/master/orders")).isEmpty();

        assertThat(open(move().id(), "db1:3306")).as("it is back").isTrue();

        assertThat(m.value("mysql/master/orders")).isEqualTo("db1:3306");
    }

    @Test
    void when_a_switch_is_closing_then_nothing_may_leave_the_old_master_closed() {
        begin(false);
        long revision = cluster().revision().value();
        Stream.of(
                        Machine.failover("orders", "db3:3306"),
                        new Command.UnwatchCluster("orders"),
                        new Command.SetAlias("orders", "shop", Machine.PREFIX, 1),
                        Machine.forget("orders"),
                        new Command.DeleteCluster("orders"))
                .forEach(command -> assertThat(m.refused(command).reason()).isEqualTo(Reason.UNEXPECTED_MASTER));
        assertThat(((CommandResult.Refused) begin(false)).reason()).isEqualTo(Reason.UNEXPECTED_MASTER);
        assertThat(m.done(new Command.SetObservedMaster(Machine.failover("orders", "db2:3306"), revision))
                        .changed())
                .isFalse();
        assertThat(m.done(new Command.BlankMaster("orders", revision, 1)).changed())
                .isFalse();
    }

    @Test
    void when_a_person_names_a_master_during_a_failover_then_the_move_is_over() {
        begin(true);
        long id = move().id();

        m.done(Machine.failover("orders", "db3:3306"));

        assertThat(move()).isNull();
        assertThat(open(id, "db2:3306")).isFalse();
        assertThat(m.value("mysql/master/orders")).isEqualTo("db3:3306");
    }

    @Test
    void when_the_cluster_has_changed_since_the_decision_then_no_move_begins() {
        Move move = move(Kind.SWITCH);
        long before = cluster().revision().value();
        m.done(Machine.failover("orders", "db2:3306"));

        assertThat(m.refused(new BeginMove("orders", before, move, 5)).reason()).isEqualTo(Reason.UNEXPECTED_MASTER);
    }

    @Test
    void when_a_failover_is_automatic_then_its_time_counts_until_a_person_confirms_it() {
        FailoverPolicy policy = new FailoverPolicy(new SemiSync(List.of(DB1, DB2), 1, 9), List.of(), 0);
        m.done(new SetPolicy("orders", policy));
        m.done(new BeginMove("orders", cluster().revision().value(), move(Kind.AUTOMATIC), 5));
        open(move().id(), "db1:3306");
        assertThat(cluster().policy()).as("the same master again").isEqualTo(policy);
        m.done(new EndMove("orders", move().id(), List.of()));

        m.done(new BeginMove("orders", cluster().revision().value(), move(Kind.AUTOMATIC), 5));
        open(move().id(), "db2:3306");
        assertThat(cluster().policy().lastAt()).isEqualTo(1234);

        m.done(new SetPolicy("orders", policy));
        assertThat(cluster().policy().lastAt()).isZero();
        m.done(new Command.UnwatchCluster("orders"));
        assertThat(cluster().policy()).isEqualTo(FailoverPolicy.NONE);
    }

    @Test
    void when_a_new_master_dies_before_others_follow_it_then_the_next_move_knows_the_old_one() {
        begin(false);
        open(move().id(), "db2:3306");

        m.done(new BeginMove("orders", cluster().revision().value(), move(Kind.CONFIRMED), 5));

        assertThat(move().before()).isEqualTo(DB1);
        long id = move().id();
        assertThat(((CommandResult.Done) begin(true)).changed())
                .as("a person begins it again")
                .isTrue();
        assertThat(move().id()).isGreaterThan(id);
    }

    @Test
    void when_a_server_is_in_maintenance_then_only_its_own_pause_changes_and_old_ones_are_forgotten() {
        m.done(new Pause("orders", DB1, 100, 10));
        m.done(new Pause("orders", DB2, 300, 10));
        m.done(new Pause("orders", null, 200, 10));
        assertThat(cluster().wishes().pausedUntil(DB1)).isEqualTo(100);
        assertThat(cluster().wishes().pausedUntil(DB2)).isEqualTo(300);
        assertThat(cluster().wishes().pausedUntil(null)).isEqualTo(200);
        m.done(new Pause("orders", DB2, 0, 150));
        assertThat(cluster().wishes().pauses()).containsExactly(new FailoverWishes.Pause(null, 200));
        assertThat(m.refused(new Pause("other", null, 200, 10)).reason()).isEqualTo(Reason.UNKNOWN_CLUSTER);
    }

    @Test
    void when_all_failovers_are_paused_then_that_ends_with_a_time_in_the_past() {
        m.done(new Pause("", null, 100, 10));
        assertThat(m.machine.state().pausedUntil()).isEqualTo(100);
        m.done(new Pause("", null, 0, 20));
        assertThat(m.machine.state().pausedUntil()).isZero();
    }

    @Test
    void when_servers_are_preferred_then_that_stays_after_a_failover() {
        m.done(new Prefer("orders", List.of(DB2, DB1), true));
        m.done(new Pause("orders", DB1, 100, 10));
        m.done(Machine.failover("orders", "db2:3306"));
        assertThat(cluster().wishes())
                .isEqualTo(new FailoverWishes(List.of(DB2, DB1), true, List.of(new FailoverWishes.Pause(DB1, 100))));
        m.done(new Command.UnwatchCluster("orders"));
        assertThat(cluster().wishes()).isEqualTo(FailoverWishes.NONE);
    }
}
