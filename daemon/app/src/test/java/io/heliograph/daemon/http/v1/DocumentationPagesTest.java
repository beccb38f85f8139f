package io.heliograph.daemon.http.v1;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.daemon.http.Client.Reply;
import io.heliograph.daemon.http.TestNode;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class DocumentationPagesTest {

    private static final String RUNBOOK = "/docs/runbooks/dead-master.md";

    @Test
    void when_a_runbook_is_requested_then_a_browser_gets_html_and_any_other_client_markdown() throws IOException {
        try (TestNode node = TestNode.alone()) {
            Reply page = node.client.call("GET", RUNBOOK, "", Map.of("Accept", "text/html,*/*;q=0.8"));

            assertThat(page.type()).startsWith("text/html");
            assertThat(page.body()).contains("<h2 id=\"what-to-do\">", "href=\"../../ui/page.css\"");
            assertThat(node.client.get(RUNBOOK).body()).startsWith("# `dead-master`\n");
        }
    }

    @Test
    void when_a_path_names_no_page_then_no_other_resource_is_served() throws IOException {
        try (TestNode node = TestNode.alone()) {
            for (String path :
                    List.of("runbooks", "runbooks/nosuch.md", "..%2Forchestrator%2Forchestrator-settings.md")) {
                assertThat(node.client.get("/docs/" + path).status()).as(path).isIn(400, 404);
            }
        }
    }

    @Test
    void when_a_page_refers_to_files_that_a_node_does_not_serve_then_it_has_no_dead_links() throws IOException {
        try (TestNode node = TestNode.alone()) {
            Map<String, String> browser = Map.of("Accept", "text/html");

            assertThat(node.client
                            .call("GET", "/docs/design/architecture.md", "", browser)
                            .body())
                    .contains("RequestDispatcher", "href=\"failover.md")
                    .doesNotContain(".java\"");
            assertThat(node.client
                            .call("GET", "/docs/how-to/on-call.md", "", browser)
                            .body())
                    .contains("<h1")
                    .doesNotContain("<img");
        }
    }
}
