package io.heliograph.failover.db.client;

import io.heliograph.failover.db.Flavor;
import io.heliograph.failover.db.SourceTls;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A temporary replication channel that applies nothing, with which a master tests whether it could replicate from
 * another server. Not thread-safe.
 */
final class TestChannel {

    /** How long the test channel may take to connect. */
    private static final Duration TEST_CONNECT_TIMEOUT = Duration.ofSeconds(3);

    /**
     * If the server restarts during a test, it starts the channel's applier. This delay keeps that applier from
     * applying anything.
     */
    private static final Duration APPLY_DELAY = Duration.ofDays(3650);

    /** Receiver errors after a successful login, such as requesting transactions that the source does not have yet. */
    private static final Set<String> SOURCE_BEHIND_ERRORS = Set.of("1236", "13114");

    /** Enough for the failing tests of two other nodes. */
    private static final Duration LOCK_TIMEOUT = Duration.ofSeconds(8);

    private static final String NAME = DatabaseProbe.TEST_CHANNEL;
    private static final String LOCK = AdminSession.LOCK + " rehearsal";

    private final AdminSession admin;

    TestChannel(AdminSession admin) {
        this.admin = admin;
    }

    /**
     * A server denies a user with {@code REQUIRE SSL} as if its password were wrong, so a login that is
     * denied without TLS is repeated with it.
     */
    ReplicationTest test(HostPort source, SourceTls replicaTls, @Nullable ReplicationLogin login)
            throws ServerError, IOException {
        if (!admin.flavor().canRemoveChannel()) {
            return new ReplicationTest(ReplicationTest.Result.SKIPPED, "");
        }
        boolean wasWritable = admin.last().isWritable();
        awaitTurn();
        try {
            // On a MariaDB replica that sends ACKs, the end of a second channel breaks the first one.
            if (wasWritable && !admin.status().isWritable()) {
                throw new ServerError(admin.address() + " is no longer the master");
            }
            drop();
            SourceTls tls = SourceOptions.orDefault(replicaTls, admin, source);
            Map<String, String> status = connect(source, login, tls);
            if (isSourceFull(status) && login != null) {
                drop();
                status = admin.admitTo(source, login.user(), () -> connect(source, login, tls));
            }
            if (isDenied(status) && !tls.isEnabled()) {
                drop();
                if (isReceiving(connect(source, login, SourceTls.unverified(true)))) {
                    return failed(
                            ReplicationTest.Result.REFUSED,
                            source,
                            "the replication user requires TLS, which " + source
                                    + " does not use as a replica; set "
                                    + admin.flavor().sourceOption(SourceTls.ENABLED) + " = 1 on every replica");
                }
            }
            String error = status.getOrDefault("Last_IO_Error", "");
            ReplicationTest.Result failure =
                    isDenied(status) ? ReplicationTest.Result.ACCESS_DENIED : ReplicationTest.Result.REFUSED;
            return isReceiving(status)
                    ? ReplicationTest.PASSED
                    : failed(failure, source, error.isEmpty() ? "no connection in time" : error);
        } finally {
            drop();
            admin.run("select release_lock('" + LOCK + "') as done");
        }
    }

    /** Every node's test uses the same channel. */
    private void awaitTurn() throws ServerError, IOException {
        String lock = "select get_lock('" + LOCK + "', " + LOCK_TIMEOUT.toSeconds() + ") as done";
        if (!"1"
                .equals(admin.session()
                        .run(lock, LOCK_TIMEOUT.plus(AdminSession.TIMEOUT))
                        .get(0)
                        .get("done"))) {
            throw new ServerError("another node is testing replication on " + admin.address() + "; try again");
        }
    }

    private ReplicationTest failed(ReplicationTest.Result result, HostPort source, String cause) {
        return new ReplicationTest(result, admin.address() + " cannot replicate from " + source + ": " + cause);
    }

    /** Starts the receiver, and returns the channel's status once it is conclusive, or the time is up. */
    private Map<String, String> connect(HostPort source, @Nullable ReplicationLogin login, SourceTls tls)
            throws ServerError, IOException {
        Flavor flavor = admin.flavor();
        List<String> options = new ArrayList<>(SourceOptions.of(flavor, source, login, tls.isEnabled()));
        options.addAll(SourceOptions.tls(flavor, tls));
        options.addAll(flavor.retryOptions());
        options.addAll(flavor.testChannelOptions());
        options.add(flavor.sourceOption("delay") + " = " + APPLY_DELAY.toSeconds());
        admin.change(flavor.changeSource(options, NAME));
        admin.change(flavor.replication("start", "io_thread", NAME));
        long end = System.nanoTime() + TEST_CONNECT_TIMEOUT.toNanos();
        Map<String, String> status = Map.of();
        while (System.nanoTime() < end && !isReceiving(status) && !isDenied(status) && !isSourceFull(status)) {
            try {
                TimeUnit.MILLISECONDS.sleep(20);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new NotSent("this node is shutting down");
            }
            status = admin.run(flavor.showReplicaStatus()).stream()
                    .filter(row -> NAME.equals(row.get(flavor.column("Channel_Name"))))
                    .findFirst()
                    .orElse(Map.of());
        }
        return status;
    }

    /** Whether the source sends its binary log, or refuses only because it lacks the newest transactions. */
    private boolean isReceiving(Map<String, String> status) {
        return "Yes".equals(status.get(admin.flavor().column("Replica_IO_Running")))
                || SOURCE_BEHIND_ERRORS.contains(status.getOrDefault("Last_IO_Errno", ""));
    }

    private static boolean isSourceFull(Map<String, String> status) {
        return ServerError.TOO_MANY_CONNECTIONS.equals(status.get("Last_IO_Errno"));
    }

    /** Access denied is final, but a network error can be transient. */
    private static boolean isDenied(Map<String, String> status) {
        return "1045".equals(status.get("Last_IO_Errno"));
    }

    /** Ends the test that any node is running on the server. The statement fails if there is none. */
    static String cancellation() {
        return "kill is_used_lock('" + LOCK + "')";
    }

    /**
     * A backup lock lets MySQL stop only the receiver. The applier runs only if the server has restarted during a test.
     */
    static List<String> removal(Flavor flavor) {
        return List.of(
                flavor.replication("stop", "io_thread", NAME),
                flavor.replication("stop", "", NAME),
                flavor.replication("reset", "all", NAME));
    }

    private void drop() throws ServerError, IOException {
        try {
            sendRemoval();
        } catch (IOException e) {
            sendRemoval(); // the preflight test reconnects: the channel must not be left behind
        }
    }

    private void sendRemoval() throws ServerError, IOException {
        ServerSession session = admin.session();
        for (var response : removal(admin.flavor()).stream().map(session::send).toList()) {
            try {
                session.await(response, AdminSession.TIMEOUT);
            } catch (ServerError e) {
                // the channel does not exist
            }
        }
    }
}
