package io.heliograph.kv.zookeeper;

import com.google.common.collect.Lists;
import io.heliograph.kv.Deadline;
import io.heliograph.kv.ReadBudget;
import io.heliograph.kv.ReadLimitExceededException;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreException;
import io.heliograph.kv.StoredEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.ZooKeeper;

/**
 * Reads a tree of nodes level by level. A fence is always read before its values: if a write happens in between, an
 * entry appears with an older revision, never with a newer one.
 */
final class TreeReader {

    /** Nodes read together, with three requests each. */
    private static final int NODES_PER_STEP = 250;

    /** Limit for the whole read, in multiples of the limit for one step. Most steps take much less than their limit. */
    private static final int MAX_STEP_LIMITS = 20;

    /** Keys read together. Each value can be as large as the server allows, by default 1 MB. */
    private static final int KEYS_PER_STEP = 16;

    private final ZooKeeper client;
    private final ZnodePaths paths;
    private final Duration stepLimit;
    private final Deadline end;
    private Deadline deadline;
    private final ReadBudget budget = new ReadBudget();
    private final Supplier<ReadLimitExceededException> tooLarge;
    private final List<StoredEntry> found = new ArrayList<>();

    /**
     * @param stepLimit limit for the responses to requests that are sent together
     * @param tooLarge creates the exception for a read that exceeds its {@link ReadBudget}
     */
    TreeReader(ZooKeeper client, ZnodePaths paths, Duration stepLimit, Supplier<ReadLimitExceededException> tooLarge) {
        this.tooLarge = tooLarge;
        this.client = client;
        this.paths = paths;
        this.stepLimit = stepLimit;
        this.deadline = Deadline.in(stepLimit);
        this.end = Deadline.in(stepLimit.multipliedBy(MAX_STEP_LIMITS));
    }

    /** Starts the timeout of the next step; fails if the whole read has exceeded its limit. */
    private void nextStep() throws EnsembleUnavailableException {
        if (end.hasPassed()) {
            throw new EnsembleUnavailableException("timed out");
        }
        deadline = Deadline.in(stepLimit);
    }

    /**
     * Reads {@code prefix} and all keys below it, in no particular order.
     */
    List<StoredEntry> read(String prefix) throws EnsembleUnavailableException, StoreException {
        check(AsyncResponse.sync(client, paths.top()).code(deadline));
        List<Subtree> level = prefix.isEmpty() ? top() : List.of(new Subtree(prefix, closest(fencesAbove(prefix))));
        while (!level.isEmpty()) {
            List<Subtree> next = new ArrayList<>();
            for (List<Subtree> part : Lists.partition(level, NODES_PER_STEP)) {
                nextStep();
                next.addAll(readLevel(part));
            }
            level = next;
        }
        return found;
    }

    /** Reads the existing keys among {@code keys}. */
    List<StoredEntry> readKeys(List<String> keys) throws EnsembleUnavailableException, StoreException {
        check(AsyncResponse.sync(client, paths.top()).code(deadline));
        for (List<String> part : Lists.partition(keys, KEYS_PER_STEP)) {
            nextStep();
            List<KeyRead> reads = part.stream().map(this::startKey).toList();
            for (KeyRead read : reads) {
                add(read.key(), read.value(), closest(read.fences()));
            }
        }
        return found;
    }

    private KeyRead startKey(String key) {
        List<AsyncResponse<Znode>> fences = new ArrayList<>(fencesAbove(key));
        fences.add(AsyncResponse.node(client, paths.fence(key)));
        return new KeyRead(key, fences, AsyncResponse.entry(client, paths.value(key), budget));
    }

    /** Reads the fences for all paths above a key, topmost first. */
    private List<AsyncResponse<Znode>> fencesAbove(String key) {
        return ZnodePaths.above("/" + key).stream()
                .map(above -> AsyncResponse.node(client, paths.fence(above.substring(1))))
                .toList();
    }

    private void add(String key, AsyncResponse<Znode> response, Revision revision)
            throws EnsembleUnavailableException, StoreException {
        check(response.code(deadline));
        Znode value = response.value(deadline);
        if (value != null && value.text() != null) {
            found.add(new StoredEntry(key, value.text(), revision));
        }
    }

    /** Reads the highest revision of all fences, for existing and deleted heads. */
    Revision highestFence() throws EnsembleUnavailableException, StoreException {
        check(AsyncResponse.sync(client, paths.top()).code(deadline));
        Revision highest = Revision.NONE;
        List<String> level = List.of(paths.fences());
        while (!level.isEmpty()) {
            List<String> next = new ArrayList<>();
            for (List<String> part : Lists.partition(level, NODES_PER_STEP)) {
                nextStep();
                for (FenceRead read : startFences(part)) {
                    check(read.fence().code(deadline));
                    Znode fence = read.fence().value(deadline);
                    highest = fence != null && fence.revision().isNewerThan(highest) ? fence.revision() : highest;
                    names(read.children()).forEach(name -> next.add(read.path() + "/" + name));
                }
            }
            level = next;
        }
        return highest;
    }

    private List<FenceRead> startFences(List<String> fences) {
        return fences.stream()
                .map(path -> new FenceRead(
                        path, AsyncResponse.node(client, path), AsyncResponse.children(client, path, budget)))
                .toList();
    }

    private List<Subtree> top() throws EnsembleUnavailableException, StoreException {
        return below("", names(AsyncResponse.children(client, paths.top(), budget)), Revision.NONE);
    }

    private List<String> names(AsyncResponse<Znode.Children> response)
            throws EnsembleUnavailableException, StoreException {
        check(response.code(deadline));
        Znode.Children children = response.value(deadline);
        return children == null ? List.of() : children.names();
    }

    /** The last revision in {@code fences}, which are sorted from the top of the tree. */
    private Revision closest(List<AsyncResponse<Znode>> fences) throws EnsembleUnavailableException, StoreException {
        Revision closest = Revision.NONE;
        for (AsyncResponse<Znode> fence : fences) {
            closest = revisionOr(closest, fence);
        }
        return closest;
    }

    /** The fence's revision, or {@code above} if it has none. */
    private Revision revisionOr(Revision above, AsyncResponse<Znode> fence)
            throws EnsembleUnavailableException, StoreException {
        check(fence.code(deadline));
        Znode node = fence.value(deadline);
        return node == null || node.revision().equals(Revision.NONE) ? above : node.revision();
    }

    /**
     * Reads the nodes and returns their children. Requests the values only after their sizes are known, and not at all
     * if they are too large.
     */
    private List<Subtree> readLevel(List<Subtree> trees) throws EnsembleUnavailableException, StoreException {
        List<SubtreeRead> reads = trees.stream().map(this::startTree).toList();
        long announcedBytes = 0;
        for (SubtreeRead read : reads) {
            check(read.children().code(deadline));
            Znode.Children children = read.children().value(deadline);
            announcedBytes += children == null ? 0 : children.bytes();
        }
        if (announcedBytes > StoreAdapter.MAX_READ_BYTES) {
            throw tooLarge.get();
        }
        List<AsyncResponse<Znode>> values = trees.stream()
                .map(tree -> AsyncResponse.entry(client, paths.value(tree.key()), budget))
                .toList();
        List<Subtree> next = new ArrayList<>();
        for (int i = 0; i < reads.size(); i++) {
            SubtreeRead read = reads.get(i);
            String key = read.tree().key();
            Znode.Children children = read.children().value(deadline);
            // if the node was created after this request, its children are unknown: leave it out with them
            if (children != null) {
                Revision revision = revisionOr(read.tree().inherited(), read.fence());
                add(key, values.get(i), revision);
                next.addAll(below(key + "/", children.names(), revision));
            }
        }
        return next;
    }

    private SubtreeRead startTree(Subtree tree) {
        return new SubtreeRead(
                tree,
                AsyncResponse.node(client, paths.fence(tree.key())),
                AsyncResponse.children(client, paths.value(tree.key()), budget));
    }

    private List<Subtree> below(String prefix, List<String> names, Revision inherited) {
        return names.stream()
                .map(name -> prefix + name)
                .filter(key -> !paths.isReserved(key))
                .map(key -> new Subtree(key, inherited))
                .toList();
    }

    /** Accepts missing nodes, which may have been deleted meanwhile, and nodes without read permission. */
    private void check(Code code) throws EnsembleUnavailableException, StoreException {
        if (budget.isExceeded()) {
            throw tooLarge.get();
        }
        if (code != Code.OK && code != Code.NONODE && code != Code.NOAUTH) {
            throw new EnsembleUnavailableException("ZooKeeper error " + code);
        }
    }

    private record Subtree(String key, Revision inherited) {}

    private record KeyRead(String key, List<AsyncResponse<Znode>> fences, AsyncResponse<Znode> value) {}

    private record FenceRead(String path, AsyncResponse<Znode> fence, AsyncResponse<Znode.Children> children) {}

    private record SubtreeRead(Subtree tree, AsyncResponse<Znode> fence, AsyncResponse<Znode.Children> children) {}
}
