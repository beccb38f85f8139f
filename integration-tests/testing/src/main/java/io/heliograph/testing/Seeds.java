package io.heliograph.testing;

import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import java.util.stream.Stream;

/**
 * The seeds of the simulations and fuzzers, in all modules.
 *
 * <p>The first seed is 0 unless {@code -Dtests.seed} sets another one. So a change is tested with the same histories as
 * its parent commit, and only the nightly run looks for new ones. {@code run-tests.sh} sets both properties of this
 * class, with {@code --seed} and {@code --histories}.
 */
public final class Seeds {

    /** A simulation stops after this many failed histories: more would most likely show the same defect. */
    private static final int MAX_FAILURES = 20;

    private Seeds() {}

    /** The seed of a fuzzer, or of the first history of a simulation. */
    public static long first() {
        return Long.parseLong(System.getProperty("tests.seed", "0"));
    }

    /**
     * The number of histories that a simulation runs. {@code -Dtests.histories} is {@code few} (the default),
     * {@code many}, or a number.
     *
     * @param few the number for the suite ci
     * @param many the number for the nightly run
     */
    public static int histories(int few, int many) {
        String given = System.getProperty("tests.histories", "few");
        return switch (given) {
            case "few" -> few;
            case "many" -> many;
            default -> Integer.parseInt(given);
        };
    }

    /**
     * Runs the histories of consecutive seeds, from {@link #first} on, and continues after a failed one.
     *
     * @param history runs the history of a seed, and throws if that fails; called by one thread per core
     * @throws AssertionError with a line {@code failed seed N: problem} for each failed history, from which
     *     {@code run-tests.sh} makes the command that repeats it. Its cause is the failure of the lowest seed.
     */
    public static void check(int count, LongConsumer history) throws InterruptedException {
        AtomicLong next = new AtomicLong(first());
        long end = first() + count;
        SortedMap<Long, Throwable> failures = new ConcurrentSkipListMap<>();
        Runnable worker = () -> {
            for (long seed = next.getAndIncrement();
                    seed < end && failures.size() < MAX_FAILURES;
                    seed = next.getAndIncrement()) {
                try {
                    history.accept(seed);
                } catch (RuntimeException | Error e) {
                    failures.put(seed, e);
                }
            }
        };
        List<Thread> threads = Stream.generate(() -> new Thread(worker, "simulation"))
                .limit(Runtime.getRuntime().availableProcessors())
                .toList();
        threads.forEach(Thread::start);
        try {
            for (Thread thread : threads) {
                thread.join();
            }
        } catch (InterruptedException e) {
            // the test has timed out
            next.set(end);
            throw e;
        }
        if (!failures.isEmpty()) {
            throw new AssertionError(describe(failures), failures.get(failures.firstKey()));
        }
    }

    private static String describe(Map<Long, Throwable> failures) {
        StringBuilder text = new StringBuilder("failed histories: " + failures.size());
        failures.forEach((seed, failure) -> text.append("\nfailed seed ")
                .append(seed)
                .append(": ")
                .append(failure.toString().lines().findFirst().orElseThrow()));
        return text.toString();
    }
}
