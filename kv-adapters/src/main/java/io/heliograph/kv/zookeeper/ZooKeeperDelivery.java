package io.heliograph.kv.zookeeper;

import io.heliograph.kv.Deadline;
import io.heliograph.kv.Entry;
import io.heliograph.kv.ErrorMessages;
import io.heliograph.kv.Owner;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.WriteCondition;
import io.heliograph.kv.WriteSet;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.jspecify.annotations.Nullable;

/**
 * Writes one batch to ZooKeeper, each write set in its own transaction. Up to 100 write sets are processed together, in
 * three rounds of asynchronous requests:
 *
 * <ol>
 *   <li>Read the owner, the fences, and which of the keys exist.
 *   <li>Create missing parent nodes.
 *   <li>Send the transactions. Each checks the versions of owner and fence.
 * </ol>
 *
 * Write sets whose transaction failed because of a concurrent change start again. After the first timeout or missing
 * response, the rest of the batch is not sent.
 */
final class ZooKeeperDelivery {

    private static final int MAX_ATTEMPTS = 5;

    /** Write sets processed together. */
    private static final int MAX_TOGETHER = 100;

    /** Bytes of write sets processed together. */
    private static final int MAX_BYTES_TOGETHER = 4_000_000;

    /** The server closes the connection if a request exceeds its {@code jute.maxbuffer}, by default 1,048,575 bytes. */
    private static final int MAX_TRANSACTION_BYTES = 1_000_000;

    /** Approximate size of an operation in addition to key and value. */
    private static final int OVERHEAD_BYTES = 128;

    private final ZooKeeperConnection connection;
    private final ZnodePaths paths;
    private final Owner owner;
    private final WriteCondition condition;
    private final Duration timeout;
    private final Deadline deadline;
    private final Map<String, StoreResult> results = new HashMap<>();

    /**
     * @param timeout limit for one round
     * @param deadline after it, no round is started
     */
    ZooKeeperDelivery(
            ZooKeeperConnection connection,
            ZnodePaths paths,
            Owner owner,
            WriteCondition condition,
            Duration timeout,
            Deadline deadline) {
        this.connection = connection;
        this.paths = paths;
        this.owner = owner;
        this.condition = condition;
        this.timeout = timeout;
        this.deadline = deadline;
    }

    /** Returns a result for each head of the batch. */
    Map<String, StoreResult> run(List<WriteSet> batch) {
        List<WriteSet> together = new ArrayList<>();
        int bytes = 0;
        for (WriteSet set : batch) {
            int size = size(set);
            if (size > MAX_TRANSACTION_BYTES) {
                settle(
                        List.of(set),
                        new StoreResult.Rejected("too large for one transaction: about " + size
                                + " bytes, the limit is " + MAX_TRANSACTION_BYTES));
                continue;
            }
            if (together.size() == MAX_TOGETHER || bytes + size > MAX_BYTES_TOGETHER) {
                writeUnlessDown(together);
                together.clear();
                bytes = 0;
            }
            together.add(set);
            bytes += size;
        }
        writeUnlessDown(together);
        return results;
    }

    private static int size(WriteSet set) {
        int bytes = OVERHEAD_BYTES;
        for (Entry entry : set.entries()) {
            bytes += OVERHEAD_BYTES
                    + entry.key().getBytes(StandardCharsets.UTF_8).length
                    + entry.value().getBytes(StandardCharsets.UTF_8).length;
        }
        return bytes;
    }

    private void writeUnlessDown(List<WriteSet> sets) {
        boolean isDown = results.values().stream().anyMatch(StoreResult::isOutage);
        if (isDown || (!results.isEmpty() && deadline.hasPassed())) {
            settle(sets, new StoreResult.Unavailable("not sent: the ensemble is down or too slow"));
        } else {
            write(sets);
        }
    }

    private void write(List<WriteSet> sets) {
        List<WriteSet> open = sets;
        for (int attempt = 1; attempt <= MAX_ATTEMPTS && !open.isEmpty(); attempt++) {
            if (attempt > 1 && deadline.hasPassed()) {
                settle(open, new StoreResult.Unavailable("timed out"));
                return;
            }
            try {
                ZooKeeper client = connection.connected(Deadline.in(timeout));
                if (attempt > 1) {
                    // the concurrent change may have gone through another server
                    AsyncResponse.sync(client, paths.top()).code(Deadline.in(timeout));
                }
                Deadline limit = Deadline.in(timeout);
                AsyncResponse<Znode> ownerNode = AsyncResponse.node(client, paths.owner());
                List<StateRead> reads = open.stream()
                        .map(set -> StateRead.start(client, paths, set))
                        .toList();
                Optional<StoreResult> rejection = rejection(ownerNode, limit);
                if (rejection.isPresent()) {
                    settle(open, rejection.get());
                    return;
                }
                List<WritePlan> plans = createParents(client, plan(reads, limit));
                open = send(client, plans, WritePlan.checkOwner(paths, owner, ownerNode.value(limit)));
            } catch (EnsembleUnavailableException e) {
                settle(open, new StoreResult.Unavailable(ErrorMessages.oneLine(e)));
                return;
            }
        }
        settle(open, new StoreResult.Conflict(MAX_ATTEMPTS + " attempts failed because of concurrent changes"));
    }

    private void settle(List<WriteSet> sets, StoreResult result) {
        sets.forEach(set -> results.put(set.head(), result));
    }

    /** Why this group may not write to the store, or why that is unknown; empty if it may. */
    private Optional<StoreResult> rejection(AsyncResponse<Znode> ownerNode, Deadline limit) {
        Code code = ownerNode.code(limit);
        if (code != Code.OK && code != Code.NONODE) {
            return Optional.of(ErrorCodes.whileReading(code));
        }
        Znode found = ownerNode.value(limit);
        return owner.rejection(found == null ? "" : found.line());
    }

    /** Compares write sets with the store. Returns plans for those that must be written, and settles all others. */
    private List<WritePlan> plan(List<StateRead> reads, Deadline limit) {
        List<WritePlan> plans = new ArrayList<>();
        for (StateRead read : reads) {
            Code error = read.error(limit);
            Znode fence = read.fence().value(limit);
            Revision found = fence == null ? Revision.NONE : fence.revision();
            WriteSet set = read.set();
            Optional<StoreResult> refusal = condition.refusal(set.revision(), found);
            if (error != Code.OK) {
                results.put(set.head(), ErrorCodes.whileReading(error));
            } else if (refusal.isEmpty()) {
                plans.add(
                        set.isDeletion()
                                ? WritePlan.deletion(set, paths, fence, read.childCounts(limit))
                                : WritePlan.of(set, paths, fence, read.missing(limit)));
            } else {
                results.put(set.head(), refusal.get());
            }
        }
        return plans;
    }

    /**
     * Creates the parents that the plans need. Settles plans whose parents cannot be created, and returns the others.
     */
    private List<WritePlan> createParents(ZooKeeper client, List<WritePlan> plans) {
        Deadline limit = Deadline.in(timeout);
        Map<String, AsyncResponse<String>> responses = new TreeMap<>();
        // ZooKeeper processes requests in order, so that each node exists before its children are created
        plans.forEach(plan -> plan.parents()
                .forEach(path -> responses.computeIfAbsent(path, p -> AsyncResponse.create(client, p, paths.acl()))));
        List<WritePlan> ready = new ArrayList<>();
        for (WritePlan plan : plans) {
            Optional<String> failed = plan.parents().stream()
                    .filter(path -> !exists(client, path, code(responses.get(path), limit), limit))
                    .findFirst();
            if (failed.isEmpty()) {
                ready.add(plan);
            } else {
                String path = failed.get();
                results.put(plan.set().head(), ErrorCodes.whileWriting(code(responses.get(path), limit), path));
            }
        }
        return ready;
    }

    /** For an existing node, a server responds with NOAUTH instead of NODEEXISTS if its parent is not writable. */
    private static boolean exists(ZooKeeper client, String path, Code created, Deadline limit) {
        return created == Code.OK
                || created == Code.NODEEXISTS
                || (created == Code.NOAUTH && AsyncResponse.exists(client, path).code(limit) == Code.OK);
    }

    private static Code code(@Nullable AsyncResponse<?> response, Deadline limit) {
        return response == null ? Code.SYSTEMERROR : response.code(limit);
    }

    /**
     * Sends the transactions. Returns write sets that failed because of a concurrent change, and settles all others.
     */
    private List<WriteSet> send(ZooKeeper client, List<WritePlan> plans, Op ownerCheck) {
        Deadline limit = Deadline.in(timeout);
        Map<WriteSet, AsyncResponse<String>> responses = new LinkedHashMap<>();
        plans.forEach(plan -> responses.put(plan.set(), AsyncResponse.multi(client, plan.transaction(ownerCheck))));
        List<WriteSet> again = new ArrayList<>();
        Map<WriteSet, Code> unknown = new LinkedHashMap<>();
        responses.forEach((set, response) -> {
            Code code = response.code(limit);
            if (ErrorCodes.isConflict(code)) {
                again.add(set);
            } else if (ErrorCodes.isUnknown(code)) {
                unknown.put(set, code);
            } else {
                results.put(set.head(), ErrorCodes.whileWriting(code, response.value(limit)));
            }
        });
        if (!unknown.isEmpty()) {
            readBack(unknown);
        }
        return again;
    }

    /**
     * Reads the fences of write sets whose responses are missing. If the fence holds the write set's revision, it was
     * delivered; if it holds a newer one, it is fenced. An older revision is inconclusive, because the transaction may
     * still arrive. After a repair the same revision is inconclusive too, because the fence may have held it before.
     */
    private void readBack(Map<WriteSet, Code> unknown) {
        unknown.forEach((set, code) ->
                results.put(set.head(), new StoreResult.Indeterminate("no response to a transaction: " + code)));
        try {
            ZooKeeper client = connection.connected(Deadline.in(timeout));
            Deadline limit = Deadline.in(timeout);
            AsyncResponse.sync(client, paths.top());
            Map<WriteSet, AsyncResponse<Znode>> responses = new LinkedHashMap<>();
            unknown.keySet().forEach(set -> responses.put(set, AsyncResponse.node(client, paths.fence(set.head()))));
            responses.forEach((set, response) -> {
                Znode fence = response.value(limit);
                Revision found = fence == null ? Revision.NONE : fence.revision();
                if (found.equals(set.revision()) && condition == WriteCondition.OLDER) {
                    results.put(set.head(), new StoreResult.Delivered());
                } else if (found.isNewerThan(set.revision())) {
                    results.put(set.head(), new StoreResult.Fenced(found));
                }
            });
        } catch (EnsembleUnavailableException e) {
            // the outcome stays unknown
        }
    }

    /** Requests of the first round for one write set. */
    private record StateRead(WriteSet set, AsyncResponse<Znode> fence, Map<String, AsyncResponse<Stat>> keys) {

        static StateRead start(ZooKeeper client, ZnodePaths paths, WriteSet set) {
            Map<String, AsyncResponse<Stat>> keys = new LinkedHashMap<>();
            AsyncResponse<Znode> fence = AsyncResponse.node(client, paths.fence(set.head()));
            set.entries().stream()
                    .map(entry -> paths.value(entry.key()))
                    .forEach(path -> keys.put(path, AsyncResponse.exists(client, path)));
            return new StateRead(set, fence, keys);
        }

        /** The first error other than a missing node; {@link Code#OK} if there is none. */
        Code error(Deadline limit) {
            Set<Code> codes = new LinkedHashSet<>();
            codes.add(fence.code(limit));
            keys.values().forEach(response -> codes.add(response.code(limit)));
            return codes.stream()
                    .filter(code -> code != Code.OK && code != Code.NONODE)
                    .findFirst()
                    .orElse(Code.OK);
        }

        /** Number of children of each existing key, by path. */
        Map<String, Integer> childCounts(Deadline limit) {
            Map<String, Integer> counts = new HashMap<>();
            keys.forEach((path, response) -> {
                Stat stat = response.value(limit);
                if (stat != null) {
                    counts.put(path, stat.getNumChildren());
                }
            });
            return counts;
        }

        /** Paths of the keys that do not exist. */
        Set<String> missing(Deadline limit) {
            Set<String> missing = new LinkedHashSet<>();
            keys.forEach((path, response) -> {
                if (response.code(limit) == Code.NONODE) {
                    missing.add(path);
                }
            });
            return missing;
        }
    }
}
