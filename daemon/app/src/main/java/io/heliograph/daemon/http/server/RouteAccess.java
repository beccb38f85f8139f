package io.heliograph.daemon.http.server;

import io.heliograph.core.auth.Role;
import org.jspecify.annotations.Nullable;

/**
 * Conditions that a request must meet before its route's handler is called.
 *
 * @param role the role that the caller needs; null for a route without authentication
 * @param changes whether the route changes state
 * @param maxBodyBytes longest body
 * @param acceptsSuspended whether a token that a restore has suspended is enough
 */
public record RouteAccess(@Nullable Role role, boolean changes, int maxBodyBytes, boolean acceptsSuspended) {

    private static final int MAX_BODY_BYTES = 1024 * 1024;

    /** No authentication, and no body: anonymous clients could otherwise exhaust the memory for request bodies. */
    public static final RouteAccess OPEN = new RouteAccess(null, false, 0);

    static final RouteAccess READ = new RouteAccess(Role.READ, false, MAX_BODY_BYTES);
    public static final RouteAccess WRITE = new RouteAccess(Role.WRITE, true, MAX_BODY_BYTES);
    public static final RouteAccess ADMIN = new RouteAccess(Role.ADMIN, true, MAX_BODY_BYTES);

    /** Reads data that the role {@code read} must not see. */
    public static final RouteAccess SECRET = new RouteAccess(Role.ADMIN, false, MAX_BODY_BYTES);

    /** A proxy's health check, which must not miss a failover while its token awaits confirmation. */
    public static final RouteAccess PROXY_CHECK = new RouteAccess(Role.READ, false, MAX_BODY_BYTES, true);

    private RouteAccess(@Nullable Role role, boolean changes, int maxBodyBytes) {
        this(role, changes, maxBodyBytes, false);
    }

    /** Whether each request gets a line in the audit log. */
    boolean isAudited() {
        return changes || role == Role.ADMIN;
    }

    static RouteAccess defaultFor(String method) {
        return method.equals("GET") ? READ : WRITE;
    }
}
