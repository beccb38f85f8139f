package io.heliograph.failover.db.client;

import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.client.BinlogEvent.Progress;
import io.heliograph.kv.ServerText;
import io.heliograph.net.HostPort;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * Copies transactions from the binary logs of a MySQL or MariaDB server into one binary log file (ADR 12). The server
 * may be hostile: it decides what the file contains, but its memory, disk space and time are limited. The names of its
 * logs only go back to the server.
 *
 * <p>Threads: one; {@link #save} blocks. It can take about 100 MiB of memory, so it runs outside the node's process.
 */
public final class ErrantTransactions {

    /** A log ends in half an event after a crash, for example. The GTIDs show whether that hides a transaction. */
    private static final String UNREADABLE_LOG_ERROR = "1236";

    /** Without these, a server refuses to send checksums, and MariaDB replaces its GTID events. */
    private static final String CAPABILITIES =
            "set @master_binlog_checksum = 'NONE', @source_binlog_checksum = 'NONE', @mariadb_slave_capability = 4";

    private static final Set<String> GTID_LISTS = Set.of("Previous_gtids", "Gtid_list");

    /** In characters. Each gap in a GTID set takes memory and time. */
    private static final int MAX_GTID_SET = 1 << 15;

    /** The CRC-32 of any bytes that end with their own CRC-32, in little-endian order. */
    private static final long CRC_RESIDUE = 0x2144DF1CL;

    private final HostPort server;
    private final DatabaseLogin login;
    private final Duration stallTimeout;
    private final Duration timeLimit;
    private final long startNanos = System.nanoTime();

    /** @param stallTimeout for each response, and each packet of a log
     * @param timeLimit for everything, from now */
    public ErrantTransactions(HostPort server, DatabaseLogin login, Duration stallTimeout, Duration timeLimit) {
        this.server = server;
        this.login = login;
        this.stallTimeout = stallTimeout;
        this.timeLimit = timeLimit;
    }

    /**
     * Writes the complete transactions among {@code errant} to an empty file, in the server's order.
     *
     * @return the part of {@code errant} that the logs lack; empty if all are saved. On MariaDB, a number does not
     *     count as lacking if the logs show that its origin has skipped it
     * @throws ServerError if a transaction is purged, or the server refuses or sends something invalid
     * @throws IOException after a timeout, a network error, or if the file cannot grow
     */
    public GtidSet save(GtidSet errant, SavedFile file) throws ServerError, IOException {
        try (DatabaseProbe probe = DatabaseProbe.mysql(named -> login, named -> login, stallTimeout);
                ServerSession session = connect(probe)) {
            List<String> logs = session.await(session.protocol().listBinaryLogs(), stallTimeout).stream()
                    .map(row -> row.getOrDefault("Log_name", ""))
                    .toList();
            file.append(Unpooled.copyInt(BinlogEvent.MAGIC));
            GtidSet missing = GtidSet.NONE;
            GtidSet before = GtidSet.NONE;
            for (int i = firstLog(session, logs, errant); i < logs.size(); i++) {
                GtidSet after =
                        i + 1 == logs.size() ? errant : errant.intersection(gtidsBefore(session, logs.get(i + 1)));
                boolean isSame = after.contains(before) && before.contains(after);
                if (!isSame) {
                    missing = bounded(
                            missing.union(new LogCopy(errant, after.subtract(before), file).run(probe, logs.get(i))));
                }
                before = after;
            }
            return missing;
        } catch (ServerError e) {
            throw e.denial() == null && Set.of("1045", "1227").contains(e.code())
                    ? new ServerError(
                            e.code(),
                            "the user " + login.user()
                                    + " may not read binary logs; the doctor command, with --rebuild, lists the missing privileges")
                    : e;
        }
    }

    private ServerSession connect(DatabaseProbe probe) throws ServerError, IOException {
        ServerSession session = ServerSession.awaitLogin(probe.openSession(server, true));
        // one session is idle while another one copies a log
        session.post(AdminSession.SESSION_SETTINGS + ", wait_timeout = " + timeLimit.toSeconds());
        return session;
    }

    /** The index of the newest log that no errant transaction precedes. */
    private int firstLog(ServerSession session, List<String> logs, GtidSet errant) throws ServerError, IOException {
        for (int i = logs.size() - 1; i >= 0; i--) {
            if (errant.intersection(gtidsBefore(session, logs.get(i))).isEmpty()) {
                return i;
            }
        }
        throw new ServerError("it has purged binary logs with some of these transactions");
    }

    private GtidSet gtidsBefore(ServerSession session, String log) throws ServerError, IOException {
        requireTime();
        return gtidsBefore(session, log, stallTimeout);
    }

    /** The list is the second event of a log, or the third if the log is encrypted. */
    static GtidSet gtidsBefore(ServerSession session, String log, Duration timeout) throws ServerError, IOException {
        for (Map<String, String> event :
                session.run("show binlog events in '" + ServerSession.quoted(log) + "' limit 3", timeout)) {
            if (GTID_LISTS.contains(event.getOrDefault("Event_type", ""))) {
                return session.flavor().gtids(event.getOrDefault("Info", "").replaceAll("[\\[\\]\\s]", ""));
            }
        }
        throw new ServerError("its binary log " + ServerText.name(log) + " does not list the GTIDs before it");
    }

    private void requireTime() throws IOException {
        if (System.nanoTime() - startNanos > timeLimit.toNanos()) {
            throw new IOException("reading its binary logs takes more than " + timeLimit.toSeconds() + " s");
        }
    }

    private static GtidSet bounded(GtidSet gtids) throws ServerError {
        if (gtids.toString().length() > MAX_GTID_SET) {
            throw new ServerError("the GTIDs in its binary logs have too many gaps");
        }
        return gtids;
    }

    /**
     * Copies from one log. A transaction reaches from its GTID to the next one, so no statement can hide events by
     * looking like a commit. Only the last transaction of the log must prove that it is complete.
     */
    private final class LogCopy implements MySqlConnection.EventSink {
        private final GtidSet errant;
        private final SavedFile file;
        private final AtomicLong packets = new AtomicLong();
        private GtidSet missing;

        /** The errant numbers below those of the transactions that were not copied. */
        private GtidSet overtaken = GtidSet.NONE;

        private boolean hasFormat;
        private boolean hasChecksums;

        // the current transaction; null unless it is errant
        private BinlogEvent.@Nullable Gtid current;
        private long currentStart;
        private Progress progress = Progress.COMPLETE;

        // the current event
        private boolean isWanted;
        private long outstandingBytes;
        private final CRC32 checksum = new CRC32();

        /** @param expected the errant transactions that this log should have */
        LogCopy(GtidSet errant, GtidSet expected, SavedFile file) {
            this.errant = errant;
            this.missing = expected;
            this.file = file;
        }

        /** Returns the expected transactions that the log lacks. */
        GtidSet run(DatabaseProbe probe, String log) throws ServerError, IOException {
            try (ServerSession session = connect(probe)) {
                session.run(CAPABILITIES, stallTimeout);
                CompletableFuture<?> dump = session.protocol().dump(log, this);
                while (!ServerSession.completesWithin(dump, stallTimeout)) {
                    if (packets.getAndSet(0) == 0) {
                        throw new IOException("it has sent no event for " + stallTimeout.toSeconds() + " s");
                    }
                }
                session.await(dump, stallTimeout);
            } catch (ServerError e) {
                if (!e.code().equals(UNREADABLE_LOG_ERROR)) {
                    throw e;
                }
            }
            requireWholeEvent();
            if (current != null && progress != Progress.COMPLETE) {
                file.truncate(currentStart);
            } else {
                endTransaction();
            }
            return missing;
        }

        @Override
        public boolean accept(ByteBuf part, boolean isFirst) throws ServerError, IOException {
            requireTime();
            packets.incrementAndGet();
            if (isFirst) {
                requireWholeEvent();
                BinlogEvent event = new BinlogEvent(part.slice());
                if (hasFormat && event.isFormatDescription()) {
                    return false; // the next log begins
                }
                outstandingBytes = event.length();
                isWanted = begin(event);
                checksum.reset();
            }
            outstandingBytes -= part.readableBytes();
            if (isWanted) {
                file.append(part);
                verify(part);
            }
            return true;
        }

        /** A server changes the format description when it sends it, so only transactions are verified. */
        private void verify(ByteBuf part) throws ServerError {
            checksum.update(part.nioBuffer());
            if (current != null && hasChecksums && outstandingBytes == 0 && checksum.getValue() != CRC_RESIDUE) {
                throw new ServerError("an event in its binary log has a wrong checksum");
            }
        }

        /** MariaDB reports only the last GTID of an origin, which hides an earlier transaction with a higher number. */
        private void requireOrder(BinlogEvent.Gtid gtid) throws ServerError {
            if (current == null) {
                overtaken = overtaken.union(gtid.usedNumbers().intersection(errant));
            } else if (gtid.isIn(overtaken)) {
                throw new ServerError("the sequence numbers of " + gtid.origin()
                        + " go backwards, so it may have further errant transactions");
            }
        }

        /** Returns whether the event belongs in the file. */
        private boolean begin(BinlogEvent event) throws ServerError, IOException {
            if (!hasFormat) {
                hasFormat = event.isFormatDescription();
                hasChecksums = hasFormat && event.announcesChecksums();
                return hasFormat;
            }
            BinlogEvent.Gtid next = event.gtid();
            if (next != null) {
                endTransaction();
                current = next.isIn(errant) ? next : null;
                currentStart = file.length();
                requireOrder(next);
            }
            if (current == null || event.isBetweenTransactions()) {
                return false;
            }
            progress = event.advance(progress, hasChecksums);
            return true;
        }

        private void endTransaction() throws ServerError {
            if (current != null) {
                missing = bounded(missing.subtract(current.usedNumbers()));
            }
        }

        /** A reader of the file relies on the stated lengths to find the same events. */
        private void requireWholeEvent() throws ServerError {
            if (outstandingBytes != 0) {
                throw new ServerError("an event does not have the length that it states");
            }
        }
    }
}
