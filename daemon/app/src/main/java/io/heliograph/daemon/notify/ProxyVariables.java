package io.heliograph.daemon.notify;

import io.heliograph.core.config.Configuration.Notifications;
import io.netty.handler.ipfilter.IpFilterRuleType;
import io.netty.handler.ipfilter.IpSubnetFilterRule;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import okhttp3.HttpUrl;

/** Reads {@code http_proxy}, {@code https_proxy} and {@code no_proxy}, in lower or upper case, as curl does. */
final class ProxyVariables {

    private ProxyVariables() {}

    /**
     * The proxy as the variable names it; {@link Notifications#NO_PROXY} if the host is exempt; empty if there is none.
     */
    static String proxyFor(HttpUrl url, Map<String, String> environment) {
        boolean isExempt = Stream.of(
                        get("no_proxy", environment).toLowerCase(Locale.ROOT).split("[,\\s]+"))
                .anyMatch(entry -> matches(entry, url));
        return isExempt ? Notifications.NO_PROXY : get(url.scheme() + "_proxy", environment);
    }

    private static String get(String name, Map<String, String> environment) {
        return environment
                .getOrDefault(name, environment.getOrDefault(name.toUpperCase(Locale.ROOT), ""))
                .strip();
    }

    /** An entry is {@code *}, a domain with its subdomains, {@code host:port}, an IP address, or a network. */
    private static boolean matches(String entry, HttpUrl url) {
        String[] network = entry.split("/", 2);
        InetAddress first = NetUtil.createInetAddressFromIpAddressString(network[0]);
        InetAddress address = NetUtil.createInetAddressFromIpAddressString(url.host());
        if (first != null && address != null && first.getClass() == address.getClass()) {
            int bits = Byte.SIZE * first.getAddress().length;
            int prefix = network.length == 2 && network[1].matches("\\d{1,3}") ? Integer.parseInt(network[1]) : bits;
            return new IpSubnetFilterRule(first, Math.min(prefix, bits), IpFilterRuleType.ACCEPT)
                    .matches(new InetSocketAddress(address, 0));
        }
        String suffix = "." + entry.replaceFirst("^\\*?\\.", "");
        return entry.equals("*")
                || (!entry.isEmpty()
                        && Stream.of("", ":" + url.port())
                                .anyMatch(port -> ("." + url.host() + port).endsWith(suffix)));
    }
}
