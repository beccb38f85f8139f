package io.heliograph.it.bench;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.bench.SecureGroup.Node;
import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.Distribution;
import io.heliograph.it.servers.Jdbc;
import io.heliograph.it.servers.MariaDbReplicas;
import io.heliograph.it.servers.MariaDbServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;

/**
 * Plays a failover tool for a monitored cluster of three MariaDB servers. Times the distribution's {@code
 * heliograph-publish} from its start until the Consuls have the new master.
 */
final class HookBench {
    private static final String ALIAS = Bench.alias(0);
    private static final int SERVERS = 3;
    private static final int FROZEN_SAMPLES = 3;

    /**
     * Each promotion follows a pause of once to twice this length, so that it has no fixed place between two probes.
     */
    private static final Duration PAUSE = Duration.ofMillis(400);

    /** Seconds from the start of the program that reports a promotion. */
    private record Times(double inConsuls, double exited) {}

    private final SecureGroup group;
    private final MariaDbReplicas servers;
    private final Node firstEndpoint;
    private final Path authorization;
    private int master = 1;

    private HookBench(SecureGroup group, MariaDbReplicas servers) throws IOException {
        this.group = group;
        this.servers = servers;
        firstEndpoint = group.nodes().get(0);
        authorization = Files.writeString(
                group.cliDirectory().resolve("authorization"), "Authorization: Bearer " + group.token("write"));
    }

    static void measure(Report report) throws Exception {
        try (MariaDbReplicas servers = MariaDbReplicas.start(SERVERS);
                SecureGroup group = new SecureGroup()) {
            HookBench bench = new HookBench(group, servers);
            bench.addCluster();
            bench.compareWithCurl(report);
            bench.measureFrozen(report, "a follower", group.nodes().get(1));
            bench.measureFrozen(report, "the leader", bench.firstEndpoint);
        }
    }

    private void addCluster() throws SQLException {
        group.command("cluster", "add", ALIAS, address(1), "--server", address(2), "--server", address(3));
        MariaDbServer first = servers.server(master);
        try (Connection connection =
                        Jdbc.connect(first.jdbcUrl() + "?allowMultiQueries=true", first.user(), first.password());
                Statement statement = connection.createStatement()) {
            statement.execute(group.command("generate", "sql", ALIAS));
            statement.execute("create table orders (id serial)");
        }
    }

    /** The hook and curl take turns. Both call a follower, as two of three failover tools would. */
    private void compareWithCurl(Report report) throws Exception {
        Bench.progress("reporting promotions with the hook and with curl");
        group.transferLeadership(group.nodes().get(1));
        List<Times> hook = new ArrayList<>();
        List<Times> curl = new ArrayList<>();
        for (int i = 0; i < Bench.SAMPLES; i++) {
            hook.add(switchOver(HookBench::hook, List.of()));
            curl.add(switchOver(this::curl, List.of()));
        }
        report.add(
                "hook, monitored cluster, in three Consuls, compared with `curl`, median of " + Bench.SAMPLES,
                median(hook, Times::inConsuls),
                median(curl, Times::inConsuls));
        report.add("… until the program has exited", median(hook, Times::exited), median(curl, Times::exited));
        report.add(
                "… the first promotion after the start of the nodes",
                Report.format(hook.get(0).inConsuls()));
    }

    private void measureFrozen(Report report, String role, Node leader) throws Exception {
        Bench.progress("freezing the first endpoint, " + role);
        List<Times> hook = new ArrayList<>();
        for (int i = 0; i < FROZEN_SAMPLES; i++) {
            group.transferLeadership(leader);
            hook.add(switchOver(HookBench::hook, List.of(firstEndpoint)));
        }
        report.add(
                "hook, first endpoint frozen (" + role + "), in the other Consuls, median of " + FROZEN_SAMPLES,
                Report.format(median(hook, Times::inConsuls)));
        report.add("… until the program has exited", Report.format(median(hook, Times::exited)));
    }

    private static List<String> hook(String address) {
        return List.of(Distribution.home().resolve("bin/heliograph-publish").toString(), ALIAS, address);
    }

    private List<String> curl(String address) {
        return List.of(
                "curl",
                "--disable",
                "--noproxy",
                "*",
                "--fail",
                "--cacert",
                group.cliDirectory().resolve("ca.pem").toString(),
                "--header",
                "@" + authorization,
                "--header",
                "Content-Type: application/json",
                "--request",
                "PUT",
                "--data",
                "{\"master\":\"" + address + "\"}",
                firstEndpoint.endpoint() + "/v1/clusters/" + ALIAS + "/master");
    }

    /**
     * Promotes the next server, and reports it.
     *
     * @param reporter the command line that reports an address
     * @param frozen nodes that freeze just before the report; their Consuls do not count
     */
    private Times switchOver(Function<String, List<String>> reporter, List<Node> frozen) throws Exception {
        SecureGroup.await("a healthy cluster", this::isHealthy);
        List<HeadWatch> watches = group.nodes().stream()
                .filter(node -> !frozen.contains(node))
                .map(node -> new HeadWatch(node.consul(), "mysql/master/" + ALIAS))
                .toList();
        try {
            Bench.seenByAll(watches, address(master));
            Thread.sleep(PAUSE.toMillis() + ThreadLocalRandom.current().nextLong(PAUSE.toMillis()));
            int old = master;
            master = after(old);
            servers.run(old, "insert into orders values ()", "set global read_only = 1");
            String position = servers.query(old, "select @@gtid_binlog_pos");
            servers.run(master, "do master_gtid_wait('" + position + "', 60)", "stop slave", "reset slave all");
            servers.repoint(after(master), master);
            frozen.forEach(node -> node.process().pause());
            // last, so that the nodes have no time to detect the promotion by themselves
            servers.run(master, "set global read_only = 0");

            long started = System.nanoTime();
            CliResult result = Distribution.run(
                    reporter.apply(address(master)),
                    Map.of("HELIOGRAPH_CLI", group.cliDirectory().toString()));
            double exited = Bench.seconds(started);
            if (result.exitCode() != 0) {
                throw new IllegalStateException("the report of " + address(master) + " failed: " + result);
            }
            Times times = new Times((Bench.seenByAll(watches, address(master)) - started) / 1e9, exited);

            servers.run(old, "set global gtid_slave_pos = '" + position + "'");
            servers.repoint(old, master);
            return times;
        } finally {
            frozen.forEach(node -> node.process().resume());
            watches.forEach(HeadWatch::close);
        }
    }

    /** Whether every node has probed the master and both replicas, and reports no condition. */
    private boolean isHealthy() throws IOException, InterruptedException {
        for (Node node : group.nodes()) {
            JsonNode topology = group.get(node, "/v1/clusters/" + ALIAS + "/topology");
            long replicas = topology.findValuesAsText("known").stream()
                    .filter("true"::equals)
                    .count();
            if (!topology.path("master").asText().equals(address(master))
                    || !topology.path("condition").asText().equals("none")
                    || replicas != SERVERS - 1) {
                throw new IllegalStateException(node.id() + " reports " + topology);
            }
        }
        return true;
    }

    private static int after(int server) {
        return server % SERVERS + 1;
    }

    private String address(int server) {
        return servers.server(server).address();
    }

    private static double median(List<Times> samples, ToDoubleFunction<Times> part) {
        return Bench.median(samples.stream().mapToDouble(part).toArray());
    }
}
