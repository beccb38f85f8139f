package io.heliograph.failover.db.client;

import java.text.Normalizer;
import java.util.regex.Pattern;

/** Prepares a password for SCRAM as PostgreSQL does (RFC 4013, and {@code saslprep.c}). */
final class SaslPrep {

    /** RFC 3454, table C.1.2. */
    private static final Pattern SPACE = Pattern.compile("[\\u00A0\\u1680\\u2000-\\u200B\\u202F\\u205F\\u3000]");

    /** Table B.1. */
    private static final Pattern IGNORED =
            Pattern.compile("[\\u00AD\\u034F\\u1806\\u180B-\\u180D\\u200C\\u200D\\u2060\\uFE00-\\uFE0F\\uFEFF]");

    /** Of the prohibited characters, the control codes, and the emoji that are newer than Unicode 3.2. */
    private static final Pattern PROHIBITED = Pattern.compile("[\\p{C}\\x{1F000}-\\x{1FFFF}]");

    private SaslPrep() {}

    /** PostgreSQL leaves a password with a prohibited character as it is. */
    static String of(String password) {
        String mapped = IGNORED.matcher(SPACE.matcher(password).replaceAll(" ")).replaceAll("");
        return mapped.isEmpty() || PROHIBITED.matcher(mapped).find()
                ? password
                : Normalizer.normalize(mapped, Normalizer.Form.NFKC);
    }
}
