package io.heliograph.format;

import org.jspecify.annotations.Nullable;

/** Bytes cannot be decoded. The message names the field or the value. */
public final class FormatException extends RuntimeException {

    private final boolean isUnknown;

    private FormatException(String message, boolean isUnknown, @Nullable Throwable cause) {
        super(message, cause);
        this.isUnknown = isUnknown;
    }

    static FormatException unknown(String what) {
        return new FormatException("unknown " + what, true, null);
    }

    static FormatException missing(String what) {
        return new FormatException(what + " is missing", false, null);
    }

    static FormatException invalid(Throwable cause) {
        return new FormatException(String.valueOf(cause.getMessage()), false, cause);
    }

    /** True if the bytes have a field or enum value that a newer version may know, and false if they are damaged. */
    public boolean isUnknown() {
        return isUnknown;
    }
}
