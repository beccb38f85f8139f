package io.heliograph.it.servers;

import io.heliograph.testing.Patience;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/** A real server for one test class, which can be killed, restarted and paused. */
public abstract sealed class RealServer implements AutoCloseable
        permits ConsulServer, EtcdServer, ZooKeeperServer, MariaDbServer, MySqlServer, PostgresServer {
    private static final Duration START_TIMEOUT = Patience.seconds(90);

    private final String name;
    private final ServerHost host;

    RealServer(String name, ServerHost host) {
        this.name = name;
        this.host = host;
    }

    /** Whether the server accepts writes; an exception means no. */
    abstract boolean isReady() throws Exception;

    /** Kills the server with SIGKILL. It keeps ports and data for {@link #restart()}. */
    public void stop() {
        host.kill();
    }

    /**
     * Starts the server with the same ports and data, without waiting, for servers that need others to accept writes.
     */
    public void startWithoutWaiting() {
        launch();
    }

    /** Changes an option for the next start. Not for a server in a container. */
    public void replaceOption(String old, String next) {
        ((ProcessHost) host).replaceInCommand(Map.of(old, next));
    }

    /** Whether the process exists, even if it is paused or not ready. */
    public boolean isAlive() {
        return host.isAlive();
    }

    /** The end of the server's log. */
    public String lastLines() {
        return host.lastLines();
    }

    /** Starts the server again unless it is running; does not wait. */
    void startAgainIfStopped() {
        if (!host.isAlive()) {
            launch();
        }
    }

    /** Kills the server if it is running, starts it with the same ports and data, and waits until it accepts writes. */
    public void restart() {
        host.kill();
        startAndWait();
    }

    /** Sends SIGSTOP, and returns when: the server hangs, and its connections stay open. */
    public Instant pause() {
        return host.pause();
    }

    /** Sends SIGCONT. */
    public void resume() {
        host.resume();
    }

    /** Kills the server and deletes its data. Can be called twice. */
    @Override
    public void close() {
        host.close();
    }

    void startAndWait() {
        launch();
        awaitReady();
    }

    /** Starts the server without waiting. */
    void launch() {
        host.start();
    }

    void awaitReady() {
        try {
            Awaitility.await(name)
                    .atMost(START_TIMEOUT)
                    .pollInterval(Duration.ofMillis(100))
                    .ignoreExceptionsMatching(e -> !(e instanceof StartException))
                    .until(this::isReadyOrFailed);
        } catch (ConditionTimeoutException | StartException e) {
            String message = "%s did not start: %s%nLast lines:%n%s".formatted(name, e.getMessage(), host.lastLines());
            host.close();
            throw new IllegalStateException(message, e);
        }
    }

    private boolean isReadyOrFailed() throws Exception {
        if (!host.isAlive()) {
            throw new StartException("the process has exited");
        }
        return isReady();
    }

    private static final class StartException extends RuntimeException {
        StartException(String message) {
            super(message);
        }
    }
}
