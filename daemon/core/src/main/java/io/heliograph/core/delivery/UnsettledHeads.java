package io.heliograph.core.delivery;

import io.heliograph.fsm.DesiredState;
import io.heliograph.kv.Revision;
import io.heliograph.kv.WriteSet;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds the heads whose newest write set a store is not known to hold unchanged. The health checks ask several times a
 * second, so only the heads that have changed, or were unsettled before, are compared. Replica lists do not count.
 *
 * <p>Threads: any.
 */
final class UnsettledHeads {

    /**
     * @param heads sorted
     * @param newest the newest revision in the desired state
     * @param delivered the newest revision that the store is known to hold
     */
    record Summary(List<String> heads, Revision newest, Revision delivered) {}

    private final Supplier<DesiredState> desired;
    private final Map<String, HeadState> states;
    private final NavigableSet<String> unsettled = new TreeSet<>();

    private volatile boolean isInvalid;
    private @Nullable DesiredState compared;
    private long comparedChanges;
    private Revision newest = Revision.NONE;
    private Revision delivered = Revision.NONE;

    UnsettledHeads(Supplier<DesiredState> desired, Map<String, HeadState> states) {
        this.desired = desired;
        this.states = states;
    }

    /** Call after a head has become unsettled without a new write set, as by drift. Does not block. */
    void invalidate() {
        isInvalid = true;
    }

    @SuppressWarnings("ReferenceEquality") // a snapshot replaces the object
    synchronized Summary summary() {
        DesiredState now = desired.get();
        long changes = now.changes().count();
        Optional<List<String>> changed =
                isInvalid || now != compared ? Optional.empty() : now.changes().since(comparedChanges);
        compared = now;
        comparedChanges = changes;
        changed.ifPresent(unsettled::addAll);
        if (changed.isPresent()) {
            unsettled.removeIf(
                    name -> now.get(name).map(set -> compare(now, set)).orElse(true));
        } else {
            isInvalid = false;
            newest = Revision.NONE;
            delivered = Revision.NONE;
            unsettled.clear();
            now.all().stream().filter(set -> !compare(now, set)).forEach(set -> unsettled.add(set.head()));
        }
        return new Summary(List.copyOf(unsettled), newest, delivered);
    }

    /** Updates the newest revisions, and returns whether the head is settled. */
    private boolean compare(DesiredState now, WriteSet set) {
        if (now.isReplicaList(set.head())) {
            return true;
        }
        newest = Collections.max(List.of(newest, set.revision()));
        HeadState head = states.get(set.head());
        Revision held = head == null ? null : head.delivered;
        if (head == null || held == null) {
            return false;
        }
        delivered = Collections.max(List.of(delivered, held));
        return !set.revision().isNewerThan(held) && head.drift == null && head.storedValue == null;
    }

    /** The states of the unsettled heads, as far as the worker has seen them. */
    List<HeadState> states() {
        return summary().heads.stream()
                .map(states::get)
                .filter(Objects::nonNull)
                .toList();
    }
}
