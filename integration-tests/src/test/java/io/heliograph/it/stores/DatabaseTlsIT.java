package io.heliograph.it.stores;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.heliograph.core.config.Configuration.DatabaseEncryption;
import io.heliograph.daemon.DatabaseTlsSettings;
import io.heliograph.failover.db.client.DatabaseLogin;
import io.heliograph.failover.db.client.DatabaseProbe;
import io.heliograph.failover.db.client.DatabaseTls;
import io.heliograph.failover.db.client.ServerError;
import io.heliograph.it.servers.Certificates;
import io.heliograph.it.servers.Jdbc;
import io.heliograph.it.servers.MariaDbServer;
import io.heliograph.it.servers.MySqlServer;
import io.heliograph.it.servers.PostgresServer;
import io.heliograph.net.HostPort;
import io.heliograph.raft.TlsFiles;
import io.heliograph.raft.net.TlsContext;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Probes of database servers over TLS. */
@Tag("standalone")
@Tag("stores")
class DatabaseTlsIT {

    private static final Duration TIMEOUT = Patience.seconds(5);

    private static Certificates ca;
    private static Certificates otherCa;
    private static Path files;
    private static Path others;

    private static final String PASSWORD = "a password of more than twenty bytes";

    @BeforeAll
    static void issue() {
        ca = new Certificates();
        otherCa = new Certificates();
        files = ca.issue("db", "127.0.0.1");
        others = otherCa.issue("db", "127.0.0.1");
    }

    @AfterAll
    static void remove() {
        ca.close();
        otherCa.close();
    }

    private static DatabaseLogin login(String user, String password, Path certificates) throws IOException {
        return login(user, password, certificates, Optional.empty());
    }

    private static DatabaseLogin login(String user, String password, Path certificates, Optional<TlsFiles> own)
            throws IOException {
        return new DatabaseLogin(
                user,
                password,
                new DatabaseTls(
                        TlsContext.client(certificates.resolve("ca.pem"), own, Instant.now())
                                .context(),
                        DatabaseTls.Mode.VERIFIED),
                false);
    }

    /** @param tls null as in a file that lacks the key */
    private static DatabaseLogin withoutCa(
            String user, String password, @Nullable DatabaseEncryption tls, boolean trustsKeys) throws IOException {
        return new DatabaseLogin(user, password, new DatabaseTlsSettings(tls, null, null).read(), trustsKeys);
    }

    /** Empty after a successful probe. Closes the probe. */
    private static String errorOf(DatabaseProbe probe, String address) {
        try (probe) {
            return probe.probeOnce(HostPort.parse(address))
                    .handle((status, failure) -> failure == null
                            ? ""
                            : DatabaseProbe.outcomeOf(failure).message())
                    .join();
        }
    }

    private static void run(String url, String user, String password, String... statements) throws SQLException {
        try (Connection connection = Jdbc.connect(url, user, password);
                Statement statement = connection.createStatement()) {
            for (String each : statements) {
                statement.execute(each);
            }
        }
    }

    private static DatabaseProbe mysql(DatabaseLogin login) {
        return DatabaseProbe.mysql(server -> login, server -> login, TIMEOUT);
    }

    private static DatabaseProbe postgresql(DatabaseLogin login) {
        return DatabaseProbe.postgresql(server -> login, TIMEOUT);
    }

    private static void check(DatabaseProbe trusting, DatabaseProbe other, String address) {
        HostPort server = HostPort.parse(address);
        try (trusting;
                other) {
            assertThat(trusting.probe(server, TIMEOUT).join().isWritable()).isTrue();
            // a host name that the certificate does not cover
            assertThatThrownBy(() -> trusting.probeOnce(new HostPort("localhost", server.port()))
                            .join())
                    .hasMessageContaining("TLS");
            assertThatThrownBy(() -> other.probe(server, TIMEOUT).join())
                    .hasRootCauseInstanceOf(Exception.class)
                    .cause()
                    .isInstanceOf(ServerError.class)
                    .hasMessageContaining("TLS");
        }
    }

    @Test
    void when_mariadb_has_a_certificate_then_it_is_verified() throws IOException {
        try (MariaDbServer server = MariaDbServer.start(
                "--ssl-ca=" + files.resolve("ca.pem"),
                "--ssl-cert=" + files.resolve("node.pem"),
                "--ssl-key=" + files.resolve("node.key"))) {
            check(
                    mysql(login(server.user(), server.password(), files)),
                    mysql(login(server.user(), server.password(), others)),
                    server.address());
        }
    }

    @Test
    void when_mysql_has_a_certificate_then_it_is_verified() throws IOException {
        try (MySqlServer server = MySqlServer.start(files)) {
            check(
                    mysql(login(server.user(), server.password(), files)),
                    mysql(login(server.user(), server.password(), others)),
                    server.address());
        }
    }

    /**
     * A hostile server could relay the password, or the challenge response, to another server, but lacks the node's
     * private key.
     */
    private static void checkCertificate(
            String jdbcUrl, String administrator, String password, String address, String right) throws Exception {
        try (Connection connection = Jdbc.connect(jdbcUrl, administrator, password);
                Statement statement = connection.createStatement()) {
            statement.execute(
                    "create user helio@'127.0.0.1' identified by '" + PASSWORD + "' require subject '/CN=dc1'");
            statement.execute("grant " + right + " on *.* to helio@'127.0.0.1'");
        }
        HostPort server = HostPort.parse(address);
        for (String node : List.of("dc1", "dc2", "")) {
            Path own = ca.issue(node.isEmpty() ? "dc3" : node, "127.0.0.1");
            Optional<TlsFiles> shown = Optional.of(
                            new TlsFiles(own.resolve("node.pem"), own.resolve("node.key"), own.resolve("ca.pem")))
                    .filter(each -> !node.isEmpty());
            try (DatabaseProbe probe = mysql(login("helio", PASSWORD, files, shown))) {
                Throwable failure = probe.probeOnce(server)
                        .handle((answer, thrown) -> thrown)
                        .join();
                assertThat(String.valueOf(failure)).as(node).contains(node.equals("dc1") ? "null" : "Access denied");
            }
        }
    }

    @Test
    void when_an_account_requires_the_certificate_of_a_node_then_its_password_alone_is_rejected() throws Exception {
        try (MariaDbServer server = MariaDbServer.start(
                "--ssl-ca=" + files.resolve("ca.pem"),
                "--ssl-cert=" + files.resolve("node.pem"),
                "--ssl-key=" + files.resolve("node.key"))) {
            checkCertificate(server.jdbcUrl(), server.user(), server.password(), server.address(), "slave monitor");
        }
        try (MySqlServer server = MySqlServer.start(files)) {
            checkCertificate(
                    server.jdbcUrl(), server.user(), server.password(), server.address(), "replication client");
        }
    }

    /** MySQL sends its public key, with which the password is encrypted. */
    @Test
    void when_mysql_is_probed_without_tls_then_a_new_user_can_log_in_if_its_key_is_trusted() throws Exception {
        try (MySqlServer server = MySqlServer.start();
                Connection connection = Jdbc.connect(server.jdbcUrl(), server.user(), server.password());
                Statement statement = connection.createStatement()) {
            statement.execute("create user helio@'%' identified by '" + PASSWORD + "'");
            statement.execute("grant replication client on *.* to helio@'%'");
            HostPort address = HostPort.parse(server.address());
            try (DatabaseProbe wrong = mysql(new DatabaseLogin("helio", "wrong", null, true));
                    DatabaseProbe careful = mysql(new DatabaseLogin("helio", PASSWORD, null, false));
                    DatabaseProbe right = mysql(new DatabaseLogin("helio", PASSWORD, null, true))) {
                assertThatThrownBy(() -> careful.probe(address, TIMEOUT).join())
                        .hasMessageContaining("trust-server-keys");
                assertThatThrownBy(() -> wrong.probe(address, TIMEOUT).join()).hasMessageContaining("Access denied");
                assertThat(right.probe(address, TIMEOUT).join().isWritable()).isTrue();
            }
        }
    }

    @Test
    void when_mysql_has_its_own_certificate_then_it_is_used_but_gets_the_password_only_if_it_is_trusted()
            throws Exception {
        try (MySqlServer server = MySqlServer.start()) {
            run(
                    server.jdbcUrl(),
                    server.user(),
                    server.password(),
                    "create user helio@'%' identified by '" + PASSWORD + "' require ssl",
                    "grant replication client on *.* to helio@'%'");
            String address = server.address();

            assertThat(errorOf(mysql(withoutCa("helio", PASSWORD, null, false)), address))
                    .contains("trust-server-keys");
            assertThat(errorOf(mysql(withoutCa("helio", PASSWORD, null, true)), address))
                    .isEmpty();
            assertThat(errorOf(mysql(withoutCa("helio", PASSWORD, DatabaseEncryption.REQUIRED, true)), address))
                    .isEmpty();
            assertThat(errorOf(mysql(withoutCa("helio", PASSWORD, DatabaseEncryption.NONE, true)), address))
                    .contains("Access denied");
        }
    }

    @Test
    void when_the_tls_of_mariadb_is_obsolete_then_only_an_optional_one_is_left_out() throws Exception {
        try (MariaDbServer server = MariaDbServer.start(
                "--ssl-cert=" + files.resolve("node.pem"),
                "--ssl-key=" + files.resolve("node.key"),
                "--tls-version=TLSv1.1")) {
            assertThat(errorOf(mysql(withoutCa(server.user(), server.password(), null, false)), server.address()))
                    .isEmpty();
            assertThat(errorOf(
                            mysql(withoutCa(server.user(), server.password(), DatabaseEncryption.REQUIRED, false)),
                            server.address()))
                    .startsWith("TLS");
        }
    }

    @Test
    void when_an_account_begins_with_ed25519_then_its_second_method_is_used() throws Exception {
        try (MariaDbServer server = MariaDbServer.start("--plugin-load-add=auth_ed25519")) {
            String via = " identified via ed25519 using password('" + PASSWORD + "')";
            run(
                    server.jdbcUrl(),
                    server.user(),
                    server.password(),
                    "create user one@'%'" + via,
                    "create user two@'%'" + via + " or mysql_native_password using password('" + PASSWORD + "')",
                    "grant slave monitor on *.* to two@'%'");

            assertThat(errorOf(mysql(withoutCa("two", PASSWORD, null, false)), server.address()))
                    .isEmpty();
            assertThat(errorOf(mysql(withoutCa("two", "wrong", null, false)), server.address()))
                    .contains("Access denied");
            assertThat(errorOf(mysql(withoutCa("one", PASSWORD, null, false)), server.address()))
                    .contains("ed25519", "mysql_native_password")
                    .doesNotContain("caching_sha2_password");
        }
    }

    @Test
    void when_a_password_of_postgresql_is_not_ascii_then_it_is_prepared_as_by_the_server() throws Exception {
        try (PostgresServer server = PostgresServer.start()) {
            run(
                    server.jdbcUrl(),
                    server.user(),
                    server.password(),
                    "create role helio login in role pg_read_all_stats");
            // a no-break space, a ligature, a soft hyphen, an umlaut, and an emoji that prevents any change
            for (String password : List.of("a\u00A0\uFB01", "a\u00ADb", "a\u0308", "\uFB01\uD83D\uDE00")) {
                run(server.jdbcUrl(), server.user(), server.password(), "alter role helio password '" + password + "'");
                assertThat(errorOf(postgresql(withoutCa("helio", password, null, false)), server.address()))
                        .as(password)
                        .isEmpty();
            }
        }
    }

    @Test
    void when_postgresql_admits_a_user_only_without_tls_then_only_an_optional_one_is_left_out() throws Exception {
        try (PostgresServer server = PostgresServer.start(files)) {
            DatabaseLogin required = withoutCa(server.user(), server.password(), DatabaseEncryption.REQUIRED, false);
            assertThat(errorOf(postgresql(required), server.address())).isEmpty();

            run(
                    server.jdbcUrl(),
                    server.user(),
                    server.password(),
                    "do $$ begin execute format('copy (select ''hostnossl all all all scram-sha-256'') to %L',"
                            + " current_setting('hba_file')); end $$",
                    "select pg_reload_conf()");

            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(errorOf(postgresql(required), server.address()))
                            .contains("pg_hba.conf"));
            assertThat(errorOf(postgresql(withoutCa(server.user(), server.password(), null, false)), server.address()))
                    .isEmpty();
        }
    }

    @Test
    void when_postgresql_has_a_certificate_then_it_is_verified() throws IOException {
        try (PostgresServer server = PostgresServer.start(files)) {
            check(
                    postgresql(login(server.user(), server.password(), files)),
                    postgresql(login(server.user(), server.password(), others)),
                    server.address());
        }
    }
}
