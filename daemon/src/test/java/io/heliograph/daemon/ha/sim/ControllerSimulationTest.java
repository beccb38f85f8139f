package io.heliograph.daemon.ha.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Random histories of the real controllers, which must hold the properties of {@link Safety} and {@link Liveness}.
 *
 * <p>{@code -Dsimulation.controller-histories=N} sets their number, and {@code -Dsimulation.first=N} the first seed. {@code
 * -Dsimulation.seed=N} repeats one history. A failure prints the last {@code -Dsimulation.trace=N} lines of its trace.
 */
@Tag("simulation")
class ControllerSimulationTest {

    private static final @Nullable Long SEED = Long.getLong("simulation.seed");
    private static final long FIRST = Long.getLong("simulation.first", 0);
    private static final int HISTORIES = Integer.getInteger("simulation.controller-histories", 50);

    @Test
    void when_faults_combine_then_all_properties_hold() {
        long first = SEED == null ? FIRST : SEED;
        int count = SEED == null ? HISTORIES : 1;
        int failovers = 0;
        for (long seed = first; seed < first + count; seed++) {
            failovers += new RandomHistory(seed).run().checkedFailovers();
        }
        assertThat(failovers).as("histories that reach the check of L1").isGreaterThanOrEqualTo(count / 2);
    }

    /**
     * Each history failed when the rule against its defect was removed. A change to the controller or to the faults can alter a history,
     * so a seed stays here only until its defect has a scenario, as in {@link ReportedDefectsTest}.
     */
    @ParameterizedTest(name = "{1}")
    @CsvSource({
        "2144, the old master returns while the promotion fails",
        "7660, the blocker of a failover keeps changing",
        "2763, a self-fence turns semi-sync off",
        "3284, a replica below the old master is read after the new master"
    })
    void when_a_history_has_revealed_a_defect_then_it_holds_all_properties(long seed, String defect) {
        assertThatCode(new RandomHistory(seed)::run).as(defect).doesNotThrowAnyException();
    }

    @Test
    void when_a_seed_is_repeated_then_so_is_its_history() {
        assertThat(new RandomHistory(3).run().simulation().trace())
                .isEqualTo(new RandomHistory(3).run().simulation().trace());
    }
}
