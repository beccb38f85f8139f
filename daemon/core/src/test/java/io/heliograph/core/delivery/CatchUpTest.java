package io.heliograph.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.core.fakes.FakeLog;
import io.heliograph.core.fakes.FakeStore;
import io.heliograph.core.fakes.StateMachineFixture;
import io.heliograph.core.layout.KeyLayout;
import io.heliograph.testing.Patience;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What a node writes after it was away. The tests step the worker, and decide when each barrier ends. */
class CatchUpTest {

    private static final String A = "a:3306";
    private static final String B = "b:3306";
    private static final String C = "c:3306";

    private final StateMachineFixture state = new StateMachineFixture();
    private final FakeStore store = new FakeStore();
    private final FakeLog log = new FakeLog("dc1", state.machine());
    private final Delivery delivery = new Delivery(state::desired, () -> FakeStore.OWNER, new Attempts());
    private final CatchUpBarrier barrier = new CatchUpBarrier(log, state.machine()::state, delivery, () -> {});
    private final Queue<CompletableFuture<Long>> barriers = new ConcurrentLinkedQueue<>();

    @BeforeEach
    void start() {
        log.holdBarriers(barriers::add);
        delivery.put(
                "consul",
                "fake",
                store,
                KeyLayout.CLASSIC,
                new DriftSettings(DriftSettings.Policy.REPAIR, Duration.ofMillis(10)));
        state.setListeners(delivery::changed, delivery::changedAll);
        barrier.start();
        state.setMaster("orders", A);
        state.setMaster("users", A);
        CompletableFuture<Long> first = nextBarrier();
        assertThat(delivery.isOpen()).isFalse();
        first.complete(0L);
        awaitWrites("orders", A);
        awaitWrites("users", A);
    }

    @AfterEach
    void stop() {
        barrier.close();
        delivery.close();
    }

    private CompletableFuture<Long> nextBarrier() {
        return await().atMost(Patience.seconds(10)).until(barriers::poll, Objects::nonNull);
    }

    /** Returns the barrier that follows the gap. */
    private CompletableFuture<Long> returnAfterGap() {
        log.reportGap();
        return nextBarrier();
    }

    private void step() {
        delivery.workers().forEach(DeliveryWorker::step);
    }

    private void publish(String alias, String master) {
        state.setMaster(alias, master);
        step();
    }

    private List<String> writes(String alias) {
        return store.written().stream()
                .filter(set -> set.head().equals("mysql/master/" + alias))
                .map(set -> set.entries().get(0).value())
                .toList();
    }

    private void awaitWrites(String alias, String... masters) {
        await().pollInSameThread()
                .pollDelay(Duration.ZERO)
                .atMost(Patience.seconds(10))
                .until(() -> {
                    step();
                    return writes(alias).size() >= masters.length;
                });
        assertThat(writes(alias)).containsExactly(masters);
    }

    @Test
    void when_hundreds_of_masters_changed_twice_during_a_gap_then_each_gets_one_write() {
        List<String> aliases =
                IntStream.range(0, 300).mapToObj(i -> "shard" + i).toList();
        aliases.forEach(alias -> publish(alias, A));

        CompletableFuture<Long> running = returnAfterGap();
        aliases.forEach(alias -> publish(alias, B));
        aliases.forEach(alias -> publish(alias, A));
        assertThat(delivery.status().get(0).pending()).isEqualTo(aliases.size());
        running.complete(0L);

        aliases.forEach(alias -> awaitWrites(alias, A, A));
    }

    @Test
    void when_the_barrier_fails_then_the_master_waits_for_the_next_one() {
        returnAfterGap().completeExceptionally(new IllegalStateException("there is no leader"));
        CompletableFuture<Long> retry = nextBarrier();

        publish("orders", B);
        publish("orders", C);
        retry.complete(0L);

        awaitWrites("orders", A, C);
    }

    /** If each commit takes longer than an election timeout, every barrier of a leader overlaps a new gap. */
    @Test
    void when_a_barrier_began_before_the_latest_gap_then_it_releases_only_what_was_applied_before_that_gap() {
        CompletableFuture<Long> first = returnAfterGap();
        publish("users", C);
        CompletableFuture<Long> second = returnAfterGap();
        publish("orders", B);

        first.complete(0L);
        awaitWrites("users", A, C);
        publish("orders", C);
        second.complete(0L);

        awaitWrites("orders", A, C);
    }

    @Test
    void when_keys_drift_before_the_barrier_then_only_masters_from_before_the_gap_are_repaired() {
        returnAfterGap();
        publish("orders", B);

        store.changeManually("mysql/master/orders", "wrong");
        store.changeManually("mysql/master/users", "wrong");

        awaitWrites("users", A, A);
        assertThat(writes("orders")).containsExactly(A);
    }

    @Test
    void when_the_node_has_caught_up_then_a_publication_needs_no_barrier() {
        publish("orders", B);

        assertThat(writes("orders")).containsExactly(A, B);
        assertThat(barriers).isEmpty();
    }
}
