package io.heliograph.daemon.notify;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.heliograph.command.failover.MeasuredLoss;
import io.heliograph.command.remedy.Remedy;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.core.condition.Condition.Severity;
import io.heliograph.core.text.SafeText;
import io.heliograph.daemon.health.Problem;
import io.heliograph.daemon.health.Subject;
import io.heliograph.failover.explain.LossSummary;
import io.heliograph.failover.explain.TimelineText;
import io.heliograph.fsm.MasterChange;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A master change, what a failover has left on its old master, or a condition.
 *
 * @param id a word for the impact and one for each condition, or the result of {@link #idOf} for a master change
 * @param json as {@code docs/how-to/on-call.md} shows it. Each field is one line without control characters,
 *     whatever a caller, a database or a hook has put into it
 */
record Event(Priority priority, Subject subject, String id, ObjectNode json) {

    private static final ActiveCondition RECOVERY =
            ActiveCondition.of(Condition.NONE, "all is well again", Remedy.NONE);
    private static final int MAX_OTHERS = 10;

    /** Begins each word of an id that stands for a critical condition. */
    private static final String CRITICAL_MARK = "!";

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
        Subject subject = Subject.cluster(change.alias());
        String kind = change.kind().text();
        // the default reason of a switchover only repeats its kind
        String cause = change.reason().isEmpty() || change.reason().equals(kind) ? kind : kind + ": " + change.reason();
        return new Event(
                Priority.MASTER_CHANGE,
                subject,
                idOf(change),
                withLoss(
                                "master-changed",
                                change,
                                "The master changed from " + change.from() + " to " + change.to() + " (" + cause + ")")
                        .put("kind", kind)
                        .put("from", change.from().toString())
                        .put("to", change.to().toString())
                        .put("by", change.by())
                        .put("reason", change.reason())
                        .put("revision", change.revision().value())
                        .put("time", Instant.ofEpochMilli(change.decidedAt()).toString()));
    }

    /** For a failover whose old master has returned, and has been measured. It is queued like a master change. */
    static Event ofLoss(MasterChange failover, MeasuredLoss loss) {
        Subject subject = Subject.cluster(failover.alias());
        return new Event(
                Priority.MASTER_CHANGE,
                subject,
                failover.lossRevision() + " loss of " + idOf(failover),
                withLoss("loss-measured", failover, TimelineText.measurement(failover, loss))
                        .put("server", failover.from().toString())
                        .put("gtids", loss.gtids())
                        .put("count", loss.count())
                        .put("finding", loss.finding().text())
                        .put("saved", loss.saved())
                        .put("revision", failover.lossRevision())
                        .put("time", Instant.ofEpochMilli(loss.measuredAt()).toString()));
    }

    /**
     * @param problems those of the subject, the worst first; empty after a recovery
     * @param settled other conditions that have begun after this time are left out
     */
    static Event of(Subject subject, List<Problem> problems, Instant since, Instant settled) {
        ObjectNode json = json("condition", subject).put("time", since.toString());
        if (problems.isEmpty()) {
            describe(RECOVERY, json)
                    .put("text", subject + ": " + RECOVERY.message())
                    .putArray("others");
            return new Event(Priority.RESOLVED, subject, Condition.NONE.text(), json);
        }
        Problem worst = problems.get(0);
        ActiveCondition condition = worst.condition();
        List<Problem> others = problems.stream()
                .flatMap(Problem::flatten)
                .skip(1)
                // the facts of a stale data centre name its clusters already
                .filter(each -> each.condition().kind() != Condition.OLD_MASTER)
                .filter(each -> !each.condition().since().isAfter(settled))
                .limit(MAX_OTHERS)
                .toList();
        ArrayNode array =
                describe(condition, json).put("text", text(worst, others)).putArray("others");
        others.forEach(each -> describe(
                each.condition(),
                array.addObject().put("subject", each.subject().toString())));
        // the id changes when a condition of the subject begins, ends or gets worse, but not with its details,
        // such as the cause of an old master
        String id = Stream.concat(
                        Stream.of(worst),
                        others.stream()
                                .filter(each -> each.subject().equals(subject)
                                        && (condition.kind() != Condition.OLD_MASTER || problems.contains(each))))
                .map(each -> (each.severity() == Severity.CRITICAL ? CRITICAL_MARK : "")
                        + each.condition().kind().text() + "@"
                        + each.condition().server())
                .distinct()
                .sorted()
                .collect(Collectors.joining(" ", condition.impact() + " ", ""));
        return new Event(
                condition.severity() == Severity.CRITICAL ? Priority.CRITICAL : Priority.WARNING,
                subject,
                id,
                json.put("runbook", condition.kind().runbook()));
    }

    private static ObjectNode describe(ActiveCondition condition, ObjectNode json) {
        Remedy remedy = condition.remedy();
        json.put("condition", condition.kind().text())
                .put("severity", condition.severity().text())
                .put("message", SafeText.line(condition.message()))
                .put("impact", condition.impact().sentence())
                .put("step", remedy.step())
                .put("command", remedy.command());
        Remedy.LastResort last = remedy.lastResort();
        if (last != null) {
            json.putObject("lastResort")
                    .put("step", last.step())
                    .put("command", last.command())
                    .put("cost", last.cost());
        }
        return json;
    }

    /**
     * For a chat. It ends with the safe command, and omits the last resort, which may be out of date when it is read.
     */
    private static String text(Problem worst, List<Problem> others) {
        ActiveCondition condition = worst.condition();
        Remedy remedy = condition.remedy();
        return worst.title() + ". " + String.join(" ", condition.sentences()) + " "
                + condition.impact().sentence()
                + others.stream()
                        .map(each -> " Also: " + each.title() + ".")
                        .distinct()
                        .collect(Collectors.joining()) + " Next step: " + remedy.step()
                + (remedy.command().isEmpty() ? "" : " Run: " + remedy.command());
    }

    /** An event whose text begins with the loss outcome of a change, and continues with {@code details}. */
    private static ObjectNode withLoss(String type, MasterChange change, String details) {
        Subject subject = Subject.cluster(change.alias());
        LossSummary loss = LossSummary.of(change);
        ObjectNode json = json(type, subject);
        json.putObject("loss")
                .put("outcome", kebabCase(loss.outcome()))
                .put("atLeast", loss.atLeast())
                .put("cause", kebabCase(loss.cause()))
                .put("text", SafeText.line(loss.text()));
        return json.put("text", subject + ": " + loss.text() + " " + details);
    }

    private static @Nullable String kebabCase(@Nullable Enum<?> value) {
        return value == null ? null : value.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    private static ObjectNode json(String type, Subject subject) {
        return JsonNodeFactory.instance
                .objectNode()
                .put("event", type)
                .put(subject.type().name().toLowerCase(Locale.ROOT), subject.toString());
    }

    /**
     * Adds the field {@code url}, the subject's view of the web page; and to a condition that holds, the field
     * {@code runbook}.
     *
     * @param node base URL of the node that serves the page; empty if it is unknown
     */
    Event withLink(String node) {
        String view = subject.type() == Subject.Type.CLUSTER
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
            linked.put("runbook", base + json.path("runbook").asText());
        }
        return new Event(priority, subject, id, linked);
    }

    /** Whether it has a critical condition that an earlier event of its subject did not have. */
    boolean hasCriticalBeyond(String earlierId) {
        List<String> earlier = List.of(earlierId.split(" ", -1));
        return priority == Priority.CRITICAL
                && Stream.of(id.split(" ", -1))
                        .anyMatch(word -> word.startsWith(CRITICAL_MARK) && !earlier.contains(word));
    }

    boolean isMasterChange() {
        return priority == Priority.MASTER_CHANGE;
    }

    String text() {
        return json.path("text").asText();
    }
}
