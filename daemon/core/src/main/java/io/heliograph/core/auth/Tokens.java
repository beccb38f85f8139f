package io.heliograph.core.auth;

import io.heliograph.command.AccessToken;
import io.heliograph.command.Command;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The known callers. Immutable.
 *
 * @param tokens tokens by name
 * @param certificates callers by certificate subject, in the format of RFC 2253
 */
public record Tokens(Map<String, Token> tokens, Map<String, Caller> certificates) {

    /** No tokens and no certificates. */
    public static final Tokens NONE = new Tokens(Map.of(), Map.of());

    public Tokens {
        tokens = Collections.unmodifiableMap(new TreeMap<>(tokens));
        certificates = Map.copyOf(certificates);
    }

    /**
     * @param role role of the caller
     * @param hash hash of the secret
     * @param clusters see {@link Caller#clusters}
     * @param expiresAt expiry time in milliseconds since the Unix epoch; 0 for never
     * @param isSuspended whether it awaits its confirmation after a restore
     */
    public record Token(Role role, SecretHash hash, List<String> clusters, long expiresAt, boolean isSuspended) {
        /** @throws IllegalArgumentException as {@link #checkClusters} */
        public Token {
            checkClusters(role, clusters);
        }

        public Token(Role role, SecretHash hash, List<String> clusters, long expiresAt) {
            this(role, hash, clusters, expiresAt, false);
        }

        public Token(Role role, SecretHash hash) {
            this(role, hash, List.of(), 0);
        }

        public boolean isExpired(long now) {
            return expiresAt != 0 && expiresAt <= now;
        }
    }

    /**
     * Checks the clusters that a token is limited to. An admin token cannot be limited: it decides where the nodes log
     * in, and creates tokens.
     *
     * @throws IllegalArgumentException with a message that continues the name of the option or field
     */
    public static void checkClusters(Role role, List<String> clusters) {
        if (clusters.size() > AccessToken.MAX_CLUSTERS || !clusters.stream().allMatch(Tokens::isClusterPattern)) {
            throw new IllegalArgumentException("should be an alias, or an alias prefix followed by *, at most "
                    + AccessToken.MAX_CLUSTERS + " of them");
        }
        if (role == Role.ADMIN && !clusters.isEmpty()) {
            throw new IllegalArgumentException(
                    "cannot limit the role admin, which controls the databases of all clusters;"
                            + " use the role write, which can acknowledge, pause and switch over");
        }
    }

    /** As {@link #checkClusters}, but also refuses a limit that would have no effect. */
    public static void checkClustersOfNewToken(Role role, List<String> clusters) {
        checkClusters(role, clusters);
        if (role == Role.READ && !clusters.isEmpty()) {
            throw new IllegalArgumentException("cannot limit the role read, because every token reads all clusters");
        }
    }

    private static boolean isClusterPattern(String text) {
        String alias = text.endsWith("*") ? text.substring(0, text.length() - 1) : text;
        try {
            Command.checkAlias(alias);
            return !alias.contains("*");
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    Optional<Token> token(String name) {
        return Optional.ofNullable(tokens.get(name));
    }

    Optional<Caller> certificate(String subject) {
        return Optional.ofNullable(certificates.get(subject));
    }

    /** The bearer token: name and secret, separated by a dot. The name selects the hash to compare with. */
    public static String bearer(String name, String secret) {
        return name + "." + secret;
    }
}
