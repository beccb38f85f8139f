package io.heliograph.it.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.Operation.Acks;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.sim.SimServers;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInstance;

/** The fixture of a contract that the simulated servers and the real ones must both pass. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class ServerContract {
    static final Operation<Boolean> PROMOTE = new Operation.Promote(0, 0);
    static final Operation<Boolean> PROMOTE_WITH_SEMI_SYNC = new Operation.Promote(1, SimServers.DAY_MILLIS);

    ServerPair servers;

    abstract ServerPair start() throws Exception;

    @BeforeAll
    void startServers() throws Exception {
        servers = start();
    }

    @BeforeEach
    void reset() {
        servers.reset();
        commit(1);
        awaitReplicated(1, 2);
    }

    @AfterAll
    void stopServers() {
        if (servers != null) {
            servers.close();
        }
    }

    <T> Outcome<T> run(int server, Operation<T> operation) {
        servers.read(server);
        return servers.execute(server, operation);
    }

    /** Runs an operation twice, as a new leader may: each one is idempotent. */
    void succeed(int server, Operation.Fence fence) {
        assertThat(run(server, fence)).returns(Outcome.State.OK, Outcome::state);
        assertThat(run(server, fence)).as("the repetition").returns(Outcome.State.OK, Outcome::state);
    }

    void succeed(int server, Operation<Boolean> operation) {
        assertThat(run(server, operation)).isEqualTo(Outcome.ok(true));
        if (operation instanceof Operation.ConfigureReplica) {
            awaitEndOfHandshake(server);
        }
        assertThat(run(server, operation)).as("the repetition").isEqualTo(Outcome.ok(true));
    }

    /**
     * A MariaDB 10.11 receiver that is stopped during its handshake can still request the binary log, without GTIDs. We
     * have seen its master serve no later connection of that replica, until semi-sync was turned off.
     */
    private void awaitEndOfHandshake(int replica) {
        servers.eventually(() -> assertThat(servers.read(replica).sources())
                .noneMatch(each ->
                        each.isStarted() && !each.isReceiving() && each.error().isEmpty()));
    }

    void awaitResult(CompletableFuture<Boolean> commit, boolean isAcknowledged) {
        servers.eventually(() -> assertThat(commit).isCompletedWithValue(isAcknowledged));
    }

    void commit(int server) {
        awaitResult(servers.write(server), true);
    }

    CompletableFuture<Boolean> beginWaitingCommit(int server) {
        CompletableFuture<Boolean> commit = servers.write(server);
        servers.eventually(() -> assertThat(servers.hasWaitingCommit(server)).isTrue());
        assertThat(commit).isNotDone();
        return commit;
    }

    GtidSet executed(int server) {
        return servers.read(server).executed();
    }

    void awaitReplicated(int source, int replica) {
        GtidSet written = executed(source);
        servers.eventually(() -> assertThat(written.subtract(executed(replica))).isEqualTo(GtidSet.NONE));
    }

    ServerStatus.Source source(int replica) {
        return servers.read(replica).sources().get(0);
    }

    void enableSemiSync() {
        succeed(2, new Operation.ConfigureReplica(Acks.ON, false));
        succeed(1, PROMOTE_WITH_SEMI_SYNC);
        commit(1);
    }

    Operation<Boolean> repoint(int source, GtidSet errant, boolean sendsAcks, boolean mustStart) {
        return new Operation.Repoint(
                servers.address(source), errant, sendsAcks ? Acks.ON : Acks.UNCHANGED, mustStart, mustStart);
    }

    /** Returns the master's GTID set, whose last transaction is only in the relay log of server 2. */
    GtidSet fillRelayLog() {
        servers.stopApplier(2);
        commit(1);
        GtidSet written = executed(1);
        servers.eventually(() -> assertThat(servers.read(2).retrieved()).isEqualTo(written));
        assertThat(written.subtract(executed(2)).size()).isOne();
        return written;
    }

    void demote(int server) {
        assertThat(run(server, new Operation.Demote()).state()).isEqualTo(Outcome.State.OK);
        assertThat(run(server, new Operation.Demote()).state())
                .as("the repetition")
                .isEqualTo(Outcome.State.OK);
    }
}
