package io.heliograph.daemon.config;

import io.heliograph.command.FailoverLimit;
import io.heliograph.command.Monitoring;
import io.heliograph.daemon.layout.KeyLayout;
import io.heliograph.daemon.layout.ServiceTemplate;
import io.heliograph.kv.Owner;
import io.heliograph.kv.StoreTls;
import io.heliograph.kv.jdbc.JdbcSettings;
import io.heliograph.kv.kubernetes.KubernetesSettings;
import io.heliograph.kv.zookeeper.ZooKeeperAccessSettings;
import io.heliograph.kv.zookeeper.ZooKeeperTlsSettings;
import io.heliograph.raft.TlsFiles;
import io.heliograph.raft.net.TlsContext;
import io.heliograph.raft.net.TlsFilesException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of a node: one record for each block of the file. To add a key, add a component with {@link Key},
 * describe it here, and generate {@code docs/reference/configuration.md} (CONTRIBUTING.md). Checks that need more than
 * one key, or a file, are in {@link ConfigurationLoader}.
 *
 * @param group Name of the Raft group, the same on every node. It owns the stores ([ADR
 *     6](../design/adr/0006-what-a-store-keeps-besides-the-keys.md)).
 * @param stores this node's stores, without the internal one
 */
public record Configuration(
        @Key(type = Key.NAME) String group,
        @Key Node node,
        @Key Raft raft,
        @Key Http http,
        @Key Kv kv,
        @Key(reload = true) Snapshot snapshot,
        @Key(reload = true) Log log,
        @Key(reload = true) List<Store> stores,
        @Key Topology topology,
        @Key Hooks hooks,
        @Key Notifications notifications) {

    /** Name of the store that every node has. */
    public static final String INTERNAL_STORE = "internal";

    public Configuration {
        stores = List.copyOf(stores);
    }

    /** The keys that need a restart and differ in another configuration. */
    public List<String> needingRestart(Configuration other) {
        return Binder.changed("", Configuration.class, this, other).toList();
    }

    /**
     * Returns the files that this configuration names.
     *
     * @param keys selects keys by the last part of their name, such as {@code ca}
     */
    public List<Path> files(Predicate<String> keys) {
        return Binder.files("", this, keys).distinct().toList();
    }

    /**
     * @param id Id of this node; must be listed in `raft.members`.
     * @param dataDir Directory of the Raft log, the snapshots and the internal store. Only one process can use it.
     * @param dataCentre Data centre of this node, as in `--server HOST:PORT@DC`. It tells which node is beside a
     *     master ([fencing.md](../how-to/fencing.md)). The node's id if unset.
     */
    public record Node(
            @Key(type = Key.NAME) String id,
            @Key(type = "directory") Path dataDir,
            @Key(type = Key.NAME) @Nullable String dataCentre) {}

    /**
     * @param listen Address to listen on for other members; can be `0.0.0.0`. Without `raft.tls` it must be a loopback
     *     address.
     * @param electionTimeout A follower starts an election after one to two timeouts without a heartbeat.
     * @param members initial members of the group by node id, including this one
     * @param tls `none` disables TLS. If unset, `raft.listen` must be a loopback address.
     */
    public record Raft(
            @Key(type = Key.ADDRESS) String listen,
            @Key(fallback = "750ms", range = "100ms to 60s") Duration electionTimeout,
            @Key Map<String, Member> members,
            @Key(none = true, block = RaftTls.class) @Nullable TlsFiles tls) {
        public Raft {
            members = Collections.unmodifiableMap(new TreeMap<>(members));
        }
    }

    /**
     * @param raft Raft address of this member for the other nodes. List every node of the group, including this one.
     * @param http URL of this member's HTTP API for nodes and clients.
     */
    public record Member(@Key(type = Key.ADDRESS) String raft, @Key(type = Key.URL) String http) {}

    /**
     * @param certificate Certificate of this node (PEM). Must name the host of the node's `raft` address
     *     ([tls.md](../how-to/tls.md)).
     * @param key Private key of the certificate (PEM, not encrypted).
     * @param ca CA certificates (PEM) for the certificates of the other nodes ([tls.md](../how-to/tls.md)).
     */
    record RaftTls(@Key Path certificate, @Key Path key, @Key Path ca) {}

    /**
     * @param listen Address of the API, the web page, health checks and metrics. Without `http.auth` it must be a
     *     loopback address.
     * @param requestTimeout How long a write may wait for a quorum.
     * @param auth `none` disables authentication. If unset, `http.listen` must be a loopback address.
     * @param tls certificates; null without TLS
     * @param stateChangingGets Whether the orchestrator-compatible API accepts GET requests that change state.
     *     orchestrator's clients need it; `heliograph -c` needs it only for `api`.
     * @param hosts Additional host names of this node, such as that of a proxy. Without authentication, requests with
     *     another `Host` are rejected.
     */
    public record Http(
            @Key(type = Key.ADDRESS) String listen,
            @Key(fallback = "5s", range = "100ms to 300s") Duration requestTimeout,
            @Key(none = true) @Nullable Auth auth,
            @Key @Nullable HttpTls tls,
            @Key(fallback = "false") boolean stateChangingGets,
            @Key(type = "names, separated by commas") Set<String> hosts) {

        public Http {
            hosts = hosts.stream().map(host -> host.toLowerCase(Locale.ROOT)).collect(Collectors.toUnmodifiableSet());
        }
    }

    /**
     * @param tokensFile Tokens and certificates of callers ([access.md](../how-to/access.md)). Changes apply within a
     *     second.
     */
    public record Auth(@Key Path tokensFile) {}

    /**
     * @param certificate Certificate of the HTTP server (PEM). A renewed one is loaded within two seconds.
     * @param key Private key of the certificate (PEM, not encrypted).
     * @param clientCa CA certificates that verify clients, which can then authenticate by certificate. If unset, none
     *     is requested.
     */
    public record HttpTls(@Key Path certificate, @Key Path key, @Key @Nullable Path clientCa) {}

    /**
     * @param masterPrefix Key prefix of masters, the same on every node.
     * @param entryPrefixes `heliograph kv put` can set keys below these prefixes only. `/` allows every key. Without
     *     any, only masters are written.
     */
    public record Kv(
            @Key(type = "key, 1 to 100 bytes", fallback = "mysql/master") String masterPrefix,
            @Key(type = "key prefixes, separated by commas") List<String> entryPrefixes) {}

    /**
     * @param afterFailover Delay between a change of a master or of a cluster's configuration and the snapshot that
     *     every node then takes.
     */
    public record Snapshot(@Key(fallback = "10s", range = "100ms to 3600s") Duration afterFailover) {}

    /** Log levels; each one includes those before it. */
    public enum LogLevel {
        OFF,
        ERROR,
        WARN,
        INFO,
        DEBUG,
        TRACE
    }

    /** Format of a log line. */
    public enum LogFormat {
        TEXT,
        /** One JSON object. */
        JSON
    }

    /**
     * @param level Log level; each level includes those before it.
     * @param levels Level of a class or package, for example `io.heliograph.daemon.http`, and everything below it.
     * @param format Format of log lines: text or JSON.
     */
    public record Log(
            @Key(fallback = "info") LogLevel level,
            @Key Map<String, LogLevel> levels,
            @Key(fallback = "text") LogFormat format) {

        public Log {
            levels = Collections.unmodifiableMap(new TreeMap<>(levels));
        }
    }

    /**
     * Receivers of master changes and conditions ([notifications.md](../how-to/notifications.md)). The leader sends
     * them, so set the same on every node.
     *
     * @param command Program that receives each event as JSON on standard input, and its fields as environment
     *     variables.
     * @param url Webhook that receives each event as JSON by `POST`.
     * @param form Payload format of the webhook.
     * @param secretFile File with the routing key of PagerDuty; for others, with a token for the header `Authorization:
     *     Bearer`.
     * @param proxy HTTP proxy for the webhook, as `http://[USER:PASSWORD@]HOST:PORT`, or `none`. If unset, the
     *     variables `https_proxy`, `http_proxy` and `no_proxy` apply.
     * @param timeout A command that runs longer is killed with its children, and a request that takes longer is
     *     cancelled. Both are retried.
     */
    public record Notifications(
            @Key @Nullable Path command,
            @Key(type = Key.URL) @Nullable String url,
            @Key(fallback = "event") NotificationForm form,
            @Key @Nullable Path secretFile,
            @Key(type = "http URL, or none") @Nullable String proxy,
            @Key(fallback = "10s", range = "1s to 600s") Duration timeout) {
        /** The value of {@code proxy} for direct connections. */
        public static final String NO_PROXY = "none";
    }

    /**
     * Programs that the leader runs in a switchover, failover or rebuild ([hooks.md](../how-to/hooks.md)). Set the same
     * on every node.
     *
     * @param preFailover Runs before any demotion, also in a switchover. A failure vetoes, unless the operation is
     *     forced.
     * @param fence Runs in a failover. Exit code 0 means that the old master is stopped or isolated. A failure blocks a
     *     failover that may lose data.
     * @param prePromote Runs after the old master is fenced. A failure rolls a switchover back, and blocks a failover.
     * @param postPromote Runs after a master has become writable, also after a rollback. A failure is only recorded.
     * @param preRebuild Saves the errant transactions of a server before a rebuild erases it. A failure ends the
     *     rebuild.
     * @param rebuild Replaces the data of a server that does not have MySQL's clone plugin.
     * @param timeout A hook that runs longer is killed, and has failed. `pre-rebuild` and `rebuild` have no timeout.
     */
    public record Hooks(
            @Key @Nullable Path preFailover,
            @Key @Nullable Path fence,
            @Key @Nullable Path prePromote,
            @Key @Nullable Path postPromote,
            @Key @Nullable Path preRebuild,
            @Key @Nullable Path rebuild,
            @Key(fallback = "30s", range = "1s to 600s") Duration timeout) {
        /** No hooks. */
        public static final Hooks NONE = new Hooks(null, null, null, null, null, null, Duration.ofSeconds(30));
    }

    /** Payload format of a webhook. */
    public enum NotificationForm {
        /** All fields of the event. */
        EVENT,
        /** One sentence for an incoming webhook of Slack or Mattermost. */
        SLACK,
        /** A card for a workflow of Microsoft Teams. */
        TEAMS,
        /** An alert for the Events API v2 of PagerDuty, resolved when the condition clears. */
        PAGERDUTY
    }

    /**
     * How this node monitors database servers. A kind of database without a login is not monitored.
     *
     * @param interval Interval between probes of a replica, capped at `8s`. Masters are probed every second, or every
     *     three seconds if there are hundreds.
     * @param blankAfter When the master has been dead for this long, its keys are emptied, so that proxies stop routing
     *     to it ([topology.md](topology.md#a-dead-master)). Never if unset.
     * @param failoverLimit At most this many automatic failovers that may lose data start in the group in any
     *     `failover-limit-period` ([failover-limit.md](../runbooks/failover-limit.md)). The leader's value applies.
     * @param failoverLimitPeriod The period of `failover-limit`.
     */
    public record Topology(
            @Key(fallback = "5s", range = "1s to 60s") Duration interval,
            @Key(range = "1s to 86400s") Duration blankAfter,
            @Key(fallback = "10", range = "1 to 100000") int failoverLimit,
            @Key(fallback = "600s", range = "10s to 86400s") Duration failoverLimitPeriod,
            @Key(reload = true) @Nullable DatabaseLoginFiles mysql,
            @Key(reload = true) @Nullable DatabaseLoginFiles postgresql,
            @Key(reload = true, block = AdminLogin.class) @Nullable UserLogin admin,
            @Key(reload = true, block = ReplicationLogin.class) @Nullable UserLogin replication,
            @Key(reload = true) Map<String, ClusterLogins> clusters) {
        /** Monitors nothing. */
        public static final Topology NONE = new Topology(
                Duration.ofSeconds(5),
                Duration.ZERO,
                FailoverLimit.DEFAULT.count(),
                Duration.ofMillis(FailoverLimit.DEFAULT.periodMillis()),
                null,
                null,
                null,
                null,
                Map.of());

        /** Whether all logins are equal, apart from the content of their files. */
        public boolean hasSameLogins(Topology other) {
            return equals(new Topology(
                    interval,
                    blankAfter,
                    failoverLimit,
                    failoverLimitPeriod,
                    other.mysql,
                    other.postgresql,
                    other.admin,
                    other.replication,
                    other.clusters));
        }

        /** The logins by type of database. */
        public Map<Monitoring.Kind, DatabaseLoginFiles> logins() {
            Map<Monitoring.Kind, DatabaseLoginFiles> logins = new EnumMap<>(Monitoring.Kind.class);
            if (mysql != null) {
                logins.put(Monitoring.Kind.MYSQL, mysql);
            }
            if (postgresql != null) {
                logins.put(Monitoring.Kind.POSTGRESQL, postgresql);
            }
            return logins;
        }
    }

    /**
     * @param user Database user for probes. Without this block, the node does not monitor this kind of database.
     * @param passwordFile File with the password of the user.
     * @param ca CA certificates of the servers (PEM). Without them, connections have no TLS.
     * @param certificate Certificate of this node (PEM), which the servers can require
     *     ([tls.md](../how-to/tls.md#protect-the-nodes-database-logins)). Needs `ca` and `key`.
     * @param key Private key of the certificate (PEM, not encrypted).
     * @param trustServerKeys Whether to send the password without TLS, encrypted with the RSA public key that the MySQL
     *     server presents. An attacker who takes over the server's address can then read the password.
     */
    public record DatabaseLoginFiles(
            @Key String user,
            @Key Path passwordFile,
            @Key @Nullable Path ca,
            @Key @Nullable Path certificate,
            @Key @Nullable Path key,
            @Key(fallback = "false") boolean trustServerKeys) {

        /** Certificate and key of this node; null for none. */
        public @Nullable TlsFiles own() {
            return ca == null || certificate == null || key == null ? null : new TlsFiles(certificate, key, ca);
        }
    }

    /**
     * @param user Database user.
     * @param passwordFile File with the password of the user.
     */
    public record UserLogin(@Key String user, @Key Path passwordFile) {}

    /**
     * @param user Privileged database user for [switchover](../how-to/switchover.md#prerequisites) and failover. If
     *     unset, the user of `topology.mysql` needs those privileges.
     * @param passwordFile File with the password of the user.
     */
    record AdminLogin(@Key String user, @Key Path passwordFile) {}

    /**
     * How replicas log in to a new master ([switchover.md](../how-to/switchover.md)).
     *
     * @param user Database user with the `REPLICATION SLAVE` privilege on each MySQL or MariaDB server.
     * @param passwordFile File with the password of the user.
     */
    record ReplicationLogin(@Key String user, @Key Path passwordFile) {}

    /** Overrides the users for one cluster, by its alias. The TLS settings still apply. */
    public record ClusterLogins(
            @Key @Nullable UserLogin mysql,
            @Key @Nullable UserLogin postgresql,
            @Key @Nullable UserLogin admin,
            @Key @Nullable UserLogin replication) {}

    /** One store of this node. */
    public sealed interface Store {

        /** Unique name of the store on this node, used in the API, metrics and logs. `internal` is reserved. */
        String name();

        /** Type of the store ([stores.md](../how-to/stores.md)). */
        default String type() {
            return Binder.nameOf(getClass(), Store.class);
        }

        /** The options that all types have. */
        StoreOptions options();

        /**
         * The files and directories with this store's secrets and certificates.
         *
         * @throws IOException if a file that names further files cannot be read
         */
        default List<Path> files() throws IOException {
            return Binder.files("", this, key -> true).toList();
        }

        /** The setting that skips the check of the server's certificate or name; empty if there is none. */
        default Optional<String> unverifiedTls() {
            return Optional.empty();
        }

        /** The line about {@link #unverifiedTls} for the log and for {@code check-config}. */
        default Optional<String> tlsWarning() {
            return unverifiedTls()
                    .map(
                            setting -> "STORE NOT VERIFIED: with " + setting + ", anyone on the way to store " + name()
                                    + " can take its login and change masters; verify the server with its CA, see docs/how-to/stores.md");
        }
    }

    /** Action on drift. */
    public enum DriftPolicy {
        /** Rewrite the keys. */
        REPAIR,
        /** Only report the keys. */
        ALERT
    }

    /**
     * @param timeout Timeout of a request to the store.
     * @param verifyInterval Time between two drift checks.
     * @param drift Action on drift: `repair` rewrites the keys, `alert` only reports them.
     * @param blankWithoutQuorum After this time without a quorum, the node empties the keys of all masters in this
     *     store ([stores.md](../how-to/stores.md#an-isolated-data-centre)). Never if unset.
     * @param standbyFor Name of the same store on its own node, such as `dc3/consul`. This node then keeps it current,
     *     too ([stores.md](../how-to/stores.md#give-a-store-a-standby-writer)).
     * @param layout keys and values of a master
     */
    public record StoreOptions(
            @Key(fallback = "5s", range = "100ms to 120s") Duration timeout,
            @Key(fallback = "300s", range = "1s to 86400s") Duration verifyInterval,
            @Key(fallback = "repair") DriftPolicy drift,
            @Key(range = "1s to 86400s") Duration blankWithoutQuorum,
            @Key(type = "NODE/STORE") @Nullable String standbyFor,
            @Key(block = Layout.class) KeyLayout layout) {

        /** A copy with this layout. */
        public StoreOptions withLayout(KeyLayout other) {
            return new StoreOptions(timeout, verifyInterval, drift, blankWithoutQuorum, standbyFor, other);
        }
    }

    /**
     * @param keys Key template and the template of its value; the first one is the head key ([layouts.md](layouts.md)).
     * @param json Template of a key whose value is a JSON object with master, revision and time.
     */
    record Layout(
            @Key(type = "value template") @Nullable Map<String, String> keys,
            @Key(type = "key template") @Nullable String json) {}

    /**
     * Certificates of a client of ZooKeeper or etcd.
     *
     * @param ca CA certificates that verify the server (PEM).
     * @param certificate Client certificate (PEM); needs `key`.
     * @param key Private key of the client certificate (PEM, not encrypted).
     */
    public record ClientTlsFiles(@Key Path ca, @Key @Nullable Path certificate, @Key @Nullable Path key) {

        /** Client certificate and key; null for none. */
        public @Nullable TlsFiles own() {
            return certificate == null || key == null ? null : new TlsFiles(certificate, key, ca);
        }

        /**
         * Reads the files.
         *
         * @throws TlsFilesException if a file is not usable at the time {@code now}
         */
        public StoreTls read(Instant now) throws TlsFilesException {
            return new ConsulTls(ca, certificate, key, null).read(true, now);
        }
    }

    /**
     * @param ca CA certificates that verify the agent (PEM), or a directory of them. Default: `CONSUL_CACERT`,
     *     `CONSUL_CAPATH`, or those of the JVM.
     * @param certificate Client certificate (PEM); needs `key`. Default: `CONSUL_CLIENT_CERT`.
     * @param key Private key of the client certificate (PEM, not encrypted). Default: `CONSUL_CLIENT_KEY`.
     * @param serverName Name in the agent's certificate, such as `server.dc1.consul`. Default:
     *     `CONSUL_TLS_SERVER_NAME`, or the host of `url`.
     */
    public record ConsulTls(
            @Key @Nullable Path ca,
            @Key @Nullable Path certificate,
            @Key @Nullable Path key,
            @Key(type = "DNS name") @Nullable String serverName) {

        /**
         * Reads the files.
         *
         * @param isVerified false to accept any certificate of the agent
         * @throws TlsFilesException if a file is not usable at the time {@code now}
         */
        public StoreTls read(boolean isVerified, Instant now) throws TlsFilesException {
            Optional<TlsFiles> own = certificate == null || key == null
                    ? Optional.empty()
                    : Optional.of(new TlsFiles(certificate, key, certificate));
            TlsContext read;
            if (ca == null) {
                read = isVerified
                        ? TlsContext.clientWithDefaultCas(own, now)
                        : TlsContext.clientWithoutVerification(own, now);
            } else {
                read = Files.isDirectory(ca)
                        ? TlsContext.clientWithCaDirectory(ca, own, now)
                        : TlsContext.client(ca, own, now);
            }
            return new StoreTls(read.context(), read.trust(), serverName, isVerified);
        }
    }

    /**
     * @param url URL of the local Consul agent. `CONSUL_HTTP_ADDR` can replace it
     *     ([consul.md](../how-to/stores/consul.md#consuls-environment-variables)).
     * @param tokenFile File of the ACL token. Default: `CONSUL_HTTP_TOKEN_FILE`, or the
     *     token in `CONSUL_HTTP_TOKEN`.
     * @param tls certificates for an {@code https} URL; null for Java's default truststore
     * @param datacenters Consul datacenters to write to through this agent. A variable can only set `local` or `all`.
     * @param services Whether to publish each master as a Consul service, too
     *     ([consul.md](../how-to/stores/consul.md)).
     * @param serviceName Name of a master's service. After a change, the services are renamed.
     * @param serviceTags Tags of a master's service; they can contain `{alias}`.
     * @param environment settings that only Consul's environment variables can give
     */
    public record ConsulStore(
            @Key(type = Key.NAME) String name,
            @Key(type = Key.URL) String url,
            @Key @Nullable Path tokenFile,
            @Key @Nullable ConsulTls tls,
            @Key(type = "local, all, or a list of names", fallback = "local") List<String> datacenters,
            @Key(fallback = "true") boolean services,
            @Key(type = "name with {alias}", fallback = ServiceTemplate.DEFAULT_NAME) String serviceName,
            @Key(type = "tags, separated by commas") List<String> serviceTags,
            ConsulEnvironment environment,
            @Key(inline = true) StoreOptions options)
            implements Store {

        /** The datacenter of the agent. */
        public static final List<String> LOCAL = List.of("local");
        /** Every datacenter that the agent knows. */
        public static final List<String> ALL = List.of("all");

        @Override
        public Optional<String> unverifiedTls() {
            return environment.isVerified() ? Optional.empty() : Optional.of("CONSUL_HTTP_SSL_VERIFY=false");
        }

        ConsulStore with(ConsulEnvironment variables, KeyLayout layout) {
            return new ConsulStore(
                    name,
                    url,
                    tokenFile,
                    tls,
                    datacenters,
                    services,
                    serviceName,
                    serviceTags,
                    variables,
                    options.withLayout(layout));
        }
    }

    /**
     * @param connect ZooKeeper servers, for example `a,b:2182`, optionally with a root path: `a,b:2182/teams/orders`.
     * @param access login, ACL and TLS
     */
    public record ZooKeeperStore(
            @Key(type = Key.NAME) String name,
            @Key(type = "servers, and a path") String connect,
            @Key(inline = true) ZooKeeperAccess access,
            @Key(inline = true) StoreOptions options)
            implements Store {}

    /** ACL of the znodes that this node creates. */
    public enum Acl {
        OPEN,
        CREATOR
    }

    /** How the login is sent to ZooKeeper. */
    public enum AuthScheme {
        DIGEST,
        SASL
    }

    /**
     * @param authFile File with the login, one line `user:password`.
     * @param authScheme How the login is sent: with ZooKeeper's `digest` scheme, or with `sasl` (DIGEST-MD5).
     * @param acl Access of other clients to the znodes that this node creates: `open` allows everything, `creator` only
     *     reads. Default: `creator` with an `auth-file`, otherwise `open`.
     */
    public record ZooKeeperAccess(
            @Key @Nullable Path authFile,
            @Key(fallback = "digest") AuthScheme authScheme,
            @Key @Nullable ClientTlsFiles tls,
            @Key @Nullable Acl acl) {

        /**
         * Reads the login, and returns the settings of the adapter.
         *
         * @throws IllegalArgumentException if the file cannot be read, or holds no login
         */
        public ZooKeeperAccessSettings settings() {
            String login = authFile == null ? null : Section.secret(authFile);
            return new ZooKeeperAccessSettings(
                    login, authScheme == AuthScheme.SASL, login != null && acl != Acl.OPEN, tlsSettings());
        }

        @Nullable
        ZooKeeperTlsSettings tlsSettings() {
            return tls == null ? null : new ZooKeeperTlsSettings(tls.ca(), tls.certificate(), tls.key());
        }
    }

    /**
     * @param url JDBC URL of the database: `jdbc:mariadb:`, `jdbc:mysql:`, `jdbc:postgresql:` or `jdbc:sqlite:`.
     * @param user Database user.
     * @param passwordFile File with the password of the user.
     * @param table Table of the keys, optionally with a schema. Created if it does not exist.
     */
    public record JdbcStore(
            @Key(type = Key.NAME) String name,
            @Key(type = "JDBC URL") String url,
            @Key @Nullable String user,
            @Key @Nullable Path passwordFile,
            @Key(type = "name of a table", fallback = JdbcSettings.DEFAULT_TABLE) String table,
            @Key(inline = true) StoreOptions options)
            implements Store {
        /**
         * Reads the password; null without a file.
         *
         * @throws IllegalArgumentException if the file cannot be read
         */
        public @Nullable String password() {
            return passwordFile == null ? null : Section.secret(passwordFile);
        }

        @Override
        public List<Path> files() {
            return Stream.concat(Stream.ofNullable(passwordFile), JdbcSettings.filesOf(url).stream())
                    .toList();
        }

        @Override
        public Optional<String> unverifiedTls() {
            return JdbcSettings.unverifiedTlsOf(url);
        }

        /** Omits the URL, which can contain secrets. */
        @Override
        public String toString() {
            return "JdbcStore[name=" + name + ", user=" + user + "]";
        }
    }

    /**
     * @param endpoints Client URLs of the members, such as `[https://etcd1:2379, https://etcd2:2379]`.
     * @param prefix Precedes every key; ends with a slash.
     * @param user User of etcd's authentication; needs `password-file`.
     * @param passwordFile File with the password of the user.
     * @param tls certificates for {@code https}; null for Java's default truststore
     */
    public record EtcdStore(
            @Key(type = Key.NAME) String name,
            @Key(type = "list of URLs", required = true) List<String> endpoints,
            @Key(type = "path", fallback = "/") String prefix,
            @Key @Nullable String user,
            @Key @Nullable Path passwordFile,
            @Key @Nullable ClientTlsFiles tls,
            @Key(inline = true) StoreOptions options)
            implements Store {
        /**
         * Reads the password; null without a file.
         *
         * @throws IllegalArgumentException if the file cannot be read
         */
        public @Nullable String password() {
            return passwordFile == null ? null : Section.secret(passwordFile);
        }
    }

    /** Which address of a master a store publishes. */
    public enum IpFamily {
        IPV4,
        IPV6
    }

    /**
     * @param namespace Namespace of the Services and EndpointSlices.
     * @param kubeconfig File with the address of the API server and a login. Without it, the node uses the service
     *     account of its pod.
     * @param context Context in the kubeconfig. Default: its current one.
     * @param serviceAccount Directory with the files `token` and `ca.crt`, if there is no `kubeconfig`. Default: that
     *     of the pod.
     * @param url URL of the API server, if there is no `kubeconfig`. Default: from `KUBERNETES_SERVICE_HOST` and
     *     `KUBERNETES_SERVICE_PORT`.
     * @param port Port of every Service, whatever the port of its master.
     * @param ipFamily Which address of each master is published.
     */
    public record KubernetesStore(
            @Key(type = Key.NAME) String name,
            @Key(type = "name of a namespace") String namespace,
            @Key @Nullable Path kubeconfig,
            @Key @Nullable String context,
            @Key(type = "directory") @Nullable Path serviceAccount,
            @Key(type = Key.URL) @Nullable String url,
            @Key(fallback = "3306", range = "1 to 65535") int port,
            @Key(fallback = "ipv4") IpFamily ipFamily,
            @Key(inline = true) StoreOptions options)
            implements Store {

        private static final Path POD_SERVICE_ACCOUNT = Path.of("/var/run/secrets/kubernetes.io/serviceaccount");

        KubernetesStore withUrlAndLayout(@Nullable String apiServer, KeyLayout layout) {
            return new KubernetesStore(
                    name,
                    namespace,
                    kubeconfig,
                    context,
                    serviceAccount,
                    apiServer,
                    port,
                    ipFamily,
                    options.withLayout(layout));
        }

        /** Does not detect two names of the same API server. */
        boolean hasSameObjects(KubernetesStore other) {
            return namespace.equals(other.namespace)
                    && Objects.equals(url, other.url)
                    && Objects.equals(kubeconfig, other.kubeconfig)
                    && Objects.equals(context, other.context);
        }

        @Override
        public List<Path> files() throws IOException {
            return login().files();
        }

        @Override
        public Optional<String> unverifiedTls() {
            return login().unverifiedTls();
        }

        Path accountDirectory() {
            return Objects.requireNonNullElse(serviceAccount, POD_SERVICE_ACCOUNT);
        }

        private KubernetesSettings.Login login() {
            return kubeconfig != null
                    ? new KubernetesSettings.Kubeconfig(kubeconfig, context)
                    : new KubernetesSettings.ServiceAccount(Objects.requireNonNull(url), accountDirectory());
        }

        /** The settings of the adapter. */
        public KubernetesSettings settings(Owner owner) {
            return new KubernetesSettings(
                    name, owner, login(), namespace, port, ipFamily == IpFamily.IPV6, options.timeout());
        }
    }
}
