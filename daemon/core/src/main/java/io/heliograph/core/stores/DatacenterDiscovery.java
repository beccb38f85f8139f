package io.heliograph.core.stores;

import io.heliograph.core.delivery.Placeholder;
import io.heliograph.kv.Limits;
import io.heliograph.kv.Owner;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreException;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.StoredEntry;
import io.heliograph.kv.WriteCondition;
import io.heliograph.kv.WriteSet;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the list of datacenters from a Consul agent once a minute and adds a store for each. A datacenter that
 * disappears from the list keeps its store, which then shows as down: it may only be disconnected. Until the first
 * response, a placeholder store shows as down, so that no write counts as delivered everywhere.
 *
 * <p>Threads: its own; {@link #start} and {@link #close} may be called by any.
 */
final class DatacenterDiscovery implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(DatacenterDiscovery.class);
    private static final Duration INTERVAL = Duration.ofMinutes(1);
    private static final Duration INITIAL_INTERVAL = Duration.ofSeconds(2);

    /** Each datacenter needs a thread, and memory for every head. */
    private static final int MAX_DATACENTERS = 100;

    /** Reads the names of all datacenters from the agent. */
    interface DatacenterSource {
        List<String> read() throws StoreException, IOException;
    }

    /** Adds the store of a datacenter. */
    interface Listener {
        void accept(String datacenter) throws IOException;
    }

    private final String name;
    private final DatacenterSource agent;
    private final Listener found;
    private final Consumer<String> remove;
    private final Set<String> known = new HashSet<>();
    private final Thread thread;
    private final CompletableFuture<@Nullable Void> firstAttempt = new CompletableFuture<>();
    private volatile String problem = "no response yet";

    /**
     * @param name store name in the configuration
     * @param found called once for each datacenter
     * @param remove removes a store by name
     */
    DatacenterDiscovery(String name, DatacenterSource agent, Listener found, Consumer<String> remove) {
        this.name = name;
        this.agent = agent;
        this.found = found;
        this.remove = remove;
        this.thread = new Thread(this::run, "datacenters-" + name);
        this.thread.setDaemon(true);
    }

    /**
     * @param add adds a store by name
     */
    void start(BiConsumer<String, StoreAdapter> add) {
        add.accept(name, new PlaceholderStore());
        thread.start();
    }

    void awaitFirstAttempt() {
        firstAttempt.join();
    }

    private void run() {
        while (!Thread.currentThread().isInterrupted()) {
            discover();
            firstAttempt.complete(null);
            try {
                Thread.sleep((known.isEmpty() ? INITIAL_INTERVAL : INTERVAL).toMillis());
            } catch (InterruptedException e) {
                return;
            }
        }
    }

    private void discover() {
        try {
            List<String> listed = agent.read();
            if (Stream.concat(known.stream(), listed.stream()).distinct().count() > MAX_DATACENTERS
                    || listed.stream().anyMatch(each -> each.length() > Limits.MAX_KEY_BYTES)) {
                problem = "the agent lists more than " + MAX_DATACENTERS
                        + " datacenters, or an overlong name; list those that you need in 'datacenters'";
                LOG.warn("Store {}: {}", name, problem);
                return;
            }
            for (String datacenter : listed) {
                if (!known.contains(datacenter)) {
                    LOG.info("Store {}: found datacenter {}", name, datacenter);
                    found.accept(datacenter);
                    known.add(datacenter);
                }
            }
            if (!known.isEmpty()) {
                remove.accept(name);
            }
        } catch (RuntimeException e) {
            problem = "invalid response from the Consul agent";
            LOG.warn("Store {}: {}: {}", name, problem, e.getClass().getName());
        } catch (StoreException | IOException e) {
            problem = String.valueOf(e.getMessage());
            LOG.debug("{}", problem);
        }
    }

    @Override
    public void close() {
        thread.interrupt();
    }

    /** Represents the datacenters until they are discovered. */
    private final class PlaceholderStore implements Placeholder {

        @Override
        public void writeAs(Owner owner) {
            // Nothing is written
        }

        @Override
        public List<StoreResult> write(List<WriteSet> batch, WriteCondition condition) {
            StoreResult result = new StoreResult.Unavailable("cannot list datacenters: " + problem);
            return batch.stream().map(set -> result).toList();
        }

        @Override
        public List<StoredEntry> read(String prefix) throws StoreException {
            throw new StoreException(problem);
        }

        @Override
        public List<StoredEntry> readKeys(Collection<String> keys) throws StoreException {
            throw new StoreException(problem);
        }

        @Override
        public Revision highestFence() throws StoreException {
            throw new StoreException(problem);
        }

        @Override
        public Optional<String> owner() throws StoreException {
            throw new StoreException(problem);
        }

        @Override
        public void adopt() throws StoreException {
            throw new StoreException(problem);
        }

        @Override
        public void close() {
            // Nothing to close
        }
    }
}
