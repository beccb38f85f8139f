package io.heliograph.it.bench;

import io.heliograph.it.bench.FakeServerHost.Order;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;

/**
 * Thousands of {@link FakeServer}s, three for each cluster, of which the first is the master. Each has a loopback
 * address of its own. They run in processes of their own, so that their CPU time is known, and none needs more open
 * files than a node.
 */
final class FakeDatabases implements AutoCloseable {

    private static final int CLUSTERS_PER_PROCESS = 500;

    /** The process of the clusters from {@code first} to before {@code end}. */
    private record Host(int first, int end, Process process, Writer orders, BufferedReader responses) {
        void send(String order, int from, int to) throws IOException {
            orders.write(Math.max(first, from) + " " + Math.min(end, to) + " " + order + "\n");
            orders.flush();
        }

        String response() throws IOException {
            String line = responses.readLine();
            if (line == null) {
                throw new IOException("the fake servers from cluster " + first + " have ended");
            }
            return line;
        }
    }

    private final List<Host> hosts = new ArrayList<>();

    FakeDatabases(int clusters) throws IOException {
        for (int first = 0; first < clusters; first += CLUSTERS_PER_PROCESS) {
            int end = Math.min(clusters, first + CLUSTERS_PER_PROCESS);
            Process process = new ProcessBuilder(
                            // real servers have cores of their own; without root, nice only warns
                            "nice",
                            "-n",
                            "-10",
                            Path.of(System.getProperty("java.home"), "bin", "java")
                                    .toString(),
                            "-Xmx256m",
                            "-XX:+UseSerialGC",
                            "-XX:TieredStopAtLevel=1",
                            "-Dio.netty.leakDetection.level=disabled",
                            "-cp",
                            System.getProperty("java.class.path"),
                            FakeServerHost.class.getName(),
                            Integer.toString(first),
                            Integer.toString(end))
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start();
            hosts.add(new Host(first, end, process, process.outputWriter(), process.inputReader()));
        }
        for (Host host : hosts) {
            while (!host.response().equals("ready")) {
                // a library has logged a line
            }
        }
    }

    static String host(int cluster, int number) {
        return "127." + (10 + number) + "." + cluster / 250 + "." + (1 + cluster % 250);
    }

    static String address(int cluster, int number) {
        return host(cluster, number) + ":" + FakeServer.PORT;
    }

    /** Each cluster has one server in each data centre, and each data centre has a third of the masters. */
    static String dataCentre(int cluster, int number) {
        return "dc" + (1 + (cluster + number - 1) % 3);
    }

    /** Silences all servers of a {@link #dataCentre}. */
    void darken(String dataCentre) {
        send(Order.DARKEN + " " + dataCentre, 0, Integer.MAX_VALUE);
    }

    /** Applies an order to the clusters from {@code from} to before {@code to}, and returns the responses. */
    List<String> order(Order order, int from, int to) {
        return send(order.name(), from, to);
    }

    private List<String> send(String order, int from, int to) {
        List<Host> affected = hosts.stream()
                .filter(host -> host.first < to && from < host.end)
                .toList();
        try {
            for (Host host : affected) {
                host.send(order, from, to);
            }
            List<String> responses = new ArrayList<>();
            for (Host host : affected) {
                responses.add(host.response());
            }
            return responses;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * The {@link System#nanoTime} at which each cluster's new master began to accept writes; 0 without a new master.
     * Linux has one such clock for all processes.
     */
    long[] acceptingNanos() {
        return numbers(Order.REPORT).toArray();
    }

    /** The response of each cluster to an order that returns a number. */
    LongStream numbers(Order order) {
        return order(order, 0, Integer.MAX_VALUE).stream()
                .flatMap(line -> Arrays.stream(line.split(" ", -1)))
                .mapToLong(Long::parseLong);
    }

    Duration cpuTime() {
        return hosts.stream()
                .map(host -> host.process.info().totalCpuDuration().orElseThrow())
                .reduce(Duration.ZERO, Duration::plus);
    }

    @Override
    public void close() {
        hosts.forEach(host -> host.process.destroy());
        hosts.forEach(host -> host.process.onExit().join());
    }
}
