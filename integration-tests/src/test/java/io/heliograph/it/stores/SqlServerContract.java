package io.heliograph.it.stores;

import static io.heliograph.it.stores.WriteSets.byKey;
import static io.heliograph.it.stores.WriteSets.cluster;
import static io.heliograph.it.stores.WriteSets.stored;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.heliograph.it.daemon.TcpRelay;
import io.heliograph.it.servers.Jdbc;
import io.heliograph.it.servers.RealServer;
import io.heliograph.kv.Owner;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreException;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.WriteSet;
import io.heliograph.kv.jdbc.JdbcSettings;
import io.heliograph.kv.jdbc.JdbcStoreAdapter;
import io.heliograph.testing.Patience;
import java.net.URI;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests with the documented user and table while an administrator changes the server. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class SqlServerContract {

    private static final Duration TIMEOUT = Patience.seconds(3);

    /** The server ends a transaction after ten seconds without a statement. */
    private static final Duration ABANDONED = Duration.ofSeconds(25);

    private static final int MAX_CONNECTIONS = 3;

    private static final Owner OWNER = new Owner("orders");
    private static final StoreResult DELIVERED = new StoreResult.Delivered();

    abstract RealServer server();

    /** Access as administrator. */
    abstract SqlTable admin();

    /** Name of this database's code block in the documentation. */
    abstract String script();

    /** Switches read-only mode for everyone except administrators. */
    abstract void setReadOnly(boolean readOnly) throws SQLException;

    /** Query that counts the connections of {@link DocumentedSql#USER}. */
    abstract String countSessions();

    /** Options that people put into URLs of this database. */
    abstract List<String> urlOptions();

    /** After this time, the server has ended a transaction whose client disappeared. */
    Duration abandoned() {
        return ABANDONED;
    }

    @AfterAll
    void closeServer() {
        server().close();
    }

    @BeforeEach
    void executeDocumentedSql() throws SQLException {
        admin().run("drop table if exists kv_store");
        admin().run("drop user if exists " + DocumentedSql.USER);
        for (String statement : DocumentedSql.statements(script())) {
            admin().run(statement);
        }
    }

    private StoreAdapter open(Owner owner) {
        return open(owner, admin().url(), TIMEOUT);
    }

    StoreAdapter open(String url) {
        return open(OWNER, url, TIMEOUT);
    }

    private static StoreAdapter open(Owner owner, String url, Duration timeout) {
        return JdbcStoreAdapter.open(new JdbcSettings(
                "test", owner, url, DocumentedSql.USER, DocumentedSql.PASSWORD, timeout, JdbcSettings.DEFAULT_TABLE));
    }

    private static StoreResult deliver(StoreAdapter store, WriteSet set) {
        return store.deliver(List.of(set)).get(0);
    }

    @Test
    void when_an_administrator_created_the_table_then_four_permissions_are_enough() throws Exception {
        WriteSet set = cluster("a", 7);
        try (StoreAdapter store = open(OWNER);
                StoreAdapter foreign = open(new Owner("payments"))) {
            assertThat(deliver(store, set)).isEqualTo(DELIVERED);
            assertThat(deliver(store, set)).isEqualTo(new StoreResult.AlreadyCurrent());
            assertThat(store.repair(List.of(set))).containsExactly(DELIVERED);
            assertThat(byKey(store.read("a"))).isEqualTo(stored(set));
            assertThat(deliver(store, WriteSet.deletion(new Revision(8), set.keys())))
                    .isEqualTo(DELIVERED);
            assertThat(store.read("")).isEmpty();
            assertThat(deliver(store, set)).isEqualTo(new StoreResult.Fenced(new Revision(8)));
            assertThat(deliver(store, cluster("a", 9))).isEqualTo(DELIVERED);

            assertThat(deliver(foreign, cluster("b", 1))).isInstanceOf(StoreResult.Rejected.class);
            foreign.adopt();
            assertThat(foreign.owner()).contains("payments");
            assertThat(deliver(foreign, cluster("b", 1))).isEqualTo(DELIVERED);
        }
    }

    @ParameterizedTest
    @MethodSource("urlOptions")
    void when_the_url_has_options_then_writes_and_fences_work(String options) throws Exception {
        try (StoreAdapter store = open(UrlOptions.with(admin().url(), options))) {
            UrlOptions.assertWritesAndFences(store);
        }
    }

    @Test
    void when_the_table_is_locked_at_the_first_write_then_nothing_is_rejected() throws Exception {
        try (StoreAdapter store = open(OWNER, admin().url(), Duration.ofMillis(500));
                Connection other = Jdbc.connect(admin().url(), admin().user(), admin().password());
                Statement statement = other.createStatement()) {
            other.setAutoCommit(false);
            statement.execute(script().startsWith("mysql") ? "lock table kv_store write" : "lock table kv_store");

            assertThat(deliver(store, cluster("a", 1))).isInstanceOf(StoreResult.Unavailable.class);
        }
    }

    @Test
    void when_the_table_is_missing_and_cannot_be_created_then_writes_are_rejected_until_it_exists() throws Exception {
        admin().run("drop table kv_store");
        try (StoreAdapter store = open(OWNER)) {
            assertThat(deliver(store, cluster("a", 1)))
                    .isInstanceOfSatisfying(
                            StoreResult.Rejected.class,
                            rejected -> assertThat(rejected.reason())
                                    .startsWith("table kv_store cannot be used: ")
                                    .contains("; cannot create or alter it: ")
                                    .containsPattern("(?i)denied"));
            assertThatThrownBy(() -> store.read(""))
                    .isInstanceOf(StoreException.class)
                    .hasMessageContaining("reading kv_store: table kv_store cannot be used");

            for (String statement : DocumentedSql.statements(script())) {
                if (!statement.startsWith("create user")) {
                    admin().run(statement);
                }
            }
            assertThat(deliver(store, cluster("a", 1))).isEqualTo(DELIVERED);
        }
    }

    @Test
    void when_a_permission_is_missing_then_the_write_is_rejected_and_the_table_is_named() throws Exception {
        String account = script().startsWith("mysql") ? "'helio'@'%'" : "helio";
        admin().run("revoke update on kv_store from " + account);
        try (StoreAdapter store = open(OWNER)) {
            assertThat(deliver(store, cluster("a", 1)))
                    .isInstanceOfSatisfying(
                            StoreResult.Rejected.class,
                            rejected -> assertThat(rejected.reason()).containsPattern("(?i)denied.*kv_store"));
            assertThat(store.read("")).isEmpty();
            admin().run("grant update on kv_store to " + account);
            assertThat(deliver(store, cluster("a", 1))).isEqualTo(DELIVERED);
        }
    }

    @Test
    void when_the_server_becomes_read_only_then_it_is_unavailable_until_it_is_writable() throws Exception {
        try (StoreAdapter store = open(OWNER);
                StoreAdapter fresh = open(OWNER)) {
            assertThat(deliver(store, cluster("a", 1))).isEqualTo(DELIVERED);
            setReadOnly(true);
            try {
                for (int i = 0; i < 3; i++) {
                    long start = System.nanoTime();
                    assertThat(fresh.deliver(List.of(cluster("a", 2), cluster("b", 2))))
                            .hasSize(2)
                            .allSatisfy(result -> assertThat(result)
                                    .isInstanceOfSatisfying(
                                            StoreResult.Unavailable.class,
                                            unavailable -> assertThat(unavailable.cause())
                                                    .containsPattern("(?i)read-only")));
                    assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(TIMEOUT);
                }
                assertThat(byKey(fresh.read("a"))).isEqualTo(stored(cluster("a", 1)));
            } finally {
                setReadOnly(false);
            }
            assertThat(deliver(fresh, cluster("a", 2))).isEqualTo(DELIVERED);
            assertThat(deliver(store, cluster("a", 3))).isEqualTo(DELIVERED);
        }
    }

    @Test
    void when_a_connection_vanishes_during_a_transaction_then_its_locks_are_released_soon() {
        int port = URI.create(admin().url().substring("jdbc:".length())).getPort();
        Duration shortTimeout = Duration.ofSeconds(1);
        try (StoreAdapter other = open(OWNER, admin().url(), shortTimeout)) {
            long revision = 1;
            for (int bytes = 40; ; bytes += 40, revision += 3) {
                try (TcpRelay relay = TcpRelay.start(0, port);
                        StoreAdapter lost = open(
                                OWNER,
                                admin().url().replace(":" + port + "/", ":" + relay.port() + "/"),
                                shortTimeout)) {
                    WriteSet first = cluster("a", revision);
                    Awaitility.await("connected")
                            .pollDelay(Duration.ZERO)
                            .atMost(Patience.seconds(30))
                            .until(() -> SteadyWrites.CONFIRMED.contains(
                                    deliver(lost, first).type()));
                    relay.freezeAfter(bytes);
                    deliver(lost, cluster("a", revision + 1));
                    assertThat(relay.hasCut())
                            .as("connection cut after %d bytes, before any lock was found", bytes)
                            .isTrue();
                    WriteSet next = cluster("a", revision + 2);
                    if (!deliver(other, next).equals(DELIVERED)) {
                        Awaitility.await("lock released")
                                .atMost(abandoned())
                                .until(() -> SteadyWrites.CONFIRMED.contains(
                                        deliver(other, next).type()));
                        return;
                    }
                }
            }
        }
    }

    @Test
    void when_many_threads_use_the_adapter_then_it_opens_at_most_three_connections() throws Exception {
        AtomicBoolean stopped = new AtomicBoolean();
        ExecutorService threads = Executors.newFixedThreadPool(8);
        // seven readers wait for two connections
        try (StoreAdapter store = open(OWNER, admin().url(), Patience.seconds(20))) {
            List<CompletableFuture<Void>> running = new ArrayList<>();
            for (int i = 0; i < 8; i++) {
                boolean writes = i == 0;
                running.add(CompletableFuture.runAsync(() -> use(store, writes, stopped), threads));
            }
            long most = 0;
            for (int i = 0; i < 100; i++) {
                most = Math.max(most, admin().number(countSessions()));
            }
            stopped.set(true);
            for (CompletableFuture<Void> one : running) {
                one.get();
            }
            assertThat(most).isBetween(2L, (long) MAX_CONNECTIONS);
        } finally {
            stopped.set(true);
            threads.shutdown();
        }
        Awaitility.await()
                .atMost(Patience.seconds(10))
                .untilAsserted(() -> assertThat(admin().number(countSessions())).isZero());
    }

    private static void use(StoreAdapter store, boolean writes, AtomicBoolean stopped) {
        for (long revision = 1; !stopped.get(); revision++) {
            try {
                if (writes) {
                    assertThat(deliver(store, cluster("a", revision))).isEqualTo(DELIVERED);
                } else {
                    store.read("");
                }
            } catch (StoreException e) {
                throw new AssertionError(e);
            }
        }
    }
}
