package io.heliograph.failover.control.step;

import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The last result of a rule, which is evaluated again only when its inputs have changed. The inputs begin with
 * {@link News}. A timer is an input, too: whether it has expired.
 *
 * <p>With assertions enabled, as in all tests and simulations, a skipped rule is evaluated anyway, and must return the
 * same result. That reveals a rule which has gained an input.
 *
 * @param <T> the result, which must have {@code equals}
 */
public final class Memo<T> {
    private final int checkInterval;
    private long skips;
    private Optional<?> lastInputs = Optional.empty();
    private @Nullable T result;

    public Memo() {
        this(1);
    }

    /**
     * @param checkInterval assertions check one of this many skipped evaluations; above 1 only if no decision reads the
     *     result
     */
    public Memo(int checkInterval) {
        this.checkInterval = checkInterval;
    }

    /** Whether {@link #get} would skip the rule. */
    public boolean isCurrent(Optional<?> inputs) {
        return inputs.isPresent() && inputs.equals(lastInputs);
    }

    /** @param inputs an immutable value; empty if the result can change at any time */
    public T get(Optional<?> inputs, Supplier<T> rule) {
        T last = result;
        if (last != null && isCurrent(inputs)) {
            assert skips++ % checkInterval != 0 || last.equals(rule.get())
                    : "without news, " + last + " has become " + rule.get();
            return last;
        }
        T next = rule.get();
        result = next;
        lastInputs = inputs;
        return next;
    }
}
