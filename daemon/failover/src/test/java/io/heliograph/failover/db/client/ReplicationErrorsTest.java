package io.heliograph.failover.db.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.failover.db.Flavor;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.ServerStatus.Source;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The translations are those of the servers' {@code errmsg.sys}. */
class ReplicationErrorsTest {

    private static Source receiver(String state, int number, String message) {
        Map<String, String> row = new HashMap<>(
                Map.of("Slave_IO_Running", state, "Last_IO_Errno", Integer.toString(number), "Last_IO_Error", message));
        ReplicationErrors.redact(row);
        return StatusQueries.mysqlSource(row, Flavor.of("10.11.1-MariaDB"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            1236  | Got fatal error 1236 from master when reading data from binary log: '%s'
            1236  | Schwerer Fehler 1236: '%s vom Master beim Lesen des binären Logs
            1236  | 从二进制日志读取数据时，从master遇到致命错误1236：'%s'
            13114 | Schwerer Fehler 1236: '%s vom Master beim Lesen des binären Logs
            """)
    void when_a_source_refuses_a_replica_then_its_cause_is_known_in_every_language(int number, String format) {
        String ahead = number == 1236
                ? "Error: connecting slave requested to start from GTID 0-1-9, which is not in the master's binlog"
                : "Replica has more GTIDs than the source has, using the source's SERVER_UUID.";
        Source purged = receiver("No", number, format.formatted("Could not find first log file name"));

        assertThat(receiver("No", number, format.formatted(ahead)).wasAheadOfSource())
                .isTrue();
        assertThat(purged.isPositionRefused()).isTrue();
        assertThat(purged.wasAheadOfSource()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "2003, retry-time: 10  maximum-retries: 4, 29, false",
        "2003, retry-time: 10  maximum-retries: 4, 30, true",
        "2003, This was attempt 9/10, 999, false",
        "2003, This was attempt 1/10, 999, false",
        "2003, This was attempt 10/10, 0, true",
        "1045, This was attempt 10/10, 0, false"
    })
    void when_a_receiver_has_ended_then_the_numbers_tell_whether_it_has_used_up_its_retries(
            int number, String retries, int seconds, boolean isUsedUp) {
        Source source = receiver("No", number, "error reconnecting to master - " + retries);

        assertThat(source.hasUsedUpRetries(Duration.ofSeconds(seconds))).isEqualTo(isUsedUp);
    }

    @Test
    void when_a_full_source_refuses_in_german_then_the_receiver_awaits_a_connection() {
        assertThat(receiver("Connecting", 1040, "Zu viele Verbindungen").awaitsFreeConnection())
                .isTrue();
        assertThat(receiver("Connecting", 2003, "Too many connections").awaitsFreeConnection())
                .isFalse();
    }

    @Test
    void when_an_older_node_searches_the_text_then_it_finds_what_it_expects() {
        assertThat(receiver("No", 13114, "Replica has more GTIDs than the source has")
                        .error())
                .endsWith("(error 13114): it had transactions that its source lacked");
        assertThat(receiver("No", 1040, "Error connecting to source. This was attempt 3/3")
                        .error())
                .isEqualTo("Too many connections (error 1040) while connecting to the source; attempt 3/3");
    }

    @Test
    void when_an_older_node_sends_only_the_text_then_it_justifies_no_action_and_lifts_no_guard() {
        Source source = new Source(
                "", "db1", 3306, false, false, true, -1, GtidSet.NONE, "(error 1236) attempt 3/3", null, false);

        assertThat(source.wasAheadOfSource()).isTrue();
        assertThat(source.isPositionRefused()).isFalse();
        assertThat(source.hasEndedWithError()).isFalse();
        assertThat(source.hasUsedUpRetries(Duration.ofDays(1))).isFalse();
    }
}
