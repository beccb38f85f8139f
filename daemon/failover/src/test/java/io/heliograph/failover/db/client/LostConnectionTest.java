package io.heliograph.failover.db.client;

import static io.heliograph.failover.db.client.HostileServerTest.LOGGED_IN;
import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.net.HostPort;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LostConnectionTest {

    /** The proof of a crash needs this report, and a distant server often dies during a probe. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_a_server_dies_during_a_probe_then_the_lost_connection_is_reported(boolean resets) throws IOException {
        Logins logins = _ -> new DatabaseLogin("helio", "secret", null, true);
        CompletableFuture<HostPort> lost = new CompletableFuture<>();
        try (ScriptedServer server = new ScriptedServer(client -> {
                    client.greet();
                    client.send(LOGGED_IN);
                    client.readPacket();
                    client.close(resets);
                });
                DatabaseProbe probe = DatabaseProbe.mysql(logins, logins, Patience.seconds(5))) {
            probe.onConnectionLost(lost::complete);

            CompletableFuture<?> result = probe.probe(server.address(), Duration.ofMinutes(1));

            assertThat(result).failsWithin(Patience.seconds(10));
            assertThat(lost).succeedsWithin(Patience.seconds(5)).isEqualTo(server.address());
        }
    }
}
