package io.heliograph.core.stores;

import io.heliograph.core.text.Redactor;
import io.heliograph.kv.Owner;
import io.heliograph.kv.ReadLimitExceededException;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreException;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.StoreResult.Conflict;
import io.heliograph.kv.StoreResult.Indeterminate;
import io.heliograph.kv.StoreResult.Rejected;
import io.heliograph.kv.StoreResult.Unavailable;
import io.heliograph.kv.StoreResult.Unpublishable;
import io.heliograph.kv.StoredEntry;
import io.heliograph.kv.WriteCondition;
import io.heliograph.kv.WriteSet;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Removes a store's own login from its errors. A store, or a proxy in front of it, can quote the request that it
 * rejects, and the error then reaches the log, the status, notifications and the debug archive.
 *
 * <p>Threads: see {@link StoreAdapter}.
 */
record RedactingAdapter(StoreAdapter adapter, Redactor redactor) implements StoreAdapter {

    /** A request to a store. */
    interface Call<T> {
        T run() throws StoreException;
    }

    /** Replaces an exception only if it quotes a secret, so that any other keeps its type and its cause. */
    static <T> T redacting(Redactor redactor, Call<T> call) throws StoreException {
        try {
            return call.run();
        } catch (StoreException e) {
            String message = String.valueOf(e.getMessage());
            String redacted = redactor.withoutKnown(message);
            throw redacted.equals(message) || e instanceof ReadLimitExceededException
                    ? e
                    : new StoreException(redacted);
        }
    }

    private StoreResult redacted(StoreResult result) {
        return switch (result.type()) {
            case DELIVERED, ALREADY_CURRENT, FENCED -> result;
            case CONFLICT -> new Conflict(redactor.withoutKnown(((Conflict) result).detail()));
            case INDETERMINATE -> new Indeterminate(redactor.withoutKnown(((Indeterminate) result).cause()));
            case REJECTED -> new Rejected(redactor.withoutKnown(((Rejected) result).reason()));
            case UNAVAILABLE -> {
                Unavailable outage = (Unavailable) result;
                yield new Unavailable(redactor.withoutKnown(outage.cause()), outage.retryAfter());
            }
            case UNPUBLISHABLE -> {
                Unpublishable problem = (Unpublishable) result;
                yield new Unpublishable(redactor.withoutKnown(problem.reason()), problem.wasPublished());
            }
        };
    }

    @Override
    public List<StoreResult> write(List<WriteSet> batch, WriteCondition condition) {
        return adapter.write(batch, condition).stream().map(this::redacted).toList();
    }

    @Override
    public List<StoredEntry> read(String prefix) throws StoreException {
        return redacting(redactor, () -> adapter.read(prefix));
    }

    @Override
    public List<StoredEntry> readKeys(Collection<String> keys) throws StoreException {
        return redacting(redactor, () -> adapter.readKeys(keys));
    }

    @Override
    public Map<String, String> findServiceDrift(Collection<WriteSet> delivered) throws StoreException {
        return redacting(redactor, () -> adapter.findServiceDrift(delivered));
    }

    @Override
    public Revision highestFence() throws StoreException {
        return redacting(redactor, adapter::highestFence);
    }

    @Override
    public Optional<String> owner() throws StoreException {
        return redacting(redactor, adapter::owner);
    }

    @Override
    public void ping() throws StoreException {
        redacting(redactor, () -> {
            adapter.ping();
            return true;
        });
    }

    @Override
    public void adopt() throws StoreException {
        redacting(redactor, () -> {
            adapter.adopt();
            return true;
        });
    }

    @Override
    public String watchProblem() {
        return redactor.withoutKnown(adapter.watchProblem());
    }

    @Override
    public boolean isLoginUnencrypted() {
        return adapter.isLoginUnencrypted();
    }

    @Override
    public String serviceProblem() {
        return redactor.withoutKnown(adapter.serviceProblem());
    }

    @Override
    public void watch(Collection<String> prefixes, Consumer<String> changed) {
        adapter.watch(prefixes, changed);
    }

    @Override
    public void writeAs(Owner owner) {
        adapter.writeAs(owner);
    }

    @Override
    public void close() {
        adapter.close();
    }
}
