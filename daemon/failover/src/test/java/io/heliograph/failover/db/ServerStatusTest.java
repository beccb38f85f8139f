package io.heliograph.failover.db;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServerStatusTest {

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
                    it has never replicated                       | 0-1-500                | 0-2:1-147
                    it was promoted before the transaction        | 0-3-100,0-1-500        | 0-2:101-147
                    it lists an earlier one of that origin        | 0-2-90,0-3-300,0-1-500 | 0-2:91-147
                    it lists the transaction                      | 0-2-147,0-1-500        | ''
                    it can have been restored from a later backup | 0-3-300,0-1-500        | ''
                    its own entry has survived such a restore     | 0-1-100,0-3-300        | ''
                    only another domain reaches back              | 0-3-300,0-1-500,1-3-5  | ''
                    """)
    void when_a_mariadb_master_does_not_list_a_transaction_then_it_lacks_it_only_if_its_history_reaches_back(
            String situation, String history, String expected) {
        ServerStatus master = ServerStatus.of("1", "", 1, 0, GtidSet.ofMariaDb("0-1-500"), GtidSet.ofMariaDb(history));

        GtidSet missing = master.missingFromHistory(GtidSet.ofMariaDb("0-2-147"));

        assertThat(missing).hasToString(expected);
    }
}
