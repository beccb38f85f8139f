package io.heliograph.failover.sim.history;

import io.heliograph.failover.sim.check.RareStates;
import io.heliograph.failover.sim.history.Faults.Kind;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * The faults of a {@link RandomHistory}. All profiles but {@link #ORDINARY} have compound failures. A mix of all kinds
 * seldom reaches a particular rare state. So a focused profile has short histories with one compound fault, its focus,
 * and up to three related faults.
 */
enum Profile {
    /** {@link OrdinaryFailures} draws the faults. */
    ORDINARY(RareStates.MASTER_RESTARTED, Kind.KILL_SERVER),
    /** {@link RandomHistory} adds {@link Kind#RELEASE_COMMITS} to every eighth of these histories. */
    MIXED(
            RareStates.MASTER_RESTARTED,
            Kind.KILL_SERVER,
            EnumSet.complementOf(EnumSet.of(Kind.RELEASE_COMMITS)).toArray(Kind[]::new)),
    CRASHES(
            RareStates.MASTER_RESTARTED,
            Kind.CRASH_ALL_SERVERS,
            Kind.RESTART_SERVER,
            Kind.POWER_OFF_SERVER,
            Kind.KILL_DATA_CENTRE),
    LOST_COMMITS(
            RareStates.COMMITS_LOST,
            Kind.CRASH_WITHOUT_DURABILITY,
            Kind.RESTART_SERVER,
            Kind.CUT_REPLICATION,
            Kind.ABORT),
    RELEASED_COMMITS(
            RareStates.RELEASED_COMMITS_LOST,
            Kind.RELEASE_COMMITS,
            Kind.RESTART_SERVER,
            Kind.UNRELIABLE_STATEMENTS,
            Kind.ACKNOWLEDGE),
    RELAY_LOGS(
            RareStates.RELAY_LOG_DISCARDED,
            Kind.TOUCH_REPLICAS_AS_MASTER_DIES,
            Kind.DISCARD_RELAY_LOG,
            Kind.RESTART_THREADS_IN_TURN,
            Kind.STOP_REPLICATION,
            Kind.MANUAL_FAILOVER);

    /** The rare state that at least a tenth of the histories must reach. */
    final String target;

    final Kind focus;
    final Set<Kind> faults = EnumSet.of(
            Kind.KILL_SERVER,
            Kind.BLOCK_APPLIER,
            Kind.SLOW_RECEIVER,
            Kind.CHANGE_LEADER,
            Kind.PAUSE,
            Kind.MAINTENANCE,
            Kind.SWITCHOVER);

    Profile(String target, Kind focus, Kind... related) {
        this.target = target;
        this.focus = focus;
        faults.add(focus);
        faults.addAll(List.of(related));
    }

    boolean isFocused() {
        return this != MIXED && this != ORDINARY;
    }

    int episodes() {
        return this == MIXED ? 2 : 1;
    }
}
