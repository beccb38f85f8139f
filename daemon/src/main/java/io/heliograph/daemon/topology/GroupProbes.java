package io.heliograph.daemon.topology;

import io.heliograph.daemon.group.GroupQuery;
import io.heliograph.daemon.topology.TopologyMonitor.Report;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.ReplicatedLog;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Collects the latest probe results from all members of the group. Every member probes all monitored clusters. */
public final class GroupProbes implements TopologyMonitor.Group {

    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    private final ReplicatedLog log;
    private final Supplier<ReplicatedState> state;
    private final Prober prober;
    private final boolean hasPreFailoverHook;
    /** Requests the probe results of a set of clusters. */
    private final GroupQuery<Set<String>, Report> query;

    /**
     * @param hasPreFailoverHook see {@link Report}
     */
    public GroupProbes(ReplicatedLog log, Supplier<ReplicatedState> state, Prober prober, boolean hasPreFailoverHook) {
        this.hasPreFailoverHook = hasPreFailoverHook;
        this.log = log;
        this.state = state;
        this.prober = prober;
        this.query = new GroupQuery<>(
                log,
                "observations",
                new GroupQuery.Type<>() {},
                new GroupQuery.Type<>() {},
                aliases -> CompletableFuture.completedFuture(own(aliases)));
    }

    private Report own(Set<String> aliases) {
        Map<String, Map<HostPort, ProbeResult>> clusters = new HashMap<>();
        aliases.stream()
                .filter(alias -> state.get()
                        .clusters()
                        .get(alias)
                        .flatMap(RegisteredCluster::monitoring)
                        .isPresent())
                .forEach(alias -> clusters.put(alias, prober.report(alias)));
        return new Report(
                prober.kinds(),
                prober.differences(),
                prober.changed(),
                prober.reportedPromotions(),
                clusters,
                hasPreFailoverHook);
    }

    /**
     * The reports of all members that respond within a second. Unlike {@link #reports}, this also waits for members
     * that did not respond last time, so use it for display rather than for decisions.
     */
    public CompletableFuture<Map<GroupMember, Report>> ofAll(Set<String> aliases) {
        long started = System.nanoTime();
        return query.broadcast(aliases, TIMEOUT).thenApply(answers -> received(answers, started));
    }

    private Map<GroupMember, Report> received(Map<GroupMember, Optional<Report>> answers, long started) {
        long millis = Duration.ofNanos(System.nanoTime() - started).toMillis();
        Map<GroupMember, Report> reports = new LinkedHashMap<>();
        answers.forEach((member, answer) -> answer.ifPresent(report -> {
            boolean isOwn = member.id().equals(log.status().self());
            reports.put(member, isOwn ? report : report.olderBy(millis));
            if (!isOwn) {
                report.changed().forEach(prober::expedite);
                report.named().forEach((alias, master) -> prober.reportPromotion(alias, master, false));
            }
        }));
        return reports;
    }

    @Override
    public List<Report> reports(Set<String> aliases) {
        long started = System.nanoTime();
        // a node that is down must not delay the others' decision
        Map<GroupMember, Optional<Report>> answers =
                query.broadcastToResponsive(aliases, TIMEOUT).join();
        return received(answers, started).entrySet().stream()
                .filter(each -> each.getKey().voting())
                .map(Map.Entry::getValue)
                .toList();
    }

    @Override
    public int voters() {
        return Math.toIntExact(
                log.members().stream().filter(GroupMember::voting).count());
    }
}
