package io.heliograph.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import org.junit.jupiter.api.Test;

class DirectSocketFactoryTest {

    @Test
    void when_a_socket_is_connected_then_it_sends_without_waiting_for_acks() throws IOException {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                Socket socket = new DirectSocketFactory().createSocket()) {
            socket.connect(server.getLocalSocketAddress());

            assertThat(socket.getTcpNoDelay()).isTrue();
        }
    }
}
