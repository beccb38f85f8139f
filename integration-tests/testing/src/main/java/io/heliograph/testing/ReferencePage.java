package io.heliograph.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Generates the pages of {@code docs/reference}, for the tests of a module below {@code daemon}. A page's prose is the
 * module's template {@code src/test/resources/reference/PAGE}, in which {@code {{name}}} stands for a generated part.
 */
public final class ReferencePage {

    private static final String WRITE = "heliograph.write-reference";
    private static final String COMMAND =
            "./integration-tests/run-tests.sh --test '*ReferenceTest,DecisionTableTest' -D" + WRITE + "=true";
    private static final Pattern COMMENT = Pattern.compile("(?s)/\\*\\*(.*?)\\*/\\s*(\\w*)");

    private ReferencePage() {}

    /** Fails unless the committed page is its filled template. With {@code -D}{@value #WRITE}, writes it first. */
    public static void check(String name, Map<String, String> parts) throws IOException {
        Path template = Path.of("src/test/resources/reference", name);
        String text = Files.readString(template);
        for (Map.Entry<String, String> part : parts.entrySet()) {
            String placeholder = "{{" + part.getKey() + "}}";
            assertThat(text).as(template.toString()).contains(placeholder);
            text = text.replace(placeholder, part.getValue().strip());
        }
        String header = "\n> Generated from the code and `daemon/%s/%s` by\n> `%s`.\n\n"
                .formatted(Path.of("").toAbsolutePath().getFileName(), template, COMMAND);
        int title = text.indexOf('\n') + 1;
        String page = text.substring(0, title) + header + text.substring(title + 1);

        Path committed = Path.of("../../docs/reference", name);
        if (Boolean.getBoolean(WRITE)) {
            Files.writeString(committed, page);
        }
        assertThat(Files.readString(committed))
                .as("%s is out of date; run %s", name, COMMAND)
                .isEqualTo(page);
    }

    /** A table in Markdown. */
    public static String table(List<String> columns, Stream<List<String>> rows) {
        return line(columns)
                + "|---".repeat(columns.size()) + "|\n"
                + rows.map(ReferencePage::line).collect(Collectors.joining());
    }

    private static String line(List<String> cells) {
        return "| " + String.join(" | ", cells) + " |\n";
    }

    /** Formats the options, and the lower-case names with an underscore, in a help text or message as code. */
    public static String markdown(String text) {
        return text.replaceAll("--[a-z][a-z-]*|\\b[a-z]+(_[a-z]+)+( = \\w+)?", "`$0`");
    }

    /**
     * The first paragraph of a constant's Javadoc, in Markdown. Fails if there is none.
     *
     * @param module directory of the module that has the enum, relative to the working directory
     */
    public static String javadoc(String module, Enum<?> constant) {
        String file = constant.getDeclaringClass().getNestHost().getName().replace('.', '/') + ".java";
        Map<String, String> comments = new HashMap<>();
        try {
            COMMENT.matcher(Files.readString(Path.of(module, "src/main/java", file)))
                    .results()
                    .forEach(found -> comments.put(found.group(2), found.group(1)));
        } catch (IOException e) {
            throw new AssertionError("cannot read " + file, e);
        }
        String comment = comments.getOrDefault(constant.name(), "");
        assertThat(comment).as("the Javadoc of %s in %s", constant, file).isNotBlank();
        return comment.split("<p>", 2)[0]
                .replaceAll("(\\s*\n\\s*\\*)+\\s*", " ")
                .replaceAll("\\{@code ([^}]*)}", "`$1`")
                .strip();
    }
}
