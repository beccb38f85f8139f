package io.heliograph.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.core.fakes.FakeStore;
import io.heliograph.core.fakes.StateMachineFixture;
import io.heliograph.core.layout.KeyLayout;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreResult.Unavailable;
import io.heliograph.kv.WriteSet;
import io.heliograph.testing.Patience;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Threads of the workers, and stores that are added, replaced and removed. */
class DeliveryTest {

    private static final Duration SOON = Patience.seconds(10);

    private final StateMachineFixture state = new StateMachineFixture();
    private final FakeStore one = new FakeStore();
    private final FakeStore two = new FakeStore();
    private final Delivery delivery = new Delivery(state::desired, () -> FakeStore.OWNER, new Attempts());
    private final CountDownLatch never = new CountDownLatch(1);

    @BeforeEach
    void start() {
        delivery.put("one-" + hashCode(), "fake", one, KeyLayout.CLASSIC, DriftSettings.DEFAULT);
        delivery.put("two", "fake", two, KeyLayout.CLASSIC, DriftSettings.DEFAULT);
        state.setListeners(delivery::changed, delivery::changedAll);
        delivery.start();
    }

    @AfterEach
    void stop() {
        never.countDown();
        delivery.close();
    }

    private Thread thread() {
        return thread("one-" + hashCode());
    }

    private static Thread thread(String store) {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().equals("delivery-" + store))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no thread of the store is running"));
    }

    @Test
    void when_delivery_is_not_open_then_nothing_is_delivered_until_it_is() {
        state.put("a", "1");
        state.put("b", "1");
        await().atMost(SOON).until(() -> thread().getState() == Thread.State.WAITING);
        assertThat(delivery.isOpen()).isFalse();
        assertThat(one.attempts()).isZero();
        delivery.open();
        assertThat(delivery.isOpen()).isTrue();
        await().atMost(SOON).untilAsserted(() -> {
            assertThat(one.sets()).isEqualTo(state.writeSets());
            assertThat(two.sets()).isEqualTo(state.writeSets());
        });
    }

    @Test
    void when_a_write_was_applied_before_delivery_listened_then_opening_delivers_it() {
        state.setListeners(heads -> {}, () -> {});
        state.put("a", "1");
        delivery.open();
        await().atMost(SOON).until(() -> one.sets().equals(state.writeSets()));
    }

    @Test
    void when_a_head_changes_then_it_is_delivered_without_polling() {
        delivery.open();
        long before = System.nanoTime();
        for (int i = 0; i < 30; i++) {
            state.put("k", "v" + i);
            await().pollDelay(Duration.ZERO)
                    .pollInterval(Duration.ofMillis(1))
                    .atMost(SOON)
                    .until(() -> one.sets().equals(state.writeSets()));
        }
        assertThat(one.written()).hasSize(30);
        assertThat(Duration.ofNanos(System.nanoTime() - before))
                .as("polling would take a second each time")
                .isLessThan(Duration.ofSeconds(15));
    }

    /** The shortest time between a write and its delivery to an idle store, of 20 measurements. */
    private long shortestNanos(String name, FakeStore store) {
        long shortest = Long.MAX_VALUE;
        for (int i = 0; i < 20; i++) {
            await().pollDelay(Duration.ZERO)
                    .pollInterval(Duration.ofMillis(1))
                    .atMost(SOON)
                    .until(() -> store.sets().equals(state.writeSets())
                            && thread(name).getState() == Thread.State.TIMED_WAITING);
            CompletableFuture<Long> taken = new CompletableFuture<>();
            store.respondWith((self, set) -> {
                taken.complete(System.nanoTime());
                return self.write(set);
            });
            long before = System.nanoTime();
            state.put("k", "v" + before);
            shortest = Math.min(shortest, taken.join() - before);
        }
        return shortest;
    }

    @Test
    void when_a_store_writes_last_then_it_waits_only_if_there_are_others() {
        String name = "last-" + hashCode();
        FakeStore last = new FakeStore();
        delivery.put(name, "fake", last, KeyLayout.CLASSIC, DriftSettings.DEFAULT);
        delivery.writeLast(name);
        delivery.open();
        assertThat(shortestNanos(name, last)).isGreaterThanOrEqualTo(Delivery.LAST_STORE_DELAY.toNanos());
        delivery.remove("one-" + hashCode());
        delivery.remove("two");
        assertThat(shortestNanos(name, last)).isLessThan(Delivery.LAST_STORE_DELAY.toNanos());
    }

    /** The JVM survives a failure to create a thread, and so must the delivery. */
    @Test
    void when_the_process_has_too_many_threads_for_a_moment_then_the_store_gets_its_writes_later() {
        AtomicBoolean isLimited = new AtomicBoolean(true);
        one.respondWith((store, set) -> {
            if (isLimited.getAndSet(false)) {
                throw new OutOfMemoryError("unable to create native thread");
            }
            return store.write(set);
        });
        delivery.open();
        state.put("a", "1");
        await().atMost(SOON).until(() -> one.sets().equals(state.writeSets()));
    }

    @Test
    void when_one_store_hangs_then_the_other_is_not_delayed() {
        one.respondWith((store, set) -> {
            awaitNever();
            return store.write(set);
        });
        delivery.open();
        for (int i = 0; i < 20; i++) {
            state.put("k" + i, "1");
        }
        await().atMost(SOON).until(() -> two.sets().equals(state.writeSets()));
        assertThat(one.sets()).isEmpty();
        await().atMost(SOON)
                .untilAsserted(() -> assertThat(delivery.status())
                        .extracting(StoreStatus::pending)
                        .containsExactly(20, 0));
    }

    @Test
    void when_a_master_changes_during_the_first_write_then_its_delivery_has_a_time() {
        state.setMaster("orders", "db1:3306");
        AtomicBoolean isFirst = new AtomicBoolean(true);
        FakeStore first = new FakeStore();
        first.respondWith((store, set) -> {
            if (isFirst.getAndSet(false)) {
                state.setMaster("orders", "db2:3306");
            }
            return store.write(set);
        });
        try (Delivery timed = new Delivery(state::desired, () -> FakeStore.OWNER, new Attempts())) {
            state.setListeners(timed::changed, timed::changedAll);
            timed.put("first", "fake", first, KeyLayout.CLASSIC, DriftSettings.DEFAULT);
            timed.recordTimes(state.machine()::state, "mysql/master");
            timed.start();
            timed.open();
            await().atMost(SOON).until(() -> !isFirst.get() && first.sets().equals(state.writeSets()));
            await().atMost(SOON)
                    .untilAsserted(() -> assertThat(timed.times().get("first").values())
                            .last()
                            .isNotEqualTo(DeliveryTimes.UNKNOWN));
        }
    }

    /** A restarted node replays old changes of master. */
    @Test
    void when_times_are_read_before_the_node_has_caught_up_then_replayed_master_changes_get_no_time() {
        try (Delivery timed = new Delivery(state::desired, () -> FakeStore.OWNER, new Attempts())) {
            timed.put("replayed", "fake", new FakeStore(), KeyLayout.CLASSIC, DriftSettings.DEFAULT);
            timed.recordTimes(state.machine()::state, "mysql/master");
            timed.start();
            assertThat(timed.times().get("replayed")).isEmpty();
            state.setMaster("orders", "db1:3306");
            state.setMaster("orders", "db2:3306");
            timed.open();
            await().atMost(SOON)
                    .untilAsserted(() ->
                            assertThat(timed.times().get("replayed").values()).containsOnly(DeliveryTimes.UNKNOWN));
        }
    }

    private void awaitNever() {
        try {
            never.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Test
    void when_delivery_is_queried_then_each_store_has_its_own_result() {
        one.respondWith((store, set) -> new Unavailable("connection refused"));
        delivery.open();
        state.put("a", "1");
        Revision revision = state.writeSet("a").revision();
        await().atMost(SOON)
                .until(() -> delivery.delivered(Map.of("a", revision)).get("two"));
        assertThat(delivery.delivered(Map.of("a", revision)))
                .containsExactly(Map.entry("one-" + hashCode(), false), Map.entry("two", true));
        assertThat(delivery.delivered(Map.of("a", Revision.of(1, 99)))).containsEntry("two", false);
        assertThat(delivery.delivered(Map.of("a", revision, "nosuch", revision)))
                .containsEntry("two", false);
    }

    @Test
    void when_an_adapter_is_requested_then_it_is_found_by_name() {
        assertThat(delivery.adapter("two")).containsSame(two);
        assertThat(delivery.adapter("nosuch")).isEmpty();
        assertThat(delivery.status()).extracting(StoreStatus::name).containsExactly("one-" + hashCode(), "two");
    }

    @Test
    void when_delivery_is_closed_then_its_threads_end_and_its_stores_are_closed() {
        one.respondWith((store, set) -> new Unavailable("connection refused", Duration.ofDays(1)));
        delivery.open();
        state.put("a", "1");
        Thread thread = thread();
        await().atMost(SOON).until(() -> one.attempts() > 0);
        delivery.close();
        await().atMost(SOON).until(() -> !thread.isAlive());
        assertThat(one.isClosed()).isTrue();
        assertThat(two.isClosed()).isTrue();
    }

    @Test
    void when_delivery_is_closed_before_it_was_opened_then_its_threads_end() {
        Thread thread = thread();
        delivery.close();
        await().atMost(SOON).until(() -> !thread.isAlive());
        assertThat(one.attempts()).isZero();
    }

    /** The configuration changes while the old store hangs during a write. */
    @Test
    void when_a_store_is_replaced_then_waiting_requests_complete_only_when_the_new_one_has_everything() {
        CountDownLatch inside = new CountDownLatch(1);
        two.respondWith((store, set) -> {
            inside.countDown();
            awaitNever();
            return new Unavailable("interrupted");
        });
        delivery.open();
        state.put("a", "1");
        await().atMost(SOON).until(() -> inside.getCount() == 0);
        Map<String, Revision> wanted = Map.of("a", state.writeSet("a").revision());
        CompletableFuture<Map<String, Boolean>> wait =
                delivery.await(wanted, Duration.ofSeconds(20)).orElseThrow();

        FakeStore next = new FakeStore();
        CountDownLatch allowed = new CountDownLatch(1);
        next.respondWith((store, set) -> {
            try {
                allowed.await();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            return store.write(set);
        });
        delivery.put("two", "fake", next, KeyLayout.CLASSIC, DriftSettings.DEFAULT);

        await().atMost(SOON).until(() -> one.sets().equals(state.writeSets()));
        assertThat(wait).isNotDone();
        assertThat(delivery.delivered(wanted)).containsEntry("two", false);
        allowed.countDown();
        assertThat(wait.orTimeout(Patience.seconds(10).toSeconds(), TimeUnit.SECONDS)
                        .join())
                .containsEntry("two", true);
        assertThat(next.sets()).isEqualTo(state.writeSets());
        assertThat(two.isClosed()).isTrue();
        state.put("b", "1");
        await().atMost(SOON).until(() -> next.sets().equals(state.writeSets()));
        assertThat(two.written()).isEmpty();
    }

    @Test
    void when_a_store_is_removed_then_waiting_requests_complete_without_it() {
        two.respondWith((store, set) -> new Unavailable("connection refused"));
        delivery.open();
        state.put("a", "1");
        CompletableFuture<Map<String, Boolean>> wait = delivery.await(
                        Map.of("a", state.writeSet("a").revision()), Duration.ofSeconds(20))
                .orElseThrow();
        await().atMost(SOON).until(() -> one.sets().equals(state.writeSets()));
        delivery.remove("two");
        assertThat(wait.orTimeout(Patience.seconds(10).toSeconds(), TimeUnit.SECONDS)
                        .join())
                .containsOnlyKeys("one-" + hashCode());
        assertThat(two.isClosed()).isTrue();
        assertThat(delivery.status()).hasSize(1);
    }

    /** Some client libraries take long to close hanging connections. */
    @Test
    void when_closing_the_old_store_hangs_then_the_new_one_is_not_delayed() {
        StoreAdapter hanging = (StoreAdapter) Proxy.newProxyInstance(
                DeliveryTest.class.getClassLoader(),
                new Class<?>[] {StoreAdapter.class},
                (proxy, method, arguments) -> {
                    if (method.getName().equals("close")) {
                        awaitNever();
                    }
                    return method.getName().equals("deliver") ? two.deliver(batch(arguments)) : List.of();
                });
        delivery.put("three", "fake", hanging, KeyLayout.CLASSIC, DriftSettings.DEFAULT);
        delivery.open();
        long before = System.nanoTime();
        FakeStore next = new FakeStore();
        delivery.put("three", "fake", next, KeyLayout.CLASSIC, DriftSettings.DEFAULT);
        state.put("a", "1");
        await().atMost(SOON).until(() -> next.sets().equals(state.writeSets()));
        assertThat(Duration.ofNanos(System.nanoTime() - before)).isLessThan(SOON);
    }

    @SuppressWarnings("unchecked")
    private static List<WriteSet> batch(Object[] arguments) {
        return (List<WriteSet>) arguments[0];
    }

    /** The old store, at another address, receives the new master. The new one never responds. */
    @Test
    void when_a_replaced_store_completes_its_last_write_then_it_does_not_count_for_the_new_one() throws Exception {
        CountDownLatch inside = new CountDownLatch(1);
        CountDownLatch goOn = new CountDownLatch(1);
        Delivery timed = new Delivery(state::desired, () -> FakeStore.OWNER, new Attempts());
        state.setListeners(timed::changed, timed::changedAll);
        FakeStore old = new FakeStore();
        old.respondWith((store, set) -> {
            inside.countDown();
            awaitUninterrupted(goOn);
            return store.write(set);
        });
        FakeStore next = new FakeStore();
        next.respondWith((store, set) -> new Unavailable("connection refused"));
        timed.put("s", "fake", old, KeyLayout.CLASSIC, DriftSettings.DEFAULT);
        timed.recordTimes(state.machine()::state, "mysql/master");
        timed.start();
        timed.open();
        try {
            state.setMaster("orders", "db1:3306");
            state.setMaster("orders", "db2:3306");
            inside.await();
            Thread thread = Thread.getAllStackTraces().keySet().stream()
                    .filter(each -> each.getName().equals("delivery-s"))
                    .findFirst()
                    .orElseThrow();
            timed.put("s", "fake", next, KeyLayout.CLASSIC, DriftSettings.DEFAULT);
            goOn.countDown();
            thread.join(SOON.toMillis());
            assertThat(thread.isAlive()).isFalse();
            assertThat(old.sets()).isNotEmpty();
            await().atMost(SOON).until(() -> next.attempts() > 0);
            assertThat(timed.times().get("s")).isEmpty();
        } finally {
            timed.close();
        }
    }

    private static void awaitUninterrupted(CountDownLatch latch) {
        boolean interrupted = false;
        while (latch.getCount() > 0) {
            try {
                latch.await();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
