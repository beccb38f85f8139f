package io.heliograph.daemon.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.heliograph.core.config.ConfigFile;
import io.heliograph.core.config.Configuration;
import io.heliograph.core.config.ConfigurationException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The files that each store reads again, and its warning about TLS without verification. */
class StoreSecurityTest {
    @TempDir
    private Path directory;

    private Configuration load(String store) throws ConfigurationException {
        return new ConfigFile(directory).load(ConfigFile.MINIMAL + "stores:\n- { name: a, " + store + " }\n");
    }

    private Configuration jdbc(String url) throws ConfigurationException {
        return load("type: jdbc, url: \"jdbc:" + url + "\"");
    }

    private Configuration kubernetes(String setting) throws Exception {
        Files.writeString(directory.resolve("kubeconfig"), """
    apiVersion: v1
    kind: Config
    current-context: c
    clusters: [{ name: c, cluster: { server: "https://api", %s } }]
    contexts: [{ name: c, context: { cluster: c } }]
    """.formatted(setting));
        return load("type: kubernetes, namespace: db, kubeconfig: kubeconfig");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "mariadb://db/m?sslMode=trust",
                "mysql://db/m?sslMode=REQUIRED",
                "mysql://db/m?sslMode=VERIFY_CA",
                "mariadb://db/m?useSsl&trustServerCertificate",
                "mariadb://db/m?useSSL=true&disableSslHostnameVerification=true",
                "postgresql://db/m?sslmode=require",
                "postgresql://db/m?sslmode=prefer",
                "postgresql://db/m?ssl=true&sslfactory=org.postgresql.ssl.NonValidatingFactory"
            })
    void when_a_url_skips_verification_then_the_warning_names_only_that_option(String url) throws Exception {
        assertThat(SecurityWarnings.of(jdbc(url + "&password=s3cret")))
                .singleElement()
                .asString()
                .startsWith("STORE NOT VERIFIED: with " + url.replaceFirst(".*[?&]", "") + ",")
                .doesNotContain("s3cret");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "type: consul, url: \"http://HOST:8500\", token-file: secret",
                "type: etcd, endpoints: [\"http://[::1]:2379\", \"http://HOST:2379\"], user: u, password-file: secret",
                "type: zookeeper, connect: HOST/path, auth-file: secret"
            })
    void when_a_login_has_no_tls_then_only_loopback_or_tls_none_permit_that(String store) throws Exception {
        Files.writeString(directory.resolve("secret"), "user:s3cret");
        String remote = store.replace("HOST", "far.example");

        assertThat(SecurityWarnings.of(load(remote)))
                .singleElement()
                .asString()
                .contains("far.example", "tls: none")
                .doesNotContain("s3cret");
        assertThat(SecurityWarnings.of(load(remote + ", tls: none"))).isEmpty();
        assertThat(SecurityWarnings.of(load(store.replace("HOST", "localhost"))))
                .isEmpty();
        assertThat(SecurityWarnings.of(load(remote.replaceAll(", (user|token-file|auth-file).*", ""))))
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "type: consul, url: \"https://far:8501\", tls: none",
                "type: etcd, endpoints: [\"https://far:2379\"], tls: none",
                "type: zookeeper, connect: far, tls: off",
                "type: jdbc, url: \"jdbc:mariadb://far/m\", tls: none"
            })
    void when_tls_has_a_value_that_cannot_apply_then_it_is_refused(String store) {
        assertThatThrownBy(() -> load(store))
                .isInstanceOfSatisfying(
                        ConfigurationException.class,
                        e -> assertThat(e.problems()).singleElement().asString().contains("tls"));
    }

    @Test
    void when_a_kubeconfig_sends_a_token_over_http_then_there_is_a_warning() throws Exception {
        Files.writeString(directory.resolve("kubeconfig"), """
                current-context: c
                clusters: [{ name: c, cluster: { server: "http://api:8080" } }]
                users: [{ name: u, user: { token: s3cret } }]
                contexts: [{ name: c, context: { cluster: c, user: u } }]
                """);
        assertThat(SecurityWarnings.of(load("type: kubernetes, namespace: db, kubeconfig: kubeconfig")))
                .anyMatch(line -> line.startsWith("STORE LOGIN NOT ENCRYPTED"));
    }

    @Test
    void when_a_kubeconfig_skips_verification_then_there_is_a_warning() throws Exception {
        assertThat(SecurityWarnings.of(kubernetes("insecure-skip-tls-verify: true")))
                .singleElement()
                .asString()
                .startsWith("STORE NOT VERIFIED: with insecure-skip-tls-verify");
    }

    @Test
    void when_a_url_or_kubeconfig_names_a_ca_then_it_is_a_file_of_the_store_and_there_is_no_warning() throws Exception {
        Path ca = directory.resolve("ca.pem");
        for (Configuration each : List.of(
                jdbc("postgresql://db/m?sslmode=verify-full&sslrootcert=" + ca),
                jdbc("mariadb://db/m?useSsl&trustServerCertificate=false&serverSslCert=" + ca),
                kubernetes("certificate-authority: ca.pem"))) {
            assertThat(each.stores().get(0).files()).contains(ca);
            assertThat(SecurityWarnings.of(each)).isEmpty();
        }
    }
}
