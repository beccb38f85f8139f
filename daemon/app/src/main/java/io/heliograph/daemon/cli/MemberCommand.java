package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.terminal.Table;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code heliograph member}. */
@Command(
        name = "member",
        description = "List, add, remove and replace the nodes of the Raft group.",
        footer = "heliograph member list",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            MemberCommand.ListAll.class,
            MemberCommand.Add.class,
            MemberCommand.Remove.class,
            MemberCommand.Replace.class,
            MemberCommand.RetireStore.class
        })
final class MemberCommand {

    private static final String MEMBERS = "/v1/members";

    private static String path(String id) {
        return MEMBERS + "/" + ApiClient.encoded(id);
    }

    /** Base class of the subcommands that change members. */
    abstract static class MemberSubcommand extends ClientCommand {
        @Parameters(
                index = "0",
                paramLabel = "ID",
                description = "The id of the node, which is node.id in its configuration.")
        String id = "";
    }

    /** Base class of the subcommands that set the addresses of a member. */
    abstract static class AddressSubcommand extends MemberSubcommand {
        @Option(
                names = "--raft",
                required = true,
                paramLabel = "HOST:PORT",
                description = "The address at which the other nodes will reach this node's Raft port.")
        String raft = "";

        @Option(
                names = "--http",
                required = true,
                paramLabel = "URL",
                description = "The URL at which the node will serve its HTTP API.")
        String http = "";

        ObjectNode addresses() {
            return ApiClient.object().put("raft", raft).put("http", http);
        }
    }

    /** {@code heliograph member list}. */
    @Command(name = "list", description = "List the members, and whether they vote.", footer = "heliograph member list")
    static final class ListAll extends ClientCommand {
        @Override
        public Integer call() {
            JsonNode members = api().get(MEMBERS);
            return print(members, () -> {
                Table table = new Table(List.of("ID", "RAFT", "HTTP", "VOTE"), "VOTE");
                members.forEach(member -> table.row(
                        member.path("id").asText(),
                        member.path("raft").asText(),
                        member.path("http").asText(),
                        member.path("voting").asBoolean() ? "yes" : "not yet"));
                print(table);
            });
        }
    }

    /** {@code heliograph member add}. */
    @Command(
            name = "add",
            description = {
                "Add a node, or change the addresses of a member.",
                "Afterwards, start the new node with an empty data directory."
            },
            footer = "heliograph member add dc4 --raft 10.0.4.5:10008 --http https://10.0.4.5:3000")
    static final class Add extends AddressSubcommand {
        @Override
        public Integer call() {
            JsonNode response = api().call("POST", MEMBERS, addresses().put("id", id));
            return print(
                    response,
                    response.path("changed").asBoolean(true)
                            ? id + " is a member; it becomes a voter when it has caught up"
                            : "unchanged: " + id + " is a member with these addresses already");
        }
    }

    /** {@code heliograph member remove}. */
    @Command(name = "remove", description = "Remove a member permanently.", footer = "heliograph member remove dc4")
    static final class Remove extends MemberSubcommand {
        @Override
        public Integer call() {
            return print(
                    api().call("DELETE", path(id), ""),
                    id
                            + " was removed; the stores of its data centre are no longer updated: stop their readers, or delete"
                            + " their keys");
        }
    }

    /** {@code heliograph member replace}. */
    @Command(
            name = "replace",
            description = {
                "Replace the machine of a member.",
                "Afterwards, start the new node with an empty data directory."
            },
            footer = "heliograph member replace dc2 --raft 10.0.2.6:10008 --http https://10.0.2.6:3000")
    static final class Replace extends AddressSubcommand {
        @Override
        public Integer call() {
            JsonNode response = api().call("PUT", path(id), addresses());
            return print(
                    response,
                    id + " can now join from " + raft
                            + "; it needs a certificate that is issued after this command, and becomes a voter when it has"
                            + " caught up");
        }
    }

    /** {@code heliograph member retire-store}. */
    @Command(
            name = "retire-store",
            description = {
                "Forget a store that you have removed from the configuration of a node.",
                "Its keys stay as they are, so first make sure that nothing reads them."
            },
            footer = "heliograph member retire-store dc3 consul")
    static final class RetireStore extends MemberSubcommand {
        @Parameters(
                index = "1",
                paramLabel = "STORE",
                description = "The name of the store, as heliograph status shows it.")
        String store = "";

        @Override
        public Integer call() {
            return print(
                    api().call("DELETE", path(id) + "/stores/" + ApiClient.encoded(store), ""),
                    "the store " + id + "/" + store + " was retired");
        }
    }
}
