package io.heliograph.it.e2e.group;

import io.heliograph.testing.Patience;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Opens 250 connections per second to each of several ports. Half of them stay silent, the others send random bytes or
 * an incomplete TLS handshake.
 */
final class ConnectionFlood implements AutoCloseable {

    /** Open connections per port. */
    private static final int OPEN_PER_PORT = 500;

    private static final int PER_INTERVAL = 5;
    private static final int INTERVAL_MILLIS = 20;
    private static final byte[] INCOMPLETE_HANDSHAKE = {22, 3, 1, 2, 0, 1};

    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    private final Deque<Socket> open = new ArrayDeque<>();
    private final AtomicInteger connections = new AtomicInteger();
    private final Random random = new Random(20261123);
    private int ports;

    /** Opens all connections to one more port, and replaces them continuously. */
    void start(String address) {
        int port = Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
        thread.execute(() -> {
            ports++;
            connect(port, OPEN_PER_PORT);
        });
        thread.scheduleAtFixedRate(
                () -> connect(port, PER_INTERVAL), INTERVAL_MILLIS, INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** Number of attempts to connect so far. */
    int connections() {
        return connections.get();
    }

    private void connect(int port, int count) {
        for (int i = 0; i < count; i++) {
            try {
                connections.incrementAndGet();
                Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
                open.add(socket);
                byte[] bytes = new byte[random.nextInt(500)];
                random.nextBytes(bytes);
                switch (random.nextInt(4)) {
                    case 0 -> socket.getOutputStream().write(bytes);
                    case 1 -> socket.getOutputStream().write(INCOMPLETE_HANDSHAKE);
                    default -> socket.setTcpNoDelay(true);
                }
            } catch (IOException e) {
                // the port rejects connections when it has too many
            } finally {
                while (open.size() > ports * OPEN_PER_PORT) {
                    close(open.remove());
                }
            }
        }
    }

    private static void close(Socket socket) {
        try {
            socket.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() throws InterruptedException {
        thread.shutdown();
        if (!thread.awaitTermination(Patience.seconds(20).toSeconds(), TimeUnit.SECONDS)) {
            throw new IllegalStateException("the connection flood did not stop");
        }
        open.forEach(ConnectionFlood::close);
    }
}
