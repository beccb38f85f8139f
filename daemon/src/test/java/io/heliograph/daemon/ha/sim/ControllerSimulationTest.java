package io.heliograph.daemon.ha.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.heliograph.testing.Seeds;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Random histories of the real controllers, which must hold the properties of {@link Safety} and {@link Liveness}.
 *
 * <p>{@link Seeds} chooses them. A failure prints the last {@code -Dsimulation.trace=N} lines of its trace.
 */
class ControllerSimulationTest {

    @Tag("simulation")
    @Tag("ha")
    @Test
    void when_faults_combine_then_all_properties_hold() throws InterruptedException {
        check(Profile.MIXED, Seeds.histories(6, 600));
    }

    @Tag("simulation")
    @Tag("ha")
    @Test
    void when_all_servers_crash_then_all_properties_hold() throws InterruptedException {
        check(Profile.CRASHES, Seeds.histories(3, 300));
    }

    @Tag("simulation")
    @Tag("ha")
    @Test
    void when_servers_crash_without_durability_then_all_properties_hold() throws InterruptedException {
        check(Profile.LOST_COMMITS, Seeds.histories(3, 300));
    }

    @Tag("simulation")
    @Tag("ha")
    @Test
    void when_relay_logs_are_discarded_then_all_properties_hold() throws InterruptedException {
        check(Profile.RELAY_LOGS, Seeds.histories(3, 300));
    }

    /** Also prints how many of the histories have reached each rare state. */
    private static void check(Profile profile, int count) throws InterruptedException {
        AtomicInteger failovers = new AtomicInteger();
        Map<String, Integer> reached = new ConcurrentSkipListMap<>();
        RareStates.all().forEach(state -> reached.put(state, 0));

        try {
            Seeds.check(count, seed -> {
                RandomHistory history = new RandomHistory(profile, seed).run();
                failovers.addAndGet(history.checkedFailovers());
                history.rareStates().forEach(state -> reached.merge(state, 1, Integer::sum));
            });
        } finally {
            reached.forEach(
                    (state, times) -> System.out.printf("%s: %4d of %d histories: %s%n", profile, times, count, state));
        }

        assertThat(failovers.get())
                .as("episodes that reach the check of L1")
                .isGreaterThanOrEqualTo(count * profile.episodes() / 4);
        assertThat(reached.get(profile.target)).as(profile.target).isGreaterThanOrEqualTo(count / 10);
    }

    /**
     * Each history failed when the rule against its defect was removed. A change to the controller or to the faults can alter a history,
     * so a seed stays here only until its defect has a scenario, as in {@link ReportedDefectsTest}.
     */
    @Tag("ci")
    @ParameterizedTest(name = "{1}")
    @CsvSource({
        "2144, the old master returns while the promotion fails",
        "7660, the blocker of a failover keeps changing",
        "2891689047, the origin of the errant transactions in a delayed replica's relay log is rebuilt",
        "3284, a replica below the old master is read after the new master",
        "231490, a replica has the waiting commits of a master that a restored group does not know",
        "271766, a forced failover waits for a blocked applier, and the other replica is errant",
        "281372, a replica that awaits its repointing has a rebuilt old master as its source",
        "231819, a replica below the old master has commits that wait on the new one",
        "330037, a forced failover promotes a twin of the master, so that the loss cannot be measured",
        "330169, the log records the position of a replica below an errant one",
        "330207, a delayed replica is to be rebuilt before it has applied its errant transactions",
        "336909865, the operator accepts a master that has lost what a delayed replica has in its relay log",
        "530185, a former master is promoted again, and a delayed replica has what it had lost",
        "441634, a restarted master has lost what only a delayed replica has, and the operator aborts",
        "231829, the only replica passes for a second address of the master"
    })
    void when_a_history_has_revealed_a_defect_then_it_holds_all_properties(long seed, String defect) {
        assertThatCode(new RandomHistory(Profile.MIXED, seed)::run).as(defect).doesNotThrowAnyException();
    }

    @Test
    void when_a_seed_is_repeated_then_so_is_its_history() {
        assertThat(new RandomHistory(Profile.MIXED, 3).run().simulation().trace())
                .isEqualTo(
                        new RandomHistory(Profile.MIXED, 3).run().simulation().trace());
    }
}
