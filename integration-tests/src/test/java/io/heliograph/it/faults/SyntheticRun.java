package io.heliograph.it.faults;

import io.heliograph.it.faults.Operation.Kind;
import io.heliograph.it.faults.Operation.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Builds the history and the final states of two nodes, as input for the checker. */
final class SyntheticRun {
    static final String KEY = "faults/shared/a";
    static final String MASTER = Requests.MASTERS + "faults1";

    private final List<Operation> operations = new ArrayList<>();
    private final List<MasterChange> changes = new ArrayList<>();
    private final Map<String, Versioned> entries = new TreeMap<>();
    private final List<FinalState> otherStates = new ArrayList<>();
    private long completeFrom;

    private SyntheticRun add(
            Kind kind,
            String key,
            @Nullable String value,
            @Nullable String expected,
            long start,
            long end,
            Outcome outcome,
            long revision,
            @Nullable String seen) {
        long id = operations.size() + 1L;
        operations.add(new Operation(
                id, kind, key, value, expected, 0, "dc1", start, end, outcome, revision, seen, "synthetic"));
        return this;
    }

    SyntheticRun committed(String value, long start, long end, long revision) {
        return add(Kind.PUT, KEY, value, null, start, end, Outcome.DONE, revision, null);
    }

    SyntheticRun refused(String value, long start, long end) {
        return add(Kind.PUT, KEY, value, null, start, end, Outcome.REFUSED, 0, null);
    }

    SyntheticRun unknown(String value, long start, long end) {
        return add(Kind.PUT, KEY, value, null, start, end, Outcome.UNKNOWN, 0, null);
    }

    SyntheticRun read(@Nullable String seen, long start, long end, long revision) {
        return add(Kind.READ, KEY, null, null, start, end, Outcome.DONE, revision, seen);
    }

    SyntheticRun registered(String master, long start, long end, long revision) {
        return add(Kind.REGISTER, MASTER, master, null, start, end, Outcome.DONE, revision, null);
    }

    SyntheticRun publish(String master, @Nullable String expected, long start, long end, long revision) {
        return add(Kind.PUBLISH, MASTER, master, expected, start, end, Outcome.DONE, revision, null);
    }

    SyntheticRun publishRefused(String master, String expected, String actual, long start, long end) {
        return add(Kind.PUBLISH, MASTER, master, expected, start, end, Outcome.REFUSED, 0, actual);
    }

    /** A publish with a generation: accepted, or refused with the actual master. */
    SyntheticRun numbered(
            String master, long generation, @Nullable String actual, long start, long end, long revision) {
        Outcome outcome = actual == null ? Outcome.DONE : Outcome.REFUSED;
        operations.add(new Operation(
                operations.size() + 1L,
                Kind.PUBLISH,
                MASTER,
                master,
                null,
                generation,
                "dc1",
                start,
                end,
                outcome,
                revision,
                actual,
                "synthetic"));
        return this;
    }

    SyntheticRun listed(String from, String to, long revision) {
        changes.add(new MasterChange("faults1", from, to, "", revision));
        return this;
    }

    SyntheticRun completeFrom(long revision) {
        completeFrom = revision;
        return this;
    }

    SyntheticRun holds(String key, String value, long revision) {
        entries.put(key, new Versioned(value, revision));
        return this;
    }

    SyntheticRun otherNode(String digest, Map<String, Versioned> held, Map<String, Versioned> stored) {
        long applied = Long.parseLong(digest.substring(0, digest.indexOf(':')));
        otherStates.add(new FinalState("dc2", applied, digest, held, stored, List.of()));
        return this;
    }

    List<Violation> checkWithoutRevisions() {
        return RegisterCheck.check(new CheckerInput(
                operations, List.of(new FinalState("dc1", 100, "100:aa", entries, entries, List.of())), changes, 0));
    }

    List<Violation> check() {
        List<FinalState> states = new ArrayList<>();
        states.add(new FinalState("dc1", 100, "100:aa", entries, entries, List.of()));
        states.addAll(otherStates);
        return Checker.check(new CheckerInput(operations, states, changes, completeFrom));
    }
}
