package io.heliograph.daemon.http.server;

import java.util.Collection;
import java.util.Iterator;
import java.util.function.Function;

/**
 * An array of any length in one response. Its elements are created while the response is sent. For a view of the
 * replicated state, a response has a {@code Stream} instead.
 *
 * @param copied number of elements that stay in memory until the response is sent
 */
public record LazyList<T>(Iterator<T> elements, int copied) {

    /** For a collection that was made for this response. It counts towards the memory of unsent responses. */
    public static <T> LazyList<T> of(Collection<T> copy) {
        return new LazyList<>(copy.iterator(), copy.size());
    }

    /** As {@link #of(Collection)}, and converts each element when it is sent. */
    public static <S, T> LazyList<T> of(Collection<S> copy, Function<S, T> format) {
        return new LazyList<>(copy.stream().map(format).iterator(), copy.size());
    }
}
