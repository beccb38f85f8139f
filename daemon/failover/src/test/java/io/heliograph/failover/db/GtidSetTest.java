package io.heliograph.failover.db;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import com.google.common.collect.Sets;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.constraints.Chars;
import net.jqwik.api.constraints.LongRange;
import net.jqwik.api.constraints.Size;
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

    @Property(seed = "1")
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
        assertTimeoutPreemptively(
                Duration.ofSeconds(5),
                () -> assertThat(GtidSet.parse("a" + odd)
                                .subtract(GtidSet.parse("a" + even))
                                .size())
                        .isEqualTo(100_000));
    }

    @Test
    void when_a_set_has_thousands_of_intervals_then_its_abridged_form_keeps_the_first_of_each_origin() {
        GtidSet huge = GtidSet.parse(
                "b:7,a" + IntStream.range(1, 5_000).mapToObj(i -> ":" + 2 * i).collect(Collectors.joining()));

        assertThat(huge.abridged().toString())
                .startsWith("a:2-2:4-4")
                .endsWith(",b:7-7")
                .hasSizeLessThan(1_000);
    }

    @Test
    void when_a_mariadb_server_has_two_domains_then_its_unused_gtids_cover_both() {
        GtidSet unused = GtidSet.ofMariaDb("0-1-10,5-2-3").unusedBy("1");

        assertThat(GtidSet.ofMariaDb("0-1-12,5-1-4,5-2-9").intersection(unused)).hasToString("0-1:11-12,5-1:1-4");
    }

    @Test
    void when_a_restored_mariadb_server_lists_its_own_writes_in_one_domain_then_it_has_skipped_none_in_another() {
        GtidSet position = GtidSet.ofMariaDb("0-2-200,1-1-5");
        ServerStatus master = ServerStatus.of("2", "", 0, 0, position, GtidSet.ofMariaDb("0-1-100,0-2-200,1-1-5"));

        assertThat(ServerStatus.of("1", "", 0, 0, position, position).ownMissingFrom(master))
                .isEqualTo(GtidSet.NONE);
    }

    /** Transactions as MySQL lists them, and the same ones in a plain set. */
    record Listed(String text, Set<String> gtids) {}

    /** Intervals in any order that can overlap, of origins with and without a tag. */
    @Provide
    Arbitrary<Listed> listed() {
        String uuid = "3e11fa47-71ca-11e1-9e33-c80aa942956";
        Arbitrary<Listed> intervals = Combinators.combine(
                        Arbitraries.of(uuid + "1", uuid + "2", uuid + "1:tag"),
                        Arbitraries.integers().between(1, 30),
                        Arbitraries.integers().between(0, 8))
                .as((origin, first, more) -> new Listed(
                        origin + ":" + first + (more == 0 ? "" : "-" + (first + more)),
                        IntStream.rangeClosed(first, first + more)
                                .mapToObj(number -> origin + ":" + number)
                                .collect(Collectors.toSet())));
        return intervals
                .list()
                .ofMaxSize(6)
                .map(all -> new Listed(
                        all.stream().map(Listed::text).collect(Collectors.joining(",\n")),
                        all.stream().flatMap(each -> each.gtids().stream()).collect(Collectors.toSet())));
    }

    private static List<String> gtids(GtidSet set) {
        return set.singleGtids(Flavor.of("8.4.2"), Integer.MAX_VALUE);
    }

    @Property(seed = "1", tries = 500)
    void when_sets_are_parsed_then_they_behave_as_plain_sets_of_transactions(
            @ForAll("listed") Listed one, @ForAll("listed") Listed other) {
        GtidSet first = GtidSet.parse(one.text());
        GtidSet second = GtidSet.parse(other.text());

        assertThat(gtids(first)).containsExactlyInAnyOrderElementsOf(one.gtids());
        assertThat(gtids(GtidSet.parse(first.union(second).toString())))
                .containsExactlyInAnyOrderElementsOf(Sets.union(one.gtids(), other.gtids()));
        assertThat(gtids(first.subtract(second)))
                .containsExactlyInAnyOrderElementsOf(Sets.difference(one.gtids(), other.gtids()));
        assertThat(first.contains(second)).isEqualTo(one.gtids().containsAll(other.gtids()));
    }

    @Property(seed = "1", tries = 500)
    void when_a_mariadb_position_is_parsed_then_it_has_all_lower_numbers_of_each_domain(
            @ForAll @Size(min = 1, max = 5) List<@LongRange(min = 1, max = 1L << 60) Long> numbers,
            @ForAll @LongRange(min = 1, max = (1L << 32) - 1) long server) {
        List<String> position = IntStream.range(0, numbers.size())
                .mapToObj(domain -> domain + "-" + server + "-" + numbers.get(domain))
                .toList();

        GtidSet set = GtidSet.ofMariaDb(String.join(", ", position));

        assertThat(set.size())
                .isEqualTo(numbers.stream().mapToLong(Long::longValue).sum());
        assertThat(set.singleGtids(Flavor.of("10.11.18-MariaDB"), 5)).isEqualTo(position);
    }

    @Test
    void when_an_origin_is_older_than_the_common_transactions_then_a_later_one_still_begins_after_those() {
        GtidSet missing = GtidSet.parse("0-1:1-68,0-2:230-235");

        assertThat(missing.inSequenceAfter(GtidSet.parse("0-2:1-229"))).hasToString("0-1:1-68,0-2:230-235");
    }
}
