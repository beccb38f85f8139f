package io.heliograph.daemon.http.v1;

import io.heliograph.core.config.Durations;
import io.heliograph.core.masters.GroupClock;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.ProblemKind;
import io.heliograph.daemon.http.server.RouteAccess;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.server.StampCookie;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.metrics.Metrics;
import io.heliograph.failover.runtime.LiveController;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import io.heliograph.raft.RaftStatus;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;

/**
 * Health checks and metrics of this node, and the checks for proxies whether a server is the master or a usable
 * replica. A store that is down does not make the node unhealthy.
 */
public record HealthApi(LocalNode node, LiveController controller, Metrics metrics, GroupClock clock) {

    /** A node counts as isolated after this many election timeouts without a quorum. */
    private static final int ELECTIONS = 10;

    private static final String OUTDATED = "unknown: this node has no quorum, or has not caught up yet\n";

    public void addTo(Router router) {
        router.add(
                        "GET",
                        "/health/live",
                        RouteAccess.OPEN,
                        request -> stamped(request, ApiResponse.text(200, "live\n")))
                .add("GET", "/health/ready", RouteAccess.OPEN, request -> stamped(request, readiness(request)))
                .add("GET", "/health/leader", RouteAccess.OPEN, request -> {
                    RaftStatus status = node.log().status();
                    return check(status.isLeader() && status.hasQuorum(), "leader", "not the leader");
                })
                .add("GET", "/health/master/{alias}/{master}", RouteAccess.PROXY_CHECK, this::master)
                .add("GET", "/health/replica/{alias}/{server}", RouteAccess.PROXY_CHECK, this::replica)
                .add(
                        "GET",
                        "/metrics",
                        request -> ApiResponse.large("text/plain; version=0.0.4; charset=utf-8", metrics::scrape));
    }

    private ApiResponse readiness(ApiRequest request) {
        if (!isCurrent() || !node.log().status().hasQuorum()) {
            return check(false, "ready", "not ready: no quorum yet");
        }
        return hasVote()
                ? check(!request.isAfterFreeze(), "ready", "not ready: this node was frozen a moment ago")
                : check(false, "ready", "not ready: no vote yet; this node is still catching up");
    }

    private ApiResponse stamped(ApiRequest request, ApiResponse response) {
        return StampCookie.offer(request, response, clock.now());
    }

    /**
     * 200 for the cluster's master, 409 for another server. A node that may be outdated responds with 503, and changes
     * nothing.
     */
    private ApiResponse master(ApiRequest request) {
        HostPort asked = HttpProblem.valid("", () -> HostPort.parse(request.path("master")));
        if (!isCurrent()) {
            return ApiResponse.text(503, OUTDATED);
        }
        RegisteredCluster cluster = node.cluster(request.path("alias"));
        if (node.delivery().holds().stream().anyMatch(hold -> hold.alias().equals(cluster.alias()))) {
            return ApiResponse.text(503, "unknown: the nodes differ about this master\n");
        }
        // a proxy may be using a successor that the restore has forgotten. A failover must still fence the old master
        if (node.state().clusters().isUnverified(cluster.alias()) && !cluster.isDemoting()) {
            return ApiResponse.text(
                    503, "unknown: no probe has found the restored master to be the only writable one\n");
        }
        HostPort master = cluster.master().address();
        if (cluster.isWithdrawn()) {
            return ApiResponse.text(409, "not the master: there is none, since " + master + " is dead\n");
        }
        return master.equals(asked)
                ? ApiResponse.text(200, "master\n")
                : ApiResponse.text(409, "not the master: that is " + master + "\n");
    }

    /** 200 for a replica that may get reads, otherwise 503 with the reason; as {@code /replica?lag=} of Patroni. */
    private ApiResponse replica(ApiRequest request) {
        HostPort asked = HttpProblem.valid("", () -> HostPort.parse(request.path("server")));
        request.checkQueryNames(Set.of("max-lag"));
        Optional<Long> askedLagMillis = request.query("max-lag")
                .map(text -> Durations.parse(text)
                        .orElseThrow(() -> HttpProblem.badRequest("max-lag: '" + text + "' " + Durations.HINT))
                        .toMillis());
        if (!isCurrent()) {
            return ApiResponse.text(503, OUTDATED);
        }
        RegisteredCluster cluster = node.cluster(request.path("alias"));
        if (cluster.monitoring().filter(each -> each.servers().contains(asked)).isEmpty()) {
            throw new HttpProblem(ProblemKind.NOT_FOUND, asked + " is not a monitored server of " + cluster.alias());
        }
        long maxLagMillis = askedLagMillis.orElse(
                cluster.publishesReplicas()
                        ? cluster.monitoring().orElseThrow().maxReplicaLagMillis()
                        : Long.MAX_VALUE);
        String problem = controller.readProblem(cluster, asked, maxLagMillis);
        return check(problem.isEmpty(), "replica", "no reads: " + problem);
    }

    /**
     * Whether this node's state is recent enough to name the masters. An election must not make proxies close
     * connections.
     */
    private boolean isCurrent() {
        Duration tolerated = node.configuration().raft().electionTimeout().multipliedBy(ELECTIONS);
        return node.delivery().isOpen() && node.log().status().lastContact().compareTo(tolerated) <= 0;
    }

    /** Until this node is a voter, the group may not survive the loss of another node. */
    private boolean hasVote() {
        String self = node.log().status().self();
        return node.log().members().stream().anyMatch(member -> member.id().equals(self) && member.voting());
    }

    private static ApiResponse check(boolean passed, String success, String failure) {
        return ApiResponse.text(passed ? 200 : 503, (passed ? success : failure) + "\n");
    }
}
