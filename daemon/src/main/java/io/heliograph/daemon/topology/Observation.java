package io.heliograph.daemon.topology;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.heliograph.db.History;
import io.heliograph.db.Server;
import io.heliograph.net.HostPort;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What one node, or the group, knows about a database server of a cluster.
 *
 * @param writable whether it accepts writes
 * @param source the server that it replicates from, by its name in this cluster; null for none, {@link #UNKNOWN} if it does not say
 * @param receiving whether it receives from its source now; being configured to is not enough
 * @param ageMillis time since the server was asked
 * @param sinceMillis time since it has been like this; for people
 * @param note lag, or why there is no answer, or no replication; for people
 * @param server what it says
 * @param past what is remembered of it
 * @param own of a replica: transactions that began there, and that no other server has
 */
public record Observation(
        State state,
        boolean writable,
        @Nullable HostPort source,
        boolean receiving,
        long ageMillis,
        long sinceMillis,
        String note,
        @JsonProperty("facts") Server server,
        Past past,
        @JsonIgnore History own) {

    /** State of a server. */
    public enum State {
        /** It answered. */
        SEEN,
        /** It did not respond: to one node, or to a majority of them. */
        GONE,
        /** It responded, but not with its role, for example "too many connections". */
        UNCLEAR,
        /** Too few nodes asked it lately. */
        NOT_ASKED
    }

    /** Source of a PostgreSQL standby without a connection, which does not name it. */
    public static final HostPort UNKNOWN = new HostPort("unknown", 1);

    /** Nodes do not send {@link #own} to each other. */
    public Observation {
        own = Objects.requireNonNullElse(own, History.NONE);
    }

    /** An answer. */
    public static Observation seen(boolean writable, @Nullable HostPort source, boolean receiving) {
        return new Observation(
                State.SEEN, writable, source, receiving, 0, 0, "", Server.UNKNOWN, Past.NONE, History.NONE);
    }

    static Observation without(State state, String note) {
        return new Observation(state, false, null, false, 0, 0, note, Server.UNKNOWN, Past.NONE, History.NONE);
    }

    /** An address that leads to the same server as another one, which is the source here. */
    static Observation alias(HostPort same, boolean writable) {
        return new Observation(
                State.NOT_ASKED,
                writable,
                same,
                false,
                0,
                0,
                "is the same server as " + same,
                Server.UNKNOWN,
                Past.NONE,
                History.NONE);
    }

    /** Whether the address leads to a server that has another name here. */
    boolean isAlias() {
        return state == State.NOT_ASKED && source != null;
    }

    public boolean isSeen() {
        return state == State.SEEN;
    }

    /** The account that this node has there, as MySQL and MariaDB write it; empty for others. */
    public String account() {
        return server.settings().getOrDefault("account", "");
    }

    /** Whether its source sends to it. It may not apply that, for example after an error. */
    public boolean isConnected() {
        return receiving
                || (!server.received().isEmpty() && server.sources().stream().anyMatch(Server.Source::isStarted));
    }

    Observation withAge(long millis) {
        return withAge(millis, sinceMillis);
    }

    Observation withAge(long millis, long since) {
        return new Observation(state, writable, source, receiving, millis, since, note, server, past, own);
    }

    Observation olderBy(long millis) {
        return withAge(ageMillis + millis, sinceMillis + millis).with(past.olderBy(millis));
    }

    public Observation with(Server answer) {
        return new Observation(state, writable, source, receiving, ageMillis, sinceMillis, note, answer, past, own);
    }

    Observation with(Past known) {
        return new Observation(state, writable, source, receiving, ageMillis, sinceMillis, note, server, known, own);
    }

    Observation with(String text) {
        return new Observation(state, writable, source, receiving, ageMillis, sinceMillis, text, server, past, own);
    }

    public Observation with(History transactions) {
        return new Observation(
                state, writable, source, receiving, ageMillis, sinceMillis, note, server, past, transactions);
    }
}
