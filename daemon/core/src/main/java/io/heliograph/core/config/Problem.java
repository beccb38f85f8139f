package io.heliograph.core.config;

import io.heliograph.core.text.SafeText;

/**
 * A problem in the configuration, printable as one line even when the file contains unsafe text.
 *
 * @param where file and line, or an environment variable
 * @param key dotted path of the key; empty for the whole file
 * @param message the problem and the expected value
 */
public record Problem(String where, String key, String message) {

    private static final int MAX_KEY_CHARS = 256;
    private static final int MAX_MESSAGE_CHARS = 1_024;

    public Problem {
        where = SafeText.line(where);
        key = SafeText.line(shortened(key, MAX_KEY_CHARS));
        message = SafeText.line(shortened(message, MAX_MESSAGE_CHARS));
    }

    /** Cuts a long text in the middle, because the reason is often at its end. */
    private static String shortened(String text, int length) {
        if (text.length() <= length) {
            return text;
        }
        return text.substring(0, length / 2) + " ... " + text.substring(text.length() - length / 2);
    }

    @Override
    public String toString() {
        return where + ": " + (key.isEmpty() ? "" : key + ": ") + message;
    }
}
