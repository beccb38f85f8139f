package io.heliograph.failover.db.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ServerTimeoutTest {

    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final CompletableFuture<String> response = new CompletableFuture<>();

    private void runLoop(int times, long pauseMillis) {
        for (int i = 0; i < times; i++) {
            channel.advanceTimeBy(pauseMillis, TimeUnit.MILLISECONDS);
            channel.runScheduledPendingTasks();
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {100, 5_000})
    void when_the_server_is_silent_then_it_gets_the_whole_timeout_however_long_this_node_stalls(long firstPauseMillis) {
        channel.freezeTime();
        ServerTimeout.limit(response, Duration.ofSeconds(2), channel.eventLoop());

        runLoop(1, firstPauseMillis);
        runLoop(18, 100);
        assertThat(response).isNotDone();

        runLoop(1, 100);
        assertThat(response).isCompletedExceptionally();
    }
}
