package io.heliograph.daemon.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.core.config.ConfigFile;
import io.heliograph.core.config.Configuration;
import io.heliograph.core.config.Configuration.ConsulStore;
import io.heliograph.core.config.Configuration.ConsulTls;
import io.heliograph.core.config.ConfigurationException;
import io.heliograph.core.config.ConsulEnvironment;
import io.heliograph.core.layout.KeyLayout;
import io.heliograph.core.layout.ServiceTemplate;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Consul's environment variables, and the names of services. */
class ConsulStoreConfigurationTest {

    private static final Path TLS =
            Path.of("../core/src/test/resources/tls").toAbsolutePath().normalize();

    @TempDir
    private Path directory;

    private static String file(String keys) {
        return ConfigFile.MINIMAL + "stores:\n- { name: a, type: consul, " + keys + " }\n";
    }

    private ConsulStore load(String keys, Map<String, String> environment) throws ConfigurationException {
        return (ConsulStore)
                new ConfigFile(directory).load(file(keys), environment).stores().get(0);
    }

    private List<String> problems(String keys, Map<String, String> environment) {
        return new ConfigFile(directory).problems(file(keys), environment);
    }

    @Test
    void when_keys_are_missing_then_the_variables_are_their_defaults() throws Exception {
        ConsulStore store = load(
                "",
                Map.of(
                        "CONSUL_HTTP_ADDR", "consul.example.org:8501",
                        "CONSUL_HTTP_SSL", "1",
                        "CONSUL_HTTP_TOKEN", "s3cret",
                        "CONSUL_HTTP_AUTH", "helio:s3cret",
                        "CONSUL_CAPATH", "../core/src/test/resources/tls",
                        "CONSUL_CLIENT_CERT", TLS + "/node.pem",
                        "CONSUL_CLIENT_KEY", TLS + "/node.key",
                        "CONSUL_TLS_SERVER_NAME", "server.dc1.consul"));

        assertThat(store.url()).isEqualTo("https://consul.example.org:8501");
        assertThat(store.tls())
                .isEqualTo(new ConsulTls(TLS, TLS.resolve("node.pem"), TLS.resolve("node.key"), "server.dc1.consul"));
        assertThat(store.environment().token()).isEqualTo("s3cret");
        assertThat(store.environment().basicAuth()).isEqualTo("helio:s3cret");
        assertThat(store.environment().note())
                .startsWith("uses CONSUL_HTTP_ADDR, ")
                .doesNotContain("ignores");
        assertThat(store.toString()).doesNotContain("s3cret");
    }

    @Test
    void when_keys_are_set_then_they_win() throws Exception {
        Path token = Files.writeString(directory.resolve("token"), "own");
        ConsulStore store = load(
                "url: 'https://localhost:8501', token-file: token, tls: { ca: " + TLS + "/ca.pem }",
                Map.of(
                        "CONSUL_HTTP_TOKEN", "other",
                        "CONSUL_HTTP_TOKEN_FILE", "missing",
                        "CONSUL_CACERT", "missing",
                        "CONSUL_HTTP_SSL_VERIFY", "false",
                        "CONSUL_TLS_SERVER_NAME", "server.dc1.consul"));

        assertThat(store.tokenFile()).isEqualTo(token);
        assertThat(store.tls()).isEqualTo(new ConsulTls(TLS.resolve("ca.pem"), null, null, "server.dc1.consul"));
        assertThat(store.environment())
                .isEqualTo(new ConsulEnvironment(
                        null,
                        null,
                        true,
                        "uses CONSUL_TLS_SERVER_NAME from the environment; ignores CONSUL_HTTP_SSL_VERIFY, CONSUL_HTTP_TOKEN,"
                                + " CONSUL_HTTP_TOKEN_FILE, CONSUL_CACERT"));
    }

    @Test
    void when_a_namespace_or_a_partition_is_set_then_the_note_names_it() throws Exception {
        ConsulStore store =
                load("url: 'http://localhost:8500'", Map.of("CONSUL_NAMESPACE", "a", "CONSUL_PARTITION", "b"));

        assertThat(store.environment().note()).endsWith("ignores CONSUL_NAMESPACE, CONSUL_PARTITION");
    }

    @ParameterizedTest
    @CsvSource({
        "http://127.0.0.1:8500, '', true",
        "http://other:8500, '', false",
        "http://127.example.org:8500, '', false",
        "http://localhost:8500/, 127.0.0.1:8500, true",
        "https://agent:8501, agent:8501, true",
        "http://127.0.0.1:8500, agent:8500, false",
        "http://agent:8600, agent:8500, false",
        "http://agent:8501, https://agent:8501, false",
        "https://proxy/b, https://proxy/a, false",
        "http://127.0.0.1:8500, unix:///run/consul.sock, false"
    })
    void when_the_url_is_set_then_only_the_agent_of_the_variables_gets_their_secrets(
            String url, String address, boolean isSent) throws Exception {
        Map<String, String> environment = new HashMap<>(
                Map.of("CONSUL_HTTP_ADDR", address, "CONSUL_HTTP_TOKEN", "s3cret", "CONSUL_HTTP_AUTH", "a:b"));
        ConsulEnvironment read = load("url: '" + url + "'", environment).environment();
        environment.put(
                "CONSUL_HTTP_TOKEN_FILE",
                Files.writeString(directory.resolve("token"), "t").toString());

        assertThat(read.token() != null).isEqualTo(isSent);
        assertThat(read.basicAuth() != null).isEqualTo(isSent);
        assertThat(read.note()).startsWith(isSent ? "uses " : "ignores ");
        assertThat(load("url: '" + url + "'", environment).tokenFile() != null).isEqualTo(isSent);
    }

    @Test
    void when_verification_is_off_then_there_is_a_warning() throws Exception {
        Configuration read = new ConfigFile(directory)
                .load(file(""), Map.of("CONSUL_HTTP_ADDR", "https://agent", "CONSUL_HTTP_SSL_VERIFY", "false"));

        assertThat(SecurityWarnings.of(read)).singleElement().asString().startsWith("STORE NOT VERIFIED");
    }

    @ParameterizedTest
    @CsvSource({
        "CONSUL_HTTP_ADDR, unix:///run/consul.sock, the url must be",
        "CONSUL_HTTP_SSL, yes, should be true or false",
        "CONSUL_HTTP_TOKEN, two s3crets, must be one word",
        "CONSUL_HTTP_TOKEN_FILE, missing, there is no file",
        "CONSUL_CACERT, missing, there is no file",
        "CONSUL_CAPATH, src, none of its files has a valid certificate",
        "CONSUL_TLS_SERVER_NAME, 10.0.0.1, is not a DNS name"
    })
    void when_a_variable_is_invalid_then_one_problem_names_it(String variable, String value, String message) {
        Map<String, String> environment = new HashMap<>(Map.of("CONSUL_HTTP_ADDR", "https://agent"));
        environment.put(variable, value);

        assertThat(problems("", environment))
                .singleElement()
                .asString()
                .startsWith("environment " + variable + ": ")
                .contains(message)
                .doesNotContain("s3cret");
    }

    @Test
    void when_services_have_a_name_and_tags_then_they_are_checked() throws Exception {
        Map<String, String> agent = Map.of("CONSUL_HTTP_ADDR", "agent:8500");

        assertThat(load("service-name: 'db-{alias}', service-tags: [master, '{alias}']", agent)
                        .options()
                        .layout())
                .isEqualTo(KeyLayout.CLASSIC.withServices(
                        "mysql/master", new ServiceTemplate("db-{alias}", List.of("master", "{alias}"))));
        for (String name : List.of("mysql", "{alias}.db", "{alias}-", "{alias}-{alias}", "x".repeat(41) + "{alias}")) {
            assertThat(problems("service-name: '" + name + "'", agent))
                    .singleElement()
                    .asString()
                    .contains("stores.a.service-name");
        }
        assertThat(problems("service-tags: ['{host}']", agent))
                .singleElement()
                .asString()
                .contains("stores.a.service-tags");
    }
}
