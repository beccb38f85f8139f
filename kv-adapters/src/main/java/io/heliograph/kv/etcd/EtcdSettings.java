package io.heliograph.kv.etcd;

import io.heliograph.kv.Owner;
import io.heliograph.kv.StoreTls;
import java.net.URI;
import java.net.URISyntaxException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Settings of an etcd store.
 *
 * @param name name of the store, for messages
 * @param endpoints client URLs of one etcd cluster, such as {@code https://etcd1:2379}; all with the same scheme
 * @param prefix precedes every key; empty, or ends with a slash
 * @param user null without authentication
 * @param tls for {@code https}; null for Java's default truststore
 * @param timeout of one request
 */
public record EtcdSettings(
        String name,
        Owner owner,
        List<String> endpoints,
        String prefix,
        @Nullable String user,
        @Nullable String password,
        @Nullable StoreTls tls,
        Duration timeout) {

    /** @throws IllegalArgumentException for invalid endpoints, or an invalid prefix */
    public EtcdSettings {
        endpoints = List.copyOf(endpoints);
        checkEndpoints(endpoints);
        checkPrefix(prefix);
    }

    /** @throws IllegalArgumentException unless these are one or more URLs with a host, a port and the same scheme */
    public static void checkEndpoints(List<String> endpoints) {
        if (endpoints.isEmpty()) {
            throw new IllegalArgumentException("needs a URL, such as https://etcd1:2379");
        } else if (endpoints.stream()
                        .map(each -> parse(each).getScheme())
                        .distinct()
                        .count()
                > 1) {
            throw new IllegalArgumentException("mixes http and https; use one scheme for all members");
        }
    }

    /** @throws IllegalArgumentException unless the prefix is empty, or ends with a slash */
    public static void checkPrefix(String prefix) {
        if (!prefix.matches("(\\p{Graph}{0,200}/)?")) {
            throw new IllegalArgumentException(
                    "'" + prefix + "' should end with a slash and have no spaces, such as /heliograph/");
        }
    }

    /** Whether the endpoints use TLS. */
    public boolean isTls() {
        return parse(endpoints.get(0)).getScheme().equals("https");
    }

    static URI parse(String endpoint) {
        if (endpoint.contains("@")) {
            throw new IllegalArgumentException("must not contain a login; set user and password-file");
        }
        try {
            URI url = new URI(endpoint);
            if (endpoint.matches("https?://[^/?#]+/?")
                    && url.getHost() != null
                    && url.getPort() > 0
                    && url.getPort() <= 65_535) {
                return url;
            }
        } catch (URISyntaxException e) {
            // the same message as for any other mistake
        }
        throw new IllegalArgumentException(
                "'" + endpoint + "' should be a URL with a port, such as https://etcd1:2379");
    }

    /** Leaves out the password. */
    @Override
    public String toString() {
        return "EtcdSettings[name=" + name + ", endpoints=" + endpoints + "]";
    }
}
