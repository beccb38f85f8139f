package io.heliograph.failover.runtime;

import io.heliograph.command.failover.Monitoring;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.db.client.BinlogClients;
import io.heliograph.failover.db.client.BinlogClients.Client;
import io.heliograph.failover.db.client.DatabaseProbe;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.explain.ConditionText;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Finds the {@link BinlogClients} of a cluster's servers that are neither monitored nor declared. It logs in to none of
 * them.
 *
 * <p>Threads: any; {@link #refresh} on one at a time.
 */
public final class UnmonitoredReplicas {

    /** Heliograph's own test of the replication login ends sooner. */
    private static final int MIN_SECONDS = 3;

    /** After a replica has changed its source, the former one lists it for less than this. */
    private static final Duration OUTDATED_LISTING = Duration.ofSeconds(45);

    /** An idle source needs two heartbeats, by default 60 s, to notice that a replica has stopped. */
    private static final Duration DEAD_LISTING = Duration.ofSeconds(70);

    private static final int MAX_SHOWN = 5;

    /** @param source the monitored server that it reads from */
    public record Reader(HostPort source, Client client) {}

    private final Map<Monitoring.Kind, DatabaseProbe> probes;
    private final Function<String, Map<HostPort, ProbeResult>> reports;
    private volatile Map<String, ActiveCondition> conditions = Map.of();

    /** By alias, the {@link System#nanoTime} since which each refresh has found a reader. */
    private volatile Map<String, Long> suspected = Map.of();

    UnmonitoredReplicas(
            Map<Monitoring.Kind, DatabaseProbe> probes, Function<String, Map<HostPort, ProbeResult>> reports) {
        this.probes = probes;
        this.reports = reports;
    }

    /** As of the last {@link #refresh}, by alias. */
    Map<String, ActiveCondition> conditions() {
        return conditions;
    }

    /** Updates the conditions, and returns what it has found, by alias. */
    public Map<String, List<Reader>> refresh(Collection<RegisteredCluster> clusters, Predicate<String> isHealthy) {
        Map<String, List<Reader>> found = new HashMap<>();
        Map<String, ActiveCondition> next = new HashMap<>();
        Map<String, Long> nextSuspected = new HashMap<>();
        for (RegisteredCluster cluster : clusters) {
            String alias = cluster.alias();
            // the probes cost a query to the controller, and only a fault or a strange address makes them matter
            if (!sharesHost(cluster)
                    && isHealthy.test(alias)
                    && find(cluster, Map.of(), Duration.ZERO).isEmpty()) {
                continue;
            }
            Map<HostPort, ProbeResult> report = reports.apply(alias);
            List<Reader> readers = find(cluster, report, ChronoUnit.FOREVER.getDuration());
            if (!readers.isEmpty()) {
                found.put(alias, readers);
                nextSuspected.put(alias, suspected.getOrDefault(alias, System.nanoTime()));
            }
            List<String> facts = facts(certain(cluster, report)
                    .filter(reader -> reader.client().seconds() >= BinlogClients.SETTLED_SECONDS));
            if (!facts.isEmpty()) {
                Instant since = Optional.ofNullable(conditions.get(alias))
                        .map(ActiveCondition::since)
                        .orElseGet(Instant::now);
                next.put(
                        alias,
                        ActiveCondition.of(Condition.UNMONITORED_REPLICA, facts.get(0), Advice.monitorReplica(alias))
                                .withFacts(facts.subList(1, facts.size()))
                                .withSince(since));
            }
        }
        conditions = next;
        suspected = nextSuspected;
        return found;
    }

    /** One line for each reader that a change of the cluster's servers would leave behind. */
    public List<String> warnings(RegisteredCluster cluster) {
        return cluster.monitoring().isEmpty() ? List.of() : facts(certain(cluster, reports.apply(cluster.alias())));
    }

    private static boolean sharesHost(RegisteredCluster cluster) {
        return cluster.servers().stream().map(HostPort::host).distinct().count()
                < cluster.servers().size();
    }

    private Stream<Reader> certain(RegisteredCluster cluster, Map<HostPort, ProbeResult> report) {
        Long since = suspected.get(cluster.alias());
        return find(cluster, report, Duration.ofNanos(since == null ? 0 : System.nanoTime() - since)).stream();
    }

    private static List<String> facts(Stream<Reader> readers) {
        return readers.map(reader ->
                        ConditionText.unmonitoredReplica(reader.client().toString(), reader.source()))
                .distinct()
                .sorted()
                .limit(MAX_SHOWN)
                .toList();
    }

    /** @param suspicion for how long readers have been found. At first, a server that has left still explains one */
    private List<Reader> find(RegisteredCluster cluster, Map<HostPort, ProbeResult> report, Duration suspicion) {
        return cluster.servers().stream()
                .filter(source ->
                        !report.getOrDefault(source, ProbeResult.NOT_PROBED).isDown())
                .flatMap(source -> unexplained(cluster, source, report, suspicion).stream()
                        .map(client -> new Reader(source, client)))
                .filter(reader -> reader.client().seconds() >= MIN_SECONDS)
                .toList();
    }

    /**
     * Each monitored server explains one client with its host. A replica behind NAT explains any one, so all the others
     * count as long as there are too many.
     */
    private List<Client> unexplained(
            RegisteredCluster cluster, HostPort source, Map<HostPort, ProbeResult> report, Duration suspicion) {
        Monitoring monitoring = cluster.monitoring().orElseThrow();
        DatabaseProbe probe = probes.get(monitoring.kind());
        if (probe == null) {
            return List.of();
        }
        List<Client> clients = new ArrayList<>(probe.binlogClients().of(source));
        clients.removeIf(client ->
                monitoring.placement().binlogClients().stream().anyMatch(declared -> matches(declared, client)));
        // on one machine, the oldest connections are most likely those of the monitored servers
        clients.sort((one, other) -> Integer.compare(other.seconds(), one.seconds()));
        boolean isStrict = suspicion.compareTo(OUTDATED_LISTING) > 0 && sharesHost(cluster);
        int translated = 0;
        for (HostPort server : clients.isEmpty() ? List.<HostPort>of() : cluster.servers()) {
            ProbeResult result = report.getOrDefault(server, ProbeResult.NOT_PROBED);
            boolean readsElsewhere = isStrict && result.isReachable() && !source.equals(result.source());
            boolean isGone = result.state() == ProbeResult.State.REFUSING && suspicion.compareTo(DEAD_LISTING) > 0;
            if (!server.equals(source) && !readsElsewhere && !isGone) {
                Optional<Client> own = clients.stream()
                        .filter(client -> probe.isSameHost(server, client.host()))
                        .findFirst();
                own.ifPresent(clients::remove);
                translated += own.isEmpty() && source.equals(result.source()) ? 1 : 0;
            }
        }
        return clients.size() > translated ? clients : List.of();
    }

    private static boolean matches(String declared, Client client) {
        return List.of(client.toString(), client.user() + "@%", "%@" + client.host())
                .contains(declared);
    }
}
