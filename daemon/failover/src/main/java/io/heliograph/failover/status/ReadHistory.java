package io.heliograph.failover.status;

import io.heliograph.failover.model.Moment;
import io.heliograph.failover.status.ReadTraffic.State;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * What one node remembers of a replica for {@link ReadTraffic}: its lag before it lost its master, and the hysteresis
 * of the published list.
 */
public final class ReadHistory {

    /** A replica that falls behind stays listed until a probe this much later confirms it. */
    private static final Duration LEAVE_AFTER = Duration.ofSeconds(4);

    /** After a replica has fallen behind or failed, it is not added to the list for this long. */
    private static final Duration RETURN_AFTER = Duration.ofSeconds(60);

    /** This node's last finding while the master worked; null for none. */
    private ReadTraffic.@Nullable Finding lastFindingWithLiveMaster;

    /** When the probes began to show that it is lagging or disconnected; null while it is neither. */
    private @Nullable Moment behindSince;

    /** Whether it has yet to follow a new master. When its time is up, it leaves without a second probe. */
    private boolean isRepointing;

    private @Nullable Moment currentAt;
    private @Nullable Moment mayReturnAt;

    /** Call with {@link ReadTraffic#judgeReplication} after each probe of the replica. */
    public void observe(ReadTraffic.Finding finding, boolean isMasterReachable) {
        boolean isFaultDuringOutage = finding.state() == State.FAULTY && !isMasterReachable;
        if (!finding.awaitsMaster() && finding.state() != State.UNKNOWN && !isFaultDuringOutage) {
            lastFindingWithLiveMaster = finding;
        }
    }

    /**
     * The result of the health check, which leaves the hysteresis to the load balancer.
     *
     * @param isListed whether the published list has the replica. It decides if this node has never probed the
     *     replica while the master worked
     */
    public boolean passesCheck(ReadTraffic.Finding finding, long maxLagMillis, boolean isListed) {
        boolean hasQualified = lastFindingWithLiveMaster == null
                ? isListed
                : lastFindingWithLiveMaster.state() == State.CURRENT
                        && lastFindingWithLiveMaster.lagMillis() <= maxLagMillis;
        return finding.state() == State.CURRENT || (finding.awaitsMaster() && hasQualified);
    }

    /** Advances the hysteresis by a finding, and returns whether the replica belongs on the list. */
    public boolean advance(ReadTraffic.Finding finding, long maxLagMillis, boolean isListed, Moment now) {
        boolean mayReturn = mayReturnAt == null || now.isAfter(mayReturnAt);
        Moment probedAt = now.plus(Duration.ofMillis(-finding.ageMillis()));
        return switch (finding.state()) {
            case EXCLUDED -> false;
            case UNKNOWN -> isListed;
            case ORPHANED -> isListed || (mayReturn && passesCheck(finding, maxLagMillis, false));
            case FAULTY -> {
                // it may be in a crash loop, or out of connections
                mayReturnAt = isListed ? now.plus(RETURN_AFTER) : mayReturnAt;
                yield false;
            }
            case REPOINTING -> {
                isRepointing = true;
                behindSince = null;
                yield isListed;
            }
            case LAGGING, DISCONNECTED -> {
                isRepointing &= finding.state() == State.DISCONNECTED;
                // the probes of several nodes arrive out of order
                if (behindSince == null && (currentAt == null || probedAt.isAfter(currentAt))) {
                    behindSince = probedAt;
                }
                mayReturnAt = now.plus(RETURN_AFTER);
                yield isListed
                        && !isRepointing
                        && (behindSince == null || behindSince.plus(LEAVE_AFTER).isAfter(probedAt));
            }
            case CURRENT -> {
                isRepointing = false;
                if (behindSince == null || probedAt.isAfter(behindSince)) {
                    behindSince = null;
                    currentAt = probedAt;
                }
                yield isListed || mayReturn;
            }
        };
    }
}
