package io.heliograph.it.faults;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Sends writes and reads during the whole run, also while faults are active.
 *
 * <p>Writers share a few keys and clusters, and each waits for the response before its next request. In addition, a
 * probe writes a new key every {@value #PROBE_MILLIS} ms without waiting for earlier responses, so that writes never
 * pause. Each acknowledged key must exist at the end. Other clients add and remove one cluster concurrently.
 */
final class Workload {
    static final List<String> ALIASES = List.of("faults1", "faults2", "faults3");
    private static final List<String> KEYS =
            List.of("faults/shared/a", "faults/shared/b", "faults/shared/c", "faults/shared/d");
    private static final int WRITERS = 6;
    private static final int READERS = 2;
    private static final int REGISTRARS = 4;
    private static final int MAX_PAUSE_MILLIS = 200;
    private static final long PROBE_MILLIS = 100;
    private static final int MAX_OPEN_PROBES = 200;
    private static final long AVOID_NANOS = Duration.ofSeconds(3).toNanos();

    private final Requests requests;
    private final Supplier<List<FaultNode>> members;
    private final long seed;
    private final LongSupplier clock;
    private final Map<String, Long> avoidUntil = new ConcurrentHashMap<>();
    private final Map<String, String> masters = new ConcurrentHashMap<>();
    private final AtomicLong onceKeys = new AtomicLong();
    private final AtomicLong generations = new AtomicLong();
    private final AtomicLong transientNumber = new AtomicLong();
    private final List<Thread> threads = new ArrayList<>();
    private volatile boolean stopped;

    Workload(Requests requests, Supplier<List<FaultNode>> members, long seed, LongSupplier clock) {
        this.requests = requests;
        this.members = members;
        this.seed = seed;
        this.clock = clock;
    }

    void start() {
        for (int i = 0; i < WRITERS; i++) {
            Random random = new Random(seed + 1 + i);
            thread("writer-" + i, () -> write(random));
        }
        for (int i = 0; i < READERS; i++) {
            Random random = new Random(seed + 1_000 + i);
            thread("reader-" + i, () -> read(random));
        }
        for (int i = 0; i < REGISTRARS; i++) {
            Random random = new Random(seed + 3_000 + i);
            thread("registrar-" + i, () -> addAndRemove(random));
        }
        thread("probe", () -> probe(new Random(seed + 2_000)));
    }

    private void thread(String name, Runnable task) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        threads.add(thread);
        thread.start();
    }

    /** Stops the threads. Returns when all requests have ended. */
    void stop() throws InterruptedException {
        stopped = true;
        for (Thread thread : threads) {
            thread.join();
        }
    }

    private void write(Random random) {
        while (!stopped) {
            boolean isPut = random.nextInt(100) < 60;
            FaultNode node = choose(random);
            if (isPut) {
                avoidIfUnreachable(
                        node,
                        requests.put(node, KEYS.get(random.nextInt(KEYS.size())))
                                .join());
            } else {
                String alias = ALIASES.get(random.nextInt(ALIASES.size()));
                String expected = random.nextBoolean() ? masters.get(alias) : null;
                // some requests carry a stale generation
                boolean hasGeneration = expected == null && random.nextBoolean();
                long generation = hasGeneration ? Math.max(1, generations.incrementAndGet() - random.nextInt(3)) : 0;
                Operation done =
                        requests.publish(node, alias, expected, generation).join();
                avoidIfUnreachable(node, done);
                rememberMaster(alias, done);
            }
            sleep(random.nextInt(MAX_PAUSE_MILLIS));
        }
    }

    private void addAndRemove(Random random) {
        while (!stopped) {
            FaultNode node = choose(random);
            long number = transientNumber.get();
            String alias = Requests.TRANSIENT + number;
            Operation done = (random.nextBoolean()
                            ? requests.add(node, alias, random.nextInt(4) == 0)
                            : requests.remove(node, alias))
                    .join();
            avoidIfUnreachable(node, done);
            if (done.outcome() == Operation.Outcome.UNKNOWN) {
                // such a request could explain any later anomaly, so the clients continue with another alias
                transientNumber.compareAndSet(number, number + 1);
            }
            // all registrars wake at the same time, so that their requests overlap
            sleep(MAX_PAUSE_MILLIS - TimeUnit.NANOSECONDS.toMillis(clock.getAsLong()) % MAX_PAUSE_MILLIS);
        }
    }

    private void rememberMaster(String alias, Operation done) {
        if (done.isCommitted() && done.value() != null) {
            masters.put(alias, done.value());
        } else if (done.seen() != null) {
            masters.put(alias, done.seen());
        }
    }

    private void read(Random random) {
        List<String> keys = new ArrayList<>(KEYS);
        ALIASES.forEach(alias -> keys.add(Requests.MASTERS + alias));
        while (!stopped) {
            FaultNode node = choose(random);
            String key = keys.get(random.nextInt(keys.size()));
            Operation done = requests.read(node, key).join();
            avoidIfUnreachable(node, done);
            sleep(random.nextInt(MAX_PAUSE_MILLIS) / 2);
        }
    }

    private void probe(Random random) {
        List<CompletableFuture<Operation>> open = new ArrayList<>();
        while (!stopped) {
            open.removeIf(CompletableFuture::isDone);
            if (open.size() < MAX_OPEN_PROBES) {
                FaultNode node = choose(random);
                CompletableFuture<Operation> sent = requests.put(node, "faults/once/" + onceKeys.incrementAndGet());
                sent.thenAccept(done -> avoidIfUnreachable(node, done));
                open.add(sent);
            }
            sleep(PROBE_MILLIS);
        }
        open.forEach(CompletableFuture::join);
    }

    /**
     * Chooses a random member, but rarely one that has just failed to respond: a paused node would block all writers.
     */
    private FaultNode choose(Random random) {
        List<FaultNode> nodes = members.get();
        FaultNode first = nodes.get(random.nextInt(nodes.size()));
        boolean ignoreFailure = random.nextInt(10) == 0;
        if (ignoreFailure || clock.getAsLong() >= avoidUntil.getOrDefault(first.id(), 0L)) {
            return first;
        }
        return nodes.get(random.nextInt(nodes.size()));
    }

    private void avoidIfUnreachable(FaultNode node, Operation done) {
        if (done.detail().startsWith(Client.End.NEVER_SENT.name())
                || done.detail().startsWith(Client.End.TIMED_OUT.name())) {
            avoidUntil.put(node.id(), clock.getAsLong() + AVOID_NANOS);
        }
    }

    private void sleep(long millis) {
        try {
            TimeUnit.MILLISECONDS.sleep(millis);
        } catch (InterruptedException e) {
            stopped = true;
            Thread.currentThread().interrupt();
        }
    }
}
