package io.heliograph.kv;

import java.util.Collection;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link StoreAdapter#watch} and {@link StoreAdapter#watchProblem} for all stores with watches. It has no
 * timer and no back-off: the adapter calls {@link #resume} whenever the store has responded to a
 * {@link StoreAdapter#ping}.
 *
 * <p>Threads: any.
 */
public final class ResumingWatch implements AutoCloseable {

    /** Single failures are normal: tokens expire, and servers and proxies end long requests. */
    private static final int FAILURES_BEFORE_PROBLEM = 3;

    /** The open watches of a store. */
    public interface Stream extends AutoCloseable {

        /** Why changes can be missed from now on, in one line; empty while the stream works. */
        Optional<String> failure();

        /** Whether the stream is to be replaced as a precaution. That does not count as a failure. */
        default boolean needsRenewal() {
            return false;
        }

        @Override
        default void close() {}
    }

    /** Opens the watches of a store. */
    public interface Opener {

        /**
         * Takes the arguments of {@link StoreAdapter#watch}, and waits until the store has accepted or refused the
         * watches.
         *
         * @return a stream, which may have failed already
         */
        Stream open(Collection<String> paths, Consumer<String> changed);
    }

    private final Opener opener;
    private Set<String> paths = Set.of();
    private Consumer<String> changed = key -> {};
    private @Nullable Stream stream;
    private int consecutiveFailures;
    private boolean isClosed;
    private volatile String problem = "";

    public ResumingWatch(Opener opener) {
        this.opener = opener;
    }

    /** A stream that could not be opened. */
    public static Stream failed(Exception cause) {
        return () -> Optional.of(ErrorMessages.oneLine(cause));
    }

    /** See {@link StoreAdapter#watch}. */
    public synchronized void watch(Collection<String> wanted, Consumer<String> listener) {
        changed = listener;
        if (!paths.equals(Set.copyOf(wanted))) {
            paths = Set.copyOf(wanted);
            reopen();
        }
    }

    /**
     * Opens the stream again if it has failed or needs renewal. If that succeeds, reports that any key may have
     * changed.
     */
    public synchronized void resume() {
        Optional<String> failure = failure();
        consecutiveFailures = failure.isEmpty() ? 0 : consecutiveFailures + 1;
        problem = consecutiveFailures < FAILURES_BEFORE_PROBLEM ? "" : failure.orElseThrow();
        if (failure.isPresent() || (stream != null && stream.needsRenewal())) {
            reopen();
            if (failure().isEmpty()) {
                paths.forEach(changed);
            }
        }
    }

    /** See {@link StoreAdapter#watchProblem}. */
    public String problem() {
        return problem;
    }

    private Optional<String> failure() {
        return stream == null ? Optional.empty() : stream.failure();
    }

    private void reopen() {
        if (stream != null) {
            stream.close();
        }
        stream = isClosed || paths.isEmpty() ? null : opener.open(paths, changed);
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        reopen();
    }
}
