package io.heliograph.failover.control.step;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.failover.FailoverLimit;
import io.heliograph.failover.control.VirtualNode;
import io.heliograph.net.HostPort;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class ContextTest {

    @Test
    void when_hung_calls_hold_all_admin_threads_then_the_node_counts_as_delayed() {
        Context context = new Context(new VirtualNode(Duration.ZERO)::state, FailoverLimit.DEFAULT);
        for (int i = 0; i <= Context.ADMIN_THREADS; i++) {
            assertThat(context.wasDelayedWithin(Duration.ofSeconds(1))).isFalse();
            long id = context.call(new Call.ReadLocked("c" + i, new HostPort("m" + i, 3306)), result -> {});
            context.work().release(id);
            context.noteIfDelayed(null);
        }

        assertThat(context.wasDelayedWithin(Duration.ofSeconds(1))).isTrue();
    }
}
