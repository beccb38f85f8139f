package io.heliograph.daemon.fakes;

import java.util.OptionalLong;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;

/** Shows that a rule is needed: without it, a simulated history violates an invariant. */
public final class Counterexample {

    /** Enough histories to detect the absence of any rule. */
    private static final int MANY = 20_000;

    private Counterexample() {}

    /**
     * Whether any history violates an invariant.
     *
     * @param known the seed of one that did. After a change of the simulation, the search for another one can take
     *     minutes
     */
    public static boolean exists(long known, LongPredicate isWrong) {
        if (isWrong.test(known)) {
            return true;
        }
        OptionalLong found =
                LongStream.range(0, MANY).parallel().filter(isWrong).findAny();
        found.ifPresent(
                seed -> System.out.println("History " + known + " is right now; replace this seed with " + seed));
        return found.isPresent();
    }
}
