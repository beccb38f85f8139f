package io.heliograph.daemon.health;

import io.heliograph.command.KnownStore;
import io.heliograph.core.config.Configuration;
import io.heliograph.core.delivery.Hold;
import io.heliograph.core.delivery.StoreStatus;
import io.heliograph.core.delivery.UnconfirmedMaster;
import io.heliograph.core.delivery.UnconfirmedMaster.Progress;
import io.heliograph.daemon.health.NamedMaster.Evidence;
import io.heliograph.daemon.health.NamedMaster.State;
import io.heliograph.fsm.ClusterRegistry;
import io.heliograph.fsm.MasterChange;
import io.heliograph.fsm.MasterHistory;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.fsm.Tenure;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which master each data centre names, and whether that is an old master. No other class does.
 *
 * <p>A store names an old master if a drift check has read one, or if the store has not confirmed a change of master
 * within {@link #GRACE}. A change that only awaits its turn in a working store does not count. The evidence is the
 * report of the store's node, or else the log's {@link KnownStore#confirmed}. One current writer of a store is enough.
 *
 * <p>Threads: any.
 */
final class NamedMasters {

    static final Duration GRACE = Duration.ofSeconds(5);

    private static final Comparator<NamedMaster> BEST_FIRST = Comparator.comparing(NamedMaster::state)
            .thenComparing(NamedMaster::evidence)
            .thenComparing(NamedMaster::since, Comparator.nullsFirst(Comparator.reverseOrder()));

    /**
     * The moment {@link #GRACE} before the nodes were queried. Earlier changes are overdue.
     *
     * @param millis by the wall clock, in milliseconds since 1970
     * @param applied what this node had applied by then. Those changes are overdue even if
     *     the proposer's clock was ahead
     * @param appliedAtQuery later changes are never overdue, because the responses can say nothing about them
     * @param isCurrent whether this node was current. Otherwise it cannot tell what a store that is ahead of it names
     */
    record Cutoff(long millis, Revision applied, Revision appliedAtQuery, boolean isCurrent) {}

    /**
     * One node's view of one store.
     *
     * @param status null if the node does not respond, or no longer has the store
     * @param applied see {@link NodeHealth.Backlogs#applied}
     * @param unconfirmed by alias
     */
    private record Writer(
            KnownStore store,
            MemberStatus.@Nullable Store status,
            Revision applied,
            Map<String, UnconfirmedMaster> unconfirmed) {

        /** The log has no record of a node's internal store. */
        boolean isUnknown() {
            return status == null && store.name().equals(Configuration.INTERNAL_STORE);
        }

        /** The newest revision of the cluster that the store is known to have accepted. */
        Revision held(String alias) {
            UnconfirmedMaster pending = unconfirmed.get(alias);
            Revision reported = pending == null ? applied : pending.held();
            return reported.isNewerThan(store.held(alias)) ? reported : store.held(alias);
        }
    }

    private final Cutoff cutoff;

    /** The aliases about whose masters the nodes differ. A revision does not tell which master a store has. */
    private final Set<String> disputed;

    /** The writers of each store, by data centre. */
    private final Map<String, Map<KnownStore.Target, List<Writer>>> writers = new TreeMap<>();

    NamedMasters(List<NodeHealth> nodes, Cutoff cutoff) {
        this.cutoff = cutoff;
        this.disputed = nodes.stream()
                .flatMap(node -> node.holds().stream())
                .map(Hold::alias)
                .collect(Collectors.toSet());
        for (NodeHealth node : nodes) {
            node.externalStores().forEach(store -> add(dataCentreOf(store, nodes), node, store));
        }
        for (NodeHealth node : nodes) {
            if (!writers.containsKey(node.dataCentre())) {
                add(
                        node.dataCentre(),
                        node,
                        new KnownStore(node.id(), node.dataCentre(), Configuration.INTERNAL_STORE, "", null));
            }
        }
    }

    /** The data centre whose applications read the store, which need not be that of its writer. */
    static String dataCentreOf(KnownStore store, List<NodeHealth> nodes) {
        String location = store.target().location();
        return nodes.stream()
                .filter(node -> node.id().equals(location))
                .map(NodeHealth::dataCentre)
                .findFirst()
                .orElse(location);
    }

    private void add(String dataCentre, NodeHealth node, KnownStore store) {
        List<UnconfirmedMaster> backlog = node.backlogs().byStore().get(store.name());
        MemberStatus.Store status = node.status().stores().stream()
                .filter(each -> each.name().equals(store.name()))
                .findFirst()
                .orElse(null);
        boolean isStarting = node.status() instanceof MemberStatus.Node own && !own.delivering();
        Writer writer = store.isMissing() || backlog == null || isStarting
                ? new Writer(store, null, Revision.NONE, Map.of())
                : new Writer(
                        store,
                        status,
                        node.backlogs().applied(),
                        backlog.stream().collect(Collectors.toMap(UnconfirmedMaster::alias, each -> each)));
        writers.computeIfAbsent(dataCentre, unused -> new LinkedHashMap<>())
                .computeIfAbsent(store.target(), unused -> new ArrayList<>())
                .add(writer);
    }

    /** One for each data centre, sorted by its name. */
    List<NamedMaster> of(RegisteredCluster cluster, ReplicatedState state) {
        List<NamedMaster> named = new ArrayList<>();
        boolean isBlank = state.isBlank(cluster);
        // loops, because each status calls this for every cluster, and streams would take most of its time
        writers.forEach((dataCentre, stores) -> {
            List<NamedMaster> ofStores = new ArrayList<>();
            for (List<Writer> ofStore : stores.values()) {
                List<NamedMaster> ofWriters = new ArrayList<>();
                for (Writer writer : ofStore) {
                    ofWriters.add(new Comparison(dataCentre, writer, cluster, state).result(isBlank));
                }
                ofStores.add(combine(ofWriters));
            }
            named.add(Collections.max(ofStores, BEST_FIRST));
        });
        return named;
    }

    /** Includes the alias of each cluster for which {@link #of} can return an old master; some appear repeatedly. */
    Stream<String> possiblyOld(ClusterRegistry clusters) {
        return writers.values().stream()
                .flatMap(stores -> stores.values().stream())
                .flatMap(List::stream)
                .filter(writer -> !writer.isUnknown())
                .flatMap(writer -> Stream.of(
                        writer.unconfirmed.keySet().stream(),
                        writer.store.lapses().keySet().stream(),
                        clusters.withMasterNewerThan(
                                Collections.max(List.of(writer.applied, writer.store.confirmed())))))
                .flatMap(aliases -> aliases);
    }

    /** What one writer has read from the store outweighs what another one has written. */
    private static NamedMaster combine(List<NamedMaster> ofWriters) {
        for (NamedMaster each : ofWriters) {
            if (each.evidence() == Evidence.READ) {
                return each;
            }
        }
        return Collections.min(ofWriters, BEST_FIRST);
    }

    /** Compares one writer's view of one cluster with the log. */
    private final class Comparison {
        private final String dataCentre;
        private final Writer writer;
        private final RegisteredCluster cluster;
        private final ReplicatedState state;
        private final Revision held;
        private final boolean isUp;
        private final @Nullable HostPort read;
        private final Evidence evidenceOfRead;
        private final @Nullable Progress progress;

        Comparison(String dataCentre, Writer writer, RegisteredCluster cluster, ReplicatedState state) {
            UnconfirmedMaster pending = writer.unconfirmed.get(cluster.alias());
            this.dataCentre = dataCentre;
            this.writer = writer;
            this.cluster = cluster;
            this.state = state;
            this.held = writer.held(cluster.alias());
            KnownStore.Lapse lapse = writer.store.lapses().get(cluster.alias());
            HostPort reported = pending == null ? null : pending.read();
            this.isUp = writer.status != null && writer.status.state() != StoreStatus.State.DOWN;
            this.read = reported == null && lapse != null ? lapse.read() : reported;
            this.evidenceOfRead = reported != null && isUp ? Evidence.READ : Evidence.LAST_KNOWN;
            this.progress = pending == null ? null : pending.progress();
        }

        /** @param isBlank see {@link ReplicatedState#isBlank} */
        NamedMaster result(boolean isBlank) {
            MemberStatus.Store status = writer.status;
            HostPort master = cluster.master().address();
            Tenure.FormerMaster former = cluster.formerMaster();

            Evidence evidenceOfHeld = isUp && progress != Progress.STALLED ? Evidence.CONFIRMED : Evidence.LAST_KNOWN;
            boolean isEmpty = (status != null && status.blanked())
                    || progress == Progress.UNPUBLISHABLE
                    || (isBlank && !cluster.revision().isNewerThan(held));

            boolean isAhead = !cutoff.isCurrent && held.isNewerThan(state.lastRevision());
            // the record of a store predates the restore, and no write has checked it since
            boolean isUnchecked = read == null && state.desired().isUnverified(cluster.head());
            if (isAhead || isUnchecked || disputed.contains(cluster.alias()) || writer.isUnknown()) {
                return named(State.UNKNOWN, null, Evidence.UNKNOWN, null);
            } else if (master.equals(read) && evidenceOfRead == Evidence.READ) {
                return named(State.CURRENT, master, evidenceOfRead, null);
            } else if (isEmpty && read == null) {
                return named(State.NONE, null, evidenceOfHeld, null);
            } else if (former != null && mayHaveMissedChange(former)) {
                return afterMissedChange(former);
            } else if (read != null && !read.equals(cluster.master().address())) {
                return named(wasMaster(read) ? State.OLD : State.PENDING, read, evidenceOfRead, null);
            }
            return cluster.tenure().since().isNewerThan(held)
                    ? named(State.PENDING, null, Evidence.UNKNOWN, null)
                    : named(State.CURRENT, master, evidenceOfHeld, null);
        }

        private boolean mayHaveMissedChange(Tenure.FormerMaster former) {
            boolean isRegisteredAgain = former.address().equals(cluster.master().address());
            return (isRegisteredAgain ? former.since() : cluster.tenure().since()).isNewerThan(held);
        }

        private NamedMaster afterMissedChange(Tenure.FormerMaster former) {
            // the history may have dropped any of the cluster's changes
            List<MasterChange> history = state.history().all();
            boolean isHistoryComplete = history.size() < MasterHistory.CAPACITY
                    || held.isNewerThan(history.get(0).revision());
            Optional<MasterChange> firstMissed = state.history().of(cluster.alias()).stream()
                    .filter(change -> change.revision().isNewerThan(held))
                    .findFirst();
            Revision revision = firstMissed
                    .map(MasterChange::revision)
                    .orElse(cluster.tenure().since());
            long millis = firstMissed.map(MasterChange::decidedAt).orElse(former.replacedAt());
            boolean isOverdue = (millis < cutoff.millis && !revision.isNewerThan(cutoff.appliedAtQuery))
                    || !revision.isNewerThan(cutoff.applied);
            State result = isOverdue && progress != Progress.QUEUED ? State.OLD : State.PENDING;
            Instant since = Instant.ofEpochMilli(millis);

            if (read != null && !read.equals(cluster.master().address())) {
                return named(result, read, evidenceOfRead, since);
            } else if (!former.since().isNewerThan(held)) {
                return named(result, former.address(), Evidence.LAST_KNOWN, since);
            }
            // after a change from db1 to db2 and back, the store may have accepted db2 without confirming it
            return firstMissed
                    .filter(change -> isHistoryComplete
                            && !held.equals(Revision.NONE)
                            && cluster.tenure().since().isNewerThan(change.revision()))
                    .map(MasterChange::from)
                    .filter(server -> !server.equals(cluster.master().address()))
                    .map(server -> named(result, server, Evidence.LAST_KNOWN, since))
                    .orElseGet(() -> named(result, null, Evidence.UNKNOWN, since));
        }

        private boolean wasMaster(HostPort server) {
            return Stream.concat(
                            Stream.ofNullable(cluster.formerMaster()).map(Tenure.FormerMaster::address),
                            state.history().of(cluster.alias()).stream().map(MasterChange::from))
                    .anyMatch(server::equals);
        }

        private NamedMaster named(State result, @Nullable HostPort master, Evidence evidence, @Nullable Instant since) {
            return new NamedMaster(
                    dataCentre, writer.store.node(), writer.store.name(), result, master, evidence, since);
        }
    }
}
