package io.heliograph.daemon.cli;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code heliograph publish}. */
@Command(
        name = "publish",
        description = {
            "Publish a new master to the stores of every data centre.",
            "Use this after you or another tool have promoted a server. The command changes no"
                    + " database server. If the cluster is monitored, the nodes check that the server is writable, and has the old master's transactions. To"
                    + " let Heliograph promote a replica, use switchover or failover."
        },
        footer = {
            "heliograph publish orders db2:3306",
            "heliograph publish orders db2:3306 --expected db1:3306 --wait all"
        })
final class PublishCommand extends WriteCommand {

    @Parameters(index = "0", paramLabel = "ALIAS", description = ALIAS)
    String alias = "";

    @Parameters(index = "1", paramLabel = "MASTER", description = "The new master, as HOST:PORT.")
    String master = "";

    @Option(names = "--register", description = "Register the cluster if it is new.")
    boolean register;

    @Option(
            names = "--expected",
            paramLabel = "MASTER",
            description = "Publish only if this server is still the published master.")
    @Nullable
    String expected;

    @Option(
            names = "--generation",
            paramLabel = "N",
            description = "Your failover tool's sequence number for this promotion. The command fails if a higher"
                    + " number has been published, or the same number with another master. So a late call"
                    + " cannot undo a newer promotion.")
    @Nullable
    Long generation;

    @Option(
            names = "--reason",
            paramLabel = "TEXT",
            description = "Your reason for this change. It appears in heliograph history.")
    @Nullable
    String reason;

    @Option(
            names = "--force",
            description = "Override the checks whose error message offers --force. This publishes a server even"
                    + " if it is read-only or unreachable, has outdated data, has been replaced as the master, or cannot be"
                    + " checked while the master accepts writes."
                    + " Any writes that the server lacks are lost.")
    boolean force;

    @Override
    public Integer call() {
        RequestBody body = new RequestBody()
                .put("master", master)
                .flag("register", register)
                .put("expected", expected)
                .put("generation", generation)
                .put("reason", reason)
                .flag("force", force);
        return write("PUT", ClusterCommand.path(alias) + "/master", body.text());
    }
}
