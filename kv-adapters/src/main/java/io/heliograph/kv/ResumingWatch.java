package io.heliograph.kv;

import java.util.Collection;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link StoreAdapter#watch} for a store whose watches are streams that can end. It has no timer and no
 * back-off: the adapter calls {@link #resume} whenever the store has responded to a {@link StoreAdapter#ping}.
 *
 * <p>Threads: any.
 */
public final class ResumingWatch implements AutoCloseable {

    /** The open watches of a store. */
    public interface Stream extends AutoCloseable {

        /** Whether changes can be missed from now on. */
        boolean hasEnded();

        /**
         * Whether the store does not permit it. The next attempt will most likely fail too, so it must not cause a
         * drift check.
         */
        default boolean isDenied() {
            return false;
        }

        @Override
        void close();
    }

    private final BiFunction<Collection<String>, Consumer<String>, Optional<Stream>> opener;
    private Set<String> prefixes = Set.of();
    private Consumer<String> changed = key -> {};
    private @Nullable Stream stream;
    private boolean isClosed;

    /**
     * @param opener gets the arguments of {@link StoreAdapter#watch}; returns empty if the store cannot be watched now
     */
    public ResumingWatch(BiFunction<Collection<String>, Consumer<String>, Optional<Stream>> opener) {
        this.opener = opener;
    }

    /** See {@link StoreAdapter#watch}. */
    public synchronized void watch(Collection<String> paths, Consumer<String> listener) {
        changed = listener;
        if (!prefixes.equals(Set.copyOf(paths)) || needsReopening()) {
            prefixes = Set.copyOf(paths);
            reopen();
        }
    }

    /** Opens the stream again if it has ended, and then reports that any key may have changed. */
    public synchronized void resume() {
        if (needsReopening()) {
            boolean wasDenied = stream != null && stream.isDenied();
            reopen();
            if (stream != null && !wasDenied) {
                prefixes.forEach(changed);
            }
        }
    }

    private boolean needsReopening() {
        return stream == null || stream.hasEnded();
    }

    private void reopen() {
        if (stream != null) {
            stream.close();
        }
        stream = isClosed || prefixes.isEmpty()
                ? null
                : opener.apply(prefixes, changed).orElse(null);
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        reopen();
    }
}
