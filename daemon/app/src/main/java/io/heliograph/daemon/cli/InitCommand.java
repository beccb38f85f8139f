package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.core.config.Configuration.DatabaseEncryption;
import io.heliograph.core.config.ConfigurationException;
import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.terminal.CliException;
import io.heliograph.daemon.init.Deployment;
import io.heliograph.daemon.init.Deployment.Node;
import io.heliograph.daemon.init.Deployment.Written;
import io.heliograph.daemon.node.DiskFailure;
import io.heliograph.daemon.node.StartupException;
import io.heliograph.kv.ErrorMessages;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code heliograph init}. */
@Command(
        name = "init",
        description = {
            "Create the certificates, tokens, database logins and configurations of a group.",
            "The command creates only the files that are missing. To add a node later, repeat the"
                    + " command with the existing nodes and the new one."
        },
        footer = "heliograph init --group production --store consul dc1=10.0.1.5 dc2=10.0.2.5 dc3=10.0.3.5")
final class InitCommand extends CliCommand {

    /** A generous estimate of the disk space for the files of one node. */
    private static final int BYTES_PER_NODE = 64 * 1024;

    @Option(
            names = "--group",
            required = true,
            paramLabel = "NAME",
            description = "The name of the Raft group. One group serves all your database clusters.")
    String group = "";

    @Option(
            names = "--store",
            paramLabel = "STORE",
            description =
                    "The store to use. With consul, zookeeper or etcd, each node writes to that store on its own machine."
                            + " For one node or another address, write [NODE=]TYPE[:ADDRESS], as in dc1=zookeeper:zk1,zk2."
                            + " You can repeat the option. A node that has stores keeps them.")
    List<String> stores = new ArrayList<>();

    @Option(
            names = "--directory",
            paramLabel = "DIRECTORY",
            description = "The directory to write the files to. Default: the name of the group.")
    @Nullable
    Path directory;

    @Option(
            names = "--data-dir",
            paramLabel = "DIRECTORY",
            description = "The directory in which each node will keep its data. Default: ${DEFAULT-VALUE}.")
    String dataDir = "/var/lib/heliograph";

    @Option(
            names = "--database-ca",
            paramLabel = "FILE",
            description = "The CA certificate that verifies the database servers (PEM). Nodes that you add later"
                    + " use it, too. Without it, the nodes accept any certificate.")
    @Nullable
    Path databaseCa;

    @Option(
            names = "--database-tls",
            paramLabel = "MODE",
            description = "Whether connections to database servers need TLS: required, optional or none. With the"
                    + " last two, passwords can cross the network in clear. Default: required.")
    DatabaseEncryption databaseTls = DatabaseEncryption.REQUIRED;

    @Option(
            names = "--trust-server-keys",
            description =
                    "Let the nodes log in to MySQL without --database-ca. Use this only on a trusted network, because"
                            + " an attacker who takes over a server's address can read the password. MariaDB does not"
                            + " need this option.")
    boolean trustsServerKeys;

    @Option(
            names = "--configure-cli",
            description = "Copy the command line's settings, with the admin token, to ~/.config/heliograph.")
    boolean configuresCli;

    @Option(names = "--renew", description = "Renew the certificates of existing nodes.")
    boolean renew;

    @Parameters(
            arity = "1..*",
            paramLabel = "NODE=HOST",
            description = "Each node of the group with its host name or IP address, as in dc1=10.0.1.5. A node"
                    + " uses port 3000 for HTTP and 10008 for Raft. To choose other ports, write"
                    + " dc1=10.0.1.5:3001,10009.")
    List<String> nodes = List.of();

    @Override
    public Integer call() throws StartupException {
        Path target = directory == null ? Path.of(group) : directory;
        RootGuard.checkOwner(target);
        Deployment deployment;
        Written written;
        Map<Path, FileTime> before = files(target);
        try {
            var trust = new Deployment.DatabaseTrust(databaseTls, databaseCa, trustsServerKeys);
            deployment = Deployment.of(group, nodes, dataDir, trust, stores);
            Path settings = configuresCli ? settingsDirectory(target.resolve(Deployment.CLI)) : null;
            DiskFailure.probe(target, (nodes.size() + 1) * BYTES_PER_NODE);
            written = deployment.write(target, renew);
            if (settings != null) {
                configureCli(target, settings);
            }
        } catch (IllegalArgumentException | ConfigurationException e) {
            throw CliException.usage(String.valueOf(e.getMessage()));
        } catch (IOException e) {
            DiskFailure.throwIfCause(target, e);
            throw CliException.refused("cannot create the files in " + target + ": " + ErrorMessages.oneLine(e))
                    .after(files(target).entrySet().stream()
                            .filter(file -> !file.getValue().equals(before.get(file.getKey())))
                            .map(file -> target.relativize(file.getKey()) + " was written")
                            .toList());
        }
        List<String> ids = written.created().stream().map(Node::id).toList();
        List<String> next = next(target, deployment.nodes(), written);
        if (!written.keepingStores().isEmpty()) {
            console()
                    .printNote("--store did not change " + ids(written.keepingStores())
                            + "; edit the stores in heliograph.yaml");
        }
        ObjectNode output = ApiClient.object().put("directory", target.toString());
        output.set("created", ApiClient.texts(ids));
        output.set("next", ApiClient.texts(next));
        return print(output, () -> {
            printLine(target + ": " + (ids.isEmpty() ? "no new node" : "created " + String.join(", ", ids))
                    + (renew ? ", renewed all certificates" : ""));
            next.forEach(line -> printLine("  " + line));
        });
    }

    /** When each file of the group was last written; empty if the directory is missing or unreadable. */
    private static Map<Path, FileTime> files(Path target) {
        Map<Path, FileTime> times = new TreeMap<>();
        try (Stream<Path> paths = Files.walk(target, 2)) {
            for (Path file : paths.filter(Files::isRegularFile).toList()) {
                times.put(file, Files.getLastModifiedTime(file));
            }
            return times;
        } catch (IOException | UncheckedIOException e) {
            return Map.of();
        }
    }

    private static void configureCli(Path target, Path settings) {
        try {
            Deployment.copyCliFiles(target, settings);
        } catch (IOException e) {
            throw CliException.refused("--configure-cli cannot write to " + settings + ": " + ErrorMessages.oneLine(e))
                    .after(List.of("the files in " + target + " are complete"));
        }
    }

    /** The user's settings directory; refuses one with the settings of another group. */
    private Path settingsDirectory(Path cli) throws IOException {
        Path file = console()
                .environment()
                .settingsFile()
                .orElseThrow(() -> CliException.usage("--configure-cli needs the variable HOME or XDG_CONFIG_HOME"));
        RootGuard.checkDirectoryOf(file);
        Path installedCa = file.resolveSibling("ca.pem");
        Path ownCa = cli.resolve("ca.pem");
        if (Files.exists(file)
                && !(Files.exists(installedCa) && Files.exists(ownCa) && Files.mismatch(installedCa, ownCa) < 0)) {
            throw CliException.refused(
                    file + " has the settings of another group; move its directory away, or omit --configure-cli");
        }
        return file.resolveSibling(".").normalize();
    }

    /** The commands that the user runs next. */
    private List<String> next(Path target, List<Node> all, Written written) {
        List<Node> created = written.created();
        List<String> next = new ArrayList<>();
        List<Node> withoutStore =
                written.withoutStore().stream().filter(created::contains).toList();
        if (!withoutStore.isEmpty()) {
            next.add("# no store on " + ids(withoutStore)
                    + ": repeat this command with --store, or add one to heliograph.yaml");
        }
        if (created.size() == all.size()) {
            all.forEach(node -> next.add(copy(target, node, ".")));
            next.add("sudo -u heliograph heliograph bootstrap   # on "
                    + all.get(0).id() + ", once");
            next.add("sudo systemctl enable --now heliograph   # on each node");
            return next;
        }
        for (Node node : created) {
            next.add("heliograph member add " + node.id() + " --raft " + node.raft() + " --http " + node.url());
            next.add(copy(target, node, ".") + "   # then start the node");
        }
        for (Node node : all.stream().filter(each -> !created.contains(each)).toList()) {
            List<String> files = new ArrayList<>(renew ? List.of("node.pem", "node.key") : List.of());
            files.addAll(written.updated().getOrDefault(node, List.of()));
            if (!files.isEmpty()) {
                next.add(copy(target, node, String.join(" ", files))
                        + (files.contains(Deployment.CONFIGURATION) ? "   # then reload the node, if it runs" : ""));
            }
        }
        return next;
    }

    private static String ids(List<Node> nodes) {
        return String.join(", ", nodes.stream().map(Node::id).toList());
    }

    /** Installs files from the node's directory, and leaves no other copy of its secrets on the host. */
    private static String copy(Path target, Node node, String files) {
        return "tar -C " + target.resolve(node.id()) + " -c " + files + " | ssh "
                + node.raft().host() + " sudo -u heliograph tar -C /etc/heliograph -x";
    }
}
