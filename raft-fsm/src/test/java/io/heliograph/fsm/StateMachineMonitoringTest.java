package io.heliograph.fsm;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command;
import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.KnownServer;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.fsm.CommandResult.Reason;
import io.heliograph.kv.Entry;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Monitored clusters in the replicated state. */
class StateMachineMonitoringTest {

    private static final HostPort DB1 = HostPort.parse("db1:3306");
    private static final HostPort DB2 = HostPort.parse("db2:3306");
    private static final HostPort DB3 = HostPort.parse("db3:3306");

    private final Machine m = new Machine();

    @BeforeEach
    void monitoring() {
        m.register("orders", "db1:3306");
        m.done(m.configure("orders", new ClusterSettings(Monitoring.Kind.MYSQL, List.of(DB3, DB1, DB2, DB1))));
        m.done(known(DB3, DB2));
    }

    private Command known(HostPort... servers) {
        return new Command.SetKnown(
                "orders",
                revision(),
                Stream.of(servers)
                        .map(server -> new KnownServer(server, "1", 1, 0, "", ""))
                        .toList());
    }

    private RegisteredCluster cluster() {
        return m.machine.state().clusters().get("orders").orElseThrow();
    }

    private long revision() {
        return cluster().revision().value();
    }

    private Command detected(String master, long revision) {
        return new Command.SetDetectedMaster(Machine.publish("orders", master), revision);
    }

    @Test
    void when_a_registered_cluster_is_added_again_then_nothing_changes_even_if_its_keys_are_blank() {
        m.done(new Command.WithdrawMaster("orders", revision(), 5, true));
        RegisteredCluster before = cluster();
        for (String master : List.of("db1:3306", "db2:3306")) {
            assertThat(m.done(new Command.AddCluster(Machine.setMaster("orders", master, null, true), null))
                            .changed())
                    .isFalse();
        }
        assertThat(cluster()).isEqualTo(before);
        assertThat(m.value("mysql/master/orders")).isEmpty();
    }

    @Test
    void when_the_settings_or_the_master_change_before_a_configuration_is_applied_then_it_is_rejected() {
        ClusterSettings two = new ClusterSettings(Monitoring.Kind.MYSQL, List.of(DB1, DB2));
        Command stale = m.configure("orders", two);
        m.done(m.configure("orders", new ClusterSettings(Monitoring.Kind.MYSQL, List.of(DB1, DB3))));
        assertThat(m.refused(stale).reason()).isEqualTo(Reason.CONCURRENT_CHANGE);

        stale = m.configure("orders", two);
        m.done(Machine.publish("orders", "db3:3306"));
        assertThat(m.refused(stale).reason()).isEqualTo(Reason.CONCURRENT_CHANGE);
        assertThat(cluster().servers()).containsExactly(DB1, DB3);
    }

    @Test
    void when_servers_are_known_then_only_an_acknowledgement_or_a_new_master_drops_their_identity() {
        KnownServer master = new KnownServer(DB1, "1", 1, 0, "0-1:1-9", "");
        KnownServer replica = new KnownServer(DB2, "2", 1, 0, "0-1:1-8", "");
        m.done(new Command.SetKnown("orders", revision(), List.of(replica, master)));
        assertThat(cluster().monitoring().orElseThrow().known()).containsExactly(master, replica);
        assertThat(cluster().monitoring().orElseThrow().lastReplicas()).containsExactly(DB2);
        m.done(m.configure("orders", new ClusterSettings(Monitoring.Kind.MYSQL, List.of(DB1, DB2))));
        m.done(new Command.Acknowledge("orders", null));
        assertThat(cluster().monitoring().orElseThrow().known()).containsExactly(master, replica);
        m.done(new Command.Acknowledge("orders", DB1));
        assertThat(cluster().monitoring().orElseThrow().known()).containsExactly(replica);

        m.done(new Command.SetKnown("orders", revision(), List.of(replica, master)));
        m.done(Machine.publish("orders", "db2:3306"));
        assertThat(cluster().monitoring().orElseThrow().known()).isEmpty();
    }

    @Test
    void when_a_promotion_is_detected_then_it_is_published_once_and_no_server_is_eligible_yet() {
        long before = revision();
        assertThat(cluster().servers()).containsExactly(DB1, DB2, DB3);
        assertThat(cluster().monitoring().orElseThrow().lastReplicas()).containsExactly(DB2, DB3);

        assertThat(m.done(detected("db2:3306", before)).changed()).isTrue();

        assertThat(cluster().master().address()).isEqualTo(DB2);
        assertThat(cluster().monitoring().orElseThrow().lastReplicas()).isEmpty();
        assertThat(m.done(detected("db1:3306", before)).changed())
                .as("decided before the last change")
                .isFalse();
        assertThat(cluster().master().address()).isEqualTo(DB2);
    }

    @Test
    void when_the_master_became_the_master_again_then_an_old_decision_changes_nothing() {
        long before = revision();
        m.done(Machine.publish("orders", "db2:3306"));
        m.done(Machine.publish("orders", "db1:3306"));
        assertThat(m.done(detected("db3:3306", before)).changed()).isFalse();
        assertThat(cluster().master().address()).isEqualTo(DB1);
        assertThat(cluster().monitoring().orElseThrow().lastReplicas())
                .as("its replicas are not known yet")
                .isEmpty();
    }

    @Test
    void when_the_alias_changes_or_masters_are_submitted_then_the_cluster_is_still_monitored() {
        m.done(Machine.submit(Machine.aliased("orders", "db1:3306", "")));
        m.done(new Command.SetAlias("orders", "shop", Machine.PREFIX, 1));
        assertThat(m.machine
                        .state()
                        .clusters()
                        .get("shop")
                        .orElseThrow()
                        .monitoring()
                        .orElseThrow()
                        .lastReplicas())
                .containsExactly(DB2, DB3);
    }

    private List<String> values() {
        return m.machine.state().desired().get("mysql/master/orders").orElseThrow().entries().stream()
                .map(Entry::value)
                .toList();
    }

    private void blank() {
        assertThat(m.done(new Command.WithdrawMaster("orders", revision(), 1, true))
                        .changed())
                .isTrue();
        assertThat(values()).hasSize(5).containsOnly("");
        assertThat(cluster().master().address()).isEqualTo(DB1);
    }

    @Test
    void when_the_keys_are_blank_then_any_publication_ends_it() {
        long before = revision();
        blank();
        assertThat(m.done(new Command.WithdrawMaster("orders", before, 1, true)).changed())
                .as("decided before the last change")
                .isFalse();
        assertThat(m.done(Machine.publish("orders", "db1:3306")).changed()).isTrue();
        assertThat(values()).startsWith("db1:3306", "db1", "3306");
        assertThat(cluster().monitoring().orElseThrow().lastReplicas()).containsExactly(DB2, DB3);
        assertThat(m.machine.state().history().all()).as("the same master").isEmpty();

        blank();
        assertThat(m.done(detected("db2:3306", revision())).changed()).isTrue();
        assertThat(values()).startsWith("db2:3306");
        assertThat(m.machine.state().history().all()).hasSize(1);
    }

    @Test
    void when_the_keys_are_blank_then_they_stay_so_in_a_snapshot_and_until_the_cluster_is_not_monitored() {
        blank();
        m.machine.restore(m.machine.snapshot());
        assertThat(m.machine.state().isBlank(cluster())).isTrue();

        m.done(m.configure("orders", null));

        assertThat(values()).startsWith("db1:3306");
        assertThat(m.done(new Command.WithdrawMaster("orders", revision(), 1, true))
                        .changed())
                .isFalse();
    }

    @Test
    void when_the_keys_are_blank_then_a_submit_leaves_them_so_but_not_another_alias_or_a_removal() {
        blank();
        m.done(Machine.submit(Machine.aliased("orders", "db1:3306", "")));
        assertThat(values()).containsOnly("");
        m.done(new Command.SetAlias("orders", "shop", Machine.PREFIX, 1));
        assertThat(values()).as("keys of the old alias").startsWith("db1:3306");

        long revision = m.machine
                .state()
                .clusters()
                .get("shop")
                .orElseThrow()
                .revision()
                .value();
        m.done(new Command.WithdrawMaster("shop", revision, 1, true));
        m.done(new Command.RemoveCluster("shop"));

        assertThat(m.machine.state().clusters().get("shop")).isEmpty();
        assertThat(m.machine
                        .state()
                        .desired()
                        .get("mysql/master/shop")
                        .orElseThrow()
                        .entries())
                .startsWith(new Entry("mysql/master/shop", "db1:3306"));
    }

    @Test
    void when_the_cluster_is_not_monitored_then_probe_results_change_nothing() {
        m.done(m.configure("orders", null));
        assertThat(cluster().monitoring()).isEmpty();
        assertThat(m.done(detected("db2:3306", revision())).changed()).isFalse();
        assertThat(m.done(known(DB2)).changed()).isFalse();
        assertThat(m.refused(new Command.ConfigureCluster("nosuch", DB1, null, null))
                        .reason())
                .isEqualTo(Reason.UNKNOWN_CLUSTER);
    }
}
