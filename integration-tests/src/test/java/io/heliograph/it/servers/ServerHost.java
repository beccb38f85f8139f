package io.heliograph.it.servers;

import java.time.Instant;

/** Runs a server as a process of this machine or in a container. */
interface ServerHost {
    /** Starts the server, with its old data if any. Does not wait until it responds. */
    void start();

    /** Kills the server without a shutdown. */
    void kill();

    /** Returns the last instant at which the server is known to have run. */
    Instant pause();

    void resume();

    boolean isAlive();

    /** Last lines of its output, for error messages. */
    String lastLines();

    /** Kills the server and deletes its data. */
    void close();
}
