package io.heliograph.failover.sim.check;

import io.heliograph.command.Command;
import io.heliograph.command.failover.LossOutcome;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.Step;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.Simulation;
import io.heliograph.fsm.MasterChange;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Checks that a reported loss is never below the real one (S2). It compares each failover's report with all
 * acknowledged writes of the old master that the new one lacks, whether any node could see them or not, and also those
 * after the promotion.
 *
 * <p>GTIDs can lie after a duplicate id, a crash without durable commits, or a forced failover. The outcome must still
 * not be that nothing is lost. But a count need only include the writes that the old master's GTIDs reveal, and a
 * period is checked only if the failover was not forced, and GTIDs hide no lost write.
 */
public final class Losses {

    private record Failover(Reparent reparent, List<SimServer.Transaction> lost) {

        Optional<Step> step(Step.Type type) {
            return Step.first(type, reparent.timeline());
        }
    }

    private final Simulation sim;

    /** By old master, until that is promoted again. */
    private final Map<SimServer, Failover> failovers = new HashMap<>();

    /** A write counts from when its commit returns, which a semi-sync timeout can delay. */
    private final Map<SimServer.Transaction, Long> acknowledgedAt = new HashMap<>();

    Losses(Simulation sim) {
        this.sim = sim;
    }

    void onAck(SimServer.Transaction transaction) {
        acknowledgedAt.put(transaction, sim.now());
    }

    /** @param lost the acknowledged writes that the new master lacks, oldest first */
    void onFailover(SimServer old, Reparent reparent, List<SimServer.Transaction> lost) {
        Failover failover = new Failover(reparent, new ArrayList<>(lost));
        failovers.put(old, failover);
        sim.check(
                lost.isEmpty()
                        || !(changeOf(old).outcome() instanceof LossOutcome.Kept)
                        || sim.safety.isUnforeseeable(lost),
                "S2: " + lost.size() + " writes are lost, and the outcome is that none is");
        checkCount(changeOf(old));
        Optional<Step> report = failover.step(Step.Type.DATA_LOSS);
        boolean mayGtidsLie = reparent.kind() == Reparent.Kind.FORCED_FAILOVER
                || lost.stream().anyMatch(sim.master()::claimsGtidOf);
        sim.check(
                mayGtidsLie
                        || report.map(Step::maxLostSeconds).stream().allMatch(max -> lostMillis(old) <= 1_000 * max),
                "S2: the writes of " + lostMillis(old) + " ms are lost, and the timeline says: " + report);
    }

    void onAckAfterFailover(SimServer old, SimServer.Transaction transaction) {
        Failover failover = failovers.get(old);
        if (failover != null) {
            failover.lost.add(transaction);
            sim.check(
                    failover.step(Step.Type.NOT_FENCED).isPresent(),
                    "S1: the replaced " + old + " acknowledges a write, and the timeline calls it fenced");
            sim.check(
                    failover.step(Step.Type.DATA_LOSS)
                            .filter(step -> step.maxLostSeconds() == null)
                            .isPresent(),
                    "S2: " + old + " is not fenced, and the timeline reports no loss, or a bounded one");
        }
    }

    void onMeasured(Command.RecordLoss record) {
        MasterChange change = sim.log.state().history().all().stream()
                .filter(each -> each.revision().value() == record.revision())
                .findFirst()
                .orElseThrow();
        SimServer old = sim.servers.get(change.from());
        Failover failover = failovers.get(old);
        if (failover != null && failover.reparent.id() < change.revision().index()) {
            List<SimServer.Transaction> lost = failover.lost.stream()
                    .filter(each -> !sim.master().has(each) && (record.loss().isExact() || old.has(each)))
                    .toList();
            long evident = lost.stream()
                    .filter(each -> old.has(each) && !sim.master().claimsGtidOf(each))
                    .count();
            sim.check(
                    record.loss().count() >= evident,
                    "S2: " + old + " shows " + evident + " lost writes, and the history says " + record.loss());
            sim.check(
                    lost.isEmpty() || !(change.outcome() instanceof LossOutcome.Kept),
                    "S2: " + old + " had " + lost.size() + " lost writes, and the outcome is that none is lost");
        }
        // level 1 cannot record how many of the measured commits have only waited
        if (sim.log.state().level() >= LossOutcome.LEVEL
                && record.loss().saved().isEmpty()
                && !change.outcome().equals(change.outcomeAtPromotion())) {
            checkCount(change);
        }
        sim.check(
                !(change.outcome() instanceof LossOutcome.Kept) || !sim.safety.findings.hasLostCommits(old),
                "S2: " + old + " has released commits, and the outcome is that none is lost");
    }

    /**
     * A commit that has only waited is no loss, unless a replica has it, and can have sent its ACK. No probe shows
     * whether a client was still connected when the operator released its commit.
     */
    private void checkCount(MasterChange change) {
        SimServer old = sim.servers.get(change.from());
        boolean mayGtidsLie = old.lostCommits > 0;
        if (change.outcome() instanceof LossOutcome.Lost lost && !sim.operator.mustTidy && !mayGtidsLie) {
            long others = sim.servers.all().stream()
                    .flatMap(
                            server -> server.received().stream().filter(each -> server != old || old.hasAnswered(each)))
                    .distinct()
                    .filter(each -> !acknowledgedAt.containsKey(each)
                            && !sim.servers.get(change.to()).hasLogged(each))
                    .count();
            sim.check(
                    lost.atLeast() <= Math.max(1, lostBy(change) + others),
                    "S6: commits that only waited count in " + lost);
        }
    }

    private MasterChange changeOf(SimServer old) {
        return sim.log
                .state()
                .history()
                .lastReplacing(Simulation.ALIAS, old.address())
                .orElseThrow();
    }

    /** The number of writes that applications saw succeed, and that the new master lacks. */
    long lostBy(MasterChange change) {
        SimServer next = sim.servers.get(change.to());
        return acknowledgedAt.keySet().stream().filter(each -> !next.has(each)).count();
    }

    /** The period of acknowledged writes that the failover of this master has lost so far. */
    public long lostMillis(SimServer old) {
        List<SimServer.Transaction> lost =
                failovers.containsKey(old) ? failovers.get(old).lost() : List.of();
        return lost.isEmpty() ? 0 : acknowledgedAt.get(lost.get(lost.size() - 1)) - acknowledgedAt.get(lost.get(0));
    }

    void forget(SimServer server) {
        failovers.remove(server);
    }
}
