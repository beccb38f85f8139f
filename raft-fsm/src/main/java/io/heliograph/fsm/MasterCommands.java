package io.heliograph.fsm;

import static io.heliograph.fsm.Results.outOfService;
import static io.heliograph.fsm.Results.rejectDuringSwitchover;
import static io.heliograph.fsm.Results.unchanged;
import static io.heliograph.fsm.Results.withoutKeys;

import io.heliograph.command.Command;
import io.heliograph.command.Command.AliasedMaster;
import io.heliograph.command.Command.KeepMaster;
import io.heliograph.command.Command.SetDetectedMaster;
import io.heliograph.command.Command.SetMaster;
import io.heliograph.command.Command.SubmitMasters;
import io.heliograph.command.Command.WithdrawMaster;
import io.heliograph.command.Master;
import io.heliograph.command.failover.Reparent;
import io.heliograph.fsm.CommandResult.Done;
import io.heliograph.kv.Entry;
import io.heliograph.kv.Revision;
import io.heliograph.kv.WriteSet;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Applies the commands that publish or withdraw a master outside a reparent. */
final class MasterCommands {

    private final Publisher publisher;

    MasterCommands(Publisher publisher) {
        this.publisher = publisher;
    }

    CommandResult setMaster(ReplicatedState now, long index, SetMaster command, String by) {
        long generation = command.generation();
        Optional<RegisteredCluster> known = now.clusters().get(command.alias());
        if (now.clusters().formerAliases().current(command.alias()).isPresent()) {
            return new Refused.ClusterChanged(command.alias()); // it was renamed after the check of this master
        }
        boolean isAwaited =
                command.expected() == null && now.clusters().waiting().contains(command.alias());
        if (known.isEmpty() && !command.register() && !isAwaited) {
            return new Refused.UnknownCluster(command.alias());
        }
        if (known.isPresent()) {
            RegisteredCluster cluster = known.get();
            Master actual = cluster.master();
            boolean isSame = actual.address().equals(command.master().address());
            boolean isLate = isSame ? generation < cluster.generation() : generation <= cluster.generation();
            if (generation > 0 && isLate) {
                if (!isSame) {
                    now.clusters()
                            .put(cluster.withRejectedPublish(new Tenure.RejectedPublish(
                                    command.master().address(), generation, command.decidedAt(), by)));
                }
                return new Refused.OldGeneration(command.alias(), cluster.generation(), actual.address());
            }
            // a tool may repeat its call, or call after an operator has published the same master
            boolean isDone = generation > 0 && isSame;
            if (!isDone && command.expected() != null && !command.expected().equals(actual.address())) {
                return new Refused.UnexpectedMaster(command.alias(), actual.address(), command.expected());
            }
            Optional<Refused> switchover = isSame ? Optional.empty() : rejectDuringSwitchover(cluster);
            if (switchover.isPresent()) {
                return switchover.get();
            }
            if (cluster.roles().of(command.master().address()).isIncomplete()) {
                return outOfService(cluster, command.master().address());
            }
            // publishing an inherited master confirms it, which needs a revision above that of every store
            boolean confirms = now.desired().inherited(cluster.head()).isPresent()
                    && (generation == 0 || generation > cluster.generation());
            if (isSame && !cluster.isWithdrawn() && !confirms) {
                now.clusters()
                        .put(cluster.withGeneration(Math.max(generation, cluster.generation()))
                                .withRejectedPublish(null));
                now.clusters().markVerified(cluster.alias());
                return unchanged(now, cluster);
            }
        }

        return publisher.publishNewMaster(
                now, index, command, known, continued(known, command), MasterChange.Kind.PUBLISHED, by);
    }

    /**
     * The highest stored revision wins, so that the result does not depend on the order in which the stores are read.
     */
    CommandResult keepMaster(ReplicatedState now, long index, KeepMaster command) {
        SetMaster set = command.command();
        String head = set.prefix() + "/" + set.alias();
        Revision stored = command.stored();
        RegisteredCluster cluster = now.clusters().get(set.alias()).orElse(null);
        if (stored.epoch() >= now.epoch()
                || now.clusters().formerAliases().current(set.alias()).isPresent()
                || !now.desired().isOutdatedBy(head, stored)
                || (cluster != null
                        && (!cluster.head().equals(head)
                                || rejectDuringSwitchover(cluster).isPresent()))) {
            return withoutKeys(false);
        }
        if (cluster != null
                && cluster.master().address().equals(set.master().address())
                && cluster.revision().isNewerThan(stored)) {
            // this group has refreshed or withdrawn that master since
            now.desired().inherited.put(head, stored);
            publisher.announce(List.of(head));
            return withoutKeys(true);
        }
        // before the group has its epoch, a new revision could be mistaken for one of an earlier group
        boolean keepsRevision =
                now.isRestored() || (cluster != null && cluster.master().equals(set.master()) && !now.isBlank(cluster));
        // a newer revision does not prove that the master was published again, because a withdrawal raises it, too
        boolean staysWithdrawn = cluster != null
                && cluster.isWithdrawn()
                && !now.isBlank(cluster)
                && cluster.master().address().equals(set.master().address());
        Optional<RegisteredCluster> known = Optional.ofNullable(cluster);
        Done published = publisher.publishNewMaster(
                now,
                keepsRevision ? stored : Revision.of(now.epoch(), index),
                stored,
                set,
                known,
                continued(known, set),
                MasterChange.Kind.PUBLISHED,
                "");
        if (staysWithdrawn) {
            now.clusters().put(now.clusters().get(set.alias()).orElseThrow().withWithdrawn(true));
        }
        return published;
    }

    /**
     * Publishing another master ends a reparent. Publishing a withdrawn master again must not end the repointing of the
     * others.
     */
    private static @Nullable Reparent continued(Optional<RegisteredCluster> known, SetMaster command) {
        return known.filter(cluster ->
                        cluster.master().address().equals(command.master().address()))
                .map(RegisteredCluster::reparentOrNull)
                .orElse(null);
    }

    CommandResult setDetectedMaster(ReplicatedState now, long index, SetDetectedMaster command) {
        SetMaster set = command.command();
        Optional<RegisteredCluster> known = ClusterCommands.stillCurrent(now, set.alias(), command.revision());
        if (known.isEmpty() || known.get().roles().of(set.master().address()).isIncomplete()) {
            return withoutKeys(false);
        }

        Done published = publisher.publishNewMaster(
                now, index, set, known, continued(known, set), MasterChange.Kind.DETECTED, "");
        RegisteredCluster next = now.clusters().get(set.alias()).orElseThrow();
        now.clusters().put(next.withMonitoring(next.monitoring().orElseThrow().withoutLastReplicas()));
        return published;
    }

    static CommandResult verifyMaster(ReplicatedState now, Command.VerifyMaster command) {
        boolean isVerified = now.clusters().isUnverified(command.alias())
                && ClusterCommands.stillCurrent(now, command.alias(), command.revision())
                        .filter(cluster -> !cluster.isWithdrawn())
                        .isPresent();
        if (isVerified) {
            now.clusters().markVerified(command.alias());
        }
        return withoutKeys(isVerified);
    }

    CommandResult withdrawMaster(ReplicatedState now, long index, WithdrawMaster command) {
        return now.clusters()
                .get(command.alias())
                .filter(cluster -> cluster.monitoring().isPresent()
                        && cluster.revision().value() == command.revision()
                        && rejectDuringSwitchover(cluster).isEmpty())
                .map(cluster -> publisher.withdraw(now, index, cluster, command.decidedAt(), command.blanksKeys()))
                .orElse(withoutKeys(false));
    }

    Done submit(ReplicatedState now, long index, SubmitMasters command) {
        Revision revision = Revision.of(now.epoch(), index);
        List<String> heads = new ArrayList<>();
        List<Entry> entries = new ArrayList<>();
        for (AliasedMaster each : command.masters()) {
            Optional<RegisteredCluster> known = now.clusters().get(each.alias());
            if (known.isPresent()) {
                RegisteredCluster cluster = known.get();
                boolean same = cluster.master().address().equals(each.master().address());
                Master master = same ? each.master() : cluster.master();
                RegisteredCluster next = cluster.published(cluster.alias(), command.prefix(), master, revision);
                WriteSet set = Publisher.writeSet(next, command.decidedAt());
                Publisher.publish(now, next, now.isBlank(cluster) ? set.blank() : set, heads);
                entries.addAll(set.entries());
            }
        }
        if (!heads.isEmpty()) {
            publisher.announce(heads);
        }
        return new Done(heads.isEmpty() ? Revision.NONE : revision, !heads.isEmpty(), entries);
    }
}
