package io.heliograph.daemon.auth;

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
     */
    public record Token(Role role, SecretHash hash, List<String> clusters, long expiresAt) {
        public Token(Role role, SecretHash hash) {
            this(role, hash, List.of(), 0);
        }

        public boolean isExpired(long now) {
            return expiresAt != 0 && expiresAt <= now;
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
