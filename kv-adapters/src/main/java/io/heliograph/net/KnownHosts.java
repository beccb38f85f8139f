package io.heliograph.net;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Remembers the addresses of the hosts that a node must reach while DNS is down. DNS is asked first. If it fails or is
 * slow, a kept host has the addresses of its last answer. Other hosts are never remembered.
 *
 * <p>Java does not tell a name that was deleted from a name server that is down, so both cases are treated alike.
 *
 * <p>Threads: any.
 */
public final class KnownHosts implements AutoCloseable {

    /** An answer that comes later serves the next connection. */
    private static final Duration PATIENCE = Duration.ofMillis(250);

    /** A background lookup that takes longer counts as failed. */
    private static final Duration REFRESH_TIMEOUT = Duration.ofSeconds(3);

    private final NameLookup.Resolver dns;
    private final NameLookup lookups = new NameLookup(this::resolveAndRemember);
    private final Map<String, List<InetAddress>> addresses = new ConcurrentHashMap<>();
    private final Set<String> failing = ConcurrentHashMap.newKeySet();
    private volatile Set<String> kept = Set.of();

    public KnownHosts(NameLookup.Resolver dns) {
        this.dns = dns;
    }

    /**
     * Replaces the kept hosts, and looks them up in the background. Call it regularly: a client may not need a host
     * until another one fails, and never looks up a host to which it is connected. IP addresses are ignored.
     */
    public void keep(Collection<String> hosts) {
        Set<String> names = hosts.stream()
                .filter(host -> !HostLocal.isAddress(host))
                .map(KnownHosts::keyOf)
                .collect(Collectors.toUnmodifiableSet());
        kept = names;
        addresses.keySet().retainAll(names);
        failing.retainAll(names);
        for (String name : names) {
            lookups.resolve(name, REFRESH_TIMEOUT).whenComplete((found, failure) -> {
                if (failure == null) {
                    failing.remove(name);
                } else {
                    failing.add(name);
                }
            });
        }
    }

    /** Resolves a host for a connection. Blocks as long as DNS does, unless the host's addresses are known. */
    public InetAddress[] resolve(String host) throws UnknownHostException {
        List<InetAddress> last = addresses.get(keyOf(host));
        if (last == null) {
            return resolveAndRemember(host);
        }
        try {
            return lookups.resolve(keyOf(host), PATIENCE).join().toArray(InetAddress[]::new);
        } catch (CompletionException e) {
            return last.toArray(InetAddress[]::new);
        }
    }

    /** The kept hosts that did not resolve at the last {@link #keep}, but have an earlier address; sorted. */
    public List<String> unresolved() {
        return failing.stream().filter(addresses::containsKey).sorted().toList();
    }

    private InetAddress[] resolveAndRemember(String host) throws UnknownHostException {
        InetAddress[] found = dns.resolve(host);
        if (kept.contains(keyOf(host))) {
            addresses.put(keyOf(host), List.of(found));
        }
        return found;
    }

    private static String keyOf(String host) {
        return host.toLowerCase(Locale.ROOT);
    }

    @Override
    public void close() {
        lookups.close();
    }
}
