package io.heliograph.kv.zookeeper;

import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.AppConfigurationEntry.LoginModuleControlFlag;
import javax.security.auth.login.Configuration;
import org.apache.zookeeper.client.ZKClientConfig;
import org.apache.zookeeper.server.auth.DigestLoginModule;
import org.jspecify.annotations.Nullable;

/**
 * The SASL logins of the stores. ZooKeeper's client takes them only from the JVM's JAAS configuration, so this class
 * replaces that at its first use, with a section for each store. Sections from
 * {@code -Djava.security.auth.login.config} stay available.
 */
final class SaslLogins extends Configuration {

    private static final Map<String, AppConfigurationEntry> SECTIONS = new ConcurrentHashMap<>();

    static {
        setConfiguration(new SaslLogins());
    }

    private final Configuration others = getConfiguration();

    private SaslLogins() {}

    /**
     * Makes a client log in with DIGEST-MD5, until {@link #remove}.
     *
     * @param login {@code user:password}
     */
    static void add(ZKClientConfig client, String login) {
        String[] parts = login.split(":", 2);
        String section = "heliograph-" + UUID.randomUUID();
        SECTIONS.put(
                section,
                new AppConfigurationEntry(
                        DigestLoginModule.class.getName(),
                        LoginModuleControlFlag.REQUIRED,
                        Map.of("username", parts[0], "password", parts[1])));
        client.setProperty(ZKClientConfig.ENABLE_CLIENT_SASL_KEY, "true");
        client.setProperty(ZKClientConfig.LOGIN_CONTEXT_NAME_KEY, section);
        // only Kerberos needs the reverse lookup
        client.setProperty(ZKClientConfig.ZK_SASL_CLIENT_CANONICALIZE_HOSTNAME, "false");
        // FIPS mode, the client's default, forbids DIGEST-MD5
        client.setProperty("zookeeper.fips-mode", "false");
        // without FIPS mode, TLS would also accept the name from reverse DNS
        client.setProperty("zookeeper.ssl.allowReverseDnsLookup", "false");
    }

    static void remove(ZKClientConfig client) {
        SECTIONS.remove(client.getProperty(ZKClientConfig.LOGIN_CONTEXT_NAME_KEY));
    }

    @Override
    public AppConfigurationEntry @Nullable [] getAppConfigurationEntry(String section) {
        AppConfigurationEntry own = SECTIONS.get(section);
        return own == null ? others.getAppConfigurationEntry(section) : new AppConfigurationEntry[] {own};
    }
}
