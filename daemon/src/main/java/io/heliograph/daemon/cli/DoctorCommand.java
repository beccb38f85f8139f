package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.terminal.CliException;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import io.heliograph.daemon.cli.terminal.Table;
import io.heliograph.daemon.config.ConfigurationException;
import io.heliograph.daemon.text.SafeText;
import io.heliograph.kv.SecretFile;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code heliograph doctor}. */
@Command(
        name = "doctor",
        description = {
            "Check what a cluster's servers need, and print what is missing.",
            "Covers monitoring, switchover and automatic failover of MySQL and MariaDB, and changes nothing. The exit code"
                    + " is 1 if something is missing or could not be checked."
        },
        footer = {
            "heliograph doctor orders",
            "heliograph doctor orders --sql | mysql --binary-mode -h db1",
            "heliograph doctor orders --cnf --server db2:3306",
            "heliograph doctor -f clusters.yaml --sql --master db1:3306"
        })
final class DoctorCommand extends ClientCommand {

    /** Each of several rounds of queries waits for a server that hangs. */
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** Ends a script that is passed to a server, in the way of {@link SetupScript}: the error quotes the text. */
    private static final String FOR_READING_ONLY =
            "set session sql_mode = 'this script is for several clusters: print that of one with --master SERVER'";

    @Parameters(paramLabel = "ALIAS", arity = "0..1", description = ALIAS + " Optional with --file.")
    @Nullable
    String chosenAlias;

    @Option(
            names = {"-f", "--file"},
            paramLabel = "FILE",
            description = "Check the clusters in this file of heliograph apply, even if they are not registered yet;"
                    + " needs the role admin. ALIAS, --master or --server selects one.")
    @Nullable
    Path file;

    @Option(
            names = "--master",
            paramLabel = "SERVER",
            description = "With --file: the cluster's master, which the nodes cannot determine before they can log in.")
    @Nullable
    String namedMaster;

    /** Whether {@code --sql} covers several clusters. The statements are then comments, and have no passwords. */
    private boolean isForReading;

    /** The cluster that is being checked. */
    private String alias = "";

    @Option(
            names = "--sql",
            description = "Print the missing statements instead; those for accounts only for the master.")
    boolean sql;

    @Option(names = "--cnf", description = "Print the settings to append to the server's option file instead.")
    boolean cnf;

    @Option(names = "--rebuild", description = "Include what a rebuild needs; implied if automatic rebuild is on.")
    boolean rebuild;

    @Option(
            names = "--allow-user",
            paramLabel = "USER",
            description = "Check for a switchover that has this option. Repeatable.")
    List<String> allowedUsers = List.of();

    @Option(
            names = "--server",
            paramLabel = "SERVER",
            description = "The server that --sql or --cnf is for; default: the master.")
    @Nullable
    String server;

    @Option(
            names = "--new-server",
            description =
                    "With --sql: print the nodes' accounts and the plugins for a server that does not replicate yet.")
    boolean newServer;

    @Option(
            names = "--passwords",
            paramLabel = "DIRECTORY",
            description =
                    "With --sql: where monitor.password, admin.password and replication.password are; default: beside"
                            + " cli.yaml.")
    @Nullable
    Path passwords;

    @Option(
            names = "--user",
            paramLabel = "NAME",
            description =
                    "With --sql: allow statements for this database user, in any role; not needed for those of init; repeatable.")
    List<String> users = new ArrayList<>();

    @Option(
            names = "--account-host",
            paramLabel = "HOST",
            description =
                    "With --sql: the host or host pattern of the nodes' accounts; repeatable. Default: each node's address.")
    List<String> accountHosts = new ArrayList<>();

    @Override
    public Integer call() throws ConfigurationException {
        if (chosenAlias == null && file == null) {
            throw CliException.usage("missing ALIAS or --file; see heliograph doctor --help");
        }
        if (namedMaster != null && file == null) {
            throw CliException.usage("--master needs --file");
        }
        if (!sql && !(users.isEmpty() && accountHosts.isEmpty())) {
            throw CliException.usage("--user and --account-host need --sql");
        }
        for (String host : accountHosts) {
            if (!host.matches(SetupScript.HOST_PATTERN)) {
                throw CliException.usage(
                        "--account-host: '" + host + "' is not a host, a pattern or a network with a netmask");
            }
        }
        if (newServer && (!sql || server != null)) {
            throw CliException.usage(sql ? "give either --server or --new-server" : "--new-server needs --sql");
        }
        if (sql && cnf) {
            throw CliException.usage("give either --sql or --cnf");
        }
        if ((server != null && !sql && !cnf) || (passwords != null && !sql)) {
            throw CliException.usage(passwords == null ? "--server needs --sql or --cnf" : "--passwords needs --sql");
        }
        if ((sql || cnf) && output == Output.json) {
            throw CliException.usage("--sql and --cnf print text; without them, the JSON has the facts for both");
        }
        String named = server == null ? null : parse("--server", server);
        String master = namedMaster == null ? null : parse("--master", namedMaster);
        if (file == null) {
            alias = Objects.requireNonNull(chosenAlias);
            return report(request(ApiClient.object()), named);
        }
        Map<String, ObjectNode> clusters = select(ClustersFile.read(file, true), master == null ? named : master);
        if (clusters.size() > 1) {
            return checkEach(clusters);
        }
        Map.Entry<String, ObjectNode> only = clusters.entrySet().iterator().next();
        return report(requestDeclared(only, master), named);
    }

    /**
     * The declarations of the file's MySQL and MariaDB clusters that match ALIAS and have the named server; at least
     * one.
     */
    private Map<String, ObjectNode> select(ClustersFile declared, @Nullable String named) {
        Map<String, ObjectNode> clusters = new LinkedHashMap<>(declared.clusters);
        clusters.entrySet()
                .removeIf(cluster -> cluster.getValue().isEmpty()
                        || cluster.getValue().path("kind").asText().equals("postgresql")
                        || (chosenAlias != null && !chosenAlias.equals(cluster.getKey()))
                        || (named != null
                                && !ClustersFile.servers(cluster.getValue()).contains(named)));
        if (clusters.isEmpty()) {
            throw CliException.usage(file + " has no monitored MySQL or MariaDB cluster"
                    + (chosenAlias == null ? "" : " '" + chosenAlias + "'")
                    + (named == null ? "" : " with the server " + named));
        } else if (clusters.size() > 1 && (named != null || cnf || newServer)) {
            throw CliException.usage(clusters.size() + " clusters of " + file + " match; name one by its ALIAS");
        }
        return clusters;
    }

    /** A cluster that cannot be checked does not keep the others from it. */
    private int checkEach(Map<String, ObjectNode> clusters) {
        ArrayNode checklists = ApiClient.object().arrayNode();
        isForReading = sql;
        if (isForReading) {
            out().println(FOR_READING_ONLY + ";");
        }
        int exitCode = ExitCodes.DONE;
        for (Map.Entry<String, ObjectNode> cluster : clusters.entrySet()) {
            try {
                JsonNode checklist = requestDeclared(cluster, null);
                if (!sql && isJson()) {
                    checklists.add(checklist);
                    exitCode = checklist.path("ok").asBoolean() ? exitCode : ExitCodes.REFUSED;
                } else {
                    printLine(sql ? "-- for the master of " + alias : "Cluster " + alias);
                    exitCode = Math.max(exitCode, report(checklist, null));
                    printLine("");
                }
            } catch (CliException e) {
                if (e.exitCode() != ExitCodes.REFUSED) {
                    throw e;
                }
                console().printNote(alias + ": " + e.message());
                exitCode = ExitCodes.REFUSED;
            }
        }
        if (sql) {
            console().printNote("this script is for reading; to run the part for one cluster, add --master SERVER");
        } else {
            printedAsJson(checklists);
        }
        return exitCode;
    }

    private JsonNode requestDeclared(Map.Entry<String, ObjectNode> cluster, @Nullable String master) {
        alias = cluster.getKey();
        ObjectNode body = ApiClient.object().set("declaration", cluster.getValue());
        return request(master == null ? body : body.put("master", master));
    }

    private JsonNode request(ObjectNode body) {
        body.setAll(new RequestBody().list("allowUsers", allowedUsers).json());
        return api(timeoutOr(TIMEOUT))
                .call("POST", ClusterCommand.path(alias) + "/doctor", rebuild ? body.put("rebuild", true) : body);
    }

    /** Prints the checklist of one cluster, or what the options ask for instead. Returns the exit code. */
    private int report(JsonNode checklist, @Nullable String named) {
        if (!sql && !cnf) {
            print(checklist, () -> printChecks(checklist));
            return checklist.path("ok").asBoolean() ? ExitCodes.DONE : ExitCodes.REFUSED;
        }
        boolean isMasterUnknown = checklist.path("masterUnknown").asBoolean();
        if (isMasterUnknown && (named != null || !sql)) {
            // the statements for the master have passwords, which no other server may get
            throw CliException.refused("the nodes cannot determine the master of " + alias + "; name it with --master");
        }
        if (newServer) {
            return printSql("the new server", checklist.path("newServer"));
        }
        String master = checklist.path("master").asText();
        String address = named == null ? master : named;
        for (JsonNode remedy : checklist.path("servers")) {
            if (remedy.path("server").asText().equals(address)) {
                String target = isMasterUnknown ? "the master of " + alias : address;
                return sql ? printSql(target, remedy) : printCnf(address, remedy, address.equals(master));
            }
        }
        throw CliException.refused(address + " is not a monitored server of " + alias + "; those are "
                + String.join(", ", checklist.path("servers").findValuesAsText("server")));
    }

    /** For the commands that this one suggests. */
    private String arguments() {
        return (file == null ? "" : "-f " + file + " ")
                + alias
                + (namedMaster == null ? "" : " --master " + namedMaster)
                + (rebuild ? " --rebuild" : "");
    }

    private static String parse(String option, String address) {
        try {
            return HostPort.parse(address).toString();
        } catch (IllegalArgumentException e) {
            throw CliException.usage(option + ": " + e.getMessage());
        }
    }

    /** It becomes part of a command that the operator pastes into a shell. */
    private static HostPort addressOf(JsonNode remedy) {
        String text = remedy.path("server").asText();
        try {
            return HostPort.parse(text);
        } catch (IllegalArgumentException e) {
            throw SetupScript.unexpected("server", text);
        }
    }

    private void printChecks(JsonNode checklist) {
        Table table = new Table(List.of("SERVER", "NEEDED FOR", "STATE", "CHECK"), "STATE");
        String previous = "";
        for (JsonNode check : checklist.path("checks")) {
            String subject = check.path("server").asText(alias);
            table.row(
                    subject.equals(previous) ? "" : subject,
                    check.path("neededFor").asText(),
                    check.path("state").asText(),
                    check.path("message").asText());
            previous = subject;
        }
        print(table);
        printLine("");
        List<String> states = checklist.path("checks").findValuesAsText("state");
        printLine(
                checklist.path("ok").asBoolean()
                        ? "Nothing is missing."
                        : Collections.frequency(states, "missing") + " missing, "
                                + Collections.frequency(states, "unknown") + " unknown.");
        if (checklist.path("masterUnknown").asBoolean()) {
            printLine("Statements for the master: heliograph doctor " + arguments() + " --sql --master SERVER");
            return;
        }
        for (JsonNode remedy : checklist.path("servers")) {
            HostPort address = addressOf(remedy);
            if (SetupScript.isNeeded(remedy)) {
                printLine("Statements for " + address + ": heliograph doctor " + arguments() + " --sql --server "
                        + address);
            }
        }
        printLine("Option files are not checked; to see what they need: heliograph doctor " + arguments()
                + " --cnf --server SERVER");
    }

    /** Prints nothing unless every value is valid, and every password can be read. */
    private int printSql(String address, JsonNode remedy) {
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
            throw CliException.refused(CliException.list("the statements for " + address + " may be incomplete", gaps));
        }
        console()
                .printNote(
                        statements.isEmpty()
                                ? address + " needs no statement"
                                : "these statements are for " + address + "; afterwards, run heliograph doctor "
                                        + arguments());
        return ExitCodes.DONE;
    }

    private Path passwordFile(String name) {
        Path directory = passwords != null
                ? passwords
                : console()
                        .environment()
                        .settingsFile()
                        .map(Path::getParent)
                        .orElseThrow(() -> CliException.usage("--sql needs --passwords, because HOME is not set"));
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
                    (e instanceof NoSuchFileException ? path + " does not exist" : "cannot use " + e.getMessage())
                            + "; copy the nodes' password there, or name its directory with --passwords");
        }
    }

    private int printCnf(String address, JsonNode remedy, boolean isMaster) {
        List<String> options = SetupScript.options(remedy);
        if (options.isEmpty()) {
            throw CliException.refused("the settings of " + address + " are unknown, because it cannot be probed; run"
                    + " heliograph doctor " + arguments());
        }
        printLine(""); // the file may not end with a line break
        printLine("[mysqld]");
        printLine("# For Heliograph, which cannot read option files: includes settings that are already in effect.");
        options.forEach(this::printLine);
        List<String> restartFor = ApiClient.strings(remedy.path("restartFor"));
        console()
                .printNote(
                        restartFor.isEmpty()
                                ? address + " needs no restart"
                                : "restart " + address + " for " + String.join(", ", restartFor));
        if (isMaster && !restartFor.isEmpty()) {
            console()
                    .printNote("the master will restart read-only, until you run set global read_only = 0 on it;"
                            + " for less downtime, restart the replicas first, then switch over");
        }
        return ExitCodes.DONE;
    }
}
