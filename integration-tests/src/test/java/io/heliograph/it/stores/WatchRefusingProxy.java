package io.heliograph.it.stores;

import io.heliograph.net.HostPort;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import org.apache.zookeeper.ZooDefs;

/** Makes a ZooKeeper refuse persistent watches, as versions before 3.6 do, by replacing the code of those requests. */
final class WatchRefusingProxy implements AutoCloseable {
    private static final int UNKNOWN_OPERATION = 9_999;
    private static final int OPERATION_OFFSET = 4;

    private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    private volatile boolean isRefusing = true;

    WatchRefusingProxy(HostPort server) throws IOException {
        inBackground(listener, () -> {
            while (true) {
                Socket client = listener.accept();
                Socket upstream = new Socket(server.host(), server.port());
                inBackground(client, () -> upstream.getInputStream().transferTo(client.getOutputStream()));
                inBackground(upstream, () -> forwardRequests(client, upstream));
            }
        });
    }

    String connectString() {
        return "127.0.0.1:" + listener.getLocalPort();
    }

    void permitWatches() {
        isRefusing = false;
    }

    private void forwardRequests(Socket client, Socket upstream) throws IOException {
        DataInputStream in = new DataInputStream(client.getInputStream());
        DataOutputStream out = new DataOutputStream(upstream.getOutputStream());
        while (true) {
            ByteBuffer request = ByteBuffer.allocate(in.readInt());
            in.readFully(request.array());
            if (isRefusing && request.getInt(OPERATION_OFFSET) == ZooDefs.OpCode.addWatch) {
                request.putInt(OPERATION_OFFSET, UNKNOWN_OPERATION);
            }
            out.writeInt(request.capacity());
            out.write(request.array());
        }
    }

    private interface Task {
        void run() throws IOException;
    }

    private static void inBackground(Closeable closedAtEnd, Task task) {
        Thread thread = new Thread(() -> {
            try (closedAtEnd) {
                task.run();
            } catch (IOException expected) {
                // one side has closed its socket
            }
        });
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
