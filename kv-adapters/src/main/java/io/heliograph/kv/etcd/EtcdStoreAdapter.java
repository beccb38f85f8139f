package io.heliograph.kv.etcd;

import io.etcd.jetcd.api.RangeResponse;
import io.etcd.jetcd.api.RequestOp;
import io.etcd.jetcd.api.ResponseOp;
import io.etcd.jetcd.api.TxnRequest;
import io.heliograph.kv.Deadline;
import io.heliograph.kv.Fences;
import io.heliograph.kv.Limits;
import io.heliograph.kv.Owner;
import io.heliograph.kv.ReadBudget;
import io.heliograph.kv.ReadLimitExceededException;
import io.heliograph.kv.ResumingWatch;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreException;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.StoredEntry;
import io.heliograph.kv.WriteCondition;
import io.heliograph.kv.WriteSet;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Stores write sets in etcd, through its gRPC API (v3; etcd 3.3 or later, for nested transactions). Key {@code a/b} is
 * the configured prefix followed by {@code a/b}. The revision of a write set is in its {@link Fences#fenceKey}, and the
 * owner in {@link Owner#KEY}; both have the prefix, too. etcd's own revisions are not used, because they start again
 * after a restore.
 *
 * <h2>Threads</h2>
 *
 * See {@link StoreAdapter}. gRPC starts a few daemon threads at the first call.
 *
 * <h2>Time and failures</h2>
 *
 * The configured timeout applies to the login and to each request. A request that was sent and has no response is
 * {@code Indeterminate}. A failed login and a missing permission are {@code Rejected}. Reads are linearizable, so they
 * fail on a cluster without a quorum.
 */
public final class EtcdStoreAdapter implements StoreAdapter {

    /** A batch starts no request after this multiple of the timeout. */
    private static final int BATCH_TIMEOUTS = 3;

    /** The default of {@code --max-txn-ops}. */
    private static final int MAX_OPERATIONS = 128;

    /** A key's revision comes from a fence at most this many levels above it. */
    private static final int MAX_FENCE_DISTANCE = 32;

    private final EtcdSettings settings;
    private final EtcdKeys keys;
    private final EtcdConnection connection;
    private final ResumingWatch watch = new ResumingWatch(this::openWatch);
    private volatile Owner owner;

    private EtcdStoreAdapter(EtcdSettings settings) {
        this.settings = settings;
        this.keys = new EtcdKeys(settings.prefix());
        this.connection = new EtcdConnection(settings);
        this.owner = settings.owner();
    }

    /** Creates an adapter without contacting etcd. */
    public static StoreAdapter open(EtcdSettings settings) {
        return new EtcdStoreAdapter(settings);
    }

    @Override
    public void writeAs(Owner next) {
        owner = next;
    }

    @Override
    public List<StoreResult> write(List<WriteSet> batch, WriteCondition condition) {
        Deadline deadline = Deadline.in(settings.timeout().multipliedBy(BATCH_TIMEOUTS));
        return new EtcdDelivery(connection, keys, owner, condition, deadline).run(batch);
    }

    /** Atomic. */
    @Override
    public List<StoredEntry> read(String prefix) throws StoreException {
        List<RequestOp> reads = new ArrayList<>(List.of(keys.getBelow(prefix)));
        if (!prefix.isEmpty()) {
            reads.add(keys.getBelow(Fences.fenceKey(prefix)));
            withFences(prefix).map(keys::get).forEach(reads::add);
        }
        Map<String, String> found = request("the keys below '" + prefix + "'", reads);
        return entries(found.keySet().stream().filter(key -> !Limits.isReserved(key)), found);
    }

    @Override
    public List<StoredEntry> readKeys(Collection<String> wanted) throws StoreException {
        List<StoredEntry> entries = new ArrayList<>();
        List<String> together = new ArrayList<>();
        Set<String> reads = new LinkedHashSet<>();
        ReadBudget budget = new ReadBudget();
        for (String key : wanted) {
            if (reads.size() + withFences(key).count() > MAX_OPERATIONS) {
                entries.addAll(readTogether(together, reads, budget));
                together.clear();
                reads.clear();
            }
            together.add(key);
            withFences(key).forEach(reads::add);
        }
        entries.addAll(readTogether(together, reads, budget));
        return entries;
    }

    private List<StoredEntry> readTogether(List<String> wanted, Set<String> reads, ReadBudget budget)
            throws StoreException {
        if (wanted.isEmpty()) {
            return List.of();
        }
        Map<String, String> found =
                request("the requested keys", reads.stream().map(keys::get).toList());
        List<StoredEntry> entries = entries(wanted.stream().filter(found::containsKey), found);
        if (!entries.stream().allMatch(budget::take)) {
            throw new ReadLimitExceededException(settings.name(), "the requested keys", MAX_READ_BYTES);
        }
        return entries;
    }

    /** A key, and the fences that can have its revision. */
    private static Stream<String> withFences(String key) {
        return Stream.concat(
                Stream.of(key),
                Fences.possibleHeads(key).stream().limit(MAX_FENCE_DISTANCE).map(Fences::fenceKey));
    }

    private static List<StoredEntry> entries(Stream<String> wanted, Map<String, String> found) {
        return wanted.map(key -> new StoredEntry(
                        key,
                        found.getOrDefault(key, ""),
                        Fences.revisionOf(key, head -> Revision.parse(found.getOrDefault(Fences.fenceKey(head), "")))))
                .toList();
    }

    @Override
    public void watch(Collection<String> prefixes, Consumer<String> changed) {
        watch.watch(prefixes, changed);
    }

    private ResumingWatch.Stream openWatch(Collection<String> prefixes, Consumer<String> changed) {
        try {
            return new EtcdWatch(connection.channel(), keys, prefixes, changed, Deadline.in(settings.timeout()));
        } catch (EtcdFailure e) {
            return ResumingWatch.failed(e);
        }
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
    public Revision highestFence() throws StoreException {
        return request("the fences", List.of(keys.getBelow(Fences.FENCES))).values().stream()
                .map(Revision::parse)
                .max(Revision::compareTo)
                .orElse(Revision.NONE);
    }

    @Override
    public Optional<String> owner() throws StoreException {
        return Optional.ofNullable(
                request("the owner", List.of(keys.get(Owner.KEY))).get(Owner.KEY));
    }

    @Override
    public void adopt() throws StoreException {
        request("the owner", List.of(keys.put(Owner.KEY, owner.text())));
    }

    /**
     * Runs operations in one transaction.
     *
     * @param what their subject, for the exception
     * @return the keys that were read, and their values; sorted
     */
    private Map<String, String> request(String what, List<RequestOp> operations) throws StoreException {
        Map<String, String> found = new TreeMap<>();
        try {
            TxnRequest request =
                    TxnRequest.newBuilder().addAllSuccess(operations).build();
            for (ResponseOp response : connection.send(request).getResponsesList()) {
                RangeResponse range = response.getResponseRange();
                if (range.getMore()) {
                    throw new ReadLimitExceededException(settings.name(), what, MAX_READ_BYTES);
                }
                range.getKvsList().forEach(each -> found.put(keys.keyOf(each), EtcdKeys.text(each.getValue())));
            }
            return found;
        } catch (EtcdFailure e) {
            throw e.kind() == EtcdFailure.Kind.RESPONSE_TOO_LARGE
                    ? new ReadLimitExceededException(settings.name(), what, MAX_READ_BYTES)
                    : new StoreException(
                            "store '" + settings.name() + "': accessing " + what + ": " + e.getMessage(), e);
        }
    }

    @Override
    public void close() {
        connection.close();
        watch.close();
    }
}
