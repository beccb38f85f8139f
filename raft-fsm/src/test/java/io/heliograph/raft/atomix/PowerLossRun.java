package io.heliograph.raft.atomix;

import static org.awaitility.Awaitility.await;

import io.heliograph.raft.CommitOutcome.Committed;
import io.heliograph.raft.CorruptLogException;
import io.heliograph.raft.atomix.disk.DiskImage;
import io.heliograph.raft.atomix.disk.DiskTrace;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Runs a group on a recorded disk, then simulates a power loss at many moments. {@link PowerLossTest} starts this
 * program in a JVM whose file system is recorded. {@link DiskImage} describes what a power loss may leave.
 *
 * <p>The simulation covers orders of events; this test covers the real files: every node must start from what is left,
 * and every acknowledged command must be on a majority. Some groups are started again.
 */
final class PowerLossRun {

    /** A command that the group acknowledged. */
    private record Acknowledged(long index, String command) {}

    private static final String BIG = "x".repeat(60_000);

    private final SplittableRandom random;
    private final long seed;
    private final Path work;
    private int images;

    private PowerLossRun(long seed, Path work) {
        this.seed = seed;
        this.random = new SplittableRandom(seed);
        this.work = work;
    }

    /** Arguments: a directory, the seed, the number of power losses per history, the number of group restarts. */
    public static void main(String[] arguments) throws Exception {
        if (!DiskTrace.isPossible()) {
            throw new IllegalStateException("this JVM's file system is not recorded");
        }
        PowerLossRun run = new PowerLossRun(Long.parseLong(arguments[1]), Path.of(arguments[0]));
        int cuts = Integer.parseInt(arguments[2]);
        try {
            run.group(cuts, Integer.parseInt(arguments[3]));
        } catch (Throwable e) {
            e.printStackTrace(System.out);
            System.out.println("FAILED with seed " + run.seed + ": " + e.getMessage());
            System.exit(1);
        }
        System.out.println(since() + " passed with seed " + run.seed + ", " + run.images + " images");
        System.exit(0);
    }

    private void group(int cuts, int restarts) throws Exception {
        Path root = Files.createDirectory(work.resolve("group"));
        DiskTrace trace = new DiskTrace(root);
        trace.install();
        Group group = new Group(root, "a", "b", "c");
        try (group) {
            live(group, trace);
            if (!group.stops.stops.isEmpty()) {
                throw new AssertionError("stopped: " + group.stops.stops);
            }
        }
        DiskTrace.uninstall();
        System.out.println(since() + " group: " + trace.position() + " events, "
                + trace.promises().size() + " acknowledged");
        DiskImage disk = new DiskImage(trace);
        int done = 0;
        for (int cut : cutsOf(trace, 0, cuts)) {
            disk.advance(cut);
            Path images = work.resolve("images");
            Map<String, Set<String>> nodes = new LinkedHashMap<>();
            for (String id : group.addresses.keySet()) {
                disk.write(id, images.resolve(id), random.split());
            }
            boolean restart = restarts > 0 && done++ % Math.max(1, cuts / restarts) == cuts / restarts / 2;
            Path untouched = work.resolve("restarted");
            if (restart) {
                copy(images, untouched);
            }
            for (String id : group.addresses.keySet()) {
                nodes.put(id, open(images.resolve(id), cut));
            }
            List<Acknowledged> acknowledged = acknowledgedBefore(trace, cut);
            checkGroup(cut, acknowledged, nodes);
            if (restart) {
                restart(cut, group.elsewhere(untouched), acknowledged);
                delete(untouched);
            }
            delete(images);
        }
    }

    private static List<Acknowledged> acknowledgedBefore(DiskTrace trace, int cut) {
        return trace.promises().headMap(cut).values().stream()
                .map(Acknowledged.class::cast)
                .toList();
    }

    private void live(Group group, DiskTrace trace) throws Exception {
        group.startAll();
        for (int round = 0; round < 4; round++) {
            String name = "r" + round + "-";
            append(group, trace, name, 10, "");
            append(group, trace, name + "big", 25, BIG);
            group.logs.get(group.awaitFollower()).takeSnapshot().get();
            String away = group.awaitFollower();
            group.stop(away);
            append(group, trace, name + "two", 10, "");
            group.logs.get(group.awaitLeader()).takeSnapshot().get();
            group.start(away);
            append(group, trace, name + "three", 5, "");
            group.logs
                    .get(group.awaitLeader())
                    .transferLeadership(group.awaitFollower(), Duration.ofSeconds(5))
                    .exceptionally(error -> null)
                    .join();
            append(group, trace, name + "handed", 10, "");
            overwrite(group, trace, name);
        }
    }

    /** A leader appends entries that the others never receive; later they are replaced. */
    private void overwrite(Group group, DiskTrace trace, String name) throws Exception {
        String leader = group.awaitLeader();
        List<String> others = group.addresses.keySet().stream()
                .filter(id -> !id.equals(leader))
                .toList();
        others.forEach(group::stop);
        for (int i = 0; i < 20; i++) {
            group.logs.get(leader).append(bytes(name + "lost" + i + (i % 3 == 0 ? BIG : "")), Duration.ofMillis(300));
        }
        group.logs
                .get(leader)
                .append(bytes(name + "lost"), Duration.ofMillis(300))
                .join();
        group.stop(leader);
        for (String id : others) {
            group.start(id);
        }
        append(group, trace, name + "instead", 5, "");
        group.start(leader);
        append(group, trace, name + "again", 5, "");
    }

    private static byte[] bytes(String command) {
        return command.getBytes(StandardCharsets.UTF_8);
    }

    /** Appends several commands at a time, so that they share an fsync. */
    private static void append(Group group, DiskTrace trace, String name, int count, String filling) {
        AtomixReplicatedLog leader = group.logs.get(group.awaitLeader());
        List<CompletableFuture<?>> answers = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            String command = name + i + filling;
            answers.add(leader.append(bytes(command), Duration.ofSeconds(5)).thenAccept(outcome -> {
                if (outcome instanceof Committed committed) {
                    trace.promise(new Acknowledged(committed.index(), command));
                }
            }));
            if (i % 5 == 4) {
                answers.forEach(CompletableFuture::join);
            }
        }
        answers.forEach(CompletableFuture::join);
    }

    private static void checkGroup(int cut, List<Acknowledged> acknowledged, Map<String, Set<String>> nodes) {
        for (Acknowledged one : acknowledged) {
            List<String> holders = nodes.entrySet().stream()
                    .filter(node -> node.getValue().contains(one.command()))
                    .map(Map.Entry::getKey)
                    .toList();
            if (holders.size() < 2) {
                throw new AssertionError(
                        "cut " + cut + ": entry " + one.index() + " was acknowledged and is only on " + holders);
            }
        }
    }

    private void restart(int cut, Group group, List<Acknowledged> acknowledged) throws Exception {
        List<String> expected = acknowledged.stream()
                .sorted(Comparator.comparingLong(Acknowledged::index))
                .map(Acknowledged::command)
                .toList();
        try (group) {
            group.startAll();
            String last = "after the power loss at " + cut;
            group.append(last);
            for (String id : group.addresses.keySet()) {
                await().atMost(Group.PATIENCE)
                        .until(() -> group.recorders.get(id).commands.contains(last));
                List<String> applied = new ArrayList<>(group.recorders.get(id).commands);
                applied.retainAll(java.util.Set.copyOf(expected));
                if (!applied.equals(expected)) {
                    throw new AssertionError("cut " + cut + ": " + id + " applied " + applied.size() + " of the "
                            + expected.size() + " acknowledged commands, or in another order");
                }
            }
            if (!group.stops.stops.isEmpty()) {
                throw new AssertionError("cut " + cut + ": stopped: " + group.stops.stops);
            }
        }
    }

    private static String since() {
        return java.lang.management.ManagementFactory.getRuntimeMXBean().getUptime() / 1000 + " s:";
    }

    /** Returns the commands that a node has after the power loss. */
    private Set<String> open(Path image, int cut) throws IOException {
        images++;
        Group.Recorder state = new Group.Recorder();
        try {
            OfflineRaftDirectory.read(image, state);
        } catch (CorruptLogException e) {
            throw new AssertionError("cut " + cut + ": the node would not start: " + e.getMessage(), e);
        } catch (IOException e) {
            if (!String.valueOf(e.getMessage()).matches(".* has (no|an empty) log")) {
                throw e;
            }
        }
        // the commands are long, and differ at their beginning: hashing them would take most of the time
        return new TreeSet<>(state.commands);
    }

    /** Returns rising positions; many are right after an acknowledgement, or between the steps of an operation. */
    private int[] cutsOf(DiskTrace trace, int from, int count) {
        List<Integer> promises = List.copyOf(trace.promises().keySet());
        List<Integer> turns = trace.turns();
        return IntStream.range(0, count)
                .map(i -> switch (i % 3) {
                    case 0 -> random.nextInt(trace.position() + 1);
                    case 1 -> promises.get(random.nextInt(promises.size())) + 1;
                    default -> turns.get(random.nextInt(turns.size())) + 1 + random.nextInt(4);
                })
                .map(cut -> Math.max(from, Math.min(cut, trace.position())))
                .sorted()
                .toArray();
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file).toString()));
            }
        }
    }

    private static void delete(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}
