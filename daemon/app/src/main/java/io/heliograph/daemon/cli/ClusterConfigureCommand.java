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
            "Change the monitored servers or the settings of a cluster.",
            "Settings that you do not name keep their values, and a running cooldown continues."
                    + " Repeat an option to name several servers."
        },
        footer = {
            "heliograph cluster configure orders --auto-failover",
            "heliograph cluster configure orders --server db4:3306@dc2 --no-promote db4:3306",
            "heliograph cluster configure orders --max-data-loss 5s --accept-unbounded-loss"
        })
final class ClusterConfigureCommand extends WriteCommand {

    /** Enabling automatic failover restarts the replicas' receivers one by one. */
    static final Duration TIMEOUT = Duration.ofMinutes(1);

    @Parameters(paramLabel = "ALIAS", description = ALIAS)
    String alias = "";

    @Option(
            names = "--server",
            paramLabel = "SERVER[@DC]",
            description = "Monitor this server. Add @DC to declare its data centre, as in db2:3306@dc2, or @none"
                    + " to remove the declaration.")
    List<String> servers = List.of();

    @Option(
            names = "--remove-server",
            paramLabel = "SERVER",
            description = "Stop monitoring this server. If the server sends semi-sync ACKs, the command first"
                    + " waits until the master no longer relies on them.")
    List<String> removeServers = List.of();

    @Option(
            names = "--admit",
            paramLabel = "RANGE:PORT@DC|none",
            description = "Monitor each replica that appears in this range, such as 10.1.8.0/28:3306@dc1. The nodes"
                    + " must verify certificates. The ranges that you name replace the current list.")
    List<String> admit = List.of();

    @Option(
            names = "--binlog-client",
            paramLabel = "USER@HOST|none",
            description = "Do not report this reader of the binary log, such as a backup tool. One of the two parts"
                    + " can be %%. The clients that you name replace the current list.")
    List<String> binlogClients = List.of();

    @Option(
            names = "--no-monitor",
            description =
                    "Stop monitoring the cluster, and discard all its other settings. Its master stays published.")
    boolean noMonitor;

    @Option(names = "--kind", paramLabel = "KIND", description = "The kind of database: mysql, mariadb or postgresql.")
    @Nullable
    String kind;

    @Option(
            names = "--auto-failover",
            negatable = true,
            description = "Promote a replica automatically when the master is dead (beta). Heliograph sets the"
                    + " server variables that this needs. It also turns semi-sync replication on, unless you"
                    + " set --max-data-loss.")
    @Nullable
    Boolean autoFailover;

    @Option(
            names = "--auto-rebuild",
            negatable = true,
            description = "After a lossless failover, erase and rebuild the old master if it cannot rejoin as a"
                    + " replica (beta). The same applies to a replica that has its extra transactions."
                    + " This needs hooks.pre-rebuild. It is off by default, and"
                    + " --no-auto-failover also turns it off.")
    @Nullable
    Boolean autoRebuild;

    @Option(
            names = "--acks-from",
            paramLabel = "other-data-centre|any",
            description = "Which replicas send semi-sync ACKs. With other-data-centre, each commit waits for a distant"
                    + " round trip. With any, the loss of a data centre that has the master and a replica gets no automatic"
                    + " failover. Required if some of the servers share a data centre, and others do not.")
    @Nullable
    String acksFrom;

    @Option(
            names = "--strict",
            negatable = true,
            description = "Block writes while no replica can send a semi-sync ACK. By default, the master"
                    + " continues alone after five seconds, and there is no automatic failover until a replica"
                    + " is back.")
    @Nullable
    Boolean strict;

    @Option(
            names = "--max-data-loss",
            paramLabel = "TIME|none",
            description = "Allow automatic failover with asynchronous replication. A replica is promoted only if"
                    + " it was at most this far behind when the master was last seen (3s to 50s). A master"
                    + " that is only cut off keeps accepting writes until it is fenced, and those writes are"
                    + " lost, too. So this needs hooks.fence, or --accept-unbounded-loss. The default, none, requires"
                    + " semi-sync replication, so that nothing is lost.")
    @Nullable
    String maxDataLoss;

    @Option(
            names = "--accept-unbounded-loss",
            description = "Allow automatic failover with --max-data-loss although there is no fence hook. Nothing then"
                    + " limits the writes that a master loses while it is cut off. This is not stored, so repeat it"
                    + " when you change the maximum data loss, or turn automatic failover on again.")
    boolean acceptUnboundedLoss;

    @Option(
            names = "--failover-delay",
            paramLabel = "TIME|default",
            description = "How long the master must have been dead before an automatic failover starts, from"
                    + " 1400ms to 10m. The default is 1400ms, or 600ms after a proven crash of a protected master.")
    @Nullable
    String failoverDelay;

    @Option(
            names = "--stall-timeout",
            paramLabel = "TIME|default",
            description = "How long a master that hangs or is cut off may stay silent before an automatic"
                    + " failover starts, from 3s (the default) to 10m. If --failover-delay is longer, that"
                    + " delay applies instead.")
    @Nullable
    String stallTimeout;

    @Option(
            names = "--cooldown",
            paramLabel = "TIME|default",
            description = "How long to block further automatic failovers after one has happened, from 0s to 30d."
                    + " Default: 5m after a lossless failover; 1h after any other, or after the second in an hour.")
    @Nullable
    String cooldown;

    @Option(
            names = "--no-promote",
            paramLabel = "SERVER|none",
            description = "Never promote this server. The servers that you name replace the current list, and"
                    + " none empties it.")
    List<String> noPromote = List.of();

    @Option(
            names = "--prefer",
            paramLabel = "SERVER|none",
            description = "Prefer this server as the new master. Name your first choice first. The servers that"
                    + " you name replace the current list, and none empties it.")
    List<String> prefer = List.of();

    @Option(
            names = "--same-dc-only",
            negatable = true,
            description = "In an automatic failover, promote only a replica in the master's data centre. You must"
                    + " declare every server's data centre with --server.")
    @Nullable
    Boolean sameDcOnly;

    @Option(
            names = "--publish-replicas",
            negatable = true,
            description = "Publish the replicas that may serve reads, by default in the key mysql/replicas/ALIAS."
                    + " It is off by default. Turning it off deletes the key, and resets --max-replica-lag.")
    @Nullable
    Boolean publishReplicas;

    @Option(
            names = "--max-replica-lag",
            paramLabel = "TIME|default",
            description = "How far a replica may lag before it leaves the published list, from 1s to 1d. Default: 10s.")
    @Nullable
    String maxReplicaLag;

    @Option(
            names = "--force",
            description = "Override the checks whose error message offers --force. This turns automatic failover"
                    + " on despite ignorable blockers. It also removes a replica that may still send semi-sync"
                    + " ACKs, which ends the cluster's protection against data loss.")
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
                .put("acksFrom", acksFrom)
                .put("maxDataLoss", RequestBody.NONE.equals(maxDataLoss) ? "0s" : maxDataLoss)
                .put("failoverDelay", failoverDelay)
                .put("stallTimeout", stallTimeout)
                .put("cooldown", RequestBody.NONE.equals(cooldown) ? "0s" : cooldown)
                .replacement("admit", admit)
                .replacement("binlogClients", binlogClients)
                .replacement("noPromote", noPromote)
                .replacement("prefer", prefer)
                .put("sameDcOnly", sameDcOnly)
                .put("publishReplicas", publishReplicas)
                .put("maxReplicaLag", maxReplicaLag);
        if (body.text().equals("{}")) {
            throw CliException.usage("no setting given; see heliograph cluster configure --help");
        }
        return write(
                "PATCH",
                ClusterCommand.path(alias),
                body.flag("acceptUnboundedLoss", acceptUnboundedLoss)
                        .flag("force", force)
                        .text());
    }
}
