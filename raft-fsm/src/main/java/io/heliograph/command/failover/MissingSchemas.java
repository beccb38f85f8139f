package io.heliograph.command.failover;

import java.util.Collection;
import java.util.List;

/**
 * The result of comparing the schema names of a replica with those of its master.
 *
 * @param runId the {@link KnownServer#runId} of the process that was compared; empty if a comparison is due
 * @param names the first {@value #MAX_NAMES} schemas that the replica lacks; sorted
 * @param count the number of all schemas that it lacks
 * @param isAccepted whether the operator has accepted that it lacks them
 */
public record MissingSchemas(String runId, List<String> names, int count, boolean isAccepted) {
    public static final MissingSchemas NOT_COMPARED = new MissingSchemas("", List.of(), 0, false);

    private static final int MAX_NAMES = 50;

    public MissingSchemas {
        names = List.copyOf(names);
    }

    /** Whether the replica must be neither promoted nor copied. */
    public boolean excludesServer() {
        return count > 0 && !isAccepted;
    }

    /** The result of a new comparison. An acceptance lasts unless another schema is missing. */
    public MissingSchemas compared(String process, Collection<String> missing) {
        List<String> first = missing.stream().sorted().limit(MAX_NAMES).toList();
        boolean isKnown = !first.isEmpty() && names.containsAll(first) && missing.size() <= count;
        return new MissingSchemas(process, first, missing.size(), isAccepted && isKnown);
    }

    /** Keeps the result until the next comparison, which is then due. */
    public MissingSchemas outdated() {
        return new MissingSchemas("", names, count, isAccepted);
    }

    public MissingSchemas accepted() {
        return new MissingSchemas(runId, names, count, count > 0);
    }
}
