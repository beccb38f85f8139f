package io.heliograph.it.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.it.servers.MariaDbReplicas;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("standalone")
@Tag("ha")
class MySql84ProtectionIT extends ProtectionContract {

    MySql84ProtectionIT() {
        super(RelayedServers.Product.MYSQL_8_4);
    }

    @Test
    void when_a_restored_master_skips_the_transactions_with_its_server_id_then_it_is_no_candidate() throws Exception {
        start();
        heliograph("switchover orders --candidate " + servers.address(2));
        expectMaster(2, "switchover");
        servers.restore(1);
        servers.run(
                1,
                "set global server_id = 1, super_read_only = 0",
                "set sql_log_bin = 0",
                "create table numbers (i int primary key)",
                "set global super_read_only = 1");
        heliograph("unsafe accept-data orders " + servers.address(1) + " --yes");

        heliograph("rejoin orders " + servers.address(1));

        eventually(
                "the condition", () -> assertThat(topology().path("conditions").toString())
                        .contains(servers.address(1) + " has skipped"));
        awaitCandidates(3);
    }

    @Test
    void when_errant_transactions_of_the_only_replica_of_an_idle_master_are_accepted_then_it_is_a_candidate()
            throws Exception {
        start();
        servers.kill(2);
        awaitProtectionBy(3);
        application.stop();
        // after the reconnection, the master does not send the empty transactions to this replica
        servers.run(
                3,
                "stop replica",
                "flush privileges",
                "set gtid_next = 'automatic:job'",
                "flush privileges",
                "start replica");
        awaitCandidates();
        assertThat(cli(acceptData(3) + " --dry-run").stdout())
                .contains("incomplete", "grant replication slave", "grant transaction_gtid_tag");
        servers.run(1, "grant replication slave, transaction_gtid_tag on *.* to " + MariaDbReplicas.ADMIN);
        eventually("the statements", () -> assertThat(heliograph(acceptData(3) + " --dry-run"))
                .contains(": 2\n", ":job:1\n")
                .doesNotContain("incomplete"));

        String withoutAck = "select variable_value from performance_schema.global_status"
                + " where variable_name = 'Rpl_semi_sync_source_no_tx'";
        String before = servers.query(1, withoutAck);

        heliograph(acceptData(3) + " --yes");

        assertThat(servers.query(1, withoutAck)).isEqualTo(before);
        awaitCandidates(3);
    }
}
