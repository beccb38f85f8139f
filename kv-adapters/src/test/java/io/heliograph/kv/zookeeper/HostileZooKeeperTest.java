package io.heliograph.kv.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.heliograph.kv.Deadline;
import io.heliograph.kv.Owner;
import io.heliograph.kv.ReadLimitExceededException;
import io.heliograph.kv.SmallHeap;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.testing.Patience;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.jute.BinaryOutputArchive;
import org.apache.jute.Record;
import org.apache.zookeeper.ClientCnxn;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.MultiResponse;
import org.apache.zookeeper.OpResult;
import org.apache.zookeeper.Watcher.Event.EventType;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.apache.zookeeper.proto.ConnectResponse;
import org.apache.zookeeper.proto.GetChildren2Response;
import org.apache.zookeeper.proto.GetDataResponse;
import org.apache.zookeeper.proto.ReplyHeader;
import org.apache.zookeeper.proto.WatcherEvent;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A server that speaks ZooKeeper's protocol, and tries to fill the client's heap. */
@Tag("stores")
@ExtendWith(SmallHeap.class)
class HostileZooKeeperTest {
    private static final Duration TIMEOUT = Patience.seconds(20);

    /** So long that no connection ends because it is idle. */
    private static final int SESSION_MILLIS = 600_000;

    private volatile DataOutputStream out;

    private interface Attack {
        void respond(int xid) throws IOException;
    }

    /** Accepts one connection. The attack responds to the requests of one type; all others succeed. */
    private ZooKeeperSettings serve(int type, Attack attack) throws IOException {
        ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        new Thread(() -> {
                    try (Socket socket = server.accept()) {
                        DataInputStream in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
                        out = new DataOutputStream(socket.getOutputStream());
                        in.skipNBytes(in.readInt());
                        send(new ConnectResponse(0, SESSION_MILLIS, 1, new byte[16], false));
                        while (true) {
                            ByteBuffer request = ByteBuffer.wrap(in.readNBytes(in.readInt()));
                            int xid = request.getInt();
                            if (request.getInt() == type) {
                                attack.respond(xid);
                            } else {
                                // only zeros, which are valid for each of the other types
                                send(ok(xid), new GetDataResponse(new byte[0], new Stat()));
                            }
                        }
                    } catch (IOException e) {
                        // the client has closed the connection
                    }
                })
                .start();
        return new ZooKeeperSettings(
                "test",
                new Owner("orders"),
                "127.0.0.1:" + server.getLocalPort(),
                ZooKeeperAccessSettings.OPEN,
                TIMEOUT);
    }

    private static ReplyHeader ok(int xid) {
        return new ReplyHeader(xid, 1, 0);
    }

    private synchronized void send(Record... parts) throws IOException {
        ByteArrayOutputStream packet = new ByteArrayOutputStream();
        for (Record part : parts) {
            part.serialize(BinaryOutputArchive.getArchive(packet), "");
        }
        out.writeInt(packet.size());
        packet.writeTo(out);
    }

    private void sendEvents(int count, EventType type, String path) throws IOException {
        for (int i = 0; i < count; i++) {
            send(
                    ok(ClientCnxn.NOTIFICATION_XID),
                    new WatcherEvent(type.getIntValue(), KeeperState.SyncConnected.getIntValue(), path));
        }
    }

    private void watch(Runnable onEvent) throws Exception {
        CountDownLatch started = new CountDownLatch(1);
        new ZooKeeperConnection(serve(OpCode.ping, xid -> send(ok(xid))))
                .watch(
                        List.of("/a"),
                        path -> {
                            if (path.equals("/a")) {
                                started.countDown();
                            } else {
                                onEvent.run();
                            }
                        },
                        Deadline.in(TIMEOUT));
        started.await();
    }

    @Test
    void when_a_node_has_millions_of_children_then_reads_exceed_the_limit_and_the_connection_stays() throws Exception {
        StoreAdapter store = ZooKeeperStoreAdapter.open(serve(
                OpCode.getChildren2,
                xid -> send(ok(xid), new GetChildren2Response(Collections.nCopies(3_000_000, "a"), new Stat()))));

        assertThatThrownBy(() -> store.read("")).isInstanceOf(ReadLimitExceededException.class);
        assertThatThrownBy(store::highestFence).isInstanceOf(ReadLimitExceededException.class);
        assertThat(store.owner()).contains("");
    }

    @Test
    void when_a_transaction_has_a_million_results_then_the_client_disconnects() throws Exception {
        MultiResponse response = new MultiResponse();
        Collections.nCopies(1_150_000, new OpResult.CreateResult("a")).forEach(response::add);
        StoreAdapter store = ZooKeeperStoreAdapter.open(serve(OpCode.multi, xid -> send(ok(xid), response)));

        assertThatThrownBy(store::adopt).hasMessageContaining("CONNECTIONLOSS");
    }

    @Test
    void when_events_arrive_while_none_is_handled_then_the_client_disconnects() throws Exception {
        watch(new CompletableFuture<>()::join);

        assertThatThrownBy(() -> sendEvents(3_000, EventType.NodeCreated, "/a/" + "b".repeat(100_000)))
                .isInstanceOf(IOException.class);
    }

    @Test
    void when_a_burst_of_events_is_handled_then_none_is_lost() throws Exception {
        CountDownLatch events = new CountDownLatch(20_000);
        watch(events::countDown);

        sendEvents(20_000, EventType.NodeCreated, "/a/b");

        assertThat(events.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void when_the_server_forges_changes_of_the_connection_state_then_the_client_disconnects() throws Exception {
        ZooKeeper client = new ZooKeeperConnection(serve(OpCode.sync, xid -> sendEvents(2, EventType.None, "")))
                .connected(Deadline.in(TIMEOUT));

        assertThat(AsyncResponse.sync(client, "/").code(Deadline.in(TIMEOUT))).isEqualTo(Code.CONNECTIONLOSS);
    }

    @Test
    void when_the_server_responds_only_with_pings_then_the_requests_are_released() throws Exception {
        ZooKeeper client = new ZooKeeperConnection(serve(OpCode.sync, xid -> {
                    if (xid % 1_000 == 0) {
                        send(ok(ClientCnxn.PING_XID));
                    }
                }))
                .connected(Deadline.in(TIMEOUT));

        AsyncResponse<Void> first = AsyncResponse.sync(client, "/");
        for (int i = 0; i < 55_000; i++) {
            AsyncResponse.sync(client, "/");
        }

        assertThat(first.code(Deadline.in(TIMEOUT))).isEqualTo(Code.CONNECTIONLOSS);
    }
}
