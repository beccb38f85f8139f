package io.heliograph.daemon.admin;

import io.heliograph.daemon.condition.Condition;
import io.heliograph.daemon.ha.runtime.LiveController;
import io.heliograph.daemon.masters.WriteOutcome;
import io.heliograph.daemon.masters.WriteService;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;

/**
 * A hook's report that another tool has promoted a server. The controller verifies it, and publishes that server.
 *
 * @param generation the tool's number of the promotion; 0 for none
 */
public record ReportedPromotion(LiveController controller, String alias, HostPort master, long generation) {

    /** Whether the named master is published, or the generation is out of date. */
    public boolean isSettled(RegisteredCluster cluster) {
        boolean isPublished = cluster.master().address().equals(controller.canonical(alias, master))
                && !cluster.isWithdrawn()
                && controller
                        .status(alias)
                        .filter(status -> status.has(Condition.DATA_CHANGED))
                        .isEmpty();
        return isPublished || (generation > 0 && generation < cluster.generation());
    }

    /** Never changes the master: the write is rejected if another server was published in the meantime. */
    public WriteOutcome confirm(WriteService service, String by) {
        HostPort listed = controller.canonical(alias, master);
        return service.publish(alias, listed, false, listed, generation, "", by);
    }
}
