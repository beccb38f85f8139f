package io.heliograph.daemon.notify;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.daemon.masters.WriteService;
import io.heliograph.daemon.notify.Problems.Problem;
import io.heliograph.daemon.notify.Problems.Subject;
import io.heliograph.daemon.topology.Condition.Severity;
import io.heliograph.fsm.Failover;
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
 * Sends an event for each failover, and when a watched cluster, a node or a store gets or loses a condition. Only the leader sends, and tries again until
 * the receiver accepts. The group remembers the newest failover that all receivers have accepted, so that the next leader goes on from
 * there; it may repeat the last ones. A new leader repeats the current conditions.
 *
 * <p>Threads: one, which calls {@link #round}. Each receiver has a notifier and a thread of its own.
 */
public final class Notifier {

    public static final Duration PAUSE = Duration.ofSeconds(1);

    /** Older failovers are no news, for example when a group gets its first receiver. */
    private static final Duration NEWS = Duration.ofHours(1);
    /** A condition that ends sooner needs nobody. */
    private static final Duration LASTING = Duration.ofSeconds(10);
    /** Longest pause after failed attempts. */
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private static final String NONE = "none";
    private static final String UNKNOWN = "unknown";
    private static final Problem SOLVED = new Problem(NONE, Severity.OK, "all is well again", "");
    private static final Logger LOG = LoggerFactory.getLogger(Notifier.class);

    /** Where events go. */
    public interface Receiver {
        /**
         * @throws RejectedException if it never accepts this event
         * @throws IOException if the event was not accepted; it is sent again later
         */
        void accept(ObjectNode event) throws IOException;
    }

    /** The receiver does not want an event. It gets the next one. */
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
    /** What this leader has sent. */
    private final Map<Subject, String> told = new HashMap<>();

    private final Map<Subject, Seen> seen = new HashMap<>();
    /** The newest failover that each receiver has accepted. */
    private final Map<Receiver, Long> accepted;

    private long newest;
    private int failures;
    private Instant nextTry = Instant.EPOCH;

    /**
     * @param accepted shared by the notifiers of all receivers; a concurrent map
     * @param sent learns of each event whether it was accepted, or rejected for good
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

    /** Sends what is new. */
    public void round() {
        if (!log.status().isLeader()) {
            // if this node leads next, it tells how these went on
            told.clear();
            problems.all().keySet().forEach(subject -> told.put(subject, UNKNOWN));
            seen.clear();
            return;
        }
        Instant now = clock.instant();
        if (now.isBefore(nextTry)) {
            return;
        }
        try {
            tellFailovers(now);
            tellConditions(now);
            failures = 0;
        } catch (IOException | RuntimeException e) {
            Duration pause = Duration.ofSeconds(1L << Math.min(failures, 6));
            nextTry = now.plus(pause.compareTo(PATIENCE) < 0 ? pause : PATIENCE);
            if (failures++ == 0) {
                LOG.warn("Cannot send a notification; trying again: {}", e.toString());
            }
        }
    }

    private void tellFailovers(Instant now) throws IOException {
        newest = Math.max(newest, state.get().notified());
        long before = newest;
        List<Failover> news = new ArrayList<>(state.get().failovers().all());
        news.removeIf(failover -> failover.revision().value() <= before);
        try {
            for (Failover failover : news) {
                Instant time = Instant.ofEpochMilli(failover.decidedAt());
                if (Duration.between(time, now).compareTo(NEWS) < 0) {
                    send(event("failover", new Subject(Subject.CLUSTER, failover.alias()))
                            .put(
                                    "text",
                                    failover.alias() + ": the master is " + failover.to() + " now; before, it was "
                                            + failover.from()
                                            + (failover.reason().isEmpty() ? "" : " (" + failover.reason() + ")"))
                            .put("from", failover.from().toString())
                            .put("to", failover.to().toString())
                            .put("by", failover.by())
                            .put("reason", failover.reason())
                            .put("revision", failover.revision().value())
                            .put("time", time.toString()));
                }
                newest = failover.revision().value();
            }
        } finally {
            accepted.put(receiver, newest);
            long byAll = Collections.min(accepted.values());
            if (byAll > state.get().notified()) {
                writes.recordNotified(byAll);
            }
        }
    }

    private void tellConditions(Instant now) throws IOException {
        Map<Subject, Problem> current = problems.all();
        Set<Subject> subjects = new HashSet<>(current.keySet());
        subjects.addAll(told.keySet());
        seen.keySet().retainAll(subjects);
        for (Subject subject : subjects) {
            Problem problem = current.getOrDefault(subject, SOLVED);
            Seen last = seen.get(subject);
            if (last == null || !last.condition().equals(problem.condition())) {
                last = new Seen(problem.condition(), now);
                seen.put(subject, last);
            }
            if (!problem.condition().equals(told.getOrDefault(subject, NONE))
                    && Duration.between(last.since(), now).compareTo(LASTING) >= 0) {
                send(event("condition", subject)
                        .put(
                                "text",
                                (problem.equals(SOLVED)
                                                ? subject.name() + ": " + problem.message()
                                                : subject.sentence(problem.message()))
                                        + (problem.command().isEmpty() ? "" : ". Run: " + problem.command()))
                        .put("condition", problem.condition())
                        .put("severity", problem.severity().text())
                        .put("message", problem.message())
                        .put("command", problem.command())
                        .put("time", last.since().toString()));
                told.put(subject, problem.condition());
            }
        }
        told.values().removeIf(NONE::equals);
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
