package io.heliograph.daemon.ha.model;

import io.heliograph.daemon.db.ServerStatus;
import io.heliograph.net.HostPort;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * When a database server was last seen in each role. Times are ages in milliseconds; {@link #NEVER} if the event was not seen.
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
        boolean isReplaced) {

    /** Older than everything else. */
    public static final long NEVER = Long.MAX_VALUE / 4;

    static final ServerHistory NONE = new ServerHistory(
            ServerStatus.UNKNOWN, ServerStatus.UNKNOWN, NEVER, NEVER, NEVER, NEVER, null, NEVER, false, null, false);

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
                isReplaced);
    }

    private static long older(long age, long millis) {
        return age >= NEVER ? NEVER : age + millis;
    }

    private ServerHistory with(long alive, long sent) {
        return new ServerHistory(
                written,
                received,
                alive,
                sent,
                receivedMillis,
                repointedMillis,
                previousSource,
                changedMillis,
                isWritable,
                source,
                isReplaced);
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
        return new ServerHistory(
                last(histories, ServerHistory::aliveMillis).written,
                last(histories, ServerHistory::receivedMillis).received,
                min(histories, ServerHistory::aliveMillis),
                min(histories, ServerHistory::sentMillis),
                min(histories, ServerHistory::receivedMillis),
                // take the earliest sighting: some nodes see a change late, and a restarted node misses it
                max(current, ServerHistory::repointedMillis),
                current.stream()
                        .filter(history -> history.repointedMillis < NEVER)
                        .max(Comparator.comparingLong(ServerHistory::repointedMillis))
                        .map(ServerHistory::previousSource)
                        .orElse(null),
                max(current, ServerHistory::changedMillis),
                newest != null && newest.isWritable,
                newest == null ? null : newest.source,
                histories.stream().anyMatch(ServerHistory::isReplaced));
    }

    private static long max(Collection<ServerHistory> histories, ToLongFunction<ServerHistory> age) {
        return histories.stream()
                .mapToLong(age)
                .filter(each -> each < NEVER)
                .max()
                .orElse(NEVER);
    }

    private static ServerHistory last(Collection<ServerHistory> histories, ToLongFunction<ServerHistory> age) {
        return histories.stream().min(Comparator.comparingLong(age)).orElse(NONE);
    }

    private static long min(Collection<ServerHistory> histories, ToLongFunction<ServerHistory> age) {
        return histories.stream().mapToLong(age).min().orElse(NEVER);
    }

    /**
     * Builds the histories of a cluster's servers from one node's probes.
     */
    public static final class Tracker {

        private static final long NANOS_PER_MILLI = 1_000_000;

        /**
         * The state of one address.
         *
         * @param nanos the time that the ages in {@code history} are relative to
         * @param last the status from the last successful probe; null if there was none
         * @param unreachableSinceNanos since when it has been unreachable; null if it is not
         */
        private record Entry(
                ServerHistory history, long nanos, @Nullable ServerStatus last, @Nullable Long unreachableSinceNanos) {

            Entry at(long now) {
                long millis = (now - nanos) / NANOS_PER_MILLI;
                return new Entry(
                        history.olderBy(millis), nanos + millis * NANOS_PER_MILLI, last, unreachableSinceNanos);
            }
        }

        private final Map<HostPort, Entry> servers = new HashMap<>();

        /**
         * Records a probe that started at {@code nanos}.
         *
         * @param known the members of the cluster, as recorded in the Raft log
         */
        public void add(HostPort address, ProbeResult now, Map<HostPort, ServerStatus> known, long nanos) {
            Entry before = servers.getOrDefault(address, new Entry(NONE, nanos, null, null))
                    .at(nanos);
            if (now.writable() && !now.isReachable() && now.source() != null) {
                // a probe through an alias shows that the server is alive
                Entry same = servers.getOrDefault(now.source(), new Entry(NONE, nanos, null, null))
                        .at(nanos);
                servers.put(
                        now.source(),
                        new Entry(same.history().with(0, same.history().sentMillis), same.nanos(), same.last(), null));
            }
            if (!now.isReachable()) {
                boolean isUnreachable = now.state() == ProbeResult.State.UNREACHABLE;
                Long since =
                        before.unreachableSinceNanos() == null ? Long.valueOf(nanos) : before.unreachableSinceNanos();
                servers.put(
                        address,
                        new Entry(before.history(), before.nanos(), before.last(), isUnreachable ? since : null));
                return;
            }
            ServerHistory then = before.history();
            ServerStatus last = before.last();
            // a PostgreSQL standby that is disconnected does not report its source
            boolean isSourceUnknown = ProbeResult.UNKNOWN.equals(now.source());
            HostPort source = isSourceUnknown ? then.source : now.source();
            recordSourceActivity(source, now, before, nanos);
            ServerStatus server = now.server().withoutRole();
            // a virtual address can lead to another server of the cluster
            ServerStatus accepted = Stream.concat(
                            Stream.of(address), known.keySet().stream().filter(each -> wasSeenAt(each, server)))
                    .flatMap(each -> Stream.ofNullable(known.get(each)))
                    .filter(each -> !each.run().isEmpty() && server.isSameRun(each))
                    .findFirst()
                    .orElse(known.get(address));
            boolean isAccepted = accepted != null && server.isSameRun(accepted);
            // no earlier probe: this node has restarted, so use the Raft log
            ServerStatus written = last == null && accepted != null ? accepted : then.written;
            // compare only once per start: new transactions may reuse the sequence numbers of lost ones
            boolean isCompared = !now.writable() || (last != null && server.isSameRun(last));
            boolean isReplaced = !isAccepted && (isCompared ? then.isReplaced : !server.continues(written));
            // replication from another cluster does not count
            boolean isReceiving = now.receiving() && (source == null || known.containsKey(source));
            boolean isAlive = now.writable() && !isReplaced;
            boolean hasReceived = isReceiving && (isAccepted || server.continues(then.received));
            // the canonical name of an unchanged source changes when a virtual IP is reassigned
            boolean isRepointed =
                    !Objects.equals(source, then.source) && (last == null || !last.hasSourcesOf(now.server()));
            boolean isChanged = now.writable() != then.isWritable;
            // detect a reassigned virtual IP; PostgreSQL servers share one ID, so compare timelines too
            boolean isOtherServer = last != null
                    && (!last.id().equals(server.id())
                            || (server.timeline() > last.timeline() && !server.isSameRun(last)));
            long first = last == null ? NEVER : 0;
            servers.put(
                    address,
                    new Entry(
                            new ServerHistory(
                                    isAlive ? server : written,
                                    hasReceived ? server : then.received,
                                    isAlive ? 0 : then.aliveMillis,
                                    then.sentMillis,
                                    isReceiving ? 0 : then.receivedMillis,
                                    isRepointed ? isOtherServer ? NEVER : first : then.repointedMillis,
                                    isRepointed ? then.source : then.previousSource,
                                    isChanged || isOtherServer ? first : then.changedMillis,
                                    now.writable(),
                                    source,
                                    isReplaced && !hasReceived),
                            before.nanos(),
                            isSourceUnknown && last != null
                                    ? now.server().with(now.writable(), last.sources())
                                    : now.server(),
                            null));
        }

        /**
         * Whether this server was last seen at the address. Compares IDs, because MySQL and MariaDB start times have a
         * resolution of one second.
         */
        private boolean wasSeenAt(HostPort address, ServerStatus server) {
            Entry entry = servers.get(address);
            ServerStatus last = entry == null ? null : entry.last();
            return server.timeline() > 0 || (last != null && last.id().equals(server.id()));
        }

        /** Records whether a replica still receives new events from a source that is unreachable for this node. */
        private void recordSourceActivity(@Nullable HostPort source, ProbeResult now, Entry before, long nanos) {
            Entry from = source == null ? null : servers.get(source);
            if (source == null || from == null || before.last() == null) {
                return;
            }
            String received = before.last().received();
            long receivedMillis = before.history().receivedMillis;
            Long unreachableSince = from.unreachableSinceNanos();
            if (now.receiving()
                    && unreachableSince != null
                    && receivedMillis < (nanos - unreachableSince) / NANOS_PER_MILLI
                    && !received.equals(now.server().received())) {
                Entry then = from.at(nanos);
                servers.put(
                        source,
                        new Entry(
                                then.history().with(then.history().aliveMillis, receivedMillis),
                                then.nanos(),
                                then.last(),
                                unreachableSince));
            } else if (!now.receiving()
                    && !received.isEmpty()
                    && now.server().received().isEmpty()) {
                // the replica has lost its connection to the source too
                servers.put(
                        source,
                        new Entry(
                                from.history().with(from.history().aliveMillis, NEVER),
                                from.nanos(),
                                from.last(),
                                unreachableSince));
            }
        }

        public void retain(Collection<HostPort> addresses) {
            servers.keySet().retainAll(addresses);
        }

        public ServerHistory of(HostPort address, long nanos) {
            Entry server = servers.get(address);
            return server == null ? NONE : server.at(nanos).history();
        }
    }
}
