package io.heliograph.failover.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.command.failover.Rebuild;
import io.heliograph.failover.db.CopyResult;
import io.heliograph.failover.db.Flavor;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.model.RebuildJob;
import io.heliograph.failover.model.SaveResult;
import io.heliograph.net.HostPort;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the hooks of a rebuild as real processes. */
class LiveRebuildsTest {

    private static final String ORIGIN = "3e11fa47-71ca-11e1-9e33-c80aa9429562";
    private static final HostPort DONOR = HostPort.parse("db2:3307");
    private static final RebuildJob JOB = new RebuildJob(
            "orders",
            HostPort.parse("db1:3306"),
            new Rebuild(
                    7,
                    new Rebuild.Plan(DONOR, Rebuild.Method.HOOK, false, List.of(), 0),
                    Rebuild.Phase.COPYING,
                    new Rebuild.Erasure(1, DONOR, "100", "0-1:1-9", "", false),
                    Rebuild.Progress.NONE,
                    null,
                    List.of(),
                    false),
            1,
            Flavor.of("10.11.0-MariaDB"),
            GtidSet.parse("0-1:8-9"));

    @TempDir
    Path directory;

    private CompletableFuture<Boolean> mayErase = CompletableFuture.completedFuture(true);
    private LiveRebuilds rebuilds;

    @BeforeEach
    void create() {
        Path hook = directory.resolve("hook");
        rebuilds = new LiveRebuilds(
                new AdminConnections(null, alias -> null),
                Map.of(Hook.PRE_REBUILD, hook, Hook.REBUILD, hook),
                alias -> Map.of("HELIOGRAPH_ADMIN_USER", "only for a save"),
                job -> mayErase);
    }

    @AfterEach
    void close() {
        rebuilds.close();
    }

    private LiveRebuilds with(String script) throws IOException {
        assertThat(Files.writeString(directory.resolve("hook"), "#!/bin/sh\n" + script + "\n")
                        .toFile()
                        .setExecutable(true))
                .isTrue();
        return rebuilds;
    }

    @Test
    void when_a_save_prints_several_lines_then_exactly_those_gtids_add_up() throws IOException {
        SaveResult result =
                with("printf 'file: /var/a\\033b\\nno gtids: 0-1-1\\n'; echo gtids: $HELIOGRAPH_ERRANT_GTIDS, 0-1-10;"
                                + " seq -f 'gtids: 0-2-%g' 5 9000; echo gtids: " + ORIGIN + ":3:5-6:tag:2")
                        .save(JOB)
                        .join();

        assertThat(result.file()).matches("[^:]+:/var/a\\?b");
        assertThat(result.gtids()).hasToString("0-1:8-10,0-2:5-9000," + ORIGIN + ":3-3:5-6," + ORIGIN + ":tag:2-2");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "echo gtids: 0-1:9-8",
                "echo gtids: all:1-9",
                "echo gtids: 0-1",
                "echo gtids: 0-1:1-",
                "echo gtids: 0-1-8 0-1-9",
                "echo gtids: 0-1:1-99999999999999999999",
                "seq -f 'gtids: 0-1-%g' 1 2 9000",
                "echo file: /other",
                "exit 1"
            })
    void when_a_save_is_malformed_or_fails_then_nothing_counts_as_saved(String script) throws IOException {
        SaveResult result = with("echo file: /saved; echo gtids: 0-1:8-9; " + script)
                .save(JOB)
                .join();

        assertThat(result.failure()).isNotEmpty();
        assertThat(result.gtids().isEmpty()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"0, COMPLETED", "69, REFUSED", "75, OUTDATED", "1, FAILED"})
    void when_a_copy_exits_then_its_code_says_what_became_of_the_data(int code, CopyResult.Kind kind)
            throws IOException {
        assertThat(with("exit " + code).copy(JOB).join().kind()).isEqualTo(kind);
    }

    @Test
    void when_a_copy_cannot_start_then_it_is_refused() {
        assertThat(rebuilds.copy(JOB).join().kind()).isEqualTo(CopyResult.Kind.REFUSED);
    }

    @Test
    void when_a_copy_runs_then_it_is_told_what_the_leader_saw() throws IOException {
        String script = "echo $* $(env | grep ^HELIOGRAPH_ | sort | cut -d= -f2); exit 1";

        assertThat(with(script).copy(JOB).join().message())
                .endsWith("orders db1 3306 orders-7 orders db2 3307 rebuild MariaDB 0-1:1-9 db1 3306 running");
    }

    @Test
    void when_a_copy_prints_progress_then_the_last_valid_and_finished_line_counts_until_it_is_cancelled()
            throws IOException {
        CompletableFuture<CopyResult> copy =
                with("printf 'progress: 1 90\\nprogress: 20 90\\nprogress: -3 90\\nprogress: 40 9'; sleep 600")
                        .copy(JOB);
        await().atMost(Patience.seconds(10))
                .until(() -> rebuilds.progress(JOB).join(), new Rebuild.Progress(20, 90)::equals);

        rebuilds.cancel(JOB);

        assertThat(copy)
                .succeedsWithin(Patience.seconds(10))
                .extracting(CopyResult::kind)
                .isEqualTo(CopyResult.Kind.FAILED);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void when_a_copy_is_forbidden_or_cancelled_during_the_barrier_then_its_hook_does_not_start(boolean isCancelled)
            throws IOException {
        mayErase = new CompletableFuture<>();
        CompletableFuture<CopyResult> copy = with("exit 0").copy(JOB);
        if (isCancelled) {
            rebuilds.cancel(JOB);
        }
        mayErase.complete(isCancelled);

        assertThat(copy.join().kind()).isEqualTo(CopyResult.Kind.OUTDATED);
    }
}
