package io.heliograph.failover.db;

import java.util.Set;

/**
 * The schemas of a MySQL or MariaDB server, without system schemas and directories such as {@code lost+found}.
 *
 * @param names as the server has sent them, so not safe to print
 * @param missing what the admin user lacks to see them all
 * @param ddlCount how many statements that create or drop a schema this process had begun just after the listing
 * @param isDdlRunning whether such a statement was running then. If not, {@code after} includes every listed change
 * @param before the server's status before the listing
 * @param after its status afterwards
 */
public record Schemas(
        Set<String> names,
        MissingPrivileges missing,
        long ddlCount,
        boolean isDdlRunning,
        ServerStatus before,
        ServerStatus after) {
    /** In characters (MySQL manual, "Identifier Length Limits"). */
    public static final int MAX_NAME_LENGTH = 64;

    /** Whether no schema can be hidden. */
    public boolean isComplete() {
        return missing.isEmpty();
    }
}
