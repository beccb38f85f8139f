package io.heliograph.failover.db;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The result of a request to a database server.
 *
 * @param value null unless the state is {@link State#OK}
 * @param message what went wrong, one line; empty for a success
 * @param cause {@link Cause#OTHER} for a success
 */
public record Outcome<T>(State state, @Nullable T value, String message, Cause cause) {

    /** The causes of a failure that a caller treats apart. */
    public enum Cause {
        OTHER,
        /** The server is too old for the query. */
        UNSUPPORTED_VERSION
    }

    /** What the request says about the server. */
    public enum State {
        OK,
        /** The server responded with an error, which is a sign of life. */
        ERROR,
        /** No response came. A statement may have been executed all the same, or may still be. */
        UNREACHABLE,
        /** The host responded that nothing listens on the port. */
        REFUSED,
        /** The request was not sent, or was stopped between two statements; this says nothing about the server. */
        NOT_SENT
    }

    public static <T> Outcome<T> ok(T value) {
        return new Outcome<>(State.OK, value, "", Cause.OTHER);
    }

    public static <T> Outcome<T> failed(State state, String message) {
        return new Outcome<>(state, null, message, Cause.OTHER);
    }

    public static <T> Outcome<T> refused() {
        return failed(State.REFUSED, "connection refused");
    }

    /** The values of the successful outcomes, in the same order. */
    public static <K, T> Map<K, T> successes(Map<K, Outcome<T>> outcomes) {
        Map<K, T> values = new LinkedHashMap<>();
        outcomes.forEach((key, outcome) -> outcome.result().ifPresent(value -> values.put(key, value)));
        return values;
    }

    /** Whether the server gave no sign of life: it is silent, or its port refuses connections. */
    public boolean isDown() {
        return state == State.UNREACHABLE || state == State.REFUSED;
    }

    public Optional<T> result() {
        return Optional.ofNullable(value);
    }
}
