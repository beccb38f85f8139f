package io.heliograph.failover.db.client;

import io.heliograph.net.HostPort;
import org.jspecify.annotations.Nullable;

/**
 * Supplies the credentials for a server. Only approved servers get any, because a rogue server could relay the login to
 * another one.
 */
@FunctionalInterface
public interface Logins {

    /** Returns null unless an administrator has named this server. */
    @Nullable
    DatabaseLogin at(HostPort server);
}
