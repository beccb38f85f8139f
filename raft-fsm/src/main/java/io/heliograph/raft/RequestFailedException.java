package io.heliograph.raft;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A request was not delivered to a member, or the member responded with an error. After any other failure, the member
 * may have executed the request.
 */
public final class RequestFailedException extends IOException {

    public RequestFailedException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }

    /** Returns the exception of this type that a future failed with, or null. */
    public static @Nullable RequestFailedException in(@Nullable Throwable failure) {
        return failure == null || failure instanceof RequestFailedException
                ? (RequestFailedException) failure
                : in(failure.getCause());
    }
}
