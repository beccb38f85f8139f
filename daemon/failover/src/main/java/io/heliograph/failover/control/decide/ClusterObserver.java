package io.heliograph.failover.control.decide;

import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.ServerState;
import io.heliograph.failover.control.probe.Inspections;
import io.heliograph.failover.control.probe.Probes;
import io.heliograph.failover.control.step.Context;
import io.heliograph.failover.control.step.Settings;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.MasterEvidence;
import io.heliograph.failover.model.SemiSyncOff;
import io.heliograph.failover.plan.Candidates;
import io.heliograph.failover.plan.FencingOutlook;
import io.heliograph.failover.reparent.Assessment;
import io.heliograph.failover.topology.DataLoss;
import io.heliograph.failover.topology.Isolation;
import io.heliograph.failover.topology.SemiSyncLapse;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What this node knows about one cluster. It combines the findings of the {@link FailureDetector} and the
 * {@link Inspections}, so that the leader's decisions and the {@link Forecasts} have the same inputs.
 */
public final class ClusterObserver {

    private final String alias;
    private final Context context;
    private final Probes probes;
    private final Settings settings;
    private final Inspections inspections;
    private @Nullable FailureDetector detector;

    public ClusterObserver(String alias, Context context, Probes probes, Settings settings) {
        this.alias = alias;
        this.context = context;
        this.probes = probes;
        this.settings = settings;
        this.inspections = new Inspections(alias, context, probes);
    }

    public Optional<RegisteredCluster> cluster() {
        return clusterIn(context.state());
    }

    Optional<RegisteredCluster> clusterIn(ReplicatedState state) {
        return state.clusters()
                .get(alias)
                .filter(cluster -> cluster.monitoring().isPresent());
    }

    /** The detector of the cluster's master. */
    public FailureDetector detector(RegisteredCluster cluster) {
        HostPort master = cluster.master().address();
        FailureDetector current = detector;
        if (current == null || !current.master().equals(master)) {
            current = new FailureDetector(alias, context, probes, master);
            detector = current;
            inspections.onNewMaster(master);
        }
        return current;
    }

    public Inspections inspections(RegisteredCluster cluster) {
        detector(cluster); // notices a new master
        return inspections;
    }

    /** See {@link Inspections#expireReplicaEvents}. */
    public void expireReplicaEvents() {
        inspections.expireReplicaEvents();
    }

    /** See {@link SemiSyncLapse#own}. */
    public Optional<SemiSyncOff> semiSyncOff() {
        return detector == null
                ? Optional.empty()
                : detector.localEvidence().lapse().own(context.moment());
    }

    /** See {@link FailureDetector#refreshEvidence}. */
    public boolean refreshEvidence() {
        return detector == null || detector.refreshEvidence();
    }

    /** See {@link FailureDetector#view}. */
    public ClusterView view(RegisteredCluster cluster) {
        return detector(cluster).view(cluster);
    }

    /** See {@link FailoverTrigger#due}. */
    public Optional<Reparent> dueFailover(ReplicatedState state, RegisteredCluster cluster, ClusterView view) {
        return new FailoverTrigger(
                        cluster,
                        view,
                        detector(cluster).findings(cluster, view),
                        () -> assess(state, cluster, view),
                        context.now())
                .due();
    }

    public Assessment assess(ReplicatedState state, RegisteredCluster cluster, ClusterView view) {
        FailureDetector current = detector(cluster);
        List<MasterEvidence> evidence = current.evidence(cluster, view);
        return new Assessment(
                cluster,
                view,
                observations(cluster, GtidSet.NONE),
                evidence,
                Isolation.of(cluster, evidence, current.contactDuringOutage(view)),
                probes.masterInterval(alias).toMillis(),
                state.pause(),
                context.now().millis(),
                new FencingOutlook(settings.hooks(), settings.hookTimeout(), inspections.privilegedUsers()),
                context.isHeldByLimit(cluster),
                current.localEvidence().hasLostSemiSync(),
                current.localEvidence().cancelledCommits().haveClientsCancelled(),
                current.isMasterDead());
    }

    /** The inputs of {@link #assess} with this node's probes, for a {@link Memo}. */
    public Optional<Object> assessmentInputs(RegisteredCluster cluster) {
        FailureDetector current = detector(cluster);
        // during an outage, an unproven loss grows, and a node that has never seen the master relies on its peers
        return probes.news(cluster)
                .filter(news -> news.isSteadyAndFresh()
                        || (cluster.policy().isLossless()
                                && cluster.roles().all(ServerState::hasVanished).isEmpty()
                                && current.lastWritable() != null))
                .flatMap(news -> lossInputs(cluster)
                        .map(loss -> List.of(
                                news,
                                loss,
                                Map.copyOf(inspections.missingPrivileges()),
                                inspections.missingAccounts(),
                                inspections.privilegedUsers(),
                                current.localEvidence().hadExtraClient(),
                                context.isHeldByLimit(cluster),
                                current.localEvidence().hasLostSemiSync(),
                                current.localEvidence().cancelledCommits().haveClientsCancelled(),
                                current.isMasterDead(),
                                current.mayOnlyLosePackets(cluster))));
    }

    /** Empty while a replica exceeds the maximum data loss, because the size of that loss changes all the time. */
    private Optional<Object> lossInputs(RegisteredCluster cluster) {
        long limit = cluster.policy().maxDataLossMillis();
        if (limit == 0) {
            return Optional.of(List.of());
        }
        MasterEvidence evidence = detector(cluster).ownEvidence();
        DataLoss loss = DataLoss.of(List.of(evidence));
        boolean isExceeded = probes.report(alias).values().stream()
                .anyMatch(
                        probe -> probe.isReachable() && loss.lacksOlderThan(probe.ageMillis() + limit, probe.server()));
        return isExceeded || evidence.positions().isEmpty()
                ? Optional.empty()
                : Optional.of(List.of(evidence.downBefore(), evidence.localNodes(), probes.masterInterval(alias)));
    }

    public Candidates.Observations observations(RegisteredCluster cluster, GtidSet markers) {
        Inspections current = inspections(cluster);
        return new Candidates.Observations(current.missingPrivileges(), current.missingAccounts(), markers);
    }
}
