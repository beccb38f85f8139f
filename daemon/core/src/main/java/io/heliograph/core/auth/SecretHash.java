package io.heliograph.core.auth;

import com.google.common.hash.Hashing;
import com.google.common.primitives.Bytes;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Base64;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;

/**
 * The salted hash of a secret.
 *
 * <p>Generated secrets have 256 random bits, so one round of SHA-256 is enough, and fast enough for every request.
 * User-chosen passwords use PBKDF2 with HMAC-SHA-256 (RFC 8018, section 5.2), which deliberately takes a few hundred
 * milliseconds.
 */
public final class SecretHash {

    private static final String GENERATED = "sha256";
    private static final String PASSWORD = "pbkdf2-sha256";

    /** Rounds for a password, as recommended by OWASP's Password Storage Cheat Sheet. */
    private static final int ROUNDS = 600_000;

    private static final int MAX_ROUNDS = 10_000_000;
    private static final int SECRET_BYTES = 32;
    private static final int SALT_BYTES = 16;
    private static final int HASH_BYTES = 32;
    private static final int MAX_BYTES = 64;
    /** Begins a salt that continues with its creation time, as a big-endian long, and then with the random bytes. */
    private static final int DATED_SALT = 0x48475431;

    private static final int DATED_SALT_BYTES = Integer.BYTES + Long.BYTES + SALT_BYTES;

    private static final SecureRandom RANDOM = new SecureRandom();

    private final String scheme;
    private final int rounds;
    private final byte[] salt;
    private final byte[] hash;

    private SecretHash(String scheme, int rounds, byte[] salt, byte[] hash) {
        this.scheme = scheme;
        this.rounds = rounds;
        this.salt = salt;
        this.hash = hash;
    }

    /** A new random secret: 43 characters that need no quoting in URLs, YAML or shells. */
    public static String generate() {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(random(SECRET_BYTES));
    }

    /** The hash of a generated secret. */
    public static SecretHash ofGenerated(String secret) {
        byte[] salt = newSalt();
        return new SecretHash(GENERATED, 1, salt, digest(salt, secret));
    }

    /** The hash of a user-chosen password. Takes a few hundred milliseconds. */
    public static SecretHash ofPassword(String password) {
        return ofPassword(password, ROUNDS);
    }

    static SecretHash ofPassword(String password, int rounds) {
        byte[] salt = newSalt();
        return new SecretHash(PASSWORD, rounds, salt, stretch(salt, rounds, password));
    }

    /**
     * Parses the format of {@link #toString}.
     *
     * @throws IllegalArgumentException when the text is malformed; the message does not contain the text
     */
    public static SecretHash parse(String text) {
        String[] parts = text.split("\\$", -1);
        try {
            if (parts.length == 3 && parts[0].equals(GENERATED)) {
                return new SecretHash(GENERATED, 1, bytes(parts[1], 8), bytes(parts[2], HASH_BYTES));
            }
            if (parts.length == 4 && parts[0].equals(PASSWORD)) {
                int rounds = Integer.parseInt(parts[1]);
                if (rounds >= 1 && rounds <= MAX_ROUNDS) {
                    return new SecretHash(PASSWORD, rounds, bytes(parts[2], 8), bytes(parts[3], HASH_BYTES));
                }
            }
        } catch (IllegalArgumentException e) {
            throw malformed();
        }
        throw malformed();
    }

    private static IllegalArgumentException malformed() {
        return new IllegalArgumentException("is not a hash written by 'heliograph token create'");
    }

    private static byte[] bytes(String text, int least) {
        byte[] bytes = Base64.getUrlDecoder().decode(text);
        if (bytes.length < least || bytes.length > MAX_BYTES) {
            throw malformed();
        }
        return bytes;
    }

    /** Whether a check takes long, so that successful logins should be cached. */
    boolean isSlow() {
        return scheme.equals(PASSWORD);
    }

    /** Whether this is the hash of {@code secret}, compared in constant time. */
    public boolean matches(String secret) {
        return MessageDigest.isEqual(hash, isSlow() ? stretch(salt, rounds, secret) : digest(salt, secret));
    }

    private static byte[] digest(byte[] salt, String secret) {
        return Hashing.sha256()
                .hashBytes(Bytes.concat(salt, secret.getBytes(StandardCharsets.UTF_8)))
                .asBytes();
    }

    private static byte[] stretch(byte[] salt, int rounds, String password) {
        PBEKeySpec spec = new PBEKeySpec(password.toCharArray(), salt, rounds, HASH_BYTES * 8);
        try {
            return SecretKeyFactory.getInstance("PBKDF2WithHmacSHA256")
                    .generateSecret(spec)
                    .getEncoded();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every Java runtime provides PBKDF2 with HMAC-SHA-256", e);
        } finally {
            spec.clearPassword();
        }
    }

    private static byte[] newSalt() {
        return ByteBuffer.allocate(DATED_SALT_BYTES)
                .putInt(DATED_SALT)
                .putLong(System.currentTimeMillis())
                .put(random(SALT_BYTES))
                .array();
    }

    /**
     * When the hash was made, in milliseconds since 1970; 0 if unknown. The time is part of the salt, because nodes of
     * the first release reject a tokens file with any further key.
     */
    long createdAt() {
        ByteBuffer bytes = ByteBuffer.wrap(salt);
        return salt.length == DATED_SALT_BYTES && bytes.getInt() == DATED_SALT ? bytes.getLong() : 0;
    }

    private static byte[] random(int count) {
        byte[] bytes = new byte[count];
        RANDOM.nextBytes(bytes);
        return bytes;
    }

    /** Scheme, rounds (passwords only), salt and hash, separated by dollar signs. */
    @Override
    public String toString() {
        Base64.Encoder encoder = Base64.getUrlEncoder().withoutPadding();
        return scheme + "$" + (isSlow() ? rounds + "$" : "") + encoder.encodeToString(salt) + "$"
                + encoder.encodeToString(hash);
    }
}
