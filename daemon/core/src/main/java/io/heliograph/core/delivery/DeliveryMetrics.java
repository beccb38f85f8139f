package io.heliograph.core.delivery;

import io.heliograph.kv.StoreResult;
import java.time.Duration;

/** Records what the workers do. Called on the workers' threads; must not block. */
public interface DeliveryMetrics {

    /** A write set was tried. */
    void attempted(String store, StoreResult.Type result);

    /** A drift check found a write set that differs from the store. */
    void drifted(String store);

    /** A drifted write set was written again. */
    void repaired(String store);

    /** A store received a new master; {@code duration} is the time since the change was decided. */
    void arrived(String store, Duration duration);

    /** Duration of one call to the store, for a whole batch. */
    void took(String store, Duration duration);
}
