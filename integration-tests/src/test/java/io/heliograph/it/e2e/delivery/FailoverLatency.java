package io.heliograph.it.e2e.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.JsonResponse;
import io.heliograph.it.e2e.DataCentres;
import io.heliograph.it.watch.KeyWatcher;
import java.time.Duration;
import java.util.Collection;

/**
 * Measures how long failovers of one cluster take until they are acknowledged, readable and delivered to some stores.
 * Compares the time while one store has a fault with a baseline.
 */
final class FailoverLatency {

    /** Allowance for a busy machine; a failover takes tens of milliseconds. */
    private static final Duration TOLERANCE = Duration.ofSeconds(1);

    private static final int FACTOR = 5;
    private static final int FAILOVERS = 3;

    private final HeliographNode node;
    private final String alias;
    private int number;
    private Duration baseline = Duration.ZERO;

    FailoverLatency(HeliographNode node, String alias) {
        this.node = node;
        this.alias = alias;
    }

    /** The latest master. */
    String master() {
        return "127.0.1." + (10 + number) + ":3306";
    }

    /** Changes the master without waiting for any store. */
    void publish() {
        number++;
        node.publish(alias, master()).orThrow();
    }

    void measureBaseline(Collection<KeyWatcher> all) {
        publish(all);
        for (int i = 0; i < FAILOVERS; i++) {
            Duration took = publish(all);
            baseline = took.compareTo(baseline) > 0 ? took : baseline;
        }
    }

    void assertNotSlower(Collection<KeyWatcher> healthy) {
        for (int i = 0; i < FAILOVERS; i++) {
            assertThat(publish(healthy))
                    .isLessThan(baseline.multipliedBy(FACTOR).plus(TOLERANCE));
        }
    }

    private Duration publish(Collection<KeyWatcher> watchers) {
        long started = System.nanoTime();
        publish();
        watchers.forEach(watcher -> watcher.awaitMaster(master(), DataCentres.SOON));
        JsonResponse response = node.get("/v1/clusters/" + alias);
        assertThat(response.orThrow().path("master").asText()).isEqualTo(master());
        return Duration.ofNanos(System.nanoTime() - started);
    }
}
