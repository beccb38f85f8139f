package io.heliograph.it.stores;

import static io.heliograph.it.stores.WriteSets.byKey;
import static io.heliograph.it.stores.WriteSets.cluster;
import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.StoredEntry;
import io.heliograph.testing.Patience;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/** Two independent writers write alternating revisions of one write set while a reader checks what it sees. */
final class Race {

    private static final Set<StoreResult.Type> DECIDED =
            EnumSet.of(StoreResult.Type.DELIVERED, StoreResult.Type.ALREADY_CURRENT, StoreResult.Type.FENCED);

    private final String head;
    private final StoreAdapter even;
    private final StoreAdapter odd;
    private final StoreAdapter reader;
    private final boolean readsAtomically;
    private final AtomicBoolean stopped = new AtomicBoolean();
    private long last;

    /**
     * @param readsAtomically whether reads are atomic, so that all five values must have the same revision
     */
    Race(String head, StoreAdapter even, StoreAdapter odd, StoreAdapter reader, boolean readsAtomically) {
        this.head = head;
        this.even = even;
        this.odd = odd;
        this.reader = reader;
        this.readsAtomically = readsAtomically;
    }

    /** Writes {@code count} revisions, half of them from each writer. Fails at the first wrong result. */
    void run(int count) throws Exception {
        last = count + 1;
        ExecutorService threads = Executors.newFixedThreadPool(3);
        try {
            Future<Integer> evenOnes = threads.submit(writer(even, 2, count));
            Future<Integer> oddOnes = threads.submit(writer(odd, 3, count + 1));
            Future<Integer> views = threads.submit(this::watch);
            int delivered = evenOnes.get() + oddOnes.get();
            stopped.set(true);
            assertThat(delivered).isPositive();
            assertThat(views.get()).isNotNegative();
        } finally {
            stopped.set(true);
            threads.shutdownNow();
            assertThat(threads.awaitTermination(Patience.seconds(30).toSeconds(), TimeUnit.SECONDS))
                    .isTrue();
        }
    }

    long lastRevision() {
        return last;
    }

    private Callable<Integer> writer(StoreAdapter store, long first, long lastOne) {
        return () -> {
            int delivered = 0;
            for (long revision = first; revision <= lastOne; revision += 2) {
                StoreResult result;
                do {
                    result = store.deliver(List.of(cluster(head, revision))).get(0);
                    assertThat(result.type()).isIn(either(DECIDED, StoreResult.Type.CONFLICT));
                } while (!DECIDED.contains(result.type()));
                if (result.type() == StoreResult.Type.DELIVERED) {
                    delivered++;
                } else if (result instanceof StoreResult.Fenced fenced) {
                    assertThat(fenced.by().value()).isGreaterThan(revision);
                }
            }
            return delivered;
        };
    }

    private int watch() throws Exception {
        int views = 0;
        Map<String, Long> highest = new HashMap<>();
        while (!stopped.get()) {
            Map<String, StoredEntry> seen = byKey(reader.read(head));
            StoredEntry whole = seen.get(head);
            if (whole != null) {
                long revision = whole.revision().value();
                assertThat(revision).isGreaterThanOrEqualTo(rise(highest, "fence", revision));
                if (readsAtomically) {
                    assertThat(seen).isEqualTo(WriteSets.stored(cluster(head, revision)));
                } else {
                    assertRises(seen, revision, highest);
                }
                views++;
            }
        }
        return views;
    }

    /** If values are read one after the other, each may be newer than the fence and the previous value. */
    private void assertRises(Map<String, StoredEntry> seen, long revision, Map<String, Long> highest) {
        for (String key : List.of(head + "/hostname", head + "/port")) {
            long value =
                    Long.parseLong(Objects.requireNonNull(seen.get(key)).value().replace("db", ""));
            assertThat(value).isGreaterThanOrEqualTo(revision);
            assertThat(value).isGreaterThanOrEqualTo(rise(highest, key, value));
        }
    }

    /** Records a value and returns the highest one so far. */
    private static long rise(Map<String, Long> highest, String what, long seen) {
        return highest.merge(what, seen, Math::max);
    }

    private static Set<StoreResult.Type> either(Set<StoreResult.Type> types, StoreResult.Type more) {
        Set<StoreResult.Type> all = EnumSet.copyOf(types);
        all.add(more);
        return all;
    }
}
