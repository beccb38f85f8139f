package io.heliograph.kv.consul;

import io.heliograph.kv.Deadline;
import io.heliograph.kv.Entry;
import io.heliograph.kv.Fences;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.WriteCondition;
import io.heliograph.kv.WriteSet;
import io.heliograph.kv.consul.ConsulTransaction.PendingWrite;
import io.heliograph.kv.consul.HeadReader.Found;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Writes one batch to Consul:
 *
 * <ol>
 *   <li>Write sets whose heads are in the {@link WrittenHeadCache} are sent without reading.
 *   <li>For all others, and after a conflict, it reads the owner, the heads, and the tombstones of heads without a
 *       revision. Write sets that are current or fenced need no write.
 *   <li>The rest is sent in as few transactions as possible. If Consul rejects a transaction, each of its write sets is
 *       sent separately, so that one bad write set does not block the others.
 * </ol>
 *
 * After the first timeout or missing response, nothing more is sent.
 */
final class ConsulDelivery {

    private static final int MAX_ATTEMPTS = 5;

    private final ConsulHttp http;
    private final OwnerKey owner;
    private final WrittenHeadCache cache;
    private final ConsulServices services;
    private final ConsulWatch watch;
    private final WriteCondition condition;
    private final Deadline deadline;
    private final Map<String, StoreResult> results = new HashMap<>();
    /** The first result that shows that the agent does not respond. */
    private @Nullable StoreResult outage;

    ConsulDelivery(
            ConsulHttp http,
            OwnerKey owner,
            WrittenHeadCache cache,
            ConsulServices services,
            ConsulWatch watch,
            WriteCondition condition,
            Deadline deadline) {
        this.http = http;
        this.owner = owner;
        this.cache = cache;
        this.services = services;
        this.watch = watch;
        this.condition = condition;
        this.deadline = deadline;
    }

    /** Returns a result for each head of the batch. */
    Map<String, StoreResult> run(List<WriteSet> batch) {
        if (condition == WriteCondition.OLDER) {
            sendCached(batch);
        }
        List<WriteSet> remaining =
                batch.stream().filter(set -> !results.containsKey(set.head())).toList();
        if (mustStop()) {
            remaining.forEach(set -> settle(set, notSent()));
            return results;
        }
        ConsulTransaction.pack(compare(remaining)).forEach(this::send);
        return results;
    }

    /** Sends write sets with cached heads. Conflicts and rejections get no result, so they are compared next. */
    private void sendCached(List<WriteSet> batch) {
        List<PendingWrite> cached = batch.stream()
                .filter(services::isDecided)
                .flatMap(set -> cache.prepare(set, services.operations(set)).stream())
                .toList();
        for (ConsulTransaction transaction : ConsulTransaction.pack(cached)) {
            if (transaction.writes().size() == 1 && !fits(transaction.writes().get(0))) {
                continue;
            }
            StoreResult result = mustStop() ? notSent() : transact(transaction);
            if (!isRefused(result)) {
                transaction.writes().forEach(write -> settle(write.set(), result));
            }
        }
    }

    private void send(ConsulTransaction transaction) {
        List<PendingWrite> writes = transaction.writes();
        if (writes.size() == 1) {
            sendAlone(writes.get(0));
            return;
        }
        StoreResult result = mustStop() ? notSent() : transact(transaction);
        if (isRefused(result)) {
            writes.forEach(this::sendAlone);
        } else {
            writes.forEach(write -> settle(write.set(), result));
        }
    }

    private static boolean isRefused(StoreResult result) {
        return result.type() == StoreResult.Type.CONFLICT || result.type() == StoreResult.Type.REJECTED;
    }

    /** Sends one write set; compares and resends it after a conflict, or a rejection that its service may cause. */
    private void sendAlone(PendingWrite first) {
        List<PendingWrite> pending = List.of(first);
        for (int attempt = 1; !pending.isEmpty(); attempt++) {
            StoreResult result = mustStop() ? notSent() : write(pending.get(0));
            boolean isServiceRejected = result.type() == StoreResult.Type.REJECTED && services.forget(first.set());
            boolean isRetried = result.type() == StoreResult.Type.CONFLICT || (isServiceRejected && attempt == 1);
            if (!isRetried || attempt == MAX_ATTEMPTS) {
                settle(first.set(), result);
                return;
            }
            pending = compare(List.of(first.set()));
        }
    }

    private StoreResult write(PendingWrite write) {
        if (fits(write)) {
            return transact(new ConsulTransaction(List.of(write)));
        }
        if (write.set().entries().size() == 1) {
            return put(write);
        }
        return new StoreResult.Rejected("too large for one transaction: " + bytes(write) + " bytes, the limit is "
                + ConsulTransaction.MAX_BYTES);
    }

    /**
     * Writes a single large value through {@code PUT /v1/kv}: a transaction encodes it in Base64, which adds a third.
     * Only the head's ModifyIndex is checked in the same step; owner and tombstone are checked before.
     */
    private StoreResult put(PendingWrite write) {
        owner.forget();
        Optional<StoreResult> rejection = ownerRejection();
        if (rejection.isPresent()) {
            return rejection.get();
        }
        StoreResult claimed = owner.claim();
        if (claimed.type() != StoreResult.Type.ALREADY_CURRENT && claimed.type() != StoreResult.Type.DELIVERED) {
            return claimed;
        }
        Entry entry = write.set().entries().get(0);
        cache.forget(entry.key());
        return http.put(entry.key(), entry.value(), write.set().revision().value(), write.headIndex());
    }

    private static boolean fits(PendingWrite write) {
        return bytes(write) <= ConsulTransaction.MAX_BYTES;
    }

    private static int bytes(PendingWrite write) {
        return write.operations().length() + ConsulTransaction.OVERHEAD_BYTES;
    }

    private StoreResult transact(ConsulTransaction transaction) {
        Optional<StoreResult> rejection = ownerRejection();
        if (rejection.isPresent()) {
            return rejection.get();
        }
        Map<String, Long> modifyIndexes = new HashMap<>();
        boolean hasServices = transaction.writes().stream()
                .anyMatch(write -> !services.operations(write.set()).isEmpty());
        String json = hasServices
                ? transaction.json(owner.check(), ConsulServices.nodeOperation())
                : transaction.json(owner.check());
        StoreResult result = http.transact(json, modifyIndexes::put);
        if (result.type() == StoreResult.Type.DELIVERED && !confirms(transaction, modifyIndexes)) {
            result = new StoreResult.Indeterminate("writing: the response does not list the written keys");
        }
        if (result.type() == StoreResult.Type.DELIVERED) {
            cache.committed(transaction, modifyIndexes);
            owner.committed(modifyIndexes);
            modifyIndexes.values().stream().mapToLong(Long::longValue).max().ifPresent(watch::wrote);
        } else {
            transaction.writes().forEach(write -> cache.forget(write.set().head()));
            owner.forget();
        }
        return result;
    }

    /** Whether the response comes from Consul: a proxy in between may respond with 200 to everything. */
    private static boolean confirms(ConsulTransaction transaction, Map<String, Long> modifyIndexes) {
        return transaction.writes().stream()
                .map(PendingWrite::set)
                .map(set -> set.isDeletion() ? Fences.tombstoneKey(set.head()) : set.head())
                .allMatch(modifyIndexes::containsKey);
    }

    /** Why this group may not write to the store, or why that is unknown; empty if it may. */
    private Optional<StoreResult> ownerRejection() {
        try {
            return owner.rejection();
        } catch (ReadFailure e) {
            return Optional.of(e.result());
        }
    }

    /** Compares write sets with the store. Returns those that must be written, and settles all others. */
    private List<PendingWrite> compare(List<WriteSet> sets) {
        List<PendingWrite> newer = new ArrayList<>();
        try {
            Optional<StoreResult> rejection = owner.rejection();
            if (rejection.isPresent()) {
                sets.forEach(set -> settle(set, rejection.get()));
                return newer;
            }
            services.decide(sets);
            HeadReader heads =
                    HeadReader.read(http, sets.stream().map(WriteSet::head).toList(), deadline);
            HeadReader tombstones = HeadReader.read(
                    http,
                    sets.stream()
                            .map(WriteSet::head)
                            .filter(head -> revision(heads.found().get(head)).equals(Revision.NONE))
                            .map(Fences::tombstoneKey)
                            .toList(),
                    deadline);
            sets.forEach(set -> compare(set, heads, tombstones).ifPresent(newer::add));
        } catch (ReadFailure e) {
            sets.forEach(set -> settle(set, e.result()));
            newer.clear();
        }
        return newer;
    }

    private Optional<PendingWrite> compare(WriteSet set, HeadReader heads, HeadReader tombstones) {
        String tombstoneKey = Fences.tombstoneKey(set.head());
        StoreResult unreadable = heads.rejected().get(set.head());
        if (unreadable == null) {
            unreadable = tombstones.rejected().get(tombstoneKey);
        }
        if (unreadable != null) {
            settle(set, unreadable);
            return Optional.empty();
        }
        Found head = heads.found().get(set.head());
        Found tombstone = tombstones.found().get(tombstoneKey);
        Optional<StoreResult> refusal =
                condition.refusal(set.revision(), Fences.of(revision(head), revision(tombstone)));
        if (refusal.isPresent()) {
            settle(set, refusal.get());
            return Optional.empty();
        }
        return Optional.of(PendingWrite.of(
                set,
                head == null ? 0 : head.modifyIndex(),
                tombstone == null ? 0 : tombstone.modifyIndex(),
                services.operations(set)));
    }

    private static Revision revision(@Nullable Found value) {
        return value == null ? Revision.NONE : value.entry().revision();
    }

    private void settle(WriteSet set, StoreResult result) {
        results.put(set.head(), result);
        if (result.isOutage() && outage == null) {
            outage = result;
        }
    }

    private boolean mustStop() {
        if (outage == null && deadline.hasPassed()) {
            outage = new StoreResult.Unavailable("timed out");
        }
        return outage != null;
    }

    private StoreResult notSent() {
        if (outage instanceof StoreResult.Unavailable unavailable) {
            return unavailable;
        }
        return new StoreResult.Unavailable("not sent after a missing response: "
                + (outage instanceof StoreResult.Indeterminate lost ? lost.cause() : ""));
    }
}
