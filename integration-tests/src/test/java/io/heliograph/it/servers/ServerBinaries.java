package io.heliograph.it.servers;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.zookeeper.Version;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assumptions;

/**
 * Finds servers on this machine: by environment variable, then where {@code install-servers.sh} unpacks them, then on
 * the PATH and in Debian's directories. With {@code -Dheliograph.servers=containers}, it finds no store and no
 * database, so that each runs in a container. With {@code -Dheliograph.servers=current}, it finds newer versions of
 * etcd, ZooKeeper and HAProxy than those of Debian 12, and fails if a server reports another version.
 */
public final class ServerBinaries {
    private static final List<Path> DEBIAN_BIN = Stream.of("/usr/local/bin", "/usr/bin", "/usr/local/sbin", "/usr/sbin")
            .map(Path::of)
            .toList();
    private static final Path POSTGRES_VERSIONS = Path.of("/usr/lib/postgresql");
    private static final Path JAVA_LIBRARIES = Path.of("/usr/share/java");
    private static final boolean IN_CONTAINERS = "containers".equals(System.getProperty("heliograph.servers"));
    private static final boolean CURRENT = "current".equals(System.getProperty("heliograph.servers"));
    private static final String ZOOKEEPER_MAIN = "org.apache.zookeeper.server.quorum.QuorumPeerMain";

    private ServerBinaries() {}

    static Optional<Path> consul() {
        return IN_CONTAINERS ? Optional.empty() : find("consul", "CONSUL", "consul");
    }

    static Optional<Path> consulTemplate() {
        return find("consul-template", "CONSUL_TEMPLATE", "consul-template");
    }

    /** Its agent embeds consul-template. */
    static Optional<Path> vault() {
        return find("consul-template", "VAULT", "vault");
    }

    static Optional<Path> mariadbd(MariaDbServer.Series series) {
        return IN_CONTAINERS ? Optional.empty() : find(series, "MARIADBD", "mariadbd");
    }

    /** Skips the test if the installed MariaDB is too old for a failover, as that of Ubuntu 22.04 is. */
    static void requireMariaDbForFailover(MariaDbServer.Series series) {
        mariadbd(series).ifPresent(binary -> {
            String version = Commands.run(List.of(binary.toString(), "--no-defaults", "--version"));
            if (version.matches("(?s).* Ver 10\\.\\d\\..*")) {
                throw missing("mariadb 10.10 or newer");
            }
        });
    }

    /** MySQL itself; {@code mysqld} can be a name of MariaDB. */
    static Optional<Path> mysqld(MySqlServer.Release release) {
        return IN_CONTAINERS
                ? Optional.empty()
                : find(
                        "mysql-" + release.series(),
                        release == MySqlServer.Release.V9 ? "MYSQLD" : "MYSQLD_" + release,
                        "mysqld-" + release.series());
    }

    static Path mariadbClient() {
        return find("mariadb", "MARIADB", "mariadb").orElseThrow(() -> missing("mariadb"));
    }

    static Optional<Path> mariadbInstallDb(MariaDbServer.Series series) {
        return find(series, "MARIADB_INSTALL_DB", "mariadb-install-db");
    }

    static Path mariadbBackup() {
        return find("mariadb-backup", "MARIADB_BACKUP", "mariadb-backup").orElseThrow(() -> missing("mariadb-backup"));
    }

    /** MySQL's own program, with {@code mysql} beside it. On the PATH, these can be names of MariaDB's. */
    public static Path mysqlbinlog() {
        requireListed("mysqlbinlog");
        return installed()
                .map(bin -> bin.resolve("mysqlbinlog"))
                .filter(Files::isExecutable)
                .orElseThrow(() -> missing("mysqlbinlog"));
    }

    static Path sshd() {
        return find("sshd", "SSHD", "sshd").orElseThrow(() -> missing("sshd"));
    }

    /** The directory that holds {@code postgres} and {@code initdb}. */
    static Optional<Path> postgresBin() {
        if (IN_CONTAINERS) {
            return Optional.empty();
        }
        requireListed("postgresql");
        String given = System.getenv("POSTGRES_BIN");
        if (given != null) {
            Path bin = Path.of(given);
            requireExecutable("POSTGRES_BIN", bin.resolve("postgres"));
            return Optional.of(bin);
        }
        List<Path> directories = new ArrayList<>(searchPath());
        directories.addAll(postgresVersions());
        return directories.stream()
                .filter(bin -> Files.isExecutable(bin.resolve("postgres")) && Files.isExecutable(bin.resolve("initdb")))
                .findFirst();
    }

    /** Class path with the ZooKeeper server: Debian's jars, or else those of the tests. */
    static Optional<String> zookeeperClasspath() {
        if (IN_CONTAINERS) {
            return Optional.empty();
        }
        if (CURRENT) {
            requireSeries("zookeeper", "3.10", "version " + Version.getFullVersion());
            return Optional.of(System.getProperty("java.class.path"));
        }
        requireListed("zookeeper");
        String given = System.getenv("ZOOKEEPER_CLASSPATH");
        if (given != null) {
            return Optional.of(given);
        }
        Path jar = JAVA_LIBRARIES.resolve("zookeeper.jar");
        if (Files.isReadable(jar)) {
            return Optional.of(jar + File.pathSeparator + JAVA_LIBRARIES.resolve("slf4j-simple.jar"));
        }
        boolean onClasspath =
                ServerBinaries.class.getClassLoader().getResource(ZOOKEEPER_MAIN.replace('.', '/') + ".class") != null;
        return onClasspath ? Optional.of(System.getProperty("java.class.path")) : Optional.empty();
    }

    static String zookeeperMain() {
        return ZOOKEEPER_MAIN;
    }

    static Optional<Path> openssl() {
        return find("openssl", "OPENSSL", "openssl");
    }

    static Optional<Path> chromium() {
        return find("chromium", "CHROMIUM", "chromium");
    }

    static Optional<Path> chromedriver() {
        return find("chromium", "CHROMEDRIVER", "chromedriver");
    }

    static Optional<Path> pgBasebackup() {
        return find("postgresql", "PG_BASEBACKUP", "pg_basebackup");
    }

    static Optional<Path> haproxy() {
        return CURRENT
                ? Optional.of(find("haproxy-newest", "HAPROXY_NEWEST", "haproxy-newest")
                        .orElseThrow(() -> missing("haproxy-newest")))
                : find("haproxy", "HAPROXY", "haproxy");
    }

    static Optional<Path> pgbouncer() {
        return find("pgbouncer", "PGBOUNCER", "pgbouncer");
    }

    /** Patroni, with {@code patronictl} beside it. */
    public static Path patroni() {
        return find("patroni", "PATRONI", "patroni").orElseThrow(() -> missing("patroni"));
    }

    public static Path repmgr() {
        return find("repmgr", "REPMGR", "repmgr").orElseThrow(() -> missing("repmgr"));
    }

    static Optional<Path> curl() {
        return find("curl", "CURL", "curl");
    }

    static Optional<Path> jq() {
        return find("jq", "JQ", "jq");
    }

    static Optional<Path> cc() {
        return find("cc", "CC", "cc");
    }

    static Optional<Path> prometheus() {
        return find("prometheus", "PROMETHEUS", "prometheus");
    }

    static Optional<Path> promtool() {
        return find("promtool", "PROMTOOL", "promtool");
    }

    /** The directory that holds {@code kube-apiserver}, and the {@code etcd} and {@code kubectl} that match it. */
    static Optional<Path> kubernetesBin() {
        return find("kubernetes", "KUBE_APISERVER", "kube-apiserver").map(Path::getParent);
    }

    static Optional<Path> kubeProxy() {
        return find("kube-proxy", "KUBE_PROXY", "kube-proxy");
    }

    static Optional<Path> etcd() {
        return CURRENT ? findSeries("etcd", "3.5", "ETCD_V3_5", "--version") : find("etcd", "ETCD", "etcd");
    }

    static Optional<Path> coreDns() {
        return find("coredns", "COREDNS", "coredns");
    }

    /** Runs PostgreSQL under another account when the tests run as root. */
    static Optional<Path> setpriv() {
        return find("postgresql", "SETPRIV", "setpriv");
    }

    /**
     * Skips the test, or fails it if {@code CI=true}.
     *
     * @param server its name in {@code install-servers.sh}
     */
    public static RuntimeException missing(String server) {
        if ("true".equals(System.getenv("CI"))) {
            throw new IllegalStateException(
                    "needs " + server + ", which is not installed, and no container engine is running; CI=true does not"
                            + " allow skipping: see integration-tests/install-servers.sh --help");
        }
        Assumptions.abort("skipped: needs " + server);
        throw new AssertionError("abort() returned");
    }

    /**
     * Fails a test that uses a server which its suite does not install. Such a test would pass on every machine but a
     * new one.
     *
     * @param server its name in {@code install-servers.sh}
     */
    private static void requireListed(String server) {
        String listed = System.getProperty("tests.servers");
        if (listed != null && !List.of(listed.split(",")).contains(server)) {
            throw new IllegalStateException("this test uses " + server + ", but its suite installs only " + listed
                    + ": move the test to another suite, or add the server in run-tests.sh");
        }
    }

    private static Optional<Path> find(MariaDbServer.Series series, String variable, String name) {
        return find(
                "mariadb" + series.suffix,
                series == MariaDbServer.Series.INSTALLED ? variable : variable + "_" + series,
                name + series.suffix);
    }

    private static Optional<Path> find(String server, String variable, String name) {
        requireListed(server);
        String given = System.getenv(variable);
        if (given != null) {
            Path file = Path.of(given);
            requireExecutable(variable, file);
            return Optional.of(file);
        }
        return Stream.concat(searchPath().stream(), DEBIAN_BIN.stream())
                .map(directory -> directory.resolve(name))
                .filter(Files::isExecutable)
                .findFirst();
    }

    private static Optional<Path> findSeries(String program, String series, String variable, String versionOption) {
        String name = program + "-" + series;
        Path file = find(name, variable, name).orElseThrow(() -> missing(name));
        requireSeries(program, series, Commands.run(List.of(file.toString(), versionOption)));
        return Optional.of(file);
    }

    private static void requireSeries(String program, String series, String reported) {
        String firstLine = reported.lines().findFirst().orElse("");
        if (!firstLine.contains(" " + series + ".")) {
            throw new IllegalStateException("needs " + program + " " + series + ", but found " + firstLine);
        }
    }

    private static void requireExecutable(String variable, Path file) {
        if (!Files.isExecutable(file)) {
            throw new IllegalStateException(variable + ": " + file + " is not an executable file");
        }
    }

    private static List<Path> searchPath() {
        List<Path> directories = new ArrayList<>();
        installed().ifPresent(directories::add);
        String path = System.getenv("PATH");
        if (path != null) {
            Stream.of(path.split(File.pathSeparator))
                    .filter(entry -> !entry.isEmpty())
                    .map(Path::of)
                    .forEach(directories::add);
        }
        return directories;
    }

    /** Where {@code install-servers.sh} unpacks servers. Tests run in the directory of the project or of a module. */
    private static Optional<Path> installed() {
        for (@Nullable Path at = Path.of("").toAbsolutePath(); at != null; at = at.getParent()) {
            for (String servers : List.of("integration-tests/.servers/bin", ".servers/bin")) {
                if (Files.isDirectory(at.resolve(servers))) {
                    return Optional.of(at.resolve(servers));
                }
            }
        }
        return Optional.empty();
    }

    private static List<Path> postgresVersions() {
        if (!Files.isDirectory(POSTGRES_VERSIONS)) {
            return List.of();
        }
        try (Stream<Path> versions = Files.list(POSTGRES_VERSIONS)) {
            return versions.filter(version -> version.getFileName().toString().matches("\\d+"))
                    .sorted(Comparator.comparing((Path version) ->
                                    Integer.valueOf(version.getFileName().toString()))
                            .reversed())
                    .map(version -> version.resolve("bin"))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot list " + POSTGRES_VERSIONS, e);
        }
    }
}
