package io.heliograph.it.servers;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Optional;
import java.util.Properties;
import org.jspecify.annotations.Nullable;

/** Connects as a test client. MariaDB's driver uses no TLS unless the URL asks for it. */
public final class Jdbc {

    private Jdbc() {}

    public static Connection connect(String url, @Nullable String user, @Nullable String password) throws SQLException {
        Properties login = new Properties();
        Optional.ofNullable(user).ifPresent(name -> login.put("user", name));
        Optional.ofNullable(password).ifPresent(text -> login.put("password", text));
        return connect(url, login);
    }

    public static Connection connect(String url, Properties given) throws SQLException {
        Properties all = new Properties();
        if (url.startsWith("jdbc:mariadb:")) {
            all.put("sslMode", "disable");
            all.put("permitNoResults", "true");
        }
        all.putAll(given);
        return DriverManager.getConnection(url, all);
    }

    public static Connection connect(String url) throws SQLException {
        return connect(url, new Properties());
    }
}
