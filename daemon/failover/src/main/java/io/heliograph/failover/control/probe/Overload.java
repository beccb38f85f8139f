package io.heliograph.failover.control.probe;

import io.heliograph.failover.control.step.Context;
import io.heliograph.failover.control.step.Effect;
import io.heliograph.failover.explain.ConditionText;
import io.heliograph.failover.model.Moment;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/** Notices that this node cannot keep up with its probes or its failovers, and logs that once. */
final class Overload {

    /** A master is probed at least every three seconds, and a probe times out after two. */
    static final Duration MAX_PROBE_GAP = Duration.ofSeconds(6);

    /** Likewise for a replica, which is probed at least every nine seconds. */
    static final Duration MAX_REPLICA_PROBE_GAP = Duration.ofSeconds(12);

    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

    /** One stall of the process makes one check fail, and is no overload. */
    private static final int FAILED_CHECKS = 3;

    private static final Duration RECOVERY = Duration.ofSeconds(30);

    private final Context context;
    private @Nullable Moment checkAt;
    private @Nullable Moment recoveredAt;
    private int failedChecks;
    private int shownFailovers;

    Overload(Context context) {
        this.context = context;
    }

    boolean isOverloaded() {
        return failedChecks >= FAILED_CHECKS;
    }

    /**
     * @param isAnyProbeLate whether a master has had no probe result for {@link #MAX_PROBE_GAP}, or a replica for its
     *     own limit; asked once a second
     */
    void tick(BooleanSupplier isAnyProbeLate) {
        if (!context.hasCome(checkAt)) {
            return;
        }
        checkAt = context.moment().plus(CHECK_INTERVAL);
        boolean before = isOverloaded();
        int waiting = context.isLeader() ? context.waitingFailovers() : 0;
        if (waiting > 0 || isAnyProbeLate.getAsBoolean()) {
            failedChecks++;
            recoveredAt = context.moment().plus(RECOVERY);
        } else if (context.hasCome(recoveredAt)) {
            failedChecks = 0;
        }
        if (isOverloaded() != before || (isOverloaded() && waiting != shownFailovers)) {
            shownFailovers = waiting;
            context.emit(new Effect.ShowOverload(isOverloaded(), waiting));
        }
        if (isOverloaded() != before) {
            context.log(
                    Level.WARN,
                    isOverloaded() ? "Probes are late: " + ConditionText.PROBES_LATE : "Probes are on time again");
        }
    }
}
