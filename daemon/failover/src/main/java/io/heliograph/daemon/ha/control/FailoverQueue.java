package io.heliograph.daemon.ha.control;

import io.heliograph.daemon.ha.model.Moment;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Lets the leader begin automatic failovers only as fast as it finishes them, in the order in which they became due. If
 * a thousand advanced together, their reads would time out, and none would finish before the last.
 *
 * <p>The limit is on the reparents that have a call in flight, so that a failover which waits for a hook or a fence
 * holds up no other.
 */
final class FailoverQueue {

    /** A reparent has a call on each of its servers, and the leader has 128 threads for such calls. */
    static final int MAX_WORKING = 32;

    /**
     * After this time, one failover is admitted although there is no room: reparents that never end must not stop all
     * others.
     */
    private static final Duration MAX_STANDSTILL = Duration.ofMillis(500);

    private final Set<String> working = new HashSet<>();
    private final Set<String> waiting = new LinkedHashSet<>();

    /** The cluster that {@link #admit} is offering a place to; empty for none. */
    private String admitted = "";

    /** When a cluster was last admitted, or none was waiting. */
    private Moment admittedAt = new Moment(0);

    /**
     * Whether a cluster's failover, which is due, may begin now. If not, the cluster waits for {@link #admit}.
     *
     * @param isPrepared as for {@link #admit}
     */
    boolean request(String alias, BooleanSupplier isPrepared) {
        boolean mayBegin = alias.equals(admitted) || (hasRoom() && isPrepared.getAsBoolean());
        if (!mayBegin) {
            waiting.add(alias);
        }
        return mayBegin;
    }

    /** The cluster no longer needs a failover, or this node no longer leads. */
    void leave(String alias) {
        waiting.remove(alias);
    }

    void setWorking(String alias, boolean isWorking) {
        if (isWorking) {
            working.add(alias);
        } else {
            working.remove(alias);
        }
    }

    boolean isWaiting(String alias) {
        return waiting.contains(alias);
    }

    boolean isAnyWaiting() {
        return !waiting.isEmpty();
    }

    /** Whether another cluster may start to work without delaying a failover. */
    boolean hasRoom() {
        return waiting.isEmpty() && working.size() < MAX_WORKING;
    }

    /** The clusters that will be admitted next, and need recent evidence for that. */
    List<String> next() {
        return waiting.stream().limit(MAX_WORKING).toList();
    }

    /**
     * Admits those of the {@link #next} clusters that are prepared, while there is room. The others keep their places.
     *
     * @param isPrepared whether a cluster's evidence is recent
     * @param begin checks again whether the cluster's failover is due, and if so calls {@link #request}
     */
    void admit(Moment now, Predicate<String> isPrepared, Consumer<String> begin) {
        if (waiting.isEmpty()) {
            admittedAt = now;
        } else if (mayAdmit(now)) {
            for (String alias : next()) {
                if (mayAdmit(now) && isPrepared.test(alias)) {
                    admittedAt = now;
                    admitted = alias;
                    waiting.remove(alias);
                    begin.accept(alias);
                    admitted = "";
                }
            }
        }
    }

    private boolean mayAdmit(Moment now) {
        return working.size() < MAX_WORKING || now.isAfter(admittedAt.plus(MAX_STANDSTILL));
    }
}
