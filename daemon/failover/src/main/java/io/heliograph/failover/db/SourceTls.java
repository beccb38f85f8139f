package io.heliograph.failover.db;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/**
 * The TLS options with which a replica connects to its source (MySQL manual, "CHANGE REPLICATION SOURCE TO Statement").
 * They are the operator's: a change of source leaves them alone, and a server that has no source copies those of a
 * replica.
 *
 * @param options the values by name, without the prefix of {@link Flavor#sourceOption}; empty if unknown
 */
public record SourceTls(Map<String, String> options) {

    /** Of a server without a source, or one that was not probed. */
    public static final SourceTls UNKNOWN = new SourceTls(Map.of());

    /** The option that turns TLS on. */
    public static final String ENABLED = "ssl";

    /** The option that makes the replica check the source's host name against its certificate. */
    public static final String VERIFY = "ssl_verify_server_cert";

    /** The key in {@link ServerStatus#settings} of a server that offers no TLS, and so refuses such replicas. */
    public static final String NOT_OFFERED = "lacks_tls";

    /** Of the keys in {@link ServerStatus#settings}. */
    private static final String PREFIX = "source_tls.";

    /** The columns of the replication status, by option. */
    private static final Map<String, String> COLUMNS = Map.of(
            ENABLED,
            "Source_SSL_Allowed",
            VERIFY,
            "Source_SSL_Verify_Server_Cert",
            "ssl_ca",
            "Source_SSL_CA_File",
            "ssl_capath",
            "Source_SSL_CA_Path",
            "ssl_cert",
            "Source_SSL_Cert",
            "ssl_key",
            "Source_SSL_Key",
            "ssl_cipher",
            "Source_SSL_Cipher",
            "ssl_crl",
            "Source_SSL_Crl",
            "ssl_crlpath",
            "Source_SSL_Crlpath",
            "tls_version",
            "Source_TLS_Version");

    public SourceTls {
        options = Collections.unmodifiableMap(new TreeMap<>(options));
    }

    /** The entries of {@link ServerStatus#settings} for a row of {@link Flavor#showReplicaStatus}. */
    public static Map<String, String> settings(Flavor flavor, Map<String, String> row) {
        Map<String, String> settings = new TreeMap<>();
        COLUMNS.forEach((option, column) -> {
            String value = row.getOrDefault(flavor.column(column), "");
            if (!value.isEmpty()) {
                settings.put(PREFIX + option, value);
            }
        });
        return settings;
    }

    /** The options of a replica that this node has probed. */
    public static SourceTls of(ServerStatus replica) {
        Map<String, String> options = new TreeMap<>();
        // The names become SQL on other servers, so they must not be the replica's choice.
        for (String option : COLUMNS.keySet()) {
            String value = replica.settings().get(PREFIX + option);
            if (value != null) {
                options.put(option, value);
            }
        }
        return new SourceTls(options);
    }

    /** Encrypts without verifying the source, or does not encrypt. */
    public static SourceTls unverified(boolean isEnabled) {
        return new SourceTls(Map.of(ENABLED, isEnabled ? "Yes" : "No", VERIFY, "No"));
    }

    public boolean isKnown() {
        return !options.isEmpty();
    }

    public boolean isEnabled() {
        return "Yes".equals(options.get(ENABLED));
    }
}
