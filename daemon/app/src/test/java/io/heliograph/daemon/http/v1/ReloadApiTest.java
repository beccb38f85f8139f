package io.heliograph.daemon.http.v1;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.core.config.ConfigurationException;
import io.heliograph.core.config.Problem;
import io.heliograph.core.config.Reload;
import io.heliograph.daemon.http.Client.Reply;
import io.heliograph.daemon.http.TestNode;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** {@code POST /v1/reload} and {@code GET /api/reload-configuration}. */
class ReloadApiTest {

    private static TestNode node;

    @BeforeAll
    static void start() throws Exception {
        node = TestNode.alone();
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    void when_the_file_is_valid_then_the_response_lists_applied_changes_and_those_that_need_a_restart() {
        node.reload = () -> new Reload.Done(List.of("store consul added"), List.of("http.listen"));
        Reply reply = node.client.call("POST", "/v1/reload", "");
        assertThat(reply.status()).isEqualTo(200);
        assertThat(reply.body()).isEqualTo("{\"applied\":[\"store consul added\"],\"needsRestart\":[\"http.listen\"]}");
        assertThat(node.client.get("/api/reload-configuration").body())
                .isEqualTo("{\"Code\":\"OK\",\"Message\":\"Config reloaded\",\"Details\":\"\"}");
    }

    @Test
    void when_the_file_is_invalid_then_the_response_lists_every_problem() {
        node.reload = () -> {
            throw new ConfigurationException(List.of(
                    new Problem("h.yaml:1", "clustr", "is not a known key"),
                    new Problem("h.yaml:2", "node.id", "is missing")));
        };
        Reply reply = node.client.call("POST", "/v1/reload", "");
        assertThat(reply.status()).isEqualTo(400);
        assertThat(reply.type()).isEqualTo("application/problem+json");
        assertThat(reply.json().path("problems"))
                .extracting(line -> line.asText())
                .containsExactly("h.yaml:1: clustr: is not a known key", "h.yaml:2: node.id: is missing");
        assertThat(reply.detail()).startsWith("nothing was changed: ");
        Reply orchestrator = node.client.get("/api/reload-configuration");
        assertThat(orchestrator.status()).isEqualTo(500);
        assertThat(orchestrator.json().path("Code").asText()).isEqualTo("ERROR");
        assertThat(orchestrator.json().path("Message").asText())
                .isEqualTo("Config not reloaded: h.yaml:1: clustr: is not a known key; h.yaml:2: node.id: is missing");
    }

    @Test
    void when_a_file_is_missing_then_the_response_names_it() {
        node.reload = () -> {
            throw new IOException("cannot read consul.token");
        };
        Reply reply = node.client.call("POST", "/v1/reload", "");
        assertThat(reply.status()).isEqualTo(500);
        assertThat(reply.detail()).isEqualTo("nothing was changed: cannot read consul.token");
        assertThat(node.client.get("/api/reload-configuration").status()).isEqualTo(500);
    }
}
