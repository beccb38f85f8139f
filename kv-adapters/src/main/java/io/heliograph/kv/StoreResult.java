package io.heliograph.kv;

import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * Outcome of writing one write set to one store. Expected outcomes are values, so that callers handle each of them.
 */
public sealed interface StoreResult {

    /** Kinds of result. */
    enum Type {
        DELIVERED(Delivered.class),
        ALREADY_CURRENT(AlreadyCurrent.class),
        FENCED(Fenced.class),
        CONFLICT(Conflict.class),
        UNAVAILABLE(Unavailable.class),
        INDETERMINATE(Indeterminate.class),
        REJECTED(Rejected.class),
        UNPUBLISHABLE(Unpublishable.class);

        private static final Map<Class<?>, Type> BY_CLASS =
                Arrays.stream(values()).collect(Collectors.toMap(type -> type.result, type -> type));

        private final Class<? extends StoreResult> result;

        Type(Class<? extends StoreResult> result) {
            this.result = result;
        }
    }

    default Type type() {
        return Objects.requireNonNull(Type.BY_CLASS.get(getClass()));
    }

    /** Whether the store failed to respond, so that further write sets would probably fail too. */
    default boolean isOutage() {
        return type() == Type.UNAVAILABLE || type() == Type.INDETERMINATE;
    }

    /** The write set was written. */
    record Delivered() implements StoreResult {}

    /** The store already holds this revision; nothing was written. */
    record AlreadyCurrent() implements StoreResult {}

    /**
     * The store holds a newer revision; nothing was written.
     *
     * @param by the revision in the store
     */
    record Fenced(Revision by) implements StoreResult {}

    /**
     * Concurrent writes to the same keys interfered with every attempt; nothing was written. Retry.
     *
     * @param detail the last error, one line
     */
    record Conflict(String detail) implements StoreResult {}

    /**
     * The store did not respond or cannot write at the moment; nothing was written. Retry.
     *
     * @param cause the error, one line, no secrets
     * @param retryAfter delay that the store requested, or {@link Duration#ZERO}
     */
    record Unavailable(String cause, Duration retryAfter) implements StoreResult {
        public Unavailable(String cause) {
            this(cause, Duration.ZERO);
        }
    }

    /**
     * The request was sent, but the response is missing or ambiguous: the write may or may not have happened.
     *
     * @param cause the error, one line, no secrets
     */
    record Indeterminate(String cause) implements StoreResult {}

    /**
     * The store rejects this write set and would reject it again: too large, not permitted. Nothing was written.
     *
     * @param reason the store's error, one line, no secrets
     */
    record Rejected(String reason) implements StoreResult {}

    /**
     * The store works, but cannot publish this master. It names no other master of the cluster either. Other clusters
     * are not affected.
     *
     * @param reason the cause and the remedy, one line; "it" is the cluster
     * @param wasPublished whether the store has had this cluster before, so that applications may depend on it
     */
    record Unpublishable(String reason, boolean wasPublished) implements StoreResult {}
}
