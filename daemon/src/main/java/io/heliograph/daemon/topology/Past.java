package io.heliograph.daemon.topology;

import io.heliograph.db.Server;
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
 * What the nodes remember of a database server, as ages in milliseconds; {@link #NEVER} if it was never so.
 *
 * @param written who it was and what it had, when it accepted writes last
 * @param received the same, when it received from its source last
 * @param aliveMillis last response that it accepts writes
 * @param sentMillis when a replica still received new data from it, although it did not respond to the node
 * @param receivedMillis last response that it receives from its source
 * @param movedMillis first response with the present source
 * @param left the source before that; null for none
 * @param changedMillis first response with the present {@link Observation#writable}
 * @param isWritable whether it accepted writes in its last response
 * @param source its source then; null for none
 * @param isReplaced whether another server, or one without its data, accepts writes at its address
 */
public record Past(
        Server written,
        Server received,
        long aliveMillis,
        long sentMillis,
        long receivedMillis,
        long movedMillis,
        @Nullable HostPort left,
        long changedMillis,
        boolean isWritable,
        @Nullable HostPort source,
        boolean isReplaced) {

    /** Older than everything else. */
    static final long NEVER = Long.MAX_VALUE / 4;

    static final Past NONE =
            new Past(Server.UNKNOWN, Server.UNKNOWN, NEVER, NEVER, NEVER, NEVER, null, NEVER, false, null, false);

    Past olderBy(long millis) {
        return new Past(
                written,
                received,
                older(aliveMillis, millis),
                older(sentMillis, millis),
                older(receivedMillis, millis),
                older(movedMillis, millis),
                left,
                older(changedMillis, millis),
                isWritable,
                source,
                isReplaced);
    }

    private static long older(long age, long millis) {
        return age >= NEVER ? NEVER : age + millis;
    }

    private Past with(long alive, long sent) {
        return new Past(
                written,
                received,
                alive,
                sent,
                receivedMillis,
                movedMillis,
                left,
                changedMillis,
                isWritable,
                source,
                isReplaced);
    }

    /**
     * What several nodes remember together.
     *
     * @param newest of a node that has seen the last change; null for none
     */
    static Past merge(Collection<Past> pasts, @Nullable Past newest) {
        List<Past> current = pasts.stream()
                .filter(past -> newest == null
                        || (past.isWritable == newest.isWritable && Objects.equals(past.source, newest.source)))
                .toList();
        return new Past(
                last(pasts, Past::aliveMillis).written,
                last(pasts, Past::receivedMillis).received,
                min(pasts, Past::aliveMillis),
                min(pasts, Past::sentMillis),
                min(pasts, Past::receivedMillis),
                // some see a change later, and one that was restarted may not know it
                max(current, Past::movedMillis),
                current.stream()
                        .filter(past -> past.movedMillis < NEVER)
                        .max(Comparator.comparingLong(Past::movedMillis))
                        .map(Past::left)
                        .orElse(null),
                max(current, Past::changedMillis),
                newest != null && newest.isWritable,
                newest == null ? null : newest.source,
                pasts.stream().anyMatch(Past::isReplaced));
    }

    private static long max(Collection<Past> pasts, ToLongFunction<Past> age) {
        return pasts.stream().mapToLong(age).filter(each -> each < NEVER).max().orElse(NEVER);
    }

    private static Past last(Collection<Past> pasts, ToLongFunction<Past> age) {
        return pasts.stream().min(Comparator.comparingLong(age)).orElse(NONE);
    }

    private static long min(Collection<Past> pasts, ToLongFunction<Past> age) {
        return pasts.stream().mapToLong(age).min().orElse(NEVER);
    }

    /**
     * What one node remembers of the servers of a cluster.
     *
     * <p>Threads: any.
     */
    static final class Memory {

        private static final long NANOS = 1_000_000;

        /**
         * What is remembered of one server.
         *
         * @param nanos when the past had these ages
         * @param last what it said last; null if it has not responded yet
         * @param silentNanos first failure since then; null if there is none
         */
        private record Entry(Past past, long nanos, @Nullable Server last, @Nullable Long silentNanos) {

            Entry at(long now) {
                long millis = (now - nanos) / NANOS;
                return new Entry(past.olderBy(millis), nanos + millis * NANOS, last, silentNanos);
            }
        }

        private final Map<HostPort, Entry> servers = new HashMap<>();

        /**
         * Adds a response.
         *
         * @param known what the group, or a person, has accepted of the cluster's servers
         */
        synchronized void add(HostPort address, Observation now, Map<HostPort, Server> known, long nanos) {
            Entry before = servers.getOrDefault(address, new Entry(NONE, nanos, null, null))
                    .at(nanos);
            if (now.writable() && !now.isSeen() && now.source() != null) {
                // another address of a server tells that it lives
                Entry same = servers.getOrDefault(now.source(), new Entry(NONE, nanos, null, null))
                        .at(nanos);
                servers.put(
                        now.source(),
                        new Entry(same.past().with(0, same.past().sentMillis), same.nanos(), same.last(), null));
            }
            if (!now.isSeen()) {
                boolean isSilent = now.state() == Observation.State.GONE;
                Long since = before.silentNanos() == null ? Long.valueOf(nanos) : before.silentNanos();
                servers.put(address, new Entry(before.past(), before.nanos(), before.last(), isSilent ? since : null));
                return;
            }
            Past then = before.past();
            Server last = before.last();
            // a PostgreSQL standby without a connection does not name its source
            boolean isUnnamed = Observation.UNKNOWN.equals(now.source());
            HostPort source = isUnnamed ? then.source : now.source();
            noteSending(source, now, before, nanos);
            Server server = now.server().remembered();
            // a virtual address can lead to another server of the cluster
            Server accepted = Stream.concat(
                            Stream.of(address), known.keySet().stream().filter(each -> mayBe(each, server)))
                    .flatMap(each -> Stream.ofNullable(known.get(each)))
                    .filter(each -> !each.run().isEmpty() && server.isSameRun(each))
                    .findFirst()
                    .orElse(known.get(address));
            boolean isAccepted = accepted != null && server.isSameRun(accepted);
            // without a last answer, this node was restarted
            Server written = last == null && accepted != null ? accepted : then.written;
            // its transactions may get the same numbers later
            boolean isKnown = !now.writable() || (last != null && server.isSameRun(last));
            boolean isReplaced = !isAccepted && (isKnown ? then.isReplaced : !server.continues(written));
            // another cluster can send data, too
            boolean isReceiving = now.receiving() && (source == null || known.containsKey(source));
            boolean isAlive = now.writable() && !isReplaced;
            boolean hasReceived = isReceiving && (isAccepted || server.continues(then.received));
            // the source can have got another name, because a virtual address leads elsewhere now
            boolean isMoved =
                    !Objects.equals(source, then.source) && (last == null || !last.hasSourcesOf(now.server()));
            boolean isChanged = now.writable() != then.isWritable;
            // a virtual address leads to another server; servers of PostgreSQL have the same id
            boolean isOther = last != null
                    && (!last.id().equals(server.id())
                            || (server.timeline() > last.timeline() && !server.isSameRun(last)));
            long first = last == null ? NEVER : 0;
            servers.put(
                    address,
                    new Entry(
                            new Past(
                                    isAlive ? server : written,
                                    hasReceived ? server : then.received,
                                    isAlive ? 0 : then.aliveMillis,
                                    then.sentMillis,
                                    isReceiving ? 0 : then.receivedMillis,
                                    isMoved ? isOther ? NEVER : first : then.movedMillis,
                                    isMoved ? then.source : then.left,
                                    isChanged || isOther ? first : then.changedMillis,
                                    now.writable(),
                                    source,
                                    isReplaced && !hasReceived),
                            before.nanos(),
                            isUnnamed && last != null
                                    ? now.server().with(now.writable(), last.sources())
                                    : now.server(),
                            null));
        }

        /** Whether a server has answered at this address before. Several of MySQL or MariaDB can have been started in the same second. */
        private boolean mayBe(HostPort address, Server server) {
            Entry entry = servers.get(address);
            Server last = entry == null ? null : entry.last();
            return server.timeline() > 0 || (last != null && last.id().equals(server.id()));
        }

        /** A replica tells whether its source still sends, although that does not respond to this node. */
        private void noteSending(@Nullable HostPort source, Observation now, Entry before, long nanos) {
            Entry from = source == null ? null : servers.get(source);
            if (source == null || from == null || before.last() == null) {
                return;
            }
            String received = before.last().received();
            long receivedMillis = before.past().receivedMillis;
            Long silent = from.silentNanos();
            if (now.receiving()
                    && silent != null
                    && receivedMillis < (nanos - silent) / NANOS
                    && !received.equals(now.server().received())) {
                Entry then = from.at(nanos);
                servers.put(
                        source,
                        new Entry(
                                then.past().with(then.past().aliveMillis, receivedMillis),
                                then.nanos(),
                                then.last(),
                                silent));
            } else if (!now.receiving()
                    && !received.isEmpty()
                    && now.server().received().isEmpty()) {
                // this replica has lost it, too
                servers.put(
                        source,
                        new Entry(from.past().with(from.past().aliveMillis, NEVER), from.nanos(), from.last(), silent));
            }
        }

        synchronized void retain(Collection<HostPort> addresses) {
            servers.keySet().retainAll(addresses);
        }

        synchronized Past of(HostPort address, long nanos) {
            Entry server = servers.get(address);
            return server == null ? NONE : server.at(nanos).past();
        }
    }
}
