package io.heliograph.core.stores;

import io.heliograph.core.config.Configuration;
import io.heliograph.core.delivery.Delivery;
import io.heliograph.core.delivery.DriftSettings;
import io.heliograph.core.layout.KeyLayout;
import io.heliograph.kv.Owner;
import io.heliograph.kv.jdbc.JdbcSettings;
import io.heliograph.kv.jdbc.JdbcStoreAdapter;
import io.heliograph.kv.jdbc.SqliteFile;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The node's own SQLite store. It is derived from the log, so a damaged file is moved aside, and a new one is filled. A
 * file in which the operator has created other tables stays, and the store's error names it.
 *
 * <p>Threads: any.
 */
final class InternalStore {

    private static final Logger LOG = LoggerFactory.getLogger(InternalStore.class);

    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** A faulty disk damages each new file, too. */
    private static final Duration REPLACEMENT_INTERVAL = Duration.ofSeconds(10);

    private final Delivery delivery;
    private final SqliteFile file;
    private final JdbcSettings settings;
    private final DriftSettings drift;
    private long nextReplacementNanos = System.nanoTime();

    InternalStore(Delivery delivery, Owner owner, Path path, DriftSettings drift) {
        this.delivery = delivery;
        this.file = new SqliteFile(path);
        this.settings = new JdbcSettings(
                Configuration.INTERNAL_STORE,
                owner,
                "jdbc:sqlite:" + path,
                null,
                null,
                TIMEOUT,
                JdbcSettings.DEFAULT_TABLE);
        this.drift = drift;
    }

    /** Adds the store to the delivery, or replaces it, so that all write sets are delivered again. */
    void open() {
        AtomicBoolean isReported = new AtomicBoolean();
        Runnable onDamage = () -> {
            if (!isReported.getAndSet(true)) {
                // the caller is the store's worker, which the replacement interrupts
                Thread thread = new Thread(this::replace, "replace-" + settings.name());
                thread.setDaemon(true);
                thread.start();
            }
        };
        delivery.put(settings.name(), "sqlite", JdbcStoreAdapter.open(settings, onDamage), KeyLayout.CLASSIC, drift);
    }

    private synchronized void replace() {
        LockSupport.parkNanos(nextReplacementNanos - System.nanoTime());
        nextReplacementNanos = System.nanoTime() + REPLACEMENT_INTERVAL.toNanos();
        List<String> others = file.tables().stream()
                .filter(table -> !table.equals(settings.table()))
                .toList();
        if (!others.isEmpty()) {
            LOG.error(
                    "Store {} is damaged, and is not replaced: {} also has the tables {}",
                    settings.name(),
                    file,
                    others);
            return;
        }
        delivery.adapter(settings.name()).ifPresent(adapter -> adapter.close());
        try {
            Path kept = file.moveAside();
            LOG.warn("Store {} was damaged, and is being refilled; the old file is {}", settings.name(), kept);
            open();
        } catch (IOException e) {
            LOG.error("Store {} is damaged, and {} cannot be moved aside: {}", settings.name(), file, e.toString());
            delivery.put(settings.name(), "sqlite", JdbcStoreAdapter.open(settings), KeyLayout.CLASSIC, drift);
        }
    }
}
