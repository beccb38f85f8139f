package io.heliograph.command;

import java.util.List;

/**
 * An API token in the replicated state, valid on every node.
 *
 * @param name unique name
 * @param role {@code read}, {@code write} or {@code admin}
 * @param clusters the only clusters that it may change; empty for all
 * @param hash hash of the secret; the secret itself is never in the log
 * @param createdBy name of the creating caller, at most {@value Command#MAX_BY} characters
 * @param createdAt in milliseconds since 1970, as the other times
 * @param expiresAt 0 for never
 */
public record AccessToken(
        String name,
        String role,
        List<String> clusters,
        String hash,
        String createdBy,
        long createdAt,
        long expiresAt) {

    /** Highest number of clusters that a token can be limited to. */
    public static final int MAX_CLUSTERS = 100;

    public AccessToken {
        clusters = List.copyOf(clusters);
    }

    public boolean isExpired(long now) {
        return expiresAt != 0 && expiresAt <= now;
    }
}
