package io.heliograph.fsm;

import io.heliograph.command.Command.SetMaster;
import io.heliograph.command.FormatLevel;
import io.heliograph.command.failover.FailoverRestrictions;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.ServerState.Displacement;
import io.heliograph.fsm.CommandResult.Done;
import io.heliograph.kv.Entry;
import io.heliograph.kv.Revision;
import io.heliograph.kv.WriteSet;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Writes masters to the desired state and the history, and tells the {@link StateListener} which keys have changed. */
final class Publisher {

    private final StateListener listener;

    /**
     * The write sets of the new masters in the entry that is being applied. Delivery learns of them last, because it
     * looks them up in the history.
     */
    private final List<String> publishedHeads = new ArrayList<>();

    /** The indexes in the revisions of those among them that have replaced another master. */
    private final Set<Long> masterChanges = new TreeSet<>();

    Publisher(StateListener listener) {
        this.listener = listener;
    }

    /** Announces the write sets with these head keys at once. */
    void announce(List<String> heads) {
        listener.changed(heads);
    }

    /** Call when a whole log entry has been applied. */
    void announceNewMasters() {
        if (!publishedHeads.isEmpty()) {
            listener.changed(List.copyOf(publishedHeads));
        }
        masterChanges.forEach(listener::masterChanged);
        forgetNewMasters();
    }

    /** Announces the keys that delivery has held back until this log entry. */
    void announceVerified(ReplicatedState now) {
        for (RegisteredCluster cluster : now.clusters().takeVerified()) {
            List<String> heads = new ArrayList<>(List.of(cluster.head()));
            heads.addAll(now.clusters().formerAliases().headsOf(cluster.alias()));
            now.desired().replicaList(cluster.alias()).ifPresent(list -> heads.add(list.key()));
            listener.changed(heads);
        }
    }

    void forgetNewMasters() {
        publishedHeads.clear();
        masterChanges.clear();
    }

    Done publishNewMaster(
            ReplicatedState now,
            long index,
            SetMaster command,
            Optional<RegisteredCluster> known,
            @Nullable Reparent reparent,
            MasterChange.Kind kind,
            String by) {
        return publishNewMaster(now, Revision.of(now.epoch(), index), null, command, known, reparent, kind, by);
    }

    /** @param inherited see {@link DesiredState#inherited(String)}; null for a master that this group has decided on */
    Done publishNewMaster(
            ReplicatedState now,
            Revision revision,
            @Nullable Revision inherited,
            SetMaster command,
            Optional<RegisteredCluster> known,
            @Nullable Reparent reparent,
            MasterChange.Kind kind,
            String by) {
        // false if the same master is published after it was withdrawn
        boolean isChange = known.filter(
                        old -> !old.master().address().equals(command.master().address()))
                .isPresent();
        RegisteredCluster next = new RegisteredCluster(
                command.alias(),
                known.map(RegisteredCluster::name).orElse(command.master().address()),
                command.prefix(),
                command.master(),
                revision,
                Math.max(
                        command.generation(),
                        known.map(RegisteredCluster::generation).orElse(0L)),
                // no server is eligible until the nodes have seen it replicate from the new master
                known.flatMap(RegisteredCluster::monitoring)
                        .map(monitoring -> isChange ? monitoring.withoutLastReplicas() : monitoring)
                        .orElse(null),
                known.map(RegisteredCluster::policyOrNull).orElse(null),
                reparent,
                known.map(RegisteredCluster::restrictions).orElse(FailoverRestrictions.NONE),
                false,
                known.map(old -> tenureAfter(old, command, revision))
                        .orElseGet(() -> tenureOfNewAlias(
                                now,
                                command.prefix() + "/" + command.alias(),
                                command.master().address(),
                                revision,
                                command.decidedAt())));
        if (isChange) {
            // A reparent replaces this by the state that its leader has computed.

            next = next.withRoles(next.roles()
                    .withoutComparison(next.servers(), next.policy().isAutomatic())
                    .withoutRepointing()
                    .withMaster(
                            known.orElseThrow().master().address(),
                            command.master().address(),
                            next.servers()));
            if (now.level() >= Displacement.LEVEL && next.policy().isAutomatic()) {
                next = withDisplacement(known.orElseThrow(), next);
            }
        }
        if (inherited != null && isChange && next.monitoring().isPresent() && now.level() >= FormatLevel.RESTORED) {
            // a store's master can be out of date, too
            now.clusters().markUnverified(next.alias());
        }
        List<String> heads = new ArrayList<>();
        WriteSet set = publish(now, next, command.decidedAt(), heads);
        now.desired().inherited.compute(next.head(), (head, before) -> inherited);
        now.clusters().formerAliases().headsOf(next.alias()).forEach(now.desired().inherited::remove);
        if (isChange) {
            now.history()
                    .add(new MasterChange(
                            command.alias(),
                            kind,
                            known.orElseThrow().master().address(),
                            command.master().address(),
                            command.reason(),
                            revision,
                            command.decidedAt(),
                            by,
                            reparent == null ? List.of() : reparent.timeline(),
                            null,
                            0,
                            null));
        }
        publishedHeads.addAll(heads);
        // an inherited revision can be older than the list's. The leader of a restored group publishes each list again
        if (inherited == null) {
            publishedHeads.addAll(ReplicaCommands.prune(now, revision, command.alias()));
            now.clusters().markVerified(command.alias());
        }
        if (isChange) {
            masterChanges.add(revision.index());
        }
        return new Done(revision, true, set.entries());
    }

    /** Marks the old master. The new one keeps the mark of its own fence, for the leader to undo. */
    private static RegisteredCluster withDisplacement(RegisteredCluster before, RegisteredCluster after) {
        HostPort master = after.master().address();
        boolean wasFenced = before.roles().of(master).displacement() == Displacement.FENCED;
        return after.withRoles(after.roles()
                .with(master, its -> its.withDisplacement(wasFenced ? Displacement.FENCED : null))
                .with(
                        before.master().address(),
                        its -> its.isDisplaced() ? its : its.withDisplacement(Displacement.DUE))
                .retaining(after.servers()));
    }

    /** The stores may still have the keys of a removed cluster with this alias. Its master is the former master. */
    static Tenure tenureOfNewAlias(
            ReplicatedState now, String head, HostPort master, Revision revision, long decidedAt) {
        Tenure.FormerMaster former = now.desired()
                .get(head)
                // a plain entry has only one key
                .filter(set -> set.keys().size() > 1)
                .map(set -> new Tenure.FormerMaster(
                        set.isDeletion() || set.isBlank()
                                ? master
                                : HostPort.parse(set.entries().get(0).value()),
                        set.revision(),
                        decidedAt))
                .orElse(null);
        return new Tenure(revision, former, null);
    }

    private static Tenure tenureAfter(RegisteredCluster old, SetMaster command, Revision revision) {
        HostPort address = old.master().address();
        Revision since = old.tenure().since();
        return address.equals(command.master().address())
                ? new Tenure(since, old.formerMaster(), null)
                : new Tenure(revision, new Tenure.FormerMaster(address, since, command.decidedAt()), null);
    }

    static WriteSet publish(ReplicatedState now, RegisteredCluster cluster, long decidedAt, List<String> changed) {
        return publish(now, cluster, writeSet(cluster, decidedAt), changed);
    }

    /**
     * @param changed receives the heads that changed
     */
    static WriteSet publish(ReplicatedState now, RegisteredCluster cluster, WriteSet set, List<String> changed) {
        changed.addAll(now.desired().put(set));
        for (String former : now.clusters().formerAliases().headsOf(cluster.alias())) {
            List<Entry> entries = set.entries().stream()
                    .map(entry ->
                            new Entry(former + entry.key().substring(set.head().length()), entry.value()))
                    .toList();
            changed.addAll(now.desired().put(new WriteSet(set.revision(), set.decidedAt(), set.action(), entries)));
        }
        now.clusters().put(cluster);
        return set;
    }

    static WriteSet writeSet(RegisteredCluster cluster, long decidedAt) {
        return new WriteSet(
                cluster.revision(),
                decidedAt,
                WriteSet.Action.SET,
                cluster.master().entries(cluster.prefix(), cluster.alias()));
    }

    /** @param blanksKeys if false, the keys get a new revision and keep their values, even empty ones */
    Done withdraw(ReplicatedState now, long index, RegisteredCluster known, long decidedAt, boolean blanksKeys) {
        RegisteredCluster cluster =
                known.withRevision(Revision.of(now.epoch(), index)).withWithdrawn(true);
        WriteSet set = blanksKeys
                ? writeSet(cluster, decidedAt).blank()
                : now.desired()
                        .get(cluster.head())
                        .orElseGet(() -> writeSet(cluster, decidedAt))
                        .withRevision(cluster.revision());
        List<String> heads = new ArrayList<>();
        now.clusters().put(cluster);
        publish(now, cluster, set, heads);
        listener.changed(heads);
        return new Done(set.revision(), true, set.entries());
    }

    /** Publishes a withdrawn master again. */
    Done republish(ReplicatedState now, long index, RegisteredCluster cluster) {
        List<String> heads = new ArrayList<>();
        WriteSet set = publish(
                now, cluster.withRevision(Revision.of(now.epoch(), index)).withWithdrawn(false), 0, heads);
        listener.changed(heads);
        return new Done(set.revision(), true, set.entries());
    }

    Done delete(ReplicatedState now, long index, WriteSet set) {
        Revision revision = Revision.of(now.epoch(), index);
        List<String> heads = now.desired().put(WriteSet.deletion(revision, set.keys()));
        now.desired().inherited.remove(set.head());
        now.clusters().formerAliases().remove(set.head());
        listener.changed(heads);
        return new Done(revision, true, List.of(), set.keys());
    }
}
