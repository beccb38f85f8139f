package io.heliograph.daemon.http.write;

import io.heliograph.core.config.Durations;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.HttpProblem;
import java.time.Duration;
import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * The parameters {@code ?wait=…&timeout=…} of a write: how much delivery the client waits for.
 *
 * @param level the stores that must hold the write before the response
 * @param timeout maximum time to wait for them, at most {@link #MAX_TIMEOUT}
 */
public record WaitOptions(Level level, Duration timeout) {

    /** Which stores must hold the write. */
    enum Level {
        /** None. */
        COMMITTED,
        /** All stores of the node that the client called. */
        LOCAL,
        /** All stores of each node in a majority of the voting members. */
        QUORUM,
        /** All stores of all members. */
        ALL;

        String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(5);
    static final Duration MAX_TIMEOUT = Duration.ofMinutes(1);

    /**
     * Reads the query.
     *
     * @throws HttpProblem 400 naming the invalid parameter
     */
    public static WaitOptions of(ApiRequest request) {
        return new WaitOptions(
                request.query("wait").map(WaitOptions::level).orElse(Level.COMMITTED),
                request.query("timeout").map(WaitOptions::timeout).orElse(DEFAULT_TIMEOUT));
    }

    private static Level level(String text) {
        return Arrays.stream(Level.values())
                .filter(level -> level.text().equals(text))
                .findFirst()
                .orElseThrow(() -> HttpProblem.badRequest("wait=" + text + " is none of "
                        + Arrays.stream(Level.values()).map(Level::text).collect(Collectors.joining(", "))));
    }

    /**
     * Parses a timeout.
     *
     * @throws HttpProblem 400 if it is invalid or longer than {@link #MAX_TIMEOUT}
     */
    public static Duration timeout(String text) {
        Duration timeout = Durations.parse(text)
                .orElseThrow(() -> HttpProblem.badRequest("timeout=" + text + " " + Durations.HINT));
        if (timeout.compareTo(MAX_TIMEOUT) > 0) {
            throw HttpProblem.badRequest("timeout=" + text + " is more than " + Durations.text(MAX_TIMEOUT));
        }
        return timeout;
    }
}
