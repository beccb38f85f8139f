package io.heliograph.kv.consul;

import com.orbitz.consul.model.kv.Value;
import io.heliograph.kv.Deadline;
import io.heliograph.kv.Fences;
import io.heliograph.kv.Limits;
import io.heliograph.kv.Owner;
import io.heliograph.kv.ReadLimitExceededException;
import io.heliograph.kv.ResumingWatch;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreException;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.StoredEntry;
import io.heliograph.kv.WriteCondition;
import io.heliograph.kv.WriteSet;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Stores write sets in Consul's key-value store. The {@code Flags} of every key hold its revision; those of the head
 * are the fence. A deletion leaves an empty key {@code heliograph/tombstone/<head>} with the fence in its Flags. The
 * owner is the value of {@code heliograph/owner}; every transaction checks that it did not change.
 *
 * <p>Masters are also published as services, see {@link ConsulServices}.
 *
 * <p>Flags above {@link Revision#MAX_VALUE}, as an unsigned number, count as no revision. Small numbers that were set
 * manually are lower than any real revision and do no harm.
 *
 * <h2>Threads</h2>
 *
 * See {@link StoreAdapter}. Requests run on the caller's thread. OkHttp keeps one or two daemon threads for timeouts
 * and idle connections.
 *
 * <h2>Time and failures</h2>
 *
 * One HTTP call takes at most the configured timeout, a batch four times that. Reads use the {@code consistent} mode:
 * the leader confirms its leadership before it responds. A failure before the body of a write is sent is {@code
 * Unavailable}, a later one {@code Indeterminate}.
 *
 * <p>Write sets with several entries are {@code Rejected} if the JSON of their transaction exceeds 511 KiB, which is
 * about 380 KiB of values. A single entry may have 512 KiB; above the transaction's limit it is written by a plain PUT,
 * which checks owner and tombstone before the write instead of atomically.
 */
public final class ConsulStoreAdapter implements StoreAdapter {

    /** A batch starts no request after this multiple of the timeout. */
    private static final int BATCH_TIMEOUTS = 3;

    private final ConsulSettings settings;
    private final long maxReadBytes;
    private final ConsulHttp http;
    private final OwnerKey ownerKey;
    private final WrittenHeadCache cache = new WrittenHeadCache();
    private final ConsulServices services;
    private final ConsulWatch queries;
    private final ResumingWatch watch;
    private volatile Owner owner;

    private ConsulStoreAdapter(ConsulSettings settings, long maxReadBytes) {
        this.settings = settings;
        this.maxReadBytes = maxReadBytes;
        this.http = new ConsulHttp(settings, maxReadBytes);
        this.owner = settings.owner();
        this.ownerKey = new OwnerKey(http, owner);
        this.services = new ConsulServices(http);
        this.queries = new ConsulWatch(http);
        this.watch = new ResumingWatch(queries::open);
    }

    /** Creates an adapter without contacting the agent. */
    public static ConsulStoreAdapter open(ConsulSettings settings) {
        return open(settings, MAX_READ_BYTES);
    }

    static ConsulStoreAdapter open(ConsulSettings settings, long maxReadBytes) {
        return new ConsulStoreAdapter(settings, maxReadBytes);
    }

    /**
     * Lists the datacenters known to the agent, including its own.
     *
     * @return their names, sorted
     * @throws StoreException when the agent does not respond
     */
    public static List<String> datacenters(ConsulSettings settings) throws StoreException {
        try (ConsulHttp http = new ConsulHttp(settings, MAX_READ_BYTES)) {
            return http.datacenters();
        } catch (ReadFailure e) {
            throw unreadable(settings, e);
        }
    }

    @Override
    public void writeAs(Owner next) {
        owner = next;
        ownerKey.writeAs(next);
    }

    @Override
    public List<StoreResult> write(List<WriteSet> batch, WriteCondition condition) {
        Deadline deadline = Deadline.in(settings.timeout().multipliedBy(BATCH_TIMEOUTS));
        Map<String, StoreResult> results =
                new ConsulDelivery(http, ownerKey, cache, services, queries, condition, deadline).run(batch);
        return batch.stream()
                .map(set -> Objects.requireNonNull(results.get(set.head()), set.head()))
                .toList();
    }

    /** Leaves out keys that end with a slash: Consul's web UI creates them as folders, without a value. */
    @Override
    public List<StoredEntry> read(String prefix) throws StoreException {
        try {
            return http.read(prefix, true).stream()
                    .filter(value -> isBelow(prefix, value.getKey()))
                    .map(ConsulStoreAdapter::entry)
                    .sorted(Comparator.comparing(StoredEntry::key))
                    .toList();
        } catch (ReadFailure e) {
            if (e.isTooLarge()) {
                throw new ReadLimitExceededException(settings.name(), "the keys below '" + prefix + "'", maxReadBytes);
            }
            throw unreadable(e);
        }
    }

    /** Takes at most four times the configured timeout. */
    @Override
    public List<StoredEntry> readKeys(Collection<String> keys) throws StoreException {
        Deadline deadline = Deadline.in(settings.timeout().multipliedBy(BATCH_TIMEOUTS));
        try {
            HeadReader reader = HeadReader.readValues(http, List.copyOf(keys), deadline);
            Optional<StoreResult> rejected = reader.rejected().values().stream().findFirst();
            if (rejected.isPresent()) {
                throw new StoreException("store '" + settings.name() + "': cannot read a key: " + rejected.get());
            }
            return reader.found().values().stream().map(HeadReader.Found::entry).toList();
        } catch (ReadFailure e) {
            if (e.isTooLarge()) {
                throw new ReadLimitExceededException(settings.name(), "the requested keys", MAX_READ_BYTES);
            }
            throw unreadable(e);
        }
    }

    static StoredEntry entry(Value value) {
        return new StoredEntry(
                value.getKey(), value.getValueAsString(StandardCharsets.UTF_8).orElse(""), revisionOf(value));
    }

    @Override
    public void watch(Collection<String> prefixes, Consumer<String> changed) {
        watch.watch(prefixes, changed);
    }

    @Override
    public String watchProblem() {
        return watch.problem();
    }

    @Override
    public void ping() throws StoreException {
        owner();
        watch.resume();
    }

    @Override
    public Map<String, String> findServiceDrift(Collection<WriteSet> delivered) throws StoreException {
        try {
            return services.findDrift(delivered);
        } catch (ReadFailure e) {
            throw unreadable(e);
        }
    }

    @Override
    public String serviceProblem() {
        return services.problem();
    }

    @Override
    public Revision highestFence() throws StoreException {
        try {
            return http.read(Fences.TOMBSTONES, true).stream()
                    .map(ConsulStoreAdapter::revisionOf)
                    .max(Comparator.comparingLong(Revision::value))
                    .orElse(Revision.NONE);
        } catch (ReadFailure e) {
            throw unreadable(e);
        }
    }

    private StoreException unreadable(ReadFailure e) {
        return unreadable(settings, e);
    }

    private static StoreException unreadable(ConsulSettings settings, ReadFailure e) {
        return new StoreException("store '" + settings.name() + "': " + e.getMessage(), e);
    }

    /** Uses an {@link OwnerKey} of its own, because {@link #ownerKey} belongs to the thread that delivers. */
    @Override
    public Optional<String> owner() throws StoreException {
        try {
            return new OwnerKey(http, owner).text();
        } catch (ReadFailure e) {
            throw unreadable(e);
        }
    }

    @Override
    public void adopt() throws StoreException {
        try {
            StoreResult result = new OwnerKey(http, owner).adopt();
            if (result.type() != StoreResult.Type.DELIVERED && result.type() != StoreResult.Type.ALREADY_CURRENT) {
                throw new StoreException("store '" + settings.name() + "': cannot write the owner: " + result);
            }
        } catch (ReadFailure e) {
            throw unreadable(e);
        }
    }

    @Override
    public void close() {
        http.close();
        watch.close();
    }

    static Revision revisionOf(Value value) {
        long flags = value.getFlags();
        return flags < 0 || flags > Revision.MAX_VALUE ? Revision.NONE : new Revision(flags);
    }

    private static boolean isBelow(String prefix, String key) {
        return !key.endsWith("/")
                && !Limits.isReserved(key)
                && (prefix.isEmpty() || key.equals(prefix) || key.startsWith(prefix + "/"));
    }
}
