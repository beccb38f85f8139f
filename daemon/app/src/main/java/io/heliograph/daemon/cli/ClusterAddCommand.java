package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.terminal.CliException;
import io.heliograph.daemon.cli.terminal.Table;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code heliograph cluster add}. */
@Command(
        name = "add",
        description = {
            "Register a cluster and publish its master.",
            "With --server or --discover, the nodes also monitor the cluster's database servers."
                    + " You can safely repeat the command, because it never changes the master of a registered"
                    + " cluster, and never removes a server."
        },
        footer = {
            "heliograph cluster add orders db1:3306",
            "heliograph cluster add orders db1:3306@dc1 --server db2:3306@dc2 --server db3:3306@dc3",
            "heliograph cluster add orders db1:3306 --discover"
        })
final class ClusterAddCommand extends WriteCommand {

    @Parameters(index = "0", paramLabel = "ALIAS", description = ALIAS)
    String alias = "";

    @Parameters(
            index = "1",
            paramLabel = "MASTER",
            description = "The current master, as HOST:PORT. Write HOST:PORT@DC to declare its data centre, too.")
    String master = "";

    @Option(
            names = "--server",
            paramLabel = "SERVER[@DC]",
            description = "Monitor this server. Repeat the option for each replica. Add @DC to declare the"
                    + " server's data centre, as in db2:3306@dc2.")
    List<String> servers = List.of();

    @Option(
            names = "--discover",
            description = "Find the other servers by following replication from the master. The command asks you"
                    + " before the nodes log in to a server that you did not name.")
    boolean discover;

    @Option(
            names = "--yes",
            description = "Do not prompt for confirmation. With --discover, the nodes then log in only to servers"
                    + " that you have named or that they already monitor.")
    boolean yes;

    @Option(
            names = "--kind",
            paramLabel = "KIND",
            description =
                    "The kind of database: mysql, mariadb or postgresql. The default for a new cluster is" + " mysql.")
    @Nullable
    String kind;

    @Option(
            names = "--unresolved-ok",
            description = "Register the cluster even if the nodes cannot resolve the host of its master.")
    boolean unresolvedOk;

    @Option(
            names = "--force",
            description = "Override the checks whose error message offers --force. This registers a monitored"
                    + " cluster even if MASTER is read-only.")
    boolean force;

    @Override
    public Integer call() {
        if (master.contains("@") && servers.isEmpty() && !discover) {
            throw CliException.usage("only monitored servers have a data centre: add --server or --discover");
        }
        if (discover && isJson() && !yes) {
            throw CliException.usage("--discover with JSON output needs --yes");
        }
        List<String> named = Stream.concat(Stream.of(master), servers.stream()).toList();
        RequestBody body = new RequestBody()
                .put("master", RequestBody.address(master))
                .flag("unresolvedOk", unresolvedOk)
                .put("kind", kind)
                .list("servers", discover ? discover(RequestBody.addresses(named)) : RequestBody.addresses(servers))
                .dataCentres(named)
                .flag("force", force);
        return write("PUT", ClusterCommand.path(alias), body.text());
    }

    /**
     * Returns the servers of the cluster, once the operator has confirmed them. A server can report any address as its
     * source or replica, and a login sends the password there, so the operator must allow each address that is neither
     * named nor monitored.
     */
    private List<String> discover(List<String> named) {
        JsonNode cluster = api().find(ClusterCommand.path(alias));
        List<String> monitored = ApiClient.strings(cluster.path("monitoring").path("servers"));
        String registeredMaster = cluster.path("master").asText(named.get(0));
        String effectiveKind =
                kind == null ? cluster.path("monitoring").path("kind").textValue() : kind;
        Set<String> allowed = new TreeSet<>();
        Set<String> notProbed = new TreeSet<>(List.of(registeredMaster));
        JsonNode response;
        do {
            boolean mayProbeMaster = monitored.contains(registeredMaster) || allowed.contains(registeredMaster);
            List<String> seeds = Stream.concat(
                            mayProbeMaster ? Stream.of(registeredMaster) : Stream.of(), named.stream())
                    .distinct()
                    .toList();
            RequestBody body = new RequestBody()
                    .put("alias", alias)
                    .put("kind", effectiveKind)
                    .list("servers", seeds)
                    .list("monitored", monitored)
                    .list("allowed", List.copyOf(allowed));
            response = api().call("POST", "/v1/discover", body.text());
            notProbed.addAll(ApiClient.strings(response.path("notProbed")));
            List.of(named, monitored, allowed).forEach(notProbed::removeAll);
        } while (!notProbed.isEmpty() && !yes && confirmLogins(notProbed) && allowed.addAll(notProbed));
        notProbed.forEach(server ->
                console().printNote("warning: " + server + " was not probed; to include it, add --server " + server));
        List<String> found = printFound(response, monitored);
        if (found.size() < 2) {
            throw CliException.refused("no replica was found; name the replicas with --server. Nothing changed");
        }
        if (!yes && !console().confirm("Monitor these " + found.size() + " servers of " + alias + "?")) {
            throw CliException.refused("not confirmed; nothing changed");
        }
        return found;
    }

    private boolean confirmLogins(Set<String> addresses) {
        return console()
                .confirm("These servers may belong to " + alias + ": " + String.join(", ", addresses)
                        + ". Log in to probe them?");
    }

    /** Returns the addresses of the servers that it printed. */
    private List<String> printFound(JsonNode response, List<String> monitored) {
        Table table = new Table(List.of("SERVER", "ROLE", "SOURCE", "NOTE"), "ROLE");
        List<String> found = new ArrayList<>();
        List<String> warnings = new ArrayList<>();
        for (JsonNode probe : response.path("servers")) {
            String server = probe.path("server").asText();
            found.add(server);
            table.row(
                    server,
                    ClusterText.role(probe),
                    probe.path("source").asText(""),
                    probe.path("note").asText());
            if (probe.path("state").asText().equals("unreachable")) {
                warnings.add("warning: " + server + " did not respond; "
                        + (monitored.contains(server) ? "it stays monitored" : "check its name"));
            }
        }
        if (!isJson()) {
            print(table);
            warnings.forEach(this::printLine);
        }
        printWarnings(response);
        return found;
    }
}
