package io.heliograph.daemon.admin;

import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.Step;
import io.heliograph.core.masters.Decision;
import io.heliograph.failover.explain.Commands;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Decides what an abort refers to, and how a requested switchover or failover has turned out. */
public final class Reparents {

    /**
     * For this long after a reparent, an abort that names no server may be meant for that reparent, and have come too
     * late.
     */
    private static final Duration AMBIGUOUS_PERIOD = Duration.ofMinutes(5);

    private Reparents() {}

    /**
     * Returns the server whose rebuild an abort without a server ends; empty if a reparent is running, or no rebuild
     * is.
     *
     * @param now in milliseconds since 1970
     * @return a conflict if the operator may mean something else, because an abort can waste hours of copying
     */
    public static Decision<Optional<HostPort>> rebuildToAbort(RegisteredCluster cluster, long now) {
        List<HostPort> rebuilding = cluster.roles().rebuilding();
        if (cluster.isReparenting() || rebuilding.isEmpty()) {
            return Decision.of(Optional.empty());
        }
        Reparent last = cluster.reparentOrNull();
        long recently = now - AMBIGUOUS_PERIOD.toMillis();
        boolean hasJustEnded = last != null && last.timeline().stream().anyMatch(step -> step.time() > recently);
        if (rebuilding.size() == 1 && !hasJustEnded) {
            return Decision.of(Optional.of(rebuilding.get(0)));
        }
        return Decision.conflict("nothing was aborted: "
                + (hasJustEnded ? "the switchover or failover has already ended" : "several rebuilds are running")
                + "; to end a rebuild, run "
                + rebuilding.stream()
                        .map(server -> Commands.abortRebuild(cluster.alias(), server))
                        .collect(Collectors.joining(" or ")));
    }

    /** Whether the reparent has made a new master writable. */
    public static boolean isPromoted(Reparent reparent) {
        return !reparent.to().equals(reparent.from())
                && reparent.timeline().stream().anyMatch(step -> step.type() == Step.Type.PROMOTED);
    }

    /** Whether the reparent has yet to make a master writable. */
    public static boolean isPending(@Nullable Reparent reparent) {
        return reparent != null
                && (reparent.phase() == Reparent.Phase.DEMOTING || reparent.phase() == Reparent.Phase.PROMOTING);
    }

    /** Whether the post-promote hook has yet to end. */
    public static boolean isPostPromoteDue(Reparent reparent, boolean hasHook) {
        return reparent.phase() == Reparent.Phase.REPOINTING
                && hasHook
                && !reparent.has(Reparent.Fact.SKIPS_HOOKS)
                && reparent.progress().postPromoteFailure() == null;
    }

    /**
     * Returns why a reparent that is no longer pending has failed; empty if it has made a new master writable.
     *
     * @param operation such as "the switchover of orders"
     */
    public static Optional<String> failure(String operation, String alias, Reparent reparent) {
        if (reparent.to().equals(reparent.from())) {
            return Optional.of(reparent.explanation());
        }
        return isPromoted(reparent)
                ? Optional.empty()
                : Optional.of(operation + " was aborted after " + reparent.to() + " was published; see "
                        + Commands.show(alias));
    }

    /** Returns a warning if the post-promote hook has failed, or has not ended. */
    public static Optional<String> postPromoteWarning(String alias, Reparent reparent, boolean hasHook) {
        return isPostPromoteDue(reparent, hasHook)
                ? Optional.of("post-promote has not ended; see " + Commands.show(alias))
                : Optional.ofNullable(reparent.progress().postPromoteFailure()).filter(text -> !text.isEmpty());
    }
}
