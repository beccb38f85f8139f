package io.heliograph.net;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** Recognizes, without a lookup, hosts that mean something else on every machine. Threads: any. */
public final class HostLocal {

    /** RFC 6761, section 6.3, and the customary names in {@code /etc/hosts}. */
    private static final Pattern LOCALHOST = Pattern.compile(
            "(?i)((.*\\.)?localhost|localhost[46]?(\\.localdomain[46]?)?|ip6-(localhost|loopback))\\.?");

    private HostLocal() {}

    /** Whether the host is a name of {@code localhost}, or a loopback address. */
    public static boolean isLoopback(String host) {
        return LOCALHOST.matcher(host).matches() || isAddress(host, InetAddress::isLoopbackAddress);
    }

    /** As {@link #isLoopback}, but also true for a wildcard or a link-local address. */
    public static boolean matches(String host) {
        return isLoopback(host)
                || isAddress(host, address -> address.isAnyLocalAddress() || address.isLinkLocalAddress());
    }

    /** Whether the host is an IP address or {@code localhost}: it says itself which address is meant. */
    public static boolean isExplicit(String host) {
        return isAddress(host) || isLoopback(host);
    }

    /** Whether the host is an IP address, and so needs no lookup. */
    static boolean isAddress(String host) {
        return isAddress(host, address -> true);
    }

    /** An IPv4-mapped IPv6 address is tested as its IPv4 address. */
    private static boolean isAddress(String host, Predicate<InetAddress> test) {
        InetAddress address = NetUtil.createInetAddressFromIpAddressString(host);
        return address != null && test.test(address);
    }
}
