package io.heliograph.daemon;

import io.heliograph.command.failover.Monitoring;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.UnencryptedSecret;
import io.heliograph.core.config.Configuration;
import io.heliograph.core.config.Configuration.ClusterLogins;
import io.heliograph.core.config.Configuration.DatabaseLoginFiles;
import io.heliograph.core.config.Configuration.UserLogin;
import io.heliograph.failover.db.client.DatabaseLogin;
import io.heliograph.failover.db.client.DatabaseProbe;
import io.heliograph.failover.db.client.DatabaseTls;
import io.heliograph.failover.db.client.ReplicationLogin;
import io.heliograph.failover.runtime.LiveController;
import io.heliograph.failover.runtime.NamedServers;
import io.heliograph.kv.SecretFile;
import io.heliograph.net.HostPort;
import io.heliograph.raft.net.ChangedFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's credentials for database servers, by type and cluster. Immutable: a reload creates another instance. New
 * connections pick up changed password and certificate files even without one.
 */
final class DatabaseLogins {

    private static final Logger LOG = LoggerFactory.getLogger(DatabaseLogins.class);

    /** Certificates for the servers of one type. */
    private static final class Tls {
        private final DatabaseLoginFiles files;
        private final ChangedFiles changes;
        private @Nullable DatabaseTls context;

        Tls(DatabaseLoginFiles files) throws IOException {
            this.files = files;
            this.changes = new ChangedFiles(files.ca(), files.certificate(), files.key());
            this.context = read();
        }

        private @Nullable DatabaseTls read() throws IOException {
            return new DatabaseTlsSettings(files.tls(), files.ca(), files.own()).read();
        }

        synchronized @Nullable DatabaseTls context() {
            if (changes.haveChanged()) {
                try {
                    context = read();
                } catch (IOException e) {
                    LOG.error("Keeping the old certificates for database servers: {}", e.getMessage());
                }
            }
            return context;
        }
    }

    private final Configuration.Topology settings;
    private final NamedServers named;
    private final Map<Monitoring.Kind, Tls> tls = new EnumMap<>(Monitoring.Kind.class);
    private final Map<Path, SecretFile> passwords = new HashMap<>();

    /**
     * @throws IOException if a file cannot be used
     */
    DatabaseLogins(Configuration.Topology settings, NamedServers named) throws IOException {
        this.settings = settings;
        this.named = named;
        try {
            for (Map.Entry<Monitoring.Kind, DatabaseLoginFiles> each :
                    settings.logins().entrySet()) {
                tls.put(each.getKey(), new Tls(each.getValue()));
                open(each.getValue().passwordFile());
            }
            Stream<@Nullable UserLogin> ofClusters = settings.clusters().values().stream()
                    .flatMap(each -> Stream.of(each.mysql(), each.postgresql(), each.admin(), each.replication()));
            for (UserLogin each : Stream.concat(Stream.of(settings.admin(), settings.replication()), ofClusters)
                    .filter(Objects::nonNull)
                    .toList()) {
                open(each.passwordFile());
            }
        } catch (IOException e) {
            throw new IOException("topology: " + e.getMessage(), e);
        }
    }

    private void open(Path file) throws IOException {
        if (!passwords.containsKey(file)) {
            passwords.put(file, SecretFile.open(file));
        }
    }

    private String password(UserLogin login) {
        return Objects.requireNonNull(passwords.get(login.passwordFile())).get();
    }

    /** Null unless this user is configured for the cluster. */
    private @Nullable UserLogin user(String alias, Function<ClusterLogins, @Nullable UserLogin> ofCluster) {
        ClusterLogins own = settings.clusters().get(alias);
        return own == null ? null : ofCluster.apply(own);
    }

    /** See {@link DatabaseLoginProblems#unencrypted}. */
    Stream<UnencryptedSecret> unencrypted(Map<Monitoring.Kind, DatabaseProbe> probes) {
        return probes.entrySet().stream()
                .flatMap(each -> Stream.ofNullable(settings.logins().get(each.getKey()))
                        .flatMap(files -> DatabaseLoginProblems.unencrypted(
                                each.getKey(),
                                files,
                                named(
                                        each.getKey(),
                                        each.getValue().lastLogins().unencrypted()))
                                .stream()));
    }

    /** See {@link DatabaseLoginProblems#blocked}. */
    Optional<ActiveCondition> blocked(Map<Monitoring.Kind, DatabaseProbe> probes) {
        DatabaseProbe probe = Objects.requireNonNull(probes.get(Monitoring.Kind.MYSQL));
        return DatabaseLoginProblems.blocked(
                named(Monitoring.Kind.MYSQL, probe.lastLogins().blocking()));
    }

    private List<HostPort> named(Monitoring.Kind kind, List<HostPort> servers) {
        return servers.stream()
                .filter(server -> named.clusterOf(kind, server).isPresent())
                .toList();
    }

    /** The types of database that have a login. */
    Set<Monitoring.Kind> kinds() {
        return Set.copyOf(tls.keySet());
    }

    /** The login for probes; null if there is none, or if no administrator has named the server. */
    @Nullable
    DatabaseLogin monitoring(Monitoring.Kind kind, HostPort server) {
        return login(kind, server, false, alias -> monitoringUser(kind, alias));
    }

    /**
     * The login for switchover and failover: {@code topology.admin}, or else the monitoring user. Null as for
     * {@link #monitoring}.
     */
    @Nullable
    DatabaseLogin admin(HostPort server) {
        return login(Monitoring.Kind.MYSQL, server, true, this::adminUser);
    }

    /**
     * A cluster's {@link #admin} login as variables of the {@code pre-rebuild} hook; empty if there is none. They name
     * files, and contain no secret.
     */
    Map<String, String> adminVariables(String alias) {
        DatabaseLoginFiles files = settings.logins().get(Monitoring.Kind.MYSQL);
        if (files == null) {
            return Map.of();
        }
        UserLogin admin = adminUser(alias);
        return Map.of(
                "HELIOGRAPH_ADMIN_USER",
                admin.user(),
                "HELIOGRAPH_ADMIN_PASSWORD_FILE",
                admin.passwordFile().toString(),
                "HELIOGRAPH_ADMIN_TLS",
                Objects.toString(files.tls(), ""),
                "HELIOGRAPH_ADMIN_CA",
                Objects.toString(files.ca(), ""),
                "HELIOGRAPH_ADMIN_CERTIFICATE",
                Objects.toString(files.certificate(), ""),
                "HELIOGRAPH_ADMIN_KEY",
                Objects.toString(files.key(), ""),
                "HELIOGRAPH_ADMIN_TRUST_SERVER_KEYS",
                Boolean.toString(files.trustServerKeys()));
    }

    private UserLogin monitoringUser(Monitoring.Kind kind, String alias) {
        DatabaseLoginFiles files = Objects.requireNonNull(settings.logins().get(kind));
        return Objects.requireNonNullElse(
                user(alias, kind == Monitoring.Kind.MYSQL ? ClusterLogins::mysql : ClusterLogins::postgresql),
                new UserLogin(files.user(), files.passwordFile()));
    }

    private UserLogin adminUser(String alias) {
        return Objects.requireNonNullElse(
                user(alias, ClusterLogins::admin),
                Objects.requireNonNullElse(settings.admin(), monitoringUser(Monitoring.Kind.MYSQL, alias)));
    }

    private @Nullable DatabaseLogin login(
            Monitoring.Kind kind, HostPort server, boolean isAdmin, Function<String, UserLogin> userOfCluster) {
        DatabaseLoginFiles files = settings.logins().get(kind);
        String alias = named.clusterOf(kind, server, isAdmin).orElse(null);
        if (files == null || alias == null) {
            return null;
        }
        DatabaseTls context = Objects.requireNonNull(tls.get(kind)).context();
        if ((context == null || context.mode() != DatabaseTls.Mode.VERIFIED) && named.isInRange(alias, server)) {
            return null;
        }
        UserLogin login = userOfCluster.apply(alias);
        return new DatabaseLogin(login.user(), password(login), context, files.trustServerKeys());
    }

    /** The users for MySQL and MariaDB that {@code topology.clusters} overrides for this cluster. */
    Set<LiveController.User> usersOfCluster(String alias) {
        Map<LiveController.User, Function<ClusterLogins, @Nullable UserLogin>> all = Map.of(
                LiveController.User.MONITOR, ClusterLogins::mysql,
                LiveController.User.ADMIN, ClusterLogins::admin,
                LiveController.User.REPLICATION, ClusterLogins::replication);
        return all.entrySet().stream()
                .filter(each -> user(alias, each.getValue()) != null)
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
    }

    /** Whether {@code topology.clusters} has the same users and password files for both aliases, or none. */
    boolean areSame(String alias, String other) {
        return Objects.equals(
                settings.clusters().get(alias), settings.clusters().get(other));
    }

    /** The credentials that a cluster's replicas use at a new master; null if none are configured. */
    @Nullable
    ReplicationLogin replication(String alias) {
        UserLogin own = user(alias, ClusterLogins::replication);
        UserLogin login = own == null ? settings.replication() : own;
        return login == null ? null : new ReplicationLogin(login.user(), password(login));
    }
}
