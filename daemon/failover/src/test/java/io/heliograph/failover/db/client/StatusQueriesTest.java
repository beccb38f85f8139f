package io.heliograph.failover.db.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.failover.db.Flavor;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StatusQueriesTest {

    private static final Flavor MARIADB = Flavor.of("10.11.6-MariaDB");
    private static final Flavor MYSQL = Flavor.of("8.4.2");

    @ParameterizedTest
    @CsvSource({"Yes,Yes,0,true", "Yes,No,0,true", "Yes,No,1062,false", "Connecting,Yes,0,false", "No,No,0,false"})
    void when_a_replica_is_probed_then_it_is_receiving_unless_it_is_disconnected_or_has_an_applier_error(
            String connection, String applier, String error, boolean isReceiving) {
        Map<String, String> mariaDb =
                Map.of("Slave_IO_Running", connection, "Slave_SQL_Running", applier, "Last_SQL_Errno", error);
        Map<String, String> mysql =
                Map.of("Replica_IO_Running", connection, "Replica_SQL_Running", applier, "Last_SQL_Errno", error);
        assertThat(StatusQueries.mysqlSource(mariaDb, MARIADB).isReceiving()).isEqualTo(isReceiving);
        assertThat(StatusQueries.mysqlSource(mysql, MYSQL).isReceiving()).isEqualTo(isReceiving);
    }

    @Test
    void when_a_replica_is_reconnecting_or_has_several_sources_then_its_received_position_is_empty() {
        Map<String, String> stopped =
                Map.of("Slave_IO_Running", "No", "Master_Log_File", "log.7", "Read_Master_Log_Pos", "4");
        Map<String, String> lost =
                Map.of("Replica_IO_Running", "Connecting", "Source_Log_File", "log.7", "Read_Source_Log_Pos", "4");
        assertThat(StatusQueries.received(List.of(stopped), MARIADB)).isEqualTo("log.74");
        assertThat(StatusQueries.received(List.of(lost), MYSQL)).isEmpty();
        assertThat(StatusQueries.received(List.of(stopped, stopped), MARIADB)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"42, 42", "-1, 0", "1; drop table t, 0", "99999999999999999999, 0"})
    void when_a_server_names_the_holder_of_a_lock_then_only_a_single_number_counts(String id, long holder) {
        assertThat(StatusQueries.onlyConnection(List.of(Map.of("id", id)))).isEqualTo(holder);
        assertThat(StatusQueries.onlyConnection(List.of(Map.of("id", id), Map.of("id", "7"))))
                .isZero();
    }
}
