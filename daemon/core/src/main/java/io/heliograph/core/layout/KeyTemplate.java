package io.heliograph.core.layout;

import io.heliograph.kv.Limits;
import java.util.Arrays;
import java.util.List;

/**
 * Key with placeholders: {@code {prefix}}, only at the beginning, and {@code {alias}}, which must be a segment of its
 * own, so that two clusters never get the same key.
 */
record KeyTemplate(String text) {

    static final String PREFIX = "{prefix}";
    static final String ALIAS = "{alias}";

    /**
     * Maximum length in characters. It leaves room for the longest prefix and an alias of 312 bytes. Stores reject keys
     * of clusters with longer aliases.
     */
    static final int MAX_LENGTH = 100;

    KeyTemplate {
        if (text.length() > MAX_LENGTH) {
            throw new IllegalArgumentException("a key has at most " + MAX_LENGTH + " characters, not " + text.length());
        }
        if (text.lastIndexOf(PREFIX) > 0) {
            throw new IllegalArgumentException("key '" + text + "': {prefix} can only be at its beginning");
        }
        long aliases = segments(text).stream().filter(ALIAS::equals).count();
        if (aliases != 1) {
            throw new IllegalArgumentException(
                    "key '" + text + "' needs {alias} as a segment of its own, once: without it"
                            + " two clusters would have the same key");
        }
        String example = text.replace(PREFIX, "p").replace("/" + ALIAS, "/a").replace(ALIAS + "/", "a/");
        Limits.checkKey(example.equals(ALIAS) ? "a" : example);
    }

    String key(String prefix, String alias) {
        return text.replace(PREFIX, prefix).replace(ALIAS, alias);
    }

    boolean hasPrefix() {
        return text.startsWith(PREFIX);
    }

    /** The path above the alias, without a trailing slash; empty if the alias comes first. */
    String root(String prefix) {
        String path = text.substring(0, text.indexOf(ALIAS)).replace(PREFIX, prefix);
        return path.endsWith("/") ? path.substring(0, path.length() - 1) : path;
    }

    /** Whether any alias gives this key. */
    boolean matches(String key, String prefix) {
        return overlap(segments(text.replace(PREFIX, prefix)), segments(key));
    }

    /** Whether both templates can give the same key, for the same alias or different ones. */
    boolean clashesWith(KeyTemplate other, String prefix) {
        return overlap(segments(text.replace(PREFIX, prefix)), segments(other.text.replace(PREFIX, prefix)));
    }

    private static boolean overlap(List<String> one, List<String> other) {
        if (one.size() != other.size()) {
            return false;
        }
        for (int i = 0; i < one.size(); i++) {
            boolean isAlias = one.get(i).equals(ALIAS) || other.get(i).equals(ALIAS);
            if (!isAlias && !one.get(i).equals(other.get(i))) {
                return false;
            }
        }
        return true;
    }

    private static List<String> segments(String text) {
        return Arrays.asList(text.split("/", -1));
    }
}
