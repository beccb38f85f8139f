package io.heliograph.raft.atomix;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.heliograph.raft.atomix.simulation.VirtualLoader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.io.TempDirFactory;
import org.slf4j.LoggerFactory;

/**
 * Simulates many runs of a group; {@link History} describes one. Runs 10,000 in CI, 50 elsewhere.
 *
 * <p>{@code -Dsimulation.seed=N} repeats one and prints its events, {@code -Dsimulation.first=N} and {@code
 * -Dsimulation.histories=N} run others.
 */
@Tag("simulation")
class SimulationTest {

    private static final List<String> LOGGERS = List.of("io.atomix", "io.heliograph.raft");
    private static final int HISTORIES = Integer.getInteger("simulation.histories", 50);

    private final Map<String, Integer> counts = new TreeMap<>();
    private final List<String> failures = new ArrayList<>();

    @TempDir(factory = InMemory.class)
    Path scratch;

    /** The library fsyncs some small files. */
    static final class InMemory implements TempDirFactory {
        @Override
        public Path createTempDirectory(AnnotatedElementContext field, ExtensionContext test) throws IOException {
            Path memory = Path.of("/dev/shm");
            return Files.isWritable(memory)
                    ? Files.createTempDirectory(memory, "heliograph-simulation")
                    : Files.createTempDirectory("heliograph-simulation");
        }
    }

    @BeforeEach
    void silence() {
        LOGGERS.forEach(name -> ((Logger) LoggerFactory.getLogger(name)).setLevel(Level.OFF));
    }

    @AfterEach
    void unsilence() {
        LOGGERS.forEach(name -> ((Logger) LoggerFactory.getLogger(name)).setLevel(null));
    }

    @SuppressWarnings("unchecked")
    private LongFunction<String[]> histories() throws ReflectiveOperationException {
        return (LongFunction<String[]>) new VirtualLoader()
                .loadClass("io.heliograph.raft.atomix.History$Runner")
                .getConstructor(Path.class)
                .newInstance(scratch);
    }

    @Test
    void when_faults_occur_in_any_order_then_every_invariant_holds() throws Exception {
        LongFunction<String[]> histories = histories();
        Long seed = Long.getLong("simulation.seed");
        if (seed != null) {
            String[] result = histories.apply(seed);
            System.out.println(result[2]);
            assertThat(result[0]).isEmpty();
            return;
        }
        long first = Long.getLong("simulation.first", 1);
        AtomicLong next = new AtomicLong(first);
        List<Thread> threads = new ArrayList<>();
        for (int i = 0; i < Runtime.getRuntime().availableProcessors(); i++) {
            Thread thread = new Thread(() -> run(histories, next, first + HISTORIES), "simulation-" + i);
            thread.start();
            threads.add(thread);
        }
        for (Thread thread : threads) {
            thread.join();
        }

        System.out.println(HISTORIES + " simulated histories: " + counts);
        assertThat(failures).as("repeat one with -Dsimulation.seed=N").isEmpty();
        assertThat(counts)
                .containsKeys(
                        "acknowledged writes",
                        "barriers",
                        "bootstraps",
                        "elections",
                        "member changes",
                        "power losses",
                        "restored groups",
                        "snapshots installed",
                        "torn writes",
                        "truncations",
                        "wiped disks")
                .doesNotContainValue(0);
    }

    private void run(LongFunction<String[]> histories, AtomicLong next, long end) {
        for (long seed = next.getAndIncrement(); seed < end; seed = next.getAndIncrement()) {
            String[] result = histories.apply(seed);
            synchronized (counts) {
                for (String count : result[1].split(",")) {
                    String[] parts = count.split("=");
                    counts.merge(parts[0], Integer.valueOf(parts[1]), Integer::sum);
                }
                if (!result[0].isEmpty()) {
                    failures.add("seed " + seed + ": " + result[0]);
                }
            }
        }
    }

    /** Otherwise, a seed could not be repeated. */
    @Tag("long")
    @Test
    void when_a_seed_is_repeated_then_the_same_events_happen() throws Exception {
        for (long seed = 1; seed <= 20; seed++) {
            assertThat(histories().apply(seed)).isEqualTo(histories().apply(seed));
        }
    }
}
