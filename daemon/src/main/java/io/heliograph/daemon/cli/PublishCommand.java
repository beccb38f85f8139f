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
            "Changes no database server. To promote a replica, use switchover or failover."
        },
        footer = {
            "heliograph publish orders db2:3306",
            "heliograph publish orders db2:3306 --expected db1:3306 --wait all"
        })
final class PublishCommand extends WriteCommand {

    @Parameters(index = "0", paramLabel = "ALIAS", description = ALIAS)
    String alias = "";

    @Parameters(index = "1", paramLabel = "MASTER", description = "The new master, HOST:PORT.")
    String master = "";

    @Option(names = "--register", description = "Register the cluster if it is new.")
    boolean register;

    @Option(names = "--expected", paramLabel = "MASTER", description = "Fail unless this is the current master.")
    @Nullable
    String expected;

    @Option(
            names = "--generation",
            paramLabel = "N",
            description = "Sequence number of the promotion; fail if a master with a higher one was published.")
    @Nullable
    Long generation;

    @Option(names = "--reason", paramLabel = "TEXT", description = "Why you make this change. The history records it.")
    @Nullable
    String reason;

    @Option(
            names = "--force",
            description = "Proceed despite the refusals that name --force."
                    + " Publishes a server even if it is read-only, unreachable, not monitored, or a replaced"
                    + " master. The writes that it lacks are lost.")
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
