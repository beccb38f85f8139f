package io.heliograph.db;

/** A response of a database server that is not what was asked for. The server is up. */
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

    /** Whether the server serves nobody now: PostgreSQL starts, recovers or shuts down. */
    public boolean isNotServing() {
        return code.equals("57P03");
    }

    String code() {
        return code;
    }
}
