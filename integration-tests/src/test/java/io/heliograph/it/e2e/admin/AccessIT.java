package io.heliograph.it.e2e.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.TestCredentials;
import io.heliograph.it.e2e.DataCentres;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.Map;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Three nodes that require TLS and authentication from every client and from each other. */
@Tag("ci")
class AccessIT {

    private static final TestCredentials CREDENTIALS = new TestCredentials();
    private static final HttpClient CLIENT =
            HttpClient.newBuilder().sslContext(CREDENTIALS.trust()).build();
    private static HeliographGroup group;

    @BeforeAll
    static void start() {
        group = HeliographGroup.builder().withAuthentication(CREDENTIALS).start();
    }

    @AfterAll
    static void stop() {
        group.close();
        CREDENTIALS.close();
    }

    private static HttpResponse<String> send(HeliographNode node, String method, String path, String authorization)
            throws Exception {
        HttpRequest.Builder request =
                HttpRequest.newBuilder(URI.create(node.httpUri() + path)).method(method, BodyPublishers.noBody());
        if (!authorization.isEmpty()) {
            request.header("Authorization", authorization);
        }
        return CLIENT.send(request.build(), BodyHandlers.ofString());
    }

    @Test
    void when_a_follower_receives_a_write_then_it_is_committed_and_all_nodes_are_reachable() {
        HeliographNode follower = group.others(group.awaitLeader()).get(0);
        JsonNode response = follower.put(
                        "/v1/clusters/guarded?wait=all&timeout=20s", Map.of("master", "127.0.0.31:3306"))
                .orThrow();
        assertThat(response.path("outcome").asText()).isEqualTo("committed");
        assertThat(response.path("delivered")).hasSize(3);
        for (JsonNode node : follower.get("/v1/nodes").orThrow()) {
            assertThat(node.path("reachable").asBoolean()).as(node.toString()).isTrue();
        }
    }

    @Test
    void when_a_reader_sends_a_write_to_a_follower_then_it_is_rejected() throws Exception {
        String reader = "Bearer " + CREDENTIALS.create("reader", "read").strip();
        HeliographNode follower = group.others(group.awaitLeader()).get(0);
        await().atMost(DataCentres.SOON)
                .until(() -> send(follower, "GET", "/v1/node", reader).statusCode() == 200);
        assertThat(send(follower, "POST", "/v1/submit", reader).statusCode()).isEqualTo(403);
        assertThat(send(follower, "POST", "/v1/submit", "").statusCode()).isEqualTo(401);
        assertThat(send(follower, "GET", "/health/live", "").statusCode()).isEqualTo(200);
        CREDENTIALS.revoke("reader");
        await().atMost(DataCentres.SOON)
                .until(() -> send(follower, "GET", "/v1/node", reader).statusCode() == 401);
    }

    @Test
    void when_an_orchestrator_client_sends_name_and_password_then_it_can_submit() throws Exception {
        String bearer = CREDENTIALS.create("script", "write").strip();
        String credentials = "script:" + bearer.substring("script.".length());
        String basic = "Basic " + Base64.getEncoder().encodeToString(credentials.getBytes(StandardCharsets.UTF_8));
        HeliographNode leader = group.awaitLeader();
        HttpResponse<String> denied = send(leader, "GET", "/api/submit-masters-to-kv-stores", "");
        assertThat(denied.statusCode()).isEqualTo(401);
        assertThat(denied.headers().firstValue("WWW-Authenticate")).contains("Basic realm=\"heliograph\"");
        await().atMost(DataCentres.SOON)
                .until(() -> send(leader, "GET", "/api/submit-masters-to-kv-stores", basic)
                                .statusCode()
                        == 200);
    }

    @Test
    void when_a_certificate_is_renewed_then_new_connections_get_it_without_a_restart() throws Exception {
        HeliographNode node = group.node("dc1");
        X509Certificate before = certificateOf(node);
        CREDENTIALS.certificates().issue(node.id(), "127.0.0.1");
        await().atMost(DataCentres.SOON).until(() -> !certificateOf(node).equals(before));
        assertThat(node.status()).isPresent();
    }

    /** Uses a new client, because a client keeps its connections open. */
    private static X509Certificate certificateOf(HeliographNode node) throws Exception {
        return (X509Certificate) HttpClient.newBuilder()
                .sslContext(CREDENTIALS.trust())
                .build()
                .send(
                        HttpRequest.newBuilder(URI.create(node.httpUri() + "/health/live"))
                                .build(),
                        BodyHandlers.ofString())
                .sslSession()
                .orElseThrow(() -> new SSLPeerUnverifiedException("no TLS"))
                .getPeerCertificates()[0];
    }

    @Test
    void when_nodes_write_logs_then_they_contain_no_secret() {
        assertThat(group.nodes())
                .allSatisfy(node -> assertThat(node.log())
                        .doesNotContain(CREDENTIALS.bearer().substring("test.".length()))
                        .doesNotContain("sha256$"));
    }
}
