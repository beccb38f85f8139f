package io.heliograph.raft.atomix.simulation;

import io.heliograph.raft.RequestFailedException;
import io.heliograph.raft.net.MemberMessaging;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/** The network of one history: delays, reorders, duplicates and loses messages, and loses only the response. */
public final class VirtualNetwork {

    private static final long MILLISECOND = 1_000_000;

    private final VirtualTime time;
    private final long seed;
    private final Map<String, Endpoint> endpoints = new HashMap<>();
    private final Map<String, SplittableRandom> links = new HashMap<>();
    private final Set<String> cut = new HashSet<>();
    private final VirtualTime.Process world = new VirtualTime.Process(new SplittableRandom(0));
    private int lossPercent;
    private long delay = MILLISECOND;
    private long nanosPerByte;

    public VirtualNetwork(VirtualTime time, SplittableRandom random) {
        this.time = time;
        this.seed = random.nextLong();
    }

    /** Delivers nothing from one node to the other, in this direction. */
    public void cut(String from, String to) {
        cut.add(from + ">" + to);
    }

    public void connectAll() {
        cut.clear();
    }

    public void setQuality(int newLossPercent, long maxDelayMillis) {
        lossPercent = newLossPercent;
        delay = maxDelayMillis * MILLISECOND;
        nanosPerByte = 0;
    }

    /** Large messages take long from now on. They do not delay others, as if they had their own connection. */
    public void setBandwidth(long bytesPerSecond) {
        nanosPerByte = 1000 * MILLISECOND / bytesPerSecond;
    }

    /**
     * The order in which a node sends to several others is not always the same, so each link has its own random
     * numbers.
     */
    private SplittableRandom link(String from, String to) {
        return links.computeIfAbsent(from + ">" + to, link -> new SplittableRandom(seed ^ link.hashCode()));
    }

    /** Opens the network of a process. */
    public MemberMessaging open(String id, VirtualTime.Process process) {
        Endpoint endpoint = new Endpoint(id, process);
        endpoints.put(id, endpoint);
        return endpoint;
    }

    private final class Endpoint implements MemberMessaging {

        private final String id;
        private final VirtualTime.Process process;
        private final Map<String, Function<byte[], CompletableFuture<byte[]>>> handlers = new HashMap<>();
        private final Set<String> forAnyone = new HashSet<>();
        private Set<String> accepted = Set.of();

        Endpoint(String id, VirtualTime.Process process) {
            this.id = id;
            this.process = process;
        }

        @Override
        public void setMembers(Map<String, String> addressesById) {
            // every node has an address
        }

        @Override
        public void accept(Map<String, Instant> certificatesSince) {
            accepted = Set.copyOf(certificatesSince.keySet());
        }

        @Override
        public void serveAnyone(String subject, Function<byte[], CompletableFuture<byte[]>> handler) {
            forAnyone.add(subject);
            serve(subject, handler);
        }

        @Override
        public void serve(String subject, Function<byte[], CompletableFuture<byte[]>> handler) {
            handlers.put(subject, handler);
        }

        @Override
        public void stopServing(String subject) {
            handlers.remove(subject);
        }

        @Override
        public CompletableFuture<byte[]> send(String member, String subject, byte[] request, Duration timeout) {
            CompletableFuture<byte[]> response = new CompletableFuture<>();
            if (process.isAlive()) {
                time.schedule(
                        process,
                        timeout.toNanos(),
                        () -> response.completeExceptionally(new TimeoutException("no response from " + member)));
                // Raft tolerates duplicate messages; a connection never duplicates a request, and forwarded writes
                // depend on that
                boolean isWrite = subject.endsWith("-append") || subject.endsWith("-members");
                boolean[] isDelivered = new boolean[1];
                transmit(id, member, request.length, response, () -> {
                    if (!isWrite || !isDelivered[0]) {
                        isDelivered[0] = true;
                        deliver(member, subject, request, response);
                    }
                });
            }
            return response;
        }

        private void deliver(String member, String subject, byte[] request, CompletableFuture<byte[]> response) {
            Endpoint receiver = endpoints.get(member);
            if (receiver == null || !receiver.process.isAlive()) {
                time.schedule(
                        process,
                        MILLISECOND,
                        () -> response.completeExceptionally(new RequestFailedException("connection refused", null)));
                return;
            }
            time.schedule(receiver.process, 0, () -> {
                Function<byte[], CompletableFuture<byte[]>> handler = receiver.handlers.get(subject);
                CompletableFuture<byte[]> result;
                if (handler == null) {
                    result = CompletableFuture.failedFuture(
                            new RequestFailedException("no handler for " + subject, null));
                } else if (receiver.forAnyone.contains(subject) || receiver.accepted.contains(id)) {
                    result = handler.apply(request.clone());
                } else {
                    result = CompletableFuture.failedFuture(
                            new RequestFailedException(MemberMessaging.notAMember(id), null));
                }
                result.whenComplete((bytes, error) -> transmit(
                        member,
                        id,
                        0,
                        response,
                        () -> time.schedule(process, 0, () -> {
                            if (error == null) {
                                response.complete(bytes);
                            } else {
                                response.completeExceptionally(new RequestFailedException(error.getMessage(), error));
                            }
                        })));
            });
        }

        private void fail(CompletableFuture<byte[]> response, String reason) {
            time.schedule(process, MILLISECOND, () -> response.completeExceptionally(new IOException(reason)));
        }

        /**
         * Runs {@code arrival} later, now and then twice, or never. The sender may notice a loss at once, or only time
         * out.
         */
        private void transmit(String from, String to, int bytes, CompletableFuture<byte[]> response, Runnable arrival) {
            // a message that is sent after a slow write leaves later
            if (!transmitted(from, to, endpoints.get(from).process.pause() + bytes * nanosPerByte, arrival)
                    && link(from, to).nextBoolean()) {
                fail(response, "connection reset");
            }
        }

        @Override
        public void close() {
            process.kill();
        }
    }

    private boolean transmitted(String from, String to, long pause, Runnable arrival) {
        SplittableRandom link = link(from, to);
        boolean isLost = link.nextInt(100) < lossPercent || cut.contains(from + ">" + to);
        long after = pause + link.nextLong(delay) + MILLISECOND / 10;
        boolean isDoubled = link.nextInt(100) < lossPercent;
        if (!isLost) {
            time.schedule(world, after, arrival);
        }
        if (!isLost && isDoubled) {
            time.schedule(world, after + link.nextLong(5 * delay), arrival);
        }
        return !isLost;
    }
}
