package io.heliograph.failover.db;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What one MySQL or MariaDB server lacks, as facts. The command line validates them, and builds the SQL.
 *
 * @param accounts empty except for the master, from where they replicate
 * @param semiSyncPlugins the plugins to install, as in {@link OptionFile#semiSyncSides}; empty for none
 * @param clonePlugin whether the clone plugin must be installed
 * @param lockPlugin whether MariaDB's plugin {@code metadata_lock_info} should be installed
 * @param flushCommits whether it needs the {@link Prerequisite#FLUSH_VARIABLES} set to 1
 * @param connectErrors whether it needs {@link OptionFile#MAX_CONNECT_ERRORS}
 * @param writableReplicaId its {@link ServerStatus#id} if it is a replica that accepts writes; otherwise null
 * @param gaps why it may lack more; one line each
 */
public record ServerNeeds(
        List<Account> accounts,
        List<String> semiSyncPlugins,
        boolean clonePlugin,
        boolean lockPlugin,
        boolean flushCommits,
        boolean connectErrors,
        @Nullable String writableReplicaId,
        List<String> gaps) {

    /**
     * An account that is missing, or lacks something, on at least one server.
     *
     * @param host has wildcards only if the master already has this account
     * @param login whose password it has: {@code monitor}, {@code admin} or {@code replication}
     * @param isOfCluster whether that login is configured for this cluster alone
     * @param isForNode whether a node logs in with it; otherwise a replica
     * @param isDenied whether a login has failed, so that the password must be set
     * @param privileges those to grant, in lower case; one that is not global includes its object
     */
    public record Account(
            String user,
            String host,
            String login,
            boolean isOfCluster,
            boolean isForNode,
            boolean isDenied,
            List<String> privileges) {}
}
