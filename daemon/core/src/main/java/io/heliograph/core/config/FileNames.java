package io.heliograph.core.config;

import java.nio.file.Files;
import java.nio.file.Path;

/** File names as users type them, in settings and in options. */
public final class FileNames {

    private FileNames() {}

    /**
     * Resolves a name against a directory. A leading {@code ~} is not expanded, because the service and the operator
     * who checks its files have different home directories. If a file has that literal name, it stays in use.
     *
     * @throws IllegalArgumentException with one line if the name is no valid path, or is new and begins with {@code ~}
     */
    public static Path resolve(Path directory, String name) {
        Path path = directory.resolve(name);
        if (name.startsWith("~") && Files.notExists(path)) {
            throw new IllegalArgumentException(
                    "'" + name + "' begins with ~, which only a shell expands; write the full path");
        }
        return path;
    }
}
