package io.heliograph.kv;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The reader of all secret files. An instance is a secret in a file, reloaded when the file changes. {@link #get}
 * checks the file's modification time at most once a second. While the file is missing, unreadable or empty, the last
 * secret stays valid.
 *
 * <p>Threads: any.
 */
public final class SecretFile implements Supplier<String> {

    private static final long CHECK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final int MAX_BYTES = 64 * 1024;

    private final Path file;
    private String secret;
    private FileTime modified;
    private long checkedAt = System.nanoTime();

    private SecretFile(Path file, String secret, FileTime modified) {
        this.file = file;
        this.secret = secret;
        this.modified = modified;
    }

    /**
     * Reads the file for the first time.
     *
     * @throws IOException as {@link #read}, and when the secret is empty or has characters that an HTTP header cannot
     *     hold
     */
    public static SecretFile open(Path file) throws IOException {
        // before the content, so that a change in between is noticed
        FileTime modified = Files.exists(file) ? Files.getLastModifiedTime(file) : FileTime.fromMillis(0);
        String secret = read(file);
        check(file, secret);
        return new SecretFile(file, secret, modified);
    }

    /**
     * Returns the secret in a regular file: its UTF-8 text without a byte order mark and surrounding white space. It
     * can be empty.
     *
     * @throws IOException with one line that names the file and the cause, and never quotes the content
     */
    public static String read(Path file) throws IOException {
        if (Files.exists(file) && !Files.isRegularFile(file)) {
            // reading a pipe may block, and cannot be repeated
            throw new IOException("cannot read " + file + ": not a regular file");
        }
        return readOnce(file);
    }

    /** As {@link #read}, for a command, whose user can also name a pipe. */
    public static String readOnce(Path file) throws IOException {
        byte[] bytes;
        try (InputStream in = Files.newInputStream(file)) {
            bytes = in.readNBytes(MAX_BYTES + 1);
        } catch (NoSuchFileException e) {
            throw new IOException("there is no file " + file, e);
        } catch (IOException e) {
            String reason = e instanceof AccessDeniedException ? "permission denied" : e.getMessage();
            throw new IOException("cannot read " + file + ": " + reason, e);
        }
        if (bytes.length > MAX_BYTES) {
            throw new IOException(file + " is too large for a secret");
        }
        String text = new String(bytes, StandardCharsets.UTF_8);
        // U+FFFD stands for invalid bytes; UTF-16 without a byte order mark has NULs instead
        if (text.contains("\uFFFD") || text.contains("\0")) {
            throw new IOException("cannot read " + file + ": it is not UTF-8 text");
        }
        return text.replaceFirst("^\uFEFF", "").strip();
    }

    /** Checks the secret here because the HTTP client would quote an invalid header value in its exception. */
    private static void check(Path file, String secret) throws IOException {
        if (secret.isEmpty()) {
            throw new IOException(file + " is empty");
        }
        if (!secret.chars().allMatch(c -> c > ' ' && c < 0x7f)) {
            throw new IOException(file + " must contain one word of printable ASCII characters");
        }
    }

    @Override
    public synchronized String get() {
        long now = System.nanoTime();
        if (now - checkedAt >= CHECK_INTERVAL_NANOS) {
            checkedAt = now;
            reloadIfModified();
        }
        return secret;
    }

    private void reloadIfModified() {
        try {
            FileTime time = Files.getLastModifiedTime(file);
            if (!time.equals(modified)) {
                SecretFile next = open(file);
                secret = next.secret;
                modified = next.modified;
            }
        } catch (IOException e) {
            // the file is probably being replaced: keep the last secret
        }
    }

    /** Leaves out the secret. */
    @Override
    public String toString() {
        return "SecretFile[" + file + "]";
    }
}
