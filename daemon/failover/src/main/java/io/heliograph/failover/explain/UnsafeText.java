package io.heliograph.failover.explain;

import io.heliograph.net.HostPort;

/** Why {@code heliograph unsafe declare-stopped} is refused, and why {@code accept-data} cannot repair a server. */
public final class UnsafeText {

    public static final String IS_REPLACED = "is a replaced master, so applications may need its transactions";
    public static final String HAS_NO_WORKING_MASTER = "is not a reachable replica of a working master";
    public static final String DIFFERS_OTHERWISE = "differs by more than the transactions that it has committed itself";
    public static final String DOES_NOT_REPLICATE = "has a stopped replication thread";

    private UnsafeText() {}

    public static String hasTooMany(int limit) {
        return "has more than " + limit + " errant transactions, or their GTIDs are invalid or have too many gaps";
    }

    public static String isMaster(String alias, HostPort server) {
        return server + " is the master, and only a replica can be declared stopped; see " + Commands.show(alias);
    }

    public static String notProbed(HostPort server) {
        return "this node cannot probe " + server + "; check the login under topology in its configuration";
    }

    public static String responds(HostPort server) {
        return server + " responds; to take it out of the semi-sync set, run heliograph maintenance " + server
                + " --for 1h";
    }

    public static String needsWorkingMaster(String alias, HostPort server) {
        return server + " may have the only copy of a write, so it can leave the semi-sync set only while the master"
                + " accepts writes; start it, or see " + Commands.show(alias);
    }
}
