package io.heliograph.kv.kubernetes;

import io.fabric8.kubernetes.client.Config;
import io.heliograph.kv.Owner;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Settings of a Kubernetes store.
 *
 * @param name name of the store, for messages
 * @param namespace of the Services and EndpointSlices
 * @param port of every Service, whatever the port of its master
 * @param isIpv6 whether the masters' IPv6 addresses are published instead of their IPv4 addresses
 * @param timeout of one request
 */
public record KubernetesSettings(
        String name, Owner owner, Login login, String namespace, int port, boolean isIpv6, Duration timeout) {

    /** Where the API server is, and how to authenticate. */
    public sealed interface Login {

        /**
         * The files that an adapter reads when it is opened, including those that a kubeconfig names.
         *
         * @throws IOException if the kubeconfig cannot be read
         */
        default List<Path> files() throws IOException {
            if (this instanceof ServiceAccount account) {
                return List.of(
                        account.directory().resolve("token"),
                        account.directory().resolve("ca.crt"));
            }
            Config config = KubernetesApi.configOf(this);
            return Stream.of(
                            ((Kubeconfig) this).file().toString(),
                            config.getCaCertFile(),
                            config.getClientCertFile(),
                            config.getClientKeyFile())
                    .filter(Objects::nonNull)
                    .map(Path::of)
                    .toList();
        }

        /** The URL of the API server; empty if the login cannot be read. */
        default Optional<String> server() {
            try {
                return Optional.of(KubernetesApi.configOf(this).getMasterUrl());
            } catch (IOException e) {
                return Optional.empty(); // no adapter can be opened with it
            }
        }

        /** Whether a token or password goes to a server without TLS; false if the login cannot be read. */
        default boolean isSentOverHttp() {
            try {
                Config config = KubernetesApi.configOf(this);
                return config.getMasterUrl().startsWith("http:")
                        && Stream.of(config.getOauthToken(), config.getAutoOAuthToken(), config.getPassword())
                                .anyMatch(Objects::nonNull);
            } catch (IOException e) {
                return false; // no adapter can be opened with it
            }
        }

        /**
         * The setting that skips the check of the API server's certificate; empty if there is none, or the login cannot
         * be read.
         */
        default Optional<String> unverifiedTls() {
            try {
                return KubernetesApi.configOf(this).isTrustCerts()
                        ? Optional.of("insecure-skip-tls-verify")
                        : Optional.empty();
            } catch (IOException e) {
                return Optional.empty(); // no adapter can be opened with it
            }
        }
    }

    /** @param context null for the file's current context */
    public record Kubeconfig(Path file, @Nullable String context) implements Login {}

    /**
     * @param url of the API server, such as {@code https://10.96.0.1:443}
     * @param directory has the files {@code token} and {@code ca.crt}
     */
    public record ServiceAccount(String url, Path directory) implements Login {}

    /** @throws IllegalArgumentException for an invalid namespace */
    public KubernetesSettings {
        checkNamespace(namespace);
    }

    /** @throws IOException if the kubeconfig or the token cannot be read; the message is one line */
    public void checkLogin() throws IOException {
        new KubernetesApi(this).close();
    }

    /** @throws IllegalArgumentException unless this is a DNS label (RFC 1123) */
    public static void checkNamespace(String namespace) {
        if (!namespace.matches("[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?")) {
            throw new IllegalArgumentException(
                    "'" + namespace + "' should be up to 63 lower-case letters, digits and inner hyphens");
        }
    }
}
