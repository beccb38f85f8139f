package io.heliograph.net;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Address of a database server or a node, for example {@code db1:3306} or {@code [2001:db8::1]:3306}.
 *
 * @param host host name or IP address, without brackets; 1 to {@value #MAX_HOST} characters
 * @param port 1 to 65535
 */
public record HostPort(String host, int port) {

    /** Maximum length of a host name (RFC 1035, section 2.3.4). */
    public static final int MAX_HOST = 253;

    private static final Pattern FORMAT = Pattern.compile("(?:\\[([^\\[\\]]+)]|([^\\[\\]]+)):([0-9]{1,9})");
    private static final Pattern HOST = Pattern.compile("[\\p{Alnum}_]([\\p{Alnum}._-]*[\\p{Alnum}_])?\\.?");

    /** @throws IllegalArgumentException if host or port is invalid */
    public HostPort {
        if (host.isEmpty() || host.length() > MAX_HOST) {
            throw new IllegalArgumentException("a host has 1 to " + MAX_HOST + " characters, not " + host.length());
        }
        if (!HOST.matcher(host).matches() && !isIpv6(host)) {
            throw new IllegalArgumentException("'" + sanitized(host) + "' is neither a host name nor an address");
        }
        if (port < 1 || port > 65535) {
            throw new IllegalArgumentException("port " + port + " is not between 1 and 65535");
        }
    }

    /**
     * Parses {@code host:port}. Accepts an IPv6 address without brackets and other hosts with brackets, because
     * failover tools send both.
     *
     * @throws IllegalArgumentException with one line that names the problem
     */
    public static HostPort parse(String text) {
        Matcher found = FORMAT.matcher(text);
        String host = !found.matches() ? "" : found.group(1) == null ? found.group(2) : found.group(1);
        if (host.isEmpty() || (host.contains(":") && !isIpv6(host))) {
            throw new IllegalArgumentException("'" + sanitized(text) + "' is not host:port, for example db1:3306");
        }
        return new HostPort(host, Integer.parseInt(found.group(3)));
    }

    /** RFC 4291, section 2.2: eight groups, of which one run of zero groups may be abbreviated as {@code ::}. */
    private static boolean isIpv6(String host) {
        String text = host.replaceFirst("(?<=:)[0-9]{1,3}(\\.[0-9]{1,3}){3}$", "0:0");
        String[] groups = text.split(":", -1);
        boolean isShort = text.contains("::");
        return text.matches("[0-9A-Fa-f]{0,4}(:[0-9A-Fa-f]{0,4})+")
                && text.indexOf("::") == text.lastIndexOf("::")
                && text.startsWith("::") == text.startsWith(":")
                && text.endsWith("::") == text.endsWith(":")
                && (isShort
                        ? groups.length <= (text.startsWith("::") || text.endsWith("::") ? 9 : 8)
                        : groups.length == 8);
    }

    private static String sanitized(String text) {
        String shown = text.length() <= 80 ? text : text.substring(0, 80) + "…";
        return shown.replaceAll("\\p{Cntrl}", "?");
    }

    /**
     * The generated method is several times slower without the optimizing compiler, and addresses are the keys of most
     * maps.
     */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof HostPort address
                && hashCode() == address.hashCode()
                && port == address.port
                && host.equals(address.host);
    }

    @Override
    public int hashCode() {
        return 31 * host.hashCode() + port;
    }

    /** Returns {@code host:port}, with brackets around an IPv6 address. */
    @Override
    public String toString() {
        return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
    }
}
