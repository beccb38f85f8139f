package io.heliograph.failover.db.client;

import io.heliograph.failover.db.Flavor;
import io.heliograph.failover.db.Outcome;
import io.heliograph.kv.ServerText;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Whether one of a node's users can log in to a MySQL or MariaDB server, and which privileges it lacks. The nodes
 * exchange it.
 *
 * @param host the host part of the account that the server chose; after a denial, the node's address as the server sees
 *     it
 * @param needsSemiSyncPlugins see {@link Flavor#needsSemiSyncPlugins}
 * @param denial why the server has rejected the user or its password; empty after a login
 * @param missing the required privileges that the account lacks; after a denial, all that a new account needs
 * @param recommended likewise, the privileges without which only some checks fail
 * @param forRebuild likewise, those that only a rebuild needs; empty unless the cluster uses rebuilds
 * @param all the privileges of these three kinds on this server, whether the account has them or not
 */
public record LoginCheck(
        String user,
        String host,
        boolean needsSemiSyncPlugins,
        String denial,
        List<String> missing,
        List<String> recommended,
        List<String> forRebuild,
        List<String> all) {

    /** How the servers of a cluster are rebuilt. */
    public enum Rebuilds {
        NEVER,
        /** A server without the clone plugin is left to the {@code rebuild} hook. */
        CLONE_IF_LOADED,
        /** Every MySQL server needs the clone plugin. */
        CLONE_IF_SUPPORTED;

        /** Whether a server would be cloned. A loaded plugin goes before the {@code rebuild} hook. */
        public boolean usesClone(Flavor flavor, boolean hasPlugin) {
            return this != NEVER && flavor.supportsClone() && (hasPlugin || this == CLONE_IF_SUPPORTED);
        }

        private List<String> privileges(Flavor flavor, boolean hasPlugin) {
            return union(
                    this == NEVER ? List.of() : List.of(Privileges.SHOW_DATABASES, Privileges.READ_BINARY_LOGS),
                    usesClone(flavor, hasPlugin)
                            ? union(
                                    union(Privileges.CLONE_RECIPIENT, Privileges.DONOR_CHECK),
                                    List.of(Privileges.LIST_TABLES))
                            : List.of());
        }
    }

    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    /**
     * Logs in over a temporary connection. Blocks for up to several seconds, and never throws.
     *
     * @param isAdmin whether to check the admin user; otherwise the monitoring user
     * @return an error only if neither a new account nor a grant would help
     */
    public static Outcome<LoginCheck> run(DatabaseProbe probe, HostPort server, boolean isAdmin, Rebuilds rebuilds) {
        return ServerRequest.outcomeOf(() -> {
            try (ServerSession session = ServerSession.awaitLogin(probe.openSession(server, isAdmin))) {
                return ofAccount(session, isAdmin, rebuilds);
            } catch (ServerError e) {
                ServerError.Denial denial = e.denial();
                if (denial == null) {
                    throw e;
                }
                Flavor flavor = denial.flavor();
                List<String> required = required(flavor, isAdmin, false);
                List<String> recommended = recommended(flavor, isAdmin);
                List<String> forRebuild = isAdmin ? rebuilds.privileges(flavor, false) : List.of();
                return new LoginCheck(
                        denial.user(),
                        denial.client(),
                        flavor.needsSemiSyncPlugins(),
                        Objects.requireNonNull(e.getMessage()),
                        required,
                        recommended,
                        forRebuild,
                        union(union(required, recommended), forRebuild));
            }
        });
    }

    private static LoginCheck ofAccount(ServerSession session, boolean isAdmin, Rebuilds rebuilds)
            throws ServerError, IOException {
        Flavor flavor = session.flavor();
        String account =
                session.run("select current_user() as me", TIMEOUT).get(0).getOrDefault("me", "");
        List<String> required = required(flavor, isAdmin, isAdmin && Privileges.runsEvents(session));
        List<String> missing = List.of();
        List<String> recommended = List.of();
        if (isAdmin) {
            missing = Privileges.missing(session, required);
            try {
                session.run("select user, host, repl_slave_priv from mysql.user limit 0", TIMEOUT);
                session.run(MySqlInspector.writersQuery(flavor, 0), TIMEOUT);
            } catch (ServerError e) {
                recommended = flavor.accountsPrivileges();
            }
            recommended = union(recommended, Privileges.missing(session, List.of(Privileges.LIST_TABLES)));
        } else {
            recommended = Privileges.missing(session, recommended(flavor, false));
            try {
                session.status(TIMEOUT);
            } catch (ServerError e) {
                if (!StatusQueries.ACCESS_DENIED_ERRORS.contains(e.code())) {
                    throw e;
                }
                missing = List.of(Privileges.forProbe(flavor, e.code().equals(StatusQueries.TABLE_DENIED_ERROR)));
            }
        }
        String host = ServerText.name(account.substring(account.lastIndexOf('@') + 1));
        List<String> all = union(union(required, missing), recommended(flavor, isAdmin));
        List<String> forRebuild = isAdmin && rebuilds != Rebuilds.NEVER
                ? rebuilds.privileges(flavor, CopyQueries.hasClonePlugin(session))
                : List.of();
        return new LoginCheck(
                session.user(),
                host,
                flavor.needsSemiSyncPlugins(),
                "",
                missing,
                recommended,
                forRebuild.isEmpty() ? forRebuild : Privileges.missing(session, forRebuild),
                union(all, forRebuild));
    }

    /** All the privileges that the account lacks. */
    public List<String> lacking() {
        return union(union(missing, recommended), forRebuild);
    }

    private static List<String> required(Flavor flavor, boolean isAdmin, boolean runsEvents) {
        return isAdmin ? flavor.adminPrivileges(false, runsEvents) : List.of(Privileges.forProbe(flavor, false));
    }

    private static List<String> recommended(Flavor flavor, boolean isAdmin) {
        return isAdmin
                ? union(
                        union(flavor.accountsPrivileges(), flavor.dumpThreadPrivileges()),
                        List.of(Privileges.LIST_TABLES))
                : union(
                        union(List.of(Privileges.PROCESS), flavor.fullDiskPrivileges()),
                        union(flavor.heartbeatPrivileges(), flavor.lockHolderPrivileges()));
    }

    private static List<String> union(List<String> some, List<String> others) {
        return Stream.concat(some.stream(), others.stream()).distinct().toList();
    }
}
