package io.heliograph.fsm;

import io.heliograph.command.Command.RecordLoss;
import io.heliograph.command.FormatLevel;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.Step;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The last {@value #CAPACITY} master changes of all clusters. From {@link FormatLevel#OLDER_CHANGES} on, each
 * cluster also keeps a few older ones.
 *
 * <p>Threads: written by the state machine's thread only, read by any. {@link #hash} needs the lock of the state
 * machine.
 */
public final class MasterHistory {

    public static final int CAPACITY = 1000;

    /**
     * Every snapshot contains the history, so that the oldest entries lose their timelines when all together exceed
     * this many characters.
     */
    static final int MAX_TIMELINE_CHARS = 1_000_000;

    private volatile List<MasterChange> history = List.of();

    private final OlderChanges older = new OlderChanges();

    /** An index of {@code all}, which {@link #of} builds when it is first needed. */
    private record Index(List<MasterChange> all, Map<String, List<MasterChange>> byAlias) {}

    private volatile Index index = new Index(history, Map.of());

    /** The history with the changes of the log entry that is being applied; null if that has none. */
    private @Nullable List<MasterChange> draft;

    /** The entries of the last {@link #hash}, with their hashes. */
    private IdentityHashMap<MasterChange, Long> hashes = new IdentityHashMap<>();

    /**
     * Returns the last {@value #CAPACITY}, oldest first; immutable. The changes of one log entry share a revision, and
     * appear together.
     */
    public List<MasterChange> all() {
        return history;
    }

    /** Whether a change is not older than {@link #all}. */
    public boolean isRecent(MasterChange change) {
        List<MasterChange> all = history;
        return !all.isEmpty() && !all.getFirst().revision().isNewerThan(change.revision());
    }

    OlderChanges older() {
        return older;
    }

    /** Returns those of one cluster, including the older ones, oldest first; immutable. */
    @SuppressWarnings("ReferenceEquality") // each change makes a new list
    public List<MasterChange> of(String alias) {
        List<MasterChange> all = history;
        Index current = index;
        if (current.all() != all) {
            current = new Index(
                    all,
                    all.stream().collect(Collectors.groupingBy(MasterChange::alias, Collectors.toUnmodifiableList())));
            index = current;
        }
        List<MasterChange> recent = current.byAlias().getOrDefault(alias, List.of());
        List<MasterChange> before = older.of(alias);
        // a change can have moved since the recent ones were read
        return before.isEmpty()
                ? recent
                : Stream.concat(
                                before.stream()
                                        .filter(change -> recent.isEmpty()
                                                || recent.getFirst().revision().isNewerThan(change.revision())),
                                recent.stream())
                        .toList();
    }

    /** Returns the last change of a cluster in which this server was the old master. */
    public Optional<MasterChange> lastReplacing(String alias, HostPort server) {
        return of(alias).stream().filter(change -> change.from().equals(server)).reduce((earlier, later) -> later);
    }

    /** Returns a hash over the entries and their order. It encodes only those that have changed since the last call. */
    long hash() {
        IdentityHashMap<MasterChange, Long> current = new IdentityHashMap<>(history.size());
        long hash = 0;
        for (MasterChange change : history) {
            Long ofChange = hashes.computeIfAbsent(change, Snapshot::hash);
            current.put(change, ofChange);
            hash = 31 * hash + ofChange;
        }
        hashes = current;
        return hash + older.hash();
    }

    /** Copies the timeline of a reparent to its entry, if it has changed the master. */
    void update(String alias, Reparent reparent) {
        update(alias, reparent, change -> change.with(reparent.timeline()));
    }

    /** Changes the entry of a reparent, if that has changed the master. */
    void update(String alias, Reparent reparent, UnaryOperator<MasterChange> change) {
        List<MasterChange> next = draft();
        for (int i = next.size() - 1; i >= 0 && next.get(i).revision().index() > reparent.id(); i--) {
            // any other change of this cluster's master would have ended the reparent
            if (next.get(i).alias().equals(alias) && next.get(i).to().equals(reparent.to())) {
                next.set(i, change.apply(next.get(i)));
                return;
            }
        }
    }

    /** Returns whether that has changed an entry. */
    boolean recordLoss(RecordLoss command, Revision recorded) {
        List<MasterChange> before = history;
        UnaryOperator<MasterChange> record = each -> each.revision().value() == command.revision()
                        && each.alias().equals(command.alias())
                        && !command.loss().equals(each.loss())
                ? each.with(command.loss(), recorded)
                : each;
        history = before.stream().map(record).toList();
        return older.update(command.alias(), record) || !history.equals(before);
    }

    void updateAll(UnaryOperator<MasterChange> change) {
        draft().replaceAll(change);
    }

    void add(MasterChange change) {
        draft().add(change);
    }

    private List<MasterChange> draft() {
        draft = draft == null ? new ArrayList<>(history) : draft;
        return draft;
    }

    /**
     * Shows the changes of a log entry or a snapshot to the readers.
     *
     * @param keepsOlder by alias, whether a displaced change joins the {@link OlderChanges}
     */
    void flush(Predicate<String> keepsOlder) {
        if (draft == null) {
            return;
        }
        int displaced = Math.max(0, draft.size() - CAPACITY);
        draft.subList(0, displaced).stream()
                .filter(change -> keepsOlder.test(change.alias()))
                .forEach(older::add);
        List<MasterChange> next = draft.subList(displaced, draft.size());
        draft = null;
        int chars = 0;
        for (int i = next.size() - 1; i >= 0; i--) {
            for (Step step : next.get(i).timeline()) {
                chars += step.detail().length();
            }
            // an entry that stays the same object keeps its cached hash
            if (chars > MAX_TIMELINE_CHARS && !next.get(i).timeline().isEmpty()) {
                next.set(i, next.get(i).with(List.of()));
            }
        }
        history = List.copyOf(next);
    }
}
