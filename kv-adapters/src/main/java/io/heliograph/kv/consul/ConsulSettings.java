package io.heliograph.kv.consul;

import io.heliograph.kv.Owner;
import io.heliograph.kv.StoreTls;
import java.time.Duration;
import okhttp3.HttpUrl;
import org.jspecify.annotations.Nullable;

/**
 * Address of a Consul agent and how to connect to it.
 *
 * @param name name of the store, for messages
 * @param owner the group that writes
 * @param url {@code http} or {@code https} URL of the agent, without user and password
 * @param datacenter the datacenter to read and write through this agent; null for the agent's own
 * @param token the ACL token; null for none
 * @param basicAuth {@code user:password} for a proxy in front of the agent; null for none
 * @param tls for {@code https}; null for the default CA certificates of the JVM
 * @param timeout limit for one HTTP call, from connecting to the last byte of the response
 */
public record ConsulSettings(
        String name,
        Owner owner,
        String url,
        @Nullable String datacenter,
        @Nullable String token,
        @Nullable String basicAuth,
        @Nullable StoreTls tls,
        Duration timeout) {

    /** The agent's own datacenter, without TLS settings. */
    public ConsulSettings(String name, Owner owner, String url, @Nullable String token, Duration timeout) {
        this(name, owner, url, null, token, null, null, timeout);
    }

    public ConsulSettings {
        HttpUrl parsed = HttpUrl.parse(url);
        if (parsed == null || !parsed.username().isEmpty() || !parsed.password().isEmpty()) {
            throw new IllegalArgumentException(
                    "store '" + name + "': the url must be http://host:port or https://host:port, without a password");
        }
        if (parsed.query() != null || parsed.fragment() != null) {
            throw new IllegalArgumentException(
                    "store '" + name + "': the url must be http://host:port or https://host:port, without ? and #");
        }
        if (timeout.toMillis() <= 0) {
            throw new IllegalArgumentException("store '" + name + "': the timeout must be at least 1 ms");
        }
    }

    /** The same agent, for another datacenter and under another store name. */
    public ConsulSettings in(String storeName, String other) {
        return new ConsulSettings(storeName, owner, url, other, token, basicAuth, tls, timeout);
    }

    /** Leaves out the secrets. */
    @Override
    public String toString() {
        return "ConsulSettings[name=" + name + ", url=" + url + ", datacenter=" + datacenter + ", timeout=" + timeout
                + "]";
    }
}
