package io.heliograph.it.servers;

import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.heliograph.testing.FreePorts;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Prometheus with the shipped alert rules. */
public final class Prometheus implements AutoCloseable {

    private static final Path RULES = Path.of("../deploy/prometheus/heliograph.rules.yml");

    private final String address = "127.0.0.1:" + FreePorts.next();
    private final ProcessHost process;

    /**
     * Starts it, and waits until it has scraped every node.
     *
     * @param targets the {@code host:port} of each node's HTTP API
     */
    public Prometheus(List<String> targets) throws IOException {
        Path binary = ServerBinaries.prometheus().orElseThrow(() -> ServerBinaries.missing("prometheus"));
        TestDirectory directory = TestDirectory.create("prometheus");
        Path configuration = Files.writeString(directory.path().resolve("prometheus.yml"), """
                global: { scrape_interval: 3s, evaluation_interval: 1s }
                rule_files: ['%s']
                scrape_configs: [{ job_name: heliograph, static_configs: [{ targets: ['%s'] }] }]
                """.formatted(
                        RULES.toRealPath(), String.join("', '", targets)));
        process = new ProcessHost(
                directory,
                List.of(
                        binary.toString(),
                        "--config.file=" + configuration,
                        "--storage.tsdb.path=" + directory.path().resolve("data"),
                        "--web.listen-address=" + address));
        process.start();
        await("the first scrapes")
                .atMost(Patience.seconds(60))
                .ignoreException(UncheckedIOException.class)
                .until(() -> query("up == 1").size() == targets.size());
    }

    /** The labels of each series that a PromQL expression gives now. */
    public List<JsonNode> query(String expression) {
        URI uri = URI.create(
                "http://" + address + "/api/v1/query?query=" + URLEncoder.encode(expression, StandardCharsets.UTF_8));
        try (InputStream response = uri.toURL().openStream()) {
            return new ObjectMapper().readTree(response).findValues("metric");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        process.close();
    }
}
