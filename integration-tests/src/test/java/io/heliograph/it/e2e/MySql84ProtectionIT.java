package io.heliograph.it.e2e;

import static org.assertj.core.api.Assertions.assertThat;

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
}
