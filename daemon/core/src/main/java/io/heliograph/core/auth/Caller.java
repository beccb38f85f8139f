package io.heliograph.core.auth;

import java.util.List;

/**
 * The sender of a request.
 *
 * @param name name of the token or certificate
 * @param method authentication method: {@code token}, {@code basic}, {@code certificate} or {@code open}
 * @param clusters the clusters that the caller may change: aliases, or alias prefixes that end with {@code *}; empty
 *     for all
 */
public record Caller(String name, Role role, String method, List<String> clusters) {

    public Caller(String name, Role role, String method) {
        this(name, role, method, List.of());
    }

    /** Whether the caller may change this alias. An address does not qualify: it may belong to another cluster. */
    public boolean mayChange(String alias) {
        return clusters.isEmpty()
                || (!alias.contains(":")
                        && clusters.stream()
                                .anyMatch(each -> each.endsWith("*")
                                        ? alias.startsWith(each.substring(0, each.length() - 1))
                                        : alias.equals(each)));
    }

    /** Name of a caller that was not authenticated. */
    public static final String ANONYMOUS = "anonymous";

    /** Every caller of a node with authentication disabled. */
    public static final Caller ANONYMOUS_ADMIN = new Caller(ANONYMOUS, Role.ADMIN, "open");

    /** The caller's name in the history of master changes; empty without authentication. */
    public String nameInHistory() {
        return name.equals(ANONYMOUS) ? "" : name + ", " + method;
    }
}
