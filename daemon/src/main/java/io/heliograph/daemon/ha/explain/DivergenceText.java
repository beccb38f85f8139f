package io.heliograph.daemon.ha.explain;

import io.heliograph.command.Verdict;
import io.heliograph.daemon.db.GtidSet;

/** Why a server is not consistent. Each clause continues a sentence whose subject is that server's address. */
public final class DivergenceText {

    public static final String UNCHECKED = "has not been compared with the master since it was away";

    public static final String MUST_BE_ACCEPTED =
            "has diverged, although its GTID set no longer shows that. Rebuild it, or compare its data before you accept it";

    private DivergenceText() {}

    /** For transactions that a replica has committed itself. */
    public static String errantWithRemedy(GtidSet errant) {
        return ServerClauses.errant(errant)
                + " (on MySQL, if they do not matter, you can commit empty transactions with these GTIDs on the master, and acknowledge the server)";
    }

    /** @param accept the command that ends the verdict */
    public static String hasSuspectGtids(GtidSet suspect, String accept) {
        return "has transactions that the cluster lacked, and whose GTIDs may have been reused: " + suspect
                + wayOut(accept);
    }

    /** For a verdict whose cause no GTID shows now. */
    public static String recorded(Verdict.Cause cause, String accept) {
        String clause =
                switch (cause) {
                    case ERRANT_TRANSACTIONS -> "has had errant transactions";
                    case SKIPPED_TRANSACTIONS -> "has lacked transactions of its own";
                    case DUPLICATE_ID -> "has had the id of the master, and may have skipped or added transactions";
                    case DIVERGED_DONOR -> "was copied from a server that diverged meanwhile";
                    case RESTORED_GROUP -> "was incomplete in the snapshot from which the group was restored";
                };
        return clause + wayOut(accept);
    }

    private static String wayOut(String accept) {
        return ". Run " + accept + " after you have compared or replaced its data. If it differs";
    }
}
