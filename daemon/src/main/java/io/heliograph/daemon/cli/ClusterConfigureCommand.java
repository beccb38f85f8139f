package io.heliograph.daemon.cli;

import io.heliograph.daemon.cli.terminal.CliException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code heliograph cluster configure}. */
@Command(
        name = "configure",
        description = {
            "Change the monitored servers or the failover settings of a cluster.",
            "Changes only what is given, and never ends a cooldown. Repeat an option to name several servers."
        },
        footer = {
            "heliograph cluster configure orders --auto-failover",
            "heliograph cluster configure orders --server db4:3306@dc2 --no-promote db4:3306",
            "heliograph cluster configure orders --no-promote none --max-data-loss 5s"
        })
final class ClusterConfigureCommand extends WriteCommand {

    /** Enabling automatic failover restarts the replicas' receivers one by one. */
    static final Duration TIMEOUT = Duration.ofMinutes(1);

    @Parameters(paramLabel = "ALIAS", description = ALIAS)
    String alias = "";

    @Option(
            names = "--server",
            paramLabel = "SERVER[@DC]",
            description = "Monitor this server. @DC declares its data centre, and @none clears that.")
    List<String> servers = List.of();

    @Option(
            names = "--remove-server",
            paramLabel = "SERVER",
            description = "Stop monitoring this server, after it has left the semi-sync set.")
    List<String> removeServers = List.of();

    @Option(
            names = "--no-monitor",
            description =
                    "Stop monitoring the cluster, and discard all its other settings. Its master stays published.")
    boolean noMonitor;

    @Option(names = "--kind", paramLabel = "KIND", description = "mysql, mariadb or postgresql.")
    @Nullable
    String kind;

    @Option(
            names = "--auto-failover",
            negatable = true,
            description =
                    "Fail over automatically when the master is dead. Sets the dynamic variables for that, and turns"
                            + " semi-synchronous replication on unless there is a --max-data-loss.")
    @Nullable
    Boolean autoFailover;

    @Option(
            names = "--auto-rebuild",
            negatable = true,
            description =
                    "Rebuild a master that a lossless failover has replaced, if it cannot rejoin. Needs hooks.pre-rebuild."
                            + " Off by default, and after --no-auto-failover.")
    @Nullable
    Boolean autoRebuild;

    @Option(
            names = "--strict",
            negatable = true,
            description =
                    "Block writes while no replica can send a semi-sync ACK. Otherwise the master commits alone after five seconds,"
                            + " without automatic failover, until a replica is back.")
    @Nullable
    Boolean strict;

    @Option(
            names = "--max-data-loss",
            paramLabel = "TIME|none",
            description =
                    "With asynchronous replication, an automatic failover promotes a replica only if it lacked at most this much when the master was last seen,"
                            + " 3s to 50s. A master that is only cut off loses more, until it is fenced. With none, semi-synchronous replication must prove that nothing is lost.")
    @Nullable
    String maxDataLoss;

    @Option(
            names = "--failover-delay",
            paramLabel = "TIME|default",
            description =
                    "How long the master must be dead before an automatic failover, up to 10m; default and minimum: 1400ms.")
    @Nullable
    String failoverDelay;

    @Option(
            names = "--stall-timeout",
            paramLabel = "TIME|default",
            description =
                    "How long a master that hangs or is cut off may be silent, up to 10m; default and minimum: 3s. A longer failover delay takes its place.")
    @Nullable
    String stallTimeout;

    @Option(
            names = "--cooldown",
            paramLabel = "TIME|default",
            description = "How long an automatic failover blocks the next one, 0s to 30d; default: 1h.")
    @Nullable
    String cooldown;

    @Option(
            names = "--no-promote",
            paramLabel = "SERVER|none",
            description = "Never promote this server. Replaces the current list.")
    List<String> noPromote = List.of();

    @Option(
            names = "--prefer",
            paramLabel = "SERVER|none",
            description = "Prefer this candidate, in the order given. Replaces the current list.")
    List<String> prefer = List.of();

    @Option(
            names = "--same-dc-only",
            negatable = true,
            description = "Fail over automatically only within the master's data centre. Every server needs a declared"
                    + " data centre.")
    @Nullable
    Boolean sameDcOnly;

    @Option(
            names = "--force",
            description = "Proceed despite the refusals that name --force."
                    + " They concern enabling automatic failover, and removing a server.")
    boolean force;

    @Override
    Duration requestTimeout() {
        return TIMEOUT;
    }

    @Override
    public Integer call() {
        RequestBody body = new RequestBody()
                .list("addServers", RequestBody.addresses(servers))
                .dataCentres(servers)
                .list("removeServers", removeServers)
                .put("monitor", noMonitor ? Boolean.FALSE : null)
                .put("kind", kind)
                .put("autoFailover", autoFailover)
                .put("autoRebuild", autoRebuild)
                .put("strict", strict)
                .put("maxDataLoss", RequestBody.NONE.equals(maxDataLoss) ? "0s" : maxDataLoss)
                .put("failoverDelay", failoverDelay)
                .put("stallTimeout", stallTimeout)
                .put("cooldown", RequestBody.NONE.equals(cooldown) ? "0s" : cooldown)
                .replacement("noPromote", noPromote)
                .replacement("prefer", prefer)
                .put("sameDcOnly", sameDcOnly);
        if (body.text().equals("{}")) {
            throw CliException.usage("no setting given; see heliograph cluster configure --help");
        }
        return write(
                "PATCH", ClusterCommand.path(alias), body.flag("force", force).text());
    }
}
