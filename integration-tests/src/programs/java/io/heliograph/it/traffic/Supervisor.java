package io.heliograph.it.traffic;

import io.heliograph.it.servers.TestDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Restarts every database server that has exited, unless it was stopped on purpose: what systemd does with
 * {@code Restart=always}.
 */
final class Supervisor implements AutoCloseable {

    /** Has a file for each server that must stay down, named after its address. */
    private final TestDirectory stopped = TestDirectory.create("supervisor");

    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final List<Database> databases;

    @SuppressWarnings("FutureReturnValueIgnored") // a server that does not start fails its round
    Supervisor(List<Database> databases) {
        this.databases = databases;
        timer.scheduleWithFixedDelay(this::restartExited, 0, 100, TimeUnit.MILLISECONDS);
    }

    private synchronized void restartExited() {
        for (Database database : databases) {
            // in this order: the hook creates the file before it stops the server
            if (!timer.isShutdown() && !database.process().isAlive() && !Files.exists(marker(database))) {
                database.process().startWithoutWaiting();
            }
        }
    }

    /** Sends SIGKILL. The server stays down until {@link #release}, as if its host had crashed. */
    void kill(Database database) throws IOException {
        Files.createFile(marker(database));
        database.process().stop();
    }

    void release(Database database) throws IOException {
        Files.delete(marker(database));
    }

    /** The settings of {@code heliograph-mariadb-helper} that take the place of {@code systemctl}. */
    String hookSettings() {
        return """
                stop_server() { touch "%1$s/$site_host:$1" && { ! is_running || site_kill "$1" TERM; }; }
                start_server() { rm -f "%1$s/$site_host:$1"; }
                """.formatted(stopped.path());
    }

    private Path marker(Database database) {
        return stopped.path().resolve(database.address());
    }

    @Override
    public synchronized void close() {
        timer.shutdown();
        stopped.close();
    }
}
