package io.heliograph.it.servers;

import io.heliograph.testing.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Stands in for a database behind a proxy: sends its address to each client, then keeps the connection. */
public final class GreetingServer implements AutoCloseable {

    private final ServerSocket listener;
    private final Set<Socket> clients = ConcurrentHashMap.newKeySet();

    /**
     * @param host a loopback address
     */
    public GreetingServer(String host) {
        try {
            listener = new ServerSocket(FreePorts.next(), 200, InetAddress.getByName(host));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Thread thread = new Thread(this::accept, "greeting-" + address());
        thread.setDaemon(true);
        thread.start();
    }

    /** {@code host:port}. */
    public String address() {
        return listener.getInetAddress().getHostAddress() + ":" + listener.getLocalPort();
    }

    private void accept() {
        while (!listener.isClosed()) {
            try {
                Socket client = listener.accept();
                clients.add(client);
                Thread thread = new Thread(() -> serve(client), "greeting-client");
                thread.setDaemon(true);
                thread.start();
            } catch (IOException e) {
                // the server is closed
            }
        }
    }

    private void serve(Socket client) {
        try (client) {
            client.getOutputStream().write((address() + "\n").getBytes(StandardCharsets.UTF_8));
            client.getInputStream().read();
        } catch (IOException e) {
            // a health check, which resets its connection, or the server is closed
        } finally {
            clients.remove(client);
        }
    }

    @Override
    public void close() {
        try {
            listener.close();
            for (Socket client : clients) {
                client.close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
