package io.heliograph.core.auth;

import java.time.Duration;

/** A request was not authenticated, or its caller lacks the required role. */
public final class AuthException extends Exception {

    /** The kind of failure, with the HTTP status it becomes. */
    public enum Kind {
        /** No credentials, or wrong ones: 401. */
        UNKNOWN,
        /** Too many failed attempts from this address, or too many concurrent password checks: 429. */
        TOO_MANY,
        /** The caller's role is not sufficient: 403. */
        FORBIDDEN
    }

    private final Kind kind;
    private final Duration retryAfter;

    AuthException(Kind kind, String message, Duration retryAfter) {
        super(message, null, false, false);
        this.kind = kind;
        this.retryAfter = retryAfter;
    }

    public Kind kind() {
        return kind;
    }

    /** Time after which a retry can succeed; zero when a retry is pointless. */
    public Duration retryAfter() {
        return retryAfter;
    }
}
