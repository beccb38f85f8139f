package io.heliograph.daemon.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.core.config.Configuration;
import io.heliograph.core.config.Defaults;
import io.heliograph.raft.TlsFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class SecurityWarningsTest {

    private static final Path FILE = Path.of("file");
    private static final TlsFiles RAFT_TLS = new TlsFiles(FILE, FILE, FILE);
    private static final Configuration.Auth AUTH = new Configuration.Auth(FILE);
    private static final Configuration.HttpTls HTTP_TLS = new Configuration.HttpTls(FILE, FILE, null);

    private static List<String> warnings(
            String raft,
            @Nullable TlsFiles raftTls,
            String http,
            Configuration.@Nullable Auth auth,
            Configuration.@Nullable HttpTls httpTls) {
        return SecurityWarnings.of(new Configuration(
                "orders",
                new Configuration.Node("dc1", FILE, null),
                new Configuration.Raft(raft, Duration.ofSeconds(1), Map.of(), raftTls),
                new Configuration.Http(http, Duration.ofSeconds(1), auth, httpTls, false, Set.of(), false),
                new Configuration.Kv("p", "mysql/replicas", List.of()),
                new Configuration.Snapshot(Duration.ofSeconds(1)),
                Defaults.LOG,
                List.of(),
                Defaults.TOPOLOGY,
                Defaults.HOOKS,
                Defaults.NOTIFICATIONS));
    }

    @Test
    void when_the_configuration_is_insecure_then_each_warning_names_address_and_key() {
        assertThat(warnings("0.0.0.0:10008", null, "10.0.1.5:3000", null, null))
                .satisfiesExactly(
                        raft -> assertThat(raft).contains("raft.listen 0.0.0.0:10008", "set raft.tls"),
                        http -> assertThat(http).contains("http.listen 10.0.1.5:3000", "set http.auth"))
                .noneMatch(line -> line.contains("\n"));
    }

    @Test
    void when_tokens_leave_this_machine_without_encryption_then_there_is_a_warning() {
        assertThat(warnings("127.0.0.1:1", null, "10.0.1.5:3000", AUTH, null))
                .singleElement()
                .asString()
                .contains("http.listen 10.0.1.5:3000", "set http.tls");
    }

    @Test
    void when_the_node_is_on_loopback_or_secured_then_there_is_no_warning() {
        assertThat(warnings("127.0.0.1:1", null, "[::1]:2", null, null)).isEmpty();
        assertThat(warnings("0.0.0.0:1", RAFT_TLS, "0.0.0.0:2", AUTH, HTTP_TLS)).isEmpty();
    }
}
