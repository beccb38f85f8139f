package io.heliograph.failover.explain;

import io.heliograph.failover.db.Flavor;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import org.jspecify.annotations.Nullable;

/**
 * The command lines that conditions and blockers offer. Each is complete, so that the operator can paste it into a
 * shell.
 */
public final class Commands {

    /** Ends the pause of all clusters. */
    public static final String RESUME_ALL = "heliograph resume";

    static final String RESUME_ALL_DRY_RUN = RESUME_ALL + " --dry-run";

    public static final String RELEASE_FAILOVERS = "heliograph unsafe release-failovers";

    private Commands() {}

    // ---- reading

    public static String show(String alias) {
        return "heliograph cluster show " + alias;
    }

    public static String history(String alias) {
        return "heliograph history " + alias;
    }

    public static String doctor(String alias) {
        return "heliograph doctor " + alias;
    }

    // ---- changing the master

    /**
     * @param candidate null lets the leader choose
     */
    public static String switchover(String alias, @Nullable HostPort candidate) {
        return "heliograph switchover " + alias + candidateOption(candidate);
    }

    public static String failover(String alias) {
        return "heliograph failover " + alias;
    }

    /**
     * Promotes a replica, whatever is lost.
     *
     * @param candidate null lets the leader choose
     */
    public static String forceFailover(String alias, @Nullable HostPort candidate) {
        return failover(alias) + candidateOption(candidate) + " --force";
    }

    public static String failoverWithoutHooks(String alias, @Nullable HostPort candidate) {
        return forceFailover(alias, candidate) + " --skip-hooks";
    }

    private static String candidateOption(@Nullable HostPort candidate) {
        return candidate == null ? "" : " --candidate " + candidate;
    }

    public static String abort(String alias) {
        return "heliograph abort " + alias;
    }

    public static String publish(String alias, HostPort server) {
        return "heliograph publish " + alias + " " + server;
    }

    /** With {@code --force} for a replaced master, which is refused otherwise. */
    public static String publish(RegisteredCluster cluster, HostPort server) {
        return publish(cluster.alias(), server) + (cluster.roles().of(server).isReplaced() ? " --force" : "");
    }

    // ---- settings and restrictions

    /**
     * @param options such as {@code --no-strict}
     */
    public static String configure(String alias, String options) {
        return "heliograph cluster configure " + alias + " " + options;
    }

    public static String resume(String alias) {
        return RESUME_ALL + " " + alias;
    }

    public static String endMaintenance(HostPort server) {
        return "heliograph maintenance " + server + " --end";
    }

    public static String endCooldown(String alias) {
        return "heliograph acknowledge " + alias;
    }

    // ---- servers

    /** Accepts a server's changed identity or data. */
    public static String acceptServer(String alias, HostPort server) {
        return "heliograph unsafe accept-data " + alias + " " + server;
    }

    public static String declareStopped(String alias, HostPort server) {
        return "heliograph unsafe declare-stopped " + alias + " " + server;
    }

    public static String rejoin(String alias, HostPort server) {
        return "heliograph rejoin " + alias + " " + server;
    }

    public static String rebuild(String alias, HostPort server) {
        return "heliograph rebuild " + alias + " " + server;
    }

    public static String abortRebuild(String alias, HostPort server) {
        return abort(alias) + " " + server;
    }

    public static String makeReadOnly(HostPort server) {
        return mysql(server, "set global read_only = 1");
    }

    public static String makeWritable(HostPort server) {
        return mysql(server, "set global read_only = 0");
    }

    /** For a published master that is still a replica. */
    public static String detachAndMakeWritable(HostPort server) {
        return mysql(server, "stop replica; reset replica all; set global read_only = 0");
    }

    /**
     * @param status needs only the server's id, which the nodes exchange
     */
    public static String disableSemiSync(HostPort master, ServerStatus status) {
        String role = Flavor.ofId(status.id()).sourceKeyword();
        return mysql(master, "set global rpl_semi_sync_" + role + "_enabled = 0");
    }

    /** For PostgreSQL. */
    public static String promoteStandby(HostPort standby) {
        return "psql -h " + standby.host() + " -p " + standby.port() + " -c 'select pg_promote()'";
    }

    static String showReplication(HostPort server) {
        return mysql(server, "show replica status\\G");
    }

    static String mysql(HostPort server, String statement) {
        return "mysql -h " + server.host() + " -P " + server.port() + " -e '" + statement + "'";
    }
}
