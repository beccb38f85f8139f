package io.heliograph.it.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Inspection;
import io.heliograph.failover.db.Measure;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.client.DatabaseProbe;
import io.heliograph.failover.db.client.ReplicationLogin;
import io.heliograph.failover.db.client.ServerRequest;
import io.heliograph.it.servers.MariaDbReplicas;
import io.heliograph.net.HostPort;
import io.heliograph.testing.Patience;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Each {@link Measure} on a real master: what it prevents, whom it spares, and that it ends. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class MeasuresContract {

    static final String APPLICATION = MariaDbReplicas.APPLICATION;
    static final String READER = "reader";
    static final String OPERATORS_INIT_CONNECT = "set @greeting = 'it''s; me'";

    RealPair servers;

    abstract RealPair start() throws SQLException;

    /** Does what a node does about the commits that wait, until their user is kept out. */
    abstract void raiseGate();

    /** Does what a node without a quorum does about commits whose ACK is lost. */
    abstract void endStuckCommits();

    @BeforeAll
    void startServers() throws SQLException {
        servers = start();
        String database = servers.run(1, "select database()").get(0);
        servers.administer(
                1,
                createUser(READER),
                "grant select on " + database + ".* to " + READER,
                "grant process on *.* to " + READER);
    }

    static String createUser(String name) {
        return "create user " + name + " identified by '" + MariaDbReplicas.PASSWORD + "'";
    }

    @AfterAll
    void stopServers() {
        if (servers != null) {
            servers.close();
        }
    }

    @BeforeEach
    void protect() {
        servers.reset();
        servers.run(1, "set global init_connect = '" + OPERATORS_INIT_CONNECT.replace("'", "''") + "'");
        execute(2, new Operation.ConfigureReplica(Operation.Acks.ON, true));
        execute(1, new Operation.ConfigureMaster(1, ServerStatus.DAY_MILLIS));
        expectWrite();
    }

    @AfterEach
    void thaw() {
        servers.thaw(2);
    }

    <T> T execute(int server, Operation<T> operation) {
        servers.read(server);
        Outcome<T> outcome = servers.execute(server, operation);
        return outcome.result().orElseThrow(() -> new AssertionError(outcome));
    }

    void expectWrite() {
        assertThat(servers.write(1)).succeedsWithin(Patience.seconds(10)).isEqualTo(true);
    }

    /** Stops the ACKs, and returns several commits that wait. */
    List<CompletableFuture<Boolean>> blockCommits(int count) {
        servers.freeze(2);
        List<CompletableFuture<Boolean>> commits =
                Stream.generate(() -> servers.write(1)).limit(count).toList();
        servers.eventually(() -> assertThat(servers.run(
                        1,
                        "select id from information_schema.processlist where user = '" + APPLICATION
                                + "' and (state like '%ommit' or state like '%semi-sync%')"))
                .hasSize(count));
        return commits;
    }

    void expectOnlyOperatorsInitConnect() {
        servers.eventually(() ->
                assertThat(servers.run(1, "select @@global.init_connect")).containsExactly(OPERATORS_INIT_CONNECT));
    }

    @Test
    void when_a_master_is_fenced_then_only_the_connections_of_the_probes_stay() throws Exception {
        Connection probe = servers.connectAs(READER, false);
        Connection applicationWithThatUser = servers.connectAs(READER, true);
        Connection application = servers.connectAs(APPLICATION, false);

        servers.fenceAsNodeWithMonitor(READER);

        assertThat(probe.isValid(5)).isTrue();
        assertThat(applicationWithThatUser.isValid(5)).isFalse();
        assertThat(application.isValid(5)).isFalse();
    }

    /** The statement is that of Heliograph's own user, which a fence spares. It outlasts the usual wait for a lock. */
    @Test
    void when_a_statement_outlasts_the_fence_then_no_queued_write_succeeds_without_an_ack() throws Exception {
        servers.run(1, "create table if not exists lasting (n int)");
        String database = servers.run(1, "select database()").get(0);
        servers.administer(1, "grant insert on " + database + ".lasting to " + MariaDbReplicas.ADMIN);
        List<CompletableFuture<Boolean>> commits = new ArrayList<>(blockCommits(1));
        String lasting = "insert into lasting values (sleep(13))";
        CompletableFuture<?> statement =
                CompletableFuture.runAsync(() -> runUntilKilled(lasting), Thread::startVirtualThread);
        servers.eventually(() -> assertThat(
                        servers.run(1, "select id from information_schema.processlist where info = '" + lasting + "'"))
                .isNotEmpty());

        CompletableFuture<?> fencing = CompletableFuture.runAsync(this::fenceUntilDone, Thread::startVirtualThread);
        long end = System.nanoTime() + Patience.seconds(60).toNanos();
        while (!fencing.isDone() && System.nanoTime() < end) {
            commits.add(servers.write(1));
            Thread.sleep(300);
        }

        assertThat(fencing).isCompleted();
        assertThat(statement).succeedsWithin(Patience.seconds(10));
        assertThat(servers.read(1).isWritable()).isFalse();
        assertThat(commits)
                .hasSizeGreaterThan(20)
                .allSatisfy(commit ->
                        assertThat(commit).succeedsWithin(Patience.seconds(10)).isEqualTo(false));
    }

    private void fenceUntilDone() {
        Outcome<?> fence;
        do {
            servers.readReportsLostLock(1); // as each round of a leader does
            fence = servers.execute(1, new Operation.Fence());
        } while (fence.state() != Outcome.State.OK);
    }

    private void runUntilKilled(String sql) {
        try {
            servers.runAs(MariaDbReplicas.ADMIN, sql);
        } catch (SQLException killed) {
            // as soon as it commits
        }
    }

    @Test
    void when_commits_get_no_ack_then_only_their_user_is_kept_out_until_an_ack_comes() throws SQLException {
        blockCommits(1);

        raiseGate();

        assertThatThrownBy(() -> servers.runAs(APPLICATION, "select 1")).isInstanceOf(SQLException.class);
        assertThat(servers.runAs(READER, "select @greeting")).containsExactly("it's; me");
        servers.thaw(2);
        servers.eventually(() -> assertThat(servers.hasWaitingCommit(1)).isFalse());
        expectWrite();
        servers.inspect(1, new Inspection.Lift(Measure.LOGIN_GATE));
        expectOnlyOperatorsInitConnect();
    }

    @Test
    void when_the_replica_reconnects_between_the_receipt_and_the_ack_then_the_stuck_commits_end() {
        List<CompletableFuture<Boolean>> commits = blockCommits(8);
        servers.run(1, "select id from information_schema.processlist where command like 'Binlog Dump%'")
                .forEach(id -> servers.run(1, "kill " + id));
        servers.eventually(() -> assertThat(servers.read(1).semiSyncClients()).isZero());
        servers.thaw(2);
        servers.eventually(() -> assertThat(servers.read(1).semiSyncClients()).isOne());

        endStuckCommits();

        servers.eventually(() -> assertThat(commits).allMatch(CompletableFuture::isDone));
        expectWrite();
        assertThat(servers.read(1).hasFallenBack()).isFalse();
    }

    @Test
    void when_a_replica_is_barred_then_only_its_login_is_refused_until_the_bar_is_lifted() throws SQLException {
        String replicationUser = "far";
        servers.administer(1, createUser(replicationUser), "grant replication slave on *.* to " + replicationUser);
        String source = servers.either("master", "source");
        servers.run(
                2,
                "stop replica",
                servers.either("change master to", "change replication source to")
                        + " %1$s_user = '%2$s', %1$s_password = '%3$s'"
                                .formatted(source, replicationUser, MariaDbReplicas.PASSWORD));
        execute(1, new Operation.SetSemiSync(false));
        servers.run(1, "select id from information_schema.processlist where command like 'Binlog Dump%'")
                .forEach(id -> servers.run(1, "kill " + id));
        servers.eventually(() -> assertThat(servers.read(1).semiSyncClients()).isZero());
        Operation.BarReplicas bar = new Operation.BarReplicas(List.of(servers.address(2)), List.of());

        assertThat(servers.executeAs(new ReplicationLogin(replicationUser, ""), bar))
                .isTrue();

        assertThat(servers.read(1).settings()).containsEntry(Measure.REPLICA_BAR.key(), bar.fingerprint());
        servers.run(2, "start replica");
        expectWrite();
        GtidSet written = servers.read(1).position();
        await().during(Duration.ofSeconds(3))
                .until(() -> !servers.read(2).retrieved().contains(written));
        assertThat(servers.runAs(READER, "select @greeting")).containsExactly("it's; me");
        servers.inspect(1, new Inspection.Lift(Measure.REPLICA_BAR));
        execute(2, new Operation.StartReceiver()); // these servers allow only two attempts
        servers.eventually(() -> assertThat(servers.read(2))
                .matches(replica -> replica.retrieved().contains(written)));
        expectOnlyOperatorsInitConnect();
    }

    @Test
    void when_another_replica_has_its_host_then_a_replica_is_not_barred() {
        HostPort neighbour = new HostPort(servers.address(2).host(), 1);

        assertThat(execute(1, new Operation.BarReplicas(List.of(neighbour), List.of())))
                .isFalse();

        expectOnlyOperatorsInitConnect();
    }

    /** Returns when a node has kept a connection to the master, and has then stopped monitoring it. */
    void removeFromMonitoring() {
        try (DatabaseProbe node = RealPair.newNode()) {
            List<ServerRequest<Boolean>> due = new CopyOnWriteArrayList<>();
            node.onMaintenanceDue(server -> true, (server, request) -> due.add(request));
            node.probe(servers.address(1), Duration.ofMinutes(1)).join();
            assertThat(ServerRequest.outcomeOf(due.get(0)).result()).contains(true);

            node.forget(servers.address(1));

            servers.eventually(() -> assertThat(Measure.of(servers.read(1))).isEmpty());
        }
    }
}
