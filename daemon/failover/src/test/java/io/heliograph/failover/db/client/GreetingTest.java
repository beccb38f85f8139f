package io.heliograph.failover.db.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.net.HostPort;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class GreetingTest {

    @Test
    void when_a_server_greets_and_falls_silent_then_the_greeting_is_reported_before_the_probe_ends()
            throws IOException {
        Logins logins = _ -> new DatabaseLogin("helio", "secret", null, true);
        CompletableFuture<HostPort> greeted = new CompletableFuture<>();
        try (ScriptedServer server = new ScriptedServer(ScriptedServer.Peer::greet);
                DatabaseProbe probe = DatabaseProbe.mysql(logins, logins, Patience.seconds(60))) {
            probe.onGreeted(greeted::complete);

            CompletableFuture<?> result = probe.probe(server.address(), Duration.ofMinutes(1));

            assertThat(greeted).succeedsWithin(Patience.seconds(10)).isEqualTo(server.address());
            assertThat(result).isNotDone();
        }
    }
}
