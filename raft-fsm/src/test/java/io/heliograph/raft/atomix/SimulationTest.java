package io.heliograph.raft.atomix;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.heliograph.raft.atomix.simulation.VirtualLoader;
import io.heliograph.testing.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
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
 * Simulates the runs of a group that {@link Seeds} chooses; {@link History} describes one. A single history prints its
 * events.
 */
class SimulationTest {

    private static final List<String> LOGGERS = List.of("io.atomix", "io.heliograph.raft");
    private static final int FEW = 50;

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

    @Tag("random")
    @Tag("simulation")
    @Tag("raft")
    @Test
    void when_faults_occur_in_any_order_then_every_invariant_holds() throws Exception {
        LongFunction<String[]> histories = histories();
        int count = Seeds.histories(FEW, 10_000);
        Map<String, Integer> counts = new ConcurrentSkipListMap<>();
        Seeds.check(count, seed -> {
            String[] result = histories.apply(seed);
            if (count == 1) {
                System.out.println(result[2]);
            }
            if (!result[0].isEmpty()) {
                throw new AssertionError(result[0]);
            }
            for (String event : result[1].split(",")) {
                String[] parts = event.split("=");
                counts.merge(parts[0], Integer.valueOf(parts[1]), Integer::sum);
            }
        });

        System.out.println(count + " simulated histories: " + counts);
        if (count < FEW) {
            // too few to contain every kind of event
            return;
        }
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

    /** Otherwise, a seed could not be repeated. */
    @Tag("raft")
    @Test
    void when_a_seed_is_repeated_then_the_same_events_happen() throws Exception {
        for (long seed = 1; seed <= 20; seed++) {
            assertThat(histories().apply(seed)).isEqualTo(histories().apply(seed));
        }
    }
}
