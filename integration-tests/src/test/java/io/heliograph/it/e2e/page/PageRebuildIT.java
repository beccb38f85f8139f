package io.heliograph.it.e2e.page;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.e2e.Page;
import io.heliograph.it.e2e.ReparentFixture;
import io.heliograph.it.servers.MariaDbReplicas;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the page says of a rebuild whose hook fails. */
class PageRebuildIT {

    @Test
    void when_the_hook_fails_before_it_erases_then_the_page_names_the_cause_until_it_is_acknowledged(
            @TempDir Path directory) throws Exception {
        Path hook = Files.writeString(
                directory.resolve("rebuild"), "#!/bin/sh\necho 'access denied for user backup' >&2\nexit 69\n");
        assertThat(hook.toFile().setExecutable(true)).isTrue();
        try (Page page = new Page();
                MariaDbReplicas databases = MariaDbReplicas.start(3);
                HeliographGroup group = ReparentFixture.nodes()
                        .hooks(Map.of("rebuild", hook.toString()))
                        .start()) {
            for (int server = 1; server <= 3; server++) {
                databases.createAdmin(server);
                databases.run(
                        server,
                        "set sql_log_bin = 0",
                        "grant show databases, replication slave on *.* to " + MariaDbReplicas.ADMIN + "@'%'");
            }
            databases.run(3, "set sql_log_bin = 0", "create database reports");
            group.awaitNewestFormats();
            HeliographNode leader = group.awaitLeader();
            String replica = databases.server(3).address();
            List<String> replicas = List.of(databases.server(2).address(), replica);
            leader.put(
                            "/v1/clusters/orders",
                            Map.of("master", databases.server(1).address(), "servers", replicas))
                    .orThrow();
            page.open(group.others(leader).getFirst(), "#/clusters/orders");
            page.awaitText("[data-server='" + replica + "']", "replicating");

            leader.post(
                            "/v1/clusters/orders/rebuild",
                            Map.of("server", replica, "discardErrant", true, "discardSchemas", List.of("reports")))
                    .orThrow();

            page.awaitText("#condition", "rebuild-stalled", "nothing was erased", "access denied for user backup");
            page.browser().click("//details[@data-rebuild]/summary");
            page.awaitText("[data-rebuild]", "failed", "access denied for user backup");
            assertThat(page.text("[data-rebuild]")).doesNotContain("without a copy");
            assertThat(databases.query(3, "show databases like 'reports'")).isEqualTo("reports");
            page.inspect("cluster-failed-rebuild");

            page.press("Acknowledge…");
            page.complete("Acknowledge", "the password was wrong", "Acknowledged");
            page.awaitText("h1", "healthy");
        }
    }
}
