package io.heliograph.daemon.notify;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.apache.commons.lang3.StringUtils;

/**
 * Turns events into requests of PagerDuty's Events API v2. A trigger whose key has an open incident sends no page. So a
 * subject has a key for each severity, and a new critical problem first resolves its key.
 *
 * @param group differs between any two groups, even if they have the same name
 */
record PagerDuty(String routingKey, String group) {

    /** PagerDuty rejects a longer summary. */
    private static final int MAX_SUMMARY = 1024;

    private static final String CRITICAL = "critical";
    private static final String WARNING = "warning";

    /** Returns the request bodies, which must be sent in this order. */
    List<ObjectNode> requests(ObjectNode event, boolean isNewCritical) {
        String severity = event.path("severity").asText();
        List<ObjectNode> requests = new ArrayList<>();
        if (isNewCritical || !severity.equals(CRITICAL)) {
            requests.add(request("resolve", event, CRITICAL));
        }
        requests.add(severity.equals("ok") ? request("resolve", event, WARNING) : trigger(event, severity));
        return requests;
    }

    private ObjectNode trigger(ObjectNode event, String severity) {
        String subject = event.path(subjectType(event)).asText();
        ObjectNode body = request("trigger", event, severity);
        body.putObject("payload")
                .put("summary", StringUtils.left(event.path("text").asText(), MAX_SUMMARY))
                .put("source", subject)
                .put("severity", severity);
        addLink(body, event.path("url").asText(), "Show " + subject);
        addLink(body, event.path("runbook").asText(), "Runbook");
        return body;
    }

    private static void addLink(ObjectNode body, String url, String text) {
        if (!url.isEmpty()) {
            body.withArrayProperty("links").addObject().put("href", url).put("text", text);
        }
    }

    private ObjectNode request(String action, ObjectNode event, String severity) {
        String type = subjectType(event);
        return JsonNodeFactory.instance
                .objectNode()
                .put("routing_key", routingKey)
                .put("event_action", action)
                .put(
                        "dedup_key",
                        String.join(
                                "/", "heliograph", group, type, event.path(type).asText(), severity));
    }

    static String subjectType(ObjectNode event) {
        return Stream.of("node", "group").filter(event::has).findFirst().orElse("cluster");
    }
}
