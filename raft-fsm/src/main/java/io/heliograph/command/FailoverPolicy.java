package io.heliograph.command;

import io.heliograph.net.HostPort;
import java.util.List;

/**
 * Whether a cluster fails over automatically, and what such a failover may lose.
 *
 * @param semiSync the semi-sync settings that automatic failover relies on; {@link SemiSync#NONE} with asynchronous replication, and
 *     unless the mode is {@link Mode#AUTOMATIC}
 * @param maxDataLossMillis an automatic failover may lose the writes of this period before the master failed; 0 if semi-sync must
 *     prove that none is lost
 * @param noPromote servers that are never promoted; sorted
 */
public record FailoverPolicy(
        Mode mode, SemiSync semiSync, long maxDataLossMillis, List<HostPort> noPromote, Timing timing) {

    public static final FailoverPolicy NONE = manual(List.of());

    /** Who starts a failover, with its number in the log. */
    public enum Mode {
        MANUAL(1),
        AUTOMATIC(2),
        /** As {@link #MANUAL}, but set by the leader, because the master's commits no longer waited for semi-sync ACKs. */
        SUSPENDED(3);

        private final int wireId;

        Mode(int wireId) {
            this.wireId = wireId;
        }

        int wireId() {
            return wireId;
        }
    }

    /**
     * When an automatic failover may begin.
     *
     * @param delayMillis a majority of the nodes, and the replicas, must have lost the master for this long
     * @param cooldownMillis an automatic failover blocks the next one for this long, to prevent flapping; may be 0
     */
    public record Timing(long delayMillis, long cooldownMillis) {
        public static final Timing DEFAULT = new Timing(1_400, 3_600_000);
    }

    public FailoverPolicy {
        noPromote = Monitoring.sorted(noPromote);
    }

    public static FailoverPolicy manual(List<HostPort> noPromote) {
        return new FailoverPolicy(Mode.MANUAL, SemiSync.NONE, 0, noPromote, Timing.DEFAULT);
    }

    /** Automatic failover with semi-synchronous replication. */
    public static FailoverPolicy lossless(SemiSync semiSync, List<HostPort> noPromote) {
        return new FailoverPolicy(Mode.AUTOMATIC, semiSync, 0, noPromote, Timing.DEFAULT);
    }

    /** Automatic failover with asynchronous replication. */
    public static FailoverPolicy asynchronous(long maxDataLossMillis, List<HostPort> noPromote) {
        return new FailoverPolicy(Mode.AUTOMATIC, SemiSync.NONE, maxDataLossMillis, noPromote, Timing.DEFAULT);
    }

    public boolean isAutomatic() {
        return mode == Mode.AUTOMATIC;
    }

    public boolean isSuspended() {
        return mode == Mode.SUSPENDED;
    }

    /** Whether the operator has turned automatic failover on; it may be suspended. */
    public boolean isEnabled() {
        return mode != Mode.MANUAL;
    }

    public FailoverPolicy suspended() {
        return new FailoverPolicy(Mode.SUSPENDED, SemiSync.NONE, maxDataLossMillis, noPromote, timing);
    }

    public FailoverPolicy withTiming(Timing next) {
        return new FailoverPolicy(mode, semiSync, maxDataLossMillis, noPromote, next);
    }
}
