package io.heliograph.kv.etcd;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.heliograph.kv.ErrorMessages;
import io.heliograph.kv.StoreResult;

/** A request that has failed. etcd's errors are listed in its source, {@code api/v3rpc/rpctypes/error.go}. */
final class EtcdFailure extends Exception {

    enum Kind {
        /** The member does not respond, has no leader, or cannot write. */
        OUTAGE,
        /** The login is missing or wrong. */
        LOGIN,
        /** The token has expired, or users or roles have changed since it was issued. */
        STALE_TOKEN,
        /** etcd refuses this request, and may accept another one. */
        REFUSED,
        RESPONSE_TOO_LARGE
    }

    private final Kind kind;
    private final boolean mayHaveArrived;

    EtcdFailure(Kind kind, String message, boolean mayHaveArrived) {
        super(ErrorMessages.oneLine(message));
        this.kind = kind;
        this.mayHaveArrived = mayHaveArrived;
    }

    static EtcdFailure of(String endpoint, Status status, boolean mayHaveArrived) {
        if (status.getCause() instanceof StatusRuntimeException whileParsing) {
            return of(endpoint, whileParsing.getStatus(), mayHaveArrived);
        }
        String description = String.valueOf(status.getDescription());
        String text = status.getCode() == Status.Code.DEADLINE_EXCEEDED
                ? "no response within the timeout"
                : status.getCause() == null ? description : ErrorMessages.oneLine(status.getCause());
        return new EtcdFailure(kindOf(status, description), endpoint + ": " + text, mayHaveArrived);
    }

    /** Several errors share a code, and etcd's own clients also tell them apart by their text. */
    private static Kind kindOf(Status status, String description) {
        Status.Code code = status.getCode();
        if (code == Status.Code.UNAUTHENTICATED || description.matches(".*(revision .* is old|user name is empty)")) {
            return Kind.STALE_TOKEN;
        } else if (description.contains("authentication failed")) {
            return Kind.LOGIN;
        } else if (description.contains("gRPC message exceeds maximum size")
                || status.getCause() instanceof BoundedResponses.TooLargeException) {
            return Kind.RESPONSE_TOO_LARGE;
        }
        boolean isRefused = code == Status.Code.INVALID_ARGUMENT
                || code == Status.Code.PERMISSION_DENIED
                || description.contains("received message larger than max");
        return isRefused ? Kind.REFUSED : Kind.OUTAGE;
    }

    Kind kind() {
        return kind;
    }

    boolean mayHaveArrived() {
        return mayHaveArrived;
    }

    /** The result of the write sets of a transaction that has failed in this way. */
    StoreResult result() {
        String message = String.valueOf(getMessage());
        if (kind != Kind.OUTAGE) {
            return new StoreResult.Rejected(message);
        }
        return mayHaveArrived ? new StoreResult.Indeterminate(message) : new StoreResult.Unavailable(message);
    }
}
