package io.heliograph.fsm;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * An address that should select one cluster matches several. Choosing one could change, or report on, the wrong
 * cluster.
 */
public final class AmbiguousAddressException extends RuntimeException {
    private static final int MAX_NAMED = 10;

    private final transient List<String> aliases;

    private AmbiguousAddressException(String address, List<String> aliases) {
        super(address + " matches " + aliases.size() + " clusters", null, false, false);
        this.aliases = aliases;
    }

    /**
     * Returns the alias that an address selects; empty if it matches none.
     *
     * @param matches aliases of the matching clusters; may repeat
     * @throws AmbiguousAddressException if there are several
     */
    public static Optional<String> only(String address, Stream<String> matches) {
        List<String> aliases = matches.distinct().sorted().toList();
        if (aliases.size() > 1) {
            throw new AmbiguousAddressException(address, aliases);
        }
        return aliases.stream().findFirst();
    }

    /** One line for the caller, which names only the aliases that are visible to it. */
    public String describe(Predicate<String> isVisible) {
        List<String> named = aliases.stream().filter(isVisible).limit(MAX_NAMED).toList();
        return getMessage()
                + (named.isEmpty() ? "" : (named.size() < aliases.size() ? ", among them " : ": "))
                + String.join(", ", named) + "; name the cluster by its alias";
    }
}
