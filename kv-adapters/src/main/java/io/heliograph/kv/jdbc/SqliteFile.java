package io.heliograph.kv.jdbc;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;

/** An SQLite database that may be damaged. Threads: any. */
public record SqliteFile(Path path) {

    /** The database is last: SQLite would apply a journal that is left over to a new file. */
    private static final List<String> SUFFIXES = List.of("-wal", "-shm", "-journal", "");

    /** The names of its tables, as far as the schema can be read. */
    public List<String> tables() {
        List<String> tables = new ArrayList<>();
        try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + path);
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(
                        "select name from sqlite_master where type = 'table' and name not like 'sqlite!_%' escape '!'")) {
            while (rows.next()) {
                tables.add(rows.getString(1));
            }
        } catch (SQLException e) {
            // the damage is in the header or the schema
        }
        return tables;
    }

    /**
     * Renames the file and its journals. The first damaged file is never overwritten, because it may have the
     * operator's tables. Close all connections first.
     *
     * @return the new name of the database, which ends with {@code .damaged} or {@code .damaged-again}
     */
    public Path moveAside() throws IOException {
        String kept = path + (Files.exists(Path.of(path + ".damaged")) ? ".damaged-again" : ".damaged");
        for (String suffix : SUFFIXES) {
            Path source = Path.of(path + suffix);
            Path target = Path.of(kept + suffix);
            if (Files.exists(source)) {
                Files.move(source, target, StandardCopyOption.REPLACE_EXISTING);
            } else {
                Files.deleteIfExists(target);
            }
        }
        return Path.of(kept);
    }

    @Override
    public String toString() {
        return path.toString();
    }
}
