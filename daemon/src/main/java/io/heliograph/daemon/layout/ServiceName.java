package io.heliograph.daemon.layout;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.Locale;
import java.util.regex.Pattern;

/** Names of the services that publish masters. */
final class ServiceName {

    private static final String SUFFIX = "-master";
    /** A DNS label has at most 63 characters. */
    private static final int MAX_LENGTH = 63 - SUFFIX.length();

    private static final int HASH_BYTES = 4;

    /** Matches a DNS label that does not end like a hash: that could be the name of another cluster's service. */
    private static final Pattern PLAIN = Pattern.compile("([a-z0-9]+-)*+(?![0-9a-f]{8}$)[a-z0-9]+");

    private ServiceName() {}

    /**
     * The alias and {@code -master}, if that can be part of a DNS name. Otherwise other characters become hyphens, and a hash
     * of the alias follows, so that two clusters never share a service.
     */
    static String of(String alias) {
        if (alias.length() <= MAX_LENGTH && PLAIN.matcher(alias).matches()) {
            return alias + SUFFIX;
        }
        String label =
                alias.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]+", "-").replaceAll("^-|-$", "");
        String hash = "-" + hash(alias);
        return (label.substring(0, Math.min(label.length(), MAX_LENGTH - hash.length())) + hash).replaceAll("^-", "")
                + SUFFIX;
    }

    private static String hash(String alias) {
        try {
            byte[] digest = MessageDigest.getInstance("SHA-256").digest(alias.getBytes(StandardCharsets.UTF_8));
            return HexFormat.of().formatHex(digest, 0, HASH_BYTES);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }
}
