package io.heliograph.it.bench;

import io.heliograph.core.condition.Condition;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Reports what the nodes have logged, phase by phase. Unlike their metrics, the logs need no node that responds. */
final class NodeLogs {

    /** The groups are the alias and the kind. */
    static final Pattern CONDITION = Pattern.compile("Condition of (cluster-\\d+) is (?!none)([a-z-]+): .*");

    private static final Pattern TERM = Pattern.compile("Leader is \\S+, term (\\d+)");
    private static final Pattern PAUSE = Pattern.compile("GC\\(\\d+\\) .*Pause .* (\\d+)[.,]\\d+ms");

    /** The log has no severity, so each kind counts with its usual one. */
    private static final Set<String> CRITICAL = Arrays.stream(Condition.values())
            .filter(kind -> kind.impact().severity() == Condition.Severity.CRITICAL)
            .map(Condition::text)
            .collect(Collectors.toSet());

    private final Supplier<List<String>> logs;
    private final Set<String> terms = new HashSet<>();
    private List<String> before;

    /**
     * Starts the first phase.
     *
     * @param logs the whole output of each node so far, always in the same order
     */
    NodeLogs(Supplier<List<String>> logs) {
        this.logs = logs;
        before = logs.get();
        countNewTerms(String.join("\n", before));
    }

    /** Adds the rows of the current phase, and starts the next phase. */
    void endPhase(Report report, String phase) {
        List<String> now = logs.get();
        String text = IntStream.range(0, now.size())
                .mapToObj(node -> now.get(node).substring(before.get(node).lastIndexOf('\n') + 1))
                .collect(Collectors.joining("\n"));
        before = now;
        report.add("… changes of leader during " + phase, Integer.toString(countNewTerms(text)));
        long pause = PAUSE.matcher(text)
                .results()
                .mapToLong(found -> Long.parseLong(found.group(1)))
                .max()
                .orElse(0);
        report.add("… longest GC pause of a node", pause + " ms");
        report.add("… critical conditions (clusters)", conditions(text, true));
        report.add("… other conditions (clusters)", conditions(text, false));
    }

    /** A re-elected leader counts as a change, because it starts its work again. */
    private int countNewTerms(String text) {
        int known = terms.size();
        TERM.matcher(text).results().forEach(found -> terms.add(found.group(1)));
        return terms.size() - known;
    }

    private static String conditions(String text, boolean isCritical) {
        Map<String, Set<String>> clusters = new TreeMap<>();
        CONDITION
                .matcher(text)
                .results()
                .filter(found -> CRITICAL.contains(found.group(2)) == isCritical)
                .forEach(found -> clusters.computeIfAbsent(found.group(2), kind -> new HashSet<>())
                        .add(found.group(1)));
        StringJoiner kinds = new StringJoiner(", ").setEmptyValue("none");
        clusters.forEach((kind, aliases) -> kinds.add("`" + kind + "` (" + aliases.size() + ")"));
        return kinds.toString();
    }
}
