package io.heliograph.it.daemon;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Makes a listening port drop new connections, without root: the kernel drops attempts to connect while the accept
 * queue is full, so this class fills the queue with its own connections.
 */
final class FullBacklog implements AutoCloseable {
    /** Backlog that the listener must have: enough for a burst, and quick to fill. */
    static final int SIZE = 8;

    private static final int CONNECT_MILLIS = 150;
    private static final int MAX_FILLERS = 64;

    private final ServerSocket listener;
    private final List<Socket> fillers = new ArrayList<>();
    private final Set<Integer> fillerPorts = new HashSet<>();

    FullBacklog(ServerSocket listener) {
        this.listener = listener;
    }

    int port() {
        return listener.getLocalPort();
    }

    /** Fills the queue. The listener must not accept meanwhile. */
    synchronized void fill() {
        boolean full = false;
        while (!full && fillers.size() < MAX_FILLERS) {
            Socket filler = new Socket();
            try {
                filler.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
                fillerPorts.add(filler.getLocalPort());
                filler.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port()), CONNECT_MILLIS);
                fillers.add(filler);
            } catch (IOException e) {
                full = true;
                TcpRelay.closeQuietly(filler);
            }
        }
    }

    /** Closes the connections in the queue. */
    synchronized void drain() {
        fillers.forEach(TcpRelay::closeQuietly);
        fillers.clear();
    }

    /** Whether this accepted connection is one that filled the queue. */
    synchronized boolean isFiller(Socket accepted) {
        return fillerPorts.remove(accepted.getPort());
    }

    @Override
    public synchronized void close() {
        drain();
        TcpRelay.closeQuietly(listener);
    }
}
