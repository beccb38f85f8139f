package io.heliograph.it.operations;

import io.heliograph.daemon.ha.sim.SimServer;

class SimulatedMySqlTest extends OperationContract {

    @Override
    ServerPair start() {
        return new SimulatedPair(SimServer.MYSQL);
    }
}
