package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.command.remedy.Remedy;
import io.heliograph.daemon.cli.client.ApiClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * Prints the schemas {@code HealthProblem} and {@code Remedy}. Each command has a line of its own, ready to be pasted.
 */
final class ProblemText {

    private static final String INDENT = "  ";
    private static final int LABEL_WIDTH = "Last resort: ".length();

    private ProblemText() {}

    /** Ends with an empty line. */
    static List<String> lines(JsonNode problem, ApiClient api) {
        List<String> body = new ArrayList<>(ApiClient.strings(problem.path("facts")));
        body.add(labelled("Impact:", problem.path("impact").asText()));
        body.addAll(remedy(problem.path("remedy")));
        // an old master is listed with the faults that have caused it
        String label = problem.path("name").asText().equals("old-master") ? "Related:" : "Consequence:";
        for (JsonNode each : problem.path("consequences")) {
            body.add(labelled(
                    label,
                    each.path("subject").asText() + " (" + each.path("name").asText() + ")"));
            Stream.concat(ApiClient.strings(each.path("facts")).stream(), lastResort(each.path("lastResort")).stream())
                    .forEach(line -> body.add(INDENT + line));
        }
        int omitted = problem.path("consequenceCount").asInt()
                - problem.path("consequences").size();
        if (omitted > 0) {
            body.add("It has " + omitted + " more consequences.");
        }
        body.add(labelled("Runbook:", api.urlOf(problem.path("runbook").asText())));

        List<String> lines = new ArrayList<>();
        lines.add(severity(problem) + ": " + problem.path("title").asText() + " ("
                + problem.path("name").asText() + ")");
        body.forEach(line -> lines.add(INDENT + line));
        lines.add("");
        return lines;
    }

    /** Continues the problem's title, for a monitoring check. It has no last resort. */
    static String summary(JsonNode problem) {
        String command = problem.at("/remedy/command").asText();
        return ". " + String.join(" ", ApiClient.strings(problem.path("facts"))) + " Next step: "
                + problem.at("/remedy/step").asText() + (command.isEmpty() ? "" : " Run: " + command);
    }

    static String severity(JsonNode holder) {
        return holder.path("severity").asText().toUpperCase(Locale.ROOT);
    }

    /** Continues the message of a blocker; empty if it has no remedy. */
    static String inOneLine(JsonNode remedy) {
        JsonNode last = remedy.path("lastResort");
        return new Remedy(
                        remedy.path("step").asText(),
                        remedy.path("command").asText(),
                        last.isObject()
                                ? new Remedy.LastResort(
                                        last.path("step").asText(),
                                        last.path("command").asText(),
                                        last.path("cost").asText(),
                                        null)
                                : null,
                        null)
                .afterMessage();
    }

    private static List<String> remedy(JsonNode remedy) {
        return Stream.concat(step("Next step:", remedy).stream(), lastResort(remedy.path("lastResort")).stream())
                .toList();
    }

    private static List<String> lastResort(JsonNode last) {
        return last.isObject()
                ? Stream.concat(
                                step("Last resort:", last).stream(),
                                Stream.of(
                                        labelled("Its cost:", last.path("cost").asText())))
                        .toList()
                : List.of();
    }

    private static List<String> step(String label, JsonNode step) {
        String text = step.path("step").asText();
        String command = step.path("command").asText();
        if (text.isEmpty()) {
            return List.of();
        }
        return command.isEmpty()
                ? List.of(labelled(label, text))
                : List.of(labelled(label, text), labelled("", command));
    }

    private static String labelled(String label, String text) {
        return label + " ".repeat(LABEL_WIDTH - label.length()) + text;
    }
}
