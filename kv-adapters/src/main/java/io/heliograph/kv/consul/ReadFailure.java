package io.heliograph.kv.consul;

import io.heliograph.kv.ErrorMessages;
import io.heliograph.kv.StoreResult;
import java.io.IOException;

/** A read request to the agent failed. */
final class ReadFailure extends Exception {

    private final transient StoreResult result;
    private final boolean tooLarge;

    /** The agent does not respond, or responds with a temporary error. */
    ReadFailure(StoreResult.Unavailable result) {
        this(result, false);
    }

    private ReadFailure(StoreResult.Unavailable result, boolean tooLarge) {
        super(result.cause());
        this.result = result;
        this.tooLarge = tooLarge;
    }

    /** The response is missing, incomplete or too large. */
    static ReadFailure of(IOException failure) {
        return new ReadFailure(
                new StoreResult.Unavailable("reading: " + ErrorMessages.oneLine(failure)),
                BoundedResponseBody.isTooLarge(failure));
    }

    /** The agent rejects the request, for example because the token lacks a permission. */
    ReadFailure(StoreResult.Rejected result) {
        super(result.reason());
        this.result = result;
        this.tooLarge = false;
    }

    boolean isRejection() {
        return result instanceof StoreResult.Rejected;
    }

    /** Whether the response was larger than the limit. */
    boolean isTooLarge() {
        return tooLarge;
    }

    /** The result for write sets that cannot be compared because of this failure. */
    StoreResult result() {
        return result;
    }
}
