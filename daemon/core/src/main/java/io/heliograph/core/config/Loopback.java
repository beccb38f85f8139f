package io.heliograph.core.config;

import io.heliograph.net.HostPort;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.stream.Stream;

/** Recognizes addresses that only this machine can reach. */
public final class Loopback {

    private Loopback() {}

    /**
     * @param listen {@code host:port}
     * @return whether every address of the host is a loopback address; false when it cannot be resolved
     */
    public static boolean isLoopback(String listen) {
        try {
            return Stream.of(InetAddress.getAllByName(HostPort.parse(listen).host()))
                    .allMatch(InetAddress::isLoopbackAddress);
        } catch (UnknownHostException | IllegalArgumentException e) {
            return false;
        }
    }
}
