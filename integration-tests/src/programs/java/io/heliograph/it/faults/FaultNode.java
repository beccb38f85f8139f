package io.heliograph.it.faults;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.heliograph.it.daemon.Distribution;
import io.heliograph.it.servers.ChildProcesses;
import io.heliograph.it.servers.Commands;
import io.heliograph.it.servers.TestDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One daemon in the run: its process, directory, configuration file and log. Threads: {@link #isRunning} and the
 * getters from any; other methods only from the fault that holds the node.
 */
final class FaultNode {
    /** Name of the group. */
    static final String CLUSTER = "faults";

    /** How long a node may take to exit after a write has failed. */
    private static final long FAIL_STOP_MILLIS = 3_000;

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int EXIT_TIMEOUT_SECONDS = 30;

    private final String id;
    private final Path directory;
    private final Network network;
    private final Timeline timeline;
    private final Absences absences;
    private final Findings findings;
    private final FaultStores stores;
    private final Impairment impairment;
    private volatile @Nullable Process process;
    private volatile boolean exitExpected;

    private boolean paused;
    private boolean responded;

    FaultNode(
            String id,
            Path directory,
            Network network,
            Timeline timeline,
            Absences absences,
            Findings findings,
            FaultStores stores) {
        this.id = id;
        this.directory = directory;
        this.network = network;
        this.timeline = timeline;
        this.absences = absences;
        this.findings = findings;
        this.stores = stores;
        this.impairment = new Impairment(directory);
    }

    String id() {
        return id;
    }

    String url() {
        return network.endpoint(id).http();
    }

    private Path log() {
        return directory.resolve("daemon.log");
    }

    /** Replaces the configuration of {@code heliograph init} by one with these members. */
    void configure(Set<String> members, Duration electionTimeout) {
        Map<String, Network.Endpoint> endpoints = network.endpointsFrom(id);
        Map<String, Object> memberSection = new LinkedHashMap<>();
        endpoints.forEach((member, endpoint) -> {
            if (members.contains(member)) {
                memberSection.put(member, Map.of("raft", endpoint.raft(), "http", endpoint.http()));
            }
        });
        Map<String, Object> configuration = new LinkedHashMap<>();
        configuration.put("group", CLUSTER);
        configuration.put("node", Map.of("id", id, "data-dir", data().toString()));
        Map<String, String> tls = Map.of("certificate", "node.pem", "key", "node.key", "ca", "ca.pem");
        configuration.put(
                "raft",
                Map.of(
                        "listen",
                        network.endpoint(id).raft(),
                        "tls",
                        tls,
                        "election-timeout",
                        electionTimeout.toMillis() + "ms",
                        "members",
                        memberSection));
        configuration.put(
                "http",
                Map.of(
                        "listen",
                        network.endpoint(id).http().substring("https://".length()),
                        "tls",
                        Map.of("certificate", "node.pem", "key", "node.key"),
                        "auth",
                        Map.of("tokens-file", "tokens.yaml")));
        configuration.put("kv", Map.of("entry-prefixes", "/"));
        configuration.put("snapshot", Map.of("after-failover", "3s"));
        configuration.put("stores", stores.configuration(id));
        try {
            JSON.writerWithDefaultPrettyPrinter().writeValue(config().toFile(), configuration);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write " + config(), e);
        }
    }

    private Path config() {
        return directory.resolve("heliograph.yaml");
    }

    private Path data() {
        return data(directory);
    }

    /** The data directory inside the directory of a node. */
    static Path data(Path directory) {
        return directory.resolve("data");
    }

    boolean isRunning() {
        Process running = process;
        return running != null && running.isAlive();
    }

    /** Whether its current process has answered a request. */
    synchronized boolean hasStarted() {
        return responded;
    }

    /** Creates a new group with this node. The others join when they start. */
    void bootstrap() {
        runOffline("bootstrap");
    }

    /** Starts the process without waiting. {@link Timeline} records the node as up after its first response. */
    void launch(Client client) {
        if (isRunning()) {
            throw new IllegalStateException(id + " is already running");
        }
        List<String> command = new ArrayList<>(network.commandPrefix(id));
        command.addAll(List.of(Distribution.script().toString(), "server", "--config", config().toString()));
        ProcessBuilder builder = new ProcessBuilder(command);
        Commands.cleanEnvironment(builder);
        builder.environment().putAll(Impairment.environment(directory));
        absences.starting(id);
        try {
            Process newProcess = builder.directory(directory.toFile())
                    .redirectInput(Path.of("/dev/null").toFile())
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.appendTo(log().toFile()))
                    .start();
            ChildProcesses.killAtExit(newProcess.toHandle());
            synchronized (this) {
                exitExpected = false;
                responded = false;
                paused = false;
                process = newProcess;
            }
            newProcess.onExit().thenAccept(this::processEnded);
            awaitResponse(newProcess, client);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot start " + id, e);
        }
    }

    private void awaitResponse(Process newProcess, Client client) {
        if (!newProcess.isAlive() || process != newProcess) {
            return;
        }
        client.get(this, "/health/live").thenAccept(response -> {
            synchronized (this) {
                if (response.status() == 200 && process == newProcess && !exitExpected && !paused) {
                    responded = true;
                    timeline.nodeUp(id, true);
                } else {
                    client.retryLater(() -> awaitResponse(newProcess, client));
                }
            }
        });
    }

    private void processEnded(Process ended) {
        synchronized (this) {
            if (process == ended && !exitExpected) {
                timeline.nodeUp(id, false);
                findings.add(Violation.other("%s exited unexpectedly with code %d; last log lines:%n%s"
                        .formatted(id, ended.exitValue(), lastLines())));
            }
        }
    }

    private synchronized void expectExit() {
        exitExpected = true;
        timeline.nodeUp(id, false);
    }

    /** Sends SIGKILL and waits until the process has ended. */
    void kill9() {
        expectExit();
        Process running = process;
        if (running != null) {
            running.destroyForcibly();
            await(running);
        }
    }

    /** Sends SIGTERM and waits until the process has ended. */
    void terminate() {
        Process running = process;
        if (running == null || !running.isAlive()) {
            return;
        }
        expectExit();
        running.destroy();
        if (!await(running)) {
            findings.add(Violation.other(id + " did not exit within " + EXIT_TIMEOUT_SECONDS
                    + " s after SIGTERM; last log lines:\n" + lastLines()));
            kill9();
        } else if (running.exitValue() != 0 && running.exitValue() != 143) {
            findings.add(Violation.other("%s exited with code %d after SIGTERM; last log lines:%n%s"
                    .formatted(id, running.exitValue(), lastLines())));
        }
    }

    private boolean await(Process process) {
        try {
            boolean hasEnded = process.waitFor(EXIT_TIMEOUT_SECONDS, TimeUnit.SECONDS);
            if (hasEnded) {
                absences.stopped(id);
            }
            return hasEnded;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** Sends SIGSTOP. */
    synchronized void pause() {
        paused = true;
        timeline.nodeUp(id, false);
        signal("STOP");
        absences.paused(id);
    }

    /** Sends SIGCONT. */
    synchronized void resume() {
        absences.resuming(id);
        signal("CONT");
        paused = false;
        timeline.nodeUp(id, responded && isRunning());
    }

    /**
     * Makes its disk slow or full. It counts as down meanwhile.
     *
     * @param mayExit whether the node may exit because of the fault
     */
    synchronized void impair(Consumer<Impairment> begin, boolean mayExit) {
        exitExpected |= mayExit;
        paused = true;
        timeline.nodeUp(id, false);
        begin.accept(impairment);
    }

    /** Ends the disk fault. Starts the node if it has stopped. */
    void recover(Client client) {
        impairment.end();
        Process running = process;
        if (exitExpected && running != null) {
            // a write may have failed just now
            running.onExit()
                    .completeOnTimeout(running, FAIL_STOP_MILLIS, TimeUnit.MILLISECONDS)
                    .join();
        }
        synchronized (this) {
            exitExpected = false;
            paused = false;
            timeline.nodeUp(id, responded && isRunning());
        }
        if (!isRunning()) {
            launch(client);
        }
    }

    /** Shifts its wall clock, which must not affect correctness. */
    void shiftClock(Duration ahead) {
        impairment.shiftClock(ahead);
    }

    /** Writes a thread dump to the log of the node. */
    void dumpThreads() {
        signal("QUIT");
    }

    private void signal(String signal) {
        Process running = process;
        if (running != null && running.isAlive()) {
            Commands.signal(signal, List.of(running.toHandle()));
        }
    }

    /** Deletes the data and the internal store. The node must not be running. */
    void wipe() {
        if (isRunning()) {
            throw new IllegalStateException(id + " is still running");
        }
        stores.wipe(id, () -> TestDirectory.delete(data()));
        timeline.nodeJoining(id, true);
    }

    /** As {@link #wipe}, and deletes the keys in its Consul, which another group has written. */
    void wipeWithStores() {
        wipe();
        stores.forget(id);
    }

    /** Copies its log and its identity. The node must not be running. */
    void saveCopy() {
        TestDirectory.delete(copy());
        Commands.run(List.of("cp", "-r", data().resolve("raft").toString(), copy().toString()));
    }

    /**
     * Replaces its log by the copy, as a backup of the disk does. Its stores are newer. The node must not be running.
     */
    void restoreCopy() {
        TestDirectory.delete(data().resolve("raft"));
        Commands.run(List.of("mv", copy().toString(), data().resolve("raft").toString()));
        timeline.nodeJoining(id, true);
    }

    private Path copy() {
        return directory.resolve("copy");
    }

    /** Makes the node the only member of a new group, with its own log. The node must not be running. */
    void restoreAsSurvivor() {
        absences.restoring(id);
        runOffline("snapshot", "restore", "--survivor", "--abandon-group", CLUSTER);
    }

    /** Runs a command that reads or changes its data. The node must not be running. */
    void runOffline(String... arguments) {
        List<String> command = new ArrayList<>(network.commandPrefix(id));
        command.add(Distribution.script().toString());
        command.addAll(List.of(arguments));
        command.addAll(List.of("--config", config().toString()));
        Commands.run(command);
    }

    String lastLines() {
        return Commands.lastLines(log());
    }

    @Override
    public String toString() {
        return id;
    }
}
