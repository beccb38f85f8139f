package io.heliograph.daemon.http.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.core.auth.AddressLimiter;
import io.heliograph.core.auth.Authenticator;
import io.heliograph.core.auth.Role;
import io.heliograph.core.auth.SecretHash;
import io.heliograph.core.auth.Tokens;
import io.heliograph.core.auth.Tokens.Token;
import io.heliograph.core.fakes.LogLines;
import io.heliograph.daemon.http.Client.Reply;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.daemon.http.Trio;
import io.heliograph.kv.Entry;
import io.heliograph.kv.Revision;
import io.heliograph.kv.WriteSet;
import io.heliograph.raft.CommitOutcome;
import io.heliograph.testing.FreePorts;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Authentication and authorization of every route, and the audit log. */
public class RouteAccessTest {

    /** Routes without authentication. */
    private static final Set<String> OPEN = Set.of(
            "GET /",
            "GET /docs/{page*}",
            "GET /ui/actions.js",
            "GET /ui/api.js",
            "GET /ui/cluster.js",
            "GET /ui/icon.svg",
            "GET /ui/lit-html.js",
            "GET /ui/parts.js",
            "GET /ui/page.css",
            "GET /ui/page.js",
            "GET /ui/views.js",
            "GET /api/_ping",
            "GET /api/health",
            "GET /api/lb-check",
            "GET /api/leader-check",
            "GET /api/leader-check/{code}",
            "GET /api/raft-health",
            "GET /api/routed-leader-check",
            "GET /api/status",
            "GET /health/leader",
            "GET /health/live",
            "GET /health/ready",
            "GET /v1/openapi.yaml");

    private static final Tokens TOKENS = tokens();

    private static TestNode node;

    private static Token token(Role role) {
        return new Token(role, SecretHash.ofGenerated("secret"));
    }

    public static Tokens tokens() {
        return new Tokens(
                Map.of(
                        "reader", token(Role.READ),
                        "writer", token(Role.WRITE),
                        "boss", token(Role.ADMIN),
                        "hook", new Token(Role.WRITE, SecretHash.ofGenerated("secret"), List.of("orders", "eu-*"), 0)),
                Map.of());
    }

    @BeforeAll
    static void start() throws Exception {
        node = newNode();
    }

    private static TestNode newNode() throws Exception {
        return new TestNode(
                "dc1",
                Map.of("dc1", FreePorts.next()),
                Authenticator.requiring(() -> TOKENS, InstantSource.system()),
                null,
                true);
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private static Reply send(String method, String path, String caller) {
        return node.client.call(method, path, "", Map.of("Authorization", "Bearer " + caller + ".secret"));
    }

    @Test
    void when_the_role_write_names_a_server_to_log_in_to_or_to_trust_then_it_is_rejected() {
        Map<String, String> writer = Map.of("Authorization", "Bearer writer.secret");
        String add = "{\"master\":\"db1:3306\",\"servers\":[\"db2:3306\"]}";
        assertThat(node.client.call("PUT", "/v1/clusters/fresh", add, writer).status())
                .isEqualTo(403);
        assertThat(node.client
                        .call("POST", "/v1/clusters/fresh/unsafe/accept-data", "{\"server\":\"db2:3306\"}", writer)
                        .status())
                .isEqualTo(403);
        String declared = "{\"declaration\":{\"servers\":[\"db1:3306\",\"db2:3306\"]}}";
        assertThat(node.client
                        .call("POST", "/v1/clusters/fresh/doctor", declared, writer)
                        .status())
                .isEqualTo(403);
        assertThat(send("GET", "/v1/clusters/fresh", "reader").status()).isEqualTo(404);
    }

    private static String example(String pattern) {
        return pattern.replace("{alias}", "nosuch").replace("{code}", "503").replaceAll("\\{[a-z]+\\*?}", "nosuch");
    }

    @Test
    void when_there_are_no_credentials_then_only_open_routes_respond() {
        Set<String> open = new TreeSet<>();
        int appended = node.log.appended();
        for (Router.RouteInfo route : node.routes()) {
            Reply reply = node.client.call(route.method(), example(route.pattern()), "");
            if (reply.status() == 401) {
                assertThat(reply.type()).isEqualTo("application/problem+json");
                assertThat(reply.headers().firstValue("WWW-Authenticate"))
                        .contains((route.pattern().startsWith("/v1/") ? "Bearer" : "Basic") + " realm=\"heliograph\"");
                assertThat(reply.json().path("type").asText()).endsWith(":not-authenticated");
            } else {
                open.add(route.method() + " " + route.pattern());
            }
        }
        assertThat(open).isEqualTo(OPEN);
        assertThat(node.log.appended()).isEqualTo(appended);
    }

    @Test
    void when_the_role_is_too_low_then_it_is_403_and_names_the_required_role() {
        for (Router.RouteInfo route : node.routes()) {
            Role needed = route.access().role();
            for (Role role : Role.values()) {
                if (needed != null && !role.includes(needed)) {
                    String caller = Map.of(Role.READ, "reader", Role.WRITE, "writer", Role.ADMIN, "boss")
                            .get(role);
                    Reply reply = send(route.method(), example(route.pattern()), caller);
                    assertThat(reply.status()).as(role + " " + route).isEqualTo(403);
                    assertThat(reply.detail())
                            .isEqualTo(caller + " has the role " + role.word() + "; this needs " + needed.word());
                }
            }
        }
    }

    @ParameterizedTest
    @CsvSource({
        "GET, /v1/node, READ",
        "GET, /metrics, READ",
        "PUT, /v1/clusters/{alias}, WRITE",
        "POST, /v1/submit, WRITE",
        "POST, /v1/leader, WRITE",
        "POST, /v1/snapshots, WRITE",
        "GET, /v1/snapshots/newest, ADMIN",
        "PUT, /v1/epoch, ADMIN",
        "POST, /v1/members, ADMIN",
        "DELETE, /v1/members/{id}, ADMIN",
        "DELETE, /v1/members/{id}/stores/{store}, ADMIN",
        "GET, /api/submit-masters-to-kv-stores, WRITE",
        "GET, /api/raft-yield/{node}, WRITE",
        "GET, /api/raft-snapshot, WRITE",
        "GET, /api/raft-add-peer/{addr}, ADMIN",
        "GET, /api/raft-status, READ"
    })
    void when_a_route_exists_then_it_requires_this_role(String method, String pattern, Role role) {
        assertThat(node.routes())
                .filteredOn(route ->
                        route.method().equals(method) && route.pattern().equals(pattern))
                .extracting(route -> route.access().role())
                .containsExactly(role);
    }

    @Test
    void when_the_role_is_high_enough_then_the_request_succeeds() {
        assertThat(send("GET", "/v1/node", "reader").status()).isEqualTo(200);
        Reply reply = node.client.call(
                "PUT", "/v1/kv/some/key", "{\"value\":\"1\"}", Map.of("Authorization", "Bearer writer.secret"));
        assertThat(reply.status()).as(reply.body()).isEqualTo(200);
        String basic = Base64.getEncoder().encodeToString("writer:secret".getBytes(StandardCharsets.UTF_8));
        assertThat(node.client
                        .call("GET", "/api/submit-masters-to-kv-stores", "", Map.of("Authorization", "Basic " + basic))
                        .status())
                .isEqualTo(200);
    }

    @Test
    void when_the_caller_is_unknown_then_the_body_is_not_read() throws Exception {
        assertThat(node.client.raw("PUT /v1/kv/k HTTP/1.1\r\nHost: localhost\r\nContent-Length: 99999999\r\n\r\nX"))
                .startsWith("HTTP/1.1 4");
    }

    @Test
    void when_a_page_of_another_site_sends_a_request_then_it_cannot_change_state() {
        Map<String, String> headers = Map.of("Authorization", "Bearer boss.secret", "Sec-Fetch-Site", "cross-site");
        Reply reply = node.client.call("GET", "/api/submit-masters-to-kv-stores", "", headers);
        assertThat(reply.status()).isEqualTo(403);
        assertThat(reply.detail()).contains("another site");
        assertThat(node.client.call("GET", "/v1/node", "", headers).status()).isEqualTo(200);
        Map<String, String> own = Map.of("Authorization", "Bearer boss.secret", "Sec-Fetch-Site", "same-origin");
        assertThat(node.client.call("POST", "/v1/submit", "", own).status()).isEqualTo(200);
    }

    /** Over plain HTTP, an image or a link with {@code no-referrer} has no header that names the site. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            User-Agent     | Mozilla/5.0 (X11; Linux x86_64; rv:128.0) Gecko/20100101 Firefox/128.0
            Referer        | http://attacker.example/
            Origin         | null
            Sec-Fetch-Site | same-site
            Sec-Fetch-Site | none
            """)
    void when_a_browser_does_not_prove_its_origin_then_no_route_changes_state(String header, String value)
            throws Exception {
        String saved = Base64.getEncoder().encodeToString("boss:secret".getBytes(StandardCharsets.UTF_8));
        Map<String, String> headers = Map.of(header, value, "Authorization", "Basic " + saved);
        try (TestNode open = TestNode.alone()) {
            for (TestNode target : List.of(node, open)) {
                assertThat(target.routes())
                        .filteredOn(route -> route.access().changes())
                        .isNotEmpty()
                        .allSatisfy(route -> assertThat(target.client
                                        .call(route.method(), example(route.pattern()), "", headers)
                                        .body())
                                .contains(":other-site"));
                assertThat(target.client
                                .call("GET", "/api/clusters", "", headers)
                                .status())
                        .isEqualTo(200);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "curl/8.5.0",
                "Go-http-client/1.1",
                "python-requests/2.32.3",
                "Mozilla/5.0 (Windows NT; Windows NT 10.0; en-US) WindowsPowerShell/5.1.19041.4648"
            })
    void when_a_script_sends_a_get_then_it_can_change_state(String agent) {
        Map<String, String> headers = Map.of("User-Agent", agent, "Authorization", "Bearer writer.secret");
        assertThat(node.client
                        .call("GET", "/api/submit-masters-to-kv-stores", "", headers)
                        .status())
                .isEqualTo(200);
    }

    @Test
    void when_the_page_of_another_origin_sends_a_request_then_it_cannot_change_state() throws Exception {
        String own = "127.0.0.1:" + node.port();
        for (String origin : new String[] {"http://attacker.example", "null", "http://x." + own, "https://127.0.0.1"}) {
            assertThat(submitFrom(own, origin)).as(origin).contains(" 403 ");
        }
        assertThat(submitFrom(own, "http://" + own)).contains(" 200 ");
        assertThat(submitFrom("localhost:1", "http://LOCALHOST:1")).contains(" 200 ");
    }

    private String submitFrom(String host, String origin) throws IOException {
        return node.client.raw("POST /v1/submit HTTP/1.1\r\nHost: " + host + "\r\nUser-Agent: Mozilla/5.0\r\nOrigin: "
                + origin + "\r\nAuthorization: Bearer boss.secret\r\nContent-Length: 0\r\nConnection: close\r\n\r\n");
    }

    @Test
    void when_a_foreign_host_name_points_to_this_node_then_requests_need_authentication() throws Exception {
        try (TestNode open = TestNode.alone()) {
            for (String host : List.of("10.0.1.5:3000", "[fd00::5]", "LocalHost:1")) {
                assertThat(readAs(open, host)).as(host).contains(" 200 ");
            }
            assertThat(readAs(open, "evil.example")).contains(" 403 ");
        }
        assertThat(readAs(node, "evil.example")).contains(" 200 ");
    }

    private static String readAs(TestNode read, String host) throws IOException {
        return read.client.raw("GET /v1/node HTTP/1.1\r\nHost: " + host
                + "\r\nAuthorization: Bearer reader.secret\r\nConnection: close\r\n\r\n");
    }

    @Test
    void when_the_snapshot_is_downloaded_then_the_audit_log_has_a_line() {
        try (LogLines lines = LogLines.of("io.heliograph.audit")) {
            send("GET", "/v1/snapshots/newest", "boss");
            send("GET", "/v1/snapshots/newest", "writer");
            assertThat(lines.messages())
                    .satisfiesExactly(
                            line -> assertThat(line).startsWith("GET /v1/snapshots/newest by boss (token)"),
                            line -> assertThat(line)
                                    .isEqualTo("GET /v1/snapshots/newest by writer (token) from 127.0.0.1: 403"
                                            + " refused"));
        }
    }

    @Test
    void when_a_store_has_keys_of_other_applications_then_only_an_admin_sees_them() {
        node.store.deliver(List.of(
                new WriteSet(new Revision(1), List.of(new Entry("vault/password", "of another application"))),
                new WriteSet(new Revision(1), List.of(new Entry("mysql/master/old/port", "3306")))));

        assertThat(send("GET", "/v1/kv?store=internal", "reader").body())
                .contains("mysql/master/old/port")
                .doesNotContain("vault");
        assertThat(send("GET", "/v1/kv?store=internal", "boss").body()).contains("vault/password");
    }

    @Test
    void when_a_request_to_change_state_ends_then_one_audit_line_has_caller_request_and_outcome() {
        try (LogLines lines = LogLines.of("io.heliograph.audit")) {
            Map<String, String> writer = Map.of("Authorization", "Bearer writer.secret");
            node.client.call("PUT", "/v1/kv/audited", "{\"value\":\"1\"}", writer);
            node.client.call("PUT", "/v1/kv/audited", "{\"value\":\"1\"}", writer);
            send("POST", "/v1/submit", "reader");
            send("GET", "/v1/node", "reader");
            assertThat(lines.messages()).hasSize(3);
            assertThat(lines.messages().get(0))
                    .matches("PUT /v1/kv/audited by writer \\(token\\) from 127.0.0.1: 200 committed revision [0-9]+");
            assertThat(lines.messages().get(1)).contains("200 unchanged revision");
            assertThat(lines.messages().get(2))
                    .isEqualTo("POST /v1/submit by reader (token) from 127.0.0.1: 403 refused");
            assertThat(lines.messages()).noneMatch(line -> line.contains("secret"));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "PUT, /v1/clusters/orders, 200",
        "PUT, /v1/clusters/eu-users, 200",
        "GET, /v1/clusters, 200",
        "PUT, /v1/clusters/orders2, 403",
        "POST, /v1/clusters/users/failover, 403",
        "POST, /v1/clusters/db1%3A3306/failover, 403",
        "DELETE, /v1/clusters/users, 403",
        "POST, /v1/submit, 403",
        "PUT, /v1/kv/mysql/x, 403",
        "POST, /v1/leader, 403",
        "GET, /api/forget-cluster/orders, 403"
    })
    void when_a_token_is_for_some_clusters_then_it_changes_only_these(String method, String path, int status) {
        String body = method.equals("GET") || method.equals("DELETE") ? "" : "{\"master\":\"127.0.0.1:3306\"}";
        assertThat(node.client
                        .call(method, path, body, Map.of("Authorization", "Bearer hook.secret"))
                        .status())
                .isEqualTo(status);
    }

    @Test
    void when_an_address_is_ambiguous_then_a_limited_token_is_told_only_its_own_aliases() {
        node.state.setMaster("eu-shared", "db8:3306");
        node.state.setMaster("payments", "db8:3306");
        Reply reply =
                node.client.call("GET", "/api/master/db8:3306", "", Map.of("Authorization", "Bearer hook.secret"));
        assertThat(reply.body()).contains("eu-shared").doesNotContain("payments");
    }

    @Test
    void when_requests_without_a_credential_are_repeated_then_there_are_ten_audit_lines_a_minute() throws Exception {
        try (TestNode own = newNode();
                LogLines lines = LogLines.of("io.heliograph.audit")) {
            for (int i = 0; i < 20; i++) {
                assertThat(own.client
                                .call("PUT", "/v1/kv/audited%20x", "{}", Map.of())
                                .status())
                        .isEqualTo(401);
            }
            assertThat(lines.messages())
                    .containsOnly("PUT /v1/kv/audited%20x by anonymous (refused) from 127.0.0.1: 401 refused")
                    .hasSize(AddressLimiter.MAX_FAILURES);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"/v1/node", "/v1/events", "/v1/tokens"})
    void when_logins_for_reads_are_rejected_then_each_has_one_audit_line_up_to_ten_a_minute(String path)
            throws Exception {
        Map<String, String> wrong = Map.of("Authorization", "Bearer reader.revoked");
        try (TestNode own = newNode();
                LogLines lines = LogLines.of("io.heliograph.audit")) {
            own.client.call("GET", "/v1/node", "", Map.of());
            assertThat(lines.messages()).as("without credentials").isEmpty();
            own.client.call("GET", path, "", wrong);
            assertThat(lines.messages())
                    .containsExactly("GET " + path + " by anonymous (refused) from 127.0.0.1: 401 refused");

            for (int i = 0; i < 20; i++) {
                own.client.call("GET", path, "", wrong);
            }
            assertThat(lines.messages()).hasSize(AddressLimiter.MAX_FAILURES);
        }
    }

    @Test
    void when_a_request_is_not_a_write_to_the_log_then_its_audit_line_says_done() {
        try (LogLines lines = LogLines.of("io.heliograph.audit")) {
            assertThat(send("POST", "/v1/snapshots", "boss").status()).isEqualTo(200);
            assertThat(lines.messages()).containsExactly("POST /v1/snapshots by boss (token) from 127.0.0.1: 200 done");
        }
    }

    @Test
    void when_a_follower_gets_a_write_then_its_audit_log_has_the_outcome() throws Exception {
        try (Trio trio = new Trio();
                LogLines lines = LogLines.of("io.heliograph.audit")) {
            trio.dc1.client.call("PUT", "/v1/clusters/a", "{\"master\":\"db1:3306\"}");
            assertThat(trio.dc2.client.get("/api/submit-masters-to-kv-stores").status())
                    .isEqualTo(200);
            trio.dc1.log.respondWith(new CommitOutcome.Unknown("timeout"));
            assertThat(trio.dc2.client.get("/api/submit-masters-to-kv-stores").status())
                    .isEqualTo(500);

            List<String> outcomes = lines.messages().stream()
                    .map(line -> line.substring(line.lastIndexOf(": ") + 2))
                    .toList();
            assertThat(outcomes)
                    .hasSize(3)
                    .allSatisfy(outcome -> assertThat(outcome).matches("200 committed revision [0-9]+|500 unknown"))
                    .endsWith("500 unknown");
        }
    }

    @Test
    void when_a_state_changing_get_is_rejected_then_the_audit_line_names_the_caller() throws Exception {
        try (TestNode quiet = new TestNode(
                        "dc1",
                        Map.of("dc1", FreePorts.next()),
                        Authenticator.requiring(() -> TOKENS, InstantSource.system()),
                        null,
                        false);
                LogLines lines = LogLines.of("io.heliograph.audit")) {
            Map<String, String> writer = Map.of("Authorization", "Bearer writer.secret");
            quiet.client.call("GET", "/api/submit-masters-to-kv-stores", "", writer);
            assertThat(lines.messages())
                    .containsExactly(
                            "GET /api/submit-masters-to-kv-stores by writer (token) from 127.0.0.1: 403 refused");
        }
    }

    /** Clients of the orchestrator-compatible API take a response without {@code Code} for a success. */
    @ParameterizedTest
    @CsvSource({
        "/api/submit-masters-to-kv-stores, '', 401",
        "/api/clusters, '', 401",
        "/api/submit-masters-to-kv-stores, reader, 403",
        "/api/nosuch, boss, 404",
    })
    void when_a_request_under_api_is_rejected_then_the_response_has_a_code(String path, String caller, int status) {
        Reply reply = caller.isEmpty() ? node.client.get(path) : send("GET", path, caller);
        assertThat(reply.status()).isEqualTo(status);
        assertThat(reply.json().path("Code").asText()).isEqualTo("ERROR");
        assertThat(reply.json().path("Message").asText()).isNotEmpty().isEqualTo(reply.detail());
        assertThat(reply.json().has("Details")).isTrue();
        assertThat(reply.json().path("next").asText()).isNotEmpty();
    }

    @Test
    void when_state_changing_gets_are_disabled_then_they_are_rejected() throws Exception {
        try (TestNode quiet = new TestNode("dc1", Map.of("dc1", FreePorts.next()), Authenticator.open(), null, false)) {
            for (Router.RouteInfo route : quiet.routes()) {
                if (route.method().equals("GET") && route.access().changes()) {
                    Reply reply = quiet.client.get(example(route.pattern()));
                    assertThat(reply.status()).as(route.pattern()).isEqualTo(403);
                    assertThat(reply.detail()).contains("http.state-changing-gets is false");
                }
            }
            assertThat(quiet.client.get("/api/raft-status").status()).isEqualTo(200);
            assertThat(quiet.client.call("POST", "/v1/submit", "").status()).isEqualTo(200);
        }
    }

    @Test
    void when_ten_logins_failed_then_it_is_429_with_a_time_to_wait() throws Exception {
        Tokens tokens = tokens();
        try (TestNode other = new TestNode(
                "dc1",
                Map.of("dc1", FreePorts.next()),
                Authenticator.requiring(() -> tokens, InstantSource.system()),
                null,
                true)) {
            Map<String, String> wrong = Map.of("Authorization", "Bearer boss.wrong");
            for (int i = 0; i < 10; i++) {
                assertThat(other.client.call("GET", "/v1/node", "", wrong).status())
                        .isEqualTo(401);
            }
            Reply reply = other.client.call("GET", "/v1/node", "", wrong);
            assertThat(reply.status()).isEqualTo(429);
            assertThat(reply.headers().firstValueAsLong("Retry-After").orElse(0))
                    .isBetween(50L, 61L);
            assertThat(other.client.get("/health/live").status()).isEqualTo(200);
        }
    }

    @Test
    void when_a_hook_encodes_every_character_of_an_alias_then_the_audit_line_has_the_alias() throws Exception {
        try (TestNode own = newNode();
                LogLines lines = LogLines.of("io.heliograph.audit")) {
            own.client.call("POST", "/v1/clusters/%73%68%6f%70%2d%31/promotion", "{}", Map.of());

            assertThat(lines.messages()).anyMatch(line -> line.startsWith("POST /v1/clusters/shop-1/promotion by "));
        }
    }
}
