package io.heliograph.it.e2e.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.e2e.DataCentres;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;
import org.junit.jupiter.api.Test;

class NotificationsIT {

    @Test
    void when_a_webhook_behind_a_proxy_rejects_events_then_a_follower_shows_why_without_the_url() throws IOException {
        HttpServer proxy = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        proxy.createContext("/", request -> {
            request.getRequestBody().readAllBytes();
            request.sendResponseHeaders(410, -1);
            request.close();
        });
        proxy.start();
        String address = "127.0.0.1:" + proxy.getAddress().getPort();
        Map<String, String> variables = Map.of(
                "HELIOGRAPH_NOTIFICATIONS_URL",
                "http://chat.invalid/s3cret",
                "http_proxy",
                "http://" + address,
                "no_proxy",
                "127.0.0.0/8");
        try (HeliographGroup group = HeliographGroup.builder()
                .nodes("dc1", "dc2")
                .environment(variables)
                .start()) {
            HeliographNode follower = group.others(group.awaitLeader()).get(0);
            String error = "chat.invalid (through the proxy " + address
                    + ") responded with status 410; check notifications.url";

            follower.publish("orders", "127.0.2.1:3306").orThrow();
            follower.publish("orders", "127.0.2.2:3306").orThrow();

            await().atMost(DataCentres.SOON)
                    .untilAsserted(
                            () -> assertThat(follower.get("/v1/status").body().toString())
                                    .contains("cannot deliver notifications", error, "heliograph notify --test")
                                    .doesNotContain("s3cret"));
            assertThat(follower.post("/v1/notify", Map.of()).body().path("url").asText())
                    .isEqualTo(error);
            group.nodes().forEach(node -> assertThat(node.log()).doesNotContain("s3cret"));
        } finally {
            proxy.stop(0);
        }
    }
}
