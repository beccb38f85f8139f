package io.heliograph.failover.preflight;

import io.heliograph.command.failover.Monitoring;
import io.heliograph.core.group.GroupQuery;
import io.heliograph.core.group.QueriesProto;
import io.heliograph.core.group.QueryFormat;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.client.LoginCheck;
import io.heliograph.failover.db.client.ReplicationLogin;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.preflight.Doctor.Origin;
import io.heliograph.failover.runtime.LiveController;
import io.heliograph.failover.runtime.LiveController.User;
import io.heliograph.failover.runtime.NamedServers;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.ReplicatedLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/** Makes every node test its own database logins, for the {@link Doctor}. */
final class NodeLogins {

    private static final Duration LOGIN_TIMEOUT = Duration.ofSeconds(6);

    /**
     * @param isDeclared whether an administrator has named these servers in the request, so that each node may log in
     *     to them
     */
    private record LoginRequest(
            String alias, List<HostPort> servers, LoginCheck.Rebuilds rebuilds, boolean isDeclared) {}

    /**
     * One node's response.
     *
     * @param logins by server, for the monitoring and the admin user; empty if the node has no MySQL login
     * @param replicationUser empty for none
     * @param ofCluster the users that are configured for this cluster alone
     */
    record Logins(
            Map<User, Map<HostPort, Outcome<LoginCheck>>> logins,
            String replicationUser,
            Set<User> ofCluster,
            Set<Hook> hooks) {

        Outcome<LoginCheck> login(User user, HostPort server) {
            return Objects.requireNonNull(logins.getOrDefault(user, Map.of()).get(server));
        }
    }

    private static final QueryFormat<LoginRequest, Logins> LOGINS_QUERY = new QueryFormat<>(
            "logins",
            QueriesProto.LoginsRequest.getDefaultInstance(),
            QueriesProto.LoginsResponse.getDefaultInstance()) {};

    private final LiveController controller;
    private final LiveController.Settings settings;
    private final Executor threads;
    private final GroupQuery<LoginRequest, Logins> query;

    NodeLogins(ReplicatedLog log, LiveController controller, LiveController.Settings settings, Executor threads) {
        this.controller = controller;
        this.settings = settings;
        this.threads = threads;
        this.query = new GroupQuery<>(log, LOGINS_QUERY, this::logIn);
    }

    /** Blocks for up to several seconds. The result is empty for a member that does not respond. */
    Map<GroupMember, Optional<Logins>> ofAllNodes(
            RegisteredCluster cluster, Origin origin, LoginCheck.Rebuilds rebuilds) {
        return query.broadcast(
                        new LoginRequest(cluster.alias(), cluster.servers(), rebuilds, origin != Origin.REGISTERED),
                        LOGIN_TIMEOUT.plusSeconds(2))
                .join();
    }

    private CompletableFuture<Logins> logIn(LoginRequest request) {
        Map<User, Map<HostPort, Outcome<LoginCheck>>> logins = new ConcurrentHashMap<>();
        List<CompletableFuture<?>> running = new ArrayList<>();
        NamedServers.Request named = controller
                .named()
                .name(request.alias(), Monitoring.Kind.MYSQL, request.isDeclared() ? request.servers() : List.of());
        for (User user : hasLogin() ? List.of(User.MONITOR, User.ADMIN) : List.<User>of()) {
            Map<HostPort, Outcome<LoginCheck>> results =
                    logins.computeIfAbsent(user, unused -> new ConcurrentHashMap<>());
            for (HostPort server : request.servers()) {
                running.add(CompletableFuture.supplyAsync(
                                () -> LoginCheck.run(
                                        Objects.requireNonNull(settings.probes().get(Monitoring.Kind.MYSQL)),
                                        server,
                                        user == User.ADMIN,
                                        request.rebuilds()),
                                threads)
                        .completeOnTimeout(
                                Outcome.failed(Outcome.State.UNREACHABLE, "no response in time"),
                                LOGIN_TIMEOUT.toMillis(),
                                TimeUnit.MILLISECONDS)
                        .thenAccept(outcome -> results.put(server, outcome)));
            }
        }
        ReplicationLogin replication = settings.replication().apply(request.alias());
        return CompletableFuture.allOf(running.toArray(CompletableFuture<?>[]::new))
                .whenComplete((done, failure) -> named.close())
                .thenApply(done -> new Logins(
                        logins,
                        replication == null ? "" : replication.user(),
                        settings.usersOfCluster().apply(request.alias()),
                        Set.copyOf(settings.hooks().keySet())));
    }

    boolean hasLogin() {
        return controller.kinds().contains(Monitoring.Kind.MYSQL);
    }
}
