package io.heliograph.failover.plan;

import io.heliograph.command.failover.Reparent;
import io.heliograph.failover.model.Blocker.Kind;
import io.heliograph.net.HostPort;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What the operator, or the leader, asks of a switchover or failover.
 *
 * @param candidate the replica to promote; null selects the best one
 * @param ignored blockers that a switchover overrides; a kind that is not ignorable has no effect
 * @param skipsHooks whether this forced failover runs no hook
 * @param reason recorded in the history
 */
public record Request(
        @Nullable HostPort candidate, Reparent.Kind kind, Set<Kind> ignored, boolean skipsHooks, String reason) {

    public static final Request AUTOMATIC = new Request(null, Reparent.Kind.AUTOMATIC_FAILOVER, Set.of(), false, "");

    /**
     * The request that began a reparent which is still demoting. The log does not keep the blockers that a switchover
     * ignores.
     */
    public static Request of(Reparent reparent) {
        return new Request(
                reparent.to().equals(reparent.from()) ? null : reparent.to(),
                reparent.kind(),
                Set.of(),
                reparent.has(Reparent.Fact.SKIPS_HOOKS),
                reparent.reason());
    }

    public static Request switchover(@Nullable HostPort candidate, Set<Kind> ignored, String reason) {
        return new Request(
                candidate,
                ignored.contains(Kind.HOOK_VETO) ? Reparent.Kind.FORCED_SWITCHOVER : Reparent.Kind.SWITCHOVER,
                ignored,
                false,
                reason);
    }

    /** The operator declares the master dead. A forced failover has only the blockers that make it impossible. */
    public static Request failover(@Nullable HostPort candidate, boolean isForced, String reason) {
        return new Request(
                candidate,
                isForced ? Reparent.Kind.FORCED_FAILOVER : Reparent.Kind.MANUAL_FAILOVER,
                Set.of(),
                false,
                reason);
    }

    public Request withCandidate(@Nullable HostPort server) {
        return new Request(server, kind, ignored, skipsHooks, reason);
    }

    public Request withSkipsHooks(boolean skips) {
        return new Request(candidate, kind, ignored, skips, reason);
    }

    public boolean isAutomatic() {
        return kind == Reparent.Kind.AUTOMATIC_FAILOVER;
    }

    public boolean isFailover() {
        return kind.isFailover();
    }

    public boolean isForced() {
        return kind == Reparent.Kind.FORCED_FAILOVER;
    }

    public boolean ignores(Kind blocker) {
        return blocker.isIgnorable() && (isForced() || ignored.contains(blocker));
    }
}
