package io.heliograph.it.operations;

import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.net.HostPort;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Two database servers, simulated or real, numbered from 1. */
interface ServerPair extends AutoCloseable {

    /**
     * Makes server 1 the writable master and server 2 its asynchronous replica, without scheduled events or errant
     * transactions.
     */
    void reset();

    HostPort address(int server);

    /** Retries an assertion while time passes. */
    void eventually(Runnable assertion);

    // ---- the leader

    /** Reads the status with the server's lock. */
    ServerStatus read(int server);

    /** Reads a server whose lock another leader has taken. Returns whether the read has failed. */
    boolean readReportsLostLock(int server);

    /** Runs an operation on the connection of the last {@link #read}. */
    <T> Outcome<T> execute(int server, Operation<T> operation);

    /** Another leader takes the server's lock. */
    void takeLock(int server);

    Set<String> disabledEvents(int server);

    // ---- applications and operators

    /** Starts a commit. The result is true if the application is told that it succeeded. */
    CompletableFuture<Boolean> write(int server);

    void writeErrantTransaction(int server);

    /** Whether a commit waits for a semi-sync ACK. */
    boolean hasWaitingCommit(int server);

    /** Starts a writing statement that runs until its client is killed. */
    void beginLongStatement(int server);

    /** Starts a slow commit of a user who can write to a read-only MariaDB server. */
    void beginPrivilegedCommit(int server);

    /** Takes the lock that a physical backup holds while it copies files, until {@link #reset}. */
    void beginBackup(int server);

    void stopApplier(int server);

    /** Stops both replication threads, changes an option of the source, and starts them. */
    void changeSourceOption(int server);

    /** Makes a server without a source a replica, without any check. */
    void replicateByHand(int server, int source);

    /** The number of rows that its table has. Only differences are meaningful. */
    int rows(int server);

    /** Sends SIGSTOP, so that the server is silent, and its connections stay open. */
    void freeze(int server);

    void thaw(int server);

    /** Sends SIGKILL. */
    void kill(int server);

    /** Starts a killed server, and waits until it responds. */
    void start(int server);

    /** Creates a scheduled event on server 1, and returns its name as {@code schema.name}. */
    String createEvent(String name, boolean isEnabled);

    Set<String> enabledEvents(int server);

    @Override
    void close();
}
