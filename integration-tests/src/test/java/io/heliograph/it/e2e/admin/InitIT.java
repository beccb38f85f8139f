package io.heliograph.it.e2e.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.Distribution;
import io.heliograph.it.e2e.DataCentres;
import io.heliograph.it.servers.ProcessHost;
import io.heliograph.it.servers.TestDirectory;
import io.heliograph.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A group made by {@code heliograph init}, used only with the files and commands that it creates. */
class InitIT {

    private final TestDirectory directory = TestDirectory.create("init");
    private final List<ProcessHost> servers = new ArrayList<>();
    private final List<String> nodes = new ArrayList<>();

    @AfterEach
    void close() {
        servers.forEach(ProcessHost::close);
        directory.close();
    }

    private Path files() {
        return directory.path().resolve("orders");
    }

    private CliResult init() {
        List<String> command = new ArrayList<>(
                List.of("init", "--group", "orders", "--directory", files().toString(), "--data-dir", "data"));
        command.addAll(nodes);
        return done(Distribution.cli(command));
    }

    private static CliResult done(CliResult result) {
        assertThat(result.exitCode()).as(result.stderr()).isZero();
        return result;
    }

    private void newNode(String id) {
        nodes.add(id + "=127.0.0.1:" + FreePorts.next() + "," + FreePorts.next());
    }

    private void start(String id) {
        String configuration = files().resolve(id).resolve("heliograph.yaml").toString();
        ProcessHost server = new ProcessHost(
                TestDirectory.create(id),
                List.of(Distribution.script().toString(), "server", "--config", configuration));
        server.start();
        servers.add(server);
    }

    /** Runs a command with the settings that an administrator copies to the home directory. */
    private CliResult command(String... words) {
        return Distribution.cli(
                List.of(words), Map.of("XDG_CONFIG_HOME", directory.path().toString()));
    }

    /** The revision of each cluster, by alias. */
    private Map<String, Long> revisions() throws IOException {
        Map<String, Long> revisions = new HashMap<>();
        for (JsonNode cluster : new ObjectMapper()
                .readTree(done(command("cluster", "list", "-o", "json")).stdout())) {
            revisions.put(
                    cluster.path("alias").asText(), cluster.path("revision").asLong());
        }
        return revisions;
    }

    private void awaitVoters(int count) {
        await().atMost(DataCentres.SOON)
                .until(() -> command("member", "list", "-o", "json").stdout().split("\"voting\" ?: ?true", -1).length
                        == count + 1);
    }

    @Test
    void when_a_group_is_created_and_extended_then_its_nodes_trust_each_other() throws Exception {
        List.of("dc1", "dc2", "dc3").forEach(this::newNode);
        init();
        Files.createSymbolicLink(directory.path().resolve("heliograph"), files().resolve("cli"));
        done(Distribution.cli(List.of(
                "bootstrap", "--config", files().resolve("dc1/heliograph.yaml").toString())));
        List.of("dc1", "dc2", "dc3").forEach(this::start);
        awaitVoters(3);
        done(command("cluster", "add", "shop", "127.0.0.1:3306", "--wait", "all", "--timeout", "20s"));

        done(command("cluster", "add", "users", "127.0.0.3:3306", "--wait", "all", "--timeout", "20s"));

        Map<String, Long> before = revisions();
        CliResult one = done(command("-c", "submit-masters-to-kv-stores", "-alias", "shop"));
        assertThat(one.stdout()).contains("mysql/master/shop:127.0.0.1:3306").doesNotContain("users");
        Map<String, Long> afterOne = revisions();
        assertThat(afterOne.get("shop")).isGreaterThan(before.get("shop"));
        assertThat(afterOne.get("users")).isEqualTo(before.get("users"));

        CliResult all = done(command("-c", "submit-masters-to-kv-stores"));
        assertThat(all.stdout()).contains("mysql/master/shop:127.0.0.1:3306", "mysql/master/users:127.0.0.3:3306");
        assertThat(revisions())
                .hasSize(2)
                .allSatisfy((alias, revision) -> assertThat(revision).isGreaterThan(afterOne.get(alias)));

        newNode("dc4");
        List<String> next = init().stdout().lines().toList();
        String add = next.stream()
                .filter(line -> line.contains("heliograph member add"))
                .findFirst()
                .orElseThrow();
        done(command(add.strip().substring("heliograph ".length()).split(" ")));
        start("dc4");
        awaitVoters(4);

        done(command("publish", "shop", "127.0.0.2:3306", "--wait", "all", "--timeout", "20s"));
        assertThat(servers)
                .allSatisfy(server -> assertThat(server.output().lines())
                        // a busy machine can cause an election
                        .filteredOn(line -> !line.contains("Stepping down as leader"))
                        // or delay the first handshake of a process, which is repeated
                        .filteredOn(line -> !line.contains("handshake timed out after"))
                        .noneMatch(line -> line.contains("WARN") || line.contains("ERROR")));

        Files.writeString(files().resolve("dc2/heliograph.yaml"), "topolgy: {}\n", StandardOpenOption.APPEND);
        await().atMost(DataCentres.SOON)
                .untilAsserted(() -> assertThat(command("status").stdout())
                        .contains("dc2 does not use its new configuration", "would not start again"));
    }
}
