package io.heliograph.core.auth;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Base64;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Authenticates callers by token, password or client certificate. Thread-safe. */
public final class Authenticator {

    private static final Logger LOG = LoggerFactory.getLogger(Authenticator.class);

    /** Size of the login cache. Password hashes are slow by design, so successful logins are cached. */
    private static final int MAX_CACHED_LOGINS = 1_000;

    /** Limit for running and waiting password checks. Each blocks an HTTP thread; the pool is twice as large. */
    private static final int MAX_PASSWORD_CHECKS = 32;

    /** Compared with when a token name is unknown, so that the response time does not reveal which names exist. */
    private static final SecretHash DUMMY_HASH = SecretHash.ofGenerated(SecretHash.generate());

    private record CachedLogin(SecretHash hash, Caller caller) {

        /** Whether the token still has the same secret, role and clusters. */
        boolean isValid(Tokens known) {
            return known.token(caller.name())
                    .filter(token -> token.hash().toString().equals(hash.toString()))
                    .filter(token ->
                            token.role() == caller.role() && token.clusters().equals(caller.clusters()))
                    .isPresent();
        }
    }

    private final @Nullable Supplier<Tokens> tokens;
    private final InstantSource clock;
    private final LongAdder rejectedLogins = new LongAdder();
    private final AddressLimiter failures;
    private final Semaphore passwordChecks = new Semaphore(MAX_PASSWORD_CHECKS);
    private final Object passwordLock = new Object();
    private final SecretKeySpec fingerprintKey;
    private final Cache<String, CachedLogin> cachedLogins = CacheBuilder.newBuilder()
            .concurrencyLevel(1)
            .maximumSize(MAX_CACHED_LOGINS)
            .build();

    private Authenticator(@Nullable Supplier<Tokens> tokens, InstantSource clock) {
        this.tokens = tokens;
        this.clock = clock;
        this.failures = new AddressLimiter(clock);
        byte[] key = new byte[32];
        new SecureRandom().nextBytes(key);
        this.fingerprintKey = new SecretKeySpec(key, "HmacSHA256");
    }

    /** Authentication disabled: every caller has the role admin. */
    public static Authenticator open() {
        return new Authenticator(null, InstantSource.system());
    }

    /**
     * Requires credentials from every caller.
     *
     * @param tokens the current tokens; called for every request
     */
    public static Authenticator requiring(Supplier<Tokens> tokens, InstantSource clock) {
        return new Authenticator(tokens, clock);
    }

    /** Whether callers must authenticate. */
    public boolean isRequired() {
        return tokens != null;
    }

    /**
     * Authenticates a caller.
     *
     * @param authorization the {@code Authorization} header; null when there is none
     * @param subject subject of the verified client certificate; null when there is none
     * @param address address of the client
     * @param acceptsSuspended whether to accept a token that a restore has suspended
     * @throws AuthException when the credentials are missing or wrong, or after too many failures from this address
     */
    public AuthenticatedCaller authenticate(
            @Nullable String authorization, @Nullable String subject, String address, boolean acceptsSuspended)
            throws AuthException {
        Supplier<Tokens> current = tokens;
        if (current == null) {
            return AuthenticatedCaller.permanent(Caller.ANONYMOUS_ADMIN);
        }
        try {
            if (authorization != null) {
                Tokens known = current.get();
                return authenticated(logIn(authorization, known, address), known, current, acceptsSuspended);
            }
            if (subject != null) {
                return authenticateCertificate(subject, current);
            }
        } catch (AuthException e) {
            rejectedLogins.increment();
            throw e;
        }
        throw unknown("authentication required: send a token in the Authorization header, as 'Bearer …'");
    }

    private CachedLogin logIn(String authorization, Tokens known, String address) throws AuthException {
        String fingerprint = fingerprint(authorization);
        Optional<Credentials> credentials = Credentials.parse(authorization);
        Optional<CachedLogin> cached = cached(fingerprint, known);
        if (cached.isPresent()) {
            return cached.get();
        }
        Optional<CachedLogin> login =
                credentials.isEmpty() ? Optional.empty() : check(credentials.get(), known, address, fingerprint);
        if (login.isEmpty()) {
            if (failures.shouldLog(address)) {
                LOG.warn("Unknown token from {}; further ones from this address are not logged for a minute", address);
            }
            throw unknown("unknown token: check for a typing error, or whether the token was revoked");
        }
        return login.get();
    }

    private AuthenticatedCaller authenticated(
            CachedLogin login, Tokens known, Supplier<Tokens> current, boolean acceptsSuspended) throws AuthException {
        String name = login.caller().name();
        long expiresAt = known.token(name).map(Tokens.Token::expiresAt).orElse(0L);
        if (expiresAt != 0 && expiresAt <= clock.millis()) {
            throw unknown(
                    "the token " + name + " expired at " + Instant.ofEpochMilli(expiresAt) + "; create another one");
        }
        if (!acceptsSuspended
                && known.token(name).filter(Tokens.Token::isSuspended).isPresent()) {
            throw unknown("the token " + name + " is suspended, because the group was restored; unless it was revoked,"
                    + " run heliograph token confirm " + name + " with the admin token that the restore printed");
        }
        return new AuthenticatedCaller(login.caller(), () -> {
            Tokens now = current.get();
            return login.isValid(now)
                    && now.token(name)
                            .filter(token -> !token.isExpired(clock.millis()))
                            .filter(token -> acceptsSuspended || !token.isSuspended())
                            .isPresent();
        });
    }

    /**
     * Number of requests since the start whose token, password or certificate was rejected. Requests without any do not
     * count.
     */
    public long rejectedLogins() {
        return rejectedLogins.sum();
    }

    private void cache(String fingerprint, CachedLogin login) {
        cachedLogins.put(fingerprint, login);
    }

    private static AuthenticatedCaller authenticateCertificate(String subject, Supplier<Tokens> current)
            throws AuthException {
        Caller caller = current.get()
                .certificate(subject)
                .orElseThrow(() -> unknown("the certificate of " + subject + " is not in the tokens file"));
        return new AuthenticatedCaller(
                caller,
                () -> current.get().certificate(subject).filter(caller::equals).isPresent());
    }

    private static AuthException unknown(String message) {
        return new AuthException(AuthException.Kind.UNKNOWN, message, Duration.ZERO);
    }

    /**
     * Checks credentials that are not cached. Generated secrets cannot be guessed, so a correct one is accepted even
     * when its address has too many failures: other clients may share that address. A password counts against the limit
     * before it is checked.
     */
    private Optional<CachedLogin> check(Credentials given, Tokens known, String address, String fingerprint)
            throws AuthException {
        Optional<CachedLogin> login = known.token(given.name())
                .map(token -> new CachedLogin(
                        token.hash(), new Caller(given.name(), token.role(), given.method(), token.clusters())));
        SecretHash hash = login.map(CachedLogin::hash).orElse(DUMMY_HASH);
        if (login.isPresent() && hash.isSlow()) {
            return checkPassword(given, login.get(), known, address, fingerprint);
        }
        if (!hash.matches(given.secret()) || login.isEmpty()) {
            countAttempt(address);
            return Optional.empty();
        }
        cache(fingerprint, login.get());
        return login;
    }

    /**
     * Checks one password at a time, so that guessing uses at most one CPU. Concurrent requests with the same header
     * wait for the first one, and then find its login in the cache.
     */
    private Optional<CachedLogin> checkPassword(
            Credentials given, CachedLogin login, Tokens known, String address, String fingerprint)
            throws AuthException {
        if (!passwordChecks.tryAcquire()) {
            throw new AuthException(
                    AuthException.Kind.TOO_MANY,
                    "too many concurrent password checks; retry in a second",
                    Duration.ofSeconds(1));
        }
        try {
            synchronized (passwordLock) {
                Optional<CachedLogin> cached = cached(fingerprint, known);
                if (cached.isPresent()) {
                    return cached;
                }
                countAttempt(address);
                boolean matches = login.hash().matches(given.password())
                        || (!given.password().equals(given.secret())
                                && login.hash().matches(given.secret()));
                if (!matches) {
                    return Optional.empty();
                }
                failures.undo(address);
                cache(fingerprint, login);
                return Optional.of(login);
            }
        } finally {
            passwordChecks.release();
        }
    }

    private void countAttempt(String address) throws AuthException {
        Duration wait = failures.begin(address);
        if (!wait.isZero()) {
            throw new AuthException(
                    AuthException.Kind.TOO_MANY, "too many wrong tokens from " + address + "; retry in a minute", wait);
        }
    }

    /** The cached login for this header, if its token is unchanged. */
    private Optional<CachedLogin> cached(String fingerprint, Tokens known) {
        return Optional.ofNullable(cachedLogins.getIfPresent(fingerprint)).filter(login -> login.isValid(known));
    }

    /** A keyed hash of the header, so that the cache does not hold secrets. */
    private String fingerprint(String authorization) {
        try {
            Mac mac = Mac.getInstance("HmacSHA256");
            mac.init(fingerprintKey);
            return Base64.getEncoder().encodeToString(mac.doFinal(authorization.getBytes(StandardCharsets.UTF_8)));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every Java runtime provides HMAC-SHA-256", e);
        }
    }

    /**
     * @throws AuthException when the caller's role does not include {@code needed}
     */
    public static void require(Caller caller, Role needed) throws AuthException {
        if (!caller.role().includes(needed)) {
            throw new AuthException(
                    AuthException.Kind.FORBIDDEN,
                    caller.name() + " has the role " + caller.role().word() + "; this needs " + needed.word(),
                    Duration.ZERO);
        }
    }
}
