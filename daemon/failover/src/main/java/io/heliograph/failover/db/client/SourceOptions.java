package io.heliograph.failover.db.client;

import static io.heliograph.failover.db.client.ServerSession.quoted;

import io.heliograph.failover.db.Flavor;
import io.heliograph.failover.db.SourceTls;
import io.heliograph.net.HostPort;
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
     * Address and credentials. A former master has no credentials, and a replica's may be outdated.
     *
     * @param hasTls whether the receiver will use TLS
     * @throws ServerError if there is no login
     */
    static List<String> of(Flavor flavor, HostPort source, @Nullable ReplicationLogin login, boolean hasTls)
            throws ServerError {
        if (login == null) {
            throw new ServerError("", "it needs a replication user: set topology.replication on every node");
        }
        List<String> options = new ArrayList<>(address(flavor, source));
        options.add(flavor.sourceOption("user") + " = '" + quoted(login.user()) + "'");
        options.add(password(flavor, login));
        options.addAll(flavor.loginOptions(hasTls));
        return options;
    }

    static String password(Flavor flavor, ReplicationLogin login) {
        return flavor.sourceOption("password") + " = '" + quoted(login.password()) + "'";
    }

    /**
     * What a server without a source gets: a replica's options or, if none are known, TLS if this node has seen that
     * the source offers it.
     */
    static SourceTls orDefault(SourceTls replica, AdminSession admin, HostPort source) {
        return replica.isKnown() ? replica : SourceTls.unverified(admin.hasTlsTo(source));
    }

    static List<String> tls(Flavor flavor, SourceTls tls) {
        List<String> options = new ArrayList<>();
        tls.options().forEach((name, value) -> {
            boolean isSwitch = name.equals(SourceTls.ENABLED) || name.equals(SourceTls.VERIFY);
            String literal = isSwitch ? (value.equals("Yes") ? "1" : "0") : "'" + quoted(value) + "'";
            options.add(flavor.sourceOption(name) + " = " + literal);
        });
        return options;
    }
}
