package io.heliograph.it.e2e.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.it.e2e.DataCentres;
import io.heliograph.it.teststores.NodeWithAllStores;
import io.heliograph.it.teststores.TestStore;
import io.heliograph.it.teststores.TestStore.BackupEntry;
import io.heliograph.it.watch.KeyWatcher;
import io.heliograph.it.watch.WriteSetChecker.Kind;
import io.heliograph.testing.Seeds;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Readers of every kind of store see no older master while the node is killed or stopped repeatedly, just after
 * failovers and failbacks.
 */
@Timeout(1800)
@Tag("standalone")
@Tag("stores")
class StoreReadersIT {

    /** A larger number makes a longer run. */
    private static final int RESTARTS = Integer.getInteger("heliograph.restarts", 60);

    /** Delivery takes tens of milliseconds: the node ends before, during or after it. */
    private static final int MAX_MILLIS = 40;

    private static NodeWithAllStores stores;

    @BeforeAll
    static void start() {
        stores = NodeWithAllStores.start(
                (name, config) -> config.put("timeout", "2s"),
                group -> group.snapshotAfterFailover(Duration.ofMillis(500)));
    }

    @AfterAll
    static void stop() {
        if (stores != null) {
            stores.close();
        }
    }

    private static Map<String, KeyWatcher> watch(String alias) {
        Map<String, KeyWatcher> watchers = stores.watch(alias);
        watchers.put("internal", stores.watchInternalStore(alias));
        return watchers;
    }

    private static long publish(String alias, String master) {
        return stores.node().publish(alias, master).orThrow().path("revision").asLong();
    }

    private static void awaitSeen(Map<String, KeyWatcher> watchers, long revision) {
        watchers.forEach((name, watcher) -> await(name + " to reach revision " + revision + "; " + watcher)
                .atMost(DataCentres.SOON)
                .pollInterval(Duration.ofMillis(5))
                .until(() -> watcher.checker().highestRevision() >= revision));
    }

    @Test
    void when_the_node_is_restarted_repeatedly_during_failovers_then_every_store_stays_consistent() {
        long seed = Seeds.first();
        System.out.println("watchers: seed " + seed);
        Random random = new Random(seed);
        long revision = publish("watched", master(0));
        Map<String, KeyWatcher> watchers = watch("watched");
        awaitSeen(watchers, revision);
        int awaited = 1;
        int killed = 0;

        for (int i = 1; i <= RESTARTS; i++) {
            publish("watched", master(i));
            revision = publish("watched", random.nextBoolean() ? master(i - 1) : master(i + 1000));
            if (random.nextInt(3) == 0) {
                awaitSeen(watchers, revision);
                awaited++;
            } else {
                LockSupport.parkNanos(
                        Duration.ofMillis(random.nextInt(MAX_MILLIS)).toNanos());
            }
            if (random.nextInt(4) > 0) {
                stores.node().kill9();
                killed++;
            } else {
                stores.node().terminate();
            }
            stores.node().start();
            stores.group().awaitLeader();
        }
        awaitSeen(watchers, revision);

        watchers.values().forEach(KeyWatcher::close);
        System.out.printf(
                "watchers: %d restarts (%d by kill -9), %d failovers and failbacks; %s%n",
                RESTARTS, killed, 2 * RESTARTS, watchers);
        for (Map.Entry<String, KeyWatcher> each : watchers.entrySet()) {
            each.getValue().assertConsistent();
            assertThat(each.getValue().checker().masters()).as(each.toString()).hasSizeGreaterThanOrEqualTo(awaited);
        }
        assertThat(awaited).isGreaterThan(RESTARTS / 8);
    }

    @Test
    void when_an_older_revision_is_written_to_a_store_then_its_watcher_reports_it() throws Exception {
        long revision = publish("tampered", master(1));
        Map<String, KeyWatcher> watchers = watch("tampered");
        awaitSeen(watchers, revision);
        Map<TestStore, List<BackupEntry>> older = new LinkedHashMap<>();
        for (TestStore store : stores.stores().values()) {
            older.put(store, ofTampered(store.backup()));
        }
        awaitSeen(watchers, publish("tampered", master(2)));

        for (Map.Entry<TestStore, List<BackupEntry>> each : older.entrySet()) {
            KeyWatcher watcher = watchers.get(each.getKey().name());
            watcher.assertConsistent();
            each.getKey().overwrite(each.getValue());
            await(each.getKey().name() + " to report an older revision; " + watcher)
                    .atMost(DataCentres.SOON)
                    .until(() ->
                            watcher.checker().anomalies().stream().anyMatch(anomaly -> anomaly.kind() == Kind.OLDER));
        }
        watchers.values().forEach(KeyWatcher::close);
    }

    private static List<BackupEntry> ofTampered(List<BackupEntry> backup) {
        return backup.stream()
                .filter(copy -> copy.path().contains("mysql/master/tampered"))
                .toList();
    }

    private static String master(int number) {
        return "127.0.2." + number % 250 + ":" + (10_000 + number);
    }
}
