package io.heliograph.failover.runtime;

import io.heliograph.failover.control.Controller;
import io.heliograph.failover.control.step.Effect;
import io.heliograph.failover.control.step.Event;
import io.heliograph.failover.control.step.Query;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.Now;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The thread that runs the {@link Controller}. It sleeps while there is no event.
 *
 * <p>Threads: any, except that {@link #ask} must not be called from an effect.
 */
final class EventLoop implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(EventLoop.class);
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(10);

    private final BiFunction<Event, Now, List<Effect>> controller;
    private final Consumer<Effect> environment;
    private final Supplier<Event.LeadershipChanged> leadership;
    private final ScheduledThreadPoolExecutor thread = new ScheduledThreadPoolExecutor(
            1, new DefaultThreadFactory("controller", true), new ThreadPoolExecutor.DiscardPolicy());
    private final AtomicBoolean isAppliedQueued = new AtomicBoolean();

    // confined to the thread
    private Event.@Nullable LeadershipChanged lastLeadership;
    private @Nullable Future<?> timer;

    /**
     * @param controller {@link Controller#step}
     * @param environment performs all effects but {@link Effect.WakeAt} and {@link Effect.Reply}; must not block
     * @param leadership this node's current role
     */
    EventLoop(
            BiFunction<Event, Now, List<Effect>> controller,
            Consumer<Effect> environment,
            Supplier<Event.LeadershipChanged> leadership) {
        this.controller = controller;
        this.environment = environment;
        this.leadership = leadership;
        thread.setRemoveOnCancelPolicy(true);
    }

    static Moment moment() {
        return new Moment(System.nanoTime());
    }

    void post(Event event) {
        thread.execute(() -> step(event));
    }

    /**
     * The replicated state or the leadership has changed. Calls that come before the controller has handled the first
     * are one event.
     */
    void wake() {
        if (isAppliedQueued.compareAndSet(false, true)) {
            thread.execute(() -> {
                isAppliedQueued.set(false);
                stepWithLeadership(new Event.Applied());
            });
        }
    }

    /**
     * Waits for the controller's reply.
     *
     * @throws CompletionException if the controller is closed, has failed, or does not reply within ten seconds
     */
    @SuppressWarnings("unchecked") // the controller answers a Query<R> with an R
    <R> R ask(Query<R> query) {
        if (thread.isShutdown()) {
            throw new CompletionException(new IllegalStateException("this node is shutting down"));
        }
        return (R) CompletableFuture.supplyAsync(
                        () -> step(new Event.Request(0, query))
                                .orElseThrow(() -> new IllegalStateException("the controller has failed; see the log")),
                        thread)
                .orTimeout(QUERY_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .join();
    }

    /** The log announces no change of its voters, so the leadership is polled. */
    private void stepWithLeadership(Event event) {
        Event.LeadershipChanged current = leadership.get();
        if (!current.equals(lastLeadership)) {
            lastLeadership = current;
            step(current);
        }
        step(event);
    }

    /** Returns the reply to a request. */
    private Optional<Object> step(Event event) {
        Object reply = null;
        try {
            for (Effect effect : controller.apply(event, new Now(moment(), Instant.now()))) {
                if (effect instanceof Effect.Reply answer) {
                    reply = answer.value();
                } else if (effect instanceof Effect.WakeAt wake) {
                    tickAfter(wake.moment().since(moment()));
                } else {
                    perform(effect);
                }
            }
        } catch (RuntimeException | Error e) { // the executor would drop an Error silently, and no tick would follow
            LOG.error("The controller failed to handle {}", event.getClass().getSimpleName(), e);
            tickAfter(Duration.ofSeconds(1));
        }
        return Optional.ofNullable(reply);
    }

    private void perform(Effect effect) {
        try {
            environment.accept(effect);
        } catch (RuntimeException | Error e) {
            LOG.error("The controller failed to perform {}", effect.getClass().getSimpleName(), e);
        }
    }

    private void tickAfter(Duration delay) {
        if (timer != null) {
            timer.cancel(false);
        }
        timer = thread.schedule(() -> stepWithLeadership(new Event.Tick()), delay.toNanos(), TimeUnit.NANOSECONDS);
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
