package io.heliograph.failover.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.command.failover.Reparent;
import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.model.Hook;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("ci")
class HookProcessesTest {

    private static final Duration LONG = Duration.ofMinutes(1);
    private static final String START_CHILD = "sleep 60 & echo $! > pid.new; mv pid.new pid; ";

    @TempDir
    private Path directory;

    private HookProcesses hooks;

    @AfterEach
    void close() {
        hooks.close();
    }

    private Path install(String script, Duration timeout) throws IOException {
        Path file = Files.writeString(directory.resolve("hook"), "#!/bin/sh\ncd " + directory + "\n" + script + "\n");
        assertThat(file.toFile().setExecutable(true)).isTrue();
        hooks = new HookProcesses(Map.of(Hook.PRE_PROMOTE, file), timeout);
        return file;
    }

    private CompletableFuture<String> start(String alias, Hook hook, Reparent.Kind kind) {
        return hooks.run(new Call.RunHook(alias, hook, 42, kind, new HostPort("db1", 3306), new HostPort("db2", 3307)))
                .orTimeout(30, TimeUnit.SECONDS);
    }

    private CompletableFuture<String> start(String alias) {
        return start(alias, Hook.PRE_PROMOTE, Reparent.Kind.MANUAL_FAILOVER);
    }

    private String run(String script) throws IOException {
        install(script, LONG);
        return start("orders").join();
    }

    private long awaitChild() throws IOException {
        await().until(() -> Files.exists(directory.resolve("pid")));
        return Long.parseLong(Files.readString(directory.resolve("pid")).strip());
    }

    /** A zombie has no command. */
    private static boolean isRunning(long pid) {
        return ProcessHandle.of(pid).flatMap(child -> child.info().command()).isPresent();
    }

    @Test
    void when_a_hook_runs_then_it_gets_the_attempt_and_nothing_of_the_environment_of_the_node() throws IOException {
        assertThat(run("cat; echo $* > arguments; env > environment")).isEmpty();

        assertThat(directory.resolve("arguments")).hasContent("orders db1 3306");
        assertThat(Files.readAllLines(directory.resolve("environment")))
                .filteredOn(line -> !line.matches("(PWD|OLDPWD|SHLVL|_)=.*")) // the shell's own
                .containsExactlyInAnyOrder(
                        "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
                        "HELIOGRAPH_HOOK=pre-promote",
                        "HELIOGRAPH_ATTEMPT=orders-42",
                        "HELIOGRAPH_CLUSTER=orders",
                        "HELIOGRAPH_KIND=manual-failover",
                        "HELIOGRAPH_OLD_MASTER_HOST=db1",
                        "HELIOGRAPH_OLD_MASTER_PORT=3306",
                        "HELIOGRAPH_NEW_MASTER_HOST=db2",
                        "HELIOGRAPH_NEW_MASTER_PORT=3307");
    }

    /** A script that fences in every kind but {@code switchover} would power a healthy master off. */
    @Test
    void when_a_switchover_is_forced_then_its_kind_is_still_switchover() throws IOException {
        install("test $HELIOGRAPH_KIND = switchover", LONG);
        assertThat(start("orders", Hook.PRE_PROMOTE, Reparent.Kind.FORCED_SWITCHOVER)
                        .join())
                .isEmpty();
    }

    @Test
    void when_a_hook_fails_then_the_result_has_its_exit_code_and_its_last_line() throws IOException {
        assertThat(run("seq 100000; echo the switch does not respond >&2; exit 1"))
                .isEqualTo("exit code 1: the switch does not respond");
        assertThat(run("exit 3")).isEqualTo("exit code 3");
    }

    @Test
    void when_a_hook_is_not_executable_or_missing_or_not_configured_then_it_fails() throws IOException {
        Path file = install("", LONG);
        assertThat(file.toFile().setExecutable(false, false)).isTrue();
        assertThat(start("orders").join()).contains(file.toString(), "Permission denied");
        Files.delete(file);
        assertThat(start("orders").join()).contains(file.toString(), "No such file");
        assertThat(start("orders", Hook.PRE_FAILOVER, Reparent.Kind.AUTOMATIC_FAILOVER)
                        .join())
                .isEqualTo("hooks.pre-failover is set on another node, but not on the leader");
    }

    @Test
    void when_a_hook_hangs_then_it_is_killed_with_its_children() throws IOException {
        install(START_CHILD + "echo waiting; wait", Duration.ofSeconds(2));
        assertThat(start("orders").join()).isEqualTo("timed out after 2 s (hooks.timeout): waiting");
        long child = awaitChild();
        await().until(() -> !isRunning(child));
    }

    @Test
    void when_the_node_shuts_down_then_its_hooks_are_killed() throws IOException {
        install(START_CHILD + "wait", LONG);
        CompletableFuture<String> result = start("orders");
        long child = awaitChild();

        hooks.close();

        assertThat(result.join()).startsWith("killed");
        await().until(() -> !isRunning(child));
    }

    @Test
    void when_a_hook_leaves_a_child_then_it_has_ended_and_the_child_continues() throws IOException {
        assertThat(run(START_CHILD)).isEmpty();
        long child = awaitChild();
        assertThat(isRunning(child)).isTrue();
        ProcessHandle.of(child).ifPresent(ProcessHandle::destroyForcibly);
    }

    @Test
    void when_a_hook_floods_its_output_then_it_is_killed() throws IOException {
        assertThat(run("head -c 20000000 /dev/zero | tr '\\0' x; sleep 60"))
                .isEqualTo("killed after more than 16 MiB of output: " + "x".repeat(200));
    }

    @Test
    void when_the_hooks_of_many_clusters_hang_then_that_of_another_cluster_runs() throws IOException {
        install("test $1 = orders || exec sleep 60", LONG);
        List<CompletableFuture<String>> hanging =
                IntStream.range(0, 100).mapToObj(i -> start("c" + i)).toList();

        assertThat(start("orders").join()).isEmpty();

        assertThat(hanging).noneMatch(CompletableFuture::isDone);
        IntStream.range(0, 100).forEach(i -> hooks.kill("c" + i));
        assertThat(hanging).allMatch(result -> result.join().startsWith("killed"));
    }
}
