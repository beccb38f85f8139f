package io.heliograph.daemon.notify;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.command.Command;
import io.heliograph.daemon.ha.model.Condition.Severity;
import io.heliograph.daemon.masters.WriteService;
import io.heliograph.daemon.notify.Problems.Problem;
import io.heliograph.daemon.notify.Problems.Subject;
import io.heliograph.fsm.MasterChange;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.raft.ReplicatedLog;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends an event for each master change, and when the condition of a monitored cluster, a node or a store changes. Only
 * the leader sends, and it retries until the receiver accepts. Delivery is at least once: the Raft log records the
 * newest master change that all receivers have accepted, and the next leader resumes from there. A new leader also
 * repeats the current conditions.
 *
 * <p>Threads: one, which calls {@link #round}. Each receiver has a notifier and a thread of its own.
 */
public final class Notifier {

    public static final Duration PAUSE = Duration.ofSeconds(1);

    /** Older master changes are not sent, for example when a group gets its first receiver. */
    private static final Duration MAX_EVENT_AGE = Duration.ofHours(1);
    /** A condition that ends sooner is not sent. */
    private static final Duration MIN_CONDITION_DURATION = Duration.ofSeconds(10);
    /** Upper bound of the exponential backoff. */
    private static final Duration MAX_BACKOFF = Duration.ofMinutes(1);

    private static final String NONE = "none";
    private static final String UNKNOWN = "unknown";
    private static final Problem RESOLVED = new Problem(NONE, Severity.OK, "all is well again", "");
    private static final Logger LOG = LoggerFactory.getLogger(Notifier.class);

    /** Where events go. */
    public interface Receiver {
        /**
         * @throws RejectedException if the receiver permanently rejects this event
         * @throws IOException if the event was not accepted; it is sent again later
         */
        void accept(ObjectNode event) throws IOException;
    }

    /** A permanent rejection: the event is dropped, and the next one is sent. */
    static final class RejectedException extends IOException {
        RejectedException(String message) {
            super(message);
        }
    }

    private record Seen(String condition, Instant since) {}

    private final ReplicatedLog log;
    private final Supplier<ReplicatedState> state;
    private final Problems problems;
    private final WriteService writes;
    private final Receiver receiver;
    private final InstantSource clock;
    private final Consumer<Boolean> sent;
    /** The last condition that this leader has sent for each subject. */
    private final Map<Subject, String> reported = new HashMap<>();

    private final Map<Subject, Seen> seen = new HashMap<>();
    /** Revision of the newest master change that each receiver has accepted. */
    private final Map<Receiver, Long> accepted;

    private long newest;
    private int failures;
    private Instant nextAttempt = Instant.EPOCH;

    /**
     * @param accepted shared by the notifiers of all receivers; a concurrent map
     * @param sent called for each event, with true if it was accepted, and false if it was permanently rejected
     */
    public Notifier(
            ReplicatedLog log,
            Supplier<ReplicatedState> state,
            Problems problems,
            WriteService writes,
            Receiver receiver,
            Map<Receiver, Long> accepted,
            InstantSource clock,
            Consumer<Boolean> sent) {
        this.log = log;
        this.state = state;
        this.problems = problems;
        this.writes = writes;
        this.receiver = receiver;
        this.accepted = accepted;
        accepted.put(receiver, 0L);
        this.clock = clock;
        this.sent = sent;
    }

    /** Sends all pending events if this node is the leader. Blocks while the receiver runs; failures are retried in a later call. */
    public void round() {
        if (!log.status().isLeader()) {
            // if this node becomes the leader, it must report whether these conditions have ended
            reported.clear();
            problems.all().keySet().forEach(subject -> reported.put(subject, UNKNOWN));
            seen.clear();
            return;
        }
        Instant now = clock.instant();
        if (now.isBefore(nextAttempt)) {
            return;
        }
        try {
            sendMasterChanges(now);
            sendConditions(now);
            failures = 0;
        } catch (IOException | RuntimeException e) {
            Duration backoff = Duration.ofSeconds(1L << Math.min(failures, 6));
            nextAttempt = now.plus(backoff.compareTo(MAX_BACKOFF) < 0 ? backoff : MAX_BACKOFF);
            if (failures++ == 0) {
                LOG.warn("Cannot send a notification; retrying: {}", e.toString());
            }
        }
    }

    private void sendMasterChanges(Instant now) throws IOException {
        newest = Math.max(newest, state.get().notified());
        long before = newest;
        List<MasterChange> pending = new ArrayList<>(state.get().history().all());
        pending.removeIf(change -> change.revision().value() <= before);
        try {
            for (MasterChange change : pending) {
                Instant time = Instant.ofEpochMilli(change.decidedAt());
                if (Duration.between(time, now).compareTo(MAX_EVENT_AGE) < 0) {
                    send(event("master-changed", new Subject(Subject.CLUSTER, change.alias()))
                            .put("kind", change.kind().text())
                            .put(
                                    "text",
                                    change.alias() + ": master changed from " + change.from() + " to " + change.to()
                                            + " (" + cause(change) + ")")
                            .put("from", change.from().toString())
                            .put("to", change.to().toString())
                            .put("by", change.by())
                            .put("reason", change.reason())
                            .put("revision", change.revision().value())
                            .put("time", time.toString()));
                }
                newest = change.revision().value();
            }
        } finally {
            accepted.put(receiver, newest);
            long byAll = Collections.min(accepted.values());
            if (byAll > state.get().notified()) {
                writes.append(new Command.RecordNotified(byAll));
            }
        }
    }

    /** The kind, and the reason unless it only repeats the kind, as the default reason of a switchover does. */
    private static String cause(MasterChange change) {
        String kind = change.kind().text();
        return change.reason().isEmpty() || change.reason().equals(kind) ? kind : kind + ": " + change.reason();
    }

    private void sendConditions(Instant now) throws IOException {
        Map<Subject, Problem> current = problems.all();
        Set<Subject> subjects = new HashSet<>(current.keySet());
        subjects.addAll(reported.keySet());
        seen.keySet().retainAll(subjects);
        for (Subject subject : subjects) {
            Problem problem = current.getOrDefault(subject, RESOLVED);
            Seen last = seen.get(subject);
            if (last == null || !last.condition().equals(problem.condition())) {
                last = new Seen(problem.condition(), now);
                seen.put(subject, last);
            }
            if (!problem.condition().equals(reported.getOrDefault(subject, NONE))
                    && Duration.between(last.since(), now).compareTo(MIN_CONDITION_DURATION) >= 0) {
                send(event("condition", subject)
                        .put(
                                "text",
                                (problem.equals(RESOLVED)
                                                ? subject.name() + ": " + problem.message()
                                                : subject.sentence(problem.message()))
                                        + (problem.command().isEmpty() ? "" : ". Run: " + problem.command()))
                        .put("condition", problem.condition())
                        .put("severity", problem.severity().text())
                        .put("message", problem.message())
                        .put("command", problem.command())
                        .put("time", last.since().toString()));
                reported.put(subject, problem.condition());
            }
        }
        reported.values().removeIf(NONE::equals);
    }

    private void send(ObjectNode event) throws IOException {
        try {
            receiver.accept(event);
            sent.accept(true);
        } catch (RejectedException e) {
            LOG.warn("A notification was rejected, and is not repeated: {}: {}", e.getMessage(), event);
            sent.accept(false);
        }
    }

    private static ObjectNode event(String type, Subject subject) {
        return JsonNodeFactory.instance.objectNode().put("event", type).put(subject.type(), subject.name());
    }
}
