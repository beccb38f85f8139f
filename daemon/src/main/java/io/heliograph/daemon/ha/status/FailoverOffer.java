package io.heliograph.daemon.ha.status;

import io.heliograph.daemon.ha.explain.Commands;
import io.heliograph.daemon.ha.explain.ConditionText;
import io.heliograph.daemon.ha.model.ActiveCondition;
import io.heliograph.daemon.ha.model.Blocker;
import io.heliograph.daemon.ha.plan.Request;
import io.heliograph.daemon.ha.reparent.Preflight;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Keeps a condition from offering a failover that its {@link Preflight} would refuse. */
public final class FailoverOffer {

    /** Each failover that a condition can offer, by its command. */
    private final Map<String, Request> requests = new LinkedHashMap<>();

    private final String alias;
    private final Function<Request, List<Blocker>> preflight;

    /**
     * @param cluster must be monitored
     * @param preflight returns the blockers of a request
     */
    public FailoverOffer(RegisteredCluster cluster, Function<Request, List<Blocker>> preflight) {
        this.alias = cluster.alias();
        this.preflight = preflight;
        requests.put(Commands.failover(alias), Request.failover(null, false, ""));
        addForced(null);
        cluster.servers().forEach(this::addForced);
    }

    private void addForced(@Nullable HostPort candidate) {
        requests.put(Commands.forceFailover(alias, candidate), Request.failover(candidate, true, ""));
    }

    /**
     * Returns the condition unchanged, unless it offers a failover that would be refused. Then its message says why,
     * and it offers a forced failover instead, if that would be accepted.
     */
    public ActiveCondition withAcceptedCommand(ActiveCondition condition) {
        Request offered = requests.get(condition.command());
        List<Blocker> blockers = offered == null ? List.of() : preflight.apply(offered);
        if (blockers.isEmpty()) {
            return condition;
        }
        String forced = Stream.concat(
                        blockers.stream().map(Blocker::command), Stream.of(Commands.forceFailover(alias, null)))
                .filter(this::isAccepted)
                .findFirst()
                .orElse("");
        return condition
                .withMessage(ConditionText.failoverRefused(
                        condition.message(), !forced.isEmpty(), blockers.get(0).message()))
                .withCommand(forced);
    }

    private boolean isAccepted(String command) {
        Request request = requests.get(command);
        return request != null && preflight.apply(request).isEmpty();
    }
}
