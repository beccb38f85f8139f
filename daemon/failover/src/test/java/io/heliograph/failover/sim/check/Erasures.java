package io.heliograph.failover.sim.check;

import io.heliograph.command.Command;
import io.heliograph.command.failover.LossFinding;
import io.heliograph.command.failover.Rebuild;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.ServerState;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.SimServer.Transaction;
import io.heliograph.failover.sim.Simulation;
import io.heliograph.fsm.RegisteredCluster;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Checks S7 against the servers' real transactions, which stay distinct when their GTIDs are reused: a rebuild erases
 * none that exists nowhere else, unless it was saved, or the operator has chosen to discard it. It erases no master, no
 * replica of the semi-sync set and no writable server, and an automatic one erases no write that an application was
 * told of. Released commits whose evidence is lost need only be saved; see {@link Findings}. An erased server is
 * neither promoted nor copied.
 */
public final class Erasures {

    private final Simulation sim;
    private final Set<Transaction> saved = new HashSet<>();
    private final Set<Transaction> acknowledged = new HashSet<>();
    private final Set<SimServer> erased = new HashSet<>();

    /**
     * The masters that a lossless failover has replaced, and that have not been erased or promoted since.
     */
    private final Set<SimServer> replacedWithoutLoss = new HashSet<>();

    /** The replicas that had more than the new master at a lossless failover, and have not been erased since. */
    private final Set<SimServer> leftBehind = new HashSet<>();

    private int count;

    public Erasures(Simulation sim) {
        this.sim = sim;
    }

    /** How often a server has been erased. */
    public int count() {
        return count;
    }

    public boolean areSaved(List<Transaction> transactions) {
        return saved.containsAll(transactions);
    }

    /** For L3: whether the operator may leave the rebuild of this server to the leader. */
    boolean isDueAutomatically(SimServer server) {
        SimServer master = sim.master();
        return sim.cluster().policy().isAutoRebuild()
                && (server.source() == null ? replacedWithoutLoss.contains(server) : leftBehind.contains(server))
                && !(sim.cluster().roles().of(server.address()).noLossProof()
                        instanceof ServerState.NoLossProof.Refuted)
                && server.missingOn(master).stream().noneMatch(server::hasPurged)
                && sim.status().conditions().stream().noneMatch(each -> each.kind() == Condition.REBUILD_STALLED)
                && sim.servers.all().stream()
                        .filter(each ->
                                each.status().version().equals(server.status().version()))
                        .anyMatch(each -> each == master
                                ? hasThirdCopy(server)
                                : each.replicatesFrom(master)
                                        && each.isHealthy()
                                        && !each.isDelayed()
                                        && !each.hasMoreThan(master));
    }

    /** Whether the leader reaches a complete copy that is neither the master nor this server. */
    private boolean hasThirdCopy(SimServer server) {
        return sim.servers.all().stream()
                .anyMatch(each -> each != server
                        && each != sim.master()
                        && !erased.contains(each)
                        && each.isHealthy()
                        && sim.leader().reaches(each));
    }

    void onAck(Transaction transaction) {
        acknowledged.add(transaction);
    }

    public void onSaved(List<Transaction> transactions) {
        saved.addAll(transactions);
    }

    /** The server has complete data again. */
    public void onCopied(SimServer server) {
        erased.remove(server);
    }

    /** A restored group knows nothing of later failovers and rebuilds. */
    public void onRestore() {
        replacedWithoutLoss.clear();
        leftBehind.clear();
        erased.clear();
    }

    public void onErase(SimServer server, Rebuild rebuild) {
        RoleState roles = sim.cluster().roles();
        sim.check(
                server != sim.master() && !server.isWritable(),
                "S7: " + server + " is erased although it is the master, or writable");
        sim.check(
                !roles.of(server.address()).isInSemiSyncSet()
                        && roles.of(server.address()).isIncomplete(),
                "S7: " + server + " is erased as " + roles.of(server.address()));
        sim.check(
                !erased.contains(sim.servers.get(rebuild.plan().donor())),
                "S7: the donor of " + server + " is incomplete");
        List<Transaction> unique = server.transactions().stream()
                .filter(each -> sim.servers.all().stream().noneMatch(other -> other != server && other.has(each)))
                .toList();
        sim.check(
                rebuild.plan().discardsErrant() || areSaved(unique),
                "S7: " + server + " is erased without a copy of " + unique);
        sim.check(
                !rebuild.plan().isAutomatic() || unique.stream().noneMatch(acknowledged::contains),
                "S7: an automatic rebuild erases acknowledged writes of " + server);
        sim.check(
                !rebuild.plan().isAutomatic()
                        || roles.of(server.address()).noLossProof().finding() != LossFinding.POSSIBLY_ACKNOWLEDGED,
                "S7: an automatic rebuild erases released commits of " + server);
        sim.check(
                !rebuild.plan().isAutomatic()
                        || sim.servers.all().stream()
                                .anyMatch(each -> each != server && each != sim.master() && !erased.contains(each)),
                "S7: an automatic rebuild erases " + server + ", the last other copy");
        erased.add(server);
        replacedWithoutLoss.remove(server);
        leftBehind.remove(server);
        count++;
    }

    public void onCommit(Command command, RegisteredCluster before) {
        SimServer old = sim.servers.get(before.master().address());
        replacedWithoutLoss.removeIf(server -> server == sim.master() || server.source() != null);

        if (old == sim.master()) {
            return;
        }
        sim.check(!erased.contains(sim.master()), "S5: the erased " + sim.master() + " is published");
        boolean isLossless = command instanceof Command.PromoteMaster
                && sim.reparent().kind() == Reparent.Kind.AUTOMATIC_FAILOVER
                && before.roles().isProtected();
        if (isLossless) {
            replacedWithoutLoss.add(old);
            sim.servers.all().stream()
                    .filter(each -> each.source() == old && each.hasMoreThan(sim.master()) && !each.isDelayed())
                    .forEach(leftBehind::add);
        } else if (sim.master().isWritable()
                || sim.cluster().reparentOrNull() == null
                || sim.reparent().isFailover()) {
            replacedWithoutLoss.clear();
            leftBehind.clear();
        }
    }
}
