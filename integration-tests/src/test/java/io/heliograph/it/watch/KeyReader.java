package io.heliograph.it.watch;

import io.heliograph.it.servers.ConsulServer.Stored;
import java.util.Map;

/** Reads one database cluster's keys from a store, repeatedly. Used by one thread. */
@FunctionalInterface
public interface KeyReader extends AutoCloseable {

    /**
     * Waits for a possible change, at most a few seconds, and reads the keys.
     *
     * @return the keys at one moment, with their revisions as flags
     * @throws Exception when the store does not respond, or the thread was interrupted; the next call tries again
     */
    Map<String, Stored> read() throws Exception;

    @Override
    default void close() throws Exception {}
}
