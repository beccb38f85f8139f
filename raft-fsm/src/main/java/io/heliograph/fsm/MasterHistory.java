package io.heliograph.fsm;

import io.heliograph.command.MeasuredLoss;
import io.heliograph.command.Reparent;
import io.heliograph.command.Step;
import java.util.ArrayList;
import java.util.List;

/**
 * The last {@value #CAPACITY} master changes of all clusters.
 *
 * <p>Threads: written by the state machine's thread only, read by any.
 */
public final class MasterHistory {

    public static final int CAPACITY = 1000;

    /** Every snapshot contains the history, so that the oldest entries lose their timelines when all together exceed this many characters. */
    static final int MAX_TIMELINE_CHARS = 1_000_000;

    private volatile List<MasterChange> history = List.of();

    /** Returns all, oldest first; immutable. */
    public List<MasterChange> all() {
        return history;
    }

    /** Copies the timeline of a reparent to its entry, if it has changed the master. */
    void update(String alias, Reparent reparent) {
        List<MasterChange> next = new ArrayList<>(history);
        for (int i = next.size() - 1; i >= 0 && next.get(i).revision().index() > reparent.id(); i--) {
            // any other change of this cluster's master would have ended the reparent
            if (next.get(i).alias().equals(alias) && next.get(i).to().equals(reparent.to())) {
                next.set(i, next.get(i).with(reparent.timeline()));
                set(next);
                return;
            }
        }
    }

    /** Returns whether that has changed an entry. */
    boolean recordLoss(long revision, MeasuredLoss loss) {
        List<MasterChange> before = history;
        history = before.stream()
                .map(each -> each.revision().value() == revision ? each.with(loss) : each)
                .toList();
        return !history.equals(before);
    }

    void add(MasterChange change) {
        List<MasterChange> next = new ArrayList<>(history);
        next.add(change);
        set(next.subList(Math.max(0, next.size() - CAPACITY), next.size()));
    }

    private void set(List<MasterChange> next) {
        int chars = 0;
        for (int i = next.size() - 1; i >= 0; i--) {
            for (Step step : next.get(i).timeline()) {
                chars += step.text().length();
            }
            if (chars > MAX_TIMELINE_CHARS) {
                next.set(i, next.get(i).with(List.of()));
            }
        }
        history = List.copyOf(next);
    }
}
