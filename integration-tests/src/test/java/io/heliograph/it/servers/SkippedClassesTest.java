package io.heliograph.it.servers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.nio.file.Path;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

class SkippedClassesTest {

    /** Maven does not run static nested classes. */
    static class WithoutServer {
        @BeforeAll
        static void start() {
            Assumptions.abort("skipped: needs consul");
        }

        @Test
        void first() {}

        @Test
        void second() {}
    }

    @Test
    void when_a_class_is_skipped_in_its_set_up_then_its_tests_are_reported(@TempDir Path reports) {
        LauncherFactory.create(LauncherConfig.builder()
                        .enableTestExecutionListenerAutoRegistration(false)
                        .build())
                .execute(
                        LauncherDiscoveryRequestBuilder.request()
                                .selectors(selectClass(WithoutServer.class))
                                .build(),
                        new SkippedClasses(reports));

        assertThat(reports.toFile().listFiles())
                .singleElement()
                .satisfies(report -> assertThat(report)
                        .content()
                        .contains("tests=\"2\" skipped=\"2\"", "WithoutServer", "message=\"skipped: needs consul\""));
    }
}
