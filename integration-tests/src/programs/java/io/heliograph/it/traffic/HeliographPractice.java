package io.heliograph.it.traffic;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.Distribution;
import io.heliograph.it.daemon.TestCredentials;
import io.heliograph.it.servers.Commands;
import io.heliograph.it.servers.ProcessHost;
import io.heliograph.it.servers.RebuildHooks;
import io.heliograph.it.servers.TestDirectory;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import org.jspecify.annotations.Nullable;

/** Heliograph nodes monitor the databases, and HAProxy follows Consul as in the documentation. */
final class HeliographPractice implements Practice {

    /**
     * After this time without a quorum, a node blanks its keys. The promotion script waits longer than this for an
     * isolated data centre.
     */
    static final Duration BLANK_WITHOUT_QUORUM = Duration.ofSeconds(4);

    /** The same in an asynchronous cluster, where the proxies must stop its writes within {@link #MAX_DATA_LOSS}. */
    private static final Duration EARLY_BLANK_WITHOUT_QUORUM = Duration.ofSeconds(3);

    /** Of an asynchronous cluster. */
    static final Duration MAX_DATA_LOSS = Duration.ofSeconds(5);

    private static final Duration SOON = Duration.ofSeconds(60);
    /** Several runs can start their nodes at once. */
    private static final Duration START_TIMEOUT = Duration.ofMinutes(3);
    /** A switchover is refused until the replicas have caught up after the scenario before. */
    private static final Duration SWITCHOVER_TIMEOUT = Duration.ofMinutes(3);

    /** A slower hook continues in the background. Otherwise, it would prolong the fault that it waits for. */
    private static final Duration HOOK_WAIT = Duration.ofSeconds(2);

    private static final ObjectMapper JSON = new ObjectMapper();

    private final List<DataCentre> centres;
    private final TestDirectory directory = TestDirectory.create("traffic");
    private final Map<Integer, ProcessHost> nodes = new TreeMap<>();
    private final Set<Integer> killed = new HashSet<>();
    /** The start script of each node. */
    private final Map<DataCentre, Path> scripts = new HashMap<>();

    private final HttpClient http;
    private final boolean hasHook;
    private final boolean reparents;
    private final boolean allowsDataLoss;
    private final String token;
    private String lastProblem = "";
    /** Done when every call of heliograph-publish has ended. */
    private volatile CompletableFuture<Void> hooks = CompletableFuture.completedFuture(null);

    /**
     * @param hasHook whether the promotion script reports its promotions with heliograph-publish
     * @param hasFence whether an isolated node blanks its keys
     * @param reparents whether Heliograph runs switchovers and failovers itself, without the promotion script
     * @param allowsDataLoss whether an automatic failover may lose the last rows
     * @param rebuildHooks null unless {@link #startWithAutoRebuild} follows
     * @param moreStores items for the list of stores, as YAML
     */
    HeliographPractice(
            List<DataCentre> centres,
            boolean hasHook,
            boolean hasFence,
            boolean reparents,
            boolean allowsDataLoss,
            @Nullable RebuildHooks rebuildHooks,
            Map<DataCentre, String> moreStores)
            throws IOException {
        this.allowsDataLoss = allowsDataLoss;
        this.hasHook = hasHook;
        this.reparents = reparents;
        this.centres = centres;
        Path files = directory.path().resolve("deployment");
        List<String> init = new ArrayList<>(List.of(
                "init",
                "--group",
                "traffic",
                "--directory",
                files.toString(),
                "--data-dir",
                "data",
                "--trust-server-keys"));
        centres.forEach(centre -> init.add(centre + "=" + DataCentre.host(centre.number())));
        CliResult result = Distribution.cli(init);
        if (result.exitCode() != 0) {
            throw new IllegalStateException("heliograph init failed: " + result.stderr());
        }
        Files.createSymbolicLink(directory.path().resolve("heliograph"), files.resolve("cli"));
        token = Files.readString(files.resolve("cli/admin.token")).strip();
        http = HttpClient.newBuilder()
                .sslContext(TestCredentials.trust(files.resolve("cli/ca.pem")))
                .connectTimeout(Duration.ofSeconds(1))
                .build();
        for (DataCentre centre : centres) {
            Path own = files.resolve(centre.toString());
            Path file = own.resolve("heliograph.yaml");
            // MariaDB 10.11 offers no TLS here. The init of an upgrade's former build has no option for this.
            Files.writeString(
                    file,
                    Files.readString(file)
                            .replace("monitor.password, tls: required", "monitor.password, tls: optional"));
            if (rebuildHooks == null) {
                Files.writeString(own.resolve("observe"), "observe\n");
                // the servers of this run have one account for all three logins
                Files.writeString(
                        file,
                        Files.readString(file)
                                .replaceAll(
                                        "user: heliograph_\\w+, password-file: [\\w.]+",
                                        "user: helio, password-file: observe"));
            } else {
                String rebuild = centres.get(0).database().canClone() ? "" : ", rebuild: " + rebuildHooks.rebuild();
                Files.writeString(
                        file,
                        "hooks: { pre-rebuild: %s%s }%n%s"
                                .formatted(rebuildHooks.saveErrant(), rebuild, Files.readString(file)));
            }
            Duration blankAfter = reparents && allowsDataLoss ? EARLY_BLANK_WITHOUT_QUORUM : BLANK_WITHOUT_QUORUM;
            // the list of stores is the last section of the file
            Files.writeString(
                    file,
                    """
                    - { name: consul, type: consul, url: "%s"%s }
                    """.formatted(
                                    centre.consul().url(),
                                    hasFence ? ", blank-without-quorum: " + blankAfter.toSeconds() + "s" : ""),
                    StandardOpenOption.APPEND);
            Files.writeString(file, moreStores.getOrDefault(centre, ""), StandardOpenOption.APPEND);
            List<String> command = new ArrayList<>(centre.inside());
            command.addAll(List.of(Distribution.script().toString(), "server", "--config", file.toString()));
            scripts.put(centre, Distribution.script());
            nodes.put(centre.number(), new ProcessHost(TestDirectory.create("node-" + centre), command));
        }
        List<String> bootstrap = new ArrayList<>(centres.get(0).inside());
        bootstrap.addAll(List.of(
                Distribution.script().toString(),
                "bootstrap",
                "--config",
                files.resolve("dc1/heliograph.yaml").toString()));
        Commands.run(bootstrap);
        nodes.values().forEach(ProcessHost::start);
    }

    @Override
    public void start(DataCentre master) {
        register(master);
        if (reparents) {
            enableAutoFailover();
        }
        centres.forEach(DataCentre::startProxy);
    }

    /** Instead of {@link #start}, and without its proxies. The nodes can then drain an old master. */
    void startWithRecommendedPrivileges(DataCentre master) throws SQLException {
        master.run("grant select on mysql.* to helio@'%'");
        register(master);
        enableAutoFailover();
    }

    /** Instead of {@link #start}, and without its proxies. Returns when every node has probed these servers. */
    void addCluster(Database master, List<Database> replicas) {
        List<String> add = new ArrayList<>(List.of("cluster", "add", "orders", master.address()));
        replicas.forEach(replica -> add.add("--server=" + replica.address()));
        await(START_TIMEOUT, () -> {
            CliResult result = cli(add.toArray(String[]::new));
            lastProblem = result.stderr();
            return result.exitCode() == 0;
        });
        await(
                START_TIMEOUT,
                () -> centres.stream().allMatch(centre -> isSettled(topology(centre), master, replicas.size())));
    }

    /** Has the CA and the tokens. */
    Path cliDirectory() {
        return directory.path().resolve("heliograph");
    }

    /**
     * Instead of {@link #start}. Forces nothing, and gives the nodes only the accounts and privileges that
     * {@code doctor} prints.
     */
    void startWithAutoRebuild(DataCentre master) {
        register(master);
        grantPrivileges(master);
        String configure = "cluster configure orders --auto-failover --auto-rebuild --cooldown 0s"
                + (master.databases().size() > 1 ? " --acks-from other-data-centre" : "");
        // refused until the nodes have probed the servers with their new accounts
        await(START_TIMEOUT, () -> {
            CliResult result = cli(configure.split(" "));
            lastProblem = result.stderr();
            return result.exitCode() == 0;
        });
        centres.forEach(DataCentre::startProxy);
    }

    /**
     * Repeats {@code doctor} until it prints no grant: it can check the donor's privilege only with those of its first
     * run.
     */
    private void grantPrivileges(DataCentre master) {
        await(START_TIMEOUT, () -> {
            CliResult doctor = cli("generate", "sql", "orders", "--rebuild");
            lastProblem = doctor.stderr();
            if (!doctor.stdout().contains("grant ")) {
                return doctor.exitCode() == 0;
            }
            master.run(doctor.stdout());
            TrafficRun.awaitReplicas(centres, master);
            return false;
        });
    }

    /** Runs an operator's command, and throws {@link IllegalStateException} if it fails. */
    void command(String... arguments) {
        CliResult result = cli(arguments);
        if (result.exitCode() != 0) {
            throw new IllegalStateException("heliograph " + String.join(" ", arguments) + " failed: " + result);
        }
    }

    private CliResult cli(String... arguments) {
        return Distribution.cli(
                List.of(arguments), Map.of("XDG_CONFIG_HOME", directory.path().toString()));
    }

    private void register(DataCentre master) {
        ObjectNode cluster =
                JSON.createObjectNode().put("master", master.database().address());
        for (DataCentre centre : centres) {
            for (Database server : centre.databases()) {
                cluster.withArray("servers").add(server.address());
                cluster.withObject("/dataCentres").put(server.address(), centre.toString());
            }
        }
        await(START_TIMEOUT, () -> send("PUT", "/v1/clusters/orders", cluster.toString()));
    }

    boolean reparents() {
        return reparents;
    }

    /** Ends the verdict of a diverged server that the operator has repaired. */
    void acceptServer(DataCentre repaired) {
        String body = JSON.createObjectNode()
                .put("server", repaired.database().address())
                .toString();
        await(() -> send("POST", "/v1/clusters/orders/unsafe/accept-data", body));
    }

    /** Turns automatic failover on, and ends the cooldown. */
    void enableAutoFailover() {
        ObjectNode settings = JSON.createObjectNode().put("autoFailover", true).put("force", true);
        if (allowsDataLoss) {
            settings.put("maxDataLoss", MAX_DATA_LOSS.toSeconds() + "s").put("acceptUnboundedLoss", true);
        }
        await(() -> send("PATCH", "/v1/clusters/orders", settings.toString()));
        await(() -> send("POST", "/v1/clusters/orders/acknowledge", "{}"));
    }

    /**
     * Runs a switchover if the old master is reachable; otherwise waits for the automatic failover.
     *
     * @return the new master
     */
    DataCentre reparent(DataCentre old, boolean isReachable) {
        if (isReachable) {
            enableAutoFailover();
            // a request whose response got lost may have succeeded, and must not cause a second switchover
            await(SWITCHOVER_TIMEOUT, () -> centres.stream().anyMatch(centre -> hasChanged(old) || switchOver(centre)));
        }
        await(() -> hasChanged(old));
        return master().orElseThrow();
    }

    private boolean hasChanged(DataCentre old) {
        return master().filter(master -> master != old).isPresent();
    }

    private boolean switchOver(DataCentre at) {
        JsonNode response = post(
                at, "/v1/clusters/orders/switchover", Map.of("ignore", List.of("privileged-client", "undeliverable")));
        String problem = response.path("detail").asText(lastProblem);
        if (!problem.equals(lastProblem)) {
            System.out.println("  " + at + " refused the switchover: " + problem);
            lastProblem = problem;
        }
        return response.has("revision");
    }

    /** Requests one switchover, and ignores no blocker. Returns the response. */
    JsonNode switchOverTo(DataCentre candidate) {
        return post(
                candidate,
                "/v1/clusters/orders/switchover",
                Map.of("candidate", candidate.database().address()));
    }

    void transferLeadership(DataCentre to) {
        await(() -> post(to, "/v1/leader", Map.of("to", to.toString()))
                .path("leader")
                .asText()
                .equals(to.toString()));
    }

    void disableCooldown() {
        await(() -> send("PATCH", "/v1/clusters/orders", "{\"cooldown\":\"0s\"}"));
    }

    void beginMaintenance(DataCentre server) {
        await(() -> send("PUT", maintenancePath(server), "{\"for\":\"10m\"}"));
    }

    void endMaintenance(DataCentre server) {
        await(() -> send("DELETE", maintenancePath(server), ""));
    }

    private static String maintenancePath(DataCentre server) {
        return "/v1/clusters/orders/maintenance/" + server.database().address();
    }

    /** The cluster as one node shows it; an empty object if the node does not respond. */
    JsonNode cluster(DataCentre at) {
        return send(request(at, "/v1/clusters/orders").GET().build());
    }

    /** The changes of master, newest first; an empty object if the node does not respond. */
    JsonNode history(DataCentre at) {
        return send(request(at, "/v1/history").GET().build());
    }

    /** Time of the last master change, in microseconds since the epoch. */
    long published() {
        return centres.stream()
                .map(centre -> history(centre).path(0).path("time").asText(""))
                .filter(time -> !time.isEmpty())
                .mapToLong(time -> ChronoUnit.MICROS.between(Instant.EPOCH, Instant.parse(time)))
                .max()
                .orElseThrow();
    }

    /** The master that most nodes name. */
    Optional<DataCentre> master() {
        List<String> named = centres.stream()
                .map(this::topology)
                .filter(topology ->
                        !topology.path("lastOperation").path("phase").asText().equals("demoting"))
                .map(topology -> topology.path("master").asText())
                .toList();
        // an isolated node still reports the old master
        return centres.stream()
                .filter(centre -> Collections.frequency(named, centre.database().address()) * 2 > centres.size())
                .findFirst();
    }

    /**
     * Waits until the reparent is done, and the leader has tried to rejoin this server. Returns false if this server
     * has errant transactions and must be rebuilt.
     */
    boolean awaitRejoin(DataCentre server, DataCentre master) {
        JsonNode[] last = {JSON.createObjectNode()};
        await(() -> centres.stream().anyMatch(centre -> {
            JsonNode topology = topology(centre);
            last[0] = topology.path("lastOperation");
            // a node that was cut off can still report the reparent before this one
            return topology.path("master").asText().equals(master.database().address())
                    && last[0].path("phase").asText().equals("done")
                    && !topology.at("/monitoring/rejoining")
                            .toString()
                            .contains(server.database().address());
        }));
        return !last[0].path("errantServers")
                .toString()
                .contains(server.database().address());
    }

    /** Waits for the condition errant-transactions, and returns its message. */
    String errantTransactionsMessage() {
        String[] message = {""};
        await(() -> centres.stream().anyMatch(centre -> {
            JsonNode topology = topology(centre);
            acknowledgeLoss(topology);
            message[0] = topology.path("message").asText();
            return topology.path("condition").asText().equals("errant-transactions") && message[0].contains(" lacks: ");
        }));
        return message[0];
    }

    private void await(Callable<Boolean> condition) {
        await(SOON, condition);
    }

    private void await(Duration timeout, Callable<Boolean> condition) {
        try {
            Awaitility.await().atMost(timeout).until(condition);
        } catch (ConditionTimeoutException e) {
            throw new IllegalStateException("not in time:\n" + describe(), e);
        }
    }

    private boolean send(String method, String path, String body) {
        return centres.stream().anyMatch(centre -> {
            HttpRequest request = request(centre, path)
                    .header("Content-Type", "application/json")
                    .method(method, BodyPublishers.ofString(body))
                    .build();
            JsonNode response = send(request);
            lastProblem = response.path("detail").asText(lastProblem);
            return response.path("outcome").asText().equals("committed");
        });
    }

    private JsonNode post(DataCentre at, String path, Map<String, ?> body) {
        return send(request(at, path)
                .timeout(SOON)
                .header("Content-Type", "application/json")
                .POST(BodyPublishers.ofString(JSON.valueToTree(body).toString()))
                .build());
    }

    /** The servers and the readiness as one node shows them; an empty object if the node does not respond. */
    JsonNode topology(DataCentre at) {
        return send(request(at, "/v1/clusters/orders/topology").GET().build());
    }

    private HttpRequest.Builder request(DataCentre centre, String path) {
        return HttpRequest.newBuilder(URI.create("https://" + DataCentre.host(centre.number()) + ":3000" + path))
                .timeout(Duration.ofSeconds(3))
                .header("Authorization", "Bearer " + token);
    }

    private JsonNode send(HttpRequest request) {
        try {
            HttpResponse<String> response = http.send(request, BodyHandlers.ofString());
            return JSON.readTree(response.body());
        } catch (IOException e) {
            return JSON.createObjectNode();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return JSON.createObjectNode();
        }
    }

    /** Runs the distribution's heliograph-publish in a data centre, with the files and endpoints from {@code init}. */
    CliResult runHook(DataCentre at, Database master) {
        List<String> command = new ArrayList<>(at.inside());
        command.addAll(
                List.of(Distribution.home().resolve("bin/heliograph-publish").toString(), "orders", master.address()));
        return Distribution.run(command, Map.of("HELIOGRAPH_CLI", cliDirectory().toString()));
    }

    @Override
    public void promoted(DataCentre at, DataCentre master) {
        if (!hasHook) {
            return;
        }
        CompletableFuture<Void> hook = CompletableFuture.runAsync(
                () -> {
                    CliResult result = runHook(at, master.database());
                    if (result.exitCode() != 0) {
                        System.out.print("  the hook in " + at + " exited with " + result.exitCode() + ":\n"
                                + result.stderr().indent(4));
                    }
                },
                task -> new Thread(task, "hook").start());
        hooks = CompletableFuture.allOf(hooks, hook);
        hook.copy()
                .completeOnTimeout(null, HOOK_WAIT.toMillis(), TimeUnit.MILLISECONDS)
                .join();
    }

    /** The operator of an asynchronous cluster acknowledges its losses, whose size {@link Safety} checks. */
    private void acknowledgeLoss(JsonNode topology) {
        if (allowsDataLoss && topology.path("condition").asText().equals("lost-writes")) {
            send("POST", "/v1/clusters/orders/acknowledge", "{}");
        }
    }

    @Override
    public boolean isSettled(DataCentre master) {
        acknowledgeLoss(topology(master));
        return hooks.isDone() && centres.stream().allMatch(centre -> isSettled(topology(centre), master.database()));
    }

    private boolean isSettled(JsonNode topology, Database master) {
        return isSettled(topology, master, DataCentre.databasesOf(centres).size() - 1);
    }

    private static boolean isSettled(JsonNode topology, Database master, int replicas) {
        long eligible = topology.findValuesAsText("known").stream()
                .filter("true"::equals)
                .count();
        return topology.path("master").asText().equals(master.address())
                && topology.path("condition").asText().equals("none")
                && !topology.path("withdrawn").asBoolean()
                && eligible == replicas;
    }

    /**
     * Whether every node reports no condition, a protected cluster with all distant replicas in the semi-sync set, and
     * readiness for a failover.
     */
    boolean isFullyRedundant(Database master) {
        int distant = centres.stream()
                .map(DataCentre::databases)
                .filter(servers -> !servers.contains(master))
                .mapToInt(List::size)
                .sum();
        return centres.stream()
                .map(this::topology)
                .allMatch(topology -> isSettled(topology, master)
                        && topology.at("/monitoring/protected").asBoolean()
                        && topology.at("/monitoring/semiSyncSet").size() == distant
                        && topology.at("/readiness/ready").asBoolean());
    }

    /** The running or last rebuild of a server; a missing node if it has none. */
    JsonNode lastRebuild(DataCentre centre) {
        return lastRebuild(centre, centre.database());
    }

    JsonNode lastRebuild(DataCentre at, Database server) {
        JsonNode topology = Awaitility.await("a response of " + at)
                .atMost(SOON)
                .until(() -> topology(at), json -> json.has("master"));
        for (JsonNode rebuild : topology.path("rebuilds")) {
            if (rebuild.path("server").asText().equals(server.address())) {
                return rebuild;
            }
        }
        return JSON.missingNode();
    }

    /** What an operator would read first. */
    String statusAndTimelines() {
        return Stream.of("status", "cluster show orders", "history orders --timeline")
                .map(command -> {
                    CliResult result = cli(command.split(" "));
                    return "$ heliograph " + command + "\n" + result.stdout() + result.stderr();
                })
                .collect(Collectors.joining("\n"));
    }

    @Override
    public void kill(DataCentre centre) {
        killed.add(centre.number());
        nodes.get(centre.number()).kill();
    }

    @Override
    public void restart(DataCentre centre) {
        nodes.get(centre.number()).start();
        killed.remove(centre.number());
    }

    /** Stops a node as its service manager would, and starts it from this start script. Does not wait for it. */
    void restartWith(DataCentre centre, Path script) {
        checkRunning();
        ProcessHost node = nodes.get(centre.number());
        node.terminate();
        node.replaceInCommand(Map.of(scripts.get(centre).toString(), script.toString()));
        scripts.put(centre, script);
        node.start();
    }

    /** @throws IllegalStateException if a node has stopped by itself */
    void checkRunning() {
        nodes.forEach((number, node) -> {
            if (!node.isAlive() && !killed.contains(number)) {
                throw new IllegalStateException(
                        DataCentre.id(number) + " has stopped with exit code " + node.awaitExit());
            }
        });
    }

    /** The report of a node about itself; an empty object if the node does not respond. */
    JsonNode node(DataCentre at) {
        return send(request(at, "/v1/node").GET().build());
    }

    /** The status of the group as one node shows it; an empty object if the node does not respond. */
    JsonNode status(DataCentre at) {
        return send(request(at, "/v1/status").GET().build());
    }

    /** Last lines of the logs of each node and database server, and what each node sees. */
    String describe() {
        StringBuilder text = new StringBuilder("last rejected: " + lastProblem + "\n");
        nodes.forEach((number, node) -> text.append("--- dc")
                .append(number)
                .append('\n')
                .append(node.lastLines())
                .append('\n'));
        for (DataCentre centre : centres) {
            text.append(topology(centre)).append('\n');
        }
        for (Database server : DataCentre.databasesOf(centres)) {
            text.append(server.process().lastLines()).append('\n');
            try {
                text.append(server.executed()).append('\n');
            } catch (SQLException e) {
                text.append(e.getMessage()).append('\n');
            }
        }
        return text.toString();
    }

    /** Writes the log of each node into a directory, which is created if necessary. */
    void saveLogs(Path logs) throws IOException {
        Files.createDirectories(logs);
        for (Map.Entry<Integer, ProcessHost> node : nodes.entrySet()) {
            Files.writeString(
                    logs.resolve(DataCentre.id(node.getKey()) + ".log"),
                    node.getValue().output());
        }
    }

    @Override
    public void close() {
        nodes.values().forEach(ProcessHost::close);
        directory.close();
    }

    /** The files with errant transactions on all nodes. */
    List<Path> savedFiles() throws IOException {
        List<Path> all = new ArrayList<>();
        for (DataCentre centre : centres) {
            Path saved = directory.path().resolve("deployment/" + centre + "/data/errant");
            try (Stream<Path> files = Files.list(Files.createDirectories(saved))) {
                files.forEach(all::add);
            }
        }
        return all;
    }
}
