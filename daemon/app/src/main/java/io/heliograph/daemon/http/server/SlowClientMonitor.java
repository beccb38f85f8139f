package io.heliograph.daemon.http.server;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.ssl.SslConnection;
import org.eclipse.jetty.util.component.AbstractLifeCycle;
import org.eclipse.jetty.util.thread.Scheduler;

/**
 * Closes connections of clients that send a request's head, or read a response, too slowly. Jetty's idle timeout does
 * not catch a client that sends or reads one byte now and then. {@link BodyReader} has the timeout for bodies. Safe for
 * use by several threads.
 */
final class SlowClientMonitor extends AbstractLifeCycle implements Connection.Listener {

    private static final long CHECK_MILLIS = 500;
    /** Time allowed for each byte of a response, in addition to the timeout for a head. */
    private static final double MILLIS_PER_BYTE = 1 / 16.0;
    /**
     * Applies instead, with a tenth of that timeout, while unsent responses take all their memory and others are
     * rejected.
     */
    private static final double MILLIS_PER_BYTE_UNDER_PRESSURE = 1 / 1024.0;

    private static final long NOT_STARTED = -1;

    /**
     * State of a connection that is receiving a head or sending a response.
     *
     * @param bytesBefore bytes received before the next request, to notice its first byte
     * @param sinceMillis start of the head or of the response; {@link #NOT_STARTED} while the connection is idle
     * @param responseBytes length of the response, 0 while a head is received
     */
    private record Phase(long bytesBefore, long sinceMillis, long responseBytes) {}

    private final Map<Connection, Phase> phases = new ConcurrentHashMap<>();
    private final Scheduler scheduler;
    private final long headMillis;
    private final int manyConnections;
    private final BooleanSupplier underPressure;

    /**
     * @param headTimeout for receiving a head; a tenth of it applies from {@code manyConnections} connections on
     * @param underPressure whether responses are rejected because unsent ones take all the memory
     */
    SlowClientMonitor(Scheduler scheduler, Duration headTimeout, int manyConnections, BooleanSupplier underPressure) {
        this.scheduler = scheduler;
        this.headMillis = headTimeout.toMillis();
        this.manyConnections = manyConnections;
        this.underPressure = underPressure;
    }

    private static long now() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }

    @Override
    public void onOpened(Connection connection) {
        // with TLS, Jetty reports two connections; requests arrive on the inner one
        if (!(connection instanceof SslConnection)) {
            phases.put(connection, new Phase(0, now(), 0));
        }
    }

    @Override
    public void onClosed(Connection connection) {
        phases.remove(connection);
    }

    /** No timeout applies while the server handles a request, or creates the next part of its response. */
    void handling(Connection connection) {
        phases.remove(connection);
    }

    void sending(Connection connection, int responseBytes) {
        phases.put(connection, new Phase(0, now(), responseBytes));
    }

    /** The response is sent; no timeout applies until the first byte of the next request. */
    void idle(Connection connection) {
        phases.put(connection, new Phase(connection.getBytesIn(), NOT_STARTED, 0));
    }

    @Override
    protected void doStart() {
        scheduler.schedule(this::checkAll, CHECK_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void checkAll() {
        if (!isRunning()) {
            return;
        }
        long now = now();
        long headTimeout = phases.size() >= manyConnections ? headMillis / 10 : headMillis;
        phases.forEach((connection, phase) -> check(connection, phase, now, headTimeout));
        scheduler.schedule(this::checkAll, CHECK_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void check(Connection connection, Phase phase, long now, long headTimeout) {
        if (!connection.getEndPoint().isOpen()) {
            phases.remove(connection, phase);
        } else if (phase.sinceMillis == NOT_STARTED) {
            if (connection.getBytesIn() > phase.bytesBefore) {
                phases.replace(connection, phase, new Phase(phase.bytesBefore, now, 0));
            }
        } else if (now - phase.sinceMillis > timeout(phase, headTimeout) && phases.remove(connection, phase)) {
            connection.getEndPoint().close(new TimeoutException("the client is too slow"));
        }
    }

    private long timeout(Phase phase, long headTimeout) {
        if (phase.responseBytes == 0) {
            return headTimeout;
        }
        return underPressure.getAsBoolean()
                ? headMillis / 10 + (long) (phase.responseBytes * MILLIS_PER_BYTE_UNDER_PRESSURE)
                : headMillis + (long) (phase.responseBytes * MILLIS_PER_BYTE);
    }
}
