package io.heliograph.core.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Map;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.constraints.IntRange;

class DurationsTest {

    private static final Map<String, Long> MILLIS =
            Map.of("ms", 1L, "s", 1_000L, "m", 60_000L, "h", 3_600_000L, "d", 86_400_000L);

    @Provide
    Arbitrary<String> units() {
        return Arbitraries.of("ms", "s", "m", "h", "d");
    }

    @Provide
    Arbitrary<String> typos() {
        return Arbitraries.of("-", "+", ".", ",", " ", "\n", "\u0663", "S", "T", "x", "1h1h", "0000000000");
    }

    @Property(seed = "1")
    void when_a_number_has_a_unit_then_it_is_parsed_and_its_short_text_means_the_same(
            @ForAll @IntRange(max = 999_999_999) int number, @ForAll("units") String unit) {
        Duration expected = Duration.ofMillis(number * MILLIS.get(unit));

        assertThat(Durations.parse(number + unit)).contains(expected);
        assertThat(Durations.parse(Durations.shortText(expected.toMillis()))).contains(expected);
    }

    @Property(seed = "1")
    void when_a_duration_has_a_typo_then_it_is_rejected(
            @ForAll @IntRange(max = 999_999_999) int number,
            @ForAll("units") String unit,
            @ForAll("typos") String typo,
            @ForAll @IntRange(max = 12) int position) {
        StringBuilder text = new StringBuilder(number + unit);

        assertThat(Durations.parse(
                        text.insert(position % (text.length() + 1), typo).toString()))
                .isEmpty();
    }

    @Example
    void when_units_are_combined_from_the_largest_down_then_they_add_up() {
        assertThat(Durations.parse("1h30m")).contains(Duration.ofMinutes(90));
        assertThat(Durations.parse("1d2s")).contains(Duration.ofSeconds(86_402));
        assertThat(Durations.parse("30m1h")).isEmpty();
        assertThat(Durations.parse("")).isEmpty();
    }
}
