package io.heliograph.it.bench;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.PutRequest;
import io.etcd.jetcd.api.RequestOp;
import io.etcd.jetcd.api.TxnRequest;
import io.etcd.jetcd.api.WatchCreateRequest;
import io.etcd.jetcd.api.WatchGrpc;
import io.etcd.jetcd.api.WatchRequest;
import io.etcd.jetcd.api.WatchResponse;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import io.heliograph.it.daemon.Stores;
import io.heliograph.it.servers.EtcdServer;
import java.net.URI;
import java.util.List;
import java.util.Map;

/**
 * An etcd, and a minimal gRPC client that writes the five keys of each cluster in as few transactions as etcd allows.
 */
final class RawEtcd implements StoreBench.Store, AutoCloseable {
    private static final List<String> SUFFIXES = List.of("", "/hostname", "/port", "/ipv4", "/ipv6");
    private static final int MAX_OPERATIONS = 128;

    private final EtcdServer server = EtcdServer.start();
    private final ManagedChannel channel = NettyChannelBuilder.forTarget(
                    URI.create(server.url()).getAuthority())
            .proxyDetector(target -> null)
            .usePlaintext()
            .directExecutor()
            .build();

    @Override
    public Map<String, Object> configuration() {
        return Stores.etcd("etcd", server);
    }

    @Override
    public void watch(Runnable changed) {
        StreamObserver<WatchResponse> observer = new StreamObserver<>() {
            @Override
            public void onNext(WatchResponse response) {
                response.getEventsList().stream()
                        .filter(event -> event.getKv().getKey().toStringUtf8().endsWith("/port"))
                        .forEach(event -> changed.run());
            }

            @Override
            public void onError(Throwable failure) {}

            @Override
            public void onCompleted() {}
        };
        WatchCreateRequest.Builder masters = WatchCreateRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("/mysql/"))
                .setRangeEnd(ByteString.copyFromUtf8("/raw0"));
        WatchGrpc.newStub(channel)
                .watch(observer)
                .onNext(WatchRequest.newBuilder().setCreateRequest(masters).build());
    }

    @Override
    public void write(int clusters, int port) {
        TxnRequest.Builder transaction = TxnRequest.newBuilder();
        for (int cluster = 0; cluster < clusters; cluster++) {
            for (String suffix : SUFFIXES) {
                transaction.addSuccess(RequestOp.newBuilder()
                        .setRequestPut(PutRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8("/" + RawConsul.head(cluster) + suffix))
                                .setValue(ByteString.copyFromUtf8("192.0.2.1:" + port))));
            }
            if (cluster == clusters - 1 || transaction.getSuccessCount() + SUFFIXES.size() > MAX_OPERATIONS) {
                if (!KVGrpc.newBlockingStub(channel).txn(transaction.build()).getSucceeded()) {
                    throw new IllegalStateException("a transaction without a comparison has failed");
                }
                transaction.clear();
            }
        }
    }

    @Override
    public void close() {
        channel.shutdownNow();
        server.close();
    }
}
