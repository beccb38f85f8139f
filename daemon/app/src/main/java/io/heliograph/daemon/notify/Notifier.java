package io.heliograph.daemon.notify;

import io.heliograph.command.Command;
import io.heliograph.command.failover.MeasuredLoss;
import io.heliograph.command.remedy.Remedy;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.core.group.Empty;
import io.heliograph.core.group.GroupQuery;
import io.heliograph.core.group.QueriesProto;
import io.heliograph.core.group.QueryFormat;
import io.heliograph.core.masters.WriteService;
import io.heliograph.daemon.health.Health;
import io.heliograph.daemon.health.Problem;
import io.heliograph.daemon.health.Subject;
import io.heliograph.fsm.MasterChange;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.ReplicatedLog;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends an event for each master change, and when the condition of a monitored cluster, a node or a store changes. Only
 * the leader sends, through an {@link Outbox} for each receiver.
 *
 * <p>Delivery is at least once. The Raft log records the revision up to which all receivers have accepted all master
 * changes. To keep the next leader from repeating the newer ones and the current conditions, followers also copy the
 * leader's progress, in memory.
 *
 * <p>Threads: one calls {@link #round}; any may call the other methods.
 */
public final class Notifier implements AutoCloseable {

    public static final Duration PAUSE = Duration.ofSeconds(1);

    private static final Duration PAUSE_WHILE_SENDING = Duration.ofMillis(20);
    private static final Duration COPY_TIMEOUT = Duration.ofSeconds(30);
    /** Short, because a new leader sends nothing while it waits for an unreachable member. */
    private static final Duration INHERIT_TIMEOUT = Duration.ofSeconds(3);
    /** A leader does not take up older master changes. */
    private static final Duration MAX_EVENT_AGE = Duration.ofHours(1);
    /** A group's first receiver gets no master change that is older than this. */
    private static final Duration MAX_FIRST_EVENT_AGE = Duration.ofSeconds(10);
    /** Limits the memory that a receiver costs while it is down. */
    private static final int MAX_CHANGES = 10_000;
    /** A condition that ends sooner is not sent. */
    private static final Duration MIN_CONDITION_DURATION = Duration.ofSeconds(10);
    /** Followers learn of a condition at this age, before the leader can send it and die. */
    private static final Duration ANNOUNCED_CONDITION_DURATION = Duration.ofSeconds(7);

    private static final Logger LOG = LoggerFactory.getLogger(Notifier.class);

    /** @param problems the worst first; empty after a recovery */
    private record Seen(List<Problem> problems, Instant since) {

        /** An outage lasts although its symptom changes. */
        boolean isContinuedBy(Seen next) {
            return worst() == next.worst() || (isCritical() && next.isCritical());
        }

        private boolean isCritical() {
            return !problems.isEmpty() && problems.get(0).severity() == Condition.Severity.CRITICAL;
        }

        private Condition worst() {
            return problems.isEmpty()
                    ? Condition.NONE
                    : problems.get(0).condition().kind();
        }
    }

    private record Reported(Subject subject, String condition) {}

    /** What one receiver has got; see {@link Outbox#accepted}, {@link Outbox#reported} and {@link Outbox#inherit}. */
    private record Progress(Set<String> accepted, List<Reported> reported, String problem, long backoffMillis) {}

    private static final QueryFormat<Empty, Map<String, Progress>> NOTIFIED_QUERY = new QueryFormat<>(
            "notified", QueriesProto.Empty.getDefaultInstance(), QueriesProto.NotifiedResponse.getDefaultInstance()) {};

    private final ReplicatedLog log;
    private final Supplier<ReplicatedState> state;
    private final InstantSource clock;
    private final Consumer<String> counter;
    private final List<Outbox> outboxes;
    private final GroupQuery<Empty, Map<String, Progress>> progressQuery;
    /** The master changes that the Raft log does not record as accepted, by id, oldest first. */
    private final Map<String, Event> changes = new LinkedHashMap<>();

    private final Map<Subject, Seen> seen = new LinkedHashMap<>();
    /** By receiver; empty until this node has led, or has heard from a leader. */
    private volatile Map<String, Progress> progress = Map.of();

    private volatile CompletableFuture<Map<String, Progress>> copying = new CompletableFuture<>();
    private volatile List<ActiveCondition> warnings = List.of();

    /**
     * @param receivers closed with this notifier
     * @param timeout of one attempt
     * @param counter called with {@code accepted} or {@code rejected} for each event, and with {@code failed} for each
     *     attempt that is repeated
     */
    public Notifier(
            ReplicatedLog log,
            Supplier<ReplicatedState> state,
            List<Receiver> receivers,
            Duration timeout,
            InstantSource clock,
            Consumer<String> counter) {
        this.log = log;
        this.state = state;
        this.clock = clock;
        this.counter = counter;
        this.outboxes = receivers.stream()
                .map(each -> new Outbox(each, timeout, counter))
                .toList();
        this.progressQuery = GroupQuery.of(log, NOTIFIED_QUERY, () -> progress);
        log.onLeadershipChange(() -> copying.complete(Map.of()));
    }

    /**
     * Sends what is due, or follows the leader's progress. Waits for the Raft log or other members, but never for a
     * receiver.
     *
     * @return the pause before the next call
     */
    public Duration round(Supplier<Health> health, WriteService writes) {
        if (outboxes.isEmpty()) {
            skipChanges(health, writes);
            return PAUSE;
        } else if (!log.status().isLeader()) {
            follow(health);
            return PAUSE;
        }
        if (progress.isEmpty()) {
            inheritOpenAlerts();
            if (!log.status().isLeader()) {
                return PAUSE;
            }
        }
        Instant now = clock.instant();
        List<MasterChange> history = state.get().history().all();
        if (state.get().notified() == 0) {
            // never 0 again, so that a later leader sends all that this one could not
            writes.append(new Command.RecordNotified(history.stream()
                    .filter(change ->
                            Outbox.hasLasted(Instant.ofEpochMilli(change.decidedAt()), MAX_FIRST_EVENT_AGE, now))
                    .mapToLong(change -> change.revision().value())
                    .max()
                    .orElse(1)));
            if (state.get().notified() == 0) {
                return PAUSE;
            }
        }
        updateChanges(history, now);
        updateConditions(Problems.of(health.get()), now);
        List<Event> events = conditions(MIN_CONDITION_DURATION, now);
        events.addAll(changes.values());
        events.sort(Comparator.comparing(Event::priority));
        boolean isSending = false;
        for (Outbox outbox : outboxes) {
            isSending |= outbox.send(events, now);
        }
        publishState(now);
        if (isSending) {
            return PAUSE_WHILE_SENDING;
        }
        recordAccepted(history, writes);
        return PAUSE;
    }

    /**
     * Once notifications have been turned off, the changes of master are no news when they are turned on again. Another
     * node may still have receivers, and then sends them when it leads.
     */
    private void skipChanges(Supplier<Health> health, WriteService writes) {
        if (log.status().isLeader()
                && state.get().notified() > 0
                && health.get().problems().stream()
                        .noneMatch(each -> each.condition().kind() == Condition.CONFIGURATION_DIFFERS)) {
            recordAccepted(state.get().history().all(), writes);
        }
    }

    private void follow(Supplier<Health> health) {
        outboxes.forEach(Outbox::stop);
        warnings = List.of();
        changes.clear();
        seen.clear();
        log.status().leader().ifPresent(this::copyProgress);
        for (Outbox outbox : outboxes) {
            Progress known = progress.get(outbox.receiver.name());
            if (known == null && !log.status().hasQuorum()) {
                continue; // this node's view is incomplete, so the previous one is kept
            }
            outbox.accepted.clear();
            outbox.reported.clear();
            if (known == null) {
                // a leader may have sent these, so their end must be sent
                Problems.of(health.get())
                        .bySubject()
                        .keySet()
                        .forEach(subject -> outbox.reported.put(subject, Outbox.UNKNOWN));
            } else {
                outbox.inherit(known.problem(), clock.instant().plusMillis(known.backoffMillis()));
                outbox.accepted.addAll(known.accepted());
                known.reported().forEach(each -> outbox.reported.put(each.subject(), each.condition()));
            }
        }
    }

    /** Waits for a slow leader, but only while it leads, because this node may have to take over. */
    private void copyProgress(String leader) {
        CompletableFuture<Map<String, Progress>> response = progressQuery.send(leader, new Empty(), COPY_TIMEOUT);
        copying = response;
        if (log.status().leader().equals(Optional.of(leader))) {
            Map<String, Progress> copy =
                    response.exceptionally(failure -> Map.of()).join();
            progress = copy.isEmpty() ? progress : copy;
        }
    }

    /**
     * A node that leads right after its start has copied no progress. The other members know which alerts are open at
     * each receiver. Their copies can be old, so the leader sends the current condition or the recovery of each.
     */
    private void inheritOpenAlerts() {
        List<Map<String, Progress>> copies =
                progressQuery.broadcast(new Empty(), INHERIT_TIMEOUT).join().values().stream()
                        .flatMap(Optional::stream)
                        .toList();
        for (Outbox outbox : outboxes) {
            copies.stream()
                    .flatMap(copy -> Stream.ofNullable(copy.get(outbox.receiver.name())))
                    .flatMap(known -> known.reported().stream())
                    .forEach(each -> outbox.reported.put(each.subject(), Outbox.UNKNOWN));
        }
    }

    private void updateChanges(List<MasterChange> history, Instant now) {
        long notified = state.get().notified();
        changes.values().removeIf(event -> revision(event) <= notified);
        for (MasterChange change : history) {
            if (change.revision().value() > notified
                    && !Outbox.hasLasted(Instant.ofEpochMilli(change.decidedAt()), MAX_EVENT_AGE, now)) {
                changes.computeIfAbsent(
                        Event.idOf(change), id -> Event.of(change).withLink(leaderUrl()));
            }
            MeasuredLoss loss = change.loss();
            if (loss != null
                    && (loss.count() > 0 || !change.outcome().equals(change.outcomeAtPromotion()))
                    && change.lossRevision() > notified
                    && !Outbox.hasLasted(Instant.ofEpochMilli(loss.measuredAt()), MAX_EVENT_AGE, now)) {
                Event event = Event.ofLoss(change, loss).withLink(leaderUrl());
                changes.putIfAbsent(event.id(), event);
            }
        }
        while (changes.size() > MAX_CHANGES) {
            Event oldest = changes.values().iterator().next();
            changes.remove(oldest.id());
            if (isPending(oldest)) {
                LOG.warn("A notification was dropped, because {} newer ones wait: {}", MAX_CHANGES, oldest.json());
                counter.accept("rejected");
            }
        }
        outboxes.forEach(outbox -> outbox.accepted.retainAll(changes.keySet()));
    }

    private void updateConditions(Problems problems, Instant now) {
        Map<Subject, List<Problem>> current = new HashMap<>(problems.bySubject());
        outboxes.stream()
                .flatMap(outbox -> outbox.reported.keySet().stream())
                .filter(problems.unsettled().negate())
                .forEach(subject -> current.putIfAbsent(subject, List.of()));
        seen.keySet().retainAll(current.keySet());
        current.forEach((subject, own) -> seen.merge(
                subject,
                new Seen(own, now),
                (last, next) -> last.isContinuedBy(next) ? new Seen(own, last.since()) : next));
    }

    /** The conditions and recoveries that have lasted for this long. */
    private List<Event> conditions(Duration time, Instant now) {
        String url = leaderUrl();
        return seen.entrySet().stream()
                .filter(each -> Outbox.hasLasted(each.getValue().since(), time, now))
                .map(each -> Event.of(
                                each.getKey(),
                                each.getValue().problems(),
                                each.getValue().since(),
                                now.minus(time))
                        .withLink(url))
                .collect(Collectors.toCollection(ArrayList::new));
    }

    /** Empty without a leader. */
    private String leaderUrl() {
        return log.status().leader().flatMap(log::member).map(GroupMember::http).orElse("");
    }

    /** Updates what other threads read. */
    private void publishState(Instant now) {
        List<Event> announced = conditions(ANNOUNCED_CONDITION_DURATION, now);
        Map<String, Progress> next = new HashMap<>();
        for (Outbox outbox : outboxes) {
            Map<Subject, String> reported = new HashMap<>(outbox.reported);
            announced.stream()
                    .filter(outbox::isPending)
                    .forEach(event -> reported.put(event.subject(), Outbox.UNKNOWN));
            List<Reported> list = new ArrayList<>();
            reported.forEach((subject, condition) -> list.add(new Reported(subject, condition)));
            next.put(
                    outbox.receiver.name(),
                    new Progress(
                            Set.copyOf(outbox.accepted),
                            list,
                            outbox.problem(now).orElse(""),
                            outbox.remainingBackoff(now).toMillis()));
        }
        progress = next;
        String reason = outboxes.stream()
                .flatMap(outbox -> outbox.problem(now).stream())
                .collect(Collectors.joining("; "));
        warnings = reason.isEmpty()
                ? List.of()
                : List.of(ActiveCondition.of(
                        Condition.NOTIFICATIONS_FAILING,
                        reason,
                        Remedy.of("Repair the receiver, and test it.", "heliograph notify --test")));
    }

    private void recordAccepted(List<MasterChange> history, WriteService writes) {
        long firstPending = changes.values().stream()
                .filter(this::isPending)
                .mapToLong(Notifier::revision)
                .min()
                .orElse(Long.MAX_VALUE);
        long accepted = history.stream()
                .flatMapToLong(change -> LongStream.of(change.revision().value(), change.lossRevision()))
                .filter(revision -> revision < firstPending)
                .max()
                .orElse(0);
        if (accepted > state.get().notified()) {
            writes.append(new Command.RecordNotified(accepted));
        }
    }

    private boolean isPending(Event event) {
        return outboxes.stream().anyMatch(outbox -> outbox.isPending(event));
    }

    private static long revision(Event change) {
        return change.json().path("revision").asLong();
    }

    /**
     * One warning while this node leads and a receiver fails, is too slow, or has rejected an event; otherwise none.
     */
    public List<ActiveCondition> warnings() {
        return warnings;
    }

    /** Kills the running commands. Call it after the last {@link #round}. */
    @Override
    public void close() {
        outboxes.forEach(outbox -> outbox.receiver.close());
    }
}
