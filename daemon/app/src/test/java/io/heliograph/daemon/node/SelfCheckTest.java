package io.heliograph.daemon.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.core.config.ConfigurationLoader;
import io.heliograph.raft.net.TlsMaterial;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SelfCheckTest {

    private static final String VALID = """
            group: orders
            node: { id: dc1, data-dir: data }
            http: { listen: "127.0.0.1:3000" }
            raft:
              listen: 127.0.0.1:10008
              members:
                dc1: { raft: "127.0.0.1:10008", http: "http://127.0.0.1:3000" }
            """;
    private static final String RAFT_TLS = "  tls: { certificate: node.pem, key: node.key, ca: ca.pem }";

    @TempDir
    Path directory;

    private Instant now = Instant.now();
    private int versions;
    private int reads;
    private SelfCheck check;

    private void start(String more) throws Exception {
        for (String name : List.of("node.pem", "node.key", "ca.pem")) {
            Files.copy(Path.of("../core/src/test/resources/tls", name), directory.resolve(name));
        }
        Files.writeString(directory.resolve("password"), "s3cret");
        Path file = write(more);
        FileReload.FileLoader loader = () -> {
            reads++;
            return ConfigurationLoader.load(file, Map.of());
        };
        check = new SelfCheck(file, loader, loader.load(), () -> now);
        assertThat(warnings()).isEmpty();
    }

    private Path write(String more) throws IOException {
        Path file = Files.writeString(directory.resolve("h.yaml"), VALID + more);
        return Files.setLastModifiedTime(file, FileTime.from(Instant.ofEpochSecond(++versions)));
    }

    private List<ActiveCondition> warnings() {
        check.round();
        return check.warnings();
    }

    private String reasonOf(Condition kind) {
        assertThat(warnings()).extracting(ActiveCondition::kind).containsExactly(kind);
        return check.warnings().get(0).message();
    }

    @Test
    void when_no_file_changes_then_none_is_read() throws Exception {
        start(RAFT_TLS);
        Files.createDirectory(directory.resolve("data"));

        assertThat(warnings()).isEmpty();
        assertThat(reads).isOne();
    }

    @Test
    void when_the_file_has_an_error_then_its_line_is_named_without_its_text_until_it_is_corrected() throws Exception {
        start("");

        write("notifications: { url: 'htps://chat.example/s3cret' }");
        assertThat(reasonOf(Condition.CONFIGURATION_NOT_APPLIED))
                .contains("h.yaml:8")
                .doesNotContain("s3cret");

        write("");
        assertThat(warnings()).isEmpty();
    }

    @Test
    void when_a_named_file_is_deleted_then_the_configuration_is_invalid() throws Exception {
        start(RAFT_TLS);

        Files.delete(directory.resolve("node.key"));

        assertThat(reasonOf(Condition.CONFIGURATION_NOT_APPLIED)).contains("h.yaml:8");
    }

    @Test
    void when_a_hook_is_no_longer_executable_then_the_configuration_is_invalid_until_it_is_again() throws Exception {
        Path hook = Files.createFile(directory.resolve("hook"));
        assertThat(hook.toFile().setExecutable(true)).isTrue();
        start("hooks: { pre-failover: hook }");

        assertThat(hook.toFile().setExecutable(false)).isTrue();
        now = now.plus(Duration.ofMinutes(6));
        assertThat(reasonOf(Condition.CONFIGURATION_NOT_APPLIED)).contains("h.yaml:8");

        assertThat(hook.toFile().setExecutable(true)).isTrue();
        assertThat(warnings()).isEmpty();
    }

    @Test
    void when_keys_change_then_only_those_that_need_a_restart_are_named() throws Exception {
        start("");

        write("log: { level: debug }");
        assertThat(warnings()).isEmpty();

        write("    dc2: { raft: '127.0.0.2:10008', http: 'http://127.0.0.2:3000' }");
        assertThat(warnings()).isEmpty();

        write("  election-timeout: 2s");
        assertThat(reasonOf(Condition.CONFIGURATION_NOT_APPLIED)).contains("raft.election-timeout");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                RAFT_TLS,
                "stores: [{ name: c, type: consul, url: 'https://127.0.0.1:1', tls: { ca: ca.pem } }]",
                "stores: [{ name: z, type: zookeeper, connect: 'localhost:1', tls: { ca: ca.pem } }]",
                "topology: { mysql: { user: a, password-file: password, ca: ca.pem } }"
            })
    void when_any_certificate_expires_then_it_is_named_two_weeks_before(String use) throws Exception {
        start(use);
        Instant end = TlsMaterial.expiry(directory.resolve(use.equals(RAFT_TLS) ? "node.pem" : "ca.pem"));

        now = end.minus(Duration.ofDays(15));
        assertThat(warnings()).isEmpty();

        now = end.minus(Duration.ofDays(13));
        assertThat(reasonOf(Condition.CERTIFICATE_EXPIRY)).contains(".pem is not valid after");

        now = end.plusSeconds(1);
        assertThat(warnings()).extracting(ActiveCondition::severity).containsExactly(Condition.Severity.CRITICAL);
    }

    @Test
    void when_tokens_cross_the_network_in_clear_then_the_node_reports_it_until_its_file_permits_that()
            throws Exception {
        Files.writeString(directory.resolve("tokens.yaml"), "tokens: {}\n");
        Path file = write("");
        Map<String, String> environment = new HashMap<>(Map.of("HELIOGRAPH_HTTP_AUTH_TOKENS_FILE", "tokens.yaml"));
        FileReload.FileLoader loader = () -> ConfigurationLoader.load(file, environment);
        assertThat(new SelfCheck(file, loader, loader.load(), () -> now).unencrypted())
                .as("on loopback")
                .isEmpty();

        environment.put("HELIOGRAPH_HTTP_LISTEN", "0.0.0.0:3000");
        check = new SelfCheck(file, loader, loader.load(), () -> now);
        assertThat(check.unencrypted().orElseThrow().step()).contains("http.tls");

        environment.put("HELIOGRAPH_HTTP_TLS", "none");
        now = now.plusSeconds(3600);
        assertThat(warnings()).isEmpty();
        assertThat(check.unencrypted()).isEmpty();

        environment.put("HELIOGRAPH_HTTP_TLS", "false");
        assertThatThrownBy(loader::load).hasMessageContaining("http.tls: should be 'none' or a block");
    }
}
