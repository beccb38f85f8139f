package io.heliograph.it.operations;

import io.heliograph.failover.sim.SimServer;

class SimulatedMariaDbTest extends OperationContract {

    @Override
    ServerPair start() {
        return new SimulatedPair(SimServer.MARIADB);
    }
}
