package io.heliograph.testing;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;

/**
 * Hands out free ports of 127.0.0.1; thread-safe.
 *
 * <p>The ports are below the ephemeral range, so that no outgoing connection takes the port of a server that is down.
 * No port is handed out twice, not even by JVMs that run side by side: a JVM claims a block of ports by listening on
 * the first of them until it exits.
 */
public final class FreePorts {

    private static final int FIRST = 12_000;
    private static final int END = 32_000;
    private static final int BLOCK = 100;

    /** Referenced, because the garbage collector would close them. */
    private static final List<ServerSocket> CLAIMS = new ArrayList<>();

    private static int next = FIRST;

    private FreePorts() {}

    /**
     * Returns a port that is free for both TCP and UDP.
     *
     * @throws IllegalStateException if every block is used up or claimed
     */
    public static synchronized int next() {
        while (next < END) {
            int port = next++;
            if (port % BLOCK == 0) {
                if (!claim(port)) {
                    next = port + BLOCK;
                }
            } else if (isFree(port)) {
                return port;
            }
        }
        throw new IllegalStateException("no free port on 127.0.0.1 between " + FIRST + " and " + END);
    }

    /** Returns {@code 127.0.0.1:port} with the {@link #next} port. */
    public static String nextAddress() {
        return "127.0.0.1:" + next();
    }

    private static boolean claim(int port) {
        try {
            CLAIMS.add(new ServerSocket(port, 1, InetAddress.getLoopbackAddress()));
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private static boolean isFree(int port) {
        InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
        try (ServerSocket tcp = new ServerSocket();
                DatagramSocket udp = new DatagramSocket(null)) {
            tcp.setReuseAddress(true);
            tcp.bind(address);
            udp.bind(address);
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
