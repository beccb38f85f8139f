package io.heliograph.core.delivery;

import io.heliograph.kv.Revision;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;

/**
 * Status of a store for operators.
 *
 * @param type type in the configuration
 * @param state the worst state that applies
 * @param headRevision newest revision that the store should hold
 * @param deliveredRevision newest revision that the store is known to hold
 * @param pending number of write sets that the store is not known to hold
 * @param lagMillis how long the oldest pending write set has been waiting, 0 if there is none
 * @param drifted number of write sets that differed at the last drift check and are not repaired
 * @param sinceVerified time since the last successful drift check, empty for never
 * @param lastError latest error, empty after a success
 * @param isBlanked whether {@code blank-without-quorum} has emptied its master keys
 */
public record StoreStatus(
        String name,
        String type,
        State state,
        Revision headRevision,
        Revision deliveredRevision,
        int pending,
        long lagMillis,
        int drifted,
        Optional<Duration> sinceVerified,
        String lastError,
        boolean isBlanked) {

    /** States of a store, worst last. */
    public enum State {
        /** The store responds. */
        UP,
        /** The store holds newer revisions of some write sets and rejects this group's. */
        FENCED,
        /** The store rejected some write sets. They are retried in turn, one a second. */
        PARKED,
        /** The store does not respond. */
        DOWN;

        /** As spelled in the API. */
        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }
}
