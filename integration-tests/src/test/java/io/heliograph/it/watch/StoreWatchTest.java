package io.heliograph.it.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.it.servers.ConsulServer.Stored;
import io.heliograph.it.watch.StoreWatch.View;
import io.heliograph.it.watch.WriteSetChecker.Kind;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/** Tests which anomalies the watch reports, also after a wipe. */
class StoreWatchTest {
    private static final String HEAD = "mysql/master/main";

    private final AtomicReference<Map<String, Stored>> content = new AtomicReference<>(master("db1", 9));
    private final List<Kind> findings = new CopyOnWriteArrayList<>();
    private final StoreWatch watch =
            new StoreWatch("the store", prefix -> content.get(), anomaly -> findings.add(anomaly.kind()));

    @Test
    void when_keys_return_with_an_older_revision_after_a_wipe_then_it_is_reported() {
        try (watch) {
            watch.start();
            awaitViews(1);
            watch.wipe(() -> content.set(Map.of()));
            content.set(master("db2", 8));
            awaitFinding(Kind.OLDER);
        }
    }

    @Test
    void when_keys_return_with_a_newer_revision_after_a_wipe_then_nothing_is_reported() {
        try (watch) {
            watch.start();
            awaitViews(1);
            watch.wipe(() -> content.set(Map.of()));
            content.set(master("db2", 10));
            awaitViews(2);
            assertThat(findings).isEmpty();
            assertThat(watch.views()).extracting(View::master).containsExactly("db1:3306", "db2:3306");
        }
    }

    @Test
    void when_keys_disappear_without_another_wipe_then_they_are_lost() {
        try (watch) {
            watch.start();
            awaitViews(1);
            watch.wipe(() -> content.set(Map.of()));
            content.set(master("db2", 10));
            awaitViews(2);
            content.set(Map.of());
            awaitFinding(Kind.LOST);
        }
    }

    @Test
    void when_one_key_is_older_then_the_write_set_is_partial() {
        Map<String, Stored> mixed = master("db2", 10);
        mixed.put(HEAD + "/port", new Stored("3306", 9, 0));
        content.set(mixed);
        try (watch) {
            watch.start();
            awaitFinding(Kind.PARTIAL);
        }
    }

    private void awaitViews(int count) {
        await().atMost(Duration.ofSeconds(10)).until(() -> watch.views().size() >= count);
    }

    private void awaitFinding(Kind kind) {
        await(kind.name()).atMost(Duration.ofSeconds(10)).until(() -> findings.contains(kind));
    }

    static Map<String, Stored> master(String host, long revision) {
        Map<String, Stored> entries = new TreeMap<>();
        entries.put(HEAD, new Stored(host + ":3306", revision, 0));
        entries.put(HEAD + "/hostname", new Stored(host, revision, 0));
        entries.put(HEAD + "/port", new Stored("3306", revision, 0));
        entries.put(HEAD + "/ipv4", new Stored("", revision, 0));
        entries.put(HEAD + "/ipv6", new Stored("", revision, 0));
        return entries;
    }
}
