package io.heliograph.daemon;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Rewording a message must change no decision. This test finds code that searches text for a phrase, in all modules,
 * the web page and the simulation. Carry a number, a kind or a field instead.
 */
@Tag("ci")
class SentenceSearchTest {

    /** These search the text of another program, or a syntax such as SQL. */
    private static final String FOREIGN_TEXT = "BinlogEvent ConsulError CopyQueries DiskFailure ErrantStatements"
            + " EtcdFailure HttpTransport Json MissingPrivileges PeerErrors Pem Privileges ReplicationErrors SqlFailure";

    /** The orchestrator-compatible API has only text. Both sides use the same constants. */
    private static final String ORCHESTRATOR_TEXT = "ExitCodes";

    /** Leaves out of one field of a response what another one repeats. */
    private static final String REPEATED_TEXT = "ReparentCommand";

    /** The simulation's command lines and server versions. */
    private static final String SIMULATED_SYNTAX = "Promises Setup SimOperator SimServer";

    private static final String PHRASE = "[^\"\\n]*[A-Za-z]{2}:? \\(?\\w[^\"\\n]*\"";
    private static final String SEARCH = "\\.(?:contains|includes|startsWith|endsWith|equals|indexOf|lastIndexOf|split"
            + "|match|matches|replace|replaceAll|replaceFirst|compile)\\(\\s*";
    private static final Pattern PHRASE_CONSTANT = Pattern.compile("String ([A-Z_]+) =\\s*\"" + PHRASE);
    private static final Pattern CONSTANT_SEARCH = Pattern.compile(SEARCH + "(?:(\\w+)\\.)?([A-Z_]+)\\)");
    private static final Pattern LITERAL_SEARCH = Pattern.compile(String.join(
            "|",
            "(?:" + SEARCH + "|[=!]== )\"" + PHRASE,
            "\"" + PHRASE + "\\.equals",
            SEARCH + "/[^/\\n]*[a-z]{2} ",
            SEARCH + "(?:Advice(?=\\.[a-z])|\\w+(?<!Server|Safe)Text|\\w+Clauses)\\.\\w+"));

    /** The names of the files that search for a phrase, each with its searches. */
    private static Map<String, List<String>> searches(Map<Path, String> sources) {
        Set<String> phrases = sources.entrySet().stream()
                .flatMap(file -> PHRASE_CONSTANT
                        .matcher(file.getValue())
                        .results()
                        .map(constant -> file.getKey().getFileName() + constant.group(1)))
                .collect(Collectors.toSet());
        Map<String, List<String>> found = new TreeMap<>();
        sources.forEach((file, code) -> {
            String name = file.getFileName().toString();
            Stream<MatchResult> constants = CONSTANT_SEARCH
                    .matcher(code)
                    .results()
                    .filter(use ->
                            phrases.contains((use.group(1) == null ? name : use.group(1) + ".java") + use.group(2)));
            Stream.concat(LITERAL_SEARCH.matcher(code).results(), constants)
                    .forEach(use -> found.computeIfAbsent(name, key -> new ArrayList<>())
                            .add(use.group()));
        });
        return found;
    }

    @Test
    void when_code_searches_for_a_phrase_then_it_is_listed() throws IOException {
        Map<Path, String> sources = new TreeMap<>();
        for (String root : List.of(
                "src/main",
                "../core/src/main",
                "../failover/src/main",
                "../failover/src/test/java/io/heliograph/failover/sim",
                "../../raft-fsm/src/main",
                "../../kv-adapters/src/main")) {
            try (Stream<Path> files = Files.walk(Path.of(root))) {
                files.filter(file -> file.toString().matches(".*\\.(java|js)"))
                        .filter(file -> !file.getParent().endsWith("scenario"))
                        .forEach(file -> sources.put(file, contentOf(file.toFile(), StandardCharsets.UTF_8)));
            }
        }

        assertThat(searches(sources))
                .containsOnlyKeys(Stream.of(FOREIGN_TEXT, ORCHESTRATOR_TEXT, REPEATED_TEXT, SIMULATED_SYNTAX)
                        .flatMap(Pattern.compile(" ")::splitAsStream)
                        .map(name -> name + ".java")
                        .toList());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "error.contains(\"(error 1950)\")",
                "Pattern.compile(\"Can't connect|Lost connection\")",
                "\"not leader\".equals(detail)",
                "String BLANKED = \"keys are blanked\"; lastError().equals(BLANKED)",
                "String BLANKED = \"keys are blanked\"; lastError().equals(Store.BLANKED)",
                "step.text().contains(TimelineText.finding(kind))",
                "effect.text.replace(/ until .* UTC/, \"\")",
                "problem.title === \"Catching up\""
            })
    void when_code_searches_for_a_phrase_then_it_is_found(String code) {
        assertThat(searches(Map.of(Path.of("Store.java"), code))).containsOnlyKeys("Store.java");
    }
}
