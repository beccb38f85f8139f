package io.heliograph.it.servers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** Files of the project, for tests that run what they tell operators to copy. */
public final class Documentation {

    private Documentation() {}

    /**
     * @param path relative to the project's directory, which is the working directory or above it
     */
    public static Path file(String path) {
        for (Path at = Path.of("").toAbsolutePath(); at != null; at = at.getParent()) {
            if (Files.isReadable(at.resolve(path))) {
                return at.resolve(path);
            }
        }
        throw new IllegalStateException(path + " is neither in the working directory nor above it");
    }

    public static String read(String path) {
        try {
            return Files.readString(file(path));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * The code block of a page whose opening fence has {@code title="NAME"}.
     *
     * @throws IllegalArgumentException unless the page has exactly one such block
     */
    public static String block(String path, String name) {
        List<String> found = Pattern.compile(
                        "^```\\w+ title=\"" + Pattern.quote(name) + "\"\\n(.*?)^```$",
                        Pattern.MULTILINE | Pattern.DOTALL)
                .matcher(read(path))
                .results()
                .map(block -> block.group(1))
                .toList();
        if (found.size() != 1) {
            throw new IllegalArgumentException(path + " has " + found.size() + " code blocks named " + name);
        }
        return found.get(0);
    }
}
