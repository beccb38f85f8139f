package io.heliograph.failover.control.probe;

import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.control.step.Context;
import io.heliograph.failover.db.Inspection;
import io.heliograph.failover.db.MissingPrivileges;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.model.Sample;
import io.heliograph.failover.plan.FencingOutlook;
import io.heliograph.failover.roles.RoleMemory;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The periodic reads of what a probe does not show: privileges, users, scheduled events, schemas, tables and
 * replication accounts. Probes trigger them, and each read has its own interval.
 */
public final class Inspections {

    private static final int PROBES_PER_EVENTS_READ = 60;

    /**
     * An older list of disabled events is not trusted; the stall timeout is added. It outlasts a mass outage, which
     * postpones the inspections.
     */
    private static final Duration EVENTS_TTL = Duration.ofMinutes(10);

    private static final int PROBES_PER_PRIVILEGES_CHECK = 60;

    /** While privileges or accounts are missing, so that the operator sees the effect of a repair. */
    private static final Duration AWAIT_REPAIR_INTERVAL = Duration.ofSeconds(5);

    private static final int PROBES_PER_USERS_READ = 20;

    /** The reads of one master. A result that arrives late stays with the master that it was read from. */
    private static final class MasterReads {
        private final HostPort master;

        /** Whether this node's last probe has found the master writable. */
        private boolean isWritable;

        /** See {@link FencingOutlook#privilegedUsers}. */
        private List<String> privilegedUsers = List.of();

        private @Nullable Moment nextUsersRead;

        /**
         * The scheduled events that are disabled on the master. Its replicas cannot tell, and any node can lead its
         * failover.
         */
        private @Nullable Sample<Set<String>> disabledEvents;

        private @Nullable Moment eventsQueried;

        MasterReads(HostPort master) {
            this.master = master;
        }
    }

    private final String alias;
    private final Context context;
    private final Probes probes;
    private final SchemaComparisons schemas;

    private final TableScans tables;

    /** The servers on which the last check found privileges missing. */
    private final Map<HostPort, MissingPrivileges> missingPrivileges = new HashMap<>();

    private final Map<HostPort, Moment> nextPrivilegeCheck = new HashMap<>();

    /** The run id of each server at its last check. */
    private final Map<HostPort, String> checkedRuns = new HashMap<>();

    private final Map<HostPort, Moment> nextEventsRead = new HashMap<>();

    /** See {@link Inspection.ReadMissingAccounts}. Accounts replicate, so this outlasts a change of master. */
    private Map<HostPort, String> missingAccounts = Map.of();
    /** The servers of the last read of the accounts. */
    private List<HostPort> accountsReadFor = List.of();

    private @Nullable Moment nextAccountsRead;
    private @Nullable MasterReads ofMaster;
    private @Nullable MasterReads ofPreviousMaster;

    public Inspections(String alias, Context context, Probes probes) {
        this.alias = alias;
        this.context = context;
        this.probes = probes;
        this.tables = new TableScans(context, () -> probes.masterInterval(alias));
        this.schemas = new SchemaComparisons(alias, context, () -> probes.masterInterval(alias));
    }

    /** Call for the first master too, before any read. */
    public void onNewMaster(HostPort master) {
        ofPreviousMaster = ofMaster;
        ofMaster = new MasterReads(master);
    }

    private MasterReads ofMaster() {
        return Objects.requireNonNull(ofMaster);
    }

    private Duration timeFor(int probesOfMaster) {
        return probes.masterInterval(alias).multipliedBy(probesOfMaster);
    }

    // ---- results

    public Map<HostPort, MissingPrivileges> missingPrivileges() {
        return Collections.unmodifiableMap(missingPrivileges);
    }

    public List<String> privilegedUsers() {
        return ofMaster().privilegedUsers;
    }

    public Map<HostPort, String> missingAccounts() {
        return missingAccounts;
    }

    /** The disabled events of the current or the previous master; empty without a recent read. */
    public Optional<Set<String>> disabledEvents(RegisteredCluster cluster, HostPort master) {
        MasterReads reads = ofMaster().master.equals(master) ? ofMaster : ofPreviousMaster;
        return Optional.ofNullable(reads != null && reads.master.equals(master) ? reads.disabledEvents : null)
                .filter(events -> context.isFresh(
                        events, EVENTS_TTL.plusMillis(cluster.policy().timing().effectiveStallTimeoutMillis())))
                .map(Sample::value);
    }

    // ---- every server

    public void inspectServer(RegisteredCluster cluster, HostPort server, Outcome<ServerStatus> probe) {
        refreshPrivileges(cluster, server, probe);
        inspectCatalog(cluster, server, probe);
    }

    /** A check that fails counts as nothing missing: it must not block a failover. */
    private void refreshPrivileges(RegisteredCluster cluster, HostPort server, Outcome<ServerStatus> probe) {
        ServerStatus status = probe.value();
        if (!cluster.policy().isAutomatic()) {
            missingPrivileges.clear();
            checkedRuns.clear();
            nextPrivilegeCheck.clear();
        } else if (status != null
                && (context.hasCome(nextPrivilegeCheck.get(server))
                        || !status.runId().equals(checkedRuns.get(server)))) {
            checkedRuns.put(server, status.runId());
            nextPrivilegeCheck.put(server, context.moment().plus(timeFor(PROBES_PER_PRIVILEGES_CHECK)));
            context.call(new Call.Inspect<>(alias, server, new Inspection.ReadMissingPrivileges()), result -> {
                boolean wasMissing = missingPrivileges.remove(server) != null;
                result.value()
                        .result()
                        .filter(missing -> !missing.isEmpty())
                        .ifPresent(missing -> missingPrivileges.put(server, missing));
                if (wasMissing || missingPrivileges.containsKey(server)) {
                    nextPrivilegeCheck.put(server, result.sent().plus(AWAIT_REPAIR_INTERVAL));
                }
            });
        }
    }

    /** Reads no schemas or tables while a failover may be due. */
    private void inspectCatalog(RegisteredCluster cluster, HostPort server, Outcome<ServerStatus> probe) {
        MasterReads current = ofMaster();
        ServerStatus status = probe.value();
        if (server.equals(current.master)) {
            current.isWritable = status != null && status.isWritable();
        }
        if (status != null && current.isWritable) {
            schemas.onProbe(cluster, server, status);
            tables.onProbe(cluster, server, status);
        }
    }

    // ---- the master

    /**
     * Call for a successful probe of the master.
     *
     * @param lastWritable see {@link FailureDetector#lastWritable()}
     */
    public void inspectMaster(RegisteredCluster cluster, ServerStatus status, @Nullable ServerStatus lastWritable) {
        refreshDisabledEvents(cluster);
        refreshAccounts(cluster, status);
        refreshPrivilegedUsers(cluster, lastWritable);
    }

    private void refreshDisabledEvents(RegisteredCluster cluster) {
        MasterReads current = ofMaster();
        Moment last = current.eventsQueried;
        if (cluster.policy().isAutomatic()
                && !cluster.isReparenting()
                && !cluster.roles().master().mustEnableEvents()
                && (last == null || context.moment().isAfter(last.plus(timeFor(PROBES_PER_EVENTS_READ))))) {
            current.eventsQueried = context.moment();
            context.call(
                    new Call.Inspect<>(alias, current.master, new Inspection.ReadDisabledEvents()),
                    result ->
                            result.value().result().ifPresent(events -> current.disabledEvents = result.with(events)));
        }
    }

    /** A read that fails counts as nothing missing. It waits until every server has been probed. */
    private void refreshAccounts(RegisteredCluster cluster, ServerStatus master) {
        if (!cluster.policy().isAutomatic()) {
            missingAccounts = Map.of();
            accountsReadFor = List.of();
            return;
        }
        if (cluster.isReparenting()
                || (cluster.servers().equals(accountsReadFor) && !context.hasCome(nextAccountsRead))) {
            return;
        }
        Map<HostPort, ProbeResult> report = probes.report(alias);
        if (!report.keySet().containsAll(cluster.servers())) {
            return;
        }
        accountsReadFor = cluster.servers();
        nextAccountsRead = context.moment().plus(timeFor(PROBES_PER_PRIVILEGES_CHECK));
        Set<HostPort> connected = new HashSet<>(report.keySet());
        connected.removeIf(
                server -> !Objects.requireNonNull(report.get(server)).server().receivesFrom(master));
        Inspection.ReadMissingAccounts read = new Inspection.ReadMissingAccounts(cluster.servers(), connected);
        context.call(new Call.Inspect<>(alias, ofMaster().master, read), result -> {
            missingAccounts = result.value().result().orElse(Map.of());
            if (!missingAccounts.isEmpty()) {
                nextAccountsRead = result.received().plus(AWAIT_REPAIR_INTERVAL);
            }
        });
    }

    /** A read that fails leaves the last result. */
    private void refreshPrivilegedUsers(RegisteredCluster cluster, @Nullable ServerStatus master) {
        MasterReads current = ofMaster();
        if (master != null
                && !cluster.isChangingMaster()
                && context.hasCome(current.nextUsersRead)
                && master.flavor().canBypassReadOnly()) {
            current.nextUsersRead = context.moment().plus(timeFor(PROBES_PER_USERS_READ));
            context.call(
                    new Call.Inspect<>(alias, current.master, new Inspection.ReadPrivilegedUsers()),
                    read -> read.value().result().ifPresent(users -> current.privilegedUsers = users));
        }
    }

    // ---- replicas

    /**
     * Call for each successful periodic probe. A probe does not show a replica's scheduled events, so the leader reads
     * them separately. On MySQL, {@code super_read_only} stops them (MySQL manual, "Server System Variables").
     */
    public void inspectReplica(RegisteredCluster cluster, HostPort server, ServerStatus status, RoleMemory memory) {
        if (context.isLeader()
                && cluster.policy().isAutomatic()
                && !cluster.isReparenting()
                && status.isReplicating()
                && context.hasCome(nextEventsRead.get(server))
                && status.flavor().canBypassReadOnly()) {
            nextEventsRead.put(server, context.moment().plus(timeFor(PROBES_PER_EVENTS_READ)));
            context.call(
                    new Call.Inspect<>(alias, server, new Inspection.ReadEnabledEvents()),
                    read -> read.value().result().ifPresent(events -> memory.setRunsEvents(server, !events.isEmpty())));
        }
    }

    /** Makes the next probe of each replica read its scheduled events again. */
    public void expireReplicaEvents() {
        nextEventsRead.clear();
    }
}
