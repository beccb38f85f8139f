package io.heliograph.fsm;

import io.heliograph.command.Master;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Registered clusters by alias.
 *
 * <p>Threads: written by the state machine's thread only, read by any.
 */
public final class ClusterRegistry {

    private static final int DEFAULT_PORT = 3306;
    private static final String NAME = "name ";
    private static final String MASTER = "master ";
    private static final String HOST = "host ";

    /** The revision that first published the master of a cluster. */
    private record TenureStart(long revision, String alias) {}

    private final NavigableMap<String, RegisteredCluster> byAlias = new ConcurrentSkipListMap<>();
    /** The same, unsorted: the controller looks a cluster up several times for each probe. */
    private final Map<String, RegisteredCluster> lookup = new ConcurrentHashMap<>();

    /** A separate index, because the monitors iterate over it ten times a second. */
    private final NavigableMap<String, RegisteredCluster> monitored = new ConcurrentSkipListMap<>();

    private final NavigableMap<String, RegisteredCluster> toReconcile = new ConcurrentSkipListMap<>();

    private final NavigableSet<TenureStart> tenureStarts = new ConcurrentSkipListSet<>(
            Comparator.comparingLong(TenureStart::revision).thenComparing(TenureStart::alias));

    private final NavigableMap<String, RegisteredCluster> withWarning = new ConcurrentSkipListMap<>();

    /** Written by the state machine's thread only. */
    private final AtomicInteger monitoredServers = new AtomicInteger();

    /**
     * The name, the master and the master's host names and IP addresses of each cluster, followed by its alias:
     * searching tens of thousands takes too long.
     */
    private final NavigableSet<String> addresses = new ConcurrentSkipListSet<>();

    /** Aliases of the clusters that monitor each server, sorted. Looked up for every database connection. */
    private final Map<HostPort, NavigableSet<String>> aliasesByServer = new ConcurrentHashMap<>();

    private final FormerAliases formerAliases = new FormerAliases();
    private final NavigableSet<String> waiting = new ConcurrentSkipListSet<>();

    private final NavigableSet<String> unverified = new ConcurrentSkipListSet<>();

    /** See {@link #takeVerified}. Guarded by the lock of the state machine. */
    private final List<RegisteredCluster> verified = new ArrayList<>();

    /** The registered and declared aliases; those that differ only by case are neighbours. */
    private final NavigableSet<String> spellings =
            new ConcurrentSkipListSet<>(String.CASE_INSENSITIVE_ORDER.thenComparing(Comparator.naturalOrder()));

    /** The sum of the hashes of all clusters. Guarded by the lock of the state machine. */
    private long hash;

    /** Each cluster's part of the {@link #hash}, by alias. */
    private final Map<String, Long> hashes = new HashMap<>();

    public Optional<RegisteredCluster> get(String alias) {
        return Optional.ofNullable(lookup.get(alias));
    }

    public FormerAliases formerAliases() {
        return formerAliases;
    }

    /** As {@link #get}, but also by a former alias. */
    public Optional<RegisteredCluster> named(String alias) {
        return get(alias).or(() -> formerAliases.current(alias).flatMap(this::get));
    }

    /** As {@link #ofHead}, but also for the keys of a former alias. */
    Optional<RegisteredCluster> publishedAt(String head) {
        return ofHead(head).or(() -> formerAliases.followedBy(head).flatMap(this::get));
    }

    /** Finds a registered or declared alias that differs from this one only by case. */
    public Optional<String> otherSpelling(String alias) {
        return Stream.concat(Stream.ofNullable(spellings.lower(alias)), Stream.ofNullable(spellings.higher(alias)))
                .filter(alias::equalsIgnoreCase)
                .findFirst();
    }

    /** Finds another cluster that has this address as its master, or monitors it. */
    public Optional<String> otherUser(String alias, HostPort server) {
        return Stream.concat(aliasesAt(MASTER, server), monitoring(server).map(RegisteredCluster::alias))
                .filter(other -> !other.equals(alias))
                .findFirst();
    }

    /** Returns the cluster with this head key. */
    public Optional<RegisteredCluster> ofHead(String head) {
        return get(DesiredState.aliasIn(head)).filter(cluster -> cluster.head().equals(head));
    }

    /**
     * Finds a cluster by alias, by {@code host:port} of its master, or by name, in this order. Adds the port of MySQL
     * to a host without port, because scripts pass the host name of their machine.
     *
     * @throws AmbiguousAddressException if the hint is no alias, and several clusters have that master, or else that
     *     name
     */
    public Optional<RegisteredCluster> find(String hint) {
        return find(hint, address -> aliasesAt(MASTER, address));
    }

    /** As {@link #find(String)}, but every monitored server counts like a master. */
    public Optional<RegisteredCluster> findByServer(String hint) {
        return find(
                hint,
                address -> Stream.concat(
                        aliasesAt(MASTER, address), monitoring(address).map(RegisteredCluster::alias)));
    }

    private Optional<RegisteredCluster> find(String hint, Function<HostPort, Stream<String>> matches) {
        String address = hint.contains(":") ? hint : hint + ":" + DEFAULT_PORT;
        return named(hint)
                .or(() -> get(address))
                .or(() -> only(address, matches))
                .or(() -> only(address, name -> aliasesAt(NAME, name)));
    }

    /**
     * Finds a cluster by {@code host:port} of its master only: a server can have belonged to another cluster before.
     *
     * @throws AmbiguousAddressException if several clusters have that master
     */
    public Optional<RegisteredCluster> ofMaster(String address) {
        return only(address, master -> aliasesAt(MASTER, master));
    }

    private Optional<RegisteredCluster> only(String text, Function<HostPort, Stream<String>> matches) {
        HostPort address;
        try {
            address = HostPort.parse(text);
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
        return AmbiguousAddressException.only(text, matches.apply(address)).flatMap(this::get);
    }

    private Stream<String> aliasesAt(String role, HostPort address) {
        return aliasesWith(key(role, address, ""));
    }

    private Stream<String> aliasesWith(String start) {
        return addresses.subSet(start, start + Character.MAX_VALUE).stream()
                .map(found -> found.substring(found.lastIndexOf(' ') + 1));
    }

    /** Returns the clusters whose master has this host name, in any spelling, or is published with this IP address. */
    public Stream<RegisteredCluster> withMasterOn(String host) {
        return aliasesWith(hostKey(host)).flatMap(alias -> get(alias).stream());
    }

    /** As {@link #withMasterOn(String)}, but only those whose master has this port. */
    public Stream<RegisteredCluster> withMasterOn(String host, int port) {
        return aliasesWith(hostKey(host) + port + " ").flatMap(alias -> get(alias).stream());
    }

    private static String hostKey(String host) {
        return HOST + (host.endsWith(".") ? host.substring(0, host.length() - 1) : host).toLowerCase(Locale.ROOT) + " ";
    }

    private static String key(String role, HostPort address, String alias) {
        return role + address + " " + alias;
    }

    /** Returns all clusters, sorted by alias; a live view. */
    public Collection<RegisteredCluster> all() {
        return byAlias.values();
    }

    /** As {@link #all}, but only the clusters after this alias. */
    public Collection<RegisteredCluster> after(String alias) {
        return byAlias.tailMap(alias, false).values();
    }

    /** As {@link #all}, but only the clusters with a rejected publish, or whose master has no IP address. */
    public Collection<RegisteredCluster> withWarning() {
        return withWarning.values();
    }

    /** Returns the aliases of the clusters whose {@link Tenure#since} is newer than this revision. */
    public Stream<String> withMasterNewerThan(Revision revision) {
        return tenureStarts.tailSet(new TenureStart(revision.value() + 1, "")).stream()
                .map(TenureStart::alias);
    }

    /** Returns the newest {@link Tenure#since} that is older than this revision; 0 for none. */
    public long lastNewMasterBefore(long revision) {
        TenureStart last = tenureStarts.lower(new TenureStart(revision, ""));
        return last == null ? 0 : last.revision;
    }

    /** Returns the number of monitored servers. A server of two clusters counts twice. */
    public int monitoredServers() {
        return monitoredServers.get();
    }

    /** As {@link #all}, but only the clusters that are monitored. */
    public Collection<RegisteredCluster> monitored() {
        return monitored.values();
    }

    /** Returns the clusters that monitor this server, sorted by alias. */
    public Stream<RegisteredCluster> monitoring(HostPort server) {
        return aliasesByServer.getOrDefault(server, Collections.emptyNavigableSet()).stream()
                .flatMap(alias -> get(alias).stream())
                .filter(cluster -> serversOf(cluster).contains(server));
    }

    private static List<HostPort> serversOf(@Nullable RegisteredCluster cluster) {
        Monitoring monitoring = cluster == null ? null : cluster.monitoringOrNull();
        return monitoring == null ? List.of() : monitoring.servers();
    }

    /**
     * Adds before it removes, so that a concurrent reader always finds a server that stays; it needs that for the
     * login.
     */
    private void updateServerIndex(String alias, List<HostPort> before, List<HostPort> after) {
        if (before.equals(after)) {
            return;
        }
        after.forEach(server -> aliasesByServer
                .computeIfAbsent(server, unused -> new ConcurrentSkipListSet<>())
                .add(alias));
        before.stream()
                .filter(server -> !after.contains(server))
                .forEach(server -> aliasesByServer.computeIfPresent(server, (unused, aliases) -> {
                    aliases.remove(alias);
                    return aliases.isEmpty() ? null : aliases;
                }));
    }

    /** As {@link #all}, but only those for which {@link RegisteredCluster#needsReconciling} is true. */
    public Collection<RegisteredCluster> toReconcile() {
        return toReconcile.values();
    }

    /**
     * Returns the declared aliases that wait for their first master, sorted; a live view. They are not registered, and
     * have no keys.
     */
    public Set<String> waiting() {
        return Collections.unmodifiableSet(waiting);
    }

    /** Returns false if the alias is registered or declared already. */
    boolean declare(String alias) {
        spellings.add(alias);
        return !byAlias.containsKey(alias) && waiting.add(alias);
    }

    /**
     * Whether a monitored cluster has its master from before a restore, and no probe has found that master writable
     * since. Its keys then stay as they are in every store. Publishing a master ends that, too.
     */
    public boolean isUnverified(String alias) {
        return unverified.contains(alias);
    }

    /** Sorted. */
    List<String> unverified() {
        return List.copyOf(unverified);
    }

    void markUnverified(String alias) {
        unverified.add(alias);
    }

    void markVerified(String alias) {
        if (unverified.remove(alias)) {
            get(alias).ifPresent(verified::add);
        }
    }

    /** Returns the clusters that have ceased to be {@link #isUnverified unverified} since the last call. */
    List<RegisteredCluster> takeVerified() {
        List<RegisteredCluster> taken = List.copyOf(verified);
        verified.clear();
        return taken;
    }

    /** Returns a hash over all clusters. */
    long hash() {
        return hash;
    }

    private static List<String> addressesOf(@Nullable RegisteredCluster cluster) {
        if (cluster == null) {
            return List.of();
        }
        Master master = cluster.master();
        return Stream.concat(
                        Stream.of(
                                key(NAME, cluster.name(), cluster.alias()),
                                key(MASTER, master.address(), cluster.alias())),
                        Stream.of(master.address().host(), master.ipv4(), master.ipv6())
                                .filter(host -> !host.isEmpty())
                                .map(host -> hostKey(host) + master.address().port() + " " + cluster.alias()))
                .toList();
    }

    private static TenureStart startOf(RegisteredCluster cluster) {
        return new TenureStart(cluster.tenure().since().value(), cluster.alias());
    }

    /** Updates the hash and the indexes by address and by tenure. */
    private void updateIndexes(String alias, @Nullable RegisteredCluster before, @Nullable RegisteredCluster after) {
        List<String> current = addressesOf(after);
        addresses.addAll(current);
        addressesOf(before).stream()
                .filter(address -> !current.contains(address))
                .forEach(addresses::remove);
        hash -= hashes.getOrDefault(alias, 0L);
        hashes.compute(alias, (unused, old) -> after == null ? null : Snapshot.hash(after));
        hash += hashes.getOrDefault(alias, 0L);
        updateServerIndex(alias, serversOf(before), serversOf(after));
        monitoredServers.addAndGet(serversOf(after).size() - serversOf(before).size());
        if (after != null) {
            tenureStarts.add(startOf(after));
        }
        if (before != null && (after == null || !startOf(before).equals(startOf(after)))) {
            tenureStarts.remove(startOf(before));
        }
    }

    void put(RegisteredCluster cluster) {
        if (lookup.put(cluster.alias(), cluster) == null) {
            spellings.add(cluster.alias());
        }
        updateIndexes(cluster.alias(), byAlias.put(cluster.alias(), cluster), cluster);
        waiting.remove(cluster.alias());
        putIf(cluster.monitoring().isPresent(), monitored, cluster);
        putIf(cluster.needsReconciling(), toReconcile, cluster);
        boolean hasNoIp =
                cluster.master().ipv4().isEmpty() && cluster.master().ipv6().isEmpty();
        putIf(hasNoIp || cluster.tenure().rejected() != null, withWarning, cluster);
        if (cluster.monitoring().isEmpty()) {
            markVerified(cluster.alias());
        }
    }

    private static void putIf(
            boolean belongs, NavigableMap<String, RegisteredCluster> index, RegisteredCluster cluster) {
        if (belongs) {
            index.put(cluster.alias(), cluster);
        } else {
            index.remove(cluster.alias());
        }
    }

    void remove(String alias) {
        markVerified(alias);
        lookup.remove(alias);
        spellings.remove(alias);
        updateIndexes(alias, byAlias.remove(alias), null);
        waiting.remove(alias);
        monitored.remove(alias);
        toReconcile.remove(alias);
        withWarning.remove(alias);
    }
}
