package io.heliograph.it.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpServer;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.Stores;
import io.heliograph.it.daemon.TestCredentials;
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
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The status page in a real browser, served by three nodes, one of them with a Consul. */
class PageIT {

    private static final String HOSTILE = "<img src=x onerror=document.title='taken'> \u202e \u001b[31m";

    private static Browser browser;
    private static ConsulServer consul;
    private static HeliographGroup group;

    @BeforeAll
    static void start() {
        browser = new Browser();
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

    private static void publish(String alias, String master) {
        group.awaitLeader()
                .put("/v1/clusters/" + alias + "/master", Map.of("master", master))
                .orThrow();
    }

    private static void awaitText(String text) {
        await(text).atMost(DataCentres.SOON).until(() -> browser.text().contains(text));
    }

    /** Visible text of the first element that matches a selector, empty without one. */
    private static String text(String selector) {
        return browser.run("return document.querySelector(arguments[0])?.innerText ?? ''", selector)
                .asText();
    }

    private static void awaitText(String selector, String pattern) {
        await(selector + " to match " + pattern).atMost(DataCentres.SOON).until(() -> text(selector)
                .matches("(?s)" + pattern));
    }

    private static void awaitLeaderShown(String id) {
        await(id + " as leader").atMost(DataCentres.SOON).until(() -> !text("[data-role=leader][data-node=" + id + "]")
                .isEmpty());
    }

    private static String url() {
        return group.node("dc1").httpUri() + "/";
    }

    private static void enterToken(String token) {
        browser.run(
                "document.getElementById('sign').click();"
                        + "document.querySelector('[name=token]').value = arguments[0];"
                        + "document.getElementById('dialog-yes').click()",
                token);
    }

    /** State of a store on the page. */
    private static String shownState(String node, String store) {
        return browser.run(
                        "return document.querySelector(`[data-node=\"${arguments[0]}\"]"
                                + " [data-store=\"${arguments[1]}\"]`)?.dataset.state ?? ''",
                        node,
                        store)
                .asText();
    }

    @Test
    void when_it_is_opened_then_it_shows_all_nodes_and_clusters_and_loads_nothing_from_elsewhere() {
        browser.consoleMessages();
        browser.requests();
        browser.open(url());
        awaitLeaderShown(group.awaitLeader().id());
        awaitText("[data-cluster=orders] td.cell", "● .*");
        awaitText("#live", "● .*");
        assertThat(browser.text()).contains("dc1", "dc2", "dc3", "127.0.0.41:3306", "consul");
        assertThat(browser.consoleMessages()).isEmpty();
        assertThat(browser.requests()).isNotEmpty().allMatch(request -> request.startsWith(url()));
    }

    @Test
    void when_a_store_stops_and_restarts_then_the_page_updates_live() {
        browser.open(url());
        await().atMost(DataCentres.SOON).until(() -> shownState("dc1", "consul").equals("up"));
        consul.stop();
        publish("carts", "127.0.0.42:3306");
        await().atMost(DataCentres.SOON).until(() -> shownState("dc1", "consul").equals("down"));
        awaitText("#headline", ".*dc1/consul.*");
        await().atMost(DataCentres.SOON).untilAsserted(() -> assertThat(text("[data-cluster=carts] td.cell"))
                .as("state, lag and last error")
                .matches("(?s)■ consul .*[0-9.]+ s.*refused.*● 1 .*"));
        consul.startWithoutWaiting();
        await().atMost(DataCentres.SOON).until(() -> shownState("dc1", "consul").equals("up"));
    }

    @Test
    void when_masters_change_then_grid_and_history_are_updated_and_text_is_escaped() {
        browser.open(url());
        awaitText("orders");
        group.awaitLeader()
                .put("/v1/clusters/orders/master", Map.of("master", "127.0.0.43:3306", "reason", HOSTILE))
                .orThrow();
        awaitText("127.0.0.43:3306");
        awaitText("<img src=x onerror=document.title='taken'>");
        assertThat(browser.run("return document.title").asText()).startsWith("Heliograph");
        assertThat(browser.run("return document.images.length").asInt())
                .as("only the logo")
                .isEqualTo(1);
        assertThat(browser.text()).doesNotContain("\u202e").doesNotContain("\u001b");
    }

    @Test
    void when_names_and_errors_contain_markup_then_they_are_escaped_everywhere() {
        browser.open(url());
        awaitText("orders");
        String shown = browser.run(
                        """
                        const bad = arguments[0];
                        return import(new URL('ui/views.js', document.baseURI)).then((views) => {
                          const store = { name: bad, type: bad, state: 'down', pending: 1, lagSeconds: 1, drifted: 1, lastError: bad };
                          const node = { id: bad, reachable: true, role: bad, hasQuorum: true, term: 1, epoch: 1, stores: [store] };
                          const cluster = { alias: bad, master: bad, revision: 1, entries: [{ key: bad }] };
                          const pending = [{ id: bad, reachable: true, stores: { [bad]: [{ head: bad, delivered: 0 }] } }];
                          const change = { cluster: bad, kind: bad, from: bad, to: bad, reason: bad, by: bad, revision: 1,
                            time: '2026-01-01T00:00:00Z', delivered: { [bad]: { [bad]: null } }, unreachable: [bad] };
                          const rows = views.grid([cluster], [node], pending, '', {});
                          const server = { server: bad, dataCentre: bad, blocker: bad, probes: { [bad]: { state: 'reachable', source: bad, note: bad } } };
                          const topology = { master: 'db1', condition: bad, message: bad, monitoring: { kind: 'mysql' }, servers: [server] };
                          const all = document.createElement('div');
                          all.append(...views.centres([node], {}), rows.head, ...rows.body, ...views.timeline([change]),
                            ...views.drift([node]), views.tree(bad, topology, {}), views.servers(topology));
                          document.body.append(all);
                          return all.querySelectorAll('img, script').length + ' ' + document.title + ' ' + all.textContent;
                        });
                        """,
                        HOSTILE)
                .asText();
        assertThat(shown).startsWith("0 Heliograph").contains("<img src=x").doesNotContain("\u001b", "\u202e");
        assertThat(shown.split("<img src=x", -1)).as("number of places").hasSizeGreaterThan(15);
    }

    @Test
    void when_the_page_is_open_then_its_headline_is_that_of_the_api() {
        browser.open(url());
        awaitText("orders");
        await().atMost(DataCentres.SOON).untilAsserted(() -> {
            JsonNode headline = group.node("dc1").get("/v1/status").orThrow().path("headline");
            assertThat(text("#headline"))
                    .startsWith(headline.path("text").asText())
                    .contains(headline.path("advice").asText());
        });
    }

    @Test
    void when_clusters_have_conditions_then_their_severity_decides_on_mark_and_order() {
        browser.open(url());
        awaitText("orders");
        String rows = browser.run(
                        """
                        return import(new URL('ui/views.js', document.baseURI)).then((views) => {
                          const cluster = (alias, severity) => ({ alias, severity, condition: 'new-one', master: 'db1:1', revision: 1, entries: [] });
                          const clusters = [cluster('a', 'ok'), cluster('b', 'warning'), cluster('c', 'critical')];
                          const rows = views.grid(clusters, [], [], '', {}).body;
                          return rows.map((row) => row.dataset.cluster + (row.querySelector('.why [aria-hidden]')?.textContent ?? '')).join(' ');
                        });
                        """)
                .asText();
        assertThat(rows).isEqualTo("c■ b◆ a");
    }

    /** db2 is the intermediate master of db3, and db4 has errant transactions. */
    @Test
    void when_a_cluster_is_monitored_then_its_servers_are_a_tree_and_only_eligible_ones_can_be_promoted() {
        browser.open(url());
        awaitText("orders");
        String shown = browser.run(
                        """
                        return import(new URL('ui/views.js', document.baseURI)).then((views) => {
                          const server = (name, source, more) => ({ server: name, dataCentre: 'dc', eligible: true, lagSeconds: 0,
                            probes: { dc1: { state: 'reachable', source, writable: !source, ageMillis: 1, note: '' } }, ...more });
                          const servers = [server('db1', null, { eligible: false }), server('db3', 'db2'), server('db2', 'db1'),
                            server('db4', 'db1', { eligible: false, blocker: 'has errant transactions' })];
                          const draw = (dead) => {
                            servers[0].probes.dc1.state = dead ? 'unreachable' : 'reachable';
                            const topology = { master: 'db1', condition: 'none', monitoring: { kind: 'mysql' }, servers };
                            return [...views.tree('a', topology, {}).querySelectorAll('.server')].map((line) => {
                              let depth = 0;
                              for (let each = line; each; each = each.parentElement) depth += each.tagName === 'UL' ? 1 : 0;
                              return depth + line.textContent;
                            }).join('|');
                          };
                          return draw(false) + '#' + draw(true);
                        });
                        """)
                .asText();
        String replicas =
                "|1●db20 s behind%1$s to this replica…|2●db30 s behind%1$s to this replica…|1◆db4has errant transactions";
        assertThat(shown.split("#"))
                .containsExactly(
                        "0●db1masterSwitchover…" + replicas.formatted("Switchover"),
                        "0■db1master, unreachableFailover…" + replicas.formatted("Failover"));
    }

    @Test
    void when_a_tree_is_drawn_then_it_says_what_an_automatic_failover_would_do() {
        browser.open(url());
        awaitText("orders");
        JsonNode shown = browser.run(
                """
                return import(new URL('ui/views.js', document.baseURI)).then((views) => [
                  { automatic: true, ready: true, candidate: 'db2', reason: 'preferred', worstCaseLossMillis: 5000, warnings: ['no fencing'] },
                  { automatic: true, ready: false, blockers: [{ message: 'it is paused', command: 'heliograph resume' }] },
                  { automatic: false, ready: true, candidate: 'db2', reason: '', worstCaseLossMillis: 0, warnings: [] },
                ].flatMap((readiness) => {
                  const topology = { master: 'db1', condition: 'none', monitoring: { kind: 'mysql' }, servers: [], readiness };
                  return [...views.tree('a', topology, {}).querySelectorAll('[data-readiness]')].map((line) => line.textContent.trim());
                }));
                """);
        assertThat(shown)
                .extracting(JsonNode::asText)
                .containsExactly(
                        "Automatic failover would promote db2, preferred; worst-case data loss: 5.0 s",
                        "◆ no fencing",
                        "◆ Automatic failover is blocked: it is paused. Run: heliograph resume",
                        "If it were on, automatic failover would promote db2; worst-case data loss: none");
    }

    /** The responses are canned, because this group has no database servers. */
    @Test
    void when_a_switchover_or_failover_is_confirmed_then_the_candidate_of_its_dry_run_is_promoted() {
        browser.open(url());
        awaitText("orders");
        for (String kind : List.of("switchover", "failover")) {
            browser.run(
                    """
                    const kind = arguments[0];
                    const real = window.fetch;
                    window.sent = [];
                    window.fetch = (path, request) => {
                      if (!path.endsWith(kind)) return real(path, request);
                      window.sent.push(request.method + ' ' + path + ' ' + request.body);
                      return Promise.resolve(Response.json({ to: 'db2:3306', blockers: [], lostTransactions: 0 }));
                    };
                    return import(new URL('ui/actions.js', document.baseURI))
                      .then(({ actions }) => actions(() => {}).reparent({ alias: 'orders', master: 'db1:3306' }, kind));
                    """,
                    kind);
            assertThat(text("#dialog-text")).contains("db2:3306 is promoted");
            browser.run("document.getElementById('dialog-yes').click()");
            await().atMost(DataCentres.SOON).until(() -> !browser.run("return document.getElementById('dialog').open")
                    .asBoolean());
            String request = "POST v1/clusters/orders/" + kind;
            assertThat(browser.run("return window.sent"))
                    .extracting(JsonNode::asText)
                    .containsExactly(request + " {\"dryRun\":true}", request + " {\"candidate\":\"db2:3306\"}");
        }
    }

    @Test
    void when_the_state_of_a_store_is_unknown_then_the_grid_does_not_show_it_as_current() {
        browser.open(url());
        awaitText("orders");
        String cells = browser.run(
                        """
                        return import(new URL('ui/views.js', document.baseURI)).then((views) => {
                          const store = { name: 'zk', type: 'zookeeper', state: 'up', pending: 1500, drifted: 0 };
                          const node = (id, more) => ({ id, reachable: true, epoch: 1, lastApplied: 9, stores: [store], ...more });
                          const cluster = { alias: 'orders', master: 'db1:3306', revision: 2 ** 40 + 9, entries: [{ key: 'orders' }] };
                          const listed = Array.from({ length: 1000 }, (none, i) => ({ head: 'k' + i, delivered: 0 }));
                          const pending = [{ id: 'silent', reachable: false }, { id: 'full', reachable: true, stores: { zk: listed }, truncated: ['zk'] },
                            { id: 'old', reachable: true, stores: { zk: [] } }, { id: 'good', reachable: true, stores: { zk: [] } }];
                          const nodes = [node('silent'), node('full'), node('old', { lastApplied: 8 }), node('good')];
                          const cells = views.grid([cluster], nodes, pending, '', {}).body[0].querySelectorAll('td.cell');
                          return [...cells].map((cell) => cell.textContent[0]).join('');
                        });
                        """)
                .asText();
        assertThat(cells).isEqualTo("??▲●");
    }

    @Test
    void when_an_operator_publishes_a_master_then_the_page_asks_for_confirmation_first() {
        browser.open(url());
        awaitText("billing");
        enterMaster("billing", "127.0.0.44:3306");
        assertThat(text("#dialog-text")).matches(".*billing.*127\\.0\\.0\\.41:3306.*127\\.0\\.0\\.44:3306.*");
        browser.run("document.getElementById('dialog-yes').click()");
        await().atMost(DataCentres.SOON).until(() -> group.node("dc2")
                .get("/v1/clusters/billing")
                .orThrow()
                .path("master")
                .asText()
                .equals("127.0.0.44:3306"));
        awaitText("entered in the page");
    }

    /** Opens the publish dialog of a cluster and fills it in. */
    private static void enterMaster(String alias, String master) {
        browser.run("document.querySelector(`[data-cluster=${arguments[0]}] button`).click()", alias);
        awaitText("#dialog-title", ".*" + alias + ".*");
        browser.run(
                "const master = document.querySelector('[name=master]');"
                        + "master.value = arguments[0];"
                        + "master.dispatchEvent(new Event('input', { bubbles: true }));"
                        + "document.querySelector('[name=reason]').value = 'entered in the page'",
                master);
    }

    @Test
    void when_the_master_has_changed_since_the_dialog_was_opened_then_publishing_is_rejected() {
        browser.open(url());
        awaitText("search");
        enterMaster("search", "127.0.0.48:3306");
        publish("search", "127.0.0.47:3306");
        browser.run("document.getElementById('dialog-yes').click()");
        awaitText("#dialog-error", ".*127\\.0\\.0\\.47:3306.*");
        assertThat(group.awaitLeader()
                        .get("/v1/clusters/search")
                        .orThrow()
                        .path("master")
                        .asText())
                .isEqualTo("127.0.0.47:3306");
    }

    @Test
    void when_an_operator_transfers_leadership_then_the_page_asks_for_confirmation_first() {
        browser.open(url());
        String next = group.awaitLeader().id().equals("dc2") ? "dc3" : "dc2";
        await().atMost(DataCentres.SOON)
                .until(() -> browser.run(
                                        "return document.querySelectorAll('[data-node=\"' + arguments[0] + '\"]"
                                                + " button').length",
                                        next)
                                .asInt()
                        == 1);
        browser.run("document.querySelector('[data-node=\"' + arguments[0] + '\"] button').click()", next);
        awaitText("#dialog-title", ".*" + next + ".*");
        browser.run("document.getElementById('dialog-yes').click()");
        awaitLeaderShown(next);
        assertThat(group.awaitLeader().id()).isEqualTo(next);
    }

    @Test
    void when_there_are_a_thousand_clusters_then_the_page_stays_usable() {
        try (HeliographGroup large = HeliographGroup.builder().nodes("dc1").start()) {
            HeliographNode node = large.awaitLeader();
            IntStream.range(0, 1_000).parallel().forEach(i -> node.put(
                            "/v1/clusters/many-" + i, Map.of("master", "127.0.0.50:" + (10_000 + i)))
                    .orThrow());
            browser.open(node.httpUri() + "/");
            awaitText("many-100");
            String count = "return document.getElementById('clusters-count').textContent";
            assertThat(browser.run(count).asText()).isEqualTo("1000");
            assertThat(browser.run("return document.querySelectorAll('#grid tbody tr').length")
                            .asInt())
                    .as("rows drawn")
                    .isEqualTo(200);
            assertThat(browser.text()).contains("800 more");
            browser.run("const filter = document.getElementById('filter'); filter.value = 'many-777';"
                    + "filter.dispatchEvent(new Event('input', { bubbles: true }))");
            awaitText("127.0.0.50:10777");
            node.put("/v1/clusters/many-777/master", Map.of("master", "127.0.0.51:3306"))
                    .orThrow();
            awaitText("127.0.0.51:3306");
            assertThat(browser.run(count).asText()).isEqualTo("1 of 1000");
        }
    }

    @Test
    void when_it_is_shown_on_a_phone_then_it_does_not_scroll_sideways() throws Exception {
        browser.open(url());
        awaitText("orders");
        browser.resize(390, 844);
        assertThat(browser.run("return document.documentElement.scrollWidth").asInt())
                .isLessThanOrEqualTo(390);
        picture("page-phone.png");
        browser.resize(1280, 900);
        browser.setColorScheme("light");
        picture("page-light.png");
        browser.setColorScheme("dark");
        picture("page-dark.png");
        browser.setColorScheme("light");
    }

    /** Saves a screenshot beside the test reports; docs/images has those of a release. */
    private static void picture(String name) throws IOException {
        Path directory = Files.createDirectories(Path.of("target", "page"));
        byte[] png = browser.screenshot();
        assertThat(png).hasSizeGreaterThan(10_000);
        Files.write(directory.resolve(name), png);
    }

    @Test
    void when_a_proxy_adds_a_path_prefix_and_buffers_events_then_the_page_polls() throws Exception {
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
                response.headers().firstValue("Content-Type").ifPresent(type -> exchange.getResponseHeaders()
                        .set("Content-Type", type));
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
        proxy.start();
        try {
            browser.open("http://127.0.0.1:" + proxy.getAddress().getPort() + "/ops/masters/");
            awaitLeaderShown(group.awaitLeader().id());
            awaitText("users");
            awaitText("#live", "○ .*5 s.*");
            publish("users", "127.0.0.45:3306");
            awaitText("127.0.0.45:3306");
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
            try (HeliographGroup guarded = HeliographGroup.builder()
                    .nodes("dc1")
                    .withAuthenticationOnly(files)
                    .start()) {
                showsNothingWithoutToken(guarded.awaitLeader(), files.bearer(), reader);
                takesTokenFromLink(guarded.awaitLeader().httpUri() + "/", reader);
            }
        }
    }

    private static void showsNothingWithoutToken(HeliographNode node, String admin, String reader) {
        node.put("/v1/clusters/secret", Map.of("master", "127.0.0.46:3306")).orThrow();
        browser.open(node.httpUri() + "/");
        awaitText("#banner", ".*token.*");
        assertThat(browser.text()).doesNotContain("secret").doesNotContain("127.0.0.46");

        enterToken("mistyped");
        awaitText("#banner", ".*token.*revoked.*");
        browser.requests();
        // the page normally polls every five seconds; a wrong token sent that often would block the address
        List<String> sent = new ArrayList<>();
        await().during(Duration.ofSeconds(6)).atMost(Patience.seconds(10)).until(() -> {
            sent.addAll(browser.requests());
            return sent.isEmpty();
        });
        enterToken(admin);
        awaitText("secret");
        enterToken(reader);
        awaitText("secret");
        browser.run("document.getElementById('submit-all').click(); document.getElementById('dialog-yes').click()");
        awaitText("#dialog-error", ".*reader.*read.*write.*");
    }

    private static void takesTokenFromLink(String page, String token) {
        // in a tab that shows the page already, only the fragment changes
        browser.open(page + "#token=mistyped");
        awaitText("#banner", ".*token.*revoked.*");

        browser.open("about:blank");
        browser.open(page + "#token=" + token);
        awaitText("secret");
        assertThat(browser.run("return location.href").asText()).isEqualTo(page);
        assertThat(browser.run("return navigation.entries().map(entry => entry.url).join()")
                        .asText())
                .contains(page)
                .doesNotContain("token");
    }
}
