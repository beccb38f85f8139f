package io.heliograph.daemon.layout;

import io.heliograph.kv.MasterService;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * Name and tags of the services that publish masters. {@code {alias}} stands for the cluster.
 *
 * @param name must pass {@link #checkName}
 * @param tags must pass {@link #checkTags}
 */
public record ServiceTemplate(String name, List<String> tags) {

    /** Default template of the name. It is always that of the ID, so that a new name replaces the old registration. */
    public static final String DEFAULT_NAME = "{alias}-master";

    /** The default name, without tags. */
    public static final ServiceTemplate DEFAULT = new ServiceTemplate(DEFAULT_NAME, List.of());

    private static final String ALIAS = "{alias}";

    /** Length of a DNS label (RFC 1035, section 2.3.4). */
    private static final int MAX_LENGTH = 63;

    private static final int MAX_TAGS = 32;

    private static final int HASH_BYTES = 4;

    /** Matches a DNS label that does not end like a hash: that could be the name of another cluster's service. */
    private static final Pattern PLAIN = Pattern.compile("([a-z0-9]+-)*+(?![0-9a-f]{8}$)[a-z0-9]+");

    public ServiceTemplate {
        tags = List.copyOf(tags);
    }

    /** @throws IllegalArgumentException unless the template gives each cluster a DNS label of its own */
    public static void checkName(String name) {
        if (!name.matches("(?=.{1,47}$)([a-z0-9][a-z0-9-]*)?\\{alias}([a-z0-9-]*[a-z0-9])?")) {
            throw new IllegalArgumentException(
                    "'" + name + "' should be {alias} and up to 40 small letters, digits and inner hyphens,"
                            + " such as mysql-{alias}: each cluster needs a service of its own");
        }
    }

    /**
     * @throws IllegalArgumentException for too many or too long tags, or for a placeholder other than {@code {alias}}
     */
    public static void checkTags(List<String> tags) {
        if (tags.size() > MAX_TAGS) {
            throw new IllegalArgumentException("has " + tags.size() + " tags; the limit is " + MAX_TAGS);
        }
        for (String tag : tags) {
            if (!tag.replace(ALIAS, "alias").matches("[^{}]{1,255}")) {
                throw new IllegalArgumentException(
                        "'" + tag + "' should have 1 to 255 characters, and no placeholder but {alias}");
            }
        }
    }

    /** @param address empty to remove the service */
    MasterService service(String alias, String address, int port) {
        List<String> filled =
                tags.stream().map(tag -> tag.replace(ALIAS, alias)).toList();
        return new MasterService(DEFAULT.nameOf(alias), nameOf(alias), filled, alias, address, port);
    }

    /**
     * Inserts the alias, if that gives a DNS label. Otherwise other characters become hyphens, and a hash of the alias
     * follows, so that two clusters never share a service.
     */
    String nameOf(String alias) {
        int room = MAX_LENGTH - (name.length() - ALIAS.length());
        if (alias.length() <= room && PLAIN.matcher(alias).matches()) {
            return name.replace(ALIAS, alias);
        }
        String label =
                alias.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]+", "-").replaceAll("^-|-$", "");
        String hash = "-" + hash(alias);
        return name.replace(
                ALIAS,
                (label.substring(0, Math.min(label.length(), room - hash.length())) + hash).replaceAll("^-", ""));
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
