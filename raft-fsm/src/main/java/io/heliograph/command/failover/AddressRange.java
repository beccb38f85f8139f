package io.heliograph.command.failover;

import com.google.common.net.InetAddresses;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * IPv4 addresses at which an administrator lets replicas join a cluster without naming each one.
 *
 * @param network the first address
 * @param prefixLength as in CIDR notation
 * @param dataCentre of all servers in it
 */
public record AddressRange(int network, int prefixLength, int port, String dataCentre) {

    /** The {@link io.heliograph.command.FormatLevel} that has introduced it. */
    public static final int LEVEL = 2;

    /** Any host with a valid certificate in a range can obtain the cluster's logins, so it should be small. */
    public static final int MIN_PREFIX_LENGTH = 16;

    private static final Pattern TEXT = Pattern.compile("([0-9.]{7,15})(?:/([0-9]{1,2}))?(:[0-9]{1,5})@(.+)");

    /**
     * Parses {@code ADDRESS[/LENGTH]:PORT@DC}.
     *
     * @throws IllegalArgumentException with a message that continues the name of the field
     */
    public static AddressRange parse(String text) {
        Matcher parts = TEXT.matcher(text);
        if (!parts.matches() || !InetAddresses.isInetAddress(parts.group(1))) {
            throw new IllegalArgumentException(
                    "should be IPv4 addresses with a port and a data centre, such as 10.1.8.0/28:3306@dc1, not '" + text
                            + "'");
        }
        int length = parts.group(2) == null ? Integer.SIZE : Integer.parseInt(parts.group(2));
        if (length < MIN_PREFIX_LENGTH || length > Integer.SIZE) {
            throw new IllegalArgumentException(
                    "needs a prefix length from " + MIN_PREFIX_LENGTH + " to 32 in '" + text + "'");
        }
        int address = number(parts.group(1));
        AddressRange range = new AddressRange(
                address & mask(length),
                length,
                HostPort.parse(parts.group(1) + parts.group(3)).port(),
                parts.group(4));
        if (range.network != address) {
            throw new IllegalArgumentException("has '" + text + "', which does not begin its range; write " + range);
        }
        return range;
    }

    /** False for every host name, because its owner can change its address. */
    public boolean contains(HostPort server) {
        String host = server.host();
        return server.port() == port
                && !host.contains(":")
                && InetAddresses.isInetAddress(host)
                && (number(host) & mask(prefixLength)) == network;
    }

    /** Its first and its last address. */
    public List<HostPort> bounds() {
        return List.of(new HostPort(text(network), port), new HostPort(text(network | ~mask(prefixLength)), port));
    }

    public boolean overlaps(AddressRange other) {
        return port == other.port
                && ((network ^ other.network) & mask(Math.min(prefixLength, other.prefixLength))) == 0;
    }

    /** The host of a MySQL account that covers it. */
    public String accountHost() {
        return prefixLength == Integer.SIZE ? text(network) : text(network) + "/" + text(mask(prefixLength));
    }

    private static int mask(int length) {
        return -1 << (Integer.SIZE - length);
    }

    private static int number(String address) {
        return InetAddresses.coerceToInteger(InetAddresses.forString(address));
    }

    private static String text(int address) {
        return InetAddresses.toAddrString(InetAddresses.fromInteger(address));
    }

    @Override
    public String toString() {
        return text(network) + "/" + prefixLength + ":" + port + "@" + dataCentre;
    }
}
