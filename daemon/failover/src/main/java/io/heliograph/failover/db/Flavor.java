package io.heliograph.failover.db;

import io.heliograph.command.failover.RelayLog;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The differences between MariaDB and MySQL, and between their versions: behaviour, names, statements and privileges.
 * Callers ask for one of these, never for the product. It does no I/O, and is in this package because the rules, which
 * must not use {@code db.client}, depend on a server's behaviour.
 *
 * <p>The first query of a probe precedes the knowledge of the flavor, and uses conditional comments instead. The names
 * of the semi-sync variables depend on the loaded plugin: see {@link ServerStatus#semiSyncVariable}.
 *
 * <p><b>Threads:</b> immutable.
 */
public abstract sealed class Flavor permits MariaDbFlavor, MySqlFlavor {

    /** MariaDB's {@link #missingLockPluginQuery}. */
    public static final String MISSING_LOCK_PLUGIN = "select 1 as missing from information_schema.all_plugins"
            + " where plugin_library = 'metadata_lock_info.so' and plugin_status = 'NOT INSTALLED'";

    private static final Pattern PATCH = Pattern.compile("\\d+\\.\\d+\\.(\\d{1,9})");

    /** As in {@code @@version}. */
    final String fullVersion;

    Flavor(String fullVersion) {
        this.fullVersion = fullVersion;
    }

    /**
     * @param version as in {@code @@version}, or another text of the server that names its product; anything else
     *     counts as MySQL
     */
    public static Flavor of(String version) {
        return version.contains("MariaDB") ? new MariaDbFlavor(version) : new MySqlFlavor(version);
    }

    /**
     * The flavor, without a version, of a server that another node has probed: only MySQL's {@link ServerStatus#id} is
     * a UUID.
     */
    public static Flavor ofId(String id) {
        return id.contains("-") ? new MySqlFlavor("") : new MariaDbFlavor("");
    }

    // ---- version

    /** {@code MariaDB} or {@code MySQL}; {@link #of} accepts it. */
    public abstract String product();

    /** Major and minor version, such as 10.11; empty if unknown. */
    public String version() {
        int[] numbers = numbers(fullVersion);
        return numbers.length == 0 ? "" : numbers[0] + "." + numbers[1];
    }

    /** Whether its series can be monitored. */
    public boolean isSupported() {
        return !isOlder(fullVersion, this instanceof MariaDbFlavor ? "10.5" : "8.0");
    }

    /** As {@link #isOlder}. */
    public boolean isOlderThan(Flavor other) {
        return !fullVersion.equals(other.fullVersion) && isOlder(fullVersion, other.fullVersion);
    }

    /** Compares major and minor versions. An unknown version is older than any other. */
    public static boolean isOlder(String one, String other) {
        return Arrays.compare(numbers(one), numbers(other)) < 0;
    }

    private static int[] numbers(String version) {
        int dot = endOfNumber(version, 0);
        int end = dot > 0 && version.startsWith(".", dot) ? endOfNumber(version, dot + 1) : 0;
        return end > dot + 1
                ? new int[] {Integer.parseInt(version, 0, dot, 10), Integer.parseInt(version, dot + 1, end, 10)}
                : new int[0];
    }

    /**
     * The index after up to nine digits. Not a regular expression, because the rules ask for versions in every round.
     */
    private static int endOfNumber(String text, int start) {
        int end = start;
        while (end < Math.min(text.length(), start + 9) && text.charAt(end) >= '0' && text.charAt(end) <= '9') {
            end++;
        }
        return end;
    }

    /** The oldest version that can be reparented, if this one is older. */
    public abstract Optional<String> requiredUpgrade();

    // ---- behaviour

    /** See {@link ServerStatus#relayLog}. The replica has a source. */
    abstract RelayLog relayLog(ServerStatus replica);

    /**
     * Whether crash recovery truncates the binary log of a server that starts with the replica side of semi-sync on.
     * MDEV-21117 added that to MariaDB 10.6. MDEV-33465 ended it in 10.6.19, 10.11.9, 11.1.6, 11.2.5, 11.4.3 and
     * 11.5.2.
     */
    abstract boolean truncatesIfStartedWithAcks();

    /** Whether a probe sees the replication filters of a server that has no source. */
    public abstract boolean showsFiltersWithoutSource();

    /** Whether privileged clients can write despite the {@link #readOnlyVariable}. */
    public abstract boolean canBypassReadOnly();

    /** Whether a replica discards its relay log when a thread starts after both were stopped. */
    public abstract boolean discardsRelayLogOnStart();

    /** Whether the receiver's options, such as its source and heartbeat period, can change while the applier runs. */
    public abstract boolean changesOptionsWhileApplying();

    /**
     * Whether stopping the applier waits a minute for the rest of a partial transaction (MySQL manual, "STOP REPLICA
     * Statement").
     */
    public abstract boolean waitsForPartialTransaction();

    /** Whether a transaction counts as executed while its commit still waits for a semi-sync ACK. */
    public abstract boolean executesBeforeAck();

    /** Whether a killed client keeps its thread for as long as its commit waits for a semi-sync ACK. */
    public abstract boolean keepsKilledCommits();

    /**
     * Whether {@code KILL} closes the socket of a thread that may be about to write to it. With TLS, those bytes land
     * in the next file that the server opens. Measured on MySQL 8.4, which does not start if that was the file of
     * {@code SET PERSIST}.
     */
    public abstract boolean closesSocketsInUse();

    /**
     * Whether an account statement, such as {@code CREATE USER}, blocks all logins while it waits for its semi-sync
     * ACK. That includes the login of the replica which would send the ACK. Measured on MySQL 8.4.
     */
    public abstract boolean blocksLoginsUntilAck();

    /**
     * Whether a replica has applied everything that a source has purged.
     *
     * @param purged the transactions that the source has executed, but no longer has in its binary log
     */
    public abstract boolean canResume(ServerStatus replica, GtidSet purged);

    /** The variable that lists the purged transactions; empty if only the start of the oldest binary log shows them. */
    public abstract Optional<String> purgedVariable();

    /** Whether {@link ServerStatus#id} is unique beyond one replication topology. */
    public abstract boolean hasUniqueId();

    /**
     * Whether a source serves a replica that has transactions of a third server which it lacks. MariaDB responds with
     * error 1236.
     */
    public abstract boolean servesDivergedReplicas();

    /** Whether semi-sync needs plugins that are not loaded by default. */
    public abstract boolean needsSemiSyncPlugins();

    /**
     * Whether a physical copy of the donor runs on this server: both must be of one release series. Before 8.0.37, a
     * clone even needs the same patch release (MySQL manual, "Clone Plugin Limitations").
     */
    public boolean acceptsCopyOf(Flavor donor, boolean isClone) {
        boolean needsSamePatch = isClone && version().equals("8.0") && Math.min(patch(), donor.patch()) < 37;
        return product().equals(donor.product())
                && version().equals(donor.version())
                && (!needsSamePatch || patch() == donor.patch());
    }

    int patch() {
        Matcher found = PATCH.matcher(fullVersion);
        return found.lookingAt() ? Integer.parseInt(found.group(1)) : 0;
    }

    /** Product and version, such as {@code MySQL 8.4.2}. */
    public String release() {
        return product() + " " + version() + "." + patch();
    }

    /** Whether the product has a clone plugin. */
    public abstract boolean supportsClone();

    // ---- names

    /** {@code master} or {@code source}, as in the options and status columns of replication. */
    public abstract String sourceKeyword();

    /** {@code slave} or {@code replica}, as in the statements and status columns of replication. */
    public abstract String replicaKeyword();

    /** The variable that stops as many writers as this flavor can. */
    public abstract String readOnlyVariable();

    /** The variable that holds {@link ServerStatus#id}. */
    public abstract String idVariable();

    public String netTimeoutVariable() {
        return replicaKeyword() + "_net_timeout";
    }

    /** The name of an option of {@link #changeSource}: {@code master_host} or {@code source_host} for {@code host}. */
    public String sourceOption(String name) {
        return sourceKeyword() + "_" + name;
    }

    // ---- replication status

    /** Returns one row for each replication channel. */
    public abstract String showReplicaStatus();

    /**
     * The name of a column of {@link #showReplicaStatus}, given as in MySQL: {@code Source_Host},
     * {@code Replica_IO_Running}.
     */
    public abstract String column(String mySqlName);

    /** Parses GTIDs as the server prints them. */
    public abstract GtidSet gtids(String text);

    /**
     * Whether the server has GTIDs, and finds its position in a source by them.
     *
     * @param source its row of {@link #showReplicaStatus}; empty for none
     */
    public abstract boolean usesGtids(Map<String, String> settings, Map<String, String> source);

    // ---- statements

    /** Returns the current binary log, and its filters. */
    public abstract String showBinaryLogStatus();

    /**
     * Selects the connections that hold a lock against all commits, in the column {@code id}. It fails on a default
     * installation: MariaDB needs the plugin {@code metadata_lock_info}, and MySQL {@code select} on two tables of
     * {@code performance_schema}.
     */
    public abstract String lockHolderQuery();

    /** What the {@link #lockHolderQuery} needs, besides {@code PROCESS}. */
    public abstract List<String> lockHolderPrivileges();

    /**
     * Selects a row if the {@link #lockHolderQuery} needs a plugin that the server can install, but has not installed.
     * Empty if that query needs no plugin.
     */
    public abstract Optional<String> missingLockPluginQuery();

    /**
     * A read-only statement with which an administrator finds the connection that blocks writes, on a default
     * installation. It is one line, and has no single quotes. MySQL lists the connections that hold locks, global ones
     * first. MariaDB can list only those that do not wait: the holder's {@code time} is usually that of the outage, or
     * more.
     */
    public abstract String findLockHolder();

    /** The clause of {@code ALTER EVENT} that disables an event as replication does. */
    public abstract String disableOnReplica();

    /**
     * A statement such as {@code stop replica io_thread}.
     *
     * @param verb {@code start}, {@code stop} or {@code reset}
     * @param argument a thread, {@code all}, or empty
     * @param channel empty for the default channel
     */
    public abstract String replication(String verb, String argument, String channel);

    /**
     * The statement that sets these options, and leaves the others as they are.
     *
     * @param channel empty for the default channel
     */
    public abstract String changeSource(List<String> options, String channel);

    /** The options with which a receiver tries to connect every second. */
    public abstract List<String> retryOptions();

    /** The options with which a server that has had no source continues after its own transactions. */
    public abstract List<String> firstSourceOptions();

    /** Like {@link #firstSourceOptions}, for a temporary channel of a master, whose state they do not change. */
    public abstract List<String> testChannelOptions();

    /** Whether a named replication channel can be removed without a risk to the server. */
    public abstract boolean canRemoveChannel();

    /** The options that a receiver needs to log in, besides its user, password and {@link SourceTls}. */
    public abstract List<String> loginOptions(boolean hasTls);

    // ---- privileges: a global one is named as "show grants" prints it; any other includes its object

    /** What {@link #showBinaryLogStatus} needs. */
    public abstract String binaryLogPrivilege();

    /** What a probe needs for {@link #showReplicaStatus}. */
    public abstract String probePrivilege();

    /**
     * Selects the {@link ServerStatus#HEARTBEAT_PERIOD} and the {@link ServerStatus#HEARTBEATS} of the default channel,
     * in columns of these names. Empty if {@link #showReplicaStatus} has them.
     */
    public abstract Optional<String> heartbeatQuery();

    /** What the {@link #heartbeatQuery} needs. */
    public abstract List<String> heartbeatPrivileges();

    /**
     * The query that has a row if the server has waited for disk space since its commits stopped; empty if the process
     * list shows that.
     */
    public abstract Optional<String> fullDiskQuery(int secondsWithoutCommit);

    /** What the {@link #fullDiskQuery} needs. */
    public abstract List<String> fullDiskPrivileges();

    /** What lets the admin user see which replica a dump thread serves; empty if only its host can show that. */
    public abstract List<String> dumpThreadPrivileges();

    /**
     * The statement after which a semi-sync receiver waits less long for a silent source when it is stopped; empty if
     * none helps.
     */
    public abstract Optional<String> shortenReceiverStop();

    /**
     * The privileges to set {@code max_connections} and {@code init_connect}, and to skip the latter. The admin user
     * needs them anyway.
     */
    public abstract List<String> connectionLimitPrivileges();

    /** The table of the global status variables, which every user may read. */
    public abstract String globalStatusTable();

    /**
     * Let the admin user see the replication accounts, which users may write, and which clients
     * {@link #canBypassReadOnly}.
     */
    public abstract List<String> accountsPrivileges();

    /**
     * An option that opens a port which {@code max_connections} does not limit, with an example value. It needs a
     * restart.
     */
    public abstract OptionFile.Option adminPortOption();

    /**
     * Lists which role is granted to which user or role, as the columns {@code role} and {@code grantee}. Needs the
     * {@link #accountsPrivileges}.
     */
    public abstract String roleGrantsQuery();

    /**
     * The global privileges of the admin user.
     *
     * @param isFailover true for a failover, which skips the preflight tests and does not need their privilege
     */
    public abstract List<String> adminPrivileges(boolean isFailover, boolean runsEvents);

    /** Whether {@code show grants} includes the privileges of the active roles without a {@code using} clause. */
    public abstract boolean showsGrantsOfRoles();
}
