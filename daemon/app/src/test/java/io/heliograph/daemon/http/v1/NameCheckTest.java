package io.heliograph.daemon.http.v1;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.failover.Monitoring;
import io.heliograph.daemon.http.Client.Reply;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Addresses and aliases that are nearly right, on every route that accepts one. */
class NameCheckTest {
    private TestNode node;

    @BeforeEach
    void start() throws IOException {
        node = TestNode.alone();
        node.masters.add("orders", HostPort.parse("db1:3306"), false, null);
        node.monitor("orders", Monitoring.Kind.MYSQL, List.of(HostPort.parse("db1:3306"), HostPort.parse("db9:3306")));
        node.masters.add("shop", HostPort.parse("db2:3306"), false, null);
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private Reply call(String method, String path, String body) {
        return node.client.call(method, path, body.replace('\'', '"'));
    }

    private Reply publish(String alias, String master) {
        return call(
                "PUT", "/v1/clusters/" + alias + "/master", "{'master':'" + master + "','register':true,'force':true}");
    }

    private List<Reply> registerInEveryWay(String alias) {
        return List.of(
                publish(alias, "db3:3306"),
                call("PUT", "/v1/clusters/" + alias, "{'master':'db3:3306'}"),
                call("PUT", "/v1/clusters/" + alias, "{'master':'db3:3306','servers':['db4:3306']}"),
                call("PUT", "/v1/clusters/" + alias + "/declaration", "{}"),
                call("PUT", "/v1/clusters/" + alias + "/declaration", "{'dryRun':true}"),
                call("POST", "/v1/clusters/shop/rename", "{'alias':'" + alias + "'}"),
                node.client.get("/api/set-cluster-alias/shop?alias=" + alias));
    }

    private List<String> aliases() {
        assertThat(node.state.machine().state().clusters().waiting()).isEmpty();
        return node.state.machine().state().clusters().all().stream()
                .map(RegisteredCluster::alias)
                .toList();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "127.0.43.010",
                "10.1",
                "167772161",
                "0x7f.0.0.1",
                "10.0.0.256",
                "10.0.0.1.",
                "10.0.0.1.5",
                "10..0.1",
                "[::ffff:10.0.0.010]",
                "0.0.0.0",
                "0",
                "[::]",
                "[0:0:0:0:0:0:0:0]",
                "[::ffff:0.0.0.0]"
            })
    void when_a_numeric_host_is_not_canonical_or_unspecified_then_every_route_refuses_it(String host) {
        String address = host + ":3306";
        int appended = node.log.appended();
        assertThat(List.of(
                        publish("shop", address),
                        publish("new", address),
                        call("POST", "/v1/clusters/orders/promotion", "{'master':'" + address + "'}"),
                        call("PUT", "/v1/clusters/new", "{'master':'" + address + "','unresolvedOk':true}"),
                        call("PUT", "/v1/clusters/new", "{'master':'db3:3306','servers':['" + address + "']}"),
                        call("PATCH", "/v1/clusters/orders", "{'addServers':['" + address + "']}"),
                        call("POST", "/v1/discover", "{'kind':'mysql','servers':['" + address + "']}"),
                        call("PUT", "/v1/clusters/orders/declaration", "{'servers':['db1:3306','" + address + "']}"),
                        call("POST", "/v1/members", "{'id':'dc2','raft':'" + address + "','http':'http://dc2:3000'}")))
                .allSatisfy(reply -> {
                    assertThat(reply.status()).as(reply.body()).isEqualTo(400);
                    assertThat(reply.detail()).contains(address);
                });
        assertThat(node.log.appended()).isEqualTo(appended);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "10.0.0.10",
                "255.0.100.0",
                "[2001:db8::1]",
                "[::1]",
                "[::ffff:10.0.0.1]",
                "db.1",
                "1.db",
                "0xdb1.example",
                "1e3"
            })
    void when_a_host_is_unambiguous_then_it_is_published(String host) {
        assertThat(publish("shop", host + ":3306").status()).isEqualTo(200);
    }

    @ParameterizedTest
    @ValueSource(strings = {"-eu", "--all", "~root", "=ls", "a=~", "a=b:~"})
    void when_a_new_alias_would_break_a_printed_command_then_every_route_refuses_it(String alias) {
        assertThat(registerInEveryWay(alias))
                .allSatisfy(reply -> assertThat(reply.body()).contains("would not work in a command"));
        assertThat(aliases()).containsExactly("orders", "shop");
    }

    @ParameterizedTest
    @ValueSource(strings = {"ORDERS", "oRders"})
    void when_a_new_alias_differs_from_another_only_by_case_then_every_route_refuses_it(String alias) {
        assertThat(registerInEveryWay(alias))
                .allSatisfy(reply -> assertThat(reply.body()).contains("'orders' only by case"));
        assertThat(aliases()).containsExactly("orders", "shop");
    }

    @Test
    void when_an_alias_is_declared_or_removed_then_its_other_spellings_are_refused_or_free() {
        call("PUT", "/v1/clusters/Later/declaration", "{}");
        assertThat(publish("later", "db3:3306").status()).isEqualTo(409);
        assertThat(publish("Later", "db3:3306").status()).isEqualTo(200);
        assertThat(call("POST", "/v1/clusters/Later/rename", "{'alias':'LATER'}")
                        .status())
                .isEqualTo(200);
        call("DELETE", "/v1/clusters/LATER", "");
        assertThat(publish("later", "db3:3306").status()).isEqualTo(200);
    }

    @Test
    void when_such_names_are_stored_already_then_their_clusters_take_new_masters() {
        for (String alias : List.of("-eu", "ORDERS")) {
            node.state.setMaster(alias, "127.0.43.010:3306");
        }
        node.state.machine().restore(node.state.machine().snapshot());

        for (String alias : List.of("-eu", "ORDERS")) {
            assertThat(publish(alias, "127.0.43.010:3306").status()).isEqualTo(200);
            assertThat(call(
                                    "PUT",
                                    "/v1/clusters/" + alias + "/master",
                                    "{'master':'db5:3306','expected':'127.0.43.010:3306'}")
                            .status())
                    .isEqualTo(200);
        }
        assertThat(call("POST", "/v1/clusters/-eu/rename", "{'alias':'eu'}").status())
                .isEqualTo(200);
    }

    @Test
    void when_the_master_belongs_to_another_cluster_then_it_is_published_with_a_warning() {
        assertThat(List.of(publish("shop", "db1:3306"), call("PUT", "/v1/clusters/new", "{'master':'db1:3306'}")))
                .allSatisfy(reply -> assertThat(reply.json().at("/warnings/0").asText())
                        .contains("also belongs to the cluster orders"));
        assertThat(publish("shop", "db2:3306").json().has("warnings")).isFalse();
    }
}
