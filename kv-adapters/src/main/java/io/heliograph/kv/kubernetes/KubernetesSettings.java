package io.heliograph.kv.kubernetes;

import io.heliograph.kv.Owner;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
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
    public sealed interface Login {}

    /** @param context null for the file's current context */
    public record Kubeconfig(Path file, @Nullable String context) implements Login {}

    /**
     * @param url of the API server, such as {@code https://10.96.0.1:443}
     * @param directory has the files {@code token} and {@code ca.crt}. A rotated token is used within a second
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
