package io.heliograph.daemon.http.v1;

import io.heliograph.command.Command;
import io.heliograph.command.failover.Step;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.json.InvalidField;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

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
        return valid(field, ": ", () -> HostPort.parse(text));
    }

    /** As {@link HttpProblem#valid}. The message begins with the field and the separator. */
    static <T> T valid(String field, String separator, Supplier<T> value) {
        try {
            return HttpProblem.valid(InvalidField.subject(field) + separator, value);
        } catch (HttpProblem e) {
            throw e.about(field);
        }
    }

    /** Empty if the field is absent. */
    static String reason(@Nullable String given) {
        String reason = Objects.requireNonNullElse(given, "");
        if (reason.length() > Step.MAX_REASON) {
            throw invalid("reason", "has more than " + Step.MAX_REASON + " characters");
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
    static <T extends Record> T optionalBody(ApiRequest request, Class<T> type) {
        return Json.body(request.body().isEmpty() ? "{}" : request.body(), type);
    }

    static <T> List<T> orEmpty(@Nullable List<T> given) {
        return given == null ? List.of() : given;
    }

    /** The command line replaces "the field NAME" by the option that the user typed. */
    static HttpProblem invalid(String field, String problem) {
        return HttpProblem.badRequest(InvalidField.subject(field) + " " + problem)
                .about(field);
    }
}
