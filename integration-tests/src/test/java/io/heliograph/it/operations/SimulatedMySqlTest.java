package io.heliograph.it.operations;

import io.heliograph.failover.sim.SimServer;

class SimulatedMySqlTest extends OperationContract {

    @Override
    ServerPair start() {
        return new SimulatedPair(SimServer.MYSQL);
    }
}
