package io.heliograph.failover.plan;

import io.heliograph.command.failover.FailoverRestrictions;
import io.heliograph.command.failover.FailoverRestrictions.Pause;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.remedy.Remedy;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.explain.ReadinessText;
import io.heliograph.failover.model.Blocker;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.List;

/** What holds an automatic action back, whatever the state of the servers. */
public final class Holds {

    private Holds() {}

    /**
     * The pauses that are in effect: first the cluster's own, then that of all clusters.
     *
     * @param millis the wall clock, in milliseconds since 1970
     */
    public static List<Blocker> pauses(RegisteredCluster cluster, Pause ofGroup, long millis) {
        List<Blocker> blockers = new ArrayList<>();
        Pause own = cluster.restrictions().pauseOf(null);
        if (own.until() > millis) {
            blockers.add(new Blocker(
                    Blocker.Kind.PAUSED, null, ReadinessText.paused(own), Advice.endPause(cluster.alias())));
        }
        if (ofGroup.until() > millis) {
            Remedy remedy =
                    ofGroup.until() >= ReplicatedState.INDEFINITELY ? Advice.RESUME_AFTER_RESTORE : Advice.RESUME_ALL;
            blockers.add(new Blocker(Blocker.Kind.PAUSED, null, ReadinessText.paused(ofGroup), remedy));
        }
        return blockers;
    }

    /**
     * Why an automatic failover must not replace the master, even if it has begun; empty if it may.
     *
     * @param millis the wall clock, in milliseconds since 1970
     */
    public static List<Blocker> blockersOfReplacingMaster(RegisteredCluster cluster, long millis) {
        HostPort master = cluster.master().address();
        FailoverRestrictions restrictions = cluster.restrictions();
        List<Blocker> blockers = new ArrayList<>();

        if (cluster.isInMaintenance(master, millis)) {
            blockers.add(new Blocker(
                    Blocker.Kind.MAINTENANCE,
                    master,
                    ReadinessText.masterInMaintenance(master, restrictions.pauseOf(master)),
                    Advice.endMaintenance(master)));
        }
        if (restrictions.cooldownUntil() > millis) {
            blockers.add(new Blocker(
                    Blocker.Kind.COOLDOWN,
                    null,
                    ReadinessText.cooldown(restrictions, cluster.policy().timing()),
                    Advice.endCooldown(cluster.alias())));
        }
        return blockers;
    }

    /** @param remedy overrides the blocker */
    public static Blocker unprotected(RegisteredCluster cluster, Remedy remedy) {
        HostPort master = cluster.master().address();
        return cluster.roles().protection() == RoleState.Protection.COMMITTING_ALONE
                ? new Blocker(Blocker.Kind.COMMITTING_ALONE, master, ReadinessText.committingAlone(master), remedy)
                : new Blocker(Blocker.Kind.UNPROTECTED, master, ReadinessText.unprotected(master), remedy);
    }
}
