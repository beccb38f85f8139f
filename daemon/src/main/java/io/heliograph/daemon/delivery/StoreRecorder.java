package io.heliograph.daemon.delivery;

import io.heliograph.command.Command;
import io.heliograph.command.CommandCodec;
import io.heliograph.command.KnownStore;
import io.heliograph.fsm.KnownStores;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.fsm.Tenure;
import io.heliograph.kv.Revision;
import io.heliograph.raft.ReplicatedLog;
import java.time.Duration;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * Records this node's external stores in the log, with the changes of master that each has confirmed. So the group
 * knows what a data centre names after its node has failed, or has lost a store from its configuration.
 *
 * <p>If the node fails between a delivery and its record, the group counts that change as unconfirmed.
 *
 * <p>Threads: any.
 *
 * @param dataCentre of this node
 * @param internalStore name of the store that no proxy reads
 */
public record StoreRecorder(
        ReplicatedLog log,
        Supplier<ReplicatedState> state,
        Delivery delivery,
        String dataCentre,
        String internalStore) {

    /** Between two calls of {@link #recordChanges}. */
    public static final Duration PAUSE = Duration.ofMillis(500);

    private static final Duration COMMIT_TIMEOUT = Duration.ofSeconds(1);

    /**
     * Brings the log up to date, if necessary. The leader also forgets the stores of removed members. Blocks for up to
     * two seconds. The next call retries a failure.
     */
    public void recordChanges() {
        if (!delivery.isOpen() || !log.status().hasQuorum()) {
            return;
        }
        Command.RecordStores command = current();
        KnownStores known = state.get().stores();
        if (!known.after(command).equals(known)) {
            append(command);
        }
        if (log.status().isLeader()) {
            known.all().stream()
                    .map(KnownStore::node)
                    .filter(node -> log.member(node).isEmpty())
                    .findFirst()
                    .ifPresent(removed -> append(new Command.ForgetStores(removed, null)));
        }
    }

    private void append(Command command) {
        log.append(CommandCodec.encode(command), COMMIT_TIMEOUT).join();
    }

    /** The command that describes this node's stores now. */
    Command.RecordStores current() {
        String node = log.status().self();
        return new Command.RecordStores(
                node,
                delivery.workers().stream()
                        .filter(worker -> !worker.store().name().equals(internalStore))
                        .map(worker -> new KnownStore(
                                node,
                                dataCentre,
                                worker.store().name(),
                                worker.store().type(),
                                delivery.standbyFor(worker.store().name()).orElse(null),
                                confirmedBy(worker),
                                false))
                        .toList());
    }

    /** The revision of the newest change of master before the first one that the store may have missed. */
    private Revision confirmedBy(DeliveryWorker worker) {
        ReplicatedState now = state.get();
        // the loop can see only a part of the entries that are applied meanwhile
        long firstMissed = now.lastRevision().value() + 1;
        NavigableSet<Long> confirmed = new TreeSet<>();
        for (RegisteredCluster cluster : now.clusters().all()) {
            Revision since = cluster.tenure().since();
            Tenure.FormerMaster former = cluster.formerMaster();
            UnconfirmedMaster missed = worker.unconfirmed(cluster)
                    .filter(each -> each.progress() != UnconfirmedMaster.Progress.UNPUBLISHABLE
                            && since.isNewerThan(each.held()))
                    .orElse(null);
            if (missed == null) {
                confirmed.add(since.value());
            } else if (former == null) {
                firstMissed = Math.min(firstMissed, since.value());
            } else if (former.since().isNewerThan(missed.held())) {
                return Revision.NONE; // it has missed several changes, and the first one is not recorded
            } else {
                confirmed.add(former.since().value());
                firstMissed = Math.min(firstMissed, since.value());
            }
        }
        return new Revision(Objects.requireNonNullElse(confirmed.lower(firstMissed), 0L));
    }
}
