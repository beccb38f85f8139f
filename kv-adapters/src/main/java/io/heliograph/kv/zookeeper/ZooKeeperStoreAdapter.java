package io.heliograph.kv.zookeeper;

import io.heliograph.kv.Deadline;
import io.heliograph.kv.ErrorMessages;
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
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.ZooKeeper;
import org.jspecify.annotations.Nullable;

/**
 * Stores write sets in ZooKeeper. Key {@code a/b} is the persistent node {@code /a/b}; nodes without data are only
 * parents, not entries. The revision of a write set is in the node {@code /heliograph/fence/<head>}, as a decimal
 * number, and stays after a deletion. The owner is in {@code /heliograph/owner}; every transaction checks that node's
 * version.
 *
 * <h2>Reading</h2>
 *
 * ZooKeeper has no range read. {@link #read} walks the tree, so its duration depends on the size of the tree, and it
 * can return a write set that changes at the same time half old, half new. It fails if a few hundred nodes take longer
 * than three timeouts. The revision of an entry is that of the fence for its own path, or for the closest path above.
 *
 * <h2>Threads</h2>
 *
 * See {@link StoreAdapter}. ZooKeeper's client and Curator start a few daemon threads at the first call.
 *
 * <h2>Time and failures</h2>
 *
 * A batch takes a few rounds of requests, each limited by the configured timeout. If there is no connection within that
 * time, the result is {@code Unavailable}. If the response to a transaction is missing, the result is
 * {@code Indeterminate}, unless the fence shows that the transaction was committed. The client may send a transaction
 * later, after it reconnects; the version checks prevent it from overwriting newer data.
 */
public final class ZooKeeperStoreAdapter implements StoreAdapter {

    /** A batch starts no round of requests after this multiple of the timeout. */
    private static final int BATCH_TIMEOUTS = 3;

    private final ZooKeeperSettings settings;
    private final ZnodePaths paths;
    private final ZooKeeperConnection connection;
    private final ResumingWatch watch = new ResumingWatch(this::openWatch);
    private volatile Owner owner;

    private ZooKeeperStoreAdapter(ZooKeeperSettings settings) {
        this.settings = settings;
        this.owner = settings.owner();
        this.paths = new ZnodePaths(
                ConnectString.parse(settings.connect()).root(),
                settings.access().nodes());
        this.connection = new ZooKeeperConnection(settings);
    }

    /** Creates an adapter without contacting the ensemble. */
    public static ZooKeeperStoreAdapter open(ZooKeeperSettings settings) {
        return new ZooKeeperStoreAdapter(settings);
    }

    @Override
    public void writeAs(Owner next) {
        owner = next;
    }

    @Override
    public List<StoreResult> write(List<WriteSet> batch, WriteCondition condition) {
        Deadline deadline = Deadline.in(settings.timeout().multipliedBy(BATCH_TIMEOUTS));
        Map<String, StoreResult> results =
                new ZooKeeperDelivery(connection, paths, owner, condition, settings.timeout(), deadline).run(batch);
        return batch.stream()
                .map(set -> Objects.requireNonNull(results.get(set.head()), set.head()))
                .toList();
    }

    /** Not atomic, see the class comment. */
    @Override
    public List<StoredEntry> read(String prefix) throws StoreException {
        return request(
                "reading",
                () -> reader("the keys below '" + prefix + "'").read(prefix).stream()
                        .sorted(Comparator.comparing(StoredEntry::key))
                        .toList());
    }

    @Override
    public List<StoredEntry> readKeys(Collection<String> keys) throws StoreException {
        return request("reading", () -> reader("the requested keys").readKeys(List.copyOf(keys)));
    }

    /** Requires ZooKeeper 3.6 or later, for persistent recursive watches. */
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

    private ResumingWatch.Stream openWatch(Collection<String> prefixes, Consumer<String> changed) {
        try {
            return connection.watch(
                    prefixes.stream()
                            .map(prefix -> prefix.isEmpty() ? paths.top() : paths.value(prefix))
                            .toList(),
                    path -> (path.equals(paths.top()) ? Optional.of("") : paths.key(path)).ifPresent(changed),
                    Deadline.in(settings.timeout()));
        } catch (EnsembleUnavailableException e) {
            return ResumingWatch.failed(e);
        }
    }

    @Override
    public Revision highestFence() throws StoreException {
        return request("reading the fences", () -> reader("the fences").highestFence());
    }

    /** @param what describes the nodes, for the exception if they are too large */
    private TreeReader reader(String what) throws EnsembleUnavailableException {
        ZooKeeper client = connection.connected(Deadline.in(settings.timeout()));
        return new TreeReader(
                client,
                paths,
                settings.timeout().multipliedBy(BATCH_TIMEOUTS),
                () -> new ReadLimitExceededException(settings.name(), what, MAX_READ_BYTES));
    }

    @Override
    public Optional<String> owner() throws StoreException {
        return request("reading the owner", () -> {
            Znode found = ownerNode(connection.connected(Deadline.in(settings.timeout())));
            return found == null ? Optional.empty() : Optional.of(found.line());
        });
    }

    private @Nullable Znode ownerNode(ZooKeeper client) throws EnsembleUnavailableException {
        Deadline limit = Deadline.in(settings.timeout());
        AsyncResponse.sync(client, paths.top());
        AsyncResponse<Znode> response = AsyncResponse.node(client, paths.owner());
        Code code = response.code(limit);
        if (code != Code.OK && code != Code.NONODE) {
            throw new EnsembleUnavailableException("ZooKeeper error " + code);
        }
        return response.value(limit);
    }

    @Override
    public void adopt() throws StoreException {
        Code code = request("writing the owner", this::writeOwner);
        if (code != Code.OK) {
            throw new StoreException("store '" + settings.name() + "': writing the owner: ZooKeeper error " + code);
        }
    }

    private Code writeOwner() throws EnsembleUnavailableException {
        ZooKeeper client = connection.connected(Deadline.in(settings.timeout()));
        Znode found = ownerNode(client);
        if (found != null && found.line().equals(owner.text())) {
            return Code.OK;
        }
        Deadline limit = Deadline.in(settings.timeout());
        ZnodePaths.above(paths.owner()).forEach(path -> AsyncResponse.create(client, path, paths.acl()));
        return AsyncResponse.multi(client, List.of(WritePlan.writeOwner(paths, owner, found)))
                .code(limit);
    }

    private interface Request<T> {
        T run() throws EnsembleUnavailableException, StoreException;
    }

    /**
     * @param what describes the request, for the exception
     */
    private <T> T request(String what, Request<T> request) throws StoreException {
        try {
            return request.run();
        } catch (EnsembleUnavailableException e) {
            throw new StoreException("store '" + settings.name() + "': " + what + ": " + ErrorMessages.oneLine(e), e);
        }
    }

    @Override
    public void close() {
        connection.close();
        watch.close();
    }
}
