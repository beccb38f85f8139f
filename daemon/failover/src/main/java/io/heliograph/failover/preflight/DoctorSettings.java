package io.heliograph.failover.preflight;

import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.OptionFile;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.SourceTls;
import io.heliograph.failover.db.client.LoginCheck;
import io.heliograph.failover.db.client.ServerRequest;
import io.heliograph.failover.explain.DivergenceText;
import io.heliograph.failover.model.Checklist.Need;
import io.heliograph.failover.model.Checklist.State;
import io.heliograph.failover.runtime.LiveController.User;
import io.heliograph.failover.topology.Divergence;
import io.heliograph.kv.ServerText;
import io.heliograph.net.HostLocal;
import io.heliograph.net.HostPort;
import io.netty.util.NetUtil;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** Checks each server's settings, and derives its option file. */
final class DoctorSettings {

    private final Examination exam;
    private final PreflightServers connections;

    DoctorSettings(Examination exam, PreflightServers connections) {
        this.exam = exam;
        this.connections = connections;
    }

    void check(Divergence divergence) {
        boolean allowsNoDataLoss = exam.cluster.policy().maxDataLossMillis() == 0;
        ServerStatus source = connections.get(exam.master).last();

        boolean runsEvents =
                exam.queryMaster(connections, admin -> admin::runsEvents).orElse(false);
        for (HostPort server : exam.servers) {
            ServerStatus status = connections.statuses().get(server);
            ServerStatus known = Objects.requireNonNullElse(status, ServerStatus.UNKNOWN);
            boolean isPromotable = !exam.cluster.policy().noPromote().contains(server) || known.isSemiSyncReplica();
            List<LoginCheck> logins = exam.nodes.values().stream()
                    .flatMap(node -> node.login(User.ADMIN, server).result().stream())
                    .toList();
            if (logins.isEmpty() && status == null) {
                exam.needs(server)
                        .gaps
                        .add(server + " cannot be probed: "
                                + connections.outcome(server).message());
            } else if (isPromotable
                    && (allowsNoDataLoss || source.isSemiSyncMaster())
                    && !known.supportsSemiSync()
                    && logins.stream().allMatch(LoginCheck::needsSemiSyncPlugins)) {
                exam.needs(server).semiSyncPlugins = OptionFile.semiSyncSides(known);
            }
            if (status == null) {
                // the script that creates the accounts may be the only one that the operator runs on this server
                exam.needs(server).lockPlugin = logins.stream().anyMatch(login -> !login.needsSemiSyncPlugins());
                exam.needs(server).connectErrors = !logins.isEmpty();
                exam.add(server, Need.SWITCHOVER, State.UNKNOWN, "its settings were not checked");
                continue;
            }
            exam.optionFiles.put(server, OptionFile.of(status, source, allowsNoDataLoss, isPromotable, runsEvents));
            checkSettings(server, status, isPromotable);
            checkAdminPort(server, status.flavor().adminPortOption());
            checkLockPlugin(server);
            checkConnectErrors(server);

            // the preflight checks report only that such a server does not replicate
            GtidSet errant = divergence.extraOn(server);
            if (!status.isReplicating() && !errant.isEmpty()) {
                exam.add(
                        server,
                        Need.SWITCHOVER,
                        State.WARNING,
                        "has errant transactions: " + DivergenceText.gtids(status, errant)
                                + "; save them, then rebuild the server");
            }
            exam.needs(server).flushCommits = (isPromotable || server.equals(exam.master)) && !status.flushesCommits();
        }
    }

    /** The option file omits this option, because a port that is in use would keep the server from starting. */
    private void checkAdminPort(HostPort server, OptionFile.Option option) {
        if (!ServerRequest.outcomeOf(connections.get(server)::hasAdminPort)
                .result()
                .orElse(true)) {
            exam.add(
                    server,
                    Need.MONITORING,
                    State.WARNING,
                    "has no port for administrators, so you can be locked out at max_connections; add " + option.name()
                            + " = " + option.value() + " to its option file, and restart it");
        }
    }

    private void checkConnectErrors(HostPort server) {
        if (ServerRequest.outcomeOf(connections.get(server)::blocksHostsSoon)
                .result()
                .orElse(false)) {
            exam.add(
                    server,
                    Need.MONITORING,
                    State.WARNING,
                    "can block the nodes after it has hung, and could then not be fenced; "
                            + OptionFile.MAX_CONNECT_ERRORS.statement() + ", and add that to its option file");
            exam.needs(server).connectErrors = true;
        }
    }

    private void checkLockPlugin(HostPort server) {
        if (ServerRequest.outcomeOf(connections.get(server)::lacksLockPlugin)
                .result()
                .orElse(false)) {
            exam.add(
                    server,
                    Need.MONITORING,
                    State.WARNING,
                    "lacks the plugin metadata_lock_info, so the status cannot name the session that holds a global lock");
            exam.needs(server).lockPlugin = true;
        }
    }

    private void checkSettings(HostPort server, ServerStatus status, boolean isPromotable) {
        List<String> problems = new ArrayList<>(status.replicationBlockers());
        problems.addAll(isPromotable ? status.promotionBlockers() : List.of());
        problems.forEach(problem -> exam.add(server, Need.SWITCHOVER, State.MISSING, problem));
        if (problems.isEmpty()) {
            exam.add(
                    server,
                    Need.SWITCHOVER,
                    State.OK,
                    "version " + status.version() + ", GTIDs" + (isPromotable ? ", binary log" : ""));
        }
        status.sources().stream()
                .map(ServerStatus.Source::host)
                .filter(host -> !NetUtil.isValidIpV4Address(host) && !NetUtil.isValidIpV6Address(host))
                .forEach(
                        host -> exam.add(
                                server,
                                Need.AUTO_FAILOVER,
                                State.NOTE,
                                "its source is the host name " + ServerText.name(host)
                                        + ", so a hanging resolver blocks STOP REPLICA during a failover; on this server, set"
                                        + " options timeout:1 attempts:1 in /etc/resolv.conf, or list the servers in /etc/hosts"));
        if (!SourceTls.of(status).isEnabled()
                && status.sources().stream().anyMatch(source -> !HostLocal.matches(source.host()))) {
            exam.add(
                    server,
                    Need.SWITCHOVER,
                    State.NOTE,
                    "replicates without TLS, which a switchover keeps; if all servers offer TLS, set "
                            + status.flavor().sourceOption(SourceTls.ENABLED) + " = 1 on every replica");
        }
        if (status.isWritable() && !status.sources().isEmpty() && !server.equals(exam.master)) {
            exam.add(server, Need.SWITCHOVER, State.WARNING, "is a replica, but accepts writes");
            exam.needs(server).writableReplicaId = status.id();
        }
    }
}
