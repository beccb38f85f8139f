package io.heliograph.daemon.json;

/** Errors of the orchestrator-compatible API that the command line tells apart. That API has only text for them. */
public final class OrchestratorErrors {

    public static final String NOT_LEADER = "not leader";
    public static final String UNHEALTHY = "unhealthy";
    /** Precedes the cause. */
    public static final String OUTCOME_UNKNOWN = "outcome unknown: ";

    private OrchestratorErrors() {}
}
