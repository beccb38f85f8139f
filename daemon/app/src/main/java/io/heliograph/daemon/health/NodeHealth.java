package io.heliograph.daemon.health;

import io.heliograph.command.KnownStore;
import io.heliograph.command.remedy.Remedy;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.core.condition.Impact;
import io.heliograph.core.delivery.Hold;
import io.heliograph.core.delivery.StoreStatus;
import io.heliograph.core.delivery.UnconfirmedMaster;
import io.heliograph.kv.Revision;
import io.heliograph.raft.MembershipStatus;
import io.heliograph.raft.RaftRole;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Judges one member and its stores.
 *
 * @param ownConditions what the node has found in its state, its files, its name resolution, its notifications and its
 *     probes. If it does not respond, the cause, where that is known
 * @param externalStores the configured stores, and the missing stores that the log remembers. The node that collects
 *     the reports also lists the stores of nodes that are not members
 * @param leaderSettings the keys of the hooks and notifications that it has set; empty if it does not respond
 * @param holds the clusters that it does not deliver
 */
public record NodeHealth(
        MemberStatus status,
        List<ActiveCondition> ownConditions,
        List<KnownStore> externalStores,
        Backlogs backlogs,
        List<String> leaderSettings,
        List<Hold> holds) {

    /**
     * The masters that a node's stores have not confirmed.
     *
     * @param applied up to this revision, a store holds each master that is not in its list
     */
    public record Backlogs(Revision applied, Map<String, List<UnconfirmedMaster>> byStore) {
        static final Backlogs UNKNOWN = new Backlogs(Revision.NONE, Map.of());

        /** Whether the store is working through a mass change. */
        boolean isProgressing(String store) {
            return byStore.getOrDefault(store, List.of()).stream()
                    .anyMatch(each -> each.progress() == UnconfirmedMaster.Progress.QUEUED);
        }
    }

    /** A store that is stalled for longer is critical, because it may serve an old IP address of a master. */
    private static final int OUTDATED_SECONDS = 30;

    private static final int BEHIND_SECONDS = 10;

    private static final Remedy REPAIR_STORE =
            Remedy.of("Repair the store, or the node's access to it. The node then catches up by itself.");
    private static final Remedy ADOPT = Remedy.of("See which group has written there.", "heliograph adopt --dry-run")
            .or(Remedy.ofLastResort(
                    "If no other group uses this store, take it over on its node.",
                    "heliograph adopt",
                    "That overwrites the masters in the store, which may be newer."));

    public String id() {
        return status.id();
    }

    String dataCentre() {
        return status.dataCentre();
    }

    boolean isLeader() {
        return status instanceof MemberStatus.Node node && node.role() == RaftRole.LEADER && node.hasQuorum();
    }

    /** Whether it hears this other node as its leader. */
    boolean follows(NodeHealth other) {
        return status instanceof MemberStatus.Node node
                && node.hasQuorum()
                && node.leader() != null
                && node.leader().id().equals(other.id());
    }

    /** Whether the state of its stores is known. They report down until their node has caught up. */
    public boolean isInService() {
        return outage().isEmpty();
    }

    public List<Problem> problems() {
        Stream<Problem> ofNode = Stream.concat(outage().stream(), ownConditions.stream())
                .distinct()
                .map(each -> new Problem(Subject.node(id()), each));
        Stream<Problem> ofStores = status.stores().stream()
                .filter(store -> isInService())
                .flatMap(store -> Stream.concat(
                                conditionsOf(store),
                                store.unpublished().stream().map(NodeHealth::unpublished))
                        .map(each -> problemOf(store, each)));
        Stream<Problem> missing =
                externalStores.stream().filter(KnownStore::isMissing).map(this::missing);
        return Stream.of(ofNode, ofStores, missing).flatMap(each -> each).toList();
    }

    private Problem missing(KnownStore store) {
        String step = store.node().equals(id())
                ? "Put the store back into the configuration of " + id() + ", and reload that node."
                : "Add " + store.node() + " to the group again, with this store.";
        Remedy remedy = Remedy.of(step)
                .or(Remedy.ofLastResort(
                        "If nothing reads this store any more, retire it.",
                        "heliograph member retire-store " + store.node() + " " + store.name(),
                        "Heliograph then no longer reports the old masters in it."));
        return new Problem(
                Subject.store(store.node(), store.name()),
                ActiveCondition.of(
                        Condition.STORE_MISSING,
                        "the node " + store.node() + " no longer writes to its " + store.type() + " store '"
                                + store.name() + "'",
                        remedy));
    }

    private Problem problemOf(MemberStatus.Store store, ActiveCondition condition) {
        return new Problem(Subject.store(id(), store.name()), condition);
    }

    private Optional<ActiveCondition> outage() {
        if (status instanceof MemberStatus.Unreachable) {
            Remedy remedy = Remedy.of("Check the machine of " + id() + ", its service heliograph, and the network.");
            return ownConditions.stream()
                    .findFirst()
                    .or(() -> Optional.of(
                            ActiveCondition.of(Condition.NODE_DOWN, "the node " + id() + " does not respond", remedy)));
        }
        MemberStatus.Node node = (MemberStatus.Node) status;
        if (node.standing() == MembershipStatus.State.MEMBER
                && !node.standingNote().isEmpty()) {
            return Optional.of(ActiveCondition.of(
                    Condition.SEVERAL_GROUPS,
                    node.standingNote(),
                    Remedy.of(
                            "Compare the masters on each node, and choose the group to keep.",
                            "heliograph cluster list")));
        }
        return node.delivering()
                ? Optional.empty()
                : Optional.of(ActiveCondition.of(
                                Condition.NODE_DOWN,
                                "the node " + id() + " is starting",
                                Remedy.of("Wait until it has caught up with the leader."))
                        .withFact(node.standingNote()));
    }

    private Stream<ActiveCondition> conditionsOf(MemberStatus.Store store) {
        ActiveCondition drift = ActiveCondition.of(
                        Condition.STORE_CONFLICT,
                        "another client has changed its keys",
                        Remedy.of("Find the client that writes these keys, and stop it."))
                .withImpact(Impact.UNRELIABLE_LOOKUP);
        return Stream.concat(ofDelivery(store).stream(), store.drifted() > 0 ? Stream.of(drift) : Stream.empty());
    }

    private Optional<ActiveCondition> ofDelivery(MemberStatus.Store store) {
        if (store.state() == StoreStatus.State.FENCED) {
            // after a restore, adopting the store would overwrite the newer master that the node has found there
            boolean hasNewerMaster = ownConditions.stream().anyMatch(each -> each.kind() == Condition.STORE_CONFLICT);
            return hasNewerMaster
                    ? Optional.empty()
                    : Optional.of(ActiveCondition.of(
                            Condition.STORE_CONFLICT,
                            "it holds newer revisions, because the group was rebuilt, or another group writes there, too",
                            ADOPT));
        } else if (store.blanked()) {
            return Optional.of(ActiveCondition.of(
                            Condition.STORE_BEHIND,
                            "blank-without-quorum has emptied its master keys",
                            Remedy.of("Reconnect its node to the other nodes. The keys then return."))
                    .withImpact(Impact.NO_MASTER_FOUND));
        }
        Condition kind = store.state() == StoreStatus.State.DOWN ? Condition.STORE_DOWN : Condition.STORE_BEHIND;
        return symptomOf(store)
                .map(symptom -> ActiveCondition.of(kind, symptom, REPAIR_STORE)
                        .withFact(store.lastError().isEmpty() ? "" : "its last error is: " + store.lastError()))
                .map(found -> store.lagSeconds() > OUTDATED_SECONDS && !backlogs.isProgressing(store.name())
                        ? found.withImpact(Impact.WRONG_MASTER)
                        : found);
    }

    private static Optional<String> symptomOf(MemberStatus.Store store) {
        if (store.lagSeconds() > BEHIND_SECONDS) {
            return Optional.of("a change has waited for " + (long) store.lagSeconds() + " s");
        } else if (store.state() == StoreStatus.State.DOWN) {
            return Optional.of("its node cannot write to it");
        } else if (store.state() == StoreStatus.State.PARKED) {
            return Optional.of("it rejects some writes");
        }
        return store.lastError().isEmpty()
                ? Optional.empty()
                : Optional.of("it accepts the keys, but reports an error");
    }

    private static ActiveCondition unpublished(MemberStatus.Unpublished cluster) {
        return ActiveCondition.of(
                        Condition.STORE_BEHIND,
                        "it cannot publish " + cluster.cluster(),
                        Remedy.of("Remove that cause. The other clusters are not affected."))
                .withFact(cluster.reason())
                .withImpact(cluster.impact());
    }
}
