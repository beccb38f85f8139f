package io.heliograph.kv.zookeeper;

import io.heliograph.kv.Deadline;
import io.heliograph.kv.ResumingWatch;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.curator.RetryPolicy;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.imps.CuratorFrameworkState;
import org.apache.curator.framework.recipes.watch.PersistentWatcher;
import org.apache.curator.retry.RetryForever;
import org.apache.zookeeper.HeliographClientLimits;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;
import org.apache.zookeeper.common.ZKConfig;
import org.apache.zookeeper.data.Stat;
import org.jspecify.annotations.Nullable;

/**
 * Owns the client session. Curator creates it at the first call, and replaces it after it expires. Requests use
 * ZooKeeper's asynchronous API directly, because Curator's blocks and retries while callers need one response within a
 * timeout.
 */
final class ZooKeeperConnection implements AutoCloseable {

    /** The server's minimum: two ticks, which are two seconds each by default. */
    private static final int MIN_SESSION_MILLIS = 4_000;

    /**
     * Limit for one response. A single response contains the names of all children of a node: about ten thousand long
     * names exceed the client's default of 1 MiB.
     */
    private static final int MAX_RESPONSE_BYTES = 16 << 20;

    /** Only for watchers: requests use the client directly. */
    private static final RetryPolicy RETRY = new RetryForever(1_000);

    private final String servers;
    private final ZooKeeperAccessSettings access;
    private final int timeoutMillis;
    private final @Nullable ClientTlsConfigurer tls;
    private @Nullable ZKClientConfig config;
    private @Nullable CuratorFramework curator;
    /** The first request on the current connection; null until it is sent. */
    private volatile @Nullable AsyncResponse<Stat> firstRequest;

    private final Map<String, PersistentWatcher> watchers = new HashMap<>();
    private boolean closed;

    ZooKeeperConnection(ZooKeeperSettings settings) {
        this.servers = ConnectString.parse(settings.connect()).hosts();
        this.access = settings.access();
        this.tls = access.tls() == null ? null : new ClientTlsConfigurer(access.tls());
        this.timeoutMillis = Math.toIntExact(settings.timeout().toMillis());
    }

    /** Waits until the client has a session and the server has accepted its login, and returns the client. */
    ZooKeeper connected(Deadline deadline) throws EnsembleUnavailableException {
        CuratorFramework started = started();
        try {
            int millis = Math.toIntExact(TimeUnit.NANOSECONDS.toMillis(deadline.remainingNanos()));
            if (!started.blockUntilConnected(Math.max(1, millis), TimeUnit.MILLISECONDS)) {
                throw new EnsembleUnavailableException("not connected to " + servers);
            }
            ZooKeeper client = started.getZookeeperClient().getZooKeeper();
            checkLogin(started, client, deadline);
            return client;
        } catch (EnsembleUnavailableException e) {
            throw e;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new EnsembleUnavailableException("interrupted while connecting to " + servers);
        } catch (Exception e) {
            throw new EnsembleUnavailableException("not connected to " + servers + ": " + e.getMessage());
        }
    }

    /**
     * A server tells only the first request of a connection that it requires a login, and then closes the connection.
     * After a rejected login, the client never connects again. In both cases, the next call starts a new client.
     */
    private void checkLogin(CuratorFramework started, ZooKeeper client, Deadline deadline)
            throws EnsembleUnavailableException {
        Code code = firstRequest(client).code(deadline);
        if (client.getState() == ZooKeeper.States.AUTH_FAILED || code == Code.AUTHFAILED) {
            discard(started);
            throw new EnsembleUnavailableException(
                    servers + " rejected the login; check user and password in auth-file,"
                            + " and that the servers support the auth-scheme");
        }
        if (code == Code.SESSIONCLOSEDREQUIRESASLAUTH) {
            discard(started);
            throw new EnsembleUnavailableException(
                    servers + " requires a login; set auth-file and, for SASL, 'auth-scheme: sasl'");
        }
        if (code != Code.OK && code != Code.NOAUTH) {
            synchronized (this) {
                firstRequest = null;
                if (code == Code.CONNECTIONLOSS && !watchers.isEmpty()) {
                    // a client restores its watches first, and drops the server's response to that
                    discard(started);
                }
            }
            throw new EnsembleUnavailableException("ZooKeeper error " + code);
        }
    }

    private synchronized AsyncResponse<Stat> firstRequest(ZooKeeper client) {
        AsyncResponse<Stat> request = firstRequest;
        if (request == null) {
            request = AsyncResponse.exists(client, "/");
            firstRequest = request;
        }
        return request;
    }

    /** The watches end with the client; the next ping adds them again. */
    private synchronized void discard(CuratorFramework failed) {
        failed.close();
        if (failed.equals(curator)) {
            curator = null;
            firstRequest = null;
            watchers.clear();
        }
    }

    /**
     * Reports changed nodes at and below these paths, also after the session was replaced. A {@code CuratorCache} would
     * keep all nodes there in memory, those of other applications, too.
     *
     * @throws EnsembleUnavailableException if there is no connection, or the server is too old
     */
    ResumingWatch.Stream watch(Collection<String> paths, Consumer<String> changed, Deadline deadline)
            throws EnsembleUnavailableException {
        ZooKeeper client = connected(deadline);
        for (String path : paths) {
            // test for support first: Curator's recipe would retry an unsupported request in a tight loop
            Code code = AsyncResponse.watch(client, path).code(deadline);
            if (code != Code.OK) {
                throw new EnsembleUnavailableException("watching " + path + ": ZooKeeper error " + code);
            }
        }
        CuratorFramework current = started();
        synchronized (this) {
            watchers.entrySet().removeIf(each -> {
                boolean isUnused = !paths.contains(each.getKey());
                if (isUnused) {
                    each.getValue().close();
                }
                return isUnused;
            });
            for (String path : paths) {
                watchers.computeIfAbsent(path, added -> {
                    PersistentWatcher watcher = new PersistentWatcher(current, added, true);
                    watcher.getListenable().addListener(event -> {
                        if (event.getPath() != null) {
                            changed.accept(event.getPath());
                        }
                    });
                    // events during a disconnection are lost, so report the whole path after a reconnect
                    watcher.getResetListenable().addListener(() -> changed.accept(added));
                    watcher.start();
                    return watcher;
                });
            }
        }
        return () -> current.getState() == CuratorFrameworkState.STOPPED
                ? Optional.of("the session has ended")
                : Optional.empty();
    }

    private synchronized CuratorFramework started() throws EnsembleUnavailableException {
        if (closed) {
            throw new EnsembleUnavailableException("the store is closed");
        }
        String login = access.login();
        if (config == null) {
            ZKClientConfig created = new ZKClientConfig();
            created.setProperty(ZKClientConfig.ZOOKEEPER_REQUEST_TIMEOUT, Integer.toString(timeoutMillis));
            created.setProperty(ZKConfig.JUTE_MAXBUFFER, Integer.toString(MAX_RESPONSE_BYTES));
            if (System.getProperty("java.security.auth.login.config") == null) {
                // only Kerberos needs this reverse lookup, which blocks each connection while DNS is down
                created.setProperty(ZKClientConfig.ZK_SASL_CLIENT_CANONICALIZE_HOSTNAME, "false");
            }
            if (tls != null) {
                tls.configure(created);
            } else {
                created.setProperty(
                        ZKClientConfig.ZOOKEEPER_CLIENT_CNXN_SOCKET, HeliographClientLimits.NioSocket.class.getName());
            }
            if (login != null && access.isSasl()) {
                SaslLogins.add(created, login);
            }
            config = created;
        }
        if (curator == null) {
            CuratorFrameworkFactory.Builder builder = CuratorFrameworkFactory.builder()
                    .connectString(servers)
                    // keep the configured addresses, instead of those that the ensemble reports
                    .ensembleTracker(false)
                    .connectionTimeoutMs(timeoutMillis)
                    .sessionTimeoutMs(Math.max(MIN_SESSION_MILLIS, timeoutMillis))
                    .maxCloseWaitMs(timeoutMillis)
                    .retryPolicy(RETRY)
                    .zkClientConfig(config);
            if (login != null && !access.isSasl()) {
                builder.authorization("digest", login.getBytes(StandardCharsets.UTF_8));
            }
            curator = builder.build();
            curator.getConnectionStateListenable().addListener((client, state) -> {
                if (!state.isConnected()) {
                    firstRequest = null;
                }
            });
            curator.start();
        }
        return curator;
    }

    @Override
    public synchronized void close() {
        closed = true;
        if (curator != null) {
            curator.close();
        }
        if (config != null && access.login() != null && access.isSasl()) {
            SaslLogins.remove(config);
        }
        if (tls != null) {
            tls.close();
        }
    }
}
