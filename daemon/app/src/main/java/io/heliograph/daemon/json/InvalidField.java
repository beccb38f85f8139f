package io.heliograph.daemon.json;

import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A field of a request has an invalid value. The error response has the name of that field. */
public final class InvalidField extends IllegalArgumentException {

    private final String name;

    /** @param problem completes the sentence that begins with the field, such as "is missing" */
    public InvalidField(String name, String problem) {
        super(subject(name) + " " + problem);
        this.name = name;
    }

    /** The words with which every error message refers to a field. */
    public static String subject(String name) {
        return "the field " + name;
    }

    /** A message without its leading {@link #subject}, for a client with its own label; null if it lacks one. */
    public static @Nullable String problemIn(String message, String name) {
        return Stream.of(subject(name) + " ", subject(name) + ": ")
                .filter(message::startsWith)
                .map(start -> message.substring(start.length()))
                .findFirst()
                .orElse(null);
    }

    /** The field that a failure is about; null if it is about no single field. */
    public static @Nullable String nameIn(IllegalArgumentException failure) {
        return failure instanceof InvalidField invalid ? invalid.name : null;
    }
}
