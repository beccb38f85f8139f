package io.heliograph.core.config;

import java.time.Duration;
import java.util.Optional;

/** Parses and formats durations such as {@code 750ms}, {@code 10s}, {@code 5m}, {@code 1h30m} or {@code 90d}. */
public final class Durations {

    /** End of an error message about a text that is not a duration. */
    public static final String HINT = "is not a duration, for example 750ms, 10s, 5m, 1h or 90d";

    private Durations() {}

    /** Empty when the text is not a duration. */
    public static Optional<Duration> parse(String text) {
        if (text.matches("[0-9]{1,9}ms")) {
            return Optional.of(Duration.ofMillis(Long.parseLong(text.replace("ms", ""))));
        }
        return Optional.of(text)
                .filter(parts ->
                        !parts.isEmpty() && parts.matches("([0-9]{1,9}d)?([0-9]{1,9}h)?([0-9]{1,9}m)?([0-9]{1,9}s)?"))
                .map(parts ->
                        Duration.parse(parts.endsWith("d") ? "P" + parts : parts.replaceFirst("^([0-9]+d)?", "P$1T")));
    }

    /** Formats a duration in seconds, or in milliseconds when it is not a whole number of seconds. */
    public static String text(Duration duration) {
        return duration.toMillis() % 1000 == 0 ? duration.toSeconds() + "s" : duration.toMillis() + "ms";
    }

    /**
     * Formats milliseconds in the largest unit that divides them, as an operator would type them: {@code 90s},
     * {@code 1h}.
     */
    public static String shortText(long millis) {
        Duration time = Duration.ofMillis(millis);
        if (millis == 0 || millis % 60_000 != 0) {
            return text(time);
        }
        return time.toMinutesPart() != 0
                ? time.toMinutes() + "m"
                : time.toHoursPart() != 0 ? time.toHours() + "h" : time.toDays() + "d";
    }
}
