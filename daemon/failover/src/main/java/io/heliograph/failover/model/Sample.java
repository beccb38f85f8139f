package io.heliograph.failover.model;

/**
 * A value that was true at some time between {@code sent} and {@code received}. Only the environment creates these
 * times.
 */
public record Sample<T>(T value, Moment sent, Moment received) {

    public <U> Sample<U> with(U other) {
        return new Sample<>(other, sent, received);
    }
}
