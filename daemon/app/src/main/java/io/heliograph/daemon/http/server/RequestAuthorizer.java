package io.heliograph.daemon.http.server;

import io.heliograph.core.auth.AuthException;
import io.heliograph.core.auth.AuthenticatedCaller;
import io.heliograph.core.auth.Authenticator;
import io.heliograph.core.auth.Caller;
import io.heliograph.core.auth.Role;
import io.heliograph.core.config.Configuration;
import java.security.cert.X509Certificate;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import javax.security.auth.x500.X500Principal;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Request;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates and authorizes a request from its headers, before its body is read. Safe for use by several threads.
 */
record RequestAuthorizer(Authenticator authenticator, Configuration.Http settings) {

    private static final String CALLER = RequestAuthorizer.class.getName();
    private static final Pattern IP_ADDRESS = Pattern.compile("[0-9.]+|\\[?[0-9a-f.]*:[0-9a-f:.]*]?");

    /**
     * Authenticates the caller, then authorizes it for the route.
     *
     * @throws HttpProblem 401, 403 or 429 when the request is rejected
     */
    AuthenticatedCaller authorize(Request request, RouteAccess access) {
        Role needed = access.role();
        try {
            AuthenticatedCaller authenticated = needed == null
                    ? AuthenticatedCaller.permanent(new Caller(Caller.ANONYMOUS, Role.READ, "open"))
                    : authenticate(request, access);
            // checked after authentication, so that the audit log names the caller
            if (needed != null && !authenticator.isRequired()) {
                checkHost(request);
            }
            if (access.changes()) {
                checkMethod(request);
                checkSameSite(request);
            }
            if (needed != null && authenticator.isRequired()) {
                Authenticator.require(authenticated.caller(), needed);
            }
            return authenticated;
        } catch (AuthException e) {
            throw problem(request, e);
        }
    }

    private AuthenticatedCaller authenticate(Request request, RouteAccess access) throws AuthException {
        AuthenticatedCaller sender = authenticator.authenticate(
                request.getHeaders().get(HttpHeader.AUTHORIZATION),
                certificateSubject(request),
                Request.getRemoteAddr(request),
                access.acceptsSuspended());
        if (authenticator.isRequired()) {
            request.setAttribute(CALLER, sender.caller());
        }
        return sender;
    }

    /** The authenticated caller, also of a request that was rejected afterwards. */
    static Optional<Caller> callerOf(Request request) {
        return Optional.ofNullable((Caller) request.getAttribute(CALLER));
    }

    /** Whether the request has a token, a password or a client certificate, valid or not. */
    static boolean hasCredentials(Request request) {
        return request.getHeaders().contains(HttpHeader.AUTHORIZATION) || certificateSubject(request) != null;
    }

    private void checkMethod(Request request) {
        if (!settings.stateChangingGets()
                && (request.getMethod().equals("GET") || request.getMethod().equals("HEAD"))) {
            throw new HttpProblem(
                    ProblemKind.SWITCHED_OFF,
                    "GET cannot change state because http.state-changing-gets is false; use the paths under /v1");
        }
    }

    /**
     * Prevents DNS rebinding: a page whose host name was made to point to this node would count as this node's own
     * page. With authentication, that page has no credentials.
     */
    private void checkHost(Request request) {
        String host = Request.getServerName(request).toLowerCase(Locale.ROOT);
        if (!IP_ADDRESS.matcher(host).matches()
                && !host.equals("localhost")
                && !settings.hosts().contains(host)) {
            throw new HttpProblem(
                    ProblemKind.OTHER_SITE,
                    "'" + host + "' is not a name of this node; if it is, add it to http.hosts");
        }
    }

    /**
     * Prevents cross-site request forgery: browsers add stored passwords to requests from pages of other sites, too. A
     * browser must prove that the request comes from this node's own page. It sends {@code Sec-Fetch-Site} only over
     * HTTPS and to loopback, where {@code none} can be a link in a mail, and {@code Origin} with every method but GET.
     * A GET over plain HTTP may have neither, but no page can change its {@code User-Agent} without a CORS preflight
     * (Fetch Standard, "CORS-safelisted request-header").
     */
    private static void checkSameSite(Request request) {
        HttpFields headers = request.getHeaders();
        String site = headers.get("Sec-Fetch-Site");
        String origin = headers.get(HttpHeader.ORIGIN);
        String agent = Objects.requireNonNullElse(headers.get(HttpHeader.USER_AGENT), "");
        boolean isAllowed;
        if (site != null) {
            isAllowed = site.equals("same-origin");
        } else if (origin != null) {
            isAllowed = origin.substring(origin.indexOf("//") + 1).equalsIgnoreCase("/" + headers.get(HttpHeader.HOST));
        } else {
            boolean isBrowser = agent.startsWith("Mozilla/") && !agent.contains("PowerShell/");
            isAllowed = !isBrowser && !headers.contains(HttpHeader.REFERER);
        }
        if (!isAllowed) {
            throw new HttpProblem(
                    ProblemKind.OTHER_SITE,
                    "a browser sent this request, possibly for a page of another site; use this node's own page");
        }
    }

    private static @Nullable String certificateSubject(Request request) {
        if (request.getAttribute(EndPoint.SslSessionData.ATTRIBUTE) instanceof EndPoint.SslSessionData session) {
            X509Certificate[] chain = session.peerCertificates();
            return chain == null || chain.length == 0
                    ? null
                    : chain[0].getSubjectX500Principal().getName(X500Principal.RFC2253);
        }
        return null;
    }

    private static HttpProblem problem(Request request, AuthException e) {
        String message = String.valueOf(e.getMessage());
        return switch (e.kind()) {
            case FORBIDDEN -> new HttpProblem(ProblemKind.NOT_ALLOWED, message);
            case TOO_MANY ->
                new HttpProblem(
                        ProblemKind.TOO_MANY_FAILURES,
                        message,
                        Map.of("Retry-After", Long.toString(e.retryAfter().toSeconds() + 1)));
            case UNKNOWN ->
                new HttpProblem(
                        ProblemKind.NOT_AUTHENTICATED,
                        message,
                        Map.of(
                                "WWW-Authenticate",
                                challenge(request.getHttpURI().getPath())));
        };
    }

    /**
     * The {@code WWW-Authenticate} challenge. Basic makes browsers prompt for a password, which under {@code /v1} would
     * hide the web page's own token dialog.
     */
    private static String challenge(String path) {
        return (path.startsWith("/v1/") ? "Bearer" : "Basic") + " realm=\"heliograph\"";
    }
}
