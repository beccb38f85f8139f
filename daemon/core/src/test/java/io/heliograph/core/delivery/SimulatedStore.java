package io.heliograph.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.core.delivery.DriftSettings.Policy;
import io.heliograph.core.fakes.FakeClock;
import io.heliograph.core.fakes.FakeStore;
import io.heliograph.core.fakes.StateMachineFixture;
import io.heliograph.core.layout.KeyLayout;
import io.heliograph.kv.Entry;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.StoreResult.Conflict;
import io.heliograph.kv.StoreResult.Indeterminate;
import io.heliograph.kv.StoreResult.Rejected;
import io.heliograph.kv.StoreResult.Unavailable;
import io.heliograph.kv.WriteSet;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;

/** One store of the node in a {@link Simulation}, with its worker and random failures. */
final class SimulatedStore {

    static final List<KeyLayout> LAYOUTS = List.of(
            KeyLayout.CLASSIC,
            KeyLayout.of(Optional.of(Map.of("db/{alias}", "{master}")), Optional.of("{prefix}/json/{alias}"), "m"),
            KeyLayout.of(Optional.of(hostFirst()), Optional.empty(), "m"));

    private static final int MAX_BACKUPS = 3;

    private enum Fault {
        NONE,
        DOWN,
        BUSY,
        CONFLICTS,
        RESPONSES_LOST,
        REQUESTS_LOST,
        BROKEN_ADAPTER,
        REJECTS_ONE,
        /** Any of the above, chosen for each write set. */
        RANDOM,
        /** No response to batches that contain a certain head. */
        TIMES_OUT_ON_ONE
    }

    private final FakeStore store = new FakeStore();
    private final Simulation world;
    private final Random random;
    private final FakeClock clock;
    private final Policy policy;
    private final Map<String, WriteSet> seen = new HashMap<>();
    private final List<Map<String, WriteSet>> backups = new ArrayList<>();
    private final Set<Integer> layouts = new HashSet<>();
    private int layout;
    private int edits;
    private final Deque<Runnable> scans = new ArrayDeque<>();
    private boolean isHealed;
    private DeliveryWorker worker;

    SimulatedStore(Simulation world, Random random, FakeClock clock, StateMachineFixture node) {
        this.world = world;
        this.random = random;
        this.clock = clock;
        this.policy = Policy.values()[random.nextInt(Policy.values().length)];
        this.layout = random.nextInt(LAYOUTS.size());
        this.worker = start(node);
    }

    private static Map<String, String> hostFirst() {
        Map<String, String> keys = new LinkedHashMap<>();
        keys.put("{prefix}/{alias}", "{host}");
        keys.put("{prefix}/{alias}/port", "{port}");
        return keys;
    }

    /** The node restarts, sometimes with another layout, except with the policy {@code ALERT}. */
    void restart(StateMachineFixture node) {
        if (policy != Policy.ALERT && random.nextInt(5) == 0) {
            layout = random.nextInt(LAYOUTS.size());
        }
        worker = start(node);
    }

    private DeliveryWorker start(StateMachineFixture node) {
        layouts.add(layout);
        // Scans of the old process end with it
        scans.clear();
        DriftSettings drift = new DriftSettings(policy, Duration.ofMinutes(5), this::scan);
        return new DeliveryWorker(
                new StoreWithLayout(
                        "store",
                        "fake",
                        store,
                        LAYOUTS.get(layout),
                        node::desired,
                        new QuorumLoss("", Duration.ZERO, () -> Duration.ZERO, new CatchUp()),
                        new CatchUp()),
                drift,
                () -> FakeStore.OWNER,
                new Attempts(),
                clock,
                new Random(random.nextLong()));
    }

    /** Reads the store at once, or after other events. */
    private void scan(Runnable scan) {
        if (isHealed || random.nextBoolean()) {
            scan.run();
        } else {
            scans.add(scan);
        }
    }

    DeliveryWorker worker() {
        return worker;
    }

    void step() {
        if (!scans.isEmpty() && (isHealed || random.nextInt(4) == 0)) {
            scans.remove().run();
        }
        Duration pause = worker.step();
        if (pause.isNegative() || pause.compareTo(Duration.ofSeconds(60)) > 0) {
            throw new AssertionError("a pause of " + pause);
        }
    }

    /** Another node of the group, whose state may be old, writes to this store. */
    void othersWrite(List<WriteSet> decided) {
        if (!decided.isEmpty()) {
            LAYOUTS.get(layout)
                    .arrange(decided.get(random.nextInt(decided.size())))
                    .ifPresent(store::write);
        }
    }

    void changeManually() {
        List<Entry> entries = store.sets().values().stream()
                .filter(set -> !set.isDeletion())
                .flatMap(set -> set.entries().stream())
                .toList();
        if (!entries.isEmpty()) {
            String key = entries.get(random.nextInt(entries.size())).key();
            store.changeManually(key, random.nextBoolean() ? "manual" + edits++ + ":3306" : null);
        }
    }

    /** An administrator restores an old backup or wipes the store, except with the policy {@code ALERT}. */
    void restoreBackup() {
        backups.add(store.sets());
        if (backups.size() > MAX_BACKUPS) {
            backups.remove(0);
        }
        if (policy != Policy.ALERT && random.nextInt(3) == 0) {
            store.restore(random.nextInt(3) == 0 ? Map.of() : backups.get(random.nextInt(backups.size())));
            seen.clear();
        }
    }

    void changeOwner() {
        if (random.nextBoolean()) {
            store.setOwner("others");
        } else {
            adopt();
        }
    }

    private void adopt() {
        store.adopt();
        if (world.isOpen()) {
            worker.changedAll();
        }
    }

    void changeFault() {
        Fault fault = Fault.values()[random.nextInt(Fault.values().length)];
        store.respondWith((s, set) -> {
            if (random.nextInt(6) == 0) {
                world.decideAndReplicate();
            }
            return answer(fault, set);
        });
        store.failReads(random.nextInt(4) == 0);
        store.exceedReadLimit(random.nextInt(4) == 0);
        if (random.nextInt(3) == 0) {
            store.runDuringRead(world::decideAndReplicate);
        }
    }

    private StoreResult answer(Fault fault, WriteSet set) {
        return switch (fault) {
            case NONE -> store.write(set);
            case DOWN -> new Unavailable("connection refused");
            case BUSY -> new Unavailable("busy", Duration.ofSeconds(random.nextInt(100)));
            case CONFLICTS -> random.nextBoolean() ? new Conflict("contended") : store.write(set);
            case RESPONSES_LOST -> {
                store.write(set);
                yield new Indeterminate("lost");
            }
            case REQUESTS_LOST -> new Indeterminate("lost");
            case BROKEN_ADAPTER -> throw new IllegalStateException("broken");
            case REJECTS_ONE -> isTheOne(set) ? new Rejected("no") : store.write(set);
            case TIMES_OUT_ON_ONE ->
                lastBatch().stream().anyMatch(SimulatedStore::isTheOne)
                        ? new Unavailable("timed out")
                        : store.write(set);
            case RANDOM -> answer(Fault.values()[random.nextInt(Fault.RANDOM.ordinal())], set);
        };
    }

    private static boolean isTheOne(WriteSet set) {
        return set.head().endsWith("1");
    }

    private List<WriteSet> lastBatch() {
        List<List<WriteSet>> batches = store.batches();
        return batches.get(batches.size() - 1);
    }

    /**
     * Checks after each event that revisions only rise. Does not use AssertJ, which is too slow for a million checks.
     *
     * @param heads maximum number of heads
     */
    void check(int heads) {
        store.sets().forEach((head, set) -> {
            WriteSet before = seen.put(head, set);
            if (before == set) {
                return;
            }
            if (before != null && before.revision().isNewerThan(set.revision())) {
                throw new AssertionError(head + " fell back from " + before + " to " + set);
            }
            if (layouts.stream().noneMatch(each -> world.hasDecided(each, set))) {
                throw new AssertionError("the store holds a write set that was never decided: " + set);
            }
        });
        if (worker.status().pending() > heads) {
            throw new AssertionError("more pending than there are heads: " + worker.status());
        }
    }

    /** Ends all faults. */
    void heal() {
        isHealed = true;
        adopt();
        store.heal();
        store.failReads(false);
        store.exceedReadLimit(false);
    }

    /**
     * Checks the end of the history, after some time without faults.
     *
     * @param wanted desired state of the group
     */
    void checkEnd(Map<String, WriteSet> wanted) {
        Map<String, WriteSet> held = store.sets();
        Map<String, WriteSet> arranged = new HashMap<>();
        wanted.values()
                .forEach(set -> LAYOUTS.get(layout).arrange(set).ifPresent(there -> arranged.put(there.head(), there)));
        if (layouts.size() > 1) {
            // Keys of other layouts stay in the store
            held.keySet().retainAll(arranged.keySet());
        }
        // Only the fence is left of deleted keys, and nothing if the store was wiped
        held.values().removeIf(WriteSet::isDeletion);
        arranged.values().removeIf(WriteSet::isDeletion);
        // A deleted key that came back from a backup and was then changed manually is a new manual entry
        held.keySet().removeIf(head -> store.manuallyChangedHeads().contains(head) && !arranged.containsKey(head));
        assertThat(held).as("content of the store, " + policy + layouts).isEqualTo(arranged);
        StoreStatus status = worker.status();
        Set<String> edited = store.manuallyChangedHeads();
        edited.retainAll(arranged.keySet());
        if (policy == Policy.ALERT) {
            assertThat(edited).as("manual changes").hasSize(status.drifted());
        } else {
            assertThat(edited).as("manual changes").isEmpty();
            assertThat(status.drifted()).isZero();
        }
        assertThat(status.pending()).isZero();
        assertThat(status.lagMillis()).isZero();
        assertThat(status.state()).isEqualTo(StoreStatus.State.UP);
        assertThat(status.lastError()).isEmpty();
        int before = store.attempts();
        worker.step();
        assertThat(store.attempts())
                .as("attempts after everything is delivered")
                .isEqualTo(before);
    }
}
