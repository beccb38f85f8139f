package io.heliograph.daemon.db.client;

import static io.heliograph.daemon.db.client.ServerSession.quoted;

import io.heliograph.daemon.db.Flavor;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The options of {@link Flavor#changeSource} with which a server connects to a source. */
final class SourceOptions {

    private SourceOptions() {}

    static List<String> address(Flavor flavor, HostPort source) {
        return List.of(
                flavor.sourceOption("host") + " = '" + source.host() + "'",
                flavor.sourceOption("port") + " = " + source.port());
    }

    /**
     * Address, credentials and TLS options. A former master has no credentials, and a replica's may be outdated.
     *
     * @throws ServerError if there is no login
     */
    static List<String> of(AdminSession admin, HostPort source, @Nullable ReplicationLogin login)
            throws ServerError, IOException {
        if (login == null) {
            throw new ServerError("", "it needs a replication user: set topology.replication on every node");
        }
        Flavor flavor = admin.flavor();
        List<String> options = new ArrayList<>(address(flavor, source));
        options.add(flavor.sourceOption("user") + " = '" + quoted(login.user()) + "'");
        options.add(flavor.sourceOption("password") + " = '" + quoted(login.password()) + "'");
        options.addAll(flavor.loginOptions(admin.session().hasTls()));
        return options;
    }
}
