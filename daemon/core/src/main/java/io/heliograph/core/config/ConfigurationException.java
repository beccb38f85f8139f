package io.heliograph.core.config;

import java.util.List;
import java.util.stream.Collectors;

/** An invalid configuration. The message has one line per problem. */
public final class ConfigurationException extends Exception {

    private final transient List<Problem> problems;

    public ConfigurationException(List<Problem> problems) {
        super(problems.stream().map(Problem::toString).collect(Collectors.joining("\n")));
        this.problems = List.copyOf(problems);
    }

    public List<Problem> problems() {
        return problems;
    }
}
