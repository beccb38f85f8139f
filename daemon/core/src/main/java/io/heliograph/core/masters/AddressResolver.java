package io.heliograph.core.masters;

import io.heliograph.command.Master;
import io.heliograph.net.HostLocal;
import io.heliograph.net.NameLookup;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the IPv4 and the IPv6 address of database hosts. If a host has several of one kind, takes the lowest, so that
 * the result does not depend on their order; a {@link HostLocal} one only if there is no other. The result is this
 * machine's view: {@link MasterAddresses} decides what is published.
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

        static ResolvedAddresses of(Master master) {
            return new ResolvedAddresses(master.ipv4(), master.ipv6());
        }

        /** Without the addresses that other machines cannot use. */
        ResolvedAddresses routable() {
            return new ResolvedAddresses(HostLocal.matches(ipv4) ? "" : ipv4, HostLocal.matches(ipv6) ? "" : ipv6);
        }

        /**
         * Whether the address that clients prefer, IPv4 if there is one, is valid only on the machine that resolved it.
         */
        boolean isHostLocal() {
            return HostLocal.matches(preferred());
        }

        String preferred() {
            return ipv4.isEmpty() ? ipv6 : ipv4;
        }

        @Override
        public String toString() {
            return ipv4.isEmpty() || ipv6.isEmpty() ? ipv4 + ipv6 : ipv4 + " and " + ipv6;
        }
    }

    private static final Logger LOG = LoggerFactory.getLogger(AddressResolver.class);

    private final NameLookup names;

    public AddressResolver(NameLookup.Resolver resolver) {
        this.names = new NameLookup(resolver);
    }

    /**
     * Resolves hosts in parallel.
     *
     * @param timeout for all hosts together
     * @return the addresses by host: {@link ResolvedAddresses#NONE} if the host does not exist, empty if the lookup
     *     failed or timed out
     */
    Map<String, Optional<ResolvedAddresses>> resolve(Collection<String> hosts, Duration timeout) {
        return lookUp(hosts, timeout).join();
    }

    /** As {@link #resolve}, without blocking. Never fails. */
    CompletableFuture<Map<String, Optional<ResolvedAddresses>>> lookUp(Collection<String> hosts, Duration timeout) {
        Map<String, CompletableFuture<Optional<ResolvedAddresses>>> lookups = new HashMap<>();
        hosts.forEach(host -> lookups.computeIfAbsent(host, name -> lookUp(name, timeout)));
        return CompletableFuture.allOf(lookups.values().toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> {
                    Map<String, Optional<ResolvedAddresses>> resolved = new HashMap<>();
                    lookups.forEach((host, lookup) -> resolved.put(host, lookup.join()));
                    return resolved;
                });
    }

    private CompletableFuture<Optional<ResolvedAddresses>> lookUp(String host, Duration timeout) {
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
        return new ResolvedAddresses(lowest(addresses, Inet4Address.class), lowest(addresses, Inet6Address.class));
    }

    private static String lowest(List<InetAddress> addresses, Class<? extends InetAddress> family) {
        return addresses.stream()
                .filter(family::isInstance)
                .map(address -> address.getHostAddress().replaceFirst("%.*", ""))
                .min(Comparator.comparing(HostLocal::matches).thenComparing(Comparator.naturalOrder()))
                .orElse("");
    }

    @Override
    public void close() {
        names.close();
    }
}
