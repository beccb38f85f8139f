package io.heliograph.daemon.http.server;

import io.heliograph.core.auth.Caller;
import io.heliograph.core.log.LogOutput;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.regex.Pattern;
import org.eclipse.jetty.server.Request;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The logger {@code io.heliograph.audit}: one line for each request to change state, rejected ones included, and for
 * each rejected login. The values are also key-value pairs of the log event. Bodies, queries and headers other than
 * {@value #REASON} are left out because they can hold secrets.
 */
public final class AuditLog {

    private static final Logger LOG = LoggerFactory.getLogger(LogOutput.AUDIT);
    /** Why the operator makes a change, percent-encoded. */
    private static final String REASON = "Heliograph-Reason";

    private static final int MAX_LENGTH = 300;

    private static final Pattern ESCAPE = Pattern.compile("%(\\p{XDigit}{2})");

    private AuditLog() {}

    /**
     * @param caller null when authentication failed
     */
    static void log(Request request, @Nullable Caller caller, int status, RequestOutcome outcome) {
        String method = request.getMethod();
        String address = Request.getRemoteAddr(request);
        String name = caller == null ? Caller.ANONYMOUS : printable(caller.name());
        String authentication = caller == null ? "refused" : printable(caller.method());
        String path = printable(normalized(request.getHttpURI().getPath()));
        String reason = reason(request);
        (reason.isEmpty() ? LOG.atInfo() : LOG.atInfo().addKeyValue("reason", reason))
                .addKeyValue("method", method)
                .addKeyValue("path", path)
                .addKeyValue("caller", name)
                .addKeyValue("authentication", authentication)
                .addKeyValue("address", address)
                .addKeyValue("status", status)
                .addKeyValue("outcome", outcome.word())
                .addKeyValue("revision", outcome.revision())
                .log(
                        "{} {} by {} ({}) from {}: {} {}{}",
                        method,
                        path,
                        name,
                        authentication,
                        address,
                        status,
                        outcome,
                        reason.isEmpty() ? "" : "; reason: " + reason);
    }

    /**
     * Decodes the characters that need no escape in a path, so that a search for an alias or a server finds the line.
     * Spaces and slashes stay encoded, because they could forge a part of the line.
     */
    private static String normalized(String path) {
        return ESCAPE.matcher(path).replaceAll(escape -> {
            String character = Character.toString(Integer.parseInt(escape.group(1), 16));
            return character.matches("[\\w.~:@+=,-]") ? character : escape.group();
        });
    }

    private static String reason(Request request) {
        String encoded = Objects.requireNonNullElse(request.getHeaders().get(REASON), "");
        // a plus, and a percent sign that begins no escape, stand for themselves
        String strict = encoded.replaceAll("%(?!\\p{XDigit}{2})", "%25").replace("+", "%2B");
        return printable(URLDecoder.decode(strict, StandardCharsets.UTF_8));
    }

    /** Logs a change requested by a signal. The kernel does not tell who sent it. */
    public static void logSignal(String signal, boolean succeeded) {
        String outcome = succeeded ? "done" : "refused";
        LOG.atInfo()
                .addKeyValue("method", signal)
                .addKeyValue("caller", Caller.ANONYMOUS)
                .addKeyValue("authentication", "signal")
                .addKeyValue("outcome", outcome)
                .log("{} (signal): {}", signal, outcome);
    }

    /** Shortens the text, and replaces control characters, which a terminal would execute. */
    private static String printable(String text) {
        String start = text.length() > MAX_LENGTH ? text.substring(0, MAX_LENGTH) + "…" : text;
        return start.replaceAll("[\\p{Cntrl}\\p{Cf}]", "?");
    }
}
