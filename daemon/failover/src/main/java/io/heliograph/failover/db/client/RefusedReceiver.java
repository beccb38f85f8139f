package io.heliograph.failover.db.client;

import io.heliograph.failover.db.Operation;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Connects the receiver of a replica to a full source, through that source's {@link Headroom}. Not thread-safe. */
final class RefusedReceiver {

    private static final Logger LOG = LoggerFactory.getLogger(RefusedReceiver.class);

    /** A receiver that is refused later than this is left to {@link #admit}. */
    private static final Duration FIRST_ATTEMPT = Duration.ofMillis(300);

    /** A receiver that the leader has configured retries every second. */
    private static final Duration NEXT_ATTEMPT = Duration.ofMillis(1_500);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

    private final AdminSession replica;
    private final HostPort source;

    RefusedReceiver(AdminSession replica, HostPort source) {
        this.replica = replica;
        this.source = source;
    }

    /** Carries out {@link Operation.AdmitReceiver}. */
    void admit() throws ServerError, IOException {
        if (!replica.admitTo(source, userOf(status()), this::awaitConnection)) {
            throw new ServerError("its receiver has not connected to " + source + ", which is full");
        }
    }

    /**
     * For a receiver that has just been repointed, so that its relay log is empty. Commits may be waiting for its ACK,
     * so it does not wait for its next attempt.
     */
    void restartIfRefused() throws ServerError, IOException {
        Map<String, String> first = await(
                FIRST_ATTEMPT,
                status -> !isConnecting(status) || !errorOf(status).equals("0"));
        if (!isConnecting(first) || !errorOf(first).equals(ServerError.TOO_MANY_CONNECTIONS)) {
            return;
        }
        String start = replica.flavor().replication("start", "io_thread", "");
        replica.change(replica.flavor().replication("stop", "io_thread", ""));
        try {
            replica.admitTo(source, userOf(first), () -> {
                replica.change(start);
                return awaitConnection();
            });
        } catch (ServerError | IOException e) {
            LOG.warn("{}: cannot make room for its receiver: {}", replica.address(), e.getMessage());
            replica.change(start);
        }
    }

    private boolean awaitConnection() throws ServerError, IOException {
        return !isConnecting(await(NEXT_ATTEMPT, status -> !isConnecting(status)));
    }

    /** Returns the last status, also if the time is up. */
    private Map<String, String> await(Duration time, Predicate<Map<String, String>> isDone)
            throws ServerError, IOException {
        long end = System.nanoTime() + time.toNanos();
        Map<String, String> status = status();
        while (!isDone.test(status) && System.nanoTime() - end < 0) {
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
            status = status();
        }
        return status;
    }

    private Map<String, String> status() throws ServerError, IOException {
        return replica.run(replica.flavor().showReplicaStatus()).stream()
                .filter(row -> row.getOrDefault(replica.flavor().column("Channel_Name"), "")
                        .isEmpty())
                .findFirst()
                .orElse(Map.of());
    }

    private boolean isConnecting(Map<String, String> status) {
        return "Connecting".equals(status.get(replica.flavor().column("Replica_IO_Running")));
    }

    private String userOf(Map<String, String> status) {
        return status.getOrDefault(replica.flavor().column("Source_User"), "");
    }

    private static String errorOf(Map<String, String> status) {
        return status.getOrDefault("Last_IO_Errno", "0");
    }
}
