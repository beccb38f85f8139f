package io.heliograph.failover.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.failover.db.Outcome;
import io.heliograph.net.HostPort;
import io.heliograph.testing.Patience;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class AdminThreadsTest {

    @Test
    void when_hundreds_of_servers_hang_then_a_returning_one_does_not_wait_for_them() {
        CompletableFuture<Outcome<?>> timeout = new CompletableFuture<>();
        HostPort returning = new HostPort("db1", 3306);
        try (AdminThreads threads = new AdminThreads()) {
            for (int port = 1; port <= 300; port++) {
                HostPort dead = new HostPort("dead", port);
                threads.setUnreachable(dead, true);
                threads.submit(dead, timeout::join);
            }
            threads.setUnreachable(returning, true);
            // the controller sends one request at a time to each server
            assertThat(threads.submit(returning, () -> Outcome.ok(true))).isDone();

            threads.setUnreachable(returning, false);

            assertThat(threads.submit(returning, () -> Outcome.ok(true)))
                    .succeedsWithin(Patience.seconds(5))
                    .isEqualTo(Outcome.ok(true));
        } finally {
            timeout.complete(Outcome.ok(true));
        }
    }
}
