package io.heliograph.daemon.fakes;

import java.util.Map;
import java.util.concurrent.Callable;

/** A SOCKS proxy for the whole JVM that refuses connections. A test that uses it must be {@code @Isolated}. */
public final class DeadSocksProxy {

    private static final Map<String, String> PROPERTIES = Map.of(
            "socksProxyHost", "127.0.0.1", "socksProxyPort", "1", "socksNonProxyHosts", "", "http.nonProxyHosts", "");

    private DeadSocksProxy() {}

    /** Runs the action while the JVM has this proxy, for loopback addresses too. */
    public static <T> T during(Callable<T> action) throws Exception {
        PROPERTIES.forEach(System::setProperty);
        try {
            return action.call();
        } finally {
            PROPERTIES.keySet().forEach(System::clearProperty);
        }
    }
}
