package io.heliograph.daemon.health;

import io.heliograph.daemon.condition.Condition.Severity;
import io.heliograph.daemon.delivery.StoreStatus;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Judges whether one store of a member holds the master of a cluster.
 *
 * @param severity of the store itself
 * @param pending the revision that the store holds, by head key, for the write sets that it lacks
 * @param isConclusive whether any other write set is known to be delivered. That needs the whole backlog, and a quorum
 *     on this node
 */
public record StoreDelivery(
        MemberStatus.Node node,
        MemberStatus.Store store,
        Severity severity,
        Map<String, Long> pending,
        boolean isConclusive) {

    /** The badge of the worst of a member's stores. */
    public static Badge worstOf(List<StoreDelivery> stores, RegisteredCluster cluster) {
        return stores.stream()
                .map(store -> store.badge(cluster))
                .max(Comparator.comparing(Badge::rank))
                .orElse(Badge.UNKNOWN);
    }

    public Badge badge(RegisteredCluster cluster) {
        Revision revision = cluster.revision();
        // the backlog omits revisions that the member has not applied
        if (revision.epoch() == node.epoch()
                ? revision.index() > node.lastApplied()
                : revision.epoch() > node.epoch()) {
            return new Badge(Severity.WARNING, "not applied");
        } else if (store.lastError().equals(StoreStatus.BLANKED)) {
            return new Badge(severity, "blanked");
        } else if (pending.containsKey(cluster.head())) {
            return whyPending(cluster.alias());
        } else if (store.drifted() > 0) {
            return new Badge(Severity.WARNING, "store has drift"); // of any cluster
        }
        return isConclusive ? new Badge(Severity.OK, "current") : Badge.UNKNOWN;
    }

    private Badge whyPending(String alias) {
        return store.unpublished().stream()
                .filter(each -> each.cluster().equals(alias))
                .map(each -> new Badge(each.impact().severity(), "not published"))
                .findFirst()
                .orElse(new Badge(
                        severity == Severity.OK ? Severity.WARNING : severity,
                        store.state() == StoreStatus.State.UP
                                ? "pending"
                                : store.state().text()));
    }

    /** The earlier master that the store still names; null if the history does not tell. */
    public @Nullable HostPort staleMaster(ReplicatedState state, RegisteredCluster cluster) {
        long held = pending.getOrDefault(cluster.head(), 0L);
        return held == 0
                ? null
                : OldMaster.find(
                                state,
                                each -> each.alias().equals(cluster.alias()) ? new Revision(held) : Revision.NONE,
                                Long.MAX_VALUE)
                        .stream()
                        .map(OldMaster::named)
                        .findFirst()
                        .orElse(null);
    }
}
