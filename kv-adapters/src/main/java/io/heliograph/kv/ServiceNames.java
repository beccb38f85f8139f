package io.heliograph.kv;

import com.google.common.hash.Hashing;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.regex.Pattern;
import org.apache.commons.lang3.StringUtils;

/** Derives the name of a cluster's service, in Consul or Kubernetes, from its alias. Threads: any. */
public final class ServiceNames {

    /** The default template of a name. */
    public static final String DEFAULT = "{alias}-master";

    private static final String ALIAS = "{alias}";

    /** Length of a DNS label (RFC 1035, section 2.3.4). */
    private static final int MAX_LENGTH = 63;

    private static final int HASH_BYTES = 4;

    /** Matches a DNS label that does not end like a hash: that could be the name of another cluster's service. */
    private static final Pattern PLAIN = Pattern.compile("([a-z0-9]+-)*+(?![0-9a-f]{8}$)[a-z0-9]+");

    private ServiceNames() {}

    /**
     * Inserts the alias into a template if that gives a DNS label, and otherwise returns {@link #hashed}.
     *
     * @param template {@code {alias}}, and up to 40 characters of a DNS label
     */
    public static String of(String template, String alias) {
        return alias.length() <= room(template) && PLAIN.matcher(alias).matches()
                ? template.replace(ALIAS, alias)
                : hashed(template, alias);
    }

    /**
     * Inserts the alias with hyphens for its invalid characters, followed by its hash. The hash has 32 bits, so a store
     * must still detect collisions.
     */
    public static String hashed(String template, String alias) {
        String label =
                alias.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]+", "-").replaceAll("^-|-$", "");
        String hash = "-" + hash(alias);
        String shortened = StringUtils.left(label, room(template) - hash.length());
        return template.replace(ALIAS, (shortened + hash).replaceAll("^-", ""));
    }

    private static int room(String template) {
        return MAX_LENGTH - (template.length() - ALIAS.length());
    }

    private static String hash(String alias) {
        return Hashing.sha256()
                .hashString(alias, StandardCharsets.UTF_8)
                .toString()
                .substring(0, 2 * HASH_BYTES);
    }
}
