package io.heliograph.daemon.auth;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Notices callers that still use a revoked or expired token: such a hook cannot publish the next master. Only the right secret counts,
 * so that a caller without a credential cannot raise an alert. Knows the tokens since the start of this process. Thread-safe.
 */
final class FormerTokens {

    /** A use is reported for so long. */
    private static final Duration NOTICE = Duration.ofMinutes(10);

    private static final int MAX_NAMES = 1_000;
    private static final int MAX_REPORTED = 5;

    private record Use(String sentence, Instant time) {}

    private final InstantSource clock;
    /** The last revoked secret of each name, the oldest name first. */
    private final Map<String, SecretHash> revoked = new LinkedHashMap<>();
    /** The last use of each name. */
    private final Map<String, Use> uses = new TreeMap<>();

    private Tokens known = Tokens.NONE;

    FormerTokens(InstantSource clock) {
        this.clock = clock;
    }

    /** Remembers the secrets that are gone since the last call. Passwords are left out: their check is slow. */
    synchronized void update(Tokens current) {
        if (current.equals(known)) {
            return;
        }
        known.tokens().forEach((name, old) -> {
            boolean isKept = current.token(name)
                    .filter(token -> token.equals(old)
                            || token.hash().toString().equals(old.hash().toString()))
                    .isPresent();
            if (!isKept && !old.hash().isSlow()) {
                revoked.put(name, old.hash());
            }
        });
        while (revoked.size() > MAX_NAMES) {
            revoked.remove(revoked.keySet().iterator().next());
        }
        known = current;
    }

    /** Checks credentials that match no current token. */
    synchronized void rejected(Credentials given, String address) {
        SecretHash hash = revoked.get(given.name());
        if (hash != null && hash.matches(given.secret())) {
            uses.put(given.name(), new Use(address + " uses the revoked token " + given.name(), clock.instant()));
        }
    }

    synchronized void expired(String name, String address) {
        uses.put(name, new Use(address + " uses the expired token " + name, clock.instant()));
    }

    synchronized Optional<String> recentUse() {
        uses.values().removeIf(use -> clock.instant().isAfter(use.time.plus(NOTICE)));
        return uses.values().stream().limit(MAX_REPORTED).map(Use::sentence).reduce((one, next) -> one + ", " + next);
    }
}
