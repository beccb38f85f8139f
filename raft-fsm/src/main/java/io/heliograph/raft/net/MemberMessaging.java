package io.heliograph.raft.net;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Requests between the nodes of a group. {@link MemberNetwork} sends them over TCP. */
public interface MemberMessaging extends AutoCloseable {

    /** Requests above this size use a separate connection, so that they do not delay heartbeats on a slow link. */
    int LARGE_REQUEST_BYTES = 32 * 1024;

    /**
     * Replaces the member list.
     *
     * @param addressesById {@code host:port} of every member by id, with or without this node
     * @throws IllegalArgumentException if an address is not {@code host:port}; the list is unchanged then
     */
    void setMembers(Map<String, String> addressesById);

    /**
     * Accepts requests from these nodes only.
     *
     * @param certificatesSince the earliest issue date of a node's certificate, by id
     */
    void accept(Map<String, Instant> certificatesSince);

    /** Registers the handler for accepted nodes' requests with this subject. It must not block. */
    void serve(String subject, Function<byte[], CompletableFuture<byte[]>> handler);

    /** Registers a handler that also serves nodes that are not accepted. It must not block. */
    void serveAnyone(String subject, Function<byte[], CompletableFuture<byte[]>> handler);

    void stopServing(String subject);

    /**
     * Sends a request to a member. A request to this node calls the handler directly.
     *
     * @param timeout for the response, once connected
     */
    CompletableFuture<byte[]> send(String member, String subject, byte[] request, Duration timeout);

    @Override
    void close();

    /** Returns the error message for a request from a node that is not a member. */
    static String notAMember(String id) {
        return "'" + id + "' is not a member; add it first (heliograph member add " + id
                + " --raft HOST:PORT --http URL)";
    }
}
