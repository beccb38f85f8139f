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

/** Collects the observations of all members. Each one observes all watched clusters; they ask each other for the newest observations. */
public final class GroupObservations implements TopologyMonitor.Group {

    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    private final ReplicatedLog log;
    private final Supplier<ReplicatedState> state;
    private final Observer observer;
    private final boolean hasProgram;
    /** Asks for the observations of these clusters. */
    private final GroupQuery<Set<String>, Report> query;

    /**
     * @param hasProgram see {@link Report}
     */
    public GroupObservations(
            ReplicatedLog log, Supplier<ReplicatedState> state, Observer observer, boolean hasProgram) {
        this.hasProgram = hasProgram;
        this.log = log;
        this.state = state;
        this.observer = observer;
        this.query = new GroupQuery<>(
                log,
                "observations",
                new GroupQuery.Type<>() {},
                new GroupQuery.Type<>() {},
                aliases -> CompletableFuture.completedFuture(own(aliases)));
    }

    private Report own(Set<String> aliases) {
        Map<String, Map<HostPort, Observation>> clusters = new HashMap<>();
        aliases.stream()
                .filter(alias -> state.get()
                        .clusters()
                        .get(alias)
                        .flatMap(RegisteredCluster::watch)
                        .isPresent())
                .forEach(alias -> clusters.put(alias, observer.report(alias)));
        Map<HostPort, Long> distances = new HashMap<>();
        clusters.keySet().forEach(alias -> distances.putAll(observer.distances(alias)));
        return new Report(
                observer.kinds(),
                observer.differences(),
                observer.changed(),
                observer.named(),
                clusters,
                distances,
                hasProgram);
    }

    /** Returns the reports of all members that respond, for people: waits for members that were silent before, too. */
    public CompletableFuture<Map<GroupMember, Report>> ofAll(Set<String> aliases) {
        long started = System.nanoTime();
        return query.askAll(aliases, TIMEOUT).thenApply(answers -> received(answers, started));
    }

    private Map<GroupMember, Report> received(Map<GroupMember, Optional<Report>> answers, long started) {
        long millis = Duration.ofNanos(System.nanoTime() - started).toMillis();
        Map<GroupMember, Report> reports = new LinkedHashMap<>();
        answers.forEach((member, answer) -> answer.ifPresent(report -> {
            boolean isOwn = member.id().equals(log.status().self());
            reports.put(member, isOwn ? report : report.olderBy(millis));
            if (!isOwn) {
                report.changed().forEach(observer::observe);
                report.named().forEach((alias, master) -> observer.named(alias, master, false));
            }
        }));
        return reports;
    }

    @Override
    public List<Report> reports(Set<String> aliases) {
        long started = System.nanoTime();
        // a node that is down must not delay the others' decision
        Map<GroupMember, Optional<Report>> answers =
                query.askResponsive(aliases, TIMEOUT).join();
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
