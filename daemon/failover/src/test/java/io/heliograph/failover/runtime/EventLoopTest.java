package io.heliograph.failover.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.heliograph.failover.control.step.Effect;
import io.heliograph.failover.control.step.Event;
import io.heliograph.failover.control.step.Query;
import io.heliograph.failover.model.Now;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The loop, with a scripted controller. */
@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class EventLoopTest {

    private static final HostPort DB1 = new HostPort("db1", 3306);
    private static final Event LOST = new Event.ConnectionLost(DB1);
    private static final Event.LeadershipChanged FOLLOWER = new Event.LeadershipChanged(0, 3);
    private static final Event.LeadershipChanged LEADER = new Event.LeadershipChanged(7, 3);
    private static final Query<HostPort> QUERY = new Query.Canonical("orders", DB1);
    private static final Effect BROKEN = new Effect.Release("broken");

    /** What the controller does in its next steps. Afterwards, it only replies to requests. */
    private final Queue<Function<Now, List<Effect>>> script = new ConcurrentLinkedQueue<>();
    /** The events that the controller has handled, without the requests. */
    private final BlockingQueue<Event> events = new LinkedBlockingQueue<>();

    private final Set<Thread> threads = ConcurrentHashMap.newKeySet();
    private final List<Effect> performed = new CopyOnWriteArrayList<>();
    private volatile Event.LeadershipChanged leadership = FOLLOWER;
    private final EventLoop loop = new EventLoop(this::step, this::perform, () -> leadership);

    private List<Effect> step(Event event, Now now) {
        threads.add(Thread.currentThread());
        Function<Now, List<Effect>> next = script.poll();
        if (event instanceof Event.Request request) {
            return next == null ? List.of(new Effect.Reply(request.id(), DB1)) : next.apply(now);
        }
        events.add(event);
        return next == null ? List.of() : next.apply(now);
    }

    private void perform(Effect effect) {
        if (effect.equals(BROKEN)) {
            throw new IllegalStateException("the environment is broken");
        }
        performed.add(effect);
    }

    /** A reply comes after all earlier events, and after all ticks that are due. */
    private void awaitIdle() {
        assertThat(loop.ask(QUERY)).isEqualTo(DB1);
    }

    private static Effect wakeAfter(Now now, Duration delay) {
        return new Effect.WakeAt(now.monotonic().plus(delay));
    }

    @AfterEach
    void close() {
        loop.close();
    }

    @Test
    void when_events_are_posted_then_one_other_thread_handles_them_in_order() {
        List<Event> posted = IntStream.rangeClosed(1, 200)
                .<Event>mapToObj(port -> new Event.ConnectionLost(new HostPort("db1", port)))
                .toList();
        posted.forEach(loop::post);
        awaitIdle();
        assertThat(events).containsExactlyElementsOf(posted);
        assertThat(threads).hasSize(1).doesNotContain(Thread.currentThread());
    }

    @Test
    void when_the_state_changes_often_during_a_step_then_one_event_follows() {
        CompletableFuture<List<Effect>> slowStep = new CompletableFuture<>();
        script.add(now -> slowStep.join());
        loop.post(LOST);
        loop.wake();
        loop.wake();
        slowStep.complete(List.of());
        awaitIdle();
        assertThat(events).containsExactly(LOST, FOLLOWER, new Event.Applied());
    }

    @Test
    void when_the_state_changes_while_a_change_is_handled_then_it_is_not_lost() {
        script.add(now -> List.of());
        script.add(now -> {
            loop.wake();
            return List.of();
        });
        loop.wake();
        awaitIdle();
        awaitIdle(); // the first request may be ahead of the second change
        assertThat(events).containsExactly(FOLLOWER, new Event.Applied(), new Event.Applied());
    }

    @Test
    void when_the_leadership_changes_unannounced_then_the_controller_learns_it_before_the_next_tick() throws Exception {
        loop.wake();
        awaitIdle();
        events.clear();
        leadership = LEADER;
        script.add(now -> List.of(wakeAfter(now, Duration.ZERO)));
        loop.post(LOST);
        assertThat(List.of(events.take(), events.take(), events.take()))
                .containsExactly(LOST, LEADER, new Event.Tick());
    }

    @Test
    void when_the_controller_asks_for_another_tick_then_that_replaces_the_first() {
        script.add(now -> List.of(wakeAfter(now, Duration.ZERO), wakeAfter(now, Duration.ofDays(1))));
        loop.post(LOST);
        awaitIdle();
        awaitIdle(); // the first request may be ahead of the tick
        assertThat(events).containsExactly(LOST);
        assertThat(performed).isEmpty();
    }

    @Test
    void when_an_effect_fails_then_the_later_ones_are_performed_in_order() {
        List<Effect> later = List.of(new Effect.Disconnect(DB1), new Effect.Release("orders"));
        script.add(now -> List.of(BROKEN, later.get(0), later.get(1)));
        loop.post(LOST);
        awaitIdle();
        assertThat(performed).isEqualTo(later);
    }

    @Test
    void when_the_controller_throws_then_the_caller_is_told_and_a_tick_follows() throws Exception {
        script.add(now -> {
            throw new IllegalStateException("the controller is broken");
        });
        assertThatThrownBy(() -> loop.ask(QUERY))
                .isInstanceOf(CompletionException.class)
                .hasCauseInstanceOf(IllegalStateException.class);
        assertThat(List.of(events.take(), events.take())).containsExactly(FOLLOWER, new Event.Tick());
    }

    @Test
    void when_the_controller_throws_an_error_then_a_tick_follows() throws Exception {
        script.add(now -> {
            throw new StackOverflowError();
        });

        loop.post(LOST);

        assertThat(List.of(events.take(), events.take(), events.take()))
                .containsExactly(LOST, FOLLOWER, new Event.Tick());
    }

    @Test
    void when_the_loop_is_closed_then_events_are_dropped_and_a_query_fails_without_a_timeout() {
        loop.close();
        loop.post(LOST);
        loop.wake();
        assertThatThrownBy(() -> loop.ask(QUERY))
                .isInstanceOf(CompletionException.class)
                .hasCauseInstanceOf(IllegalStateException.class);
        assertThat(events).isEmpty();
    }
}
