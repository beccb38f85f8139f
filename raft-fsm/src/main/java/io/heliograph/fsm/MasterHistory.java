package io.heliograph.fsm;

import java.util.ArrayList;
import java.util.List;

/**
 * The last {@value #CAPACITY} master changes of all clusters.
 *
 * <p>Threads: written by the state machine's thread only, read by any.
 */
public final class MasterHistory {

    public static final int CAPACITY = 1000;

    private volatile List<MasterChange> history = List.of();

    /** Returns all, oldest first; immutable. */
    public List<MasterChange> all() {
        return history;
    }

    void add(MasterChange change) {
        List<MasterChange> next = new ArrayList<>(history);
        next.add(change);
        history = List.copyOf(next.subList(Math.max(0, next.size() - CAPACITY), next.size()));
    }
}
