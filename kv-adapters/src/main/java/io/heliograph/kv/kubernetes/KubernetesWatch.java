package io.heliograph.kv.kubernetes;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.Watch;
import io.fabric8.kubernetes.client.Watcher;
import io.fabric8.kubernetes.client.WatcherException;
import io.heliograph.kv.ResumingWatch;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;

/** Watches of the API server that end together. */
final class KubernetesWatch implements ResumingWatch.Stream {

    private final List<Watch> watches = new CopyOnWriteArrayList<>();
    private volatile boolean hasEnded;

    /**
     * @param listener gets each changed object, and whether it was deleted or has lost Heliograph's label; must not
     *     block
     */
    <T extends HasMetadata> void add(KubernetesApi api, Class<T> type, BiConsumer<T, Boolean> listener)
            throws KubernetesApi.Failure {
        watches.add(api.watch(type, new Watcher<>() {
            @Override
            public void eventReceived(Action action, T object) {
                if (action == Action.ADDED || action == Action.MODIFIED || action == Action.DELETED) {
                    listener.accept(object, action == Action.DELETED);
                }
            }

            @Override
            public void onClose(WatcherException cause) {
                hasEnded = true;
            }
        }));
    }

    @Override
    public boolean hasEnded() {
        return hasEnded;
    }

    @Override
    public void close() {
        watches.forEach(Watch::close);
    }
}
