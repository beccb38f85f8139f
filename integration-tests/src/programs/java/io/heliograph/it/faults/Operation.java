package io.heliograph.it.faults;

import org.jspecify.annotations.Nullable;

/**
 * One request and its outcome. Times are nanoseconds since the start of the run.
 *
 * @param id unique in the run
 * @param key key that was written or read; for a cluster, the key of its master
 * @param value value to write, unique in the run; null for reads and removals
 * @param expected expected master of a conditional publish, otherwise null
 * @param generation the request's generation; 0 for none
 * @param node id of the node that received the request
 * @param start time before the request was sent
 * @param end time after the response or the timeout
 * @param revision revision of the committed write or of the value that was read; 0 for none
 * @param seen value that was read, or the actual master from a refused publish; null for none
 * @param detail status code, or the reason for a missing response
 */
record Operation(
        long id,
        Kind kind,
        String key,
        @Nullable String value,
        @Nullable String expected,
        long generation,
        String node,
        long start,
        long end,
        Outcome outcome,
        long revision,
        @Nullable String seen,
        String detail) {

    enum Kind {
        PUT,
        REGISTER,
        PUBLISH,
        /** Counts as refused if the cluster exists; {@code seen} is then its master. */
        ADD,
        /** {@code seen} is empty if it was refused because the cluster does not exist. */
        REMOVE,
        READ
    }

    enum Outcome {
        /** Committed, or read. */
        DONE,
        /** Not executed, and never will be. */
        REFUSED,
        /** The write may have been executed, or may be executed at any later time. */
        UNKNOWN
    }

    boolean isWrite() {
        return kind != Kind.READ;
    }

    boolean isCommitted() {
        return isWrite() && outcome == Outcome.DONE;
    }

    @Override
    public String toString() {
        String condition =
                (expected == null ? "" : " if " + expected) + (generation == 0 ? "" : " of generation " + generation);
        String access = isWrite() ? key + " = " + value + condition : key + " -> " + seen;
        return "#%d %s %s at %s, %.3f to %.3f s: %s%s (%s)"
                .formatted(
                        id,
                        kind,
                        access,
                        node,
                        start / 1e9,
                        end / 1e9,
                        outcome,
                        revision == 0 ? "" : " revision " + revision,
                        detail);
    }
}
