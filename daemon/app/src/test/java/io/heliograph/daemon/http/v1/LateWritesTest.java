package io.heliograph.daemon.http.v1;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command;
import io.heliograph.command.Master;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.daemon.http.Client.Reply;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A write that arrives after one that was requested later. */
class LateWritesTest {
    private static final String ORDERS = "/v1/clusters/orders";

    /** Two requests, each as a method, a path and perhaps a body. */
    record Pair(String earlier, String later) {}

    private TestNode node;

    @BeforeEach
    void start() throws IOException {
        node = TestNode.alone();
        node.masters.raiseLevel(Command.Stamped.LEVEL);
        node.masters.add("orders", HostPort.parse("db1:3306"), false, null);
        node.monitor(
                "orders",
                Monitoring.Kind.MYSQL,
                Stream.of("db1:3306", "db2:3306", "db3:3306")
                        .map(HostPort::parse)
                        .toList());
        node.masters.add("shop", HostPort.parse("db5:3306"), false, null);
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private String stamp() {
        return node.client
                .get("/health/live?stamp")
                .headers()
                .firstValue("Set-Cookie")
                .orElseThrow()
                .split(";", -1)[0];
    }

    /** @param cookie empty for none */
    private Reply send(String request, String cookie) {
        String[] parts = (request + " ").split(" ", 3);
        return node.client.call(
                parts[0],
                parts[1],
                parts[2].strip().replace('\'', '"'),
                cookie.isEmpty() ? Map.of() : Map.of("Cookie", cookie));
    }

    private static String publish(String host, String more) {
        return "PUT " + ORDERS + "/master {'master':'" + host + ":3306'" + more + "}";
    }

    private RegisteredCluster orders() {
        return node.state.machine().state().clusters().get("orders").orElseThrow();
    }

    static List<Pair> conflicts() {
        return List.of(
                new Pair(publish("db2", ""), publish("db3", "")),
                new Pair(publish("db2", ""), publish("db1", "")),
                new Pair(publish("db2", ",'force':true"), publish("db3", ",'generation':7")),
                new Pair(publish("db2", ",'generation':7"), publish("db3", "")),
                new Pair("POST " + ORDERS + "/promotion {'master':'db2:3306'}", publish("db3", "")),
                new Pair("DELETE " + ORDERS, publish("db3", "")),
                new Pair("DELETE " + ORDERS + "?deleteKeys=true", "PUT " + ORDERS + " {'master':'db1:3306'}"),
                new Pair(publish("db2", ",'register':true"), "DELETE " + ORDERS),
                new Pair("PUT /v1/clusters/shop {'master':'db5:3306'}", "DELETE /v1/clusters/shop"),
                new Pair("PUT /v1/clusters/shop/declaration {}", "POST /v1/clusters/shop/rename {'alias':'store'}"),
                new Pair(
                        "POST /v1/clusters/shop/rename {'alias':'store'}",
                        "PUT /v1/clusters/shop/master {'master':'db6:3306'}"),
                new Pair("PATCH " + ORDERS + " {'monitor':false}", "PATCH " + ORDERS + " {'addServers':['db4:3306']}"),
                new Pair(
                        "PATCH " + ORDERS + " {'monitor':false}",
                        "PUT " + ORDERS + " {'master':'db1:3306','servers':['db2:3306']}"),
                new Pair("DELETE " + ORDERS + "/pause", "PUT " + ORDERS + "/pause {'for':'1h'}"),
                new Pair("PUT /v1/pause {'for':'1h'}", "DELETE /v1/pause"),
                new Pair(
                        "PUT " + ORDERS + "/maintenance/db2:3306 {'for':'1h'}",
                        "DELETE " + ORDERS + "/maintenance/db2:3306"),
                new Pair("PUT /v1/kv/k {'value':'old'}", "PUT /v1/kv/k {'value':'new'}"),
                new Pair("DELETE /v1/kv/k", "PUT /v1/kv/k {'value':'new'}"),
                new Pair(
                        "DELETE /v1/members/dc2",
                        "POST /v1/members {'id':'dc2','raft':'10.0.0.2:1','http':'http://dc2:3000'}"));
    }

    @ParameterizedTest
    @MethodSource("conflicts")
    void when_the_earlier_request_arrives_last_then_it_is_refused(Pair pair) {
        String stamp = stamp();
        Reply later = send(pair.later(), "");
        assertThat(later.status()).as(later.body()).isEqualTo(200);

        Reply late = send(pair.earlier(), stamp);
        assertThat(late.status()).as(late.body()).isEqualTo(409);
        assertThat(late.detail()).contains("would undo a later change");
    }

    @Test
    void when_a_key_is_deleted_before_its_creation_arrives_then_it_is_not_created() {
        String stamp = stamp();
        assertThat(send("DELETE /v1/kv/k", "").status()).isEqualTo(404);
        assertThat(send("PUT /v1/kv/k {'value':'old'}", stamp).status()).isEqualTo(409);
    }

    @Test
    void when_the_stale_write_lands_while_the_later_one_is_on_its_way_then_the_later_one_succeeds() {
        String earlier = stamp();
        String later = stamp();
        assertThat(send(publish("db2", ""), earlier).status()).isEqualTo(200);
        assertThat(send(publish("db3", ""), later).status()).isEqualTo(200);
        assertThat(send(publish("db2", ""), earlier).status())
                .as("its repetition")
                .isEqualTo(409);
        assertThat(orders().master().address().host()).isEqualTo("db3");
    }

    static List<Pair> independent() {
        return List.of(
                new Pair(publish("db2", ",'generation':8"), publish("db3", ",'generation':7")),
                new Pair(publish("db2", ",'generation':8"), publish("db2", "")),
                new Pair(publish("db2", ""), "PUT " + ORDERS + " {'master':'db1:3306'}"),
                new Pair(publish("db2", ""), "PUT " + ORDERS + "/pause {'for':'1h'}"),
                new Pair(publish("db2", ""), publish("db3", ",'expected':'db9:3306'")),
                new Pair(publish("db2", ""), "PUT /v1/clusters/orders2 {'master':'db7:3306'}"),
                new Pair("PUT /v1/kv/k {'value':'1'}", "PUT /v1/kv/k/below {'value':'2'}"));
    }

    @ParameterizedTest
    @MethodSource("independent")
    void when_the_earlier_request_undoes_nothing_then_it_is_committed(Pair pair) {
        String stamp = stamp();
        send(pair.later(), "");
        Reply late = send(pair.earlier(), stamp);
        assertThat(late.status()).as(late.body()).isEqualTo(200);
    }

    @Test
    void when_the_nodes_have_changed_the_master_meanwhile_then_the_late_publish_is_refused() {
        String stamp = stamp();
        Master detected = new Master(HostPort.parse("db3:3306"), "", "");
        node.commit(new Command.SetDetectedMaster(
                new Command.SetMaster("orders", "mysql/master", detected, null, false, "", 0, 0),
                orders().revision().value()));

        assertThat(send(publish("db2", ""), stamp).status()).isEqualTo(409);
        assertThat(orders().master().address().host()).isEqualTo("db3");
    }

    @Test
    void when_a_stamp_is_from_the_future_then_it_blocks_no_later_write() {
        send(publish("db2", ""), "heliograph-stamp=999999999999999999");
        assertThat(node.state.machine().state().latestWrites().newestStamp()).isLessThan(999_999_999_999_999_999L);
        assertThat(send(publish("db3", ""), stamp()).status()).isEqualTo(200);
        assertThat(send(publish("db2", ""), "heliograph-stamp=soon").status()).isEqualTo(400);
    }

    @Test
    void when_a_browser_or_a_plain_health_check_asks_then_it_gets_no_cookie() {
        assertThat(List.of(
                        node.client.get("/health/live"),
                        node.client.call("GET", "/health/live?stamp", "", Map.of("Accept-Language", "en"))))
                .allSatisfy(reply ->
                        assertThat(reply.headers().firstValue("Set-Cookie")).isEmpty());
    }
}
