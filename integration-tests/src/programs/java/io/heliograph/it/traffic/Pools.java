package io.heliograph.it.traffic;

import io.heliograph.it.servers.Documentation;
import io.heliograph.it.servers.ProcessHost;
import io.heliograph.it.servers.TestDirectory;
import io.heliograph.it.traffic.Operator.Scenario;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/**
 * Runs {@link PooledClient}s through a switchover, a crash and a hang of the master, and checks where their connections
 * end up.
 */
final class Pools implements AutoCloseable {
    private static final List<Scenario> SCENARIOS =
            List.of(Scenario.SWITCHOVER, Scenario.MASTER_KILLED, Scenario.MASTER_HANGS);

    /**
     * Longer than a drain, during which a former master gets no reads; far below the lifetime of a connection, which
     * would hide a defect.
     */
    private static final Duration RECOVERY = Duration.ofSeconds(90);

    /** A pool has recovered when it has had no error for this long. */
    private static final long QUIET_MICROS = 3_000_000;

    private static final int READ_ONLY_ERROR = 1290;

    private enum Pool {
        PROXY("writer, HAProxy"),
        DNS("writer, DNS name"),
        CACHED_DNS("writer, DNS name, default cache"),
        SERVICE("writer, Kubernetes Service"),
        READS("reader, HAProxy");

        private final String title;

        Pool(String title) {
            this.title = title;
        }

        List<String> arguments(String address) {
            return List.of(
                    Integer.toString(ordinal()), this == READS ? PooledClient.READER : DataCentre.APPLICATION, address);
        }
    }

    /**
     * A line of a client.
     *
     * @param detail the id of the server, or the code of the error
     */
    private record Result(boolean isOk, Pool pool, long micros, int detail, int row) {
        static Result parse(String line) {
            String[] words = line.split(" ", -1);
            boolean isOk = words[0].equals("ok");
            return new Result(
                    isOk,
                    Pool.values()[Integer.parseInt(words[1])],
                    Long.parseLong(words[2]),
                    Integer.parseInt(words[3]),
                    isOk ? Integer.parseInt(words[4]) : 0);
        }
    }

    private final Operator operator;
    private final HeliographPractice heliograph;
    private final List<ProcessHost> clients = new ArrayList<>();

    /** Starts the clients in a data centre. */
    Pools(DataCentre centre, String serviceAddress, Operator operator, HeliographPractice heliograph)
            throws IOException {
        this.operator = operator;
        this.heliograph = heliograph;
        start(
                centre,
                Documentation.block(PooledClient.GUIDE, "dns.security"),
                List.of(
                        Pool.PROXY.arguments(Recipes.PROXY_FOR_WRITES),
                        Pool.DNS.arguments(Recipes.DNS_NAME),
                        Pool.SERVICE.arguments(serviceAddress),
                        Pool.READS.arguments(Recipes.PROXY_FOR_READS)));
        start(centre, "", List.of(Pool.CACHED_DNS.arguments(Recipes.DNS_NAME)));
    }

    private void start(DataCentre centre, String securityProperties, List<List<String>> pools) throws IOException {
        TestDirectory directory = TestDirectory.create("pools");
        Path resolver = Files.writeString(directory.path().resolve("resolv.conf"), "nameserver 127.0.0.1\n");
        Path security = Files.writeString(directory.path().resolve("java.security"), securityProperties);
        List<String> command = new ArrayList<>(centre.inside());
        command.addAll(List.of(
                "unshare",
                "--mount", // so that only this process gets the other resolver
                "sh",
                "-c",
                "mount --bind \"$1\" /etc/resolv.conf && cd \"$2\" && shift 2 && exec \"$@\"",
                "sh",
                resolver.toString(),
                Documentation.file("docs").toString(),
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx128m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Djava.security.properties=" + security,
                "-cp",
                System.getProperty("java.class.path"),
                PooledClient.class.getName()));
        pools.forEach(command::addAll);
        ProcessHost client = new ProcessHost(directory, command);
        clients.add(client);
        client.start();
    }

    /** Returns whether every pool has recovered after every scenario, and no acknowledged row is lost. */
    boolean run(List<DataCentre> centres) throws SQLException {
        if (!awaitRecovery("the start")) {
            return false;
        }
        for (Scenario scenario : SCENARIOS) {
            TrafficRun.awaitReplicas(centres, operator.master());
            long started = Application.now();
            operator.run(scenario);
            if (!awaitRecovery(scenario.title())) {
                return false;
            }
            System.out.println(scenario.title() + ":");
            Arrays.stream(Pool.values()).forEach(pool -> report(pool, started));
        }
        clients.forEach(ProcessHost::kill);
        return hasEveryRow();
    }

    private List<Result> results(Pool pool, long sinceMicros) {
        return clients.stream()
                .map(ProcessHost::output)
                .flatMap(output ->
                        output.substring(0, output.lastIndexOf('\n') + 1).lines())
                .filter(line -> line.startsWith("ok " + pool.ordinal()) || line.startsWith("failed " + pool.ordinal()))
                .map(Result::parse)
                .filter(result -> result.micros() >= sinceMicros)
                .toList();
    }

    private boolean hasRecovered(Pool pool) {
        List<Result> latest = results(pool, Application.now() - QUIET_MICROS);
        int master = operator.master().number();
        return !latest.isEmpty()
                && latest.stream()
                        .allMatch(result -> result.isOk() && (result.detail() == master) == (pool != Pool.READS));
    }

    private boolean awaitRecovery(String after) {
        try {
            Awaitility.await()
                    .atMost(RECOVERY)
                    .pollInterval(Duration.ofSeconds(1))
                    .until(() -> Arrays.stream(Pool.values()).allMatch(this::hasRecovered)
                            && heliograph.isSettled(operator.master()));
            return true;
        } catch (ConditionTimeoutException e) {
            System.out.println("not recovered after " + after + ": master " + operator.master() + ", pools "
                    + Arrays.stream(Pool.values())
                            .filter(pool -> !hasRecovered(pool))
                            .toList());
            clients.forEach(client -> System.out.println(client.lastLines()));
            System.out.println(heliograph.statusAndTimelines());
            return false;
        }
    }

    private void report(Pool pool, long sinceMicros) {
        List<Result> results = results(pool, sinceMicros);
        List<Application.Acknowledged> successes = results.stream()
                .filter(Result::isOk)
                .map(result -> new Application.Acknowledged(result.row(), result.micros()))
                .toList();
        System.out.printf(
                Locale.ROOT,
                "  %-32s outage %5.1f s, error 1290 %d times%n",
                pool.title,
                Evidence.longestPause(successes, sinceMicros, Application.now()) / 1e6,
                results.stream()
                        .filter(result -> !result.isOk() && result.detail() == READ_ONLY_ERROR)
                        .count());
    }

    private boolean hasEveryRow() throws SQLException {
        Set<List<Integer>> kept = operator.master().rows().stream()
                .map(row -> List.of(row.centre(), row.number()))
                .collect(Collectors.toSet());
        List<List<Integer>> acknowledged = Arrays.stream(Pool.values())
                .filter(pool -> pool != Pool.READS)
                .flatMap(pool -> results(pool, 0).stream())
                .filter(Result::isOk)
                .map(result -> List.of(result.pool().ordinal(), result.row()))
                .toList();
        long lost = acknowledged.stream().filter(row -> !kept.contains(row)).count();
        System.out.println("acknowledged=" + acknowledged.size() + " lost=" + lost + " scenarios=" + SCENARIOS.size());
        return lost == 0;
    }

    @Override
    public void close() {
        clients.forEach(ProcessHost::close);
    }
}
