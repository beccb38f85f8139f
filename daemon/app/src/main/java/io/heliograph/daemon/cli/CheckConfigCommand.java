package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.core.config.Configuration;
import io.heliograph.core.config.ConfigurationException;
import io.heliograph.core.config.Problem;
import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.node.DataDirectory;
import io.heliograph.daemon.node.SecurityWarnings;
import io.heliograph.daemon.node.StartupException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code heliograph check-config}. */
@Command(
        name = "check-config",
        description = {
            "Check a node's configuration file.",
            "The command changes nothing, so you can run it while the node is running."
        },
        footer = "heliograph check-config --config dc1/heliograph.yaml")
final class CheckConfigCommand extends CliCommand {

    @Mixin
    ConfigOption config = new ConfigOption();

    @Override
    public Integer call() throws ConfigurationException {
        Configuration configuration = config.load();
        try {
            DataDirectory.checkOwnerIfReadable(
                    configuration.node().dataDir(),
                    configuration.group(),
                    configuration.node().id());
        } catch (StartupException e) {
            throw new ConfigurationException(
                    List.of(new Problem(config.file.toString(), "node.data-dir", String.valueOf(e.getMessage()))));
        }
        int members = configuration.raft().members().size();
        int stores = configuration.stores().size();
        ObjectNode summary = ApiClient.object()
                .put("file", config.file.toString())
                .put("node", configuration.node().id())
                .put("group", configuration.group())
                .put("members", members)
                .put("stores", stores);
        List<String> warnings = SecurityWarnings.of(configuration);
        summary.set("warnings", ApiClient.texts(warnings));
        List<String> environment = new ArrayList<>();
        for (Configuration.Store store : configuration.stores()) {
            if (store instanceof Configuration.ConsulStore consul
                    && !consul.environment().note().isEmpty()) {
                environment.add(
                        "store " + store.name() + " " + consul.environment().note());
            }
        }
        summary.set("environment", ApiClient.texts(environment));
        return print(summary, () -> {
            printLine(config.file + ": valid; node " + configuration.node().id() + " of group "
                    + configuration.group() + ", " + members + (members == 1 ? " member, " : " members, ") + stores
                    + (stores == 1 ? " store" : " stores") + " besides the internal one");
            environment.forEach(this::printLine);
            warnings.forEach(this::printLine);
        });
    }
}
