package io.heliograph.daemon.http.v1;

import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.RouteAccess;
import io.heliograph.daemon.http.server.Router;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

/**
 * The web page, the documentation and the OpenAPI document. They hold no secrets and need no token: the page gets its
 * data from {@code /v1}, with the user's token. The page's files refer to each other by relative URLs, so that it works
 * behind a path prefix.
 */
public final class StaticFiles {

    private static final String WEB = "/io/heliograph/daemon/web/";

    /** In the WebJar; its version is that of {@code pom.xml}. */
    private static final String LIT_HTML = "/META-INF/resources/webjars/lit-html/3.3.2/lit-html.js";

    private static final String SCRIPT = "text/javascript; charset=UTF-8";

    /** Only this node's own scripts, styles and images, and no frames. */
    static final Map<String, String> PAGE_HEADERS = Map.of(
            "Content-Security-Policy",
                    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self';"
                            + " base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
            "X-Content-Type-Options", "nosniff",
            "Referrer-Policy", "no-referrer",
            "Cache-Control", "no-cache");

    public void addTo(Router router) {
        add(router, "/v1/openapi.yaml", "openapi.yaml", "application/yaml; charset=UTF-8", Map.of());
        add(router, "/", WEB + "page.html", "text/html; charset=UTF-8", PAGE_HEADERS);
        add(router, "/ui/page.css", WEB + "page.css", "text/css; charset=UTF-8", PAGE_HEADERS);
        for (String script : List.of("page.js", "api.js", "parts.js", "views.js", "cluster.js", "actions.js")) {
            add(router, "/ui/" + script, WEB + script, SCRIPT, PAGE_HEADERS);
        }
        add(router, "/ui/lit-html.js", LIT_HTML, SCRIPT, PAGE_HEADERS);
        add(router, "/ui/icon.svg", WEB + "icon.svg", "image/svg+xml", PAGE_HEADERS);
        new DocumentationPages().addTo(router);
    }

    private static void add(
            Router router, String path, String resource, String contentType, Map<String, String> headers) {
        ApiResponse response = new ApiResponse(200, contentType, read(resource), headers);
        router.add("GET", path, RouteAccess.OPEN, request -> response);
    }

    static String read(String resource) {
        try (InputStream in = StaticFiles.class.getResourceAsStream(resource)) {
            if (in == null) {
                throw new IllegalStateException("missing resource " + resource);
            }
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read resource " + resource, e);
        }
    }
}
