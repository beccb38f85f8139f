package io.heliograph.net;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketAddress;
import javax.net.SocketFactory;

/**
 * Creates sockets that ignore the JVM's SOCKS proxy ({@code -DsocksProxyHost}). JDBC drivers load this class by name.
 * They and OkHttp ask only for unconnected sockets; the other methods throw {@link UnsupportedOperationException}.
 *
 * <p>The sockets have {@code TCP_NODELAY}, which OkHttp does not set. With Nagle's algorithm, the end of a request that
 * takes several writes waits for the server's delayed ACK, 40 ms on Linux (RFC 1122, 4.2.3.2 and 4.2.3.4).
 *
 * <p>Threads: any.
 */
public final class DirectSocketFactory extends SocketFactory {

    @Override
    public Socket createSocket() throws IOException {
        Socket socket = new Socket(Proxy.NO_PROXY) {
            /** PostgreSQL's driver leaves the name lookup to the SOCKS proxy if the JVM has one. */
            @Override
            public void connect(SocketAddress to, int timeoutMillis) throws IOException {
                super.connect(
                        to instanceof InetSocketAddress name && name.isUnresolved()
                                ? new InetSocketAddress(name.getHostString(), name.getPort())
                                : to,
                        timeoutMillis);
            }
        };
        socket.setTcpNoDelay(true);
        return socket;
    }

    @Override
    public Socket createSocket(String host, int port) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress localHost, int localPort) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Socket createSocket(InetAddress host, int port) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Socket createSocket(InetAddress host, int port, InetAddress localHost, int localPort) {
        throw new UnsupportedOperationException();
    }
}
