package io.heliograph.daemon.cli;

import java.util.Map;
import java.util.Optional;

/** The replacements of retired commands and options. They appear only in error messages: none of these names is an alias. */
final class RetiredCommands {

    private static final String PUBLISH =
            "failover promotes a replica and takes no MASTER; to publish a master, use 'heliograph publish ALIAS MASTER';"
                    + " to choose the replica, use --candidate";

    /** By the retired command, or by a current command and the retired option. */
    private static final Map<String, String> REPLACEMENTS = Map.ofEntries(
            Map.entry("failovers", "'heliograph history'"),
            Map.entry(
                    "cluster set",
                    "'heliograph cluster add' to register a cluster, or 'heliograph publish' to change its master"),
            Map.entry("cluster watch", "'heliograph cluster add --server' or 'heliograph cluster configure'"),
            Map.entry("cluster unwatch", "'heliograph cluster configure --no-monitor'"),
            Map.entry("cluster forget", "'heliograph cluster remove'"),
            Map.entry("cluster switch", "'heliograph switchover', or 'heliograph failover' if the master is dead"),
            Map.entry("cluster add --from", "--discover"),
            Map.entry("cluster add --generation", "'heliograph publish --generation'"),
            Map.entry("cluster configure --failover", "--auto-failover"),
            Map.entry("cluster configure --no-failover", "--no-auto-failover"),
            Map.entry("cluster configure --may-lose", "--max-data-loss"),
            Map.entry("cluster configure --never", "--no-promote"),
            Map.entry("cluster configure --only-here", "--same-dc-only"),
            Map.entry("cluster configure --no-only-here", "--no-same-dc-only"),
            Map.entry("switchover --to", "--candidate"),
            Map.entry("switchover --any", "no option: the best candidate is the default"),
            Map.entry("switchover --check", "--dry-run"),
            Map.entry("switchover --force", "--ignore BLOCKER"),
            Map.entry("switchover --master-is-off", "'heliograph failover'"),
            Map.entry("failover --to", "--candidate"),
            Map.entry("failover --any", "no option: the best candidate is the default"),
            Map.entry("failover --check", "--dry-run"),
            Map.entry("failover --master-is-off", "--yes"),
            Map.entry("pause --end", "'heliograph resume'"),
            Map.entry("maintenance --end", "'heliograph resume --server'"),
            Map.entry("init --cluster", "--group"),
            Map.entry("import-config --cluster", "--group"),
            Map.entry("snapshot inspect --cluster", "--group"));

    private RetiredCommands() {}

    /**
     * The error message for a retired word; empty for any other.
     *
     * @param command the subcommands that matched, such as {@code cluster configure}; empty at the top level
     * @param word the first argument that did not match
     */
    static Optional<String> advice(String command, String word) {
        if (command.equals("failover") && word.matches("[^-].*|--(register|expected|generation|wait)")) {
            return Optional.of(PUBLISH);
        }
        String typed = (command + " " + word).strip();
        return Optional.ofNullable(REPLACEMENTS.get(typed))
                .map(replacement -> "'" + typed + "' does not exist; use " + replacement);
    }
}
