package io.heliograph.failover.explain;

import io.heliograph.command.failover.Verdict;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.ServerStatus;

/** Why a server is not consistent. Each clause continues a sentence whose subject is that server's address. */
public final class DivergenceText {

    public static final String UNCHECKED = "has not been compared with the master since it was away";

    public static final String MUST_BE_ACCEPTED = "has diverged, although its GTID set no longer shows that";

    private DivergenceText() {}

    /** Names some transactions of a server. MariaDB does not say how many of the numbers before the last one exist. */
    public static String gtids(ServerStatus server, GtidSet gtids) {
        GtidSet certain = gtids.intersection(server.certainPartOf(gtids));
        return certain.contains(gtids) ? gtids.toString() : certain + " and possibly earlier ones";
    }

    public static String hasSuspectGtids(String suspect) {
        return "has transactions that the cluster lacked, and whose GTIDs may have been reused: " + suspect;
    }

    /** For a verdict whose cause no GTID shows now. */
    public static String recorded(Verdict.Cause cause) {
        return switch (cause) {
            case ERRANT_TRANSACTIONS, ACCEPTED_TRANSACTIONS -> "has had errant transactions";
            case SKIPPED_TRANSACTIONS -> "was seen to lack transactions with its own id, which replication skips";
            case DUPLICATE_ID -> "may differ from the master despite equal GTIDs, because two servers had the same id";
            case DIVERGED_DONOR -> "was copied from a server that diverged meanwhile";
            case RESTORED_GROUP -> "was incomplete in the snapshot from which the group was restored";
        };
    }
}
