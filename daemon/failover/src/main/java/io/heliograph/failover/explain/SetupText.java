package io.heliograph.failover.explain;

import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.Placement;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What automatic failover costs, and what stays on the servers when it ends. Each text is one line without a full stop.
 */
public final class SetupText {

    private static final String REPLICA_SETTINGS =
            "read_only, the short net timeout, the heartbeat period and the retry settings";

    private static final String CHOICE = ", so choose which replicas send semi-sync ACKs."
            + " With --acks-from other-data-centre, automatic failover covers the loss of the master's data centre,"
            + " but each commit waits for a round trip to another data centre."
            + " With --acks-from any, commits wait only for the nearest replica,"
            + " but there is no automatic failover when the master's data centre is lost";

    public static final String CHOOSE_ACKS = "several servers share a data centre" + CHOICE;
    public static final String CHOOSE_ACKS_FOR_RANGES =
            "an admitted server can share a data centre with another" + CHOICE;

    private SetupText() {}

    /**
     * What semi-sync adds to each commit.
     *
     * @param servers those that send ACKs; may include the master
     */
    public static String commitCost(HostPort master, List<HostPort> servers, int requiredAcks, Placement placement) {
        Function<HostPort, String> located = server -> server
                + (placement.dataCentres().containsKey(server)
                        ? " in " + placement.dataCentres().get(server)
                        : "");
        List<String> senders = servers.stream()
                .filter(server -> !server.equals(master))
                .map(located)
                .toList();
        String nearest = "the " + (requiredAcks > 1 ? requiredAcks + " " : "") + "nearest of ";
        return "semi-sync adds a round trip to each commit: from " + located.apply(master) + " to "
                + (senders.size() > requiredAcks ? nearest : "") + String.join(", ", senders);
    }

    /**
     * What stays on the servers that the leader no longer maintains after a change of settings; empty if there are
     * none.
     *
     * @param next null if the cluster is removed, or no longer monitored
     */
    public static List<String> leftovers(RegisteredCluster before, @Nullable ClusterSettings next) {
        List<String> lines = new ArrayList<>();
        FailoverPolicy policy = before.policy();
        HostPort master = before.master().address();
        boolean staysAutomatic = next != null && next.policy().isAutomatic();
        boolean endsSemiSync = policy.isLossless()
                && (next == null || !staysAutomatic || next.policy().isAsynchronous());
        if (endsSemiSync || (next == null && before.roles().master().isSemiSyncLeftOn())) {
            lines.add(
                    ConditionText.semiSyncLeftOn(master)
                            + ": shorten its semi-sync timeout or turn semi-sync off, with set global rpl_semi_sync_master_enabled = 0 (MySQL: rpl_semi_sync_source_enabled)");
        }
        if (policy.isAutomatic() && !staysAutomatic) {
            lines.add("the replicas keep " + (policy.isLossless() ? "their semi-sync ACKs, " : "") + REPLICA_SETTINGS);
        }
        for (HostPort server : before.servers()) {
            if (next != null && next.servers().contains(server)) {
                continue;
            }
            if (before.roles().of(server).isReplaced()) {
                lines.add("the old master " + server + " is no longer fenced: never start it again with its old data");
            } else if (policy.isAutomatic() && staysAutomatic) {
                lines.add(server + " keeps its source, " + REPLICA_SETTINGS + "; no failover repoints it");
            }
        }
        return lines;
    }

    /** @param status {@link ServerStatus#UNKNOWN} if the server does not respond */
    public static String acksLeftOn(HostPort server, ServerStatus status) {
        String remedy = status.supportsSemiSync()
                ? "once another replica sends ACKs, run on it: set global " + status.semiSyncVariable(false, "enabled")
                        + " = 0; " + status.flavor().replication("stop", "io_thread", "") + "; "
                        + status.flavor().replication("start", "io_thread", "")
                : "make sure that it is stopped or restarted";
        return server + " may still send semi-sync ACKs, and the cluster is not protected while it does; " + remedy;
    }

    public static String hasNotLeft(String alias, List<HostPort> servers) {
        return "no server was removed, because the semi-sync set still has "
                + servers.stream().map(HostPort::toString).collect(Collectors.joining(", ")) + "; see "
                + Commands.show(alias) + ", or add --force to end the protection";
    }

    /** Why automatic rebuild cannot work with this number of servers; empty if it can. */
    public static List<String> autoRebuildWarnings(RegisteredCluster cluster) {
        return cluster.servers().size() > 2
                ? List.of()
                : List.of("an automatic rebuild never erases the last other copy of the data, as in a pair;"
                        + " add a third server, or rebuild the old master yourself");
    }
}
