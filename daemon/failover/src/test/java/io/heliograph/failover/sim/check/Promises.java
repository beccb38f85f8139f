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
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Holds the advice to its word (L2). After the operator has taken a safe step, no acknowledged write is lost. After a
 * last resort, no more are lost than its cost has announced. A promise lasts until the next command, or until
 * applications write again.
 *
 * <p>The cost is read as the operator reads it. A cost that this class does not understand allows no loss.
 *
 * <h2>Exemptions</h2>
 *
 * <ol>
 *   <li>Only writes count that some server still had when the operator acted.
 *   <li>A last resort that announces an {@link Advice#UNKNOWN_LOSS} promises nothing.
 * </ol>
 */
public final class Promises {

    private static final Pattern DRASTIC =
            Pattern.compile("--force|heliograph unsafe |--no-strict|--max-data-loss|--discard|_enabled = 0");
    private static final Pattern BOUND = Pattern.compile(Advice.losesAtMost("(\\d+) \\w+"));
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
        Matcher bound = BOUND.matcher(last.cost());
        if (last.cost().contains(Advice.UNKNOWN_LOSS)) {
            end();
        } else {
            begin(last.cost(), bound.find() ? Long.parseLong(bound.group(1)) : 0);
        }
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
