package io.heliograph.kv.etcd;

import io.etcd.jetcd.api.WatchCreateRequest;
import io.etcd.jetcd.api.WatchRequest;
import io.etcd.jetcd.api.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.heliograph.kv.Deadline;
import io.heliograph.kv.ErrorMessages;
import io.heliograph.kv.Limits;
import io.heliograph.kv.ResumingWatch;
import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** One stream of etcd's watch API. */
final class EtcdWatch implements ResumingWatch.Stream, StreamObserver<WatchResponse> {

    private final EtcdKeys keys;
    private final Consumer<String> changed;
    private final ClientCallStreamObserver<WatchRequest> requests;

    private final CompletableFuture<String> failure = new CompletableFuture<>();

    /** Gets a permit for each response to a request for a watch, and when the stream ends. */
    private final Semaphore responses = new Semaphore(0);

    /** Waits until etcd has accepted each path or refused one, at most until the deadline. */
    EtcdWatch(Channel channel, EtcdKeys keys, Collection<String> paths, Consumer<String> changed, Deadline deadline) {
        this.keys = keys;
        this.changed = changed;
        this.requests = (ClientCallStreamObserver<WatchRequest>)
                ClientCalls.asyncBidiStreamingCall(channel.newCall(BoundedResponses.WATCH, CallOptions.DEFAULT), this);
        for (String path : paths) {
            if (!failure.isDone()) {
                add(path, deadline);
            }
        }
    }

    private void add(String path, Deadline deadline) {
        requests.onNext(WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder()
                        .setKey(keys.firstBelow(path))
                        .setRangeEnd(keys.endBelow(path)))
                .build());
        try {
            if (!responses.tryAcquire(deadline.remainingNanos(), TimeUnit.NANOSECONDS)) {
                fail("no response within the timeout");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            fail("interrupted");
        }
    }

    private void fail(String cause) {
        failure.complete(ErrorMessages.oneLine(cause));
        responses.release();
    }

    @Override
    public Optional<String> failure() {
        return failure.isDone() ? Optional.of(failure.join()) : Optional.empty();
    }

    @Override
    public void onNext(WatchResponse response) {
        if (response.getCanceled()) {
            fail("etcd has cancelled it: " + response.getCancelReason());
        } else if (response.getCreated()) {
            responses.release();
        }
        response.getEventsList().stream()
                .map(event -> keys.keyOf(event.getKv()))
                .filter(key -> !Limits.isReserved(key))
                .forEach(changed);
    }

    @Override
    public void onError(Throwable cause) {
        fail(ErrorMessages.oneLine(cause));
    }

    @Override
    public void onCompleted() {
        fail("etcd has ended it");
    }

    @Override
    public void close() {
        requests.cancel("no longer needed", null);
    }
}
