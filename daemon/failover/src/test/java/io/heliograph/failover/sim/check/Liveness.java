package io.heliograph.failover.sim.check;

import io.heliograph.command.failover.AcksFrom;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.FailoverRestrictions;
import io.heliograph.command.failover.Rebuild;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.Step;
import io.heliograph.command.remedy.Remedy;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.explain.Commands;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.ClusterStatus;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.model.Readiness;
import io.heliograph.failover.model.Warning;
import io.heliograph.failover.sim.SimNode;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.Simulation;
import io.heliograph.fsm.RegisteredCluster;
import java.util.HashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks the liveness properties. Each check advances the simulation. A failure is <i>ordinary</i> if
 * {@link OrdinaryFailures} has generated it, and <i>compound</i> otherwise.
 *
 * <dl>
 *   <dt>L1<dd>If readiness says <i>ready</i> and only the master fails, a candidate that it has listed accepts writes
 *       within the documented time, under any leader, unless a hook vetoes or the group's limit holds it. If it says
 *       <i>blocked</i>, and only the master fails, no automatic failover starts.
 *   <dt>L2<dd>After any failure, a cluster that has no writable master, or is not protected, shows the cause. An
 *       operator who runs its command, or repairs the server that it names, gets the cluster protected.
 *   <dt>L3<dd>After ordinary failures, the cluster becomes protected again without any command or repair, and each
 *       running server has the settings of its role. It is ready if a master and a candidate remain. The status must
 *       show each exception: a cooldown, the group's limit, a silent replica that may not vanish, and a server that
 *       waits for a manual rebuild.
 * </dl>
 *
 * <h2>Exemptions, each only while the product shows its warning</h2>
 *
 * <ol>
 *   <li>L1 accepts a blocked failover after the {@link Warning} {@code NO_DONOR}, {@code VANISHED_NEIGHBOUR} or {@code
 *       LAGGING_REPLICA}.
 *   <li>L1 adds a minute after the warning {@code SLOW_DETECTION}.
 *   <li>After the warning {@code WRITES_BLOCKED}, the new master need only be writable. The same applies to a strict
 *       cluster whose replicas cannot reach each other. Its status must say {@code writes-blocked} afterwards.
 *   <li>An asynchronous failover may start despite the blocker {@code MAY_CATCH_UP}, which says that a
 *       candidate can catch up from its intermediate master.
 *   <li>A failover may start despite the blocker {@code out-of-service} if that rebuild has failed without erasing.
 *   <li>L2 accepts a replica that has started with ACKs on, and a readiness that is blocked by the cluster's own
 *       settings.
 *   <li>L3 accepts {@code writes-blocked} on a strict master whose replicas wait for a manual rebuild.
 *   <li>L3 demands no automatic rebuild of a server whose extra transactions were possibly acknowledged. The status
 *       must say {@code errant-transactions}.
 * </ol>
 *
 * <h2>Exemptions without a warning</h2>
 *
 * <ol>
 *   <li>L3 powers a fenced asynchronous master on during its failover, if its failure ended while the fence hook ran.
 *       See {@code docs/risks.md#the-fence-hook-stops-a-master-that-has-just-returned}.
 *   <li>L1 does not compare the new master with a likely candidate that has failed together with the old master.
 *       S2 still applies.
 *   <li>In L2, the operator needs no advice to end a pause, or to undo a chain of replicas that was made by hand.
 *       Without lossless automatic failover, the same applies to the semi-sync settings.
 * </ol>
 *
 * <h2>Times that the documentation names</h2>
 *
 * <ol>
 *   <li>L1 and L2 add the time of the hooks, and a longer failover delay. L1 adds both again after an election.
 *   <li>L1 adds the time until a new master without ACKs commits alone, or falls back by its own timeout, and the
 *       receive lag of a slow semi-sync replica, which delays every commit.
 *   <li>L1 is not checked while a statement whose response was lost is still timing out, nor in the ten seconds that
 *       readiness needs to notice a blocked applier or receiver.
 *   <li>L2 needs a command only while some server that may be promoted is healthy. A command may lead to another one.
 *       While the status says {@code unreachable-master}, it waits for a replica that has restarted with the default
 *       net timeout. It also waits for a hook that is running, and for a failover that the status announces.
 * </ol>
 */
public final class Liveness {

    /** A master that hangs is replaced after about 7 s if the net timeout of its replicas decides. */
    public static final long FAILOVER_MILLIS = 12_000;

    private static final long ELECTION_MILLIS = 5_000;

    /** After this time, a new master that gets no ACKs falls back to asynchronous replication. */
    private static final long ACK_TIMEOUT_MILLIS = 5_000;

    /** A statement whose response was lost times out after 30 s. */
    private static final long PATIENCE_MILLIS = 35_000;

    /** A replica that Heliograph has never repointed retries its connection once a minute. */
    private static final long CONVERGENCE_MILLIS = 70_000;

    /** The operator gives the leader this long to rejoin a server that has returned. */
    private static final long REJOIN_MILLIS = 5_000;

    private static final int MAX_COMMANDS = 5;

    private final Simulation sim;

    /** The servers that really had errant transactions when the status showed them, and that are still diverged. */
    private final Set<SimServer> diverged = new HashSet<>();

    private int checkedFailovers;

    public Liveness(Simulation sim) {
        this.sim = sim;
    }

    /** How often the first half of L1 was checked. */
    public int checkedFailovers() {
        return checkedFailovers;
    }

    /** Whether applications write to the published master. */
    public boolean isServed() {
        return sim.applications.servedBy() == sim.master()
                && sim.master().isRunning()
                && sim.master().isWritable();
    }

    private long slowestAckMillis() {
        return sim.servers.all().stream()
                .filter(SimServer::isAcknowledging)
                .mapToLong(SimServer::receiveLagMillis)
                .max()
                .orElse(0);
    }

    private long delayMillis() {
        FailoverPolicy.Timing usual = FailoverPolicy.Timing.DEFAULT;
        return Math.max(
                sim.setup.timing.delayMillis() - usual.delayMillis(),
                sim.setup.timing.effectiveStallTimeoutMillis() - usual.effectiveStallTimeoutMillis());
    }

    private long hookMillis() {
        return sim.setup.hooks().stream()
                .mapToLong(hook -> sim.setup.behaviour(hook).millis)
                .sum();
    }

    private boolean mayHookBlock() {
        return sim.setup.hooks().stream()
                .anyMatch(hook -> hook != Hook.POST_PROMOTE
                        && (hook != Hook.FENCE || sim.setup.requiredAcks == 0)
                        && !sim.setup.behaviour(hook).failure.isEmpty());
    }

    /**
     * Checks L1, if the leader says that it is ready.
     *
     * @param failMaster makes the master fail, and may change the leader
     * @return false if it is not ready
     */
    public boolean checkFailover(Runnable failMaster) {
        if (!(sim.status().readiness() instanceof Readiness.Ready ready)
                || !sim.cluster().policy().isAutomatic()
                || mayHookBlock()
                || ready.has(Warning.Kind.FAILOVER_LIMIT)
                || !isServed()) {
            return false;
        }
        SimServer old = sim.master();
        SimServer candidate = sim.servers.get(ready.candidate());
        long term = sim.log.term();
        // a maintenance can expire during the failover delay; S4 checks that it has
        List<SimServer> inMaintenance = sim.servers.all().stream()
                .filter(each -> sim.cluster()
                        .isInMaintenance(each.address(), sim.leader().wallMillis()))
                .toList();
        sim.trace("L1: " + ready);
        checkedFailovers++;
        failMaster.run();
        boolean blocksWrites = ready.has(Warning.Kind.WRITES_BLOCKED);
        long netTimeoutMillis = ready.has(Warning.Kind.SLOW_DETECTION) ? 60_000 : 0;
        BooleanSupplier isReplaced =
                () -> sim.master() != old && (blocksWrites ? sim.master().isWritable() : isServed());
        boolean isReplacedInTime = sim.runUntil(
                        isReplaced, FAILOVER_MILLIS + netTimeoutMillis + delayMillis() + hookMillis())
                || sim.runUntil(isReplaced, term == sim.log.term() ? 0 : ELECTION_MILLIS + delayMillis() + hookMillis())
                || (sim.master() != old
                        && sim.runUntil(
                                isReplaced,
                                Math.max(ACK_TIMEOUT_MILLIS, sim.setup.ackTimeoutMillis) + slowestAckMillis()));
        if (!isReplacedInTime && !isBlockedByCutBetweenReplicas(old)) {
            sim.check(
                    ((ready.has(Warning.Kind.NO_DONOR) || ready.has(Warning.Kind.VANISHED_NEIGHBOUR))
                                    && offersForcedFailover())
                            || (ready.has(Warning.Kind.LAGGING_REPLICA) && isWaitingForLaggingReplica(old)),
                    "L1: readiness said ready, but no replica has replaced the master in time");
            return true;
        }
        Long bound = ready.worstCaseLossMillis();
        sim.check(
                bound == null || sim.safety.losses.lostMillis(old) <= bound || (bound > 0 && term != sim.log.term()),
                "S2: the writes of " + sim.safety.losses.lostMillis(old) + " ms are lost, and readiness showed "
                        + bound);
        sim.check(
                ready.candidates().contains(sim.master().address()) || inMaintenance.contains(sim.master()),
                "L1: " + sim.master() + " was promoted, but readiness listed only " + ready.candidates());
        sim.expect("a node leads", ELECTION_MILLIS, () -> sim.log.leader() != null);
        sim.check(
                !sim.leader().reaches(candidate)
                        || candidate.missingOn(sim.master()).stream().allMatch(each -> !old.has(each)),
                "L1: " + sim.master() + " was promoted, but has less than " + candidate);
        return true;
    }

    private boolean isBlockedByCutBetweenReplicas(SimServer old) {
        return sim.master() != old
                && sim.cluster().policy().isStrict()
                && sim.status().has(Condition.WRITES_BLOCKED)
                && sim.servers.all().stream()
                        .anyMatch(each -> each != old && !sim.servers.isConnected(each, sim.master()));
    }

    /** Checks the second half of L1, if the leader says that it is blocked, and no deadline ends that meanwhile. */
    public void checkNoFailover(Runnable failMaster) {
        long millis = FAILOVER_MILLIS + delayMillis();
        if (!(sim.status().readiness() instanceof Readiness.Blocked blocked)
                || !isServed()
                || sim.cluster().isReparenting()
                || blocked.blockers().stream().allMatch(each -> each.kind() == Blocker.Kind.MAY_CATCH_UP)
                || endsARestrictionWithin(millis)) {
            return;
        }
        sim.trace("L1: " + blocked);
        failMaster.run();
        sim.check(
                !sim.runUntil(() -> sim.cluster().isReparenting(), millis)
                        || blocked.blockers().stream().anyMatch(this::isLiftedByFailedRebuild),
                "L1: a failover has started, although readiness said blocked");
    }

    /**
     * A rebuild that has erased nothing fails when it stays blocked, and returns its server to service. Its timeline
     * must say so.
     */
    private boolean isLiftedByFailedRebuild(Blocker blocker) {
        if (blocker.kind() != Blocker.Kind.OUT_OF_SERVICE) {
            return false;
        }
        RoleState roles = sim.cluster().roles();
        Rebuild rebuild = roles.of(blocker.server()).rebuild();
        return !roles.isOutOfService(blocker.server())
                && rebuild != null
                && rebuild.lastStep().type() == Step.Type.FAILED;
    }

    /** By the wall clock of any node, because any can become the leader. */
    private boolean endsARestrictionWithin(long millis) {
        FailoverRestrictions restrictions = sim.cluster().restrictions();
        LongSummaryStatistics clocks =
                sim.nodes.stream().mapToLong(SimNode::wallMillis).summaryStatistics();
        return Stream.concat(
                        Stream.of(restrictions.cooldownUntil()),
                        restrictions.pauses().stream().map(FailoverRestrictions.Pause::until))
                .anyMatch(end -> end > clocks.getMin() - 2_000 && end < clocks.getMax() + millis);
    }

    private boolean isWaitingForLaggingReplica(SimServer old) {
        Reparent.Wait wait = currentWait();
        if (wait == null || wait.server() == null || Blocker.of(wait).kind() != Blocker.Kind.WAITING) {
            return false;
        }
        SimServer replica = sim.servers.get(wait.server());
        return (replica.isApplying() && replica.hasRelayLog())
                || (replica.isReceiverStarted() && old.hasMoreThan(replica));
    }

    /** Every other blocker of the kind {@code WAITING} names a server. */
    private boolean isWaitingForHook() {
        Reparent.Wait wait = currentWait();
        return !sim.hooks.running().isEmpty()
                && wait != null
                && wait.server() == null
                && Blocker.of(wait).kind() == Blocker.Kind.WAITING;
    }

    /** What the running reparent waits for; null unless the status shows that. */
    private Reparent.@Nullable Wait currentWait() {
        Reparent.Wait wait =
                sim.cluster().isChangingMaster() ? sim.reparent().progress().waitingFor() : null;
        boolean isShown = wait != null
                && sim.status().conditions().stream()
                        .anyMatch(each -> each.server() == null
                                && each.kind() != Condition.FAILOVER_UNAVAILABLE
                                && each.facts().contains(wait.message()));
        return isShown ? wait : null;
    }

    /**
     * Checks L2.
     *
     * @param repair ends all faults
     */
    public void checkRecovery(Runnable repair) {
        for (int commands = 0;
                !sim.runUntil(this::isServed, PATIENCE_MILLIS + delayMillis() + hookMillis());
                commands++) {
            ClusterStatus status = sim.status();
            sim.check(status.condition() != Condition.NONE, "L2: no server accepts writes, and all is said to be well");
            sim.check(commands < MAX_COMMANDS, "L2: the commands do not give the cluster a master");
            if (status.has(Condition.UNREACHABLE_MASTER)
                    && sim.servers.all().stream()
                            .anyMatch(each -> each.isConnectedTo(sim.master())
                                    && each.status().hasLongNetTimeout())
                    && !sim.master().isRunning()) {
                sim.trace("the operator waits for the net timeout of a replica");
            } else if (isWaitingForHook()) {
                sim.trace("the operator waits for the hook");
            } else if (hasHealthyServer()) {
                sim.check(
                        sim.operator.follow(status) || announcesFailover(status) || explainsLateDetection(status),
                        "L2: no command helps: " + status);
            } else {
                repair.run();
            }
        }
    }

    /** The replica of a master that is cut off also stays connected until its net timeout. */
    private boolean explainsLateDetection(ClusterStatus status) {
        return status.has(Condition.UNREACHABLE_MASTER)
                && status.conditions().stream()
                        .anyMatch(each -> each.kind() == Condition.FAILOVER_UNAVAILABLE
                                && each.server() != null
                                && sim.servers.get(each.server()).status().hasLongNetTimeout());
    }

    /** A blocker can have ended a moment ago. The operator then waits, which counts as a command. */
    private boolean announcesFailover(ClusterStatus status) {
        return status.conditions().stream()
                        .anyMatch(each -> each.kind() == Condition.OPERATION_RUNNING
                                && each.server() == null
                                && sim.reparent().isFailover())
                || (status.has(Condition.DEAD_MASTER)
                        && sim.cluster().policy().isAutomatic()
                        && status.readiness() instanceof Readiness.Ready);
    }

    /**
     * Checks L2 for a semi-sync cluster that accepts writes.
     *
     * @param repair ends the faults of one server
     */
    public void checkProtection(Consumer<SimServer> repair) {
        BooleanSupplier isProtected = () ->
                !sim.cluster().policy().isLossless() || sim.cluster().roles().isProtected();
        for (int commands = 0; !sim.runUntil(isProtected, commands == 0 ? 0 : PATIENCE_MILLIS); commands++) {
            sim.run(1_000); // the status follows the log
            ClusterStatus status = sim.status();
            if (isProtected.getAsBoolean()) {
                return;
            }
            sim.check(!status.conditions().isEmpty(), "L2: the cluster is not protected, and all is said to be well");
            sim.check(commands < MAX_COMMANDS, "L2: the operator cannot get the cluster protected: " + status);
            namedServers(status).forEach(repair);
            if (!sim.runUntil(isProtected, REJOIN_MILLIS) && !sim.operator.follow(sim.status())) {
                sim.operator.repairServers();
            }
        }
    }

    /** The condition {@code committing-alone} asks for a replica to be repaired, without naming one. */
    private List<SimServer> namedServers(ClusterStatus status) {
        return sim.servers.all().stream()
                .filter(server -> (server != sim.master() && status.has(Condition.COMMITTING_ALONE))
                        || status.conditions().stream()
                                .anyMatch(each -> server.address().equals(each.server())
                                        || server.address().equals(each.cause())))
                .toList();
    }

    private boolean hasHealthyServer() {
        return sim.servers.all().stream()
                .anyMatch(each -> each.isHealthy()
                        && !sim.cluster().roles().isOutOfService(each.address())
                        && sim.leader().reaches(each)
                        && !sim.cluster().policy().noPromote().contains(each.address()));
    }

    /** Checks L2 for every server. All faults must have ended. */
    public void checkConvergence() {
        for (int round = 0; round < MAX_COMMANDS; round++) {
            checkRecovery(() -> {});
            if (sim.runUntil(() -> isEveryTenthSecond() && difference().isEmpty(), round == 0 ? 10_000 : 20_000)) {
                return;
            }
            if (!sim.operator.repairServers() && !sim.operator.follow(sim.status())) {
                break;
            }
        }
        sim.runUntil(() -> isEveryTenthSecond() && difference().isEmpty(), CONVERGENCE_MILLIS);
        sim.check(difference().isEmpty(), "L2: " + difference());
    }

    /**
     * Checks L3.
     *
     * @param down the servers that stay down; all other faults must have ended
     */
    public void checkHealing(Set<SimServer> down) {
        long millis = CONVERGENCE_MILLIS + delayMillis() + hookMillis();
        BooleanSupplier isHealed = () -> isEveryTenthSecond() && damage(down).isEmpty();
        if (!sim.runUntil(isHealed, millis) && hasStatus() && sim.status().awaitsFailoverLimit()) {
            sim.operator.run(Commands.RELEASE_FAILOVERS);
            sim.runUntil(isHealed, millis);
        }
        sim.check(damage(down).isEmpty(), "L3: " + damage(down));
    }

    /** One thing that the leader has yet to heal; empty if there is none. */
    private String damage(Set<SimServer> down) {
        if (!hasStatus()
                || !(isServed() || isStrictMasterAwaitingRebuild(down))
                || sim.cluster().isReparenting()) {
            return "no node leads, the master accepts no writes, or a reparent is running";
        }
        if (!sim.cluster().roles().rebuilding().isEmpty()) {
            return "a rebuild is running";
        }
        List<SimServer> usable = usableServers(down);
        if (canProtect(usable) && sim.cluster().policy().isLossless() && !isProtected()) {
            return "the cluster is not protected: " + sim.status();
        }
        if (canFailOver(usable) && !isReadyOrExempt(down)) {
            return "the cluster is not ready: " + sim.status();
        }
        return replicaDifference(usable);
    }

    private boolean needsManualRebuild(List<SimServer> usable) {
        return !canProtect(usable) && sim.servers.all().stream().anyMatch(this::awaitsManualRebuild);
    }

    /** A strict master blocks its writes for as long as the cluster cannot be protected. */
    private boolean isStrictMasterAwaitingRebuild(Set<SimServer> down) {
        return sim.cluster().policy().isStrict()
                && sim.master().isWritable()
                && sim.status().has(Condition.WRITES_BLOCKED)
                && needsManualRebuild(usableServers(down));
    }

    private boolean hasStatus() {
        return sim.log.leader() != null && sim.leader().status() != null;
    }

    /** For an asynchronous cluster, whether it is ready. */
    public boolean isProtected() {
        return sim.cluster().policy().isLossless() ? sim.cluster().roles().isProtected() : isReady();
    }

    public boolean isReady() {
        return sim.status().readiness() instanceof Readiness.Ready;
    }

    /** Whether these servers include a candidate, and enough replicas for the master's ACKs. */
    public boolean canFailOver(List<SimServer> usable) {
        return canProtect(usable) && usable.stream().filter(this::isPromotable).count() > 1;
    }

    /** Whether this server, which stays down, can remain in the semi-sync set until the operator acts. */
    public boolean mayStayInSet(SimServer down) {
        return (sim.setup.isStrict || sim.setup.requiredAcks > 1) && down.state() != SimServer.State.KILLED;
    }

    private boolean isReadyOrExempt(Set<SimServer> down) {
        return isReady()
                || (sim.status().has(Condition.FAILOVER_UNAVAILABLE)
                        && sim.status().readiness() instanceof Readiness.Blocked blocked
                        && blocked.blockers().stream()
                                .allMatch(each -> each.kind() == Blocker.Kind.COOLDOWN
                                        || (each.kind() == Blocker.Kind.UNSEEN_REPLICA
                                                && down.stream().anyMatch(this::mayStayInSet))));
    }

    /**
     * Returns whether it has had errant transactions. Its verdict stays if a crash discards them with its relay log.
     */
    private boolean noteDivergence(SimServer server) {
        if (server.hasMoreThan(sim.master())) {
            diverged.add(server);
        }
        return diverged.contains(server);
    }

    private boolean awaitsManualRebuild(SimServer server) {
        diverged.removeIf(each -> !sim.cluster().roles().of(each.address()).isDiverged());
        return sim.status().conditions().stream()
                        .anyMatch(each -> server.address().equals(each.server())
                                && ((each.kind() == Condition.ERRANT_TRANSACTIONS && noteDivergence(server))
                                        || (each.kind() == Condition.PURGED_TRANSACTIONS
                                                && server.needsPurgedOf(sim.master()))))
                && !sim.erasures.isDueAutomatically(server);
    }

    /**
     * The servers that neither stay down nor wait for a manual rebuild, and are not below such an intermediate master.
     */
    public List<SimServer> usableServers(Set<SimServer> down) {
        Predicate<SimServer> isLost = server -> down.contains(server) || awaitsManualRebuild(server);
        return sim.servers.all().stream()
                .filter(isLost.negate())
                .filter(each -> {
                    Integer above = sim.setup.intermediateMasters.get(each.index() + 1);
                    return above == null || each.source() != sim.db(above) || !isLost.test(sim.db(above));
                })
                .toList();
    }

    /**
     * Whether these servers are enough for a master and its ACKs or, without semi-sync, for a master and a candidate.
     */
    public boolean canProtect(List<SimServer> servers) {
        IntStream numbers = servers.stream().mapToInt(each -> each.index() + 1);
        return sim.setup.requiredAcks > 0
                ? numbers.filter(sim.setup::sendsAcks).count() > sim.setup.requiredAcks
                : numbers.filter(each -> !sim.setup.noPromote.contains(each)).count() > 1;
    }

    private boolean isEveryTenthSecond() {
        return sim.now() % 100 == 0;
    }

    /** One way in which the cluster is not as it should be; empty if there is none. */
    public String difference() {
        SimServer master = sim.master();
        RegisteredCluster cluster = sim.cluster();
        if (!isServed()
                || cluster.isReparenting()
                || (cluster.policy().isLossless() && !cluster.roles().isProtected())) {
            return "the master accepts no writes, a reparent is running, or the cluster is not protected";
        }
        if (master.source() != null
                || ((cluster.semiSync().requiredAcks() > 0 || sim.setup.ackTimeoutMillis > 0)
                        && !master.waitsForAcks())) {
            return "the master has a source, or does not wait for ACKs";
        }
        String ofReplicas = replicaDifference(sim.servers.all());
        if (!ofReplicas.isEmpty()) {
            return ofReplicas;
        }
        for (SimNode node : sim.nodes) {
            ClusterStatus status = node.status();
            if (!master.address().equals(sim.applications.published(node.index()))) {
                return "the store of " + node + " does not name " + master;
            }
            if (status == null || !isAcceptable(status)) {
                return node + " shows " + status;
            }
        }
        // just after a publication, the status does not show the faults of the replicas yet
        return sim.servers.all().stream()
                // under the master's id, a write on a replica that is behind gets a GTID that the master has, too
                .filter(each -> each.hasMoreThan(master) && !each.hasTakenDuplicateId)
                .map(each -> each + " has data that the master lacks")
                .findFirst()
                .orElse("");
    }

    private String replicaDifference(List<SimServer> servers) {
        SimServer master = sim.master();
        RegisteredCluster cluster = sim.cluster();
        for (SimServer each : servers) {
            if (each != master && (each.isWritable() || each.waitsForAcks() || !each.replicatesFrom(master))) {
                return each + " is not a replica of " + master;
            }
            if (each != master
                    && each.source() != master
                    && sim.operator.mustTidy
                    && sim.setup.sendsAcks(each.index() + 1)) {
                return each + " is to send ACKs, but the operator has left it below an intermediate master";
            }
            if (each != master
                    && !each.isAcknowledging()
                    && sim.setup.sendsAcks(each.index() + 1)
                    && sim.setup.ackTimeoutMillis > 0) {
                return each + " has not kept its semi-sync setting";
            }
            if (each != master
                    && sim.setup.ackTimeoutMillis == 0
                    && hasWrongAcks(each, servers)
                    && cluster.policy().isAutomatic()) {
                return each + (each.isAcknowledging() ? " sends" : " does not send") + " ACKs";
            }
        }
        return "";
    }

    /** A replica that is never promoted may send ACKs only if too few others do. */
    private boolean hasWrongAcks(SimServer replica, List<SimServer> servers) {
        List<SimServer> senders = expectedSenders(servers);
        if (senders.contains(replica) && !isPromotable(replica)) {
            return replica.isAcknowledging()
                    && senders.stream().filter(this::isPromotable).count() > sim.setup.requiredAcks;
        }
        return replica.isAcknowledging() != senders.contains(replica);
    }

    /** Those of these servers from which the settings allow ACKs. */
    public List<SimServer> expectedSenders(List<SimServer> servers) {
        SimServer master = sim.master();
        List<SimServer> direct = servers.stream()
                .filter(each -> sim.setup.requiredAcks > 0 && each.source() == master && !each.isDelayed())
                .toList();
        List<SimServer> distant = direct.stream()
                .filter(each -> !sim.setup.areNeighbours(each, master))
                .toList();
        return sim.setup.acksFrom == AcksFrom.OTHER_DATA_CENTRE && distant.size() >= sim.setup.requiredAcks
                ? distant
                : direct;
    }

    public boolean isPromotable(SimServer server) {
        return !sim.setup.noPromote.contains(server.index() + 1);
    }

    /** Some clusters have no replica that could be promoted. */
    private boolean isAcceptable(ClusterStatus status) {
        return status.conditions().stream().allMatch(each -> each.remedy().equals(Advice.REMOVE_ACKS_OPTION))
                || (status.readiness() instanceof Readiness.Blocked blocked
                        && blocked.blockers().stream()
                                .allMatch(each -> each.kind() == Blocker.Kind.NO_CANDIDATE
                                        || each.kind() == Blocker.Kind.NO_PROMOTE
                                        || each.kind() == Blocker.Kind.OTHER_DATA_CENTRE));
    }

    private boolean offersForcedFailover() {
        Remedy.LastResort lastResort = sim.status().worst().remedy().lastResort();
        return lastResort != null
                && lastResort.action() != null
                && lastResort.action().kind() == Remedy.Action.Kind.FORCE_FAILOVER;
    }
}
