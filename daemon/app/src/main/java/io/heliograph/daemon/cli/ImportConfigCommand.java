package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.core.auth.Tokens;
import io.heliograph.core.config.ConfigurationException;
import io.heliograph.core.config.HttpsFiles;
import io.heliograph.core.config.SecretFileWriter;
import io.heliograph.core.config.TokensFile;
import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.client.ClientCredentials;
import io.heliograph.daemon.cli.client.Endpoint;
import io.heliograph.daemon.cli.terminal.CliException;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import io.heliograph.daemon.orchestrator.OrchestratorImport;
import io.heliograph.kv.ErrorMessages;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code heliograph import-config}. */
@Command(
        name = "import-config",
        description = {
            "Convert an orchestrator.conf.json, or the clusters of a running orchestrator.",
            "The command lists the settings that it could not convert."
        },
        footer = {
            "heliograph import-config /etc/orchestrator.conf.json --to heliograph.yaml",
            "heliograph import-config --orchestrator http://orchestrator:3000 --to clusters.yaml"
        })
final class ImportConfigCommand extends CliCommand {

    private static final int MAX_BYTES = 1 << 20;

    @Parameters(
            paramLabel = "FILE",
            arity = "0..1",
            description = "The orchestrator.conf.json to convert. You can omit it with --orchestrator.")
    @Nullable
    Path file;

    @Option(
            names = "--orchestrator",
            paramLabel = "URL",
            description = "Read the clusters of the orchestrator at this URL, and write a file for heliograph"
                    + " apply instead of a node's configuration. The login comes from $ORCHESTRATOR_AUTH_USER"
                    + " and $ORCHESTRATOR_AUTH_PASSWORD.")
    @Nullable
    String api;

    @Option(
            names = "--ca",
            paramLabel = "FILE",
            description = "The CA certificates that verify the HTTPS server (PEM). Use this with --orchestrator.")
    @Nullable
    Path ca;

    @Option(
            names = "--to",
            paramLabel = "FILE",
            description = "Write the result to this file. Secrets go into separate files beside it, which only"
                    + " you can read. No file is ever overwritten. By default, the result is printed without"
                    + " its secrets.")
    @Nullable
    Path to;

    @Option(
            names = "--group",
            paramLabel = "NAME",
            description =
                    "The name of the Raft group. It must be the same on every node. Default:" + " ${DEFAULT-VALUE}.")
    String group = "masters";

    @Override
    public Integer call() throws ConfigurationException {
        OrchestratorImport.Result result;
        if (api != null) {
            result = new OrchestratorClusters(orchestrator(api), file == null ? "{}" : read(file)).convert();
        } else if (file != null) {
            result = OrchestratorImport.run(file.toString(), read(file), group);
        } else {
            throw CliException.usage("missing FILE or --orchestrator; see heliograph import-config --help");
        }
        StringBuilder text = new StringBuilder("# Converted from orchestrator's configuration. Check these notes:\n");
        result.notes().forEach(note -> text.append("#   ").append(note).append('\n'));
        text.append(result.yaml());
        Path target = to;
        if (target != null) {
            write(target, text.toString(), result);
        }
        ObjectNode output = ApiClient.object().put("configuration", result.yaml());
        output.set("notes", ApiClient.texts(result.notes()));
        if (printedAsJson(output)) {
            return ExitCodes.DONE;
        }
        if (target == null) {
            text.toString().lines().forEach(this::printLine);
            result.secrets().keySet().stream()
                    .sorted()
                    .forEach(name -> console().printNote(name + " was not written; use --to"));
            if (result.tokens() != null) {
                console().printNote("tokens.yaml was not written; use --to");
            }
        } else {
            String check = api == null ? "check-config --config " : "doctor -f ";
            printLine("wrote " + target + "; check it with heliograph " + check + target);
            result.notes().forEach(this::printLine);
        }
        return ExitCodes.DONE;
    }

    /** Never sends the user's Heliograph token or certificate. */
    private ApiClient orchestrator(String url) {
        HttpsFiles files = new HttpsFiles(Optional.ofNullable(ca), Optional.empty(), Optional.empty());
        return new ApiClient(
                        List.of(Endpoint.parse(url)),
                        new ClientCredentials(
                                ClientCredentials.ofOrchestrator(console().environment()), files),
                        ClientCommand.DEFAULT_TIMEOUT,
                        line -> {})
                .configuredBy("--orchestrator", "ORCHESTRATOR_AUTH_USER and ORCHESTRATOR_AUTH_PASSWORD");
    }

    private static String read(Path file) {
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(MAX_BYTES + 1);
            if (bytes.length > MAX_BYTES) {
                throw CliException.usage(file + ": is larger than 1 MiB, and so not orchestrator's configuration");
            }
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString()
                    .replaceFirst("^\uFEFF", "");
        } catch (NoSuchFileException e) {
            throw CliException.usage(file + ": there is no such file");
        } catch (CharacterCodingException e) {
            throw CliException.usage(file + ": is not UTF-8 text");
        } catch (IOException e) {
            throw CliException.usage(file + ": cannot be read: " + ErrorMessages.kindOf(e));
        }
    }

    private static void write(Path target, String text, OrchestratorImport.Result result) {
        RootGuard.checkDirectoryOf(target);
        Path tokens = target.resolveSibling("tokens.yaml");
        Tokens known = result.tokens();
        List<Path> files = new ArrayList<>(known == null ? List.of(target) : List.of(tokens, target));
        result.secrets().keySet().stream().sorted().map(target::resolveSibling).forEach(files::add);
        Path directory = target.toAbsolutePath().getParent();
        if (directory != null && !Files.isDirectory(directory)) {
            throw CliException.refused("the directory " + directory + " does not exist; nothing was written");
        }
        for (Path each : files) {
            if (Files.exists(each, LinkOption.NOFOLLOW_LINKS)) {
                throw CliException.refused(each + " already exists; nothing was written");
            }
        }
        try {
            for (Map.Entry<String, String> secret : result.secrets().entrySet()) {
                SecretFileWriter.write(target.resolveSibling(secret.getKey()), secret.getValue());
            }
            if (known != null) {
                TokensFile.write(tokens, known);
            }
            Files.writeString(target, text, StandardOpenOption.CREATE_NEW);
        } catch (IOException e) {
            throw CliException.refused("cannot write to the directory of " + target + ": " + ErrorMessages.oneLine(e))
                    .after(files.stream()
                            .filter(Files::exists)
                            .map(each -> each + " was created")
                            .toList());
        }
    }
}
