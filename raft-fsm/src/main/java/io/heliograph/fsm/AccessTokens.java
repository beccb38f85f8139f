package io.heliograph.fsm;

import io.heliograph.command.AccessToken;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The API tokens that are valid on every node. Immutable.
 *
 * @param byName tokens by name
 * @param revoked hashes of revoked tokens that may still be in the tokens file of a node
 */
public record AccessTokens(Map<String, AccessToken> byName, Set<String> revoked) {

    static final int MAX = 1_000;
    static final AccessTokens NONE = new AccessTokens(Map.of(), Set.of());

    public AccessTokens {
        byName = Collections.unmodifiableMap(new TreeMap<>(byName));
        revoked = Collections.unmodifiableSet(new TreeSet<>(revoked));
    }
}
