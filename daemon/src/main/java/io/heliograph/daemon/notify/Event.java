package io.heliograph.daemon.notify;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.heliograph.daemon.ha.explain.Runbooks;
import io.heliograph.daemon.ha.model.Condition.Severity;
import io.heliograph.daemon.notify.Problems.Problem;
import io.heliograph.daemon.notify.Problems.Subject;
import io.heliograph.daemon.text.SafeText;
import io.heliograph.fsm.MasterChange;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.stream.Collectors;

/**
 * A master change or a condition.
 *
 * @param id the name of the condition, or the result of {@link #idOf} for a master change
 * @param json as {@code docs/how-to/notifications.md} shows it. Each field is one line without control characters,
 *     whatever a caller, a database or a hook has put into it
 */
record Event(Priority priority, Subject subject, String id, ObjectNode json) {

    /** The order of sending. */
    enum Priority {
        CRITICAL,
        MASTER_CHANGE,
        WARNING,
        RESOLVED
    }

    Event {
        json.properties().stream()
                .filter(field -> field.getValue().isTextual())
                .forEach(field -> field.setValue(
                        new TextNode(SafeText.line(field.getValue().asText()))));
    }

    /** The changes of one log entry share a revision. */
    static String idOf(MasterChange change) {
        return change.revision().value() + " " + change.alias();
    }

    static Event of(MasterChange change) {
        Subject subject = new Subject(Subject.CLUSTER, change.alias());
        String kind = change.kind().text();
        // the default reason of a switchover only repeats its kind
        String cause = change.reason().isEmpty() || change.reason().equals(kind) ? kind : kind + ": " + change.reason();
        return new Event(
                Priority.MASTER_CHANGE,
                subject,
                idOf(change),
                json("master-changed", subject)
                        .put("kind", kind)
                        .put(
                                "text",
                                subject.sentence("master changed from " + change.from() + " to " + change.to() + " ("
                                        + cause + ")"))
                        .put("from", change.from().toString())
                        .put("to", change.to().toString())
                        .put("by", change.by())
                        .put("reason", change.reason())
                        .put("revision", change.revision().value())
                        .put("time", Instant.ofEpochMilli(change.decidedAt()).toString()));
    }

    static Event of(Subject subject, Problem problem, Instant since) {
        ArrayNode others = JsonNodeFactory.instance.arrayNode();
        problem.others().forEach(each -> others.addObject()
                .put("condition", each.kind().text())
                .put("severity", each.severity().text())
                .put("message", each.message())
                .put("command", each.command()));
        boolean isResolved = problem.equals(Problem.RESOLVED);
        String text = isResolved ? subject.name() + ": " + problem.message() : subject.sentence(problem.message());
        return new Event(
                problem.severity() == Severity.CRITICAL
                        ? Priority.CRITICAL
                        : isResolved ? Priority.RESOLVED : Priority.WARNING,
                subject,
                problem.id(),
                json("condition", subject)
                        .put(
                                "text",
                                text
                                        + (problem.command().isEmpty() ? "" : ". Run: " + problem.command())
                                        + problem.others().stream()
                                                .map(each -> "\nAlso: " + each.message())
                                                .collect(Collectors.joining()))
                        .put("condition", problem.condition())
                        .put("severity", problem.severity().text())
                        .put("message", problem.message())
                        .put("command", problem.command())
                        .put("time", since.toString())
                        .set("others", others));
    }

    private static ObjectNode json(String type, Subject subject) {
        return JsonNodeFactory.instance.objectNode().put("event", type).put(subject.type(), subject.name());
    }

    /**
     * Adds the field {@code url}, the subject's view of the web page; and to a condition that holds, the field
     * {@code runbook}.
     *
     * @param node base URL of the node that serves the page; empty if it is unknown
     */
    Event withLink(String node) {
        String view = subject.type().equals(Subject.CLUSTER)
                ? "clusters/"
                        + URLEncoder.encode(subject.name(), StandardCharsets.UTF_8)
                                .replace("+", "%20")
                : "nodes";
        if (node.isEmpty()) {
            return this;
        }
        String base = node.replaceFirst("/$", "");
        ObjectNode linked = json.deepCopy().put("url", base + "/#/" + view);
        if (priority == Priority.CRITICAL || priority == Priority.WARNING) {
            linked.put("runbook", base + Runbooks.path(json.path("condition").asText()));
        }
        return new Event(priority, subject, id, linked);
    }

    boolean isMasterChange() {
        return priority == Priority.MASTER_CHANGE;
    }

    String text() {
        return json.path("text").asText();
    }
}
