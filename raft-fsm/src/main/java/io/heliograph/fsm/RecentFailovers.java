package io.heliograph.fsm;

import io.heliograph.command.failover.FailoverLimit;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The automatic failovers that count towards the {@link FailoverLimit}. Immutable; times are in milliseconds since
 * 1970.
 *
 * @param lossy when those that may lose data started
 * @param lossless when those started that lose none, but run the fence hook
 * @param released when the operator let each of these clusters exceed the limit, once; sorted by alias
 */
public record RecentFailovers(List<Long> lossy, List<Long> lossless, Map<String, Long> released) {

    static final RecentFailovers NONE = new RecentFailovers(List.of(), List.of(), Map.of());

    public RecentFailovers {
        lossy = List.copyOf(lossy);
        lossless = List.copyOf(lossless);
        released = Collections.unmodifiableMap(new TreeMap<>(released));
    }

    /** Whether an automatic failover of this cluster would have to wait. A lossless one never does. */
    public boolean holds(RegisteredCluster cluster, FailoverLimit limit, long now) {
        Long release = released.get(cluster.alias());
        return cluster.policy().isAsynchronous()
                && within(lossy, limit, now).count() >= limit.count()
                && (release == null || !limit.covers(release, now));
    }

    /** Whether a lossless failover may still run the fence hook, which can power a healthy server off. */
    boolean allowsOptionalFence(FailoverLimit limit, long now) {
        return within(lossy, limit, now).count() + within(lossless, limit, now).count() < limit.count();
    }

    RecentFailovers withLossy(String alias, FailoverLimit limit, long now) {
        Map<String, Long> unused = new TreeMap<>(released);
        unused.remove(alias);
        unused.values().removeIf(time -> !limit.covers(time, now));
        return new RecentFailovers(plus(lossy, limit, now), lossless, unused);
    }

    RecentFailovers withLossless(FailoverLimit limit, long now) {
        return new RecentFailovers(lossy, plus(lossless, limit, now), released);
    }

    RecentFailovers withReleased(Collection<String> aliases, long now) {
        Map<String, Long> all = new TreeMap<>(released);
        aliases.forEach(alias -> all.put(alias, now));
        return new RecentFailovers(lossy, lossless, all);
    }

    private static List<Long> plus(List<Long> times, FailoverLimit limit, long now) {
        return Stream.concat(within(times, limit, now), Stream.of(now)).toList();
    }

    private static Stream<Long> within(List<Long> times, FailoverLimit limit, long now) {
        return times.stream().filter(time -> limit.covers(time, now));
    }
}
