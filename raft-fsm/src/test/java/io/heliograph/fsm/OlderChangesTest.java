package io.heliograph.fsm;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command;
import io.heliograph.command.FormatLevel;
import io.heliograph.command.failover.LossFinding;
import io.heliograph.command.failover.MeasuredLoss;
import java.util.List;
import org.junit.jupiter.api.Test;

class OlderChangesTest {

    /** Takes two chars in Java, which a shortened reason must not separate. */
    private static final String WRENCH = Character.toString(0x1F527);

    private final Machine m = new Machine();

    /** Changes the master of orders five times, and then fills the history with changes of another cluster. */
    private void displaceChangesOfOrders(int level) {
        m.done(new Command.RaiseLevel(level));
        for (int i = 1; i <= 6; i++) {
            m.done(new Command.SetMaster(
                    "orders",
                    Machine.PREFIX,
                    Machine.master("db" + i + ":3306"),
                    null,
                    true,
                    WRENCH.repeat(155 + i),
                    1234,
                    0));
        }
        for (int i = 0; i <= MasterHistory.CAPACITY; i++) {
            m.register("busy", "other" + i % 2 + ":3306");
        }
    }

    private List<MasterChange> changesOf(String alias) {
        return m.machine.state().history().of(alias);
    }

    @Test
    void when_other_clusters_fill_the_history_then_a_cluster_keeps_its_last_changes_across_a_snapshot() {
        displaceChangesOfOrders(FormatLevel.OLDER_CHANGES);
        Machine restored = new Machine();

        restored.machine.restore(m.machine.snapshot());

        assertThat(changesOf("orders")).extracting(change -> change.to().host()).containsExactly("db4", "db5", "db6");
        assertThat(changesOf("orders"))
                .extracting(MasterChange::reason)
                .containsExactly(WRENCH.repeat(159), WRENCH.repeat(160), WRENCH.repeat(157) + "...");
        assertThat(restored.machine.state().history().of("orders")).isEqualTo(changesOf("orders"));
        assertThat(restored.machine.digest()).isEqualTo(m.machine.digest());
    }

    @Test
    void when_the_level_has_not_risen_then_the_changes_are_dropped_as_in_the_first_release() {
        displaceChangesOfOrders(FormatLevel.FIRST);

        assertThat(changesOf("orders")).isEmpty();
    }

    @Test
    void when_the_cluster_is_measured_renamed_and_removed_then_its_older_changes_follow() {
        displaceChangesOfOrders(FormatLevel.OLDER_CHANGES);
        MeasuredLoss loss = new MeasuredLoss("0-1:8-9", 2, true, LossFinding.UNKNOWN, "", 7, 0);

        m.done(new Command.RecordLoss(
                "orders", changesOf("orders").getLast().revision().value(), loss));
        m.done(new Command.SetAlias("orders", "sales", Machine.PREFIX, 1_000));

        assertThat(changesOf("orders")).isEmpty();
        assertThat(changesOf("sales")).extracting(MasterChange::alias).containsExactly("sales", "sales", "sales");
        assertThat(changesOf("sales").getLast().loss()).isEqualTo(loss);

        m.done(Machine.remove("sales"));

        assertThat(changesOf("sales")).isEmpty();
    }
}
