package io.heliograph.daemon.orchestrator;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class OrchestratorImportTest {

    @Test
    void when_the_migration_page_is_compared_then_it_has_the_counterparts_that_the_command_prints() throws IOException {
        assertThat(Files.readString(Path.of("../..", "docs", "how-to", "migrate-from-orchestrator.md")))
                .contains(OrchestratorImport.settingsTable());
    }
}
