package io.heliograph.daemon.db.client;

/** An error or invalid response from a database server. It shows that the server is up. */
public final class ServerError extends Exception {

    private static final long serialVersionUID = 1L;

    private final String code;

    /** For a response that this client rejects. */
    ServerError(String message) {
        this("", message);
    }

    /** With the error number of MySQL, or the SQLSTATE of PostgreSQL. */
    public ServerError(String code, String message) {
        super(message);
        this.code = code;
    }

    /** Whether PostgreSQL is starting, recovering or shutting down (SQLSTATE 57P03, {@code cannot_connect_now}). */
    boolean isNotServing() {
        return code.equals("57P03");
    }

    String code() {
        return code;
    }
}
