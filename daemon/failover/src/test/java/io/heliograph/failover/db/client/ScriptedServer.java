package io.heliograph.failover.db.client;

import static io.heliograph.failover.db.client.HostileServerTest.join;
import static io.heliograph.failover.db.client.HostileServerTest.mysqlPacket;
import static io.heliograph.failover.db.client.HostileServerTest.text;
import static org.awaitility.Awaitility.await;

import io.heliograph.net.HostPort;
import io.heliograph.testing.Patience;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;

/** A database server that runs a test's script for each connection, and records what its clients send. */
final class ScriptedServer implements AutoCloseable {

    /** Offers every capability of the first 20 but TLS and compression. */
    private static final byte[] GREETING = join(
            text("\n10.11.1-MariaDB\0"),
            new byte[4],
            text("12345678\0\337\367\55\2\0\17\0\25"),
            new byte[10],
            text("123456789012\0mysql_native_password\0"));

    interface Script {
        void run(Peer client) throws IOException;
    }

    /** One connection. */
    final class Peer {
        private final Socket socket;

        private Peer(Socket socket) {
            this.socket = socket;
        }

        void send(byte[] bytes) throws IOException {
            socket.getOutputStream().write(bytes);
        }

        byte[] read(int length) throws IOException {
            byte[] bytes = new byte[length];
            new DataInputStream(socket.getInputStream()).readFully(bytes);
            received.writeBytes(bytes);
            return bytes;
        }

        /** Returns the payload of a MySQL packet. */
        String readPacket() throws IOException {
            return new String(
                    read(Integer.reverseBytes(ByteBuffer.wrap(read(4)).getInt()) & 0xFFFFFF),
                    StandardCharsets.ISO_8859_1);
        }

        /** Ends the connection as a process that dies does: with a reset if it has not read everything. */
        void close(boolean resets) throws IOException {
            socket.setSoLinger(resets, 0);
            socket.close();
        }

        /** Returns when the client has sent its user name. */
        void greet() throws IOException {
            send(mysqlPacket(0, GREETING));
            readPacket();
        }
    }

    private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final ByteArrayOutputStream received = new ByteArrayOutputStream();
    private final ExecutorService threads = Executors.newCachedThreadPool(new DefaultThreadFactory("scripted", true));
    private final AtomicInteger ended = new AtomicInteger();

    /** After the script, a connection stays silent until the client closes it. */
    ScriptedServer(Script script) throws IOException {
        threads.execute(() -> {
            try {
                while (true) {
                    Socket client = listener.accept();
                    threads.execute(() -> serve(client, script));
                }
            } catch (IOException e) {
                threads.shutdown(); // the test is over
            }
        });
    }

    private void serve(Socket client, Script script) {
        try (client) {
            script.run(new Peer(client));
            client.getInputStream().transferTo(received);
        } catch (IOException e) {
            // the client has closed the connection
        } finally {
            ended.incrementAndGet();
        }
    }

    HostPort address() {
        return new HostPort("127.0.0.1", listener.getLocalPort());
    }

    /** Waits for the end of the first connection. */
    String received() {
        await().atMost(Patience.seconds(10)).until(() -> ended.get() > 0);
        return received.toString(StandardCharsets.ISO_8859_1);
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
