package io.heliograph.it.bench;

import io.heliograph.it.servers.ConsulServer;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;

/**
 * Finds the time at which many keys are complete in all Consuls. Reading them repeatedly would take CPU time from the
 * nodes. So this class reads the index of the last write, and the keys only when nothing is written any more.
 */
final class LastWrite {
    private static final Duration POLL = Duration.ofMillis(40);
    private static final Duration QUIET = Duration.ofSeconds(3);
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private LastWrite() {}

    /** Seconds from a {@link System#nanoTime} until {@code count} keys of the nodes are new in each Consul. */
    static double secondsUntil(
            Collection<ConsulServer> consuls, long started, int count, Predicate<ConsulServer.Stored> isNew)
            throws IOException, InterruptedException {
        Predicate<ConsulServer> isComplete = consul ->
                consul.entries("mysql/master/").values().stream().filter(isNew).count() == count;
        return (awaitNanos(consuls, isComplete, Bench.TIMEOUT) - started) / 1e9;
    }

    /** Returns the {@link System#nanoTime} at which the write was seen that made the last Consul complete. */
    private static long awaitNanos(
            Collection<ConsulServer> consuls, Predicate<ConsulServer> isComplete, Duration timeout)
            throws IOException, InterruptedException {
        long started = System.nanoTime();
        long changed = started;
        long read = started;
        List<String> known = List.of();
        while (System.nanoTime() - started < timeout.toNanos()) {
            boolean isQuiet = System.nanoTime() - Math.max(changed, read) > QUIET.toNanos();
            boolean isDone = isQuiet && consuls.stream().allMatch(isComplete);
            read = isQuiet ? System.nanoTime() : read;
            List<String> now = indexes(consuls);
            if (!now.equals(known)) {
                known = now;
                changed = System.nanoTime();
            } else if (isDone) {
                return changed;
            }
            Thread.sleep(POLL.toMillis());
        }
        throw new IllegalStateException("the Consuls are not complete after " + timeout.toSeconds() + " s");
    }

    /** For a key that does not exist, Consul returns the index of the last write to any key. */
    private static List<String> indexes(Collection<ConsulServer> consuls) throws IOException, InterruptedException {
        List<String> indexes = new ArrayList<>();
        for (ConsulServer consul : consuls) {
            HttpRequest request = HttpRequest.newBuilder(URI.create(consul.url() + "/v1/kv/missing"))
                    .build();
            indexes.add(HTTP.send(request, BodyHandlers.discarding())
                    .headers()
                    .firstValue("X-Consul-Index")
                    .orElseThrow());
        }
        return indexes;
    }
}
