package io.heliograph.daemon.json;

import org.jspecify.annotations.Nullable;

/** A field of a request has an invalid value. The error response has the name of that field. */
public final class InvalidField extends IllegalArgumentException {

    private static final long serialVersionUID = 1L;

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

    /** The field that a failure is about; null if it is about no single field. */
    public static @Nullable String nameIn(IllegalArgumentException failure) {
        return failure instanceof InvalidField invalid ? invalid.name : null;
    }
}
