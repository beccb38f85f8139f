package io.heliograph.daemon.node;

import io.heliograph.core.config.Configuration;
import io.heliograph.core.config.ConfigurationException;
import io.heliograph.core.config.Reload;
import io.heliograph.core.stores.StoreManager;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reloads the configuration file. Stores, database logins, the snapshot delay and log settings change at once; other
 * changed keys are reported because they need a restart. Tokens and certificates need no reload: their users watch the
 * files.
 */
public final class FileReload implements Reload {

    private static final Logger LOG = LoggerFactory.getLogger(FileReload.class);

    /** Reads and checks the current file. */
    @FunctionalInterface
    public interface FileLoader {
        Configuration load() throws ConfigurationException;
    }

    /** Replaces the database logins in two steps, so that a reload that fails changes nothing. */
    @FunctionalInterface
    public interface LoginLoader {
        /**
         * Reads the password and certificate files.
         *
         * @return makes new connections use these logins; never fails
         * @throws IOException if a file cannot be used
         */
        Runnable prepare(Configuration.Topology next) throws IOException;
    }

    private final FileLoader loader;
    private final Configuration running;
    private final StoreManager stores;
    private final Consumer<Duration> snapshotDelay;
    private final Consumer<Configuration.Log> logging;
    private final LoginLoader logins;
    private volatile Configuration latest;

    /**
     * @param running configuration that this node started with
     * @param snapshotDelay sets the delay of snapshots after a change of master
     * @param logging applies log settings
     */
    public FileReload(
            FileLoader loader,
            Configuration running,
            StoreManager stores,
            Consumer<Duration> snapshotDelay,
            Consumer<Configuration.Log> logging,
            LoginLoader logins) {
        this.loader = loader;
        this.running = running;
        this.stores = stores;
        this.snapshotDelay = snapshotDelay;
        this.logging = logging;
        this.logins = logins;
        this.latest = running;
    }

    @Override
    public synchronized Done run() throws ConfigurationException, IOException {
        Configuration next;
        try {
            next = loader.load();
        } catch (ConfigurationException e) {
            e.problems().forEach(problem -> LOG.error("Configuration not reloaded: {}", problem));
            throw e;
        }
        Runnable useLogins = logins.prepare(next.topology());
        List<String> applied = new ArrayList<>(stores.apply(next.stores()));
        useLogins.run();
        if (!next.topology().hasSameLogins(latest.topology())) {
            applied.add("database logins changed");
        }
        Duration delay = next.snapshot().afterFailover();
        if (!delay.equals(latest.snapshot().afterFailover())) {
            snapshotDelay.accept(delay);
            applied.add("snapshot.after-failover is " + delay.toMillis() + " ms");
        }
        applied.addAll(applyLog(latest.log(), next.log()));
        latest = next;
        List<String> needsRestart = running.needingRestart(next);
        LOG.info(
                "Configuration reloaded: {}{}",
                applied.isEmpty() ? "no changes" : String.join(", ", applied),
                needsRestart.isEmpty() ? "" : "; restart needed for: " + String.join(", ", needsRestart));
        Systemd.status(needsRestart.isEmpty() ? "" : "Restart needed for: " + String.join(", ", needsRestart));
        return new Done(applied, needsRestart);
    }

    /** The configuration of the last successful reload, or else that of the start. Does not block. */
    public Configuration latest() {
        return latest;
    }

    private List<String> applyLog(Configuration.Log log, Configuration.Log next) {
        List<String> changes = new ArrayList<>();
        if (next.level() != log.level()) {
            changes.add("log.level is " + next.level().name().toLowerCase(Locale.ROOT));
        }
        if (!next.levels().equals(log.levels())) {
            changes.add("log.levels changed");
        }
        if (next.format() != log.format()) {
            changes.add("log.format is " + next.format().name().toLowerCase(Locale.ROOT));
        }
        if (!changes.isEmpty()) {
            logging.accept(next);
        }
        return changes;
    }
}
