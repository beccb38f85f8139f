package io.heliograph.it.e2e.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpServer;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.e2e.DataCentres;
import io.heliograph.it.e2e.Page;
import io.heliograph.it.servers.Prometheus;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The Consul of dc3 misses a change of master. Every view must report that as critical, and later as resolved. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class StaleDataCentreIT {

    /** An alert resolves at the earliest 30 seconds after an election. */
    private static final Duration TIMEOUT = Patience.seconds(60);

    private static final String TITLE = "names an old master";
    private static final String ALERT = "HeliographCritical dc3 old-master";
    private static final int CONCURRENT_REQUESTS = 25;
    private static final ObjectMapper JSON = new ObjectMapper();

    private enum Fault {
        NODE_CUT_OFF,
        NODE_STOPPED,
        STORE_DOWN,
        NODE_RESTARTS_WHILE_STORE_IS_DOWN,
        STORE_MISSING_FROM_FILE
    }

    /** The subject, severity and condition of each notification that is not a change of master. */
    private static final List<String> notifications = new CopyOnWriteArrayList<>();

    private static HttpServer webhook;
    private static DataCentres centres;
    private static Prometheus prometheus;
    private static Page page;
    private static String fileOfDc3;
    private static int port = 3306;

    @BeforeAll
    static void start() throws IOException {
        page = new Page();
        webhook = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        webhook.createContext("/", request -> {
            JsonNode event = JSON.readTree(request.getRequestBody());
            if (event.has("condition")) {
                notifications.add(fields(event, "node", "cluster", "severity", "condition"));
            }
            request.sendResponseHeaders(204, -1);
            request.close();
        });
        webhook.start();
        centres = DataCentres.start(builder -> builder.withRoundTrip(DataCentres.ROUND_TRIP)
                .electionTimeout(Duration.ofSeconds(2))
                .environment(Map.of(
                        "HELIOGRAPH_NOTIFICATIONS_URL",
                        "http://127.0.0.1:" + webhook.getAddress().getPort(),
                        "HELIOGRAPH_NOTIFICATIONS_PROXY",
                        "none")));
        fileOfDc3 = Files.readString(dc3().configFile());
        prometheus = new Prometheus(centres.group.nodes().stream()
                .map(node -> node.httpUri().getAuthority())
                .toList());
    }

    @AfterAll
    static void stop() throws Exception {
        for (AutoCloseable each : new AutoCloseable[] {page, prometheus, centres}) {
            if (each != null) {
                each.close();
            }
        }
        if (webhook != null) {
            webhook.stop(0);
        }
    }

    @Order(1)
    @Test
    void when_the_quorum_is_lost_and_regained_then_the_alert_and_the_notification_stay() throws IOException {
        String old = publishEverywhere(1);
        begin(Fault.NODE_STOPPED);
        publish(1);
        expectCritical("c0", old, 1);

        centres.node("dc2").kill9();
        await().atMost(TIMEOUT).until(() -> alertsWithOldMaster().contains("HeliographNoLeader"));
        centres.node("dc2").start();
        await().atMost(TIMEOUT).until(() -> alertsWithOldMaster().equals(List.of(ALERT)));
        assertThat(notifications).doesNotContain("dc3 ok none");

        end(Fault.NODE_STOPPED);
        expectResolved("c0");
    }

    @Order(2) // the clusters of the last run stay
    @ParameterizedTest
    @CsvSource({
        "NODE_CUT_OFF, 1",
        "NODE_STOPPED, 1",
        "STORE_DOWN, 1",
        "NODE_RESTARTS_WHILE_STORE_IS_DOWN, 1",
        "STORE_MISSING_FROM_FILE, 1",
        "NODE_CUT_OFF, 1000"
    })
    void when_a_data_centre_is_stale_then_every_view_is_critical_until_it_has_caught_up(Fault fault, int clusters)
            throws IOException {
        String alias = "c" + (clusters - 1);
        String old = publishEverywhere(clusters);

        begin(fault);
        String current;
        try {
            current = publish(clusters);
            if (fault == Fault.NODE_RESTARTS_WHILE_STORE_IS_DOWN) {
                dc3().kill9();
                dc3().start();
            }
            expectCritical(alias, old, clusters);
            if (centres.consul("dc3").isAlive()) {
                assertThat(centres.consul("dc3").get("mysql/master/" + alias)).hasValue(old);
            }
        } finally {
            end(fault);
        }

        expectResolved(alias);
        assertThat(centres.consul("dc3").get("mysql/master/" + alias)).hasValue(current);
        assertThat(notifications)
                .filteredOn(each -> each.contains("critical"))
                .containsExactly("dc3 critical old-master");
    }

    private static void begin(Fault fault) throws IOException {
        notifications.clear();
        switch (fault) {
            case NODE_CUT_OFF -> centres.group.cut("dc3");
            case NODE_STOPPED -> dc3().kill9();
            case STORE_DOWN, NODE_RESTARTS_WHILE_STORE_IS_DOWN ->
                centres.consul("dc3").stop();
            case STORE_MISSING_FROM_FILE -> {
                dc3().terminate();
                Files.writeString(
                        dc3().configFile(),
                        ((ObjectNode) JSON.readTree(fileOfDc3))
                                .without("stores")
                                .toString());
                dc3().start();
                soon(() -> assertThat(heliograph("status"))
                        .contains("WARNING", "(store-missing)")
                        .doesNotContain("CRITICAL"));
            }
        }
        if (fault == Fault.NODE_CUT_OFF || fault == Fault.NODE_STOPPED) {
            centres.group.awaitLeaderAmong(centres.group.others(dc3()));
        }
    }

    private static void end(Fault fault) throws IOException {
        switch (fault) {
            case NODE_CUT_OFF -> centres.group.heal("dc3");
            case NODE_STOPPED -> dc3().start();
            case STORE_DOWN, NODE_RESTARTS_WHILE_STORE_IS_DOWN ->
                centres.consul("dc3").restart();
            case STORE_MISSING_FROM_FILE -> {
                Files.writeString(dc3().configFile(), fileOfDc3);
                dc3().post("/v1/reload", Map.of()).orThrow();
            }
        }
    }

    private static void expectCritical(String alias, String old, int clusters) {
        soon(() -> assertThat(alerts()).containsExactly(ALERT));
        soon(() -> assertThat(prometheus.query("max by (cluster) (heliograph_named_master{master='" + old + "'} == 1)"))
                .hasSize(clusters));
        soon(() -> assertThat(notifications).contains("dc3 critical old-master"));
        assertThat(heliograph("status"))
                .startsWith("CRITICAL: dc3 " + TITLE)
                .containsOnlyOnce("CRITICAL")
                .contains("last known to name " + old, "Next step: Make sure that");
        assertThat(heliograph("cluster", "show", alias))
                .contains("CRITICAL", TITLE, "dc3 was last known to name " + old, old + " accepts no writes");
        for (String view : List.of("#/", "#/clusters/" + alias)) {
            page.open(dc1(), view);
            soon(() -> assertThat(criticalTextOfPage()).contains(TITLE));
        }
    }

    /** The page is still open, and must change without a reload. */
    private static void expectResolved(String alias) {
        soon(() -> assertThat(notifications).contains("dc3 ok none"));
        soon(() -> assertThat(alerts()).isEmpty());
        assertThat(heliograph("status")).contains("All is well");
        assertThat(heliograph("cluster", "show", alias))
                .startsWith("last change of master: ")
                .doesNotContain("CRITICAL");
        soon(() -> assertThat(page.text("body")).contains(alias).doesNotContain(TITLE));
    }

    private static String criticalTextOfPage() {
        return page.browser()
                .run("return [...document.querySelectorAll('.critical')].map((each) => each.innerText).join()")
                .asText();
    }

    private static List<String> alerts() {
        return prometheus.query("ALERTS{alertstate='firing'}").stream()
                .map(labels -> fields(labels, "alertname", "node", "cluster", "condition"))
                .toList();
    }

    private static List<String> alertsWithOldMaster() {
        List<String> firing = alerts();
        assertThat(firing).contains(ALERT);
        return firing;
    }

    private static String fields(JsonNode json, String... names) {
        return Stream.of(names)
                .filter(json::has)
                .map(name -> json.get(name).asText())
                .collect(Collectors.joining(" "));
    }

    /** Runs a command against dc1, and returns its output on one line. */
    private static String heliograph(String... command) {
        String[] arguments = Stream.concat(
                        Stream.of(command), Stream.of("-e", dc1().httpUri().toString()))
                .toArray(String[]::new);
        return centres.group.cli(arguments).stdout().replaceAll("\\s+", " ");
    }

    /** Also waits until the nodes have recorded the deliveries. */
    private static String publishEverywhere(int clusters) {
        centres.group.awaitLeader();
        String master = publish(clusters);
        soon(() -> assertThat(centres.consul("dc3").list("mysql/master/").values())
                .filteredOn(master::equals)
                .hasSize(clusters));
        centres.group.awaitIdleLog();
        return master;
    }

    /** Gives the first clusters a new master, and returns it. */
    private static String publish(int clusters) {
        String master = "127.0.0.21:" + port++;
        ExecutorService clients = Executors.newFixedThreadPool(CONCURRENT_REQUESTS);
        try {
            IntStream.range(0, clusters)
                    .mapToObj(i -> CompletableFuture.runAsync(
                            () -> dc1().publish("c" + i, master).orThrow(), clients))
                    .toList()
                    .forEach(CompletableFuture::join);
        } finally {
            clients.shutdown();
        }
        return master;
    }

    private static void soon(ThrowingRunnable assertion) {
        await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(500)).untilAsserted(assertion);
    }

    private static HeliographNode dc1() {
        return centres.node("dc1");
    }

    private static HeliographNode dc3() {
        return centres.node("dc3");
    }
}
