package io.heliograph.it.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.Outcome.State;
import io.heliograph.failover.db.SourceTls;
import io.heliograph.it.daemon.TcpRelay;
import io.heliograph.it.servers.MariaDbReplicas;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Adds what the simulated servers do not model: privileges, the texts of errors, and the defaults of a session. */
abstract class RealOperationContract extends OperationContract {

    private static final String ADMIN = "'" + MariaDbReplicas.ADMIN + "'@'%'";

    private RealPair real() {
        return (RealPair) servers;
    }

    private void revoke(int server, String privilege) {
        real().administer(server, "revoke " + privilege + " on *.* from " + ADMIN);
        real().disconnectLeader();
    }

    @Test
    void
            when_servers_are_repointed_then_a_replica_keeps_its_tls_options_and_the_old_master_gets_those_of_the_candidate() {
        changeSource(2, "%1$s_ssl = 1, %1$s_ssl_ca = '/etc/ca.pem', %1$s_ssl_verify_server_cert = 1");
        SourceTls tls = SourceTls.of(servers.read(2));
        assertThat(tls.options())
                .containsEntry("ssl", "Yes")
                .containsEntry("ssl_ca", "/etc/ca.pem")
                .containsEntry("ssl_verify_server_cert", "Yes");
        try {
            succeed(2, repointStopped(1));
            assertThat(SourceTls.of(servers.read(2))).isEqualTo(tls);

            demote(1);
            succeed(2, new Operation.Promote(0, 0));
            succeed(1, repointStopped(2));
            assertThat(SourceTls.of(servers.read(1))).isEqualTo(tls);
        } finally {
            for (int server = 1; server <= 2; server++) {
                changeSource(server, "%1$s_ssl = 0, %1$s_ssl_ca = '', %1$s_ssl_verify_server_cert = 0");
            }
        }
    }

    private Operation<Boolean> repointStopped(int source) {
        return new Operation.Repoint(servers.address(source), GtidSet.NONE, Operation.Acks.UNCHANGED, false, false);
    }

    /** In the options, {@code %1$s} stands for their prefix. */
    void changeSource(int server, String options) {
        real().run(
                        server,
                        real().either("stop slave", "stop replica"),
                        real().either("change master to ", "change replication source to ")
                                + options.formatted(real().either("master", "source")));
    }

    @Test
    void when_a_statement_is_denied_then_the_error_has_the_grant_after_which_the_operation_succeeds() {
        String grant = "grant reload on *.* to " + ADMIN;
        revoke(2, "reload");
        try {
            String message = run(2, PROMOTE).message();
            assertThat(message).contains(grant);
            assertThat(servers.read(2).isWritable()).isFalse();
            assertThat(real().missingPrivileges(2).grant()).isEqualTo(grant);
            assertThat(real().missingPrivileges(2).preventsPromotion()).isTrue();

            real().run(2, message.substring(message.indexOf("run: ") + 5).split("; "));

            assertThat(real().missingPrivileges(2).names()).isEmpty();
            assertThat(servers.read(2).isWritable()).isFalse();
        } finally {
            real().administer(2, grant);
        }

        assertThat(run(2, PROMOTE).state())
                .as("with the privileges of the old login")
                .isEqualTo(State.ERROR);
        assertThat(servers.readReportsLostLock(2)).isTrue();
        succeed(2, PROMOTE);
    }

    @Test
    void when_a_replica_has_an_old_password_of_the_replication_user_then_it_gets_the_current_one() {
        changeSource(2, "%s_password = 'outdated'");
        real().run(2, real().either("start slave", "start replica"));
        await().until(() -> real().read(2).isLoginDenied());

        succeed(2, new Operation.ConfigureReplica(Operation.Acks.UNCHANGED, true));

        await().until(() -> real().read(2).sources().get(0).isReceiving());
        assertThat(real().read(2).isReplicating()).isTrue();
    }

    @Test
    void when_a_former_master_is_drained_then_only_the_users_that_may_write_are_disconnected() throws SQLException {
        List<String> writers = List.of("by_server", "by_schema", "by_column", "by_role");
        List<String> grants = servers.read(1).flavor().accountsPrivileges();
        Map<String, Connection> clients = new TreeMap<>();
        real().administer(
                        1,
                        "create role editor",
                        "create role senior",
                        "grant delete on numbers to editor",
                        "grant editor to senior");
        for (String user : List.of("by_server", "by_schema", "by_column", "by_role", "reader")) {
            real().administer(
                            1,
                            "create user " + user + " identified by '" + MariaDbReplicas.PASSWORD + "'",
                            "grant select on numbers to " + user);
            clients.put(user, real().connect(user));
        }
        real().administer(
                        1,
                        "grant update on *.* to by_server",
                        "grant insert on * to by_schema",
                        "grant update (i) on numbers to by_column",
                        "grant senior to by_role");
        try {
            assertThat(real().disconnectWriters().state())
                    .as("without the grants")
                    .isEqualTo(State.ERROR);
            grants.forEach(grant -> real().administer(1, "grant " + grant + " to " + ADMIN));
            real().disconnectLeader();
            assertThat(real().disconnectWriters().result())
                    .as("on a writable server")
                    .contains(0);
            real().run(1, "set global read_only = 1");

            assertThat(real().disconnectWriters().result()).contains(writers.size());

            for (Map.Entry<String, Connection> client : clients.entrySet()) {
                assertThat(client.getValue().isValid(5))
                        .as(client.getKey())
                        .isEqualTo(!writers.contains(client.getKey()));
            }
            assertThat(source(2).isReceiving()).isTrue();
        } finally {
            real().administer(1, "drop user " + String.join(", ", clients.keySet()), "drop role editor, senior");
            grants.forEach(grant -> real().administer(1, "revoke " + grant + " from " + ADMIN));
        }
    }

    @Test
    void when_a_kill_is_denied_then_fencing_fails_with_the_grant_after_which_it_succeeds() throws SQLException {
        String privilege = real().either("connection admin", "system_user");
        String grant = "grant " + privilege + " on *.* to " + ADMIN;
        Connection client = real().hold(1, List.of());
        revoke(1, privilege);
        try {
            assertThat(run(1, new Operation.Fence()).message())
                    .startsWith("cannot kill")
                    .contains("; on that server only, run: set sql_log_bin = 0; ", grant);
            assertThat(servers.read(1).isWritable()).isFalse();
            assertThat(client.isValid(5)).isTrue();
        } finally {
            real().administer(1, grant);
        }

        succeed(1, new Operation.Fence());
        assertThat(client.isValid(5)).isFalse();
    }

    @Test
    void when_a_receiver_ends_then_its_error_tells_whether_it_has_used_up_its_retries() {
        String change = real().either(
                        "change master to master_connect_retry = %d, master_port = %d",
                        "change replication source to source_retry_count = 2, source_connect_retry = %d, source_port = %d");
        try (TcpRelay relay = TcpRelay.start(0, servers.address(1).port())) {
            relay.cutEachAfter(1);
            real().run(2, "stop replica", change.formatted(60, relay.port()), "start replica");
            servers.eventually(() -> assertThat(source(2).error()).contains("connecting to"));
            real().run(2, "stop replica io_thread");
            assertThat(source(2).hasUsedUpRetries(Duration.ofSeconds(30)))
                    .as(source(2).error())
                    .isFalse();

            real().run(2, "stop replica", change.formatted(1, relay.port()), "start replica");
            servers.eventually(() -> assertThat(source(2).isStarted()).isFalse());
            assertThat(source(2).hasUsedUpRetries(Duration.ofSeconds(1)))
                    .as(source(2).error())
                    .isTrue();

            relay.heal();
            succeed(2, new Operation.StartReceiver());
            commit(1);
            awaitReplicated(1, 2);
            real().run(2, "stop replica io_thread");
            assertThat(source(2).hasUsedUpRetries(Duration.ofDays(9)))
                    .as(source(2).error())
                    .isFalse();
        }
    }

    @Test
    void when_the_server_has_unusual_session_defaults_then_it_is_still_demoted() {
        real().run(1, "set global autocommit = 0, global sql_mode = 'ANSI,NO_BACKSLASH_ESCAPES'");
        try {
            real().disconnectLeader();
            demote(1);
        } finally {
            real().run(1, "set global autocommit = 1, global sql_mode = default");
        }
    }

    @Test
    void when_create_user_fails_on_a_replica_then_its_status_has_the_error_number_but_not_the_password() {
        real().administer(2, "create user clerk");
        try {
            real().run(1, "create user clerk identified by 'Tr0ub4dor''\"3'");
            expectApplierError("Operation on a user failed (error 1396)", "Tr0ub4dor", "clerk");
        } finally {
            real().administer(1, "drop user if exists clerk");
            real().administer(2, "drop user clerk");
        }
    }

    @Test
    void when_a_key_is_duplicate_on_a_replica_then_its_status_has_the_error_number_but_not_the_row() {
        String insert = "insert into customers values ('ann.o''hara@example.com')";
        real().administer(1, "create table customers (mail varchar(50) primary key)");
        real().administer(2, "create table customers (mail varchar(50) primary key)");
        real().administer(2, insert);
        real().run(1, insert);

        expectApplierError("Duplicate entry (error 1062)", "hara", "customers");
    }

    private void expectApplierError(String error, String... data) {
        servers.eventually(() -> assertThat(source(2).isApplying()).isFalse());
        assertThat(servers.read(2).toString()).doesNotContain(data);
        assertThat(source(2).error()).isEqualTo(error);
        assertThat(servers.read(2).promotionBlockers()).contains("has an applier error: " + error);
    }

    @Test
    void when_a_statement_blocks_a_demotion_then_the_error_names_its_connection_but_not_its_text() {
        servers.beginLongStatement(1);
        try {
            assertThat(run(1, new Operation.Demote()).message())
                    .matches("connection \\d+ \\(" + MariaDbReplicas.APPLICATION
                            + "@\\S+\\) has run a statement for \\d+ s");
        } finally {
            succeed(1, new Operation.Fence());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"en_US", "de_DE", "es_ES"})
    void when_a_master_refuses_a_replica_that_is_ahead_then_the_error_outlasts_the_reuse_of_those_gtids(String locale) {
        commit(1);
        awaitReplicated(1, 2);
        succeed(2, new Operation.StopReceiver(false));
        real().run(1, real().resetBinaryLogs());
        commit(1);

        setLanguage(locale);
        try {
            succeed(2, new Operation.StartReceiver());
            servers.eventually(() -> assertThat(source(2).isPositionRefused()).isTrue());
        } finally {
            setLanguage("en_US");
        }
        while (!executed(1).contains(executed(2))) {
            commit(1);
        }

        assertThat(source(2).wasAheadOfSource()).as(source(2).error()).isTrue();
    }

    private void setLanguage(String locale) {
        real().run(1, "set global lc_messages = " + locale);
        real().run(2, "set global lc_messages = " + locale);
    }
}
