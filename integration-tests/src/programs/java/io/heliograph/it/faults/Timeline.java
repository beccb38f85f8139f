package io.heliograph.it.faults;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongSupplier;

/** Records which nodes were up and connected during the run. Times are nanoseconds since its start. Threads: any. */
final class Timeline {
    record Interval(long from, long to) {
        long length() {
            return to - from;
        }
    }

    /** Marks an interval that has not ended. */
    private static final long OPEN = Long.MAX_VALUE;

    private final LongSupplier clock;
    private final Set<String> voters = new TreeSet<>();
    private final Set<String> up = new TreeSet<>();
    private final Set<String> joining = new TreeSet<>();
    private final Map<String, List<Interval>> reachable = new TreeMap<>();
    private final Map<String, Long> reachableSince = new HashMap<>();
    private final List<Interval> healthy = new ArrayList<>();
    private Set<Cuts.Pair> cuts = Set.of();
    private long healthySince = OPEN;

    Timeline(LongSupplier clock, Set<String> voters) {
        this.clock = clock;
        this.voters.addAll(voters);
    }

    /** Records that a node started to respond, or that it was killed or paused. */
    synchronized void nodeUp(String node, boolean isUp) {
        if (isUp ? up.add(node) : up.remove(node)) {
            update();
        }
    }

    synchronized void cuts(Set<Cuts.Pair> now) {
        cuts = Set.copyOf(now);
        update();
    }

    /** Records whether an empty node waits to be admitted. Until then it does not count towards the majority. */
    synchronized void nodeJoining(String node, boolean isJoining) {
        if (isJoining ? joining.add(node) : joining.remove(node)) {
            update();
        }
    }

    synchronized void voters(Set<String> now) {
        voters.clear();
        voters.addAll(now);
        update();
    }

    private void update() {
        long now = clock.getAsLong();
        Set<String> known = new TreeSet<>(voters);
        known.addAll(up);
        known.addAll(reachableSince.keySet());
        for (String node : known) {
            boolean isReachable = up.contains(node) && !isCutFromClients(node);
            Long since = reachableSince.get(node);
            if (isReachable && since == null) {
                reachableSince.put(node, now);
            } else if (!isReachable && since != null) {
                reachableSince.remove(node);
                reachable.computeIfAbsent(node, unused -> new ArrayList<>()).add(new Interval(since, now));
            }
        }
        boolean isHealthy = hasConnectedMajority();
        if (isHealthy && healthySince == OPEN) {
            healthySince = now;
        } else if (!isHealthy && healthySince != OPEN) {
            healthy.add(new Interval(healthySince, now));
            healthySince = OPEN;
        }
    }

    /**
     * Whether a majority of the voters is up, with intact links between them and to the clients, in both directions.
     */
    synchronized boolean hasConnectedMajority() {
        List<String> all = new ArrayList<>(voters);
        for (int subset = 0; subset < 1 << all.size(); subset++) {
            if (Integer.bitCount(subset) > all.size() / 2 && isConnected(all, subset)) {
                return true;
            }
        }
        return false;
    }

    private boolean isConnected(List<String> all, int subset) {
        List<String> chosen = new ArrayList<>();
        for (int i = 0; i < all.size(); i++) {
            if ((subset & 1 << i) != 0) {
                chosen.add(all.get(i));
            }
        }
        return up.containsAll(chosen)
                && joining.stream().noneMatch(chosen::contains)
                && chosen.stream()
                        .noneMatch(one -> isCutFromClients(one)
                                || chosen.stream().anyMatch(other -> cuts.contains(new Cuts.Pair(one, other))));
    }

    private boolean isCutFromClients(String node) {
        return cuts.contains(new Cuts.Pair(Cuts.CLIENTS, node)) || cuts.contains(new Cuts.Pair(node, Cuts.CLIENTS));
    }

    /** Whether the node was up and reachable by clients during the whole interval. */
    synchronized boolean wasReachable(String node, long from, long to) {
        Long since = reachableSince.get(node);
        return (since != null && since <= from)
                || reachable.getOrDefault(node, List.of()).stream()
                        .anyMatch(interval -> interval.from() <= from && interval.to() >= to);
    }

    /** The longest interval without any of these times while a majority was up and connected. */
    synchronized Interval longestWithout(List<Long> times, long until) {
        List<Interval> all = new ArrayList<>(healthy);
        if (healthySince != OPEN) {
            all.add(new Interval(healthySince, until));
        }
        List<Long> sorted = times.stream().sorted().toList();
        Interval longest = new Interval(0, 0);
        for (Interval interval : all) {
            long last = interval.from();
            for (long time : sorted) {
                if (time > last && time <= interval.to()) {
                    longest = longer(longest, new Interval(last, time));
                    last = time;
                }
            }
            longest = longer(longest, new Interval(last, Math.min(interval.to(), until)));
        }
        return longest;
    }

    private static Interval longer(Interval one, Interval other) {
        return other.length() > one.length() ? other : one;
    }
}
