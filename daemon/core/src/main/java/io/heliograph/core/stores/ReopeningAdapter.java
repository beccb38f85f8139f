package io.heliograph.core.stores;

import io.heliograph.kv.Owner;
import io.heliograph.kv.Revision;
import io.heliograph.kv.SecretFile;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreException;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.StoredEntry;
import io.heliograph.kv.WriteCondition;
import io.heliograph.kv.WriteSet;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens a store's adapter again when one of its files changes: a password, a token, a certificate, a key or a
 * kubeconfig. Calls check the files, at most once a second. The store's worker keeps its state, and calls in progress
 * finish on the old adapter.
 *
 * <p>The old adapter stays in use while a changed file is missing or empty, or the new adapter cannot be opened. A
 * wrong password shows only later, when the store refuses it.
 *
 * <p>Threads: see {@link StoreAdapter}.
 */
final class ReopeningAdapter implements StoreAdapter {

    private static final Logger LOG = LoggerFactory.getLogger(ReopeningAdapter.class);
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

    /** Something that is read from files. */
    interface Source<T> {
        T read() throws IOException;
    }

    /** A file that was replaced differs in at least one of these. */
    private record FileVersion(
            FileTime modified, long size, @Nullable Object inode) {}

    private final String name;
    private final Source<List<Path>> files;
    private final Source<StoreAdapter> opener;
    private final InstantSource clock;
    private volatile Lease current;
    private Map<Path, List<FileVersion>> versions;
    private Instant checkedAt;
    private String loggedFailure = "";
    private boolean isClosed;
    private @Nullable Owner owner;

    /** Repeats the last {@link #watch} on a new adapter. */
    private volatile Consumer<StoreAdapter> rewatch = adapter -> {};

    /** @throws IOException if the first adapter cannot be opened */
    ReopeningAdapter(String name, Source<List<Path>> files, Source<StoreAdapter> opener, InstantSource clock)
            throws IOException {
        this.name = name;
        this.files = files;
        this.opener = opener;
        this.clock = clock;
        this.checkedAt = clock.instant();
        this.versions = versions(files.read());
        this.current = new Lease(opener.read());
    }

    /** An adapter that is closed when it has been replaced and its last call has ended. */
    private static final class Lease implements AutoCloseable {
        final StoreAdapter adapter;
        final AtomicBoolean isWatched = new AtomicBoolean();

        /** The calls in progress, and one more until the adapter is replaced. */
        final AtomicInteger users = new AtomicInteger(1);

        Lease(StoreAdapter adapter) {
            this.adapter = adapter;
        }

        @Override
        public void close() {
            if (users.decrementAndGet() == 0) {
                adapter.close();
            }
        }
    }

    private synchronized Lease lease() {
        Instant now = clock.instant();
        if (!isClosed && Duration.between(checkedAt, now).abs().compareTo(CHECK_INTERVAL) >= 0) {
            checkedAt = now;
            reopenIfChanged();
        }
        current.users.incrementAndGet();
        return current;
    }

    private void reopenIfChanged() {
        if (versions(versions.keySet()).equals(versions)) {
            return;
        }
        try {
            // before the adapter reads the files, so that no change is missed
            Map<Path, List<FileVersion>> next = versions(files.read());
            for (Map.Entry<Path, List<FileVersion>> file : next.entrySet()) {
                if (file.getValue().isEmpty() && !file.getValue().equals(versions.get(file.getKey()))) {
                    throw new IOException(file.getKey() + " is missing or empty");
                }
            }
            Lease old = current;
            current = new Lease(opener.read());
            if (owner != null) {
                current.adapter.writeAs(owner);
            }
            versions = next;
            loggedFailure = "";
            old.close();
            LOG.info("Store {} uses its changed files", name);
        } catch (IOException | RuntimeException e) {
            String failure = String.valueOf(e.getMessage());
            if (!failure.equals(loggedFailure)) {
                loggedFailure = failure;
                LOG.warn("Store {} keeps its previous login and certificates: {}", name, failure);
            }
        }
    }

    private static Map<Path, List<FileVersion>> versions(Collection<Path> paths) {
        return paths.stream().distinct().collect(Collectors.toMap(path -> path, ReopeningAdapter::versionsOf));
    }

    /** One element for a file, or for each file of a directory. Leaves out missing and empty files. */
    private static List<FileVersion> versionsOf(Path path) {
        try (Stream<Path> all = Files.isDirectory(path) ? Files.list(path) : Stream.of(path)) {
            List<FileVersion> found = new ArrayList<>();
            for (Path file : all.filter(Files::exists).sorted().toList()) {
                BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
                if (!isEmpty(file, attributes)) {
                    found.add(new FileVersion(attributes.lastModifiedTime(), attributes.size(), attributes.fileKey()));
                }
            }
            return found;
        } catch (IOException e) {
            return List.of();
        }
    }

    /** A lone line break counts as empty: a script writes that if it has failed to fetch the secret. */
    private static boolean isEmpty(Path file, BasicFileAttributes attributes) throws IOException {
        return attributes.size() == 0
                || (attributes.isRegularFile()
                        && attributes.size() <= "\uFEFF\r\n".getBytes(StandardCharsets.UTF_8).length
                        && SecretFile.read(file).isEmpty());
    }

    @Override
    public synchronized void writeAs(Owner next) {
        owner = next;
        current.adapter.writeAs(next);
    }

    @Override
    public void watch(Collection<String> prefixes, Consumer<String> changed) {
        rewatch = adapter -> {
            adapter.watch(prefixes, changed);
            prefixes.forEach(changed);
        };
        try (Lease lease = lease()) {
            lease.isWatched.set(true);
            lease.adapter.watch(prefixes, changed);
        }
    }

    @Override
    public void ping() throws StoreException {
        try (Lease lease = lease()) {
            lease.adapter.ping();
            if (!lease.isWatched.getAndSet(true)) {
                rewatch.accept(lease.adapter);
            }
        }
    }

    @Override
    public List<StoreResult> write(List<WriteSet> batch, WriteCondition condition) {
        try (Lease lease = lease()) {
            return lease.adapter.write(batch, condition);
        }
    }

    @Override
    public List<StoredEntry> read(String prefix) throws StoreException {
        try (Lease lease = lease()) {
            return lease.adapter.read(prefix);
        }
    }

    @Override
    public List<StoredEntry> readKeys(Collection<String> keys) throws StoreException {
        try (Lease lease = lease()) {
            return lease.adapter.readKeys(keys);
        }
    }

    @Override
    public Map<String, String> findServiceDrift(Collection<WriteSet> delivered) throws StoreException {
        try (Lease lease = lease()) {
            return lease.adapter.findServiceDrift(delivered);
        }
    }

    @Override
    public Revision highestFence() throws StoreException {
        try (Lease lease = lease()) {
            return lease.adapter.highestFence();
        }
    }

    @Override
    public Optional<String> owner() throws StoreException {
        try (Lease lease = lease()) {
            return lease.adapter.owner();
        }
    }

    @Override
    public void adopt() throws StoreException {
        try (Lease lease = lease()) {
            lease.adapter.adopt();
        }
    }

    @Override
    public String watchProblem() {
        return current.adapter.watchProblem();
    }

    @Override
    public boolean isLoginUnencrypted() {
        return current.adapter.isLoginUnencrypted();
    }

    @Override
    public String serviceProblem() {
        return current.adapter.serviceProblem();
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        current.adapter.close();
    }
}
