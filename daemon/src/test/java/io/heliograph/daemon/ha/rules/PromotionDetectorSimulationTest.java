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
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Seeded simulations of a cluster: no wrong master is published, and removing any one rule breaks that. */
@Tag("simulation")
class PromotionDetectorSimulationTest {

    private static final int HISTORIES = Integer.getInteger("simulation.histories", 50);
    private static final int FEW = Math.max(200, HISTORIES / 10);

    private static List<ClusterHistory> histories(Rules rules, int count) {
        return LongStream.range(0, count)
                .parallel()
                .mapToObj(seed -> new ClusterHistory(seed, rules).run())
                .toList();
    }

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

    @Test
    void when_anything_fails_then_no_wrong_master_is_published_and_most_promotions_are_detected_quickly() {
        List<ClusterHistory> all = histories(new Rules(), HISTORIES);
        Map<String, Long> outcomes = all.stream()
                .flatMap(history -> history.outcomes().stream())
                .collect(Collectors.groupingBy(Function.identity(), TreeMap::new, Collectors.counting()));
        long promotions = outcomes.values().stream().mapToLong(count -> count).sum();
        long soon = outcomes.getOrDefault(ClusterHistory.PUBLISHED, 0L);
        System.out.printf(
                "%d of %d promoted servers are published within %d seconds; the others: %s%n",
                soon, promotions, ClusterHistory.SOON, outcomes);
        assertThat(IntStream.range(0, all.size()).filter(seed -> all.get(seed).isWrong()))
                .as("seeds with a wrong master")
                .isEmpty();
        assertThat(IntStream.range(0, all.size()).filter(seed -> !all.get(seed).isSettled()))
                .as("seeds with another master after the repair")
                .isEmpty();
        assertThat(soon).isGreaterThan(promotions * 4 / 5);
    }

    @Test
    void when_servers_were_started_in_the_same_second_then_the_histories_end_alike() {
        List<ClusterHistory> apart = histories(new Rules(), HISTORIES / 4);
        List<ClusterHistory> together = histories(ClusterHistory.STARTED_TOGETHER, apart.size());
        assertThat(IntStream.range(0, apart.size())
                        .filter(seed -> together.get(seed).isWrong()
                                || !List.copyOf(together.get(seed).outcomes())
                                        .equals(List.copyOf(apart.get(seed).outcomes()))))
                .as("seeds that end differently")
                .isEmpty();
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

    @Tag("long")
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

    @Tag("long")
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
    @Tag("long")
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
        long wrong = histories(writableWins, FEW).stream()
                .filter(ClusterHistory::isWrong)
                .count();
        System.out.printf("read_only = 0 alone: %d of %d histories publish a wrong master%n", wrong, FEW);
        assertThat(wrong).isGreaterThan(FEW / 3);
    }
}
