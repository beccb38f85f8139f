package io.heliograph.daemon.cli;

import io.heliograph.core.config.Durations;
import io.heliograph.core.config.HttpsFiles;
import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.client.ClientCredentials;
import io.heliograph.daemon.cli.client.Endpoint;
import io.heliograph.daemon.cli.terminal.CliEnvironment;
import io.heliograph.daemon.cli.terminal.CliException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * Base class of commands that send requests to a node. Options default to those of the parent command ({@code leader}
 * of {@code leader transfer}), then to the environment, then to the user's settings, then to the files of this
 * machine's node.
 */
abstract class ClientCommand extends CliCommand {

    private static final String DEFAULT_ENDPOINT = "http://127.0.0.1:3000";
    private static final String ENDPOINTS_VARIABLE = "HELIOGRAPH_ENDPOINTS";

    /** Help text of the parameter ALIAS. */
    static final String ALIAS = "The name of the cluster, such as orders.";

    static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(15);

    @Option(
            names = {"-e", "--endpoint"},
            paramLabel = "URL",
            split = ",",
            description = {
                "The URL of a node. To try several nodes in turn, repeat the option or use commas. The default"
                        + " comes from $" + ENDPOINTS_VARIABLE
                        + ", from cli.yaml or from this machine's node, and is otherwise",
                DEFAULT_ENDPOINT
            })
    @Nullable
    List<String> endpoints;

    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            description = "How long to wait for a response, such as 750ms, 10s or 1m. A number without a unit"
                    + " means seconds. Default: 15s for most commands.")
    @Nullable
    String timeout;

    @Option(
            names = "--token-file",
            paramLabel = "FILE",
            description = "The file that contains your API token. By default, the token comes from"
                    + " $HELIOGRAPH_TOKEN, or from the file that $HELIOGRAPH_TOKEN_FILE or cli.yaml names.")
    @Nullable
    Path tokenFile;

    @Option(
            names = "--ca",
            paramLabel = "FILE",
            description = "The CA certificates that verify the HTTPS server (PEM). Default: Java's truststore.")
    @Nullable
    Path ca;

    @Option(
            names = "--certificate",
            paramLabel = "FILE",
            description = "The client certificate to present to the node (PEM).")
    @Nullable
    Path certificate;

    @Option(
            names = "--key",
            paramLabel = "FILE",
            description = "The private key of --certificate (PEM, not encrypted).")
    @Nullable
    Path privateKey;

    @Option(
            names = {"-v", "--verbose"},
            description = "Print each request to standard error.")
    boolean verbose;

    private boolean hasNoted;

    ApiClient api() {
        return api(chosenEndpoints());
    }

    /** A client for these nodes, with the timeout of {@code --timeout}. */
    ApiClient api(List<Endpoint> nodes) {
        return api(nodes, timeoutOr(DEFAULT_TIMEOUT));
    }

    Duration timeoutOr(Duration fallback) {
        String given = option(command -> command.timeout);
        return given == null ? fallback : parseTimeout(given);
    }

    private static Duration parseTimeout(String text) {
        Duration duration = Durations.parse(text.matches("[0-9]{1,9}") ? text + "s" : text)
                .orElseThrow(() -> CliException.usage("--timeout: '" + text + "' " + Durations.HINT));
        if (duration.isZero()) {
            throw CliException.usage("--timeout should be greater than 0");
        }
        return duration;
    }

    ApiClient api(Duration requestTimeout) {
        return api(chosenEndpoints(), requestTimeout);
    }

    ApiClient api(List<Endpoint> nodes, Duration requestTimeout) {
        isJson(); // errors of the client use the chosen format
        boolean isVerbose = option(command -> command.verbose ? Boolean.TRUE : null) != null;
        ApiClient client = new ApiClient(
                        nodes, credentials(nodes), requestTimeout, isVerbose ? console()::printNote : line -> {})
                .noting(this::noteOnce);
        Path node = ConfigOption.defaultFile(console().environment().variables());
        // also true if the directory is closed to this user
        boolean isUnreadable = !Files.notExists(node) && !Files.isReadable(node);
        return isUnreadable && nodes.equals(List.of(new Endpoint(DEFAULT_ENDPOINT)))
                ? client.hinting("On a node's machine, run the command as a user who may read " + node)
                : client;
    }

    private synchronized void noteOnce(String line) {
        if (!hasNoted) {
            hasNoted = true;
            console().printNote(line);
        }
    }

    private <T> @Nullable T option(Function<ClientCommand, @Nullable T> getter) {
        for (CliCommand at = this; at instanceof ClientCommand command; at = at.parentCommand()) {
            T given = getter.apply(command);
            if (given != null) {
                return given;
            }
        }
        return null;
    }

    private Optional<Path> file(String name, Function<ClientCommand, @Nullable Path> getter) {
        Path given = option(getter);
        return given == null ? settings().path(name) : Optional.of(given);
    }

    /** The nodes to try, in this order; at least one. */
    List<Endpoint> chosenEndpoints() {
        List<String> given = option(command -> command.endpoints);
        if (given != null) {
            return given.stream().map(Endpoint::parse).toList();
        }
        Optional<String> variable = console().environment().variable(ENDPOINTS_VARIABLE);
        if (variable.isPresent()) {
            return Arrays.stream(variable.get().split(",")).map(Endpoint::parse).toList();
        }
        List<Endpoint> configured = settings().endpoints();
        return configured.isEmpty() ? fallbackEndpoints() : configured;
    }

    /** Endpoints when neither an option, nor the environment, nor the settings name any. */
    List<Endpoint> fallbackEndpoints() {
        return List.of(LocalNodeAccess.find(console().environment())
                .map(LocalNodeAccess::own)
                .orElseGet(() -> Endpoint.parse(DEFAULT_ENDPOINT)));
    }

    private ClientCredentials credentials(List<Endpoint> nodes) {
        Optional<Path> own = file("certificate", command -> command.certificate);
        Optional<Path> ownKey = file("key", command -> command.privateKey);
        if (own.isPresent() != ownKey.isPresent()) {
            throw CliException.usage("--certificate and --key belong together: give both");
        }
        Optional<LocalNodeAccess> local = LocalNodeAccess.find(console().environment())
                .filter(node -> node.members().containsAll(nodes));
        Optional<String> authorization = authorization()
                .or(() -> local.filter(node -> own.isEmpty())
                        .flatMap(LocalNodeAccess::tokenFile)
                        .map(file -> ClientCredentials.bearer(file, "the token of this machine's node")));
        Optional<Path> trusted = file("ca", command -> command.ca).or(() -> local.flatMap(LocalNodeAccess::ca));
        return new ClientCredentials(authorization, new HttpsFiles(trusted, own, ownKey));
    }

    /** Value of the {@code Authorization} header. */
    final Optional<String> authorization() {
        Path given = option(command -> command.tokenFile);
        if (given != null) {
            return Optional.of(ClientCredentials.bearer(given, "--token-file"));
        }
        CliEnvironment environment = console().environment();
        Optional<String> value = environment.variable("HELIOGRAPH_TOKEN");
        if (value.isPresent()) {
            return value.map(token -> ClientCredentials.bearer(token, "HELIOGRAPH_TOKEN"));
        }
        Optional<String> named = environment.variable("HELIOGRAPH_TOKEN_FILE");
        if (named.isPresent()) {
            return named.map(file -> ClientCredentials.bearer(Path.of(file), "HELIOGRAPH_TOKEN_FILE"));
        }
        return settings()
                .path("token-file")
                .map(file -> ClientCredentials.bearer(file, settings().place("token-file")))
                .or(this::fallbackAuthorization);
    }

    /** Value of the {@code Authorization} header when no token is configured. */
    Optional<String> fallbackAuthorization() {
        return Optional.empty();
    }
}
