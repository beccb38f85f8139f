package io.heliograph.failover.status;

import io.heliograph.command.remedy.Remedy;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.core.condition.Impact;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.explain.ConditionText;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.plan.FailoverPlan;
import io.heliograph.failover.plan.Request;
import io.heliograph.failover.reparent.Preflight;
import io.heliograph.fsm.RegisteredCluster;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks the failover that a condition offers as its last resort. The same {@link Preflight} decides when the operator
 * runs it, so the advice and the command cannot disagree.
 */
public final class FailoverOffer {

    private final RegisteredCluster cluster;
    private final Function<Request, Preflight> preflight;

    /** @param cluster must be monitored */
    public FailoverOffer(RegisteredCluster cluster, Function<Request, Preflight> preflight) {
        this.cluster = cluster;
        this.preflight = preflight;
    }

    /**
     * Gives an offered failover the cost and the assumptions of its plan. A failover that would be refused is replaced
     * by one that would be accepted. Any other condition is returned unchanged.
     */
    public ActiveCondition check(ActiveCondition condition) {
        Remedy.LastResort offered = condition.remedy().lastResort();
        Request request = requestOf(offered);
        if (offered == null || request == null) {
            return condition;
        }
        Preflight checked = preflight.apply(request);
        if (!checked.blockers().isEmpty()) {
            return withAlternative(condition, checked);
        }
        FailoverPlan plan = checked.failoverPlan().orElseThrow();
        // with any other impact, the master may only be locked or cut off, and is better repaired than replaced
        boolean isSafe = !request.isForced()
                && plan.isLossless()
                && plan.caveats().isEmpty()
                && condition.impact() == Impact.NO_WRITES;
        return condition
                .withFacts(checked.assumptions())
                .withRemedy(
                        isSafe
                                ? Advice.losslessFailover(cluster.alias())
                                : condition
                                        .remedy()
                                        .withoutLastResort()
                                        .or(Remedy.ofLastResort(
                                                offered.step(),
                                                offered.command(),
                                                costOf(request, plan),
                                                offered.action())));
    }

    /** A forced failover waits for nothing that would prove a bound. */
    private static String costOf(Request request, FailoverPlan plan) {
        boolean isComplete =
                !request.isForced() && plan.isBounded() && plan.caveats().isEmpty();
        return Advice.costOfFailover(plan.isLossless() ? GtidSet.NONE : plan.countableMissing(), isComplete);
    }

    private ActiveCondition withAlternative(ActiveCondition condition, Preflight refused) {
        List<Blocker> blockers = refused.blockers();
        Blocker first = blockers.get(0);

        Remedy forced = Stream.concat(
                        blockers.stream().map(Blocker::remedy), Stream.of(Advice.forceFailover(cluster.alias(), null)))
                .filter(this::isAccepted)
                .findFirst()
                .orElseGet(() -> keepMaster(condition, refused).or(refused.acceptChangedData()));
        Remedy safe = condition.kind() == Condition.MASTER_READ_ONLY
                ? first.remedy().or(condition.remedy())
                : condition.remedy();
        return check(condition
                .withFact(ConditionText.failoverRefused(first.message()))
                .withRemedy(safe.withoutLastResort().or(forced)));
    }

    /** The last resort if no replica can be promoted, even by force. */
    private Remedy keepMaster(ActiveCondition condition, Preflight refused) {
        if (condition.kind() == Condition.MASTER_READ_ONLY) {
            return Advice.makeWritable(cluster.master().address(), false, false);
        }
        return cluster.isDemoting() && refused.isMasterReachable()
                ? Advice.abortToKeepMaster(cluster.alias())
                : Remedy.NONE;
    }

    private boolean isAccepted(Remedy remedy) {
        Request request = requestOf(remedy.lastResort());
        return request != null && preflight.apply(request).blockers().isEmpty();
    }

    /** Null unless the last resort is a failover. */
    private static @Nullable Request requestOf(Remedy.@Nullable LastResort offered) {
        Remedy.Action action = offered == null ? null : offered.action();
        if (action == null) {
            return null;
        }
        return switch (action.kind()) {
            case FAILOVER -> Request.failover(action.server(), false, "");
            case FORCE_FAILOVER -> Request.failover(action.server(), true, "");
            default -> null;
        };
    }
}
