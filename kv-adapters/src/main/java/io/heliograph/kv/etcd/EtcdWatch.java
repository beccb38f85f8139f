package io.heliograph.kv.etcd;

import io.etcd.jetcd.api.WatchCreateRequest;
import io.etcd.jetcd.api.WatchGrpc;
import io.etcd.jetcd.api.WatchRequest;
import io.etcd.jetcd.api.WatchResponse;
import io.grpc.Channel;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.heliograph.kv.Limits;
import io.heliograph.kv.ResumingWatch;
import java.util.Collection;
import java.util.function.Consumer;

/** One stream of etcd's watch API. */
final class EtcdWatch implements ResumingWatch.Stream, StreamObserver<WatchResponse> {

    private final EtcdKeys keys;
    private final Consumer<String> changed;
    private final ClientCallStreamObserver<WatchRequest> requests;
    private volatile boolean hasEnded;
    private volatile boolean isDenied;

    /** Does not block. */
    EtcdWatch(Channel channel, EtcdKeys keys, Collection<String> paths, Consumer<String> changed) {
        this.keys = keys;
        this.changed = changed;
        this.requests = (ClientCallStreamObserver<WatchRequest>)
                WatchGrpc.newStub(channel).watch(this);
        for (String path : paths) {
            add(WatchCreateRequest.newBuilder().setKey(keys.firstBelow(path)).setRangeEnd(keys.endBelow(path)));
            if (!path.isEmpty()) {
                add(WatchCreateRequest.newBuilder().setKey(keys.of(path)));
            }
        }
    }

    private void add(WatchCreateRequest.Builder watch) {
        requests.onNext(WatchRequest.newBuilder().setCreateRequest(watch).build());
    }

    @Override
    public void onNext(WatchResponse response) {
        if (response.getCanceled()) {
            isDenied = response.getCancelReason().contains("permission denied");
            hasEnded = true;
        }
        response.getEventsList().stream()
                .map(event -> keys.keyOf(event.getKv()))
                .filter(key -> !Limits.isReserved(key))
                .forEach(changed);
    }

    @Override
    public void onError(Throwable failure) {
        hasEnded = true;
    }

    @Override
    public void onCompleted() {
        hasEnded = true;
    }

    @Override
    public boolean hasEnded() {
        return hasEnded;
    }

    @Override
    public boolean isDenied() {
        return isDenied;
    }

    @Override
    public void close() {
        requests.cancel("no longer needed", null);
    }
}
