package io.heliograph.failover.runtime;

import io.heliograph.command.failover.Rebuild;
import io.heliograph.core.process.ProgramRunner;
import io.heliograph.core.text.SafeText;
import io.heliograph.failover.db.CopyResult;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.model.RebuildJob;
import io.heliograph.failover.model.SaveResult;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Runs the hooks {@code pre-rebuild} and {@code rebuild} without a timeout, and reads what they print. At most one may
 * run for each server.
 *
 * <p>Threads: any; {@link #progress} and {@link #close} block.
 */
final class RebuildHooks implements AutoCloseable {

    /** {@code EX_UNAVAILABLE} of sysexits.h. */
    private static final int EXIT_REFUSED = 69;

    /** {@code EX_TEMPFAIL} of sysexits.h. */
    private static final int EXIT_OUTDATED = 75;

    /** The file and the GTID set become part of the Raft log. */
    private static final int MAX_FILE = 500;

    private static final int MAX_GTIDS = 1 << 14;

    private static final Pattern PROGRESS = Pattern.compile("progress: +(\\d{1,18}) +(\\d{1,18}) *");
    private static final Pattern MARIADB_GTID = Pattern.compile("^(\\d+-\\d+)-(\\d+)$");
    private static final Pattern ORIGIN =
            Pattern.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|\\d{1,10}-\\d{1,10}");
    private static final Pattern TAG = Pattern.compile("[a-z_][a-z0-9_]{0,31}");
    private static final Pattern INTERVAL = Pattern.compile("(\\d{1,18})(?:-(\\d{1,18}))?");

    private final Map<Hook, Path> programs;
    private final Supplier<String> hostName;
    private final ProgramRunner runner = new ProgramRunner();

    /** @param hostName of this node */
    RebuildHooks(Map<Hook, Path> programs, Supplier<String> hostName) {
        this.programs = programs;
        this.hostName = hostName;
    }

    CompletableFuture<SaveResult> save(RebuildJob job, Map<String, String> configured) {
        Map<String, String> variables = new HashMap<>(configured);
        variables.put("HELIOGRAPH_ERRANT_GTIDS", job.errant().toString());
        return run(Hook.PRE_REBUILD, job, variables)
                .thenApply(exit -> exit.code() == 0 ? saved(exit.output()) : SaveResult.failed(exit.failure()));
    }

    CompletableFuture<CopyResult> copy(RebuildJob job) {
        Rebuild.Erasure erasure = Objects.requireNonNull(job.rebuild().erasure());
        Map<String, String> seen = erasure.runId().isEmpty()
                ? Map.of("HELIOGRAPH_SERVER_STATE", "stopped")
                : Map.of("HELIOGRAPH_SERVER_STATE", "running", "HELIOGRAPH_SERVER_GTIDS", erasure.gtids());
        return run(Hook.REBUILD, job, seen).thenApply(exit -> new CopyResult(kindOf(exit.code()), exit.failure()));
    }

    private static CopyResult.Kind kindOf(int exitCode) {
        return switch (exitCode) {
            case 0 -> CopyResult.Kind.COMPLETED;
            case EXIT_REFUSED, ProgramRunner.Exit.NOT_STARTED -> CopyResult.Kind.REFUSED;
            case EXIT_OUTDATED -> CopyResult.Kind.OUTDATED;
            default -> CopyResult.Kind.FAILED;
        };
    }

    Rebuild.Progress progress(RebuildJob job) {
        return runner.recentOutput(id(job))
                .lines()
                .map(PROGRESS::matcher)
                .filter(Matcher::matches)
                .map(line -> new Rebuild.Progress(Long.parseLong(line.group(1)), Long.parseLong(line.group(2))))
                .reduce(Rebuild.Progress.NONE, (earlier, later) -> later);
    }

    /** Kills the job's hook and its descendants, if it is running. */
    void kill(RebuildJob job) {
        runner.kill(id(job));
    }

    private static String id(RebuildJob job) {
        return job.alias() + " " + job.server() + " " + job.rebuild().id();
    }

    private CompletableFuture<ProgramRunner.Exit> run(Hook hook, RebuildJob job, Map<String, String> variables) {
        Path program = programs.get(hook);
        if (program == null) {
            return CompletableFuture.completedFuture(new ProgramRunner.Exit(
                    ProgramRunner.Exit.NOT_STARTED, "hooks." + hook.text() + " is not set on the leader", ""));
        }
        Map<String, String> environment = new HashMap<>(variables);
        environment.put("HELIOGRAPH_HOOK", hook.text());
        environment.put("HELIOGRAPH_CLUSTER", job.alias());
        environment.put("HELIOGRAPH_ATTEMPT", job.alias() + "-" + job.rebuild().id());
        environment.put("HELIOGRAPH_PRODUCT", job.flavor().product());
        HookProcesses.putServer(environment, "HELIOGRAPH_SERVER", job.server());
        HookProcesses.putServer(
                environment, "HELIOGRAPH_DONOR", job.rebuild().plan().donor());
        List<String> command = List.of(
                program.toString(),
                job.alias(),
                job.server().host(),
                Integer.toString(job.server().port()));
        return runner.execute(id(job), command, environment, "");
    }

    private SaveResult saved(String output) {
        List<String> files = values(output, "file:").distinct().toList();
        List<String> items = values(output, "gtids:")
                .flatMap(Pattern.compile(",")::splitAsStream)
                .map(String::strip)
                .filter(item -> !item.isEmpty())
                .map(item -> MARIADB_GTID.matcher(item.toLowerCase(Locale.ROOT)).replaceFirst("$1:$2"))
                .toList();
        String file = files.isEmpty() ? "" : files.get(0);
        if (files.size() > 1 || file.length() > MAX_FILE) {
            return SaveResult.failed("it must print one file: line, of at most " + MAX_FILE + " characters");
        } else if (!items.stream().allMatch(RebuildHooks::isGtidSet)) {
            return SaveResult.failed(
                    "it has printed a gtids: line that is not a comma-separated list of GTIDs or GTID sets");
        }
        GtidSet gtids = GtidSet.parse(String.join(",", items)).compacted();
        return gtids.toString().length() > MAX_GTIDS
                ? SaveResult.failed("the GTID set that it has printed has more than " + MAX_GTIDS + " characters")
                : new SaveResult(SafeText.line(file.startsWith("/") ? hostName.get() + ":" + file : file), gtids, "");
    }

    private static Stream<String> values(String output, String key) {
        return output.lines()
                .filter(line -> line.startsWith(key))
                .map(line -> line.substring(key.length()).strip());
    }

    private static boolean isGtidSet(String item) {
        String[] parts = item.split(":", -1);
        return parts.length > 1
                && ORIGIN.matcher(parts[0]).matches()
                && isInterval(parts[parts.length - 1])
                && Stream.of(parts)
                        .skip(1)
                        .allMatch(part -> isInterval(part) || TAG.matcher(part).matches());
    }

    private static boolean isInterval(String text) {
        Matcher interval = INTERVAL.matcher(text);
        return interval.matches()
                && (interval.group(2) == null
                        || Long.parseLong(interval.group(1)) <= Long.parseLong(interval.group(2)));
    }

    @Override
    public void close() {
        runner.close();
    }
}
