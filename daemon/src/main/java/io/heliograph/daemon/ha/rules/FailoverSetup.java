package io.heliograph.daemon.ha.rules;

import io.heliograph.command.AckState;
import io.heliograph.command.ClusterSettings;
import io.heliograph.command.Command;
import io.heliograph.command.FailoverPolicy;
import io.heliograph.command.Monitoring;
import io.heliograph.command.SemiSync;
import io.heliograph.daemon.db.GtidSet;
import io.heliograph.daemon.db.Operation;
import io.heliograph.daemon.db.Outcome;
import io.heliograph.daemon.db.ServerStatus;
import io.heliograph.daemon.ha.model.Blocker;
import io.heliograph.daemon.ha.model.ClusterView;
import io.heliograph.daemon.ha.model.Sample;
import io.heliograph.daemon.ha.model.Streak;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which dynamic variables automatic failover needs, and when each server may get them without blocking commits: the replicas one
 * at a time, and then the master. {@code docs/design/failover.md} says what an interruption of each step leaves behind.
 *
 * <p>If there are no {@link #problems}, the caller repeats {@link #next} until it returns nothing, and commits the {@link #policy} if
 * there are still none. For each {@link Action.Run}, it takes the server's lock, reads its status, passes a Raft barrier, and executes
 * while there is no {@link #blocker}. One object serves one request, on one thread.
 */
public final class FailoverSetup {

    /** For the replicas to reconnect and catch up, before each step. */
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    /** A replica that lacks older transactions would delay every commit that waits for its ACK. */
    private static final Duration MAX_RECEIVER_LAG = Duration.ofSeconds(1);

    private final RegisteredCluster cluster;
    private final FailoverPolicy wanted;
    private final ClusterView view;
    private final HostPort master;
    private final ServerStatus source;
    /** The replicas whose ACKs are off for their maintenance, and that may be stopped. */
    private final List<HostPort> excluded;
    /** The other replicas that send ACKs afterwards. */
    private final List<HostPort> ackReplicas = new ArrayList<>();

    private final Deque<Action.Run> steps = new ArrayDeque<>();
    private final List<HostPort> restarted = new ArrayList<>();
    private final List<String> problems = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();
    private final List<String> changes = new ArrayList<>();

    private Streak waiting = new Streak();
    private @Nullable Sample<GtidSet> position;

    /**
     * @param cluster as it is now; may be unmonitored
     * @param next the requested settings
     * @param view the servers as just read; must include the master
     * @param clients the number of semi-sync replicas that the master counts
     * @param millis the wall clock, for pauses and maintenance
     */
    public FailoverSetup(
            RegisteredCluster cluster,
            ClusterSettings next,
            ClusterView view,
            int clients,
            ReplicatedState state,
            long millis) {
        this.cluster = cluster;
        this.wanted = next.policy();
        this.excluded = cluster.acks().excluded().stream()
                .filter(next.servers()::contains)
                .toList();
        this.view = view;
        this.master = cluster.master().address();
        this.source = status(master);
        List<HostPort> replicas = view.reachable().stream()
                .filter(server -> !server.equals(master) && !excluded.contains(server))
                // those that add an ACK come before those whose restart takes one away
                .sorted(Comparator.comparing(server -> status(server).isSemiSyncReplica()))
                .toList();
        boolean hasUncountedAcks = !isAsynchronous() && chooseAckReplicas(next.servers(), replicas, clients);
        int connected = clients;
        for (HostPort server : replicas) {
            ServerStatus status = status(server);
            boolean hasAcks = status.isSemiSyncReplica();
            // with automatic failover on, a replica must not send ACKs before the log lists it; the leader enables them
            boolean sendsAcks = ackReplicas.contains(server) && !isAlreadyLossless();
            boolean isRequired = status.hasLongNetTimeout() || (sendsAcks && (!hasAcks || hasUncountedAcks));
            boolean setsHeartbeat = status.hasSlowHeartbeat(status.hasLongNetTimeout() || !isEnabledOn(server));
            if (isRequired || (setsHeartbeat && !cluster.semiSync().servers().contains(server))) {
                Action.Run run = new Action.Run(server, new Operation.ConfigureReplica(sendsAcks, setsHeartbeat));
                boolean isAckNeeded = hasAcks && source.isSemiSyncMaster() && connected <= source.requiredAcks();
                plan(run, isRequired, blocker(run, status, state, millis).or(() -> restartRisk(run, isAckNeeded)));
                connected += sendsAcks && !hasAcks ? 1 : 0;
            }
        }
        planMaster(state, millis);
        if (!(steps.isEmpty() && warnings.isEmpty())
                && !Reconcile.restartingForSetup(cluster).isEmpty()) {
            problems.add("another request is restarting a replica, or was interrupted: try again in a minute");
        }
    }

    // ---- the plan

    /**
     * Fills {@link #ackReplicas}.
     *
     * @return whether a replica has ACKs enabled that the master does not count, because its receiver has not restarted since
     */
    private boolean chooseAckReplicas(List<HostPort> servers, List<HostPort> replicas, int clients) {
        replicas.stream().filter(server -> status(server).isSemiSyncReplica()).forEach(ackReplicas::add);
        long known = view.reachable().stream()
                .filter(server -> !server.equals(master) && status(server).isSemiSyncReplica())
                .count();
        boolean isStale =
                clients < known && !isAlreadyLossless() && ackReplicas.stream().allMatch(this::isDirect);
        if (clients != known && !isStale) {
            problems.add(master + " has " + clients + " semi-synchronous replicas, but " + known
                    + " of them are monitored: an unknown one could have the only copy of a transaction");
        }
        int needed = source.requiredAcks() + 1 - excluded.size();
        List<HostPort> spare = replicas.stream()
                .filter(server -> !ackReplicas.contains(server) && isDirect(server))
                .filter(server ->
                        status(server).isPromotable() && status(server).supportsSemiSync())
                .toList();
        // an operator who has set semi-sync up may have left replicas out on purpose
        if (!source.isSemiSyncMaster() || ackReplicas.size() < needed) {
            spare.stream()
                    .filter(server -> !wanted.noPromote().contains(server))
                    .forEach(ackReplicas::add);
        }
        spare.stream()
                .filter(wanted.noPromote()::contains)
                .limit(Math.max(0, needed - ackReplicas.size()))
                .forEach(ackReplicas::add);
        if (ackReplicas.size() < needed) {
            String advice = servers.stream()
                    .filter(server ->
                            !server.equals(master) && !excluded.contains(server) && !ackReplicas.contains(server))
                    .filter(server -> !view.get(server).receiving())
                    .findFirst()
                    .map(server -> "first start or repair " + server)
                    .orElse("to accept data loss with asynchronous replication, add --max-data-loss 5s");
            problems.add((ackReplicas.size() + excluded.size()) + " of the replicas can send semi-sync ACKs, but "
                    + (source.requiredAcks() + 1)
                    + " must: after one is promoted, its commits need ACKs from the others; " + advice);
        }
        return isStale;
    }

    private Optional<String> restartRisk(Action.Run run, boolean isAckNeeded) {
        ServerStatus status = status(run.server());
        if (isAckNeeded || cluster.policy().semiSync().servers().contains(run.server())) {
            return Optional.of("the commits of " + master + " rely on its ACKs");
        }
        // the master may have purged the binary logs that the replica would fetch again
        boolean hasBacklog = !status.isPromotable() || status.lagSeconds() > Candidates.MAX_LAG_SECONDS;
        return status.isMariaDb() && hasBacklog && ((Operation.ConfigureReplica) run.operation()).setsHeartbeat()
                ? Optional.of("it is delayed, lagging or not promotable, and MariaDB would discard its relay log")
                : Optional.empty();
    }

    private void planMaster(ReplicatedState state, long millis) {
        if (source.hasLongNetTimeout() && source.sources().isEmpty() && !isEnabledOn(master)) {
            // for when it becomes a replica
            Action.Run run = new Action.Run(master, new Operation.ConfigureReplica(false, false));
            plan(run, false, blocker(run, source, state, millis));
        }
        if (isAsynchronous() && source.fencingAcks() > 0) {
            problems.add(
                    master + " waits a day or more for semi-sync ACKs, which loses no data: use --max-data-loss none");
        } else if (!isAsynchronous() && isAlreadyLossless()) {
            // not repaired: the leader must see these settings, and suspend automatic failover
            source.failoverWarnings().forEach(warning -> problems.add(master + " " + warning));
        } else if (!isAsynchronous()
                && (source.fencingAcks() == 0 || !source.failoverWarnings().isEmpty())) {
            Action.Run run = new Action.Run(master, new Operation.ConfigureMaster(source.requiredAcks(), timeout()));
            plan(run, true, blocker(run, source, state, millis));
            // its ACK covers every earlier commit, including those that did not wait for one
            steps.add(new Action.Run(master, new Operation.WriteMarker()));
        }
    }

    private void plan(Action.Run run, boolean isRequired, Optional<String> blocker) {
        if (blocker.isEmpty()) {
            steps.add(run);
        } else {
            (isRequired ? problems : warnings)
                    .add(run.server() + " needs " + settings(run) + ", but cannot be changed now: " + blocker.get());
        }
    }

    /**
     * Why a server must not be changed now; empty if it may.
     *
     * @param status as read on the connection that executes the operation
     * @param millis the wall clock
     */
    public Optional<String> blocker(Action.Run run, ServerStatus status, ReplicatedState state, long millis) {
        RegisteredCluster now = state.clusters().get(cluster.alias()).orElse(null);
        if (now == null || !now.master().address().equals(master) || !status.isSameRun(status(run.server()))) {
            return Optional.of("the cluster has changed during this request");
        } else if (now.isReparenting()) {
            return Optional.of("a switchover or failover is running");
        } else if (now.monitoring().isPresent()
                && Replicas.hasChangedIdentity(
                        now,
                        run.server(),
                        run.server().equals(master)
                                ? Map.of(master, status)
                                : Map.of(master, source, run.server(), status))) {
            return Optional.of("it has other data than before; to accept it, run heliograph acknowledge " + now.alias()
                    + " --server " + run.server());
        } else if (run.operation() instanceof Operation.SetSemiSync) {
            return Optional.empty(); // unblocks commits
        } else if (!Reconcile.restartingForSetup(now).stream().allMatch(run.server()::equals)) {
            return Optional.of("another request is restarting a replica");
        } else if (now.isInMaintenance(run.server(), millis)) {
            return Optional.of("it is in maintenance; run heliograph resume --server " + run.server());
        } else if (run.server().equals(master) ? !status.isWritable() : !status.isReplicating()) {
            return Optional.of(run.server().equals(master) ? "it is read-only" : "its replication is stopped");
        }
        return Assessment.pause(now, state.pausedUntil(now), millis).map(Blocker::text);
    }

    // ---- the steps

    /**
     * Returns the {@link Action.Run} that is due, or an {@link Action.Wait}; empty after the last step or a failure.
     *
     * @param statuses of the servers that have just responded
     * @param clients the number of semi-sync replicas that the master counts now
     */
    public Optional<Action> next(Sample<Map<HostPort, ServerStatus>> statuses, int clients) {
        Action.Run step = steps.peek();
        if (!problems.isEmpty() || (step == null && restarted.isEmpty())) {
            return Optional.ofNullable(step);
        }
        Optional<String> pending = step != null && step.operation() instanceof Operation.WriteMarker
                ? Optional.empty()
                : pending(step, statuses, clients);
        waiting.observe(statuses, pending.isPresent());
        if (waiting.heldFor(TIMEOUT)) {
            fail(pending.orElseThrow() + " after " + TIMEOUT.toSeconds() + " s");
            return Optional.empty();
        }
        return pending.<Action>map(text -> new Action.Wait(new Blocker(Blocker.Kind.WAITING, text)))
                .or(() -> Optional.ofNullable(step));
    }

    /** What must happen before this step can run; for a null step, before the setup is complete. Empty for nothing. */
    private Optional<String> pending(
            Action.@Nullable Run step, Sample<Map<HostPort, ServerStatus>> sample, int clients) {
        Map<HostPort, ServerStatus> now = sample.value();
        ServerStatus current = now.get(master);
        if (current == null || !current.isWritable()) {
            return Optional.of("the master " + master + " is unreachable or read-only");
        }
        for (HostPort server : restarted) {
            if (!isReceiving(now.get(server))) {
                return Optional.of(server + " has not reconnected to its source");
            }
        }
        boolean needsAllAcks = step == null || step.operation() instanceof Operation.ConfigureMaster;
        if (needsAllAcks && !isAsynchronous() && !isAlreadyLossless() && clients != ackReplicas.size()) {
            return Optional.of(master + " counts " + clients + " of " + ackReplicas.size() + " semi-sync replicas");
        }
        if (step == null
                || !(needsAllAcks
                        || (current.isSemiSyncMaster() && status(step.server()).isSemiSyncReplica()))) {
            return Optional.empty();
        }
        if (position == null || sample.sent().isAfter(position.sent().plus(MAX_RECEIVER_LAG))) {
            position = sample.with(current.executed());
        }
        GtidSet recent = position.value();
        long upToDate = now.entrySet().stream()
                .filter(each -> !each.getKey().equals(step.server()) && isDirect(each.getKey()))
                .map(Map.Entry::getValue)
                .filter(each -> each.isSemiSyncReplica()
                        && isReceiving(each)
                        && each.retrieved().contains(recent))
                .count();
        boolean takesAckAway = !step.server().equals(master);
        return Math.min(upToDate, clients - (takesAckAway ? 1 : 0)) >= current.requiredAcks()
                ? Optional.empty()
                : Optional.of("too few semi-sync replicas keep up with " + master);
    }

    private static boolean isReceiving(@Nullable ServerStatus replica) {
        return replica != null
                && replica.isReplicating()
                && replica.sources().stream().allMatch(ServerStatus.Source::isReceiving);
    }

    /** Call with the outcome of each step; {@link Outcome.State#NOT_SENT} means that no statement was sent. */
    public void completed(Action.Run run, Outcome<?> outcome) {
        steps.remove();
        waiting = new Streak();
        HostPort server = run.server();
        if (run.operation() instanceof Operation.WriteMarker) {
            if (outcome.state() != Outcome.State.OK) {
                fail("a test commit on " + master + " failed: " + outcome.message());
            }
            if (outcome.state() == Outcome.State.ERROR && source.fencingAcks() == 0) {
                steps.add(new Action.Run(master, new Operation.SetSemiSync(false)));
            }
        } else if (outcome.state() == Outcome.State.OK) {
            boolean isRestart = restartsReceiver(run);
            changes.add(server + ": set " + settings(run) + (isRestart ? "; restarted its replication" : ""));
            if (isRestart) {
                restarted.add(server);
            }
        } else if (outcome.state() == Outcome.State.NOT_SENT) {
            fail(server + " cannot be changed now: " + outcome.message());
        } else {
            changes.add(server + ": may have set " + settings(run));
            fail(server + ": " + outcome.message());
        }
    }

    private void fail(String problem) {
        problems.add(problem);
        steps.clear();
    }

    public boolean hasSteps() {
        return !steps.isEmpty();
    }

    public boolean restartsReceiver(Action.Run run) {
        return !run.server().equals(master);
    }

    /**
     * The command that lists a replica in {@link AckState#restarting}, or takes it off the list, so that any leader completes a restart that
     * is interrupted.
     */
    public Command markRestarting(ReplicatedState state, HostPort server, boolean isRestarting) {
        RegisteredCluster now = state.clusters().get(cluster.alias()).orElse(cluster);
        AckState acks = now.acks();
        List<HostPort> restarting = Stream.concat(
                        acks.restarting().stream().filter(each -> !each.equals(server)),
                        Stream.of(server).filter(each -> isRestarting))
                .toList();
        return new Command.SetAckState(
                now.alias(), now.revision().value(), new AckState(acks.verifiedRuns(), acks.excluded(), restarting));
    }

    // ---- the results

    /** The unmet requirements, or why a step has failed; one line each. */
    public List<String> problems() {
        return List.copyOf(problems);
    }

    /** Settings that are advisable, but are not set; one line each. */
    public List<String> warnings() {
        return List.copyOf(warnings);
    }

    /** What the remaining steps would set, by server. */
    public Map<HostPort, String> plannedSettings() {
        return steps.stream()
                .filter(run -> !(run.operation() instanceof Operation.WriteMarker))
                .collect(Collectors.toMap(Action.Run::server, this::settings, (one, other) -> one + ", " + other));
    }

    /** What was set so far, one line for each step. */
    public List<String> changes() {
        return List.copyOf(changes);
    }

    /** The policy to commit after the last step. */
    public FailoverPolicy policy() {
        List<HostPort> servers = Stream.of(List.of(master), ackReplicas, excluded)
                .flatMap(List::stream)
                .toList();
        SemiSync semiSync = isAsynchronous() ? SemiSync.NONE : new SemiSync(servers, source.requiredAcks(), timeout());
        return new FailoverPolicy(
                FailoverPolicy.Mode.AUTOMATIC,
                semiSync,
                wanted.maxDataLossMillis(),
                wanted.noPromote(),
                wanted.timing());
    }

    private String settings(Action.Run run) {
        ServerStatus status = status(run.server());
        if (run.operation() instanceof Operation.ConfigureReplica replica) {
            List<String> all = new ArrayList<>(status.replicaAssignments(replica.sendsAcks()));
            if (replica.setsHeartbeat()) {
                all.add(status.heartbeatOption());
            }
            return all.isEmpty() ? status.semiSyncVariable(false, "enabled") + " = 1" : String.join(", ", all);
        }
        return run.operation() instanceof Operation.ConfigureMaster waits
                ? String.join(", ", status.masterAssignments(waits.requiredAcks(), waits.ackTimeoutMillis()))
                : status.semiSyncVariable(true, "enabled") + " = 0";
    }

    private long timeout() {
        return Math.max(source.semiSyncTimeoutMillis(), ServerStatus.DAY_MILLIS);
    }

    private boolean isAsynchronous() {
        return wanted.maxDataLossMillis() > 0;
    }

    private boolean isAlreadyLossless() {
        return cluster.policy().semiSync().requiredAcks() > 0;
    }

    /** Whether an earlier request has set this server up. */
    private boolean isEnabledOn(HostPort server) {
        return cluster.policy().isEnabled()
                && cluster.monitoring()
                        .map(Monitoring::servers)
                        .orElse(List.of())
                        .contains(server);
    }

    private boolean isDirect(HostPort server) {
        return master.equals(view.get(server).source());
    }

    private ServerStatus status(HostPort server) {
        return view.get(server).server();
    }
}
