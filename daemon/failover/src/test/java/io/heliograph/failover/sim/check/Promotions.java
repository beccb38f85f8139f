package io.heliograph.failover.sim.check;

import io.heliograph.core.condition.Condition;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.SimServer.Transaction;
import io.heliograph.failover.sim.SimServers;
import io.heliograph.failover.sim.Simulation;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Checks S5 for a cluster that {@link OtherTools} manage: the nodes publish only a server that was promoted, that has
 * not lost its data since, and that was not promoted before the published one. They return to a virtual address that
 * leads to the published server.
 *
 * <h2>Exemptions</h2>
 *
 * {@code docs/reference/topology.md} lists them as limits.
 *
 * <ol>
 *   <li>A replica that an operator makes writable counts as promoted until all nodes have reached it and the writable
 *       master for one probe interval and {@link #DECISION_MILLIS}. {@link Accidents} make no such replica while the
 *       master is down or read-only.
 *   <li>A hook is trusted if the server that it reports lacks only the master's last transactions
 *       ({@link #RECENT_MILLIS}, {@link #KNOWN_MILLIS}); or, unless the master is healthy, only so many of those that
 *       another replica has.
 *   <li>A point-in-time recovery of PostgreSQL begins a timeline, as a promotion does. It counts as a writable replica
 *       in both cases.
 *   <li>A promoted server may be published for {@link #DECISION_MILLIS} after it has lost its data. The master's
 *       condition then says so.
 *   <li>{@link Accidents} duplicate no id of an unmonitored server, nor of one that has started in the same second.
 * </ol>
 *
 * <p>Two more servers count as promoted, and the product warns of neither: the tool's candidate, if it has its data and
 * an accident makes it writable before the tool does; and the server from which the operators have rebuilt all others
 * at the end of a history. A candidate that has crashed counts for as long as it keeps a replica that was repointed.
 */
public final class Promotions {

    private static final long TICK_MILLIS = 100;

    /** The time from the nodes' last probe of a server to a publication that rests on it. */
    private static final long DECISION_MILLIS = 3_000;

    /** A report is valid for four seconds on the node that got it. */
    private static final long REPORT_MILLIS = 4_000 + DECISION_MILLIS;

    /** A reported server may lack the transactions of this time. */
    private static final long RECENT_MILLIS = 20_000;

    /**
     * The same if the master was demoted, or the server has a new timeline: a detached replica stays known for a
     * minute.
     */
    private static final long KNOWN_MILLIS = 70_000;

    private static final long RETURN_MILLIS = 30_000;

    private final Simulation sim;

    /** The published server, and those that were promoted after it, in order. */
    private final List<SimServer> promoted = new ArrayList<>();

    /** When each server's data was replaced, unless it was promoted or rebuilt since. */
    private final Map<SimServer, Long> lostAt = new HashMap<>();

    /** For how long the nodes have seen each writable copy beside the writable master, until that is enough. */
    private final Map<SimServer, Long> unnoticed = new HashMap<>();

    private final Map<SimServer, Long> reportedAt = new HashMap<>();

    /** The transactions that each server had when it last lost its data. */
    private final Map<SimServer, List<Transaction>> lostData = new HashMap<>();

    /** The PostgreSQL servers whose restore has ended with a new timeline. */
    private final Set<SimServer> recovered = new HashSet<>();

    /** The replica that the tool is about to promote, and to which it may have repointed the others. */
    private @Nullable SimServer chosen;

    /** The candidate that was down when the tool came to promote it; null after any later promotion. */
    private @Nullable SimServer abandoned;

    private long unusedMillis;
    private long acceptedMillis;

    public Promotions(Simulation sim) {
        this.sim = sim;
        promoted.add(sim.master());
        sim.safety.onManagedByOtherTools(this);
        sim.every(TICK_MILLIS, this::tick);
    }

    /** The server that was promoted last. */
    public SimServer master() {
        return promoted.get(promoted.size() - 1);
    }

    public boolean hasLostData(SimServer server) {
        return lostAt.containsKey(server);
    }

    public void onPromoted(SimServer server) {
        abandoned = null;
        promoted.add(server);
        onRebuilt(server);
    }

    /** @param server null when the tool's failover has ended */
    public void onChosen(@Nullable SimServer server) {
        abandoned = chosen != null && !chosen.isRunning() ? chosen : abandoned;
        chosen = server;
    }

    /** A server has become writable, and is not meant to be the master. */
    public void onCopied(SimServer server) {
        unnoticed.put(server, 0L);
    }

    public void onReported(SimServer server) {
        reportedAt.put(server, sim.now());
    }

    /** Call before the server's data is replaced. */
    public void onDataLost(SimServer server) {
        recovered.remove(server);
        if (lostAt.putIfAbsent(server, sim.now()) == null) {
            lostData.put(server, server.backUp().binlog());
        }
    }

    /** A point-in-time recovery of PostgreSQL has ended. */
    public void onRecovered(SimServer server) {
        recovered.add(server);
        onCopied(server);
    }

    public void onRebuilt(SimServer server) {
        recovered.remove(server);
        lostAt.remove(server);
        lostData.remove(server);
    }

    /** The operator has published a server, or has acknowledged its data. */
    public void onAccepted() {
        promoted.clear();
        onPromoted(sim.master());
    }

    /** The nodes have published a master. */
    void onDetected() {
        SimServer server = sim.master();
        boolean keepsRepointedReplica =
                server == abandoned && sim.servers.all().stream().anyMatch(each -> each.source() == server);
        if ((server == chosen || keepsRepointedReplica) && server.isWritable() && !hasLostData(server)) {
            onPromoted(server); // an accident has made it writable a moment before the tool would have
        }
        boolean isIntact = sim.now() - lostAt.getOrDefault(server, sim.now()) < DECISION_MILLIS;
        if (server == promoted.get(0) || (promoted.contains(server) && isIntact)) {
            advanceTo(server);
            return;
        }
        boolean isReported = sim.now() - reportedAt.getOrDefault(server, -REPORT_MILLIS) < REPORT_MILLIS;
        sim.check(
                (unnoticed.containsKey(server) && (isIntact || recovered.contains(server)))
                        || (isReported && isUpToDate(server)),
                "S5: " + server + " is published" + (isIntact ? "" : " without its data") + ", but the masters were "
                        + promoted);
        sim.trace(server + " cannot be told from a promoted server");
        onAccepted();
    }

    private void advanceTo(SimServer server) {
        promoted.subList(0, promoted.indexOf(server)).clear();
    }

    private boolean isUpToDate(SimServer server) {
        SimServer old = promoted.get(0);
        List<Transaction> all = lostData.getOrDefault(old, old.backUp().binlog());

        List<Transaction> lacking =
                all.stream().filter(each -> !server.has(each)).toList();
        boolean mayBeOlder =
                recovered.contains(server) || (!hasLostData(server) && (server.isPostgres() || !old.isWritable()));
        // a master that was promoted without a reset can still receive from its predecessor, which is no replica
        List<SimServer> replicas = sim.servers.all().stream()
                .filter(each -> each != old && each != server && each != old.source())
                .toList();
        return span(lacking, each -> true) <= (mayBeOlder ? KNOWN_MILLIS : RECENT_MILLIS)
                || (!replicas.isEmpty()
                        && !(old.isWritable() && !hasLostData(old) && isSeenByAll(old))
                        && replicas.stream().allMatch(replica -> span(lacking, replica::has) <= RECENT_MILLIS));
    }

    /** The time in which the matching transactions were written. */
    private static long span(List<Transaction> transactions, Predicate<Transaction> filter) {
        List<Transaction> some = transactions.stream().filter(filter).toList();
        return some.isEmpty()
                ? 0
                : some.get(some.size() - 1).time() - some.get(0).time();
    }

    boolean isSeenByAll(SimServer server) {
        return !server.isOutOfConnections() && sim.nodes.stream().allMatch(node -> node.reaches(server));
    }

    private void tick() {
        SimServer published = sim.master();
        HostPort address = sim.cluster().master().address();
        boolean isHealthy = published.isWritable()
                && !hasLostData(published)
                && isSeenByAll(published)
                && !sim.servers.isDown(address);
        long noticeMillis = sim.setup.replicaInterval.toMillis() + DECISION_MILLIS;
        unnoticed.replaceAll((copy, millis) -> isHealthy && isSeenByAll(copy) ? millis + TICK_MILLIS : 0);
        unnoticed.values().removeIf(millis -> millis > noticeMillis);
        if (sim.setup.hasVirtualAddress) {
            checkVirtualAddress(published, address.equals(SimServers.VIRTUAL), isHealthy);
        }
    }

    /**
     * Applications may be unable to reach a server's own address. The nodes cannot identify a server that they do not
     * monitor, and show a condition instead.
     */
    private void checkVirtualAddress(SimServer published, boolean isInUse, boolean isHealthy) {
        boolean isUseful = sim.servers.get(SimServers.VIRTUAL) == published
                && !sim.servers.isDown(SimServers.VIRTUAL)
                && isSeenByAll(published)
                && sim.log.leader() != null
                && (sim.leader().status() == null || sim.status().condition() != Condition.MASTER_UNMONITORED);
        unusedMillis = isUseful && !isInUse ? unusedMillis + TICK_MILLIS : 0;
        sim.check(unusedMillis < RETURN_MILLIS, "the virtual address leads to " + published + ", and is not published");
        acceptedMillis = isUseful && isInUse && isHealthy && isAccepted() ? acceptedMillis + TICK_MILLIS : 0;
        if (acceptedMillis > DECISION_MILLIS && promoted.contains(published)) {
            advanceTo(published); // the address was reassigned, so that nothing had to be published
        }
    }

    private boolean isAccepted() {
        return sim.leader().status() != null && sim.status().condition() != Condition.DATA_CHANGED;
    }
}
