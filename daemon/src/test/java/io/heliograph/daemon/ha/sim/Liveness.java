package io.heliograph.daemon.ha.sim;

import io.heliograph.command.FailoverPolicy;
import io.heliograph.daemon.ha.model.Blocker;
import io.heliograph.daemon.ha.model.ClusterStatus;
import io.heliograph.daemon.ha.model.Condition;
import io.heliograph.daemon.ha.model.Hook;
import io.heliograph.daemon.ha.model.Readiness;
import io.heliograph.fsm.RegisteredCluster;
import java.util.function.BooleanSupplier;

/**
 * Checks the liveness properties. Each check advances the simulation.
 *
 * <dl>
 *   <dt>L1<dd>If readiness says {@code Ready(X)} and only the master fails, a candidate that it has listed accepts writes within
 *       the documented time, under any leader, unless a hook vetoes.
 *   <dt>L2<dd>A cluster without a writable master shows a blocker, and an operator who runs its command gets a writable master.
 *   <dt>L3<dd>After the faults end, every server converges to the settings of its role, and every deadline takes effect when it expires.
 * </dl>
 *
 * <h2>Exemptions beyond the design</h2>
 *
 * <ol>
 *   <li>L1 and L2 add the time of the hooks. L1 adds that of an election, and of the fallback of a new master without ACKs.
 *   <li>L1 and L2 add a longer failover delay, and L1 adds it again for a leader that has restarted. L1 also adds an ordinary semi-sync
 *       timeout, for which the first commit of a new master without replicas waits.
 *   <li>L1 adds the receive lag of a slow semi-sync replica, which delays every commit of the new master (seed 151).
 *   <li>L1 is not checked while a statement whose response was lost is still timing out: the leader cannot use that server meanwhile.
 *       Nor is it checked in the ten seconds that readiness needs to notice a blocked applier.
 *   <li>L1 accepts a blocker if readiness has warned that a semi-sync replica which cannot be promoted may get the last transaction.
 *   <li>L2 needs a command only while some server that may be promoted is healthy; otherwise the operator repairs the servers first. A
 *       command may lead to another one.
 *   <li>Before L3, the operator rebuilds the servers that have errant transactions, restarts appliers that stopped on an error, and ends
 *       maintenance that has not expired. The operator also repoints the servers where
 *       Heliograph does not promise to: without automatic failover, and after an abort, a restore, or a promotion by hand.
 * </ol>
 */
final class Liveness {

    /** {@code docs/how-to/failover.md} promises about 7 s for a master that hangs. */
    static final long FAILOVER_MILLIS = 12_000;

    private static final long ELECTION_MILLIS = 5_000;

    /** After this time, a new master that gets no ACKs falls back to asynchronous replication. */
    private static final long ACK_TIMEOUT_MILLIS = 5_000;

    /** A statement whose response was lost times out after 30 s. */
    private static final long PATIENCE_MILLIS = 35_000;

    /** A replica that Heliograph has never repointed retries its connection once a minute. */
    private static final long CONVERGENCE_MILLIS = 70_000;

    private static final int MAX_COMMANDS = 5;

    private final Simulation sim;

    Liveness(Simulation sim) {
        this.sim = sim;
    }

    /** Whether applications write to the published master. */
    boolean isServed() {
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
        return sim.setup.timing.delayMillis() - FailoverPolicy.Timing.DEFAULT.delayMillis();
    }

    private long hookMillis() {
        return sim.setup.hooks().stream()
                .mapToLong(hook -> sim.setup.behaviour(hook).millis)
                .sum();
    }

    private boolean mayHookBlock() {
        return sim.setup.hooks().stream()
                .anyMatch(hook -> hook != Hook.POST_PROMOTE
                        && !sim.setup.behaviour(hook).failure.isEmpty());
    }

    /**
     * Checks L1, if the leader says that it is ready.
     *
     * @param failMaster makes the master fail, and may change the leader
     * @return false if it is not ready
     */
    boolean checkFailover(Runnable failMaster) {
        if (!(sim.status().readiness() instanceof Readiness.Ready ready)
                || !sim.cluster().policy().isAutomatic()
                || mayHookBlock()
                || !isServed()) {
            return false;
        }
        SimServer old = sim.master();
        SimServer candidate = sim.servers.get(ready.candidate());
        long term = sim.log.term();
        sim.trace("L1: " + ready);
        failMaster.run();
        boolean blocksWrites = warns(ready, "writes would block");
        long netTimeoutMillis = warns(ready, "needs 60 s to detect a dead master") ? 60_000 : 0;
        BooleanSupplier isReplaced =
                () -> sim.master() != old && (blocksWrites ? sim.master().isWritable() : isServed());
        boolean isReplacedInTime = sim.runUntil(
                        isReplaced, FAILOVER_MILLIS + netTimeoutMillis + delayMillis() + hookMillis())
                || sim.runUntil(isReplaced, term == sim.log.term() ? 0 : ELECTION_MILLIS + delayMillis() + hookMillis())
                || (sim.master() != old
                        && sim.runUntil(
                                isReplaced,
                                Math.max(ACK_TIMEOUT_MILLIS, sim.setup.ackTimeoutMillis) + slowestAckMillis()));
        if (!isReplacedInTime) {
            sim.check(
                    warns(ready, "cannot pass transactions on")
                            && sim.status().command().endsWith("--force"),
                    "L1: readiness said ready, but no replica has replaced the master in time");
            return true;
        }
        sim.check(
                ready.candidates().contains(sim.master().address()),
                "L1: " + sim.master() + " was promoted, but readiness listed only " + ready.candidates());
        sim.check(
                candidate.missingOn(sim.master()).stream().allMatch(each -> !old.has(each)),
                "L1: " + sim.master() + " was promoted, but has less than " + candidate);
        return true;
    }

    private static boolean warns(Readiness.Ready ready, String text) {
        return ready.warnings().stream().anyMatch(warning -> warning.contains(text));
    }

    /**
     * Checks L2.
     *
     * @param repair ends all faults
     */
    void checkRecovery(Runnable repair) {
        for (int commands = 0;
                !sim.runUntil(this::isServed, PATIENCE_MILLIS + delayMillis() + hookMillis());
                commands++) {
            ClusterStatus status = sim.status();
            sim.check(status.condition() != Condition.NONE, "L2: no server accepts writes, and all is said to be well");
            sim.check(commands < MAX_COMMANDS, "L2: the commands do not give the cluster a master");
            if (hasHealthyServer()) {
                sim.check(sim.operator.follow(status), "L2: no command helps: " + status);
            } else {
                repair.run();
            }
        }
    }

    private boolean hasHealthyServer() {
        return sim.servers.all().stream()
                .anyMatch(each -> each.isHealthy()
                        && sim.leader().reaches(each)
                        && !sim.cluster().policy().noPromote().contains(each.address()));
    }

    /** Checks L3. All faults must have ended. */
    void checkConvergence() {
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
        sim.check(difference().isEmpty(), "L3: " + difference());
    }

    private boolean isEveryTenthSecond() {
        return sim.now() % 100 == 0;
    }

    /** One way in which the cluster is not as it should be; empty if there is none. */
    String difference() {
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
        for (SimServer each : sim.servers.all()) {
            if (each != master && (each.isWritable() || each.waitsForAcks() || !each.replicatesFrom(master))) {
                return each + " is not a replica of " + master;
            }
            if (each != master
                    && !each.isAcknowledging()
                    && sim.setup.sendsAcks(each.index() + 1)
                    && sim.setup.ackTimeoutMillis > 0) {
                return each + " has not kept its semi-sync setting";
            }
            if (each != master
                    && sim.setup.ackTimeoutMillis == 0
                    && each.isAcknowledging()
                            != cluster.policy().semiSync().servers().contains(each.address())
                    && cluster.policy().isAutomatic()) {
                return each + (each.isAcknowledging() ? " sends" : " does not send") + " ACKs";
            }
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
        return "";
    }

    /** Some clusters have no replica that could be promoted. */
    private boolean isAcceptable(ClusterStatus status) {
        return status.conditions().stream().allMatch(each -> each.kind() == Condition.ACKS_AT_STARTUP)
                || (status.readiness() instanceof Readiness.Blocked blocked
                        && blocked.blockers().stream()
                                .allMatch(each -> each.kind() == Blocker.Kind.NO_CANDIDATE
                                        || each.kind() == Blocker.Kind.NO_PROMOTE
                                        || each.kind() == Blocker.Kind.OTHER_DATA_CENTRE));
    }
}
