package io.heliograph.kv.jdbc;

import com.google.common.base.Throwables;
import com.zaxxer.hikari.util.DriverDataSource;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.function.Consumer;
import javax.net.ssl.SSLException;
import javax.sql.DataSource;

/**
 * Connects with TLS if the server offers it, and otherwise as the URL says. MariaDB's driver has no such mode for a
 * certificate that it cannot verify, and PostgreSQL's does not tell which way it took.
 *
 * <p>Threads: any.
 */
final class PreferredTls {

    /** With these methods, a server that is not verified cannot obtain the password. */
    private static final String SAFE_METHODS = "mysql_native_password,client_ed25519,parsec,auth_gssapi_client";

    private final boolean isPostgres;
    private final DataSource encrypted;
    private final DataSource plain;
    private final Consumer<Boolean> onLogin;

    /** A server counts abandoned handshakes towards {@code max_connect_errors}, until a login succeeds. */
    private volatile boolean isLoginRefused;

    /**
     * @param plain connects with {@code properties}
     * @param onLogin is told whether each new connection is encrypted
     */
    PreferredTls(JdbcSettings settings, Properties properties, DataSource plain, Consumer<Boolean> onLogin) {
        this.isPostgres = settings.dialect() == Dialect.POSTGRESQL;
        this.plain = plain;
        this.onLogin = onLogin;
        Properties withTls = new Properties();
        withTls.putAll(properties);
        if (isPostgres) {
            withTls.put("sslmode", "require");
        } else {
            boolean trustsAnyKey = settings.option("allowPublicKeyRetrieval").equals(Optional.of("true"));
            withTls.put("sslMode", "trust");
            withTls.put("restrictedAuth", SAFE_METHODS + (trustsAnyKey ? ",caching_sha2_password" : ""));
        }
        String url = settings.dialect().driverUrl(settings.url());
        this.encrypted = new DriverDataSource(url, null, withTls, settings.user(), settings.password());
    }

    Connection connect() throws SQLException {
        if (!isLoginRefused) {
            try {
                Connection connection = encrypted.getConnection();
                onLogin.accept(true);
                return connection;
            } catch (SQLException e) {
                if (!mayWorkWithoutTls(e)) {
                    throw e;
                }
            }
        }
        try {
            Connection connection = plain.getConnection();
            isLoginRefused = false;
            onLogin.accept(false);
            return connection;
        } catch (SQLException e) {
            isLoginRefused = e.getErrorCode() > 0 && !isConnectionError(e);
            throw e;
        }
    }

    /** False for a wrong password, and for a server that is down. */
    private boolean mayWorkWithoutTls(SQLException failure) {
        if (isPostgres) {
            // the server has no TLS, or pg_hba.conf has only hostnossl
            return "08004".equals(failure.getSQLState()) || "28000".equals(failure.getSQLState());
        }
        return isConnectionError(failure)
                && Throwables.getCausalChain(failure).stream()
                        .filter(IOException.class::isInstance)
                        .allMatch(SSLException.class::isInstance);
    }

    private static boolean isConnectionError(SQLException failure) {
        return Objects.requireNonNullElse(failure.getSQLState(), "").startsWith("08");
    }
}
