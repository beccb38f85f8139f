package io.heliograph.kv;

import java.util.Optional;

/** Which stored revisions a write set may replace. It never replaces a newer one. */
public enum WriteCondition {

    /** Only older revisions, and keys without a revision. */
    OLDER,

    /** Also the same revision: a repair overwrites manual changes, which leave the revision as it was. */
    OLDER_OR_SAME;

    /** The highest revision in a store that a write set may replace. */
    public Revision highestAllowed(Revision ours) {
        return this == OLDER_OR_SAME ? ours : new Revision(ours.value() - 1);
    }

    /**
     * Compares a write set with its fence.
     *
     * @param found the fence in the store; {@link Revision#NONE} if there is none
     * @return empty if it may be written; otherwise its result: already current, or fenced
     */
    public Optional<StoreResult> refusal(Revision ours, Revision found) {
        if (!found.isNewerThan(highestAllowed(ours))) {
            return Optional.empty();
        }
        return Optional.of(found.equals(ours) ? new StoreResult.AlreadyCurrent() : new StoreResult.Fenced(found));
    }
}
