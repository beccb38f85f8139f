package io.heliograph.fsm;

import io.heliograph.command.AccessToken;
import io.heliograph.command.ClusterSettings;
import io.heliograph.command.Command;
import io.heliograph.command.Command.AbortRebuild;
import io.heliograph.command.Command.AbortReparent;
import io.heliograph.command.Command.Acknowledge;
import io.heliograph.command.Command.AddCluster;
import io.heliograph.command.Command.AdvanceReparent;
import io.heliograph.command.Command.AliasedMaster;
import io.heliograph.command.Command.Attributed;
import io.heliograph.command.Command.BeginGroup;
import io.heliograph.command.Command.BeginRebuild;
import io.heliograph.command.Command.BeginReparent;
import io.heliograph.command.Command.BlankMaster;
import io.heliograph.command.Command.ConfigureCluster;
import io.heliograph.command.Command.CreateToken;
import io.heliograph.command.Command.DeclareCluster;
import io.heliograph.command.Command.DeclareStopped;
import io.heliograph.command.Command.DeleteCluster;
import io.heliograph.command.Command.DeleteEntry;
import io.heliograph.command.Command.KeepMaster;
import io.heliograph.command.Command.Pause;
import io.heliograph.command.Command.PromoteMaster;
import io.heliograph.command.Command.PutEntry;
import io.heliograph.command.Command.RaiseEpoch;
import io.heliograph.command.Command.RaiseLevel;
import io.heliograph.command.Command.RecordLoss;
import io.heliograph.command.Command.RecordNotified;
import io.heliograph.command.Command.Rejoin;
import io.heliograph.command.Command.ReleaseFailovers;
import io.heliograph.command.Command.RemoveCluster;
import io.heliograph.command.Command.RevokeToken;
import io.heliograph.command.Command.SetAlias;
import io.heliograph.command.Command.SetDetectedMaster;
import io.heliograph.command.Command.SetKnown;
import io.heliograph.command.Command.SetMaster;
import io.heliograph.command.Command.SetRoleState;
import io.heliograph.command.Command.SubmitMasters;
import io.heliograph.command.CommandCodec;
import io.heliograph.command.FailoverLimit;
import io.heliograph.command.FailoverPolicy;
import io.heliograph.command.FailoverRestrictions;
import io.heliograph.command.FormatLevel;
import io.heliograph.command.KnownServer;
import io.heliograph.command.Master;
import io.heliograph.command.Monitoring;
import io.heliograph.command.Reparent;
import io.heliograph.command.Reparent.Fact;
import io.heliograph.command.RoleState;
import io.heliograph.command.RoleState.Flag;
import io.heliograph.command.Step;
import io.heliograph.command.UndecodableCommandException;
import io.heliograph.fsm.CommandResult.Done;
import io.heliograph.fsm.CommandResult.Reason;
import io.heliograph.fsm.CommandResult.Refused;
import io.heliograph.kv.Entry;
import io.heliograph.kv.Revision;
import io.heliograph.kv.WriteSet;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Applies committed commands to the {@link ReplicatedState}.
 *
 * <h2>Determinism</h2>
 *
 * The new state depends only on the old state, the command and its index: no clock, no randomness, no I/O, no iteration
 * over unsorted maps.
 *
 * <h2>Threads</h2>
 *
 * Methods are synchronized. Any thread can read the state at the same time.
 *
 * <h2>Failures</h2>
 *
 * A command or snapshot that cannot be decoded throws an exception. The caller must then end the process, because a
 * node that skipped a command would differ from the others permanently.
 */
public final class StateMachine {

    /** See {@link StateListener#configurationChanged}. {@code SET_MASTER} can add a cluster. */
    private static final Set<Command.Type> CONFIGURING = Set.of(
            Command.Type.ADD_CLUSTER,
            Command.Type.DECLARE_CLUSTER,
            Command.Type.SET_MASTER,
            Command.Type.KEEP_MASTER,
            Command.Type.CONFIGURE_CLUSTER,
            Command.Type.SET_ALIAS,
            Command.Type.REMOVE_CLUSTER,
            Command.Type.DELETE_CLUSTER,
            Command.Type.PAUSE,
            Command.Type.REJOIN,
            Command.Type.BEGIN_REBUILD,
            Command.Type.ABORT_REBUILD,
            Command.Type.DECLARE_STOPPED,
            Command.Type.ACKNOWLEDGE);

    private final int highestLevel;
    private final SnapshotCodec snapshots;
    private final StateListener listener;
    private final List<Runnable> changeListeners = new CopyOnWriteArrayList<>();
    /**
     * The write sets of the new masters in the entry that is being applied. Delivery learns of them last, because it
     * looks them up in the history.
     */
    private final List<String> publishedHeads = new ArrayList<>();

    /** The indexes in the revisions of those among them that have replaced another master. */
    private final Set<Long> masterChanges = new TreeSet<>();

    private final StateDigest digest = new StateDigest();
    private volatile ReplicatedState state = new ReplicatedState(ReplicatedState.FIRST_EPOCH, 0);

    /**
     * @param groupName name of the group; snapshots of another one are rejected
     * @param listener receives every change
     */
    public StateMachine(String groupName, StateListener listener) {
        this(groupName, listener, FormatLevel.SUPPORTED.highest());
    }

    /**
     * As {@link #StateMachine(String, StateListener)}.
     *
     * @param highestLevel the highest {@link FormatLevel} that it accepts in a log or snapshot
     */
    public StateMachine(String groupName, StateListener listener, int highestLevel) {
        this.highestLevel = highestLevel;
        this.snapshots = new SnapshotCodec(groupName, highestLevel);
        this.listener = listener;
    }

    /** Calls the listener after each command and each restored snapshot. It must not block. */
    public void onChange(Runnable changeListener) {
        changeListeners.add(changeListener);
    }

    /** Returns the current state. {@link #restore} replaces the object. */
    public ReplicatedState state() {
        return state;
    }

    /**
     * Applies the command at {@code index}.
     *
     * @param index log index, higher than that of the previous command
     * @param bytes command in the format of {@link CommandCodec}
     * @return result in the format of {@link ResultCodec}; for a {@link Command.Batch}, see {@link ResultCodec#split}
     * @throws io.heliograph.command.UndecodableCommandException if the bytes are not a known command
     */
    public synchronized byte[] apply(long index, byte[] bytes) {
        ReplicatedState now = state;
        if (index <= now.lastIndex()) {
            throw new IllegalStateException(
                    "command " + index + " was applied already, the last one is " + now.lastIndex());
        }
        Command decoded = CommandCodec.decode(bytes);
        String by = decoded instanceof Attributed attributed ? attributed.by() : "";
        List<Command> commands = decoded instanceof Command.Batch batch
                ? batch.commands()
                : List.of(decoded instanceof Attributed attributed ? attributed.command() : decoded);
        List<byte[]> results = new ArrayList<>();
        boolean isConfigured = false;
        for (Command command : commands) {
            CommandResult result = decide(now, index, command, by);
            isConfigured |= result instanceof Done done && done.changed() && CONFIGURING.contains(command.type());
            results.add(ResultCodec.encode(result));
        }
        now.applied(index);
        if (!publishedHeads.isEmpty()) {
            listener.changed(List.copyOf(publishedHeads));
            publishedHeads.clear();
        }
        masterChanges.forEach(listener::masterChanged);
        masterChanges.clear();
        if (isConfigured) {
            listener.configurationChanged(index);
        }
        changeListeners.forEach(Runnable::run);
        return decoded instanceof Command.Batch ? ResultCodec.join(results) : results.get(0);
    }

    /**
     * Applies a command to a copy of one cluster and of the pause of all clusters; {@code state} is not changed. Any
     * thread may call it.
     *
     * @param alias the cluster to copy; empty or unknown for none
     * @param command must read only that cluster and the pause of all clusters, like {@link Pause}, {@link Acknowledge}
     *     or {@link AbortReparent}
     */
    public static DryRun dryRun(ReplicatedState state, String alias, Command command) {
        ReplicatedState before = state.excerpt(alias);
        ReplicatedState after = before.excerpt(alias);
        StateMachine scratch = new StateMachine("", new StateListener() {});
        return new DryRun(scratch.decide(after, before.lastIndex() + 1, command, ""), before, after);
    }

    private CommandResult decide(ReplicatedState now, long index, Command command, String by) {
        return switch (command.type()) {
            case BARRIER -> withoutKeys(false);
            case SET_MASTER -> setMaster(now, index, (SetMaster) command, by);
            case ADD_CLUSTER -> addCluster(now, index, (AddCluster) command);
            case DECLARE_CLUSTER -> withoutKeys(now.clusters().declare(((DeclareCluster) command).alias()));
            case CONFIGURE_CLUSTER -> configure(now, index, (ConfigureCluster) command);
            case SET_KNOWN -> setKnown(now, (SetKnown) command);
            case SET_DETECTED_MASTER -> setDetectedMaster(now, index, (SetDetectedMaster) command);
            case KEEP_MASTER -> keepMaster(now, index, (KeepMaster) command);
            case BLANK_MASTER -> blankMaster(now, index, (BlankMaster) command);
            case BEGIN_REPARENT -> beginReparent(now, index, (BeginReparent) command, by);
            case PROMOTE_MASTER -> promoteMaster(now, index, (PromoteMaster) command);
            case ADVANCE_REPARENT -> advanceReparent(now, (AdvanceReparent) command);
            case ABORT_REPARENT -> abortReparent(now, (AbortReparent) command, by);
            case SET_ROLE_STATE -> setRoleState(now, (SetRoleState) command);
            case ACKNOWLEDGE -> acknowledge(now, (Acknowledge) command);
            case BEGIN_REBUILD -> beginRebuild(now, (BeginRebuild) command, by);
            case ABORT_REBUILD -> abortRebuild(now, (AbortRebuild) command, by);
            case REJOIN -> rejoin(now, (Rejoin) command);
            case DECLARE_STOPPED -> declareStopped(now, (DeclareStopped) command);
            case RELEASE_FAILOVERS -> release(now, (ReleaseFailovers) command);
            case RECORD_LOSS -> withoutKeys(now.history().recordLoss((RecordLoss) command));
            case PAUSE -> pause(now, (Pause) command);
            case SUBMIT_MASTERS -> submit(now, index, (SubmitMasters) command);
            case REMOVE_CLUSTER -> remove(
                    now, ((RemoveCluster) command).alias(), cluster -> removeCluster(now, index, cluster));
            case PUT_ENTRY -> putEntry(now, index, (PutEntry) command);
            case DELETE_ENTRY -> deleteEntry(now, index, (DeleteEntry) command);
            case DELETE_CLUSTER -> remove(
                    now, ((DeleteCluster) command).alias(), cluster -> deleteCluster(now, index, cluster));
            case RAISE_EPOCH -> raiseEpoch(now, index, (RaiseEpoch) command);
            case BEGIN_GROUP -> beginGroup(now, index, (BeginGroup) command);
            case SET_ALIAS -> unlessSwitchingOver(
                    now, ((SetAlias) command).from(), cluster -> setAlias(now, index, cluster, (SetAlias) command));
            case CREATE_TOKEN -> createToken(now, ((CreateToken) command).token());
            case REVOKE_TOKEN -> revokeToken(now, (RevokeToken) command);
            case RECORD_NOTIFIED -> {
                now.setNotified(Math.max(now.notified(), ((RecordNotified) command).revision()));
                yield withoutKeys(true);
            }
            case RAISE_LEVEL -> raiseLevel(now, (RaiseLevel) command);
            case ATTRIBUTED, BATCH -> throw new IllegalStateException(command.type() + " is not nested");
        };
    }

    private CommandResult setMaster(ReplicatedState now, long index, SetMaster command, String by) {
        long generation = command.generation();
        Optional<RegisteredCluster> known = now.clusters().get(command.alias());
        boolean isAwaited =
                command.expected() == null && now.clusters().waiting().contains(command.alias());
        if (known.isEmpty() && !command.register() && !isAwaited) {
            return unknownCluster(command.alias());
        }
        if (known.isPresent()) {
            RegisteredCluster cluster = known.get();
            Master actual = cluster.master();
            boolean isSame = actual.address().equals(command.master().address());
            boolean isLate = isSame ? generation < cluster.generation() : generation <= cluster.generation();
            if (generation > 0 && isLate) {
                return new Refused(
                        Reason.OLD_GENERATION,
                        "'" + command.alias() + "' already got a master of generation " + cluster.generation()
                                + "; its master is " + actual.address(),
                        actual.address());
            }
            // a tool may repeat its call, or call after an operator has published the same master
            boolean isDone = generation > 0 && isSame;
            if (!isDone && command.expected() != null && !command.expected().equals(actual.address())) {
                return new Refused(
                        Reason.UNEXPECTED_MASTER,
                        "the master of '" + command.alias() + "' is " + actual.address() + ", not "
                                + command.expected(),
                        actual.address());
            }
            Optional<Refused> switchover = isSame ? Optional.empty() : rejectDuringSwitchover(cluster);
            if (switchover.isPresent()) {
                return switchover.get();
            }
            if (cluster.roles().has(command.master().address(), Flag.INCOMPLETE)) {
                return outOfService(cluster, command.master().address());
            }
            // publishing an inherited master confirms it, which needs a revision above that of every store
            boolean confirms = now.desired().inherited(cluster.head()).isPresent()
                    && (generation == 0 || generation > cluster.generation());
            if (isSame && !now.isBlank(cluster) && !confirms) {
                now.clusters().put(cluster.withGeneration(Math.max(generation, cluster.generation())));
                return unchanged(now, cluster);
            }
        }

        return publishNewMaster(now, index, command, known, continued(known, command), MasterChange.Kind.PUBLISHED, by);
    }

    /**
     * The highest stored revision wins, so that the result does not depend on the order in which the stores are read.
     */
    private CommandResult keepMaster(ReplicatedState now, long index, KeepMaster command) {
        SetMaster set = command.command();
        String head = set.prefix() + "/" + set.alias();
        Revision stored = command.stored();
        RegisteredCluster cluster = now.clusters().get(set.alias()).orElse(null);
        if (stored.epoch() >= now.epoch()
                || !now.desired().isOutdatedBy(head, stored)
                || (cluster != null
                        && (!cluster.head().equals(head)
                                || rejectDuringSwitchover(cluster).isPresent()))) {
            return withoutKeys(false);
        }
        if (cluster != null
                && cluster.master().address().equals(set.master().address())
                && cluster.revision().isNewerThan(stored)) {
            // this group has refreshed or blanked that master since
            now.desired().inherited.put(head, stored);
            listener.changed(List.of(head));
            return withoutKeys(true);
        }
        // before the group has its epoch, a new revision could be mistaken for one of an earlier group
        boolean keepsRevision =
                now.isRestored() || (cluster != null && cluster.master().equals(set.master()) && !now.isBlank(cluster));
        Optional<RegisteredCluster> known = Optional.ofNullable(cluster);
        return publishNewMaster(
                now,
                keepsRevision ? stored : Revision.of(now.epoch(), index),
                stored,
                set,
                known,
                continued(known, set),
                MasterChange.Kind.PUBLISHED,
                "");
    }

    /**
     * Publishing another master ends a reparent. Refilling the blank keys of the same master must not end the
     * repointing of the others.
     */
    private static @Nullable Reparent continued(Optional<RegisteredCluster> known, SetMaster command) {
        return known.filter(cluster ->
                        cluster.master().address().equals(command.master().address()))
                .map(RegisteredCluster::reparentOrNull)
                .orElse(null);
    }

    /** The result of a command that writes no keys. */
    private static Done withoutKeys(boolean changed) {
        return new Done(Revision.NONE, changed, List.of());
    }

    private static Done unchanged(ReplicatedState now, RegisteredCluster cluster) {
        return new Done(
                cluster.revision(),
                false,
                now.desired().get(cluster.head()).map(WriteSet::entries).orElse(List.of()));
    }

    private CommandResult addCluster(ReplicatedState now, long index, AddCluster command) {
        SetMaster set = command.command();
        Optional<RegisteredCluster> known = now.clusters().get(set.alias());
        if (known.isPresent()) {
            return unchanged(now, known.get());
        }
        Done published = publishNewMaster(now, index, set, known, null, MasterChange.Kind.PUBLISHED, "");
        ClusterSettings settings = command.settings();
        if (settings != null) {
            now.clusters().put(configured(now.clusters().get(set.alias()).orElseThrow(), settings));
        }
        return published;
    }

    private CommandResult configure(ReplicatedState now, long index, ConfigureCluster command) {
        RegisteredCluster cluster = now.clusters().get(command.alias()).orElse(null);
        if (cluster == null) {
            return unknownCluster(command.alias());
        }
        ClusterSettings current = cluster.settings().orElse(null);
        ClusterSettings next = command.next();
        if (Objects.equals(current, next)) {
            return new Done(cluster.revision(), false, List.of());
        }
        if (!Objects.equals(current, command.expected())
                || !cluster.master().address().equals(command.master())) {
            return concurrentChange(command.alias());
        }
        Optional<Refused> switchover = rejectDuringSwitchover(cluster);
        if (switchover.isPresent()) {
            return switchover.get();
        }
        for (HostPort server : cluster.roles().rebuilding()) {
            if (next == null || !next.servers().contains(server)) {
                return outOfService(cluster, server);
            }
        }
        RegisteredCluster configured = next == null ? cluster.withMonitoring(null) : configured(cluster, next);
        now.clusters().put(configured);
        // without monitoring, nothing else would refill blank keys
        return next == null && now.isBlank(configured)
                ? restore(now, index, configured)
                : new Done(cluster.revision(), true, List.of());
    }

    private static RegisteredCluster configured(RegisteredCluster cluster, ClusterSettings settings) {
        return cluster.withMonitoring(monitoring(cluster, settings))
                .withPolicy(settings.policy())
                .withRoles(roles(cluster, settings));
    }

    /** Applies the settings, and keeps the eligibility and identity of the servers that stay. */
    private static Monitoring monitoring(RegisteredCluster cluster, ClusterSettings settings) {
        Optional<Monitoring> before = cluster.monitoring().filter(each -> each.kind() == settings.kind());
        List<HostPort> servers = settings.servers();

        return new Monitoring(
                settings.kind(),
                servers,
                settings.placement(),
                before.stream()
                        .flatMap(each -> each.lastReplicas().stream())
                        .filter(servers::contains)
                        .toList(),
                before.stream()
                        .flatMap(each -> each.known().stream())
                        .filter(each -> servers.contains(each.server()))
                        .toList(),
                cluster.roles());
    }

    /** When lossless automatic failover is turned on, any of its replicas may already send ACKs. */
    private static RoleState roles(RegisteredCluster cluster, ClusterSettings next) {
        RoleState roles = cluster.roles().retaining(next.servers());
        FailoverPolicy policy = next.policy();
        if (policy.isLossless() != cluster.policy().isLossless()) {
            roles = roles.set(cluster.master().address(), !policy.isLossless(), RoleState.Flag.SEMI_SYNC_LEFT_ON);
        }
        if (policy.semiSync().requiredAcks() != cluster.policy().semiSync().requiredAcks()) {
            return roles.withUnverifiedMembers(semiSyncReplicas(policy, cluster));
        }
        return roles;
    }

    private static List<HostPort> semiSyncReplicas(FailoverPolicy policy, RegisteredCluster cluster) {
        return policy.semiSync().servers().stream()
                .filter(server -> !server.equals(cluster.master().address()))
                .toList();
    }

    private static Refused concurrentChange(String alias) {
        return new Refused(
                Reason.CONCURRENT_CHANGE,
                "the cluster '" + alias + "' changed while this request was being checked; see heliograph cluster show "
                        + alias + ", then try again",
                null);
    }

    /** Refills the blank keys of a cluster with its last master. */
    private Done restore(ReplicatedState now, long index, RegisteredCluster cluster) {
        List<String> heads = new ArrayList<>();
        WriteSet set = publish(now, cluster.withRevision(Revision.of(now.epoch(), index)), 0, heads);
        listener.changed(heads);
        return new Done(set.revision(), true, set.entries());
    }

    /**
     * Returns the cluster if a decision based on {@code revision} is still valid, and no reparent is demoting its
     * master.
     */
    private static Optional<RegisteredCluster> stillCurrent(ReplicatedState now, String alias, long revision) {
        return now.clusters()
                .get(alias)
                .filter(cluster -> cluster.monitoring().isPresent()
                        && !cluster.isDemoting()
                        && cluster.revision().value() == revision);
    }

    private static CommandResult setKnown(ReplicatedState now, SetKnown command) {
        Optional<RegisteredCluster> known = stillCurrent(now, command.alias(), command.revision());
        known.ifPresent(cluster -> {
            Monitoring monitoring = cluster.monitoring().orElseThrow();
            List<HostPort> eligible = command.known().stream()
                    .map(KnownServer::server)
                    .filter(server -> !server.equals(cluster.master().address()))
                    .toList();
            now.clusters().put(cluster.withMonitoring(monitoring.withKnown(eligible, command.known())));
        });
        return withoutKeys(known.isPresent());
    }

    private CommandResult setDetectedMaster(ReplicatedState now, long index, SetDetectedMaster command) {
        SetMaster set = command.command();
        Optional<RegisteredCluster> known = stillCurrent(now, set.alias(), command.revision());
        if (known.isEmpty() || known.get().roles().has(set.master().address(), Flag.INCOMPLETE)) {
            return withoutKeys(false);
        }

        Done published =
                publishNewMaster(now, index, set, known, continued(known, set), MasterChange.Kind.DETECTED, "");
        RegisteredCluster next = now.clusters().get(set.alias()).orElseThrow();
        now.clusters().put(next.withMonitoring(next.monitoring().orElseThrow().withoutLastReplicas()));
        return published;
    }

    private CommandResult blankMaster(ReplicatedState now, long index, BlankMaster command) {
        return now.clusters()
                .get(command.alias())
                .filter(cluster -> cluster.monitoring().isPresent()
                        && cluster.revision().value() == command.revision()
                        && rejectDuringSwitchover(cluster).isEmpty())
                .map(cluster -> blank(now, index, cluster, command.decidedAt()))
                .orElse(withoutKeys(false));
    }

    private Done blank(ReplicatedState now, long index, RegisteredCluster known, long decidedAt) {
        RegisteredCluster cluster = known.withRevision(Revision.of(now.epoch(), index));
        WriteSet set = writeSet(cluster, decidedAt).blank();
        now.clusters().put(cluster);
        listener.changed(now.desired().put(set));
        return new Done(set.revision(), true, set.entries());
    }

    private CommandResult beginReparent(ReplicatedState now, long index, BeginReparent command, String by) {
        Optional<RegisteredCluster> known = now.clusters()
                .get(command.alias())
                .filter(cluster ->
                        cluster.monitoring().isPresent() && cluster.revision().value() == command.revision());
        if (known.isEmpty()) {
            return concurrentChange(command.alias());
        }
        // a blocked failover may be started again, but a switchover must end first
        Optional<Refused> switchover = rejectDuringSwitchover(known.get());
        if (switchover.isPresent()) {
            return switchover.get();
        }
        Reparent reparent = command.reparent();
        boolean isAllowed =
                switch (reparent.kind()) {
                    case SWITCHOVER, FORCED_SWITCHOVER -> !known.get().isDemoting();
                    case MANUAL_FAILOVER, FORCED_FAILOVER -> true;
                    case AUTOMATIC_FAILOVER -> known.get().policy().isAutomatic()
                            && (!known.get().isDemoting()
                                    || (command.limit() != null
                                            && reparentOf(known.get()).has(Fact.REPROMOTION)))
                            && now.pausedUntil(known.get()) <= command.decidedAt()
                            && !isRestricted(known.get(), reparent, false, command.decidedAt());
                };
        // a hook acts on the old master's address, which a caller who may only publish can have chosen
        boolean isOfMonitoredMaster = known.get().servers().contains(reparent.from());
        FailoverLimit limit = command.limit();
        if (!isAllowed
                || !isOfMonitoredMaster
                || (limit != null && now.recentFailovers().holds(known.get(), limit, command.decidedAt()))) {
            return concurrentChange(command.alias());
        }
        Reparent started = reparent.with(List.of(new Step(command.decidedAt(), Step.Type.STARTED, reparent.reason())));
        RegisteredCluster cluster = begin(
                known.get(),
                limit == null ? started : count(now, known.get(), started, limit, command.decidedAt()),
                index,
                by);
        now.clusters().put(cluster);
        return reparent.isFailover() && !reparentOf(cluster).needsHook()
                ? blank(now, index, cluster, command.decidedAt())
                : new Done(Revision.of(now.epoch(), index), true, List.of());
    }

    /**
     * Counts a failover towards the limit. Returns a lossless one without its fence hook, if that would exceed the
     * limit.
     */
    private static Reparent count(
            ReplicatedState now, RegisteredCluster cluster, Reparent failover, FailoverLimit limit, long time) {
        RecentFailovers recent = now.recentFailovers();
        if (cluster.policy().isAsynchronous()) {
            now.setRecentFailovers(recent.withLossy(cluster.alias(), limit, time));
        } else if (failover.has(Fact.NEEDS_FENCE) && recent.allowsOptionalFence(limit, time)) {
            now.setRecentFailovers(recent.withLossless(limit, time));
        } else if (failover.has(Fact.NEEDS_FENCE)) {
            return failover.with(Fact.SKIPS_FENCE)
                    .with(
                            List.of(
                                    new Step(
                                            time,
                                            Step.Type.HOOK,
                                            "fence skipped: the group's failover limit is reached, and semi-sync fences the old master")));
        }
        return failover;
    }

    private static CommandResult release(ReplicatedState now, ReleaseFailovers command) {
        now.setRecentFailovers(now.recentFailovers().withReleased(command.aliases(), command.decidedAt()));
        return withoutKeys(!command.aliases().isEmpty());
    }

    /**
     * The new version of the roles voids every decision of the reconciler that is not committed yet, such as to let the
     * master commit alone.
     */
    private static RegisteredCluster begin(RegisteredCluster cluster, Reparent reparent, long index, String by) {
        // the semi-sync set can have changed since the proposer read it
        Reparent current = cluster.policy().isLossless() ? reparent.with(cluster.semiSync()) : reparent;
        Reparent begun = current.begun(index, by, cluster.reparentOrNull(), cluster.unfinishedMasters());
        boolean awaitsHook =
                begun.kind() == Reparent.Kind.AUTOMATIC_FAILOVER && begun.needsHook() && !cluster.isChangingMaster();
        return awaitsHook
                ? cluster.withRoles(cluster.roles()).withReparent(begun) // only increments the version
                : withThreadsToRestart(cluster, begun).withReparent(begun.with(Fact.UNDER_WAY));
    }

    /** Records the replication threads that a reparent is about to stop. */
    private static RegisteredCluster withThreadsToRestart(RegisteredCluster cluster, Reparent reparent) {
        RoleState roles = cluster.roles();
        for (HostPort server : reparent.baseline().runningReceivers()) {
            roles = roles.with(server, Flag.START_RECEIVER);
        }
        for (HostPort server : reparent.baseline().runningAppliers()) {
            roles = roles.with(server, Flag.START_APPLIER);
        }
        return cluster.withRoles(roles.retaining(cluster.servers()));
    }

    private CommandResult promoteMaster(ReplicatedState now, long index, PromoteMaster command) {
        SetMaster set = command.command();
        RegisteredCluster cluster = running(now, set.alias())
                .filter(each -> each.isDemoting() && reparentOf(each).id() == command.reparent())
                .filter(each -> each.roles().version() == command.roles().version())
                .orElse(null);
        if (cluster == null) {
            return withoutKeys(false);
        }
        Reparent next = reparentOf(cluster)
                .promoting(set.master().address(), set.reason())
                .with(command.steps());
        if (next.to().equals(cluster.master().address()) && !now.isBlank(cluster)) {
            now.clusters().put(cluster.withReparent(next).withRoles(command.roles()));
            return new Done(cluster.revision(), true, List.of());
        }
        if (next.kind() == Reparent.Kind.AUTOMATIC_FAILOVER && !next.to().equals(next.from())) {
            if (isRestricted(cluster, next, command.hasOldMasterReturned(), set.decidedAt())) {
                return concurrentChange(set.alias());
            }
            cluster = startCooldown(
                    cluster, set.decidedAt(), cluster.policy().timing().cooldownMillis());
        }
        Step published = new Step(set.decidedAt(), Step.Type.PUBLISHED, next.to() + " is published as the master");
        Done done = publishNewMaster(
                now,
                index,
                set,
                Optional.of(cluster),
                next.with(List.of(published)),
                next.isFailover() ? MasterChange.Kind.FAILOVER : MasterChange.Kind.SWITCHOVER,
                next.by());
        // keep the identities: the old master can return after weeks, or another server at its address
        Monitoring monitoring = cluster.monitoring().orElseThrow();
        List<HostPort> replaced = Stream.concat(Stream.of(next.from()), command.roles().all(Flag.REPLACED).stream())
                .toList();
        List<KnownServer> kept = monitoring.known().stream()
                .filter(each ->
                        replaced.contains(each.server()) || each.server().equals(next.to()))
                .toList();
        now.clusters()
                .put(now.clusters()
                        .get(set.alias())
                        .orElseThrow()
                        .withMonitoring(
                                next.to().equals(next.from())
                                        ? monitoring
                                        : monitoring.withKnown(List.of(next.from()), kept))
                        .withRoles(command.roles()));
        return done;
    }

    /**
     * Whether the cluster's state forbids an automatic failover. Nothing forbids making the same master writable again.
     *
     * @param hasOldMasterReturned see {@link PromoteMaster}
     */
    private static boolean isRestricted(
            RegisteredCluster cluster, Reparent reparent, boolean hasOldMasterReturned, long time) {
        boolean isUnprotected =
                (cluster.policy().isLossless() || reparent.semiSync().requiredAcks() > 0)
                        && !cluster.roles().isProtected();
        return !reparent.to().equals(reparent.from())
                && (cluster.isInMaintenance(reparent.from(), time)
                        || cluster.isInMaintenance(reparent.to(), time)
                        || (!hasOldMasterReturned
                                && (isUnprotected || cluster.restrictions().cooldownUntil() > time)));
    }

    private static RegisteredCluster startCooldown(RegisteredCluster cluster, long time, long millis) {
        // a cooldown that ends at once would still block a leader whose clock is behind
        return cluster.withRestrictions(cluster.restrictions().withCooldownUntil(millis == 0 ? 0 : time + millis));
    }

    private static CommandResult advanceReparent(ReplicatedState now, AdvanceReparent command) {
        Optional<RegisteredCluster> known = running(now, command.alias())
                .filter(cluster -> reparentOf(cluster).id() == command.reparent());
        known.ifPresent(cluster -> {
            Reparent current = reparentOf(cluster).with(command.progress());
            boolean isNext = current.phase() == Reparent.Phase.PROMOTING
                    ? command.phase() == Reparent.Phase.REPOINTING
                    : current.phase() == Reparent.Phase.REPOINTING && command.phase() == Reparent.Phase.DONE;
            boolean getsUnderWay =
                    current.has(Fact.UNDER_WAY) && !reparentOf(cluster).has(Fact.UNDER_WAY);
            record(
                    now,
                    getsUnderWay ? withThreadsToRestart(cluster, current) : cluster,
                    (isNext ? current.in(command.phase()) : current).with(command.steps()));
        });
        return withoutKeys(known.isPresent());
    }

    private static CommandResult abortReparent(ReplicatedState now, AbortReparent command, String by) {
        RegisteredCluster cluster = running(now, command.alias()).orElse(null);
        if (cluster == null) {
            return now.clusters().get(command.alias()).isEmpty() ? unknownCluster(command.alias()) : withoutKeys(false);
        }
        Reparent current = reparentOf(cluster);
        if (command.expected() != null
                && !command.expected().equals(new AbortReparent.Expected(current.id(), current.phase()))) {
            return new Refused(
                    Reason.CONCURRENT_CHANGE,
                    "nothing was aborted: the switchover or failover of '" + command.alias()
                            + "' has advanced since the dry run, or another one has begun",
                    null);
        }
        String reason = "aborted by " + callerOrOperator(by);
        Reparent aborted = current.with(List.of(new Step(command.decidedAt(), Step.Type.ABORTED, reason)));
        if (cluster.isDemoting()) {
            aborted = aborted.promoting(aborted.from(), reason);
        }
        boolean rollsBack = cluster.isDemoting() && !aborted.isFailover();
        boolean wouldRestart =
                cluster.policy().isAutomatic() && !rollsBack && aborted.phase() == Reparent.Phase.PROMOTING;
        // a short cooldown would start the aborted failover again while the operator repairs the cluster
        long cooldown =
                Math.max(cluster.policy().timing().cooldownMillis(), FailoverPolicy.Timing.DEFAULT.cooldownMillis());
        RegisteredCluster next = cluster.withRoles(
                rollsBack
                        ? cluster.roles().with(aborted.from(), Flag.ENABLE_EVENTS)
                        : cluster.roles().withoutRepointing());
        record(
                now,
                wouldRestart ? startCooldown(next, command.decidedAt(), cooldown) : next,
                rollsBack ? aborted : aborted.in(Reparent.Phase.DONE));
        return withoutKeys(true);
    }

    private static void record(ReplicatedState now, RegisteredCluster cluster, Reparent reparent) {
        now.clusters().put(cluster.withReparent(reparent));
        now.history().update(cluster.alias(), reparent);
    }

    private static Optional<RegisteredCluster> running(ReplicatedState now, String alias) {
        return now.clusters().get(alias).filter(RegisteredCluster::isReparenting);
    }

    private static Reparent reparentOf(RegisteredCluster cluster) {
        return Objects.requireNonNull(cluster.reparentOrNull());
    }

    private static CommandResult setRoleState(ReplicatedState now, SetRoleState command) {
        Optional<RegisteredCluster> known = now.clusters()
                .get(command.alias())
                .filter(cluster -> cluster.monitoring().isPresent()
                        && cluster.revision().value() == command.revision()
                        && cluster.roles().version() == command.state().version());
        known.ifPresent(
                cluster -> now.clusters().put(withoutErasedIdentities(cluster).withRoles(command.state())));
        return withoutKeys(known.isPresent());
    }

    private static RegisteredCluster withoutErasedIdentities(RegisteredCluster cluster) {
        Monitoring monitoring = cluster.monitoring().orElseThrow();
        List<HostPort> erased = cluster.roles().restartingWithCopy();
        return cluster.withMonitoring(monitoring.withKnown(
                monitoring.lastReplicas().stream()
                        .filter(server -> !erased.contains(server))
                        .toList(),
                monitoring.known().stream()
                        .filter(each -> !erased.contains(each.server()))
                        .toList()));
    }

    private static CommandResult beginRebuild(ReplicatedState now, BeginRebuild command, String by) {
        RegisteredCluster cluster = now.clusters().get(command.alias()).orElse(null);
        if (cluster == null || cluster.monitoring().isEmpty()) {
            return unknownCluster(command.alias());
        }
        HostPort server = command.server();
        HostPort donor = command.plan().donor();
        RoleState roles = cluster.roles();
        if (roles.runningRebuild(server).isPresent()) {
            return outOfService(cluster, server);
        }
        boolean isCurrent = cluster.master().address().equals(command.master())
                && !cluster.isChangingMaster()
                && cluster.servers().containsAll(List.of(server, donor));
        boolean isBusy = roles.isOutOfService(donor)
                || roles.recipientOf(donor).isPresent()
                || roles.recipientOf(server).isPresent();
        if (!isCurrent || isBusy || server.equals(command.master()) || server.equals(donor)) {
            return concurrentChange(command.alias());
        }
        Step started = new Step(command.decidedAt(), Step.Type.STARTED, "rebuild started by " + callerOrOperator(by));
        return update(
                now,
                command.alias(),
                unused -> cluster.withRoles(roles.withNewRebuild(server, command.plan(), started)));
    }

    private static CommandResult abortRebuild(ReplicatedState now, AbortRebuild command, String by) {
        Step aborted = new Step(command.decidedAt(), Step.Type.ABORTED, "aborted by " + callerOrOperator(by));
        return update(
                now,
                command.alias(),
                cluster -> cluster.roles().runningRebuild(command.server()).isEmpty()
                        ? cluster
                        : cluster.withRoles(cluster.roles().withEndedRebuild(command.server(), aborted)));
    }

    private static String callerOrOperator(String by) {
        return by.isEmpty() ? "the operator" : by;
    }

    private static Refused outOfService(RegisteredCluster cluster, HostPort server) {
        String arguments = cluster.alias() + " --server " + server;
        String cause;
        if (cluster.roles().runningRebuild(server).isPresent()) {
            cause = " is being rebuilt; wait for that, or run heliograph abort " + arguments;
        } else if (cluster.roles().has(server, Flag.STOP_CLONE)) {
            cause =
                    " is incomplete, and a clone may still be erasing it; the leader stops that as soon as it reaches the server";
        } else {
            cause =
                    " is incomplete, because its rebuild did not finish; rebuild it or, if you have checked its data, run heliograph acknowledge "
                            + arguments;
        }
        return new Refused(Reason.OUT_OF_SERVICE, server + cause, null);
    }

    private static CommandResult rejoin(ReplicatedState now, Rejoin command) {
        HostPort server = command.server();
        boolean isOutdated = now.clusters()
                .get(command.alias())
                .filter(cluster -> cluster.isDemoting()
                        || !cluster.master().address().equals(command.master())
                        || server.equals(command.master())
                        || cluster.roles().isOutOfService(server)
                        || cluster.monitoring()
                                .filter(each -> !each.servers().contains(server))
                                .isPresent())
                .isPresent();
        return isOutdated
                ? concurrentChange(command.alias())
                : update(
                        now,
                        command.alias(),
                        cluster -> cluster.withRoles(cluster.roles()
                                .without(server, Flag.ERRANT)
                                .with(server, Flag.REJOIN, Flag.START_RECEIVER, Flag.START_APPLIER)));
    }

    private static CommandResult declareStopped(ReplicatedState now, DeclareStopped command) {
        return update(
                now,
                command.alias(),
                cluster -> cluster.roles().has(command.server(), Flag.MEMBER)
                                && !cluster.roles().has(command.server(), Flag.DECLARED_STOPPED)
                        ? cluster.withRoles(cluster.roles().with(command.server(), Flag.DECLARED_STOPPED))
                        : cluster);
    }

    private static CommandResult acknowledge(ReplicatedState now, Acknowledge command) {
        HostPort server = command.server();
        RegisteredCluster known = now.clusters().get(command.alias()).orElse(null);
        if (known != null
                && server != null
                && (known.roles().runningRebuild(server).isPresent()
                        || known.roles().has(server, Flag.STOP_CLONE))) {
            return outOfService(known, server);
        }
        return update(now, command.alias(), cluster -> {
            if (server == null) {
                return cluster.withRestrictions(cluster.restrictions().withCooldownUntil(0));
            }
            Monitoring monitoring = cluster.monitoring().orElseThrow();
            List<KnownServer> others = monitoring.known().stream()
                    .filter(each -> !each.server().equals(server))
                    .toList();
            RegisteredCluster accepted =
                    cluster.withMonitoring(monitoring.withKnown(monitoring.lastReplicas(), others));
            RoleState roles = cluster.roles()
                    .without(server, Flag.MAY_HAVE_DIVERGED, Flag.INCOMPLETE)
                    .withAmbiguousGtids(server, "")
                    .withErrantGtids(server, "")
                    .withMissingSchemas(
                            server, cluster.roles().of(server).missingSchemas().accepted());
            return roles.equals(cluster.roles()) ? accepted : accepted.withRoles(roles);
        });
    }

    private static CommandResult pause(ReplicatedState now, Pause command) {
        if (command.alias().isEmpty()) {
            if (command.until() <= command.decidedAt()) {
                now.setPausedUntil(0);
            } else if (!now.isPausedByRestore()) { // a pause confirms no master
                now.setPausedUntil(command.until());
            }
            now.clusters().monitored().stream()
                    .filter(cluster -> isStoppedBy(command, cluster))
                    .toList()
                    .forEach(cluster -> now.clusters().put(stopped(cluster, command)));
            return withoutKeys(true);
        }
        FailoverRestrictions.Pause pause =
                new FailoverRestrictions.Pause(command.server(), command.until(), command.reason());
        return update(
                now, command.alias(), cluster -> (isStoppedBy(command, cluster) ? stopped(cluster, command) : cluster)
                        .withRestrictions(cluster.restrictions().with(pause, command.decidedAt())));
    }

    private static boolean isStoppedBy(Pause pause, RegisteredCluster cluster) {
        return pause.server() == null
                && pause.until() > pause.decidedAt()
                && cluster.isDemoting()
                && !reparentOf(cluster).has(Fact.UNDER_WAY);
    }

    /** Starts no cooldown: if the master is still dead after the pause, a new failover begins. */
    private static RegisteredCluster stopped(RegisteredCluster cluster, Pause pause) {
        String reason = "stopped by a pause, before it had changed anything";
        Reparent failover = reparentOf(cluster).with(List.of(new Step(pause.decidedAt(), Step.Type.ABORTED, reason)));
        return cluster.withReparent(failover.promoting(failover.from(), reason).in(Reparent.Phase.DONE));
    }

    /** Changes a monitored cluster without publishing anything. */
    private static CommandResult update(ReplicatedState now, String alias, UnaryOperator<RegisteredCluster> change) {
        Optional<RegisteredCluster> known =
                now.clusters().get(alias).filter(cluster -> cluster.monitoring().isPresent());
        if (known.isEmpty()) {
            return unknownCluster(alias);
        }
        RegisteredCluster next = change.apply(known.get());
        now.clusters().put(next);
        return new Done(next.revision(), !next.equals(known.get()), List.of());
    }

    /**
     * Rejects a change during the demotion of a switchover, which would leave the old master read-only. That phase
     * lasts seconds.
     */
    private static Optional<Refused> rejectDuringSwitchover(RegisteredCluster cluster) {
        return Optional.ofNullable(cluster.reparentOrNull())
                .filter(reparent -> cluster.isDemoting() && !reparent.isFailover())
                .map(reparent -> new Refused(
                        Reason.UNEXPECTED_MASTER,
                        "a switchover of '" + cluster.alias() + "' is running, from " + reparent.from() + " to "
                                + reparent.to() + "; try again in a few seconds",
                        reparent.from()));
    }

    private Done publishNewMaster(
            ReplicatedState now,
            long index,
            SetMaster command,
            Optional<RegisteredCluster> known,
            @Nullable Reparent reparent,
            MasterChange.Kind kind,
            String by) {
        return publishNewMaster(now, Revision.of(now.epoch(), index), null, command, known, reparent, kind, by);
    }

    /** @param inherited see {@link DesiredState#inherited(String)}; null for a master that this group has decided on */
    private Done publishNewMaster(
            ReplicatedState now,
            Revision revision,
            @Nullable Revision inherited,
            SetMaster command,
            Optional<RegisteredCluster> known,
            @Nullable Reparent reparent,
            MasterChange.Kind kind,
            String by) {
        // false if the same master is published after its keys were blank
        boolean isChange = known.filter(
                        old -> !old.master().address().equals(command.master().address()))
                .isPresent();
        RegisteredCluster next = new RegisteredCluster(
                command.alias(),
                known.map(RegisteredCluster::name).orElse(command.master().address()),
                command.prefix(),
                command.master(),
                revision,
                Math.max(
                        command.generation(),
                        known.map(RegisteredCluster::generation).orElse(0L)),
                // no server is eligible until the nodes have seen it replicate from the new master
                known.flatMap(RegisteredCluster::monitoring)
                        .map(monitoring -> isChange ? monitoring.withoutLastReplicas() : monitoring)
                        .orElse(null),
                known.map(RegisteredCluster::policy).orElse(FailoverPolicy.NONE),
                reparent,
                known.map(RegisteredCluster::restrictions).orElse(FailoverRestrictions.NONE));
        if (isChange) {
            // a reparent replaces this by the state that its leader has computed
            next = next.withRoles(next.roles()
                    .withoutRepointing()
                    .withMaster(
                            known.orElseThrow().master().address(),
                            command.master().address()));
        }
        List<String> heads = new ArrayList<>();
        WriteSet set = publish(now, next, command.decidedAt(), heads);
        now.desired().inherited.compute(next.head(), (head, before) -> inherited);
        if (isChange) {
            now.history()
                    .add(new MasterChange(
                            command.alias(),
                            kind,
                            known.orElseThrow().master().address(),
                            command.master().address(),
                            command.reason(),
                            revision,
                            command.decidedAt(),
                            by,
                            reparent == null ? List.of() : reparent.timeline(),
                            null));
        }
        publishedHeads.addAll(heads);
        if (isChange) {
            masterChanges.add(revision.index());
        }
        return new Done(revision, true, set.entries());
    }

    private Done submit(ReplicatedState now, long index, SubmitMasters command) {
        Revision revision = Revision.of(now.epoch(), index);
        List<String> heads = new ArrayList<>();
        List<Entry> entries = new ArrayList<>();
        for (AliasedMaster each : command.masters()) {
            Optional<RegisteredCluster> known = now.clusters().get(each.alias());
            if (known.isPresent()) {
                RegisteredCluster cluster = known.get();
                boolean same = cluster.master().address().equals(each.master().address());
                Master master = same ? each.master() : cluster.master();
                RegisteredCluster next = cluster.published(cluster.alias(), command.prefix(), master, revision);
                WriteSet set = writeSet(next, command.decidedAt());
                publish(now, next, now.isBlank(cluster) ? set.blank() : set, heads);
                entries.addAll(set.entries());
            }
        }
        if (!heads.isEmpty()) {
            listener.changed(heads);
        }
        return new Done(heads.isEmpty() ? Revision.NONE : revision, !heads.isEmpty(), entries);
    }

    private static WriteSet publish(
            ReplicatedState now, RegisteredCluster cluster, long decidedAt, List<String> changed) {
        return publish(now, cluster, writeSet(cluster, decidedAt), changed);
    }

    /**
     * @param changed receives the heads that changed
     */
    private static WriteSet publish(
            ReplicatedState now, RegisteredCluster cluster, WriteSet set, List<String> changed) {
        changed.addAll(now.desired().put(set));
        now.clusters().put(cluster);
        return set;
    }

    private static WriteSet writeSet(RegisteredCluster cluster, long decidedAt) {
        return new WriteSet(
                cluster.revision(),
                decidedAt,
                WriteSet.Action.SET,
                cluster.master().entries(cluster.prefix(), cluster.alias()));
    }

    /** Removes a cluster that waits for its first master, or else applies {@code removal} to the registered one. */
    private static CommandResult remove(
            ReplicatedState now, String alias, Function<RegisteredCluster, CommandResult> removal) {
        if (!now.clusters().waiting().contains(alias)) {
            return unlessSwitchingOver(
                    now,
                    alias,
                    cluster -> cluster.roles().rebuilding().isEmpty()
                            ? removal.apply(cluster)
                            : outOfService(cluster, cluster.roles().rebuilding().get(0)));
        }
        now.clusters().remove(alias);
        return withoutKeys(true);
    }

    /** Applies a change to a registered cluster, unless {@link #rejectDuringSwitchover} rejects it. */
    private static CommandResult unlessSwitchingOver(
            ReplicatedState now, String alias, Function<RegisteredCluster, CommandResult> change) {
        RegisteredCluster cluster = now.clusters().get(alias).orElse(null);
        if (cluster == null) {
            return unknownCluster(alias);
        }
        Optional<Refused> switchover = rejectDuringSwitchover(cluster);
        return switchover.isPresent() ? switchover.get() : change.apply(cluster);
    }

    private CommandResult setAlias(ReplicatedState now, long index, RegisteredCluster cluster, SetAlias command) {
        if (command.to().equals(command.from())) {
            return new Done(cluster.revision(), false, List.of());
        }
        // the leader's jobs belong to the alias
        Optional<HostPort> recipient = cluster.roles().rebuilding().stream().findFirst();
        if (recipient.isPresent()) {
            return outOfService(cluster, recipient.get());
        }
        if (now.clusters().get(command.to()).isPresent()) {
            return new Refused(Reason.KEY_IN_USE, "the alias '" + command.to() + "' is that of another cluster", null);
        }
        Revision revision = Revision.of(now.epoch(), index);
        List<String> heads = new ArrayList<>();
        if (now.isBlank(cluster)) {
            // the keys of the old alias stay as they are from now on
            publish(now, cluster.withRevision(revision), command.decidedAt(), heads);
        }
        now.clusters().remove(command.from());
        WriteSet set = publish(
                now,
                cluster.published(command.to(), command.prefix(), cluster.master(), revision),
                command.decidedAt(),
                heads);
        // a removed cluster may have had this alias: its newer master in a store is not this cluster's
        now.desired().inherited.remove(set.head());
        listener.changed(heads);
        return new Done(revision, true, set.entries());
    }

    private Done removeCluster(ReplicatedState now, long index, RegisteredCluster cluster) {
        // its keys stay as they are from now on
        Done done = now.isBlank(cluster) ? restore(now, index, cluster) : withoutKeys(true);
        now.clusters().remove(cluster.alias());
        return done;
    }

    private static Refused unknownCluster(String alias) {
        return new Refused(Reason.UNKNOWN_CLUSTER, "no cluster has the alias '" + alias + "'", null);
    }

    private Done deleteCluster(ReplicatedState now, long index, RegisteredCluster cluster) {
        now.clusters().remove(cluster.alias());
        return now.desired()
                .owning(cluster.head())
                .map(set -> delete(now, index, set))
                .orElse(withoutKeys(true));
    }

    private CommandResult deleteEntry(ReplicatedState now, long index, DeleteEntry command) {
        String key = command.key();
        Optional<WriteSet> deleted = now.desired().deletionOf(key);
        if (deleted.isPresent()) {
            return new Done(
                    deleted.get().revision(), false, List.of(), deleted.get().keys());
        }
        Optional<WriteSet> owner = now.desired().owning(key);
        if (owner.isEmpty()) {
            return new Refused(Reason.UNKNOWN_KEY, "there is no key '" + key + "'", null);
        }
        String head = owner.get().head();
        Optional<RegisteredCluster> cluster = now.clusters().ofHead(head);
        if (cluster.isPresent()) {
            return new Refused(
                    Reason.KEY_IN_USE,
                    "key '" + key + "' belongs to the cluster '" + cluster.get().alias()
                            + "'; delete the cluster instead",
                    null);
        }
        return key.equals(head)
                ? delete(now, index, owner.get())
                : new Refused(
                        Reason.KEY_IN_USE,
                        "key '" + key + "' is one of the keys of '" + head + "'; delete '" + head + "' instead",
                        null);
    }

    private Done delete(ReplicatedState now, long index, WriteSet set) {
        Revision revision = Revision.of(now.epoch(), index);
        List<String> heads = now.desired().put(WriteSet.deletion(revision, set.keys()));
        now.desired().inherited.remove(set.head());
        listener.changed(heads);
        return new Done(revision, true, List.of(), set.keys());
    }

    private CommandResult putEntry(ReplicatedState now, long index, PutEntry command) {
        Entry entry = command.entry();
        Optional<WriteSet> owner = now.desired().owning(entry.key());
        if (owner.isPresent() && owner.get().entries().size() > 1) {
            return new Refused(
                    Reason.KEY_IN_USE,
                    "key '" + entry.key() + "' is one of the keys of '"
                            + owner.get().head() + "', which change only together",
                    null);
        }
        if (owner.isPresent() && owner.get().entries().get(0).equals(entry)) {
            return new Done(owner.get().revision(), false, List.of(entry));
        }
        Revision revision = Revision.of(now.epoch(), index);
        listener.changed(now.desired().put(new WriteSet(revision, List.of(entry))));
        return new Done(revision, true, List.of(entry));
    }

    private CommandResult raiseEpoch(ReplicatedState now, long index, RaiseEpoch command) {
        boolean isHigher = command.atLeast() > now.epoch();
        now.raiseEpoch(command.atLeast());
        if (!isHigher) {
            return withoutKeys(false);
        }
        Revision revision = Revision.of(now.epoch(), index);
        List<WriteSet> sets = List.copyOf(now.desired().all());
        sets.forEach(set -> now.desired().put(set.withRevision(revision)));
        List.copyOf(now.clusters().all()).forEach(each -> now.clusters().put(each.withRevision(revision)));
        now.desired().snapshotEpoch = 0;
        now.desired().inherited.clear();
        if (!sets.isEmpty()) {
            listener.changed(sets.stream().map(WriteSet::head).toList());
        }
        return new Done(revision, true, List.of());
    }

    /** Keeps an existing number: two leaders may each send one, and a restored group has one from its snapshot. */
    private static CommandResult beginGroup(ReplicatedState now, long index, BeginGroup command) {
        if (now.group() == 0) {
            now.setGroup(command.group());
        }
        boolean isNew = now.isRestored() || command.atLeast() > now.epoch();
        now.raiseEpoch(command.atLeast());
        return new Done(isNew ? Revision.of(now.epoch(), index) : Revision.NONE, isNew, List.of());
    }

    private Done raiseLevel(ReplicatedState now, RaiseLevel command) {
        if (command.atLeast() > highestLevel) {
            throw new UndecodableCommandException("the group uses format level " + command.atLeast()
                    + ", this version knows up to " + highestLevel + "; run a newer version of heliograph");
        }
        boolean isHigher = command.atLeast() > now.level();
        now.raiseLevel(command.atLeast());
        return withoutKeys(isHigher);
    }

    /** Expired tokens are kept as long as there is room, so that operators see why a tool is rejected. */
    private static CommandResult createToken(ReplicatedState now, AccessToken token) {
        Map<String, AccessToken> next = new HashMap<>(now.tokens().byName());
        AccessToken known = next.get(token.name());
        if (known != null && !known.isExpired(token.createdAt())) {
            boolean isSame = known.hash().equals(token.hash())
                    && known.role().equals(token.role())
                    && known.clusters().equals(token.clusters())
                    && (known.expiresAt() == 0) == (token.expiresAt() == 0);
            return isSame
                    ? withoutKeys(false)
                    : new Refused(
                            Reason.TOKEN_REFUSED,
                            "there is a token '" + token.name() + "'; revoke it first, or choose another name",
                            null);
        }
        if (next.size() >= AccessTokens.MAX) {
            next.values().removeIf(each -> each.isExpired(token.createdAt()));
        }
        if (next.size() >= AccessTokens.MAX) {
            return new Refused(
                    Reason.TOKEN_REFUSED, "there are " + AccessTokens.MAX + " tokens; revoke some first", null);
        }
        next.put(token.name(), token);
        now.setTokens(new AccessTokens(next, now.tokens().revoked()));
        return withoutKeys(true);
    }

    private static CommandResult revokeToken(ReplicatedState now, RevokeToken command) {
        Map<String, AccessToken> next = new HashMap<>(now.tokens().byName());
        Set<String> revoked = new HashSet<>(now.tokens().revoked());
        boolean mayBeLastAdmin = !command.otherAdmins().isEmpty();
        if (mayBeLastAdmin && revoked.containsAll(command.otherAdmins())) {
            return new Refused(
                    Reason.TOKEN_REFUSED,
                    "'" + command.name()
                            + "' is the only token that can always create others; create another one first",
                    null);
        }
        AccessToken known = next.remove(command.name());
        if (known == null && command.fileHashes().isEmpty()) {
            return new Refused(Reason.UNKNOWN_TOKEN, "there is no token '" + command.name() + "'", null);
        }
        if (known != null && mayBeLastAdmin) {
            // the commands that revoke the other administrators name this one by its hash
            revoked.add(known.hash());
        }
        boolean hasNewRevocation = revoked.addAll(command.fileHashes());
        now.setTokens(new AccessTokens(next, revoked));
        return withoutKeys(known != null || hasNewRevocation);
    }

    /** Encodes the state: the same bytes on every node that applied the same commands. */
    public synchronized byte[] snapshot() {
        return snapshots.encode(state);
    }

    /**
     * Encodes the state for a new group, in a higher epoch. The write sets keep their revisions, so that they overwrite
     * nothing that the old group wrote after the snapshot. See also {@link ReplicatedState#isRestored} and
     * {@link DesiredState#inherited(String)}.
     *
     * <p>The servers may have changed roles since the snapshot, so that the new group resumes no reparent, trusts no
     * {@link RoleState}, and starts with automatic failover paused.
     *
     * @param group random number of the new group; not 0
     * @param storesEpoch the new epoch is also higher than this one
     * @param amendments {@link KeepMaster} or {@link RaiseEpoch}, applied to the new state
     */
    public synchronized byte[] snapshotOfNextEpoch(long group, long storesEpoch, List<? extends Command> amendments) {
        ReplicatedState old = state;
        ReplicatedState next = new ReplicatedState(Math.max(old.epoch(), storesEpoch) + 1, old.lastIndex());
        next.markRestored();
        next.setGroup(group);
        next.raiseLevel(old.level());
        old.desired().all().forEach(next.desired()::put);
        next.desired().snapshotEpoch = old.desired().keepsNewerMasters() ? old.desired().snapshotEpoch : old.epoch();
        boolean hasAutomatic =
                old.clusters().all().stream().anyMatch(each -> each.policy().isAutomatic());
        for (RegisteredCluster each : old.clusters().all()) {
            // without the pause, nothing would hold pending work back until the operator has confirmed the master
            RoleState kept =
                    hasAutomatic ? each.roles().restored() : each.roles().restoredFacts();
            Monitoring unverified = each.monitoring()
                    .map(monitoring ->
                            monitoring.withRoles(kept.withUnverifiedMembers(semiSyncReplicas(each.policy(), each))))
                    .orElse(null);
            next.clusters().put(each.withReparent(null).withMonitoring(unverified));
            next.desired().inherited.put(each.head(), each.revision());
        }
        old.clusters().waiting().forEach(next.clusters()::declare);
        old.history().all().forEach(next.history()::add);
        next.setTokens(old.tokens());
        next.setNotified(old.notified());

        next.setPausedUntil(hasAutomatic ? ReplicatedState.INDEFINITELY : old.pausedUntil());
        amendments.forEach(command -> decide(next, old.lastIndex(), command, ""));
        next.history().flush();
        publishedHeads.clear();
        masterChanges.clear();
        next.markRestored(); // again, because RaiseEpoch resets it
        return snapshots.encode(next);
    }

    /**
     * Replaces the state by that of a snapshot.
     *
     * @throws SnapshotException if the snapshot is damaged, of an unknown version or of another group; the state is
     *     unchanged
     */
    public synchronized void restore(byte[] bytes) {
        state = snapshots.decode(bytes);
        listener.restored();
        changeListeners.forEach(Runnable::run);
    }

    /** Returns the last index and a hash of the state as {@code index:hash}, to compare nodes. */
    public synchronized String digest() {
        return digest.of(state, snapshots);
    }
}
