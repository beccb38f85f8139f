package io.heliograph.kv.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.etcd.jetcd.api.KeyValue;
import io.etcd.jetcd.api.RangeResponse;
import io.etcd.jetcd.api.ResponseOp;
import io.etcd.jetcd.api.TxnResponse;
import io.etcd.jetcd.api.WatchResponse;
import io.grpc.HandlerRegistry;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.heliograph.kv.Entry;
import io.heliograph.kv.Owner;
import io.heliograph.kv.ReadLimitExceededException;
import io.heliograph.kv.Revision;
import io.heliograph.kv.SmallHeap;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.WriteSet;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Responses that are within the read limit, but need many times their size in memory. */
@Tag("stores")
@ExtendWith(SmallHeap.class)
class HostileEtcdTest {
    private static final Duration TIMEOUT = Patience.seconds(20);
    private static final List<WriteSet> BATCH = List.of(new WriteSet(new Revision(1), List.of(new Entry("a", "b"))));

    private static final MethodDescriptor.Marshaller<InputStream> RAW = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(InputStream value) {
            return value;
        }

        @Override
        public InputStream parse(InputStream stream) {
            return stream;
        }
    };

    /** @param responses by the name of the method; other methods get an empty message */
    private static StoreAdapter serve(Map<String, ByteString> responses) throws IOException {
        Server server = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                .fallbackHandlerRegistry(new HandlerRegistry() {
                    @Override
                    public ServerMethodDefinition<?, ?> lookupMethod(String name, String authority) {
                        return method(name, responses.getOrDefault(name.split("/")[1], ByteString.EMPTY));
                    }
                })
                .build()
                .start();
        return EtcdStoreAdapter.open(new EtcdSettings(
                "test",
                new Owner("orders"),
                List.of("http://127.0.0.1:" + server.getPort()),
                "",
                "u",
                "p",
                null,
                TIMEOUT));
    }

    private static ServerMethodDefinition<?, ?> method(String name, ByteString response) {
        return ServerMethodDefinition.create(
                MethodDescriptor.newBuilder(RAW, RAW)
                        .setFullMethodName(name)
                        .setType(MethodDescriptor.MethodType.UNKNOWN)
                        .build(),
                (call, headers) -> {
                    call.sendHeaders(new Metadata());
                    call.sendMessage(response.newInput());
                    call.close(Status.OK, new Metadata());
                    return new ServerCall.Listener<>() {};
                });
    }

    private static ByteString field(int number, ByteString content) {
        return UnknownFieldSet.newBuilder()
                .addField(
                        number,
                        UnknownFieldSet.Field.newBuilder()
                                .addLengthDelimited(content)
                                .build())
                .build()
                .toByteString();
    }

    /** Repeats two bytes to 15 MB. */
    private static ByteString flood(ByteString pair) {
        return ByteString.copyFrom(Collections.nCopies(1_000, ByteString.copyFrom(Collections.nCopies(7_500, pair))));
    }

    private static ByteString range(ByteString content) {
        return field(TxnResponse.RESPONSES_FIELD_NUMBER, field(ResponseOp.RESPONSE_RANGE_FIELD_NUMBER, content));
    }

    private static ByteString entry(String key, ByteString value) {
        return range(RangeResponse.newBuilder()
                .addKvs(KeyValue.newBuilder()
                        .setKey(ByteString.copyFromUtf8(key))
                        .setValue(value))
                .build()
                .toByteString());
    }

    @Test
    void when_a_range_has_millions_of_empty_keys_then_each_call_fails() throws Exception {
        StoreAdapter store =
                serve(Map.of("Txn", range(flood(field(RangeResponse.KVS_FIELD_NUMBER, ByteString.EMPTY)))));

        assertThatThrownBy(() -> store.read("")).isInstanceOf(ReadLimitExceededException.class);
        assertThatThrownBy(() -> store.readKeys(List.of("a"))).isInstanceOf(ReadLimitExceededException.class);
        assertThatThrownBy(store::owner).isInstanceOf(ReadLimitExceededException.class);
        assertThatThrownBy(store::highestFence).isInstanceOf(ReadLimitExceededException.class);
        assertThat(store.deliver(BATCH).get(0).toString()).contains("read limit");
    }

    @Test
    void when_a_watch_gets_millions_of_empty_events_then_it_has_a_problem() throws Exception {
        StoreAdapter store = serve(Map.of("Watch", flood(field(WatchResponse.EVENTS_FIELD_NUMBER, ByteString.EMPTY))));

        store.watch(List.of("a"), key -> {});

        await().atMost(TIMEOUT).untilAsserted(() -> {
            store.ping();
            assertThat(store.watchProblem()).contains("read limit");
        });
    }

    @Test
    void when_responses_have_millions_of_unknown_fields_then_they_are_skipped() throws Exception {
        // the start and the end of a group with the field number 15
        ByteString groups = flood(ByteString.fromHex("7b7c"));

        assertThat(serve(Map.of("Authenticate", groups, "Txn", range(groups))).read(""))
                .isEmpty();
    }

    /** Any client of a real etcd can write this key. */
    @Test
    void when_a_key_has_very_many_segments_then_it_is_read() throws Exception {
        assertThat(serve(Map.of("Txn", entry("a/".repeat(200_000), ByteString.EMPTY)))
                        .read(""))
                .hasSize(1);
    }

    @Test
    void when_the_owner_is_huge_and_not_text_then_the_write_is_rejected() throws Exception {
        StoreAdapter store = serve(Map.of("Txn", entry(Owner.KEY, flood(ByteString.fromHex("ff01")))));

        assertThat(store.owner().flatMap(Owner::parse)).isEmpty();
        assertThat(store.deliver(BATCH).get(0)).isInstanceOf(StoreResult.Rejected.class);
    }
}
