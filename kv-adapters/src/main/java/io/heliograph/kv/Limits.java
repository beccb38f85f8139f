package io.heliograph.kv;

import java.nio.charset.StandardCharsets;
import java.util.Locale;

/**
 * Limits for keys and values that every supported store can hold. They are checked before an entry is appended to the
 * Raft log, so that no store rejects an entry that another one accepted.
 */
public final class Limits {

    /** Longest key, in bytes of UTF-8. The smallest limit is MariaDB's primary key: 3,072 bytes, 4 per character. */
    public static final int MAX_KEY_BYTES = 512;

    /** Longest value, in bytes of UTF-8: Consul rejects values of more than 512 KiB. */
    public static final int MAX_VALUE_BYTES = 512 * 1024;

    /** First segment of the keys that Heliograph uses for its own data: owner, fences, tombstones. */
    public static final String RESERVED = "heliograph";

    /**
     * The only reserved key that a write set may have. A node that is the standby writer of a store keeps changing its
     * value.
     */
    public static final String HEARTBEAT = RESERVED + "/standby-heartbeat";

    private Limits() {}

    /**
     * Checks that every store can hold {@code key}.
     *
     * @throws IllegalArgumentException naming the problem and, if there is one, the invalid character
     */
    public static void checkKey(String key) {
        if (key.isEmpty()) {
            throw new IllegalArgumentException("the key is empty");
        }
        int bytes = key.getBytes(StandardCharsets.UTF_8).length;
        if (bytes > MAX_KEY_BYTES) {
            throw new IllegalArgumentException(
                    "key of " + bytes + " bytes is too long: the limit is " + MAX_KEY_BYTES + " bytes");
        }
        for (int from = 0; from <= key.length(); ) {
            int slash = key.indexOf('/', from);
            int to = slash < 0 ? key.length() : slash;
            checkSegment("key", key, from, to);
            from = to + 1;
        }
        if (key.equals("zookeeper") || key.startsWith("zookeeper/")) {
            throw new IllegalArgumentException("key '" + key + "': ZooKeeper reserves the path /zookeeper");
        }
        if (isReserved(key)) {
            throw new IllegalArgumentException(
                    "key '" + key + "': '" + RESERVED + "/' is reserved for owner, fences and tombstones");
        }
    }

    /** Whether a key belongs to Heliograph's own data, which {@link StoreAdapter#read} leaves out. */
    public static boolean isReserved(String key) {
        return key.equals(RESERVED) || key.startsWith(RESERVED + "/");
    }

    /**
     * Checks that every store can hold {@code name} as one segment of a key.
     *
     * @param what kind of name, for the message ("alias")
     * @throws IllegalArgumentException naming the invalid character
     */
    public static void checkName(String what, String name) {
        checkSegment(what, name, 0, name.length());
    }

    /**
     * Checks that every store can hold a value.
     *
     * @throws IllegalArgumentException when it is longer than {@link #MAX_VALUE_BYTES}, or not valid Unicode text
     */
    public static void checkValue(String key, String value) {
        byte[] encoded = value.getBytes(StandardCharsets.UTF_8);
        // an unpaired surrogate is encoded as a question mark
        if (value.indexOf(0) >= 0 || !new String(encoded, StandardCharsets.UTF_8).equals(value)) {
            throw new IllegalArgumentException("value of key '" + key
                    + "' contains a character that some stores reject: U+0000 or an unpaired surrogate");
        }
        if (encoded.length > MAX_VALUE_BYTES) {
            throw new IllegalArgumentException("value of key '" + key + "' has " + encoded.length
                    + " bytes and is too large: the limit is " + MAX_VALUE_BYTES + " bytes");
        }
    }

    private static void checkSegment(String what, String whole, int from, int to) {
        if (to - from <= 2 && whole.regionMatches(from, "..", 0, to - from)) {
            throw new IllegalArgumentException(what + " '" + whole + "': ZooKeeper does not allow the path segment '"
                    + whole.substring(from, to) + "'");
        }
        for (int i = from; i < to; i++) {
            if (!isAllowed(whole.charAt(i))) {
                throw new IllegalArgumentException(what + " '" + printable(whole)
                        + "' contains a character that some stores reject: " + describe(whole.codePointAt(i))
                        + " at position " + (i + 1)
                        + "; use letters, digits and . _ - : @ + = ~ ,");
            }
        }
    }

    /** Letters and digits up to U+FFFF, and punctuation that is safe in a URL, a znode name and an SQL key. */
    private static boolean isAllowed(char c) {
        return LettersAndDigits.contains(c) || "._-:@+=~,".indexOf(c) >= 0;
    }

    private static String describe(int c) {
        String hex = String.format(Locale.ROOT, "U+%04X", c);
        return Character.isISOControl(c) || Character.isWhitespace(c) || !Character.isDefined(c)
                ? hex
                : "'" + Character.toString(c) + "' (" + hex + ")";
    }

    private static String printable(String text) {
        StringBuilder out = new StringBuilder();
        text.codePoints().forEach(c -> out.appendCodePoint(Character.isISOControl(c) ? '?' : c));
        return out.toString();
    }
}
