package io.heliograph.daemon.cli.terminal;

import io.heliograph.daemon.json.OrchestratorErrors;

/** Exit codes of the command line. */
public final class ExitCodes {

    public static final int DONE = 0;
    public static final int REFUSED = 1;
    public static final int USAGE = 2;
    public static final int NOT_REACHABLE = 3;
    public static final int UNKNOWN = 4;
    /** The command failed halfway, and its output says what it has changed. */
    public static final int PARTIAL = 5;

    /** The change is committed, but has not reached every store or node that the command waited for. */
    public static final int NOT_DELIVERED = 6;

    /** Any error of {@code status --check} itself (Nagios plugin API, "Return Code"). */
    public static final int CHECK_UNKNOWN = 3;

    private ExitCodes() {}

    /**
     * The exit code for a response.
     *
     * @param detail error message of the response; the orchestrator-compatible API distinguishes errors only by it
     */
    public static int of(int status, String detail) {
        if (status == 500 && detail.equals(OrchestratorErrors.NOT_LEADER)) {
            return NOT_REACHABLE;
        }
        if (status == 500 && detail.startsWith(OrchestratorErrors.OUTCOME_UNKNOWN)) {
            return UNKNOWN;
        }
        if (status < 300) {
            return DONE;
        }
        return switch (status) {
            case 400 -> USAGE;
            case 503 -> NOT_REACHABLE;
            case 504 -> UNKNOWN;
            default -> REFUSED;
        };
    }
}
