package io.heliograph.daemon.notify;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.core.condition.Condition;
import io.heliograph.daemon.health.Subject;
import io.heliograph.daemon.notify.Receiver.Outcome;
import io.heliograph.daemon.notify.Receiver.Result;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What one receiver has accepted, and when it gets the rest.
 *
 * <p>Events wait in queues, each with its own backoff and at most one attempt in progress. A chat has a queue for each
 * priority, and gets its events as one message. Other receivers act on single events, and have a queue for each
 * cluster's master changes and one for each subject's condition. Attempts run one at a time, by priority; only while
 * they are slow do others start beside them.
 *
 * <p>Threads: the notifier's; nothing blocks.
 */
final class Outbox {

    /** Stands for a condition that the receiver may or may not have got. Whatever follows is sent, even a recovery. */
    static final String UNKNOWN = "unknown";

    private static final Duration FIRST_BACKOFF = Duration.ofSeconds(1);
    private static final Duration MAX_BACKOFF = Duration.ofMinutes(1);
    /** Each attempt that has run for this long lets two others start. */
    private static final Duration SLOW_ATTEMPT = Duration.ofMillis(250);

    private static final int MAX_ATTEMPTS_IN_PROGRESS = 64;
    /** Between two chat messages about master changes, so that a wave of failovers is collected. */
    private static final Duration CHAT_INTERVAL = Duration.ofSeconds(5);
    /** Characters of a chat message. Mattermost has the lowest limit, 16,383, and escaping needs room. */
    private static final int MAX_MESSAGE = 12_000;
    /** A queue that has failed, and has waited for this long, is a problem. */
    private static final Duration FAILING_THRESHOLD = Duration.ofSeconds(10);
    /** A rejection is a problem for this long, or until the receiver accepts an event. */
    private static final Duration REJECTION_SHOWN_FOR = Duration.ofMinutes(15);

    private static final Logger LOG = LoggerFactory.getLogger(Outbox.class);

    private record Attempt(List<Event> events, Instant start, CompletableFuture<Result> result) {}

    private static final class Backoff {
        private int failures;
        private Instant until = Instant.MIN;

        void fail(Instant now) {
            Duration pause = FIRST_BACKOFF.multipliedBy(1L << Math.min(failures++, 6));
            until = now.plus(pause.compareTo(MAX_BACKOFF) < 0 ? pause : MAX_BACKOFF);
        }
    }

    private static final class Queue {
        private final Instant since;
        private final Backoff backoff = new Backoff();
        private List<Event> events = List.of();
        private @Nullable Attempt attempt;
        private String error = "";

        Queue(Instant since) {
            this.since = since;
        }
    }

    final Receiver receiver;
    /** Ids of the master changes that the receiver has got, until the Raft log records that for all receivers. */
    final Set<String> accepted = new HashSet<>();
    /** The last condition that the receiver has got for each subject, without recoveries. */
    final Map<Subject, String> reported = new HashMap<>();

    private final Duration timeout;
    private final Consumer<String> counter;
    private final Map<Object, Queue> queues = new LinkedHashMap<>();
    /** While the receiver is unavailable, for all queues. */
    private final Backoff backoff = new Backoff();

    private Instant nextChangeMessage = Instant.MIN;
    /** The previous leader's {@link #problem}, until an attempt succeeds or no event waits. */
    private String inheritedProblem = "";

    private String rejection = "";
    private Instant rejectedAt = Instant.EPOCH;

    /** The parameters are those of {@link Notifier}. */
    Outbox(Receiver receiver, Duration timeout, Consumer<String> counter) {
        this.receiver = receiver;
        this.timeout = timeout;
        this.counter = counter;
    }

    /**
     * Records the attempts that have ended, and starts the next ones.
     *
     * @param events all current ones by priority, master changes oldest first; those that the receiver has got are
     *     skipped
     * @return whether an attempt is likely to end soon
     */
    boolean send(List<Event> events, Instant now) {
        queues.values().removeIf(queue -> finishAttempt(queue, now));
        Map<Object, List<Event>> pending = events.stream()
                .filter(this::isPending)
                .collect(Collectors.groupingBy(
                        event ->
                                receiver.isChat() ? event.priority() : List.of(event.isMasterChange(), event.subject()),
                        LinkedHashMap::new,
                        Collectors.toList()));
        queues.entrySet().removeIf(each -> each.getValue().attempt == null && !pending.containsKey(each.getKey()));
        if (pending.isEmpty()) {
            inheritedProblem = "";
        }
        List<Attempt> running = running();
        long slow = running.stream()
                .filter(attempt -> hasLasted(attempt.start(), SLOW_ATTEMPT, now))
                .count();
        long limit = receiver.isChat() ? 1 : Math.min(1 + 2 * slow, MAX_ATTEMPTS_IN_PROGRESS);
        List<Queue> ready = new ArrayList<>();
        pending.forEach((key, waiting) -> {
            Queue queue = queues.computeIfAbsent(key, unused -> new Queue(now));
            queue.events = waiting;
            boolean isCollecting =
                    receiver.isChat() && waiting.get(0).isMasterChange() && now.isBefore(nextChangeMessage);
            if (queue.attempt == null
                    && !isCollecting
                    && !now.isBefore(queue.backoff.until)
                    && !now.isBefore(backoff.until)) {
                ready.add(queue);
            }
        });
        // queues that keep failing must not take the turn of others
        ready.sort(Comparator.comparing((Queue queue) -> queue.events.get(0).priority())
                .thenComparing(queue -> queue.backoff.failures));
        List<Queue> started =
                ready.stream().limit(Math.max(0, limit - running.size())).toList();
        started.forEach(queue -> start(queue, now));
        return !started.isEmpty() || running.size() > slow;
    }

    private List<Attempt> running() {
        return queues.values().stream()
                .flatMap(queue -> Stream.ofNullable(queue.attempt))
                .toList();
    }

    boolean isPending(Event event) {
        return event.isMasterChange()
                ? receiver.getsMasterChanges() && !accepted.contains(event.id())
                : !event.id().equals(reported.getOrDefault(event.subject(), Condition.NONE.text()));
    }

    private void start(Queue queue, Instant now) {
        List<Event> events = new ArrayList<>();
        Event first = queue.events.getFirst();
        boolean isNewCritical = first.hasCriticalBeyond(reported.getOrDefault(first.subject(), UNKNOWN));
        int length = 0;
        for (Event event : queue.events) {
            length += event.text().length() + 1;
            if (!events.isEmpty() && (!receiver.isChat() || length > MAX_MESSAGE)) {
                break;
            }
            events.add(event);
            if (!event.isMasterChange()) {
                reported.put(event.subject(), UNKNOWN); // even an attempt that fails can have arrived
            }
        }
        ObjectNode json = events.size() == 1 ? first.json() : message(events);
        queue.attempt = new Attempt(events, now, isNewCritical ? receiver.sendNewCritical(json) : receiver.send(json));
    }

    private static ObjectNode message(List<Event> events) {
        String title = switch (events.get(0).priority()) {
            case CRITICAL -> " critical conditions:";
            case MASTER_CHANGE -> " master changes:";
            case WARNING -> " warnings:";
            case RESOLVED -> " recoveries:";
        };
        return JsonNodeFactory.instance
                .objectNode()
                .put(
                        "text",
                        events.stream()
                                .map(Event::text)
                                .collect(Collectors.joining("\n", events.size() + title + "\n", "")));
    }

    /** Returns whether the queue's attempt has ended, and need not be repeated. */
    private boolean finishAttempt(Queue queue, Instant now) {
        Attempt attempt = queue.attempt;
        if (attempt == null || !attempt.result().isDone()) {
            return false;
        }
        queue.attempt = null;
        Result result = attempt.result().join();
        if (result.outcome() == Outcome.FAILED || result.outcome() == Outcome.UNAVAILABLE) {
            retryLater(queue, result, now);
            return false;
        }
        inheritedProblem = "";
        rejection = result.error();
        rejectedAt = now;
        for (Event event : attempt.events()) {
            counter.accept(rejection.isEmpty() ? "accepted" : "rejected");
            if (!rejection.isEmpty()) {
                LOG.warn("A notification was rejected, and is not repeated: {}: {}", rejection, event.json());
            }
            if (event.isMasterChange()) {
                accepted.add(event.id());
                nextChangeMessage = now.plus(CHAT_INTERVAL);
            } else {
                reported.put(event.subject(), event.id());
                reported.remove(event.subject(), Condition.NONE.text());
            }
        }
        // the receiver works again, so no queue waits out a long backoff
        backoff.failures = 0;
        Instant soon = now.plus(FIRST_BACKOFF);
        queues.values().stream()
                .filter(other -> other.backoff.until.isAfter(soon))
                .forEach(other -> other.backoff.until = soon);
        return true;
    }

    private void retryLater(Queue queue, Result result, Instant now) {
        counter.accept("failed");
        if (queues.values().stream().noneMatch(other -> other.error.equals(result.error()))) {
            LOG.warn("Cannot send a notification to {}; retrying: {}", receiver.name(), result.error());
        }
        queue.error = result.error();
        Instant requested = now.plus(result.retryAfter());
        if (result.outcome() == Outcome.FAILED) {
            queue.backoff.fail(now);
        } else if (!result.retryAfter().isZero()) {
            backoff.until = requested.isAfter(backoff.until) ? requested : backoff.until;
        } else if (!now.isBefore(backoff.until)) { // attempts that ran side by side count once
            backoff.fail(now);
        }
    }

    /** Why the receiver is not getting its events; empty if it is. */
    Optional<String> problem(Instant now) {
        Duration tooLong = timeout.plus(MAX_BACKOFF);
        return queues.values().stream()
                .filter(queue -> !queue.error.isEmpty() && hasLasted(queue.since, FAILING_THRESHOLD, now))
                .map(queue -> "fails, and is retried: " + queue.error)
                .findFirst()
                .or(() -> queues.values().stream()
                        .filter(queue -> hasLasted(queue.since, tooLong, now))
                        .map(queue -> "is too slow: events have waited for more than " + tooLong.toSeconds() + " s")
                        .findFirst())
                .or(() -> rejection.isEmpty() || hasLasted(rejectedAt, REJECTION_SHOWN_FOR, now)
                        ? Optional.empty()
                        : Optional.of("rejected an event, which is in the node's log: " + rejection))
                .map(problem -> (receiver instanceof Webhook ? "the webhook" : "the receiver " + receiver.name()) + " "
                        + problem)
                .or(() -> Optional.of(inheritedProblem).filter(problem -> !problem.isEmpty()));
    }

    Duration remainingBackoff(Instant now) {
        return backoff.until.isAfter(now) ? Duration.between(now, backoff.until) : Duration.ZERO;
    }

    /**
     * Takes over the leader's state, in case this node leads next.
     *
     * @param problem see {@link #problem}; empty for none
     * @param notBefore the end of the receiver's {@code Retry-After}, or of its backoff
     */
    void inherit(String problem, Instant notBefore) {
        inheritedProblem = problem;
        backoff.until = notBefore;
    }

    static boolean hasLasted(Instant since, Duration time, Instant now) {
        return !now.isBefore(since.plus(time));
    }

    /** Stops the attempts in progress, which could otherwise overtake newer events of the next leader. */
    void stop() {
        running().forEach(attempt -> attempt.result().cancel(true));
        queues.clear();
        rejection = "";
    }
}
