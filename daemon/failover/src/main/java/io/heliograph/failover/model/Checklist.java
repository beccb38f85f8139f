package io.heliograph.failover.model;

import io.heliograph.failover.db.OptionFile;
import io.heliograph.failover.db.ServerNeeds;
import io.heliograph.net.HostPort;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of {@code heliograph doctor}: what monitoring, switchover and automatic failover need of a cluster's
 * servers.
 *
 * @param checks by server in the order of the cluster, then those of the whole cluster; within each, by {@link Need}
 * @param remedies one for each server
 * @param newServer what a server that does not replicate yet needs before it can be added and rebuilt: the nodes'
 *     accounts as they are on the master, and the master's plugins
 * @param hasSuperReadOnly whether the master's product has that variable, which refuses even an administrator's
 *     statements
 */
public record Checklist(List<Check> checks, List<Remedy> remedies, ServerNeeds newServer, boolean hasSuperReadOnly) {

    /**
     * Each also needs everything that the previous ones need. The names are part of the API, as are those of
     * {@link State}.
     */
    public enum Need {
        MONITORING,
        SWITCHOVER,
        AUTO_FAILOVER,
        /** Does not need {@link #AUTO_FAILOVER}. Checked only for a cluster that uses rebuilds. */
        REBUILD
    }

    /** The result of one check. */
    public enum State {
        OK,
        /** Enabling automatic failover sets it. */
        AUTOMATIC,
        /** A risk whose remedy Heliograph cannot see, so that it stays listed. */
        NOTE,
        /** Recommended, or temporary; no command is refused because of it. */
        WARNING,
        /** It could not be checked. */
        UNKNOWN,
        MISSING
    }

    /**
     * @param server null for the whole cluster
     * @param message one line
     */
    public record Check(@Nullable HostPort server, Need need, State state, String message) {}

    /** What an administrator can apply to one server. */
    public record Remedy(HostPort server, ServerNeeds needs, OptionFile optionFile) {}

    /** Whether nothing is missing or unknown. */
    public boolean isOk() {
        return checks.stream().noneMatch(check -> check.state() == State.MISSING || check.state() == State.UNKNOWN);
    }
}
