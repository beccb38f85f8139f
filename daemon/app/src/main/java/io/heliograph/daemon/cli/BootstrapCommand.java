package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.core.config.Configuration;
import io.heliograph.core.config.ConfigurationException;
import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import io.heliograph.daemon.node.Bootstrap;
import io.heliograph.daemon.node.StartupException;
import java.util.List;
import java.util.TreeSet;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code heliograph bootstrap}. */
@Command(
        name = "bootstrap",
        description = {
            "Create a new Raft group.",
            "Run this once, on one node, before you start heliograph server there. The other nodes"
                    + " join the group when they start. On a member of the group, the command changes nothing."
        },
        footer = "heliograph bootstrap --config /etc/heliograph/heliograph.yaml")
final class BootstrapCommand extends CliCommand {

    @Mixin
    ConfigOption config = new ConfigOption();

    @Override
    public Integer call() throws ConfigurationException, StartupException {
        Configuration configuration = config.loadAsOwner();
        boolean isDone = Bootstrap.isDone(configuration);
        List<String> notChecked = isDone ? List.of() : Bootstrap.run(configuration);
        String node = configuration.node().id();
        TreeSet<String> others = new TreeSet<>(configuration.raft().members().keySet());
        others.remove(node);
        ObjectNode result = ApiClient.object()
                .put("group", configuration.group())
                .put("node", node)
                .put("changed", !isDone)
                .set("notChecked", ApiClient.texts(notChecked));
        if (isDone) {
            return print(result, "unchanged: " + node + " is a member of group " + configuration.group() + " already");
        }
        if (!printedAsJson(result)) {
            printLine("group " + configuration.group() + " created on " + node);
            if (!notChecked.isEmpty()) {
                printLine("not checked for an existing group, because they did not respond: "
                        + String.join(", ", notChecked));
            }
            printLine("next: start " + node
                    + (others.isEmpty()
                            ? ""
                            : ", then " + String.join(", ", others) + "; do not run bootstrap on them"));
        }
        return ExitCodes.DONE;
    }
}
