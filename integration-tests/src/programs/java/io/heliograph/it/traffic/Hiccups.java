package io.heliograph.it.traffic;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.util.concurrent.Uninterruptibles;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;

/** Disturbs the cluster of {@link Endurance} in ways that must cause no failover. */
record Hiccups(
        Duration length,
        Random random,
        List<DataCentre> centres,
        Links links,
        HeliographPractice heliograph,
        Endurance endurance)
        implements Endurance.Steps {

    private static final Duration EACH = Duration.ofSeconds(20);
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(2);
    private static final Duration SLOW_FSYNC = Duration.ofSeconds(5);
    private static final int BUSY_THREADS_PER_CORE = 4;

    @Override
    public void run() throws IOException, SQLException {
        DataCentre master = endurance.master();
        JsonNode before = history(master);
        long end = System.nanoTime() + length.toNanos();
        int cycles = 0;
        do {
            pauseRepeatedly(master.database());
            links.impair("ip saddr %1$s numgen random mod 4 0 drop; ip daddr %1$s numgen random mod 4 0 drop"
                    .formatted(DataCentre.host(1 + random.nextInt(centres.size()))));
            endurance.await(EACH, Application.now());
            links.repair();
            master.disk().slowDisk(SLOW_FSYNC);
            endurance.await(EACH.multipliedBy(2), Application.now());
            master.disk().end();
            occupyAllCores();
            cycles++;
            JsonNode now = history(master);
            if (!now.equals(before)) {
                throw new IllegalStateException("a hiccup has caused a failover: " + now.path(0));
            }
            endurance.awaitRedundancy();
        } while (System.nanoTime() < end);
        System.out.println(cycles + " cycles of hiccups, no failover");
    }

    /** A node that is still busy may not answer, which says nothing about a failover. */
    private JsonNode history(DataCentre at) {
        return Awaitility.await("the history")
                .atMost(Duration.ofMinutes(1))
                .until(() -> heliograph.history(at), JsonNode::isArray);
    }

    private void pauseRepeatedly(Database server) throws IOException {
        for (long end = System.nanoTime() + EACH.toNanos(); System.nanoTime() < end; ) {
            server.process().pause();
            // no call that could take longer
            Uninterruptibles.sleepUninterruptibly(
                    LONGEST_PAUSE.minusMillis(random.nextInt(2) * (long) random.nextInt(1_800)));
            server.process().resume();
            endurance.await(Duration.ofMillis(1_000 + random.nextInt(3_000)), Application.now());
        }
    }

    private void occupyAllCores() {
        long end = System.nanoTime() + EACH.toNanos();
        IntStream.range(0, BUSY_THREADS_PER_CORE * Runtime.getRuntime().availableProcessors())
                .forEach(unused -> new Thread(() -> {
                            while (System.nanoTime() < end) {
                                Thread.onSpinWait();
                            }
                        })
                        .start());
        endurance.await(EACH, Application.now());
    }
}
