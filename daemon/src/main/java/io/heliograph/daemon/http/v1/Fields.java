package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.command.Command;
import io.heliograph.command.Monitoring;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Parses the fields that the requests about clusters have in common. Each method throws {@link HttpProblem} 400 for a
 * bad value.
 */
final class Fields {

    private Fields() {}

    /** The alias in the path, which need not be registered. */
    static String alias(ApiRequest request) {
        return HttpProblem.checked("", request.path("alias"), Command::checkAlias);
    }

    static HostPort address(String field, String text) {
        return HttpProblem.valid("the field " + field + ": ", () -> HostPort.parse(text));
    }

    static Optional<HostPort> optionalAddress(ObjectNode body, String field) {
        return Json.text(body, field).map(text -> address(field, text));
    }

    /** Empty if the field is absent or null; an empty list is a value. */
    static Optional<List<HostPort>> addresses(ObjectNode body, String field) {
        if (!body.hasNonNull(field)) {
            return Optional.empty();
        }
        if (!body.get(field).isArray()) {
            throw invalid(field, "should be a list");
        }
        List<HostPort> addresses = new ArrayList<>();
        body.get(field).forEach(server -> addresses.add(address(field, server.asText())));
        return Optional.of(addresses);
    }

    static Optional<Boolean> optionalFlag(ObjectNode body, String field) {
        return body.hasNonNull(field) ? Optional.of(Json.flag(body, field)) : Optional.empty();
    }

    static Optional<Monitoring.Kind> kind(ObjectNode body) {
        return Json.text(body, "kind").map(text -> switch (text.toLowerCase(Locale.ROOT)) {
            case "mysql", "mariadb" -> Monitoring.Kind.MYSQL;
            case "postgresql" -> Monitoring.Kind.POSTGRESQL;
            default -> throw invalid("kind", "should be mysql, mariadb or postgresql, not '" + text + "'");
        });
    }

    /** Empty if the field is absent. */
    static String reason(ObjectNode body) {
        String reason = Json.text(body, "reason").orElse("");
        if (reason.length() > Command.MAX_REASON) {
            throw invalid("reason", "has more than " + Command.MAX_REASON + " characters");
        }
        return reason;
    }

    /** The query parameter {@code limit}: the number of items in a response, from 0 to 1,000. */
    static int limit(ApiRequest request, int fallback) {
        String text = request.query("limit").orElse(String.valueOf(fallback));
        if (!text.matches("[0-9]{1,3}|1000")) {
            throw HttpProblem.badRequest("the parameter limit should be a number from 0 to 1000, not '" + text + "'");
        }
        return Integer.parseInt(text);
    }

    /** A query parameter that is {@code true} or {@code false}; false if it is absent. */
    static boolean queryFlag(ApiRequest request, String name) {
        String text = request.query(name).orElse("false");
        if (!text.equals("true") && !text.equals("false")) {
            throw HttpProblem.badRequest("the parameter " + name + " must be true or false, not '" + text + "'");
        }
        return text.equals("true");
    }

    /** As {@link Json#body}, but an empty body counts as an object without fields. */
    static ObjectNode optionalBody(ApiRequest request, List<String> fields) {
        return request.body().isEmpty() ? Json.object() : Json.body(request.body(), fields);
    }

    /** Empty if the field is absent or null. */
    static Optional<Long> number(ObjectNode body, String field, long lowest) {
        JsonNode value = body.path(field);
        if (value.isMissingNode() || value.isNull()) {
            return Optional.empty();
        }
        if (!value.canConvertToExactIntegral() || !value.canConvertToLong() || value.longValue() < lowest) {
            throw invalid(field, "should be a number from " + lowest + " to " + Long.MAX_VALUE);
        }
        return Optional.of(value.longValue());
    }

    /** 0 if the field is absent. */
    static long generation(ObjectNode body) {
        return number(body, "generation", 1).orElse(0L);
    }

    /** The command line replaces "the field NAME" by the option that the user typed. */
    static HttpProblem invalid(String field, String problem) {
        return HttpProblem.badRequest("the field " + field + " " + problem);
    }
}
