package io.heliograph.command.failover;

import io.heliograph.net.HostPort;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * The database servers of a monitored cluster.
 *
 * @param kind selects the protocol of the probes
 * @param servers the master and its replicas; 2 to {@value #MAX_SERVERS}, sorted
 * @param placement their data centres, and which ones to prefer
 * @param lastReplicas servers whose promotion by another tool is accepted, because they replicated from the master when
 *     it was last healthy; sorted
 * @param known identity and position of the master and the last replicas; sorted
 * @param maxReplicaLagMillis the highest lag of a replica in the published list; 0 if the cluster publishes no list
 */
public record Monitoring(
        Kind kind,
        List<HostPort> servers,
        Placement placement,
        List<HostPort> lastReplicas,
        List<KnownServer> known,
        RoleState roles,
        long maxReplicaLagMillis) {

    /** Largest number of servers of one cluster. */
    public static final int MAX_SERVERS = 50;

    static final Comparator<HostPort> ORDER = Monitoring::compareAsText;

    /** Type of database. */
    public enum Kind {
        MYSQL,
        POSTGRESQL
    }

    /**
     * @throws IllegalArgumentException if there are too few or too many servers
     */
    public Monitoring {
        servers = sorted(servers);
        lastReplicas = sorted(lastReplicas);
        known = known.stream()
                .sorted(Comparator.comparing(each -> each.server().toString()))
                .toList();
        if (servers.size() < 2 || servers.size() > MAX_SERVERS) {
            throw new IllegalArgumentException(
                    "a monitored cluster has 2 to " + MAX_SERVERS + " different servers, not " + servers.size());
        }
    }

    public Monitoring(Kind kind, List<HostPort> servers, List<HostPort> lastReplicas, List<KnownServer> known) {
        this(kind, servers, Placement.NONE, lastReplicas, known, RoleState.NONE, 0);
    }

    public Monitoring(Kind kind, List<HostPort> servers, List<HostPort> lastReplicas) {
        this(kind, servers, lastReplicas, List.of());
    }

    /** Sorts and removes duplicates, so that every node encodes the same bytes. */
    public static List<HostPort> sorted(List<HostPort> servers) {
        Set<HostPort> sorted = new TreeSet<>(ORDER);
        sorted.addAll(servers);
        return List.copyOf(sorted);
    }

    /** Avoids building the two texts if it can, because the rules sort addresses after every probe. */
    private static int compareAsText(HostPort one, HostPort other) {
        String first = one.host();
        String second = other.host();
        boolean hasBrackets = first.contains(":") || second.contains(":");
        if (hasBrackets || first.startsWith(second) || second.startsWith(first)) {
            return one.equals(other) ? 0 : one.toString().compareTo(other.toString());
        }
        return first.compareTo(second);
    }

    public Monitoring withKnown(List<HostPort> nextLastReplicas, List<KnownServer> nextKnown) {
        return new Monitoring(kind, servers, placement, nextLastReplicas, nextKnown, roles, maxReplicaLagMillis);
    }

    public Monitoring withRoles(RoleState next) {
        return new Monitoring(kind, servers, placement, lastReplicas, known, next, maxReplicaLagMillis);
    }

    /** Drops the last replicas and all identities, which belong to the previous master. */
    public Monitoring withoutLastReplicas() {
        return withKnown(List.of(), List.of());
    }
}
