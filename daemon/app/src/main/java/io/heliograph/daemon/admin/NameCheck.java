package io.heliograph.daemon.admin;

import io.heliograph.core.masters.Decision;
import io.heliograph.core.masters.WriteOutcome;
import io.heliograph.fsm.ClusterRegistry;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import java.util.Collection;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Refuses an alias or an address that is nearly right, where a request enters. What is stored already passes, so such a
 * cluster still takes new masters.
 *
 * <p>Threads: any.
 */
public final class NameCheck {
    private static final String OCTET = "(25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])";
    private static final Pattern DOTTED_QUAD = Pattern.compile("(" + OCTET + "\\.){3}" + OCTET);

    /** What {@code inet_aton} tries to read as an address, in decimal, octal or hexadecimal, or with parts left out. */
    private static final Pattern NUMERIC = Pattern.compile("(?i)((0x[0-9a-f]*+|[0-9]++)(\\.++|$))++");

    private static final Pattern UNSPECIFIED = Pattern.compile("(?i)[0:.]+|[0:]*:ffff:(0\\.0\\.0\\.0|0{1,4}:0{1,4})");

    /** An option, a home directory (also after {@code =} or {@code :}), or the path of a program in zsh. */
    private static final Pattern NOT_AN_ARGUMENT = Pattern.compile("[-~=].*|.*[=:]~.*");

    private final Supplier<ReplicatedState> state;

    /** The new aliases that this node is registering, by their lower case. */
    private final Map<String, String> registering = new ConcurrentHashMap<>();

    public NameCheck(Supplier<ReplicatedState> state) {
        this.state = state;
    }

    /**
     * Checks the names in a request about a cluster.
     *
     * @param alias of a cluster that the request may register
     * @return the alias
     */
    public Decision<String> check(String alias, Collection<HostPort> servers) {
        RegisteredCluster known = state.get().clusters().get(alias).orElse(null);
        return servers.stream()
                .filter(server -> known == null
                        || !(known.servers().contains(server)
                                || known.master().address().equals(server)))
                .flatMap(server -> problemOf(server).stream())
                .findFirst()
                .<Decision<String>>map(Decision::invalid)
                .orElseGet(() -> checkAlias(alias, null));
    }

    /** @param renamed the present alias of the cluster that is to get this one; null for a new cluster */
    public Decision<String> checkAlias(String alias, @Nullable String renamed) {
        if (!isNew(alias)) {
            return Decision.of(alias);
        } else if (NOT_AN_ARGUMENT.matcher(alias).matches()) {
            return Decision.invalid("the alias '" + alias
                    + "' would not work in a command; begin it with a letter or a digit, and put no ~ after = or :");
        }
        return state.get()
                .clusters()
                .otherSpelling(alias)
                .filter(other -> !other.equals(renamed))
                .map(other -> differsByCase(alias, other))
                .orElse(Decision.of(alias));
    }

    /** Runs a write that may register the alias, unless this node is just registering it in another case. */
    public WriteOutcome registering(String alias, Supplier<WriteOutcome> write) {
        if (!isNew(alias)) {
            return write.get();
        }
        String key = alias.toLowerCase(Locale.ROOT);
        String other = registering.putIfAbsent(key, alias);
        try {
            return (other == null || other.equals(alias) ? checkAlias(alias, null) : differsByCase(alias, other))
                    .thenWrite(checked -> write.get());
        } finally {
            if (other == null) {
                registering.remove(key);
            }
        }
    }

    private boolean isNew(String alias) {
        ClusterRegistry clusters = state.get().clusters();
        return clusters.get(alias).isEmpty() && !clusters.waiting().contains(alias);
    }

    private static Decision<String> differsByCase(String alias, String other) {
        return Decision.conflict("the alias '" + alias + "' differs from that of the cluster '" + other
                + "' only by case; use '" + other + "', or another name");
    }

    /** Why programs would disagree about the machine that an address names; empty if they would not. */
    public static Optional<String> problemOf(HostPort address) {
        String host = address.host();
        // an IPv6 address can end with an IPv4 address
        String last = host.substring(host.lastIndexOf(':') + 1);
        boolean mustBeIpv4 =
                host.contains(":") ? last.contains(".") : NUMERIC.matcher(host).matches();
        if (mustBeIpv4 && !DOTTED_QUAD.matcher(last).matches()) {
            return Optional.of("programs read the host of " + address
                    + " in different ways; write an IPv4 address as four numbers from 0 to 255, without leading zeros");
        }
        return UNSPECIFIED.matcher(host).matches()
                ? Optional.of(
                        address
                                + " is the unspecified address, which leads each client to its own machine; name the server's address")
                : Optional.empty();
    }

    /** Warns if another cluster has this master, or monitors it. A server can rightly have two aliases. */
    public WriteOutcome warnOfOtherCluster(String alias, HostPort master, WriteOutcome outcome) {
        if (!(outcome instanceof WriteOutcome.Committed done) || !done.changed()) {
            return outcome;
        }
        return done.with(state.get().clusters().otherUser(alias, master).stream()
                .map(other -> master + " also belongs to the cluster " + other
                        + "; if that is a mistake, publish the right master of " + alias)
                .toList());
    }
}
