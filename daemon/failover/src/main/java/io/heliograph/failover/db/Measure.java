package io.heliograph.failover.db;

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
    /** Semi-sync is on only so that an old MariaDB master acknowledges no commit of any user. */
    COMMIT_BLOCK,
    /** An old MySQL master starts read-only. */
    PERSISTED_FENCE;

    /**
     * A {@link #COMMIT_BLOCK} adds this to the operator's semi-sync timeout. That tells the two apart, and keeps the
     * operator's value.
     */
    private static final long BLOCK_MILLIS = 777 * ServerStatus.DAY_MILLIS;

    private static final long MAX_KEPT_MILLIS = 99 * ServerStatus.DAY_MILLIS;

    private final String key = name().toLowerCase(Locale.ROOT);

    /** The key in {@link ServerStatus#settings}, which is absent while the measure is off. */
    public String key() {
        return key;
    }

    /** False in a status that another node has probed. */
    public boolean isOn(ServerStatus status) {
        return this == COMMIT_BLOCK
                ? status.isSemiSyncMaster() && status.semiSyncTimeoutMillis() != operatorsTimeoutMillis(status)
                : status.settings().containsKey(key);
    }

    /** The semi-sync timeout of this server with a {@link #COMMIT_BLOCK}. */
    public static long blockTimeoutMillis(ServerStatus status) {
        return BLOCK_MILLIS + Math.min(operatorsTimeoutMillis(status), MAX_KEPT_MILLIS);
    }

    /** The same without one. */
    public static long operatorsTimeoutMillis(ServerStatus status) {
        long kept = status.semiSyncTimeoutMillis() - BLOCK_MILLIS;
        return kept >= 0 && kept <= MAX_KEPT_MILLIS ? kept : status.semiSyncTimeoutMillis();
    }

    /** Those that are on. */
    public static List<Measure> of(ServerStatus status) {
        return Stream.of(values()).filter(measure -> measure.isOn(status)).toList();
    }
}
