package io.heliograph.failover.runtime;

import io.heliograph.core.process.ProgramRunner;
import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.model.Hook;
import io.heliograph.net.HostPort;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Runs hooks as child processes; {@code docs/how-to/hooks.md} has their contract.
 *
 * <p>Threads: any; only {@link #close} blocks.
 */
final class HookProcesses implements AutoCloseable {

    private final Map<Hook, Path> programs;
    private final ProgramRunner runner;

    HookProcesses(Map<Hook, Path> programs, Duration timeout) {
        this.programs = programs;
        this.runner = new ProgramRunner(timeout, "hooks.timeout");
    }

    /** See {@link Call.RunHook}. At most one may run for each cluster. */
    CompletableFuture<String> run(Call.RunHook call) {
        Path program = programs.get(call.hook());
        if (program == null) {
            return CompletableFuture.completedFuture(
                    "hooks." + call.hook().text() + " is set on another node, but not on the leader");
        }
        HostPort old = call.oldMaster();
        List<String> command = List.of(program.toString(), call.alias(), old.host(), Integer.toString(old.port()));
        return runner.run(call.alias(), command, environment(call), "");
    }

    /** Kills the cluster's hook and its descendants, if it is running. */
    void kill(String alias) {
        runner.kill(alias);
    }

    private static Map<String, String> environment(Call.RunHook call) {
        Map<String, String> environment = new HashMap<>();
        environment.put("HELIOGRAPH_HOOK", call.hook().text());
        environment.put("HELIOGRAPH_ATTEMPT", call.alias() + "-" + call.reparentId());
        environment.put("HELIOGRAPH_CLUSTER", call.alias());
        environment.put(
                "HELIOGRAPH_KIND",
                call.kind().isFailover()
                        ? call.kind().name().toLowerCase(Locale.ROOT).replace('_', '-')
                        : "switchover");
        putServer(environment, "HELIOGRAPH_OLD_MASTER", call.oldMaster());
        putServer(environment, "HELIOGRAPH_NEW_MASTER", call.newMaster());
        return environment;
    }

    static void putServer(Map<String, String> environment, String name, @Nullable HostPort server) {
        environment.put(name + "_HOST", server == null ? "" : server.host());
        environment.put(name + "_PORT", server == null ? "" : Integer.toString(server.port()));
    }

    @Override
    public void close() {
        runner.close();
    }
}
