package io.heliograph.failover.db.client;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The parts that Heliograph puts into {@code init_connect}, which the server runs at each login. They precede the
 * operator's statements, and leave those and each other as they are. A part refuses a login by failing. Users with
 * {@code CONNECTION_ADMIN} skip them all (MySQL manual, "Server System Variables").
 */
enum InitConnect {
    /** See {@link Headroom}. It stays first, where the nodes of every version look for it. */
    CONNECTION_LIMIT("^set @heliograph_max_connections = .select ([0-9]{1,9}) [^;]*;"),
    /** See {@link Measure#LOGIN_GATE}. */
    GATE("/[*] heliograph gate .*?/[*] end [*]/;"),
    /** See {@link Measure#REPLICA_BAR}. */
    BAR("/[*] heliograph bar .*?/[*] end [*]/;");

    private static final String CURRENT = "coalesce(@@global.init_connect, '')";

    private final Pattern pattern;

    /** @param pattern for Java and for the server */
    InitConnect(String pattern) {
        this.pattern = Pattern.compile(pattern);
    }

    Matcher findIn(String initConnect) {
        return pattern.matcher(initConnect);
    }

    /** An expression for where the label of a {@link #set} part begins; 0 without that part. */
    String position() {
        return "locate('" + tag() + "', " + CURRENT + ")";
    }

    /** An expression for the first characters of that label. */
    String label(int length) {
        return "substring(%s, %s + %d, %d)".formatted(CURRENT, position(), tag().length(), length);
    }

    private String tag() {
        return "heliograph " + name().toLowerCase(Locale.ROOT) + " ";
    }

    /**
     * The statement that adds or replaces this part.
     *
     * @param label for the operator who reads the variable
     */
    String set(String label, String statement) {
        return replace("/* " + tag() + label + " */ " + statement.replaceAll("\\s+", " ") + " /* end */;");
    }

    /** The statement that removes this part. */
    String remove() {
        return replace("");
    }

    /** The statement that puts this text in the place of this part. */
    String replace(String text) {
        String others = "regexp_replace(%s, '%s', '')".formatted(CURRENT, pattern);
        String part = "'" + ServerSession.quoted(text) + "'";
        return this == CONNECTION_LIMIT
                ? "set global init_connect = concat(%s, %s)".formatted(part, others)
                : "set global init_connect = concat(coalesce(regexp_substr(%1$s, '%2$s'), ''), %3$s, regexp_replace(%4$s, '%2$s', ''))"
                        .formatted(CURRENT, CONNECTION_LIMIT.pattern, part, others);
    }
}
