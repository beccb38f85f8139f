package io.heliograph.daemon;

import com.sun.management.UnixOperatingSystemMXBean;
import io.heliograph.command.Command;
import io.heliograph.command.CommandCodec;
import io.heliograph.command.FormatLevel;
import io.heliograph.command.failover.FailoverLimit;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.core.auth.Authenticator;
import io.heliograph.core.auth.KnownTokens;
import io.heliograph.core.auth.Tokens;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.UnencryptedSecret;
import io.heliograph.core.config.Configuration;
import io.heliograph.core.config.ConfigurationException;
import io.heliograph.core.config.Reload;
import io.heliograph.core.config.ReloadingTokens;
import io.heliograph.core.delivery.CatchUpBarrier;
import io.heliograph.core.delivery.Delivery;
import io.heliograph.core.delivery.DeliveryCheck;
import io.heliograph.core.delivery.DisputedMasters;
import io.heliograph.core.delivery.NewerMasters;
import io.heliograph.core.delivery.StoreEpochs;
import io.heliograph.core.delivery.StoreRecorder;
import io.heliograph.core.log.LogOutput;
import io.heliograph.core.log.Logging;
import io.heliograph.core.masters.AddressRefresher;
import io.heliograph.core.masters.AddressResolver;
import io.heliograph.core.masters.FormatUpgrade;
import io.heliograph.core.masters.GroupClock;
import io.heliograph.core.masters.PeriodicTask;
import io.heliograph.core.masters.WriteOutcome;
import io.heliograph.core.masters.WriteService;
import io.heliograph.core.stores.StoreManager;
import io.heliograph.daemon.admin.ClusterSetup;
import io.heliograph.daemon.admin.NameCheck;
import io.heliograph.daemon.admin.Pauses;
import io.heliograph.daemon.admin.ReplicaDiscovery;
import io.heliograph.daemon.health.HealthCollector;
import io.heliograph.daemon.http.HttpApi;
import io.heliograph.daemon.http.server.ApiServer;
import io.heliograph.daemon.http.server.AuditLog;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.metrics.Metrics;
import io.heliograph.daemon.node.Bootstrap;
import io.heliograph.daemon.node.DataDirectory;
import io.heliograph.daemon.node.DraftDirectory;
import io.heliograph.daemon.node.FileReload;
import io.heliograph.daemon.node.NodeResolver;
import io.heliograph.daemon.node.ProcessFailStop;
import io.heliograph.daemon.node.SecurityWarnings;
import io.heliograph.daemon.node.SelfCheck;
import io.heliograph.daemon.node.SighupHandler;
import io.heliograph.daemon.node.SnapshotScheduler;
import io.heliograph.daemon.node.StartupException;
import io.heliograph.daemon.node.StateMachineAdapter;
import io.heliograph.daemon.notify.Notifier;
import io.heliograph.daemon.notify.Receiver;
import io.heliograph.daemon.notify.Receivers;
import io.heliograph.failover.db.client.DatabaseProbe;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.preflight.Preflights;
import io.heliograph.failover.runtime.LiveController;
import io.heliograph.failover.runtime.NamedServers;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.fsm.StateListener;
import io.heliograph.fsm.StateMachine;
import io.heliograph.kv.Owner;
import io.heliograph.net.HostPort;
import io.heliograph.raft.CorruptLogException;
import io.heliograph.raft.NotBootstrappedException;
import io.heliograph.raft.RaftStatus;
import io.heliograph.raft.ReplicatedLog;
import io.heliograph.raft.TlsFiles;
import io.heliograph.raft.atomix.AtomixReplicatedLog;
import io.heliograph.raft.net.TlsMaterial;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One node: starts its parts in order, connects them, and stops them in reverse order. */
public final class Daemon implements AutoCloseable {

    private static final long MIN_OPEN_FILES = 8_192;
    private static final Logger LOG = LoggerFactory.getLogger(Daemon.class);
    private static final Duration EPOCH_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);

    private final LocalNode node;
    private final ApiServer server;

    private final OpenParts parts;

    private Daemon(LocalNode node, ApiServer server, OpenParts parts) {
        this.node = node;
        this.server = server;

        this.parts = parts;
    }

    /**
     * Starts a node. Returns before the node has found a leader.
     *
     * @param file the configuration file
     * @param loader reads that file again
     * @throws StartupException if the node cannot start; everything that was opened is closed again
     */
    public static Daemon start(Configuration configuration, Path file, FileReload.FileLoader loader)
            throws StartupException {
        OpenParts parts = new OpenParts();
        try {
            return start(configuration, file, loader, parts);
        } catch (StartupException | IOException | CorruptLogException | NotBootstrappedException | RuntimeException e) {
            parts.close();
            throw StartupException.of(e, configuration.node().dataDir(), "");
        }
    }

    /** Opens the components in dependency order, then starts their background work. */
    private static Daemon start(Configuration configuration, Path file, FileReload.FileLoader loader, OpenParts parts)
            throws StartupException, IOException, CorruptLogException, NotBootstrappedException {
        Logging logging = Logging.ofProcess();
        logging.apply(configuration.log());
        NodeResolver resolver = parts.add(NodeResolver.install());
        SighupHandler sighup = SighupHandler.listen();
        SecurityWarnings.ofListeners(configuration).forEach(LOG::warn);
        checkOpenFiles(configuration);

        DeferredStateListener listener = new DeferredStateListener();
        StateMachine machine = new StateMachine(configuration.group(), listener);
        KnownTokens tokens = tokens(configuration, machine);
        Authenticator authenticator = configuration.http().auth() == null
                ? Authenticator.open()
                : Authenticator.requiring(tokens, InstantSource.system());
        ApiServer server = openPorts(configuration, authenticator, parts);
        DataDirectory directory = openDirectory(configuration, parts);
        Metrics metrics = new Metrics();
        parts.add(metrics.watchGcPauses(configuration.raft().electionTimeout()));
        Delivery delivery = parts.add(
                new Delivery(() -> machine.state().desired(), () -> owner(configuration, machine.state()), metrics));
        StoreManager stores = openStores(configuration, directory, machine, delivery, parts);
        // the log reports the restored state to the stores while it opens
        listener.delivery = delivery;
        Map<Long, Long> written = StoreEpochs.newestEntries(
                delivery,
                configuration.kv().masterPrefix(),
                configuration.raft().electionTimeout());
        ReplicatedLog log = parts.add(openLog(configuration, directory, machine, written));
        SnapshotScheduler snapshots =
                parts.add(new SnapshotScheduler(log, configuration.snapshot().afterFailover()));
        listener.listen(snapshots);

        SelfCheck check = new SelfCheck(file, loader, configuration, InstantSource.system());
        parts.add(PeriodicTask.start("self-check", SelfCheck.PAUSE, check::round));
        List<Receiver> receivers = Receivers.of(configuration.notifications(), () -> Long.toHexString(log.group()));
        Notifier notifier = parts.add(new Notifier(
                log,
                machine::state,
                receivers,
                configuration.notifications().timeout(),
                InstantSource.system(),
                metrics::notified));
        StoreEpochs epochs = new StoreEpochs(log, delivery, configuration.kv().masterPrefix());
        WriteService writes = new WriteService(
                log,
                machine::state,
                () -> epochs.highest(EPOCH_TIMEOUT),
                parts.add(new AddressResolver(resolver.dns())),
                InstantSource.system(),
                configuration.kv().masterPrefix(),
                configuration.http().requestTimeout(),
                FormatLevel.SUPPORTED);
        NewerMasters newer =
                new NewerMasters(delivery, machine::state, configuration.kv().masterPrefix());
        String dataCentre = Objects.requireNonNullElse(
                configuration.node().dataCentre(), configuration.node().id());
        StoreRecorder recorder =
                new StoreRecorder(log, machine::state, delivery, dataCentre, Configuration.INTERNAL_STORE);
        DeliveryCheck deliveryCheck = new DeliveryCheck(log, machine::state, delivery, recorder);

        Configuration.Topology databases = configuration.topology();
        NamedServers named = new NamedServers(machine::state);
        AtomicReference<DatabaseLogins> current = new AtomicReference<>(openLogins(databases, named));
        Supplier<DatabaseLogins> logins = () -> Objects.requireNonNull(current.get());

        LiveController controller = parts.add(new LiveController(
                log,
                machine,
                writes,
                new LiveController.Settings(
                        dataCentre,
                        probes(logins),
                        () -> logins.get().kinds(),
                        alias -> logins.get().replication(alias),
                        alias -> logins.get().usersOfCluster(alias),
                        (alias, other) -> logins.get().areSame(alias, other),
                        databases.interval(),
                        databases.blankAfter(),
                        configuration.kv().replicaPrefix(),
                        hookPrograms(configuration.hooks()),
                        alias -> saveVariables(configuration, logins.get(), alias),
                        configuration.hooks().timeout(),
                        new FailoverLimit(
                                databases.failoverLimit(),
                                databases.failoverLimitPeriod().toMillis())),
                named,
                cluster -> machine.state().desired().isUnverified(cluster.head())
                        ? List.of()
                        : undelivered(delivery, cluster),
                deliveryCheck::problems));
        Preflights preflights = parts.add(new Preflights(log, machine::state, controller));
        LocalNode node = new LocalNode(
                configuration,
                log,
                machine,
                delivery,
                recorder,
                delivery::isOpen,
                () -> warnings(delivery, newer, check, notifier, writes, controller, resolver, stores, logins.get()));
        registerMetrics(node, controller, metrics);
        metrics.watchRejectedLogins(authenticator::rejectedLogins);
        FileReload reload = new FileReload(loader, configuration, stores, snapshots::delay, logging::apply, next -> {
            DatabaseLogins opened = new DatabaseLogins(next, named);
            return () -> {
                if (!current.getAndSet(opened).kinds().equals(opened.kinds())) {
                    controller.onLoginsChanged();
                }
            };
        });
        sighup.attach(() -> reloadOnSignal(reload));
        HealthCollector health =
                HttpApi.serve(server, node, epochs, writes, metrics, reload, reload::latest, preflights, tokens);

        delivery.setQuorumCheck(
                () -> log.status().lastContact(), configuration.kv().masterPrefix());
        delivery.start();
        controller.start();
        parts.add(PeriodicTask.start("delivery-check", DeliveryCheck.PAUSE, controller::undeliverable));
        parts.add(PeriodicTask.start("store-recorder", StoreRecorder.PAUSE, recorder::recordChanges));
        parts.add(PeriodicTask.start("health", HealthCollector.PAUSE, health::refresh));
        startTasks(node, writes, parts);
        ReplicaDiscovery discovery = new ReplicaDiscovery(
                new ClusterSetup(node.id(), node::state, controller, preflights, writes, new NameCheck(node::state)),
                () -> log.status().isLeader());
        parts.add(PeriodicTask.start("replica-discovery", ReplicaDiscovery.PAUSE, discovery::round));
        Runnable keepHosts = () -> resolver.known().keep(hosts(stores, log));
        keepHosts.run();
        parts.add(PeriodicTask.start("known-hosts", NodeResolver.PAUSE, keepHosts));
        parts.add(new PeriodicTask(
                        "newer-masters",
                        NewerMasters.PAUSE,
                        () -> newer.round(keep -> writes.commit(keep, Runnable::run))))
                .start();
        parts.add(new PeriodicTask("notifier", Notifier.PAUSE, () -> notifier.round(health::cachedProblems, writes)))
                .start();
        DisputedMasters disputes =
                new DisputedMasters(log, machine::state, delivery, alias -> isDecided(writes.submitAlias(alias)));
        parts.add(PeriodicTask.start("disputed-masters", DisputedMasters.PAUSE, disputes::round));
        parts.add(new CatchUpBarrier(log, machine::state, delivery, disputes::compareNow))
                .start();
        LOG.info(
                "Node {} of group {} started: http {}, raft {}, data {}",
                configuration.node().id(),
                configuration.group(),
                configuration.http().listen(),
                configuration.raft().listen(),
                configuration.node().dataDir());
        return new Daemon(node, server, parts);
    }

    /** What this node must reach to deliver a new master. */
    private static List<String> hosts(StoreManager stores, ReplicatedLog log) {
        return Stream.concat(
                        stores.hosts().stream(),
                        log.members().stream()
                                .map(member -> HostPort.parse(member.raft()).host()))
                .toList();
    }

    private static boolean isDecided(WriteOutcome outcome) {
        return outcome instanceof WriteOutcome.Committed || outcome instanceof WriteOutcome.Refused;
    }

    private static Map<Hook, Path> hookPrograms(Configuration.Hooks hooks) {
        Map<Hook, Path> programs = new EnumMap<>(Hook.class);
        programs.compute(Hook.PRE_FAILOVER, (hook, none) -> hooks.preFailover());
        programs.compute(Hook.FENCE, (hook, none) -> hooks.fence());
        programs.compute(Hook.PRE_PROMOTE, (hook, none) -> hooks.prePromote());
        programs.compute(Hook.POST_PROMOTE, (hook, none) -> hooks.postPromote());
        programs.compute(Hook.PRE_REBUILD, (hook, none) -> hooks.preRebuild());
        programs.compute(Hook.REBUILD, (hook, none) -> hooks.rebuild());
        return programs;
    }

    /** With these, the shipped {@code pre-rebuild} hook needs no settings of its own. */
    private static Map<String, String> saveVariables(Configuration configuration, DatabaseLogins logins, String alias) {
        Map<String, String> variables = new HashMap<>(logins.adminVariables(alias));
        variables.put(
                "HELIOGRAPH_SAVE_DIRECTORY",
                configuration.node().dataDir().resolve("errant").toString());
        Path java = Path.of(System.getProperty("java.home"));
        // an update can delete this Java, and the start script then finds its successor
        if (Files.exists(java.resolve("bin/java"))) {
            variables.put("JAVA_HOME", java.toString());
        }
        return variables;
    }

    /** Stores that do not have the newest keys of a cluster. */
    private static List<String> undelivered(Delivery delivery, RegisteredCluster cluster) {
        return delivery.delivered(Map.of(cluster.head(), cluster.revision())).entrySet().stream()
                .filter(store -> !store.getValue())
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Each monitored server needs a file descriptor, in addition to those of the clients. */
    private static void checkOpenFiles(Configuration configuration) {
        if (!configuration.topology().logins().isEmpty()
                && ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system
                && system.getMaxFileDescriptorCount() < MIN_OPEN_FILES) {
            LOG.warn(
                    "This process can open only {} files, and needs one for each database server that it monitors: set"
                            + " LimitNOFILE=65536 in its systemd unit, or ulimit -n",
                    system.getMaxFileDescriptorCount());
        }
    }

    private static StoreManager openStores(
            Configuration configuration,
            DataDirectory directory,
            StateMachine machine,
            Delivery delivery,
            OpenParts parts)
            throws IOException {
        StoreManager stores = parts.add(new StoreManager(delivery, new Owner(configuration.group())));
        stores.openInternal(directory.internalStore());
        stores.apply(configuration.stores());
        delivery.recordTimes(machine::state, configuration.kv().masterPrefix());
        return stores;
    }

    private static void startTasks(LocalNode node, WriteService writes, OpenParts parts) {
        ReplicatedLog log = node.log();
        StateMachine machine = node.machine();
        FormatUpgrade upgrade = new FormatUpgrade(log, machine::state, writes, FormatLevel.SUPPORTED.highest());
        parts.add(PeriodicTask.start("format-upgrade", FormatUpgrade.PAUSE, upgrade::check));
        parts.add(new PeriodicTask("group-clock", GroupClock.FIRST_PAUSE, writes.groupClock()::synchronize))
                .start();
        parts.add(PeriodicTask.start("maintenance-expiry", Duration.ofSeconds(5), () -> {
            if (log.status().isLeader()) {
                Pauses.endExpired(writes, machine.state());
            }
        }));
        AddressRefresher names = new AddressRefresher(log, machine::state, writes);
        parts.add(PeriodicTask.start("address-refresher", AddressRefresher.PAUSE, names::round));
    }

    /** Runs first, so that nothing is written to disk if a port is taken. */
    private static ApiServer openPorts(Configuration configuration, Authenticator authenticator, OpenParts parts)
            throws IOException {
        ApiServer server = parts.add(ApiServer.open(configuration.http(), authenticator));
        checkFree(configuration.raft().listen());
        return server;
    }

    private static DataDirectory openDirectory(Configuration configuration, OpenParts parts)
            throws StartupException, IOException, CorruptLogException {
        DataDirectory directory = parts.add(DataDirectory.open(
                configuration.node().dataDir(),
                configuration.group(),
                configuration.node().id()));
        DraftDirectory.migrate(directory, configuration.group());
        // SQLite's driver unpacks its library at each start and leaves it behind if the process is killed
        System.setProperty("org.sqlite.tmpdir", directory.temporary().toString());
        return directory;
    }

    private static DatabaseLogins openLogins(Configuration.Topology settings, NamedServers named)
            throws StartupException {
        try {
            return new DatabaseLogins(settings, named);
        } catch (IOException e) {
            throw new StartupException(2, String.valueOf(e.getMessage()), e);
        }
    }

    /** One for each type, because a reload can add a login. A probe starts its threads when it is first used. */
    private static Map<Monitoring.Kind, DatabaseProbe> probes(Supplier<DatabaseLogins> logins) {
        return Map.of(
                Monitoring.Kind.MYSQL,
                DatabaseProbe.mysql(
                        server -> logins.get().monitoring(Monitoring.Kind.MYSQL, server),
                        server -> logins.get().admin(server),
                        PROBE_TIMEOUT),
                Monitoring.Kind.POSTGRESQL,
                DatabaseProbe.postgresql(
                        server -> logins.get().monitoring(Monitoring.Kind.POSTGRESQL, server), PROBE_TIMEOUT));
    }

    private static KnownTokens tokens(Configuration configuration, StateMachine machine) throws StartupException {
        Configuration.Auth auth = configuration.http().auth();
        try {
            Supplier<Tokens> file =
                    auth == null ? () -> Tokens.NONE : ReloadingTokens.open(auth.tokensFile(), InstantSource.system());
            return new KnownTokens(file, () -> machine.state().tokens());
        } catch (ConfigurationException e) {
            throw new StartupException(2, String.valueOf(e.getMessage()), e);
        }
    }

    /** Fails if {@code raft.listen} is taken. The port is opened later, with the log. */
    private static void checkFree(String listen) throws IOException {
        HostPort address = HostPort.parse(listen);
        try (ServerSocket probe = new ServerSocket()) {
            probe.setReuseAddress(true);
            probe.bind(new InetSocketAddress(InetAddress.getByName(address.host()), address.port()));
        } catch (IOException e) {
            throw new IOException("cannot listen on raft.listen " + listen + ": " + e.getMessage(), e);
        }
    }

    private static Owner owner(Configuration configuration, ReplicatedState state) {
        return new Owner(configuration.group(), state.epoch(), state.group());
    }

    private static ReplicatedLog openLog(
            Configuration configuration, DataDirectory directory, StateMachine machine, Map<Long, Long> written)
            throws IOException, CorruptLogException, NotBootstrappedException {
        return AtomixReplicatedLog.open(
                Bootstrap.settings(configuration, directory),
                new StateMachineAdapter(machine),
                new ProcessFailStop(),
                CommandCodec.encode(new Command.Barrier()),
                written);
    }

    private static List<ActiveCondition> warnings(
            Delivery delivery,
            NewerMasters newer,
            SelfCheck check,
            Notifier notifier,
            WriteService writes,
            LiveController controller,
            NodeResolver resolver,
            StoreManager stores,
            DatabaseLogins logins) {

        Map<Monitoring.Kind, DatabaseProbe> probes = controller.settings().probes();
        List<UnencryptedSecret> secrets = Stream.of(
                        check.unencrypted().stream(), logins.unencrypted(probes), stores.unencrypted().stream())
                .flatMap(each -> each)
                .toList();
        return Stream.of(
                        delivery.replicaListWarnings().stream(),
                        newer.warnings().stream(),
                        check.warnings().stream(),
                        controller.overload().stream(),
                        controller.missingRoutes().stream(),
                        logins.blocked(probes).stream(),
                        UnencryptedSecret.condition(secrets).stream(),
                        notifier.warnings().stream(),
                        writes.addressWarning().stream(),
                        resolver.warning().stream(),
                        LogOutput.ofProcess().warning().stream())
                .flatMap(each -> each)
                .toList();
    }

    private static void registerMetrics(LocalNode node, LiveController controller, Metrics metrics) {
        metrics.watchTopology(
                controller::statuses,
                alias -> node.state()
                        .clusters()
                        .get(alias)
                        .filter(cluster -> cluster.policy().isAutomatic())
                        .isPresent());
        metrics.watchLags(() -> controller.lags(controller.statuses().keySet()));
        metrics.watchLog(LogOutput.ofProcess());
        metrics.watchRaft(node.log()::status);
        metrics.watchStores(node.delivery()::status);
        metrics.watchHistory(
                () -> node.state().history().all(),
                alias -> node.state().clusters().get(alias).isPresent());

        metrics.watchWaits(node.delivery()::waits);
        Configuration.HttpTls http = node.configuration().http().tls();
        TlsFiles raft = node.configuration().raft().tls();
        if (http != null) {
            metrics.watchCertificate("http", () -> expiry(http.certificate()));
        }
        if (raft != null) {
            metrics.watchCertificate("raft", () -> expiry(raft.certificate()));
        }
        watchLeadership(node.log(), metrics);
    }

    private static Optional<Instant> expiry(Path certificate) {
        try {
            return Optional.of(TlsMaterial.expiry(certificate));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    private static void watchLeadership(ReplicatedLog log, Metrics metrics) {
        AtomicReference<String> last = new AtomicReference<>("");
        log.onLeadershipChange(() -> {
            RaftStatus status = log.status();
            String message = status.leader()
                    .map(id -> "Leader is " + id + ", term " + status.term())
                    .orElse("No leader");
            if (!message.equals(last.getAndSet(message))) {
                LOG.info("{}", message);
                if (status.leader().isPresent()) {
                    metrics.leaderChanged();
                }
            }
        });
    }

    private static void reloadOnSignal(Reload reload) {
        boolean isDone = false;
        try {
            reload.run();
            isDone = true;
        } catch (ConfigurationException e) {
            LOG.error("SIGHUP changed nothing: see the errors above");
        } catch (IOException e) {
            LOG.error("SIGHUP changed nothing: {}", e.getMessage());
        } finally {
            AuditLog.logSignal("SIGHUP", isDone);
        }
    }

    /** Transfers leadership if this node leads, completes the requests in progress, then stops. Takes a few seconds. */
    @Override
    public void close() {

        if (node.log().status().isLeader() && node.log().members().size() > 1) {
            node.log()
                    .transferLeadership()
                    .handle((id, failure) -> {
                        LOG.info(
                                failure == null ? "Leadership transferred to {}" : "No other node takes leadership",
                                id);
                        return id;
                    })
                    .join();
        }
        server.drain(node.configuration().http().requestTimeout());
        node.recorder().recordChanges();
        parts.close();
    }

    /** The parts that were opened. */
    private static final class OpenParts implements AutoCloseable {

        private final Deque<AutoCloseable> newestFirst = new ArrayDeque<>();

        <T extends AutoCloseable> T add(T part) {
            newestFirst.push(part);
            return part;
        }

        @Override
        public void close() {
            while (!newestFirst.isEmpty()) {
                AutoCloseable part = newestFirst.pop();
                try {
                    part.close();
                } catch (Exception e) {
                    LOG.warn("Closing {} failed: {}", part.getClass().getSimpleName(), e.toString());
                }
            }
        }
    }

    /**
     * Forwards state changes to the delivery and the snapshot scheduler. The log applies entries while it opens, before
     * the scheduler exists, so that the newest request for a snapshot is replayed in {@link #listen}.
     */
    private static final class DeferredStateListener implements StateListener {

        volatile @Nullable Delivery delivery;
        private @Nullable SnapshotScheduler snapshots;
        private long missed;

        synchronized void listen(SnapshotScheduler scheduler) {
            snapshots = scheduler;
            if (missed > 0) {
                scheduler.request(missed);
            }
        }

        @Override
        public void changed(Collection<String> heads) {
            Delivery open = delivery;
            if (open != null) {
                open.changed(heads);
            }
        }

        @Override
        public synchronized void masterChanged(long index) {
            if (snapshots == null) {
                missed = Math.max(missed, index);
            } else {
                snapshots.request(index);
            }
        }

        @Override
        public void configurationChanged(long index) {
            masterChanged(index);
        }

        @Override
        public void restored() {
            Delivery open = delivery;
            if (open != null) {
                open.changedAll();
            }
        }
    }
}
