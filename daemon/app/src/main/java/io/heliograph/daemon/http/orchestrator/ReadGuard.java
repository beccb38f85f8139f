package io.heliograph.daemon.http.orchestrator;

import io.heliograph.daemon.http.server.OrchestratorResponses;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import java.util.Set;

/**
 * Keeps stale state out of the orchestrator-compatible reads about clusters and servers. Their responses have no field
 * for their age, so monitoring would take the empty list of an isolated node for "no problems".
 */
public record ReadGuard(LocalNode node) implements Router.Guard {

    /**
     * Like the stores, these look-ups keep the last known masters after the quorum is lost. All other paths need a
     * leader.
     */
    private static final Set<String> LOOK_UPS =
            Set.of("clusters", "clusters-info", "cluster-info", "cluster", "masters", "master", "audit-recovery");

    @Override
    public Router.Handler around(String pattern, Router.Handler handler) {
        boolean needsLeader = !LOOK_UPS.contains(pattern.split("/", -1)[2]);
        return request -> {
            // also lets a client see its own write on every node
            boolean isCurrent = node.tryCatchUp();
            if (!node.caughtUp().getAsBoolean()) {
                return OrchestratorResponses.error("this node has not caught up with a leader since it started");
            }
            return needsLeader && !isCurrent
                    ? OrchestratorResponses.error("this node cannot reach a leader; see heliograph status")
                    : handler.handle(request);
        };
    }
}
