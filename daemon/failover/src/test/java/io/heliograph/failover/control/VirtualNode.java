package io.heliograph.failover.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command;
import io.heliograph.command.CommandCodec;
import io.heliograph.command.Master;
import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.FailoverLimit;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Placement;
import io.heliograph.core.fakes.StateMachineFixture;
import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.control.step.Effect;
import io.heliograph.failover.control.step.Event;
import io.heliograph.failover.control.step.Query;
import io.heliograph.failover.control.step.Settings;
import io.heliograph.failover.model.ClusterStatus;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.Now;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.model.Sample;
import io.heliograph.fsm.CommandResult;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.fsm.ResultCodec;
import io.heliograph.fsm.StateMachine;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * A real controller and state machine in virtual time. Commits succeed at once, and the test answers all other calls.
 */
public final class VirtualNode {

    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

    /** Every effect but the calls and the timers, oldest first. */
    public final List<Effect> effects = new ArrayList<>();
    /** The result of a call; null leaves the call in {@link #pending}. */
    public Function<Call<?>, @Nullable Object> environment = call -> null;

    public boolean holdsCommits;
    /** Otherwise, an exception in the controller fails the test. */
    public boolean allowsErrors;

    public long nanos = 1;

    private final StateMachine machine = new StateMachineFixture().machine();
    private final Settings settings;
    private final Map<String, ClusterStatus> statuses = new HashMap<>();
    private final List<Sample<Effect.Start>> pending = new ArrayList<>();
    private final Deque<Event> events = new ArrayDeque<>();
    private Event.LeadershipChanged leadership = new Event.LeadershipChanged(0, 3);
    private Controller controller;
    private @Nullable Moment wakeAt;
    private long term;

    public VirtualNode(Duration blankAfter, Monitoring.Kind... logins) {
        settings = new Settings(
                Set.of(logins),
                Duration.ofSeconds(5),
                Settings.MAX_WATCHED_CLUSTERS,
                blankAfter,
                "mysql/replicas",
                Set.of(),
                Duration.ofSeconds(30),
                FailoverLimit.DEFAULT,
                "dc1",
                "dc1",
                (server, host) -> server.host().equals(host));
        controller = new Controller(machine::state, settings);
        step(leadership);
    }

    /** Replaces the controller with one that remembers nothing. */
    public void restart() {
        controller = new Controller(machine::state, settings);
        pending.clear();
        statuses.clear();
        step(leadership);
    }

    public void setLeader(boolean isLeader) {
        leadership = new Event.LeadershipChanged(isLeader ? ++term : 0, 3);
        step(leadership);
    }

    public Moment moment() {
        return new Moment(nanos);
    }

    public long millis() {
        return START.plusNanos(nanos).toEpochMilli();
    }

    public ReplicatedState state() {
        return machine.state();
    }

    public RegisteredCluster cluster(String alias) {
        return state().clusters().get(alias).orElseThrow();
    }

    public Optional<ClusterStatus> status(String alias) {
        return Optional.ofNullable(statuses.get(alias));
    }

    public boolean isAsleep() {
        return wakeAt == null && pending.isEmpty();
    }

    /**
     * Registers and monitors a cluster whose master is the first server. The controller learns of it in the next step.
     */
    public void add(String alias, Monitoring.Kind kind, List<HostPort> servers) {
        commit(setMaster(alias, servers.get(0)));
        commit(new Command.ConfigureCluster(
                alias, servers.get(0), null, new ClusterSettings(kind, servers, FailoverPolicy.NONE, Placement.NONE)));
        events.add(new Event.Applied());
    }

    public void configure(String alias, @Nullable ClusterSettings next) {
        RegisteredCluster cluster = cluster(alias);
        apply(new Command.ConfigureCluster(
                alias, cluster.master().address(), cluster.settings().orElse(null), next));
    }

    public void setServers(String alias, List<HostPort> servers) {
        ClusterSettings before = cluster(alias).settings().orElseThrow();
        configure(alias, new ClusterSettings(before.kind(), servers, before.policy(), before.placement()));
    }

    public void setPolicy(String alias, FailoverPolicy policy) {
        configure(alias, cluster(alias).settings().orElseThrow().withPolicy(policy));
    }

    public void publish(String alias, HostPort master) {
        apply(setMaster(alias, master));
    }

    public Command.SetMaster setMaster(String alias, HostPort master) {
        return new Command.SetMaster(alias, "mysql/master", new Master(master, "", ""), null, true, "", millis(), 0);
    }

    public void apply(Command command) {
        assertThat(commit(command)).as("%s changes the state", command).isTrue();
        step(new Event.Applied());
    }

    /** Applies a command without telling the controller. */
    boolean commit(Command command) {
        byte[] result = machine.apply(state().lastIndex() + 1, CommandCodec.encode(command));
        return ResultCodec.decode(result) instanceof CommandResult.Done done && done.changed();
    }

    public Map<HostPort, ProbeResult> probesOf(String alias) {
        return ask(new Query.Probes(List.of(alias))).getOrDefault(alias, Map.of());
    }

    @SuppressWarnings("unchecked") // the controller answers a Query<R> with an R
    public <R> R ask(Query<R> query) {
        int before = effects.size();
        step(new Event.Request(1, query));
        return (R) effects.subList(before, effects.size()).stream()
                .flatMap(effect -> effect instanceof Effect.Reply reply ? Stream.of(reply.value()) : Stream.empty())
                .findFirst()
                .orElseThrow();
    }

    /** Lets time pass, with a tick whenever the controller has asked for one. */
    public void runFor(Duration duration) {
        drain();
        long end = nanos + duration.toNanos();
        while (wakeAt != null && wakeAt.nanos() <= end) {
            nanos = Math.max(nanos, wakeAt.nanos());
            wakeAt = null;
            step(new Event.Tick());
        }
        nanos = end;
    }

    /** Lets time pass with only one tick, at its end. */
    public void jump(Duration duration) {
        drain();
        nanos += duration.toNanos();
        step(new Event.Tick());
    }

    /** The calls of one type that have not completed, each with the moment of its start. */
    public List<Sample<Effect.Start>> pending(Class<?> type) {
        return pending.stream()
                .filter(start -> type.isInstance(start.value().call()))
                .toList();
    }

    public void complete(Sample<Effect.Start> start, Object result) {
        pending.remove(start);
        step(new Event.Completed(start.value().id(), new Sample<>(result, start.sent(), moment())));
    }

    /** Handles an event, and the completions of all calls that the environment answers at once. */
    public void step(Event event) {
        events.add(event);
        drain();
    }

    private void drain() {
        while (!events.isEmpty()) {
            controller
                    .step(events.remove(), new Now(moment(), START.plusNanos(nanos)))
                    .forEach(this::perform);
        }
    }

    private void perform(Effect effect) {
        if (effect instanceof Effect.WakeAt wake) {
            wakeAt = wake.moment();
        } else if (effect instanceof Effect.Start start) {
            Object result = environment.apply(start.call());
            if (start.call() instanceof Call.Commit commit && !holdsCommits) {
                result = commit(commit.command());
                events.add(new Event.Applied());
            }
            if (result == null) {
                pending.add(new Sample<>(start, moment(), moment()));
            } else {
                events.add(new Event.Completed(start.id(), new Sample<>(result, moment(), moment())));
            }
        } else {
            effects.add(effect);
            if (effect instanceof Effect.Show show) {
                statuses.compute(show.alias(), (alias, before) -> show.status());
            } else if (effect instanceof Effect.Log line && !allowsErrors) {
                assertThat(line.level()).as(line.message()).isNotEqualTo(Level.ERROR);
            }
        }
    }
}
