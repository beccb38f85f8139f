package io.heliograph.daemon.topology;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Watch;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.net.HostPort;
import java.util.List;
import org.junit.jupiter.api.Test;

class NamedServersTest {

    private static final HostPort WATCHED = new HostPort("db1", 3306);
    private static final HostPort REPLICA = new HostPort("db2", 3306);
    private static final HostPort OTHER = new HostPort("db3", 3306);

    @Test
    void when_no_administrator_has_named_a_server_then_there_is_no_login_for_it() throws Exception {
        try (TestNode node = TestNode.alone()) {
            node.log.becomeLeader();
            node.masters.set("orders", WATCHED, true, 0, "");
            node.masters.watch("orders", Watch.Kind.MYSQL, List.of(WATCHED, REPLICA));
            NamedServers named = new NamedServers(node.state.machine()::state);

            assertThat(named.clusterOf(Watch.Kind.MYSQL, WATCHED)).contains("orders");
            assertThat(named.clusterOf(Watch.Kind.POSTGRESQL, WATCHED)).isEmpty();
            assertThat(named.clusterOf(Watch.Kind.MYSQL, OTHER)).isEmpty();
            try (NamedServers.Request ignored = named.name("orders", Watch.Kind.MYSQL, List.of(OTHER))) {
                assertThat(named.clusterOf(Watch.Kind.MYSQL, OTHER)).contains("orders");
            }
            assertThat(named.clusterOf(Watch.Kind.MYSQL, OTHER)).isEmpty();

            node.masters.set("billing", OTHER, true, 0, "");
            node.masters.watch("billing", Watch.Kind.MYSQL, List.of(OTHER, REPLICA));
            node.masters.watch("orders", Watch.Kind.MYSQL, List.of(WATCHED, OTHER));
            node.masters.setAlias("billing", "shop");
            assertThat(named.clusterOf(Watch.Kind.MYSQL, REPLICA)).contains("shop");
            node.masters.unwatch("shop");
            assertThat(named.clusterOf(Watch.Kind.MYSQL, REPLICA)).isEmpty();
            assertThat(named.clusterOf(Watch.Kind.MYSQL, WATCHED)).contains("orders");
        }
    }
}
