package io.heliograph.daemon.http.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.failover.Monitoring;
import io.heliograph.core.auth.Authenticator;
import io.heliograph.core.auth.Tokens;
import io.heliograph.daemon.http.Client.Reply;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import io.heliograph.testing.FreePorts;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What a write token for {@code orders} and {@code eu-*} can change, on every route. */
class LimitedTokenTest {

    /**
     * @param body {@code {server}} stands for a server, as in the pattern
     * @param status of a request about the token's own cluster and replica
     */
    private record Allowed(String method, String pattern, String body, int status) {
        String route() {
            return method + " " + pattern;
        }
    }

    /**
     * The token gets 403 on all other routes that change state. The node has no database login, so a switchover and a
     * failover end with that blocker, and a promotion with 404.
     */
    private static final List<Allowed> ALLOWED = List.of(
            new Allowed("PUT", "/v1/clusters/{alias}", "{'master':'{server}'}", 200),
            new Allowed("PUT", "/v1/clusters/{alias}/declaration", "{'servers':['db1:3306','{server}']}", 403),
            new Allowed("PATCH", "/v1/clusters/{alias}", "{'addServers':['{server}']}", 403),
            new Allowed("POST", "/v1/clusters/{alias}/acknowledge", "", 200),
            new Allowed("POST", "/v1/clusters/{alias}/unsafe/declare-stopped", "{'server':'{server}'}", 200),
            new Allowed("POST", "/v1/clusters/{alias}/rejoin", "{'server':'{server}'}", 409),
            new Allowed("PUT", "/v1/clusters/{alias}/pause", "{'for':'1h'}", 200),
            new Allowed("DELETE", "/v1/clusters/{alias}/pause", "", 200),
            new Allowed("PUT", "/v1/clusters/{alias}/maintenance/{server}", "{'for':'1h'}", 200),
            new Allowed("DELETE", "/v1/clusters/{alias}/maintenance/{server}", "", 200),
            new Allowed("POST", "/v1/clusters/{alias}/switchover", "{'candidate':'{server}','dryRun':true}", 200),
            new Allowed("POST", "/v1/clusters/{alias}/failover", "{'candidate':'{server}'}", 409),
            new Allowed("POST", "/v1/clusters/{alias}/doctor", "", 200),
            new Allowed("POST", "/v1/clusters/{alias}/abort", "", 200),
            new Allowed("POST", "/v1/clusters/{alias}/promotion", "{'master':'{server}'}", 200),
            new Allowed("POST", "/v1/clusters/{alias}/submit", "", 200),
            new Allowed("PUT", "/v1/clusters/{alias}/master", "{'master':'{server}','force':true}", 200),
            new Allowed("POST", "/v1/clusters/{alias}/rename", "{'alias':'orders'}", 403),
            new Allowed("DELETE", "/v1/clusters/{alias}", "", 200));

    private TestNode node;

    @BeforeEach
    void start() throws Exception {
        Tokens tokens = RouteAccessTest.tokens();
        node = new TestNode(
                "dc1",
                Map.of("dc1", FreePorts.next()),
                Authenticator.requiring(() -> tokens, InstantSource.system()),
                null,
                true);
        monitor("orders", "db1:3306", "db2:3306");
        monitor("payments", "db3:3306", "db4:3306");
        node.masters.add("shop", HostPort.parse("db5:3306"), false, null);
    }

    private void monitor(String alias, String master, String replica) {
        node.masters.add(alias, HostPort.parse(master), false, null);
        node.monitor(alias, Monitoring.Kind.MYSQL, List.of(HostPort.parse(master), HostPort.parse(replica)));
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private Reply send(String method, String pattern, String body, String alias, String server) {
        String path = pattern.replaceAll("\\{(alias|hint)}", alias)
                .replace("{server}", server)
                .replace("{host}/{port}", server.replace(':', '/'))
                .replaceAll("\\{[a-z]+\\*?}", "x");
        return node.client.call(
                method,
                path,
                body.replace("{server}", server).replace('\'', '"'),
                Map.of("Authorization", "Bearer hook.secret"));
    }

    private Reply send(Allowed allowed, String alias, String server) {
        return send(allowed.method, allowed.pattern, allowed.body, alias, server);
    }

    @Test
    void when_the_token_names_its_own_cluster_then_only_the_listed_routes_admit_it() {
        List<String> listed = ALLOWED.stream().map(Allowed::route).toList();
        assertThat(node.routes())
                .filteredOn(route -> route.access().changes() || route.access().isAudited())
                .filteredOn(route -> !listed.contains(route.method() + " " + route.pattern()))
                .isNotEmpty()
                .allSatisfy(route -> assertThat(send(route.method(), route.pattern(), "", "orders", "db2:3306")
                                .status())
                        .isEqualTo(403));

        for (Allowed allowed : ALLOWED) {
            Reply reply = send(allowed, "orders", "db2:3306");
            assertThat(reply.status()).as(allowed + reply.body()).isEqualTo(allowed.status);
        }
    }

    @Test
    void when_the_token_names_another_cluster_or_an_address_then_every_change_is_forbidden() {
        int appended = node.log.appended();
        for (String cluster : List.of("payments", "orders2", "db1:3306", "eu-db:3306")) {
            assertThat(node.routes())
                    .filteredOn(route -> route.access().changes())
                    .allSatisfy(route -> assertThat(send(route.method(), route.pattern(), "", cluster, "db4:3306")
                                    .status())
                            .isEqualTo(403));
        }
        assertThat(send("POST", "/v1/clusters/{alias}/rename", "{'alias':'users'}", "orders", "")
                        .status())
                .isEqualTo(403);
        assertThat(node.log.appended()).isEqualTo(appended);
    }

    @Test
    void when_the_token_names_a_server_of_another_cluster_then_nothing_is_committed() {
        int appended = node.log.appended();
        Stream.of("db3:3306", "db4:3306", "db5:3306", "DB4.:3306", "10.0.0.4:3306", "10.0.0.5:3306")
                .forEach(server -> {
                    assertThat(ALLOWED)
                            .filteredOn(allowed -> allowed.body.contains("'master'"))
                            .allSatisfy(allowed -> assertThat(
                                            send(allowed, "orders", server).detail())
                                    .contains(server + " is a server of"));
                    ALLOWED.stream()
                            .filter(allowed -> allowed.toString().contains("{server}"))
                            .forEach(allowed -> send(allowed, "orders", server));
                    assertThat(register(server).status()).isEqualTo(403);
                });
        assertThat(node.log.appended()).isEqualTo(appended);

        assertThat(register("db5:3307").status()).isEqualTo(200);
        assertThat(register("db6:3306").status()).isEqualTo(200);
    }

    @Test
    void when_an_admin_has_named_a_server_for_two_clusters_then_the_token_can_publish_it() {
        monitor("reports", "db1:3306", "db2:3306");

        assertThat(send("PUT", "/v1/clusters/{alias}/master", "{'master':'{server}'}", "orders", "db2:3306")
                        .status())
                .isEqualTo(200);
    }

    private Reply register(String server) {
        return send("PUT", "/v1/clusters/{alias}/master", "{'master':'{server}','register':true}", "eu-new", server);
    }

    @Test
    void when_a_cluster_is_monitored_then_only_an_admin_renames_it_and_learns_of_other_logins() {
        assertThat(List.of(
                        rename("hook", "orders", "eu-1"),
                        rename("writer", "orders", "x"),
                        setAlias("writer", "orders", "x"),
                        setAlias("writer", "db1:3306", "x")))
                .allSatisfy(reply -> {
                    assertThat(reply.status()).isEqualTo(403);
                    assertThat(reply.detail()).contains("renaming a monitored cluster needs admin");
                });
        assertThat(rename("writer", "shop", "store").status()).isEqualTo(200);

        assertThat(rename("boss", "orders", "sales").body()).contains("sales").doesNotContain("logins");
        assertThat(rename("boss", "sales", TestNode.WITH_OWN_LOGINS).body()).contains("logins have changed");
        assertThat(setAlias("boss", "db1:3306", "orders").body()).contains("logins have changed");
    }

    @Test
    void when_callers_pause_automatic_failover_then_each_caller_and_reason_is_recorded() {
        String body = "{\"for\":\"1h\",\"reason\":\"%s\"}";
        node.client.call("PUT", "/v1/pause", body.formatted("rewiring"), as("boss"));
        node.client.call("PUT", "/v1/clusters/orders/pause", body.formatted("upgrade"), as("hook"));

        ReplicatedState state = node.state.machine().state();
        assertThat(List.of(
                        state.pause(),
                        state.clusters()
                                .get("orders")
                                .orElseThrow()
                                .restrictions()
                                .pauseOf(null)))
                .extracting(pause -> pause.by() + ": " + pause.reason())
                .containsExactly("boss, token: rewiring", "hook, token: upgrade");
    }

    private Reply rename(String caller, String from, String to) {
        return node.client.call("POST", "/v1/clusters/" + from + "/rename", "{\"alias\":\"" + to + "\"}", as(caller));
    }

    private Reply setAlias(String caller, String hint, String to) {
        return node.client.call("GET", "/api/set-cluster-alias/" + hint + "?alias=" + to, "", as(caller));
    }

    private static Map<String, String> as(String caller) {
        return Map.of("Authorization", "Bearer " + caller + ".secret");
    }
}
