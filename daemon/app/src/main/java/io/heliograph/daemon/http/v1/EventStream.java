package io.heliograph.daemon.http.v1;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * The open response to one client of {@link EventsApi} (server-sent events, WHATWG HTML section 9.2). Queues events
 * while the client reads, without holding a thread. A client that falls too far behind is disconnected. Safe for use by
 * several threads.
 */
final class EventStream {

    /** Per stream. Small enough that the maximum number of stalled streams fits into a small heap. */
    private static final int MAX_QUEUED_BYTES = 128 * 1024;

    private final Response response;
    private final Callback completed;
    private final BooleanSupplier authorized;
    private final Consumer<EventStream> onEnd;
    private final Deque<byte[]> queue = new ArrayDeque<>();
    private int queuedBytes;
    private boolean writing;
    private boolean ended;

    /**
     * @param completed Jetty's callback for the whole response
     * @param authorized whether the client's token is still valid
     * @param onEnd called once
     */
    EventStream(Response response, Callback completed, BooleanSupplier authorized, Consumer<EventStream> onEnd) {
        this.response = response;
        this.completed = completed;
        this.authorized = authorized;
        this.onEnd = onEnd;
    }

    /** Queues text that is already in the format of server-sent events. Never blocks. */
    void send(String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        boolean isFull;
        synchronized (this) {
            if (ended) {
                return;
            }
            queuedBytes += bytes.length;
            isFull = queuedBytes > MAX_QUEUED_BYTES;
            queue.add(bytes);
            if (writing && !isFull) {
                return;
            }
            writing = true;
        }
        if (isFull) {
            fail(new IllegalStateException("the client reads too slowly"));
        } else {
            writeQueued();
        }
    }

    /**
     * Sends the whole queue in one write: one write for each event could overflow the stack when writes complete at
     * once.
     */
    private void writeQueued() {
        ByteBuffer bytes;
        synchronized (this) {
            if (ended || queue.isEmpty()) {
                writing = false;
                return;
            }
            bytes = ByteBuffer.allocate(
                    queue.stream().mapToInt(each -> each.length).sum());
            queue.forEach(bytes::put);
            queue.clear();
            bytes.flip();
        }
        int length = bytes.remaining();
        response.write(false, bytes, Callback.from(() -> written(length), this::fail));
    }

    private void written(int length) {
        synchronized (this) {
            queuedBytes -= length;
        }
        writeQueued();
    }

    private void fail(Throwable cause) {
        if (markEnded()) {
            completed.failed(cause);
            onEnd.accept(this);
        }
    }

    /** Ends the stream when the client's token is not valid any more. The client reconnects, and gets the reason. */
    void endUnlessAuthorized() {
        if (!authorized.getAsBoolean()) {
            end();
        }
    }

    /** Completes the response normally. */
    void end() {
        if (markEnded()) {
            completed.succeeded();
            onEnd.accept(this);
        }
    }

    private synchronized boolean markEnded() {
        boolean isFirst = !ended;
        ended = true;
        queue.clear();
        return isFirst;
    }
}
