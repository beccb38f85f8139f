package io.heliograph.daemon.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.command.failover.FailoverLimit;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.daemon.http.Trio;
import io.heliograph.failover.db.client.DatabaseProbe;
import io.heliograph.failover.runtime.LiveController;
import io.heliograph.failover.runtime.NamedServers;
import io.heliograph.net.HostPort;
import io.heliograph.testing.Patience;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class LeaderWithoutLoginTest {

    private static final HostPort MASTER = new HostPort("127.0.0.1", 1);

    @Test
    void when_only_the_last_node_has_a_login_then_the_leader_transfers_leadership_to_that_one() throws Exception {
        DatabaseProbe probe = DatabaseProbe.mysql(server -> null, server -> null, Duration.ofSeconds(1));
        try (Trio trio = new Trio();
                LiveController first = topology(trio.dc1, Map.of());
                LiveController second = topology(trio.dc2, Map.of());
                LiveController third = topology(trio.dc3, Map.of(Monitoring.Kind.MYSQL, probe))) {
            trio.dc1.masters.add("orders", MASTER, true, null);
            trio.dc1.monitor("orders", Monitoring.Kind.MYSQL, List.of(MASTER, new HostPort("127.0.0.1", 2)));
            trio.dc1.setPolicy(FailoverPolicy.asynchronous(5_000, List.of()));

            first.start();

            await().atMost(Patience.seconds(15))
                    .untilAsserted(() -> assertThat(trio.dc1.log.transfers()).containsOnly("dc3"));
        }
    }

    private static LiveController topology(TestNode node, Map<Monitoring.Kind, DatabaseProbe> probes) {
        return new LiveController(
                node.log,
                node.state.machine(),
                node.masters,
                new LiveController.Settings(
                        "dc1",
                        probes,
                        probes::keySet,
                        alias -> null,
                        alias -> Set.of(),
                        (alias, other) -> true,
                        Duration.ofSeconds(1),
                        Duration.ZERO,
                        "mysql/replicas",
                        Map.of(),
                        alias -> Map.of(),
                        Duration.ZERO,
                        FailoverLimit.DEFAULT),
                new NamedServers(node.state.machine()::state),
                cluster -> List.of(),
                List::of);
    }
}
