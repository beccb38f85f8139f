package io.heliograph.command.failover;

/**
 * The transactions that the old master of a failover had when it returned, and that the cluster lacks.
 *
 * @param gtids in MySQL's notation; for MariaDB, {@code DOMAIN-SERVER_ID:FIRST-LAST}. Empty for none
 * @param count the number of those transactions
 * @param isExact false if the server may have restarted, which can remove further transactions from its binary log,
 *     or if the new master has reused some of the GTIDs
 * @param saved where a rebuild has saved them, in the words of its timeline; empty until then
 * @param measuredAt in milliseconds since 1970, by the leader's clock
 * @param unconfirmed how many of them may only have waited for an ACK; 0 below {@link LossOutcome#LEVEL}
 */
public record MeasuredLoss(
        String gtids,
        long count,
        boolean isExact,
        LossFinding finding,
        String saved,
        long measuredAt,
        long unconfirmed) {

    public boolean mayHaveAcknowledgedWrites() {
        return count > 0 && finding == LossFinding.POSSIBLY_ACKNOWLEDGED;
    }

    /** Adds what another rebuild has saved; returns this loss if it names that already. */
    public MeasuredLoss withSaved(String text, long millis) {
        return saved.contains(text)
                ? this
                : new MeasuredLoss(
                        gtids,
                        count,
                        isExact,
                        finding,
                        saved.isEmpty() ? text : saved + "; " + text,
                        millis,
                        unconfirmed);
    }
}
