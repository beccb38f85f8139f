package io.heliograph.daemon.metrics;

import com.sun.management.GarbageCollectionNotificationInfo;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.List;
import javax.management.ListenerNotFoundException;
import javax.management.Notification;
import javax.management.NotificationEmitter;
import javax.management.NotificationListener;
import javax.management.openmbean.CompositeData;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Exports the pauses of the garbage collector, and logs each pause that exceeds half of the election timeout.
 *
 * <p>Threads: any. The JVM reports each pause afterwards, on its notification thread.
 */
public final class GcPauses implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(GcPauses.class);

    private final Duration electionTimeout;
    private final JvmGcMetrics meters = new JvmGcMetrics();
    private final NotificationListener listener = (notification, unused) -> onNotification(notification);

    /** ZGC and Shenandoah also report their concurrent cycles, which stop no thread. */
    private final List<NotificationEmitter> collectors = ManagementFactory.getGarbageCollectorMXBeans().stream()
            .filter(collector -> !collector.getName().endsWith("Cycles"))
            .filter(NotificationEmitter.class::isInstance)
            .map(NotificationEmitter.class::cast)
            .toList();

    GcPauses(MeterRegistry registry, Duration electionTimeout) {
        this.electionTimeout = electionTimeout;
        meters.bindTo(registry);
        collectors.forEach(collector -> collector.addNotificationListener(listener, null, null));
    }

    private void onNotification(Notification notification) {
        if (notification.getType().equals(GarbageCollectionNotificationInfo.GARBAGE_COLLECTION_NOTIFICATION)) {
            var pause = GarbageCollectionNotificationInfo.from((CompositeData) notification.getUserData());
            onPause(pause.getGcInfo().getDuration(), pause.getGcName() + ", " + pause.getGcCause());
        }
    }

    void onPause(long millis, String cause) {
        if (2 * millis > electionTimeout.toMillis()) {
            LOG.warn(
                    "Garbage collection paused this node for {} ms ({}), more than half of the election timeout"
                            + " of {} ms. Give the node more CPU or a larger heap",
                    millis,
                    cause,
                    electionTimeout.toMillis());
        }
    }

    @Override
    public void close() throws ListenerNotFoundException {
        meters.close();
        for (NotificationEmitter collector : collectors) {
            collector.removeNotificationListener(listener);
        }
    }
}
