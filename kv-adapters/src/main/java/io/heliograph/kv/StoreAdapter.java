package io.heliograph.kv;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Reads and writes one store.
 *
 * <h2>Atomicity and fencing</h2>
 *
 * A write set is one transaction: readers see all of it or nothing. It is written only if its revision is higher than
 * the one that the store keeps for its head. Check and write are atomic, so that of two nodes that write to the same
 * store, the one with older data cannot overwrite newer data. A deletion keeps the revision.
 *
 * <h2>Owner</h2>
 *
 * A store belongs to one Raft group, see {@link Owner}. The first write to a store without an owner takes ownership. If
 * the store belongs to another group, nothing is written: all results are {@code Rejected} until {@link #adopt}, or
 * {@code Fenced} if that group has the same name and an epoch that is not lower. The same transaction checks the owner.
 *
 * <h2>Threads</h2>
 *
 * {@link #writeAs} and {@link #write} are called by one thread at a time, all other methods by any thread at any time.
 * An adapter has no timer; its threads are those of its client library, or work for a call in progress.
 *
 * <h2>Time and failures</h2>
 *
 * Every call ends within a small multiple of the adapter's timeout; reads that need many requests may take that long
 * for each group of requests. Adapters do not retry when a store is down, which is up to the caller. They do read and
 * compare again, a few times, after a concurrent write. Creating an adapter does not contact the store.
 */
public interface StoreAdapter extends AutoCloseable {

    /**
     * Maximum size of a read: a sixteenth of the maximum heap, at least 16 MiB. It protects the heap when other
     * applications store large data below the same prefix.
     */
    long MAX_READ_BYTES = Math.max(16L << 20, Runtime.getRuntime().maxMemory() / 16);

    /**
     * Sets the owner for later writes. Its epoch must not be lower than that of any write set delivered after this
     * call.
     *
     * @param owner has the same name as the owner that the adapter was created with
     */
    void writeAs(Owner owner);

    /**
     * Writes each write set whose stored revision satisfies the condition. Failures of the store are returned as
     * results.
     *
     * @param batch at most a few hundred write sets with distinct heads
     * @return one result for each write set, in the order of the batch
     */
    List<StoreResult> write(List<WriteSet> batch, WriteCondition condition);

    /** Writes each write set unless the store holds the same or a newer revision of it. */
    default List<StoreResult> deliver(List<WriteSet> batch) {
        return write(batch, WriteCondition.OLDER);
    }

    /**
     * Also writes if the store holds the same revision. This reverts manual changes, which leave the revision as it
     * was.
     */
    default List<StoreResult> repair(List<WriteSet> batch) {
        return write(batch, WriteCondition.OLDER_OR_SAME);
    }

    /**
     * Reads all keys below a prefix, with one range read if the store supports that.
     *
     * @param prefix path without a trailing slash; matches the key itself and all keys below it. The empty prefix
     *     matches all keys. Heliograph's own keys, see {@link Limits#isReserved}, are left out
     * @return sorted by key
     * @throws ReadLimitExceededException when the result is larger than {@link #MAX_READ_BYTES}
     * @throws StoreException when the store cannot be read
     */
    List<StoredEntry> read(String prefix) throws StoreException;

    /**
     * Reads exactly these keys, in as many requests as necessary.
     *
     * @return the keys that exist, in no particular order
     * @throws ReadLimitExceededException when the result is larger than {@link #MAX_READ_BYTES}
     * @throws StoreException when the store cannot be read
     */
    List<StoredEntry> readKeys(Collection<String> keys) throws StoreException;

    /**
     * Reports keys that any client changes, until {@link #close}. Best effort: changes can be missed, for example
     * during an outage, and a store without watches reports none.
     *
     * @param prefixes paths without a trailing slash, which replace those of an earlier call. The keys below them are
     *     watched; the empty path stands for all keys
     * @param changed receives each key, or a path if any key below it may have changed, on a thread that it must not
     *     block
     */
    default void watch(Collection<String> prefixes, Consumer<String> changed) {}

    /**
     * Why the watch has failed at each of the last few {@link #ping}s, in one line; empty if it has not. Does not
     * block.
     */
    default String watchProblem() {
        return "";
    }

    /**
     * Finds services that differ from {@link WriteSet#service}. Services that cannot be published, see {@link
     * #serviceProblem}, are retried and do not count as drift.
     *
     * @param delivered write sets that the store held before this call
     * @return a short description of each difference, by head
     * @throws StoreException when the store cannot be read
     */
    default Map<String, String> findServiceDrift(Collection<WriteSet> delivered) throws StoreException {
        return Map.of();
    }

    /** Whether the newest connection has tried TLS, and then logged in without it. Does not block. */
    default boolean isLoginUnencrypted() {
        return false;
    }

    /** Why some services are missing or wrong although their keys are right, in one line; empty if there are none. */
    default String serviceProblem() {
        return "";
    }

    /**
     * Reads the highest revision that the store keeps for deleted heads, {@link Revision#NONE} if there is none. Stores
     * that keep fences separately for all heads include those of existing ones.
     *
     * @throws StoreException when the store cannot be read
     */
    Revision highestFence() throws StoreException;

    /**
     * Checks with a small request that the store responds. The caller repeats that every few seconds.
     *
     * @throws StoreException when the store cannot be read
     */
    default void ping() throws StoreException {
        owner();
    }

    /**
     * Reads the owner of the store in the format of {@link Owner#text}; empty if the store has no owner.
     *
     * @throws StoreException when the store cannot be read
     */
    Optional<String> owner() throws StoreException;

    /**
     * Takes ownership of the store, even from another group. Keys of the previous owner keep their revisions.
     *
     * @throws StoreException when the store rejects the write, or the response is lost; retries are safe
     */
    void adopt() throws StoreException;

    /** Closes connections. A call in progress ends soon, usually with {@link StoreResult.Unavailable}. */
    @Override
    void close();
}
