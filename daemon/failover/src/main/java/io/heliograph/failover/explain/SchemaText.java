package io.heliograph.failover.explain;

import io.heliograph.command.failover.MissingSchemas;
import io.heliograph.failover.db.MissingPrivileges;
import io.heliograph.failover.db.Tables;
import io.heliograph.kv.ServerText;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Messages about schemas and tables. A text that begins with a verb continues a sentence about a server. */
public final class SchemaText {
    private static final int MAX_NAMES = 10;

    private SchemaText() {}

    /** Empty if a clone is known to copy all persistent tables of this donor. */
    public static Optional<String> whyNotCloneable(Tables tables) {
        if (!tables.persistent().isEmpty()) {
            return Optional.of("has tables that a clone would leave empty: " + Tables.names(tables.persistent())
                    + "; convert them to InnoDB, or rebuild with --method hook");
        }
        return Optional.of(tables.whyUnknown())
                .filter(why -> !why.isEmpty())
                .map(why -> "may have tables that a clone would leave empty: " + why);
    }

    public static String unknownEngines(String why) {
        return "may have tables outside InnoDB: " + why;
    }

    /** @param finding of {@link io.heliograph.failover.db.Prerequisite#NO_MEMORY_TABLES}, on this server */
    public static String convertBeforeRebuild(HostPort server, String finding) {
        return server + " " + finding
                + ". Every restart of a replica empties them, and logs that as an errant transaction";
    }

    public static String emptiedByClone(Tables tables) {
        return "the copy has tables that the clone may have left empty: " + Tables.names(tables.persistent());
    }

    /** @param schemas sorted */
    public static String onlyOnRecipient(List<String> schemas) {
        return "has schemas that the master and the donor lack: " + names(schemas, schemas.size())
                + "; save what you need, then name each with --discard-schema";
    }

    public static String discards(List<String> schemas) {
        return "schemas will be erased without a copy: " + names(schemas, schemas.size());
    }

    public static String hiddenSchemas(MissingPrivileges missing) {
        return "may have schemas that no other server has, and that the admin user cannot see; " + missing.advice();
    }

    public static String unlistedSchemas(HostPort server) {
        return "the schemas of " + server + " cannot be listed, and any that only this server has are erased";
    }

    public static String lacks(MissingSchemas missing) {
        return "lacks schemas that the master has: " + names(missing.names(), missing.count());
    }

    private static String names(List<String> first, int count) {
        return first.stream().limit(MAX_NAMES).map(ServerText::name).collect(Collectors.joining(", "))
                + (count > MAX_NAMES ? " and " + (count - MAX_NAMES) + " more" : "");
    }
}
