package io.heliograph.failover.db;

import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The privileges that this node's user lacks on one MySQL or MariaDB server.
 *
 * @param names as {@code show grants} prints them; one that is not global includes its object, as in
 *     {@code select on mysql.user}
 * @param user the account, as {@code 'name'@'host'}
 * @param isSuperReadOnly whether the server refuses a grant even from an administrator
 */
public record MissingPrivileges(List<String> names, String user, boolean isSuperReadOnly) {

    public static final MissingPrivileges NONE = new MissingPrivileges(List.of(), "");

    public MissingPrivileges(List<String> names, String user) {
        this(names, user, false);
    }

    public boolean isEmpty() {
        return names.isEmpty();
    }

    public boolean preventsStoppingReplication() {
        return names.contains("REPLICATION_SLAVE_ADMIN") || names.contains("REPLICATION SLAVE ADMIN");
    }

    /**
     * Whether the server cannot be made writable. The other privileges serve fencing, scheduled events and preflight
     * checks.
     */
    public boolean preventsPromotion() {
        return preventsStoppingReplication()
                || Stream.of("RELOAD", "SYSTEM_VARIABLES_ADMIN", "READ_ONLY ADMIN", "REPLICATION MASTER ADMIN")
                        .anyMatch(names::contains);
    }

    public String grant() {
        String global = names.stream().filter(name -> !name.contains(" on ")).collect(Collectors.joining(", "));
        return Stream.concat(
                        global.isEmpty() ? Stream.empty() : Stream.of(global + " on *.*"),
                        names.stream().filter(name -> name.contains(" on ")))
                .map(what -> "grant " + what.toLowerCase(Locale.ROOT) + " to " + user)
                .collect(Collectors.joining("; "));
    }

    /**
     * The server has chosen the account's host, so the grant must neither run on another server nor replicate to one.
     */
    public String advice() {
        return "on that server only, run: set sql_log_bin = 0; "
                + (isSuperReadOnly
                        ? "set global super_read_only = 0; " + grant() + "; set global super_read_only = 1"
                        : grant());
    }

    /** As {@link #message}, for the privileges that only a clone needs. */
    public String cloneMessage(String alias, HostPort server) {
        return "missing privileges for a clone on " + server + "; see heliograph doctor " + alias + " --rebuild, or "
                + advice();
    }

    public String message(String alias, HostPort server) {
        return "missing privileges on " + server + "; see heliograph doctor " + alias + ", or " + advice();
    }
}
