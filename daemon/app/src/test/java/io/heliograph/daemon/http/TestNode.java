package io.heliograph.daemon.http;

import io.heliograph.command.Command;
import io.heliograph.command.FormatLevel;
import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.FailoverLimit;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Placement;
import io.heliograph.core.auth.Authenticator;
import io.heliograph.core.auth.KnownTokens;
import io.heliograph.core.auth.Tokens;
import io.heliograph.core.config.Configuration;
import io.heliograph.core.config.Configuration.Member;
import io.heliograph.core.config.Defaults;
import io.heliograph.core.config.Reload;
import io.heliograph.core.delivery.Delivery;
import io.heliograph.core.delivery.DeliveryCheck;
import io.heliograph.core.delivery.DriftSettings;
import io.heliograph.core.delivery.StoreEpochs;
import io.heliograph.core.delivery.StoreRecorder;
import io.heliograph.core.fakes.FakeClock;
import io.heliograph.core.fakes.FakeLog;
import io.heliograph.core.fakes.FakeStore;
import io.heliograph.core.fakes.StateMachineFixture;
import io.heliograph.core.layout.KeyLayout;
import io.heliograph.core.masters.AddressResolver;
import io.heliograph.core.masters.FakeResolver;
import io.heliograph.core.masters.WriteOutcome;
import io.heliograph.core.masters.WriteService;
import io.heliograph.daemon.health.HealthCollector;
import io.heliograph.daemon.http.server.ApiServer;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.metrics.Metrics;
import io.heliograph.failover.db.client.DatabaseLogin;
import io.heliograph.failover.db.client.DatabaseProbe;
import io.heliograph.failover.db.client.Logins;
import io.heliograph.failover.db.client.ReplicationLogin;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.preflight.Preflights;
import io.heliograph.failover.runtime.LiveController;
import io.heliograph.failover.runtime.NamedServers;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.kv.Owner;
import io.heliograph.net.HostPort;
import io.heliograph.raft.GroupMember;
import io.heliograph.testing.FreePorts;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A node with a real HTTP server; the log and the store are fakes. */
public final class TestNode implements AutoCloseable {

    public static final Duration REQUEST_TIMEOUT = Duration.ofMillis(400);

    /** An alias that counts as listed in {@code topology.clusters}. */
    public static final String WITH_OWN_LOGINS = "own-logins";

    public final StateMachineFixture state = new StateMachineFixture();
    public final FakeStore store = new FakeStore();
    public final FakeLog log;
    public final Delivery delivery;
    public final DeliveryCheck deliveryCheck;
    public final StoreRecorder recorder;
    public final HealthCollector health;
    public volatile boolean caughtUp = true;
    public volatile Reload reload = () -> new Reload.Done(List.of(), List.of());
    public final WriteService masters;
    public final Client client;
    private final ApiServer server;
    public final LiveController controller;
    public final Preflights preflights;
    private final int port;
    private final AddressResolver resolver = FakeResolver.create();
    public volatile Tokens tokensFile = Tokens.NONE;
    /** The callers that the node accepts, if its authenticator uses them. */
    public final KnownTokens tokens =
            new KnownTokens(() -> tokensFile, () -> state.machine().state().tokens());

    /**
     * @param id this node's id
     * @param ports HTTP ports of all members by id; their Raft addresses are {@code 10.0.0.1:1} for the first and so on
     */
    public TestNode(String id, Map<String, Integer> ports) throws IOException {
        this(id, ports, Authenticator.open(), null, true);
    }

    /**
     * @param authenticator used by the HTTP server
     * @param auth configured authentication; null for none
     * @param gets value of {@code http.state-changing-gets}
     */
    public TestNode(
            String id,
            Map<String, Integer> ports,
            Authenticator authenticator,
            Configuration.@Nullable Auth auth,
            boolean gets)
            throws IOException {
        this(id, ports, authenticator, auth, gets, null, Map.of());
    }

    private TestNode(
            String id,
            Map<String, Integer> ports,
            Authenticator authenticator,
            Configuration.@Nullable Auth auth,
            boolean gets,
            @Nullable DatabaseProbe probe,
            Map<Hook, Path> hooks)
            throws IOException {
        Metrics metrics = new Metrics();
        log = new FakeLog(id, state.machine());
        delivery = new Delivery(
                state::desired,
                () -> new Owner(
                        "test",
                        state.machine().state().epoch(),
                        state.machine().state().group()),
                metrics);
        delivery.put("internal", "fake", store, KeyLayout.CLASSIC, DriftSettings.DEFAULT);
        delivery.recordTimes(state.machine()::state, "mysql/master");
        state.setListeners(delivery::changed, delivery::changedAll);
        Configuration configuration = configuration(id, ports, auth, gets);
        log.members(configuration.raft().members().entrySet().stream()
                .map(each -> new GroupMember(
                        each.getKey(), each.getValue().raft(), each.getValue().http(), true))
                .toList());
        recorder = new StoreRecorder(log, state.machine()::state, delivery, id, "internal");
        deliveryCheck = new DeliveryCheck(log, state.machine()::state, delivery, recorder);
        LocalNode node =
                new LocalNode(configuration, log, state.machine(), delivery, recorder, () -> caughtUp, List::of);
        StoreEpochs epochs = new StoreEpochs(log, delivery, "mysql/master");
        masters = new WriteService(
                log,
                state.machine()::state,
                () -> epochs.highest(Patience.seconds(5)),
                resolver,
                // pauses and cooldowns expire by the controller's clock
                probe == null ? new FakeClock() : InstantSource.system(),
                "mysql/master",
                REQUEST_TIMEOUT,
                FormatLevel.SUPPORTED);
        server = ApiServer.open(configuration.http(), authenticator);
        port = ports.get(id);
        client = new Client(port);
        metrics.watchRaft(log::status);
        metrics.watchStores(delivery::status);
        metrics.watchWaits(delivery::waits);

        controller = new LiveController(
                log,
                state.machine(),
                masters,
                new LiveController.Settings(
                        "dc1",
                        probe == null ? Map.of() : Map.of(Monitoring.Kind.MYSQL, probe),
                        () -> probe == null ? Set.of() : Set.of(Monitoring.Kind.MYSQL),
                        alias -> new ReplicationLogin("repl", "secret"),
                        alias -> Set.of(),
                        (alias, other) -> alias.equals(WITH_OWN_LOGINS) == other.equals(WITH_OWN_LOGINS),
                        Duration.ofSeconds(1),
                        Duration.ZERO,
                        "mysql/replicas",
                        hooks,
                        alias -> Map.of(),
                        Patience.seconds(10),
                        FailoverLimit.DEFAULT),
                new NamedServers(state.machine()::state),
                cluster -> List.of(),
                deliveryCheck::problems);
        preflights = new Preflights(log, state.machine()::state, controller);
        health = HttpApi.serve(
                server, node, epochs, masters, metrics, () -> reload.run(), () -> configuration, preflights, tokens);
        delivery.start();
    }

    /** Covers every key that the tests write, but not {@code vault}. */
    private static final List<String> ENTRY_PREFIXES =
            List.of("a", "a b", "audited", "audited x", "feature", "features", "k", "mysql", "plain", "some", "x");

    /** Lets these nodes be one group, led by the first. */
    static void connect(TestNode... nodes) {
        FakeLog.connect(Arrays.stream(nodes).map(node -> node.log).toArray(FakeLog[]::new));
        Arrays.stream(nodes)
                .skip(1)
                .forEach(node -> node.log.becomeFollower(nodes[0].log.status().self()));
    }

    /** Commits a command as the controller does. */
    public WriteOutcome commit(Command command) {
        return masters.commit(command, Runnable::run).join();
    }

    public static TestNode alone() throws IOException {
        return new TestNode("dc1", Map.of("dc1", FreePorts.next()));
    }

    /** A node that can log in to MySQL and MariaDB servers, but runs no periodic probes. */
    public static TestNode withLogin(String id, Map<String, Integer> ports) throws IOException {
        return withLogin(id, ports, Map.of());
    }

    private static TestNode withLogin(String id, Map<String, Integer> ports, Map<Hook, Path> hooks) throws IOException {
        Logins logins = server -> new DatabaseLogin("helio", "any", null, false);
        DatabaseProbe probe = DatabaseProbe.mysql(logins, logins, Patience.seconds(1));
        return new TestNode(id, ports, Authenticator.open(), null, true, probe, hooks);
    }

    /** A node alone that monitors MySQL and MariaDB servers, and runs switchovers and failovers. */
    public static TestNode monitoring() throws IOException {
        return monitoring(Map.of());
    }

    public static TestNode monitoring(Map<Hook, Path> hooks) throws IOException {
        TestNode node = withLogin("dc1", Map.of("dc1", FreePorts.next()), hooks);
        node.controller.start();
        return node;
    }

    private static Configuration configuration(
            String id, Map<String, Integer> ports, Configuration.@Nullable Auth auth, boolean gets) {
        Map<String, Member> members = new java.util.TreeMap<>();
        new java.util.TreeMap<>(ports)
                .forEach((each, port) -> members.put(
                        each, new Member("10.0.0." + (members.size() + 1) + ":1", "http://127.0.0.1:" + port)));
        return new Configuration(
                "test",
                new Configuration.Node(id, Path.of("nowhere"), null),
                new Configuration.Raft("0.0.0.0:1", Duration.ofMillis(750), members, null),
                new Configuration.Http(
                        "127.0.0.1:" + ports.get(id), REQUEST_TIMEOUT, auth, null, gets, Set.of(), false),
                new Configuration.Kv("mysql/master", "mysql/replicas", ENTRY_PREFIXES),
                new Configuration.Snapshot(Duration.ofSeconds(10)),
                Defaults.LOG,
                List.of(),
                Defaults.TOPOLOGY,
                Defaults.HOOKS,
                Defaults.NOTIFICATIONS);
    }

    /** A server without authentication that does not handle requests yet. */
    public static ApiServer openServer(String listen) throws IOException {
        return ApiServer.open(Defaults.http(listen, REQUEST_TIMEOUT), Authenticator.open());
    }

    /** Replaces the monitored servers of a cluster without checking them. */
    public void monitor(String alias, Monitoring.Kind kind, List<HostPort> servers) {
        RegisteredCluster cluster =
                state.machine().state().clusters().get(alias).orElseThrow();
        masters.configure(cluster, new ClusterSettings(kind, servers, cluster.policy(), Placement.NONE));
    }

    /** Sets the policy of the cluster {@code orders} without checking its servers. */
    public void setPolicy(FailoverPolicy policy) {
        RegisteredCluster cluster =
                state.machine().state().clusters().get("orders").orElseThrow();
        masters.configure(cluster, cluster.settings().orElseThrow().withPolicy(policy));
    }

    public int port() {
        return port;
    }

    public List<Router.RouteInfo> routes() {
        return server.routes();
    }

    /** Drains requests like a daemon that stops. */
    public void drain() {
        server.drain(Duration.ofSeconds(10));
    }

    @Override
    public void close() {
        preflights.close();
        controller.close();
        log.close();
        server.close();
        delivery.close();
        resolver.close();
    }
}
