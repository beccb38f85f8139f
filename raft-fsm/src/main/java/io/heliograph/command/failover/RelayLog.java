package io.heliograph.command.failover;

/**
 * Identifies the relay log of a replica within one server process. A comparison of two readings shows whether the
 * replica has discarded its relay log in between. Reconnects, and restarts of one replication thread, keep the
 * identity.
 *
 * @param file 0 while the relay log has no transaction of the source. Otherwise 1 on MySQL, and on MariaDB the number
 *     of the file that the applier reads. A new relay log numbers its files from 1 again
 * @param start on MariaDB, the byte position in the source's binary log at which that file begins. On MySQL, the number
 *     of the source's first retrieved GTID. It is compared only for equality
 * @param threadStarts how many {@code START SLAVE} statements the process has run; {@link #NOT_COUNTED} on MySQL
 */
public record RelayLog(long file, long start, long threadStarts) {
    public static final long NOT_COUNTED = -1;

    /** A relay log with nothing to lose. Every relay log continues it. */
    public static final RelayLog EMPTY = new RelayLog(0, 0, NOT_COUNTED);

    /** Whether this relay log still has everything that the earlier one has received and not applied. */
    public boolean continues(RelayLog earlier) {
        if (file != earlier.file) {
            return file > earlier.file;
        }
        // MariaDB's start drifts if the receiver omits or decompresses events.
        // If no START SLAVE has run, a different start is drift, not a discard.
        return start == earlier.start || (threadStarts != NOT_COUNTED && threadStarts == earlier.threadStarts);
    }

    /** The reading after one more {@code START SLAVE} that keeps the relay log. */
    public RelayLog afterThreadStart() {
        return threadStarts == NOT_COUNTED ? this : new RelayLog(file, start, threadStarts + 1);
    }

    /**
     * Whether this reading should replace the recorded one, because a new relay log would soon overtake the recorded
     * file number. It waits until the number has doubled, so that a server which rotates often causes few commits.
     */
    public boolean hasOutgrown(RelayLog recorded) {
        return file > 0 && file / 2 >= recorded.file;
    }
}
