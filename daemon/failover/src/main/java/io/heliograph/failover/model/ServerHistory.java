package io.heliograph.failover.model;

import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * When a database server was last seen in each role. Times are ages in milliseconds; {@link #NEVER} if the event was
 * not seen.
 *
 * @param written its status when it was last writable
 * @param received its status when it last replicated
 * @param aliveMillis last probe that found it writable
 * @param sentMillis last time that a replica received new events from it while it was unreachable for the node
 * @param receivedMillis last probe that found it replicating
 * @param repointedMillis first probe with its current source
 * @param previousSource its previous source; null for none
 * @param changedMillis first probe with the current value of {@link ProbeResult#writable}
 * @param isWritable whether it was writable in the last successful probe
 * @param source its source in that probe; null for none
 * @param isReplaced whether a different server, or one that has lost transactions, is writable at its address
 * @param bypassesReadOnly whether, up to its last successful probe, it kept committing although it was read-only and
 *     had no source
 * @param silenceMillis not an age: for how long, up to its last probe, it had received neither an event nor a heartbeat
 *     from its source. It is measured between two probes, and a MySQL replica reports its start; 0 unless both had a
 *     {@link ServerStatus#receiverProgress}, or the source {@link #isSourceSilent was silent} when the connection ended
 * @param maxWaitingCommits how many of the transactions in {@code written} can have been waiting for a semi-sync ACK;
 *     null unless its commits are known to have needed one
 */
public record ServerHistory(
        ServerStatus written,
        ServerStatus received,
        long aliveMillis,
        long sentMillis,
        long receivedMillis,
        long repointedMillis,
        @Nullable HostPort previousSource,
        long changedMillis,
        boolean isWritable,
        @Nullable HostPort source,
        boolean isReplaced,
        boolean bypassesReadOnly,
        long silenceMillis,
        @Nullable Long maxWaitingCommits) {

    /** Older than everything else. */
    public static final long NEVER = Long.MAX_VALUE / 4;

    /** Eight missed heartbeats, and as long as a node waits for a probe. */
    private static final long SILENT_AFTER_MILLIS = 2_000;

    static final ServerHistory NONE = new ServerHistory(
            ServerStatus.UNKNOWN,
            ServerStatus.UNKNOWN,
            NEVER,
            NEVER,
            NEVER,
            NEVER,
            null,
            NEVER,
            false,
            null,
            false,
            false,
            0,
            null);

    /** How many of these transactions of the server have ended, at least, rather than waited for a semi-sync ACK. */
    public long countCompleted(GtidSet transactions) {
        return maxWaitingCommits == null
                ? transactions.size()
                : Math.max(0, transactions.intersection(written.executed()).size() - maxWaitingCommits);
    }

    /** Whether this replica has lost its source, even if its receiver has not timed out yet. */
    public boolean isSourceSilent() {
        return silenceMillis >= SILENT_AFTER_MILLIS;
    }

    /**
     * Takes {@link #written} from the node that last saw the server writable, if one has. The ages stay as they are.
     */
    public ServerHistory withLastWritableStatusFrom(Collection<ServerHistory> others) {
        // a status that comes from the Raft log has no id
        List<ServerHistory> seen = others.stream()
                .filter(other ->
                        other.aliveMillis < NEVER && !other.written.id().isEmpty())
                .toList();
        ServerHistory last = seen.isEmpty() ? this : latest(seen, ServerHistory::aliveMillis);
        return new ServerHistory(
                last.written,
                received,
                aliveMillis,
                sentMillis,
                receivedMillis,
                repointedMillis,
                previousSource,
                changedMillis,
                isWritable,
                source,
                isReplaced,
                bypassesReadOnly,
                silenceMillis,
                last.maxWaitingCommits);
    }

    ServerHistory olderBy(long millis) {
        return new ServerHistory(
                written,
                received,
                older(aliveMillis, millis),
                older(sentMillis, millis),
                older(receivedMillis, millis),
                older(repointedMillis, millis),
                previousSource,
                older(changedMillis, millis),
                isWritable,
                source,
                isReplaced,
                bypassesReadOnly,
                silenceMillis,
                maxWaitingCommits);
    }

    private static long older(long age, long millis) {
        return age >= NEVER ? NEVER : age + millis;
    }

    /**
     * Merges the histories that several nodes have of one server.
     *
     * @param newest the history of the node with the latest successful probe; null if there is none
     */
    static ServerHistory merge(Collection<ServerHistory> histories, @Nullable ServerHistory newest) {
        List<ServerHistory> current = histories.stream()
                .filter(history -> newest == null
                        || (history.isWritable == newest.isWritable && Objects.equals(history.source, newest.source)))
                .toList();
        ServerHistory alive = latest(histories, ServerHistory::aliveMillis);
        ServerHistory replicating = latest(histories, ServerHistory::receivedMillis);
        // some nodes see a change late, and a restarted node misses it
        ServerHistory repointed = earliest(current, ServerHistory::repointedMillis);
        return new ServerHistory(
                alive.written,
                replicating.received,
                alive.aliveMillis,
                latest(histories, ServerHistory::sentMillis).sentMillis,
                replicating.receivedMillis,
                repointed.repointedMillis,
                repointed.previousSource,
                earliest(current, ServerHistory::changedMillis).changedMillis,
                newest != null && newest.isWritable,
                newest == null ? null : newest.source,
                histories.stream().anyMatch(ServerHistory::isReplaced),
                newest != null && newest.bypassesReadOnly,
                newest == null ? 0 : longestSilence(histories, newest),
                alive.maxWaitingCommits);
    }

    /**
     * Another node may have seen the silence begin earlier. It is the same one if that node last probed the replica
     * during it.
     */
    private static long longestSilence(Collection<ServerHistory> histories, ServerHistory newest) {
        return histories.stream()
                .filter(other ->
                        newest.silenceMillis > 0 && other.receivedMillis < newest.receivedMillis + newest.silenceMillis)
                .mapToLong(ServerHistory::silenceMillis)
                .reduce(newest.silenceMillis, Math::max);
    }

    private static ServerHistory earliest(Collection<ServerHistory> histories, ToLongFunction<ServerHistory> age) {
        return histories.stream()
                .filter(history -> age.applyAsLong(history) < NEVER)
                .max(Comparator.comparingLong(age))
                .orElse(NONE);
    }

    private static ServerHistory latest(Collection<ServerHistory> histories, ToLongFunction<ServerHistory> age) {
        return histories.isEmpty() ? NONE : Collections.min(histories, Comparator.comparingLong(age));
    }

    /** Builds the histories of a cluster's servers from one node's probes. */
    public static final class Tracker {

        /** A replica's own clock adds the silence before the first probe; a clock that jumps adds at most this. */
        private static final long MAX_UNSEEN_SILENCE_MILLIS = 400;

        private static final Duration QUIET_PERIOD = Duration.ofSeconds(5);

        /** The components of one address's history, with a moment for each age; null for never. */
        private static final class Entry {
            private ServerStatus written = ServerStatus.UNKNOWN;
            private ServerStatus received = ServerStatus.UNKNOWN;
            private @Nullable Moment aliveAt;
            private @Nullable Moment sentAt;
            private @Nullable Moment receivedAt;
            private @Nullable Moment repointedAt;
            private @Nullable HostPort previousSource;
            private @Nullable Moment changedAt;
            private boolean isWritable;
            private @Nullable HostPort source;
            private boolean isReplaced;
            /** The status from the last successful probe. */
            private @Nullable ServerStatus last;

            private @Nullable Moment unreachableSince;

            /**
             * When it was last seen to commit despite {@code read_only}; null once it has been quiet for
             * {@link #QUIET_PERIOD}.
             */
            private @Nullable Moment bypassedAt;

            /** The end of the first probe with the current {@link ServerStatus#receiverProgress}; null without one. */
            private @Nullable Moment heardAt;

            private long silenceMillis;
            private @Nullable Long maxWaitingCommits;
        }

        private final Map<HostPort, Entry> servers = new HashMap<>();

        /**
         * Records a probe.
         *
         * @param known the known servers of the cluster, as recorded in the Raft log
         * @param at the start of a successful probe, or the end of a failed one
         * @param end when its result arrived
         */
        public void add(HostPort address, ProbeResult probe, Map<HostPort, ServerStatus> known, Moment at, Moment end) {
            Entry entry = servers.computeIfAbsent(address, unused -> new Entry());
            if (probe.isSecondAddress() && probe.writable()) {
                // a probe through a second address shows that the server is alive
                Entry same = servers.computeIfAbsent(probe.source(), unused -> new Entry());
                same.aliveAt = at;
                same.unreachableSince = null;
            }
            boolean isUnreachable = probe.isDown();
            entry.unreachableSince = isUnreachable ? Objects.requireNonNullElse(entry.unreachableSince, at) : null;
            recordSilence(entry, probe, at, end);
            if (!probe.isReachable()) {
                return;
            }
            // a PostgreSQL standby that is disconnected does not report its source
            boolean isSourceUnknown = ProbeResult.UNKNOWN.equals(probe.source());
            HostPort source = isSourceUnknown ? entry.source : probe.source();
            // replication from another cluster does not count
            boolean isReceiving = probe.receiving() && (source == null || known.containsKey(source));
            if (source != null && !source.equals(address) && !probe.server().hasStalledSource()) {
                recordSourceActivity(servers.get(source), entry, probe);
            }
            recordData(entry, probe, isReceiving, accepted(address, probe.server(), known), at);
            recordBypass(entry, probe.server(), at);
            recordRole(entry, probe, source, at);
            entry.last = isSourceUnknown && entry.last != null
                    ? probe.server().with(probe.writable(), entry.last.sources())
                    : probe.server();
        }

        /**
         * What the Raft log says of the server at this address. A virtual address can lead to another server of the
         * cluster.
         */
        private @Nullable ServerStatus accepted(
                HostPort address, ServerStatus server, Map<HostPort, ServerStatus> known) {
            return Stream.concat(Stream.of(address), known.keySet().stream().filter(each -> wasSeenAt(each, server)))
                    .flatMap(each -> Stream.ofNullable(known.get(each)))
                    .filter(each -> !each.runId().isEmpty() && server.isSameRun(each))
                    .findFirst()
                    .orElse(known.get(address));
        }

        /** Compares IDs, because MySQL and MariaDB start times have a resolution of one second. */
        private boolean wasSeenAt(HostPort address, ServerStatus server) {
            Entry entry = servers.get(address);
            ServerStatus last = entry == null ? null : entry.last;
            return server.timeline() > 0 || (last != null && last.id().equals(server.id()));
        }

        /** Records what the server has written or received, unless it has lost transactions. */
        private static void recordData(
                Entry entry, ProbeResult probe, boolean isReceiving, @Nullable ServerStatus accepted, Moment at) {
            ServerStatus server = probe.server().withoutRole();
            if (entry.last == null && accepted != null) {
                entry.written = accepted; // this node has restarted
            }
            boolean isAccepted = accepted != null && server.isSameRun(accepted);
            // compare only once per start: new transactions may reuse the sequence numbers of lost ones
            boolean isCompared = !probe.writable() || (entry.last != null && server.isSameRun(entry.last));
            entry.isReplaced = !isAccepted && (isCompared ? entry.isReplaced : !hasKeptData(entry, server));
            if (probe.writable() && !entry.isReplaced) {
                entry.written = server;
                entry.maxWaitingCommits = probe.server().maxWaitingCommits();
                entry.aliveAt = at;
            }
            if (isReceiving) {
                entry.receivedAt = at;
                // a former master may have received nothing yet, so that any data would continue that
                boolean isForeign = server.executed().isUnrelatedTo(entry.written.executed());
                if (isAccepted || (server.continues(entry.received) && !isForeign)) {
                    entry.received = server;
                    entry.isReplaced = false;
                }
            }
        }

        /** Whether a server has what it last wrote and, if it has been a replica since, what it last received. */
        private static boolean hasKeptData(Entry entry, ServerStatus server) {
            boolean wasReplica =
                    entry.receivedAt != null && (entry.aliveAt == null || entry.receivedAt.isAfter(entry.aliveAt));
            return server.continues(entry.written) && (!wasReplica || server.continues(entry.received));
        }

        private static void recordSilence(Entry entry, ProbeResult probe, Moment start, Moment end) {
            ServerStatus last = Objects.requireNonNullElse(entry.last, ServerStatus.UNKNOWN);
            ServerStatus now = probe.server();
            Optional<String> heard = now.receiverProgress();
            boolean hasHeardNothing = probe.isConnected()
                    ? heard.isPresent() && heard.equals(last.receiverProgress())
                    : entry.silenceMillis >= SILENT_AFTER_MILLIS;
            if (entry.heardAt != null && hasHeardNothing && now.isSameRun(last) && now.hasSourcesOf(last)) {
                long measured = Math.max(0, start.since(entry.heardAt).toMillis());
                entry.silenceMillis = Math.clamp(now.quietMillis(), measured, measured + MAX_UNSEEN_SILENCE_MILLIS);
            } else {
                entry.heardAt = heard.isPresent() ? end : null;
                entry.silenceMillis = 0;
            }
        }

        private static void recordBypass(Entry entry, ServerStatus server, Moment at) {
            ServerStatus last = entry.last;
            if (last == null || !server.isSameRun(last) || !mustNotCommit(last) || !mustNotCommit(server)) {
                entry.bypassedAt = null;
            } else if (!last.executed().contains(server.originated())) {
                entry.bypassedAt = at;
            } else if (entry.bypassedAt != null && at.isAfter(entry.bypassedAt.plus(QUIET_PERIOD))) {
                entry.bypassedAt = null;
            }
        }

        private static boolean mustNotCommit(ServerStatus server) {
            return !server.isWritable() && server.sources().isEmpty();
        }

        /** Records a change of the source or of writability. The first probe cannot tell when either began. */
        private static void recordRole(Entry entry, ProbeResult probe, @Nullable HostPort source, Moment at) {
            ServerStatus last = entry.last;
            ServerStatus server = probe.server();
            // detect a reassigned virtual IP; PostgreSQL servers share one ID, so compare timelines too
            boolean isOtherServer = last != null
                    && (!last.id().equals(server.id())
                            || (server.timeline() > last.timeline() && !server.isSameRun(last)));
            // the canonical name of an unchanged source changes when a virtual IP is reassigned
            if (!Objects.equals(source, entry.source) && (last == null || !last.hasSourcesOf(server))) {
                entry.repointedAt = last == null || isOtherServer ? null : at;
                entry.previousSource = entry.source;
            }
            if (last != null && (probe.writable() != entry.isWritable || isOtherServer)) {
                entry.changedAt = at;
            }
            entry.isWritable = probe.writable();
            entry.source = source;
        }

        /** Records whether a replica still receives new events from a source that is unreachable for this node. */
        private static void recordSourceActivity(@Nullable Entry source, Entry replica, ProbeResult probe) {
            if (source == null || replica.last == null) {
                return;
            }
            String before = replica.last.received();
            String now = probe.server().received();
            if (probe.receiving()
                    && source.unreachableSince != null
                    && replica.receivedAt != null
                    && replica.receivedAt.isAfter(source.unreachableSince)
                    && !before.equals(now)) {
                source.sentAt = replica.receivedAt;
            } else if (!probe.receiving() && !before.isEmpty() && now.isEmpty()) {
                source.sentAt = null; // the replica has lost its connection to the source too
            }
        }

        public void retain(Collection<HostPort> addresses) {
            servers.keySet().retainAll(addresses);
        }

        public ServerHistory of(HostPort address, Moment now) {
            Entry entry = servers.get(address);
            if (entry == null) {
                return NONE;
            }
            return new ServerHistory(
                    entry.written,
                    entry.received,
                    age(entry.aliveAt, now),
                    age(entry.sentAt, now),
                    age(entry.receivedAt, now),
                    age(entry.repointedAt, now),
                    entry.previousSource,
                    age(entry.changedAt, now),
                    entry.isWritable,
                    entry.source,
                    entry.isReplaced,
                    entry.bypassedAt != null,
                    entry.silenceMillis,
                    entry.maxWaitingCommits);
        }

        private static long age(@Nullable Moment event, Moment now) {
            return event == null ? NEVER : now.millisSince(event);
        }
    }
}
