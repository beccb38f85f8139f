package io.heliograph.it.stores;

import io.heliograph.it.servers.Jdbc;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Map;

/** An SQL store with the table and the user on its page. It has no watch, so it is checked every second. */
abstract class DocumentedSqlContract extends DocumentedStoreContract {

    abstract SqlTable admin();

    /** Name of this database's code block in the documentation. */
    abstract String script();

    @Override
    Map<String, Object> prepare(Path secretFile) throws Exception {
        for (String statement : DocumentedSql.statements(script())) {
            admin().run(statement);
        }
        Files.writeString(secretFile, DocumentedSql.PASSWORD);
        return Map.of(
                "type",
                "jdbc",
                "url",
                admin().url(),
                "user",
                DocumentedSql.USER,
                "password-file",
                secretFile.toString(),
                "verify-interval",
                "1s",
                "timeout",
                "5s");
    }

    @Override
    void put(String key, String value) throws SQLException {
        admin().put("kv_store", key, value);
    }

    @Override
    String get(String key) throws SQLException {
        try (Connection connection = Jdbc.connect(admin().url(), admin().user(), admin().password());
                PreparedStatement query =
                        connection.prepareStatement("select store_value from kv_store where store_key = ?")) {
            query.setString(1, key);
            try (ResultSet row = query.executeQuery()) {
                return row.next() ? row.getString(1) : "";
            }
        }
    }
}
