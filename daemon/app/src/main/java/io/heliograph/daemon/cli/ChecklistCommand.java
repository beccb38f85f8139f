package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.core.config.ConfigurationException;
import io.heliograph.daemon.cli.terminal.CliException;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import io.heliograph.net.HostPort;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Base class of {@code doctor} and {@code generate}, which ask a node what the servers of a cluster need. */
abstract class ChecklistCommand extends ClientCommand {

    /** Each of several rounds of queries waits for a server that hangs. */
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @Parameters(
            index = "0",
            paramLabel = "ALIAS",
            arity = "0..1",
            description = ALIAS + " You can omit it with --file.")
    @Nullable
    String chosenAlias;

    @Option(
            names = {"-f", "--file"},
            paramLabel = "FILE",
            description = "A file that describes clusters, in the format of heliograph cluster export. Use it for"
                    + " clusters that are not registered yet, and select one with ALIAS or --master. This"
                    + " needs the role admin.")
    @Nullable
    Path file;

    @Option(
            names = "--master",
            paramLabel = "SERVER",
            description = "The master of the cluster in --file. Name it if the nodes cannot log in to the servers"
                    + " yet, and so cannot find the master themselves.")
    @Nullable
    String namedMaster;

    @Option(
            names = "--rebuild",
            description = "Include what a rebuild needs. This is the default if automatic rebuild is on.")
    boolean rebuild;

    /**
     * A cluster that the arguments select.
     *
     * @param request the body of the request for its checklist
     */
    record Selected(String alias, ObjectNode request) {}

    /** Returns at least one cluster. Only a file can give several. */
    final List<Selected> select() throws ConfigurationException {
        if (file == null) {
            if (chosenAlias == null) {
                throw CliException.usage("missing ALIAS or --file; see " + spec().qualifiedName() + " --help");
            }
            if (namedMaster != null) {
                throw CliException.usage("--master needs --file");
            }
            return List.of(new Selected(chosenAlias, request().json()));
        }
        String master = namedMaster == null ? null : parse("--master", namedMaster);
        List<Selected> clusters = new ArrayList<>();
        ClustersFile.read(file, true).clusters.forEach((alias, declaration) -> {
            if (!declaration.isEmpty()
                    && !declaration.path("kind").asText().equals("postgresql")
                    && (chosenAlias == null || chosenAlias.equals(alias))
                    && (master == null || ClustersFile.servers(declaration).contains(master))) {
                clusters.add(new Selected(
                        alias, request().put("master", master).json().set("declaration", declaration)));
            }
        });
        if (clusters.isEmpty()) {
            throw CliException.usage(file + " has no monitored MySQL or MariaDB cluster"
                    + (chosenAlias == null ? "" : " '" + chosenAlias + "'")
                    + (master == null ? "" : " with the server " + master));
        }
        return master == null ? clusters : List.of(only(clusters));
    }

    final Selected only(List<Selected> clusters) {
        if (clusters.size() > 1) {
            throw CliException.usage(clusters.size() + " clusters of " + file + " match; name one by its ALIAS");
        }
        return clusters.get(0);
    }

    /** The fields of the request that are the same for every cluster. */
    RequestBody request() {
        return new RequestBody().flag("rebuild", rebuild);
    }

    final JsonNode checklist(Selected cluster) {
        return api(timeoutOr(TIMEOUT))
                .call("POST", ClusterCommand.path(cluster.alias()) + "/doctor", cluster.request());
    }

    /** Runs the action for each cluster, even if it is refused for some. Returns the highest exit code. */
    final int forEach(List<Selected> clusters, ToIntFunction<Selected> action) {
        int exitCode = ExitCodes.DONE;
        for (Selected cluster : clusters) {
            try {
                exitCode = Math.max(exitCode, action.applyAsInt(cluster));
            } catch (CliException e) {
                if (e.exitCode() != ExitCodes.REFUSED) {
                    throw e;
                }
                console().printNote(cluster.alias() + ": " + e.message());
                exitCode = ExitCodes.REFUSED;
            }
        }
        return exitCode;
    }

    /** Completes a command such as {@code doctor orders} with the options of this one. */
    final String suggest(String command) {
        return "heliograph " + command + (file == null ? "" : " -f " + file)
                + (namedMaster == null ? "" : " --master " + namedMaster) + (rebuild ? " --rebuild" : "");
    }

    static String parse(String option, String address) {
        try {
            return HostPort.parse(address).toString();
        } catch (IllegalArgumentException e) {
            throw CliException.usage(option + ": " + e.getMessage());
        }
    }
}
