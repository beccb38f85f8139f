package io.heliograph.daemon.http.server;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.zip.GZIPOutputStream;

/**
 * Compresses the parts of a long JSON response. A list shrinks to a few percent, and encrypting it would take longer
 * than compressing it does. No such list has a secret that its compressed size could reveal.
 *
 * <p>Threads: any.
 */
final class GzipEncoder {

    /** What zlib allocates for one stream. */
    static final int HELD_BYTES = 256 << 10;

    private final ByteArrayOutputStream compressed = new ByteArrayOutputStream();
    private final GZIPOutputStream gzip;

    GzipEncoder() {
        try {
            gzip = new GZIPOutputStream(compressed);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the bytes to send next, which may be none before the last part. */
    synchronized byte[] encode(byte[] part, boolean isLast) throws IOException {
        gzip.write(part);
        if (isLast) {
            gzip.finish();
        }
        byte[] next = compressed.toByteArray();
        compressed.reset();
        return next;
    }

    /** Frees the memory of zlib, also if the response is incomplete. */
    synchronized void close() {
        try {
            gzip.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
