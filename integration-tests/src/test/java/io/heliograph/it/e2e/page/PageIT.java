package io.heliograph.it.e2e.page;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.Stores;
import io.heliograph.it.daemon.TestCredentials;
import io.heliograph.it.e2e.DataCentres;
import io.heliograph.it.e2e.Page;
import io.heliograph.it.servers.Browser;
import io.heliograph.it.servers.ConsulServer;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The web page in a real browser, served by three nodes, one of them with a Consul. {@link PageActionsIT} adds database
 * servers.
 */
@Tag("ci")
class PageIT {

    private static final String HOSTILE = "<img src=x onerror=document.title='taken'> \u202e \u001b[31m";

    private static Page page;
    private static Browser browser;
    private static ConsulServer consul;
    private static HeliographGroup group;

    @BeforeAll
    static void start() {
        page = new Page();
        browser = page.browser();
        consul = ConsulServer.start("page");
        group = HeliographGroup.builder()
                .storeFor("dc1", Stores.consul("consul", consul))
                .start();
        for (String alias : new String[] {"billing", "carts", "orders", "search", "users"}) {
            group.awaitLeader()
                    .put("/v1/clusters/" + alias, Map.of("master", "127.0.0.41:3306"))
                    .orThrow();
        }
    }

    @AfterAll
    static void stop() throws Exception {
        for (AutoCloseable each : new AutoCloseable[] {browser, group, consul}) {
            if (each != null) {
                each.close();
            }
        }
    }

    private static void publish(String alias, String master, String reason) {
        group.awaitLeader()
                .put("/v1/clusters/" + alias + "/master", Map.of("master", master, "reason", reason))
                .orThrow();
    }

    private static String masterOf(String alias) {
        return group.awaitLeader()
                .get("/v1/clusters/" + alias)
                .orThrow()
                .path("master")
                .asText();
    }

    private static void open(String fragment) {
        page.open(group.node("dc1"), fragment);
    }

    private static String url() {
        return group.node("dc1").httpUri() + "/";
    }

    @Test
    void when_links_are_followed_then_each_view_has_its_url_and_nothing_is_loaded_from_elsewhere() {
        browser.open("about:blank");
        browser.consoleMessages();
        browser.requests();
        browser.open(url());
        page.awaitText("[data-cluster=orders] [data-centre=dc3]", "127.0.0.4");
        assertThat(page.text("main")).doesNotContain("Replicas", "Lag", "Automatic failover", "Pause all");
        page.awaitText("#live", "Live", " UTC");
        await().atMost(DataCentres.SOON)
                .untilAsserted(() -> assertThat(page.text("#headline"))
                        .contains(group.node("dc1")
                                .get("/v1/status")
                                .orThrow()
                                .at("/headline/text")
                                .asText()));

        page.awaitText("#summary", "Leader " + group.awaitLeader().id());

        page.press("orders");
        page.awaitText("main", "dc1 127.0.0.4", "mysql/master/orders/port");
        assertThat(page.text("main")).doesNotContainIgnoringCase("monitored", "Automatic failover");
        assertThat(browser.run("return location.hash").asText()).isEqualTo("#/clusters/orders");

        page.press("Nodes");
        page.awaitText("[data-node=" + group.awaitLeader().id() + "]", "leader");
        page.awaitText("[data-node=dc1] [data-store=consul]", "up");
        browser.run("history.back()");
        page.awaitText("h1", "orders");

        assertThat(browser.consoleMessages()).isEmpty();
        assertThat(browser.requests()).isNotEmpty().allMatch(request -> request.startsWith(url()));
    }

    @Test
    void when_a_link_names_no_cluster_or_no_view_then_the_page_says_so() {
        open("#/clusters/nosuch");
        page.awaitText("main", "Not found", "no cluster has the alias 'nosuch'");
        open("#/clusters/%E0%A4%A");
        page.awaitText("main", "Not found");
        open("#/nosuch");
        page.press("Go to the overview");
        page.awaitText("[data-cluster=orders]", "orders");
    }

    @Test
    void when_a_store_stops_and_restarts_then_every_view_updates_live() {
        open("");
        page.awaitText("[data-cluster=carts] [data-centre=dc1][data-state=current]", "127.0.0.41:3306");
        consul.stop();
        try {
            publish("carts", "127.0.0.42:3306", "");
            page.awaitText("#headline", "dc1/consul");
            page.awaitText("#headline .critical", "names an old master");
            page.awaitText("#headline .affected a", "carts");
            page.awaitText("tbody tr:first-child", "carts", "old-master");
            page.awaitText("[data-cluster=carts] [data-centre=dc1] .critical", "127.0.0.41:3306");
            page.awaitText("thead", "Master in dc1, last known", "Master in dc2", "Last changed");
            page.inspect("overview-store-down");
            browser.click("//input[@name = 'problems']");
            page.awaitText("#count", "1 of 5");
            browser.type("//input[@id = 'search']", "billing");
            page.awaitText(".empty", "No cluster with a problem matches", "Only problems");
            browser.type("//input[@id = 'search']", "127.0.0.41");
            page.awaitText("tbody", "carts");
            page.press("Nodes");
            page.awaitText("[data-node=dc1] [data-store=consul]", "down", "1 pending", "refused");
            page.inspect("nodes");
            page.press("History");
            page.awaitText(".change", "carts", "dc2 has the new master", "dc1 has not written it to consul");
            page.press("carts");
            page.awaitText("#named .critical", "dc1 has an old master", "127.0.0.41:3306", "last known");
            page.awaitText("#condition .critical", "old-master");
            page.inspect("cluster-old-master");
        } finally {
            consul.startWithoutWaiting();
        }
        page.awaitText("#named", "dc1 127.0.0.42:3306");
        await().atMost(DataCentres.SOON).until(() -> page.count("main .critical") == 0);
        page.press("Overview");
        page.awaitText("#headline", "All is well");
        page.inspect("overview");
    }

    @Test
    void when_a_reason_or_a_link_contains_markup_then_it_is_shown_as_text() {
        open("#/history");
        publish("orders", "127.0.0.43:3306", HOSTILE);
        page.awaitText(".change", "127.0.0.43:3306", "<img src=x onerror=document.title='taken'>");
        assertThat(browser.text()).doesNotContain("\u202e").doesNotContain("\u001b");
        assertThat(page.count("img")).as("only the logo").isEqualTo(1);

        open("#/history?cluster=%3Cimg%20src=x%3E");
        page.awaitText("main", "<img src=x>", "No change of master is on record");
        assertThat(page.count("img")).isEqualTo(1);
    }

    @Test
    void when_an_operator_publishes_a_master_then_the_page_asks_for_a_reason_first() {
        open("#/clusters/billing");
        page.press("Publish another master…");
        page.type("master", "127.0.0.44:3306");
        page.press("//dialog", "Publish");
        assertThat(page.count("dialog [data-phase=form]"))
                .as("without a reason")
                .isEqualTo(1);

        page.complete("Publish", "entered in the page", "is published");

        assertThat(masterOf("billing")).isEqualTo("127.0.0.44:3306");
        page.awaitText(".change", "entered in the page");
        long revision = group.awaitLeader()
                .get("/v1/clusters/billing")
                .orThrow()
                .path("revision")
                .asLong();
        page.press("Submit…");
        page.complete("Submit", "100 % sure", "Submitted");
        assertThat(group.awaitLeader()
                        .get("/v1/clusters/billing")
                        .orThrow()
                        .path("revision")
                        .asLong())
                .isGreaterThan(revision);
        assertThat(group.node("dc1").log()).containsPattern("billing/submit .*; reason: 100 % sure");
    }

    @Test
    void when_the_master_has_changed_since_the_dialog_was_opened_then_publishing_is_rejected() {
        open("#/clusters/search");
        page.press("Publish another master…");
        page.type("master", "127.0.0.48:3306");
        publish("search", "127.0.0.47:3306", "");
        page.awaitText("[aria-label=Keys]", "127.0.0.47:3306");

        page.confirm("Publish", "too late", "127.0.0.47:3306");

        browser.pressEnter();
        assertThat(page.count("dialog[open] #dialog-error")).isEqualTo(1);
        assertThat(page.value("master")).isEqualTo("127.0.0.48:3306");
        assertThat(masterOf("search")).isEqualTo("127.0.0.47:3306");
    }

    @Test
    void when_a_publish_is_rejected_for_its_generation_then_the_page_warns_until_it_is_acknowledged() {
        String path = "/v1/clusters/users/master";
        group.awaitLeader()
                .put(path, Map.of("master", "127.0.0.52:3306", "generation", 2))
                .orThrow();
        group.awaitLeader().put(path, Map.of("master", "127.0.0.53:3306", "generation", 1));
        open("#/clusters/users");
        page.awaitText("#condition .warning", "publish-rejected");

        page.press("Acknowledge…");
        page.complete("Acknowledge", "a late hook", "Acknowledged.");

        await().atMost(DataCentres.SOON).until(() -> page.count("#condition") == 0);
    }

    @Test
    void when_an_operator_transfers_leadership_then_the_new_leader_is_shown() {
        open("#/nodes");
        String next = group.awaitLeader().id().equals("dc2") ? "dc3" : "dc2";
        page.press("//*[@data-node = '" + next + "']", "Make leader…");
        page.complete("Transfer", "test", next + " is the leader");
        page.awaitText(".leading", next);
        assertThat(group.awaitLeader().id()).isEqualTo(next);
    }

    @Test
    void when_there_are_no_clusters_then_a_thousand_then_no_node_then_the_page_shows_each_state() {
        try (HeliographGroup large = HeliographGroup.builder().nodes("dc1").start()) {
            HeliographNode node = large.awaitLeader();
            page.open(node, "");
            page.awaitText("main", "No clusters yet", "heliograph cluster add");
            page.inspect("overview-empty");
            page.press("Copy");
            page.awaitText(".command", "Copied");

            node.put("/v1/clusters/later/declaration", Map.of()).orThrow();
            page.awaitText("#waiting", "1 cluster without a first master", "heliograph publish later MASTER");

            IntStream.range(0, 1_000)
                    .parallel()
                    .forEach(i -> node.put("/v1/clusters/many-" + i, Map.of("master", "127.0.0.50:" + (10_000 + i)))
                            .orThrow());
            page.awaitText("#pager", "1 to 100 of 1,000");
            assertThat(page.count("tbody tr")).isEqualTo(100);
            assertThat(page.text("thead")).isEqualTo("Cluster Master Master in dc1");
            page.inspect("overview-1000");
            page.press("Show all");
            page.awaitText("tbody tr:nth-child(1000)", "many-999");
            node.put("/v1/clusters/one-more", Map.of("master", "127.0.0.51:3306"))
                    .orThrow();
            page.press("Next");
            page.awaitText("tbody tr:first-child", "one-more");

            browser.type("//input[@id = 'search']", "0.50:10777");
            page.awaitText("#count", "1 of 1,001");
            page.awaitText("tbody", "many-777");
            assertThat(browser.run("return location.hash").asText()).isEqualTo("#/?search=0.50%3A10777&all=true");

            node.kill9();
            page.awaitText("#problem", "This page is out of date");
        }
    }

    @Test
    void when_a_node_loses_its_quorum_and_restarts_then_the_page_says_why_it_knows_nothing_newer() {
        HeliographNode node = group.node("dc1");
        open("#/clusters/orders");
        page.awaitText("#named [data-centre=dc2]", "confirmed");
        group.others(node).forEach(HeliographNode::kill9);
        try {
            page.awaitText("#no-quorum", "as of");
            page.awaitText("#named [data-centre=dc2]", "unknown");

            node.kill9();
            node.start();
            page.awaitText("#headline", "cannot reach a leader");
            page.press("Nodes");
            page.awaitText("main", "catching up", "does not respond");
        } finally {
            group.others(node).forEach(HeliographNode::start);
            group.awaitSameState();
        }
        page.press("Overview");
        page.awaitText("#headline", "All is well");
    }

    @Test
    void when_a_proxy_adds_a_path_prefix_and_buffers_events_then_the_page_polls_and_its_errors_are_unknown_outcomes()
            throws Exception {
        ExecutorService threads = Executors.newCachedThreadPool();
        HttpServer proxy = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        proxy.setExecutor(threads);
        HttpClient client = HttpClient.newHttpClient();
        proxy.createContext("/ops/masters/", exchange -> {
            try {
                URI inside =
                        URI.create(url() + exchange.getRequestURI().toString().substring("/ops/masters/".length()));
                HttpResponse<byte[]> response = client.send(
                        HttpRequest.newBuilder(inside)
                                .method(
                                        exchange.getRequestMethod(),
                                        BodyPublishers.ofByteArray(
                                                exchange.getRequestBody().readAllBytes()))
                                .timeout(Duration.ofSeconds(5))
                                .build(),
                        BodyHandlers.ofByteArray());
                response.headers()
                        .firstValue("Content-Type")
                        .ifPresent(type -> exchange.getResponseHeaders().set("Content-Type", type));
                exchange.sendResponseHeaders(
                        response.statusCode(), response.body().length == 0 ? -1 : response.body().length);
                exchange.getResponseBody().write(response.body());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            } catch (IOException e) {
                // this proxy waits for complete responses, so the event stream times out
                exchange.sendResponseHeaders(502, -1);
            } finally {
                exchange.close();
            }
        });
        AtomicInteger writes = new AtomicInteger();
        proxy.createContext("/ops/masters/v1/clusters/users/submit", exchange -> {
            exchange.sendResponseHeaders(502 + writes.getAndIncrement(), -1);
            exchange.close();
        });
        proxy.start();
        try {
            browser.open("http://127.0.0.1:" + proxy.getAddress().getPort() + "/ops/masters/");
            page.press("users");
            page.awaitText("#live", "Polling every 2 s");
            publish("users", "127.0.0.45:3306", "");
            page.awaitText("[aria-label=Keys]", "127.0.0.45:3306");

            for (int status = 502; status <= 504; status++) {
                page.press("Submit…");
                page.fail("Submit", "test", "responded with " + status, "may or may not have been made");
                page.press("//dialog", "Cancel");
            }
            assertThat(writes).hasValue(3);
        } finally {
            browser.open("about:blank");
            proxy.stop(0);
            threads.shutdownNow();
        }
    }

    @Test
    void when_the_node_requires_a_token_then_the_page_shows_nothing_without_it() {
        try (TestCredentials files = new TestCredentials()) {
            String reader = files.create("reader", "read").strip();
            String admin = files.create("dba", "admin").strip();
            String limited =
                    files.create("europe", "write", "--cluster", "eu-*").strip();
            try (HeliographGroup guarded = HeliographGroup.builder()
                    .nodes("dc1")
                    .withAuthenticationOnly(files)
                    .start()) {
                HeliographNode node = guarded.awaitLeader();
                node.put("/v1/clusters/secret", Map.of("master", "127.0.0.46:3306"))
                        .orThrow();
                node.put("/v1/clusters/eu-1", Map.of("master", "127.0.0.49:3306"))
                        .orThrow();
                showsNothingWithoutToken(node, reader);
                takesTokenFromLink(node, limited);
                assertThat(offers(limited, "failover")).isTrue();
                assertThat(offers(limited, "rebuild")).isFalse();
                assertThat(offers(admin, "rebuild")).isTrue();
            }
        }
    }

    /** Whether the page enables this next step for a problem of eu-1. */
    private static boolean offers(String token, String kind) {
        String script = """
                const [token, kind] = arguments;
                const base = document.querySelector('script[type=module]').src;
                return Promise.all([
                  import(new URL('actions.js', base)),
                  import(new URL('lit-html.js', base)),
                  fetch('v1/overview', { headers: { Authorization: 'Bearer ' + token } }).then((reply) => reply.json()),
                ]).then(([{ nextStep }, { render }, overview]) => {
                  const parent = document.createElement('div');
                  render(nextStep({ cluster: 'eu-1', remedy: { action: { kind } } }, overview), parent);
                  return !parent.querySelector('button').disabled;
                });
                """;
        return browser.run(script, token, kind).asBoolean();
    }

    private static void signIn(String token) {
        page.type("token", token);
        page.press("Sign in");
    }

    private static void showsNothingWithoutToken(HeliographNode node, String reader) {
        page.open(node, "#/clusters/secret");
        page.awaitText("h1", "Sign in");
        assertThat(browser.text()).doesNotContain("secret").doesNotContain("127.0.0.46");

        signIn("mistyped");
        page.awaitText("[role=alert]", "token", "revoked");
        browser.requests();
        // the page normally polls every two seconds; a wrong token sent that often would block the address
        List<String> sent = new ArrayList<>();
        await().during(Duration.ofSeconds(6)).atMost(Patience.seconds(10)).until(() -> {
            sent.addAll(browser.requests());
            return sent.isEmpty();
        });
        page.inspect("sign-in");
        for (int i = 0; i < 11; i++) {
            signIn("reader.mistyped");
            page.awaitText(".sign-in [role=alert]", "token");
        }
        page.awaitText(".sign-in [role=alert]", "too many wrong tokens");

        signIn(reader);
        page.awaitText("main", "127.0.0.46", "Actions are disabled: reader has the role read");
        assertThat(page.count("main .bar button")).isPositive().isEqualTo(page.count("main .bar button:disabled"));
        page.press("Sign out");
        page.awaitText("h1", "Sign in");
        assertThat(browser.text()).doesNotContain("127.0.0.46");
    }

    private static void takesTokenFromLink(HeliographNode node, String limited) {
        // in a tab that shows the page already, only the fragment changes
        browser.open(node.httpUri() + "/#token=mistyped");
        page.awaitText(".sign-in [role=alert]", "token");

        page.open(node, "#/clusters/secret?token=" + limited);
        page.press("Replace my token");
        page.awaitText("main", "Actions are disabled: europe may change only eu-*");
        assertThat(browser.run("return navigation.entries().map(entry => entry.url).join()")
                        .asText())
                .endsWith("/#/clusters/secret")
                .doesNotContain("token");

        browser.open(node.httpUri() + "/#/nodes?token=planted");
        page.awaitText("#token-question", "Replace your token?");
        page.awaitText("main", "dc1");
        page.inspect("token-question");
        page.press("Keep my token");
        assertThat(page.count("#token-question")).isZero();
        page.awaitText(".account", "europe");
        page.press("Overview");
        page.press("eu-1");
        page.press("Submit…");
        page.complete("Submit", "test", "Submitted");
    }
}
