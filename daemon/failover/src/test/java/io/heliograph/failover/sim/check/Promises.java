package io.heliograph.failover.sim.check;

import io.heliograph.command.remedy.Remedy;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.model.ClusterStatus;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.Simulation;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Holds the advice to its word (L2). After the operator has taken a safe step, no acknowledged write is lost. After a
 * last resort, no more are lost than its cost has announced. A promise lasts until the next command, or until
 * applications write again.
 *
 * <p>A failover may lose what its dry run shows. Any other last resort may lose nothing, unless it is exempt.
 *
 * <h2>Exemptions</h2>
 *
 * <ol>
 *   <li>Only writes count that some server still had when the operator acted.
 *   <li>A last resort that {@link #announcesUnknownLoss} promises nothing. Nor does a failover without a bound.
 * </ol>
 */
public final class Promises {

    private static final Pattern DRASTIC =
            Pattern.compile("--force|heliograph unsafe |--no-strict|--max-data-loss|--discard|_enabled = 0");
    private static final long SETTLING_MILLIS = 2_000;

    private record Promise(String advice, long maxLost, long since, Set<SimServer.Transaction> existing) {}

    private final Simulation sim;
    private @Nullable Promise current;

    public Promises(Simulation sim) {
        this.sim = sim;
    }

    /** Call for each status that a node shows. */
    public void check(ClusterStatus status) {
        for (ActiveCondition each : status.conditions()) {
            boolean lacksStep = each.remedy().step().isEmpty() && each.severity() != Condition.Severity.OK;
            if (lacksStep || DRASTIC.matcher(each.remedy().command()).find()) {
                sim.check(false, "L2: the safe step is missing, or drastic: " + each);
            }
        }
    }

    public void beforeSafeStep(Remedy remedy) {
        begin(remedy.step(), 0);
    }

    public void beforeLastResort(Remedy.LastResort last) {
        Remedy.Action.Kind kind = last.action() == null ? null : last.action().kind();
        if (kind == Remedy.Action.Kind.FORCE_FAILOVER || announcesUnknownLoss(last)) {
            end();
        } else if (kind == Remedy.Action.Kind.FAILOVER) {
            sim.operator
                    .preflight(List.of(last.command().split(" ")))
                    .failoverPlan()
                    .filter(plan -> plan.isBounded() && plan.caveats().isEmpty())
                    .ifPresentOrElse(
                            plan -> begin(
                                    last.cost(),
                                    plan.isLossless()
                                            ? 0
                                            : plan.countableMissing().size()),
                            this::end);
        } else {
            begin(last.cost(), 0);
        }
    }

    private boolean announcesUnknownLoss(Remedy.LastResort last) {
        Remedy ofHold = Advice.releasingFailover(Remedy.of(last.step(), last.command(), last.action()));
        return Stream.concat(Stream.of(ofHold), withUnknownLoss()).anyMatch(each -> last.equals(each.lastResort()));
    }

    /** The advice whose last resort can lose any number of writes, and must say so. */
    public Stream<Remedy> withUnknownLoss() {
        return Stream.concat(
                Stream.of(
                        Advice.FAILOVER_LIMIT,
                        Advice.failover(Simulation.ALIAS),
                        Advice.skipHooks(Simulation.ALIAS, null)),
                sim.cluster().servers().stream()
                        .flatMap(server -> Stream.of(
                                Advice.makeWritable(server, false, false),
                                Advice.makeWritable(server, true, false),
                                Advice.publish(sim.cluster(), server, false),
                                Advice.forcePublish(Simulation.ALIAS, server),
                                Advice.forceFailover(Simulation.ALIAS, server),
                                Advice.skipHooks(Simulation.ALIAS, server),
                                Advice.promoteStandby(server),
                                Advice.acceptData(Simulation.ALIAS, server))));
    }

    private void begin(String advice, long maxLost) {
        current = new Promise(
                advice,
                maxLost,
                sim.now(),
                sim.servers.all().stream()
                        .flatMap(each -> each.transactions().stream())
                        .collect(Collectors.toSet()));
    }

    public void end() {
        current = null;
    }

    /** @param lost the acknowledged writes that a new master lacks */
    void onLoss(List<SimServer.Transaction> lost) {
        if (current != null) {
            long count = lost.stream().filter(current.existing::contains).count();
            sim.check(
                    count <= current.maxLost,
                    "L2: " + count + " acknowledged writes are lost after the advice: " + current.advice);
        }
    }

    public void tick() {
        if (current != null
                && sim.now() - current.since > SETTLING_MILLIS
                && sim.applications.servedBy() == sim.master()) {
            end();
        }
    }
}
