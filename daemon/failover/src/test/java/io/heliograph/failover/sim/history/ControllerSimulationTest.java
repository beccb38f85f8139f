package io.heliograph.failover.sim.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import io.heliograph.failover.sim.check.RareStates;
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

    @Tag("random")
    @Tag("simulation")
    @Tag("ha")
    @Test
    void when_failures_are_ordinary_then_the_cluster_heals_without_a_command() throws InterruptedException {
        check(Profile.ORDINARY, Seeds.histories(5, 500));
    }

    @Tag("random")
    @Tag("simulation")
    @Tag("ha")
    @Test
    void when_faults_combine_then_all_properties_hold() throws InterruptedException {
        check(Profile.MIXED, Seeds.histories(4, 400));
    }

    @Tag("random")
    @Tag("simulation")
    @Tag("ha")
    @Test
    void when_all_servers_crash_then_all_properties_hold() throws InterruptedException {
        check(Profile.CRASHES, Seeds.histories(2, 200));
    }

    @Tag("random")
    @Tag("simulation")
    @Tag("ha")
    @Test
    void when_servers_crash_without_durability_then_all_properties_hold() throws InterruptedException {
        check(Profile.LOST_COMMITS, Seeds.histories(2, 200));
    }

    @Tag("random")
    @Tag("simulation")
    @Tag("ha")
    @Test
    void when_relay_logs_are_discarded_then_all_properties_hold() throws InterruptedException {
        check(Profile.RELAY_LOGS, Seeds.histories(2, 200));
    }

    @Tag("random")
    @Tag("simulation")
    @Tag("ha")
    @Test
    void when_masters_release_commits_without_an_ack_then_all_properties_hold() throws InterruptedException {
        check(Profile.RELEASED_COMMITS, Seeds.histories(2, 200));
    }

    /**
     * These have found an overstated loss, a readiness that did not expect its failover to begin, a restore that calls
     * the real master incomplete, and a stalled master that was never replaced.
     */
    @Tag("simulation")
    @Tag("ci")
    @ParameterizedTest
    @CsvSource({
        "LOST_COMMITS, 141243",
        "MIXED, 141419",
        "MIXED, 141458",
        "MIXED, 2885020586",
        "ORDINARY, 3582619769",
        "RELEASED_COMMITS, 3502282106",
        "RELEASED_COMMITS, 2663948978",
        "RELEASED_COMMITS, 2663949313",
        "RELEASED_COMMITS, 2663949421"
    })
    void when_a_history_has_once_failed_then_all_properties_hold(Profile profile, long seed) {
        assertThatNoException().isThrownBy(() -> new RandomHistory(profile, seed).run());
    }

    /** Also prints how many of the histories have reached each rare state, and how many needed the operator. */
    private static void check(Profile profile, int count) throws InterruptedException {
        AtomicInteger failovers = new AtomicInteger();
        AtomicInteger neededOperator = new AtomicInteger();
        Map<String, Integer> reached = new ConcurrentSkipListMap<>();
        RareStates.all().forEach(state -> reached.put(state, 0));

        try {
            Seeds.check(count, seed -> {
                RandomHistory history = new RandomHistory(profile, seed).run();
                failovers.addAndGet(history.checkedFailovers());
                neededOperator.addAndGet(history.neededOperator() ? 1 : 0);
                history.rareStates().forEach(state -> reached.merge(state, 1, Integer::sum));
            });
        } finally {
            if (profile != Profile.ORDINARY) {
                System.out.printf(
                        "%s: %4d of %d histories (%d %%) needed the operator%n",
                        profile, neededOperator.get(), count, 100 * neededOperator.get() / count);
            }
            reached.forEach(
                    (state, times) -> System.out.printf("%s: %4d of %d histories: %s%n", profile, times, count, state));
        }

        assertThat(failovers.get())
                .as("episodes that reach the check of L1")
                .isGreaterThanOrEqualTo(count * profile.episodes() / 4);
        assertThat(reached.get(profile.target)).as(profile.target).isGreaterThanOrEqualTo(count / 10);
    }

    @Tag("simulation")
    @Tag("ci")
    @Test
    void when_a_seed_is_repeated_then_so_is_its_history() {
        assertThat(new RandomHistory(Profile.MIXED, 3).run().simulation().trace())
                .isEqualTo(
                        new RandomHistory(Profile.MIXED, 3).run().simulation().trace());
    }
}
