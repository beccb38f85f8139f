package io.heliograph.core.layout;

import io.heliograph.command.Master;
import io.heliograph.net.HostPort;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * What the keys of a store say about a master. A layout need not contain everything.
 *
 * @param values by placeholder of {@link ValueTemplate}, without {@code alias}
 */
public record StoredMaster(Map<String, String> values) {

    private static final Pattern IPV4 = Pattern.compile("(\\d{1,3}\\.){3}\\d{1,3}");

    /** As a node publishes it: not abbreviated, and without a zone. */
    private static final Pattern IPV6 = Pattern.compile("(\\p{XDigit}{1,4}:){7}\\p{XDigit}{1,4}");

    /** Whether the keys name no server. */
    public boolean isBlank() {
        return Stream.of("master", "host", "ipv4", "ipv6")
                .allMatch(name -> values.getOrDefault(name, "").isEmpty());
    }

    /** Whether the keys have the values that this master would give them. */
    public boolean matches(Master master) {
        return !isBlank()
                && values.entrySet().stream()
                        .allMatch(each ->
                                ValueTemplate.valueOf(each.getKey(), "", master).equals(each.getValue()));
    }

    /** Empty if the keys lack the host or the port. */
    public Optional<HostPort> address() {
        try {
            return Optional.of(
                    values.containsKey("master")
                            ? HostPort.parse(values.get("master"))
                            : new HostPort(
                                    values.getOrDefault("host", ""),
                                    Integer.parseInt(values.getOrDefault("port", ""))));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    /**
     * Empty if the keys contradict each other, have an invalid IP address, or lack the address or the IPv4 address,
     * which other stores need.
     */
    public Optional<Master> master() {
        return address()
                .filter(unused -> values.containsKey("ipv4"))
                .map(address -> new Master(address, values.getOrDefault("ipv4", ""), values.getOrDefault("ipv6", "")))
                .filter(master ->
                        master.ipv4().isEmpty() || IPV4.matcher(master.ipv4()).matches())
                .filter(master ->
                        master.ipv6().isEmpty() || IPV6.matcher(master.ipv6()).matches())
                .filter(this::matches);
    }
}
