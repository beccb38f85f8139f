package io.heliograph.failover.model;

import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.format.LocalOnly;
import io.heliograph.net.HostPort;
import java.util.Objects;
import org.apache.commons.lang3.StringUtils;
import org.jspecify.annotations.Nullable;

/**
 * The latest probe of one database server, by one node or merged from all nodes.
 *
 * @param writable whether it accepts writes
 * @param source the server that it replicates from, by its name in this cluster; null for none, {@link #UNKNOWN} if not
 *     reported
 * @param receiving whether replication from its source is running, not only configured
 * @param ageMillis time since the probe
 * @param sinceMillis time since its state or role last changed; 0 in a merged failure
 * @param note the replication lag, or the probe's or replication's error; for display
 * @param server the status that it reported; {@link ServerStatus#UNKNOWN} unless it is reachable
 * @param history the times of its earlier role changes
 * @param errant its errant transactions; empty unless set by {@code Divergence}
 */
public record ProbeResult(
        State state,
        boolean writable,
        @Nullable HostPort source,
        boolean receiving,
        long ageMillis,
        long sinceMillis,
        String note,
        ServerStatus server,
        ServerHistory history,
        @LocalOnly GtidSet errant) {

    /** Outcome of the probe. */
    public enum State {
        /** The probe succeeded. */
        REACHABLE,
        /** The server did not respond to this node or, in a merged result, to a majority of the nodes. */
        UNREACHABLE,
        /** Its host responded that nothing listens on the port; in a merged result, to every node that probed it. */
        REFUSING,
        /** The server responded with an error, such as "too many connections". */
        FAILED,
        /** Too few nodes have probed the server recently. */
        NOT_PROBED,
        /**
         * A different server responded, or one that has lost its data. No statement may run on it. Only direct reads
         * check this.
         */
        OTHER_IDENTITY,
        /** A rebuild may erase it, or has. Whatever it responds, only the rules of the rebuild may rely on that. */
        OUT_OF_SERVICE
    }

    /** Source of a PostgreSQL standby whose WAL receiver is disconnected, and so reports no source. */
    public static final HostPort UNKNOWN = new HostPort("unknown", 1);

    public static final ProbeResult NOT_PROBED = without(State.NOT_PROBED, "");

    private static final int MAX_NOTE = 200;

    /** Nodes do not send {@link #errant} to each other. */
    public ProbeResult {
        errant = Objects.requireNonNullElse(errant, GtidSet.NONE);
    }

    private static ProbeResult of(
            State state, boolean writable, @Nullable HostPort source, boolean receiving, String note) {
        return new ProbeResult(
                state, writable, source, receiving, 0, 0, note, ServerStatus.UNKNOWN, ServerHistory.NONE, GtidSet.NONE);
    }

    /** A successful probe, with an age of 0 and no server status. */
    public static ProbeResult reachable(boolean writable, @Nullable HostPort source, boolean receiving) {
        return of(State.REACHABLE, writable, source, receiving, "");
    }

    /** A result without a server status. */
    public static ProbeResult without(State state, String note) {
        return of(state, false, null, false, note);
    }

    /** The result of a probe that did not succeed. */
    public static ProbeResult failed(Outcome<?> outcome) {
        State state = switch (outcome.state()) {
            case UNREACHABLE -> State.UNREACHABLE;
            case REFUSED -> State.REFUSING;
            case NOT_SENT -> State.NOT_PROBED;
            case OK, ERROR -> State.FAILED;
        };
        String note = outcome.message();
        return without(state, StringUtils.left(note, MAX_NOTE));
    }

    /** The probe that has led to this result. */
    public Outcome<ServerStatus> toOutcome() {
        return switch (state) {
            case REACHABLE -> Outcome.ok(server);
            case UNREACHABLE -> Outcome.failed(Outcome.State.UNREACHABLE, note);
            case REFUSING -> Outcome.failed(Outcome.State.REFUSED, note);
            case FAILED, OTHER_IDENTITY, OUT_OF_SERVICE -> Outcome.failed(Outcome.State.ERROR, note);
            case NOT_PROBED -> Outcome.failed(Outcome.State.NOT_SENT, note);
        };
    }

    /** The result for a second address of a server. Its {@link #source} is the canonical address. */
    public static ProbeResult secondAddress(HostPort same, boolean writable) {
        return of(State.NOT_PROBED, writable, same, false, "is the same server as " + same);
    }

    /** Whether this is a result of {@link #secondAddress}. */
    public boolean isSecondAddress() {
        return state == State.NOT_PROBED && source != null;
    }

    public boolean isReachable() {
        return state == State.REACHABLE;
    }

    /** Whether privileged clients write to it although it is read-only. Only periodic probes can tell. */
    public boolean bypassesReadOnly() {
        return isReachable() && !writable && history.bypassesReadOnly();
    }

    /** Whether the server gave no sign of life: it is silent, or its port refuses connections. */
    public boolean isDown() {
        return state == State.UNREACHABLE || state == State.REFUSING;
    }

    /**
     * Whether it counts as down because its disk has stalled. The result of a server that is really down has no status,
     * and so no blocked writes.
     */
    public boolean isDownWithStalledDisk() {
        return isDown() && server.blockedWrites() != null;
    }

    /** This node's account on the server, as MySQL and MariaDB report it; empty for PostgreSQL. */
    public String account() {
        return server.settings().getOrDefault("account", "");
    }

    /** Whether its receiver (I/O) thread is connected to the source, even if its applier (SQL) thread has stopped. */
    public boolean isConnected() {
        return receiving
                || (!server.received().isEmpty() && server.sources().stream().anyMatch(ServerStatus.Source::isStarted));
    }

    /**
     * Whether it {@link #isConnected}, and its source has not fallen silent. Only periodic probes can tell the two
     * apart.
     */
    public boolean hearsSource() {
        return isConnected() && !history.isSourceSilent();
    }

    public ProbeResult withAge(long millis) {
        return withAge(millis, sinceMillis);
    }

    public ProbeResult withAge(long millis, long since) {
        return new ProbeResult(state, writable, source, receiving, millis, since, note, server, history, errant);
    }

    ProbeResult olderBy(long millis) {
        return withAge(ageMillis + millis, sinceMillis + millis).withHistory(history.olderBy(millis));
    }

    public ProbeResult withStatus(ServerStatus status) {
        return new ProbeResult(
                state, writable, source, receiving, ageMillis, sinceMillis, note, status, history, errant);
    }

    public ProbeResult withHistory(ServerHistory known) {
        return new ProbeResult(state, writable, source, receiving, ageMillis, sinceMillis, note, server, known, errant);
    }

    public ProbeResult withNote(String text) {
        return new ProbeResult(
                state, writable, source, receiving, ageMillis, sinceMillis, text, server, history, errant);
    }

    public ProbeResult withErrant(GtidSet transactions) {
        return new ProbeResult(
                state, writable, source, receiving, ageMillis, sinceMillis, note, server, history, transactions);
    }
}
