package io.heliograph.core.delivery;

import io.heliograph.command.Command;
import io.heliograph.command.CommandCodec;
import io.heliograph.command.KnownStore;
import io.heliograph.command.KnownStore.Lapse;
import io.heliograph.fsm.KnownStores;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.fsm.Tenure;
import io.heliograph.kv.Revision;
import io.heliograph.raft.ReplicatedLog;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Records this node's external stores in the log, with the changes of master that each has confirmed. So the group
 * knows what a data centre names after its node has failed, or has lost a store from its configuration.
 *
 * <p>If the node fails between a delivery and its record, the group counts that change as unconfirmed.
 *
 * <p>Threads: any.
 */
public final class StoreRecorder {

    /** Between two calls of {@link #recordChanges}. */
    public static final Duration PAUSE = Duration.ofMillis(500);

    private static final Duration COMMIT_TIMEOUT = Duration.ofSeconds(1);

    /** For one store. A further rejected master holds {@link KnownStore#confirmed} back. */
    private static final int MAX_LAPSES = 100;

    private final ReplicatedLog log;
    private final Supplier<ReplicatedState> state;
    private final Delivery delivery;
    private final String dataCentre;
    private final String internalStore;

    /** Tells a removed member from a node that has yet to rejoin a restored group. */
    private final Set<String> seenMembers = ConcurrentHashMap.newKeySet();

    /**
     * @param dataCentre of this node
     * @param internalStore name of the store that no proxy reads
     */
    public StoreRecorder(
            ReplicatedLog log,
            Supplier<ReplicatedState> state,
            Delivery delivery,
            String dataCentre,
            String internalStore) {
        this.log = log;
        this.state = state;
        this.delivery = delivery;
        this.dataCentre = dataCentre;
        this.internalStore = internalStore;
    }

    /**
     * Brings the log up to date, if necessary. Blocks for a few seconds at most. The next call retries a failure.
     *
     * <p>The leader also forgets the stores of removed members. After a restore, it marks the stores of the nodes that
     * have not rejoined as missing.
     */
    public void recordChanges() {
        if (!delivery.isOpen() || !log.status().hasQuorum()) {
            return;
        }
        log.members().forEach(member -> seenMembers.add(member.id()));
        Command.RecordStores command = new Command.RecordStores(log.status().self(), current());
        KnownStores known = state.get().stores();
        if (!known.after(command).equals(known)) {
            append(command);
        }
        if (log.status().isLeader()) {
            known.all().stream()
                    .filter(store -> log.member(store.node()).isEmpty())
                    .filter(store -> seenMembers.contains(store.node()) || !store.isMissing())
                    .map(KnownStore::node)
                    .findFirst()
                    .ifPresent(node -> append(
                            seenMembers.contains(node)
                                    ? new Command.ForgetStores(node, null)
                                    : new Command.RecordStores(node, List.of())));
        }
    }

    private void append(Command command) {
        log.append(CommandCodec.encode(command), COMMIT_TIMEOUT).join();
    }

    /** This node's external stores, as the log should have them. Does not block. */
    public List<KnownStore> current() {
        List<KnownStore> recorded = state.get().stores().of(log.status().self());
        Map<String, KnownStore> stores = new TreeMap<>();
        for (DeliveryWorker worker : externalWorkers()) {
            KnownStore store = describe(worker);
            if (worker.store().adapter() instanceof Placeholder) {
                recorded.stream()
                        .filter(each -> !each.isMissing() && each.name().startsWith(store.name() + "@"))
                        .forEach(each -> stores.putIfAbsent(each.name(), each));
            } else {
                stores.put(
                        store.name(),
                        withConfirmations(
                                worker,
                                recorded.stream()
                                        .filter(store::isSameAs)
                                        .findFirst()
                                        .orElse(store)));
            }
        }
        return List.copyOf(stores.values());
    }

    /** The external stores that have a worker, including a {@link Placeholder}, and without their confirmations. */
    List<KnownStore> configured() {
        return externalWorkers().stream().map(this::describe).toList();
    }

    private List<DeliveryWorker> externalWorkers() {
        return delivery.workers().stream()
                .filter(worker -> !worker.store().name().equals(internalStore))
                .toList();
    }

    private KnownStore describe(DeliveryWorker worker) {
        String name = worker.store().name();
        return new KnownStore(
                log.status().self(),
                dataCentre,
                name,
                worker.store().type(),
                delivery.standbyFor(name).orElse(null));
    }

    /** Adds what the worker knows to the record. After a restart, the worker knows less than the record. */
    private KnownStore withConfirmations(DeliveryWorker worker, KnownStore recorded) {
        ReplicatedState now = state.get();
        // entries that are applied during the loop must not count as confirmed
        long firstMissed = now.lastRevision().value() + 1;
        NavigableSet<Long> changes = new TreeSet<>();
        Map<String, Lapse> lapses = new HashMap<>();
        int room = MAX_LAPSES - recorded.lapses().size();
        for (UnconfirmedMaster pending : worker.unconfirmed(now.clusters())) {
            RegisteredCluster cluster = now.clusters().get(pending.alias()).orElse(null);
            if (cluster == null || pending.progress() == UnconfirmedMaster.Progress.UNPUBLISHABLE) {
                continue;
            }
            Revision since = cluster.tenure().since();
            Revision held = Collections.max(List.of(pending.held(), recorded.held(cluster.alias())));
            Lapse earlier = recorded.lapses().get(cluster.alias());
            if (earlier != null) {
                lapses.put(cluster.alias(), new Lapse(held, pending.read() == null ? earlier.read() : pending.read()));
            } else if (room > 0 && (pending.read() != null || worker.isRejected(cluster.head()))) {
                lapses.put(cluster.alias(), new Lapse(held, pending.read()));
                room--;
            } else if (since.isNewerThan(held)) {
                Tenure.FormerMaster former = cluster.formerMaster();
                boolean hasMissedSeveral = former != null && former.since().isNewerThan(held);
                firstMissed = Math.min(firstMissed, hasMissedSeveral ? held.value() + 1 : since.value());
                changes.add(held.value());
            }
        }
        changes.add(now.clusters().lastNewMasterBefore(firstMissed));
        long confirmed = Objects.requireNonNullElse(changes.lower(firstMissed), 0L);
        return describe(worker)
                .withConfirmed(
                        new Revision(Math.max(confirmed, recorded.confirmed().value())), lapses);
    }
}
