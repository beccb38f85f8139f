package io.heliograph.failover.sim;

import io.heliograph.command.Command;
import io.heliograph.command.failover.Reparent;
import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.model.Hook;
import io.heliograph.fsm.RegisteredCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The operator's hooks, and the safety properties of their order. A hook outlives a node that is killed or frozen.
 *
 * <dl>
 *   <dt>H1<dd>A process runs one hook at a time.
 *   <dt>H2<dd>No master is demoted or replaced before pre-failover has succeeded in that reparent; if forced, before it
 *       has ended.
 *   <dt>H3<dd>The last pre-promote of the node that publishes a candidate named it, and has succeeded; in a forced
 *       failover, has ended.
 *   <dt>H4<dd>Post-promote names the published master after its promotion, and has ended before a leader completes the
 *       reparent.
 *   <dt>H5<dd>The fence hook runs only in a failover that is under way.
 * </dl>
 */
public final class SimHooks {

    public static final long SLOW_MILLIS = 12_000;
    public static final long TIMEOUT_MILLIS = 15_000;
    public static final String ERROR = "exit code 1: the switch does not respond";

    /** How a hook ends. A fence hook that succeeds has powered the master off. */
    public enum Behaviour {
        SUCCEEDS(200, ""),
        SLOW(SLOW_MILLIS, ""),
        FAILS(200, ERROR),
        HANGS(TIMEOUT_MILLIS, "timed out"),
        /** Each run has one of the other behaviours. */
        ERRATIC(TIMEOUT_MILLIS, ERROR);

        public final long millis;
        public final String failure;

        Behaviour(long millis, String failure) {
            this.millis = millis;
            this.failure = failure;
        }
    }

    /** One process of a hook. */
    public static final class Run {
        public final SimNode.Process process;
        public final Call.RunHook call;
        final Consumer<Object> done;
        /** Null while it runs. */
        public @Nullable String failure;

        Run(SimNode.Process process, Call.RunHook call, Consumer<Object> done) {
            this.process = process;
            this.call = call;
            this.done = done;
        }

        void end(String result) {
            failure = result;
            done.accept(result);
        }

        /** For example "pre-promote db2". */
        @Override
        public String toString() {
            return call.hook().text() + " "
                    + (call.newMaster() == null ? "" : call.newMaster().host());
        }
    }

    public final List<Run> runs = new ArrayList<>();

    private final Simulation sim;
    private final SplittableRandom random;

    SimHooks(Simulation sim) {
        this.sim = sim;
        this.random = new SplittableRandom(~sim.seed);
    }

    public List<Run> running() {
        return runs.stream().filter(run -> run.failure == null).toList();
    }

    void start(SimNode node, Call.RunHook call, Consumer<Object> done) {
        Run run = new Run(node.process(), call, done);
        if (!sim.setup.hooksOn(node.index()).contains(call.hook())) {
            done.accept("not set on the leader");
            return;
        }
        sim.check(running().stream().noneMatch(other -> other.process == run.process), "H1: a second hook, " + run);
        RegisteredCluster known = node.state().clusters().get(Simulation.ALIAS).orElseThrow();
        Reparent.Phase phase = call.hook() == Hook.POST_PROMOTE ? Reparent.Phase.REPOINTING : Reparent.Phase.DEMOTING;
        sim.check(
                known.reparentOrNull() != null
                        && known.reparentOrNull().id() == call.reparentId()
                        && known.reparentOrNull().phase() == phase
                        && known.master().address().equals(known.isDemoting() ? call.oldMaster() : call.newMaster()),
                "H4: " + node + " starts " + run + " in another phase, or for another master");
        sim.check(
                call.hook() != Hook.FENCE
                        || (call.kind().isFailover() && known.reparentOrNull().has(Reparent.Fact.UNDER_WAY)),
                "H5: " + node + " starts " + run + " although a pause could still stop it");
        runs.add(run);
        sim.trace(node + " starts " + run);
        Behaviour configured = sim.setup.behaviour(call.hook());
        Behaviour behaviour = configured == Behaviour.ERRATIC
                ? Behaviour.values()[Math.max(0, random.nextInt(-2, Behaviour.ERRATIC.ordinal()))]
                : configured;
        sim.after(behaviour.millis, () -> {
            if (run.failure == null) {
                sim.trace(run + " ends " + behaviour.failure);
                if (call.hook() == Hook.FENCE && behaviour.failure.isEmpty()) {
                    sim.servers.get(call.oldMaster()).powerOff();
                }
                run.end(behaviour.failure);
            }
        });
    }

    void kill(SimNode.Process process) {
        running().stream().filter(run -> run.process == process).forEach(run -> {
            sim.trace(run + " is killed");
            run.end("killed");
        });
    }

    public boolean hasFenced(SimServer server) {
        return runs.stream()
                .anyMatch(run -> run.call.hook() == Hook.FENCE
                        && run.call.oldMaster().equals(server.address())
                        && hasPassed(run, false));
    }

    // ---- properties

    private Stream<Run> runsOf(Hook hook, long reparentId) {
        return runs.stream().filter(run -> run.call.hook() == hook && run.call.reparentId() == reparentId);
    }

    private static boolean hasPassed(Run run, boolean mayFail) {
        return run.failure != null && (mayFail || run.failure.isEmpty());
    }

    private void checkPreFailover(long reparentId) {
        sim.check(
                !sim.setup.hooks().contains(Hook.PRE_FAILOVER)
                        || runsOf(Hook.PRE_FAILOVER, reparentId)
                                .anyMatch(run ->
                                        hasPassed(run, run.call.kind().name().startsWith("FORCED"))),
                "H2: the master is demoted or replaced before pre-failover has passed");
    }

    public void onStatement(Call.Execute<?> call) {
        if (call.operation() instanceof Operation.Demote) {
            checkPreFailover(call.guard().reparentId());
        }
    }

    private boolean skipsHooks() {
        return sim.cluster().reparentOrNull() != null && sim.reparent().has(Reparent.Fact.SKIPS_HOOKS);
    }

    void onCommit(Command command) {
        if (skipsHooks()) {
            return;
        }
        if (command instanceof Command.PromoteMaster promote
                && !sim.reparent().to().equals(sim.reparent().from())) {
            checkPreFailover(promote.reparent());
        } else if (command instanceof Command.AdvanceReparent advance
                && !sim.cluster().isReparenting()) {
            sim.check(
                    !sim.setup.hooks().contains(Hook.POST_PROMOTE)
                            || runsOf(Hook.POST_PROMOTE, advance.reparent())
                                    .anyMatch(run -> run.failure != null && !run.failure.equals("killed")),
                    "H4: the reparent is complete before post-promote has ended");
        }
    }

    void onProposal(SimNode node, Command command) {
        RegisteredCluster known = node.state().clusters().get(Simulation.ALIAS).orElseThrow();
        if (command instanceof Command.PromoteMaster promote
                && sim.setup.hooks().contains(Hook.PRE_PROMOTE)
                && !skipsHooks()
                && !promote.command().master().address().equals(known.master().address())) {
            sim.check(
                    runsOf(Hook.PRE_PROMOTE, promote.reparent())
                            .filter(run -> run.process == node.process())
                            .reduce((earlier, later) -> later)
                            .filter(run -> promote.command().master().address().equals(run.call.newMaster())
                                    && hasPassed(run, run.call.kind() == Reparent.Kind.FORCED_FAILOVER))
                            .isPresent(),
                    "H3: " + node + " publishes a candidate for which pre-promote has not passed");
        }
    }
}
