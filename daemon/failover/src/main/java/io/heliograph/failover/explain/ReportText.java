package io.heliograph.failover.explain;

import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.List;

/**
 * Why a reported master is refused, or published with a warning. A clause continues a sentence whose subject is that
 * server.
 */
public final class ReportText {

    public static final String NO_RESULT = ServerClauses.cannotBeProbed("no node has a result");
    public static final String IS_ANOTHER_SERVER = "has lost transactions, or another server has its address";
    public static final String NOT_COMPARABLE = "cannot be compared with the master, whose GTIDs are unknown";

    private static final String FORCE = "; to publish it anyway, add --force";

    private ReportText() {}

    public static String unmonitored(String alias) {
        return "is not a monitored server of " + alias;
    }

    public static String unreachableFrom(List<String> nodes) {
        return "is unreachable from " + String.join(", ", nodes);
    }

    public static String outOfService(RegisteredCluster cluster, HostPort server) {
        return server + " cannot be published: it " + RebuildText.outOfService(cluster.roles(), server) + "; see "
                + Commands.show(cluster.alias());
    }

    public static String replaced(HostPort server) {
        return server + " was replaced as the master, and may lack writes that were acknowledged since;"
                + " to end its fencing and publish it anyway, add --force";
    }

    public static String fenced(HostPort server, HostPort master) {
        return server + " is fenced, and lacks what " + master + " has written since it was published;"
                + " to undo the fence, repoint the replicas to " + server + ", and add --force";
    }

    public static String readOnly(String alias, HostPort server) {
        return server + " is read-only; to promote it, run " + Commands.switchover(alias, server)
                + " (failover if the master is dead). --force publishes it until the nodes detect a writable master";
    }

    public static String refused(String alias, HostPort server, String clause) {
        return server + " " + clause + "; see " + Commands.show(alias) + FORCE;
    }

    public static String besideWritableMaster(HostPort server, String clause, HostPort master) {
        return server + " " + clause + ", and the master " + master + " accepts writes; check the address" + FORCE;
    }

    public static String unchecked(HostPort server, String clause) {
        return server + " " + clause
                + ", and was published unchecked; if it is the wrong server, publish the right one";
    }
}
