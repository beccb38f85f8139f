package io.heliograph.it.e2e.proxies;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;

/** A connection through a proxy to a {@link io.heliograph.it.servers.GreetingServer}. */
final class ProxyClient implements AutoCloseable {

    private static final int TIMEOUT_MILLIS = 2_000;

    private final Socket socket;
    private final BufferedReader reader;
    private final String master;

    private ProxyClient(Socket socket, BufferedReader reader, String master) {
        this.socket = socket;
        this.reader = reader;
        this.master = master;
    }

    /** Empty if the proxy rejects the connection. */
    static Optional<ProxyClient> connect(int port) {
        Socket socket = new Socket();
        try {
            socket.connect(new InetSocketAddress("127.0.0.1", port), TIMEOUT_MILLIS);
            socket.setSoTimeout(TIMEOUT_MILLIS);
            BufferedReader reader =
                    new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
            String greeting = reader.readLine();
            if (greeting != null) {
                return Optional.of(new ProxyClient(socket, reader, greeting));
            }
        } catch (IOException e) {
            // rejected
        }
        close(socket);
        return Optional.empty();
    }

    /** Address of the server behind the proxy for a new connection; empty if that is rejected. */
    static Optional<String> masterAt(int port) {
        return connect(port).map(client -> {
            client.close();
            return client.master();
        });
    }

    /** Address that the server sent. */
    String master() {
        return master;
    }

    /** Waits until the connection is closed; false if it stays open. */
    boolean isClosedWithin(Duration limit) {
        try {
            socket.setSoTimeout(Math.toIntExact(Math.max(1, limit.toMillis())));
            return reader.read() < 0;
        } catch (SocketTimeoutException e) {
            return false;
        } catch (IOException e) {
            return true;
        }
    }

    @Override
    public void close() {
        close(socket);
    }

    private static void close(Socket socket) {
        try {
            socket.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
