package io.heliograph.daemon.http.v1;

import io.heliograph.command.Command;
import io.heliograph.core.masters.WriteOutcome;
import io.heliograph.core.masters.WriteService;
import io.heliograph.daemon.admin.NameCheck;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.failover.runtime.LiveController;
import io.heliograph.fsm.RegisteredCluster;
import java.util.List;
import java.util.function.Supplier;

/**
 * Renames a cluster for both APIs. The alias selects the logins that the nodes send to a monitored cluster's servers,
 * so only an administrator may change it.
 */
public record ClusterRename(LocalNode node, WriteService service, LiveController controller, NameCheck names) {

    /**
     * Blocks until the write has an outcome, which warns if this node's logins change. Any thread may call it.
     *
     * @param from finds the current alias, once this node has caught up
     * @throws HttpProblem 403 if the cluster is monitored, and the caller is not an administrator
     * @throws IllegalArgumentException if no cluster can have the new alias
     */
    public WriteOutcome run(ApiRequest request, Supplier<String> from, String to) {
        Command.checkAlias(to);
        return service.catchUp().orElseGet(() -> rename(request, from.get(), to));
    }

    private WriteOutcome rename(ApiRequest request, String from, String to) {
        boolean isMonitored = node.state()
                .clusters()
                .get(from)
                .flatMap(RegisteredCluster::monitoring)
                .isPresent();
        if (isMonitored) {
            SettingsApi.requireAdmin(request, "renaming a monitored cluster");
        }
        // the keys of the old alias stay
        Capacity.OF_THIS_NODE.checkCluster(node.state(), to, List.of());
        WriteOutcome outcome = names.checkAlias(to, from).thenWrite(checked -> service.rename(from, to));
        return isMonitored && outcome instanceof WriteOutcome.Committed done && !controller.hasSameLogins(from, to)
                ? done.with(List.of("the cluster's database logins have changed, because topology.clusters differs for "
                        + from + " and " + to + "; to keep them, correct that on every node, and reload"))
                : outcome;
    }
}
