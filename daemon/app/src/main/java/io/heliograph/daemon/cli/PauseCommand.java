package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.terminal.CliException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Base class of {@code heliograph pause}, {@code maintenance} and {@code resume}. */
abstract class PauseCommand extends WriteCommand {

    private static final String DURATION = "Duration, such as 2h. It must be between 1m and 30d.";

    /** Writes the pause of one cluster, or the group-wide pause if {@code alias} is null. */
    final int writePause(String method, @Nullable String alias, String body) {
        return write(method, pausePath(alias), body);
    }

    static String pausePath(@Nullable String alias) {
        return (alias == null ? "/v1" : ClusterCommand.path(alias)) + "/pause";
    }

    /** The alias of the only cluster that monitors this server. */
    final String clusterOf(String server) {
        List<String> aliases = api().get("/v1/clusters?server=" + ApiClient.encoded(server))
                .valueStream()
                .map(cluster -> cluster.path("alias").asText())
                .toList();
        if (aliases.isEmpty()) {
            throw CliException.refused(
                    "no monitored cluster has the server " + server + "; see heliograph cluster show");
        }
        if (aliases.size() > 1) {
            throw CliException.refused(server + " matches " + aliases.size() + " clusters: "
                    + String.join(", ", aliases) + "; name one with --cluster ALIAS");
        }
        return aliases.get(0);
    }

    @Override
    void printWrite(JsonNode response) {
        if (response.has("cluster")) {
            super.printWrite(response);
        } else {
            if (!response.path("changed").asBoolean()) {
                printLine("unchanged");
            }
            printLine(
                    "automatic failover of all clusters: "
                            + (response.hasNonNull("pausedUntil")
                                    ? ClusterText.until("paused", response.path("pausedUntil"))
                                    : "no group-wide pause; heliograph cluster list shows the clusters with a pause of their own"));
        }
    }

    /** {@code heliograph pause}. */
    @Command(
            name = "pause",
            description = {
                "Pause automatic failover for one cluster, or for all.",
                "The pause ends when its time is up, or when you run heliograph resume. Until then,"
                        + " heliograph status shows it."
            },
            footer = {"heliograph pause orders --for 2h --reason rewiring", "heliograph pause --for 30m"})
    static final class Pause extends PauseCommand {
        @Parameters(
                arity = "0..1",
                paramLabel = "ALIAS",
                description = "The name of one cluster. Default: all clusters.")
        @Nullable
        String alias;

        @Option(names = "--for", paramLabel = "TIME", required = true, description = DURATION)
        String duration = "";

        @Option(
                names = "--reason",
                paramLabel = "TEXT",
                description = "Your reason for this change. It appears in heliograph status.")
        @Nullable
        String reason;

        @Override
        public Integer call() {
            return writePause(
                    "PUT",
                    alias,
                    new RequestBody().put("for", duration).put("reason", reason).text());
        }
    }

    /** {@code heliograph maintenance}. */
    @Command(
            name = "maintenance",
            description = {
                "Begin or end planned downtime of a database server or a data centre.",
                "During its maintenance, a server triggers no automatic failover and no alert, and is"
                        + " not promoted automatically.",
                "The maintenance of a data centre only ranks its candidates last, and keeps its stopped stores"
                        + " from blocking a switchover."
            },
            footer = {
                "heliograph maintenance db3:3306 --for 2h --reason patching",
                "heliograph maintenance db3:3306 --end",
                "heliograph maintenance @dc1 --for 8h"
            })
    static final class Maintenance extends PauseCommand {
        @Parameters(paramLabel = "SERVER|@DC", description = "A monitored server, as HOST:PORT, or a data centre.")
        String server = "";

        @Option(names = "--for", paramLabel = "TIME", description = DURATION)
        @Nullable
        String duration;

        @Option(
                names = "--end",
                description =
                        "End the maintenance now. If the server is a dead master, its failover can start at once.")
        boolean end;

        @Option(
                names = "--force",
                description =
                        "Override the checks whose error message offers --force. Writes can then stop, or have only one copy.")
        boolean force;

        @Option(
                names = "--cluster",
                paramLabel = "ALIAS",
                description = "Limit the effect to this cluster. You need this option if several clusters monitor the"
                        + " server.")
        @Nullable
        String cluster;

        @Option(
                names = "--reason",
                paramLabel = "TEXT",
                description = "Your reason for this change. It appears in heliograph cluster show.")
        @Nullable
        String reason;

        @Override
        public Integer call() {
            if (end == (duration != null)) {
                throw CliException.usage("give either --for TIME or --end; see heliograph maintenance --help");
            }
            if (end && reason != null) {
                throw CliException.usage("--reason needs --for");
            }
            if (isDataCentre() && (cluster != null || force)) {
                throw CliException.usage("--cluster and --force need a server, not a data centre");
            }
            String path = isDataCentre()
                    ? "/v1/maintenance/" + ApiClient.encoded(server.substring(1))
                    : ClusterCommand.path(cluster == null ? clusterOf(server) : cluster) + "/maintenance/"
                            + ApiClient.encoded(server);
            return end
                    ? write("DELETE", path, "")
                    : write(
                            "PUT",
                            path,
                            new RequestBody()
                                    .put("for", duration)
                                    .put("reason", reason)
                                    .flag("force", force)
                                    .text());
        }

        private boolean isDataCentre() {
            return server.startsWith("@");
        }

        @Override
        void printWrite(JsonNode response) {
            if (isDataCentre()) {
                printLine(end ? summary(response) : server + " is in maintenance for " + duration);
            } else {
                super.printWrite(response);
            }
        }

        @Override
        String summary(JsonNode response) {
            return end
                    ? summary(
                            response, "the maintenance of " + server + " has ended", server + " is not in maintenance")
                    : super.summary(response);
        }
    }

    /** {@code heliograph resume}. */
    @Command(
            name = "resume",
            description = {
                "End a pause of automatic failover.",
                "If a master is dead and nothing else blocks its failover, that failover starts at once."
            },
            footer = {"heliograph resume orders", "heliograph resume --dry-run", "heliograph resume"})
    static final class Resume extends PauseCommand {
        @Parameters(
                arity = "0..1",
                paramLabel = "ALIAS",
                description = "The cluster whose own pause you want to end. If you omit it, the command ends the"
                        + " pause of the whole group.")
        @Nullable
        String alias;

        @Option(names = "--dry-run", description = "Only check, and show what would happen.")
        boolean dryRun;

        @Override
        public Integer call() {
            if (alias != null
                    && alias.contains(":")
                    && api().find(ClusterCommand.path(alias)).isMissingNode()) {
                throw CliException.usage(
                        alias + " is no cluster; to end the maintenance of a server, run heliograph maintenance "
                                + alias + " --end");
            }
            return dryRun
                    ? printEffects(api().call("DELETE", pausePath(alias) + "?dryRun=true", ""))
                    : writePause("DELETE", alias, "");
        }

        @Override
        String summary(JsonNode response) {
            return summary(response, "the pause of " + alias + " has ended", alias + " has no pause of its own");
        }
    }
}
