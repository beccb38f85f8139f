package io.heliograph.core.delivery;

import io.heliograph.kv.StoreResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Records all calls. */
final class Attempts implements DeliveryMetrics {

    final List<String> results = new ArrayList<>();
    int timed;

    @Override
    public synchronized void attempted(String store, StoreResult.Type result) {
        results.add(store + " " + result);
    }

    @Override
    public synchronized void drifted(String store) {
        results.add(store + " drifted");
    }

    @Override
    public synchronized void repaired(String store) {
        results.add(store + " repaired");
    }

    @Override
    public synchronized void arrived(String store, Duration duration) {
        timed++;
    }

    @Override
    public synchronized void took(String store, Duration duration) {
        timed++;
    }
}
