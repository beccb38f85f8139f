package io.heliograph.failover.db.client;

import static io.heliograph.failover.db.client.HostileServerTest.LOGGED_IN;
import static io.heliograph.failover.db.client.HostileServerTest.join;
import static io.heliograph.failover.db.client.HostileServerTest.mysqlPacket;
import static io.heliograph.failover.db.client.HostileServerTest.result;
import static io.heliograph.failover.db.client.HostileServerTest.text;
import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Outcome;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A save ends, with its cause and without a file, whatever a server sends as its binary log. */
@Tag("ha")
@SuppressWarnings("NullAway.Init")
class HostileBinaryLogTest {
    private static final String ORIGIN = "00000000-0000-0000-0000-000000000000";
    private static final GtidSet ERRANT = GtidSet.parse(ORIGIN + ":1-999999999999999999");
    private static final byte[] COMMIT = event(16, new byte[8]);
    private static final byte[] ROWS = event(30, new byte[100]);
    private static final byte[] END = mysqlPacket(1, 0xFE, 0, 0, 0, 0);

    @TempDir
    Path directory;

    private Duration stallTimeout = Patience.seconds(20);
    private Duration timeLimit = Patience.seconds(60);

    @Test
    void when_the_last_transaction_has_no_commit_then_it_is_missing() throws IOException {
        assertThat(save(client -> client.send(join(gtid(1), ROWS, COMMIT, gtid(2), ROWS, END)))
                        .value())
                .isEqualTo(ERRANT.subtract(GtidSet.parse(ORIGIN + ":1")));
    }

    @Test
    void when_the_server_stalls_then_the_save_fails() throws IOException {
        stallTimeout = Patience.seconds(2);
        assertThat(save(client -> client.send(gtid(1))).message()).contains("has sent no event");
    }

    @Test
    void when_other_events_never_end_then_the_save_fails() throws IOException {
        timeLimit = Duration.ofSeconds(2);
        assertThat(save(client -> {
                            while (true) {
                                client.send(ROWS);
                            }
                        })
                        .message())
                .contains("takes more than 2 s");
    }

    @Test
    void when_every_second_gtid_is_left_out_then_the_set_does_not_grow_without_end() throws IOException {
        assertThat(save(client -> {
                            for (long number = 1L << 58; ; number += 2) {
                                client.send(join(gtid(number), COMMIT));
                            }
                        })
                        .message())
                .contains("too many gaps");
    }

    @Test
    void when_an_event_hides_another_one_behind_a_false_length_then_the_save_fails() throws IOException {
        byte[] forged = ROWS.clone();
        forged[5 + 9] = 19;
        assertThat(save(client -> client.send(join(gtid(1), forged, COMMIT, END)))
                        .message())
                .contains("length that it states");
    }

    @Test
    void when_a_tag_is_a_list_of_gtids_then_the_save_fails() throws IOException {
        byte[] tagged = event(42, join(text("\2\0\0\0\0\2"), new byte[16], text("\4\4\6\6" + "1-9")));
        assertThat(save(client -> client.send(join(tagged, COMMIT, END))).message())
                .contains("invalid tag");
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 33, 42, 162})
    void when_an_event_is_too_short_then_the_save_fails(int type) throws IOException {
        assertThat(save(client -> client.send(join(gtid(1), event(type, new byte[3]), END)))
                        .message())
                .contains("invalid response");
    }

    private static byte[] gtid(long number) {
        return event(
                33,
                ByteBuffer.allocate(25).putLong(17, Long.reverseBytes(number)).array());
    }

    private static byte[] event(int type, byte[] body) {
        ByteBuffer header =
                ByteBuffer.allocate(19).put(4, (byte) type).putInt(9, Integer.reverseBytes(19 + body.length));
        return mysqlPacket(1, join(new byte[1], header.array(), body));
    }

    /** @param events sends what follows the format description */
    private Outcome<GtidSet> save(ScriptedServer.Script events) throws IOException {
        ScriptedServer.Script script = client -> {
            client.greet();
            client.send(LOGGED_IN);
            while (client.readPacket().startsWith("\3")) { // one row serves all queries
                client.send(
                        result(List.of(Map.of("Log_name", "../chosen", "Event_type", "Previous_gtids", "Info", ""))));
            }
            client.send(event(15, new byte[100]));
            events.run(client);
        };
        Path saved = directory.resolve("errant");
        Outcome<GtidSet> outcome;
        try (ScriptedServer server = new ScriptedServer(script);
                SavedFile file = new SavedFile(saved)) {
            DatabaseLogin login = new DatabaseLogin("helio", "secret", null, false);
            outcome = ServerRequest.outcomeOf(
                    () -> new ErrantTransactions(server.address(), login, stallTimeout, timeLimit).save(ERRANT, file));
        }
        assertThat(directory.toFile().list()).containsExactly("errant");
        assertThat(saved).isEmptyDirectory();
        return outcome;
    }
}
