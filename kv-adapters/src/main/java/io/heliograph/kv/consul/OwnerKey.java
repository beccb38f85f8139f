package io.heliograph.kv.consul;

import com.orbitz.consul.model.kv.Value;
import io.heliograph.kv.Owner;
import io.heliograph.kv.StoreResult;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The key {@code heliograph/owner}. Its ModifyIndex is read once and then checked by every transaction. After a failed
 * transaction it is read again.
 *
 * <p>Threads: {@link #rejection}, {@link #check}, {@link #claim} and {@link #forget} are called by the thread that
 * delivers.
 */
final class OwnerKey {

    private static final long UNKNOWN = -1;

    private final ConsulHttp http;
    private Owner owner;
    /** ModifyIndex of the key, 0 if it does not exist. Known only while this group may write. */
    private long index = UNKNOWN;
    /** Whether the next write must update the key. */
    private boolean mustUpdate;

    OwnerKey(ConsulHttp http, Owner owner) {
        this.http = http;
        this.owner = owner;
    }

    /** Sets the owner for later writes. */
    void writeAs(Owner next) {
        if (!next.equals(owner)) {
            owner = next;
            forget();
        }
    }

    /** Why this group may not write to the store; empty if it may. */
    Optional<StoreResult> rejection() throws ReadFailure {
        if (index != UNKNOWN) {
            return Optional.empty();
        }
        Optional<Value> found = read();
        String text = found.map(OwnerKey::text).orElse("");
        Optional<StoreResult> rejection = owner.rejection(text);
        if (rejection.isEmpty()) {
            mustUpdate = owner.mustUpdate(text);
            index = found.map(Value::getModifyIndex).orElse(0L);
        }
        return rejection;
    }

    /**
     * The operation that makes a transaction fail if the owner changed since it was read; it also updates the key if
     * necessary. Call it only after an empty {@link #rejection}.
     */
    String check() {
        return mustUpdate
                ? ConsulTransaction.cas(Owner.KEY, owner.text(), 0, index)
                : ConsulTransaction.checkIndex(Owner.KEY, index);
    }

    /** A transaction with {@link #check} was committed; it returned these ModifyIndexes. */
    void committed(Map<String, Long> modifyIndexes) {
        if (mustUpdate) {
            index = modifyIndexes.getOrDefault(Owner.KEY, UNKNOWN);
            mustUpdate = false;
        }
    }

    /** Updates the key in a separate request, if necessary. Call it only after an empty {@link #rejection}. */
    StoreResult claim() {
        if (!mustUpdate) {
            return new StoreResult.AlreadyCurrent();
        }
        StoreResult result = http.put(Owner.KEY, owner.text(), 0, index);
        forget();
        return result;
    }

    /** Makes the next {@link #rejection} read the key again. */
    void forget() {
        index = UNKNOWN;
    }

    /** The key's value; empty if the key does not exist. */
    Optional<String> text() throws ReadFailure {
        return read().map(OwnerKey::text);
    }

    /** Takes ownership, even from another group. */
    StoreResult adopt() throws ReadFailure {
        Optional<Value> found = read();
        if (found.map(OwnerKey::text).filter(owner.text()::equals).isPresent()) {
            return new StoreResult.AlreadyCurrent();
        }
        return http.put(
                Owner.KEY, owner.text(), 0, found.map(Value::getModifyIndex).orElse(0L));
    }

    private Optional<Value> read() throws ReadFailure {
        List<Value> found = http.read(Owner.KEY, false);
        return found.isEmpty() ? Optional.empty() : Optional.of(found.get(0));
    }

    private static String text(Value value) {
        return value.getValueAsString(StandardCharsets.UTF_8).orElse("").strip();
    }
}
