package io.heliograph.failover.sim.scenario;

import io.heliograph.failover.sim.Network;
import io.heliograph.failover.sim.OtherTools;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.SimServer.Backup;
import io.heliograph.failover.sim.Simulation;
import io.heliograph.failover.sim.history.PromotionHistory;

/**
 * A scripted run of a cluster that {@link OtherTools} manage. {@link Promotions} checks S5 throughout. Times are in
 * seconds.
 */
abstract class OtherToolsScenario {

    static final String MARIADB = SimServer.MARIADB;
    static final String MYSQL = SimServer.MYSQL;
    static final String POSTGRESQL = SimServer.POSTGRESQL;
    static final int LONG = 30;

    Simulation sim;
    OtherTools tools;

    static Setup cluster(String version, int servers) {
        return Setup.asynchronous(version, servers).manual();
    }

    /** Returns when the log has recorded the known servers. */
    void start(Setup setup) {
        create(setup);
        await(10);
    }

    private void create(Setup setup) {
        sim = new Simulation(1, setup);
        tools = new OtherTools(sim);
    }

    /** MySQL has no GTIDs by default, so the data of two servers cannot be compared. */
    void startWithoutGtids(int servers) {
        create(cluster(MYSQL, servers));
        sim.servers.all().forEach(SimServer::disableGtids);
        await(10);
    }

    void startWithWritableReplica(String version, int replica) {
        start(cluster(version, 3));
        db(replica).setWritable();
        tools.setIdle(db(replica), true);
    }

    SimServer db(int number) {
        return sim.db(number);
    }

    void await(int seconds) {
        sim.run(1_000L * seconds);
    }

    void loseMaster() {
        db(1).kill();
        await(5);
    }

    void hideFromOneNode(SimServer server) {
        sim.network.cut(Network.host(server), Network.host(sim.nodes.get(2)));
    }

    /** All servers go down, and those of another cluster get their addresses. */
    void startOtherCluster() {
        sim.servers.all().forEach(SimServer::kill);
        await(LONG);
        tools.startOtherCluster(db(2));
    }

    /** MySQL generates a new {@code server_uuid}; MariaDB has its {@code server_id} in its option file. */
    Backup reinstalled(Backup backup) {
        return backup.reinstalled(db(1).isMariaDb() ? backup.id() : sim.servers.nextId());
    }

    /** Starts a replica from a backup of its source. Unless it is PostgreSQL, it is writable for a moment. */
    void rebuild(SimServer replica, SimServer source) {
        if (!replica.isPostgres()) {
            tools.restore(replica, source.backUp().reinstalled(replica.backUp().id()));
            tools.setIdle(replica, true);
            await(2);
            replica.beginReadOnly();
            tools.promotions.onRebuilt(replica);
        } else {
            replica.copyFrom(source);
        }
        tools.repoint(replica, source);
    }

    /** Expects this server to be published soon, if it is not yet, and to stay so. */
    void expectPublished(SimServer server) {
        sim.expect(server + " is published", PromotionHistory.SOON_MILLIS, () -> sim.master() == server);
        sim.expectAlways(server + " is published", 1_000L * LONG, () -> sim.master() == server);
    }
}
