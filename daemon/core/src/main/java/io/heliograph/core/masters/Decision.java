package io.heliograph.core.masters;

import io.heliograph.core.masters.WriteOutcome.Refusal;
import java.util.function.Function;

/**
 * The answer of a rule to a request: a value to continue with, or a refusal.
 *
 * @param <T> the type of the value
 */
public sealed interface Decision<T> {

    record Accepted<T>(T value) implements Decision<T> {}

    record Rejected<T>(Refusal refusal) implements Decision<T> {}

    static <T> Decision<T> of(T value) {
        return new Accepted<>(value);
    }

    /** The current state does not allow the request. */
    static <T> Decision<T> conflict(String message) {
        return new Rejected<>(new WriteOutcome.Refused(message));
    }

    /** The request itself is wrong. */
    static <T> Decision<T> invalid(String message) {
        return new Rejected<>(new WriteOutcome.Invalid(message, null));
    }

    /** Asks the next rule, unless this one has refused. */
    default <U> Decision<U> flatMap(Function<T, Decision<U>> next) {
        return this instanceof Accepted<T> accepted ? next.apply(accepted.value()) : new Rejected<>(refusalOf(this));
    }

    default <U> Decision<U> map(Function<T, U> convert) {
        return flatMap(value -> of(convert.apply(value)));
    }

    /** Returns the outcome of the write, or the refusal without writing. */
    default WriteOutcome thenWrite(Function<T, WriteOutcome> write) {
        return this instanceof Accepted<T> accepted ? write.apply(accepted.value()) : refusalOf(this);
    }

    default T orElseThrow(Function<Refusal, RuntimeException> exception) {
        if (this instanceof Accepted<T> accepted) {
            return accepted.value();
        }
        throw exception.apply(refusalOf(this));
    }

    private static Refusal refusalOf(Decision<?> rejected) {
        return ((Rejected<?>) rejected).refusal();
    }
}
