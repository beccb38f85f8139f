package io.heliograph.raft.atomix.simulation;

import java.time.Instant;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The clock and all pending events of one history. {@link VirtualLoader} redirects the JDK's clock and timeouts to the
 * static methods here; they use the history of the current thread.
 */
public final class VirtualTime {

    private static final ThreadLocal<VirtualTime> CURRENT = new ThreadLocal<>();
    private static final long START_MILLIS = 1_700_000_000_000L;
    private static final long MICROSECOND = 1000;

    /** A process that runs a node. Its events end with it. */
    public static final class Process {
        final SplittableRandom random;
        boolean isAlive = true;
        long clockMillis;
        long diskStallsUntil;
        long diskNanos;
        /** Whether the disk thread runs: others wait for their writes. */
        boolean isOnDiskThread;

        private long frozenUntil;

        public Process(SplittableRandom random) {
            this.random = random;
        }

        /** A command of an operator. It has one thread, which may write anything. */
        public static Process command(SplittableRandom random) {
            Process command = new Process(random);
            command.isOnDiskThread = true;
            return command;
        }

        public boolean isAlive() {
            return isAlive;
        }

        public void kill() {
            isAlive = false;
        }

        /** Nothing happens in the process for this time. Messages to it wait. */
        public void freeze(long forNanos) {
            frozenUntil = Math.max(frozenUntil, current().now()) + forNanos;
        }

        /** When the process resumed, or will resume, after its last pause. */
        public long frozenUntil() {
            return frozenUntil;
        }

        /** Time until the process resumes. */
        long pause() {
            return Math.max(0, frozenUntil - current().now());
        }

        /** How long every fsync takes from now on. */
        public void slowDisk(long nanos) {
            diskNanos = nanos;
        }

        /** A write outside the disk thread blocks the whole process. */
        void awaitDisk() {
            freeze(diskNanos);
            frozenUntil = Math.max(frozenUntil, diskStallsUntil);
        }

        /** No write ends within this time. */
        public void stallDisk(long nanos) {
            diskStallsUntil = current().now() + nanos;
        }

        /** Sets the wall clock forward, or back. */
        public void setClock(long byMillis) {
            clockMillis += byMillis;
        }
    }

    /** Ends a process in the middle of a step. */
    static final class Killed extends Error {
        private static final long serialVersionUID = 1L;

        Killed() {
            super("killed", null, false, false);
        }
    }

    private record Event(long nanos, long number, Process process, Runnable task) implements Comparable<Event> {
        @Override
        public int compareTo(Event other) {
            return nanos == other.nanos ? Long.compare(number, other.number) : Long.compare(nanos, other.nanos);
        }
    }

    private final PriorityQueue<Event> events = new PriorityQueue<>();
    private final Process world;
    private Process running;
    private long nanos;
    private long numbers;

    public VirtualTime(SplittableRandom random) {
        world = new Process(random);
        running = world;
        CURRENT.set(this);
    }

    static VirtualTime current() {
        return CURRENT.get();
    }

    Process running() {
        return running;
    }

    public long now() {
        return nanos;
    }

    /** Runs a task of the process after a delay, unless the process has ended. */
    public void schedule(Process process, long delayNanos, Runnable task) {
        events.add(new Event(nanos + Math.max(delayNanos, MICROSECOND), numbers++, process, task));
    }

    /** Runs everything that happens within the given time. */
    public void run(long forNanos) {
        long end = nanos + forNanos;
        while (!events.isEmpty() && events.peek().nanos <= end) {
            Event event = events.poll();
            nanos = event.nanos;
            if (event.process.isAlive && event.process.frozenUntil > nanos) {
                events.add(new Event(event.process.frozenUntil, event.number, event.process, event.task));
            } else if (event.process.isAlive) {
                runAs(event.process, event.task);
            }
        }
        nanos = end;
    }

    /** Runs a task now, as a step of the process. */
    public void runAs(Process process, Runnable task) {
        Process before = running;
        running = process;
        try {
            task.run();
        } catch (Killed e) {
            process.isAlive = false;
        } catch (RuntimeException e) {
            // the end of the process can look like any exception
            if (process.isAlive) {
                throw e;
            }
        } finally {
            running = before;
        }
    }

    // ---- instead of the JDK's methods

    public static long nanoTime() {
        return CURRENT.get().nanos;
    }

    public static long currentTimeMillis() {
        VirtualTime time = CURRENT.get();
        return START_MILLIS + time.nanos / 1_000_000 + time.running.clockMillis;
    }

    public static Instant instant() {
        return Instant.ofEpochMilli(currentTimeMillis());
    }

    public static <T> CompletableFuture<T> orTimeout(CompletableFuture<T> future, long timeout, TimeUnit unit) {
        VirtualTime time = CURRENT.get();
        time.schedule(
                time.running,
                unit.toNanos(timeout),
                () -> future.completeExceptionally(new TimeoutException("timeout")));
        return future;
    }

    public static <T> CompletableFuture<T> completeOnTimeout(
            CompletableFuture<T> future, T value, long timeout, TimeUnit unit) {
        VirtualTime time = CURRENT.get();
        time.schedule(time.running, unit.toNanos(timeout), () -> future.complete(value));
        return future;
    }
}
