package io.heliograph.command;

import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.FailoverLimit;
import io.heliograph.command.failover.KnownServer;
import io.heliograph.command.failover.LossOutcome;
import io.heliograph.command.failover.MeasuredLoss;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Rebuild;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.Step;
import io.heliograph.kv.Entry;
import io.heliograph.kv.Limits;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A command in the Raft log. Contains everything needed to apply it, such as time and IP addresses, so that every node
 * computes the same state.
 */
public sealed interface Command {

    /** The types of command, for exhaustive switches. */
    enum Type {
        BARRIER(Barrier.class),
        SET_MASTER(SetMaster.class),
        SUBMIT_MASTERS(SubmitMasters.class),
        REMOVE_CLUSTER(RemoveCluster.class),
        PUT_ENTRY(PutEntry.class),
        RAISE_EPOCH(RaiseEpoch.class),
        DELETE_ENTRY(DeleteEntry.class),
        DELETE_CLUSTER(DeleteCluster.class),
        ATTRIBUTED(Attributed.class),
        SET_ALIAS(SetAlias.class),
        BEGIN_GROUP(BeginGroup.class),
        RAISE_LEVEL(RaiseLevel.class),
        SET_DETECTED_MASTER(SetDetectedMaster.class),
        WITHDRAW_MASTER(WithdrawMaster.class),
        SET_KNOWN(SetKnown.class),
        CREATE_TOKEN(CreateToken.class),
        REVOKE_TOKEN(RevokeToken.class),
        RECORD_NOTIFIED(RecordNotified.class),
        BEGIN_REPARENT(BeginReparent.class),
        PROMOTE_MASTER(PromoteMaster.class),
        PAUSE(Pause.class),
        ADD_CLUSTER(AddCluster.class),
        CONFIGURE_CLUSTER(ConfigureCluster.class),
        ACKNOWLEDGE(Acknowledge.class),
        ADVANCE_REPARENT(AdvanceReparent.class),
        ABORT_REPARENT(AbortReparent.class),
        KEEP_MASTER(KeepMaster.class),
        DECLARE_CLUSTER(DeclareCluster.class),
        SET_ROLE_STATE(SetRoleState.class),
        REJOIN(Rejoin.class),
        DECLARE_STOPPED(DeclareStopped.class),
        RELEASE_FAILOVERS(ReleaseFailovers.class),
        RECORD_LOSS(RecordLoss.class),
        BEGIN_REBUILD(BeginRebuild.class),
        ABORT_REBUILD(AbortRebuild.class),
        RECORD_STORES(RecordStores.class),
        FORGET_STORES(ForgetStores.class),
        SET_REPLICAS(SetReplicas.class),
        FINISH_MIGRATION(FinishMigration.class),
        BATCH(Batch.class),
        STAMPED(Stamped.class),
        CONFIRM_TOKEN(ConfirmToken.class),
        VERIFY_MASTER(VerifyMaster.class),
        BEGIN_MAINTENANCE(BeginMaintenance.class),
        MAINTAIN_DATA_CENTRE(MaintainDataCentre.class);

        private static final Map<Class<?>, Type> BY_CLASS =
                Arrays.stream(values()).collect(Collectors.toMap(type -> type.command, type -> type));

        private final Class<? extends Command> command;

        Type(Class<? extends Command> command) {
            this.command = command;
        }
    }

    default Type type() {
        return Objects.requireNonNull(Type.BY_CLASS.get(getClass()));
    }

    /** Changes nothing. A node that has applied it has applied all commands before it. */
    record Barrier() implements Command {}

    /**
     * Publishes the master of a cluster.
     *
     * @param alias alias of the cluster; see {@link #checkAlias}
     * @param prefix prefix of the keys that publish masters, from the configuration of the proposing node
     * @param master the new master
     * @param expected reject the command unless this is the current master; null to skip the check
     * @param register whether to register an unknown alias or to reject it
     * @param reason reason for the history; at most {@value Step#MAX_REASON} characters
     * @param decidedAt time on the proposing node, in milliseconds since 1970
     * @param generation promotion number assigned by the failover tool; 0 for none. The command is rejected if the
     *     cluster has a master of a higher generation, so late and repeated calls of the tool change nothing
     */
    record SetMaster(
            String alias,
            String prefix,
            Master master,
            @Nullable HostPort expected,
            boolean register,
            String reason,
            long decidedAt,
            long generation)
            implements Command {
        public SetMaster {
            checkAlias(alias);
            checkPrefix(prefix);
            if (generation < 0) {
                throw new IllegalArgumentException("a generation is at least 1, not " + generation);
            }
            checkReason(reason);
        }
    }

    /**
     * Registers a cluster with its settings. If the alias is registered already, nothing changes, whatever its master
     * and its settings are.
     *
     * @param settings null for an unmonitored cluster
     */
    record AddCluster(SetMaster command, @Nullable ClusterSettings settings) implements Command {}

    /**
     * Declares an alias that waits for its first master, so that {@link SetMaster} accepts it. Changes nothing for a
     * registered cluster.
     */
    record DeclareCluster(String alias) implements Command {
        public DeclareCluster {
            checkAlias(alias);
        }
    }

    /**
     * Replaces the settings of a registered cluster: a compare-and-set, because the proposer has checked the new
     * settings against the servers. Ends no cooldown, and accepts no changed server identity.
     *
     * @param master the command is rejected if another server is the master
     * @param expected the command is rejected if the cluster has other settings; null for an unmonitored cluster
     * @param next null stops monitoring
     */
    record ConfigureCluster(
            String alias,
            HostPort master,
            @Nullable ClusterSettings expected,
            @Nullable ClusterSettings next) implements Command {}

    /**
     * Records the eligible servers of a monitored cluster, with their identities and positions.
     *
     * @param revision revision of the cluster that this is based on; with another one, nothing changes
     * @param known the master and the eligible servers
     */
    record SetKnown(String alias, long revision, List<KnownServer> known) implements Command {
        public SetKnown {
            known = List.copyOf(known);
        }
    }

    /**
     * Publishes the replicas that serve reads. Changes nothing unless the cluster publishes its replicas.
     *
     * @param revision revision of the cluster that this is based on; with another one, nothing changes
     * @param prefix prefix of the list's key, from the configuration of the proposing node
     * @param replicas may be empty; the master and unmonitored servers are left out
     */
    record SetReplicas(String alias, long revision, String prefix, List<HostPort> replicas) implements Command {
        public SetReplicas {
            checkPrefix(prefix);
            replicas = Monitoring.sorted(replicas);
        }
    }

    /**
     * Publishes a master whose promotion the nodes have detected.
     *
     * @param revision revision of the cluster that the decision is based on; with another one, nothing changes. The
     *     name of the old master would not be enough: it may have become the master again
     */
    record SetDetectedMaster(SetMaster command, long revision) implements Command {}

    /**
     * Withdraws the master of a monitored cluster until a master is published, and raises the cluster's revision. See
     * {@link io.heliograph.fsm.RegisteredCluster#isWithdrawn}.
     *
     * @param revision revision of the cluster that the decision is based on; with another one, nothing changes
     * @param decidedAt time on the proposing node, in milliseconds since 1970
     * @param blanksKeys true to empty the keys; false to leave their values as they are
     */
    record WithdrawMaster(String alias, long revision, long decidedAt, boolean blanksKeys) implements Command {}

    /**
     * Begins a switchover or failover. Until {@link PromoteMaster}, no server of the cluster may be made writable. A
     * failover also withdraws the master, unless it needs a hook, whose failure must change nothing: then
     * {@link WithdrawMaster} follows. An automatic failover is rejected during a pause; one that names another server,
     * also during a cooldown and the maintenance of either server, and unless a semi-sync cluster is protected.
     *
     * @param revision revision of the cluster that the decision is based on; with another one, nothing changes
     * @param decidedAt time on the proposing node, in milliseconds since 1970
     * @param limit for the automatic failover of a dead master, the leader's setting; otherwise null. See
     *     {@link io.heliograph.fsm.RecentFailovers}
     * @param blanksKeys whether to empty the keys if this command withdraws the master. Only the leader's controller
     *     sets it
     */
    record BeginReparent(
            String alias,
            long revision,
            Reparent reparent,
            long decidedAt,
            @Nullable FailoverLimit limit,
            boolean blanksKeys)
            implements Command {

        public BeginReparent(String alias, long revision, Reparent reparent, long decidedAt) {
            this(alias, revision, reparent, decidedAt, null, false);
        }
    }

    /**
     * Lets the next automatic failover of each of these clusters exceed the {@link FailoverLimit}, if it starts within
     * the limit's period.
     *
     * @param decidedAt time on the proposing node, in milliseconds since 1970
     */
    record ReleaseFailovers(List<String> aliases, long decidedAt) implements Command {

        public ReleaseFailovers {
            aliases = List.copyOf(aliases);
        }
    }

    /**
     * Adds to an entry of the history what its failover has really lost.
     *
     * @param alias of that entry, which is the cluster's at that time
     * @param revision of that entry; changes nothing if the history no longer has it
     */
    record RecordLoss(String alias, long revision, MeasuredLoss loss) implements Command {}

    /**
     * Names the only server that may be made writable, and publishes it. Naming the old master aborts the reparent.
     *
     * @param reparent {@link Reparent#id}; changes nothing unless this reparent is in the phase {@code DEMOTING}
     * @param roles the state for this master; changes nothing unless it has the current {@link RoleState#version}
     * @param hasOldMasterReturned whether the old master is back read-only, and the candidate has everything that it
     *     has. Then an automatic failover needs no protection, and ignores the cooldown, as if it kept the old master
     * @param steps for the timeline
     * @param cooldownMillis the cooldown that begins if an automatic failover changes the master; 0 for none
     * @param process the candidate as the leader has read it. The plan has judged its data, so the monitor must not
     *     distrust it for a loss in an earlier restart. Null keeps its recorded identity
     * @param outcome for the history; null below {@link LossOutcome#LEVEL}, and if the master stays
     */
    record PromoteMaster(
            long reparent,
            SetMaster command,
            RoleState roles,
            boolean hasOldMasterReturned,
            List<Step> steps,
            long cooldownMillis,
            @Nullable KnownServer process,
            @Nullable LossOutcome outcome)
            implements Command {
        public PromoteMaster {
            steps = List.copyOf(steps);
        }
    }

    /**
     * Extends the timeline of a running reparent, and possibly enters its next phase.
     *
     * @param reparent {@link Reparent#id}; changes nothing unless this reparent is running
     * @param phase entered if it directly follows the current one; only {@link PromoteMaster} ends {@code DEMOTING}
     * @param stoppedReplicas replicas that the operator has stopped since the reparent began, and that therefore stay
     *     stopped; ignored unless this command adds {@link Reparent.Fact#UNDER_WAY}
     */
    record AdvanceReparent(
            String alias,
            long reparent,
            Reparent.Phase phase,
            Reparent.Progress progress,
            List<Step> steps,
            List<HostPort> stoppedReplicas)
            implements Command {
        public AdvanceReparent {
            steps = List.copyOf(steps);
            stoppedReplicas = List.copyOf(stoppedReplicas);
        }

        /** Without stopped replicas. */
        public AdvanceReparent(
                String alias, long reparent, Reparent.Phase phase, Reparent.Progress progress, List<Step> steps) {
            this(alias, reparent, phase, progress, steps, List.of());
        }
    }

    /**
     * Ends the running reparent at the operator's request. A switchover that has not published its candidate rolls
     * back. Otherwise the servers stay as they are, and a cooldown keeps an automatic failover from starting again.
     *
     * @param expected the command is rejected if another reparent is running, or this one in another phase; null skips
     *     the check
     * @param decidedAt time on the proposing node, in milliseconds since 1970
     * @param cooldownMillis the length of that cooldown
     */
    record AbortReparent(String alias, @Nullable Expected expected, long decidedAt, long cooldownMillis)
            implements Command {

        /** The reparent that the operator has seen in a dry run. The effect of an abort depends on its phase. */
        public record Expected(long id, Reparent.Phase phase) {}
    }

    /**
     * Replaces the {@link RoleState} of a monitored cluster, and increments its version.
     *
     * @param revision revision of the cluster that this is based on; with another one, nothing changes
     * @param state changes nothing unless it has the current {@link RoleState#version}
     */
    record SetRoleState(String alias, long revision, RoleState state) implements Command {}

    /**
     * Asks the leader to repoint a monitored server to the master, and to start its replication.
     *
     * @param master the command is rejected if another server is the master, or it is being demoted
     */
    record Rejoin(String alias, HostPort server, HostPort master) implements Command {}

    /**
     * Begins an operator's {@link Rebuild}. Rejected if one is running on the server, or if the server or the donor is
     * a donor already.
     *
     * @param master the command is rejected if another server is the master, or it is changing
     * @param decidedAt time on the proposing node, in milliseconds since 1970
     */
    record BeginRebuild(String alias, HostPort server, HostPort master, Rebuild.Plan plan, long decidedAt)
            implements Command {}

    /**
     * Ends the rebuild of a server; changes nothing if none is running. Once the copy has begun, the server stays
     * incomplete.
     *
     * @param decidedAt time on the proposing node, in milliseconds since 1970
     */
    record AbortRebuild(String alias, HostPort server, long decidedAt) implements Command {}

    /**
     * Records the operator's word that a member of the semi-sync set is stopped, so that it may leave. Changes nothing
     * for another server.
     */
    record DeclareStopped(String alias, HostPort server) implements Command {}

    /**
     * Records an operator's acknowledgement.
     *
     * @param server drops the recorded identity and position of this server, so that its current data is accepted; null
     *     ends the cooldown, the warning of a rejected publish and each unreviewed loss instead, also for an
     *     unmonitored cluster
     */
    record Acknowledge(String alias, @Nullable HostPort server) implements Command {}

    /**
     * Begins or ends a pause of automatic failover, or the maintenance of a server. A pause ends each automatic
     * failover that is not {@link Reparent.Fact#UNDER_WAY}.
     *
     * @param alias a monitored cluster; empty for all clusters
     * @param server in maintenance; null for the cluster
     * @param until in milliseconds since 1970; a time in the past ends it
     * @param decidedAt time on the proposing node, in milliseconds since 1970
     */
    record Pause(String alias, @Nullable HostPort server, long until, long decidedAt, String reason)
            implements Command {
        public Pause {
            checkReason(reason);
        }
    }

    /**
     * Begins the maintenance of a replica that sends ACKs, unless too few others would be left. Those in maintenance do
     * not count, nor those outside the semi-sync set of a lossless cluster.
     *
     * @param others the other replicas that the proposer has seen send ACKs
     * @param requiredAcks for each commit
     */
    record BeginMaintenance(Pause pause, List<HostPort> others, int requiredAcks) implements Command {

        /** The {@link FormatLevel} that has introduced it. */
        public static final int LEVEL = 2;

        public BeginMaintenance {
            others = List.copyOf(others);
        }
    }

    /**
     * Begins or ends the maintenance of a data centre, and ends each one that has expired.
     *
     * @param dataCentre empty for none
     * @param until in milliseconds since 1970; a time in the past ends it
     * @param decidedAt time on the proposing node, in milliseconds since 1970
     */
    record MaintainDataCentre(String dataCentre, long until, long decidedAt, String reason) implements Command {

        /** The {@link FormatLevel} that has introduced it. */
        public static final int LEVEL = 2;

        public MaintainDataCentre {
            checkReason(reason);
        }
    }

    /** Lets a caller use the HTTP API of every node. */
    record CreateToken(AccessToken token) implements Command {}

    /**
     * Ends the access of a caller.
     *
     * @param fileHashes hashes of tokens with this name in the tokens files of nodes: all nodes ignore them from now on
     * @param otherAdmins hashes of the other tokens that can always create tokens; empty to skip the check. The command
     *     is rejected if all of them are revoked, because two administrators can revoke each other at the same time
     */
    record RevokeToken(String name, List<String> fileHashes, List<String> otherAdmins) implements Command {
        public RevokeToken {
            fileHashes = List.copyOf(fileHashes);
            otherAdmins = List.copyOf(otherAdmins);
        }
    }

    /**
     * Ends the suspension of a token after a restore. A revoked token stays revoked.
     *
     * @param fileHashes hashes of the tokens with this name in the tokens files of the nodes
     */
    record ConfirmToken(String name, List<String> fileHashes) implements Command {
        public ConfirmToken {
            fileHashes = List.copyOf(fileHashes);
        }
    }

    /**
     * Records that a probe has found the restored master of a cluster writable, so that its keys are delivered. They
     * keep their revision, and therefore overwrite no newer master in a store.
     *
     * @param revision revision of the cluster that the probe is about; with another one, nothing changes
     */
    record VerifyMaster(String alias, long revision) implements Command {}

    /**
     * Records that all receivers have accepted the notifications about changes of master.
     *
     * @param revision revision of the newest one
     */
    record RecordNotified(long revision) implements Command {}

    /**
     * Records the external stores of a node. Its other known stores become missing.
     *
     * @param stores all that the node has in its configuration
     */
    record RecordStores(String node, List<KnownStore> stores) implements Command {
        public RecordStores {
            stores = List.copyOf(stores);
        }
    }

    /**
     * Forgets stores of a node.
     *
     * @param name of one store, which is forgotten only if it is missing; null for all stores
     */
    record ForgetStores(String node, @Nullable String name) implements Command {}

    /**
     * Raises the format level of the group. Written when all members can read it.
     *
     * @param atLeast see {@link FormatLevel}
     */
    record RaiseLevel(int atLeast) implements Command {}

    /** Gives all nodes the same state after a {@link io.heliograph.fsm.DraftMigration}. */
    record FinishMigration() implements Command {
        /** The {@link FormatLevel} that has introduced it. */
        public static final int LEVEL = 2;
    }

    /**
     * Republishes masters with a new revision.
     *
     * @param prefix prefix of the keys that publish masters, from the configuration of the proposing node
     * @param masters masters known to the proposing node; a cluster whose master has changed since keeps the new one
     * @param decidedAt time on the proposing node, in milliseconds since 1970
     */
    record SubmitMasters(String prefix, List<AliasedMaster> masters, long decidedAt) implements Command {
        public SubmitMasters {
            checkPrefix(prefix);
            masters = List.copyOf(masters);
            masters.forEach(each -> checkAlias(each.alias()));
            if (masters.size() > MAX_SUBMIT) {
                throw new IllegalArgumentException("at most " + MAX_SUBMIT + " masters in one command");
            }
        }
    }

    /** Alias and master of a cluster. */
    record AliasedMaster(String alias, Master master) {}

    /** Removes a cluster. Its keys stay in the stores. */
    record RemoveCluster(String alias) implements Command {}

    /** Sets a plain entry. */
    record PutEntry(Entry entry) implements Command {}

    /**
     * Deletes a plain entry, or all keys of a removed cluster.
     *
     * @param key key of the plain entry, or head key of the cluster
     */
    record DeleteEntry(String key) implements Command {}

    /** Removes a cluster and deletes its keys. */
    record DeleteCluster(String alias) implements Command {}

    /**
     * Raises the epoch and gives every write set a new revision, so that all are newer than what an earlier group left
     * in the stores, including masters that are newer than a restored snapshot. Changes nothing if the epoch is that
     * high already.
     *
     * @param atLeast 1 to {@link Revision#MAX_EPOCH}
     */
    record RaiseEpoch(long atLeast) implements Command {
        public RaiseEpoch {
            checkEpoch(atLeast);
        }
    }

    /**
     * Gives the group a number that distinguishes it from other groups of the same name, and raises the epoch for later
     * writes. Every group needs a number before its first write; a group that has one keeps it.
     *
     * <p>Existing write sets keep their revisions. The new writes of a restored group are thus newer than those of
     * another group that was restored from the same snapshot, and its old write sets do not overwrite them.
     *
     * @param atLeast 1 to {@link Revision#MAX_EPOCH}
     * @param group number of the group; not 0
     */
    record BeginGroup(long atLeast, long group) implements Command {
        public BeginGroup {
            checkEpoch(atLeast);
            if (group == 0) {
                throw new IllegalArgumentException("the number of a group is not 0");
            }
        }
    }

    /**
     * Takes over a master that a store got after the snapshot that this group was restored from; registers an unknown
     * cluster. Changes nothing if the group knows a newer one.
     *
     * @param stored revision of the master in the store
     */
    record KeepMaster(SetMaster command, Revision stored) implements Command {}

    /**
     * A command together with its caller.
     *
     * @param by caller, for the history; 1 to {@value #MAX_BY} characters
     * @param command any other command, except a {@link Batch} or a {@link Stamped} one
     */
    record Attributed(String by, Command command) implements Command {
        public Attributed {
            if (by.isEmpty() || by.length() > MAX_BY) {
                throw new IllegalArgumentException("a caller has 1 to " + MAX_BY + " characters, not " + by.length());
            }
            if (command instanceof Attributed || command instanceof Batch || command instanceof Stamped) {
                throw new IllegalArgumentException("batches and attributed commands are not nested");
            }
        }
    }

    /**
     * A write with the time at which it was requested. It is rejected if a later request has written something else
     * about one of its subjects, so a write that was held up on its way cannot undo that one. Needs format level 2.
     *
     * @param stamp microseconds on the group's clock
     * @param subjects what the command changes: paths with a line feed after each segment. A subject includes those
     *     that begin with it
     * @param intent a hash of what the caller wants. Writes with the same intent never reject each other
     * @param command any other command, except a {@link Batch}
     */
    record Stamped(long stamp, List<String> subjects, long intent, Command command) implements Command {
        /** The {@link FormatLevel} that has introduced it. */
        public static final int LEVEL = 2;

        public Stamped {
            subjects = List.copyOf(subjects);
            if (command instanceof Stamped || command instanceof Batch) {
                throw new IllegalArgumentException("batches and stamped commands are not nested");
            }
        }
    }

    /** This command without the {@link Stamped} and {@link Attributed} around it. */
    default Command unwrapped() {
        if (this instanceof Stamped stamped) {
            return stamped.command().unwrapped();
        }
        return this instanceof Attributed attributed ? attributed.command() : this;
    }

    /**
     * Commands of different clusters in one log entry. They are applied in order, and each is accepted or rejected on
     * its own. They share the entry's index, and so their revision; that is why no cluster may have two.
     *
     * @param commands 1 to {@value #MAX_COMMANDS}, each with a different {@link #aliasOf alias}
     */
    record Batch(List<Command> commands) implements Command {

        public static final int MAX_COMMANDS = 100;

        public Batch {
            commands = List.copyOf(commands);
            long clusters = commands.stream()
                    .flatMap(command -> aliasOf(command).stream())
                    .distinct()
                    .count();
            if (clusters != commands.size() || clusters == 0 || clusters > MAX_COMMANDS) {
                throw new IllegalArgumentException(
                        "a batch has one command each for 1 to " + MAX_COMMANDS + " clusters");
            }
        }

        /**
         * The one cluster that a command changes; empty for a command that needs an entry of its own. A node of format
         * level 1 stops at a batch with any other command, so further ones must need a higher level themselves.
         */
        public static Optional<String> aliasOf(Command command) {
            return Optional.ofNullable(
                    switch (command.type()) {
                        case ADD_CLUSTER -> ((AddCluster) command).command().alias();
                        case DECLARE_CLUSTER -> ((DeclareCluster) command).alias();
                        case CONFIGURE_CLUSTER -> ((ConfigureCluster) command).alias();
                        case SET_REPLICAS -> ((SetReplicas) command).alias();
                        case SET_KNOWN -> ((SetKnown) command).alias();
                        case VERIFY_MASTER -> ((VerifyMaster) command).alias();
                        case SET_DETECTED_MASTER ->
                            ((SetDetectedMaster) command).command().alias();
                        case WITHDRAW_MASTER -> ((WithdrawMaster) command).alias();
                        case BEGIN_REPARENT -> ((BeginReparent) command).alias();
                        case PROMOTE_MASTER ->
                            ((PromoteMaster) command).command().alias();
                        case ADVANCE_REPARENT -> ((AdvanceReparent) command).alias();
                        case SET_ROLE_STATE -> ((SetRoleState) command).alias();
                        case STAMPED ->
                            command.unwrapped() instanceof SetMaster publish
                                    ? publish.alias()
                                    : aliasOf(command.unwrapped()).orElse(null);
                        default -> null;
                    });
        }
    }

    /**
     * Changes the alias of a cluster and publishes its master under the new one. The keys of the old alias
     * follow the master from {@link FormatLevel#FORMER_ALIASES} on, and otherwise stay as they are.
     *
     * @param from old alias
     * @param to new alias; see {@link #checkAlias}
     * @param prefix prefix of the keys that publish masters, from the configuration of the proposing node
     * @param decidedAt time on the proposing node, in milliseconds since 1970
     */
    record SetAlias(String from, String to, String prefix, long decidedAt) implements Command {
        public SetAlias {
            checkAlias(to);
            checkPrefix(prefix);
        }
    }

    /** Maximum length of a caller, in characters. */
    int MAX_BY = 400;

    /** Maximum length of an alias, in characters. */
    int MAX_ALIAS = 128;

    /**
     * Maximum length of a key prefix, in bytes of UTF-8. With the longest alias, all keys still fit into every store.
     */
    int MAX_PREFIX_BYTES = 100;

    /** Maximum number of masters in one {@link SubmitMasters}. */
    int MAX_SUBMIT = 500;

    private static void checkReason(String reason) {
        if (reason.length() > Step.MAX_REASON) {
            throw new IllegalArgumentException(
                    "a reason has at most " + Step.MAX_REASON + " characters, not " + reason.length());
        }
    }

    private static void checkEpoch(long epoch) {
        if (epoch < 1 || epoch > Revision.MAX_EPOCH) {
            throw new IllegalArgumentException("an epoch is 1 to " + Revision.MAX_EPOCH + ", not " + epoch);
        }
    }

    /**
     * Checks that every store accepts keys with this prefix.
     *
     * @throws IllegalArgumentException with the invalid character or the length
     */
    static void checkPrefix(String prefix) {
        Limits.checkKey(prefix);
        int bytes = prefix.getBytes(StandardCharsets.UTF_8).length;
        if (bytes > MAX_PREFIX_BYTES) {
            throw new IllegalArgumentException("a key prefix has at most " + MAX_PREFIX_BYTES + " bytes, not " + bytes);
        }
    }

    /**
     * Checks that every store accepts keys with this alias.
     *
     * @throws IllegalArgumentException with the invalid character or the length
     */
    static void checkAlias(String alias) {
        if (alias.isEmpty() || alias.length() > MAX_ALIAS) {
            throw new IllegalArgumentException("an alias has 1 to " + MAX_ALIAS + " characters, not " + alias.length());
        }
        Limits.checkName("alias", alias);
    }
}
