package io.heliograph.core.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.heliograph.testing.Patience;
import io.heliograph.testing.Seeds;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Any file loads within the time limit, or is rejected with a limited number of one-line problems. {@link Seeds}
 * chooses the mutations.
 */
class HostileConfigurationTest {

    /** Characters that could forge lines or control a terminal. */
    private static final Pattern UNSAFE = Pattern.compile("[\\p{Cc}\\u2028\\u2029\\u202e]");

    private static final Pattern LINE = Pattern.compile("/.+: .+");

    private static final int LONGEST_LINE = 2_000;
    private static final int MOST_LINES = 1_001;

    /** Most documents take a hundredth of this; quadratic time would take minutes. */
    private static final Duration LIMIT = Patience.seconds(20);

    @TempDir
    private static Path directory = Path.of("");

    private static void expectAnswer(byte[] document, String what) throws Exception {
        Path file = directory.resolve("h.yaml");
        Files.deleteIfExists(file); // overwriting a file waits for the disk on some file systems
        Files.write(file, document);
        long start = System.nanoTime();
        List<Problem> problems = new ArrayList<>();
        assertThatCode(() -> problems.addAll(problems(file))).as(what).doesNotThrowAnyException();
        assertThat(Duration.ofNanos(System.nanoTime() - start)).as(what).isLessThan(LIMIT);
        assertThat(problems)
                .as(what)
                .hasSizeLessThanOrEqualTo(MOST_LINES)
                .allSatisfy(problem -> assertThat(problem.toString())
                        .matches(LINE)
                        .hasSizeLessThan(LONGEST_LINE)
                        .doesNotContainPattern(UNSAFE));
    }

    private static List<Problem> problems(Path file) {
        try {
            assertThat(ConfigurationLoader.load(file, Map.of())).isNotNull();
            return List.of();
        } catch (ConfigurationException e) {
            assertThat(e.problems()).isNotEmpty();
            return e.problems();
        }
    }

    @Tag("interfaces")
    @ParameterizedTest
    @EnumSource
    void when_a_document_is_hostile_then_loading_ends_soon(HostileDocument document) throws Exception {
        expectAnswer(document.bytes(), document.name());
    }

    @Tag("interfaces")
    @Test
    void when_a_key_has_a_value_of_another_type_then_it_is_loaded_or_reported() throws Exception {
        List<Object> odd = List.of(
                "",
                "\0",
                "\u001b[2J",
                "\t",
                "../../../etc/passwd",
                "/dev/null",
                "-1",
                "1e999",
                "9".repeat(400),
                "null",
                "~",
                "*",
                "&",
                "{{{",
                "\ud83d\ude00",
                "\u202e",
                " ",
                List.of(),
                List.of(List.of("x")),
                Map.of(),
                Map.of("", ""),
                Map.of("a.b", Map.of("c", List.of())),
                List.of(Map.of("name", List.of())),
                true,
                0,
                1.5);
        Map<KeyPage.Row, Set<String>> keys = KeyPage.rows();
        assertThat(keys).hasSizeGreaterThan(40);
        // the keys of a block have the same parent
        Set<String> tried = new HashSet<>();
        for (KeyPage.Row key : keys.keySet()) {
            for (Object value : odd) {
                // the loader resolves the host of http.listen, and tests must not use DNS
                KeyDocument document = new KeyDocument().put("http.listen", "127.0.0.1:3000");
                keys.get(key).stream().limit(1).forEach(type -> document.put("stores[].type", type));
                String parent = key.parent();
                for (String place : parent.isEmpty() ? List.of(key.path()) : List.of(key.path(), parent)) {
                    if (!place.equals("http") && !place.endsWith("[]")) {
                        Path file = document.put(place, value).write(directory.resolve("h.yaml"));
                        if (tried.add(Files.readString(file))) {
                            expectAnswer(Files.readAllBytes(file), place + " = " + value);
                        }
                    }
                }
            }
        }
    }

    @Tag("interfaces")
    @Test
    void when_valid_documents_are_mutated_then_they_are_loaded_or_reported() throws Exception {
        long seed = Seeds.first();
        Random random = new Random(seed);
        String good = Files.readString(Path.of("../..", "deploy", "samples", "dc1.yaml")) + ConfigFile.MINIMAL;
        List<String> pieces = new ArrayList<>(good.lines()
                .filter(line -> !line.contains(
                        "listen")) // a mutated address could become a host name, and tests must not use DNS
                .map(line -> line + "\n")
                .toList());
        pieces.addAll(List.of(
                "&a ",
                "*a ",
                "<<: *a\n",
                "? ",
                "!!binary ",
                "|\n",
                ">-\n",
                "%",
                "---\n",
                "...\n",
                "\t",
                "\0",
                "\uFEFF",
                "{",
                "}",
                "[",
                "]",
                "\"",
                "'",
                "#",
                "\r",
                "\u0085",
                "[".repeat(60),
                "  - ",
                ": "));
        for (int round = 0; round < 1_500; round++) {
            StringBuilder text = new StringBuilder();
            for (int piece = random.nextInt(40); piece >= 0; piece--) {
                text.append(pieces.get(random.nextInt(pieces.size())));
            }
            byte[] bytes = text.toString().getBytes(StandardCharsets.UTF_8);
            for (int flips = random.nextInt(3); flips > 0; flips--) {
                bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
            }
            expectAnswer(bytes, "seed " + seed + ", round " + round);
        }
    }
}
