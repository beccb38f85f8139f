package io.heliograph.core.config;

import io.heliograph.core.auth.Caller;
import io.heliograph.core.auth.Role;
import io.heliograph.core.auth.SecretHash;
import io.heliograph.core.auth.Tokens;
import io.heliograph.core.auth.Tokens.Token;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Reads and writes the file of known callers:
 *
 * <pre>{@code
 * tokens:
 *   deploy: { role: write, hash: "sha256$..." }
 *   hook-orders: { role: write, clusters: [orders, orders-eu-*], hash: "sha256$..." }
 * certificates:
 *   "CN=deploy,O=Example": { name: deploy, role: write }
 * }</pre>
 */
public final class TokensFile {

    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_-]{1,64}");

    private TokensFile() {}

    /**
     * @throws ConfigurationException with all problems
     */
    public static Tokens read(Path file) throws ConfigurationException {
        ConfigurationSource source = new ConfigurationSource(file, Map.of());
        Section root = source.read();
        Map<String, Token> tokens = new LinkedHashMap<>();
        Section named = root.section("tokens");
        named.keys().forEach(name -> token(name, named.section(name)).ifPresent(token -> tokens.put(name, token)));
        Map<String, Caller> certificates = new LinkedHashMap<>();
        Section subjects = root.section("certificates");
        subjects.keys()
                .forEach(subject ->
                        certificate(subjects.section(subject)).ifPresent(caller -> certificates.put(subject, caller)));
        root.done();
        source.throwProblems();
        return new Tokens(tokens, certificates);
    }

    /**
     * Replaces the tokens file.
     *
     * @throws IOException when writing failed; the old file is unchanged
     */
    public static void write(Path file, Tokens tokens) throws IOException {
        StringBuilder text = new StringBuilder("# Tokens for the HTTP API, managed by 'heliograph token'. Secrets are"
                + " stored as salted hashes.\ntokens:\n");
        tokens.tokens()
                .forEach((name, token) -> text.append(String.format(
                        "  %s: { role: %s, %shash: %s }\n",
                        quoted(name),
                        token.role().word(),
                        token.clusters().isEmpty()
                                ? ""
                                : "clusters: ["
                                        + token.clusters().stream()
                                                .map(TokensFile::quoted)
                                                .collect(Collectors.joining(", "))
                                        + "], ",
                        quoted(token.hash().toString()))));
        if (!tokens.certificates().isEmpty()) {
            text.append("certificates:\n");
            new TreeMap<>(tokens.certificates())
                    .forEach((subject, caller) -> text.append(String.format(
                            "  %s: { name: %s, role: %s }\n",
                            quoted(subject),
                            quoted(caller.name()),
                            caller.role().word())));
        }
        SecretFileWriter.write(file, text.toString());
    }

    /** The text as a YAML value. */
    public static String quoted(String text) {
        return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
    }

    /**
     * @throws IllegalArgumentException when this is not a valid token name
     */
    public static void checkName(String name) {
        if (!NAME.matcher(name).matches()) {
            throw new IllegalArgumentException(
                    "invalid token name '" + name + "': use 1 to 64 letters, digits, - and _");
        }
    }

    private static Optional<Token> token(String name, Section section) {
        Optional<Role> role = role(section);
        String text = section.required("hash");
        List<String> clusters = section.texts("clusters", "");
        if (section.has("clusters") && clusters.isEmpty()) {
            section.problem("clusters", "should be an alias or a list of them; omit it to allow all clusters");
        }
        section.done();
        try {
            role.ifPresent(given -> Tokens.checkClusters(given, clusters));
        } catch (IllegalArgumentException e) {
            section.problem("clusters", String.valueOf(e.getMessage()));
            return Optional.empty();
        }
        try {
            checkName(name);
            SecretHash hash = SecretHash.parse(text);
            return role.map(given -> new Token(given, hash, clusters, 0));
        } catch (IllegalArgumentException e) {
            if (!text.isEmpty()) {
                section.problem("hash", String.valueOf(e.getMessage()));
            }
            return Optional.empty();
        }
    }

    private static Optional<Caller> certificate(Section section) {
        Optional<Role> role = role(section);
        String name = section.required("name");
        section.done();
        return name.isEmpty() ? Optional.empty() : role.map(given -> new Caller(name, given, "certificate"));
    }

    private static Optional<Role> role(Section section) {
        String word = section.required("role");
        Optional<Role> role = Role.of(word);
        if (role.isEmpty() && !word.isEmpty()) {
            section.problem(
                    "role",
                    "should be one of "
                            + Arrays.stream(Role.values()).map(Role::word).collect(Collectors.joining(", ")) + ", not '"
                            + word + "'");
        }
        return role;
    }
}
