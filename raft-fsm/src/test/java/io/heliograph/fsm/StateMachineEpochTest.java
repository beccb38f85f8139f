package io.heliograph.fsm;

import static io.heliograph.fsm.Machine.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command;
import io.heliograph.command.Command.BeginGroup;
import io.heliograph.command.Command.RaiseEpoch;
import io.heliograph.fsm.CommandResult.Done;
import io.heliograph.kv.Revision;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Epochs and group numbers. */
class StateMachineEpochTest {

    private final Machine m = new Machine();

    @Test
    void when_the_epoch_is_raised_then_every_write_set_is_published_with_a_new_revision() {
        m.register("orders", "db1:3306");
        m.done(put("feature", "on"));
        m.events.clear();

        Done raised = m.done(new RaiseEpoch(7));

        Revision revision = Revision.of(7, 3);
        assertThat(raised).isEqualTo(new Done(revision, true, List.of()));
        assertThat(m.revisionOf("mysql/master/orders")).isEqualTo(revision);
        assertThat(m.revisionOf("feature")).isEqualTo(revision);
        assertThat(m.value("mysql/master/orders/port")).isEqualTo("3306");
        assertThat(m.machine.state().clusters().get("orders").orElseThrow().revision())
                .isEqualTo(revision);
        assertThat(m.events).containsExactly("changed feature 3", "changed mysql/master/orders 3");
        m.done(put("feature", "off"));
        assertThat(m.revisionOf("feature")).isEqualTo(Revision.of(7, 4));
    }

    @Test
    void when_an_epoch_begins_then_only_later_writes_get_its_revisions() {
        m.register("orders", "db1:3306");
        m.events.clear();

        assertThat(m.done(new BeginGroup(7, 9))).isEqualTo(new Done(Revision.of(7, 2), true, List.of()));

        assertThat(m.events).isEmpty();
        assertThat(m.revisionOf("mysql/master/orders")).isEqualTo(Revision.of(1, 1));
        m.done(put("feature", "on"));
        assertThat(m.revisionOf("feature")).isEqualTo(Revision.of(7, 3));
        assertThat(m.done(new BeginGroup(7, 9)).changed()).isFalse();
        assertThat(m.machine.state().epoch()).isEqualTo(7);
    }

    @Test
    void when_a_group_starts_from_a_snapshot_then_it_counts_as_restored_until_an_epoch_begins() {
        m.register("orders", "db1:3306");
        Machine next = new Machine();
        next.machine.restore(m.machine.snapshotOfNextEpoch(9, 0, Machine.RESTORE_ADMIN, List.of()));

        assertThat(next.machine.state().epoch()).isEqualTo(2);
        assertThat(next.machine.state().isRestored()).isTrue();
        assertThat(next.revisionOf("mysql/master/orders")).isEqualTo(Revision.of(1, 1));
        Machine follower = new Machine();
        follower.machine.restore(next.machine.snapshot());
        assertThat(follower.machine.state().isRestored()).as("on every node").isTrue();
        next.applyAt(2, put("feature", "on"));
        assertThat(next.machine.state().isRestored()).isTrue();
        next.done(new BeginGroup(3, 9));
        assertThat(next.machine.state().isRestored()).isFalse();
        follower.applyAt(2, new RaiseEpoch(9));
        assertThat(follower.machine.state().isRestored()).isFalse();
        assertThat(m.machine.state().isRestored()).isFalse();
    }

    @Test
    void when_a_group_has_a_number_then_it_keeps_it_and_a_group_restored_from_it_gets_another() {
        assertThat(m.done(new BeginGroup(1, 7)).changed()).isFalse();
        m.register("orders", "db1:3306");
        assertThat(m.done(new BeginGroup(2, 8))).isEqualTo(new Done(Revision.of(2, 3), true, List.of()));
        assertThat(m.machine.state().group()).isEqualTo(7);

        Machine next = new Machine();
        next.machine.restore(m.machine.snapshotOfNextEpoch(9, 0, Machine.RESTORE_ADMIN, List.of()));
        next.applyAt(4, new BeginGroup(4, 10));
        assertThat(next.machine.state().group()).isEqualTo(9);
        assertThat(next.machine.state().epoch()).isEqualTo(4);
        assertThat(next.machine.state().isRestored()).isFalse();
        assertThat(next.revisionOf("mysql/master/orders")).isEqualTo(Revision.of(1, 2));
    }

    @Test
    void when_the_epoch_is_high_enough_then_raising_it_changes_nothing() {
        m.done(new RaiseEpoch(7));
        m.done(put("feature", "on"));
        m.events.clear();

        assertThat(m.done(new RaiseEpoch(7)).changed()).isFalse();
        assertThat(m.done(new RaiseEpoch(3)).changed()).isFalse();

        assertThat(m.revisionOf("feature")).isEqualTo(Revision.of(7, 2));
        assertThat(m.events).isEmpty();
    }

    @Test
    void when_stores_have_newer_masters_than_a_restored_snapshot_then_the_highest_revision_wins() {
        Machine restored = new Machine();
        restored.register("orders", "db1:3306");
        restored.machine.restore(restored.machine.snapshotOfNextEpoch(7, 0, Machine.RESTORE_ADMIN, List.of()));

        restored.done(new Command.KeepMaster(Machine.publish("orders", "db2:3306"), Revision.of(1, 5)));
        restored.done(new Command.BeginGroup(3, 7));
        restored.done(new Command.KeepMaster(Machine.publish("orders", "db4:3306"), Revision.of(1, 9)));
        restored.done(new Command.KeepMaster(Machine.publish("orders", "db3:3306"), Revision.of(1, 7)));

        assertThat(restored.value("mysql/master/orders")).isEqualTo("db4:3306");
    }
}
