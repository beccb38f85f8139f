package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.core.auth.Role;
import io.heliograph.core.auth.SecretHash;
import io.heliograph.core.auth.Tokens;
import io.heliograph.core.auth.Tokens.Token;
import io.heliograph.core.config.ConfigurationException;
import io.heliograph.core.config.SecretFileWriter;
import io.heliograph.core.config.TokensFile;
import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.terminal.CliException;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import io.heliograph.daemon.cli.terminal.Table;
import io.heliograph.kv.SecretFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code heliograph token}. */
@Command(
        name = "token",
        description = {
            "Create, list, confirm and revoke tokens for the HTTP API.",
            "A token is normally stored in the Raft group, and is valid on all nodes. With"
                    + " --tokens-file, these commands use one node's tokens file instead, which works without"
                    + " a leader."
        },
        footer = "heliograph token create hooks --role write",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            TokenCommand.Create.class,
            TokenCommand.ListAll.class,
            TokenCommand.Confirm.class,
            TokenCommand.Revoke.class
        })
final class TokenCommand implements Callable<Integer> {

    private static final String PATH = "/v1/tokens";

    @Override
    public Integer call() {
        throw CliException.usage("missing command; see heliograph token --help");
    }

    /** Base class of the subcommands. */
    abstract static class TokenSubcommand extends ClientCommand {

        @Option(
                names = "--tokens-file",
                paramLabel = "FILE",
                description = "Use this file instead of the group's tokens. A node reads the file that"
                        + " http.auth.tokens-file names in its configuration.")
        @Nullable
        Path file;

        static void write(Path file, Map<String, Token> tokens, Tokens before) {
            RootGuard.checkDirectoryOf(file);
            try {
                TokensFile.write(file, new Tokens(tokens, before.certificates()));
            } catch (IOException e) {
                throw CliException.refused("cannot write " + file + ": " + e.getMessage());
            }
        }
    }

    @Command(
            name = "create",
            description = {
                "Create a token and print it.",
                "Heliograph keeps only a hash of the token, so it cannot show the token again."
            },
            footer = "heliograph token create hook-orders --role write --cluster orders --expires-in 90d")
    static final class Create extends TokenSubcommand {

        @Parameters(
                paramLabel = "NAME",
                description = "The name of the token, which appears in logs and in the history.")
        String name = "";

        @Option(
                names = "--role",
                required = true,
                paramLabel = "ROLE",
                description = "What the token may do. The role read only reads. The role write can also change"
                        + " masters. The role admin can also configure clusters and the group.")
        String role = "";

        @Option(
                names = "--cluster",
                paramLabel = "ALIAS",
                description = "Limit the effect to this cluster. A write token can then change only this cluster, but"
                        + " can still read everything. You can repeat the option, or give a pattern such as"
                        + " orders-*.")
        List<String> clusters = List.of();

        @Option(
                names = "--expires-in",
                paramLabel = "TIME",
                description = "How long the token is valid, such as 90d. By default, it never expires.")
        @Nullable
        String expiresIn;

        @Option(
                names = "--password-file",
                paramLabel = "FILE",
                description = "Use the password in this file instead of a random secret. This is for clients that use"
                        + " HTTP basic authentication.")
        @Nullable
        Path passwordFile;

        @Option(
                names = "--secret-file",
                paramLabel = "FILE",
                description = "Write the token to this file, readable only by its owner, instead of printing it.")
        @Nullable
        Path secretFile;

        @Override
        public Integer call() throws ConfigurationException {
            Role given = Role.of(role)
                    .orElseThrow(() -> CliException.usage("--role should be read, write or admin, not '" + role + "'"));
            try {
                TokensFile.checkName(name);
            } catch (IllegalArgumentException e) {
                throw CliException.usage(String.valueOf(e.getMessage()));
            }
            try {
                Tokens.checkClustersOfNewToken(given, clusters);
            } catch (IllegalArgumentException e) {
                throw CliException.usage("--cluster " + e.getMessage());
            }
            if (secretFile != null) {
                RootGuard.checkDirectoryOf(secretFile);
            }
            String secret = passwordFile == null ? SecretHash.generate() : password(passwordFile);
            SecretHash hash = passwordFile == null ? SecretHash.ofGenerated(secret) : SecretHash.ofPassword(secret);
            if (file == null) {
                createInGroup(given, hash);
            } else {
                createInFile(file, new Token(given, hash, clusters, 0));
            }
            if (passwordFile == null) {
                output(Tokens.bearer(name, secret), given);
            }
            return ExitCodes.DONE;
        }

        /** Sends only the hash: the secret never leaves this machine. */
        private void createInGroup(Role given, SecretHash hash) {
            RequestBody body = new RequestBody()
                    .put("name", name)
                    .put("role", given.word())
                    .put("hash", hash.toString())
                    .list("clusters", clusters)
                    .put("expiresIn", expiresIn);
            api().call("POST", PATH, body.text());
        }

        private void createInFile(Path target, Token token) throws ConfigurationException {
            if (expiresIn != null) {
                throw CliException.usage("--expires-in: tokens in a file do not expire");
            }
            Tokens before = Files.exists(target) ? TokensFile.read(target) : Tokens.NONE;
            if (before.tokens().containsKey(name)) {
                throw CliException.refused(
                        target + " already has a token '" + name + "'; revoke it first, or choose another name");
            }
            Map<String, Token> tokens = new TreeMap<>(before.tokens());
            tokens.put(name, token);
            write(target, tokens, before);
        }

        private void output(String bearer, Role given) {
            if (secretFile == null) {
                ObjectNode token = ApiClient.object().put("name", name).put("role", given.word());
                if (!printedAsJson(token.put("token", bearer))) {
                    out().println(bearer);
                }
                return;
            }
            try {
                SecretFileWriter.write(secretFile, bearer + "\n");
            } catch (IOException e) {
                throw CliException.refused("cannot write " + secretFile + ": " + e.getMessage()
                                + "; the secret is lost, so revoke the token and create it again")
                        .after(List.of("the token '" + name + "' was created"));
            }
        }

        private static String password(Path file) {
            try {
                String password = SecretFile.readOnce(file);
                if (password.length() < 12) {
                    throw CliException.refused("the password in " + file + " has fewer than 12 characters");
                }
                return password;
            } catch (IOException e) {
                throw CliException.usage("--password-file: " + e.getMessage());
            }
        }
    }

    @Command(name = "list", description = "List the tokens.", footer = "heliograph token list")
    static final class ListAll extends TokenSubcommand {
        @Override
        public Integer call() throws ConfigurationException {
            JsonNode tokens = file == null ? api().get(PATH) : inFile(TokensFile.read(file));
            return print(tokens, () -> {
                Table table = new Table(List.of("NAME", "ROLE", "CLUSTERS", "EXPIRES", "KNOWN FROM"));
                tokens.forEach(token -> table.row(
                        token.path("name").asText(),
                        token.path("role").asText(),
                        token.path("clusters").isEmpty()
                                ? "all"
                                : String.join(" ", ApiClient.strings(token.path("clusters"))),
                        expiry(token),
                        token.path("inFile").asBoolean() ? "tokens file" : "group"));
                print(table);
            });
        }

        private static String expiry(JsonNode token) {
            if (token.path("expired").asBoolean()) {
                return "expired";
            }
            return token.path("suspended").asBoolean()
                    ? "suspended"
                    : token.path("expires").asText("never");
        }

        private static ArrayNode inFile(Tokens known) {
            ArrayNode list = ApiClient.texts(List.of());
            known.tokens().forEach((name, token) -> {
                ObjectNode caller = list.addObject()
                        .put("name", name)
                        .put("role", token.role().word());
                caller.set("clusters", ApiClient.texts(token.clusters()));
                caller.put("inFile", true);
            });
            new TreeMap<>(known.certificates())
                    .forEach((subject, caller) -> list.addObject()
                            .put("name", caller.name())
                            .put("role", caller.role().word())
                            .put("certificate", subject)
                            .put("inFile", true));
            return list;
        }
    }

    @Command(
            name = "confirm",
            description = {
                "Accept tokens again that a restore has suspended.",
                "The restore may have lost a revocation, so confirm only the tokens that you still trust."
            },
            footer = "heliograph token confirm hook-orders prometheus")
    static final class Confirm extends ClientCommand {

        @Parameters(paramLabel = "NAME", arity = "1..*", description = "The name of a token.")
        List<String> names = List.of();

        @Override
        public Integer call() {
            List<String> confirmed = new ArrayList<>();
            Set<String> notAsked = new TreeSet<>();
            for (String name : names) {
                try {
                    JsonNode response = api().call("POST", PATH + "/" + ApiClient.encoded(name) + "/confirm", "");
                    notAsked.addAll(ApiClient.strings(response.path("notAsked")));
                } catch (CliException e) {
                    throw e.after(confirmed);
                }
                confirmed.add("the token '" + name + "' was confirmed");
            }
            if (!notAsked.isEmpty()) {
                console()
                        .printNote("these nodes did not respond; if their tokens files have other tokens with these"
                                + " names, repeat the command when they are up: " + String.join(" ", notAsked));
            }
            return ExitCodes.DONE;
        }
    }

    @Command(
            name = "revoke",
            description = "Revoke a token. Nodes reject it within a second.",
            footer = "heliograph token revoke hook-orders")
    static final class Revoke extends TokenSubcommand {

        @Parameters(paramLabel = "NAME", description = "The name of the token.")
        String name = "";

        @Override
        public Integer call() throws ConfigurationException {
            if (file == null) {
                JsonNode revoked = api().call("DELETE", PATH + "/" + ApiClient.encoded(name), "");
                if (!revoked.path("notAsked").isEmpty()) {
                    throw new CliException(
                            ExitCodes.NOT_DELIVERED,
                            "revoked; but these nodes did not respond, and their tokens files may have another token '"
                                    + name + "': "
                                    + String.join(" ", ApiClient.strings(revoked.path("notAsked")))
                                    + "; repeat the command when they are up");
                }
                return ExitCodes.DONE;
            }
            Tokens before = TokensFile.read(file);
            Map<String, Token> tokens = new TreeMap<>(before.tokens());
            if (tokens.remove(name) == null) {
                throw CliException.refused(file + " has no token '" + name + "'");
            }
            write(file, tokens, before);
            return ExitCodes.DONE;
        }
    }
}
