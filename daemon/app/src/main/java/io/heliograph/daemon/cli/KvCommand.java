package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.core.text.SafeText;
import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.terminal.StreamingJson;
import java.util.Arrays;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code heliograph kv}. */
@Command(
        name = "kv",
        description = {
            "Read keys, and write or delete keys of your own.",
            "A key of your own, called a plain entry, belongs to no cluster. The nodes deliver it"
                    + " to the stores as they deliver a master."
        },
        footer = "heliograph kv list mysql/master",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {KvCommand.Get.class, KvCommand.Put.class, KvCommand.Delete.class, KvCommand.ListAll.class})
final class KvCommand {

    private static String path(String key) {
        return "/v1/kv/"
                + Arrays.stream(key.split("/", -1)).map(ApiClient::encoded).collect(Collectors.joining("/"));
    }

    /** {@code heliograph kv get}. */
    @Command(
            name = "get",
            description = "Print the value of a key. On a terminal, control characters are replaced.",
            footer = "heliograph kv get mysql/master/orders")
    static final class Get extends ClientCommand {
        @Parameters(paramLabel = "KEY", description = "The whole key, with slashes between its parts.")
        String key = "";

        @Option(
                names = "--consistent",
                description = "Wait until the node has applied every committed change, so that the result is up to"
                        + " date. This fails if the node has no quorum.")
        boolean consistent;

        @Override
        public Integer call() {
            JsonNode entry = api().get(path(key) + (consistent ? "?consistent=true" : ""));
            return print(entry, () -> {
                String value = entry.path("value").asText();
                out().println(console().environment().outIsTerminal() ? SafeText.lines(value) : value);
            });
        }
    }

    /** {@code heliograph kv put}. */
    @Command(
            name = "put",
            description = {
                "Set a key.",
                "The key must be below a prefix that kv.entry-prefixes allows in the nodes'" + " configuration."
            },
            footer = "heliograph kv put app/mode read-only")
    static final class Put extends WriteCommand {
        @Parameters(paramLabel = "KEY", description = "The whole key, with slashes between its parts.")
        String key = "";

        @Parameters(paramLabel = "VALUE", description = "The new value.")
        String value = "";

        @Override
        public Integer call() {
            return write("PUT", path(key), StreamingJson.text(ApiClient.object().put("value", value)));
        }
    }

    /** {@code heliograph kv delete}. */
    @Command(
            name = "delete",
            description = "Delete a key, or all remaining keys of a removed cluster.",
            footer = "heliograph kv delete app/mode")
    static final class Delete extends WriteCommand {
        @Parameters(paramLabel = "KEY", description = "The whole key, with slashes between its parts.")
        String key = "";

        @Override
        public Integer call() {
            return write("DELETE", path(key), "");
        }
    }

    /** {@code heliograph kv list}. */
    @Command(
            name = "list",
            description = "List the keys below a prefix.",
            footer = "heliograph kv list mysql/master --store consul")
    static final class ListAll extends ClientCommand {
        @Parameters(
                paramLabel = "PREFIX",
                arity = "0..1",
                description = "A key prefix, such as mysql/master. Default: all keys.")
        String prefix = "";

        @Option(
                names = "--store",
                paramLabel = "STORE",
                description = "The store to use. Give its name. The command then lists what this store of the node"
                        + " really holds, instead of what the group has committed. Every node has the store"
                        + " 'internal'.")
        @Nullable
        String store;

        @Override
        public Integer call() {
            String query = "/v1/kv?prefix=" + ApiClient.encoded(prefix)
                    + (store == null ? "" : "&store=" + ApiClient.encoded(store));
            JsonNode entries = (store == null ? api() : api().aboutOneNode()).get(query);
            return print(
                    entries,
                    () -> entries.forEach(entry -> printLine(entry.path("key").asText() + " = "
                            + entry.path("value").asText())));
        }
    }
}
