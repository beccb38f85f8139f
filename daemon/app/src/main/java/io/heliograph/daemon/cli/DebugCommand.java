package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.core.config.Version;
import io.heliograph.core.text.Redactor;
import io.heliograph.core.text.SafeText;
import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.terminal.CliException;
import io.heliograph.daemon.cli.terminal.Progress;
import io.heliograph.daemon.cli.terminal.StreamingJson;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.WritableByteChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code heliograph debug}. */
@Command(
        name = "debug",
        description = {
            "Write an archive for a bug report.",
            "The archive contains the group's status, and each node's version, configuration, view"
                    + " of the servers, recent timelines and recent log lines. It leaves out passwords, tokens,"
                    + " private keys, each --reason and the output of hooks, but it names hosts and users."
                    + " The command needs the role admin,"
                    + " and works without a leader."
        },
        footer = {"heliograph debug", "heliograph debug incident.zip"})
final class DebugCommand extends ClientCommand {

    /** Longer than the node waits for the other members. */
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

    @Parameters(
            paramLabel = "FILE",
            arity = "0..1",
            description = "The ZIP file to create, which must not exist yet. Default: heliograph-debug-TIME.zip.")
    @Nullable
    Path file;

    @Override
    public Integer call() {
        Instant now = Instant.now();
        ApiClient api = api(timeoutOr(TIMEOUT)).aboutOneNode();
        ObjectNode summary = ApiClient.object().put("time", now.toString()).put("cliVersion", Version.TEXT);
        Map<String, JsonNode> entries = new LinkedHashMap<>(Map.of("summary.json", summary));
        try (Progress progress = progress("asking the nodes")) {
            collect(api, summary, entries);
        }
        Path target = file == null ? Path.of("heliograph-debug-" + TIME.format(now) + ".zip") : file;
        write(target, entries);
        return print(summary.put("file", target.toString()), () -> {
            printLine("wrote " + target + "; it names hosts and users, so read it before you share it");
            printWarnings(summary);
        });
    }

    /** Only the first request must succeed: a bug that breaks another one is a reason to want the archive. */
    private static void collect(ApiClient api, ObjectNode summary, Map<String, JsonNode> entries) {
        ObjectNode versions = summary.putObject("nodeVersions");
        ArrayNode unreachable = summary.putArray("unreachable");
        ArrayNode warnings = summary.putArray("warnings");
        for (JsonNode member : api.get("/v1/debug")) {
            String id = member.path("id").asText();
            if (!member.hasNonNull("report")) {
                unreachable.add(id);
                warnings.add(
                        "node " + id + " did not respond; if it is running, repeat the command with its --endpoint");
                continue;
            }
            try {
                JsonNode report = StreamingJson.parse(member.path("report").asText());
                versions.put(id, report.path("version").asText());
                // encoded, so that no node can make an unpacker write outside its directory
                entries.put("nodes/" + ApiClient.encoded(id) + ".json", report);
            } catch (IOException e) {
                warnings.add("the report of node " + id + " is missing, because it is not JSON");
            }
        }
        summary.put("endpoint", api.urlOf(""));
        for (String name : List.of("status", "nodes")) {
            try {
                entries.put(name + ".json", api.get("/v1/" + name));
            } catch (CliException e) {
                warnings.add(name + ".json is missing: " + e.message());
            }
        }
    }

    private void write(Path target, Map<String, JsonNode> entries) {
        // the header is "Bearer NAME.SECRET"
        Redactor redactor =
                new Redactor(authorization().map(header -> header.replaceFirst("^\\w+ ([^.]*\\.)?", "")).stream()
                        .toList());
        // opened only once, because the directory's owner could replace the file with a link
        WritableByteChannel channel;
        try {
            channel = Files.newByteChannel(
                    target,
                    Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        } catch (FileAlreadyExistsException e) {
            throw CliException.refused(target + " already exists; nothing was written");
        } catch (IOException e) {
            throw CliException.refused(
                    "cannot create " + target + "; name a FILE in a directory that you can write to");
        }
        try (ZipOutputStream zip = new ZipOutputStream(Channels.newOutputStream(channel))) {
            for (Map.Entry<String, JsonNode> entry : entries.entrySet()) {
                zip.putNextEntry(new ZipEntry("heliograph-debug/" + entry.getKey()));
                String text = SafeText.json(StreamingJson.pretty(redactor.forSharing(entry.getValue()))) + "\n";
                zip.write(text.getBytes(StandardCharsets.UTF_8));
            }
        } catch (IOException e) {
            throw CliException.refused(target + " is incomplete: " + e.getMessage());
        }
    }
}
