package io.heliograph.failover.rebuild;

import io.heliograph.command.failover.Placement;
import io.heliograph.command.failover.Rebuild;
import io.heliograph.command.failover.Rebuild.Method;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.Verdict;
import io.heliograph.command.remedy.Remedy;
import io.heliograph.failover.db.CopyFacts;
import io.heliograph.failover.db.Flavor;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.MissingPrivileges;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.Prerequisite;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.explain.DivergenceText;
import io.heliograph.failover.explain.PreflightText;
import io.heliograph.failover.explain.ReadinessText;
import io.heliograph.failover.explain.RebuildText;
import io.heliograph.failover.explain.SchemaText;
import io.heliograph.failover.explain.ServerClauses;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.Blocker.Kind;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.plan.Candidates;
import io.heliograph.failover.topology.Divergence;
import io.heliograph.failover.topology.Prerequisites;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.failover.topology.SemiSyncReplicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a server may be erased, and chooses the donor and the method. The API asks before it begins a
 * rebuild, and the leader asks again in every round up to the erasure.
 */
public final class RebuildCheck {

    /**
     * @param donor null chooses a healthy replica, or else the master
     * @param method null chooses the clone plugin if the server has loaded it, or else the hook
     * @param discardedSchemas as in {@link Rebuild.Plan}
     * @param automaticAttempt as in {@link Rebuild.Plan}
     */
    public record Options(
            @Nullable HostPort donor,
            @Nullable Method method,
            boolean discardsErrant,
            List<String> discardedSchemas,
            int automaticAttempt) {}

    /**
     * What the checking node knows besides the status of the servers.
     *
     * @param hooks those that are configured on it
     * @param facts must have a result for each reachable server
     * @param millis the wall clock, in milliseconds since 1970
     */
    public record Site(
            ReplicatedState state, Set<Hook> hooks, Function<HostPort, Outcome<CopyFacts>> facts, long millis) {}

    private final RegisteredCluster cluster;
    private final RoleState roles;
    private final ClusterView view;
    private final HostPort server;
    private final Options options;
    private final Site site;
    private final HostPort master;
    private final ProbeResult recipient;
    private final Candidates replicas;

    /**
     * @param view the servers as just read
     * @param server one of the monitored servers
     */
    public RebuildCheck(RegisteredCluster cluster, ClusterView view, HostPort server, Options options, Site site) {
        this.cluster = cluster;
        this.roles = cluster.roles();
        this.view = view;
        this.server = server;
        this.options = options;
        this.site = site;
        this.master = cluster.master().address();
        this.recipient = view.actual(server);
        this.replicas = Candidates.forSwitchover(cluster, view, site.millis());
    }

    /** What a rebuild would do; valid only without {@link #blockers}. */
    public Rebuild.Plan plan() {
        return new Rebuild.Plan(
                donor(), method(), options.discardsErrant(), options.discardedSchemas(), options.automaticAttempt());
    }

    /** Why a rebuild cannot begin; empty if it can. */
    public List<Blocker> blockers() {
        return roles.runningRebuild(server).isPresent()
                ? List.of(Blocker.about(Kind.OUT_OF_SERVICE, server, RebuildText.BEING_REBUILT))
                : blockersOfErasure();
    }

    /**
     * Why the server must not be erased now; empty if it may be, once it has left the semi-sync set, and its errant
     * transactions are saved.
     */
    List<Blocker> blockersOfErasure() {
        return checkCluster()
                .or(this::checkRecipient)
                .map(List::of)
                .orElseGet(() -> Stream.of(
                                checkDependents(), checkMethod(), checkErrant(), checkDonor(donor()), checkSchemas())
                        .flatMap(Optional::stream)
                        .toList());
    }

    /** What the operator should know before confirming; one line each. */
    public List<String> warnings() {
        List<String> warnings = new ArrayList<>();
        if (options.discardsErrant()) {
            warnings.add(RebuildText.discards(errantText()));
        }
        if (!uniqueSchemas().isEmpty()) {
            warnings.add(SchemaText.discards(uniqueSchemas()));
        }
        if (facts(server).filter(each -> each.schemas().isComplete()).isEmpty()) {
            warnings.add(SchemaText.unlistedSchemas(server));
        }
        new Prerequisites(cluster, view).memoryTablesAfterRebuildOf(server).ifPresent(warnings::add);
        if (donor().equals(master)) {
            warnings.add(RebuildText.masterIsDonor(master));
        }
        if (options.method() == null && method() == Method.HOOK && supportsClone()) {
            warnings.add(server + " " + RebuildText.HOOK_INSTEAD_OF_CLONE);
        }
        if (areAcksNeeded()) {
            warnings.add(RebuildText.commitsAlone(master));
        }
        if (recipient.source() != null) {
            warnings.add(RebuildText.settingsAreLost(server));
        }
        return warnings;
    }

    /**
     * The transactions that the erasure would destroy. While the server receives, the master's own do not count: its
     * status can be the older one.
     */
    public GtidSet errant() {
        ServerStatus status = recipient.server();
        ServerStatus source = view.get(master).server();
        GtidSet unique = status.uniqueComparedTo(source, roles.of(server).isReplaced());
        for (HostPort other : view.reachable()) {
            // a MariaDB master that was restored from a backup need not list earlier masters, but a healthy replica
            // does
            boolean isWitness =
                    !other.equals(server) && master.equals(view.get(other).source()) && replicas.canBeCopied(other);
            unique = isWitness ? unique.subtract(view.get(other).server().history()) : unique;
        }
        return (recipient.isConnected() ? unique.subtract(unique.of(source.id())) : unique)
                .union(Divergence.suspectOn(roles.of(server), status))
                .union(writtenSinceErasure());
    }

    /** The {@link #errant} transactions for the operator; empty for none. */
    public String errantText() {
        return DivergenceText.gtids(recipient.server(), errant());
    }

    /**
     * An interrupted clone leaves an empty GTID set. Later writes count from 1 again, so the master may seem to have
     * them.
     */
    GtidSet writtenSinceErasure() {
        ServerStatus status = recipient.server();
        boolean wasErased = roles.of(server).isIncomplete()
                // it can have replicated since, but never gets its own earlier transactions back
                && (status.originated().contains(status.executed())
                        || !status.ownMissingFrom(view.get(master).server()).isEmpty())
                && facts(server)
                        .filter(each -> each.lastClone().state() == CopyFacts.LastClone.State.FAILED)
                        .isPresent();
        return wasErased ? status.originated() : GtidSet.NONE;
    }

    // ---- the recipient

    private Optional<Blocker> checkCluster() {
        boolean isPublished = site.state().clusters().all().stream()
                .anyMatch(each -> each.master().address().equals(server));
        if (server.equals(master)) {
            return blocker(Kind.SERVER_IN_USE, server, ServerClauses.IS_MASTER);
        } else if (isPublished || view.isSecondAddress(server)) {
            return blocker(Kind.SERVER_IN_USE, server, RebuildText.IS_PUBLISHED);
        } else if (site.state().isPausedByRestore()) {
            return Optional.of(new Blocker(Kind.PAUSED, null, RebuildText.RESTORED, Advice.RESUME_AFTER_RESTORE));
        } else if (cluster.isChangingMaster()) {
            return Optional.of(new Blocker(Kind.OPERATION_RUNNING, ReadinessText.REPARENT_RUNNING));
        } else if (!view.get(master).writable()) {
            return blocker(
                    view.isReachable(master) ? Kind.MASTER_READ_ONLY : Kind.UNREACHABLE_MASTER,
                    master,
                    ServerClauses.MASTER_NOT_WRITABLE);
        }
        return Replicas.rival(cluster, view, other -> other.equals(server) || isEmpty(other));
    }

    private Optional<Blocker> checkRecipient() {
        if (!recipient.isReachable()) {
            // only a hook can replace the files of a server that does not start
            return isStopped() && method() == Method.HOOK
                    ? Optional.empty()
                    : blocker(Kind.ofUnreadable(recipient), server, ServerClauses.cannotBeProbed(recipient.note()));
        }
        ServerStatus status = recipient.server();
        Optional<HostPort> twin = view.reachable().stream()
                .filter(other ->
                        !other.equals(server) && view.get(other).server().id().equals(status.id()))
                .findFirst();
        if (facts(server).isEmpty()) {
            return cannotBeInspected(server);
        } else if (twin.isPresent()) {
            return blocker(
                    Kind.DUPLICATE_SERVER_ID,
                    server,
                    Prerequisite.UNIQUE_IDENTITY.explain(ServerClauses.duplicateId(twin.get())));
        } else if (!status.replicationBlockers().isEmpty()) {
            return blocker(Candidates.kindOfSettings(status), server, ServerClauses.all(status.replicationBlockers()));
        }
        return isEmpty(server) ? Optional.empty() : checkData();
    }

    private Optional<Blocker> checkData() {
        ServerStatus source = view.get(master).server();
        if (Replicas.isFromOtherCluster(cluster.roles(), recipient.server(), source)) {
            return blocker(Kind.UNRELATED_DATA, server, RebuildText.UNRELATED);
        } else if (roles.of(server).isIncomplete()) {
            return Optional.empty();
        } else if (Replicas.hasChangedIdentity(cluster, server, Map.of(server, recipient.server(), master, source))) {
            return Optional.of(new Blocker(
                    Kind.DATA_CHANGED,
                    server,
                    PreflightText.mustAcceptFirst(server),
                    Advice.acceptData(cluster.alias(), server)));
        }
        return recipient.writable()
                ? Optional.of(new Blocker(
                        Kind.SPLIT_BRAIN, server, PreflightText.writable(server), Advice.makeReadOnly(server)))
                : Optional.empty();
    }

    private Optional<Blocker> checkDependents() {
        ServerStatus source = view.get(master).server();
        boolean isLossless = cluster.policy().isLossless();
        if (areAcksNeeded()
                && (isLossless
                        ? cluster.policy().isStrict()
                        : source.semiSyncTimeoutMillis() > SemiSyncReplicas.ORDINARY_TIMEOUT_MILLIS)) {
            Remedy withoutAcks =
                    isLossless ? Advice.commitAlone(cluster.alias()) : Advice.disableSemiSync(master, source);
            return Optional.of(new Blocker(
                    Kind.SERVER_IN_USE,
                    server,
                    RebuildText.acksAreNeeded(server),
                    Advice.REPAIR_REPLICA.or(withoutAcks)));
        }
        Optional<HostPort> replica = view.reachable().stream()
                .filter(other -> server.equals(view.get(other).source()) && replicas.canPassOn(other))
                .findFirst();
        return replica.map(RebuildText::isSourceOf)
                .or(() -> roles.recipientOf(server).map(RebuildText::isDonorFor))
                .map(text -> Blocker.about(Kind.SERVER_IN_USE, server, text));
    }

    private boolean areAcksNeeded() {
        return SemiSyncReplicas.dependsOnAcksOf(server, cluster, view);
    }

    private Optional<Blocker> checkErrant() {
        boolean hasUnlistedData =
                recipient.isReachable() && recipient.server().executed().isEmpty() && !isEmpty(server);
        boolean isUnknown = ((isStopped() || hasUnlistedData || hasForgottenErrantGtids() || hasReusedGtids())
                        && !roles.of(server).isIncomplete())
                || (roles.of(server).verdict().hasUnknownData() && !isEmpty(server));
        if (options.discardsErrant()) {
            return Optional.empty();
        } else if (isUnknown) {
            return blocker(Kind.ERRANT_TRANSACTIONS, server, RebuildText.errantUnknown(isStopped()));
        } else if (recipient.server().isDelayed()
                && !recipient.server().executed().contains(errant())) {
            return blocker(Kind.ERRANT_TRANSACTIONS, server, RebuildText.ERRANT_IS_DELAYED);
        }
        return errant().isEmpty() || site.hooks().contains(Hook.PRE_REBUILD)
                ? Optional.empty()
                : blocker(Kind.ERRANT_TRANSACTIONS, server, RebuildText.needsSaving(errantText()));
    }

    /** {@code RESET MASTER} erases the GTIDs and the binary logs of errant transactions, but not their rows. */
    private boolean hasForgottenErrantGtids() {
        ServerStatus status = recipient.server();
        return roles.of(server).verdict() instanceof Verdict.Diverged diverged
                && !isEmpty(server)
                && !status.allTransactions()
                        .contains(GtidSet.parse(diverged.gtids()).of(status.id()));
    }

    /** Whether the master once lacked GTIDs of this replica, and has since issued them for other transactions. */
    private boolean hasReusedGtids() {
        return master.equals(recipient.source())
                && recipient.server().sources().stream().anyMatch(ServerStatus.Source::wasAheadOfSource)
                && errant().isEmpty();
    }

    /** A schema that was created without the binary log leaves no errant transaction. */
    private Optional<Blocker> checkSchemas() {
        MissingPrivileges missing =
                facts(server).map(each -> each.schemas().missing()).orElse(MissingPrivileges.NONE);
        if (!missing.isEmpty() && (method() == Method.CLONE || options.automaticAttempt() > 0)) {
            return blocker(Kind.MISSING_PRIVILEGES, server, SchemaText.hiddenSchemas(missing));
        }
        List<String> unconfirmed = uniqueSchemas().stream()
                .filter(name -> !options.discardedSchemas().contains(name))
                .toList();
        if (unconfirmed.isEmpty()) {
            return Optional.empty();
        }
        return facts(master).isEmpty()
                ? cannotBeInspected(master)
                : blocker(Kind.UNIQUE_SCHEMAS, server, SchemaText.onlyOnRecipient(unconfirmed));
    }

    /** The schemas of the recipient that neither the master nor the donor has; sorted. */
    List<String> uniqueSchemas() {
        Set<String> ofMaster = schemas(master);
        Set<String> ofDonor = schemas(donor());
        return isEmpty(server)
                ? List.of()
                : schemas(server).stream()
                        .filter(name -> !ofMaster.contains(name) && !ofDonor.contains(name))
                        .sorted()
                        .toList();
    }

    private Set<String> schemas(HostPort of) {
        return facts(of).map(each -> each.schemas().names()).orElse(Set.of());
    }

    private boolean isStopped() {
        return recipient.state() == ProbeResult.State.REFUSING;
    }

    // ---- the method

    private Method method() {
        if (options.method() != null) {
            return options.method();
        }
        // a server that is down most likely has the plugins of its master
        boolean hasPlugin = facts(recipient.isReachable() ? server : master)
                .filter(CopyFacts::hasClonePlugin)
                .isPresent();
        return hasPlugin || (supportsClone() && !site.hooks().contains(Hook.REBUILD)) ? Method.CLONE : Method.HOOK;
    }

    private boolean supportsClone() {
        return view.get(master).server().flavor().supportsClone();
    }

    private Optional<Blocker> checkMethod() {
        if (method() == Method.HOOK) {
            return site.hooks().contains(Hook.REBUILD)
                    ? Optional.empty()
                    : Optional.of(new Blocker(Kind.MISSING_HOOK, RebuildText.NO_REBUILD_HOOK));
        }
        // a clone restarts with its donor's replication running, and a failover would not know of its ACKs
        return roles.of(server).startsWithAcks()
                ? blocker(Kind.REPLICATION_SETTINGS, server, RebuildText.STARTS_WITH_ACKS)
                : checkClone(server, CopyFacts::missingAsRecipient);
    }

    private Optional<Blocker> checkClone(HostPort party, Function<CopyFacts, MissingPrivileges> privileges) {
        CopyFacts facts = facts(party).orElse(null);
        if (facts == null) {
            return cannotBeInspected(party);
        } else if (!facts.hasClonePlugin()) {
            return blocker(
                    Kind.MISSING_PLUGIN, party, supportsClone() ? RebuildText.LACKS_PLUGIN : RebuildText.CANNOT_CLONE);
        }
        return Optional.of(privileges.apply(facts))
                .filter(missing -> !missing.isEmpty())
                .map(missing ->
                        new Blocker(Kind.MISSING_PRIVILEGES, party, missing.cloneMessage(cluster.alias(), party)));
    }

    // ---- the donor

    /**
     * The master is the last resort. A replica that only lacks a plugin or a privilege comes before it, so that the
     * blocker names the remedy.
     */
    private HostPort donor() {
        if (options.donor() != null) {
            return options.donor();
        }
        Placement placement = cluster.monitoring().orElseThrow().placement();
        return view.reachable().stream()
                .filter(each -> !each.equals(master)
                        && !cluster.isInMaintenance(each, site.millis())
                        && checkFitness(each).isEmpty())
                .min(Comparator.comparing((HostPort each) -> checkDonor(each).isPresent())
                        .thenComparing(each -> !placement.isSameDataCentre(server, each)))
                .orElse(master);
    }

    private Optional<Blocker> checkDonor(HostPort donor) {
        return checkFitness(donor)
                .or(() -> method() == Method.CLONE
                        ? checkClone(donor, CopyFacts::missingAsDonor).or(() -> checkTables(donor))
                        : Optional.empty());
    }

    private Optional<Blocker> checkTables(HostPort donor) {
        return facts(donor)
                .flatMap(each -> SchemaText.whyNotCloneable(each.tables()))
                .map(why -> Blocker.about(Kind.UNCLONEABLE_TABLES, donor, why));
    }

    private Optional<Blocker> checkFitness(HostPort donor) {
        Optional<HostPort> otherRecipient = roles.recipientOf(donor).filter(other -> !other.equals(server));
        if (donor.equals(server)) {
            return blocker(Kind.NO_DONOR, donor, RebuildText.OWN_DONOR);
        } else if (donor.equals(master)
                && options.automaticAttempt() > 0
                && !AutoRebuild.mayCopyMaster(cluster, view, server)) {
            return Optional.of(new Blocker(Kind.NO_DONOR, RebuildText.NO_AUTOMATIC_DONOR));
        } else if (!donor.equals(master) && !replicas.canBeCopied(donor)) {
            return blocker(
                    Kind.NO_DONOR,
                    donor,
                    RebuildText.unfitDonor(replicas.get(donor)
                            .map(each -> ServerClauses.all(each.blockers().stream()
                                    .map(Blocker::message)
                                    .toList()))
                            .orElse(ServerClauses.UNMONITORED)));
        } else if (view.get(donor).server().usesConnections(100)) {
            return blocker(Kind.NO_DONOR, donor, RebuildText.unfitDonor(RebuildText.IS_FULL));
        } else if (otherRecipient.isPresent()) {
            return blocker(Kind.NO_DONOR, donor, RebuildText.isDonorFor(otherRecipient.get()));
        }
        Flavor own = recipient.server().flavor();
        Flavor its = view.get(donor).server().flavor();
        return isStopped() || own.acceptsCopyOf(its, method() == Method.CLONE)
                ? Optional.empty()
                : blocker(Kind.VERSION_MISMATCH, donor, RebuildText.versionMismatch(its.release(), own.release()));
    }

    // ---- facts

    private Optional<CopyFacts> facts(HostPort of) {
        return view.actual(of).isReachable() ? site.facts().apply(of).result() : Optional.empty();
    }

    private boolean isEmpty(HostPort of) {
        return facts(of).filter(CopyFacts::isEmpty).isPresent();
    }

    private Optional<Blocker> cannotBeInspected(HostPort party) {
        return blocker(
                Kind.PROBE_FAILED,
                party,
                ServerClauses.cannotBeProbed(site.facts().apply(party).message()));
    }

    private static Optional<Blocker> blocker(Kind kind, HostPort about, String text) {
        return Optional.of(Blocker.about(kind, about, text));
    }
}
