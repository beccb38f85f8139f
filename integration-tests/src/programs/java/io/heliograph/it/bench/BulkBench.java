package io.heliograph.it.bench;

import io.heliograph.it.bench.RawConsul.Writes;
import io.heliograph.it.bench.SecureGroup.Node;
import io.heliograph.it.servers.ConsulServer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/** Changes all clusters of a {@link SecureGroup}, in turns with the minimal client. */
final class BulkBench {
    private static final int ROUNDS = 5;
    private static final int CLIENTS = 8;

    /** Seconds that the nodes need, and that the minimal client needs with and without the services. */
    private record Round(double heliograph, double keysAndServices, double keys) {}

    private final SecureGroup group;
    private final int count;
    private final Node first;
    private int port = 10_000;
    private int refused;

    private BulkBench(SecureGroup group, int count) {
        this.group = group;
        this.count = count;
        first = group.nodes().get(0);
    }

    static void measure(Report report, int count) throws Exception {
        try (SecureGroup group = new SecureGroup()) {
            BulkBench bench = new BulkBench(group, count);
            bench.register();
            compare(report, count + " clusters republished", bench::republish);
            compare(report, count + " separate publishes at once, on open connections", () -> bench.burst(true));
            Round connecting = bench.burst(false);
            report.add(
                    "… once on new connections, with a TLS handshake for each publish",
                    connecting.heliograph(),
                    connecting.keysAndServices());
            report.add("… calls refused in all rounds", Integer.toString(bench.refused));
        }
    }

    private static void compare(Report report, String title, Callable<Round> measure) throws Exception {
        List<Round> rounds = new ArrayList<>();
        for (int i = 0; i < ROUNDS; i++) {
            rounds.add(measure.call());
            Bench.progress(title + ": " + rounds.get(i));
        }
        double ours = median(rounds, Round::heliograph);
        report.add(title + ", in three Consuls, median of " + ROUNDS, ours, median(rounds, Round::keysAndServices));
        report.add("… compared with a client that writes no services", ours, median(rounds, Round::keys));
        report.add(
                "… the first round", rounds.get(0).heliograph(), rounds.get(0).keysAndServices());
    }

    private static double median(List<Round> rounds, ToDoubleFunction<Round> part) {
        return Bench.median(rounds.stream().mapToDouble(part).toArray());
    }

    private void register() throws Exception {
        Bench.progress("registering " + count + " clusters");
        String master = nextMaster();
        Bench.inParallel(IntStream.range(0, CLIENTS)
                .<Callable<Void>>mapToObj(client -> () -> {
                    for (int i = client; i < count; i += CLIENTS) {
                        register(Bench.alias(i), master);
                    }
                    return null;
                })
                .toList());
        secondsUntilPublished(System.nanoTime(), master);
        // creates the minimal client's keys and services, so that it also only changes them
        RawConsul.publishInAll(group.consuls(), count, Writes.KEYS_AND_SERVICE);
    }

    private void register(String alias, String master) throws Exception {
        long started = System.nanoTime();
        int status;
        do {
            Bench.checkTimeout(started, alias + " is not registered");
            status = group.send(first, "PUT", "/v1/clusters/" + alias, Map.of("master", master))
                    .status();
        } while (status >= 500);
    }

    /** One request republishes all clusters. The minimal client sends the largest possible transactions. */
    private Round republish() throws Exception {
        double keys = RawConsul.publishInAll(group.consuls(), count, Writes.KEYS);
        double keysAndServices = RawConsul.publishInAll(group.consuls(), count, Writes.KEYS_AND_SERVICE);
        long former = Bench.lastRevision(first.consul());
        long started = System.nanoTime();
        group.send(first, "POST", "/v1/submit", Map.of()).orThrow();
        double ours = LastWrite.secondsUntil(group.consuls(), started, 5 * count, entry -> entry.flags() > former);
        Bench.verifyServices(group.consuls(), count, former);
        return new Round(ours, keysAndServices, keys);
    }

    /** Each cluster has its own request. The minimal client sends each Consul one transaction for each cluster. */
    private Round burst(boolean isConnected) throws Exception {
        double keys = rawBurst(Writes.KEYS, isConnected);
        double keysAndServices = rawBurst(Writes.KEYS_AND_SERVICE, isConnected);
        long former = Bench.lastRevision(first.consul());
        String master = nextMaster();
        Burst burst = new Burst(
                Burst.publishes(group.nodes().stream().map(Node::endpoint).toList(), count, master),
                group.tls().getSocketFactory(),
                group.token("write"));
        if (isConnected) {
            burst.connect();
        }
        long started = System.nanoTime();
        Bench.progress("accepted after " + Report.format(burst.send()));
        double ours = secondsUntilPublished(started, master);
        refused += burst.refused();
        Bench.verifyServices(group.consuls(), count, former);
        return new Round(ours, keysAndServices, keys);
    }

    private double rawBurst(Writes writes, boolean isConnected) {
        Burst burst = RawConsul.separateTransactions(group.consuls(), count, writes);
        if (isConnected) {
            burst.connect();
        }
        return burst.send();
    }

    private double secondsUntilPublished(long started, String master) throws Exception {
        List<ConsulServer> consuls = group.consuls();
        return LastWrite.secondsUntil(
                consuls, started, count, entry -> entry.value().equals(master));
    }

    private String nextMaster() {
        return "127.0.0.1:" + ++port;
    }
}
