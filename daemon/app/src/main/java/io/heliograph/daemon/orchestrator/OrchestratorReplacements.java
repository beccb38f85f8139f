package io.heliograph.daemon.orchestrator;

/** What to use instead of a command of orchestrator that the API or {@code heliograph -c} does not support. */
public final class OrchestratorReplacements {

    private static final String SHOW = "heliograph cluster show ALIAS";
    private static final String CONFIGURE = "heliograph cluster configure ALIAS ";

    private OrchestratorReplacements() {}

    /**
     * Returns the clause that ends an error message. It has no quotation marks, because orchestrator-client passes
     * messages through {@code xargs}.
     *
     * @param command a command of orchestrator-client, or the path segment after {@code /api}
     */
    public static String adviceFor(String command) {
        String replacement = replacementOf(command.replace("slave", "replica"));
        return replacement.isEmpty()
                ? "it has no replacement (docs/how-to/migrate-from-orchestrator.md)"
                : "use " + replacement;
    }

    private static String replacementOf(String command) {
        return switch (command) {
            case "discover", "async-discover" -> "heliograph cluster add ALIAS MASTER --discover";
            case "forget" -> CONFIGURE + "--remove-server SERVER";
            case "register-candidate" -> CONFIGURE + "with --prefer SERVER or --no-promote SERVER";

            case "graceful-master-takeover", "graceful-master-takeover-auto" -> "heliograph switchover ALIAS";
            case "recover", "recover-lite", "force-master-failover" -> "heliograph failover ALIAS";
            case "force-master-takeover" -> "heliograph failover ALIAS --candidate SERVER";
            case "ack-recovery", "ack-cluster-recoveries", "ack-all-recoveries" -> "heliograph acknowledge ALIAS";
            case "begin-downtime", "begin-maintenance" -> "heliograph maintenance SERVER --for TIME";
            case "end-downtime", "end-maintenance" -> "heliograph maintenance SERVER --end";
            case "disable-global-recoveries" -> "heliograph pause --for TIME";
            case "enable-global-recoveries" -> "heliograph resume";
            case "start-replica", "reattach-replica", "reattach-replica-master-host" ->
                "heliograph rejoin ALIAS SERVER";
            case "gtid-errant-reset-master", "gtid-errant-inject-empty" -> "the remedy that " + SHOW + " prints";
            case "can-replicate-from", "can-replicate-from-gtid" -> "heliograph doctor ALIAS";
            case "check-global-recoveries", "replication-analysis", "downtimed" -> "heliograph status";
            case "all-instances", "search" -> "heliograph cluster export";
            case "snapshot-topologies", "audit", "audit-failure-detection" -> "heliograph history";
            case "topology", "topology-tabulated", "topology-tags", "instance", "which-instance" -> SHOW;
            case "which-master", "which-replicas", "which-broken-replicas", "which-gtid-errant" -> SHOW;
            case "is-replicating", "is-replication-stopped", "locate-gtid-errant" -> SHOW;
            case "which-cluster-osc-running-replicas" -> "heliograph -c which-cluster-osc-replicas";
            case "stop-replica",
                    "stop-replica-nice",
                    "restart-replica",
                    "reset-replica",
                    "detach-replica",
                    "detach-replica-master-host",
                    "delay-replication",
                    "skip-query",
                    "set-read-only",
                    "set-writeable",
                    "flush-binary-logs",
                    "purge-binary-logs",
                    "enable-semi-sync-master",
                    "enable-semi-sync-replica",
                    "disable-semi-sync-master",
                    "disable-semi-sync-replica" -> "the SQL statement on that server";
            default ->
                command.matches("(relocate|repoint|move|match|take)(-.*)?")
                        ? "CHANGE REPLICATION SOURCE on the replica, or CHANGE MASTER on MariaDB"
                        : "";
        };
    }
}
