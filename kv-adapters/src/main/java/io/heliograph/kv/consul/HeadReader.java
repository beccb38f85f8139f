package io.heliograph.kv.consul;

import com.orbitz.consul.model.kv.Value;
import io.heliograph.kv.Deadline;
import io.heliograph.kv.StoreResult;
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

    private final ConsulHttp http;
    private final Deadline deadline;
    private final Map<String, Value> found = new HashMap<>();
    private final Map<String, StoreResult> rejected = new HashMap<>();

    private HeadReader(ConsulHttp http, Deadline deadline) {
        this.http = http;
        this.deadline = deadline;
    }

    /**
     * @throws ReadFailure when the agent does not respond; keys that it refuses to return are in {@link #rejected}
     */
    static HeadReader read(ConsulHttp http, List<String> keys, Deadline deadline) throws ReadFailure {
        HeadReader reader = new HeadReader(http, deadline);
        for (int from = 0; from < keys.size(); from += ConsulTransaction.MAX_OPERATIONS) {
            List<String> part = keys.subList(from, Math.min(keys.size(), from + ConsulTransaction.MAX_OPERATIONS));
            reader.readOneByOne(part.size() == 1 ? part : reader.readTogether(part));
        }
        return reader;
    }

    /** The existing keys. */
    Map<String, Value> found() {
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
            result.values().forEach(value -> found.put(value.getKey(), value));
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
                http.read(key, false).forEach(value -> found.put(key, value));
            } catch (ReadFailure e) {
                if (!e.isRejection()) {
                    throw e;
                }
                rejected.put(key, e.result());
            }
        }
    }

    private void checkTime() throws ReadFailure {
        if (deadline.hasPassed()) {
            throw new ReadFailure(new StoreResult.Unavailable("reading timed out"));
        }
    }
}
