package io.heliograph.core.config;

import io.heliograph.command.failover.FailoverLimit;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.core.layout.KeyLayout;
import io.heliograph.core.layout.ServiceTemplate;
import io.heliograph.kv.Owner;
import io.heliograph.kv.SecretFile;
import io.heliograph.kv.StoreTls;
import io.heliograph.kv.jdbc.JdbcSettings;
import io.heliograph.kv.kubernetes.KubernetesSettings;
import io.heliograph.kv.zookeeper.ZooKeeperAccessSettings;
import io.heliograph.kv.zookeeper.ZooKeeperTlsSettings;
import io.heliograph.net.UrlHosts;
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
 * describe it here, and follow {@code docs/design/development.md#regenerate-the-reference}. Checks that need more than
 * one key, or a file, are in {@link ConfigurationLoader}.
 *
 * @param group Name of the Raft group, which must be the same on every node. Each store records this name as its owner,
 *     and rejects the writes of other groups.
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
     * @param id Id of this node, such as `dc1`. It must be listed in `raft.members`.
     * @param dataDir Directory for the Raft log, the snapshots and the internal store. Each node needs its own.
     * @param dataCentre Data centre of this node, spelled as in `--server HOST:PORT@DC`. Heliograph uses it to find the
     *     node that can [fence a master](../how-to/hooks.md#fence-the-old-master) from within its data centre. The
     *     default is the node's id.
     */
    public record Node(
            @Key(type = Key.NAME) String id,
            @Key(type = "directory") Path dataDir,
            @Key(type = Key.NAME) @Nullable String dataCentre) {}

    /**
     * @param listen Address on which this node listens for the other nodes. The host can be `0.0.0.0`. Unless you set
     *     `raft.tls`, it must be a loopback address.
     * @param electionTimeout A node starts an election when it has not heard from the leader for one to two times this
     *     duration.
     * @param members initial members of the group by node id, including this one
     * @param tls TLS between the nodes. Set the three keys below, or write `none` to run without TLS. If you do
     *     neither, `raft.listen` must be a loopback address.
     */
    public record Raft(
            @Key(type = Key.ADDRESS) String listen,
            @Key(fallback = "750ms", range = "100ms to 60s") Duration electionTimeout,
            @Key Map<String, Member> members,

            @Key(none = true, block = RaftTls.class) @Nullable
            TlsFiles tls) {
        public Raft {
            members = Collections.unmodifiableMap(new TreeMap<>(members));
        }
    }

    /**
     * @param raft Address at which the other nodes reach this member's Raft port. List every node of the group,
     *     including this one.
     * @param http URL at which nodes and clients reach this member's HTTP API.
     */
    public record Member(
            @Key(type = Key.ADDRESS) String raft,
            @Key(type = Key.URL) String http) {}

    /**
     * @param certificate This node's [TLS certificate](../how-to/tls.md) (PEM). It must name the host of the node's
     *     `raft` address.
     * @param key Private key of the certificate (PEM, not encrypted).
     * @param ca CA certificates that verify the other nodes (PEM).
     */
    record RaftTls(
            @Key Path certificate, @Key Path key, @Key Path ca) {}

    /**
     * @param listen Address on which this node serves the API, the web page, health checks and metrics. Unless you set
     *     `http.auth`, it must be a loopback address.
     * @param requestTimeout How long a write may wait for a majority of the nodes to commit it.
     * @param auth Authentication of the API. Set `tokens-file`, or write `none` to give every client full access. If
     *     you do neither, `http.listen` must be a loopback address.
     * @param tls TLS for the API. Set `certificate` and `key`, or write `none` to let tokens cross the network in
     *     clear. If you do neither, a node that takes tokens beyond loopback reports a problem.
     * @param stateChangingGets Whether the orchestrator-compatible API accepts GET requests that change state.
     *     orchestrator's own clients send such requests. Of Heliograph's commands, only `heliograph -c api` does.
     * @param hosts Other host names under which clients reach this node, such as the name of a proxy. A node without
     *     authentication rejects requests whose `Host` header has an unknown name.
     * @param allowsClearTokens whether {@code tls} is {@code none}
     */
    public record Http(
            @Key(type = Key.ADDRESS) String listen,
            @Key(fallback = "5s", range = "100ms to 300s") Duration requestTimeout,
            @Key(none = true) @Nullable Auth auth,
            @Key(none = true) @Nullable HttpTls tls,
            @Key(fallback = "false") boolean stateChangingGets,
            @Key(type = "names, separated by commas") Set<String> hosts,
            boolean allowsClearTokens) {

        public Http {
            hosts = hosts.stream().map(host -> host.toLowerCase(Locale.ROOT)).collect(Collectors.toUnmodifiableSet());
        }
    }

    /**
     * @param tokensFile File that lists the tokens and client certificates with [access to the
     *     API](../how-to/access.md). Changes to its content apply within a second.
     */
    public record Auth(@Key Path tokensFile) {}

    /**
     * @param certificate Certificate of the HTTP server (PEM). When you renew it, the node loads the new file within
     *     two seconds.
     * @param key Private key of the certificate (PEM, not encrypted).
     * @param clientCa CA certificates that verify clients, so that they can log in with a certificate. By default, the
     *     node does not ask clients for a certificate.
     */
    public record HttpTls(
            @Key Path certificate,
            @Key Path key,
            @Key @Nullable Path clientCa) {}

    /**
     * @param masterPrefix Prefix of the keys that hold the masters, as in `mysql/master/orders`. It must be the same on
     *     every node.
     * @param replicaPrefix Prefix of the keys that list the replicas, as in `mysql/replicas/orders`. Only clusters with
     *     `--publish-replicas` have such a key. It must be the same on every node, and lie outside `master-prefix`.
     * @param entryPrefixes Prefixes below which `heliograph kv put` may set keys. `/` allows every key. By default, no
     *     key is allowed, so Heliograph writes only masters.
     */
    public record Kv(
            @Key(type = "key, 1 to 100 bytes", fallback = "mysql/master")
            String masterPrefix,

            @Key(type = "key, 1 to 100 bytes", fallback = "mysql/replicas")
            String replicaPrefix,

            @Key(type = "key prefixes, separated by commas") List<String> entryPrefixes) {}

    /**
     * @param afterFailover The node takes a snapshot this long after a master or a cluster's settings have changed.
     */
    public record Snapshot(
            @Key(fallback = "10s", range = "100ms to 3600s") Duration afterFailover) {}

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
     * @param level How much the node logs. Each level includes the levels that are listed before it.
     * @param levels Log level for one Java class or package, such as `io.heliograph.daemon.http`. It also applies to
     *     the packages below that name.
     * @param format Whether each log line is plain text or a JSON object.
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
     * Receivers of master changes and conditions ([on-call.md](../how-to/on-call.md#send-notifications)). The leader
     * sends them, so set the same on every node.
     *
     * @param command Program that the leader runs for each [notification](../how-to/on-call.md#send-notifications). It
     *     gets the event as JSON on standard input, and the event's fields as environment variables.
     * @param url Webhook to which the leader posts each event as JSON.
     * @param form Format of the webhook's payload. `event` has all fields of the event, and each other format suits the
     *     service of that name.
     * @param secretFile File with the webhook's secret. For PagerDuty, the secret is the routing key. Other webhooks
     *     get it in the header `Authorization: Bearer`.
     * @param proxy HTTP proxy for the webhook, as `http://[USER:PASSWORD@]HOST:PORT`, or `none` to connect directly. By
     *     default, the variables `https_proxy`, `http_proxy` and `no_proxy` apply.
     * @param timeout How long one notification may take. After this time, the leader kills the command and its
     *     children, or cancels the request, and tries again later.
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
     * @param preFailover First [hook](../how-to/hooks.md) of a switchover or failover, which runs before the master is
     *     demoted. If it fails, the operation does not proceed unless you override the hook.
     * @param fence Program that stops or isolates the old master in a failover. Heliograph takes exit code 0 as proof
     *     that it has done so. If the program fails, a failover that may lose data waits.
     * @param prePromote Program that runs after the old master is fenced, and before the new master is published. If it
     *     fails, a switchover is rolled back, and a failover waits.
     * @param postPromote Program that runs after a master has become writable. After a rollback, that is the old
     *     master. If the program fails, Heliograph warns and does not repeat it.
     * @param preRebuild Program that saves a server's errant transactions before a [rebuild](../how-to/rebuild.md)
     *     erases the server. If it fails, the rebuild ends.
     * @param rebuild Program that copies the data in a rebuild. Servers without MySQL's clone plugin need it.
     * @param timeout How long a hook may run before the leader kills it and counts it as failed. `pre-rebuild` and
     *     `rebuild` have no timeout.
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
     * @param interval How often the node probes each replica. A value above `8s` counts as `8s`. Masters are always
     *     probed every 0.3 to 3 seconds, depending on their number.
     * @param blankAfter When a [master has been dead](topology.md#a-dead-master) for this long, the nodes empty its
     *     keys, so that proxies stop routing to it. If this is set, an asynchronous failover also
     *     [empties the keys at its start](../how-to/hooks.md#empty-the-keys). By default, the keys name a dead master
     *     until another master is published. The value on the current leader applies.
     * @param failoverLimit How many automatic failovers that may lose data can start within `failover-limit-period`,
     *     across all clusters. [Further failovers wait](../runbooks/failover-limit.md). The value on the current leader
     *     applies.
     * @param failoverLimitPeriod Period over which `failover-limit` counts the failovers.
     */
    public record Topology(
            @Key(fallback = "5s", range = "1s to 60s") Duration interval,
            @Key(range = "1s to 86400s") Duration blankAfter,
            @Key(fallback = "10", range = "1 to 100000") int failoverLimit,
            @Key(fallback = "600s", range = "10s to 86400s") Duration failoverLimitPeriod,
            @Key(reload = true) @Nullable DatabaseLoginFiles mysql,
            @Key(reload = true) @Nullable DatabaseLoginFiles postgresql,

            @Key(reload = true, block = AdminLogin.class) @Nullable
            UserLogin admin,

            @Key(reload = true, block = ReplicationLogin.class) @Nullable
            UserLogin replication,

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

    /** Whether the connections to database servers need TLS. */
    public enum DatabaseEncryption {
        REQUIRED,
        OPTIONAL,
        NONE;

        /** As in the file. */
        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * @param user Database user with which the node probes the servers. If you omit this block, the node does not
     *     monitor this kind of database.
     * @param passwordFile File with the password of the user.
     * @param tls Whether [connections to the servers](../how-to/tls.md#encrypt-database-connections) need TLS. With
     *     `required`, only a loopback address may lack it. `optional` uses TLS where a server offers it, and `none`
     *     never does. The default is like `optional`, but reports each unencrypted connection as a problem.
     * @param ca CA certificates that verify the database servers (PEM). With them, every server needs TLS. Without
     *     them, the node accepts any certificate.
     * @param certificate Client certificate (PEM), which the servers can require to [protect the
     *     logins](../how-to/tls.md#protect-the-nodes-database-logins). You must also set `ca` and `key`.
     * @param key Private key of the certificate (PEM, not encrypted).
     * @param trustServerKeys Whether a MySQL server gets the password although no `ca` has verified its certificate or
     *     RSA key. An attacker who takes over the server's address can then read the password.
     */
    public record DatabaseLoginFiles(
            @Key String user,
            @Key Path passwordFile,
            @Key @Nullable DatabaseEncryption tls,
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
     * @param user Database user for the cluster whose alias is `<name>`. In that cluster, it replaces the general user
     *     for the same purpose.
     * @param passwordFile File with the password of the user.
     */
    public record UserLogin(@Key String user, @Key Path passwordFile) {}

    /**
     * @param user Database user with which the node changes servers in a
     *     [switchover](../how-to/switchover.md#prerequisites) or failover. By default, the node uses the user of
     *     `topology.mysql`, which then needs the privileges for that.
     * @param passwordFile File with the password of the user.
     */
    record AdminLogin(@Key String user, @Key Path passwordFile) {}

    /**
     * How replicas log in to a new master ([switchover.md](../how-to/switchover.md)).
     *
     * @param user Database user with which replicas log in to a new master. It needs the `REPLICATION SLAVE` privilege
     *     on every MySQL or MariaDB server.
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

        /** Type of the [store](../how-to/stores.md). `jdbc` is a table in a SQL database. */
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

        /** The host names and IP addresses of its servers, without brackets. Can read a file. */
        List<String> hosts();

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
     * @param timeout How long the node waits for the store to respond to a request.
     * @param verifyInterval How often the node checks the store for drift, that is, for keys that differ from what
     *     Heliograph wrote.
     * @param drift What the node does with keys that differ. `repair` rewrites them, and `alert` only reports them.
     * @param blankWithoutQuorum When the node has had no quorum for this long, it empties the keys of all masters in
     *     this store. Proxies in an [isolated data centre](../how-to/stores.md#an-isolated-data-centre) then stop
     *     routing to them. By default, the keys stay.
     * @param standbyFor Makes this node a [standby writer](../how-to/stores.md#give-a-store-a-standby-writer) of
     *     another node's store, so that the store stays current while that node is down. For example, `dc3/consul` is
     *     the store `consul` of the node dc3.
     * @param layout keys and values of a master
     * @param permitsClearText whether the store has {@code tls: none}
     */
    public record StoreOptions(
            @Key(fallback = "5s", range = "100ms to 120s") Duration timeout,
            @Key(fallback = "300s", range = "1s to 86400s") Duration verifyInterval,
            @Key(fallback = "repair") DriftPolicy drift,
            @Key(range = "1s to 86400s") Duration blankWithoutQuorum,
            @Key(type = "NODE/STORE") @Nullable String standbyFor,
            @Key(block = Layout.class) KeyLayout layout,
            boolean permitsClearText) {

        /** A copy with this layout. */
        public StoreOptions withLayout(KeyLayout other) {
            return new StoreOptions(
                    timeout, verifyInterval, drift, blankWithoutQuorum, standbyFor, other, permitsClearText);
        }

        StoreOptions permittingClearText() {
            return new StoreOptions(timeout, verifyInterval, drift, blankWithoutQuorum, standbyFor, layout, true);
        }
    }

    /**
     * @param keys One key of a custom [layout](../how-to/publish.md#key-layouts). `<name>` is the template of the key,
     *     and the value is the template of its content.
     * @param json Template of an additional key, which holds the master, the revision and the time as one JSON object.
     */
    record Layout(
            @Key(type = "value template") @Nullable Map<String, String> keys,
            @Key(type = "key template") @Nullable String json) {}

    /**
     * Certificates of a client of ZooKeeper or etcd.
     *
     * @param ca CA certificates that verify the server (PEM).
     * @param certificate Client certificate (PEM). You must also set `key`.
     * @param key Private key of the client certificate (PEM, not encrypted).
     */
    public record ClientTlsFiles(
            @Key Path ca,
            @Key @Nullable Path certificate,
            @Key @Nullable Path key) {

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
     * @param ca File or directory with the CA certificates that verify the agent (PEM). The default comes from
     *     `CONSUL_CACERT` or `CONSUL_CAPATH`, and is otherwise Java's truststore.
     * @param certificate Client certificate (PEM). You must also set `key`. Default: `CONSUL_CLIENT_CERT`.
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
     * @param url URL of the local Consul agent. You can omit it if you set `CONSUL_HTTP_ADDR`, one of [Consul's own
     *     variables](../how-to/stores/consul.md#consuls-environment-variables).
     * @param tokenFile File with the ACL token. By default, the token comes from `CONSUL_HTTP_TOKEN_FILE` or
     *     `CONSUL_HTTP_TOKEN`.
     * @param tls TLS to the store. Set the keys below, or write `none` to permit a login without TLS beyond loopback.
     * @param datacenters Consul datacenters that the node writes to through this agent. `local` is the agent's own
     *     datacenter. The environment variable accepts only `local` or `all`.
     * @param services Whether the node also registers each master as a [Consul service](../how-to/stores/consul.md).
     * @param serviceName Name of each master's service. If you change it, the node renames the existing services.
     * @param serviceTags Tags of each master's service. In a tag, `{alias}` stands for the cluster's alias.
     * @param environment settings that only Consul's environment variables can give
     */
    public record ConsulStore(
            @Key(type = Key.NAME) String name,
            @Key(type = Key.URL) String url,
            @Key @Nullable Path tokenFile,
            @Key(none = true) @Nullable ConsulTls tls,

            @Key(type = "local, all, or a list of names", fallback = "local")
            List<String> datacenters,

            @Key(fallback = "true") boolean services,

            @Key(type = "name with {alias}", fallback = ServiceTemplate.DEFAULT_NAME)
            String serviceName,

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

        @Override
        public List<String> hosts() {
            return UrlHosts.of(url);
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
     * @param connect ZooKeeper servers, such as `zk1,zk2:2182`. You can append a root path, as in
     *     `zk1,zk2:2182/teams/orders`.
     * @param access login, ACL and TLS
     */
    public record ZooKeeperStore(
            @Key(type = Key.NAME) String name,
            @Key(type = "servers, and a path") String connect,
            @Key(inline = true) ZooKeeperAccess access,
            @Key(inline = true) StoreOptions options)
            implements Store {

        @Override
        public List<String> hosts() {
            return UrlHosts.of("//" + connect);
        }
    }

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
     * @param authFile File that contains the login as one line, `user:password`.
     * @param authScheme How the login is sent: with ZooKeeper's `digest` scheme, or with `sasl` (DIGEST-MD5).
     * @param tls TLS to the store. Set the keys below, or write `none` to permit a login without TLS beyond loopback.
     * @param acl What other clients may do with the znodes that this node creates. `open` lets them do everything, and
     *     `creator` lets them only read. The default is `creator` if you set `auth-file`, and otherwise `open`.
     */
    public record ZooKeeperAccess(
            @Key @Nullable Path authFile,
            @Key(fallback = "digest") AuthScheme authScheme,
            @Key(none = true) @Nullable ClientTlsFiles tls,
            @Key @Nullable Acl acl) {

        /**
         * Reads the login, and returns the settings of the adapter.
         *
         * @throws IOException if the file cannot be read
         * @throws IllegalArgumentException if it holds no login
         */
        public ZooKeeperAccessSettings settings() throws IOException {
            String login = authFile == null ? null : SecretFile.read(authFile);
            return new ZooKeeperAccessSettings(
                    login, authScheme == AuthScheme.SASL, login != null && acl != Acl.OPEN, tlsSettings());
        }

        @Nullable
        ZooKeeperTlsSettings tlsSettings() {
            return tls == null ? null : new ZooKeeperTlsSettings(tls.ca(), tls.certificate(), tls.key());
        }
    }

    /**
     * @param url JDBC URL of the database. It begins with `jdbc:mariadb:`, `jdbc:mysql:`, `jdbc:postgresql:` or
     *     `jdbc:sqlite:`.
     * @param user Database user.
     * @param passwordFile File with the password of the user.
     * @param table Table that holds the keys, optionally with its schema. The node creates the table if it does not
     *     exist.
     */
    public record JdbcStore(
            @Key(type = Key.NAME) String name,
            @Key(type = "JDBC URL") String url,
            @Key @Nullable String user,
            @Key @Nullable Path passwordFile,

            @Key(type = "name of a table", fallback = JdbcSettings.DEFAULT_TABLE)
            String table,

            @Key(inline = true) StoreOptions options)
            implements Store {
        /**
         * Reads the password; null without a file.
         *
         * @throws IOException if the file cannot be read
         */
        public @Nullable String password() throws IOException {
            return passwordFile == null ? null : SecretFile.read(passwordFile);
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

        @Override
        public List<String> hosts() {
            return JdbcSettings.hostsOf(url);
        }

        /** Omits the URL, which can contain secrets. */
        @Override
        public String toString() {
            return "JdbcStore[name=" + name + ", user=" + user + "]";
        }
    }

    /**
     * @param endpoints Client URLs of the etcd members, such as `[https://etcd1:2379, https://etcd2:2379]`.
     * @param prefix Path that the node puts before every key. It must end with a slash.
     * @param user User with which the node logs in to etcd. You must also set `password-file`.
     * @param passwordFile File with the password of the user.
     * @param tls TLS to the store. Set the keys below, or write `none` to permit a login without TLS beyond loopback.
     */
    public record EtcdStore(
            @Key(type = Key.NAME) String name,
            @Key(type = "list of URLs", required = true) List<String> endpoints,
            @Key(type = "path", fallback = "/") String prefix,
            @Key @Nullable String user,
            @Key @Nullable Path passwordFile,
            @Key(none = true) @Nullable ClientTlsFiles tls,
            @Key(inline = true) StoreOptions options)
            implements Store {
        /**
         * Reads the password; null without a file.
         *
         * @throws IOException if the file cannot be read
         */
        public @Nullable String password() throws IOException {
            return passwordFile == null ? null : SecretFile.read(passwordFile);
        }

        @Override
        public List<String> hosts() {
            return endpoints.stream().flatMap(url -> UrlHosts.of(url).stream()).toList();
        }
    }

    /** Which address of a master a store publishes. */
    public enum IpFamily {
        IPV4,
        IPV6
    }

    /**
     * @param namespace Namespace in which the node creates the Services and EndpointSlices of the masters.
     * @param kubeconfig File with the address of the API server and a login. Without it, the node uses the service
     *     account of its pod.
     * @param context Context to use from the kubeconfig. The default is the file's current context.
     * @param serviceAccount Directory with the files `token` and `ca.crt`, which the node uses if there is no
     *     `kubeconfig`. The default is the service account of the node's pod.
     * @param url URL of the API server, if there is no `kubeconfig`. The default comes from `KUBERNETES_SERVICE_HOST`
     *     and `KUBERNETES_SERVICE_PORT`.
     * @param port Port on which clients connect to every Service. It can differ from the master's own port.
     * @param ipFamily Whether the node publishes the IPv4 or the IPv6 address of each master.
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

        @Override
        public List<String> hosts() {
            return login().server().map(UrlHosts::of).orElse(List.of());
        }

        /** Only a kubeconfig can name a server without TLS. */
        public boolean sendsLoginOverHttp() {
            return login().isSentOverHttp();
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
