package io.heliograph.failover.db.client;

import io.heliograph.failover.db.Flavor;
import io.heliograph.failover.db.Outcome;
import io.heliograph.kv.ErrorMessages;
import io.heliograph.kv.ServerText;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** An error or invalid response from a database server. It shows that the server is up. */
public final class ServerError extends Exception {

    /**
     * What a MySQL or MariaDB server reveals when it rejects a user or its password.
     *
     * @param client this node's IP address or host name, as the server sees it; has no wildcards
     * @param flavor has no version if the server has rejected the host before its handshake
     */
    record Denial(String user, String client, Flavor flavor) {}

    /** The code of a server that is too old for a query. No server sends it. */
    static final String UNSUPPORTED_VERSION = "unsupported-version";

    static final String TOO_MANY_CONNECTIONS = "1040";

    static final String HOST_BLOCKED = "1129";

    /** The code of a failed TLS handshake. No server sends it. */
    static final String TLS_FAILED = "tls";

    private final String code;
    private final transient @Nullable Denial denial;

    /** For a response that this client rejects. */
    ServerError(String message) {
        this("", message);
    }

    /**
     * @param code the error number of MySQL, or the SQLSTATE of PostgreSQL
     * @param message shown to every user of the API, so it must not contain the server's own message
     */
    public ServerError(String code, String message) {
        this(code, message, null);
    }

    ServerError(String code, String message, @Nullable Denial denial) {
        super(message);
        this.code = code;
        this.denial = denial;
    }

    /** An error that the server has sent. */
    static ServerError of(String code) {
        return new ServerError(
                code, ServerText.error(code) + (code.equals(HOST_BLOCKED) ? "; raise max_connect_errors" : ""));
    }

    /** Whether a future has failed with this error. */
    static boolean hasCode(@Nullable Throwable failure, String code) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        return cause instanceof ServerError error && error.code.equals(code);
    }

    /** Describes a response that cannot be parsed, without the exception's message, which can quote the response. */
    static String describeInvalid(Throwable failure) {
        return "invalid response (" + ErrorMessages.kindOf(failure) + ")";
    }

    /** Whether PostgreSQL is starting, recovering or shutting down (SQLSTATE 57P03, {@code cannot_connect_now}). */
    boolean isNotServing() {
        return code.equals("57P03");
    }

    /** Whether MySQL or MariaDB has reached {@code max_connections}. */
    boolean isTooManyConnections() {
        return code.equals(TOO_MANY_CONNECTIONS);
    }

    /** Null unless a login has failed that a new account or password would allow. */
    @Nullable
    Denial denial() {
        return denial;
    }

    <T> Outcome<T> toOutcome() {
        return new Outcome<>(
                Outcome.State.ERROR,
                null,
                String.valueOf(getMessage()),
                code.equals(UNSUPPORTED_VERSION) ? Outcome.Cause.UNSUPPORTED_VERSION : Outcome.Cause.OTHER);
    }

    String code() {
        return code;
    }
}
