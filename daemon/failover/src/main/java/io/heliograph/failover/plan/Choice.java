package io.heliograph.failover.plan;

import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Picks the candidate and the donor of a {@link FailoverPlan}. The plan says which replicas have enough transactions.
 * This class only trades the {@link Ranking} against the length of the outage.
 */
public final class Choice {

    /** Where some loss is allowed, the failover spends this long on losing less. */
    public static final Duration RESCUE_TIMEOUT = Duration.ofSeconds(3);

    /** For this long, the ranking decides even if another candidate has less relay log to apply. */
    private static final Duration RANKING_TIMEOUT = Duration.ofSeconds(1);

    private final Situation situation;
    private final Ranking ranking;
    private final boolean mayLoseData;
    private final Predicate<HostPort> hasEverything;
    private final Predicate<HostPort> isWithinLossLimit;

    /** The replicas that may be promoted, if they have enough. */
    final List<HostPort> candidates;

    /** The replicas that are not promoted, but can pass transactions on to a candidate. */
    final List<HostPort> donors;

    Choice(
            Situation situation,
            Candidates replicas,
            boolean mayLoseData,
            Predicate<HostPort> hasEverything,
            Predicate<HostPort> isWithinLossLimit) {
        this.situation = situation;
        this.ranking = new Ranking(situation.cluster(), situation.view());
        this.mayLoseData = mayLoseData;
        this.hasEverything = hasEverything;
        this.isWithinLossLimit = isWithinLossLimit;

        List<HostPort> best = replicas.eligible();
        for (Candidates.Drawback drawback : Candidates.Drawback.values()) {
            best = passOverIfPossible(best, server -> replicas.has(server, drawback));
        }
        best = passOverIfPossible(best, isWithinLossLimit.negate());
        best = passOverIfPossible(best, server -> at(server).server().lagSeconds() > Candidates.MAX_LAG_SECONDS);
        best = passOverIfPossible(
                best, server -> situation.isMasterStillWriting() && !at(server).receiving());
        best = passOverIfPossible(best, ranking::isTooNew);
        this.candidates = passOverIfPossible(best, situation.cluster()::isAvoided);
        this.donors = Stream.concat(
                        replicas.donors().stream(),
                        replicas.eligible().stream().filter(server -> !candidates.contains(server)))
                .toList();
    }

    /** The candidate that can be promoted with what it has received; empty if none has enough. */
    Optional<HostPort> readyCandidate() {
        List<HostPort> withinLimit =
                candidates.stream().filter(isWithinLossLimit).toList();
        boolean hasWaited = situation.hasTakenLongerThan(RESCUE_TIMEOUT);
        Optional<HostPort> complete = withinLimit.stream()
                .filter(hasEverything)
                .min(drainedFirstAfter(RANKING_TIMEOUT).thenComparing(ranking));
        if (!mayLoseData
                || (!hasWaited && (complete.isPresent() || !completeDonors().isEmpty()))) {
            return complete;
        }
        // some loss is allowed: neither a replica that cannot be promoted nor a blocked applier holds the failover up
        return withinLimit.stream()
                .min(drainedFirstAfter(RESCUE_TIMEOUT)
                        .thenComparing(ranking::missingTransactions)
                        .thenComparing(ranking));
    }

    /** The candidate that would fetch transactions from a donor. */
    Optional<HostPort> bestToCatchUp() {
        return ranking.best(candidates.stream()
                .filter(server -> at(server).source() != null)
                .toList());
    }

    List<HostPort> completeDonors() {
        return donors.stream().filter(hasEverything.and(isWithinLossLimit)).toList();
    }

    private Comparator<HostPort> drainedFirstAfter(Duration timeout) {
        return Comparator.comparing(server -> situation.hasTakenLongerThan(timeout) && !Replicas.isDrained(at(server)));
    }

    /** An undesirable candidate is only a donor, unless the better ones hold the failover up. */
    private List<HostPort> passOverIfPossible(List<HostPort> servers, Predicate<HostPort> isUndesirable) {
        List<HostPort> better = servers.stream().filter(isUndesirable.negate()).toList();
        boolean isPossible = better.stream()
                .filter(server -> at(server).source() != null)
                .anyMatch(server -> !situation.hasTakenLongerThan(RESCUE_TIMEOUT) || isNearlyReady(server));
        return isPossible ? better : servers;
    }

    private boolean isNearlyReady(HostPort server) {
        boolean isBlocked = situation.stage() instanceof Situation.Running running
                && running.blockedAppliers().contains(server);
        return !isBlocked && (mayLoseData ? isWithinLossLimit : hasEverything).test(server);
    }

    private ProbeResult at(HostPort server) {
        return situation.view().get(server);
    }
}
