package io.heliograph.core.auth;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import java.time.Duration;
import java.time.InstantSource;

/**
 * Rate limit for unauthenticated clients, applied for example to failed logins: after {@value #MAX_FAILURES} within a
 * minute, its address must wait for the rest of that minute. An attempt counts as failed from its start, so concurrent
 * attempts cannot exceed the limit. Thread-safe.
 */
public final class AddressLimiter {

    public static final int MAX_FAILURES = 10;
    static final Duration WINDOW = Duration.ofMinutes(1);

    /** Beyond this many addresses, the least recently used one is dropped. */
    private static final int MAX_ADDRESSES = 10_000;

    private record Failures(long sinceMillis, int count, boolean isLogged) {}

    private final InstantSource clock;
    private final Cache<String, Failures> byAddress = CacheBuilder.newBuilder()
            .concurrencyLevel(1)
            .maximumSize(MAX_ADDRESSES)
            .build();

    public AddressLimiter(InstantSource clock) {
        this.clock = clock;
    }

    /**
     * Counts an attempt as failed until {@link #undo} is called.
     *
     * @return how long the address must wait before its next attempt; zero when this attempt may continue
     */
    public synchronized Duration begin(String address) {
        long now = clock.millis();
        Failures before = byAddress.getIfPresent(address);
        if (before == null || isOver(before, now)) {
            byAddress.put(address, new Failures(now, 1, false));
        } else if (before.count < MAX_FAILURES) {
            byAddress.put(address, new Failures(before.sinceMillis, before.count + 1, before.isLogged));
        } else {
            return Duration.ofMillis(before.sinceMillis + WINDOW.toMillis() - now);
        }
        return Duration.ZERO;
    }

    /** Also true when the clock was set back, so that no address waits longer than a minute. */
    private static boolean isOver(Failures failures, long now) {
        return now < failures.sinceMillis || now - failures.sinceMillis >= WINDOW.toMillis();
    }

    /** Removes an attempt that did not fail. */
    synchronized void undo(String address) {
        byAddress
                .asMap()
                .computeIfPresent(
                        address,
                        (same, failures) -> failures.count <= 1
                                ? null
                                : new Failures(failures.sinceMillis, failures.count - 1, failures.isLogged));
    }

    /** Whether to log this failure: true once per address and minute. */
    synchronized boolean shouldLog(String address) {
        Failures failures = byAddress.getIfPresent(address);
        if (failures == null || failures.isLogged) {
            return false;
        }
        byAddress.put(address, new Failures(failures.sinceMillis, failures.count, true));
        return true;
    }
}
