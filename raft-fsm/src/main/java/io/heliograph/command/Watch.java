package io.heliograph.command;

import io.heliograph.net.HostPort;
import java.util.Comparator;
import java.util.List;

/**
 * The database servers of a cluster whose master Heliograph observes.
 *
 * @param kind decides how they are asked
 * @param servers all of them, the master included; 2 to {@value #MAX_SERVERS}, sorted
 * @param eligible servers that may become the master, because they replicated from it when it was last seen healthy; sorted
 * @param known the master and the eligible servers; sorted
 */
public record Watch(Kind kind, List<HostPort> servers, List<HostPort> eligible, List<KnownServer> known) {

    /** Largest number of servers of one cluster. */
    public static final int MAX_SERVERS = 50;

    /** Type of database, with its number in the log. */
    public enum Kind {
        MYSQL(1),
        POSTGRESQL(2);

        private final int wireId;

        Kind(int wireId) {
            this.wireId = wireId;
        }

        int wireId() {
            return wireId;
        }
    }

    public Watch {
        servers = sorted(servers);
        eligible = sorted(eligible);
        known = known.stream()
                .sorted(Comparator.comparing(each -> each.server().toString()))
                .toList();
        if (servers.size() < 2 || servers.size() > MAX_SERVERS) {
            throw new IllegalArgumentException(
                    "a watched cluster has 2 to " + MAX_SERVERS + " different servers, not " + servers.size());
        }
    }

    public Watch(Kind kind, List<HostPort> servers, List<HostPort> eligible) {
        this(kind, servers, eligible, List.of());
    }

    /** So that every node has the same bytes. */
    static List<HostPort> sorted(List<HostPort> servers) {
        return servers.stream()
                .distinct()
                .sorted((one, other) -> one.toString().compareTo(other.toString()))
                .toList();
    }

    /** Forgets which servers are eligible, and what is known of them. */
    public Watch withoutEligible() {
        return new Watch(kind, servers, List.of());
    }
}
