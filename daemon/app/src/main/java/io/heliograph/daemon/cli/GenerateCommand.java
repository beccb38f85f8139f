package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.core.config.ConfigurationException;
import io.heliograph.core.text.SafeText;
import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.terminal.CliException;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import io.heliograph.kv.SecretFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code heliograph generate}. */
@Command(
        name = "generate",
        description = "Print the SQL or the options that a database server lacks.",
        footer = {"heliograph generate sql orders", "heliograph generate option-file orders db2:3306"},
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {GenerateCommand.Sql.class, GenerateCommand.OptionFile.class})
final class GenerateCommand {

    /** Base class of the subcommands, which print text for one server. */
    abstract static class Generator extends ChecklistCommand {
        @Parameters(
                index = "1",
                arity = "0..1",
                paramLabel = "SERVER",
                description = "The server, as HOST:PORT. Default: the master.")
        @Nullable
        String server;

        @Override
        public final Integer call() throws ConfigurationException {
            if (output == Output.json) {
                throw CliException.usage("generate prints only text; heliograph doctor prints the same facts as JSON");
            }
            server = server == null ? null : parse("SERVER", server);
            return generate(select());
        }

        /** Returns the exit code. */
        abstract int generate(List<Selected> clusters);

        /** The part of the checklist that says what SERVER, or else the master, lacks. */
        final JsonNode remedy(String alias, JsonNode checklist) {
            String address = server == null ? checklist.path("master").asText() : server;
            for (JsonNode remedy : checklist.path("servers")) {
                if (remedy.path("server").asText().equals(address)) {
                    return remedy;
                }
            }
            throw CliException.refused(address + " is not a monitored server of " + alias + "; those are "
                    + String.join(", ", checklist.path("servers").findValuesAsText("server")));
        }

        static void requireMaster(String alias, JsonNode checklist) {
            if (checklist.path("masterUnknown").asBoolean()) {
                throw CliException.refused(
                        "the nodes cannot determine the master of " + alias + "; name it with --master");
            }
        }
    }

    /** {@code heliograph generate sql}. */
    @Command(
            name = "sql",
            description = {
                "Print the SQL statements that prepare a server for Heliograph.",
                "Statements for accounts are printed only for the master, because the replicas get the"
                        + " accounts through replication. These statements contain passwords."
            },
            footer = {
                "heliograph generate sql orders | mysql --binary-mode -h db1",
                "heliograph generate sql orders db2:3306",
                "heliograph generate sql -f clusters.yaml --master db1:3306"
            })
    static final class Sql extends Generator {

        /** Ends a script that is passed to a server, in the way of {@link SetupScript}: the error quotes the text. */
        private static final String FOR_READING_ONLY =
                "set session sql_mode = 'this script is for several clusters: print that of one with --master SERVER'";

        @Option(
                names = "--new-server",
                description = "Print the statements for a server that does not replicate yet. They create the nodes'"
                        + " accounts and install the plugins.")
        boolean newServer;

        @Option(
                names = "--passwords",
                paramLabel = "DIRECTORY",
                description = "The directory with the files monitor.password, admin.password and"
                        + " replication.password. Default: the directory of cli.yaml.")
        @Nullable
        Path passwords;

        @Option(
                names = "--user",
                paramLabel = "NAME",
                description = "Confirm that the statements may create or change this database user. The users that"
                        + " heliograph init has configured need no confirmation. You can repeat the option.")
        List<String> users = new ArrayList<>();

        @Option(
                names = "--account-host",
                paramLabel = "HOST",
                description = "The host, or host pattern, from which the nodes' accounts may log in. You can repeat"
                        + " the option. Default: each node's address.")
        List<String> accountHosts = new ArrayList<>();

        /** Whether the script covers several clusters. The statements are then comments, and have no passwords. */
        private boolean isForReading;

        @Override
        int generate(List<Selected> clusters) {
            for (String host : accountHosts) {
                if (!host.matches(SetupScript.HOST_PATTERN)) {
                    throw CliException.usage(
                            "--account-host: '" + host + "' is not a host, a pattern or a network with a netmask");
                }
            }
            if (newServer && server != null) {
                throw CliException.usage("give either SERVER or --new-server");
            }
            if (newServer || clusters.size() == 1) {
                return printScript(only(clusters));
            }
            isForReading = true;
            out().println(FOR_READING_ONLY + ";");
            int exitCode = forEach(clusters, cluster -> {
                printLine("");
                printLine("-- for the master of " + cluster.alias());
                return printScript(cluster);
            });
            console().printNote("this script is for reading; to run the part for one cluster, add --master SERVER");
            return exitCode;
        }

        private int printScript(Selected cluster) {
            String alias = cluster.alias();
            JsonNode checklist = checklist(cluster);
            if (newServer) {
                return printSql(alias, "the new server", checklist.path("newServer"));
            }
            if (server != null) {
                // the statements for the master have passwords, which no other server may get
                requireMaster(alias, checklist);
            }
            JsonNode remedy = remedy(alias, checklist);
            String target = checklist.path("masterUnknown").asBoolean()
                    ? "the master of " + alias
                    : remedy.path("server").asText();
            return printSql(alias, target, remedy);
        }

        /** Prints nothing unless every value is valid, and every password can be read. */
        private int printSql(String alias, String address, JsonNode remedy) {
            SetupScript script =
                    new SetupScript(remedy, alias, users, accountHosts, name -> Files.exists(passwordFile(name)));
            List<String> statements =
                    newServer ? script.statementsForNewServer(this::password) : script.statements(this::password);
            statements.forEach(each -> out().println(isForReading ? "-- " + SafeText.line(each) + ";" : each + ";"));
            if (!script.accounts().isEmpty()) {
                console().printNote("accounts: " + String.join(", ", script.accounts()));
            }
            List<String> gaps = ApiClient.strings(remedy.path("gaps"));
            if (!gaps.isEmpty()) {
                throw CliException.refused(
                        CliException.list("the statements for " + address + " may be incomplete", gaps));
            }
            console()
                    .printNote(
                            statements.isEmpty()
                                    ? address + " needs no statement"
                                    : "these statements are for " + address + "; afterwards, run "
                                            + suggest("doctor " + alias));
            return ExitCodes.DONE;
        }

        private Path passwordFile(String name) {
            Path directory = passwords != null
                    ? passwords
                    : console()
                            .environment()
                            .settingsFile()
                            .map(Path::getParent)
                            .orElseThrow(() -> CliException.usage("--passwords is needed, because HOME is not set"));
            return directory.resolve(name);
        }

        private String password(String name) {
            if (isForReading) {
                return "(" + name + ")";
            }
            Path path = passwordFile(name);
            try {
                return SecretFile.open(path).get();
            } catch (IOException e) {
                throw CliException.usage(
                        e.getMessage() + "; copy the nodes' password there, or name its directory with --passwords");
            }
        }
    }

    /** {@code heliograph generate option-file}. */
    @Command(
            name = "option-file",
            description = {
                "Print an option file with the settings that a server needs.",
                "Save it as a file of its own, such as /etc/mysql/conf.d/heliograph.cnf, and overwrite that"
                        + " file when you repeat the command. Standard error says whether the server needs a"
                        + " restart, or further options in another file."
            },
            footer = "heliograph generate option-file orders db2:3306")
    static final class OptionFile extends Generator {
        @Override
        int generate(List<Selected> clusters) {
            Selected cluster = only(clusters);
            String alias = cluster.alias();
            JsonNode checklist = checklist(cluster);
            requireMaster(alias, checklist);
            JsonNode remedy = remedy(alias, checklist);
            String address = remedy.path("server").asText();
            List<String> options = SetupScript.options(remedy);
            if (options.isEmpty()) {
                throw CliException.refused("the settings of " + address
                        + " are unknown, because it cannot be probed; run " + suggest("doctor " + alias));
            }
            printLine("[mysqld]");
            printLine(
                    "# For Heliograph, which cannot read option files: includes settings that are already in effect.");
            for (String option : options) {
                // the node reports these only while they are missing, so the next version of the file would lose them
                if (option.equals("log_bin") || option.startsWith("plugin_load_add")) {
                    console()
                            .printNote("add '" + option + "' to the main option file of " + address
                                    + (option.equals("log_bin") ? "" : ", or install the plugin with generate sql"));
                } else {
                    printLine(option);
                }
            }
            List<String> restartFor = ApiClient.strings(remedy.path("restartFor"));
            console()
                    .printNote(
                            restartFor.isEmpty()
                                    ? address + " needs no restart"
                                    : "restart " + address + " for " + String.join(", ", restartFor));
            if (address.equals(checklist.path("master").asText()) && !restartFor.isEmpty()) {
                console()
                        .printNote("the master will restart read-only, until you run set global read_only = 0 on it;"
                                + " for less downtime, restart the replicas first, then switch over");
            }
            return ExitCodes.DONE;
        }
    }
}
