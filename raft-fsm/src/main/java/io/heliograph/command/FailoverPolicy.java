package io.heliograph.command;

import io.heliograph.net.HostPort;
import java.util.List;

/**
 * Whether a cluster fails over automatically, and what such a failover may lose.
 *
 * @param semiSync the semi-sync settings that the leader works towards: its servers may send ACKs, and
 *     {@link RoleState} says which of them do. {@link SemiSync#NONE} with asynchronous replication, and unless the mode
 *     is {@link Mode#AUTOMATIC}
 * @param isStrict whether commits keep waiting while too few replicas send ACKs; otherwise the master commits alone
 * @param maxDataLossMillis an automatic failover may promote a replica that lacks the writes of this period before the
 *     master was last seen; 0 if semi-sync must prove that none is lost
 * @param noPromote servers that are never promoted; sorted
 * @param isAutoRebuild whether the leader rebuilds a master that a lossless failover has replaced, and that cannot
 *     rejoin
 */
public record FailoverPolicy(
        Mode mode,
        SemiSync semiSync,
        boolean isStrict,
        long maxDataLossMillis,
        List<HostPort> noPromote,
        Timing timing,
        boolean isAutoRebuild) {

    public static final FailoverPolicy NONE = manual(List.of());

    /** Who starts a failover. */
    public enum Mode {
        MANUAL,
        AUTOMATIC
    }

    /**
     * When an automatic failover may begin.
     *
     * @param delayMillis a majority of the nodes, and the replicas, must have lost the master for this long
     * @param stallTimeoutMillis as configured; see {@link #effectiveStallTimeoutMillis}
     * @param cooldownMillis an automatic failover blocks the next one for this long, to prevent flapping; may be 0
     */
    public record Timing(long delayMillis, long stallTimeoutMillis, long cooldownMillis) {
        public static final Timing DEFAULT = new Timing(1_400, 3_000, 3_600_000);

        /**
         * How long a master may be silent, without closing its connections, before it is replaced. Never less than the
         * delay.
         */
        public long effectiveStallTimeoutMillis() {
            return Math.max(delayMillis, stallTimeoutMillis);
        }

        /** A short cooldown would start an aborted failover again while the operator repairs the cluster. */
        public long cooldownAfterAbortMillis() {
            return Math.max(cooldownMillis, DEFAULT.cooldownMillis);
        }
    }

    public FailoverPolicy {
        noPromote = Monitoring.sorted(noPromote);
    }

    public static FailoverPolicy manual(List<HostPort> noPromote) {
        return new FailoverPolicy(Mode.MANUAL, SemiSync.NONE, false, 0, noPromote, Timing.DEFAULT, false);
    }

    /** Automatic failover with semi-synchronous replication. */
    public static FailoverPolicy lossless(SemiSync semiSync, List<HostPort> noPromote) {
        return new FailoverPolicy(Mode.AUTOMATIC, semiSync, false, 0, noPromote, Timing.DEFAULT, false);
    }

    /** Automatic failover with asynchronous replication. */
    public static FailoverPolicy asynchronous(long maxDataLossMillis, List<HostPort> noPromote) {
        return new FailoverPolicy(
                Mode.AUTOMATIC, SemiSync.NONE, false, maxDataLossMillis, noPromote, Timing.DEFAULT, false);
    }

    public boolean isAutomatic() {
        return mode == Mode.AUTOMATIC;
    }

    /** Whether automatic failover is on, and relies on semi-sync ACKs. */
    public boolean isLossless() {
        return semiSync.requiredAcks() > 0;
    }

    /** Whether automatic failover is on, and may lose data. */
    public boolean isAsynchronous() {
        return isAutomatic() && maxDataLossMillis > 0;
    }

    public FailoverPolicy withTiming(Timing next) {
        return new FailoverPolicy(mode, semiSync, isStrict, maxDataLossMillis, noPromote, next, isAutoRebuild);
    }

    public FailoverPolicy withStrict(boolean next) {
        return new FailoverPolicy(mode, semiSync, next, maxDataLossMillis, noPromote, timing, isAutoRebuild);
    }

    public FailoverPolicy withSemiSync(SemiSync next) {
        return new FailoverPolicy(mode, next, isStrict, maxDataLossMillis, noPromote, timing, isAutoRebuild);
    }

    public FailoverPolicy withAutoRebuild(boolean next) {
        return new FailoverPolicy(mode, semiSync, isStrict, maxDataLossMillis, noPromote, timing, next);
    }

    /** Whether the operator has listed this server under {@code --no-promote}. */
    public boolean neverPromotes(HostPort server) {
        return noPromote.contains(server);
    }
}
