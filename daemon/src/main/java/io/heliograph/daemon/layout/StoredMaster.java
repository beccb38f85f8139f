package io.heliograph.daemon.layout;

import io.heliograph.command.Master;
import io.heliograph.net.HostPort;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What the keys of a store say about a master. A layout need not contain everything.
 *
 * @param values by placeholder of {@link ValueTemplate}, without {@code alias}
 */
public record StoredMaster(Map<String, String> values) {

    /** Whether the keys name no server. */
    public boolean isBlank() {
        return Stream.of("master", "host", "ipv4", "ipv6")
                .allMatch(name -> values.getOrDefault(name, "").isEmpty());
    }

    /** Whether the keys have the values that this master would give them. */
    public boolean matches(Master master) {
        return !isBlank()
                && values.entrySet().stream().allMatch(each -> ValueTemplate.valueOf(each.getKey(), "", master)
                        .equals(each.getValue()));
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

    /** Empty if the keys contradict each other, or lack the address or the IPv4 address, which other stores need. */
    public Optional<Master> master() {
        return address()
                .filter(unused -> values.containsKey("ipv4"))
                .map(address -> new Master(address, values.getOrDefault("ipv4", ""), values.getOrDefault("ipv6", "")))
                .filter(this::matches);
    }
}
