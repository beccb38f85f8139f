package io.heliograph.daemon.db;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import java.time.Duration;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.Chars;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GtidSetTest {

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "a:1-9 | a:1-9 | 0",
                "a:1-9 | a:1-5:7 | 3",
                "a:1-9:12, b:3 | a:2-20 | 2",
                // errant transactions of a replica: the master lacks them, and the other way round
                "a:1-9 | a:1-9, replica:1-2 | 0",
                "a:1-9, replica:1-2 | a:1-9 | 2",
                // domains of MariaDB
                "0-1:1-9, 1-1:1-4 | 0-1:1-9, 1-2:1-4 | 4",
                "a:tag:1-3 | a:1-3 | 3",
                "something else | a:1 | 0",
                "a:1- | a:1 | 0",
                ": | a:1 | 0",
                "a:5:1-3:2-9 | a:4:6-7:20 | 6",
                "a:1-0 | a:1 | 0",
                "a:1-9 | a:1-9223372036854775807 | 9"
            })
    void when_a_set_is_subtracted_then_only_the_transactions_that_it_lacks_remain(
            String one, String other, long missing) {
        assertThat(GtidSet.parse(one).subtract(GtidSet.parse(other)).size()).isEqualTo(missing);
    }

    @Property
    void a_server_can_send_any_text(@ForAll @Chars({',', ':', '-', ' ', '1', '9', 'a'}) String text) {
        GtidSet sent = GtidSet.parse(text);
        assertThat(sent.subtract(sent).isEmpty()).isTrue();
    }

    /** A hostile server can send as many gaps as fit into a response. */
    @Test
    void when_sets_have_thousands_of_gaps_then_subtracting_is_as_fast_as_parsing() {
        String odd =
                IntStream.range(0, 100_000).mapToObj(i -> ":" + (2 * i + 1)).collect(Collectors.joining());
        String even = IntStream.range(1, 100_000).mapToObj(i -> ":" + 2 * i).collect(Collectors.joining());
        assertTimeoutPreemptively(Duration.ofSeconds(5), () -> assertThat(GtidSet.parse("a" + odd)
                        .subtract(GtidSet.parse("a" + even))
                        .size())
                .isEqualTo(100_000));
    }
}
