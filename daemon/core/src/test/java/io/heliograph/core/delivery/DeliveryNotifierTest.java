package io.heliograph.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.kv.Revision;
import io.heliograph.testing.Patience;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class DeliveryNotifierTest {

    private static final Duration LONG = Duration.ofMinutes(1);
    private static final Map<String, Boolean> BOTH = Map.of("one", true, "two", true);

    private final Map<String, Map<String, Long>> held =
            Map.of("one", new ConcurrentHashMap<>(), "two", new ConcurrentHashMap<>());
    private final DeliveryNotifier notifier = new DeliveryNotifier(this::delivered);

    @BeforeEach
    void start() {
        notifier.start();
    }

    @AfterEach
    void stop() {
        notifier.close();
    }

    private Map<String, Boolean> delivered(Map<String, Revision> wanted) {
        Map<String, Boolean> delivered = new TreeMap<>();
        held.forEach((store, heads) -> delivered.put(
                store,
                wanted.entrySet().stream()
                        .allMatch(each -> heads.getOrDefault(each.getKey(), 0L)
                                >= each.getValue().value())));
        return delivered;
    }

    private void hold(String store, String head, long revision) {
        held.get(store).put(head, revision);
        notifier.signal();
    }

    private CompletableFuture<Map<String, Boolean>> await(Map<String, Revision> wanted, Duration limit) {
        return notifier.await(wanted, limit).orElseThrow();
    }

    private static Map<String, Boolean> answer(CompletableFuture<Map<String, Boolean>> future) throws Exception {
        return future.get(Patience.seconds(10).toSeconds(), TimeUnit.SECONDS);
    }

    @Test
    void when_all_is_delivered_or_the_timeout_is_zero_then_the_result_is_immediate() {
        held.get("one").put("a", 7L);
        assertThat(await(Map.of("a", new Revision(7)), Duration.ZERO))
                .isCompletedWithValue(Map.of("one", true, "two", false));
        held.get("two").put("a", 8L);
        assertThat(await(Map.of("a", new Revision(7)), LONG)).isCompletedWithValue(BOTH);
        assertThat(await(Map.of(), LONG)).isCompletedWithValue(BOTH);
        assertThat(notifier.waiting()).isZero();
    }

    @Test
    void when_the_last_store_gets_the_last_head_then_the_request_completes() throws Exception {
        CompletableFuture<Map<String, Boolean>> answer =
                await(Map.of("a", new Revision(7), "b", new Revision(9)), LONG);
        hold("one", "a", 7);
        hold("one", "b", 9);
        hold("two", "b", 12);
        hold("two", "a", 6);
        assertThat(answer).isNotDone();
        hold("two", "a", 8);
        assertThat(answer(answer)).isEqualTo(BOTH);
        assertThat(notifier.waiting()).isZero();
    }

    @Test
    void when_a_delivered_head_drifts_then_the_request_waits_for_it_again() throws Exception {
        hold("one", "a", 7);
        hold("two", "a", 7);
        CompletableFuture<Map<String, Boolean>> answer =
                await(Map.of("a", new Revision(7), "b", new Revision(7)), LONG);
        hold("one", "a", 0);
        hold("one", "b", 7);
        hold("two", "b", 7);
        assertThat(answer).isNotDone();
        hold("one", "a", 7);
        assertThat(answer(answer)).isEqualTo(BOTH);
    }

    @Test
    void when_the_timeout_is_over_then_the_result_shows_which_stores_are_complete() throws Exception {
        CompletableFuture<Map<String, Boolean>> later = await(Map.of("a", new Revision(7)), LONG);
        hold("one", "a", 7);
        long before = System.nanoTime();
        CompletableFuture<Map<String, Boolean>> answer = await(Map.of("a", new Revision(7)), Duration.ofMillis(200));
        assertThat(answer(answer)).isEqualTo(Map.of("one", true, "two", false));
        assertThat(Duration.ofNanos(System.nanoTime() - before)).isGreaterThanOrEqualTo(Duration.ofMillis(200));
        assertThat(later).isNotDone();
        assertThat(notifier.waiting()).isEqualTo(1);
    }

    @Test
    void when_waits_are_ended_then_all_requests_complete_and_new_ones_do_not_wait() throws Exception {
        CompletableFuture<Map<String, Boolean>> answer = await(Map.of("a", new Revision(7)), LONG);
        notifier.end();
        assertThat(answer(answer)).isEqualTo(Map.of("one", false, "two", false));
        assertThat(await(Map.of("a", new Revision(7)), LONG)).isDone();
    }

    @Test
    void when_too_many_requests_wait_then_the_next_is_rejected_until_others_complete() throws Exception {
        Map<String, Revision> wanted = Map.of("a", new Revision(7));
        for (int i = 0; i < DeliveryNotifier.MAX_WAITS; i++) {
            assertThat(notifier.await(wanted, LONG)).isPresent();
        }
        assertThat(notifier.await(wanted, LONG)).isEmpty();
        assertThat(notifier.await(wanted, Duration.ZERO)).isPresent();
        hold("one", "a", 7);
        hold("two", "a", 7);
        assertThat(answer(await(wanted, LONG))).isEqualTo(BOTH);
        org.awaitility.Awaitility.await().atMost(Patience.seconds(10)).until(() -> notifier.waiting() == 0);
        assertThat(notifier.await(Map.of("a", new Revision(8)), LONG)).isPresent();
    }

    @Test
    void when_requests_wait_for_too_many_heads_then_the_next_is_rejected() {
        Map<String, Revision> many = IntStream.range(0, DeliveryNotifier.MAX_HEADS)
                .boxed()
                .collect(Collectors.toMap(i -> "head" + i, i -> new Revision(1)));
        assertThat(notifier.await(many, LONG)).isPresent();
        assertThat(notifier.await(Map.of("a", new Revision(1)), LONG)).isEmpty();
    }
}
