package io.heliograph.daemon.notify;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * A destination of notifications.
 *
 * <p>Threads: any; only {@link #close} blocks.
 */
public interface Receiver extends AutoCloseable {

    /** What became of an event. */
    enum Outcome {
        ACCEPTED,
        /** The receiver will never accept this event. */
        REJECTED,
        /** A retry may succeed, and so may other events. */
        FAILED,
        /** The receiver accepts no event at the moment. */
        UNAVAILABLE
    }

    /**
     * @param error one line without secrets; empty if the event was accepted
     * @param retryAfter how long an unavailable receiver wants to be left alone; zero if it does not say
     */
    record Result(Outcome outcome, String error, Duration retryAfter) {

        static final Result ACCEPTED = new Result(Outcome.ACCEPTED, "");

        Result(Outcome outcome, String error) {
            this(outcome, error, Duration.ZERO);
        }
    }

    /** The path of the command, or {@code url}: the URL itself is a secret. */
    String name();

    /** Whether it is a chat, which gets only the field {@code text}, and many events in one message. */
    default boolean isChat() {
        return false;
    }

    default boolean getsMasterChanges() {
        return true;
    }

    /**
     * Starts to send an event.
     *
     * @return completes within {@code notifications.timeout}; cancelling it stops the attempt
     */
    CompletableFuture<Result> send(ObjectNode event);

    /** As {@link #send}, for a critical problem that this receiver may not have been told of. */
    default CompletableFuture<Result> sendNewCritical(ObjectNode event) {
        return send(event);
    }

    @Override
    default void close() {}
}
