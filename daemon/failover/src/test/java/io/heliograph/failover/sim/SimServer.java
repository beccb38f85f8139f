package io.heliograph.failover.sim;

import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Measure;
import io.heliograph.failover.db.MissingPrivileges;
import io.heliograph.failover.db.ReplicationError;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.ServerStatus.BlockedWrites;
import io.heliograph.kv.ServerText;
import io.heliograph.net.HostPort;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A model of one MySQL or MariaDB server with GTID replication, configured as {@code docs/how-to/automatic-failover.md}
 * asks: it starts read-only, with semi-sync off on both sides, and with replication running. The methods are what an
 * application, an operator or a fault can do to it; {@link SimExecution} composes Heliograph's operations from them.
 *
 * <p>It also stands for a PostgreSQL server, which Heliograph only probes. Each transaction then counts as one byte of
 * WAL.
 *
 * <p>{@code CrashContract} and {@code RecoveryOptionContract} compare its behaviour after {@link #kill} with real
 * servers. That of {@link #powerOff} is taken from the manuals.
 *
 * <p>Not modelled: SQL text, denied statements, replication filters, several MariaDB domains, and partial transactions.
 * Replicas with the same id do not close each other's connections.
 */
public final class SimServer {

    public static final String MARIADB = "10.11.18-MariaDB";
    public static final String MYSQL = "8.0.33";
    public static final String NEWER_MARIADB = "11.4.5-MariaDB";
    public static final String NEWER_MYSQL = "8.4.2";
    public static final String POSTGRESQL = "PostgreSQL 16";

    private static final int EQUAL_IDS_ERROR = 1593;

    /** InnoDB flushes its redo log at least this often ({@code innodb_flush_log_at_timeout}). */
    private static final long FLUSH_INTERVAL_MILLIS = 1_000;

    /** A connection to a silent peer times out after about this time ({@code tcp_retries2}). */
    private static final long TCP_TIMEOUT_MILLIS = 900_000;

    /** The {@link Measure#COMMIT_WATCH} needs this long to raise the gate. */
    private static final long GATE_DELAY_MILLIS = 400;

    /** For how long the nodes' statements keep that watch running after the last demand, while ACKs arrive. */
    private static final long WATCH_MILLIS = 60_000;

    /** The connections of the applications' pools. */
    private static final int MAX_STALLED_COMMITS = 5;

    private static final long FIRST_RUN = 1_700_000_000;
    private static final long DEFAULT_CONNECT_RETRY_MILLIS = 60_000;

    /**
     * @param id unique in the cluster, unlike a GTID, which MariaDB reuses after it has truncated its binary log
     * @param origin the id of the server that committed it first
     * @param number the sequence number of its GTID
     */
    public record Transaction(int id, int origin, long number, long time) {
        /** The id of every transaction that changes no data. Each server counts as having it. */
        static final int NO_DATA = -1;
    }

    /**
     * The contents of a data directory, without the settings of replication.
     *
     * @param id stands for {@code server_uuid} or {@code server_id}
     * @param starts the number of MariaDB's last binary log
     * @param systemId PostgreSQL's, which all servers of a cluster share
     */
    public record Backup(List<Transaction> binlog, int id, int starts, int timeline, int systemId) {

        /** As a logical backup on a new installation, which numbers its binary logs from 1. */
        public Backup reinstalled(int newId) {
            return new Backup(binlog, newId, 0, timeline, systemId);
        }
    }

    /** How the server appears on the network. */
    public enum State {
        RUNNING,
        /** The process is stopped, and continues later. Connections stay open, and get no response. */
        FROZEN,
        /** The process has ended. Its connections are reset, and new ones are refused. */
        KILLED,
        /** The host is off: nothing responds. */
        POWERED_OFF
    }

    private enum Receiver {
        STOPPED,
        CONNECTING,
        CONNECTED
    }

    private enum EventState {
        ENABLED,
        DISABLED,
        REPLICA_SIDE_DISABLED
    }

    /**
     * A file of the relay log. Each connection to the source begins one. Positions count transactions instead of bytes.
     *
     * @param queuedBefore how many transactions the earlier files have
     * @param sourcePosition where it begins in the source's binary log
     */
    private record RelayFile(int queuedBefore, long sourcePosition) {}

    /** A transaction that is in the binary log, and waits for semi-sync ACKs (AFTER_SYNC). */
    private static final class Commit {
        final Transaction transaction;
        final BitSet acks = new BitSet();

        /** Null once the client is killed. */
        @Nullable
        Consumer<Transaction> client;

        Commit(Transaction transaction, Consumer<Transaction> client) {
            this.transaction = transaction;
            this.client = client;
        }
    }

    private final SimServers servers;
    private final int index;
    private final HostPort address;
    private final String version;
    private final boolean isMariaDb;
    private final boolean isPostgres;

    // on disk
    private final List<Transaction> binlog = new ArrayList<>();
    private final BitSet data = new BitSet();

    /** When each of the last transactions of the binary log was written, if that was in the last flush interval. */
    private final Deque<Long> recentWrites = new ArrayDeque<>();

    /** How many transactions at the end of the binary log the storage engine had not committed durably at the crash. */
    private int preparedAtCrash;

    private final long[] logged = new long[SimServers.MAX_IDS];
    private final long[] committed = new long[SimServers.MAX_IDS];
    private final long[] purged = new long[SimServers.MAX_IDS];
    private long purgedAt;
    private boolean listsBinaryLogs = true;
    private boolean acceptsReplicationLogin = true;

    /** Whether its source options have an earlier password of the replication user. */
    public boolean hasOldPassword;

    /** Whether the nodes' replication user has no account for its address. Open connections stay. */
    public boolean lacksReplicationAccount;

    /** Whether the monitoring user may read MySQL's heartbeats. */
    boolean showsHeartbeats = true;

    /** When a leader last looked for writers to disconnect from it; 0 for never. */
    public long writersDisconnectedAt;

    private final Deque<Transaction> relayLog = new ArrayDeque<>();
    private final long[] retrieved = new long[SimServers.MAX_IDS];
    private final long[] beforeRetrieved = new long[SimServers.MAX_IDS];
    private final List<RelayFile> relayFiles = new ArrayList<>(List.of(new RelayFile(0, 0)));
    private int queued;
    private int applierFile;

    /** With {@code log_bin_compress} on a MariaDB source, its events are longer in the relay log. */
    public boolean decompressesEvents;

    private final Map<String, EventState> events = new TreeMap<>();
    private @Nullable Transaction lastApplied;
    private @Nullable Transaction lastReceived;
    private @Nullable SimServer source;
    private long connectRetryMillis = DEFAULT_CONNECT_RETRY_MILLIS;
    /** 0 for no limit. */
    private int retryCount;

    private long delayMillis;
    private int starts = 1;
    /** Stands for its {@code server_id} and {@code server_uuid}; at first its index. */
    private int idIndex;

    private int timeline = 1;
    private int systemId;
    private boolean hasGtids = true;

    /** A half-copied data directory does not start. */
    private boolean hasPartialFiles;

    /** For each origin, the last GTID that MariaDB has from a backup, and does not list in its history. */
    private final long[] unlisted = new long[SimServers.MAX_IDS];

    private String outsideSourceId = "";

    /** Whether its option file has {@code read_only}. */
    public boolean startsReadOnly = true;

    public boolean hasPersistedFence;

    // the process
    private State state = State.RUNNING;
    private long run = FIRST_RUN;
    private boolean isWritable;
    private boolean isReadOnlyPending;
    private long lockOwner;
    private long clientGeneration;
    private long cloneGeneration;
    private int loggedAtStart;

    // as a master
    private final List<Commit> waiting = new ArrayList<>();

    /** The semi-sync replicas that have a dump thread here, and when each last responded. */
    private final Map<SimServer, Long> dumpThreads = new HashMap<>();

    /** The indexes of the replicas that have acknowledged the commit that completed last. */
    public BitSet lastAcks = new BitSet();

    private boolean waitsForAcks;
    private boolean waitsWithoutReplicas = true;
    private boolean hasFallenBack;
    private long receivedAcks;
    private long commitsWithAck;
    private long commitsWithoutAck;
    private long timesTurnedOff;
    /** Whether it has ever told a client of a commit that had too few ACKs. */
    public boolean hasAcknowledgedAlone;
    /** The ids of the transactions that it has reported as successful, although they still waited for an ACK. */
    private final BitSet released = new BitSet();

    private final Set<Transaction> answered = new HashSet<>();

    /** When the {@link Measure#COMMIT_WATCH} has last been asked for; -1 while it does not run. */
    private long watchDemandedAt = -1;

    private boolean hasLoginGate;

    /** Since when commits have waited without any of them getting its ACK; -1 if none has. */
    private long withoutAckSince = -1;

    private Set<SimServer> barred = Set.of();
    private String barFingerprint = "";

    private int requiredAcks = 1;
    private long ackTimeoutMillis = SimServers.DAY_MILLIS;

    // as a replica
    private Receiver receiver = Receiver.STOPPED;
    private boolean isApplying;
    private boolean sendsAcks;
    private boolean sendsAcksAtStart;
    private boolean isReceiverSemiSync;
    private int netTimeoutSeconds = 4;
    private boolean hasDefaultsAtStart;
    private double heartbeatSeconds = ServerStatus.HEARTBEAT_SECONDS;
    private long heartbeats;
    private long lastHeartbeat;
    private long sourceRun;
    private String sourceId = "";
    private int sourcePosition;

    /** The position after the last transaction that this connection has transferred. */
    private int acknowledgedPosition;

    public long connectedAt;
    private long lastHeard;
    private long nextConnect;
    private long connectMillis;
    private int attempts;
    private int threadStarts;
    private @Nullable ReplicationError receiverError;
    private @Nullable ReplicationError applierError;

    // faults and options
    public final SimConnectionLimit connectionLimit = new SimConnectionLimit();
    /** Whether a firewall rejects the nodes' queries, so that its port seems closed. */
    public boolean rejectsNodes;

    /** Whether its greeting reaches a node even while nothing else does, as on a path that loses packets. */
    public boolean greetsThroughCuts;

    /** Whether another replica has its host, so that a master cannot tell their dump threads apart. */
    public boolean sharesHost;

    /** Whether it connects to its source from another address than the one that the nodes know. */
    public boolean evadesBar;

    /** Whether its ACKs get lost, as on a connection that is about to break. */
    public boolean dropsAcks;

    /** How long its receiver needs to log in to its source. */
    public long handshakeMillis;

    public boolean flushesCommits = true;
    public boolean truncatesAtRecovery;

    /** MariaDB's {@code gtid_strict_mode}. */
    public boolean isGtidStrict;

    /** Until then, that mode is off. */
    long strictModeResumesAt;

    /** Whether it may have errant transactions although it has the data of its master. */
    public boolean hasFlushedPrivileges;

    /** Whether each status has another id, process and GTID origin, as that of a compromised server can. */
    public boolean forgesIdentity;

    private int forgeries;

    /** Further settings that it reports, without any effect on its behaviour. */
    public final Map<String, String> reportedSettings = new HashMap<>();

    private boolean isOutOfConnections;
    private MissingPrivileges missingPrivileges = MissingPrivileges.NONE;
    private boolean hasGlobalLock;

    /** The connection id that it reports for the holder of a global lock; 0 if it cannot tell. */
    public long lockHolder;

    /** A client that waits for a global lock times out after this long. */
    public long clientTimeoutMillis = 2_000;

    /** The pause before that client tries again. */
    public long clientPauseMillis;

    private long lockWaitEndsAt;
    private long diskFullSince = -1;
    private boolean isDiskStalled;

    /** The commits that wait for the stalled disk, and are not in the binary log yet. */
    private final List<Commit> stalled = new ArrayList<>();

    /** Whether a client has cancelled one of them. MariaDB then does not wait for the ACK of their group. */
    private boolean isStalledGroupCancelled;

    /** How long the oldest of them had run before its commit, as a large transaction does. */
    public long largeTransactionMillis;

    private boolean isApplierBlocked;
    private boolean isApplierBroken;
    private boolean hasLongStatement;

    private long receiveLagMillis;

    /** Until then, the receiver gets only parts of its next transaction. */
    public long transferEndsAt;

    private long receivedParts;

    private long lastReceivedAt;
    private long discardedAt;

    /** How many transactions it has lost from its binary log in crashes. */
    public int lostCommits;

    /** Whether it has ever started with the id of another server. */
    public boolean hasTakenDuplicateId;

    /** How many transactions it has discarded with its relay log while its source was down. */
    public int discardedWithoutSource;

    /** How often a node has logged in to read its purged GTIDs. */
    public int purgedReads;

    private String committingClient = "";

    private @Nullable Map<String, String> settings;

    /** What {@link #settings} was built from, apart from the variables. */
    private List<Object> counters = List.of();

    SimServer(SimServers servers, int index, HostPort address, String version) {
        this.servers = servers;
        this.index = index;
        this.idIndex = index;
        this.address = address;
        this.version = version;
        this.isMariaDb = version.contains("MariaDB");
        this.isPostgres = version.equals(POSTGRESQL);
    }

    public HostPort address() {
        return address;
    }

    public int index() {
        return index;
    }

    public boolean isMariaDb() {
        return isMariaDb;
    }

    public boolean isPostgres() {
        return isPostgres;
    }

    public State state() {
        return state;
    }

    public boolean isRunning() {
        return state == State.RUNNING;
    }

    /** Changes with every restart. */
    long run() {
        return run;
    }

    /** Whether a server that started now could report the same start time. */
    public boolean hasJustStarted() {
        return run >= FIRST_RUN + servers.now() / 1000;
    }

    @Override
    public String toString() {
        return address.host();
    }

    // ---- applications

    /** Commits a transaction whose outcome no client awaits. */
    public boolean write() {
        return write(transaction -> {});
    }

    /**
     * Commits a transaction of an application.
     *
     * @param client is told when the commit returns successfully, which may be never
     * @return false if the server rejects it, or it hangs before it reaches the binary log
     */
    public boolean write(Consumer<Transaction> client) {
        return isWritable && !isReadOnlyPending && writeAsAdmin(client);
    }

    /** Commits despite {@code read_only}. On a replica, that is an errant transaction. */
    public boolean writeAsAdmin(Consumer<Transaction> client) {
        return commit(servers::nextTransactionId, idIndex, nextNumber(), client);
    }

    /** Commits a statement that changes no data, despite {@code read_only}. */
    public void flushPrivileges() {
        hasFlushedPrivileges = true;
        commit(() -> Transaction.NO_DATA, idIndex, nextNumber(), transaction -> {});
    }

    /** MySQL's empty transaction after {@code set gtid_next}. */
    boolean commitEmpty(String gtid) {
        String[] parts = gtid.split("[-:]", -1);
        int origin = Integer.parseInt(parts[1]) - 1;
        long number = Long.parseLong(parts[2]);
        return number > logged[origin] && commit(() -> Transaction.NO_DATA, origin, number, transaction -> {});
    }

    private long nextNumber() {
        return 1 + (isMariaDb ? Arrays.stream(logged).max().orElseThrow() : logged[idIndex]);
    }

    private boolean commit(IntSupplier id, int origin, long number, Consumer<Transaction> client) {
        if (!isRunning() || isDiskFull()) {
            return false;
        }
        if (hasGlobalLock) {
            if (servers.now() >= lockWaitEndsAt + clientPauseMillis) {
                lockWaitEndsAt = servers.now() + clientTimeoutMillis;
            }
            return false;
        }
        Transaction transaction = new Transaction(id.getAsInt(), origin, number, servers.now());
        if (isDiskStalled) {
            return stalled.size() < MAX_STALLED_COMMITS && stalled.add(new Commit(transaction, client));
        }
        log(transaction);
        waiting.add(new Commit(transaction, client));
        completeCommits();
        return true;
    }

    private void log(Transaction transaction) {
        binlog.add(transaction);
        forgetFlushedWrites();
        recentWrites.add(servers.now());
        if (transaction.id() != Transaction.NO_DATA) {
            data.set(transaction.id());
        }
        logged[transaction.origin()] = transaction.number();
    }

    private void forgetFlushedWrites() {
        while (!recentWrites.isEmpty() && servers.now() - recentWrites.element() >= FLUSH_INTERVAL_MILLIS) {
            recentWrites.remove();
        }
    }

    void completeCommits() {
        if (!isRunning()) {
            return;
        }
        dumpThreads.keySet().removeIf(replica -> !hasDumpThreadOf(replica));
        if (hasFallenBack) {
            hasFallenBack = semiSyncReplicas(binlog.size()) < requiredAcks;
        }
        while (!waiting.isEmpty()) {
            Commit first = waiting.get(0);
            if (waitsForAcks && !hasFallenBack && first.acks.cardinality() < requiredAcks) {
                if (servers.now() - first.transaction.time() < ackTimeoutMillis
                        && (waitsWithoutReplicas || semiSyncReplicas(0) >= requiredAcks)) {
                    break;
                }
                hasFallenBack = true;
            }
            commitsWithAck += waitsForAcks && !hasFallenBack ? 1 : 0;
            withoutAckSince = -1;
            commitsWithoutAck += hasFallenBack ? 1 : 0;
            complete(waiting.remove(0));
        }
        watchCommits();
        if (isReadOnlyPending
                && waiting.isEmpty()
                && stalled.isEmpty()
                && !hasLongStatement
                && !(isDiskFull() && isWritable)) {
            isReadOnlyPending = false;
            isWritable = false;
        }
    }

    // ---- Heliograph's measures

    void demandWatch() {
        watchDemandedAt = isRunning() ? servers.now() : watchDemandedAt;
    }

    private void watchCommits() {
        withoutAckSince = withoutAckSince < 0 && !waiting.isEmpty() ? servers.now() : withoutAckSince;
        if (watchDemandedAt >= 0) {
            hasLoginGate = waitsForAcks && withoutAckSince >= 0 && servers.now() - withoutAckSince >= GATE_DELAY_MILLIS;
            boolean hasExpired = servers.now() - watchDemandedAt > WATCH_MILLIS && withoutAckSince < 0;
            watchDemandedAt = !waitsForAcks || hasExpired ? -1 : watchDemandedAt;
        }
    }

    /** Whether the {@link Measure#LOGIN_GATE} keeps the applications out now. */
    public boolean refusesApplications() {
        return hasLoginGate && waiting.stream().anyMatch(commit -> isMariaDb || commit.client == null);
    }

    /** Returns the number of clients. */
    int disconnectWaitingUsers() {
        int clients =
                (int) waiting.stream().filter(commit -> commit.client != null).count();
        hasLoginGate |= isWritable && !isMariaDb && !waiting.isEmpty();
        if (!isWritable || clients == 0) {
            return 0;
        }
        killClients();
        return clients;
    }

    /** Whether a replica has received only a part of a transaction. */
    boolean isSending() {
        return dumpThreads.keySet().stream().anyMatch(replica -> replica.transferEndsAt > servers.now());
    }

    /** Leaves out a replica that is connected. */
    boolean bar(List<SimServer> replicas, String fingerprint) {
        barred = replicas.stream()
                .filter(replica -> !hasDumpThreadOf(replica) && !replica.isConnectedTo(this))
                .collect(Collectors.toSet());
        barFingerprint = fingerprint;
        return !barred.isEmpty();
    }

    void blockCommits() {
        setAckTimeout(Measure.blockTimeoutMillis(status()));
        setWaitsWithoutReplicas(true);
        setWaitsForAcks(true);
    }

    public boolean bars(SimServer replica) {
        return barred.contains(replica);
    }

    public void lift(Measure measure) {
        if (!measure.isOn(status())) {
            return;
        }
        switch (measure) {
            case COMMIT_WATCH -> watchDemandedAt = -1;
            case LOGIN_GATE -> hasLoginGate = false;
            case REPLICA_BAR -> barred = Set.of();
            case COMMIT_BLOCK -> {
                setAckTimeout(Measure.operatorsTimeoutMillis(status()));
                setWaitsForAcks(false);
            }
            case PERSISTED_FENCE -> hasPersistedFence = false;
        }
    }

    private void addMeasuresTo(Map<String, String> all) {
        Map.of(
                        Measure.COMMIT_WATCH,
                        watchDemandedAt >= 0,
                        Measure.LOGIN_GATE,
                        hasLoginGate,
                        Measure.REPLICA_BAR,
                        !barred.isEmpty(),
                        Measure.PERSISTED_FENCE,
                        hasPersistedFence)
                .forEach((measure, isOn) -> {
                    if (isOn) {
                        all.put(measure.key(), measure == Measure.REPLICA_BAR ? barFingerprint : "1");
                    }
                });
    }

    // ---- commits

    private void complete(Commit commit) {
        committed[commit.transaction.origin()] = commit.transaction.number();
        lastAcks = commit.acks;
        if (commit.client != null) {
            hasAcknowledgedAlone |= commit.acks.cardinality() < requiredAcks;
            answered.add(commit.transaction);
            commit.client.accept(commit.transaction);
        }
    }

    /** Whether it has reported the success of this commit to any client. */
    public boolean hasAnswered(Transaction transaction) {
        return answered.contains(transaction);
    }

    /** The number of connected semi-sync replicas that have read this many transactions of the binary log. */
    public int semiSyncReplicas(int position) {
        int count = 0;
        for (SimServer each : servers.all()) {
            count += each.isConnectedTo(this) && each.isReceiverSemiSync && each.sourcePosition >= position ? 1 : 0;
        }
        return count;
    }

    /** A master keeps counting a semi-sync replica until that host resets the connection, or TCP times out. */
    private boolean hasDumpThreadOf(SimServer replica) {
        Long respondedAt = dumpThreads.get(replica);
        if (respondedAt == null) {
            return false;
        }
        boolean isSilent = replica.state == State.FROZEN
                || replica.state == State.POWERED_OFF
                || !servers.isConnected(replica, this);
        return isSilent
                ? servers.now() - respondedAt < TCP_TIMEOUT_MILLIS
                : replica.isConnectedTo(this) && replica.isReceiverSemiSync;
    }

    private int semiSyncClients() {
        return (int) dumpThreads.keySet().stream().filter(this::hasDumpThreadOf).count();
    }

    /** Returns false if this semi-sync replica has none. */
    public boolean killDumpThread(SimServer replica) {
        boolean exists = dumpThreads.remove(replica) != null;
        if (exists && replica.source == this) {
            replica.sourceRun = 0;
        }
        return exists;
    }

    /** Whether the transaction is in its binary log. */
    public boolean has(Transaction transaction) {
        return transaction.id() == Transaction.NO_DATA || data.get(transaction.id());
    }

    /** Whether it has the GTID of this transaction, or would issue it. That GTID then does not show its absence. */
    public boolean claimsGtidOf(Transaction transaction) {
        return transaction.origin() == idIndex || transaction.number() <= logged[transaction.origin()];
    }

    /** Whether it has a transaction that the master lacks, or has passed over one that the master has. */
    public boolean differsFrom(SimServer master) {
        return hasMoreThan(master)
                || master.transactions().stream().dropWhile(this::has).anyMatch(this::has);
    }

    /** As {@link #has}, but a transaction without data must be in its binary log. */
    public boolean hasLogged(Transaction transaction) {
        return transaction.id() == Transaction.NO_DATA ? binlog.contains(transaction) : has(transaction);
    }

    /** Its binary log and its relay log. */
    public List<Transaction> received() {
        return Stream.concat(binlog.stream(), relayLog.stream()).toList();
    }

    /** Whether the transaction is in its binary log or its relay log. */
    public boolean hasReceived(Transaction transaction) {
        return has(transaction) || relayLog.contains(transaction);
    }

    /** The transactions of its binary log that the other server's lacks, oldest first. */
    public List<Transaction> missingOn(SimServer other) {
        return binlog.stream().filter(each -> !other.has(each)).toList();
    }

    public boolean isWritable() {
        return isWritable;
    }

    /** The number of commits that wait for a semi-sync ACK. */
    public int waitingCommits() {
        return waiting.size();
    }

    /** Whether a commit from this time or earlier still waits for its ACK. */
    public boolean hasCommitWaitingSince(long time) {
        return !waiting.isEmpty() && waiting.get(0).transaction.time() <= time;
    }

    /** Changes whenever the connections of applications are closed. */
    public long clientGeneration() {
        return clientGeneration;
    }

    // ---- replication

    /** {@code flush relay logs}. */
    public void rotateRelayLog() {
        relayFiles.add(new RelayFile(queued, binlog.size() + relayLog.size()));
    }

    public void replicate() {
        replicateOnly(Integer.MAX_VALUE);
    }

    /** @param limit the receiver stops reading when the relay log has this many transactions */
    public void replicateOnly(int limit) {
        if (isRunning() && source != null) {
            receive(source, limit);
            apply();
            while (isApplying
                    && applierFile + 1 < relayFiles.size()
                    && relayFiles.get(applierFile + 1).queuedBefore() <= queued - relayLog.size()) {
                applierFile++;
            }
        }
    }

    private void receive(SimServer from, int limit) {
        long now = servers.now();
        boolean hasRoute = servers.isConnected(this, from);
        if (receiver == Receiver.CONNECTED) {
            boolean isReset = from.state == State.KILLED || (from.isRunning() && from.run != sourceRun);
            if ((hasRoute && isReset) || now - lastHeard >= netTimeoutSeconds * 1000L) {
                reconnect();
            }
        }
        if (!hasRoute || !from.isRunning()) {
            if (receiver == Receiver.CONNECTING && now >= nextConnect) {
                failToConnect(2003); // CR_CONN_HOST_ERROR
            }
            return;
        }
        if (receiver == Receiver.CONNECTING && now >= nextConnect + handshakeMillis) {
            connect(from);
        }
        if (receiver == Receiver.CONNECTED) {
            lastHeard = now;
            if (isReceiverSemiSync) {
                from.dumpThreads.put(this, now);
            }
            timeline = from.timeline;
            readBinlog(from, limit);
            // a source sends heartbeats only while it has no event to send, and they do not overtake one
            if (sourcePosition == from.binlog.size()
                    && heartbeatSeconds > 0
                    && now - Math.max(lastHeartbeat, lastReceivedAt) >= heartbeatSeconds * 1000) {
                heartbeats++;
                lastHeartbeat = now;
            }
        }
    }

    /** The connection to the source breaks. The first attempt to reconnect follows at once. */
    public void reconnect() {
        if (receiver == Receiver.CONNECTED) {
            receiver = Receiver.CONNECTING;
            nextConnect = servers.now();
        }
    }

    private void failToConnect(int error) {
        nextConnect = servers.now() + connectRetryMillis;
        Long retrySeconds = null;
        if (retryCount > 0) {
            attempts++;
            if (isMariaDb || attempts == retryCount) {
                retrySeconds = isMariaDb ? connectRetryMillis / 1000 * (retryCount - 1L) : 0;
            }
            receiver = attempts == retryCount ? Receiver.STOPPED : receiver;
        }
        receiverError = new ReplicationError(error, false, retrySeconds);
    }

    private void connect(SimServer from) {
        if (from.isOutOfConnections || from.connectionLimit.refusesReplicas(servers.now())) {
            failToConnect(1040); // ER_CON_COUNT_ERROR
            return;
        }
        if (from.bars(this) && !evadesBar) {
            failToConnect(1184); // ER_NEW_ABORTING_CONNECTION: init_connect has failed
            return;
        }
        if (!from.acceptsReplicationLogin || hasOldPassword || lacksReplicationAccount) {
            failToConnect(1045); // ER_ACCESS_DENIED_ERROR
            return;
        }
        if (!from.canSendAfter(this, retrieved)) {
            refusePosition(false);
            return;
        }
        if (isPostgres && (systemId != from.systemId || timeline > from.timeline || hasMoreThan(from))) {
            failToConnect(0); // PostgreSQL has no error numbers
            return;
        }
        sourceId = from.id();
        if (!isPostgres && idIndex == from.idIndex) {
            failReceiver(new ReplicationError(EQUAL_IDS_ERROR, false, null));
            return;
        }
        if (hasDivergedFrom(from)) {
            refusePosition(true);
            return;
        }
        receiver = Receiver.CONNECTED;
        receiverError = null;
        attempts = 0;
        sourceRun = from.run;
        connectedAt = servers.now();
        rotateRelayLog();
        sourcePosition = 0;
        acknowledgedPosition = 0;
    }

    /** Whether its binary log goes back to the end of a replica's binary log, extended by these transactions. */
    private boolean canSendAfter(SimServer replica, long[] received) {
        long[] has = new long[purged.length];
        Arrays.setAll(has, origin -> Math.max(replica.logged[origin], received[origin]));
        return isMariaDb
                ? Arrays.stream(has).max().orElseThrow()
                        >= Arrays.stream(purged).max().orElseThrow()
                : IntStream.range(0, has.length).allMatch(origin -> has[origin] >= purged[origin]);
    }

    /** Whether it could not replicate from this source without its relay log. */
    public boolean needsPurgedOf(SimServer from) {
        return !from.canSendAfter(this, logged);
    }

    public boolean hasRelayLog() {
        return !relayLog.isEmpty();
    }

    /** {@code flush binary logs}, and {@code purge binary logs} up to the new one. */
    public void purgeBinaryLogs() {
        recentWrites.clear();
        System.arraycopy(logged, 0, purged, 0, logged.length);
        purgedAt = servers.now();
    }

    GtidSet purged() {
        return gtids(purged);
    }

    public long purgedAt() {
        return purgedAt;
    }

    /** False once the operator has changed the replication password here, and nowhere else. Open connections stay. */
    public void setAcceptsReplicationLogin(boolean accepts) {
        acceptsReplicationLogin = accepts;
    }

    /** False makes the read of its purged transactions fail, as without the privilege. */
    public void setListsBinaryLogs(boolean lists) {
        listsBinaryLogs = lists;
    }

    boolean listsBinaryLogs() {
        return listsBinaryLogs;
    }

    /** MySQL compares only the source's own transactions. With other errant ones it replicates, and stays different. */
    private boolean hasDivergedFrom(SimServer from) {
        Transaction last = lastReceived;
        return isMariaDb
                ? last != null && from.logged[last.origin()] < last.number()
                : from.logged[from.idIndex] < logged[from.idIndex];
    }

    private void readBinlog(SimServer from, int limit) {
        while (relayLog.size() < limit && sourcePosition < from.binlog.size() && canWriteToDisk()) {
            Transaction next = from.binlog.get(sourcePosition);
            // MariaDB begins after the replica's last GTID, and so passes over an accepted errant transaction
            boolean isPassed =
                    isMariaDb && next.id() == Transaction.NO_DATA && from.binlog.indexOf(lastReceived) > sourcePosition;
            if (!isPassed && next.number() > Math.max(logged[next.origin()], retrieved[next.origin()])) {
                if (Math.max(next.time(), discardedAt) + receiveLagMillis > servers.now()) {
                    break;
                }
                if (transferEndsAt > servers.now()) {
                    receivedParts++;
                    break;
                }
                relayLog.add(next);
                queued++;
                if (retrieved[next.origin()] == 0) {
                    beforeRetrieved[next.origin()] = next.number() - 1;
                }
                retrieved[next.origin()] = next.number();
                lastReceived = next;
                lastReceivedAt = servers.now();
                acknowledgedPosition = sourcePosition + 1;
            }
            sourcePosition++;
        }
        if (isReceiverSemiSync && !dropsAcks) {
            // an ACK names a position, and so covers everything before it
            int firstWaiting = from.binlog.size() - from.waiting.size();
            for (int i = 0; i < from.waiting.size() && firstWaiting + i < sourcePosition; i++) {
                // what the source skips, because the replica has it, waits for the ACK of a later transaction
                if (firstWaiting + i < acknowledgedPosition) {
                    from.receivedAcks += from.waiting.get(i).acks.get(index) ? 0 : 1;
                    from.waiting.get(i).acks.set(index);
                }
            }
        }
    }

    private void apply() {
        // with the master side of semi-sync on, the applier's own commits wait for ACKs
        boolean lacksAcks = waitsForAcks && ackTimeoutMillis >= SimServers.DAY_MILLIS && semiSyncReplicas(0) == 0;
        while (isApplying && !relayLog.isEmpty() && !isApplierBlocked && canWriteToDisk() && !lacksAcks) {
            Transaction next = relayLog.element();
            if (isApplierBroken) {
                isApplying = false;
                applierError = new ReplicationError(1062, false, null); // ER_DUP_ENTRY
            } else if (isGtidStrict
                    && servers.now() >= strictModeResumesAt
                    && next.number() <= binlog.get(binlog.size() - 1).number()) {
                isApplying = false;
                applierError = new ReplicationError(1950, false, null); // ER_GTID_STRICT_OUT_OF_ORDER
            } else if (next.time() + delayMillis > servers.now()) {
                return;
            } else if (next.origin() == idIndex && !isPostgres) {
                // a replica skips the transactions of its own id without an error
                lastApplied = relayLog.remove();
            } else {
                log(relayLog.remove());
                committed[next.origin()] = next.number();
                lastApplied = next;
            }
        }
    }

    private void discardRelayLog() {
        discardedWithoutSource += source != null && !source.isRunning() ? relayLog.size() : 0;
        discardedAt = relayLog.isEmpty() ? discardedAt : servers.now();
        relayLog.clear();
        Arrays.fill(retrieved, 0);
        Arrays.fill(beforeRetrieved, 0);
        relayFiles.clear();
        relayFiles.add(new RelayFile(0, binlog.size()));
        queued = 0;
        applierFile = 0;
        lastReceived = lastApplied;
    }

    public boolean isConnectedTo(SimServer other) {
        return source == other && receiver == Receiver.CONNECTED && isRunning() && sourceRun == other.run;
    }

    public @Nullable SimServer source() {
        return source;
    }

    public boolean isReceiverStarted() {
        return receiver != Receiver.STOPPED;
    }

    public boolean isApplying() {
        return isApplying;
    }

    /** Whether both threads are started. */
    public boolean isReplicating() {
        return receiver != Receiver.STOPPED && isApplying;
    }

    /** Whether its receiver is started, and acknowledges what it receives. */
    public boolean isAcknowledging() {
        return receiver != Receiver.STOPPED && isReceiverSemiSync;
    }

    public boolean waitsForAcks() {
        return waitsForAcks;
    }

    /** Whether it replicates from this server, directly or through intermediate masters, and is connected. */
    public boolean replicatesFrom(SimServer master) {
        SimServer at = this;
        for (int hops = 0; hops < SimServers.MAX_SERVERS && at != master; hops++) {
            if (at.source == null || !at.isConnectedTo(at.source) || !at.isApplying) {
                return false;
            }
            at = at.source;
        }
        return at == master;
    }

    /** Whether its binary log or its relay log has a transaction that the other server lacks. */
    public boolean hasMoreThan(SimServer other) {
        return !missingOn(other).isEmpty() || !relayLog.stream().allMatch(other::has);
    }

    public boolean lacksOwnTransactionsOf(SimServer other) {
        return !hasTwin() && other.missingOn(this).stream().anyMatch(each -> each.origin() == idIndex);
    }

    public boolean hasFailedOnEqualIds() {
        return receiverError != null && receiverError.number() == EQUAL_IDS_ERROR;
    }

    public boolean hasApplierError() {
        return applierError != null;
    }

    public boolean isDelayed() {
        return delayMillis > 0;
    }

    /** Whether nothing keeps it from applying its relay log and accepting writes. */
    public boolean isHealthy() {
        return isRunning() && canWriteToDisk() && !isApplierBlocked && !isApplierBroken && !hasApplierError();
    }

    /** Replaces its data by a copy of the other server's, and restarts it as a server without a source. */
    public void rebuildFrom(SimServer other) {
        copyFrom(other);
        purgeBinaryLogs();
    }

    /** As {@link #rebuildFrom}, but the copy includes the binary logs. */
    public void copyFrom(SimServer other) {
        restore(new Backup(other.backUp().binlog(), idIndex, starts, other.timeline, other.systemId));
        Arrays.setAll(unlisted, origin -> other.unlisted[origin]);
    }

    /** As {@link #rebuildFrom}, without the commits that wait for an ACK. A clone also copies the donor's source. */
    public void restartWithCopyOf(SimServer donor, boolean isClone, boolean listsHistory) {
        restore(new Backup(
                List.copyOf(donor.binlog.subList(0, donor.binlog.size() - donor.waiting.size())),
                idIndex,
                0,
                timeline,
                systemId));
        purgeBinaryLogs();
        Arrays.setAll(unlisted, origin -> listsHistory ? donor.unlisted[origin] : logged[origin]);
        changeSource(isClone ? donor.source : null);
        startReplication();
    }

    /** Drops its data and its GTIDs. A clone leaves the process running; a hook stops it. */
    public void erase(boolean isClone) {
        stopReplication();
        resetGtids();
        data.clear();
        waiting.clear();
        lastApplied = null;
        discardRelayLog();
        hasPartialFiles = !isClone;
        if (!isClone) {
            kill();
        }
    }

    /** Its transactions, oldest first. */
    public List<Transaction> transactions() {
        return List.copyOf(binlog);
    }

    public boolean hasPurged(Transaction transaction) {
        return transaction.number() <= purged[transaction.origin()];
    }

    GtidSet gtidOf(Transaction transaction) {
        return GtidSet.parse(origin(transaction.origin()) + ":" + transaction.number());
    }

    /** Kills the connection of a clone. */
    void stopClone() {
        cloneGeneration++;
    }

    /** Changes when a clone into this server is killed. */
    long cloneGeneration() {
        return cloneGeneration;
    }

    public Backup backUp() {
        return new Backup(List.copyOf(binlog), idIndex, starts, timeline, systemId);
    }

    /** Replaces its data directory, and restarts it as a server without a source. */
    public void restore(Backup backup) {
        kill();
        hasPartialFiles = false;
        Arrays.fill(unlisted, 0);
        setId(backup.id());
        starts = backup.starts();
        timeline = backup.timeline();
        systemId = backup.systemId();
        waiting.clear();
        binlog.clear();
        data.clear();
        Arrays.fill(logged, 0);
        Arrays.fill(purged, 0);
        backup.binlog().forEach(this::log);
        recentWrites.clear();
        preparedAtCrash = 0;
        System.arraycopy(logged, 0, committed, 0, logged.length);
        lastApplied = binlog.isEmpty() ? null : binlog.get(binlog.size() - 1);
        source = null;
        events.replaceAll((name, was) -> EventState.REPLICA_SIDE_DISABLED);
        restart(false);
    }

    // ---- statements

    /**
     * Takes the user-level lock on a new connection. Kills the connection that held it, and so ends its pending
     * statement.
     */
    public long lock() {
        isReadOnlyPending = false;
        return ++lockOwner;
    }

    public long locksTaken() {
        return lockOwner;
    }

    /** Whether the connection that {@link #lock} returned is still open. */
    public boolean isLockedBy(long session) {
        return session == lockOwner;
    }

    /** {@code set global read_only = 0}. */
    public void setWritable() {
        isReadOnlyPending = false;
        isWritable = true;
    }

    /**
     * Begins {@code set global read_only = 1}. It waits for running commits and statements, and new writes queue behind
     * it.
     */
    public void beginReadOnly() {
        isReadOnlyPending = isWritable;
        completeCommits();
    }

    boolean isReadOnlyPending() {
        return isReadOnlyPending;
    }

    /** The pending {@code set global read_only = 1} times out. */
    void cancelReadOnly() {
        isReadOnlyPending = false;
    }

    /**
     * Closes the connections of applications. MariaDB completes their waiting commits locally; on MySQL they keep
     * waiting.
     */
    public void killClients() {
        hasGlobalLock = false;
        clientGeneration++;
        hasLongStatement = false;
        waiting.forEach(commit -> commit.client = null);
        stalled.forEach(commit -> commit.client = null);
        cancelCommits();
        completeCommits();
    }

    /** The timeout of a driver, which logs in to {@link #cancelCommits}. */
    void timeOutCommits(long timeoutMillis) {
        isStalledGroupCancelled |= stalled.stream()
                .anyMatch(
                        commit -> commit.client != null && commit.transaction.time() <= servers.now() - timeoutMillis);
        if (hasCommitWaitingSince(servers.now() - timeoutMillis) && !refusesApplications()) {
            cancelCommits();
        }
    }

    /**
     * {@code KILL QUERY} for each waiting commit, on an open connection. MariaDB reports them as successful; on MySQL
     * they keep waiting.
     */
    public void cancelCommits() {
        if (isMariaDb) {
            releaseCommits();
        }
    }

    /** A clean shutdown. MySQL reports the waiting commits as successful, once it counts no replica. */
    public void shutDown() {
        if (!isMariaDb && semiSyncReplicas(0) == 0) {
            releaseCommits();
        }
        kill();
    }

    private void releaseCommits() {
        while (isRunning() && !waiting.isEmpty()) {
            Commit commit = waiting.remove(0);
            released.set(commit.transaction.id(), commit.client != null);
            commitsWithoutAck++;
            complete(commit);
        }
    }

    /** Whether a client was told of this commit while it still waited for its ACK. */
    public boolean hasReleased(Transaction transaction) {
        return released.get(transaction.id());
    }

    /** {@code FLUSH STATUS}, as far as semi-sync is concerned. */
    public void flushStatus() {
        commitsWithAck = 0;
        commitsWithoutAck = 0;
        timesTurnedOff = 0;
    }

    /** Sets the master side of semi-sync. Disabling it reports every waiting commit as successful. */
    public void setWaitsForAcks(boolean isEnabled) {
        commitsWithoutAck += isEnabled || waiting.isEmpty() ? 0 : 1;
        timesTurnedOff += waitsForAcks && !isEnabled ? 1 : 0;
        waitsForAcks = isEnabled;
        hasFallenBack = false;
        settings = null;
        completeCommits();
    }

    /** {@code rpl_semi_sync_source_wait_no_replica}. */
    public void setWaitsWithoutReplicas(boolean isEnabled) {
        waitsWithoutReplicas = isEnabled;
        settings = null;
    }

    public void setAckTimeout(long millis) {
        ackTimeoutMillis = millis;
        settings = null;
    }

    public long ackTimeoutMillis() {
        return ackTimeoutMillis;
    }

    /** Puts the timeout and the replica side of semi-sync into the configuration file. */
    public void configureSemiSync(long timeoutMillis, boolean isReplicaSideOn) {
        setAckTimeout(timeoutMillis);
        sendsAcksAtStart = isReplicaSideOn;
    }

    /** Gives it the timeouts of an unprepared server, now and after each restart. */
    void useDefaults() {
        hasDefaultsAtStart = true;
        setNetTimeout(60);
        setHeartbeat(30);
        setAckTimeout(10_000);
    }

    /** Ignored by MariaDB, which always needs one ACK. */
    public void setRequiredAcks(int count) {
        requiredAcks = isMariaDb ? 1 : count;
        settings = null;
    }

    /** Sets the replica side of semi-sync. It takes effect when the receiver thread starts. */
    public void setSendsAcks(boolean isEnabled) {
        sendsAcks = isEnabled;
        settings = null;
    }

    public void setNetTimeout(int seconds) {
        netTimeoutSeconds = seconds;
        settings = null;
    }

    /** The model's receiver does not time out between two heartbeats. */
    public void setHeartbeat(double seconds) {
        heartbeatSeconds = seconds;
        settings = null;
    }

    public double heartbeatSeconds() {
        return heartbeatSeconds;
    }

    public int netTimeoutSeconds() {
        return netTimeoutSeconds;
    }

    public void setConnectRetry(long millis) {
        connectRetryMillis = millis;
    }

    /** How long a receiver needs from its start to its connection. */
    public void setConnectTime(long millis) {
        connectMillis = millis;
    }

    /** The receiver ends after this many failed attempts to connect. */
    public void setRetryCount(int count) {
        retryCount = count;
    }

    private void refusePosition(boolean isAhead) {
        failReceiver(new ReplicationError(isMariaDb ? 1236 : 13114, isAhead, null));
    }

    private static String text(@Nullable ReplicationError error) {
        return error == null ? "" : ServerText.error(Integer.toString(error.number()));
    }

    /** The receiver ends with an error that is not about its connection. */
    public void failReceiver(ReplicationError error) {
        stopReceiver();
        receiverError = error;
    }

    public void stopReceiver() {
        receiver = Receiver.STOPPED;
    }

    public void stopApplier() {
        isApplying = false;
    }

    public void stopReplication() {
        stopReceiver();
        stopApplier();
    }

    public void startReceiver() {
        if (receiver == Receiver.STOPPED && source != null) {
            beforeThreadStarts();
            receiver = Receiver.CONNECTING;
            receiverError = null;
            attempts = 0;
            nextConnect = servers.now() + connectMillis;
            isReceiverSemiSync = sendsAcks;
        }
    }

    public void startApplier() {
        if (!isApplying && source != null) {
            beforeThreadStarts();
            isApplying = true;
            applierError = null;
        }
    }

    /** With GTIDs, MariaDB discards its relay log when a thread starts while both are stopped. */
    private void beforeThreadStarts() {
        threadStarts++;
        if (isMariaDb && receiver == Receiver.STOPPED && !isApplying) {
            discardRelayLog();
        }
    }

    public void startReplication() {
        startReceiver();
        startApplier();
    }

    /**
     * Stops replication, discards the relay log, and changes the source.
     *
     * @param next null for {@code reset replica all}
     */
    public void changeSource(@Nullable SimServer next) {
        stopReplication();
        if (source == null && !binlog.isEmpty()) {
            lastApplied = binlog.get(binlog.size() - 1); // master_demote_to_slave
        }
        discardRelayLog();
        source = next;
        sourceId = "";
        sourcePosition = 0;
        receiverError = null;
        applierError = null;
    }

    /** Stops both threads, changes an option of the source, and starts them. Both products discard the relay log. */
    public void changeSourceOption() {
        stopReplication();
        discardRelayLog();
        startReplication();
    }

    // ---- scheduled events

    /** Creates a scheduled event, {@code schema.name}, on this master and on every other server. */
    public void createEvent(String name, boolean isEnabled) {
        servers.all().forEach(each -> each.events.put(name, EventState.REPLICA_SIDE_DISABLED));
        events.put(name, isEnabled ? EventState.ENABLED : EventState.DISABLED);
    }

    public Set<String> enabledEvents() {
        return events(EventState.ENABLED);
    }

    /** The events that the operator has disabled. */
    public Set<String> disabledEvents() {
        return events(EventState.DISABLED);
    }

    Set<String> replicatedEvents() {
        return events(EventState.REPLICA_SIDE_DISABLED);
    }

    private Set<String> events(EventState wanted) {
        Set<String> names = new TreeSet<>(events.keySet());
        names.removeIf(name -> events.get(name) != wanted);
        return names;
    }

    public void alterEvent(String name, boolean isMaster, boolean isEnabled) {
        events.put(
                name,
                !isMaster ? EventState.REPLICA_SIDE_DISABLED : isEnabled ? EventState.ENABLED : EventState.DISABLED);
    }

    // ---- faults

    public void freeze() {
        state = isRunning() ? State.FROZEN : state;
    }

    public void thaw() {
        state = state == State.FROZEN ? State.RUNNING : state;
    }

    /** Ends the process, like {@code kill -9}. */
    public void kill() {
        stop(State.KILLED);
    }

    /**
     * Cuts the power, so that what the operating system has not flushed is lost. That includes the relay log, and the
     * last commits unless it {@link #flushesCommits}. See the MySQL manual on {@code sync_relay_log},
     * {@code sync_binlog} and {@code innodb_flush_log_at_trx_commit}, and the MariaDB manual, "Binlog Group Commit and
     * innodb_flush_log_at_trx_commit". The model loses the same second of both logs; real losses can differ.
     */
    public void powerOff() {
        stop(State.POWERED_OFF);
        if (!flushesCommits) {
            truncate(recentWrites.size());
        }
        if (!isPostgres) {
            discardRelayLog();
        }
    }

    /** Removes transactions from the end of the binary log, and from the data. */
    public void truncate(int count) {
        if (count == 0) {
            return;
        }
        List<Transaction> lost = binlog.subList(binlog.size() - count, binlog.size());
        lost.stream().filter(each -> each.id() != Transaction.NO_DATA).forEach(each -> data.clear(each.id()));
        lost.clear();
        lostCommits += count;
        waiting.clear();
        recentWrites.clear();
        preparedAtCrash = 0;
        Arrays.fill(logged, 0);
        binlog.forEach(each -> logged[each.origin()] = each.number());
        System.arraycopy(logged, 0, committed, 0, logged.length);
        if (lastApplied != null && !has(lastApplied)) {
            lastApplied = binlog.isEmpty() ? null : binlog.get(binlog.size() - 1);
        }
    }

    private void stop(State next) {
        forgetFlushedWrites();
        if (isRunning() || state == State.FROZEN) {
            // the engine does not flush a commit itself: the next transaction's prepare does, or else the timer
            preparedAtCrash = Math.max(waiting.size(), recentWrites.isEmpty() ? 0 : 1);
        }
        state = next;
        dumpThreads.clear();
        stalled.clear();
        watchDemandedAt = -1;
        withoutAckSince = -1;
        hasLoginGate = false;
        barred = Set.of();
        hasGlobalLock = false;
        isWritable = false;
        lock();
        clientGeneration++;
        waiting.forEach(commit -> commit.client = null);
        stopReplication();
    }

    /**
     * Starts the server, after killing it if it runs.
     *
     * @param keepsRelayLog false for {@code relay_log_recovery}; MariaDB never keeps it
     */
    public void restart(boolean keepsRelayLog) {
        kill();
        if (hasPartialFiles) {
            return;
        }
        truncate(isMariaDb && truncatesAtRecovery ? preparedAtCrash : 0);
        recentWrites.clear();
        committed[idIndex] = logged[idIndex];
        waiting.clear();
        if (isMariaDb || !keepsRelayLog) {
            discardRelayLog();
        }
        state = State.RUNNING;
        run = Math.max(run + 1, FIRST_RUN + servers.now() / 1000);
        starts++;
        loggedAtStart = binlog.size();
        isOutOfConnections = false;
        isApplierBlocked = false;
        hasLongStatement = false;
        requiredAcks = 1;
        sourceId = "";
        setWaitsForAcks(false);
        flushStatus();
        setSendsAcks(sendsAcksAtStart);
        if (hasDefaultsAtStart) {
            setNetTimeout(60);
            setAckTimeout(10_000);
        } else if (!isPostgres) {
            setAckTimeout(Measure.operatorsTimeoutMillis(status()));
        }
        isWritable = !startsReadOnly && !hasPersistedFence;
        startReplication();
    }

    /** Restarts it with the other server's id, as after copying an option file. */
    public void restartWithIdOf(SimServer other) {
        restartWithId(other.idIndex);
    }

    /** @param id as in {@link Backup} */
    public void restartWithId(int id) {
        restart(true);
        setId(id);
    }

    private void setId(int id) {
        idIndex = id;
        hasTakenDuplicateId |= hasTwin();
    }

    /** All servers start in the same second, unless this is called before the first probe. */
    public void setStartedEarlier(int seconds) {
        run -= seconds;
    }

    /** PostgreSQL does so when a standby is promoted, and at the end of a point-in-time recovery. */
    public void beginTimeline() {
        timeline++;
    }

    /** MySQL's {@code reset master}: it keeps its data, and forgets its GTIDs. */
    public void resetGtids() {
        recentWrites.clear();
        preparedAtCrash = 0;
        binlog.clear();
        Arrays.fill(logged, 0);
        Arrays.fill(committed, 0);
        servers.all().stream().filter(each -> each.source == this).forEach(SimServer::reconnect);
    }

    /** MySQL's {@code gtid_mode = OFF}. Changes only the status: replication works as before. */
    public void disableGtids() {
        hasGtids = false;
    }

    /** Adds a running channel from a server of another cluster, which sends nothing; an empty id removes it. */
    public void setOutsideSource(String id) {
        outsideSourceId = id;
    }

    /** MariaDB's {@code init_rpl_role = SLAVE}: crash recovery removes the last commits, even acknowledged ones. */
    public void setTruncatesAtRecovery(boolean isEnabled) {
        truncatesAtRecovery = isEnabled;
    }

    /** Changes only what a check of the privileges finds. */
    public void setMissingPrivileges(String... names) {
        missingPrivileges = new MissingPrivileges(List.of(names), "'admin'@'%'");
    }

    MissingPrivileges missingPrivileges() {
        return missingPrivileges;
    }

    /**
     * New connections get error 1040, and no node can make room, unlike with {@link #connectionLimit}. Open ones keep
     * working.
     */
    public void setOutOfConnections(boolean isOut) {
        isOutOfConnections = isOut;
    }

    public boolean isOutOfConnections() {
        return isOutOfConnections;
    }

    /** Commits, the receiver and the applier hang; queries work. */
    public void setDiskFull(boolean isFull) {
        diskFullSince = isFull ? servers.now() : -1;
    }

    public boolean isDiskFull() {
        return diskFullSince >= 0;
    }

    /** As {@link #setDiskFull}, but the commits that hang continue when the disk returns. */
    public void setDiskStalled(boolean isStalled) {
        isDiskStalled = isStalled;
        if (isStalled || stalled.isEmpty()) {
            return;
        }
        boolean isCancelled = isStalledGroupCancelled || stalled.stream().anyMatch(commit -> commit.client == null);
        for (Commit commit : stalled) {
            Commit logged = new Commit(
                    new Transaction(commit.transaction.id(), idIndex, nextNumber(), servers.now()), transaction -> {});
            logged.client = commit.client;
            log(logged.transaction);
            waiting.add(logged);
        }
        stalled.clear();
        isStalledGroupCancelled = false;
        completeCommits();
        if (isCancelled) {
            cancelCommits();
        }
    }

    public boolean canWriteToDisk() {
        return !isDiskFull() && !isDiskStalled;
    }

    /** Returns the number of commits. */
    int disconnectStalledCommits() {
        isReadOnlyPending |= isMariaDb && !stalled.isEmpty();
        clientGeneration++;
        stalled.forEach(commit -> commit.client = null);
        return stalled.size();
    }

    /** A client of this master holds {@code flush tables with read lock}, until it unlocks or is killed. */
    public void setGlobalLock(boolean isHeld) {
        hasGlobalLock = isHeld;
    }

    /** The applier runs, but waits for a lock, as during a backup. */
    public void setApplierBlocked(boolean isBlocked) {
        isApplierBlocked = isBlocked;
    }

    public boolean isApplierBlocked() {
        return isApplierBlocked;
    }

    /** The applier stops with an error at the next transaction. */
    public void setApplierBroken(boolean isBroken) {
        isApplierBroken = isBroken;
    }

    /** A statement of an application runs, and delays {@code read_only} until its client is killed. */
    public void setLongStatement(boolean isRunning) {
        hasLongStatement = isRunning;
    }

    /** {@code SQL_Delay}. */
    public void setDelay(long millis) {
        delayMillis = millis;
    }

    /** A slow network: the receiver stays connected, but gets each transaction this much later. */
    public long receiveLagMillis() {
        return receiveLagMillis;
    }

    public void setReceiveLag(long millis) {
        receiveLagMillis = millis;
    }

    /** Names the MariaDB client that commits despite {@code read_only}; empty for none. */
    public void setCommittingClient(String client) {
        committingClient = client;
    }

    public String committingClient() {
        return isMariaDb ? committingClient : "";
    }

    // ---- status

    /** What a periodic probe reads: {@link #status}, plus MySQL's heartbeats. */
    public ServerStatus probe() {
        return status(true);
    }

    /** The writes that wait in the process list; null for none. */
    @Nullable
    BlockedWrites waitingWrites() {
        if (isDiskFull()) {
            return waitingSince(BlockedWrites.Cause.FULL_DISK, diskFullSince);
        } else if (!waiting.isEmpty()) {
            return waitingSince(
                    BlockedWrites.Cause.SEMI_SYNC_ACK,
                    waiting.get(0).transaction.time());
        } else if (!stalled.isEmpty()) {
            return waitingSince(
                    BlockedWrites.Cause.COMMIT, stalled.get(0).transaction.time());
        }
        return hasGlobalLock && servers.now() < lockWaitEndsAt
                ? waitingSince(BlockedWrites.Cause.LOCK, lockWaitEndsAt - clientTimeoutMillis)
                : null;
    }

    private BlockedWrites waitingSince(BlockedWrites.Cause cause, long time) {
        return new BlockedWrites(cause, Math.max(1, waiting.size()), (int) ((servers.now() - time) / 1000), 0);
    }

    /** What a query on an open connection reads, whatever the {@link #state}. */
    public ServerStatus status() {
        return status(false);
    }

    private ServerStatus status(boolean isProbe) {
        List<String> promotionBlockers = new ArrayList<>();
        if (source != null && delayMillis > 0) {
            promotionBlockers.add("is a delayed replica (SQL_Delay)");
        }
        if (applierError != null) {
            promotionBlockers.add("has an applier error: " + text(applierError));
        }
        int replicas = 0;
        for (SimServer each : servers.all()) {
            replicas += each.isConnectedTo(this) ? 1 : 0;
        }
        if (isPostgres) {
            return postgresStatus(replicas);
        }
        List<ServerStatus.Source> sources = new ArrayList<>(source == null ? List.of() : List.of(describe(source)));
        if (!outsideSourceId.isEmpty()) {
            sources.add(ServerStatus.Source.of(outsideSourceId, "outside", 3306, true));
        }
        String id = forgesIdentity ? id() + "0" + ++forgeries : id();
        GtidSet forged = forgesIdentity ? GtidSet.parse((isMariaDb ? "0-" : "") + id + ":1-1") : GtidSet.NONE;
        return new ServerStatus(
                        id,
                        Long.toString(run + forgeries),
                        isMariaDb ? starts : 0,
                        0,
                        // MySQL adds a GTID when the storage engine commits, MariaDB when it writes the binary log
                        forged.union(isMariaDb ? gtids(currentPosition()) : gtids(committed)),
                        isMariaDb ? history() : GtidSet.NONE,
                        source == null || receiver == Receiver.CONNECTING
                                ? ""
                                : "binlog." + (sourcePosition + receivedParts),
                        isMariaDb ? replicas : -1,
                        isWritable,
                        sources,
                        List.of(),
                        promotionBlockers,
                        List.of(),
                        Map.of(),
                        null,
                        settings(isProbe))
                .withFailoverWarnings();
    }

    /** {@code gtid_binlog_state} and {@code gtid_slave_pos}. */
    private GtidSet history() {
        long[] listed = new long[logged.length];
        Arrays.setAll(
                listed,
                origin -> logged[origin] > unlisted[origin] || (lastApplied != null && lastApplied.origin() == origin)
                        ? logged[origin]
                        : 0);
        return gtids(listed);
    }

    /**
     * A standby names its primary only while it streams. Start times have microseconds, and so differ between servers.
     */
    private ServerStatus postgresStatus(int replicas) {
        SimServer from = receiver == Receiver.CONNECTED ? source : null;
        ServerStatus.Source stream = from == null
                ? ServerStatus.Source.of("", "", 0, false)
                : ServerStatus.Source.of("", from.address.host(), from.address.port(), true);
        return new ServerStatus(
                id(),
                run + "." + index,
                0,
                timeline,
                GtidSet.upTo(Map.of(id(), 1L + binlog.size() + relayLog.size())),
                GtidSet.NONE,
                from == null ? "" : Integer.toString(sourcePosition),
                replicas,
                isWritable,
                isWritable ? List.of() : List.of(stream),
                List.of(),
                List.of(),
                List.of(),
                Map.of(),
                null,
                Map.of());
    }

    /**
     * MariaDB's {@code gtid_current_pos}: the last replicated GTID, unless the server has written a later one itself.
     */
    private @Nullable Transaction currentPosition() {
        Transaction last = binlog.isEmpty() ? null : binlog.get(binlog.size() - 1);
        return last != null && last.origin() == idIndex && (lastApplied == null || last.number() > lastApplied.number())
                ? last
                : lastApplied;
    }

    private ServerStatus.Source describe(SimServer from) {
        boolean isConnected = receiver == Receiver.CONNECTED;
        int lag = relayLog.isEmpty()
                ? 0
                : (int) ((servers.now() - relayLog.element().time()) / 1000);
        ReplicationError error = isConnected ? applierError : receiverError;
        return new ServerStatus.Source(
                sourceId,
                from.address.host(),
                from.address.port(),
                isConnected && applierError == null,
                receiver != Receiver.STOPPED,
                isApplying,
                isApplying && (isConnected || (!isMariaDb && !relayLog.isEmpty())) ? lag : -1,
                isMariaDb ? gtids(lastReceived) : gtids(retrieved).subtract(gtids(beforeRetrieved)),
                text(error),
                error,
                applierError != null);
    }

    /** Whether another server has the same id. */
    private boolean hasTwin() {
        return servers.all().stream()
                .anyMatch(other -> other != this && other.id().equals(id()));
    }

    /** As in its status. */
    public String id() {
        if (isPostgres) {
            return "system" + systemId;
        }
        return isMariaDb ? Integer.toString(idIndex + 1) : origin(idIndex);
    }

    private String origin(int server) {
        return (isMariaDb ? "0-" : "uuid-") + (server + 1);
    }

    private GtidSet gtids(@Nullable Transaction last) {
        return last == null ? GtidSet.NONE : GtidSet.upTo(Map.of(origin(last.origin()), last.number()));
    }

    private GtidSet gtids(long[] last) {
        Map<String, Long> origins = new HashMap<>();
        for (int server = 0; server < last.length; server++) {
            if (last[server] > 0 && hasGtids) {
                origins.put(origin(server), last[server]);
            }
        }
        return GtidSet.upTo(origins);
    }

    private Map<String, String> settings(boolean isProbe) {
        boolean isFallenBack = !waitsForAcks || hasFallenBack;
        List<Object> now = List.of(
                semiSyncClients(),
                waiting.size(),
                isFallenBack,
                isAcknowledging(),
                connectRetryMillis,
                delayMillis,
                applierError == null,
                source == null);
        if (settings == null || !now.equals(counters)) {
            counters = now;
            String master = isMariaDb ? "rpl_semi_sync_master_" : "rpl_semi_sync_source_";
            String replica = isMariaDb ? "slave" : "replica";
            settings = new HashMap<>();
            settings.put("version", version);
            settings.put("hostname", address.host());
            settings.put("account", "heliograph@%");
            settings.put("log_bin", "ON");
            settings.put("log_" + replica + "_updates", "ON");
            settings.put(replica + "_net_timeout", Integer.toString(netTimeoutSeconds));
            settings.put("rpl_semi_sync_" + replica + "_enabled", sendsAcks ? "ON" : "OFF");
            settings.put(master + "enabled", waitsForAcks ? "ON" : "OFF");
            settings.put(master + "timeout", Long.toString(ackTimeoutMillis));
            settings.put(master + "wait_point", "AFTER_SYNC");
            settings.put(master + "wait_no_" + replica, waitsWithoutReplicas ? "ON" : "OFF");
            settings.put(master + "clients", Integer.toString(semiSyncClients()));
            settings.put(master + "wait_sessions", Integer.toString(waiting.size()));
            settings.put(master + "status", isFallenBack ? "OFF" : "ON");
            settings.put("rpl_semi_sync_" + replica + "_status", isAcknowledging() ? "ON" : "OFF");
            if (source != null) {
                settings.put(ServerStatus.CONNECT_RETRY, Long.toString(Math.max(1, connectRetryMillis / 1000)));
                settings.put(ServerStatus.DELAY, Long.toString(delayMillis / 1000));
            }
            if (!isMariaDb) {
                settings.put("gtid_mode", hasGtids ? "ON" : "OFF");
                settings.put(master + "wait_for_replica_count", Integer.toString(requiredAcks));
            }
        }
        Map<String, String> all = new HashMap<>(settings);
        all.put(ServerStatus.BINLOG_WRITES, Integer.toString(binlog.size() - loggedAtStart));
        connectionLimit.addTo(all);
        addMeasuresTo(all);
        all.put(
                isMariaDb ? "rpl_semi_sync_master_no_tx" : "rpl_semi_sync_source_no_tx",
                Long.toString(commitsWithoutAck));
        all.put(
                isMariaDb ? "rpl_semi_sync_master_no_times" : "rpl_semi_sync_source_no_times",
                Long.toString(timesTurnedOff));
        all.put(
                isMariaDb ? "rpl_semi_sync_master_yes_tx" : "rpl_semi_sync_source_yes_tx",
                Long.toString(commitsWithAck));
        if (source != null && isMariaDb) {
            RelayFile file = relayFiles.get(applierFile);
            int position = queued - relayLog.size() - file.queuedBefore();
            all.put(ServerStatus.RELAY_LOG_FILE, "relay." + (applierFile + 1));
            all.put(ServerStatus.RELAY_LOG_POSITION, Integer.toString(decompressesEvents ? 2 * position : position));
            all.put(ServerStatus.APPLIED_SOURCE_POSITION, Long.toString(file.sourcePosition() + position));
            all.put("com_start_slave", Integer.toString(threadStarts));
        }
        all.put("sync_binlog", flushesCommits ? "1" : "0");
        all.put("innodb_flush_log_at_trx_commit", flushesCommits ? "1" : "2");
        if (isMariaDb) {
            all.put(ServerStatus.RECEIVED_ACKS, Long.toString(receivedAcks));
            all.put("rpl_status", truncatesAtRecovery ? "IDLE_SLAVE" : "AUTH_MASTER");
        }
        all.putAll(reportedSettings);
        if (source != null && (isMariaDb || (isProbe && showsHeartbeats))) {
            all.put(ServerStatus.HEARTBEAT_PERIOD, Double.toString(heartbeatSeconds));
            all.put(ServerStatus.HEARTBEATS, Long.toString(heartbeats));
            if (!isMariaDb) {
                all.put(
                        ServerStatus.QUIET_MILLIS,
                        Long.toString(servers.now() - Math.max(lastHeartbeat, lastReceivedAt)));
            }
        }
        if (receiver == Receiver.CONNECTED) {
            all.put(
                    ServerStatus.RECEIVER_STATE,
                    canWriteToDisk() ? "Waiting for source to send event" : "Queueing source event to the relay log");
        }
        return all;
    }

    /** One line for the trace. */
    public String describe() {
        return this + ": " + state + (isWritable ? ", writable" : "") + ", has " + gtids(logged)
                + (waitsForAcks ? ", waits for ACKs (" + waiting.size() + " commits)" : "")
                + (source == null
                        ? ""
                        : ", source " + source + ", receiver " + receiver + (isReceiverSemiSync ? " with ACKs" : "")
                                + (isApplying ? ", applying " : ", not applying ") + relayLog.size() + " "
                                + text(receiverError) + text(applierError));
    }

    SimServers servers() {
        return servers;
    }
}
