package io.heliograph.fsm;

import io.heliograph.command.AccessToken;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The API tokens that are valid on every node. Immutable.
 *
 * @param byName tokens by name
 * @param revoked hashes of revoked tokens that may still be in the tokens file of a node
 * @param suspension null unless the group was restored
 */
public record AccessTokens(
        Map<String, AccessToken> byName,
        Set<String> revoked,
        @Nullable TokenSuspension suspension) {

    static final int MAX = 1_000;
    static final AccessTokens NONE = new AccessTokens(Map.of(), Set.of(), null);

    public AccessTokens {
        byName = Collections.unmodifiableMap(new TreeMap<>(byName));
        revoked = Collections.unmodifiableSet(new TreeSet<>(revoked));
    }

    /** Whether this token of the group awaits its confirmation. */
    public boolean isSuspended(String name) {
        return suspension != null && suspension.names().contains(name);
    }

    /**
     * Whether this token of a tokens file awaits its confirmation.
     *
     * @param createdAt in milliseconds since 1970; 0 if unknown
     */
    public boolean isSuspendedInFile(String hash, long createdAt) {
        return suspension != null
                && createdAt <= suspension.since()
                && !suspension.confirmedHashes().contains(hash);
    }

    /** Suspends every token, including those that were confirmed after an earlier restore. */
    AccessTokens suspendedAt(long millis) {
        long since = suspension == null ? millis : Math.max(millis, suspension.since());
        return new AccessTokens(byName, revoked, new TokenSuspension(since, byName.keySet(), Set.of()));
    }

    /** Ends the suspension of the group's token with this name, and of these tokens in the tokens files. */
    AccessTokens confirming(String name, List<String> fileHashes) {
        return suspension == null ? this : new AccessTokens(byName, revoked, suspension.without(name, fileHashes));
    }

    AccessTokens with(Map<String, AccessToken> nextByName, Set<String> nextRevoked) {
        return new AccessTokens(nextByName, nextRevoked, suspension);
    }
}
