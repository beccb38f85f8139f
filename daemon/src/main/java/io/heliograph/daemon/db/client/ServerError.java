package io.heliograph.daemon.db.client;

/** An error or invalid response from a database server. It shows that the server is up. */
public final class ServerError extends Exception {

    private static final long serialVersionUID = 1L;

    private final String code;

    /**
     * @param code error number of MySQL, or SQLSTATE of PostgreSQL; empty if this client rejects the response
     */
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
