package io.heliograph.it.stores;

import static io.heliograph.it.stores.WriteSets.byKey;
import static io.heliograph.it.stores.WriteSets.cluster;
import static io.heliograph.it.stores.WriteSets.stored;
import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreException;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.StoredEntry;
import io.heliograph.testing.Patience;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;

/**
 * Writes one revision after the other and retries each until it is confirmed. A reader checks that the store never
 * returns less than what was confirmed before the read, never half a write set, and never an older revision than
 * before.
 */
final class SteadyWrites implements AutoCloseable {

    static final Set<StoreResult.Type> CONFIRMED =
            EnumSet.of(StoreResult.Type.DELIVERED, StoreResult.Type.ALREADY_CURRENT);

    static final Set<StoreResult.Type> UNCONFIRMED =
            EnumSet.of(StoreResult.Type.UNAVAILABLE, StoreResult.Type.INDETERMINATE);

    private static final Duration MAX_WAIT = Patience.seconds(60);

    private final StoreAdapter writer;
    private final StoreAdapter reader;
    private final String head;
    private final Duration maxDuration;
    private final ExecutorService threads = Executors.newFixedThreadPool(2);
    private final AtomicBoolean stopped = new AtomicBoolean();
    private final AtomicLong delivered = new AtomicLong();
    private final AtomicLong views = new AtomicLong();
    private final AtomicLong failures = new AtomicLong();
    private final Future<?> writing;
    private final Future<?> reading;

    /**
     * Starts both threads.
     *
     * @param writer must not be used by other threads
     * @param maxDuration longest duration of one call
     */
    SteadyWrites(StoreAdapter writer, StoreAdapter reader, String head, Duration maxDuration) {
        this.writer = writer;
        this.reader = reader;
        this.head = head;
        this.maxDuration = maxDuration;
        this.writing = threads.submit(this::write);
        this.reading = threads.submit(this::watch);
    }

    private void write() {
        for (long revision = 1; !stopped.get(); revision++) {
            while (!CONFIRMED.contains(deliver(revision)) && !stopped.get()) {
                failures.incrementAndGet();
            }
            if (!stopped.get()) {
                delivered.set(revision);
            }
        }
    }

    private StoreResult.Type deliver(long revision) {
        long start = System.nanoTime();
        StoreResult result = writer.deliver(List.of(cluster(head, revision))).get(0);
        assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(maxDuration);
        assertThat(CONFIRMED.contains(result.type()) || UNCONFIRMED.contains(result.type()))
                .as("revision %d: %s", revision, result)
                .isTrue();
        return result.type();
    }

    private void watch() {
        long highest = 0;
        while (!stopped.get()) {
            long atLeast = Math.max(highest, delivered.get());
            try {
                Map<String, StoredEntry> seen = byKey(reader.read(head));
                StoredEntry found = seen.get(head);
                highest = found == null ? 0 : found.revision().value();
                assertThat(highest).isGreaterThanOrEqualTo(atLeast);
                assertThat(seen).isEqualTo(found == null ? Map.of() : stored(cluster(head, highest)));
                views.incrementAndGet();
            } catch (StoreException e) {
                // the store is down: nothing to check
            }
        }
    }

    /** Number of attempts that were not confirmed. */
    long failures() {
        return failures.get();
    }

    /** Waits for a few more confirmed writes and reads. Fails as soon as a check fails. */
    void awaitMore() throws Exception {
        long next = delivered.get() + 5;
        long seen = views.get() + 5;
        Awaitility.await("writes to " + head + " to continue")
                .atMost(MAX_WAIT)
                .until(() -> isOver() || (delivered.get() >= next && views.get() >= seen));
        if (isOver()) {
            finish();
        }
    }

    private boolean isOver() {
        return writing.isDone() || reading.isDone();
    }

    /** Stops both threads. Fails if any check failed. */
    void finish() throws Exception {
        stopped.set(true);
        writing.get(MAX_WAIT.toMillis(), TimeUnit.MILLISECONDS);
        reading.get(MAX_WAIT.toMillis(), TimeUnit.MILLISECONDS);
    }

    @Override
    public void close() {
        stopped.set(true);
        threads.shutdownNow();
    }
}
