package io.heliograph.failover.control.diagnose;

import static io.heliograph.failover.control.diagnose.Progress.EXAMINATION_TIME;
import static io.heliograph.failover.control.diagnose.Progress.MAX_SETTLING;
import static io.heliograph.failover.control.diagnose.Progress.STABLE_AFTER;

import io.heliograph.failover.control.probe.ProbeScheduler;
import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.control.step.Context;
import io.heliograph.failover.control.step.Priority;
import io.heliograph.failover.control.step.Query;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.NodeContact;
import io.heliograph.failover.model.Sample;
import io.heliograph.fsm.RegisteredCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Rations the monitoring rounds: which clusters the next one compares, how long it may take, and when it starts. */
final class RoundPlanner {

    /** Between two rounds of the leader, which publishes. */
    static final Duration INTERVAL = Duration.ofMillis(200);

    /** The same for {@link #URGENT_PERIOD} after a change, while the probes are frequent enough. */
    private static final Duration URGENT_INTERVAL = INTERVAL.dividedBy(3);

    private static final Duration URGENT_PERIOD = Duration.ofSeconds(10);

    /** Between two rounds of a follower, which only shows the conditions. */
    private static final Duration FOLLOWER_INTERVAL = Duration.ofMillis(500);

    /**
     * A follower pauses for this many times the duration of a slow round, because the leader needs the nodes' reports
     * sooner.
     */
    private static final int FOLLOWER_BACKOFF = 5;

    /** Clusters that one round compares. With more, the nodes' reports would come too late. */
    private static final int MAX_COMPARED = 200;

    /** The same for a follower, which only shows the conditions. */
    private static final int MAX_COMPARED_BY_FOLLOWER = 50;

    /**
     * Busy nodes get smaller rounds, down to {@link #SMALL_ROUND}, until they respond within this time: a late report
     * is wasted.
     */
    private static final Duration PROMPT_ROUND = Duration.ofMillis(600);

    /** The size of a round that any node can afford. {@link Priority#ROUTINE} clusters fill a round only up to it. */
    private static final int SMALL_ROUND = 20;

    /** So many routine clusters are added to a round of any size. */
    private static final int MIN_ROUTINE = 4;

    private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(1);

    /** For overloaded nodes. The time that a report has taken is added to the ages of its probes. */
    private static final Duration MAX_REPORT_TIMEOUT = Duration.ofSeconds(4);

    private final Context context;
    private final ProbeScheduler probes;
    private final Map<String, Progress> clusters;

    /** How many clusters the next round may compare; see {@link #PROMPT_ROUND}. */
    private int roundSize = MAX_COMPARED;

    /** Until when the rounds use the {@link #MAX_REPORT_TIMEOUT}; null if the last one was prompt. */
    private @Nullable Moment longTimeoutUntil;

    /** @param clusters the {@link Monitor}'s, by alias */
    RoundPlanner(Context context, ProbeScheduler probes, Map<String, Progress> clusters) {
        this.context = context;
        this.probes = probes;
        this.clusters = clusters;
    }

    /** @param requested receives the clusters of the round, which count as compared from now on */
    Call.AskPeers next(Map<String, RegisteredCluster> requested) {
        List<Progress> suspects = suspects();
        Set<String> urgent = urgent(suspects);
        for (Progress progress : toCompare(urgent)) {
            progress.comparedAt = context.moment();
            progress.isOutdated = false;
            requested.put(progress.cluster.alias(), progress.cluster);
        }
        long unexamined = suspects.stream()
                .filter(each -> context.wasDelayedWithin(EXAMINATION_TIME) || probes.isOverloaded())
                .filter(each -> each.examinationEndedAt == null && !urgent.contains(each.cluster.alias()))
                .count();
        Query.OwnReport query = new Query.OwnReport(
                new LinkedHashSet<>(requested.keySet()),
                urgent,
                context.failovers().size() + (int) unexamined);
        if (context.isLeader()) {
            context.setFailoversWaitingOnLeader(query.waitingFailovers());
        }
        Duration timeout = context.hasCome(longTimeoutUntil) ? REPORT_TIMEOUT : MAX_REPORT_TIMEOUT;
        return new Call.AskPeers(query, timeout);
    }

    /** Adapts the size and the timeout of the next rounds to the last one. */
    void adaptTo(NodeContact contact) {
        Sample<?> round = contact.round();
        boolean isPrompt =
                contact.hasMajority() && round.received().since(round.sent()).compareTo(PROMPT_ROUND) < 0;
        longTimeoutUntil = isPrompt
                ? null
                : contact.hasMajority() ? longTimeoutUntil : context.moment().plus(STABLE_AFTER);
        roundSize = isPrompt ? Math.min(MAX_COMPARED, roundSize + SMALL_ROUND) : Math.max(SMALL_ROUND, roundSize / 2);
    }

    /** Those first that have not been examined yet; empty on a follower. */
    private List<Progress> suspects() {
        return !context.isLeader()
                ? List.of()
                : clusters.values().stream()
                        .filter(Progress::isSuspect)
                        .sorted(Comparator.comparing(
                                        (Progress each) -> each.examinationEndedAt,
                                        Comparator.nullsFirst(Comparator.naturalOrder()))
                                .thenComparing(each -> !each.cluster.isDemoting()))
                        .toList();
    }

    /**
     * The clusters that all nodes are to probe first: the next failovers, and the first suspects. Overloaded nodes that
     * probed all clusters in turn would never have fresh probes of the same one.
     */
    private Set<String> urgent(List<Progress> suspects) {
        Set<String> urgent = new LinkedHashSet<>(context.failovers().next());
        suspects.stream()
                .limit(Math.max(
                        SMALL_ROUND - MIN_ROUTINE,
                        2 * context.work().maxRounds() - context.failovers().size()))
                .forEach(each -> urgent.add(each.cluster.alias()));
        return urgent;
    }

    /** By {@link Priority}, and then those first that have waited longest. */
    private List<Progress> toCompare(Set<String> urgent) {
        Map<Priority, List<Progress>> due = new EnumMap<>(Priority.class);
        clusters.forEach((alias, progress) -> {
            if ((urgent.contains(alias) && context.failovers().isWaiting(alias)) || progress.isDue()) {
                due.computeIfAbsent(progress.priority(urgent.contains(alias)), unused -> new ArrayList<>())
                        .add(progress);
            }
        });
        int max = context.isLeader() ? roundSize : Math.min(roundSize, MAX_COMPARED_BY_FOLLOWER);
        List<Progress> chosen = new ArrayList<>();

        List<Progress> others = new ArrayList<>();
        due.forEach((priority, waiting) -> {
            if (priority != Priority.ROUTINE) {
                moveOldest(waiting, chosen, max - MIN_ROUTINE - chosen.size());
            }
            others.addAll(waiting);
        });
        // fill the remaining slots oldest first, whatever the priority, so that no cluster starves
        moveOldest(
                others,
                chosen,
                Math.max(MIN_ROUTINE, context.waitingFailovers() > 0 ? 0 : SMALL_ROUND - chosen.size()));
        return chosen;
    }

    private static void moveOldest(List<Progress> from, List<Progress> to, int max) {
        from.sort(Comparator.comparing(progress -> progress.comparedAt));
        List<Progress> oldest = from.subList(0, Math.min(max, from.size()));
        to.addAll(oldest);
        oldest.clear();
    }

    Duration pauseAfter(Sample<?> round) {
        if (!context.isLeader()) {
            // a round that lasted because this node was frozen must not suspend the next ones
            Duration backoff = round.received().since(round.sent()).multipliedBy(FOLLOWER_BACKOFF);
            return Collections.max(List.of(FOLLOWER_INTERVAL, Collections.min(List.of(backoff, MAX_SETTLING))));
        }
        boolean isUrgent = clusters.values().stream()
                .anyMatch(each -> each.hasProposal()
                        || (context.isWithin(URGENT_PERIOD, each.changedAt)
                                // the leader reads such servers itself, and rounds would only delay that
                                && !each.cluster.isChangingMaster()
                                && probes.resultInterval(each.cluster.alias()).compareTo(INTERVAL) < 0));
        return isUrgent && context.waitingFailovers() == 0 ? URGENT_INTERVAL : INTERVAL;
    }
}
