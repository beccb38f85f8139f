package io.heliograph.raft.atomix.simulation;

import io.atomix.utils.concurrent.Scheduled;
import io.atomix.utils.concurrent.ThreadContext;
import java.time.Duration;
import java.util.concurrent.ThreadFactory;

/**
 * Takes the place of the library's {@code SingleThreadContext}: tasks run one after the other, with small random
 * delays.
 */
public class VirtualThread implements ThreadContext {

    private static final long SWITCH_NANOS = 20_000;
    private static final long DISK_NANOS = 2_000_000;

    private final VirtualTime time = VirtualTime.current();
    private final VirtualTime.Process process = time.running();
    private final long maxDelay;
    private final boolean isDisk;
    private long lastNanos;

    public VirtualThread(ThreadFactory factory) {
        maxDelay = SWITCH_NANOS;
        isDisk = false;
    }

    public VirtualThread(String name) {
        isDisk = name.equals("raft-disk") || name.equals("raft-snapshots");
        maxDelay = isDisk ? DISK_NANOS : SWITCH_NANOS;
    }

    @Override
    public void execute(Runnable task) {
        long at = Math.max(lastNanos + 1, time.now() + process.random.nextLong(maxDelay));
        if (isDisk) {
            at = Math.max(at + process.diskNanos, process.diskStallsUntil);
        }
        lastNanos = at;
        time.schedule(process, at - time.now(), () -> {
            process.isOnDiskThread = isDisk;
            task.run();
            process.isOnDiskThread = false;
        });
    }

    @Override
    public Scheduled schedule(Duration delay, Runnable task) {
        boolean[] isCancelled = new boolean[1];
        // a delay begins after a slow write of the same task
        time.schedule(process, process.pause() + delay.toNanos(), () -> {
            if (!isCancelled[0]) {
                execute(task);
            }
        });
        return () -> isCancelled[0] = true;
    }

    @Override
    public Scheduled schedule(Duration delay, Duration interval, Runnable task) {
        boolean[] isCancelled = new boolean[1];
        repeat(delay, interval, task, isCancelled);
        return () -> isCancelled[0] = true;
    }

    private void repeat(Duration delay, Duration interval, Runnable task, boolean[] isCancelled) {
        time.schedule(process, delay.toNanos(), () -> {
            if (!isCancelled[0]) {
                execute(task);
                repeat(interval, interval, task, isCancelled);
            }
        });
    }

    @Override
    public boolean isCurrentContext() {
        return true;
    }

    @Override
    public void checkThread() {
        // there is only one thread
    }

    @Override
    public boolean isBlocked() {
        return false;
    }

    @Override
    public void block() {
        // nothing waits
    }

    @Override
    public void unblock() {
        // nothing waits
    }

    @Override
    public void close() {
        // tasks end with their process
    }
}
