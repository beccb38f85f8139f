package io.heliograph.failover.sim;

import io.heliograph.command.failover.AcksFrom;
import io.heliograph.command.failover.FailoverLimit;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.failover.model.Hook;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/** The cluster that a {@link Simulation} starts with. Servers are numbered from 1, and {@code db1} is the master. */
public final class Setup {

    public final List<String> versions = new ArrayList<>();
    final List<Integer> dataCentres = new ArrayList<>();
    public final Set<Integer> noPromote = new TreeSet<>();
    final Set<Integer> delayed = new TreeSet<>();
    final Set<Integer> unmonitored = new TreeSet<>();
    public final Map<Integer, Integer> intermediateMasters = new TreeMap<>();
    public int requiredAcks;

    public @Nullable AcksFrom acksFrom = AcksFrom.ANY;

    public long maxDataLossMillis;
    /** The semi-sync timeout of an asynchronous cluster; 0 if it has no semi-sync. */
    public long ackTimeoutMillis;

    public FailoverPolicy.Timing timing = FailoverPolicy.Timing.DEFAULT;
    public boolean isAutomatic = true;
    public boolean isStrict;

    /** Whether the nodes have the hooks of a rebuild, and MySQL has the clone plugin. */
    public boolean canRebuild;

    public boolean isAutoRebuild;
    public FailoverLimit limit = FailoverLimit.DEFAULT;

    /** Whether the servers start without semi-sync and with long timeouts, so that the leader must set them up. */
    public boolean hasDefaults;

    /** Whether the master is published as {@link SimServers#VIRTUAL}, which is monitored as well. */
    public boolean hasVirtualAddress;

    public boolean isSameDcOnly;
    public boolean hasEvents;

    /** As during a rolling upgrade. */
    public boolean staysAtFirstLevel;

    /** Whether the monitoring user may read the heartbeats of a MySQL replica. */
    public boolean showsHeartbeats = true;

    /** Whether each node knows its data centre. */
    public boolean hasDeclaredNodes = true;

    public Duration replicaInterval = Duration.ofSeconds(1);
    /** Off by default, because the frequent probes of a small fleet slow the simulation down. */
    public boolean isSmallFleet;

    public Duration blankAfter = Duration.ZERO;
    /** Which nodes have the hooks in their configuration. */
    public IntPredicate hasHooks = node -> true;

    private final Map<Hook, SimHooks.Behaviour> hooks = new EnumMap<>(Hook.class);

    private Setup(String version, int servers) {
        for (int i = 0; i < servers; i++) {
            versions.add(version);
            dataCentres.add(i % Network.DATA_CENTRES);
        }
    }

    /** Lossless automatic failover, with one ACK for each commit. */
    public static Setup semiSync(String version, int servers) {
        return new Setup(version, servers).requiredAcks(1);
    }

    /** Automatic failover with a maximum data loss of five seconds. */
    public static Setup asynchronous(String version, int servers) {
        Setup setup = new Setup(version, servers);
        setup.maxDataLossMillis = 5_000;
        return setup;
    }

    public Setup requiredAcks(int count) {
        requiredAcks = count;
        return this;
    }

    /** Semi-sync with an ordinary timeout. The replicas have it in their configuration files. */
    public Setup ackTimeout(long millis) {
        ackTimeoutMillis = millis;
        return this;
    }

    public Setup timing(long delayMillis, long cooldownMillis) {
        timing = new FailoverPolicy.Timing(delayMillis, timing.stallTimeoutMillis(), cooldownMillis);
        return this;
    }

    public Setup stallTimeout(long millis) {
        timing = new FailoverPolicy.Timing(timing.delayMillis(), millis, timing.cooldownMillis());
        return this;
    }

    public Setup acksFromOtherDataCentre() {
        acksFrom = AcksFrom.OTHER_DATA_CENTRE;
        return this;
    }

    public boolean areNeighbours(SimServer one, SimServer other) {
        return dataCentres.get(one.index()).equals(dataCentres.get(other.index()));
    }

    public Setup strict() {
        isStrict = true;
        return this;
    }

    public Setup rebuild() {
        canRebuild = true;
        return this;
    }

    public Setup autoRebuild() {
        isAutoRebuild = true;
        return rebuild();
    }

    public Setup defaults() {
        hasDefaults = true;
        return this;
    }

    public Setup manual() {
        isAutomatic = false;
        return this;
    }

    public Setup virtualAddress() {
        hasVirtualAddress = true;
        return this;
    }

    /** The server's own address is not among those of the cluster. */
    public Setup unmonitored(int server) {
        unmonitored.add(server);
        return this;
    }

    public boolean isMonitored(SimServer server) {
        return !unmonitored.contains(server.index() + 1);
    }

    Monitoring.Kind kind() {
        return versions.contains(SimServer.POSTGRESQL) ? Monitoring.Kind.POSTGRESQL : Monitoring.Kind.MYSQL;
    }

    public Setup version(int server, String version) {
        versions.set(server - 1, version);
        return this;
    }

    /** Data centres are numbered from 0, like the nodes. */
    public Setup dataCentre(int server, int dataCentre) {
        dataCentres.set(server - 1, dataCentre);
        return this;
    }

    public Setup undeclaredNodes() {
        hasDeclaredNodes = false;
        return this;
    }

    public Setup noPromote(int server) {
        noPromote.add(server);
        return this;
    }

    /** The server applies with a delay of an hour, sends no ACKs, and is never promoted. */
    public Setup delayed(int server) {
        delayed.add(server);
        return noPromote(server);
    }

    public Setup below(int server, int intermediateMaster) {
        intermediateMasters.put(server, intermediateMaster);
        return this;
    }

    public Setup hook(Hook hook, SimHooks.Behaviour behaviour) {
        hooks.put(hook, behaviour);
        return this;
    }

    public Set<Hook> hooks() {
        return hooks.keySet();
    }

    Set<Hook> hooksOn(int node) {
        Set<Hook> all = new TreeSet<>(hooks());
        all.addAll(canRebuild ? Set.of(Hook.PRE_REBUILD, Hook.REBUILD) : Set.of());
        return hasHooks.test(node) ? all : Set.of();
    }

    public SimHooks.Behaviour behaviour(Hook hook) {
        return Objects.requireNonNull(hooks.get(hook));
    }

    /** Whether a hook powers the master off before it is replaced. */
    public boolean hasFencingHook() {
        return hooks.containsKey(Hook.FENCE);
    }

    /** The master has the scheduled events {@code shop.purge}, and {@code shop.off}, which is disabled. */
    public Setup events() {
        hasEvents = true;
        return this;
    }

    public boolean sendsAcks(int server) {
        return (requiredAcks > 0 || ackTimeoutMillis > 0)
                && !delayed.contains(server)
                && !intermediateMasters.containsKey(server);
    }

    @Override
    public String toString() {
        return "versions " + versions + ", data centres " + dataCentres + ", ACKs " + requiredAcks + " from "
                + acksFrom + ", maximum loss "
                + maxDataLossMillis + " ms, " + (isAutomatic ? "automatic" : "manual") + ", no-promote " + noPromote
                + ", delayed " + delayed + ", below " + intermediateMasters + ", same DC only " + isSameDcOnly
                + ", strict " + isStrict + ", rebuild " + canRebuild
                + ", auto-rebuild " + isAutoRebuild + ", limit " + limit.count()
                + ", shows heartbeats " + showsHeartbeats + ", defaults " + hasDefaults + ", events " + hasEvents
                + ", blank after " + blankAfter
                + ", declared nodes " + hasDeclaredNodes + ", virtual address " + hasVirtualAddress + ", unmonitored "
                + unmonitored
                + ", hooks " + hooks + ", ACK timeout " + ackTimeoutMillis + " ms, " + timing;
    }
}
