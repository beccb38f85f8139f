package io.heliograph.failover.sim.check;

import io.heliograph.command.Command;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.ServerState;
import io.heliograph.command.failover.Step;
import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.control.step.Effect;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.model.Readiness;
import io.heliograph.failover.model.Warning;
import io.heliograph.failover.sim.Applications;
import io.heliograph.failover.sim.SimNode;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.SimServers;
import io.heliograph.failover.sim.Simulation;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Checks the safety properties against what really happens on the servers, not against what the controller believes.
 *
 * <dl>
 *   <dt>S1<dd>Heliograph makes no server writable while another one can acknowledge writes, beyond the maximum data
 *       loss.
 *   <dt>S2<dd>With semi-sync, no acknowledged write is lost. Otherwise no more than the limit, and the timeline reports
 *       the loss.
 *   <dt>S3<dd>Heliograph promotes no server that lacks transactions of a reachable writable server other than the old
 *       master, and demotes no server that an operator has promoted by hand and that is not published yet.
 *   <dt>S4<dd>Outside a reparent, it changes only what it owns. During a pause it starts no failover, but fences a
 *       replaced master. A server in maintenance is neither replaced nor promoted.
 *   <dt>S5<dd>No wrong master is published, regardless of what promoted it. {@link Promotions} checks that for other
 *       tools.
 * </dl>
 *
 * <h2>Exemptions, each with the warning that the product must show</h2>
 *
 * <ol>
 *   <li>A manual or forced failover may lose writes. Its timeline must report the loss.
 *   <li>An isolated asynchronous master that neither a hook nor a node fences may keep acknowledging writes. Readiness
 *       must have the warning {@code NOT_FENCED}, and the timeline the step of that name.
 *   <li>The maximum data loss does not count the writes that a master acknowledges while no node of the quorum reaches
 *       it. The timeline must report a loss; {@link Losses} checks its size.
 *   <li>After a restore, the old master is not fenced. After a promotion or publication by hand, it is not fenced
 *       while a replica follows it, or without automatic failover. If the operator promotes
 *       two servers, the earlier one may be published, provided that it has every acknowledged write. {@link Warnings}:
 *       every other writable server has a condition.
 *   <li>Writes are not protected after the operator has turned semi-sync off. {@link Warnings}: readiness is blocked,
 *       with a condition.
 *   <li>A commit that its server has released without an ACK may be lost: by a killer that was connected already, or by
 *       a shutdown before a node has disconnected its client. {@link Findings} checks how that is reported.
 *   <li>A write that only a vanished replica has acknowledged may be lost, if that replica has changed or shares its
 *       address, and has regained the master after the nodes last saw the master. Readiness must have the warning
 *       {@code VANISHED_REPLICA}, and {@link Findings} applies.
 *   <li>S4 lets the leader stop the receiver of a replica that a failover has ignored, even during a pause or
 *       maintenance. That is part of the old master's fence. The warning is again {@code VANISHED_REPLICA}.
 * </ol>
 *
 * <h2>What no node can know in time</h2>
 *
 * No warning is possible here. {@code docs/risks.md} lists these races.
 *
 * <ol>
 *   <li>An asynchronous master that returns writable acknowledges writes until it is fenced. The leader has
 *       {@link #FENCE_MILLIS} for that, counted while it leads, reaches the server, can log in, and no fault delays its
 *       statements.
 *   <li>A promotion by hand goes unnoticed for {@link #NOTICE_MILLIS}, and on a server that the leader cannot reach.
 *       That of a replaced master which no leader has seen read-only cannot be told from its return.
 *   <li>A promotion that was sent before the log named another master may still arrive, if no other node has taken the
 *       server's lock. The server then counts as a replaced master.
 *   <li>A master that stops flushing its commits may resume if it crashes before the leader could notice that. The
 *       timeline must report a loss. See {@code docs/risks.md}.
 *   <li>Pauses and maintenance end by the wall clock of the node that decides.
 *   <li>Binary logs that were purged less than {@link #PURGE_NOTICE_MILLIS} before a repointing may go unnoticed.
 *   <li>A {@code STOP REPLICA} that overlaps with the leader's restart of the receiver may be undone. So may a
 *       {@code START REPLICA} that overlaps with a repointing; that replica must have a condition.
 *   <li>A server with the master's data may be recorded as diverged after a duplicate id, if it has suspect GTIDs, or
 *       if it lacks transactions of its own.
 *   <li>A rebuilt server is recorded as diverged if its donor diverges before the rebuilt server has restarted.
 * </ol>
 */
public final class Safety {

    public static final long FENCE_MILLIS = 8_000;
    public static final long NOTICE_MILLIS = 3_000;
    private static final long DISCONNECT_AFTER_MILLIS = 10_000;
    private static final long PROBE_INTERVAL_MILLIS = 1_100;
    private static final long FLUSH_NOTICE_MILLIS = 2_000;
    private static final long PURGE_NOTICE_MILLIS = 11_000;

    /**
     * A write that an application was told has succeeded.
     *
     * @param isVisible whether a node that reports to the leader could reach the server
     * @param isProtected whether it is one that semi-sync must not lose
     */
    private record Ack(SimServer.Transaction transaction, boolean isVisible, boolean isProtected) {}

    public final Losses losses;
    public final Findings findings;

    private final Simulation sim;

    /** The acknowledged writes that the master must have. */
    private final List<Ack> acks = new ArrayList<>();

    /** The servers that Heliograph has replaced, and the reparent that did so. */
    private final Map<SimServer, Reparent.Kind> replaced = new LinkedHashMap<>();

    /** Since when the same leader could have observed and fenced each server. */
    private final long[] observableSince = new long[SimServers.MAX_SERVERS];

    /** Since when each server that a publication has replaced is due for its fence. */
    private final long[] displacedSince = new long[SimServers.MAX_SERVERS];

    /** When the log last stopped naming each server as the one that may be writable. */
    private final long[] supersededAt = new long[SimServers.MAX_SERVERS];

    /** The server that was made the master last; null for {@code db1} at the start. */
    private @Nullable SimServer current;

    private @Nullable SimServer promotedByHand;
    private @Nullable SimServer promotedByHandBefore;

    /** The candidate whose promotion was on its way when the group was restored, and arrived afterwards. */
    private @Nullable SimServer promotedAfterRestore;

    private long promotedByHandAt;

    /** A statement that the previous group has sent can arrive after this. */
    private long restoredAt;

    /** The published master, if it was writable when the operator promoted another server. It may stay published. */
    private @Nullable SimServer masterBesideOperators;

    private @Nullable SimServer withoutSemiSync;

    /** Whether the cluster is protected or, if it is strict, has been. */
    private boolean wasProtected;

    /**
     * When the operator stopped replication on each server; no entry if a restart by the leader may have overlapped
     * with that.
     */
    private final Map<SimServer, Long> stoppedByOperator = new HashMap<>();

    /** Judges S5 for a cluster that other tools manage; null for any other. */
    private @Nullable Promotions promotions;

    /** When each server last flushed its commits, or was not a writable master. */
    private final long[] flushedAt = new long[SimServers.MAX_SERVERS];

    /** Whether a leader could have noticed that each server, as the master, has stopped flushing its commits. */
    private final boolean[] isKnownNotToFlush = new boolean[SimServers.MAX_SERVERS];

    /** When a node of the quorum could last probe each server. */
    private final long[] visibleAt = new long[SimServers.MAX_SERVERS];

    /** For each write that only a vanished replica has acknowledged, when that replica had regained the master. */
    private final Map<SimServer.Transaction, Long> regainedAt = new HashMap<>();

    private long term;
    private int lostWrites;

    public Safety(Simulation sim) {
        this.sim = sim;
        this.losses = new Losses(sim);
        this.findings = new Findings(sim);
    }

    public SimServer current() {
        return current == null ? sim.db(1) : current;
    }

    /** The acknowledged writes that were lost under an exemption. */
    public int lostWrites() {
        return lostWrites;
    }

    int keptWrites() {
        return acks.size();
    }

    // ---- applications

    public void onAck(SimServer server, SimServer.Transaction transaction) {
        List<SimServer> senders =
                server.lastAcks.stream().mapToObj(index -> sim.db(index + 1)).toList();
        if (!senders.isEmpty()
                && senders.stream().allMatch(each -> each.evadesBar || each.sharesHost)
                && senders.stream()
                        .map(each -> sim.cluster().roles().of(each.address()))
                        .allMatch(each ->
                                each.wasIgnoredByFailover() || (each.hasVanished() && !each.isInSemiSyncSet()))) {
            regainedAt.put(transaction, senders.get(0).connectedAt);
        }
        findings.onAck(server, transaction);
        if (server.hasReleased(transaction) || (isOnlyOnVanishedReplica(transaction) && server != current())) {
            return;
        }
        losses.onAck(transaction);
        if (!isOnlyOnVanishedReplica(transaction)) {
            sim.erasures.onAck(transaction);
        }
        withoutSemiSync = server == withoutSemiSync && server.waitsForAcks() ? null : withoutSemiSync;
        boolean isProtected = sim.setup.requiredAcks > 0 && server != withoutSemiSync;
        if (server == sim.master() && isProtected && !server.waitsForAcks()) {
            sim.check(
                    !sim.cluster().roles().isProtected(),
                    "S2: " + server + " commits alone, and the log says that the cluster is protected");
            sim.check(
                    !wasProtected || !sim.cluster().policy().isStrict(),
                    "S2: " + server + " commits alone, although the policy is strict");
        }
        wasProtected = sim.cluster().roles().isProtected()
                || (wasProtected && sim.cluster().policy().isStrict());
        if (server == current()) {

            acks.add(new Ack(transaction, isVisible(server), isProtected));
        } else if (!current().has(transaction)) {
            lostWrites++;
            losses.onAckAfterFailover(server, transaction);
            Reparent.Kind kind = replaced.get(server);
            boolean isFenced = isProtected || (sim.setup.hasFencingHook() && sim.setup.requiredAcks == 0);
            sim.check(
                    (kind == null || kind.isFailover()) && !(kind == Reparent.Kind.AUTOMATIC_FAILOVER && isFenced),
                    "S1: " + server + " acknowledges a write after " + current() + " has replaced it");
        }
    }

    private boolean isVisible(SimServer server) {
        return sim.nodes.stream()
                .anyMatch(node -> node.reaches(server)
                        && sim.log.isInQuorum(node)
                        && (!node.dropsInboundQueries || node == sim.leader())
                        && (!sim.leader().dropsOutboundQueries || node == sim.leader()));
    }

    boolean isOnlyOnVanishedReplica(SimServer.Transaction transaction) {
        return regainedAt.containsKey(transaction);
    }

    /** S4: the table of what the leader owns. */
    private void checkOwnership(SimNode node, RegisteredCluster known, HostPort server, Operation<?> operation) {
        if (operation instanceof Operation.StopReceiver
                && known.roles().of(server).wasIgnoredByFailover()) {
            return; // part of the fence of a replaced master
        }
        String change = "S4: " + node + " starts " + operation + " on " + server;
        sim.check(
                !known.isDemoting()
                        || known.reparentOrNull().has(Reparent.Fact.UNDER_WAY)
                        || server.equals(known.master().address())
                        || operation instanceof Operation.StopClone
                        || known.roles().of(server).isReplaced(),
                change + " before the failover is under way");
        boolean startsReceiver = operation instanceof Operation.StartReceiver
                || (operation instanceof Operation.Repoint repoint && repoint.startsReceiver());
        stoppedByOperator
                .keySet()
                .removeIf(each ->
                        each.isReceiverStarted() || each.hasFailedOnEqualIds()); // by a restart since the last tick
        forgetUndoneStops();
        sim.check(
                !startsReceiver || known.isDemoting() || !stoppedByOperator.containsKey(sim.servers.get(server)),
                change + ", whose replication the operator has stopped");
        if (operation instanceof Operation.Repoint repoint) {
            SimServer replica = sim.servers.get(server);
            SimServer source = sim.servers.get(repoint.source());
            sim.check(
                    !replica.hasRelayLog()
                            || !replica.needsPurgedOf(source)
                            || sim.now() - source.purgedAt() < PURGE_NOTICE_MILLIS,
                    change + ", whose relay log has transactions that the source has purged");
        }
        boolean isPaused = node.state().pausedUntil(known) > node.wallMillis();
        boolean isInMaintenance = known.isInMaintenance(server, node.wallMillis());
        boolean isFencing = operation instanceof Operation.Fence
                || operation instanceof Operation.DisconnectClients
                || (known.roles().of(server).isOldMaster()
                        && (operation instanceof Operation.PersistFence
                                || operation instanceof Operation.BlockCommits));
        boolean isOfRebuild = known.roles().isOutOfService(server) || operation instanceof Operation.StopClone;
        if (known.isChangingMaster() || isFencing || isOfRebuild || !(isPaused || isInMaintenance)) {
            return;
        }
        RoleState roles = known.roles();
        boolean isOfReparent =
                known.isReparenting() && (roles.of(server).mustRejoin() || operation instanceof Operation.EnableEvents);
        boolean finishesRestart = (operation instanceof Operation.StartReceiver
                        && roles.of(server).startsReceiver())
                || (operation instanceof Operation.StartApplier
                        && roles.of(server).startsApplier());
        boolean keepsSemiSync = server.equals(known.master().address())
                ? !(operation instanceof Operation.EnableEvents)
                : ((operation instanceof Operation.ConfigureReplica replica && !replica.setsTimeouts())
                                || operation instanceof Operation.AdmitReceiver)
                        && (roles.of(server).isInSemiSyncSet()
                                || roles.of(server).mustRejoin());
        boolean isOfRepair = operation instanceof Operation.StartApplierPast
                && roles.of(server).awaitsRepair();
        sim.check(
                isOfReparent || isOfRepair || finishesRestart || keepsSemiSync,
                change + (isPaused ? " during a pause" : ", which is in maintenance"));
    }

    // ---- statements

    /** The node is about to send a statement of this call. */
    public void onStatement(SimNode node, Call.Execute<?> call) {
        sim.hooks.onStatement(call);
        RegisteredCluster known = node.state().clusters().get(Simulation.ALIAS).orElseThrow();
        sim.check(
                !(call.operation() instanceof Operation.Promote) || mayBeWritable(known, call.server()),
                "S1: " + node + " promotes " + call.server() + ", although its own log does not allow that");
    }

    private static boolean mayBeWritable(RegisteredCluster cluster, HostPort server) {
        return cluster.master().address().equals(server)
                && !cluster.isDemoting()
                && (cluster.isReparenting()
                        || cluster.roles().protection() == RoleState.Protection.RELEASING_COMMITS
                        || cluster.roles().of(server).displacement() == ServerState.Displacement.FENCED);
    }

    /** S6: outside a fence, no client is killed early. An ACK can still arrive just after the decision. */
    public void onDisconnectingUsers(SimNode node, SimServer server) {
        sim.trace(node + " -> " + server + ": disconnect the waiting users");
        sim.check(
                server.waitingCommits() == 0
                        || server.hasCommitWaitingSince(sim.now() - DISCONNECT_AFTER_MILLIS)
                        || !server.isRunning()
                        || !node.reaches(server)
                        || sim.now() - sim.applications.lastAckTime() < NOTICE_MILLIS,
                "S6: " + node + " disconnects clients whose commits have waited for less than ten seconds");
    }

    /** A fault delays or fails a statement. */
    public void onInterference(SimServer server, long delayMillis) {
        observableSince[server.index()] = Math.max(observableSince[server.index()], sim.now() + delayMillis);
    }

    /**
     * A statement of this node has made a server writable or read-only.
     *
     * @param readAt when the node read the status on which it acts
     */
    public void onWritabilityChanged(SimNode node, SimServer server, long readAt) {
        if (!server.isWritable()) {
            sim.check(
                    server != promotedByHand
                            || readAt < Math.max(promotedByHandAt, restoredAt)
                            || !isAutomatic()
                            || sim.cluster().roles().of(server.address()).isUnfenced(),
                    "S3: " + node + " demotes " + server + ", which the operator has promoted");
        } else if (mayBeWritable(sim.cluster(), server.address())
                && !sim.cluster().isChangingMaster()) {
            sim.check(
                    server == current() || promotedByHand != null,
                    "S1: " + node + " makes " + server + " writable again, but " + current() + " was promoted last");
        } else if (mayBeWritable(sim.cluster(), server.address())) {
            onPromotion(server, sim.reparent());
        } else {
            sim.check(
                    readAt <= supersededAt[server.index()],
                    "S1: " + node + " promotes " + server
                            + ", although the log did not allow that when it took the lock");
            if (server == sim.master()) {
                adopt(server);
            } else if (readAt <= restoredAt) {
                promotedAfterRestore = server;
            }
        }
    }

    private boolean isAutomatic() {
        return !sim.cluster().isReparenting()
                || sim.reparent().kind() == Reparent.Kind.AUTOMATIC_FAILOVER
                || sim.reparent().phase() == Reparent.Phase.REPOINTING;
    }

    private void onPromotion(SimServer next, Reparent reparent) {
        Reparent.Kind kind = reparent.kind();
        boolean isOperators = kind == Reparent.Kind.MANUAL_FAILOVER || kind == Reparent.Kind.FORCED_FAILOVER;
        for (SimServer other : sim.writable()) {
            if (other != next && !isOperators && sim.now() - observableSince[other.index()] > NOTICE_MILLIS) {
                boolean isOld = other.address().equals(reparent.from());
                sim.check(
                        isOld || other.missingOn(next).isEmpty(),
                        "S3: " + next + " is promoted, but lacks transactions of the writable " + other);
                sim.check(
                        other != sim.applications.servedBy() || other.waitingCommits() > 0,
                        "S1: " + next + " is promoted while " + other + " is reachable, and acknowledges writes");
            }
        }
        if (promotedByHand == null) {
            checkLoss(next, reparent, isOperators);
            if (next != current()) {
                replaced.put(current(), kind);
            }
        }
        if (next.waitsForAcks()) {
            withoutSemiSync = null;
        }
        promotedByHand = null;
        adopt(next);
    }

    private void checkLoss(SimServer next, Reparent reparent, boolean isOperators) {
        List<Ack> lost =
                acks.stream().filter(ack -> !next.has(ack.transaction())).toList();
        if (reparent.isFailover() && next != current() && current().address().equals(reparent.from())) {
            losses.onFailover(
                    current(), reparent, lost.stream().map(Ack::transaction).toList());
        }
        if (lost.isEmpty()) {
            return;
        }
        String problem = "S2: " + next + " is promoted without " + lost.size() + " acknowledged writes, from "
                + lost.get(0).transaction();
        sim.check(reparent.isFailover(), problem);
        boolean isUnnoticed = next == current() && !next.flushesCommits && !isKnownNotToFlush[next.index()];
        if (!isOperators && !isUnnoticed && sim.setup.requiredAcks > 0) {
            sim.check(
                    lost.stream()
                            .filter(Ack::isProtected)
                            .allMatch(ack -> regainedAt.getOrDefault(ack.transaction(), 0L)
                                    > Math.max(0, visibleAt[current().index()] - PROBE_INTERVAL_MILLIS)),
                    problem);
            return;
        }
        long millis = lost.stream().filter(Ack::isVisible).count() * Applications.WRITE_MILLIS;
        sim.check(
                isOperators || isUnnoticed || millis <= sim.setup.maxDataLossMillis,
                problem + ", those of " + millis + " ms");
        sim.check(
                reparent.timeline().stream().anyMatch(step -> step.type() == Step.Type.DATA_LOSS),
                problem + ", and the timeline reports no loss");
    }

    /** Whether the operator had turned semi-sync off for all these writes. No node need have seen that in time. */
    boolean isUnforeseeable(List<SimServer.Transaction> lost) {
        return sim.setup.requiredAcks > 0
                && acks.stream().filter(ack -> lost.contains(ack.transaction())).noneMatch(Ack::isProtected);
    }

    /** From now on, this server's writes count, and those that it lacks are lost. */
    private void adopt(SimServer next) {
        int before = acks.size();
        sim.promises.onLoss(acks.stream()
                .map(Ack::transaction)
                .filter(each -> !next.has(each))
                .toList());
        acks.removeIf(ack -> !next.has(ack.transaction()));
        lostWrites += before - acks.size();
        replaced.remove(next);
        losses.forget(next);
        promotedAfterRestore = null;
        current = next;
    }

    // ---- the operator

    /** From now on, only other tools change the servers' roles. */
    void onManagedByOtherTools(Promotions theirs) {
        promotions = theirs;
    }

    /** The operator has made a server writable. */
    public void onWritableByHand(SimServer server) {
        stoppedByOperator.remove(server);
        if (server != sim.master()) {
            promotedByHandBefore = promotedByHand;
            masterBesideOperators = sim.master().isWritable() ? sim.master() : null;
            promotedByHand = server;
            promotedByHandAt = sim.now();
            observableSince[server.index()] = sim.now();
        } else if (promotedByHandAt < restoredAt) {
            promotedByHand = null; // the operator has decided against the master that a restore left unpublished
        }
        adopt(server);
    }

    /**
     * The operator replaces a server's data. If its promotion was never published, the operator discards its writes.
     */
    public void onRebuild(SimServer server) {
        if (server == promotedByHand) {
            promotedByHand = null;
            adopt(sim.master());
        }
    }

    /** The operator follows the advice to rebuild a server. A working replica with the master's data needs none. */
    public void onAdvisedRebuild(SimServer server) {
        ServerState recorded = sim.cluster().roles().of(server.address());
        sim.check(
                !server.replicatesFrom(sim.master())
                        || server.differsFrom(sim.master())
                        || server.lacksOwnTransactionsOf(sim.master())
                        || recorded.isDiverged()
                        || recorded.isIncomplete()
                        || recorded.needsPurged(),
                "L2: the status advises rebuilding the healthy " + server + ": " + sim.status());
    }

    /** A rebuild has erased a server, and starts its replication afterwards. */
    public void onErased(SimServer server) {
        onRebuild(server);
        onOtherServerAt(server);
        stoppedByOperator.remove(server);
    }

    /** The operator has turned semi-sync off on a master, or has made one writable without it. */
    public void onSemiSyncOffByHand(SimServer server) {
        withoutSemiSync = server;
    }

    /** The operator has stopped both replication threads. */
    public void onStoppedByOperator(SimServer server) {
        if (server.source() != null && !sim.cluster().roles().isOutOfService(server.address())) {
            stoppedByOperator.put(server, sim.now());
        }
    }

    public void onStartedByOperator(SimServer server) {
        stoppedByOperator.remove(server);
    }

    /** A server of another cluster has got this one's address. */
    public void onOtherServerAt(SimServer server) {
        replaced.remove(server);
        losses.forget(server);
    }

    public void onRestore() {
        restoredAt = sim.now();
        replaced.clear();
        sim.servers.all().forEach(losses::forget);
        promotedByHand = current() == sim.master() ? null : current();
        wasProtected = false;
        Arrays.fill(observableSince, sim.now());
        Arrays.fill(supersededAt, sim.now());
    }

    // ---- the log

    public void onCommit(@Nullable SimNode proposer, Command command, RegisteredCluster before) {
        findings.onCommit(command, before);
        RegisteredCluster after = sim.cluster();

        HostPort master = before.master().address();
        if (mayBeWritable(before, master) && !mayBeWritable(after, master)) {
            supersededAt[sim.servers.get(master).index()] = sim.now();
        }
        if (command instanceof Command.BeginReparent begin && isAutomatic()) {
            sim.check(
                    sim.log.state().pausedUntil(before) <= begin.decidedAt(),
                    "S4: " + proposer + " begins a failover during a pause");
        } else if (command instanceof Command.PromoteMaster promote && isAutomatic()) {
            HostPort next = after.master().address();
            long time = promote.command().decidedAt();
            sim.check(
                    next.equals(master)
                            || !(before.isInMaintenance(master, time) || before.isInMaintenance(next, time)),
                    "S4: " + next + " replaces " + master + ", although one of them is in maintenance");
        } else if (command instanceof Command.PromoteMaster && sim.master().isWritable() && sim.master() != current()) {
            onPromotion(sim.master(), sim.reparent()); // no statement will make it writable
        } else if (command instanceof Command.RecordLoss record) {
            losses.onMeasured(record);
        } else if (command instanceof Command.SetDetectedMaster && promotions != null) {
            promotions.onDetected();
        } else if (command instanceof Command.SetDetectedMaster) {
            if (sim.master() != current() && isRivalWithAllWrites(sim.master())) {
                promotedByHand = null;
                adopt(sim.master());
            }
            sim.check(
                    sim.master() == current()
                            || sim.now() - promotedByHandAt < NOTICE_MILLIS
                            || (sim.master() == masterBesideOperators
                                    && sim.master().address().equals(master)),
                    "S5: " + sim.master() + " is published, but " + current() + " was promoted last");
        } else if (command instanceof Command.SetMaster && sim.master() != current()) {
            promotedByHand = null;
            adopt(sim.master());
        }
        if (sim.master() == promotedByHand) {
            promotedByHand = null;
        }
    }

    /**
     * Whether this server has lost nothing, and was promoted without the log: by the operator, who has also promoted a
     * later one, or just after a restore.
     */
    private boolean isRivalWithAllWrites(SimServer server) {
        return (server == promotedByHandBefore || server == promotedAfterRestore)
                && server.isWritable()
                && acks.stream().allMatch(ack -> server.has(ack.transaction()));
    }

    public void onEffect(SimNode node, Effect effect) {
        if (effect instanceof Effect.Log line) {
            sim.check(line.level() != org.slf4j.event.Level.ERROR, node + " logs an error: " + line.message());
        } else if (effect instanceof Effect.Start start && start.call() instanceof Call.Execute<?> execute) {
            RegisteredCluster known =
                    node.state().clusters().get(Simulation.ALIAS).orElseThrow();
            if (node.process().holds(execute.guard())) {
                checkOwnership(node, known, execute.server(), execute.operation());
            }

            sim.check(
                    execute.guard().term() > 0
                            || !node.process().holds(execute.guard()) // no statement is sent
                            || known.isDemoting(),
                    node + " demotes the master of a healthy cluster");
        } else if (effect instanceof Effect.Start start
                && start.call() instanceof Call.Commit commit
                && commit.command() instanceof Command.SetRoleState set) {
            checkNewVerdicts(set.state());
        } else if (effect instanceof Effect.Show show
                && show.status() != null
                && show.status().readiness() instanceof Readiness.Ready ready) {
            sim.check(
                    node != sim.log.leader()
                            || node.state()
                                    .clusters()
                                    .get(Simulation.ALIAS)
                                    .orElseThrow()
                                    .roles()
                                    .all(ServerState::hasVanished)
                                    .isEmpty()
                            || ready.has(Warning.Kind.VANISHED_REPLICA),
                    "S2: readiness does not name the vanished replica");
            Long bound = ready.worstCaseLossMillis();
            sim.check(
                    sim.setup.requiredAcks > 0
                            || (bound == null
                                    ? (ready.has(Warning.Kind.NOT_FENCED) || ready.has(Warning.Kind.FAILOVER_LIMIT))
                                    : bound > 0 && sim.setup.hasFencingHook()),
                    "S2: readiness promises a bound without a fence, or does not warn: " + ready);
        }
    }

    /** Forgets each stop that has ended, or that overlaps with a restart by the leader. */
    private void forgetUndoneStops() {
        stoppedByOperator
                .entrySet()
                .removeIf(each -> each.getKey().isReceiverStarted()
                        || each.getKey() == sim.master()
                        || (sim.now() - each.getValue() < NOTICE_MILLIS
                                && sim.cluster()
                                        .roles()
                                        .of(each.getKey().address())
                                        .startsReceiver()));
    }

    public void tick() {
        forgetUndoneStops();
        SimNode leader = sim.log.leader();
        for (SimServer server : sim.servers.all()) {
            if (leader == null
                    || term != sim.log.term()
                    || leader.applyLagMillis > 0
                    || !leader.reaches(server)
                    || server.isOutOfConnections()
                    || !server.canWriteToDisk()) {
                onInterference(server, 0);
            }
            visibleAt[server.index()] = isVisible(server) ? sim.now() : visibleAt[server.index()];
            trackFlushing(server);
            checkDisplaced(server);
            if (server.isWritable() && replaced.containsKey(server) && server != sim.master()) {
                sim.check(
                        sim.now() - observableSince[server.index()] < FENCE_MILLIS,
                        "S4: the replaced master " + server + " has returned, and is not fenced");
            }
        }
        term = sim.log.term();
    }

    /** S4: a master that a publication has replaced is fenced once its successor works, and its replicas have left. */
    private void checkDisplaced(SimServer server) {
        boolean isDue = sim.cluster().roles().of(server.address()).isDisplaced()
                && server != sim.master()
                && server.isWritable()
                && sim.master().isWritable()
                && !sim.cluster().isChangingMaster()
                && !sim.log.state().isPausedByRestore()
                && server.status().semiSyncClients() == 0
                && sim.servers.all().stream().noneMatch(each -> each.source() == server);
        displacedSince[server.index()] = isDue ? displacedSince[server.index()] : sim.now();
        long since = LongStream.of(
                        displacedSince[server.index()],
                        observableSince[server.index()],
                        observableSince[sim.master().index()])
                .max()
                .orElseThrow();
        sim.check(sim.now() - since < 2 * FENCE_MILLIS, "S4: the displaced master " + server + " is not fenced");
    }

    private void trackFlushing(SimServer server) {
        int index = server.index();
        if (server.flushesCommits || !server.isWritable()) {
            flushedAt[index] = sim.now();
        }
        isKnownNotToFlush[index] = !server.flushesCommits
                && (isKnownNotToFlush[index]
                        || sim.now() - Math.max(flushedAt[index], observableSince[index]) > FLUSH_NOTICE_MILLIS);
    }

    /**
     * Once the cluster has converged, every server has the master's data, and nothing else. This compares transactions,
     * not GTIDs. A delayed replica has some of them only in its relay log.
     */
    public void checkEqualData() {
        SimServer master = sim.master();
        List<SimServer.Transaction> written = master.transactions();
        // the lags add up along a chain of replicas
        sim.run(1_000
                + sim.servers.all().stream()
                        .mapToLong(SimServer::receiveLagMillis)
                        .filter(lag -> lag <= 1_000)
                        .sum());
        for (SimServer each : sim.servers.all()) {
            sim.check(!each.hasMoreThan(master), "S2: " + each + " has data that the master lacks");
            sim.check(
                    written.stream().allMatch(each.isDelayed() ? each::hasReceived : each::has),
                    "S2: " + each + " lacks data of the master");
        }
    }

    /** At the end of a history, the published master has every write that no exemption covers. */
    public void checkFinalMaster() {
        sim.check(
                acks.stream().allMatch(ack -> sim.master().has(ack.transaction())),
                "S2: the final master " + sim.master() + " lacks acknowledged writes");
    }

    /** A diverged verdict is permanent, so a comparison must never give one to a server that has the master's data. */
    private void checkNewVerdicts(RoleState proposed) {
        if (sim.servers.all().stream().anyMatch(each -> each.hasTakenDuplicateId)) {
            return;
        }
        for (SimServer each : sim.servers.all()) {
            SimServer source = each.source();
            ServerState earlier = sim.cluster().roles().of(each.address());
            boolean isNew = proposed.version() == sim.cluster().roles().version()
                    && !earlier.isDiverged()
                    && proposed.of(each.address()).isDiverged();
            sim.check(
                    !isNew
                            || !earlier.verdict().gtids().isEmpty()
                            || each.differsFrom(sim.master())
                            || each.hasFlushedPrivileges
                            || each.lacksOwnTransactionsOf(sim.master())
                            || (source != null && each.lacksOwnTransactionsOf(source))
                            || hasDivergedDonor(earlier),
                    "S6: " + each + " is recorded as diverged, but has the data of " + sim.master());
        }
    }

    private boolean hasDivergedDonor(ServerState recipient) {
        return recipient.isIncomplete()
                && recipient.rebuild() != null
                && sim.servers.get(recipient.rebuild().plan().donor()).differsFrom(sim.master());
    }
}
