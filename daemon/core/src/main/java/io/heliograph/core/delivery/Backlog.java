package io.heliograph.core.delivery;

import java.time.Duration;
import java.time.InstantSource;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Queue of the heads whose newest write set the store may not hold yet. It contains each head once, so its size does
 * not grow with the length of an outage. Heads that have just changed take priority over older ones. Parked heads
 * become due again after a pause. Replica lists wait until no other head is due.
 *
 * <p>Threads: any. Only this class adds and removes entries of the map of heads, so that a queued head is always in it.
 */
final class Backlog {

    /** Older heads in a batch with fresh ones: few enough to add little latency, enough to prevent starvation. */
    private static final int MAX_OLD_PER_FRESH_BATCH = 16;

    private final Map<String, HeadState> heads;
    private final Predicate<String> isReplicaList;
    private final InstantSource clock;
    /** Heads that have just changed, in order of change. */
    private final Set<HeadState> fresh = new LinkedHashSet<>();

    /** All other due heads. After a start or an outage, there can be thousands. */
    private final Set<HeadState> due = new LinkedHashSet<>();

    /** The due replica lists, which are in neither of the two queues above. */
    private final Set<HeadState> replicaLists = new LinkedHashSet<>();

    private final Set<HeadState> parked = new LinkedHashSet<>();

    /**
     * @param heads all heads of the store by name; safe for reads by any thread
     * @param clock a monotonic clock
     */
    Backlog(Map<String, HeadState> heads, Predicate<String> isReplicaList, InstantSource clock) {
        this.isReplicaList = isReplicaList;
        this.heads = heads;
        this.clock = clock;
    }

    /** Queues heads that have just changed with priority, even if they are parked. */
    synchronized void addFresh(Collection<String> names) {
        add(names, fresh);
        due.removeAll(fresh);
        notifyAll();
    }

    /** Makes heads due, parked ones included. */
    synchronized void add(Collection<String> names) {
        add(names, due);
        due.removeAll(fresh);
        notifyAll();
    }

    private void add(Collection<String> names, Set<HeadState> queue) {
        long now = clock.millis();
        for (String name : names) {
            HeadState head = heads.computeIfAbsent(name, HeadState::new);
            boolean wasWaiting = parked.remove(head) || due.contains(head) || fresh.contains(head);
            if (head.isReplicaList != isReplicaList.test(name)) {
                remove(head);
                head.isReplicaList = !head.isReplicaList;
            }
            (head.isReplicaList ? replicaLists : queue).add(head);
            if (!wasWaiting) {
                head.waitingSince = now;
            }
        }
    }

    /** Reorders the heads that are due now, including fresh ones. */
    synchronized void sort(Comparator<HeadState> order) {
        due.addAll(fresh);
        List<HeadState> sorted = due.stream().sorted(order).toList();
        fresh.clear();
        due.clear();
        due.addAll(sorted);
    }

    /** The heads to try next. They stay due until they are removed or parked. */
    synchronized List<HeadState> next(int limit) {
        long now = clock.millis();
        List<String> expired = parked.stream()
                .filter(head -> head.retryAt <= now)
                .map(head -> head.name)
                .toList();
        if (!expired.isEmpty()) {
            add(expired);
        }
        if (isIdle()) {
            return replicaLists.stream().limit(limit).toList();
        }
        return Stream.concat(fresh.stream(), due.stream().limit(fresh.isEmpty() ? limit : MAX_OLD_PER_FRESH_BATCH))
                .limit(limit)
                .toList();
    }

    /** Moves a head behind all others that are due, so that failing heads do not delay the rest. */
    synchronized void postpone(HeadState head) {
        if (remove(head)) {
            (head.isReplicaList ? replicaLists : due).add(head);
        }
    }

    synchronized boolean remove(HeadState head) {
        return due.remove(head) || fresh.remove(head) || replicaLists.remove(head);
    }

    /** Removes a head that is not in the desired state, together with its state. */
    synchronized void forget(HeadState head) {
        remove(head);
        heads.remove(head.name);
    }

    synchronized void park(HeadState head, Duration pause) {
        long now = clock.millis();
        if (!remove(head)) {
            head.waitingSince = now;
        }
        head.retryAt = now + pause.toMillis();
        parked.add(head);
    }

    /**
     * Makes up to {@code limit} of these parked heads due, those that were parked first. Returns whether there was one.
     */
    synchronized boolean unpark(int limit, Predicate<HeadState> isWanted) {
        List<String> names = parked.stream()
                .filter(isWanted)
                .limit(limit)
                .map(head -> head.name)
                .toList();
        if (!names.isEmpty()) {
            add(names);
        }
        return !names.isEmpty();
    }

    /**
     * Waits until a head is due, or until the timeout. May return early.
     *
     * @return whether a head is due now and none was before
     */
    @SuppressWarnings("WaitNotInLoop")
    synchronized boolean await(Duration timeout) throws InterruptedException {
        if (!isIdle() || !replicaLists.isEmpty()) {
            return false;
        }
        wait(Math.max(1, timeout.toMillis()));
        return !isIdle();
    }

    /** Waits for {@code most} between write attempts. A new change ends the wait, but not before {@code least}. */
    void pause(Duration least, Duration most) throws InterruptedException {
        long now = System.nanoTime();
        Thread.sleep(Math.min(least.toMillis(), most.toMillis()));
        synchronized (this) {
            long left = most.toMillis() - (System.nanoTime() - now) / 1_000_000;
            while (fresh.isEmpty() && left > 0) {
                wait(left);
                left = most.toMillis() - (System.nanoTime() - now) / 1_000_000;
            }
        }
    }

    /** Whether no head is due, apart from replica lists. */
    synchronized boolean isIdle() {
        return due.isEmpty() && fresh.isEmpty();
    }

    /** Number of heads that are due or parked. */
    synchronized int size() {
        return due.size() + fresh.size() + replicaLists.size() + parked.size();
    }

    /** How long the oldest head has been waiting for the store, 0 if none is. Replica lists do not count. */
    synchronized long lagMillis() {
        long now = clock.millis();
        long oldest = Stream.of(due, fresh, parked)
                .flatMap(Set::stream)
                .filter(head -> head.unpublishable == null && !head.isReplicaList)
                .mapToLong(head -> head.waitingSince)
                .min()
                .orElse(now);
        return Math.max(0, now - oldest);
    }
}
