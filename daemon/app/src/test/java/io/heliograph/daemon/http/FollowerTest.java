package io.heliograph.daemon.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.core.fakes.LogLines;
import io.heliograph.daemon.http.Client.Reply;
import io.heliograph.raft.CommitOutcome;
import io.heliograph.testing.FreePorts;
import io.heliograph.testing.Patience;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Every node accepts every write and forwards it to the leader. */
@Isolated("captures the log of the whole JVM")
class FollowerTest {

    private TestNode leader;
    private TestNode follower;

    @BeforeEach
    void start() throws Exception {
        Map<String, Integer> ports = Map.of("dc1", FreePorts.next(), "dc2", FreePorts.next(), "dc3", FreePorts.next());
        leader = new TestNode("dc1", ports);
        follower = new TestNode("dc2", ports);
        TestNode.connect(leader, follower);
    }

    @AfterEach
    void stop() {
        follower.close();
        leader.close();
    }

    @Test
    void when_a_follower_gets_a_write_then_the_leader_appends_it_and_the_client_gets_the_outcome() {
        Reply put = follower.client.call(
                "PUT", "/v1/clusters/größe".replace("ö", "%C3%B6").replace("ß", "%C3%9F"), "{\"master\":\"db1:3306\"}");
        assertThat(put.status()).isEqualTo(200);
        assertThat(put.json().path("delivered").has("dc1")).isTrue();
        assertThat(leader.state.machine().state().clusters().get("größe")).isPresent();
        assertThat(follower.state.machine().state().clusters().get("größe")).isPresent();
        assertThat(follower.log.appended()).isZero();
    }

    @Test
    void when_a_follower_gets_a_write_then_only_its_audit_log_has_a_line() {
        try (LogLines lines = LogLines.of("io.heliograph.audit")) {
            follower.client.call("PUT", "/v1/kv/k", "{\"value\":\"1\"}");

            assertThat(lines.messages()).hasSize(1).allMatch(line -> line.matches(".*: 200 committed revision [0-9]+"));
        }
    }

    @Test
    void when_the_leader_rejects_a_write_then_the_client_gets_its_response() {
        Reply reply = follower.client.call("PUT", "/v1/clusters/nosuch/master", "{\"master\":\"db1:1\"}");
        assertThat(reply.status()).isEqualTo(404);
        assertThat(reply.type()).isEqualTo("application/problem+json");
        assertThat(reply.detail()).isEqualTo("no cluster has the alias 'nosuch'");
    }

    @Test
    void when_the_outcome_is_unknown_to_the_leader_then_the_follower_responds_so() {
        follower.state.beginGroup();
        leader.log.respondWith(new CommitOutcome.Unknown("lost touch"));
        Reply reply = follower.client.call("PUT", "/v1/kv/k", "{\"value\":\"1\"}");
        assertThat(reply.status()).isEqualTo(504);
        assertThat(reply.json().path("outcome").asText()).isEqualTo("unknown");
        assertThat(leader.log.appended()).isEqualTo(1);
    }

    @Test
    void when_scripts_call_a_follower_then_the_leader_responds() {
        leader.state.setMaster("a", "db1:1");
        follower.state.setMaster("a", "db1:1");
        Reply submit = follower.client.get("/api/submit-masters-to-kv-stores/a/");
        assertThat(submit.json().path("Message").asText()).isEqualTo("Submitted 5 masters");
        Reply check = follower.client.get("/api/routed-leader-check");
        assertThat(check.status()).isEqualTo(200);
        assertThat(check.body()).isEqualTo("\"OK\"");
    }

    @Test
    void when_two_nodes_forward_to_each_other_then_the_client_gets_503() {
        leader.log.becomeFollower("dc2");
        Reply reply = follower.client.call("PUT", "/v1/kv/k", "{\"value\":\"1\"}");
        assertThat(reply.status()).isEqualTo(503);
        assertThat(reply.detail()).contains("no leader within");
    }

    @Test
    void when_a_leader_is_found_while_a_write_waits_then_it_is_appended() {
        follower.log.loseLeader();
        follower.log.whenWaiting = () -> follower.log.becomeFollower("dc1");
        Reply reply = follower.client.call("PUT", "/v1/kv/k", "{\"value\":\"1\"}");
        assertThat(reply.status()).isEqualTo(200);
        assertThat(leader.log.appended()).isEqualTo(1);
    }

    @Test
    void when_the_leader_is_down_then_it_is_503_because_nothing_was_sent() {
        leader.close();
        Reply reply = follower.client.call("PUT", "/v1/kv/k", "{\"value\":\"1\"}");
        assertThat(reply.status()).isEqualTo(503);
        assertThat(reply.json().path("outcome").asText()).isEqualTo("refused");
    }

    @Test
    void when_the_leader_never_responds_then_the_outcome_is_unknown() {
        follower.client.call("PUT", "/v1/kv/k", "{\"value\":\"0\"}");
        leader.log.becomeSilent();
        Reply reply = follower.client.call("PUT", "/v1/kv/k", "{\"value\":\"1\"}");
        assertThat(reply.status()).isEqualTo(504);
        assertThat(reply.json().path("outcome").asText()).isEqualTo("unknown");
    }

    @Test
    void when_nodes_are_listed_then_those_that_do_not_respond_are_unreachable() {
        follower.delivery.open();
        await().atMost(Patience.seconds(10)).until(follower.delivery::isOpen);
        JsonNode nodes = follower.client.get("/v1/nodes").json();
        assertThat(nodes).hasSize(3);
        assertThat(nodes.at("/0/id").asText()).isEqualTo("dc1");
        assertThat(nodes.at("/0/role").asText()).isEqualTo("leader");
        assertThat(nodes.at("/0/reachable").asBoolean()).isTrue();
        assertThat(nodes.at("/1/role").asText()).isEqualTo("follower");
        assertThat(nodes.at("/1/reachable").asBoolean()).isTrue();
        assertThat(nodes.at("/2").toString()).isEqualTo("{\"id\":\"dc3\",\"reachable\":false,\"dataCentre\":\"dc3\"}");
    }
}
