package io.heliograph.fsm;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command;
import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Placement;
import io.heliograph.net.HostPort;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StateMachineReplicasTest {

    private static final String KEY = "mysql/replicas/orders";
    private static final HostPort DB1 = HostPort.parse("db1:3306");
    private static final HostPort DB2 = HostPort.parse("db2:3306");
    private static final HostPort DB3 = HostPort.parse("[fd00::3]:3306");

    private final Machine node = new Machine();

    @BeforeEach
    void publishBothReplicas() {
        node.register("orders", "db1:3306");
        node.done(configure(10_000, DB1, DB2, DB3));
        node.done(setReplicas("mysql/replicas", DB2, DB3));
    }

    private Command configure(long maxLagMillis, HostPort... servers) {
        return node.configure(
                "orders",
                new ClusterSettings(
                        Monitoring.Kind.MYSQL, List.of(servers), FailoverPolicy.NONE, Placement.NONE, maxLagMillis));
    }

    private Command setReplicas(String prefix, HostPort... replicas) {
        return new Command.SetReplicas(
                "orders", node.revisionOf("mysql/master/orders").value(), prefix, List.of(replicas));
    }

    @Test
    void when_the_list_changes_then_only_its_key_changes() {
        assertThat(node.value(KEY)).isEqualTo("[fd00::3]:3306,db2:3306");
        node.events.clear();
        node.configurationChanges.clear();

        assertThat(node.done(setReplicas("mysql/replicas", DB1, DB3, DB2)).changed())
                .isFalse();
        node.done(setReplicas("mysql/replicas"));

        assertThat(node.value(KEY)).isEmpty();
        assertThat(node.events).containsExactly("changed " + KEY + " 5");
        assertThat(node.configurationChanges).isEmpty();
        assertThat(node.machine.state().history().all()).isEmpty();
    }

    @Test
    void when_a_replica_is_published_as_the_master_then_the_same_entry_unlists_it_and_no_caller_waits_for_that() {
        Command late = setReplicas("mysql/replicas");

        CommandResult.Done published = node.done(Machine.publish("orders", "db2:3306"));
        node.done(late);

        assertThat(node.value(KEY)).isEqualTo(DB3.toString());
        assertThat(node.revisionOf(KEY)).isEqualTo(published.revision());
        assertThat(published.entries()).noneMatch(entry -> entry.key().equals(KEY));
    }

    @Test
    void when_a_server_is_no_longer_monitored_then_it_leaves_the_list() {
        node.done(configure(10_000, DB1, DB2));

        assertThat(node.value(KEY)).isEqualTo("db2:3306");
    }

    @ParameterizedTest
    @ValueSource(strings = {"off", "unmonitored", "removed", "deleted", "renamed"})
    void when_the_list_is_no_longer_maintained_then_its_key_is_deleted(String cause) {
        Command late = setReplicas("mysql/replicas", DB2);

        node.done(
                switch (cause) {
                    case "off" -> configure(0, DB1, DB2, DB3);
                    case "unmonitored" -> node.configure("orders", null);
                    case "removed" -> Machine.remove("orders");
                    case "deleted" -> new Command.DeleteCluster("orders");
                    default -> new Command.SetAlias("orders", "shop", Machine.PREFIX, 0);
                });
        node.done(late);

        assertThat(node.machine.state().desired().deletionOf(KEY)).isPresent();
        assertThat(node.machine.state().desired().replicaList("orders")).isEmpty();
    }

    @Test
    void when_the_prefix_changes_then_the_list_moves_but_never_replaces_a_master() {
        node.done(setReplicas("reads", DB2));
        node.done(setReplicas(Machine.PREFIX, DB3));

        assertThat(node.machine.state().desired().deletionOf(KEY)).isPresent();
        assertThat(node.value("reads/orders")).isEqualTo("db2:3306");
        assertThat(node.value("mysql/master/orders")).isEqualTo("db1:3306");
    }

    @Test
    void when_an_operator_writes_the_key_then_that_is_refused_until_the_option_is_off() {
        assertThat(node.refused(Machine.put(KEY, "by hand"))).isEqualTo(new Refused.KeyOfReplicaList(KEY));
        assertThat(node.refused(new Command.DeleteEntry(KEY))).isEqualTo(new Refused.KeyOfReplicaList(KEY));

        node.done(configure(0, DB1, DB2, DB3));
        node.done(Machine.put(KEY, "by hand"));
        node.done(Machine.publish("orders", "db2:3306"));

        assertThat(node.value(KEY)).isEqualTo("by hand");
    }

    @Test
    void when_a_node_starts_from_a_snapshot_then_it_knows_the_list() {
        node.machine.restore(node.machine.snapshot());
        node.done(Machine.publish("orders", "db2:3306"));

        assertThat(node.value(KEY)).isEqualTo(DB3.toString());
    }

    @Test
    void when_the_group_is_restored_then_the_same_list_gets_a_revision_that_passes_the_fence() {
        node.machine.restore(node.machine.snapshotOfNextEpoch(7, 0, Machine.RESTORE_ADMIN, List.of()));
        node.done(setReplicas("mysql/replicas", DB2, DB3));

        assertThat(node.revisionOf(KEY).epoch()).isEqualTo(2);
    }
}
