package io.heliograph.failover.db;

/**
 * What a rebuild must know about its recipient or donor, and no {@link ServerStatus} shows.
 *
 * @param runId the {@link ServerStatus#runId} of the process that was asked
 * @param isEmpty whether it is proven to have no data of applications
 * @param tables unknown without the clone plugin, and during a clone into this server
 * @param missingAsRecipient what this node's admin user lacks for a clone into this server
 * @param missingAsDonor what the replication user lacks for a clone from this server; none if that cannot be seen
 */
public record CopyFacts(
        String runId,
        boolean isEmpty,
        Schemas schemas,
        Tables tables,
        boolean hasClonePlugin,
        MissingPrivileges missingAsRecipient,
        MissingPrivileges missingAsDonor,
        LastClone lastClone) {

    /**
     * The running or last clone into a server.
     *
     * @param id differs between two clones, and survives a restart; empty for none
     * @param totalBytes an estimate; 0 if unknown
     * @param error why it has failed, in one line; otherwise empty
     */
    public record LastClone(String id, State state, long bytes, long totalBytes, String error) {
        public static final LastClone NONE = new LastClone("", State.NONE, 0, 0, "");

        /** How far a clone has got. */
        public enum State {
            NONE,
            /** Includes the time until the process has ended for its restart. */
            RUNNING,
            /** The server has restarted with the copy. */
            COMPLETED,
            /** Also after a crash, although the server then still reports progress. */
            FAILED
        }
    }
}
