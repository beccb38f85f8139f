package io.heliograph.daemon.http.server;

import io.heliograph.core.config.Durations;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpHeaderValue;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Request;

/**
 * Reads request bodies without holding a thread, so that slow clients cannot use up the threads. Limits the length of
 * each body, the time it takes, and the memory of all unfinished bodies. Safe for use by several threads.
 */
final class BodyReader {

    /** Timeout for a whole body, from its first byte to the last. */
    static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(20);

    /**
     * How much of a body that is too large is read and discarded. Many clients read the response only after they have
     * sent the whole body; without this they would find a broken connection instead of status 413.
     */
    private static final long DISCARD_BYTES = 16 * 1024 * 1024;

    private static final long MAX_BUFFERED_BYTES = 64 * 1024 * 1024;

    private final AtomicLong bufferedBytes = new AtomicLong();
    private final Duration timeout;

    BodyReader(Duration timeout) {
        this.timeout = timeout;
    }

    /**
     * Reads the body. The future fails with an {@link HttpProblem}: 413 when it is longer than {@code limit} bytes,
     * 400 when it ends early, 408 after the timeout, 503 when all unfinished bodies take too much memory.
     */
    CompletableFuture<byte[]> read(Request request, int limit) {
        if (request.getLength() == 0) {
            return CompletableFuture.completedFuture(new byte[0]);
        }
        boolean expectsContinue = request.getHeaders().contains(HttpHeader.EXPECT, HttpHeaderValue.CONTINUE.asString());
        if (request.getLength() > (expectsContinue ? limit : limit + DISCARD_BYTES)) {
            return CompletableFuture.failedFuture(tooLarge(limit));
        }
        PendingBody body = new PendingBody(request, limit);
        body.readAvailable();
        return body.completed
                .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
                .whenComplete((bytes, failure) -> body.releaseMemory())
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                        HttpProblem.causeOf(failure) instanceof TimeoutException
                                ? new HttpProblem(
                                        ProblemKind.REQUEST_TIMEOUT,
                                        "the body was not complete after " + Durations.text(timeout))
                                : failure));
    }

    private static HttpProblem tooLarge(int limit) {
        return new HttpProblem(ProblemKind.TOO_LARGE, "the body is larger than " + limit + " bytes");
    }

    /** One unfinished body. Jetty calls {@link #readAvailable} from one thread at a time. */
    private final class PendingBody {

        private final Request request;
        private final int limit;
        private final ByteArrayOutputStream buffer = new ByteArrayOutputStream();
        private final CompletableFuture<byte[]> completed = new CompletableFuture<>();
        private final AtomicLong reserved = new AtomicLong();
        private long received;

        PendingBody(Request request, int limit) {
            this.request = request;
            this.limit = limit;
        }

        void readAvailable() {
            while (!completed.isDone()) {
                Content.Chunk chunk = request.read();
                if (chunk == null) {
                    request.demand(this::readAvailable);
                    return;
                }
                if (Content.Chunk.isFailure(chunk)) {
                    completed.completeExceptionally(HttpProblem.badRequest("the body ended early"));
                    return;
                }
                add(chunk);
            }
        }

        private void add(Content.Chunk chunk) {
            int length = chunk.remaining();
            received += length;
            boolean fits = received <= limit;
            if (fits && !reserveMemory(length)) {
                chunk.release();
                completed.completeExceptionally(
                        new HttpProblem(ProblemKind.BUSY, "too many large bodies at once; retry in a moment"));
                return;
            }
            if (fits) {
                byte[] bytes = new byte[length];
                chunk.getByteBuffer().get(bytes);
                buffer.writeBytes(bytes);
            }
            chunk.release();
            if (chunk.isLast() && fits) {
                completed.complete(buffer.toByteArray());
            } else if (chunk.isLast() || received > limit + DISCARD_BYTES) {
                completed.completeExceptionally(tooLarge(limit));
            }
        }

        private boolean reserveMemory(int length) {
            if (bufferedBytes.addAndGet(length) > MAX_BUFFERED_BYTES) {
                bufferedBytes.addAndGet(-length);
                return false;
            }
            reserved.addAndGet(length);
            if (completed.isDone()) {
                // the timeout fired first, and its callback did not release this chunk
                releaseMemory();
            }
            return true;
        }

        private void releaseMemory() {
            bufferedBytes.addAndGet(-reserved.getAndSet(0));
        }
    }
}
