package io.heliograph.daemon.db;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The result of a request to a database server.
 *
 * @param value null unless the state is {@link State#OK}
 * @param message what went wrong, one line; empty for a success
 */
public record Outcome<T>(State state, @Nullable T value, String message) {

    /** The message of an {@link State#UNREACHABLE} server whose host has responded that nothing listens on the port. */
    public static final String CONNECTION_REFUSED = "connection refused";

    /** What the request says about the server. */
    public enum State {
        OK,
        /** The server responded with an error, which is a sign of life. */
        ERROR,
        /** No response came. A statement may have been executed all the same, or may still be. */
        UNREACHABLE,
        /** The request was not sent, or was stopped between two statements; this says nothing about the server. */
        NOT_SENT
    }

    public static <T> Outcome<T> ok(T value) {
        return new Outcome<>(State.OK, value, "");
    }

    public static <T> Outcome<T> failed(State state, String message) {
        return new Outcome<>(state, null, message);
    }

    public Optional<T> result() {
        return Optional.ofNullable(value);
    }
}
