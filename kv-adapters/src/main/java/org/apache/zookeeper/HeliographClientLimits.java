package org.apache.zookeeper;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.apache.jute.Index;
import org.apache.jute.InputArchive;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.client.ZKClientConfig;
import org.apache.zookeeper.common.PathUtils;
import org.apache.zookeeper.data.Stat;
import org.apache.zookeeper.proto.GetChildren2Request;
import org.apache.zookeeper.proto.GetChildren2Response;
import org.apache.zookeeper.proto.ReplyHeader;
import org.apache.zookeeper.proto.RequestHeader;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory that a server can make ZooKeeper's client use. The client limits the size of a packet, but neither
 * what a packet decodes to, nor its queues. If a socket finds a limit exceeded, the client disconnects and reconnects.
 *
 * <p>This class is in ZooKeeper's package because the methods of the client's sockets are package-private.
 */
@NullMarked
public final class HeliographClientLimits {

    /** For each packet but a node's data or children. The results of a transaction decode to six times their size. */
    private static final int MAX_PACKET_BYTES = 2 << 20;

    /** After so many bytes, the socket waits for the event thread. */
    private static final int MAX_UNHANDLED_BYTES = 1 << 20;

    /** Approximate memory for a queued event in addition to its packet. */
    private static final int EVENT_BYTES = 256;

    private static final int MAX_WAIT_SECONDS = 2;

    /** A request stays queued after its caller's timeout. The largest batch sends about 6,000 requests at once. */
    private static final int MAX_PENDING_REQUESTS = 50_000;

    /** The type of an event follows the xid, the zxid and the error code. */
    private static final int EVENT_TYPE_OFFSET = 16;

    private volatile @Nullable ClientCnxn connection;
    private volatile @Nullable Queue<ClientCnxn.Packet> pending;
    private @Nullable ByteBuffer previous;
    private long unhandledBytes;

    private HeliographClientLimits() {}

    /** The value of {@link ZKClientConfig#ZOOKEEPER_CLIENT_CNXN_SOCKET} without TLS. */
    public static final class NioSocket extends ClientCnxnSocketNIO {
        private final HeliographClientLimits limits = new HeliographClientLimits();

        NioSocket(ZKClientConfig config) throws IOException {
            super(config);
        }

        @Override
        void doTransport(int waitMillis, Queue<ClientCnxn.Packet> pending, ClientCnxn connection)
                throws IOException, InterruptedException {
            limits.attach(pending, connection);
            super.doTransport(waitMillis, pending, connection);
        }

        @Override
        void readLength() throws IOException {
            limits.check(incomingBuffer.getInt(0));
            super.readLength();
            limits.count(incomingBuffer);
        }
    }

    /** The value of {@link ZKClientConfig#ZOOKEEPER_CLIENT_CNXN_SOCKET} with TLS. */
    public static final class NettySocket extends ClientCnxnSocketNetty {
        private final HeliographClientLimits limits = new HeliographClientLimits();

        NettySocket(ZKClientConfig config) throws IOException {
            super(config);
        }

        @Override
        void doTransport(int waitMillis, Queue<ClientCnxn.Packet> pending, ClientCnxn connection)
                throws IOException, InterruptedException {
            limits.attach(pending, connection);
            super.doTransport(waitMillis, pending, connection);
        }

        @Override
        void readLength() throws IOException {
            limits.check(incomingBuffer.getInt(0));
            super.readLength();
            limits.count(incomingBuffer);
        }
    }

    private void attach(Queue<ClientCnxn.Packet> requests, ClientCnxn owner) {
        pending = requests;
        connection = owner;
    }

    private synchronized void count(ByteBuffer packet) {
        previous = packet;
        unhandledBytes += EVENT_BYTES + packet.capacity();
    }

    /** Called before a packet is read. The client has then decoded the previous packet. */
    private synchronized void check(int length) throws IOException {
        ByteBuffer last = previous;
        previous = null;
        if (last != null && isStateEvent(last)) {
            throw new IOException("the server has sent an event about the client's own state");
        }
        if (unhandledBytes > MAX_UNHANDLED_BYTES) {
            awaitEventThread();
            unhandledBytes = 0;
        }
        int type = OpCode.notification;
        Queue<ClientCnxn.Packet> requests = pending;
        if (requests != null) {
            // the client guards this queue with the queue's own monitor
            synchronized (requests) {
                if (requests.size() > MAX_PENDING_REQUESTS) {
                    throw new IOException("too many requests have no response");
                }
                type = requests.isEmpty()
                        ? type
                        : requests.element().requestHeader.getType();
            }
        }
        if (length > MAX_PACKET_BYTES && type != OpCode.getChildren2 && type != OpCode.getData) {
            throw new IOException("a packet of " + length + " bytes is too large");
        }
    }

    /** Only the client itself creates these events. Curator reacts to each by queuing more requests. */
    private static boolean isStateEvent(ByteBuffer packet) {
        return packet.limit() >= EVENT_TYPE_OFFSET + Integer.BYTES
                && packet.getInt(0) == ClientCnxn.NOTIFICATION_XID
                && packet.getInt(EVENT_TYPE_OFFSET) == Watcher.Event.EventType.None.getIntValue();
    }

    private void awaitEventThread() throws IOException {
        CountDownLatch handled = new CountDownLatch(1);
        ClientCnxn owner = connection;
        if (owner != null) {
            owner.queueCallback((AsyncCallback.VoidCallback) (rc, path, context) -> handled.countDown(), 0, "/", null);
        }
        try {
            if (!handled.await(MAX_WAIT_SECONDS, TimeUnit.SECONDS)) {
                throw new IOException("events arrive faster than they are handled");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException(e);
        }
    }

    /**
     * Lists the children of a node asynchronously, and stops decoding at the first name that is refused. The callback
     * then gets null for the names and the metadata. Any thread may call this.
     *
     * @param client without a chroot
     * @param accept called for each name, on the client's I/O thread
     * @throws IllegalArgumentException if the path is invalid
     */
    public static void getChildren(
            ZooKeeper client, String path, Predicate<String> accept, AsyncCallback.Children2Callback callback) {
        PathUtils.validatePath(path);
        GetChildren2Response response = new GetChildren2Response() {
            @Override
            public void deserialize(InputArchive in, String tag) throws IOException {
                List<String> names = new ArrayList<>();
                for (Index index = in.startVector("children"); index != null && !index.done(); index.incr()) {
                    String name = in.readString("name");
                    if (name == null) {
                        throw new IOException("a child has no name");
                    } else if (!accept.test(name)) {
                        return;
                    }
                    names.add(name);
                }
                setChildren(names);
                setStat(new Stat());
                in.readRecord(getStat(), "stat");
            }
        };
        client.cnxn.queuePacket(
                new RequestHeader(0, OpCode.getChildren2),
                new ReplyHeader(),
                new GetChildren2Request(path, false),
                response,
                callback,
                path,
                path,
                null,
                null);
    }
}
