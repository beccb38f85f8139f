package io.heliograph.daemon.ha.rules;

import io.heliograph.daemon.db.ServerStatus;
import io.heliograph.daemon.ha.explain.ServerClauses;
import io.heliograph.daemon.ha.model.ClusterView;
import io.heliograph.daemon.ha.model.Condition;
import io.heliograph.daemon.ha.model.ProbeResult;
import io.heliograph.daemon.ha.model.ProbeResult.State;
import io.heliograph.daemon.ha.rules.PromotionDetector.Verdict;
import io.heliograph.net.HostPort;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Diagnoses a cluster whose published master stays: the one {@link Condition} that matters most for the master and its rivals. */
final class ClusterHealth {

    private final Membership members;
    private final HostPort published;
    private final ClusterView view;
    private final ProbeResult master;
    private final Function<HostPort, @Nullable Verdict> rejection;

    /** @param rejection why a server could not be the new master even if a hook reported it; null if it could */
    ClusterHealth(Membership members, Function<HostPort, @Nullable Verdict> rejection) {
        this.members = members;
        this.published = members.published;
        this.view = members.view;
        this.master = members.master;
        this.rejection = rejection;
    }

    /** Returns a verdict without a new master. */
    Verdict diagnose() {
        if (!members.isSameServer) {
            return Verdict.keep(
                    master.server().isSameServerAs(master.history().written())
                            ? Condition.MISSING_TRANSACTIONS
                            : Condition.IDENTITY_CHANGED);
        }
        Set<HostPort> writable = members.others(server -> view.get(server).writable());
        List<HostPort> rivals = writable.stream()
                .filter(server -> !members.isBelowMaster(server))
                // those that have the data first
                .sorted(Comparator.comparing((HostPort server) -> rejection.apply(server) != null)
                        .thenComparing(HostPort::toString))
                .toList();
        return members.isWritable
                ? conditionWithWritableMaster(writable, rivals)
                : conditionWithoutWritableMaster(rivals);
    }

    /**
     * @param writable the other writable servers
     * @param rivals those of them that do not replicate from the master
     */
    private Verdict conditionWithWritableMaster(Set<HostPort> writable, List<HostPort> rivals) {
        ServerStatus status = master.server();
        if (status.blockedWrites() != null) {
            return about(Condition.WRITES_BLOCKED, published, ServerClauses.writesBlocked(status.blockedWrites()));
        }
        for (HostPort rival : rivals) {
            if (view.get(rival).server().executed().isUnrelatedTo(status.executed())) {
                return about(Condition.ERRANT_TRANSACTIONS, rival, ServerClauses.WRITABLE_WITH_UNRELATED_DATA);
            }
        }
        if (!rivals.isEmpty()) {
            return about(Condition.SPLIT_BRAIN, rivals.get(0), ServerClauses.splitBrain(published));
        }
        if (!writable.isEmpty()) {
            return about(Condition.WRITABLE_REPLICA, writable.iterator().next(), ServerClauses.WRITABLE_REPLICA);
        }
        if (!view.hasRunningReplica(published)) {
            return Verdict.keep(Condition.NO_REPLICA);
        }
        boolean hasFailedProbe = members.anyOther(server -> view.get(server).state() == State.FAILED);
        return Verdict.keep(hasFailedProbe ? Condition.REPLICA_PROBE_FAILED : Condition.NONE);
    }

    private Verdict conditionWithoutWritableMaster(List<HostPort> rivals) {
        if (!view.servers().containsKey(published) && !view.aliases().containsKey(published)) {
            return about(Condition.MASTER_UNMONITORED, published, ServerClauses.PUBLISHED_BUT_UNMONITORED);
        }
        if (!members.isDead && !master.isReachable()) {
            return new Verdict(
                    null,
                    master.isDown() ? Condition.UNREACHABLE_MASTER : Condition.MASTER_PROBE_FAILED,
                    master.note().isEmpty() ? "" : published + ": " + master.note());
        }
        if (!rivals.isEmpty()) {
            HostPort rival = rivals.get(0);
            Verdict rejected = rejection.apply(rival);
            return rejected == null
                    ? about(Condition.UNCONFIRMED_PROMOTION, rival, ServerClauses.UNCONFIRMED_PROMOTION)
                    : about(Condition.STALE_WRITABLE_SERVER, rival, ServerClauses.staleWritable(rejected.detail()));
        }
        HostPort source = master.receiving() ? master.source() : null;
        boolean isStandby = source != null && !view.servers().containsKey(source);
        if (source != null
                && isStandby
                && members.anyOther(server -> view.get(server).receiving()
                        && source.equals(view.get(server).source()))) {
            return about(Condition.MASTER_READ_ONLY, source, ServerClauses.UNMONITORED_NEW_MASTER);
        }
        return Verdict.keep(
                members.isDead
                        ? Condition.DEAD_MASTER
                        : isStandby ? Condition.STANDBY_CLUSTER : Condition.MASTER_READ_ONLY);
    }

    private static Verdict about(Condition condition, HostPort server, String text) {
        return new Verdict(null, condition, server + " " + text, server);
    }
}
