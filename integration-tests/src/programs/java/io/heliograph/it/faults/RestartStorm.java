package io.heliograph.it.faults;

import java.util.Random;
import java.util.concurrent.TimeUnit;

/** Kills and restarts a node in a loop, sometimes before it is up. Runs in its own thread. */
final class RestartStorm {
    private static final int MAX_DOWN_MILLIS = 1_000;
    private static final int MAX_UP_MILLIS = 3_000;

    private final FaultNode node;
    private final Group group;
    private final Random random;
    private final Thread thread = new Thread(this::run, "restart-storm");
    private volatile boolean ended;

    RestartStorm(FaultNode node, Group group, Random random) {
        this.node = node;
        this.group = group;
        this.random = random;
        thread.setDaemon(true);
    }

    void start() {
        thread.start();
    }

    /** Ends the loop. Returns after the last start of the node. */
    void end() {
        ended = true;
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void run() {
        try {
            while (!ended) {
                node.kill9();
                TimeUnit.MILLISECONDS.sleep(random.nextInt(MAX_DOWN_MILLIS));
                group.launch(node);
                TimeUnit.MILLISECONDS.sleep(random.nextInt(MAX_UP_MILLIS));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
