package io.heliograph.it.operations;

import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.sim.SimExecution;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.SimServers;
import io.heliograph.net.HostPort;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/** The servers of the simulation. */
final class SimulatedPair implements ServerPair {

    private static final int TICK_MILLIS = 10;
    private static final int PATIENCE_MILLIS = 10_000;

    private final String version;
    private final boolean hasRecoveryOption;
    /** The leader's connection to each server; 0 for none. */
    private final long[] sessions = new long[3];
    /** Each commit, with a test whether its client has been killed. */
    private final Map<CompletableFuture<Boolean>, BooleanSupplier> commits = new HashMap<>();

    private SimServers servers = new SimServers();

    SimulatedPair(String version) {
        this(version, false);
    }

    /** @param hasRecoveryOption see {@link RecoveryOptionContract} */
    SimulatedPair(String version, boolean hasRecoveryOption) {
        this.hasRecoveryOption = hasRecoveryOption;
        this.version = version;
    }

    private SimServer server(int number) {
        return servers.get(address(number));
    }

    @Override
    public void reset() {
        servers = new SimServers();
        servers.add(address(1), version);
        servers.add(address(2), version);
        servers.replicateFrom(server(1), 0);
        servers.all().forEach(each -> each.setTruncatesAtRecovery(hasRecoveryOption));
        Arrays.fill(sessions, 0);
        commits.clear();
    }

    @Override
    public HostPort address(int server) {
        return new HostPort("db" + server, 3305 + server);
    }

    @Override
    public void eventually(Runnable assertion) {
        for (long end = servers.now() + PATIENCE_MILLIS; servers.now() < end; servers.advance(TICK_MILLIS)) {
            commits.forEach((commit, isKilled) -> {
                if (isKilled.getAsBoolean()) {
                    commit.complete(false);
                }
            });
            try {
                assertion.run();
                return;
            } catch (AssertionError e) {
                // not yet
            }
        }
        assertion.run();
    }

    @Override
    public ServerStatus read(int server) {
        if (sessions[server] == 0 || !server(server).isLockedBy(sessions[server])) {
            sessions[server] = server(server).lock();
        }
        return server(server).status();
    }

    @Override
    public boolean readReportsLostLock(int server) {
        return !server(server).isLockedBy(sessions[server]);
    }

    @Override
    public <T> Outcome<T> execute(int server, Operation<T> operation) {
        SimExecution<T> execution = new SimExecution<>(server(server), sessions[server], operation);
        Optional<Outcome<T>> outcome = execution.step();
        while (outcome.isEmpty()) {
            servers.advance(TICK_MILLIS);
            outcome = execution.step();
        }
        return outcome.get();
    }

    @Override
    public void takeLock(int server) {
        server(server).lock();
    }

    @Override
    public Set<String> disabledEvents(int server) {
        return server(server).disabledEvents();
    }

    @Override
    public CompletableFuture<Boolean> write(int server) {
        CompletableFuture<Boolean> commit = new CompletableFuture<>();
        long generation = server(server).clientGeneration();
        boolean isAccepted = server(server).write(transaction -> commit.complete(true));
        commits.put(commit, () -> !isAccepted || server(server).clientGeneration() != generation);
        return commit;
    }

    @Override
    public void writeErrantTransaction(int server) {
        server(server).writeAsAdmin(transaction -> {});
    }

    @Override
    public boolean hasWaitingCommit(int server) {
        return server(server).waitingCommits() > 0;
    }

    @Override
    public void beginLongStatement(int server) {
        server(server).setLongStatement(true);
    }

    @Override
    public void beginPrivilegedCommit(int server) {
        server(server).setCommittingClient("cron@10.0.1.5");
    }

    @Override
    public void beginBackup(int server) {
        // blocks only DDL, which the model lacks
    }

    @Override
    public void stopApplier(int server) {
        server(server).stopApplier();
    }

    @Override
    public void changeSourceOption(int server) {
        server(server).changeSourceOption();
    }

    @Override
    public void replicateByHand(int server, int source) {
        server(server).changeSource(server(source));
        server(server).startReplication();
    }

    @Override
    public int rows(int server) {
        return server(server).transactions().size();
    }

    @Override
    public void freeze(int server) {
        server(server).freeze();
    }

    @Override
    public void thaw(int server) {
        server(server).thaw();
    }

    @Override
    public void kill(int server) {
        server(server).kill();
    }

    @Override
    public void start(int server) {
        server(server).restart(!hasRecoveryOption);
    }

    @Override
    public String createEvent(String name, boolean isEnabled) {
        server(1).createEvent("shop." + name, isEnabled);
        return "shop." + name;
    }

    @Override
    public Set<String> enabledEvents(int server) {
        return server(server).enabledEvents();
    }

    @Override
    public void close() {}
}
