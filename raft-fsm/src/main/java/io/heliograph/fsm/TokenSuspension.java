package io.heliograph.fsm;

import java.util.Collection;
import java.util.HashSet;
import java.util.Set;

/**
 * The tokens that a restore has suspended, because it may have lost their revocation. Immutable.
 *
 * <p>The restore cannot read the tokens files of the other nodes, so their tokens are suspended by age.
 *
 * @param since time of the restore, in milliseconds since 1970
 * @param names the suspended tokens of the group
 * @param confirmedHashes the tokens in the tokens files that an administrator has confirmed
 */
public record TokenSuspension(long since, Set<String> names, Set<String> confirmedHashes) {

    public TokenSuspension {
        names = Set.copyOf(names);
        confirmedHashes = Set.copyOf(confirmedHashes);
    }

    /** @param fileHashes the tokens in the tokens files to confirm */
    TokenSuspension without(String name, Collection<String> fileHashes) {
        Set<String> suspended = new HashSet<>(names);
        suspended.remove(name);
        Set<String> confirmed = new HashSet<>(confirmedHashes);
        confirmed.addAll(fileHashes);
        return new TokenSuspension(since, suspended, confirmed);
    }
}
