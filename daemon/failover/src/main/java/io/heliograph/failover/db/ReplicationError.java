package io.heliograph.failover.db;

import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The last error of a replica's receiver or applier.
 *
 * @param number the error number of MySQL or MariaDB; 0 if the server has sent none
 * @param wasAhead whether the source has refused the replica for having GTIDs that the source lacked
 * @param retrySeconds how long the receiver must have tried to connect to have made its last attempt; null if it is not
 *     connecting, or has attempts left. MySQL numbers the attempts, so this is 0 after the last one. MariaDB only names
 *     its limits, so that the time must tell
 */
public record ReplicationError(
        int number, boolean wasAhead, @Nullable Long retrySeconds) {

    static final int WRONG_LOGIN = 1045;
    static final int GTID_OUT_OF_ORDER = 1950;

    private static final Set<Integer> NO_CONNECTION = Set.of(2002, 2003, 2005, 2006, 2013);
    private static final Set<Integer> TOO_MANY_CONNECTIONS = Set.of(1040, 1203, 1226);
    private static final Set<Integer> ACCESS_DENIED =
            Set.of(1044, WRONG_LOGIN, 1142, 1143, 1227, 1524, 1698, 3118, 4151);

    /** Whether the source cannot send from the replica's position: error 1236, which MySQL reports as 13114. */
    public static boolean refusesPosition(int number) {
        return number == 1236 || number == 13114;
    }

    boolean isSourceFull() {
        return TOO_MANY_CONNECTIONS.contains(number);
    }

    /** A server that is dying can still accept a connection, and then resets it. */
    boolean isConnectFailure() {
        return NO_CONNECTION.contains(number);
    }

    boolean isTransient() {
        return NO_CONNECTION.contains(number) || isSourceFull();
    }

    boolean isAccessDenied() {
        return ACCESS_DENIED.contains(number);
    }
}
