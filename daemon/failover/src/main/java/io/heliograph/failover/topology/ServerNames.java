package io.heliograph.failover.topology;

import io.heliograph.command.failover.Monitoring;
import io.heliograph.failover.db.Flavor;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.ServerStatus.Source;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Maps the addresses of a cluster to canonical server names. A server can have several addresses, and a virtual IP can
 * be reassigned to another server. An address keeps the identity that was last seen there when a probe fails.
 */
public final class ServerNames {

    private final RegisteredCluster cluster;
    private final Monitoring monitoring;
    private final Function<HostPort, ServerStatus> last;
    private final Predicate<HostPort> isUnreachable;
    private final BiPredicate<HostPort, String> isSameHost;

    /**
     * @param last the status last seen at an address; {@link ServerStatus#UNKNOWN} if there is none
     * @param isUnreachable whether an address is unreachable now
     * @param isSameHost whether a server and a name have the same IP address
     */
    public ServerNames(
            RegisteredCluster cluster,
            Function<HostPort, ServerStatus> last,
            Predicate<HostPort> isUnreachable,
            BiPredicate<HostPort, String> isSameHost) {
        this.cluster = cluster;
        this.monitoring = Objects.requireNonNull(cluster.monitoringOrNull());
        this.last = last;
        this.isUnreachable = isUnreachable;
        this.isSameHost = isSameHost;
    }

    /** Converts a server's status to a probe result, with its replication source under its canonical name. */
    public ProbeResult observe(HostPort address, ServerStatus status) {
        HostPort same = monitored(status).orElse(address);
        if (!same.equals(address)) {
            return ProbeResult.secondAddress(same, status.isWritable());
        }
        Map<HostPort, Source> sources = new LinkedHashMap<>();
        status.sources().forEach(source -> sources.putIfAbsent(sourceOf(address, status, source), source));
        HostPort from = preferMonitored(sources.keySet());
        Source source = from == null ? null : sources.get(from);
        boolean isReceiving = source != null && source.isReceiving();
        String lag = source == null || source.lagSeconds() < 0 ? "" : "lag " + source.lagSeconds() + " s";
        return ProbeResult.reachable(status.isWritable(), from, isReceiving)
                .withStatus(status)
                .withNote(source == null || isReceiving ? lag : source.error());
    }

    /** The first of these that is monitored, or else the first; null for none. */
    private @Nullable HostPort preferMonitored(Set<HostPort> sources) {
        for (HostPort source : sources) {
            if (monitoring.servers().contains(source)) {
                return source;
            }
        }
        return sources.isEmpty() ? null : sources.iterator().next();
    }

    /** The monitored server that an address refers to; the address itself if there is none. */
    public HostPort canonical(HostPort address) {
        HostPort known = atAddress(address.host(), address.port());
        return known != null
                ? monitored(last.apply(known)).orElse(known)
                : monitored(last.apply(address)).orElse(address);
    }

    /** The monitored server with this identity. Of several addresses, the published one is preferred. */
    Optional<HostPort> monitored(ServerStatus server) {
        HostPort found = null;
        for (HostPort each : monitoring.servers()) {
            if ((found == null || each.equals(cluster.master().address()))
                    && !server.runId().isEmpty()
                    && leadsTo(each, server)) {
                found = each;
            }
        }
        return Optional.ofNullable(found);
    }

    /**
     * Whether an address leads to a server. If the address is unreachable, the server may have restarted since it was
     * last seen there.
     */
    private boolean leadsTo(HostPort address, ServerStatus server) {
        ServerStatus before = last.apply(address);
        if (server.hasDifferentHostOrPort(before)) {
            return false;
        }
        return server.isSameRun(before)
                || (server.isWritable()
                        && before.isWritable()
                        && isUnreachable.test(address)
                        && monitoring.kind() != Monitoring.Kind.POSTGRESQL // all servers have the same id
                        && server.isSameServerAs(before)
                        && server.continues(before));
    }

    private @Nullable HostPort atAddress(String host, int port) {
        for (HostPort server : monitoring.servers()) {
            if (server.port() == port && !host.isEmpty() && isSameHost.test(server, host)) {
                return server;
            }
        }
        return null;
    }

    /** Resolves a replication source: by its address, by the identity last seen there, or by a unique server ID. */
    private HostPort sourceOf(HostPort replica, ServerStatus status, Source source) {
        HostPort known = atAddress(source.host(), source.port());
        HostPort address = known == null ? addressOf(source) : known;
        if (known != null || !last.apply(address).runId().isEmpty()) {
            return canonical(address);
        }
        boolean isPostgres = monitoring.kind() == Monitoring.Kind.POSTGRESQL;
        List<HostPort> found = monitoring.servers().stream()
                .filter(each -> !each.equals(replica))
                .filter(each -> isPostgres ? isOfTimeline(each, status, source) : isIdOf(each, source.id(), replica))
                .toList();
        return found.size() == 1 ? found.get(0) : address;
    }

    public static HostPort addressOf(Source source) {
        try {
            return source.host().isEmpty() ? ProbeResult.UNKNOWN : new HostPort(source.host(), source.port());
        } catch (IllegalArgumentException e) {
            return ProbeResult.UNKNOWN;
        }
    }

    /**
     * Whether an ID identifies this server unambiguously. A {@code server_uuid} always does. MariaDB's {@code
     * server_id} is unique only within one replication topology, so the server must report at least as many replicas as
     * seem to be its own. The ID is never trusted for the master's own source, which may be in another cluster.
     */
    private boolean isIdOf(HostPort server, String id, HostPort replica) {
        if (id.isEmpty() || !id.equals(last.apply(server).id())) {
            return false;
        }
        long replicas = monitoring.servers().stream()
                .filter(each -> last.apply(each).sources().stream().anyMatch(source -> isCountedBy(server, source)))
                .count();
        return Flavor.ofId(id).hasUniqueId()
                || (!replica.equals(cluster.master().address())
                        && last.apply(server).replicas() >= Math.max(1, replicas));
    }

    /**
     * Whether a channel takes a place in the server's last count of replicas. An unreachable server counted them before
     * they lost their connections, so their places are not free for a channel to another server with the same ID.
     */
    private boolean isCountedBy(HostPort server, Source source) {
        return source.isReceiving()
                ? source.id().equals(last.apply(server).id())
                : isUnreachable.test(server) && server.equals(canonical(addressOf(source)));
    }

    /**
     * Matches a PostgreSQL standby to its primary by timeline, for replication over a network that the nodes cannot
     * reach.
     */
    private boolean isOfTimeline(HostPort primary, ServerStatus standby, Source source) {
        ServerStatus server = last.apply(primary);
        HostPort master = cluster.master().address();
        ServerStatus before = KnownServers.knownFromLog(cluster).getOrDefault(master, ServerStatus.UNKNOWN);
        return source.isReceiving()
                && server.isWritable()
                && server.replicas() > 0
                && server.id().equals(standby.id())
                && server.timeline() == standby.timeline()
                // a detached copy has the timeline of the master
                && (primary.equals(master) || standby.timeline() > before.timeline());
    }
}
