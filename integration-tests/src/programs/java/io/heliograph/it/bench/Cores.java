package io.heliograph.it.bench;

import io.heliograph.it.daemon.Distribution;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/** Sets the CPU affinity of this process and its descendants. Needs Linux and {@code taskset}. */
final class Cores {

    private static final Pattern ALLOWED = Pattern.compile("Cpus_allowed_list:\\s*(\\S+)");

    /** The cores that this process had at first, such as {@code 0-3,8}. */
    private static final String ALL = allowed(Path.of("/proc/self")).orElseThrow();

    private Cores() {}

    static void useOne() {
        use(ALL.split("[-,]", -1)[0]);
    }

    static void useAll() {
        use(ALL);
    }

    /** Repeats taskset, which misses a thread that starts meanwhile, and fails at a thread that ends. */
    private static void use(String cores) {
        ProcessHandle self = ProcessHandle.current();
        for (ProcessHandle process :
                Stream.concat(Stream.of(self), self.descendants()).toList()) {
            String pid = Long.toString(process.pid());
            Awaitility.await("process " + pid + " runs on the cores " + cores)
                    .atMost(Duration.ofMinutes(1))
                    .pollDelay(Duration.ZERO)
                    .until(() -> {
                        Distribution.run(
                                List.of("taskset", "--all-tasks", "--cpu-list", "--pid", cores, pid), Map.of());
                        File[] threads = Path.of("/proc", pid, "task").toFile().listFiles();
                        return threads == null
                                || Stream.of(threads)
                                        .flatMap(thread -> allowed(thread.toPath()).stream())
                                        .allMatch(cores::equals);
                    });
        }
    }

    private static Optional<String> allowed(Path thread) {
        try {
            return ALLOWED.matcher(Files.readString(thread.resolve("status")))
                    .results()
                    .findFirst()
                    .map(found -> found.group(1));
        } catch (IOException e) {
            return Optional.empty(); // the thread has ended
        }
    }
}
