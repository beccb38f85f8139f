package io.heliograph.kv;

import com.google.common.collect.Iterables;
import java.nio.file.FileSystemException;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Function;
import org.apache.commons.lang3.StringUtils;
import org.apache.commons.lang3.exception.ExceptionUtils;
import org.jspecify.annotations.Nullable;

/** Turns exceptions of client libraries into the one-line messages of {@link StoreResult}. */
public final class ErrorMessages {

    private static final int MAX_CHARACTERS = 400;
    private static final int MAX_DEPTH = 8;

    /** A store can send megabytes, which are not worth copying. */
    private static final int MAX_INPUT_CHARACTERS = 100_000;

    private ErrorMessages() {}

    /**
     * Joins the messages of an exception and its causes, outermost first, without repetitions.
     *
     * @return one line of at most 400 characters
     */
    public static String oneLine(Throwable failure) {
        return oneLine(failure, ErrorMessages::messageOf);
    }

    /** The commonest errors of a file have only its path as their message. */
    private static @Nullable String messageOf(Throwable failure) {
        return failure instanceof FileSystemException file && file.getReason() == null
                ? kindOf(file) + ": " + file.getMessage()
                : failure.getMessage();
    }

    /** Returns, for example, "closed channel" for a {@code ClosedChannelException}. */
    public static String kindOf(Throwable failure) {
        String name = failure.getClass()
                .getSimpleName()
                .replaceFirst("^Stackless", "")
                .replaceFirst("(Exception|Error)$", "");
        return name.isEmpty()
                ? "unknown error"
                : String.join(" ", StringUtils.splitByCharacterTypeCamelCase(name))
                        .toLowerCase(Locale.ROOT);
    }

    /**
     * As {@link #oneLine(Throwable)}, with the message that a function gives for each exception; null for words
     * from the name of its class.
     */
    public static String oneLine(Throwable failure, Function<Throwable, @Nullable String> messages) {
        StringBuilder line = new StringBuilder();
        for (Throwable cause : Iterables.limit(ExceptionUtils.getThrowableList(failure), MAX_DEPTH)) {
            String message = Objects.requireNonNullElseGet(messages.apply(cause), () -> kindOf(cause));
            // a mere wrapper has the class and the message of its cause as its own message
            if (line.indexOf(message) < 0 && !message.equals(String.valueOf(cause.getCause()))) {
                line.append(line.length() == 0 ? "" : ": ").append(message);
            }
        }
        return oneLine(line.toString());
    }

    /** Replaces line breaks and control characters by spaces, and shortens {@code text} to 400 characters. */
    public static String oneLine(String text) {
        String line = StringUtils.left(text, MAX_INPUT_CHARACTERS)
                .replaceAll("[\\s\\p{Cntrl}]+", " ")
                .strip();
        return StringUtils.abbreviate(line, "…", MAX_CHARACTERS);
    }
}
