package io.heliograph.daemon.masters;

import io.heliograph.net.NameLookup;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the IPv4 and the IPv6 address of database hosts. If a host has several of one kind, takes the lowest, so that the
 * result does not depend on their order.
 */
public final class AddressResolver implements AutoCloseable {

    /**
     * The addresses of a host.
     *
     * @param ipv4 empty for none
     * @param ipv6 empty for none
     */
    record ResolvedAddresses(String ipv4, String ipv6) {
        static final ResolvedAddresses NONE = new ResolvedAddresses("", "");

        @Override
        public String toString() {
            return ipv4.isEmpty() || ipv6.isEmpty() ? ipv4 + ipv6 : ipv4 + " and " + ipv6;
        }
    }

    private static final Logger LOG = LoggerFactory.getLogger(AddressResolver.class);

    private final NameLookup names;

    public AddressResolver() {
        this(InetAddress::getAllByName);
    }

    AddressResolver(NameLookup.Resolver resolver) {
        this.names = new NameLookup(resolver);
    }

    /**
     * Resolves hosts in parallel.
     *
     * @param timeout for all hosts together
     * @return the addresses by host: {@link ResolvedAddresses#NONE} if the host does not exist, empty if the lookup failed
     *     or timed out
     */
    Map<String, Optional<ResolvedAddresses>> resolve(Collection<String> hosts, Duration timeout) {
        Map<String, CompletableFuture<Optional<ResolvedAddresses>>> lookups = new LinkedHashMap<>();
        hosts.forEach(host -> lookups.computeIfAbsent(host, name -> lookUp(name, timeout)));
        Map<String, Optional<ResolvedAddresses>> resolved = new HashMap<>();
        lookups.forEach((host, lookup) -> resolved.put(host, lookup.join()));
        return resolved;
    }

    /** As {@link #resolve}, for one host and without blocking. Never fails. */
    CompletableFuture<Optional<ResolvedAddresses>> lookUp(String host, Duration timeout) {
        return names.resolve(host, timeout).handle((found, failure) -> {
            if (failure == null) {
                return Optional.of(lowest(found));
            }
            if (failure instanceof UnknownHostException || failure.getCause() instanceof UnknownHostException) {
                return Optional.of(ResolvedAddresses.NONE);
            }
            LOG.warn("Cannot resolve {} in time", host);
            return Optional.empty();
        });
    }

    private static ResolvedAddresses lowest(List<InetAddress> addresses) {
        String ipv4 = "";
        String ipv6 = "";
        for (InetAddress address : addresses) {
            String text = address.getHostAddress();
            if (address instanceof Inet4Address && (ipv4.isEmpty() || text.compareTo(ipv4) < 0)) {
                ipv4 = text;
            } else if (address instanceof Inet6Address) {
                String withoutZone = text.replaceFirst("%.*", "");
                ipv6 = ipv6.isEmpty() || withoutZone.compareTo(ipv6) < 0 ? withoutZone : ipv6;
            }
        }
        return new ResolvedAddresses(ipv4, ipv6);
    }

    @Override
    public void close() {
        names.close();
    }
}
