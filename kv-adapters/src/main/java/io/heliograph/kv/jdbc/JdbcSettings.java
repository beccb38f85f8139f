package io.heliograph.kv.jdbc;

import io.heliograph.kv.Owner;
import io.heliograph.net.HostLocal;
import io.heliograph.net.UrlHosts;
import java.io.File;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Address of a table and how to connect to its database.
 *
 * @param name name of the store, for messages
 * @param owner the group that writes
 * @param url starts with {@code jdbc:sqlite:}, {@code jdbc:mariadb:}, {@code jdbc:mysql:} or {@code jdbc:postgresql:}
 * @param user null if the database needs none
 * @param password null if the database needs none
 * @param timeout limit for connecting, for each response of the server, and for waiting for a lock; rounded up to
 *     seconds for drivers that need that
 * @param table name of the table, optionally prefixed with a schema
 */
public record JdbcSettings(
        String name,
        Owner owner,
        String url,
        @Nullable String user,
        @Nullable String password,
        Duration timeout,
        String table) {

    /** Default name of the table, the same as in orchestrator. */
    public static final String DEFAULT_TABLE = "kv_store";

    private static final int FULL_DISK_BYTES = 64 << 10;

    private static final Pattern PASSWORD_IN_URL = Pattern.compile("(?i)(password|pwd)=[^&;\\s]*");

    private static final Pattern FILE_OPTION = Pattern.compile(
            "(?i)[?&](?:serverSslCert|keyStore|trustStore|sslrootcert|sslcert|sslkey)=(?:file:)?([^&\\x00]+)");

    /** Sources: "Using TLS/SSL with MariaDB Connector/J", and "Using SSL" of pgJDBC. */
    private static final Pattern UNVERIFIED_TLS =
            Pattern.compile("(?i)(?<=[?&])(sslMode=(trust|allow|prefer|required?|verify[-_]ca)"
                    + "|(trustServerCertificate|disableSslHostnameVerification)(=(true|1)?)?"
                    + "|sslfactory=[\\w.]*NonValidatingFactory)(?=&|$)");

    private static final Pattern TLS_MODE = Pattern.compile("(?i)[?&(](sslMode|useSsl|ssl)(=|&|$)");

    private static final Pattern IN_MEMORY =
            Pattern.compile("jdbc:sqlite:((file:)?(:memory:)?(\\?.*)?|.*[?&]mode=memory.*)");

    private static final Pattern TABLE =
            Pattern.compile("([A-Za-z_][A-Za-z0-9_]{0,62}\\.)?[A-Za-z_][A-Za-z0-9_]{0,62}");

    public JdbcSettings {
        if (!TABLE.matcher(table).matches()) {
            throw new IllegalArgumentException("store '" + name + "': not a table name: '" + table
                    + "'; use letters, digits and _, optionally prefixed with a schema and a dot");
        }
        if (timeout.toMillis() <= 0) {
            throw new IllegalArgumentException("store '" + name + "': the timeout must be at least 1 ms");
        }
        if (Dialect.of(url).isEmpty()) {
            throw new IllegalArgumentException("store '" + name
                    + "': the url must begin with jdbc:sqlite:, jdbc:mariadb:, jdbc:mysql: or jdbc:postgresql:");
        }
        if (url.matches(".*[?&]currentSchema=[^&]*%(?!\\p{XDigit}{2}).*")) {
            throw new IllegalArgumentException(
                    "store '" + name + "': currentSchema in the url has a bare %; write it as %25");
        }
        if (IN_MEMORY.matcher(url).matches()) {
            throw new IllegalArgumentException("store '" + name
                    + "': the url names an SQLite database in memory, which no application can read; name a file");
        }
        if (url.matches("(?i).*[?&]requireSSL=true.*") && !url.matches("(?i).*[?&](sslMode=|useSSL=true).*")) {
            throw new IllegalArgumentException(
                    "store '" + name
                            + "': MariaDB's driver ignores requireSSL in the url, and would connect without TLS; use sslMode=verify-full");
        }
    }

    /** The certificates, keys and key stores that a JDBC URL names. They need not exist. */
    public static List<Path> filesOf(String url) {
        return FILE_OPTION
                .matcher(url)
                .results()
                .map(option -> Path.of(option.group(1)))
                .toList();
    }

    /**
     * The option, such as {@code sslMode=trust}, with which a JDBC URL skips the check of the server's certificate or
     * name.
     */
    public static Optional<String> unverifiedTlsOf(String url) {
        return UNVERIFIED_TLS.matcher(url).results().map(MatchResult::group).findFirst();
    }

    /** The hosts that a JDBC URL names; none for SQLite. */
    public static List<String> hostsOf(String url) {
        return url.startsWith("jdbc:sqlite:") ? List.of() : UrlHosts.of(url);
    }

    /** Whether a password goes to another machine, and the URL does not say whether to use TLS. */
    boolean prefersTls() {
        return (password != null || PASSWORD_IN_URL.matcher(url).find())
                && !hostsOf(url).stream().allMatch(HostLocal::isLoopback)
                && !TLS_MODE.matcher(url).find();
    }

    /** The decoded value of an option in the URL. */
    Optional<String> option(String key) {
        Matcher option = Pattern.compile("[?&]" + key + "=([^&]+)").matcher(url);
        return option.find()
                ? Optional.of(URLDecoder.decode(option.group(1), StandardCharsets.UTF_8))
                : Optional.empty();
    }

    /** Whether the disk of an SQLite file has no space left. */
    boolean isDiskFull() {
        if (dialect() != Dialect.SQLITE) {
            return false;
        }
        File directory = sqliteFile().getParentFile();
        return directory.isDirectory() && directory.getUsableSpace() < FULL_DISK_BYTES;
    }

    /** Absolute; only for SQLite. */
    File sqliteFile() {
        return new File(url.replaceFirst("^jdbc:sqlite:(file:)?", "").replaceFirst("\\?.*", "")).getAbsoluteFile();
    }

    Dialect dialect() {
        return Dialect.of(url).orElseThrow();
    }

    /** Removes URL and password from a message of a driver or pool, which often quote them. */
    String redact(String message) {
        String line = message.replace(dialect().driverUrl(url), "(url)").replace(url, "(url)");
        line = PASSWORD_IN_URL.matcher(line).replaceAll("$1=***");
        return password == null || password.isEmpty() ? line : line.replace(password, "***");
    }

    /** Leaves out URL and password, which can contain secrets. */
    @Override
    public String toString() {
        return "JdbcSettings[name=" + name + ", user=" + user + ", timeout=" + timeout + ", table=" + table + "]";
    }
}
