package io.heliograph.core.auth;

import java.util.function.BooleanSupplier;

/**
 * An authenticated caller, and a check whether the credentials are still valid for the same role. Long-running
 * responses repeat the check; it is cheap enough for several calls a second.
 */
public record AuthenticatedCaller(Caller caller, BooleanSupplier isValid) {

    /** A caller whose access cannot be revoked. */
    public static AuthenticatedCaller permanent(Caller caller) {
        return new AuthenticatedCaller(caller, () -> true);
    }
}
