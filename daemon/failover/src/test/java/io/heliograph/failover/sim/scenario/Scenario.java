package io.heliograph.failover.sim.scenario;

import static io.heliograph.failover.sim.check.Liveness.FAILOVER_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.ServerState;
import io.heliograph.command.failover.Step;
import io.heliograph.command.remedy.Remedy;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.control.step.Effect;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.Readiness;
import io.heliograph.failover.sim.Network;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.Simulation;
import io.heliograph.failover.sim.check.Liveness;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/** A scripted run of the {@link Simulation}. {@link Safety} is checked throughout, as in a random history. */
abstract class Scenario {

    static final String MARIADB = SimServer.MARIADB;
    static final String MYSQL = SimServer.MYSQL;
    static final long HOUR = 3_600_000;

    Simulation sim;
    Liveness liveness;
    SimServer db1;
    SimServer db2;

    /** The last server. */
    SimServer last;

    /** Returns when every node has probed the cluster for a while. */
    void start(Setup setup) {
        sim = new Simulation(1, setup);
        liveness = new Liveness(sim);
        db1 = sim.db(1);
        db2 = sim.db(2);
        last = sim.db(setup.versions.size());
        sim.run(4_000);
    }

    /**
     * Returns when {@code db2} has replaced {@code db1}, which stays dead, and the cluster is ready for the next
     * failover.
     */
    void startWithDb2AsMaster(Setup setup) {
        start(setup);
        sim.operator.prefer(db2);
        db1.kill();
        expectMaster(db2);
        expectCompletion();
        heliograph("acknowledge orders");
        sim.run(4_000);
    }

    /** Runs {@code heliograph COMMAND}, which must be accepted. */
    void heliograph(String command) {
        boolean isAccepted = sim.operator.run("heliograph " + command);
        sim.check(isAccepted, "refused: " + command + " " + sim.operator.refusal);
    }

    /** The command of the worst condition's safe step; empty if it has none. */
    String safeCommand() {
        return sim.status().worst().remedy().command();
    }

    /** The command of the worst condition's last resort; empty if it has none. */
    String lastResort() {
        return lastResortOf(sim.status().worst().remedy());
    }

    static String lastResortOf(Remedy remedy) {
        return remedy.lastResort() == null ? "" : remedy.lastResort().command();
    }

    /** Waits for a condition, and returns its message together with its advice. */
    String awaitText(Condition kind, long millis) {
        sim.expect("the status shows " + kind, millis, () -> sim.status().has(kind));
        ActiveCondition shown = sim.status().conditions().stream()
                .filter(each -> each.kind() == kind)
                .findFirst()
                .orElseThrow();
        return shown.message() + shown.remedy().afterMessage();
    }

    void runShownCommand() {
        sim.check(sim.operator.follow(sim.status()), "the command does not work: " + sim.status());
    }

    void expectMaster(SimServer server) {
        expectMaster(server, FAILOVER_MILLIS);
    }

    void expectMaster(SimServer server, long millis) {
        sim.expect(server + " serves the applications", millis, () -> sim.master() == server && liveness.isServed());
    }

    /** Waits until another server has replaced {@code db1}. */
    void expectFailover() {
        sim.expect(
                "a replica serves the applications", FAILOVER_MILLIS, () -> sim.master() != db1 && liveness.isServed());
    }

    void expectNoPromotion(long millis) {
        sim.expectAlways("no replica is promoted", millis, () -> sim.master() == db1);
        assertThat(sim.writable()).isSubsetOf(db1);
    }

    void expectCompletion() {
        sim.expect("the reparent is complete", 20_000, () -> !sim.cluster().isReparenting());
    }

    void expectPhase(Reparent.Phase phase) {
        sim.expect(
                "the phase is " + phase,
                FAILOVER_MILLIS,
                () -> sim.cluster().isReparenting() && sim.reparent().phase() == phase);
    }

    void expectProtection(long millis) {
        sim.expect(
                "the cluster is protected", millis, () -> sim.cluster().roles().isProtected());
    }

    /** Waits until the log relies on the ACKs of this replica's current process. */
    void expectProtectionBy(SimServer replica) {
        sim.expect(
                replica + " protects the cluster",
                8_000,
                () -> sim.cluster().roles().isProtected()
                        && replica.isAcknowledging()
                        && stateOf(replica).isInSemiSyncSet()
                        && !stateOf(replica).isUnverified());
    }

    ServerState stateOf(SimServer server) {
        return sim.cluster().roles().of(server.address());
    }

    Readiness.Ready ready() {
        sim.check(sim.status().readiness() instanceof Readiness.Ready, "not ready: " + sim.status());
        return (Readiness.Ready) sim.status().readiness();
    }

    /** The most important blocker of an automatic failover. */
    Blocker blocker() {
        sim.check(sim.status().readiness() instanceof Readiness.Blocked, "not blocked: " + sim.status());
        return ((Readiness.Blocked) sim.status().readiness()).blockers().get(0);
    }

    List<Step.Type> stepTypes() {
        return sim.reparent().timeline().stream().map(Step::type).toList();
    }

    /** The texts of all steps of this type. */
    String steps(Step.Type type) {
        return sim.reparent().timeline().stream()
                .filter(step -> step.type() == type)
                .map(Step::text)
                .collect(Collectors.joining("\n"));
    }

    /**
     * Applies a fault to the first statement on this server that starts with this text. Returns whether that has
     * happened.
     */
    BooleanSupplier interfereOnce(SimServer server, String statement, Simulation.Interference fault) {
        boolean[] hasHappened = {false};
        sim.interference = (target, text) -> {
            boolean isHit = !hasHappened[0] && target == server && text.startsWith(statement);
            hasHappened[0] |= isHit;
            return isHit ? fault : Simulation.Interference.NONE;
        };
        return () -> hasHappened[0];
    }

    static boolean isCommitOf(Class<? extends Command> type, Effect effect) {
        return effect instanceof Effect.Start start
                && start.call() instanceof Call.Commit commit
                && type.isInstance(commit.command());
    }

    /** Drops the packets between a replica and {@code db1}; the replica notices that after its net timeout. */
    Runnable cutFromMaster(SimServer replica) {
        return sim.network.cut(Network.host(replica), Network.host(db1));
    }

    /** Leaves {@code db1} and the application of its data centre alone with each other. */
    Runnable isolateMasterWithApplication() {
        return sim.network.isolate(List.of(Network.host(db1), Network.application(0)));
    }
}
