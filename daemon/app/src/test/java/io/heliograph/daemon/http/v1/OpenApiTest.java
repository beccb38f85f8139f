package io.heliograph.daemon.http.v1;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.command.Command;
import io.heliograph.command.KnownStore;
import io.heliograph.core.auth.Role;
import io.heliograph.core.fakes.StateMachineFixture;
import io.heliograph.daemon.http.Client.Reply;
import io.heliograph.daemon.http.OpenApi;
import io.heliograph.daemon.http.OpenApi.Operation;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.daemon.http.Trio;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.failover.db.client.FakeDatabase;
import io.heliograph.fsm.StateMachine;
import io.heliograph.raft.CommitOutcome;
import io.heliograph.testing.Patience;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Compares {@code openapi.yaml} with the routes and the request records. The test client validates the responses of all
 * API tests; this one makes sure that the schemas are strict, and that no operation is left out.
 */
@Tag("ci")
class OpenApiTest {

    /** Operations that have responded with a success. */
    private final Set<String> succeeded = new TreeSet<>();

    /**
     * @param body JSON with single quotes
     */
    private JsonNode call(TestNode node, String method, String path, String body, int status) {
        Reply reply = node.client.call(method, path, body.replace('\'', '"'));
        assertThat(reply.status()).as("%s %s: %s", method, path, reply.body()).isEqualTo(status);
        if (status < 300) {
            succeeded.add(OpenApi.find(method, path).orElseThrow().toString());
        }
        return reply.json();
    }

    private JsonNode get(TestNode node, String path) {
        return call(node, "GET", path, "", 200);
    }

    @Test
    void when_routes_are_listed_then_the_document_has_the_same_with_the_same_roles() throws Exception {
        Map<String, String> documented = new TreeMap<>();
        OpenApi.OPERATIONS.forEach(each ->
                documented.put(each.toString(), each.definition().path("x-role").asText()));
        Map<String, String> routes = new TreeMap<>();
        try (TestNode node = TestNode.alone()) {
            assertThat(node.client.get("/v1/openapi.yaml").body()).startsWith("openapi: ");
            for (Router.RouteInfo route : node.routes()) {
                if (!route.pattern().startsWith("/api/") && !route.pattern().matches("/((ui|docs)/.*)?")) {
                    Role role = route.access().role();
                    routes.put(
                            route.method() + " " + route.pattern().replace("*}", "}"),
                            role == null ? "none" : role.word());
                }
            }
        }
        assertThat(documented).isEqualTo(routes);
    }

    @Test
    void when_a_client_is_generated_then_every_operation_has_an_id_of_its_own() {
        assertThat(OpenApi.OPERATIONS)
                .extracting(each -> each.definition().path("operationId").asText())
                .doesNotHaveDuplicates()
                .allMatch(id -> id.matches("[a-z][A-Za-z]+"));
    }

    @Test
    void when_the_document_has_a_reference_then_its_target_exists() {
        assertThat(OpenApi.DOCUMENT.findValuesAsText("$ref"))
                .hasSizeGreaterThan(50)
                .noneMatch(
                        reference -> OpenApi.DOCUMENT.at(reference.substring(1)).isMissingNode());
    }

    @Test
    void when_a_schema_describes_an_object_then_it_allows_no_undocumented_fields() {
        assertThat(objectSchemas(OpenApi.DOCUMENT))
                .hasSizeGreaterThan(50)
                .allMatch(schema -> schema.has("additionalProperties"));
    }

    private static Stream<JsonNode> objectSchemas(JsonNode node) {
        boolean isObject = node.has("properties") || node.path("type").asText().equals("object");
        return Stream.concat(
                isObject ? Stream.of(node) : Stream.empty(), node.valueStream().flatMap(OpenApiTest::objectSchemas));
    }

    @Test
    void when_an_operation_has_a_body_then_it_accepts_the_documented_fields_and_no_others() throws Exception {
        List<Operation> withBody = OpenApi.OPERATIONS.stream()
                .filter(each -> each.definition().has("requestBody"))
                .toList();
        try (TestNode node = TestNode.alone()) {
            node.state.setMaster("a", "db1:1");
            call(node, "PATCH", "/v1/clusters/a", "{'addServers':['db1:1','db2:1']}", 200);
            assertThat(withBody).isNotEmpty().allSatisfy(operation -> {
                String path = operation.template().replaceAll("\\{\\w+}", "a");
                String detail = call(node, operation.method(), path, "[]", 400)
                        .path("detail")
                        .asText();
                assertThat(operation
                                .definition()
                                .at("/requestBody/content/application~1json/schema/properties")
                                .fieldNames())
                        .toIterable()
                        .containsExactlyInAnyOrder(
                                detail.replaceAll(".*\\[|]", "").split(", "));
            });
        }
    }

    @Test
    void when_every_operation_is_called_then_its_response_matches_its_schema() throws Exception {
        callGroup();
        callMonitoringNode();

        // the other two are not JSON
        assertThat(OpenApi.OPERATIONS)
                .filteredOn(each -> each.template().matches("/v1/(?!events|openapi).*"))
                .extracting(Operation::toString)
                .containsExactlyInAnyOrderElementsOf(succeeded);
    }

    private void callGroup() throws Exception {
        try (Trio trio = new Trio().open()) {
            TestNode node = trio.dc1;
            Trio.takeDown(trio.dc2);
            trio.setMaster("orders", "db1:1");
            call(node, "PUT", "/v1/clusters/orders?wait=local&timeout=30s", "{'master':'db2:1'}", 200);
            call(node, "PUT", "/v1/clusters/orders/master", "{'master':'db3:1','reason':'x'}", 200);
            call(node, "PUT", "/v1/clusters/orders/master", "{'master':'db4:1','expected':'db9:1'}", 409);
            call(node, "POST", "/v1/clusters/orders/submit", "", 200);
            call(node, "PUT", "/v1/clusters/later/declaration", "{'dryRun':true}", 200);
            call(node, "PUT", "/v1/clusters/later/declaration", "{}", 200);
            get(node, "/v1/declarations");
            get(node, "/v1/clusters?waiting=true");
            call(node, "POST", "/v1/submit", "", 200);
            call(node, "POST", "/v1/clusters/orders/rename", "{'alias':'shop'}", 200);
            call(node, "POST", "/v1/clusters/shop/rename", "{'alias':'orders'}", 200);
            call(node, "PUT", "/v1/kv/plain/key", "{'value':'2'}", 200);
            call(node, "POST", "/v1/tokens", "{'name':'ci','role':'write','clusters':['a*'],'expiresIn':'1d'}", 200);
            trio.dc3.log.close();
            for (String path : List.of(
                    "nodes",
                    "clusters",
                    "kv",
                    "kv?store=internal",
                    "history",
                    "members",
                    "pending",
                    "overview",
                    "tokens")) {
                assertThat(get(node, "/v1/" + path)).as(path).isNotEmpty();
            }
            for (String path : List.of(
                    "node",
                    "status",
                    "clusters/orders",
                    "kv/plain/key",
                    "epoch?everywhere=true",
                    "snapshots/newest",
                    "debug")) {
                get(node, "/v1/" + path);
            }
            for (String path : List.of("snapshots", "reload", "notify", "stores/internal/adopt")) {
                call(node, "POST", "/v1/" + path, "", 200);
            }
            for (String path : List.of("tokens/ci", "kv/plain/key", "clusters/orders?deleteKeys=true", "members/dc3")) {
                call(node, "DELETE", "/v1/" + path, "", 200);
            }
            call(node, "PUT", "/v1/epoch", "{'atLeast':2}", 200);
            call(node, "POST", "/v1/members", "{'id':'dc9','raft':'h:1','http':'http://h:2'}", 200);
            node.commit(new Command.RecordStores(
                    "dc2", List.of(new KnownStore("dc2", "dc2", "consul", "consul", null).asMissing())));
            call(node, "PUT", "/v1/members/dc2", "{'raft':'h:3','http':'http://h:4'}", 200);
            call(node, "DELETE", "/v1/members/dc2/stores/consul", "", 200);
            call(node, "POST", "/v1/leader", "{'to':'dc2'}", 200);
        }
        try (TestNode node = TestNode.alone()) {
            node.log.becomeLeader();
            StateMachine machine = node.state.machine();
            machine.restore(machine.snapshotOfNextEpoch(7, 0, StateMachineFixture.RESTORE_ADMIN, List.of()));
            call(node, "POST", "/v1/tokens/restore-1/confirm", "", 200);
        }
    }

    /** A switchover from the first server to the second, and then a failover. */
    private void callMonitoringNode() throws Exception {
        try (FakeDatabase one = new FakeDatabase(1, true);
                FakeDatabase two = new FakeDatabase(2, true);
                FakeDatabase three = new FakeDatabase(3, true);
                TestNode node = TestNode.monitoring()) {
            two.follow(one);
            three.follow(one);
            one.write();
            node.state.setMaster("orders", one.address().toString());
            String orders = "/v1/clusters/orders";
            String servers = "'servers':['%s','%s','%s']".formatted(one.address(), two.address(), three.address());

            assertThat(call(node, "POST", "/v1/discover", "{" + servers + "}", 200)
                            .path("servers"))
                    .hasSize(3);
            call(
                    node,
                    "PUT",
                    orders,
                    "{'master':'" + one.address() + "'," + servers + ",'dataCentres':{'" + one.address() + "':'dc1'}}",
                    200);
            call(
                    node,
                    "PATCH",
                    orders,
                    "{'autoFailover':true,'maxDataLoss':'5s','acceptUnboundedLoss':true,'prefer':['" + two.address()
                            + "']}",
                    200);
            call(node, "POST", orders + "/acknowledge", "", 200);
            call(
                    node,
                    "POST",
                    orders + "/unsafe/accept-data",
                    "{'server':'" + three.address() + "','dryRun':true}",
                    200);
            call(node, "POST", orders + "/unsafe/accept-data", "{'server':'" + three.address() + "'}", 200);
            call(node, "POST", orders + "/unsafe/declare-stopped", "{'server':'" + three.address() + "'}", 200);
            assertThat(call(node, "POST", orders + "/rejoin", "{'server':'" + one.address() + "'}", 409)
                            .at("/blockers/0/name")
                            .asText())
                    .isEqualTo("invalid-candidate");
            call(node, "POST", orders + "/rejoin", "{'server':'" + three.address() + "'}", 200);
            call(node, "POST", orders + "/rebuild", "{'server':'" + one.address() + "'}", 409);
            call(node, "POST", orders + "/rebuild", "{'server':'" + one.address() + "','dryRun':true}", 200);
            call(node, "POST", orders + "/abort", "", 200);
            call(node, "PUT", orders + "/maintenance/" + three.address(), "{'for':'1h','reason':'upgrade'}", 200);
            node.commit(new Command.RaiseLevel(Command.MaintainDataCentre.LEVEL));
            call(node, "PUT", "/v1/maintenance/dc1", "{'for':'1h'}", 200);
            call(node, "DELETE", "/v1/maintenance/dc1", "", 200);
            call(node, "POST", orders + "/switchover", "{'fromDataCentre':'dc2'}", 200);
            call(node, "POST", "/v1/unsafe/release-failovers", "", 200);
            call(node, "PUT", "/v1/pause", "{'for':'1h'}", 200);
            call(node, "PUT", orders + "/pause", "{'for':'1h'}", 200);
            for (String path : List.of(orders + "/maintenance/" + three.address(), orders + "/pause", "/v1/pause")) {
                call(node, "DELETE", path, "", 200);
            }
            awaitTopology(node, "/readiness/candidate", two.address().toString());
            call(node, "POST", orders + "/promotion", "{'master':'" + one.address() + "'}", 200);
            call(node, "POST", orders + "/doctor", "{}", 200);
            String declaration = "{'servers':['" + one.address() + "','" + two.address() + "']}";
            call(
                    node,
                    "POST",
                    "/v1/clusters/new/doctor",
                    "{'allowUsers':['x'],'declaration':" + declaration + "}",
                    200);
            assertThat(call(node, "POST", orders + "/switchover", "{'dryRun':true}", 200)
                            .at("/readiness/ready")
                            .asBoolean())
                    .isTrue();
            assertThat(call(node, "PATCH", orders, "{'prefer':['" + three.address() + "']}", 200)
                            .at("/cluster/readiness/candidate")
                            .asText())
                    .as("assessed after the write")
                    .isEqualTo(three.address().toString());
            assertThat(call(node, "POST", orders + "/switchover", "{'candidate':'db9:1'}", 409)
                            .path("blockers"))
                    .isNotEmpty();
            call(node, "POST", orders + "/switchover", "{'candidate':'" + two.address() + "'}", 200);
            awaitTopology(node, "/lastOperation/phase", "done");
            awaitTopology(node, "/condition", "none");

            two.down();
            awaitTopology(node, "/condition", "dead-master");
            assertThat(get(node, "/v1/status").path("problems")).isNotEmpty();
            get(node, orders);
            call(node, "POST", orders + "/failover", "{}", 200);
            assertThat(get(node, "/v1/history")).hasSize(2);
            assertThat(get(node, "/v1/overview").path("clusters")).hasSize(1);
            call(node, "PATCH", orders, "{'monitor':false}", 200);
        }
    }

    private void awaitTopology(TestNode node, String field, String value) {
        await().atMost(Patience.seconds(20))
                .untilAsserted(() -> assertThat(get(node, "/v1/clusters/orders/topology")
                                .at(field)
                                .asText())
                        .isEqualTo(value));
    }

    @Test
    void when_quorum_or_stores_are_missing_then_the_responses_match_their_schemas() throws Exception {
        try (TestNode node = TestNode.alone()) {
            Trio.takeDown(node);
            node.delivery.open();
            call(node, "PUT", "/v1/clusters/x?wait=local&timeout=100ms", "{'master':'db1:1'}", 202);
            node.log.loseLeader();
            get(node, "/v1/node");
            get(node, "/v1/status");
            call(node, "PUT", "/v1/clusters/y", "{'master':'db1:1'}", 503);
            node.log.becomeLeader();
            node.log.respondWith(new CommitOutcome.Unknown("timeout"));
            call(node, "PUT", "/v1/clusters/y", "{'master':'db1:1'}", 504);
            node.caughtUp = false;
            call(node, "GET", "/v1/clusters", "", 503);
        }
    }
}
