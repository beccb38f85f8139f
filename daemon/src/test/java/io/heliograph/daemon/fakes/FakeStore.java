package io.heliograph.daemon.fakes;

import io.heliograph.kv.Entry;
import io.heliograph.kv.Owner;
import io.heliograph.kv.ReadLimitExceededException;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreException;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.StoreResult.Delivered;
import io.heliograph.kv.StoredEntry;
import io.heliograph.kv.WriteCondition;
import io.heliograph.kv.WriteSet;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** A store in memory that fences like a real one. Tests can replace its results. */
public final class FakeStore implements StoreAdapter {

    /** Returns the result for one write set. A healthy store uses {@link FakeStore#write}. */
    public interface Responder {
        StoreResult respond(FakeStore store, WriteSet set);
    }

    public static final Owner OWNER = new Owner("test");

    private final Map<String, WriteSet> sets = new TreeMap<>();
    private List<String> watched = List.of();
    private Consumer<String> listener = key -> {};
    private final Map<String, Optional<String>> manualChanges = new TreeMap<>();
    private volatile WriteCondition condition = WriteCondition.OLDER;
    private final List<WriteSet> written = new ArrayList<>();
    private final List<List<WriteSet>> batches = new ArrayList<>();
    private volatile Responder responder = FakeStore::write;
    private volatile boolean closed;
    private Optional<String> owner = Optional.empty();
    private volatile Owner writer = OWNER;
    private int reads;
    private boolean readLimitExceeded;
    private boolean rangesTimeOut;
    private boolean unreadable;
    private Runnable duringRead = () -> {};
    private Map<String, String> serviceDrift = new TreeMap<>();
    private String serviceProblem = "";
    private volatile String watchProblem = "";

    /** Sets the results of later writes. */
    public void respondWith(Responder next) {
        responder = next;
    }

    /** Makes later writes succeed again. */
    public void heal() {
        responder = FakeStore::write;
    }

    /**
     * Sets the result of later drift checks.
     *
     * @param drift by head; a repair of the head ends it
     */
    public synchronized void setServices(Map<String, String> drift, String problem) {
        serviceDrift = new TreeMap<>(drift);
        serviceProblem = problem;
    }

    @Override
    public synchronized Map<String, String> findServiceDrift(Collection<WriteSet> delivered) {
        return Map.copyOf(serviceDrift);
    }

    @Override
    public synchronized String serviceProblem() {
        return serviceProblem;
    }

    @Override
    public void writeAs(Owner next) {
        writer = next;
    }

    @Override
    public List<StoreResult> write(List<WriteSet> batch, WriteCondition given) {
        condition = given;
        synchronized (this) {
            batches.add(List.copyOf(batch));
            if (given == WriteCondition.OLDER_OR_SAME) {
                batch.forEach(set -> serviceDrift.remove(set.head()));
            }
        }
        Responder now = responder;
        try {
            return batch.stream().map(set -> now.respond(this, set)).toList();
        } finally {
            condition = WriteCondition.OLDER;
        }
    }

    /** Makes a manual change: sets the key, or deletes it for null. Its revision stays. */
    public synchronized void changeManually(String key, @Nullable String value) {
        manualChanges.put(key, Optional.ofNullable(value));
    }

    /** Writes the write set if its revision is newer than the stored one, or the same and this is a repair. */
    public synchronized StoreResult write(WriteSet set) {
        Optional<StoreResult> foreign = writer.rejection(owner.orElse(""));
        if (foreign.isPresent()) {
            return foreign.get();
        }
        if (writer.mustUpdate(owner.orElse(""))) {
            owner = Optional.of(writer.text());
        }
        WriteSet before = sets.get(set.head());
        Revision found = before == null ? Revision.NONE : before.revision();
        Optional<StoreResult> refusal = condition.refusal(set.revision(), found);
        if (refusal.isPresent()) {
            return refusal.get();
        }
        set.entries().forEach(entry -> manualChanges.remove(entry.key()));
        sets.put(set.head(), set);
        written.add(set);
        return new Delivered();
    }

    /** The stored write sets, by head. */
    public synchronized Map<String, WriteSet> sets() {
        return new TreeMap<>(sets);
    }

    /** All successful writes, oldest first. */
    public synchronized List<WriteSet> written() {
        return List.copyOf(written);
    }

    /** All received batches, including failed ones. */
    public synchronized List<List<WriteSet>> batches() {
        return List.copyOf(batches);
    }

    public synchronized int attempts() {
        return batches.size();
    }

    /** Runs the event once, during the next read: after the entries are collected and before they are returned. */
    public synchronized void runDuringRead(Runnable event) {
        duringRead = event;
    }

    @Override
    public void watch(Collection<String> prefixes, Consumer<String> changed) {
        watched = List.copyOf(prefixes);
        listener = changed;
    }

    public void setWatchProblem(String problem) {
        watchProblem = problem;
    }

    @Override
    public String watchProblem() {
        return watchProblem;
    }

    /** Reports a change, if the key is watched. */
    public void report(String key) {
        if (watched.stream().anyMatch(path -> key.startsWith(path + "/"))) {
            listener.accept(key);
        }
    }

    @Override
    public synchronized List<StoredEntry> read(String prefix) throws StoreException {
        reads++;
        if (closed || unreadable) {
            throw new StoreException("store is down", new IllegalStateException("closed or unreadable"));
        }
        if (rangesTimeOut && !prefix.isEmpty()) {
            throw new StoreException("reading: timeout");
        }
        if (readLimitExceeded) {
            throw new ReadLimitExceededException("store", "the keys below '" + prefix + "'", 1);
        }
        List<StoredEntry> found = new ArrayList<>();
        for (WriteSet set : sets.values()) {
            if (set.isDeletion()) {
                continue;
            }
            for (Entry entry : set.entries()) {
                Optional<String> value = manualChanges.getOrDefault(entry.key(), Optional.of(entry.value()));
                boolean asked = prefix.isEmpty()
                        || entry.key().equals(prefix)
                        || entry.key().startsWith(prefix + "/");
                if (asked && value.isPresent()) {
                    found.add(new StoredEntry(entry.key(), value.get(), set.revision()));
                }
            }
        }
        Runnable event = duringRead;
        duringRead = () -> {};
        event.run();
        return found;
    }

    /** Sets whether reads fail. */
    public synchronized void failReads(boolean fail) {
        unreadable = fail;
    }

    /** Replaces the content, as a restore from a backup does. An empty backup also removes the owner. */
    public synchronized void restore(Map<String, WriteSet> backup) {
        sets.clear();
        sets.putAll(backup);
        manualChanges.clear();
        owner = backup.isEmpty() ? Optional.empty() : owner;
    }

    /** From now on, reads below a prefix time out. */
    public synchronized void timeOutRanges() {
        rangesTimeOut = true;
    }

    /** Sets whether reads by prefix exceed the read limit. */
    public synchronized void exceedReadLimit(boolean full) {
        readLimitExceeded = full;
    }

    @Override
    public synchronized List<StoredEntry> readKeys(Collection<String> keys) throws StoreException {
        boolean was = readLimitExceeded;
        readLimitExceeded = false;
        try {
            return read("").stream().filter(entry -> keys.contains(entry.key())).toList();
        } finally {
            readLimitExceeded = was;
        }
    }

    @Override
    public synchronized Revision highestFence() {
        return sets.values().stream()
                .filter(WriteSet::isDeletion)
                .map(WriteSet::revision)
                .reduce(Revision.NONE, (a, b) -> a.isNewerThan(b) ? a : b);
    }

    /** Sets the owner key. */
    public synchronized void setOwner(String other) {
        owner = Optional.of(other);
    }

    @Override
    public synchronized Optional<String> owner() throws StoreException {
        if (closed || unreadable) {
            throw new StoreException("store is down");
        }
        return owner;
    }

    @Override
    public synchronized void adopt() {
        owner = Optional.of(writer.text());
    }

    /** Number of reads. */
    public synchronized int reads() {
        return reads;
    }

    /** Whether there are manual changes. */
    public synchronized boolean hasManualChanges() {
        return !manualChanges.isEmpty();
    }

    /** The heads of the write sets with manual changes. */
    public synchronized Set<String> manuallyChangedHeads() {
        return sets.values().stream()
                .filter(set -> set.entries().stream().anyMatch(entry -> manualChanges.containsKey(entry.key())))
                .map(WriteSet::head)
                .collect(Collectors.toSet());
    }

    public boolean isClosed() {
        return closed;
    }

    @Override
    public void close() {
        closed = true;
    }
}
