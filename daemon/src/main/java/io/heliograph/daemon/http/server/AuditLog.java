package io.heliograph.daemon.http.server;

import io.heliograph.daemon.auth.Caller;
import org.eclipse.jetty.server.Request;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The logger {@code io.heliograph.audit}: one line for each request to change state, rejected ones included, and for
 * each rejected login. The values are also key-value pairs of the log event. Bodies, queries and headers are left out
 * because they can hold secrets.
 */
public final class AuditLog {

    private static final Logger LOG = LoggerFactory.getLogger("io.heliograph.audit");
    private static final int MAX_LENGTH = 300;

    private AuditLog() {}

    /**
     * @param caller null when authentication failed
     */
    static void log(Request request, @Nullable Caller caller, int status, RequestOutcome outcome) {
        String method = request.getMethod();
        String address = Request.getRemoteAddr(request);
        String name = caller == null ? Caller.ANONYMOUS : printable(caller.name());
        String authentication = caller == null ? "refused" : printable(caller.method());
        String path = printable(request.getHttpURI().getPath());
        LOG.atInfo()
                .addKeyValue("method", method)
                .addKeyValue("path", path)
                .addKeyValue("caller", name)
                .addKeyValue("authentication", authentication)
                .addKeyValue("address", address)
                .addKeyValue("status", status)
                .addKeyValue("outcome", outcome.word())
                .addKeyValue("revision", outcome.revision())
                .log("{} {} by {} ({}) from {}: {} {}", method, path, name, authentication, address, status, outcome);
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
