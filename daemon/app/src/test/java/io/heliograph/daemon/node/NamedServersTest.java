package io.heliograph.daemon.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.failover.Monitoring;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.failover.runtime.NamedServers;
import io.heliograph.net.HostPort;
import java.util.List;
import org.junit.jupiter.api.Test;

class NamedServersTest {

    private static final HostPort MONITORED = new HostPort("db1", 3306);
    private static final HostPort REPLICA = new HostPort("db2", 3306);
    private static final HostPort OTHER = new HostPort("db3", 3306);

    @Test
    void when_no_administrator_has_named_a_server_then_there_is_no_login_for_it() throws Exception {
        try (TestNode node = TestNode.alone()) {
            node.log.becomeLeader();
            node.masters.add("orders", MONITORED, true, null);
            node.monitor("orders", Monitoring.Kind.MYSQL, List.of(MONITORED, REPLICA));
            NamedServers named = new NamedServers(node.state.machine()::state);

            assertThat(named.clusterOf(Monitoring.Kind.MYSQL, MONITORED)).contains("orders");
            assertThat(named.clusterOf(Monitoring.Kind.POSTGRESQL, MONITORED)).isEmpty();
            assertThat(named.clusterOf(Monitoring.Kind.MYSQL, OTHER)).isEmpty();
            try (NamedServers.Request ignored = named.name("orders", Monitoring.Kind.MYSQL, List.of(OTHER))) {
                assertThat(named.clusterOf(Monitoring.Kind.MYSQL, OTHER)).contains("orders");
            }
            assertThat(named.clusterOf(Monitoring.Kind.MYSQL, OTHER)).isEmpty();

            node.masters.add("billing", OTHER, true, null);
            node.monitor("billing", Monitoring.Kind.MYSQL, List.of(OTHER, REPLICA));
            node.monitor("orders", Monitoring.Kind.MYSQL, List.of(MONITORED, OTHER));
            node.masters.rename("billing", "shop");
            assertThat(named.clusterOf(Monitoring.Kind.MYSQL, REPLICA)).contains("shop");
            node.masters.configure(
                    node.state.machine().state().clusters().get("shop").orElseThrow(), null);
            assertThat(named.clusterOf(Monitoring.Kind.MYSQL, REPLICA)).isEmpty();
            assertThat(named.clusterOf(Monitoring.Kind.MYSQL, MONITORED)).contains("orders");
        }
    }
}
