package io.heliograph.daemon.http.v1;

import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.ProblemKind;
import io.heliograph.daemon.http.server.RouteAccess;
import io.heliograph.daemon.http.server.Router;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.commonmark.Extension;
import org.commonmark.ext.gfm.tables.TablesExtension;
import org.commonmark.ext.heading.anchor.HeadingAnchorExtension;
import org.commonmark.node.AbstractVisitor;
import org.commonmark.node.Image;
import org.commonmark.node.Link;
import org.commonmark.node.Node;
import org.commonmark.parser.Parser;
import org.commonmark.renderer.html.HtmlRenderer;

/**
 * Serves the documentation of this version under {@code /docs}, so that a runbook is at hand without the internet, a
 * quorum or a token. A browser gets HTML, and any other client the Markdown.
 *
 * <p>Threads: any.
 */
final class DocumentationPages {

    private static final String RESOURCES = "/io/heliograph/daemon/docs/";
    private static final Pattern PAGE = Pattern.compile("([a-z-]+/){0,3}[A-Za-z0-9-]+\\.md");

    /** {@code %1$s} leads to the root of this node, also behind a path prefix. */
    private static final String FRAME = """
            <!doctype html>
            <html lang="en">
            <meta charset="utf-8">
            <meta name="viewport" content="width=device-width, initial-scale=1">
            <meta name="color-scheme" content="light dark">
            <title>%2$s · Heliograph</title>
            <link rel="icon" href="%1$sui/icon.svg" type="image/svg+xml">
            <link rel="stylesheet" href="%1$sui/page.css">
            <header><a class="brand" href="%1$s">Heliograph</a><nav><a href="%1$sdocs/README.md">Documentation</a></nav></header>
            <main class="prose">
            %3$s</main>
            </html>
            """;

    /** By the path of the page. */
    private final Map<String, String> rendered = new ConcurrentHashMap<>();

    void addTo(Router router) {
        router.add("GET", "/docs/{page*}", RouteAccess.OPEN, this::show);
    }

    private ApiResponse show(ApiRequest request) {
        String page = request.path("page");
        if (!exists(page)) {
            throw new HttpProblem(ProblemKind.NOT_FOUND, "there is no such page; /docs/README.md lists all");
        }
        ApiResponse response = request.acceptsHtml()
                ? new ApiResponse(
                        200,
                        "text/html; charset=UTF-8",
                        rendered.computeIfAbsent(page, DocumentationPages::render),
                        StaticFiles.PAGE_HEADERS)
                : ApiResponse.text(200, StaticFiles.read(RESOURCES + page));
        return response.withHeader("Vary", "Accept");
    }

    private static boolean exists(String page) {
        return PAGE.matcher(page).matches() && DocumentationPages.class.getResource(RESOURCES + page) != null;
    }

    private static String render(String page) {
        List<Extension> extensions = List.of(TablesExtension.create(), HeadingAnchorExtension.create());
        Node document = Parser.builder().extensions(extensions).build().parse(StaticFiles.read(RESOURCES + page));
        document.accept(new DeadLinkRemover(URI.create(page)));
        String html = HtmlRenderer.builder().extensions(extensions).build().render(document);
        String[] path = page.split("/");
        return FRAME.formatted("../".repeat(path.length), path[path.length - 1].replace(".md", ""), html);
    }

    /**
     * A node serves only the pages. This removes images, and turns links to other files of the repository into text.
     */
    private static final class DeadLinkRemover extends AbstractVisitor {

        private final URI page;

        DeadLinkRemover(URI page) {
            this.page = page;
        }

        @Override
        public void visit(Image image) {
            image.unlink();
        }

        @Override
        public void visit(Link link) {
            URI target = page.resolve(link.getDestination());
            if (target.isAbsolute() || exists(target.getPath())) {
                return;
            }
            while (link.getFirstChild() != null) {
                link.insertBefore(link.getFirstChild());
            }
            link.unlink();
        }
    }
}
