package io.heliograph.daemon.db;

import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * The global privileges that this node's user lacks on one MySQL or MariaDB server.
 *
 * @param names as {@code show grants} prints them
 * @param user the account, as {@code 'name'@'host'}
 */
public record MissingPrivileges(List<String> names, String user) {

    public static final MissingPrivileges NONE = new MissingPrivileges(List.of(), "");

    public boolean isEmpty() {
        return names.isEmpty();
    }

    public boolean preventsStoppingReplication() {
        return names.contains("REPLICATION_SLAVE_ADMIN") || names.contains("REPLICATION SLAVE ADMIN");
    }

    /** Whether the server cannot be made writable. The other privileges serve fencing, scheduled events and preflight checks. */
    public boolean preventsPromotion() {
        return preventsStoppingReplication()
                || Stream.of("RELOAD", "SYSTEM_VARIABLES_ADMIN", "READ_ONLY ADMIN", "REPLICATION MASTER ADMIN")
                        .anyMatch(names::contains);
    }

    public String grant() {
        return "grant " + String.join(", ", names).toLowerCase(Locale.ROOT) + " on *.* to " + user;
    }

    /** The server has chosen the account's host, so the grant must neither run on another server nor replicate to one. */
    public String advice() {
        return "run heliograph doctor, or on that server only: set sql_log_bin = 0; " + grant();
    }

    public String message(HostPort server) {
        return "missing privileges on " + server + "; " + advice();
    }
}
