package io.heliograph.fsm;

import io.heliograph.command.Master;
import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.FailoverRestrictions;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.SemiSync;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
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
 * @param policyOrNull null for an unmonitored cluster, so that the state contains no default of this version
 * @param reparentOrNull the running or last switchover or failover; null if another master was published since
 * @param restrictions pauses, maintenance and cooldown
 * @param isWithdrawn whether {@code master} no longer counts as the master, because a failover has begun to replace it
 *     or {@code topology.blank-after} has expired. That lasts until a master is published, even after an abort. The
 *     keys still name a withdrawn master, unless they are {@link ReplicatedState#isBlank blank}
 */
public record RegisteredCluster(
        String alias,
        HostPort name,
        String prefix,
        Master master,
        Revision revision,
        long generation,
        @Nullable Monitoring monitoringOrNull,
        @Nullable FailoverPolicy policyOrNull,
        @Nullable Reparent reparentOrNull,
        FailoverRestrictions restrictions,
        boolean isWithdrawn,
        Tenure tenure) {

    /** The previous master; null if the master has never changed. */
    public Tenure.@Nullable FormerMaster formerMaster() {
        return tenure.former();
    }

    /** Whether it fails over automatically; {@link FailoverPolicy#NONE} for an unmonitored cluster. */
    public FailoverPolicy policy() {
        return policyOrNull == null ? FailoverPolicy.NONE : policyOrNull;
    }

    public Optional<Monitoring> monitoring() {
        return Optional.ofNullable(monitoringOrNull);
    }

    /** Returns the monitored servers, in the operator's order; empty for an unmonitored cluster. */
    public List<HostPort> servers() {
        return monitoringOrNull == null ? List.of() : monitoringOrNull.servers();
    }

    /** Returns what the operator has configured; empty for an unmonitored cluster. */
    public Optional<ClusterSettings> settings() {
        return monitoring()
                .map(each -> new ClusterSettings(
                        each.kind(), each.servers(), policy(), each.placement(), each.maxReplicaLagMillis()));
    }

    /** Whether the stores get a list of the replicas that serve reads. */
    public boolean publishesReplicas() {
        return monitoringOrNull != null && monitoringOrNull.maxReplicaLagMillis() > 0;
    }

    /** Returns the head key of its write set. */
    public String head() {
        return prefix + "/" + alias;
    }

    /** Whether a reparent is in the phase in which no server may be made writable. */
    public boolean isDemoting() {
        return reparentOrNull != null && reparentOrNull.phase() == Reparent.Phase.DEMOTING;
    }

    /** Whether a switchover or failover is running; it ends when the reachable servers have been repointed. */
    public boolean isReparenting() {
        return reparentOrNull != null && reparentOrNull.phase() != Reparent.Phase.DONE;
    }

    /** Whether a reparent has yet to make its master writable. */
    public boolean isChangingMaster() {
        return isReparenting() && Objects.requireNonNull(reparentOrNull).phase() != Reparent.Phase.REPOINTING;
    }

    /** Whether the leader manages its servers: automatic failover is on, a reparent is running, or work is pending. */
    public boolean needsReconciling() {
        return isReparenting() || policy().isAutomatic() || roles().hasPendingWork();
    }

    /**
     * Returns the policy's semi-sync settings for the master and the current semi-sync set; {@link SemiSync#NONE}
     * unless it is lossless.
     */
    public SemiSync semiSync() {
        FailoverPolicy.AckWait wanted = policy().ackWait();
        return !policy().isLossless()
                ? SemiSync.NONE
                : new SemiSync(
                        Stream.concat(Stream.of(master.address()), roles().semiSyncSet().stream())
                                .toList(),
                        wanted.requiredAcks(),
                        wanted.timeoutMillis());
    }

    public RoleState roles() {
        return monitoringOrNull == null ? RoleState.NONE : monitoringOrNull.roles();
    }

    /**
     * Returns the {@link Reparent#earlierMasters} of a reparent that would begin now: those that have yet to rejoin.
     */
    public List<HostPort> unfinishedMasters() {
        return reparentOrNull == null
                ? List.of()
                : Stream.concat(Stream.of(reparentOrNull.from()), reparentOrNull.earlierMasters().stream())
                        .filter(server -> !server.equals(master.address())
                                && roles().of(server).mustRejoin())
                        .distinct()
                        .toList();
    }

    /** Returns a copy whose {@link RoleState} has the next version; this cluster if it is not monitored. */
    public RegisteredCluster withRoles(RoleState next) {
        return monitoringOrNull == null
                ? this
                : withMonitoring(monitoringOrNull.withRoles(
                        new RoleState(roles().version() + 1, next.protection(), next.master(), next.servers())));
    }

    /**
     * @param millis the wall clock, in milliseconds since 1970
     */
    public boolean isInMaintenance(HostPort server, long millis) {
        return restrictions.pausedUntil(server) > millis;
    }

    /** Returns the declared data centre of a server. */
    public Optional<String> dataCentreOf(HostPort server) {
        return monitoring().map(each -> each.placement().dataCentres().get(server));
    }

    /** Whether a server is in a data centre that is in maintenance. */
    public boolean isAvoided(HostPort server) {
        return dataCentreOf(server)
                .filter(restrictions.avoidedDataCentres()::contains)
                .isPresent();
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
                policyOrNull,
                reparentOrNull,
                restrictions,
                isWithdrawn,
                tenure);
    }

    RegisteredCluster withWithdrawn(boolean next) {
        return with(generation, next, tenure);
    }

    RegisteredCluster withGeneration(long next) {
        return with(next, isWithdrawn, tenure);
    }

    /** Null also drops the policy, the last reparent and all pauses; a cooldown stays. */
    public RegisteredCluster withMonitoring(@Nullable Monitoring next) {
        return next == null
                ? with(null, null, null, restrictions.withoutPauses())
                : with(next, policyOrNull, reparentOrNull, restrictions);
    }

    public RegisteredCluster withPolicy(FailoverPolicy next) {
        return with(monitoringOrNull, next, reparentOrNull, restrictions);
    }

    RegisteredCluster withReparent(@Nullable Reparent next) {
        return with(monitoringOrNull, policyOrNull, next, restrictions);
    }

    RegisteredCluster withRestrictions(FailoverRestrictions next) {
        return with(monitoringOrNull, policyOrNull, reparentOrNull, next);
    }

    RegisteredCluster withRejectedPublish(Tenure.@Nullable RejectedPublish next) {
        return withTenure(new Tenure(tenure.since(), tenure.former(), next));
    }

    RegisteredCluster withTenure(Tenure next) {
        return with(generation, isWithdrawn, next);
    }

    private RegisteredCluster with(long generation, boolean isWithdrawn, Tenure tenure) {
        return new RegisteredCluster(
                alias,
                name,
                prefix,
                master,
                revision,
                generation,
                monitoringOrNull,
                policyOrNull,
                reparentOrNull,
                restrictions,
                isWithdrawn,
                tenure);
    }

    private RegisteredCluster with(
            @Nullable Monitoring monitoring,
            @Nullable FailoverPolicy policy,
            @Nullable Reparent reparent,
            FailoverRestrictions restrictions) {
        return new RegisteredCluster(
                alias,
                name,
                prefix,
                master,
                revision,
                generation,
                monitoring,
                policy,
                reparent,
                restrictions,
                isWithdrawn,
                tenure);
    }
}
