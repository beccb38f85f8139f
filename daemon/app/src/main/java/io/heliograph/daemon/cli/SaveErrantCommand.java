package io.heliograph.daemon.cli;

import io.heliograph.core.config.Configuration.DatabaseEncryption;
import io.heliograph.daemon.DatabaseTlsSettings;
import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.terminal.CliException;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.client.DatabaseLogin;
import io.heliograph.failover.db.client.DatabaseTls;
import io.heliograph.failover.db.client.ErrantTransactions;
import io.heliograph.failover.db.client.SavedFile;
import io.heliograph.failover.db.client.ServerRequest;
import io.heliograph.kv.ErrorMessages;
import io.heliograph.kv.SecretFile;
import io.heliograph.net.HostPort;
import io.heliograph.raft.TlsFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Optional;
import org.apache.commons.lang3.EnumUtils;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code heliograph save-errant}, which is the shipped {@code pre-rebuild} hook. */
@Command(
        name = "save-errant",
        description = {
            "Save the transactions that a server has and its master lacks.",
            "You do not normally run this command yourself. Before a rebuild, the leader runs it"
                    + " through the hook heliograph-save-errant, and passes the GTIDs, the login and the"
                    + " directory in environment variables. The result is a binary log file."
        },
        footer = "heliograph save-errant orders db1 3306")
final class SaveErrantCommand extends CliCommand {

    private static final Duration STALL_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration TIME_LIMIT = Duration.ofHours(1);
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmssX", Locale.ROOT).withZone(ZoneOffset.UTC);

    @Parameters(index = "0", paramLabel = "ALIAS", description = "The name of the cluster.")
    String alias = "";

    @Parameters(index = "1", paramLabel = "HOST", description = "The host of the server.")
    String host = "";

    @Parameters(index = "2", paramLabel = "PORT", description = "The port of the server.")
    int port;

    @Override
    public Integer call() {
        HostPort server = server();
        GtidSet errant = GtidSet.parse(required("ERRANT_GTIDS"));
        if (errant.isEmpty()) {
            throw CliException.usage("HELIOGRAPH_ERRANT_GTIDS is not a GTID set, such as 0-1:5-7");
        }
        ErrantTransactions transactions = new ErrantTransactions(server, login(), STALL_TIMEOUT, TIME_LIMIT);
        Path directory = Path.of(required("SAVE_DIRECTORY"));
        try (SavedFile file = new SavedFile(directory)) {
            Outcome<GtidSet> outcome = ServerRequest.outcomeOf(() -> transactions.save(errant, file));
            GtidSet missing = outcome.result()
                    .orElseThrow(() -> CliException.refused("cannot save from " + server + ": " + outcome.message()));
            GtidSet saved = errant.subtract(missing);
            if (!saved.isEmpty()) { // a part is still of use to an operator who discards the rest
                Path path = file.keep(String.join("-", alias, server.toString(), TIME.format(Instant.now())));
                print(ApiClient.object().put("file", path.toString()).put("gtids", saved.toString()), () -> {
                    printLine("file: " + path);
                    printLine("gtids: " + saved);
                });
            }
            if (!missing.isEmpty()) {
                throw CliException.refused("the binary logs of " + server + " lack " + missing.abridged());
            }
            return ExitCodes.DONE;
        } catch (IOException e) {
            throw CliException.refused("cannot write to " + directory + ": " + ErrorMessages.oneLine(e));
        }
    }

    private HostPort server() {
        try {
            return new HostPort(host, port);
        } catch (IllegalArgumentException e) {
            throw CliException.usage(String.valueOf(e.getMessage()));
        }
    }

    private DatabaseLogin login() {
        try {
            return new DatabaseLogin(
                    required("ADMIN_USER"),
                    SecretFile.open(Path.of(required("ADMIN_PASSWORD_FILE"))).get(),
                    tls(),
                    variable("ADMIN_TRUST_SERVER_KEYS").filter("true"::equals).isPresent());
        } catch (IOException e) {
            throw CliException.usage("cannot read the login: " + e.getMessage());
        }
    }

    private @Nullable DatabaseTls tls() throws IOException {
        Path ca = variable("ADMIN_CA").map(Path::of).orElse(null);
        TlsFiles own = ca == null
                ? null
                : variable("ADMIN_CERTIFICATE")
                        .map(certificate -> new TlsFiles(Path.of(certificate), Path.of(required("ADMIN_KEY")), ca))
                        .orElse(null);
        DatabaseEncryption encryption = variable("ADMIN_TLS")
                .map(word -> Optional.ofNullable(EnumUtils.getEnumIgnoreCase(DatabaseEncryption.class, word))
                        .orElseThrow(
                                () -> CliException.usage("HELIOGRAPH_ADMIN_TLS should be required, optional or none")))
                .orElse(null);
        return new DatabaseTlsSettings(encryption, ca, own).read();
    }

    private Optional<String> variable(String name) {
        return console().environment().variable("HELIOGRAPH_" + name);
    }

    private String required(String name) {
        return variable(name)
                .orElseThrow(() -> CliException.usage(
                        "HELIOGRAPH_" + name + " is not set; the leader sets it when it runs hooks.pre-rebuild"));
    }
}
