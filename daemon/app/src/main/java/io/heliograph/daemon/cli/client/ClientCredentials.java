package io.heliograph.daemon.cli.client;

import io.heliograph.core.config.HttpsFiles;
import io.heliograph.daemon.cli.terminal.CliEnvironment;
import io.heliograph.daemon.cli.terminal.CliException;
import io.heliograph.kv.SecretFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Optional;

/**
 * Credentials of the command line user.
 *
 * @param authorization value of the {@code Authorization} header, a secret; empty for none
 * @param files certificates for {@code https}
 */
public record ClientCredentials(Optional<String> authorization, HttpsFiles files) {

    private static final int MAX_TOKEN_CHARS = 4096;

    /**
     * Header value for a bearer token.
     *
     * @param origin where the token was set, for error messages
     */
    public static String bearer(String token, String origin) {
        String trimmed = token.strip();
        boolean isWord = trimmed.chars().allMatch(c -> c > ' ' && c < 0x7f);
        if (trimmed.isEmpty() || !isWord || trimmed.length() > MAX_TOKEN_CHARS) {
            throw CliException.usage(
                    origin + (trimmed.isEmpty() ? " is empty" : " should contain one token and nothing else"));
        }
        return "Bearer " + trimmed;
    }

    /** The same for a token in a file. */
    public static String bearer(Path file, String origin) {
        try {
            return bearer(SecretFile.readOnce(file), origin + ": " + file);
        } catch (IOException e) {
            throw CliException.usage(origin + ": " + e.getMessage());
        }
    }

    /**
     * Header value for HTTP basic authentication, from the variables of orchestrator-client; empty if they name no
     * user.
     */
    public static Optional<String> ofOrchestrator(CliEnvironment environment) {
        String password = environment.variable("ORCHESTRATOR_AUTH_PASSWORD").orElse("");
        return environment
                .variable("ORCHESTRATOR_AUTH_USER")
                .map(user -> "Basic "
                        + Base64.getEncoder().encodeToString((user + ":" + password).getBytes(StandardCharsets.UTF_8)));
    }

    /** Omits the secret. */
    @Override
    public String toString() {
        return "ClientCredentials[" + (authorization.isPresent() ? "token" : "no token") + ", " + files + "]";
    }
}
