package io.heliograph.failover.control.decide;

import io.heliograph.command.failover.Reparent;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.failover.control.probe.Probes;
import io.heliograph.failover.control.step.Context;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.Forecast;
import io.heliograph.failover.model.Forecast.Reaction;
import io.heliograph.failover.model.Readiness;
import io.heliograph.failover.plan.FailoverPlan;
import io.heliograph.failover.plan.Holds;
import io.heliograph.failover.rebuild.AutoRebuild;
import io.heliograph.failover.reparent.Assessment;
import io.heliograph.failover.reparent.Preflight;
import io.heliograph.failover.status.FailoverOffer;
import io.heliograph.failover.topology.Prerequisites;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.failover.topology.SemiSyncReplicas;
import io.heliograph.fsm.DryRun;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** Tells the operator what a failure or a command would lead to in one cluster. It starts no calls. */
public final class Forecasts {

    private final String alias;
    private final Context context;
    private final Probes probes;
    private final ClusterObserver observer;

    public Forecasts(String alias, Context context, Probes probes, ClusterObserver observer) {
        this.alias = alias;
        this.context = context;
        this.probes = probes;
        this.observer = observer;
    }

    /** Assesses the cluster now, from this node's probes; empty until every server has been probed. */
    public Optional<Readiness> readiness() {
        return observer.cluster().flatMap(cluster -> readiness(context.state(), cluster));
    }

    private Optional<Readiness> readiness(ReplicatedState state, RegisteredCluster cluster) {
        if (context.hasLostMajority()) {
            return Optional.of(new Readiness.Blocked(
                    List.of(new Blocker(Blocker.Kind.NO_QUORUM, "this node reaches no majority of the nodes"))));
        }
        return probes.report(alias).keySet().containsAll(cluster.servers())
                ? Optional.of(
                        observer.assess(state, cluster, observer.view(cluster)).readiness())
                : Optional.empty();
    }

    /**
     * Decides as if the dry run's command had been applied. The command must not change the master: that would discard
     * its {@link FailureDetector}.
     */
    public Optional<Forecast> forecast(DryRun dryRun) {
        ReplicatedState state = dryRun.after();
        return observer.clusterIn(state).map(cluster -> {
            ClusterView view = observer.view(cluster);
            RegisteredCluster settled =
                    SemiSyncReplicas.settled(cluster, view, context.now().millis());
            Readiness readiness = readiness(state, settled).orElse(null);
            boolean isReachable = view.isReachable(cluster.master().address());
            List<Blocker> holds = holds(state);
            Reaction reaction = Reaction.NONE;
            if (observer.dueFailover(state, cluster, view).isPresent()) {
                if (isReachable) {
                    boolean resumes = observer.assess(state, cluster, view)
                            .planOfRestart()
                            .resumesMaster();
                    reaction = resumes ? Reaction.REPROMOTION : Reaction.REPLACEMENT;
                } else {
                    reaction = Reaction.FAILOVER;
                }
            } else if (cluster.policy().isAutomatic() && !isReachable && readiness instanceof Readiness.Ready) {
                reaction = Reaction.FAILOVER_AFTER_DELAY;
            } else if (cluster.isDemoting()
                    && holds.isEmpty()
                    && !holds(dryRun.before()).isEmpty()) {
                reaction = Reaction.CONTINUE_FAILOVER;
            }
            return new Forecast(
                    dryRun,
                    readiness,
                    reaction,
                    holds,
                    isReachable,
                    FailoverPlan.blockerOfPromoting(cluster, view).orElse(null));
        });
    }

    /** See {@link Forecast#holds}.  */
    private List<Blocker> holds(ReplicatedState state) {
        RegisteredCluster cluster =
                observer.clusterIn(state).filter(RegisteredCluster::isDemoting).orElse(null);
        if (cluster == null
                || Objects.requireNonNull(cluster.reparentOrNull()).kind() != Reparent.Kind.AUTOMATIC_FAILOVER) {
            return List.of();
        }
        return Holds.blockersOfReplacingMaster(cluster, context.now().millis());
    }

    /** See {@link FailoverOffer#check}. Empty unless this node has probed every server. */
    public Optional<ActiveCondition> checkOffer(ActiveCondition condition) {
        return observer.cluster().flatMap(this::failoverOffer).map(offer -> offer.check(condition));
    }

    private Optional<FailoverOffer> failoverOffer(RegisteredCluster cluster) {
        ClusterView view = observer.view(cluster);
        Map<HostPort, Outcome<ServerStatus>> outcomes = new LinkedHashMap<>();
        for (HostPort server : cluster.servers()) {
            outcomes.put(
                    server,
                    view.get(view.secondAddresses().getOrDefault(server, server))
                            .toOutcome());
        }
        HostPort master = cluster.master().address();
        if (!outcomes.containsKey(master)
                || outcomes.values().stream().anyMatch(each -> each.state() == Outcome.State.NOT_SENT)) {
            return Optional.empty();
        }
        return Optional.of(new FailoverOffer(
                cluster,
                request -> new Preflight(
                        cluster,
                        request,
                        outcomes,
                        statuses -> probes.names(cluster, statuses),
                        view.get(master),
                        context.now().millis())));
    }

    /** See {@link Prerequisites#conditions}; empty without automatic failover. */
    public List<ActiveCondition> unmetPrerequisites() {
        return observer.cluster()
                .filter(cluster -> cluster.policy().isAutomatic())
                .map(cluster -> new Prerequisites(cluster, Replicas.view(cluster, probes.report(alias))).conditions())
                .orElse(List.of());
    }

    /** See {@link Assessment#handicaps}. */
    public List<Blocker> handicaps() {
        return observer.cluster()
                .filter(cluster -> !observer.inspections(cluster)
                                .missingPrivileges()
                                .isEmpty()
                        || !observer.inspections(cluster).missingAccounts().isEmpty())
                .map(cluster -> observer.assess(context.state(), cluster, observer.view(cluster))
                        .handicaps())
                .orElse(List.of());
    }

    /** See {@link AutoRebuild#hasDonor}. */
    public Optional<Boolean> hasDonor(HostPort server) {
        return observer.cluster()
                .map(cluster -> AutoRebuild.hasDonor(
                        cluster, observer.view(cluster), server, context.now().millis()));
    }

    /** See {@link Query.HaveClientsCancelled}. */
    public Optional<Boolean> haveClientsCancelled() {
        return observer.cluster()
                .map(cluster -> observer.detector(cluster)
                        .localEvidence()
                        .cancelledCommits()
                        .haveClientsCancelled());
    }
}
