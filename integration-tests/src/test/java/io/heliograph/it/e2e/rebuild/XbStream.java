package io.heliograph.it.e2e.rebuild;

import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32;

/** Forges chunks of mariadb-backup's stream format. Each character of a string stands for one byte. */
final class XbStream {
    private XbStream() {}

    static String file(String path, String content) {
        CRC32 checksum = new CRC32();
        checksum.update(content.getBytes(StandardCharsets.ISO_8859_1));
        return header('P', path)
                + littleEndian(content.length(), 8)
                + littleEndian(0, 8)
                + littleEndian(checksum.getValue(), 4)
                + content
                + header('E', path);
    }

    static String rename(String from, String to) {
        return header('R', from) + littleEndian(to.length(), 4) + to;
    }

    private static String header(char type, String path) {
        return "XBSTCK01\0" + type + littleEndian(path.length(), 4) + path;
    }

    private static String littleEndian(long value, int length) {
        StringBuilder bytes = new StringBuilder();
        for (int i = 0; i < length; i++) {
            bytes.append((char) ((value >>> (8 * i)) & 0xff));
        }
        return bytes.toString();
    }
}
