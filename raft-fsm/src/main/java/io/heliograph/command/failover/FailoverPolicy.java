package io.heliograph.command.failover;

import io.heliograph.net.HostPort;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Whether a cluster fails over automatically, and what such a failover may lose.
 *
 * @param ackWait what the master's commits are to wait for; {@link AckWait#NONE} with asynchronous replication, and
 *     unless the mode is {@link Mode#AUTOMATIC}
 * @param acksFrom null if the operator has not chosen, which works like {@link AcksFrom#ANY}
 * @param isStrict whether commits keep waiting while too few replicas send ACKs; otherwise the master commits alone
 * @param maxDataLossMillis an automatic failover may promote a replica that lacks the writes of this period before the
 *     master was last seen; 0 if semi-sync must prove that none is lost
 * @param noPromote servers that are never promoted; sorted
 * @param isAutoRebuild whether the leader rebuilds the servers on which a lossless failover has left transactions
 */
public record FailoverPolicy(
        Mode mode,
        AckWait ackWait,
        @Nullable AcksFrom acksFrom,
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
     * @param requiredAcks semi-sync ACKs that a commit waits for
     * @param timeoutMillis how long it waits before the master falls back to asynchronous replication
     */
    public record AckWait(int requiredAcks, long timeoutMillis) {
        public static final AckWait NONE = new AckWait(0, 0);
    }

    /**
     * When an automatic failover may begin.
     *
     * @param delayMillis a majority of the nodes, and the replicas, must have lost the master for this long
     * @param stallTimeoutMillis as configured; see {@link #effectiveStallTimeoutMillis}
     * @param cooldownMillis an automatic failover blocks the next one for this long, to prevent flapping; may be 0.
     *     Null for the default, which depends on the failover
     */
    public record Timing(
            long delayMillis,
            long stallTimeoutMillis,
            @Nullable Long cooldownMillis) {
        public static final Timing DEFAULT = new Timing(1_400, 3_000, null);

        private static final long SHORT_COOLDOWN_MILLIS = 300_000;
        private static final long HOUR_MILLIS = 3_600_000;

        /**
         * How long a master may be silent, without closing its connections, before it is replaced. Never less than the
         * delay.
         */
        public long effectiveStallTimeoutMillis() {
            return Math.max(delayMillis, stallTimeoutMillis);
        }

        /** A short cooldown would start an aborted failover again while the operator repairs the cluster. */
        public long cooldownAfterAbortMillis() {
            return cooldownMillis == null ? HOUR_MILLIS : Math.max(cooldownMillis, HOUR_MILLIS);
        }

        /**
         * By default, five minutes for a lossless failover, and an hour for any other, or for the second in an hour.
         *
         * @param sincePreviousMillis the time since the cluster's previous automatic failover
         */
        public long cooldownAfterFailoverMillis(boolean isLossless, long sincePreviousMillis) {
            if (cooldownMillis != null) {
                return cooldownMillis;
            }
            return isLossless && sincePreviousMillis >= HOUR_MILLIS ? SHORT_COOLDOWN_MILLIS : HOUR_MILLIS;
        }

        /** Whether a cooldown of this many milliseconds is the hour that a failover gets without {@code --cooldown}. */
        public boolean isLongDefaultCooldown(long millis) {
            return cooldownMillis == null && millis == HOUR_MILLIS;
        }
    }

    public FailoverPolicy {
        noPromote = Monitoring.sorted(noPromote);
    }

    public static FailoverPolicy manual(List<HostPort> noPromote) {
        return new FailoverPolicy(Mode.MANUAL, AckWait.NONE, null, false, 0, noPromote, Timing.DEFAULT, false);
    }

    /** Automatic failover with semi-synchronous replication. */
    public static FailoverPolicy lossless(AckWait ackWait, List<HostPort> noPromote) {
        return new FailoverPolicy(Mode.AUTOMATIC, ackWait, null, false, 0, noPromote, Timing.DEFAULT, false);
    }

    /** Automatic failover with asynchronous replication. */
    public static FailoverPolicy asynchronous(long maxDataLossMillis, List<HostPort> noPromote) {
        return new FailoverPolicy(
                Mode.AUTOMATIC, AckWait.NONE, null, false, maxDataLossMillis, noPromote, Timing.DEFAULT, false);
    }

    public boolean isAutomatic() {
        return mode == Mode.AUTOMATIC;
    }

    /** Whether automatic failover is on, and relies on semi-sync ACKs. */
    public boolean isLossless() {
        return ackWait.requiredAcks() > 0;
    }

    /** Whether automatic failover is on, and may lose data. */
    public boolean isAsynchronous() {
        return isAutomatic() && maxDataLossMillis > 0;
    }

    public FailoverPolicy withTiming(Timing next) {
        return new FailoverPolicy(mode, ackWait, acksFrom, isStrict, maxDataLossMillis, noPromote, next, isAutoRebuild);
    }

    public FailoverPolicy withStrict(boolean next) {
        return new FailoverPolicy(mode, ackWait, acksFrom, next, maxDataLossMillis, noPromote, timing, isAutoRebuild);
    }

    public FailoverPolicy withAckWait(AckWait next) {
        return new FailoverPolicy(mode, next, acksFrom, isStrict, maxDataLossMillis, noPromote, timing, isAutoRebuild);
    }

    public FailoverPolicy withAcksFrom(@Nullable AcksFrom next) {
        return new FailoverPolicy(mode, ackWait, next, isStrict, maxDataLossMillis, noPromote, timing, isAutoRebuild);
    }

    public FailoverPolicy withAutoRebuild(boolean next) {
        return new FailoverPolicy(mode, ackWait, acksFrom, isStrict, maxDataLossMillis, noPromote, timing, next);
    }

    /** Whether the operator has listed this server under {@code --no-promote}. */
    public boolean neverPromotes(HostPort server) {
        return noPromote.contains(server);
    }
}
