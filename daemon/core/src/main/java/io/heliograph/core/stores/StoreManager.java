package io.heliograph.core.stores;

import io.heliograph.core.condition.UnencryptedSecret;
import io.heliograph.core.config.Configuration;
import io.heliograph.core.config.Configuration.ClientTlsFiles;
import io.heliograph.core.config.Configuration.ConsulStore;
import io.heliograph.core.config.Configuration.ConsulTls;
import io.heliograph.core.config.Configuration.EtcdStore;
import io.heliograph.core.config.Configuration.JdbcStore;
import io.heliograph.core.config.Configuration.KubernetesStore;
import io.heliograph.core.config.Configuration.Store;
import io.heliograph.core.config.Configuration.StoreOptions;
import io.heliograph.core.config.Configuration.ZooKeeperStore;
import io.heliograph.core.config.ConfigurationSecrets;
import io.heliograph.core.config.ConsulEnvironment;
import io.heliograph.core.delivery.Delivery;
import io.heliograph.core.delivery.DriftSettings;
import io.heliograph.core.text.Redactor;
import io.heliograph.kv.Owner;
import io.heliograph.kv.SecretFile;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.consul.ConsulSettings;
import io.heliograph.kv.consul.ConsulStoreAdapter;
import io.heliograph.kv.etcd.EtcdSettings;
import io.heliograph.kv.etcd.EtcdStoreAdapter;
import io.heliograph.kv.jdbc.JdbcSettings;
import io.heliograph.kv.jdbc.JdbcStoreAdapter;
import io.heliograph.kv.kubernetes.KubernetesStoreAdapter;
import io.heliograph.kv.zookeeper.ZooKeeperSettings;
import io.heliograph.kv.zookeeper.ZooKeeperStoreAdapter;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens the configured stores, and reopens a store when its configuration changes.
 *
 * <p>Threads: any.
 */
public final class StoreManager implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(StoreManager.class);

    /** Limits how many drift scans run at the same time, because each needs memory for a whole store. */
    private static final int MAX_SCANS = 2;

    private static final long SCANNER_IDLE_SECONDS = 10;

    private final Delivery delivery;
    private final Owner owner;
    private final Executor scanner = scanner();
    private final Map<String, OpenStore> open = new LinkedHashMap<>();
    private volatile List<OpenStore> started = List.of();
    private boolean closed;

    public StoreManager(Delivery delivery, Owner owner) {
        this.delivery = delivery;
        this.owner = owner;
    }

    /** Opens the internal store. It writes last: if there are other stores, proxies read those. */
    public void openInternal(Path file) {
        delivery.writeLast(Configuration.INTERNAL_STORE);
        DriftSettings drift =
                new DriftSettings(DriftSettings.DEFAULT.policy(), DriftSettings.DEFAULT.verifyInterval(), scanner);
        new InternalStore(delivery, owner, file, drift).open();
    }

    private static Executor scanner() {
        ThreadPoolExecutor scanner = new ThreadPoolExecutor(
                MAX_SCANS,
                MAX_SCANS,
                SCANNER_IDLE_SECONDS,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(), // Contains at most one scan per store
                new DefaultThreadFactory("drift-scan", true));
        scanner.allowCoreThreadTimeOut(true);
        return scanner;
    }

    /**
     * Replaces all stores except the internal one. Unchanged stores continue. A changed store is opened before the old
     * one is closed.
     *
     * @return one line per change
     * @throws IOException if a store cannot be opened; nothing has changed then
     */
    public synchronized List<String> apply(List<Store> next) throws IOException {
        if (closed) {
            return List.of();
        }
        List<OpenStore> fresh = new ArrayList<>();
        try {
            for (Store store : next) {
                OpenStore now = open.get(store.name());

                if (now == null || !now.store.equals(store)) {
                    OpenStore each = new OpenStore(store);
                    fresh.add(each);
                    each.open();
                }
            }
        } catch (IOException e) {
            fresh.forEach(OpenStore::discard);
            throw e;
        }
        List<String> changes = new ArrayList<>();
        for (OpenStore each : fresh) {
            OpenStore old = open.put(each.store.name(), each);
            if (old != null) {
                // Stop the old store first: its datacenter discovery could overwrite or remove the new store
                old.stop();
            }
            each.start();
            if (old != null) {
                each.replace(old);
            }
            changes.add("store " + each.store.name() + (old == null ? " added" : " changed"));
        }
        Set<String> wanted = next.stream().map(Store::name).collect(Collectors.toSet());
        for (String gone :
                open.keySet().stream().filter(name -> !wanted.contains(name)).toList()) {
            Objects.requireNonNull(open.remove(gone)).remove();
            changes.add("store " + gone + " removed");
        }
        started = List.copyOf(open.values());
        return changes;
    }

    /** The credentials that cross a network in clear without permission. Does not block. */
    public List<UnencryptedSecret> unencrypted() {
        return started.stream().flatMap(each -> each.unencrypted().stream()).toList();
    }

    /** The hosts of all stores. Does not block. */
    public List<String> hosts() {
        return started.stream().flatMap(each -> each.hosts.stream()).toList();
    }

    /** Waits until each store with {@code datacenters: all} has asked its agent once; at most the store's timeout. */
    public synchronized void awaitDatacenters() {
        open.values().stream()
                .map(each -> each.discovery)
                .filter(Objects::nonNull)
                .forEach(DatacenterDiscovery::awaitFirstAttempt);
    }

    /** Stops the discovery of datacenters. {@link Delivery#close} closes the stores. */
    @Override
    public synchronized void close() {
        closed = true;
        open.values().forEach(OpenStore::stop);
    }

    /** A configured store. {@link Delivery} sees it as one store, or one per Consul datacenter. */
    private final class OpenStore {

        private final Store store;
        /** The names under which {@link Delivery} knows this store. */
        private final Set<String> names = ConcurrentHashMap.newKeySet();
        /** Adapters to add in {@link #start}, by name. */
        private final Map<String, StoreAdapter> ready = new LinkedHashMap<>();

        private @Nullable DatacenterDiscovery discovery;
        private boolean stopped;
        private volatile List<String> hosts = List.of();
        private volatile @Nullable UnencryptedSecret unencrypted;

        OpenStore(Store store) {
            this.store = store;
        }

        /**
         * Prepares the store without changing the delivery.
         *
         * @throws IOException if the store cannot be opened; the message is one line
         */
        void open() throws IOException {
            inspect();
            try {
                if (store instanceof ConsulStore consul) {
                    open(consul);
                } else {
                    ready.put(store.name(), reopening(store.name(), () -> StoreManager.open(store, owner)));
                }
            } catch (RuntimeException e) {
                throw new IOException("cannot open store '" + store.name() + "': " + e.getMessage(), e);
            }
        }

        private void open(ConsulStore consul) throws IOException {
            if (!consul.environment().note().isEmpty()) {
                LOG.info("Store {} {}", store.name(), consul.environment().note());
            }
            if (consul.datacenters().equals(ConsulStore.ALL)) {
                settings(consul, owner); // fails now if a file cannot be used
                discovery = new DatacenterDiscovery(
                        store.name(),
                        () -> {
                            ConsulSettings settings = settings(consul, owner);
                            return RedactingAdapter.redacting(
                                    redactor(), () -> ConsulStoreAdapter.datacenters(settings));
                        },
                        datacenter -> add(nameIn(datacenter), openIn(consul, datacenter)),
                        this::remove);
            } else if (consul.datacenters().equals(ConsulStore.LOCAL)) {
                ready.put(
                        store.name(), reopening(store.name(), () -> ConsulStoreAdapter.open(settings(consul, owner))));
            } else {
                for (String datacenter : consul.datacenters()) {
                    ready.put(nameIn(datacenter), openIn(consul, datacenter));
                }
            }
        }

        private StoreAdapter reopening(String name, ReopeningAdapter.Source<StoreAdapter> opener) throws IOException {
            return new ReopeningAdapter(
                    name,
                    store::files,
                    () -> {
                        StoreAdapter adapter = opener.read();
                        store.tlsWarning().ifPresent(LOG::warn);
                        inspect();
                        return new RedactingAdapter(adapter, redactor());
                    },
                    InstantSource.system());
        }

        /** Only when the store's files change, because reading a kubeconfig can run a program. */
        private void inspect() {
            hosts = store.hosts();
            unencrypted = StoreSecrets.unencrypted(store).orElse(null);
        }

        Optional<UnencryptedSecret> unencrypted() {
            return ready.values().stream().anyMatch(StoreAdapter::isLoginUnencrypted)
                    ? Optional.of(StoreSecrets.ofDatabase(store))
                    : Optional.ofNullable(unencrypted);
        }

        private Redactor redactor() {
            return new Redactor(ConfigurationSecrets.of(store));
        }

        private String nameIn(String datacenter) {
            return store.name() + "@" + datacenter;
        }

        private StoreAdapter openIn(ConsulStore consul, String datacenter) throws IOException {
            String name = nameIn(datacenter);
            return reopening(
                    name, () -> ConsulStoreAdapter.open(settings(consul, owner).in(name, datacenter)));
        }

        /** Closes the adapters of a store that was not started. */
        void discard() {
            ready.values().forEach(StoreAdapter::close);
        }

        private synchronized void add(String name, StoreAdapter adapter) {
            if (stopped) {
                adapter.close();
                return;
            }
            names.add(name);
            delivery.put(
                    name,
                    store.type(),
                    adapter,
                    store.options().layout(),
                    drift(store.options()),
                    store.options().blankWithoutQuorum(),
                    store.options().standbyFor());
        }

        private synchronized void remove(String name) {
            if (!stopped) {
                delivery.remove(name);
            }
        }

        void start() {
            if (discovery == null) {
                ready.forEach(this::add);
            } else {
                discovery.start(this::add);
            }
        }

        /** After this, the store adds and removes nothing in the delivery. */
        synchronized void stop() {
            stopped = true;
            if (discovery != null) {
                discovery.close();
            }
        }

        /** Removes the old store, except names that this store uses. The lock keeps {@link #names} from changing. */
        synchronized void replace(OpenStore old) {
            old.names.stream().filter(name -> !names.contains(name)).forEach(delivery::remove);
        }

        void remove() {
            stop();
            names.forEach(delivery::remove);
        }
    }

    private static ConsulSettings settings(ConsulStore store, Owner owner) throws IOException {
        ConsulEnvironment environment = store.environment();

        ConsulTls tls =
                store.tls() == null && !environment.isVerified() ? new ConsulTls(null, null, null, null) : store.tls();
        return new ConsulSettings(
                store.name(),
                owner,
                store.url(),
                null,
                store.tokenFile() == null
                        ? environment.token()
                        : SecretFile.open(store.tokenFile()).get(),
                environment.basicAuth(),
                tls == null
                        ? null
                        : tls.read(
                                environment.isVerified(), InstantSource.system().instant()),
                store.options().timeout());
    }

    private static StoreAdapter open(Store store, Owner owner) throws IOException {
        if (store instanceof KubernetesStore kubernetes) {
            return KubernetesStoreAdapter.open(kubernetes.settings(owner));
        }
        if (store instanceof EtcdStore etcd) {
            ClientTlsFiles tls = etcd.tls();
            return EtcdStoreAdapter.open(new EtcdSettings(
                    etcd.name(),
                    owner,
                    etcd.endpoints(),
                    etcd.prefix(),
                    etcd.user(),
                    etcd.password(),
                    tls == null ? null : tls.read(InstantSource.system().instant()),
                    etcd.options().timeout()));
        }
        if (store instanceof ZooKeeperStore zookeeper) {
            ClientTlsFiles tls = zookeeper.access().tls();
            if (tls != null) {
                // fail now: the client would notice an invalid file only when it connects
                tls.read(InstantSource.system().instant());
            }
            return ZooKeeperStoreAdapter.open(new ZooKeeperSettings(
                    zookeeper.name(),
                    owner,
                    zookeeper.connect(),
                    zookeeper.access().settings(),
                    zookeeper.options().timeout()));
        }
        JdbcStore jdbc = (JdbcStore) store;
        return JdbcStoreAdapter.open(new JdbcSettings(
                jdbc.name(),
                owner,
                jdbc.url(),
                jdbc.user(),
                jdbc.password(),
                jdbc.options().timeout(),
                jdbc.table()));
    }

    private DriftSettings drift(StoreOptions options) {
        return new DriftSettings(
                switch (options.drift()) {
                    case REPAIR -> DriftSettings.Policy.REPAIR;
                    case ALERT -> DriftSettings.Policy.ALERT;
                },
                options.verifyInterval(),
                scanner);
    }
}
