package io.heliograph.daemon.cli;

import io.heliograph.daemon.cli.terminal.CliException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Objects;

/**
 * Keeps a command that runs as root out of the directories of other users. The service could not read the files that
 * root creates. Changing their owner afterwards is unsafe, because the directory's owner can replace a file with a
 * link.
 *
 * <p>The checks change nothing, and always pass for other users than root.
 */
final class RootGuard {

    /** The limit of Linux; see path_resolution(7). */
    private static final int MAX_LINKS = 40;

    private RootGuard() {}

    /**
     * Checks a file or directory, or its nearest existing parent if it is missing.
     *
     * @throws CliException if another user owns it, or owns a symbolic link that leads to it
     */
    static void checkOwner(Path path) {
        check(path, false);
    }

    /** As {@link #checkOwner}, for the directory that contains a file, or the target if the file is a link. */
    static void checkDirectoryOf(Path file) {
        check(parent(file.toAbsolutePath()), false);
        check(file, true);
    }

    private static void check(Path path, boolean checksParent) {
        if (!"root".equals(System.getProperty("user.name"))) {
            return;
        }
        try {
            Path real = resolve(path.toAbsolutePath(), 0);
            Path existing = checksParent ? parent(real) : real;
            while (!Files.exists(existing, LinkOption.NOFOLLOW_LINKS)) {
                existing = parent(existing);
            }
            requireOwnedByRoot(existing);
        } catch (IOException e) {
            throw CliException.refused("cannot check the owner of " + path + ": " + e.getMessage());
        }
    }

    /** Unlike {@link Path#toRealPath}, checks each link, and accepts missing files. */
    private static Path resolve(Path absolute, int links) throws IOException {
        if (links > MAX_LINKS) {
            throw new IOException("too many levels of symbolic links");
        }
        Path current = Path.of("/");
        for (Path name : absolute) {
            current = current.resolve(name).normalize();
            if (Files.isSymbolicLink(current)) {
                requireOwnedByRoot(current);
                current = resolve(current.resolveSibling(Files.readSymbolicLink(current)), links + 1);
            }
        }
        return current;
    }

    private static void requireOwnedByRoot(Path path) throws IOException {
        if (!Files.getAttribute(path, "unix:uid", LinkOption.NOFOLLOW_LINKS).equals(0)) {
            String owner = Files.getOwner(path, LinkOption.NOFOLLOW_LINKS).getName();
            throw CliException.refused(path + " belongs to user " + owner
                    + ", who could not read the files that root creates; nothing was changed. Run the command with sudo -u "
                    + owner);
        }
    }

    private static Path parent(Path absolute) {
        return Objects.requireNonNullElse(absolute.getParent(), absolute);
    }
}
