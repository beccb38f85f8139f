package io.heliograph.it.e2e.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.JsonResponse;
import io.heliograph.it.daemon.NoResponseException;
import io.heliograph.testing.Patience;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Measures how long writes fail after a leader failure, with default timeouts and three nodes. */
@Tag("alone")
@Tag("raft")
class AvailabilityIT {

    private static final int KILLS = 7;
    private static final Duration MEDIAN_AFTER_KILL = Duration.ofMillis(1_500);
    private static final Duration TRANSFER = Duration.ofMillis(500);

    private static HeliographGroup group;

    @BeforeAll
    static void start() {
        group = HeliographGroup.builder().withRaftRelays().start();
    }

    @AfterAll
    static void stop() {
        if (group != null) {
            group.close();
        }
    }

    @BeforeEach
    void startAllNodes() {
        group.startAll();
    }

    private static JsonResponse write(HeliographNode node, String value) {
        // a key for each writer: of two racing writes to one key, the delayed one is rightly refused
        return node.put("/v1/kv/availability-" + Thread.currentThread().threadId(), Map.of("value", value));
    }

    private static Duration since(long started) {
        return Duration.ofNanos(System.nanoTime() - started);
    }

    @Test
    void when_the_leader_is_killed_then_writes_are_accepted_again_soon() {
        List<Duration> gaps = new ArrayList<>();
        for (int round = 0; round < KILLS; round++) {
            HeliographNode leader = group.awaitLeader();
            HeliographNode other = group.others(leader).get(round % 2);
            write(leader, "before-" + round).orThrow();
            long killed = System.nanoTime();
            leader.kill9();
            String value = "after-" + round;
            while (write(other, value).status() != 200) {
                assertThat(since(killed)).isLessThan(Duration.ofSeconds(30));
            }
            gaps.add(since(killed));
            leader.start();
            group.awaitSameState();
        }
        List<Duration> sorted = gaps.stream().sorted().toList();
        System.out.printf(
                "leader killed %d times: writes accepted again after %s ms, median %d ms%n",
                KILLS,
                gaps.stream().map(Duration::toMillis).toList(),
                sorted.get(KILLS / 2).toMillis());
        assertThat(sorted.get(KILLS / 2)).isLessThanOrEqualTo(MEDIAN_AFTER_KILL);
    }

    /**
     * Writes continuously. Tries the next node if this one refuses the connection or is stopping; any other error is a
     * failed write.
     */
    private static final class Writer extends Thread {
        private final List<HeliographNode> nodes;
        private final AtomicBoolean stopped;
        private final AtomicInteger written;
        private final ConcurrentLinkedQueue<String> failed;

        Writer(
                List<HeliographNode> nodes,
                AtomicBoolean stopped,
                AtomicInteger written,
                ConcurrentLinkedQueue<String> failed) {
            this.nodes = nodes;
            this.stopped = stopped;
            this.written = written;
            this.failed = failed;
        }

        @Override
        public void run() {
            int at = 0;
            while (!stopped.get()) {
                HeliographNode node = nodes.get(at % nodes.size());
                try {
                    JsonResponse response = write(node, getName() + "-" + written.incrementAndGet());
                    if (response.body().path("type").asText().equals("urn:heliograph:problem:stopping")) {
                        at++;
                    } else if (response.status() != 200) {
                        failed.add(node + ": " + response);
                    }
                } catch (NoResponseException e) {
                    if (!e.neverSent()) {
                        failed.add(node + ": " + e.getMessage());
                    }
                    at++;
                }
            }
        }
    }

    @Test
    void when_the_leader_is_stopped_then_no_client_sees_a_failed_write() throws InterruptedException {
        for (int round = 0; round < 2; round++) {
            HeliographNode leader = group.awaitLeader();
            List<HeliographNode> others = group.others(leader);
            AtomicBoolean stopped = new AtomicBoolean();
            AtomicInteger written = new AtomicInteger();
            ConcurrentLinkedQueue<String> failed = new ConcurrentLinkedQueue<>();
            List<Writer> writers = List.of(
                    new Writer(others, stopped, written, failed),
                    new Writer(List.of(others.get(1), others.get(0)), stopped, written, failed),
                    new Writer(List.of(leader, others.get(0)), stopped, written, failed));
            writers.forEach(Thread::start);
            awaitMore(written, 30);
            assertThat(leader.terminate()).isIn(0, 143);
            awaitMore(written, 30);
            stopped.set(true);
            for (Writer writer : writers) {
                writer.join();
            }
            assertThat(failed).isEmpty();
            leader.start();
            group.awaitSameState();
        }
    }

    private static void awaitMore(AtomicInteger written, int more) {
        int wanted = written.get() + more;
        Awaitility.await().atMost(Patience.seconds(30)).until(() -> written.get() >= wanted);
    }

    @Test
    void when_leadership_is_transferred_then_it_takes_less_than_half_a_second() {
        List<Long> taken = new ArrayList<>();
        for (int round = 0; round < 5; round++) {
            HeliographNode leader = group.awaitLeader();
            HeliographNode next = group.others(leader).get(0);
            long started = System.nanoTime();
            leader.post("/v1/leader", Map.of("to", next.id())).orThrow();
            taken.add(since(started).toMillis());
            assertThat(group.awaitLeader().id()).isEqualTo(next.id());
        }
        System.out.println("leadership transferred in " + taken + " ms");
        // the machine can stall during one transfer
        assertThat(taken).filteredOn(millis -> millis >= TRANSFER.toMillis()).hasSizeLessThan(2);
    }

    @Test
    void when_the_leader_is_disconnected_then_its_clients_get_an_error_in_time_and_others_can_write() {
        HeliographNode leader = group.awaitLeader();
        HeliographNode other = group.others(leader).get(0);
        group.cut(leader.id());
        try {
            long started = System.nanoTime();
            assertThat(write(leader, "disconnected").status()).isIn(503, 504);
            assertThat(since(started)).isLessThan(Duration.ofSeconds(8));
            group.awaitLeaderAmong(group.others(leader));
            write(other, "other-side").orThrow();
        } finally {
            group.heal(leader.id());
        }
        group.awaitSameState();
    }
}
