package io.heliograph.it.servers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Database name and account that both database servers use in tests. */
final class Databases {
    static final String NAME = "heliograph";
    static final String USER = "heliograph";
    static final String PASSWORD = "only-for-tests";

    /** Data directories that no server has run in, by the name of the program. */
    private static final Map<String, Path> INSTALLED = new ConcurrentHashMap<>();

    private Databases() {}

    /**
     * Creates the data directory of a new server. An installation takes seconds, so each program has one, and its
     * servers get copies.
     *
     * @param installer command without the options for directories
     */
    static void install(String program, List<String> installer, Path data) {
        Path installed = INSTALLED.computeIfAbsent(program, name -> {
            Path directory = TestDirectory.create(name + "-installed").path();
            Path files = directory.resolve("data");
            List<String> command = new ArrayList<>(installer);
            command.addAll(List.of("--datadir=" + files, "--tmpdir=" + directory));
            Commands.run(command);
            // MySQL's server_uuid
            TestDirectory.delete(files.resolve("auto.cnf"));
            return files;
        });
        Commands.run(List.of("cp", "-R", "-p", installed.toString(), data.toString()));
    }

    /**
     * Writes a file for {@code --init-file} of MariaDB and MySQL, which creates database and account.
     *
     * @param first statement before the others, with its end of line; empty for none
     */
    static Path writeInitFile(Path directory, String first) {
        String sql = """
                create database if not exists %1$s;
                create user if not exists '%2$s'@'%%' identified by '%3$s';
                grant all on *.* to '%2$s'@'%%' with grant option;
                """.formatted(NAME, USER, PASSWORD);
        Path file = directory.resolve("init.sql");
        try {
            return Files.writeString(file, first + sql);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write " + file, e);
        }
    }

    /** Creates and drops a table, to check that the database accepts writes. */
    static boolean acceptsWrites(String url) throws SQLException {
        try (Connection connection = Jdbc.connect(url, USER, PASSWORD);
                Statement statement = connection.createStatement()) {
            statement.setQueryTimeout(5);
            statement.execute("create table if not exists heliograph_is_ready (id int)");
            statement.execute("drop table heliograph_is_ready");
            return true;
        }
    }
}
