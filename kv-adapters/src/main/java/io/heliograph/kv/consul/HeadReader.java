package io.heliograph.kv.consul;

import com.google.common.collect.Lists;
import com.orbitz.consul.model.kv.Value;
import io.heliograph.kv.Deadline;
import io.heliograph.kv.ReadBudget;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.StoredEntry;
import io.heliograph.kv.consul.ConsulHttp.ReadTxnResult;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Reads given keys: heads, or their tombstones. Read-only transactions fetch many keys per request. A range read would
 * need only one request, but could return much more than these keys.
 */
final class HeadReader {

    /** Consul returns no values if any key of a transaction is missing; this limits the retries with the rest. */
    private static final int MAX_ROUNDS = 3;

    /** An existing key. */
    record Found(StoredEntry entry, long modifyIndex) {}

    private final ConsulHttp http;
    private final boolean keepsValues;
    private final ReadBudget budget = new ReadBudget();
    private final Deadline deadline;
    private final Map<String, Found> found = new HashMap<>();
    private final Map<String, StoreResult> rejected = new HashMap<>();

    private HeadReader(ConsulHttp http, boolean keepsValues, Deadline deadline) {
        this.keepsValues = keepsValues;
        this.http = http;
        this.deadline = deadline;
    }

    /**
     * Reads the keys without their values, so that large values do not block the write that replaces them.
     *
     * @throws ReadFailure when the agent does not respond; keys that it refuses to return are in {@link #rejected}
     */
    static HeadReader read(ConsulHttp http, List<String> keys, Deadline deadline) throws ReadFailure {
        return readAll(new HeadReader(http, false, deadline), keys);
    }

    /** Also keeps the values, and fails if they exceed a {@link ReadBudget}. */
    static HeadReader readValues(ConsulHttp http, List<String> keys, Deadline deadline) throws ReadFailure {
        return readAll(new HeadReader(http, true, deadline), keys);
    }

    private static HeadReader readAll(HeadReader reader, List<String> keys) throws ReadFailure {
        for (List<String> part : Lists.partition(keys, ConsulTransaction.MAX_OPERATIONS)) {
            reader.readOneByOne(part.size() == 1 ? part : reader.readTogether(part));
        }
        return reader;
    }

    /** The existing keys. */
    Map<String, Found> found() {
        return found;
    }

    /** Why keys could not be read, by key. */
    Map<String, StoreResult> rejected() {
        return rejected;
    }

    /** Returns the keys that have to be read one by one, to find out which of them causes an error. */
    private List<String> readTogether(List<String> keys) throws ReadFailure {
        List<String> remaining = keys;
        List<String> failed = new ArrayList<>();
        for (int round = 0; round < MAX_ROUNDS && !remaining.isEmpty(); round++) {
            checkTime();
            ReadTxnResult result;
            try {
                result = http.readTogether(remaining);
            } catch (ReadFailure e) {
                if (e.isRejection() || e.isTooLarge()) {
                    break;
                }
                throw e;
            }
            keep(result.values());
            List<String> next = new ArrayList<>();
            for (int i = 0; i < remaining.size(); i++) {
                if (result.failed().contains(i)) {
                    failed.add(remaining.get(i));
                } else if (!result.missing().contains(i) && !found.containsKey(remaining.get(i))) {
                    next.add(remaining.get(i));
                }
            }
            remaining = next;
        }
        failed.addAll(remaining);
        return failed;
    }

    private void readOneByOne(List<String> keys) throws ReadFailure {
        for (String key : keys) {
            checkTime();
            try {
                keep(http.read(key, false));
            } catch (ReadFailure e) {
                if (!e.isRejection()) {
                    throw e;
                }
                rejected.put(key, e.result());
            }
        }
    }

    private void keep(List<Value> values) throws ReadFailure {
        for (Value value : values) {
            StoredEntry entry = keepsValues
                    ? ConsulStoreAdapter.entry(value)
                    : new StoredEntry(value.getKey(), "", ConsulStoreAdapter.revisionOf(value));
            if (!budget.take(entry)) {
                throw ReadFailure.of(new BoundedResponseBody.TooLarge(StoreAdapter.MAX_READ_BYTES));
            }
            found.put(entry.key(), new Found(entry, value.getModifyIndex()));
        }
    }

    private void checkTime() throws ReadFailure {
        if (deadline.hasPassed()) {
            throw new ReadFailure(new StoreResult.Unavailable("reading timed out"));
        }
    }
}
