package io.heliograph.it.faults;

import java.util.List;

/**
 * What {@link Checker} needs of a run: its operations, final states and master changes.
 *
 * @param changes the history of master changes of the whole run, oldest first
 * @param changesCompleteFrom revision from which {@code changes} is complete
 */
record CheckerInput(
        List<Operation> operations, List<FinalState> states, List<MasterChange> changes, long changesCompleteFrom) {

    /** The states of the nodes with the highest applied index. {@link AgreementCheck} reports nodes that are behind. */
    List<FinalState> newestStates() {
        long newest = states.stream().mapToLong(FinalState::lastApplied).max().orElse(0);
        return states.stream().filter(state -> state.lastApplied() == newest).toList();
    }

    CheckerInput withoutTransientClusters() {
        return new CheckerInput(
                operations.stream()
                        .filter(each -> !Requests.isTransient(each.key()))
                        .toList(),
                states,
                changes,
                changesCompleteFrom);
    }
}
