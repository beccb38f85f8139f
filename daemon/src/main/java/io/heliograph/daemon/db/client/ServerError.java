package io.heliograph.daemon.db.client;

import io.heliograph.kv.ServerText;

/** An error or invalid response from a database server. It shows that the server is up. */
public final class ServerError extends Exception {

    private static final long serialVersionUID = 1L;

    private final String code;

    /** For a response that this client rejects. */
    ServerError(String message) {
        this("", message);
    }

    /**
     * @param code the error number of MySQL, or the SQLSTATE of PostgreSQL
     * @param message shown to every user of the API, so it must not contain the server's own message
     */
    public ServerError(String code, String message) {
        super(message);
        this.code = code;
    }

    /** An error that the server has sent. */
    static ServerError of(String code) {
        return new ServerError(code, ServerText.error(code));
    }

    /** Describes a response that cannot be parsed, without the exception's message, which can quote the response. */
    static String describeInvalid(Throwable failure) {
        return "invalid response (" + failure.getClass().getSimpleName() + ")";
    }

    /** Whether PostgreSQL is starting, recovering or shutting down (SQLSTATE 57P03, {@code cannot_connect_now}). */
    boolean isNotServing() {
        return code.equals("57P03");
    }

    String code() {
        return code;
    }
}
