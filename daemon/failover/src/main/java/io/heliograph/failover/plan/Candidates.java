package io.heliograph.failover.plan;

import io.heliograph.command.failover.MissingSchemas;
import io.heliograph.command.failover.Placement;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.ServerState;
import io.heliograph.command.failover.Verdict;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.MissingPrivileges;
import io.heliograph.failover.db.Prerequisite;
import io.heliograph.failover.db.Prerequisite.Use;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.explain.DivergenceText;
import io.heliograph.failover.explain.RebuildText;
import io.heliograph.failover.explain.SchemaText;
import io.heliograph.failover.explain.ServerClauses;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.Blocker.Kind;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.topology.Divergence;
import io.heliograph.failover.topology.Prerequisites;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Decides which replicas may be promoted, and why the others may not. Readiness, preflight checks and a running
 * failover all ask this class; {@link Ranking} orders the candidates.
 *
 * <p>A replica can have <em>faults</em>, which its status shows, and <em>restrictions</em>, which come from the
 * cluster's settings. Both are blockers, unless the operator's request overrides them. A replica without a blocker is a
 * candidate. One that has only restrictions can be a donor.
 */
public final class Candidates {

    /** With more replication lag, a switchover would block writes for too long. */
    public static final int MAX_LAG_SECONDS = 10;
    /** With more replication lag, the cluster has the condition {@link Condition#REPLICA_LAGGING}. */
    private static final int LAG_WARNING_SECONDS = 60;

    /** A replica with only these blockers has the master's transactions, and can send them to a candidate. */
    private static final Set<Kind> DONOR_BLOCKERS = EnumSet.of(
            Kind.NO_PROMOTE,
            Kind.MAINTENANCE,
            Kind.OTHER_DATA_CENTRE,
            Kind.MISSING_SCHEMAS,
            Kind.MISSING_PRIVILEGES,
            Kind.INVALID_CANDIDATE);

    /** Why a candidate is promoted only if no other one can be; the most serious first. */
    public enum Drawback {
        /** The operator has overridden that blocker. */
        MAINTENANCE,
        /** The operator has overridden that blocker. */
        DUPLICATE_SERVER_ID
    }

    /**
     * A replica, evaluated for promotion.
     *
     * @param blockers why it cannot be promoted; empty if it can. Each message continues a sentence whose subject is
     *     the server
     * @param condition its fault as a replica; {@link Condition#NONE} if it is healthy, or its state is intentional
     */
    public record Candidate(HostPort server, List<Blocker> blockers, Condition condition) {

        public boolean isEligible() {
            return blockers.isEmpty();
        }

        /** Whether it has blockers, and the operator may ignore all of them. */
        public boolean isIgnorable() {
            return !isEligible()
                    && blockers.stream().allMatch(each -> each.kind().isIgnorable());
        }

        /** Without the blockers that come from the table of {@link Prerequisite}. */
        public Candidate withoutPrerequisites() {
            return new Candidate(
                    server,
                    blockers.stream()
                            .filter(each ->
                                    each.kind() != Kind.UNMET_PREREQUISITE && each.kind() != Kind.DUPLICATE_SERVER_ID)
                            .toList(),
                    condition);
        }

        public boolean has(Kind kind) {
            return blockers.stream().anyMatch(each -> each.kind() == kind);
        }

        /** The message of the first blocker; empty if there is none. */
        public String blocker() {
            return blockers.isEmpty() ? "" : blockers.get(0).message();
        }

        /** The server's address, followed by {@link #blocker}. */
        public String message() {
            return server + " " + blocker();
        }
    }

    /**
     * What a node has learned before an automatic failover, and no status shows.
     *
     * @param missingPrivileges by server; no entry if none are missing, or that is unknown
     * @param missingAccounts by server, why it could not log in to a new master; no entry if that is unknown
     * @param markers transactions that the leader has written, rather than an application
     */
    public record Observations(
            Map<HostPort, MissingPrivileges> missingPrivileges,
            Map<HostPort, String> missingAccounts,
            GtidSet markers) {

        public static final Observations NONE = new Observations(Map.of(), Map.of(), GtidSet.NONE);

        /** For a failover by hand, which the other observations do not restrict. */
        public Observations onlyMarkers() {
            return new Observations(Map.of(), Map.of(), markers);
        }

        public MissingPrivileges missingOn(HostPort server) {
            return missingPrivileges.getOrDefault(server, MissingPrivileges.NONE);
        }
    }

    private record Fault(Blocker blocker, Condition condition) {
        Fault(Kind kind, String message, Condition condition) {
            this(new Blocker(kind, message), condition);
        }
    }

    private final RegisteredCluster cluster;
    private final ClusterView view;
    private final Prerequisites prerequisites;
    private final Divergence divergence;
    private final Request request;
    private final Observations observations;
    private final long millis;
    private final HostPort master;
    /** What the replicas are compared with; {@link ProbeResult#NOT_PROBED} for a master that is being replaced. */
    private final ProbeResult masterProbe;

    private final Map<HostPort, Candidate> replicas = new LinkedHashMap<>();

    private Candidates(
            RegisteredCluster cluster, ClusterView view, Request request, Observations observations, long millis) {

        this.cluster = cluster;
        this.view = view;
        this.prerequisites = new Prerequisites(cluster, view);
        this.divergence = Divergence.of(cluster, view);
        this.request = request;
        this.observations = observations;
        this.millis = millis;
        this.master = cluster.master().address();
        this.masterProbe = request.isFailover() ? ProbeResult.NOT_PROBED : view.get(master);
        replicasOf(cluster)
                .filter(server -> !view.isSecondAddress(server))
                .forEach(server -> replicas.put(server, evaluate(server)));
    }

    /**
     * The candidates of a switchover without options.
     *
     * @param cluster must be monitored
     * @param millis the wall clock, for maintenance; in milliseconds since 1970
     */
    public static Candidates forSwitchover(RegisteredCluster cluster, ClusterView view, long millis) {
        return forRequest(cluster, view, Request.switchover(null, Set.of(), ""), Observations.NONE, millis);
    }

    /**
     * The candidates of a reparent that is requested or running. Those of a failover need not be connected to the
     * master.
     */
    public static Candidates forRequest(
            RegisteredCluster cluster, ClusterView view, Request request, Observations observations, long millis) {
        return new Candidates(cluster, view, request, observations, millis);
    }

    // ---- results

    /** One for each monitored server other than the master and the second addresses, in the cluster's order. */
    public List<Candidate> all() {
        return List.copyOf(replicas.values());
    }

    public Optional<Candidate> get(HostPort server) {
        return Optional.ofNullable(replicas.get(server));
    }

    /** The replicas without a blocker. */
    public List<HostPort> eligible() {
        return matching(Candidate::isEligible);
    }

    public List<HostPort> donors() {
        return matching(each -> !each.isEligible() && canPassOn(each.server()));
    }

    /** Whether a server is a candidate or a donor. */
    public boolean canPassOn(HostPort server) {
        // a failover starts the applier of a stopped replica if it needs that relay log
        return get(server)
                .filter(each -> each.blockers().stream()
                        .map(Blocker::kind)
                        .allMatch(kind -> DONOR_BLOCKERS.contains(kind)
                                || (kind == Kind.REPLICATION_STOPPED && request.isFailover())))
                .isPresent();
    }

    /** Whether a replica could be promoted if the request did not name another one. */
    boolean isOnlyPassedOverByName(HostPort server) {
        return get(server)
                .filter(each -> each.blockers().size() == 1 && each.has(Kind.INVALID_CANDIDATE))
                .isPresent();
    }

    /**
     * Whether a forced failover to this server would keep all that it has received. Otherwise its relay log is of no
     * use.
     */
    public boolean canUseRelayLogOf(HostPort server) {
        ProbeResult replica = view.get(server);
        boolean isUsable = isForcedTo(server)
                ? canBeForced(server) && canDrain(replica)
                : hasUsableRelayLog(replica) && !prerequisites.rulesOut(Use.ACKS, server);
        return isUsable && !has(server, Kind.OUT_OF_SERVICE);
    }

    /** Whether {@code failover --force} accepts a server that the operator names, at whatever cost. */
    public boolean canBeForced(HostPort server) {
        return view.isReachable(server)
                && view.get(server).server().replicationBlockers().isEmpty()
                && !has(server, Kind.OUT_OF_SERVICE);
    }

    /** Whether a replica has applied its relay log, or can do so without delay. */
    public static boolean canDrain(ProbeResult replica) {
        return !(replica.server().isDelayed() || replica.server().hasApplierError()) || Replicas.isDrained(replica);
    }

    /** Whether a replica may be the donor of a rebuild. */
    public boolean canBeCopied(HostPort server) {
        return canPassOn(server)
                && !prerequisites.rulesOut(Use.DONOR, server)
                && !has(server, Kind.MISSING_SCHEMAS)
                && !cluster.roles().isOutOfService(server);
    }

    /** Whether a server applies all that it receives, at once, and writes it to its own binary log. */
    public static boolean hasUsableRelayLog(ProbeResult replica) {
        return replica.isReachable() && replica.server().isPromotable();
    }

    public boolean has(HostPort server, Kind blocker) {
        return get(server).filter(each -> each.has(blocker)).isPresent();
    }

    public boolean has(HostPort server, Drawback drawback) {
        return switch (drawback) {
            case MAINTENANCE -> cluster.isInMaintenance(server, millis);
            case DUPLICATE_SERVER_ID ->
                prerequisites.of(server).stream().anyMatch(each -> each.row() == Prerequisite.UNIQUE_IDENTITY);
        };
    }

    /** Those of these candidates with the least serious drawbacks; empty only if there is none. */
    public List<HostPort> withFewestDrawbacks(List<HostPort> candidates) {
        List<HostPort> best = candidates;
        for (Drawback drawback : Drawback.values()) {
            List<HostPort> better =
                    best.stream().filter(server -> !has(server, drawback)).toList();
            best = better.isEmpty() ? best : better;
        }
        return best;
    }

    /** The servers whose settings would make an automatic failover slow or unsafe. */
    public List<Candidate> misconfigured() {
        return cluster.servers().stream()
                .filter(server -> cluster.policy().isAutomatic())
                .filter(server -> !server.equals(master) || !cluster.isReparenting())
                // the master's settings matter only if semi-sync must prove zero loss, and the leader has not turned it
                // off
                .filter(server -> !server.equals(master)
                        || (cluster.policy().maxDataLossMillis() == 0
                                && cluster.roles().protection() != RoleState.Protection.COMMITTING_ALONE))
                .filter(server -> server.equals(master) || view.get(server).source() != null)
                .flatMap(server -> view.get(server).server().failoverWarnings().stream()
                        .map(text -> new Candidate(
                                server,
                                List.of(new Blocker(Kind.REPLICATION_SETTINGS, text)),
                                Condition.FAILOVER_UNAVAILABLE)))
                .toList();
    }

    /** Whether any server has a condition. */
    public boolean hasFaults() {
        return view.servers().keySet().stream()
                .anyMatch(server -> faultOf(server).isPresent());
    }

    /** A server's most fundamental fault, as its only blocker; empty if it is healthy, or its state is intentional. */
    public Optional<Candidate> faultOf(HostPort server) {
        return get(server)
                .filter(each -> each.condition() != Condition.NONE)
                .map(each -> new Candidate(server, List.of(faults(server).get(0).blocker()), each.condition()))
                .or(() -> misconfigured().stream()
                        .filter(each -> each.server().equals(server) && !cluster.isReparenting())
                        .findFirst());
    }

    private List<HostPort> matching(Predicate<Candidate> filter) {
        return replicas.values().stream().filter(filter).map(Candidate::server).toList();
    }

    // ---- the rules

    private Candidate evaluate(HostPort server) {
        String outOfService = RebuildText.outOfService(cluster.roles(), server);
        if (Replicas.isDisregarded(cluster, server)) {
            return new Candidate(server, List.of(new Blocker(Kind.OUT_OF_SERVICE, outOfService)), Condition.NONE);
        }
        List<Fault> faults = faults(server);
        List<Blocker> blockers = new ArrayList<>(restrictionsOfServer(server));
        if (cluster.roles().isOutOfService(server)) {
            // until it has left the semi-sync set, a failover may need its transactions
            blockers.add(new Blocker(Kind.NO_PROMOTE, outOfService));
        }
        faults.forEach(fault -> blockers.add(fault.blocker()));
        unmetPrerequisites(server).filter(each -> !blockers.contains(each)).forEach(blockers::add);
        blockers.addAll(restrictionsOfRequest(server));
        blockers.removeIf(blocker -> isOverridden(blocker.kind(), server));
        boolean isIntentional =
                faults.isEmpty() || (cluster.isInMaintenance(server, millis) && !areAcksAwaited(server));
        return new Candidate(
                server,
                List.copyOf(blockers),
                isIntentional ? Condition.NONE : faults.get(0).condition());
    }

    /** Whether the master's commits hang, and this server could acknowledge them. */
    private boolean areAcksAwaited(HostPort server) {
        ServerStatus.BlockedWrites blocked = masterProbe.server().blockedWrites();
        return blocked != null
                && blocked.cause() == ServerStatus.BlockedWrites.Cause.SEMI_SYNC_ACK
                && cluster.policy().isLossless()
                && !view.get(server).server().isDelayed();
    }

    private boolean isOverridden(Kind blocker, HostPort server) {
        return switch (blocker) {
            case NO_PROMOTE, MISSING_SCHEMAS, ERRANT_TRANSACTIONS, UNCHECKED, UNMET_PREREQUISITE -> isForcedTo(server);
            case REPLICATION_SETTINGS ->
                isForcedTo(server)
                        && view.get(server).server().replicationBlockers().isEmpty();
            case WRONG_SOURCE, DUPLICATE_SERVER_ID -> request.isForced();
            default -> request.ignores(blocker);
        };
    }

    private boolean isForcedTo(HostPort server) {
        return request.isForced() && server.equals(request.candidate());
    }

    /** What the log has recorded about this server. */
    private List<Blocker> restrictionsOfServer(HostPort server) {
        List<Blocker> blockers = new ArrayList<>();
        if (cluster.policy().noPromote().contains(server)) {
            blockers.add(new Blocker(Kind.NO_PROMOTE, ServerClauses.NO_PROMOTE));
        }
        MissingSchemas missing = cluster.roles().of(server).missingSchemas();
        if (missing.excludesServer()) {
            blockers.add(new Blocker(Kind.MISSING_SCHEMAS, SchemaText.lacks(missing)));
        }
        if (cluster.isInMaintenance(server, millis)) {
            blockers.add(new Blocker(
                    Kind.MAINTENANCE,
                    ServerClauses.inMaintenance(
                            Blocker.until(cluster.restrictions().pausedUntil(server)))));
        }
        return blockers;
    }

    /** What keeps only this kind of reparent from the server. */
    private List<Blocker> restrictionsOfRequest(HostPort server) {
        List<Blocker> blockers = new ArrayList<>();
        if (request.candidate() != null && !server.equals(request.candidate())) {
            blockers.add(new Blocker(Kind.INVALID_CANDIDATE, ServerClauses.NOT_THE_NAMED_CANDIDATE));
        }
        if (request.isAutomatic() && observations.missingOn(server).preventsPromotion()) {
            blockers.add(new Blocker(Kind.MISSING_PRIVILEGES, ServerClauses.LACKS_PRIVILEGES));
        }
        if (request.isAutomatic() && isInOtherDataCentre(cluster, server)) {
            blockers.add(new Blocker(Kind.OTHER_DATA_CENTRE, ServerClauses.IN_OTHER_DATA_CENTRE));
        }
        return blockers;
    }

    /** The most fundamental first. */
    private List<Fault> faults(HostPort server) {
        ProbeResult probe = view.get(server);
        if (!probe.isReachable()) {
            return List.of(unusable(probe));
        }
        ServerStatus status = probe.server();
        List<Fault> faults = new ArrayList<>();
        prerequisites
                .twinOf(server)
                .ifPresent(twin -> faults.add(new Fault(twin.kind(), twin.clause(), Condition.UNMET_PREREQUISITE)));
        if (Replicas.isFromOtherCluster(
                cluster.roles(), status, (view.get(master).writable() ? view.get(master) : masterProbe).server())) {
            faults.add(new Fault(Kind.UNRELATED_DATA, ServerClauses.UNRELATED_DATA, Condition.ERRANT_TRANSACTIONS));
        }
        // divergence is the likely cause of a replication error, but a pending comparison must not hide one
        Optional<Fault> verdict = verdictFault(server);
        verdict.filter(fault -> fault.condition() != Condition.NONE).ifPresent(faults::add);
        replicationFault(server).ifPresent(faults::add);
        settingsFault(kindOfSettings(status), status.replicationBlockers()).ifPresent(faults::add);
        verdict.filter(fault -> fault.condition() == Condition.NONE).ifPresent(faults::add);
        settingsFault(Kind.REPLICATION_SETTINGS, status.promotionBlockers()).ifPresent(faults::add);
        // report lag only without another fault, from which it usually follows
        if (masterProbe.writable() && faults.isEmpty()) {
            lagFault(status).ifPresent(faults::add);
        }
        return faults;
    }

    /** The kind of a server's {@link ServerStatus#replicationBlockers}. */
    public static Kind kindOfSettings(ServerStatus status) {
        return status.flavor().requiredUpgrade().isPresent() ? Kind.UNSUPPORTED_VERSION : Kind.REPLICATION_SETTINGS;
    }

    private static Optional<Fault> settingsFault(Kind kind, List<String> reasons) {
        return reasons.isEmpty()
                ? Optional.empty()
                : Optional.of(new Fault(kind, ServerClauses.all(reasons), Condition.NONE));
    }

    private static Fault unusable(ProbeResult probe) {
        return switch (probe.state()) {
            case UNREACHABLE, REFUSING ->
                new Fault(Kind.DEAD_REPLICA, ServerClauses.unresponsive(probe.note()), Condition.DEAD_REPLICA);
            case FAILED ->
                new Fault(Kind.PROBE_FAILED, ServerClauses.respondsWithError(probe.note()), Condition.PROBE_FAILED);
            case OTHER_IDENTITY -> new Fault(Kind.DATA_CHANGED, ServerClauses.IDENTITY_CHANGED, Condition.NONE);
            case OUT_OF_SERVICE -> new Fault(Kind.OUT_OF_SERVICE, probe.note(), Condition.NONE);
            case NOT_PROBED, REACHABLE -> new Fault(Kind.PROBE_FAILED, ServerClauses.NOT_PROBED_YET, Condition.NONE);
        };
    }

    /**
     * Except for a duplicate id, which harms replication itself, these are no faults: monitoring does not require them.
     */
    private Stream<Blocker> unmetPrerequisites(HostPort server) {
        return Stream.concat(
                prerequisites.rulingOut(Use.CANDIDATE, server).map(each -> new Blocker(each.kind(), each.clause())),
                prerequisites
                        .upstreamOf(server)
                        .map(each -> new Blocker(each.kind(), ServerClauses.incompleteSource(each.message()))));
    }

    private Optional<Fault> replicationFault(HostPort server) {
        ProbeResult probe = view.get(server);
        boolean isSourceUnknown = ProbeResult.UNKNOWN.equals(probe.source()); // PostgreSQL without a connection
        boolean isBelowMaster = masterProbe.isReachable()
                ? Replicas.isDownstreamOf(server, master, view)
                : isSourceUnknown || wasBelowMaster(server);
        if (!isBelowMaster) {
            boolean isIntentional = probe.source() == null
                    ? probe.writable()
                    : probe.receiving() && view.servers().containsKey(probe.source());
            return Optional.of(new Fault(
                    Kind.WRONG_SOURCE,
                    ServerClauses.wrongSource(master, probe.source() == null || isSourceUnknown, probe.source()),
                    isIntentional ? Condition.NONE : Condition.REPLICATION_STOPPED));
        }
        // the operator may promote a stopped replica of a dead master, but an automatic failover does not
        boolean hasStopped =
                !probe.server().sources().isEmpty() && !probe.server().isReplicating();
        if ((masterProbe.isReachable() && hasStopped)
                || (request.isAutomatic() && !isMeantToReplicate(server))
                || (masterProbe.writable() && !probe.receiving())) {
            return Optional.of(new Fault(
                    Kind.REPLICATION_STOPPED,
                    ServerClauses.replicationStopped(probe.note().isEmpty(), probe.note()),
                    Condition.REPLICATION_STOPPED));
        }
        return Optional.empty();
    }

    /**
     * Whether a server's chain of sources leads to the master that has failed. If the previous reparent has not
     * repointed any replica yet, the master before it and its replicas hold the acknowledged transactions instead.
     */
    private boolean wasBelowMaster(HostPort server) {
        List<HostPort> earlier = cluster.unfinishedMasters();
        boolean hasReplicas = view.isReachable(master) || view.results().anyMatch(each -> master.equals(each.source()));
        HostPort top = hasReplicas || earlier.isEmpty() ? master : earlier.get(0);
        if (Replicas.isDownstreamOf(server, top, view)) {
            return true;
        }
        // the chain ends at an intermediate master that is unreachable, too
        List<HostPort> known = cluster.monitoring().orElseThrow().lastReplicas();
        return replicasOf(cluster)
                .filter(source -> !view.isReachable(source) && Replicas.isDownstreamOf(server, source, view))
                .anyMatch(source -> (earlier.isEmpty() && known.contains(server) && known.contains(source))
                        || (cluster.isDemoting() && isRestricted(source))); // a donor
    }

    /** Whether only the leader, or the loss of its source, has stopped a replica's threads. */
    private boolean isMeantToReplicate(HostPort server) {
        ProbeResult probe = view.get(server);
        ServerState recorded = cluster.roles().of(server);
        Reparent running = cluster.isDemoting() ? cluster.reparentOrNull() : null;
        // a running failover also starts appliers that the operator had stopped, and records those first
        boolean isMeantToApply = recorded.startsApplier()
                ? running == null || running.baseline().runningAppliers().contains(server)
                : Replicas.isApplierRunning(probe);
        return isMeantToApply
                && (recorded.startsReceiver()
                        || Replicas.wasReceivingBeforeFailover(cluster, server, view)
                        || probe.server().sources().stream()
                                .anyMatch(source -> source.isStarted() || source.hasEndedWithError()));
    }

    private boolean isRestricted(HostPort server) {
        return !restrictionsOfServer(server).isEmpty()
                || !restrictionsOfRequest(server).isEmpty();
    }

    /** Empty for a consistent server. */
    private Optional<Fault> verdictFault(HostPort server) {
        ServerState recorded = cluster.roles().of(server);
        if (!(divergence.verdictOf(server) instanceof Verdict.Diverged diverged)) {
            return recorded.isUnchecked()
                    ? Optional.of(new Fault(Kind.UNCHECKED, DivergenceText.UNCHECKED, Condition.NONE))
                    : Optional.empty();
        }
        Divergence.Difference difference = divergence.differenceOf(server);
        // without a record, an entry of MariaDB's history can also be older than a backup that the master came from
        boolean isUncertain = !recorded.isDiverged()
                && !divergence.hasRecordedId(server)
                && !difference.errant().isEmpty()
                && view.get(server)
                        .server()
                        .retrieved()
                        .intersection(difference.errant())
                        .isEmpty();
        return Optional.of(
                isUncertain
                        ? new Fault(
                                Kind.SUSPECTED_ERRANT_TRANSACTIONS,
                                ServerClauses.suspectedErrant(
                                        DivergenceText.gtids(view.get(server).server(), difference.errant())),
                                Condition.ERRANT_TRANSACTIONS)
                        : new Fault(
                                Kind.ERRANT_TRANSACTIONS,
                                describe(server, diverged, difference),
                                Condition.ERRANT_TRANSACTIONS));
    }

    private String describe(HostPort server, Verdict.Diverged verdict, Divergence.Difference difference) {
        ProbeResult probe = view.get(server);

        GtidSet errant = divergence.hasLiveMaster() ? difference.errant() : probe.errant();
        GtidSet skipped = difference.skipped();
        if (!errant.isEmpty()) {
            String gtids = DivergenceText.gtids(probe.server(), errant);
            if (probe.source() != null && probe.server().everOriginated().contains(errant)) {
                return ServerClauses.errant(gtids);
            }
            boolean isCountKnown = probe.server().certainPartOf(errant).contains(errant);
            return isCountKnown ? ServerClauses.diverged(master, errant) : ServerClauses.diverged(master, gtids);
        } else if (!skipped.isEmpty()) {
            return probe.source() == null
                    ? ServerClauses.wouldSkipOwnTransactions(skipped)
                    : ServerClauses.skippedOwnTransactions(skipped.size(), skipped);
        }
        return difference.suspect().isEmpty()
                ? DivergenceText.recorded(verdict.cause())
                : DivergenceText.hasSuspectGtids(DivergenceText.gtids(probe.server(), difference.suspect()));
    }

    private static Optional<Fault> lagFault(ServerStatus status) {
        if (status.lagSeconds() <= MAX_LAG_SECONDS) {
            return Optional.empty();
        }
        // an old master that was reattached by hand
        String cause = status.fencingAcks() > 0
                ? ServerClauses.applierWaitsForAcks(status.semiSyncVariable(true, "enabled"))
                : "";
        return Optional.of(new Fault(
                Kind.REPLICA_LAGGING,
                ServerClauses.lagging(status.lagSeconds(), cause),
                status.lagSeconds() > LAG_WARNING_SECONDS ? Condition.REPLICA_LAGGING : Condition.NONE));
    }

    /** Whether {@code --same-dc-only} keeps an automatic failover from promoting this server. */
    private static boolean isInOtherDataCentre(RegisteredCluster cluster, HostPort server) {
        Placement placement = cluster.monitoring().orElseThrow().placement();
        return placement.isSameDcOnly()
                && !placement.isSameDataCentre(cluster.master().address(), server);
    }

    private static Stream<HostPort> replicasOf(RegisteredCluster cluster) {
        return cluster.servers().stream()
                .filter(server -> !server.equals(cluster.master().address()));
    }
}
