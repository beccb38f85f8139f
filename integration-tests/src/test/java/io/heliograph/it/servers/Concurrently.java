package io.heliograph.it.servers;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;

/**
 * Starts several servers at once, because most of a start is spent waiting, for example for Consul's first election.
 */
public final class Concurrently {

    private Concurrently() {}

    /**
     * Runs each supplier in a thread of its own, and waits for all of them.
     *
     * @return the started servers, in the order of the suppliers
     * @throws RuntimeException the first failure, unwrapped so that a missing server still skips the test; the servers
     *     that did start are closed
     */
    public static <T extends AutoCloseable> List<T> start(List<? extends Supplier<? extends T>> suppliers) {
        List<CompletableFuture<T>> starting = suppliers.stream()
                .map(supplier -> CompletableFuture.<T>supplyAsync(supplier::get, task -> new Thread(task).start()))
                .toList();
        List<T> started = new ArrayList<>();
        List<RuntimeException> failures = new ArrayList<>();
        for (CompletableFuture<T> server : starting) {
            try {
                started.add(server.join());
            } catch (CompletionException e) {
                failures.add(e.getCause() instanceof RuntimeException cause ? cause : e);
            }
        }
        if (failures.isEmpty()) {
            return started;
        }
        for (T server : started) {
            try {
                server.close();
            } catch (Exception e) {
                failures.get(0).addSuppressed(e);
            }
        }
        throw failures.get(0);
    }
}
