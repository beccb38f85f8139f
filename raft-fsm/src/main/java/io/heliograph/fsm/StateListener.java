package io.heliograph.fsm;

import java.util.Collection;

/**
 * Receives changes of the replicated state; by default, ignores them. Called on the state machine's thread, after the
 * change is visible. Must not block and must not call the state machine.
 */
public interface StateListener {

    /** The write sets with these heads were changed or removed. */
    default void changed(Collection<String> heads) {}

    /** The command at {@code index} changed the master of a cluster. */
    default void masterChanged(long index) {}

    /**
     * The command at {@code index} added, removed, configured, paused or resumed clusters. Routine commands never do.
     */
    default void configurationChanged(long index) {}

    /** A snapshot replaced the whole state. */
    default void restored() {}
}
