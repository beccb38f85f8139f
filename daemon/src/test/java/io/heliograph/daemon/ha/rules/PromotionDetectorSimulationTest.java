package io.heliograph.daemon.ha.rules;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.daemon.db.GtidSet;
import io.heliograph.daemon.db.ServerStatus;
import io.heliograph.daemon.fakes.Counterexample;
import io.heliograph.daemon.ha.model.ClusterView;
import io.heliograph.daemon.ha.model.Condition;
import io.heliograph.daemon.ha.model.ProbeResult;
import io.heliograph.daemon.ha.model.TestServers;
import io.heliograph.daemon.ha.rules.ClusterHistory.Rules;
import io.heliograph.daemon.ha.rules.PromotionDetector.Verdict;
import io.heliograph.net.HostPort;
import io.heliograph.testing.Seeds;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Seeded simulations of a cluster: no wrong master is published, and removing any one rule breaks that. */
class PromotionDetectorSimulationTest {

    private static final int FEW = 50;
    private static final int HISTORIES = Seeds.histories(FEW, 10_000);

    /** Whether any history goes wrong with these rules. Tries the known seed first. */
    private static boolean isEverWrong(long known, Rules rules) {
        return Counterexample.exists(
                known, seed -> new ClusterHistory(seed, rules).run().isWrong());
    }

    /**
     * Histories that went wrong when one clause of the decision was missing. In 14463, a hook reports a server that was
     * restarted, while another one
     * was promoted.
     */
    @ParameterizedTest
    @ValueSource(longs = {5517, 7308, 7557, 7746, 10094, 14463, 14977, 16164, 16845, 17978})
    void when_a_clause_was_once_missing_then_its_regression_seed_passes(long seed) {
        assertThat(new ClusterHistory(seed, new Rules()).run().isWrong()).isFalse();
    }

    /** A virtual address leads to a master that has kept its source, which was restored from a backup since. */
    @Test
    void when_a_read_only_master_still_replicates_from_a_restored_server_then_that_is_not_published() {
        assertThat(new ClusterHistory(3072097105L, new Rules()).run().isWrong()).isFalse();
    }

    @Tag("simulation")
    @Tag("ha")
    @Test
    void when_anything_fails_then_no_wrong_master_is_published_and_most_promotions_are_detected_quickly()
            throws InterruptedException {
        Map<String, Long> outcomes = new ConcurrentSkipListMap<>();
        Seeds.check(HISTORIES, seed -> {
            ClusterHistory history = new ClusterHistory(seed, new Rules()).run();
            assertThat(history.isWrong())
                    .withFailMessage("a wrong master was published")
                    .isFalse();
            assertThat(history.isSettled())
                    .withFailMessage("another master is published after the repair")
                    .isTrue();
            history.outcomes().forEach(outcome -> outcomes.merge(outcome, 1L, Long::sum));
        });
        long promotions = outcomes.values().stream().mapToLong(count -> count).sum();
        long soon = outcomes.getOrDefault(ClusterHistory.PUBLISHED, 0L);
        System.out.printf(
                "%d of %d promoted servers are published within %d seconds; the others: %s%n",
                soon, promotions, ClusterHistory.SOON, outcomes);
        if (HISTORIES >= FEW) {
            assertThat(soon).isGreaterThan(promotions * 4 / 5);
        }
    }

    @Tag("simulation")
    @Tag("ha")
    @Test
    void when_servers_were_started_in_the_same_second_then_the_histories_end_alike() throws InterruptedException {
        Seeds.check(Seeds.histories(12, 2_500), seed -> {
            ClusterHistory apart = new ClusterHistory(seed, new Rules()).run();
            ClusterHistory together = new ClusterHistory(seed, ClusterHistory.STARTED_TOGETHER).run();
            assertThat(together.isWrong())
                    .withFailMessage("a wrong master was published")
                    .isFalse();
            assertThat(List.copyOf(together.outcomes())).isEqualTo(List.copyOf(apart.outcomes()));
        });
    }

    @Test
    void when_restarts_are_not_noticed_then_wrong_masters_are_published() {
        assertThat(isEverWrong(625, new Rules() {
                    @Override
                    ServerStatus answer(ServerStatus answer) {
                        return TestServers.server(
                                answer.id(),
                                "",
                                0,
                                answer.timeline(),
                                answer.position(),
                                answer.history(),
                                answer.received(),
                                answer.replicas());
                    }
                }))
                .isTrue();
    }

    @Test
    void when_gtid_sets_are_not_compared_then_wrong_masters_are_published() {
        assertThat(isEverWrong(9303, new Rules() {
                    @Override
                    ServerStatus answer(ServerStatus answer) {
                        return TestServers.server(
                                answer.id(),
                                answer.run(),
                                0,
                                0,
                                GtidSet.NONE,
                                GtidSet.NONE,
                                answer.received(),
                                answer.replicas());
                    }
                }))
                .isTrue();
    }

    @Tag("ci")
    @Test
    void when_one_node_decides_alone_then_wrong_masters_are_published() {
        assertThat(isEverWrong(11310, new Rules() {
                    @Override
                    Optional<ClusterView> merge(
                            Collection<HostPort> servers,
                            Collection<Map<HostPort, ProbeResult>> reports,
                            long freshMillis) {
                        return ClusterView.merge(
                                servers, List.of(reports.iterator().next()), freshMillis, 1);
                    }
                }))
                .isTrue();
    }

    @Tag("ci")
    @Test
    void when_one_round_is_enough_then_wrong_masters_are_published() {
        assertThat(isEverWrong(11604, new Rules() {
                    @Override
                    int rounds() {
                        return 1;
                    }
                }))
                .isTrue();
    }

    /** The rule of ProxySQL, and nearly that of orchestrator. */
    @Tag("ci")
    @Test
    void when_the_writable_server_is_the_master_then_most_histories_go_wrong() {
        Rules writableWins = new Rules() {
            @Override
            Verdict decide(
                    HostPort published, Map<HostPort, ServerStatus> known, Set<HostPort> named, ClusterView view) {
                return new Verdict(
                        view.get(published).writable()
                                ? null
                                : view.servers().keySet().stream()
                                        .filter(server -> view.get(server).writable())
                                        .min((one, other) -> one.toString().compareTo(other.toString()))
                                        .orElse(null),
                        Condition.NONE);
            }
        };
        int count = 1_000;
        long wrong = LongStream.range(0, count)
                .parallel()
                .filter(seed -> new ClusterHistory(seed, writableWins).run().isWrong())
                .count();
        System.out.printf("read_only = 0 alone: %d of %d histories publish a wrong master%n", wrong, count);
        assertThat(wrong).isGreaterThan(count / 3);
    }
}
