package io.heliograph.kv.consul;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.heliograph.kv.Revision;
import io.heliograph.kv.WriteSet;
import io.heliograph.kv.consul.ConsulTransaction.PendingWrite;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * ModifyIndex and revision of the heads that this adapter wrote last. It saves the read before the next write of the
 * same head: that transaction checks the cached ModifyIndex, and fails if anything else changed the head in the
 * meantime.
 *
 * <p>Threads: only the one that delivers.
 */
final class WrittenHeadCache {

    /** Limits the cache to about 2 MB. */
    private static final int MAX_HEADS = 20_000;

    private record Written(long modifyIndex, Revision revision) {}

    private final Cache<String, Written> byHead =
            CacheBuilder.newBuilder().concurrencyLevel(1).maximumSize(MAX_HEADS).build();

    /**
     * Remembers the heads of a transaction that Consul committed.
     *
     * @param modifyIndexes ModifyIndex of each key that now exists
     */
    void committed(ConsulTransaction transaction, Map<String, Long> modifyIndexes) {
        for (PendingWrite write : transaction.writes()) {
            WriteSet set = write.set();
            Long index = modifyIndexes.get(set.head());
            if (set.isDeletion() || index == null || index == 0) {
                byHead.invalidate(set.head());
            } else {
                byHead.put(set.head(), new Written(index, set.revision()));
            }
        }
    }

    void forget(String head) {
        byHead.invalidate(head);
    }

    /**
     * Prepares a write set for sending; empty unless an older revision of its head is cached.
     *
     * @param service operations for the write set's service; empty for none
     */
    Optional<PendingWrite> prepare(WriteSet set, List<String> service) {
        Written written = byHead.getIfPresent(set.head());
        return written != null && set.revision().isNewerThan(written.revision())
                ? Optional.of(PendingWrite.of(set, written.modifyIndex(), 0, service))
                : Optional.empty();
    }
}
