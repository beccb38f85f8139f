package io.heliograph.failover.roles;

import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.FailoverPolicy.AckWait;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.failover.db.Measure;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.Prerequisite.Use;
import io.heliograph.failover.db.RoleSettings;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.explain.PreflightText;
import io.heliograph.failover.explain.RebuildText;
import io.heliograph.failover.explain.ServerClauses;
import io.heliograph.failover.explain.SetupText;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.plan.Candidates;
import io.heliograph.failover.topology.AckSenders;
import io.heliograph.failover.topology.Prerequisites;
import io.heliograph.failover.topology.Prerequisites.Violation;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Checks whether a cluster can have automatic failover with the requested settings.
 * It changes nothing: once the {@link #policy} is committed, {@link Roles} sets the servers up.
 */
public final class SetupCheck {

    private final RegisteredCluster cluster;
    private final ClusterSettings next;
    private final ClusterView view;
    private final Prerequisites prerequisites;
    private final HostPort master;
    private final ServerStatus source;
    private final List<HostPort> ackReplicas = new ArrayList<>();
    private final List<Blocker> problems = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();

    /**
     * @param cluster as it is now; may be unmonitored
     * @param next the requested settings
     * @param view the servers as just read; must include the master
     */
    public SetupCheck(RegisteredCluster cluster, ClusterSettings next, ClusterView view) {
        this.cluster = cluster;
        this.next = next;
        this.view = view;
        this.master = cluster.master().address();
        this.source = status(master);
        this.prerequisites = new Prerequisites(
                cluster.withMonitoring(new Monitoring(next.kind(), next.servers(), List.of()))
                        .withPolicy(next.policy()),
                view);
        for (HostPort server : view.reachable()) {
            ServerStatus status = status(server);
            if (status.isWritable()
                    && !isAccepted(cluster, next, server)
                    && awaitsRejoin(cluster, next, view.get(server))) {
                warnings.add(RebuildText.addedWritable(cluster.alias(), server));
            }
            // while any replica is connected, the master does not count as dead
            if (needsManualSetup(server) && status.hasLongNetTimeout() && !isAccepted(cluster, next, server)) {
                problems.add(Blocker.about(
                        Blocker.Kind.REPLICATION_SETTINGS,
                        server,
                        ServerClauses.delayedNeedsSettings(String.join(", ", missingOnReplica(server)))));
            }
        }
        if (!isAsynchronous()) {
            checkAckSenders();
        } else if (source.fencingAcks() > 0) {
            problems.add(Blocker.about(
                    Blocker.Kind.REPLICATION_SETTINGS, master, ServerClauses.SEMI_SYNC_WITH_MAX_DATA_LOSS));
        }
        checkPrerequisites();
    }

    private void checkPrerequisites() {
        boolean hasCandidate = view.reachable().stream().anyMatch(this::isCandidate);
        boolean lacksAcks = problems.stream().anyMatch(each -> each.kind() == Blocker.Kind.ASYNCHRONOUS);
        for (Violation violation : prerequisites.relevant()) {
            HostPort server = violation.server();
            boolean isRefused = switch (violation.row().setup()) {
                case REFUSED -> violation.rulesOut(Use.CANDIDATE) || server.equals(master) || isCandidate(server);
                case NEEDS_ONE_CANDIDATE -> !hasCandidate || lacksAcks;
                case WARNS -> false;
            };
            boolean isNew = !isAccepted(cluster, next, server)
                    || (cluster.policy().neverPromotes(server) && isCandidate(server));
            if (isRefused && isNew) {
                problems.add(violation.toBlocker());
            } else {
                warnings.add(violation.message());
            }
        }
    }

    /** As far as the requested settings and the prerequisites tell. */
    private boolean isCandidate(HostPort server) {
        return !server.equals(master)
                && !prerequisites.cluster().policy().neverPromotes(server)
                && !prerequisites.rulesOut(Use.CANDIDATE, server)
                && prerequisites.upstreamOf(server).findAny().isEmpty();
    }

    /**
     * Whether automatic failover of this kind is on already, and has accepted this server. The server's state is then
     * the reconciler's business, and no reason to refuse another change.
     */
    public static boolean isAccepted(RegisteredCluster cluster, ClusterSettings next, HostPort server) {
        return cluster.policy().isAutomatic()
                && cluster.policy().isLossless() == (next.policy().maxDataLossMillis() == 0)
                && cluster.servers().contains(server);
    }

    /**
     * Whether a server is being added to a cluster with automatic failover in order to be rejoined or rebuilt, which it
     * can be only once it is listed. If it is writable, the caller must check that it is empty.
     */
    public static boolean awaitsRejoin(RegisteredCluster cluster, ClusterSettings next, ProbeResult server) {
        return isAccepted(cluster, next, cluster.master().address())
                && server.source() == null
                && Candidates.hasUsableRelayLog(server);
    }

    /**
     * Whether {@code --acks-from} is not set, although a master could get ACKs from inside and outside its data centre.
     */
    public static boolean lacksChoiceOfAcks(ClusterSettings settings) {
        FailoverPolicy policy = settings.policy();
        Collection<String> dataCentres = settings.placement().dataCentres().values();
        return policy.acksFrom() == null
                && policy.maxDataLossMillis() == 0
                && Set.copyOf(dataCentres).size() > 1
                && settings.placement().dataCentres().entrySet().stream()
                        .anyMatch(server -> !policy.neverPromotes(server.getKey())
                                && Collections.frequency(dataCentres, server.getValue()) > 1);
    }

    private void checkAckSenders() {
        List<HostPort> replicas =
                next.servers().stream().filter(server -> !server.equals(master)).toList();
        List<HostPort> sending = replicas.stream()
                .filter(server -> status(server).isSemiSyncReplica())
                .toList();
        boolean isOn = cluster.policy().isLossless();
        if (!isOn && source.semiSyncClients() > sending.size()) {
            problems.add(Blocker.about(
                    Blocker.Kind.REPLICATION_SETTINGS,
                    master,
                    ServerClauses.unknownSemiSyncReplicas(source.semiSyncClients(), sending.size())));
        }
        if (lacksChoiceOfAcks(next)) {
            problems.add(new Blocker(Blocker.Kind.REPLICATION_SETTINGS, SetupText.CHOOSE_ACKS));
        }
        RegisteredCluster planned = cluster.withMonitoring(new Monitoring(
                        next.kind(),
                        next.servers(),
                        next.placement(),
                        List.of(),
                        List.of(),
                        cluster.roles(),
                        next.maxReplicaLagMillis()))
                .withPolicy(policy());
        // the settings outlast every maintenance
        AckSenders senders = AckSenders.of(planned, view, Long.MAX_VALUE);
        List<HostPort> usable = senders.eligible().stream()
                .filter(server -> isAccepted(cluster, next, server)
                        || awaitsRejoin(cluster, next, view.get(server))
                        || (master.equals(view.get(server).source()) && Candidates.hasUsableRelayLog(view.get(server))))
                .toList();
        usable.stream().filter(senders.wanted()::contains).forEach(ackReplicas::add);
        if (usable.size() > requiredAcks()) {
            return;
        } else if (isOn || usable.size() == requiredAcks()) {
            warnings.add(
                    PreflightText.noSpareReplica(usable.size(), next.policy().isStrict()));
            return;
        }
        String advice = replicas.stream()
                .filter(server ->
                        !ackReplicas.contains(server) && !view.get(server).receiving())
                .findFirst()
                .map(server -> PreflightText.startOrRepair(server))
                .orElse(PreflightText.ACCEPT_DATA_LOSS);
        problems.add(new Blocker(
                Blocker.Kind.ASYNCHRONOUS, PreflightText.tooFewAcks(usable.size(), requiredAcks(), advice)));
    }

    /**
     * Whether a server needs timeouts that the leader will never set: a delayed MariaDB replica would lose its relay
     * log.
     */
    public boolean needsManualSetup(HostPort server) {
        return status(server).isDelayed() && status(server).mustDrainForTimeouts();
    }

    /** The unmet requirements. */
    public List<Blocker> problems() {
        return List.copyOf(problems);
    }

    /** What the operator should know, although the settings are accepted; one line each. */
    public List<String> warnings() {
        return List.copyOf(warnings);
    }

    /**
     * What semi-sync adds to each commit, as one line; empty unless the settings turn it on, or change {@code
     * --acks-from}.
     */
    public Optional<String> commitCost() {
        return ackReplicas.isEmpty()
                        || (cluster.policy().isLossless()
                                && cluster.policy().acksFrom() == next.policy().acksFrom())
                ? Optional.empty()
                : Optional.of(SetupText.commitCost(master, ackReplicas, requiredAcks(), next.placement()));
    }

    /** The policy to commit. */
    public FailoverPolicy policy() {
        long timeout = cluster.policy().isLossless()
                ? cluster.policy().ackWait().timeoutMillis()
                : Math.max(Measure.operatorsTimeoutMillis(source), ServerStatus.DAY_MILLIS);
        return next.policy().withAckWait(isAsynchronous() ? AckWait.NONE : new AckWait(requiredAcks(), timeout));
    }

    /**
     * The settings that the reachable servers lack for the {@link #policy}: by server, as assignments that are
     * separated by commas.
     */
    public Map<HostPort, String> missingSettings() {
        Map<HostPort, String> missing = new LinkedHashMap<>();
        for (HostPort server : view.reachable()) {
            List<String> settings = server.equals(master) ? missingOnMaster() : missingOnReplica(server);
            if (!settings.isEmpty()) {
                missing.put(server, String.join(", ", settings));
            }
        }
        return missing;
    }

    private List<String> missingOnMaster() {
        AckWait wait = policy().ackWait();
        return isAsynchronous()
                        || (source.fencingAcks() > 0
                                && source.failoverWarnings().isEmpty())
                ? List.of()
                : new RoleSettings(source).masterAssignments(wait.requiredAcks(), wait.timeoutMillis());
    }

    private List<String> missingOnReplica(HostPort server) {
        ServerStatus status = status(server);
        List<String> settings = new ArrayList<>();
        if (status.sources().isEmpty()) {
            return settings;
        }
        if (ackReplicas.contains(server) && !status.isAcknowledging()) {
            settings.add(status.semiSyncVariable(false, "enabled") + " = 1");
        }
        settings.addAll(new RoleSettings(status).replicaAssignments(Operation.Acks.UNCHANGED, true));
        if (status.needsTimeoutOptions()) {
            settings.addAll(new RoleSettings(status).timeoutOptions());
        }
        if (!status.isReadOnlyForAll()) {
            settings.add(status.flavor().readOnlyVariable() + " = 1");
        }
        return settings;
    }

    private int requiredAcks() {
        return cluster.policy().isLossless() ? cluster.policy().ackWait().requiredAcks() : source.requiredAcks();
    }

    private boolean isAsynchronous() {
        return next.policy().maxDataLossMillis() > 0;
    }

    private ServerStatus status(HostPort server) {
        return view.get(server).server();
    }
}
