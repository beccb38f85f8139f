package io.heliograph.it.bench;

import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.Distribution;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.servers.Browser;
import io.heliograph.it.servers.TestDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;

/** Times what operators do through the command line, the API and the page, in fleets of several sizes. */
final class InterfacesBench {

    private static final int SAMPLES = 3;
    private static final int CLIENTS = 8;
    private static final int MAX_MONITORED = 1_000;
    private static final List<String> WORDS =
            List.of("eu-west", "Billing", "shard_7", "tenant.prod", "db", "customer-analytics-reporting", "x");

    private final Report report;
    private final Browser browser;

    /** By title, the median in each fleet. */
    private final Map<String, List<String>> rows = new LinkedHashMap<>();

    private InterfacesBench(Report report, Browser browser) {
        this.report = report;
        this.browser = browser;
    }

    /** @param sizes ascending */
    static void measure(Report report, int... sizes) throws IOException {
        try (Browser browser = new Browser()) {
            InterfacesBench published = new InterfacesBench(report, browser);
            try (Bench bench = new Bench(report, Map.of())) {
                int registered = 0;
                for (int size : sizes) {
                    register(bench, registered, size);
                    registered = size;
                    published.measurePublished(bench.leader(), size);
                }
            } finally {
                published.addToReport("published clusters", sizes);
            }
            InterfacesBench monitored = new InterfacesBench(report, browser);
            int[] smaller =
                    IntStream.of(sizes).filter(size -> size <= MAX_MONITORED).toArray();
            try {
                for (int size : smaller) {
                    try (MonitoringBench fleet = new MonitoringBench(report, size)) {
                        fleet.apply(
                                false, (cluster, number) -> FakeDatabases.address(cluster, number) + "@dc" + number);
                        DiscoveryBench.awaitRest(fleet.bench.leader());
                        monitored.measureMonitored(fleet.bench.leader());
                    }
                }
            } finally {
                monitored.addToReport("monitored clusters", smaller);
            }
        }
    }

    private void addToReport(String what, int[] sizes) {
        report.add(
                "**" + what + "**",
                String.join(
                        ", ", IntStream.of(sizes).mapToObj(Integer::toString).toList()));
        rows.forEach((title, medians) -> report.add(title, String.join(", ", medians)));
    }

    /** Of uneven lengths, in no order, and often the start of another one. */
    private static String alias(int cluster) {
        Random random = new Random(cluster * 7_919L);
        List<String> words = random.ints(1 + random.nextInt(3), 0, WORDS.size())
                .mapToObj(WORDS::get)
                .toList();
        return String.join("-", words) + cluster;
    }

    /** Each cluster gets a change of master too, so that the history is full. */
    private static void register(Bench bench, int from, int to) {
        Bench.progress("registering " + to + " clusters");
        HeliographNode leader = bench.leader();
        Bench.inParallel(IntStream.range(0, CLIENTS)
                .<Callable<Void>>mapToObj(client -> () -> {
                    for (int i = from + client; i < to; i += CLIENTS) {
                        String path = "/v1/clusters/" + alias(i);
                        leader.put(path, Map.of("master", FakeDatabases.address(i, 1)))
                                .orThrow();
                        leader.put(
                                        path + "/master",
                                        Map.of("master", FakeDatabases.address(i, 2), "reason", "ticket " + i))
                                .orThrow();
                    }
                    return null;
                })
                .toList());
        Bench.awaitDelivered(bench.group.nodes());
    }

    private void measurePublished(HeliographNode node, int size) throws IOException {
        String alias = alias(size / 2);
        measureReads(node, alias);
        time(
                "PUT …/master?wait=all",
                i -> node.put("/v1/clusters/" + alias + "/master?wait=all", Map.of("master", "127.0.0.2:" + (1 + i)))
                        .orThrow());
        command(node, "publish --wait", i -> "publish " + alias + " 127.0.0.3:" + (1 + i) + " --wait all");
        command(node, "kv put", i -> "kv put motd " + size + i);
        command(node, "cluster add", i -> "cluster add new" + size + i + " 127.0.0.4:1");
        command(node, "cluster rename", i -> "cluster rename new" + size + i + " renamed" + size + i);
        command(node, "cluster remove", i -> "cluster remove renamed" + size + i + " --delete-keys");
        command(node, "submit --wait", _ -> "submit --wait all --timeout 60s");
    }

    private void measureMonitored(HeliographNode node) throws IOException {
        String alias = Bench.alias(7);
        measureReads(node, alias);
        get(node, "/v1/clusters/ALIAS/topology", alias);
        for (String words :
                List.of("pause --for 1h", "resume", "maintenance @dc3 --for 1h", "maintenance @dc3 --end")) {
            command(node, words, _ -> words);
        }
        command(node, "switchover --dry-run", _ -> "switchover " + alias + " --dry-run");
        command(node, "switchover", i -> "switchover " + Bench.alias(i));
    }

    private void measureReads(HeliographNode node, String alias) throws IOException {
        for (String path : List.of(
                "/v1/status",
                "/v1/overview",
                "/v1/overview?search=ALIAS",
                "/v1/overview?limit=0",
                "/v1/clusters",
                "/v1/clusters/ALIAS",
                "/v1/history",
                "/v1/history?cluster=ALIAS",
                "/v1/declarations",
                "/v1/kv",
                "/v1/kv/mysql/master/ALIAS",
                "/v1/nodes",
                "/api/clusters-info",
                "/api/masters",
                "/api/problems")) {
            get(node, path, alias);
        }
        for (String words : List.of(
                "leader",
                "status",
                "status --check ALIAS",
                "cluster list",
                "cluster show ALIAS",
                "cluster export",
                "history",
                "history ALIAS",
                "kv list",
                "kv get mysql/master/ALIAS")) {
            command(node, words, _ -> words.replace("ALIAS", alias));
        }
        try (TestDirectory directory = TestDirectory.create("interfaces")) {
            Path file = Files.writeString(directory.path().resolve("clusters.yaml"), run(node, "cluster export"));
            command(node, "apply, unchanged", _ -> "apply --file " + file);
            command(
                    node,
                    "snapshot save",
                    i -> "snapshot save " + directory.path().resolve("snapshot" + i));
            command(node, "debug", i -> "debug " + directory.path().resolve("debug" + i + ".zip"));
        }
        page(node, "overview", "", "[data-cluster]");
        page(node, "search", "#/?search=" + alias, "[data-cluster]");
        page(node, "cluster", "#/clusters/" + alias, "[data-centre]");
        page(node, "history", "#/history", "#live");
        page(node, "nodes", "#/nodes", "[data-node]");
    }

    private void get(HeliographNode node, String path, String alias) {
        time("GET " + path, _ -> node.get(path.replace("ALIAS", alias)).orThrow());
    }

    private void command(HeliographNode node, String title, IntFunction<String> words) {
        time("heliograph " + title, i -> run(node, words.apply(i)));
    }

    private static String run(HeliographNode node, String words) {
        List<String> command = new ArrayList<>(List.of(words.split(" ")));
        command.add("--endpoint=" + node.httpUri());
        CliResult result = Distribution.cli(command, Bench.TIMEOUT);
        if (result.exitCode() != 0) {
            throw new IllegalStateException(words + " failed: " + result.stderr());
        }
        return result.stdout();
    }

    /** From the navigation until the view has an element that only its data can give. */
    private void page(HeliographNode node, String title, String fragment, String selector) {
        time("page: " + title, i -> {
            browser.open(node.httpUri() + "/?" + title + i + fragment); // a new query loads the page again
            Awaitility.await(title)
                    .atMost(Bench.TIMEOUT)
                    .pollInterval(Duration.ofMillis(10))
                    .until(() -> browser.run("return !!document.querySelector(arguments[0])", selector)
                            .asBoolean());
        });
        browser.open("about:blank");
    }

    private void time(String title, IntConsumer action) {
        double[] seconds = new double[SAMPLES];
        Arrays.fill(seconds, Double.NaN);
        report.attempt(title, () -> {
            for (int i = 0; i < SAMPLES; i++) {
                long started = System.nanoTime();
                action.accept(i);
                seconds[i] = Bench.seconds(started);
            }
        });
        rows.computeIfAbsent(title, _ -> new ArrayList<>()).add(Report.format(Bench.median(seconds)));
    }
}
