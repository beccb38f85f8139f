package io.heliograph.daemon.db;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * Something that Heliograph has put on a MySQL or MariaDB server to prevent a loss. Each one shows in the server's
 * status, so that any node can lift it when its cause has ended, even after the group has lost its state.
 */
public enum Measure {
    /** A statement runs on a MariaDB master, and raises the {@link #LOGIN_GATE} while commits get no ACK. */
    COMMIT_WATCH,
    /** {@code init_connect} keeps out the users whose commits wait for an ACK. */
    LOGIN_GATE,
    /** {@code init_connect} keeps out vanished replicas. */
    REPLICA_BAR,
    /** Semi-sync is on only so that an old MariaDB master acknowledges no commit, whoever makes it. */
    COMMIT_BLOCK,
    /** An old MySQL master starts read-only. */
    PERSISTED_FENCE;

    /** The semi-sync timeout by which a {@link #COMMIT_BLOCK} differs from the operator's semi-sync. */
    public static final long BLOCK_TIMEOUT_MILLIS = 49 * ServerStatus.DAY_MILLIS;

    private final String key = name().toLowerCase(Locale.ROOT);

    /** The key in {@link ServerStatus#settings}, which is absent while the measure is off. */
    public String key() {
        return key;
    }

    /** False in a status that another node has probed. */
    public boolean isOn(ServerStatus status) {
        return this == COMMIT_BLOCK
                ? status.isSemiSyncMaster() && status.semiSyncTimeoutMillis() == BLOCK_TIMEOUT_MILLIS
                : status.settings().containsKey(key);
    }

    /** Those that are on. */
    public static List<Measure> of(ServerStatus status) {
        return Stream.of(values()).filter(measure -> measure.isOn(status)).toList();
    }
}
