package io.heliograph.failover.runtime;

import io.heliograph.command.Command;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Rebuild;
import io.heliograph.core.group.GroupQuery;
import io.heliograph.core.group.QueriesProto;
import io.heliograph.core.group.QueryFormat;
import io.heliograph.core.masters.WriteOutcome;
import io.heliograph.core.masters.WriteService;
import io.heliograph.failover.control.Controller;
import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.control.step.Effect;
import io.heliograph.failover.control.step.Event;
import io.heliograph.failover.control.step.Query;
import io.heliograph.failover.control.step.Settings;
import io.heliograph.failover.db.CopyResult;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.client.DatabaseProbe;
import io.heliograph.failover.db.client.ServerRequest;
import io.heliograph.failover.model.ClusterStatus;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.RebuildJob;
import io.heliograph.failover.model.Report;
import io.heliograph.failover.model.Sample;
import io.heliograph.failover.model.SaveResult;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.kv.ErrorMessages;
import io.heliograph.net.HostPort;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.RaftStatus;
import io.heliograph.raft.ReplicatedLog;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Performs the controller's effects on real servers, the Raft log and the other nodes.
 *
 * <p>Threads: effects arrive on the {@link EventLoop}, and never block it. Probes, queries and commits hold no thread
 * while they wait. Statements run on bounded pools, which are empty when idle.
 */
final class LiveEnvironment implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Controller.class);
    private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(1);
    private static final Duration FENCE_TIMEOUT = Duration.ofMillis(500);
    private static final Duration BARRIER_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration TRANSFER_TIMEOUT = Duration.ofSeconds(10);

    private static final QueryFormat<Query.OwnReport, Report> OBSERVATIONS_QUERY = new QueryFormat<>(
            "observations",
            QueriesProto.ObservationsRequest.getDefaultInstance(),
            QueriesProto.ObservationsResponse.getDefaultInstance()) {};

    private static final QueryFormat<Query.Fence, String> FENCE_QUERY = new QueryFormat<>(
            "fence",
            QueriesProto.FenceRequest.getDefaultInstance(),
            QueriesProto.FenceResponse.getDefaultInstance()) {};

    private final ReplicatedLog log;
    private final Supplier<ReplicatedState> state;
    private final WriteService writes;
    private final LiveController.Settings settings;
    private final Function<RegisteredCluster, List<String>> undelivered;
    private final AdminConnections admins;
    private final HookProcesses hooks;
    private final LiveRebuilds rebuilds;
    private final EventLoop loop;
    private final SharedBarrier barrier;
    private final GroupQuery<Query.OwnReport, Report> reportQuery;
    private final GroupQuery<Query.Fence, String> fenceQuery;

    private final Map<String, ClusterStatus> statuses = new ConcurrentHashMap<>();
    private final Map<String, String> dataCentres = new ConcurrentHashMap<>();
    /** The probe that has resolved each server's host name. */
    private final Map<HostPort, DatabaseProbe> probedBy = new ConcurrentHashMap<>();
    /** A token for each cluster with admin connections, replaced after {@link Effect.Release}. */
    private final Map<String, Object> sessions = new ConcurrentHashMap<>();

    private final AdminThreads adminThreads = new AdminThreads();
    private final ElasticPool commitThreads = new ElasticPool("commit", 4);

    private volatile Effect.ShowOverload overload = new Effect.ShowOverload(false, 0);
    private volatile Effect.ShowRoutes routes = new Effect.ShowRoutes(Map.of());

    /**
     * @param undelivered the stores of this node that do not have a cluster's newest keys
     */
    LiveEnvironment(
            ReplicatedLog log,
            Supplier<ReplicatedState> state,
            WriteService writes,
            LiveController.Settings settings,
            Function<RegisteredCluster, List<String>> undelivered) {
        this.log = log;
        this.barrier = new SharedBarrier(() -> log.barrier(BARRIER_TIMEOUT));
        this.state = state;
        this.writes = writes;
        this.settings = settings;
        this.undelivered = undelivered;
        this.admins = new AdminConnections(settings.probes().get(Monitoring.Kind.MYSQL), settings.replication());
        this.hooks = new HookProcesses(settings.hooks(), settings.hookTimeout());
        this.rebuilds = new LiveRebuilds(admins, settings.hooks(), settings.saveVariables(), this::mayErase);
        Controller controller = new Controller(
                state,
                new Settings(
                        settings.kinds().get(),
                        settings.replicaInterval(),
                        Settings.MAX_WATCHED_CLUSTERS,
                        settings.blankAfter(),
                        settings.replicaPrefix(),
                        settings.hooks().keySet(),
                        settings.hookTimeout(),
                        settings.failoverLimit(),
                        log.status().self(),
                        settings.dataCentre(),
                        this::isSameHost));
        this.loop = new EventLoop(controller::step, this::perform, this::leadership);
        this.reportQuery =
                new GroupQuery<>(log, OBSERVATIONS_QUERY, query -> CompletableFuture.completedFuture(loop.ask(query)));
        this.fenceQuery =
                new GroupQuery<>(log, FENCE_QUERY, fence -> CompletableFuture.completedFuture(fenceLocally(fence)));
        for (DatabaseProbe probe : settings.probes().values()) {
            probe.onConnectionLost(server -> loop.post(new Event.ConnectionLost(server)));
            probe.onGreeted(server -> loop.post(new Event.Greeted(server)));
        }
        settings.probes()
                .values()
                .forEach(probe -> probe.onMaintenanceDue(
                        this::isManaged,
                        (server, request) -> adminThreads.submit(server, () -> ServerRequest.outcomeOf(request))));
    }

    EventLoop loop() {
        return loop;
    }

    /** The last status of each monitored cluster, by alias; a live view. */
    Map<String, ClusterStatus> statuses() {
        return statuses;
    }

    Effect.ShowOverload overload() {
        return overload;
    }

    Effect.ShowRoutes routes() {
        return routes;
    }

    private Event.LeadershipChanged leadership() {
        long voters = log.members().stream().filter(GroupMember::voting).count();
        return new Event.LeadershipChanged(leaderTerm(), Math.toIntExact(voters));
    }

    private boolean isManaged(HostPort server) {
        return state.get().clusters().monitoring(server).anyMatch(RegisteredCluster::needsReconciling);
    }

    private long leaderTerm() {
        RaftStatus status = log.status();
        return status.isLeader() ? status.term() : 0;
    }

    private boolean isSameHost(HostPort server, String name) {
        // the preflight checks name MySQL servers that are not monitored yet
        DatabaseProbe probe = probedBy.getOrDefault(server, settings.probes().get(Monitoring.Kind.MYSQL));
        return probe == null ? server.host().equals(name) : probe.isSameHost(server, name);
    }

    private void perform(Effect effect) {
        if (effect instanceof Effect.Start start) {
            start(start.id(), start.call());
        } else if (effect instanceof Effect.Show show) {
            statuses.compute(show.alias(), (alias, before) -> show.status());
        } else if (effect instanceof Effect.ShowOverload shown) {
            overload = shown;
        } else if (effect instanceof Effect.Log line) {
            LOG.atLevel(line.level()).log("{}", line.message());
        } else if (effect instanceof Effect.Release release) {
            sessions.remove(release.alias());
            admins.release(release.alias());
        } else if (effect instanceof Effect.Disconnect disconnect) {
            HostPort server = disconnect.server();
            probedBy.remove(server);
            adminThreads.setUnreachable(server, false);
            settings.probes().values().forEach(probe -> probe.forget(server));
        } else if (effect instanceof Effect.WatchCommits watch) {
            Objects.requireNonNull(settings.probes().get(Monitoring.Kind.MYSQL))
                    .watchCommits(watch.master(), watch.status());
        } else if (effect instanceof Effect.KillHook kill) {
            hooks.kill(kill.alias());
        } else if (effect instanceof Effect.CancelRebuildJob cancel) {
            rebuilds.cancel(cancel.job());
        } else if (effect instanceof Effect.ShowRoutes shown) {
            routes = shown;
        } else if (effect instanceof Effect.TransferLeadership transfer) {
            log.transferLeadership(transfer.node(), TRANSFER_TIMEOUT);
        }
    }

    private void start(long id, Call<?> call) {
        switch (call) {
            case Call.Probe probe -> complete(id, () -> probe(probe), DatabaseProbe::outcomeOf);
            case Call.AskPeers ask -> complete(id, () -> reportsOfVoters(ask), failure -> List.of());
            case Call.FencePeers fence ->
                complete(id, () -> fence(new Query.Fence(fence.alias(), fence.reparentId())), Throwable::toString);
            case Call.Barrier _ -> complete(id, this::barrier, failure -> false);
            case Call.Commit commit ->
                complete(id, () -> commit(commit.command()), failure -> {
                    LOG.warn("Cannot commit {}; retrying: {}", commit.command().type(), ErrorMessages.oneLine(failure));
                    return false;
                });
            case Call.RunHook run -> complete(id, () -> hooks.run(run), Throwable::toString);
            case Call.SaveErrant save ->
                complete(
                        id,
                        () -> rebuilds.save(save.job()),
                        failure -> SaveResult.failed(ErrorMessages.oneLine(failure)));
            case Call.Copy copy ->
                complete(
                        id,
                        () -> rebuilds.copy(copy.job()),
                        failure -> new CopyResult(CopyResult.Kind.FAILED, ErrorMessages.oneLine(failure)));
            case Call.ReadHookProgress read ->
                complete(id, () -> rebuilds.progress(read.job()), failure -> Rebuild.Progress.NONE);
            case Call.ReadLocked read -> {
                Object session = sessions.computeIfAbsent(read.alias(), unused -> new Object());
                // a read that has waited in the queue must not take a lock that the controller has released since
                onServer(
                        id,
                        read.server(),
                        () -> session.equals(sessions.get(read.alias()))
                                ? admins.readLocked(read.alias(), read.server())
                                : Outcome.failed(Outcome.State.NOT_SENT, "the connection was released"));
            }
            case Call.Execute<?> execute -> {
                BooleanSupplier guard = () -> execute.guard().holds(state.get(), execute.alias(), leaderTerm());
                onServer(
                        id,
                        execute.server(),
                        () -> admins.execute(execute.alias(), execute.server(), execute.operation(), guard));
            }
            default -> {
                Call.Inspect<?> inspect = (Call.Inspect<?>) call;
                onServer(
                        id,
                        inspect.server(),
                        () -> admins.inspect(inspect.alias(), inspect.server(), inspect.inspection()));
            }
        }
    }

    /** Starts a call, and posts its one {@link Event.Completed}, also if it throws. */
    private <R> void complete(long id, Supplier<CompletableFuture<R>> call, Function<Throwable, R> onFailure) {
        Moment sent = EventLoop.moment();
        CompletableFuture.completedFuture(call)
                .thenCompose(Supplier::get)
                .exceptionally(onFailure)
                .thenAccept(
                        result -> loop.post(new Event.Completed(id, new Sample<>(result, sent, EventLoop.moment()))));
    }

    private void onServer(long id, HostPort server, Supplier<Outcome<?>> request) {

        complete(
                id,
                () -> adminThreads.submit(server, request),
                failure -> Outcome.failed(Outcome.State.NOT_SENT, ErrorMessages.oneLine(failure)));
    }

    private CompletableFuture<Outcome<ServerStatus>> probe(Call.Probe call) {
        HostPort server = call.server();
        DatabaseProbe probe = Objects.requireNonNull(settings.probes().get(call.kind()));
        probedBy.put(server, probe);
        return probe.probe(server, call.maxConnectionAge())
                .thenApply(Outcome::ok)
                .exceptionally(DatabaseProbe::outcomeOf)
                .whenComplete((outcome, never) ->
                        adminThreads.setUnreachable(server, outcome.isDown() && probedBy.containsKey(server)));
    }

    private CompletableFuture<Boolean> barrier() {
        long term = leaderTerm();
        return term == 0
                ? CompletableFuture.completedFuture(false)
                : barrier.pass().thenApply(passed -> leaderTerm() == term);
    }

    private CompletableFuture<Boolean> mayErase(RebuildJob job) {
        return barrier()
                .exceptionally(failure -> false)
                .thenApply(isLeader -> isLeader && job.mayErase(state.get(), leaderTerm()));
    }

    private CompletableFuture<Boolean> commit(Command command) {
        return writes.commit(command, commitThreads)
                .thenApply(outcome -> outcome instanceof WriteOutcome.Committed done && done.changed());
    }

    /**
     * Does not wait for a node that did not respond last time, because a node that is down must not delay a decision.
     */
    private CompletableFuture<List<Report>> reportsOfVoters(Call.AskPeers ask) {
        Moment sent = EventLoop.moment();
        return reportQuery.broadcastToResponsive(ask.query(), ask.timeout()).thenApply(answers -> {
            Map<GroupMember, Report> reports = aged(answers, sent);
            reports.keySet().removeIf(member -> !member.voting());
            return List.copyOf(reports.values());
        });
    }

    /** See {@link LiveController#reportsOfAll}. */
    CompletableFuture<Map<GroupMember, Report>> reportsOfAll(Set<String> aliases) {
        Moment sent = EventLoop.moment();
        return reportQuery
                .broadcast(new Query.OwnReport(aliases), REPORT_TIMEOUT)
                .thenApply(answers -> aged(answers, sent));
    }

    /** See {@link LiveController#dataCentreOf}. */
    String dataCentreOf(String member) {
        return dataCentres.getOrDefault(member, member);
    }

    private Map<GroupMember, Report> aged(Map<GroupMember, Optional<Report>> answers, Moment sent) {
        long millis = EventLoop.moment().since(sent).toMillis();
        Map<GroupMember, Report> reports = new LinkedHashMap<>();
        answers.forEach((member, answer) -> answer.ifPresent(report -> reports.put(member, report.olderBy(millis))));
        reports.forEach((member, report) -> dataCentres.put(member.id(), report.dataCentre()));
        return reports;
    }

    private CompletableFuture<String> fence(Query.Fence fence) {
        return fenceQuery
                .broadcastToResponsive(fence, FENCE_TIMEOUT)
                .thenApply(answers -> answers.values().stream()
                        .flatMap(Optional::stream)
                        .filter(pending -> !pending.isEmpty())
                        .findFirst()
                        .orElse(""));
    }

    /**
     * Each node fences its own data centre: the master, if the node reaches it, and the master's keys in the node's
     * stores.
     */
    private String fenceLocally(Query.Fence fence) {
        String self = log.status().self();
        String pending = loop.ask(fence);
        if (!pending.isEmpty()) {
            return pending + " (node " + self + ")";
        }
        return state.get()
                .clusters()
                .get(fence.alias())
                .flatMap(cluster -> undelivered.apply(cluster).stream()
                        .findFirst()
                        .map(store -> "the store " + store + " of " + self + " has not received the withdrawal of "
                                + cluster.master().address()))
                .orElse("");
    }

    @Override
    public void close() {
        loop.close();
        adminThreads.close();
        hooks.close();
        rebuilds.close();
        commitThreads.close();
        admins.close();
        settings.probes().values().forEach(DatabaseProbe::close);
    }
}
