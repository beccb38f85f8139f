package io.heliograph.core.text;

/**
 * Makes text from requests, stores and files safe for logs and terminals. Control characters could forge lines, move
 * the cursor or change colours; Unicode format characters could reverse the text direction.
 */
public final class SafeText {

    private SafeText() {}

    /** One line: every unsafe character becomes a question mark, line ends and tabs included. */
    public static String line(String text) {
        return replaced(text, false);
    }

    /** The same for several lines: line ends and tabs stay. */
    public static String lines(String text) {
        return replaced(text, true);
    }

    private static String replaced(String text, boolean keepsLayout) {
        StringBuilder safe = new StringBuilder(text.length());
        text.codePoints().forEach(c -> {
            boolean isKept = keepsLayout && (c == '\n' || c == '\t');
            safe.appendCodePoint(isUnsafe(c) && !isKept ? '?' : c);
        });
        return safe.toString();
    }

    /**
     * A JSON document with unsafe characters escaped, so that its meaning stays the same.
     *
     * @param document valid JSON: characters below U+0020 can only be white space between tokens
     */
    public static String json(String document) {
        StringBuilder safe = new StringBuilder(document.length());
        document.codePoints().forEach(c -> {
            if (c >= ' ' && isUnsafe(c)) {
                for (char each : Character.toChars(c)) {
                    safe.append(String.format("\\u%04x", (int) each));
                }
            } else {
                safe.appendCodePoint(c);
            }
        });
        return safe.toString();
    }

    private static boolean isUnsafe(int codePoint) {
        return switch (Character.getType(codePoint)) {
            case Character.CONTROL, Character.FORMAT, Character.LINE_SEPARATOR, Character.PARAGRAPH_SEPARATOR -> true;
            default -> false;
        };
    }
}
