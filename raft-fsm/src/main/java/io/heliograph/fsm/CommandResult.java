package io.heliograph.fsm;

import io.heliograph.kv.Entry;
import io.heliograph.kv.Revision;
import java.util.List;

/** Result of applying a command. */
public sealed interface CommandResult permits CommandResult.Done, Refused {

    /**
     * The command was applied.
     *
     * @param revision revision of the entries; {@link Revision#NONE} for a command without entries
     * @param changed whether the state changed
     * @param entries published entries, in order
     * @param deleted deleted keys, in order
     */
    record Done(Revision revision, boolean changed, List<Entry> entries, List<String> deleted)
            implements CommandResult {
        public Done {
            entries = List.copyOf(entries);
            deleted = List.copyOf(deleted);
        }

        public Done(Revision revision, boolean changed, List<Entry> entries) {
            this(revision, changed, entries, List.of());
        }
    }

    /** Reasons for a rejection. */
    enum Reason {
        /** No cluster has this alias. */
        UNKNOWN_CLUSTER,
        /** The current master is not the expected one. */
        UNEXPECTED_MASTER,
        /** The key belongs to a cluster. */
        KEY_IN_USE,
        /** The key does not exist. */
        UNKNOWN_KEY,
        /** The cluster got its master with a higher generation. */
        OLD_GENERATION,
        /** There is a token of this name, or there are too many. */
        TOKEN_REFUSED,
        /** There is no token of this name. */
        UNKNOWN_TOKEN,
        /** The cluster has changed since the command was proposed. */
        CONCURRENT_CHANGE,
        /** The server is being rebuilt, or is incomplete. */
        OUT_OF_SERVICE,
        /** A later request has changed the same thing. */
        SUPERSEDED
    }
}
