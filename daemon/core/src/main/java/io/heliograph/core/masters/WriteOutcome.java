package io.heliograph.core.masters;

import io.heliograph.fsm.CommandResult;
import io.heliograph.kv.Entry;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Outcome of a write: the one form it has from the state machine's result until the response is rendered. */
public sealed interface WriteOutcome {

    /**
     * Committed: a majority has fsynced it.
     *
     * @param revision revision of the entries, {@link Revision#NONE} without entries
     * @param changed false if the state was already as requested
     * @param entries the published entries
     * @param deleted the deleted keys
     * @param heads the write sets that stores must hold before the write counts as delivered: head key to revision
     * @param warnings one line each: what an operator should check, although the write is committed
     * @param serverChanges one line each: what the request has set on database servers
     */
    record Committed(
            Revision revision,
            boolean changed,
            List<Entry> entries,
            List<String> deleted,
            Map<String, Revision> heads,
            List<String> warnings,
            List<String> serverChanges)
            implements WriteOutcome {

        /** A request that concerns no keys, and has found nothing to change. */
        public static final Committed UNCHANGED =
                new Committed(Revision.NONE, false, List.of(), List.of(), Map.of(), List.of());

        /** A write that has changed no database server. */
        public Committed(
                Revision revision,
                boolean changed,
                List<Entry> entries,
                List<String> deleted,
                Map<String, Revision> heads,
                List<String> warnings) {
            this(revision, changed, entries, deleted, heads, warnings, List.of());
        }

        /** Returns a copy with additional warnings. */
        public Committed with(List<String> more) {
            List<String> all = Stream.concat(warnings.stream(), more.stream()).toList();
            return new Committed(revision, changed, entries, deleted, heads, all, serverChanges);
        }

        public Committed withServerChanges(List<String> changes) {
            return new Committed(revision, changed, entries, deleted, heads, warnings, changes);
        }
    }

    /**
     * Rejected; nothing was written, and the same write would be rejected again.
     *
     * @param reason reason of the state machine; null if the write did not get that far
     * @param message one line for the operator
     * @param actual the cluster's master, if it is the reason
     * @param problems the causes, one line each; empty if the message has them
     */
    record Refused(
            CommandResult.@Nullable Reason reason,
            String message,
            @Nullable HostPort actual,
            List<String> problems) implements Refusal {

        public Refused(CommandResult.@Nullable Reason reason, String message, @Nullable HostPort actual) {
            this(reason, message, actual, List.of());
        }

        /** Rejected before the state machine, for several causes. */
        public Refused(String message, List<String> problems) {
            this(null, message, null, problems);
        }

        /** Rejected before the state machine. */
        public Refused(String message) {
            this(null, message, null);
        }
    }

    /**
     * The change of the group's members is committed.
     *
     * @param index index of the new member list in the log
     * @param changed false if the list was already as requested
     */
    record MembersChanged(long index, boolean changed) implements WriteOutcome {}

    /**
     * Not possible at the moment; nothing was written.
     *
     * @param message one line for the operator
     */
    record Unavailable(String message) implements WriteOutcome {}

    /**
     * The write may or may not have been committed.
     *
     * @param message one line for the operator
     */
    record Unknown(String message) implements WriteOutcome {}

    /**
     * A request of several writes has failed after one of them was committed. Clients must not repeat it unchecked.
     *
     * @param message one line for the operator, which says what was changed and what failed
     * @param problems the causes, one line each; empty if the message has them
     */
    record Partial(String message, List<String> problems) implements WriteOutcome {}

    /**
     * This outcome as that of a request which has already committed another write. A success stays as it is.
     *
     * @param change a clause that names the earlier write, such as "orders was registered"
     */
    default WriteOutcome after(String change) {
        String prefix = change + ", but the next step failed: ";
        if (this instanceof Refusal refusal) {
            return new Partial(
                    prefix + refusal.message(), refusal instanceof Refused refused ? refused.problems() : List.of());
        } else if (this instanceof Unavailable unavailable) {
            return new Partial(prefix + unavailable.message(), List.of());
        }
        return this instanceof Unknown unknown ? new Unknown(prefix + unknown.message()) : this;
    }

    /**
     * A value of the request is invalid, or contradicts another one; nothing was written.
     *
     * @param field the request's field that the message names; null for none
     */
    record Invalid(String message, @Nullable String field) implements Refusal {}

    /** The outcomes with which a rule refuses a request. */
    sealed interface Refusal extends WriteOutcome {

        /** One line for the operator. */
        String message();
    }
}
