package io.heliograph.it.stores;

import static io.heliograph.it.stores.WriteSets.byKey;
import static io.heliograph.it.stores.WriteSets.cluster;
import static io.heliograph.it.stores.WriteSets.stored;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.heliograph.it.servers.RealServer;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreException;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.StoredEntry;
import io.heliograph.kv.WriteSet;
import io.heliograph.testing.Patience;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/** Tests for adapters of stores with a server, which is killed or paused. */
abstract class ServerStoreContract extends StoreAdapterContract {

    /** Timeout of adapters whose server fails. */
    static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** Longest duration of a call: a small multiple of the timeout. */
    private static final Duration MAX_DURATION = TIMEOUT.multipliedBy(4).plusSeconds(1);

    /** Time within which writes must succeed after a server is up again. */
    static final Duration RECOVERY = Patience.seconds(40);

    private static final Set<StoreResult.Type> CONFIRMED =
            EnumSet.of(StoreResult.Type.DELIVERED, StoreResult.Type.ALREADY_CURRENT);

    static final Set<StoreResult.Type> UNCONFIRMED =
            EnumSet.of(StoreResult.Type.UNAVAILABLE, StoreResult.Type.INDETERMINATE);

    abstract RealServer server();

    /** Returns when the adapter can tell that its connection has ended. Most adapters can do that at once. */
    void awaitDisconnection(StoreAdapter adapter) {}

    @AfterAll
    void closeServer() {
        server().close();
    }

    @Test
    void when_the_server_is_down_then_it_is_unavailable_in_bounded_time() {
        deliver(cluster(tree() + "/a", 1));
        WriteSet set = cluster(tree() + "/a", 2);
        StoreAdapter impatient = connected();
        server().stop();
        try {
            long start = System.nanoTime();
            awaitDisconnection(impatient);
            assertThat(impatient.deliver(List.of(set)).get(0).type()).isEqualTo(StoreResult.Type.UNAVAILABLE);
            assertThat(another(TIMEOUT).deliver(batch(200, 1)))
                    .extracting(StoreResult::type)
                    .containsOnly(StoreResult.Type.UNAVAILABLE);
            assertThatThrownBy(() -> impatient.read(tree()))
                    .isInstanceOf(StoreException.class)
                    .hasMessageContaining("store 'test'");
            assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(MAX_DURATION.multipliedBy(3));
        } finally {
            server().restart();
        }
        assertDelivered(impatient, set);
    }

    @Test
    void when_the_server_hangs_then_calls_time_out_and_later_writes_succeed() {
        deliver(cluster(tree() + "/a", 1));
        WriteSet set = cluster(tree() + "/a", 2);
        StoreAdapter impatient = connected();
        server().pause();
        try {
            long start = System.nanoTime();
            assertThat(impatient.deliver(List.of(set)).get(0).type()).isIn(UNCONFIRMED);
            assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(MAX_DURATION);
            start = System.nanoTime();
            assertThatThrownBy(() -> impatient.read(tree())).isInstanceOf(StoreException.class);
            assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(MAX_DURATION);
        } finally {
            server().resume();
        }
        assertDelivered(impatient, set);
    }

    @Test
    void when_the_server_hangs_during_writes_then_every_result_is_correct() throws Exception {
        writeDuring(failures -> {
            server().pause();
            Awaitility.await().atMost(MAX_DURATION).until(() -> failures.get() > 0);
            server().resume();
        });
    }

    @Test
    void when_the_server_is_killed_during_writes_then_every_result_is_correct() throws Exception {
        writeDuring(failures -> server().restart());
    }

    /**
     * Writes one revision after the other while the server fails.
     *
     * @param trouble makes the server fail; gets the number of unconfirmed writes
     */
    private void writeDuring(Consumer<AtomicLong> trouble) throws Exception {
        String head = tree() + "/a";
        StoreAdapter impatient = connected();
        AtomicBoolean stopped = new AtomicBoolean();
        AtomicLong confirmed = new AtomicLong();
        AtomicLong failures = new AtomicLong();
        CompletableFuture<Long> writer = CompletableFuture.supplyAsync(() -> {
            long revision = 0;
            while (!stopped.get()) {
                revision++;
                StoreResult result =
                        impatient.deliver(List.of(cluster(head, revision))).get(0);
                if (CONFIRMED.contains(result.type())) {
                    confirmed.set(revision);
                } else {
                    assertThat(result.type()).isIn(UNCONFIRMED);
                    failures.incrementAndGet();
                }
            }
            return revision;
        });
        try {
            Awaitility.await().atMost(RECOVERY).until(() -> confirmed.get() > 5 || writer.isDone());
            trouble.accept(failures);
            long before = confirmed.get();
            Awaitility.await().atMost(RECOVERY).until(() -> confirmed.get() > before + 5 || writer.isDone());
        } finally {
            stopped.set(true);
        }
        long last = writer.get();
        Map<String, StoredEntry> seen = byKey(another().read(head));
        long kept = Objects.requireNonNull(seen.get(head)).revision().value();
        assertThat(kept).isBetween(confirmed.get(), last);
        assertThat(seen).isEqualTo(stored(cluster(head, kept)));
        assertDelivered(impatient, cluster(head, last + 1));
    }

    /** An adapter with a short timeout that is already connected. */
    private StoreAdapter connected() {
        StoreAdapter impatient = another(TIMEOUT);
        assertDelivered(impatient, cluster(tree() + "/warm", 1));
        return impatient;
    }

    final void assertDelivered(StoreAdapter adapter, WriteSet set) {
        Awaitility.await()
                .atMost(RECOVERY)
                .untilAsserted(() ->
                        assertThat(adapter.deliver(List.of(set)).get(0).type()).isIn(CONFIRMED));
        Awaitility.await().atMost(RECOVERY).ignoreExceptions().untilAsserted(() -> assertHolds(set));
    }

    @Test
    void when_the_jvm_has_a_proxy_then_the_store_does_not_use_it() {
        Map<String, String> deadProxies = Map.of(
                "http.proxyHost", "127.0.0.1",
                "http.proxyPort", "1",
                "http.nonProxyHosts", "",
                "socksProxyHost", "127.0.0.1",
                "socksProxyPort", "1",
                "socksNonProxyHosts", "");
        deadProxies.forEach(System::setProperty);
        try {
            assertThat(another().deliver(List.of(cluster(tree() + "/a", 1)))).containsExactly(DELIVERED);
        } finally {
            deadProxies.keySet().forEach(System::clearProperty);
        }
    }
}
