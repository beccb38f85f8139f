package io.heliograph.daemon.http.orchestrator;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.heliograph.daemon.http.server.OrchestratorResponses.UpperCamelCase;
import io.heliograph.net.HostPort;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A database server in orchestrator's format.
 *
 * @param masterKey its source; {@link InstanceKey#NONE} if it has none
 * @param probe null if this node does not observe the server
 */
record Instance(
        InstanceKey key,
        String instanceAlias,
        InstanceKey masterKey,
        HostPort clusterName,
        String suggestedClusterAlias,
        boolean readOnly,
        @JsonUnwrapped @Nullable Probe probe)
        implements UpperCamelCase {

    record InstanceKey(String hostname, int port) implements UpperCamelCase {

        static final InstanceKey NONE = new InstanceKey("", 0);

        static InstanceKey of(HostPort address) {
            return new InstanceKey(address.host(), address.port());
        }
    }

    /**
     * Result of the last probe. {@code Runing} is orchestrator's spelling.
     *
     * @param replicationIOThreadState 1 running, 0 stopped, -1 not a replica; the same for the SQL thread
     */
    record Probe(
            boolean isLastCheckValid,
            String version,
            boolean replicationIOThreadRuning,
            boolean replicationSQLThreadRuning,
            int replicationIOThreadState,
            int replicationSQLThreadState,
            String lastIOError,
            String lastSQLError,
            NullInt64 secondsBehindMaster,
            NullInt64 slaveLagSeconds,
            NullInt64 replicationLagSeconds,
            NullInt64 secondsSinceLastSeen,
            boolean isDowntimed,
            List<String> problems)
            implements UpperCamelCase {}

    /** Go's {@code sql.NullInt64}. */
    record NullInt64(long int64, boolean valid) implements UpperCamelCase {}

    boolean hasProblem() {
        return probe != null && !probe.problems().isEmpty();
    }

    boolean isDowntimed() {
        return probe != null && probe.isDowntimed();
    }
}
