package io.heliograph.daemon.ha.sim;

import io.heliograph.command.ClusterSettings;
import io.heliograph.command.FailoverPolicy;
import io.heliograph.daemon.db.Outcome;
import io.heliograph.daemon.db.ServerStatus;
import io.heliograph.daemon.ha.control.Query;
import io.heliograph.daemon.ha.model.ClusterView;
import io.heliograph.daemon.ha.model.Moment;
import io.heliograph.daemon.ha.model.Sample;
import io.heliograph.daemon.ha.rules.Action;
import io.heliograph.daemon.ha.rules.FailoverSetup;
import io.heliograph.daemon.ha.rules.Replicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/** One request to enable automatic failover: carries out a {@link FailoverSetup} statement by statement, while the simulation runs. */
final class SimSetup {

    final FailoverSetup rules;
    /** As {@code db2: stop replica}. */
    final List<String> statements = new ArrayList<>();

    private final Simulation sim;
    private final SimServer master;
    private final ClusterSettings settings;

    SimSetup(Simulation sim, long maxDataLossMillis, SimServer... removed) {
        this.sim = sim;
        this.master = sim.master();
        RegisteredCluster cluster = sim.cluster();
        ClusterSettings current = cluster.settings().orElseThrow();
        List<HostPort> servers = new ArrayList<>(current.servers());
        List.of(removed).forEach(each -> servers.remove(each.address()));
        this.settings = new ClusterSettings(
                current.kind(),
                servers,
                FailoverPolicy.asynchronous(maxDataLossMillis, cluster.policy().noPromote()),
                current.placement());
        Map<HostPort, ServerStatus> statuses = read().value();
        Map<HostPort, Outcome<ServerStatus>> outcomes = new HashMap<>();
        statuses.forEach((server, status) -> outcomes.put(server, Outcome.ok(status)));
        this.rules = new FailoverSetup(
                cluster,
                settings,
                Replicas.view(
                        cluster,
                        ClusterView.Basis.PREFLIGHT,
                        sim.leader().ask(new Query.Names(cluster, statuses)),
                        outcomes),
                master.semiSyncReplicas(0),
                sim.log.state(),
                sim.leader().wallMillis());
    }

    /** Returns whether automatic failover is on now. */
    boolean run() {
        return run(statement -> false);
    }

    /** @param crashes is asked before each statement whether the node crashes instead */
    boolean run(Predicate<String> crashes) {
        Optional<Action> next = rules.problems().isEmpty() ? next() : Optional.empty();
        for (; next.isPresent(); next = next()) {
            sim.run(50);
            if (next.get() instanceof Action.Run run) {
                Optional<? extends Outcome<?>> outcome = execute(run, crashes);
                if (outcome.isEmpty()) {
                    return false;
                }
                rules.completed(run, outcome.get());
            }
        }
        return rules.problems().isEmpty() && sim.operator.configure(current -> settings.withPolicy(rules.policy()));
    }

    private Optional<Action> next() {
        return rules.next(read(), master.semiSyncReplicas(0));
    }

    private Sample<Map<HostPort, ServerStatus>> read() {
        Map<HostPort, ServerStatus> statuses = new HashMap<>();
        sim.servers.all().stream()
                .filter(SimServer::isRunning)
                .forEach(each -> statuses.put(each.address(), each.status()));
        Moment now = new Moment(sim.now() * 1_000_000);
        return new Sample<>(statuses, now, now);
    }

    private Optional<? extends Outcome<?>> execute(Action.Run run, Predicate<String> crashes) {
        SimServer server = sim.servers.get(run.server());
        Optional<String> blocker = rules.blocker(
                run, server.status(), sim.log.state(), sim.nodes.get(0).wallMillis());
        if (blocker.isPresent()) {
            return Optional.of(Outcome.failed(Outcome.State.NOT_SENT, blocker.get()));
        }
        SimExecution<?> execution = new SimExecution<>(server, server.lock(), run.operation());
        sim.log.commit(null, rules.markRestarting(sim.log.state(), run.server(), rules.restartsReceiver(run)));
        Optional<? extends Outcome<?>> outcome = Optional.empty();
        while (outcome.isEmpty()) {
            if (!execution.isWaiting()) {
                String statement = server + ": " + execution.statement();
                if (crashes.test(statement)) {
                    return outcome;
                }
                statements.add(statement);
                sim.trace("the setup runs " + statement);
            }
            outcome = execution.step();
            sim.run(Simulation.TICK_MILLIS);
        }
        if (server.isReplicating()) {
            sim.log.commit(null, rules.markRestarting(sim.log.state(), run.server(), false));
        }
        return outcome;
    }
}
