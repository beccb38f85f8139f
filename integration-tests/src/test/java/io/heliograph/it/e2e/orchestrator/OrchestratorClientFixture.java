package io.heliograph.it.e2e.orchestrator;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.TestCredentials;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/** Three nodes with basic authentication, clients for them, and checks of what script and command print. */
final class OrchestratorClientFixture implements AutoCloseable {

    private static final String PASSWORD = "correct-horse:battery";
    private static final String VIEWER_PASSWORD = "read-only-password";

    private final TestCredentials files = new TestCredentials();
    final HeliographGroup group;

    OrchestratorClientFixture() {
        files.createWithPassword("script", "write", PASSWORD);
        files.createWithPassword("viewer", "read", VIEWER_PASSWORD);
        try {
            group = HeliographGroup.builder()
                    .withAuthenticationOnly(files)
                    .electionTimeout(Duration.ofSeconds(2))
                    .start();
        } catch (RuntimeException e) {
            files.close();
            throw e;
        }
    }

    /** Deletes all clusters, then registers orders and users. */
    void registerTwo() {
        HeliographNode leader = group.awaitLeader();
        for (JsonNode known : leader.get("/v1/clusters").orThrow()) {
            leader.delete("/v1/clusters/" + known.path("alias").asText() + "?deleteKeys=true")
                    .orThrow();
        }
        leader.put("/v1/clusters/orders", Map.of("master", "127.0.0.31:3306")).orThrow();
        leader.put("/v1/clusters/users", Map.of("master", "127.0.0.32:3307")).orThrow();
        group.awaitSameState();
    }

    /** URLs in the different forms that operators use. */
    private static String urls(Collection<HeliographNode> nodes) {
        List<String> ends = List.of("/api", "", "/api/");
        StringBuilder urls = new StringBuilder();
        int i = 0;
        for (HeliographNode node : nodes) {
            urls.append(i == 0 ? "" : " ").append(node.httpUri()).append(ends.get(i++ % ends.size()));
        }
        return urls.toString();
    }

    /** A client with the URLs of all nodes. */
    OrchestratorClient everyNode() {
        return new OrchestratorClient(urls(group.nodes()), "script", PASSWORD);
    }

    /** A client with the URLs of these nodes, in this order. */
    OrchestratorClient client(HeliographNode... nodes) {
        return new OrchestratorClient(urls(List.of(nodes)), "script", PASSWORD);
    }

    /** A client with the role read. */
    OrchestratorClient viewer() {
        return new OrchestratorClient(urls(group.nodes()), "viewer", VIEWER_PASSWORD);
    }

    static void expectDone(CliResult result, String printed) {
        assertThat(result.stderr()).isEmpty();
        assertThat(result.stdout()).isEqualTo(printed);
        assertThat(result.exitCode()).isZero();
    }

    static void expectBoth(OrchestratorClient client, String printed, String... arguments) {
        expectDone(client.script(arguments), printed);
        expectDone(client.command(arguments), printed);
    }

    /**
     * Checks a failed command.
     *
     * @param reason regular expression for the single line on stderr
     */
    static void expectFailure(CliResult result, int exitCode, String reason) {
        assertThat(result.stderr()).matches(reason + "\n");
        assertThat(result.stdout()).isEmpty();
        assertThat(result.exitCode()).isEqualTo(exitCode);
    }

    /**
     * Checks that both fail and print the same reason, the command after its name.
     *
     * @param exitCode exit code of the command; that of the script is always 1
     */
    static void expectBothFail(OrchestratorClient client, int exitCode, String reason, String... arguments) {
        CliResult script = client.script(arguments);
        expectFailure(script, 1, reason);
        CliResult command = client.command(arguments);
        expectFailure(command, exitCode, "heliograph: .*");
        assertThat(command.stderr()).endsWith(script.stderr());
    }

    @Override
    public void close() {
        group.close();
        files.close();
    }
}
