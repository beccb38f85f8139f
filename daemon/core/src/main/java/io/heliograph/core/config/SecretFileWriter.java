package io.heliograph.core.config;

import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.EnumSet;
import java.util.Set;

/** Writes secret files atomically and without access for other users. */
public final class SecretFileWriter {

    private SecretFileWriter() {}

    /**
     * Creates or replaces a file that only its owner can read. An existing file keeps owner, group and the group's read
     * permission, if the process may set them, because the daemon can run as another user than this process.
     *
     * @throws IOException when writing failed; the old file is unchanged
     */
    public static void write(Path file, String text) throws IOException {
        write(file, text.getBytes(StandardCharsets.UTF_8));
    }

    /** Like {@link #write(Path, String)}, for binary content. */
    public static void write(Path file, byte[] content) throws IOException {
        boolean isThere = Files.exists(file);
        Path target = isThere ? file.toRealPath() : file;
        Path directory = target.toAbsolutePath().getParent();
        Path temporary = Files.createTempFile(
                directory,
                ".tokens-",
                ".new",
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        try {
            try (FileChannel channel =
                    FileChannel.open(temporary, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS)) {
                // a single write can be short on a full disk
                Channels.newOutputStream(channel).write(content);
                channel.force(true);
            }
            if (isThere) {
                keepAccess(target, temporary);
            }
            Files.move(temporary, target, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        } finally {
            Files.deleteIfExists(temporary);
        }
    }

    private static void keepAccess(Path old, Path fresh) throws IOException {
        PosixFileAttributes was = Files.readAttributes(old, PosixFileAttributes.class);
        PosixFileAttributeView view =
                Files.getFileAttributeView(fresh, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
        Set<PosixFilePermission> permissions =
                EnumSet.of(PosixFilePermission.OWNER_READ, PosixFilePermission.OWNER_WRITE);
        try {
            view.setGroup(was.group());
            if (was.permissions().contains(PosixFilePermission.GROUP_READ)) {
                permissions.add(PosixFilePermission.GROUP_READ);
            }
            view.setOwner(was.owner());
        } catch (FileSystemException e) {
            // only root can change the owner: the file keeps the user of this process
        }
        view.setPermissions(permissions);
    }
}
