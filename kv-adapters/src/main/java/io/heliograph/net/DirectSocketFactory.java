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
 * <p>Threads: any.
 */
public final class DirectSocketFactory extends SocketFactory {

    @Override
    public Socket createSocket() {
        return new Socket(Proxy.NO_PROXY) {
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
