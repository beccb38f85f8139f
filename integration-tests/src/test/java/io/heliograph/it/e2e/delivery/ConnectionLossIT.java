package io.heliograph.it.e2e.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.it.e2e.DataCentres;
import io.heliograph.it.teststores.NodeWithAllStores;
import io.heliograph.it.watch.KeyWatcher;
import io.heliograph.testing.Seeds;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Cuts connections to the stores during writes, and kills the node during writes. */
@Timeout(1800)
@Tag("standalone")
@Tag("stores")
class ConnectionLossIT {

    private static final int FAILOVERS = 200;
    private static final int MAX_BYTES = 3_000;

    /** Failovers between two kills of the node; a smaller number makes a longer run. */
    private static final int KILL_EVERY = Integer.getInteger("heliograph.kill-every", 40);

    /**
     * Much lower than {@link #FAILOVERS}: ZooKeeper's client reconnects after a second, and may be cut again before it
     * writes.
     */
    private static final int MIN_VIEWS = 10;

    private static final Duration SHORTLY = Duration.ofMillis(400);

    private static NodeWithAllStores stores;

    @BeforeAll
    static void start() {
        stores = NodeWithAllStores.start((name, config) -> config.put("timeout", "2s"), group -> group);
    }

    @AfterAll
    static void stop() {
        if (stores != null) {
            stores.close();
        }
    }

    @Test
    void when_connections_are_cut_during_writes_then_no_reader_sees_a_partial_or_an_older_write_set() {
        long seed = Seeds.first();
        System.out.println("connection loss: seed " + seed);
        Random random = new Random(seed);
        stores.publish("cut", master(0));
        Map<String, KeyWatcher> watchers = stores.watch("cut");
        watchers.values().forEach(watcher -> watcher.awaitMaster(master(0), DataCentres.SOON));
        List<String> names = List.copyOf(watchers.keySet());

        for (int i = 1; i <= FAILOVERS; i++) {
            String cut = names.get(random.nextInt(names.size()));
            stores.relay(cut).cutAfter(1 + random.nextInt(MAX_BYTES));
            if (i % KILL_EVERY == 0) {
                stores.node().kill9();
                stores.node().start();
                stores.group().awaitLeader();
            }
            // every seventh failover goes back to an earlier master, with a newer revision
            String master = master(i % 7 == 0 ? i - 3 : i);
            stores.publish("cut", master);
            waitShortlyFor(Objects.requireNonNull(watchers.get(cut)), master);
        }

        watchers.forEach((store, watcher) -> {
            watcher.awaitMaster(master(FAILOVERS), DataCentres.SOON);
            watcher.assertConsistent();
            assertThat(watcher.checker().masters()).as(store).hasSizeGreaterThan(MIN_VIEWS);
        });
    }

    /** Gives the write time to finish, so that most cuts hit a write and not an attempt to reconnect. */
    private static void waitShortlyFor(KeyWatcher watcher, String master) {
        long deadline = System.nanoTime() + SHORTLY.toNanos();
        while (System.nanoTime() < deadline && !watcher.checker().master().equals(master)) {
            LockSupport.parkNanos(Duration.ofMillis(5).toNanos());
        }
    }

    private static String master(int number) {
        return "127.0.1." + number % 250 + ":" + (10_000 + number);
    }
}
