package io.heliograph.fsm;

import io.heliograph.kv.Entry;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Result of applying a command. */
public sealed interface CommandResult {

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

    /**
     * The command was rejected and changed nothing.
     *
     * @param message one line for the operator
     * @param actual current master for {@link Reason#UNEXPECTED_MASTER} and {@link Reason#OLD_GENERATION}, otherwise
     *     null
     */
    record Refused(Reason reason, String message, @Nullable HostPort actual) implements CommandResult {}

    /** Reasons for a rejection, with their numbers in {@link ResultCodec}. */
    enum Reason {
        /** No cluster has this alias. */
        UNKNOWN_CLUSTER(1),
        /** The current master is not the expected one. */
        UNEXPECTED_MASTER(2),
        /** The key belongs to a cluster. */
        KEY_IN_USE(3),
        /** The key does not exist. */
        UNKNOWN_KEY(4),
        /** The cluster got its master with a higher generation. */
        OLD_GENERATION(5),
        /** There is a token of this name, or there are too many. */
        TOKEN_REFUSED(6),
        /** There is no token of this name. */
        UNKNOWN_TOKEN(7),
        /** The cluster has changed since the command was proposed. */
        CONCURRENT_CHANGE(8),
        /** The server is being rebuilt, or is incomplete. */
        OUT_OF_SERVICE(9);

        private final int wireId;

        Reason(int wireId) {
            this.wireId = wireId;
        }

        int wireId() {
            return wireId;
        }
    }
}
