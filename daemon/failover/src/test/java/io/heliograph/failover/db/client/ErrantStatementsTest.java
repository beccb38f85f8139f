package io.heliograph.failover.db.client;

import static io.heliograph.failover.db.client.HostileServerTest.LOGGED_IN;
import static io.heliograph.failover.db.client.HostileServerTest.result;
import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.failover.db.ErrantPreview;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ErrantStatementsTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
                    flush privileges                              | flush privileges
                    use `shop`; /* secret */ analyze table `a`, b | use shop; analyze table `a`, b
                    /*!40000 ALTER TABLE t DISABLE KEYS           | ALTER TABLE t DISABLE KEYS
                    create user bob identified by 'secret'        | create user bob identified by …
                    alter user bob identified by "se\\" cret"     | alter user bob identified by …
                    update s.t set pin=1234                       | update s.t set pin …
                    insert t select 0x41, 5                       | insert t select …
                    insert t select .5                            | insert t select . …
                    insert t select true                          | insert t select …
                    delete from t -- secret                       | delete from t …
                    drop table `a\033[2J`                         | drop table …
                    /* secret                                     | …
                    """)
    void when_a_statement_is_shown_then_it_ends_before_its_first_value(String sql, String shown) {
        assertThat(ErrantStatements.withoutValues(sql)).isEqualTo(shown);
    }

    @Test
    void when_errant_transactions_never_end_then_the_list_is_cut() throws IOException {
        ErrantPreview preview = read("[]", "GTID 0-2-5", Patience.seconds(30));
        assertThat(preview.transactions()).hasSize(ErrantStatements.MAX_TRANSACTIONS);
        assertThat(preview.omissions()).singleElement().asString().contains("more than");
    }

    @Test
    void when_other_transactions_never_end_then_the_search_does() throws IOException {
        assertThat(read("[]", "GTID 0-1-5", Duration.ofMillis(300)).omissions())
                .singleElement()
                .asString()
                .contains("the search ended");
    }

    @Test
    void when_the_log_is_purged_then_the_preview_says_so() throws IOException {
        assertThat(read("[0-2-9]", "", Patience.seconds(30)).omissions())
                .singleElement()
                .asString()
                .contains("purged");
    }

    private static ErrantPreview read(String before, String gtid, Duration limit) throws IOException {
        ScriptedServer.Script script = client -> {
            client.greet();
            client.send(LOGGED_IN);
            while (true) {
                boolean isPage = client.readPacket().contains(" from ");
                client.send(result(List.of(Map.of(
                        "Log_name",
                        "log",
                        "Pos",
                        "4",
                        "Event_type",
                        isPage ? "Gtid" : "Gtid_list",
                        "Info",
                        isPage ? gtid : before))));
            }
        };
        DatabaseLogin login = new DatabaseLogin("helio", "secret", null, false);
        try (ScriptedServer server = new ScriptedServer(script);
                DatabaseProbe probe = DatabaseProbe.mysql(named -> login, named -> login, Patience.seconds(5));
                AdminSession admin = new AdminSession(server.address(), probe, false)) {
            return new ErrantStatements(admin, GtidSet.parse("0-2:1-9"), limit).read();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "# why, true",
        "set statement x=1 for delete from t, true",
        "drop table \"t\", true",
        "update t set a=1, false"
    })
    void when_a_statement_is_cut_before_its_table_then_that_is_an_omission(String sql, boolean isOmission) {
        assertThat(ErrantStatements.mayHideTables(ErrantStatements.withoutValues(sql)))
                .isEqualTo(isOmission);
    }
}
