package io.heliograph.daemon.health;

import io.heliograph.core.condition.Condition.Severity;
import org.jspecify.annotations.Nullable;

/**
 * The worst {@link Problem} of a cluster or server in a few words, for a table.
 *
 * @param severity null if there is no problem, but the servers have not been probed
 * @param state the name of the condition, or a word such as {@code healthy}
 */
public record Badge(@Nullable Severity severity, String state) {

    public static Badge of(Problem problem) {
        return new Badge(problem.severity(), problem.condition().kind().text());
    }
}
