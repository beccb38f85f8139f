package io.heliograph.daemon.http.server;

import java.util.OptionalLong;
import org.eclipse.jetty.http.HttpCookie;
import org.eclipse.jetty.server.Request;

/**
 * The cookie with the group's time, which a client fetches before a write, and sends with it. It is a cookie so that
 * one {@code curl} process can do both.
 */
public final class StampCookie {
    private static final String NAME = "heliograph-stamp";

    private StampCookie() {}

    /** Adds the cookie to the response, if the request asks for it with {@code ?stamp}. */
    public static ApiResponse offer(ApiRequest request, ApiResponse response, long micros) {
        // a browser would keep the cookie, and send it with the page's writes for hours
        return request.query("stamp").isEmpty() || request.isFromBrowser()
                ? response
                : response.withHeader("Set-Cookie", NAME + "=" + micros + "; Path=/v1");
    }

    /** @throws HttpProblem 400 if the cookie is no stamp */
    static OptionalLong of(Request request) {
        for (HttpCookie cookie : Request.getCookies(request)) {
            if (cookie.getName().equals(NAME)) {
                if (!cookie.getValue().matches("[0-9]{1,18}")) {
                    throw HttpProblem.badRequest("the cookie " + NAME + " is not from GET /health/live?stamp");
                }
                return OptionalLong.of(Long.parseLong(cookie.getValue()));
            }
        }
        return OptionalLong.empty();
    }
}
