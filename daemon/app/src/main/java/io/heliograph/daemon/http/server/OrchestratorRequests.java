package io.heliograph.daemon.http.server;

import io.heliograph.core.text.SafeText;
import org.eclipse.jetty.http.HttpURI;
import org.eclipse.jetty.http.UriCompliance;
import org.eclipse.jetty.server.Request;

/**
 * Reads the requests of orchestrator-client. It puts free text, such as the reason for a downtime, into path segments.
 * It also ends each encoded value with a line feed, because its function {@code urlencode} encodes the output of
 * {@code echo}.
 */
final class OrchestratorRequests {

    /** Admits encoded control characters, slashes and percent signs. That is safe because /api serves no files. */
    static final UriCompliance COMPLIANCE = UriCompliance.DEFAULT.with(
            "orchestrator",
            UriCompliance.Violation.SUSPICIOUS_PATH_CHARACTERS,
            UriCompliance.Violation.AMBIGUOUS_PATH_SEPARATOR,
            UriCompliance.Violation.AMBIGUOUS_PATH_ENCODING);

    private OrchestratorRequests() {}

    static boolean isCompatiblePath(Request request) {
        return request.getHttpURI().getPath().startsWith("/api/");
    }

    /**
     * Applies Jetty's default rules to a path outside {@code /api}. Jetty itself applies {@link #COMPLIANCE} to every
     * path, because a connector has only one set of rules.
     *
     * @throws HttpProblem 400 if the path violates them
     */
    static void checkOtherPath(Request request) {
        if (isCompatiblePath(request)) {
            return;
        }
        HttpURI uri;
        try {
            // Jetty does not check the rest of a segment after a semicolon, but our handlers receive it
            uri = HttpURI.build().path(request.getHttpURI().getPath().replace(";", "%3B"));
        } catch (IllegalArgumentException e) {
            throw HttpProblem.badRequest("cannot decode the path");
        }
        for (UriCompliance.Violation violation : uri.getViolations()) {
            if (!UriCompliance.DEFAULT.allows(violation)) {
                throw HttpProblem.badRequest(violation.getDescription());
            }
        }
    }

    /** Returns a decoded path segment or query value, without the line feed if the path is a compatible one. */
    static String withoutLineFeed(Request request, String value) {
        return isCompatiblePath(request) && value.endsWith("\n") ? value.substring(0, value.length() - 1) : value;
    }

    /** Returns a decoded path segment. On a compatible path, the result is safe to log. */
    static String segment(Request request, String decoded) {
        return isCompatiblePath(request) ? SafeText.line(withoutLineFeed(request, decoded)) : decoded;
    }
}
