package io.heliograph.daemon;

import io.heliograph.command.failover.Monitoring;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.core.condition.UnencryptedSecret;
import io.heliograph.core.config.Configuration.DatabaseLoginFiles;
import io.heliograph.failover.explain.Advice;
import io.heliograph.net.HostPort;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

/** What is wrong with this node's own logins to the monitored servers. The merged probes of all nodes hide it. */
final class DatabaseLoginProblems {

    private static final int MAX_NAMED = 5;

    private DatabaseLoginProblems() {}

    /** @param servers the monitored ones of {@link LastLogins#unencrypted} */
    static Optional<UnencryptedSecret> unencrypted(
            Monitoring.Kind kind, DatabaseLoginFiles settings, List<HostPort> servers) {
        if (servers.isEmpty() || settings.tls() != null || settings.ca() != null) {
            return Optional.empty();
        }
        String setting = "topology." + kind.name().toLowerCase(Locale.ROOT) + ".tls";
        return Optional.of(new UnencryptedSecret(
                (kind == Monitoring.Kind.MYSQL
                                ? "its database logins and the replication password go"
                                : "its login goes")
                        + " to " + names(servers) + " without TLS",
                "Give each of these database servers a certificate, and set " + setting
                        + " to required. On a trusted network, you can set it to optional instead."));
    }

    /** @param servers the monitored ones of {@link LastLogins#blocking} */
    static Optional<ActiveCondition> blocked(List<HostPort> servers) {
        return servers.stream()
                .min(Comparator.comparing(HostPort::toString))
                .map(first -> ActiveCondition.of(
                        Condition.HOST_BLOCKED,
                        "its address has reached max_connect_errors on " + names(servers)
                                + ", so it can neither probe nor fence there",
                        Advice.raiseConnectErrors(first)));
    }

    private static String names(List<HostPort> servers) {
        return servers.stream()
                        .map(HostPort::toString)
                        .sorted()
                        .limit(MAX_NAMED)
                        .collect(Collectors.joining(", "))
                + (servers.size() > MAX_NAMED ? " and " + (servers.size() - MAX_NAMED) + " more" : "");
    }
}
