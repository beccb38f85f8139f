package io.heliograph.failover.status;

import io.heliograph.failover.explain.ConditionText;
import io.heliograph.failover.explain.RebuildText;
import io.heliograph.failover.explain.ServerClauses;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.plan.Candidates;
import io.heliograph.failover.topology.Divergence;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.Tenure;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Decides which servers of a cluster may serve reads, for {@code /health/replica} and for the published list.
 *
 * @param view need not have {@link ProbeResult#errant} set
 * @param millis the wall clock, in milliseconds since 1970
 */
public record ReadTraffic(RegisteredCluster cluster, ClusterView view, long millis) {

    /** From the publication of a master, a replica has this long to replicate from it. */
    private static final Duration REPOINT_TIME = Duration.ofSeconds(60);

    /** The state of a server, as far as reads are concerned. */
    public enum State {
        /** It replicates from the master, within the limit. */
        CURRENT,
        /** Its master is dead. It serves reads if it did before. */
        ORPHANED,
        /** It still has time to follow a new master. It serves reads if it did before. */
        REPOINTING,
        /** It replicates, but exceeds the limit. */
        LAGGING,
        /** It does not get the transactions of a working master. */
        DISCONNECTED,
        /** It is dead, has diverged, or acts as a master. */
        FAULTY,
        /** It is not meant to serve reads, whatever its health. */
        EXCLUDED,
        /** There is no fresh probe. */
        UNKNOWN
    }

    /**
     * @param problem why the server is not {@link State#CURRENT}; empty if it is
     * @param lagMillis the highest lag of a current server and of its intermediate masters; otherwise 0
     * @param ageMillis of the probe that shows the state
     */
    public record Finding(State state, String problem, long lagMillis, long ageMillis) {
        /** Whether the server keeps its reads if it had them, although it does not replicate. */
        boolean awaitsMaster() {
            return state == State.ORPHANED || state == State.REPOINTING;
        }

        private static Finding of(State state, String problem) {
            return new Finding(state, problem, 0, 0);
        }
    }

    /**
     * Judges each monitored server, in the cluster's order.
     *
     * @param draining see {@link io.heliograph.failover.topology.FormerMasters#draining}
     */
    public Map<HostPort, Finding> judge(Set<HostPort> draining, long maxLagMillis) {
        Candidates candidates =
                Candidates.forSwitchover(cluster, Divergence.withErrantTransactions(cluster, view), millis);
        // without a recorded verdict, a MariaDB replica is only suspected once the master has committed again
        Predicate<HostPort> hasDiverged = server -> candidates.has(server, Blocker.Kind.ERRANT_TRANSACTIONS)
                || candidates.has(server, Blocker.Kind.SUSPECTED_ERRANT_TRANSACTIONS);
        Map<HostPort, Finding> findings = new LinkedHashMap<>();
        for (HostPort server : cluster.servers()) {
            String exclusion = exclusion(server, draining);
            findings.put(
                    server,
                    exclusion.isEmpty()
                            ? judgeChain(server, hasDiverged, maxLagMillis)
                            : Finding.of(State.EXCLUDED, exclusion));
        }
        return findings;
    }

    /** Judges only whether a server replicates, with whatever lag. That is cheap enough for every probe. */
    public Finding judgeReplication(HostPort server) {
        return judgeChain(server, unused -> false, Long.MAX_VALUE);
    }

    private HostPort master() {
        return cluster.master().address();
    }

    private String exclusion(HostPort server, Set<HostPort> draining) {
        if (server.equals(master())) {
            return ConditionText.isMaster(server);
        } else if (cluster.isInMaintenance(server, millis)) {
            return ConditionText.inMaintenance(
                    server, Blocker.until(cluster.restrictions().pausedUntil(server)));
        } else if (cluster.roles().isOutOfService(server)) {
            return ConditionText.unfitForReads(true, server, RebuildText.outOfService(cluster.roles(), server));
        } else if (view.isSecondAddress(server)) {
            return ConditionText.unfitForReads(true, server, ServerClauses.IS_SECOND_ADDRESS);
        }
        return draining.contains(server) && view.isReachable(server)
                ? ConditionText.unfitForReads(true, server, ServerClauses.DRAINING)
                : "";
    }

    /** The intermediate masters count, because a server reports no lag for what they have not applied. */
    private Finding judgeChain(HostPort server, Predicate<HostPort> hasDiverged, long maxLagMillis) {
        Set<HostPort> path = new HashSet<>();
        long lagMillis = 0;
        long ageMillis = view.get(server).ageMillis();
        HostPort link = server;
        while (cluster.servers().contains(link) && path.add(link)) {
            ProbeResult probe = view.get(link);
            Finding own = judgeLink(probe, hasDiverged.test(link), maxLagMillis);
            if (own.state() != State.CURRENT) {
                boolean isItself = link.equals(server);
                // for example, an old master that another tool has demoted; its replicas fall behind the new master
                boolean hasBrokenSource = switch (own.state()) {
                    case FAULTY -> !isItself;
                    case DISCONNECTED -> !isItself && probe.source() == null;
                    case LAGGING -> !view.rootOf(server, master()).equals(master());
                    default -> false;
                };
                return new Finding(
                        hasBrokenSource ? stateWithoutReplication(view.get(server)) : own.state(),
                        ConditionText.unfitForReads(isItself, link, own.problem()),
                        0,
                        probe.ageMillis());
            }
            lagMillis = Math.max(lagMillis, own.lagMillis());
            link = Objects.requireNonNull(probe.source());
            if (link.equals(master())) {
                return new Finding(State.CURRENT, "", lagMillis, ageMillis);
            }
        }
        return new Finding(
                stateWithoutReplication(view.get(server)),
                ConditionText.notBelowMaster(server, master()),
                0,
                ageMillis);
    }

    /** Judges one server without its sources. The problem is a clause, which lacks the server's name. */
    private Finding judgeLink(ProbeResult probe, boolean hasDiverged, long maxLagMillis) {
        int lag = probe.server().lagSeconds();
        if (probe.state() == ProbeResult.State.NOT_PROBED || probe.ageMillis() > ClusterView.FRESH.toMillis()) {
            return Finding.of(State.UNKNOWN, ServerClauses.NOT_PROBED_RECENTLY);
        } else if (!probe.isReachable()) {
            return Finding.of(State.FAULTY, ServerClauses.failsProbe(probe.note()));
        } else if (Replicas.isPromoted(probe)) {
            return Finding.of(State.FAULTY, ServerClauses.NOT_REPLICATING);
        } else if (hasDiverged) {
            return Finding.of(State.FAULTY, ServerClauses.ERRANT_OR_SKIPPED);
        } else if (probe.source() == null && !cluster.isReparenting()) {
            return Finding.of(State.DISCONNECTED, ServerClauses.NOT_REPLICATING);
        } else if (probe.source() == null
                || !probe.receiving()
                || !probe.server().isReplicating()) {
            return Finding.of(stateWithoutReplication(probe), ServerClauses.NOT_REPLICATING);
        } else if (lag < 0) {
            return Finding.of(stateWithoutReplication(probe), ServerClauses.LAG_UNKNOWN);
        } else if (lag * 1000L > maxLagMillis) {
            return Finding.of(State.LAGGING, ServerClauses.behind(lag));
        }
        return new Finding(State.CURRENT, "", lag * 1000L, 0);
    }

    /** The state of a replica that does not get the master's transactions, as this probe has shown. */
    private State stateWithoutReplication(ProbeResult probe) {
        ProbeResult master = view.get(master());
        // the master of a standby cluster is read-only, and replicates
        boolean isProbedAsWorking = master.writable() || master.receiving();
        boolean servesOtherReplicas = view.isHeardByReplica(master())
                && (master.state() == ProbeResult.State.FAILED
                        || master.history().sentMillis()
                                < Math.min(probe.sinceMillis(), 2 * ClusterView.FRESH.toMillis()));
        // a replica can notice the master's death before the next probe of the master does
        boolean isMasterProbedSince = master.ageMillis() <= probe.sinceMillis();
        if (cluster.isDemoting() || !isMasterProbedSince || !(isProbedAsWorking || servesOtherReplicas)) {
            return State.ORPHANED;
        }
        return hasNewMaster() ? State.REPOINTING : State.DISCONNECTED;
    }

    /** Whether the replicas still have time to follow. The clock may be behind that of the node that published. */
    private boolean hasNewMaster() {
        Tenure.FormerMaster former = cluster.formerMaster();
        return former != null && Math.abs(millis - former.replacedAt()) < REPOINT_TIME.toMillis();
    }
}
