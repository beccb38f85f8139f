package io.heliograph.fsm;

import io.heliograph.command.AckState;
import io.heliograph.command.ClusterSettings;
import io.heliograph.command.FailoverPolicy;
import io.heliograph.command.FailoverRestrictions;
import io.heliograph.command.Master;
import io.heliograph.command.Monitoring;
import io.heliograph.command.Reparent;
import io.heliograph.command.SemiSync;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A database cluster and its master.
 *
 * @param alias name in keys, API and CLI
 * @param name {@code host:port} of the master when the cluster was registered; never changes
 * @param prefix prefix of the keys that publish its master
 * @param revision revision of its write set
 * @param generation the highest generation that came with a master; 0 for none
 * @param monitoringOrNull its servers; null for an unmonitored cluster
 * @param policy whether it fails over automatically
 * @param reparentOrNull the running or last switchover or failover; null if another master was published since
 * @param restrictions pauses, maintenance and cooldown
 */
public record RegisteredCluster(
        String alias,
        HostPort name,
        String prefix,
        Master master,
        Revision revision,
        long generation,
        @Nullable Monitoring monitoringOrNull,
        FailoverPolicy policy,
        @Nullable Reparent reparentOrNull,
        FailoverRestrictions restrictions) {

    public Optional<Monitoring> monitoring() {
        return Optional.ofNullable(monitoringOrNull);
    }

    /** Returns what the operator has configured; empty for an unmonitored cluster. */
    public Optional<ClusterSettings> settings() {
        return monitoring().map(each -> new ClusterSettings(each.kind(), each.servers(), policy, each.placement()));
    }

    /** Returns the head key of its write set. */
    public String head() {
        return prefix + "/" + alias;
    }

    /** Whether a reparent is in the phase in which no server may be made writable. */
    public boolean isDemoting() {
        return reparentOrNull != null && reparentOrNull.phase() == Reparent.Phase.DEMOTING;
    }

    /** Whether a switchover or failover is running; it ends when all servers have been repointed. */
    public boolean isReparenting() {
        return reparentOrNull != null && reparentOrNull.phase() != Reparent.Phase.DONE;
    }

    /** Whether the leader manages its servers: a reparent is running, automatic failover is on or suspended, or a replica is restarted for it. */
    public boolean needsReconciling() {
        return isReparenting() || policy.isEnabled() || !acks().restarting().isEmpty();
    }

    /** Returns the semi-sync settings that the leader maintains on the servers, without the replicas that are excluded for maintenance. */
    public SemiSync semiSync() {
        SemiSync all = policy.isSuspended() && reparentOrNull != null ? reparentOrNull.semiSync() : policy.semiSync();
        List<HostPort> excluded = acks().excluded();
        return excluded.isEmpty()
                ? all
                : new SemiSync(
                        all.servers().stream()
                                .filter(server -> !excluded.contains(server))
                                .toList(),
                        all.requiredAcks(),
                        all.timeoutMillis());
    }

    public AckState acks() {
        return monitoringOrNull == null ? AckState.NONE : monitoringOrNull.acks();
    }

    /**
     * @param millis the wall clock, in milliseconds since 1970
     */
    public boolean isInMaintenance(HostPort server, long millis) {
        return restrictions.pausedUntil(server) > millis;
    }

    RegisteredCluster withRevision(Revision next) {
        return published(alias, prefix, master, next);
    }

    /** Returns a copy with the values that determine its write set. */
    RegisteredCluster published(String nextAlias, String nextPrefix, Master next, Revision nextRevision) {
        return new RegisteredCluster(
                nextAlias,
                name,
                nextPrefix,
                next,
                nextRevision,
                generation,
                monitoringOrNull,
                policy,
                reparentOrNull,
                restrictions);
    }

    RegisteredCluster withGeneration(long next) {
        return new RegisteredCluster(
                alias, name, prefix, master, revision, next, monitoringOrNull, policy, reparentOrNull, restrictions);
    }

    /** Null also drops the policy, the last reparent and all pauses; a cooldown stays. */
    public RegisteredCluster withMonitoring(@Nullable Monitoring next) {
        return new RegisteredCluster(
                alias,
                name,
                prefix,
                master,
                revision,
                generation,
                next,
                next == null ? FailoverPolicy.NONE : policy,
                next == null ? null : reparentOrNull,
                next == null
                        ? FailoverRestrictions.NONE.withCooldownUntil(restrictions.cooldownUntil())
                        : restrictions);
    }

    public RegisteredCluster withPolicy(FailoverPolicy next) {
        return new RegisteredCluster(
                alias,
                name,
                prefix,
                master,
                revision,
                generation,
                monitoringOrNull,
                next,
                reparentOrNull,
                restrictions);
    }

    RegisteredCluster withReparent(@Nullable Reparent next) {
        return new RegisteredCluster(
                alias, name, prefix, master, revision, generation, monitoringOrNull, policy, next, restrictions);
    }

    RegisteredCluster withRestrictions(FailoverRestrictions next) {
        return new RegisteredCluster(
                alias, name, prefix, master, revision, generation, monitoringOrNull, policy, reparentOrNull, next);
    }
}
