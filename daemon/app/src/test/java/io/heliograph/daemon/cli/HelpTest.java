package io.heliograph.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.daemon.cli.terminal.CliEnvironment;
import io.heliograph.daemon.cli.terminal.Console;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** Help pages, their examples, and suggestions after a usage error. */
class HelpTest {

    private static CommandLine root() {
        return root(CommandRegistry.NAMES);
    }

    private static CommandLine root(List<String> commands) {
        PrintWriter nowhere = new PrintWriter(Writer.nullWriter());
        return Main.commandLine(
                new Console(nowhere, nowhere, new CliEnvironment(Map.of(), false, false, false)), commands);
    }

    private static Stream<CommandLine> tree(CommandLine command) {
        return Stream.concat(
                Stream.of(command), command.getSubcommands().values().stream().flatMap(HelpTest::tree));
    }

    private static String[] arguments(String line) {
        return Stream.of(line.split(" ")).skip(1).toArray(String[]::new);
    }

    @Test
    void when_a_command_is_registered_then_its_help_has_examples_of_it_that_parse() {
        assertThat(tree(root())).hasSizeGreaterThan(40).allSatisfy(command -> {
            String name = command.getCommandSpec().qualifiedName();
            String[] examples = command.getCommandSpec().usageMessage().footer();

            assertThat(examples).as(name).isNotEmpty().allSatisfy(example -> {
                assertThat(example).startsWith(name);
                String[] words = arguments(example);
                assertThat(root(CommandRegistry.among(words)).parseArgs(words).errors())
                        .isEmpty();
            });
            assertThat(Run.of(arguments(name + " --help")).out()).contains(examples);
        });
    }

    @Test
    void when_help_is_requested_then_all_commands_come_before_the_options() {
        String help = Run.of("--help").out();
        assertThat(help)
                .containsSubsequence("Publish the master of each", "Publish masters:", "--version", "Examples:");
        assertThat(help.substring(0, help.indexOf("Examples:")))
                .contains(CommandRegistry.NAMES.stream()
                        .map(name -> "\n  " + name + " ")
                        .toList());
    }

    @Test
    void when_help_for_a_command_is_requested_then_its_own_options_come_first() {
        assertThat(Run.of("pause", "--help").out())
                .startsWith("Usage: heliograph pause [ALIAS] --for TIME [OPTION...]\n")
                .containsSubsequence("Duration", "--wait", "Examples:", "heliograph help connection");
        assertThat(Run.of("import-config", "--help").out()).contains("--ca");
        assertThat(Run.of("help", "cluster", "add")).isEqualTo(Run.of("cluster", "add", "--help"));
        Run.of("help", "nosuch").expectFailure(ExitCodes.USAGE, "exit-codes");
    }

    @ParameterizedTest
    @CsvSource({"connection, --token-file", "exit-codes, outcome unknown", "orchestrator-client, --instance"})
    void when_commands_share_something_then_only_its_topic_explains_it(String topic, String text) {
        assertThat(tree(root()))
                .allSatisfy(command -> assertThat(command.getUsageMessage()).doesNotContain(text));
        assertThat(Run.of("help", topic).out()).contains(text);
        assertThat(Run.of("--help").out()).contains(topic);
    }

    /** The first sentence of its help defines an option. If that does not fit a command, choose another name. */
    @Test
    void when_several_commands_have_an_option_then_it_has_one_definition() {
        Map<String, Set<String>> definitions = new TreeMap<>();
        tree(root())
                .flatMap(command -> command.getCommandSpec().options().stream())
                .forEach(option -> {
                    String sentence = option.description()[0].split("\\.( |$)", 2)[0];
                    String value = option.arity().max() == 0 ? "" : " " + option.paramLabel();
                    for (String name : option.names()) {
                        definitions
                                .computeIfAbsent(name, unused -> new TreeSet<>())
                                .add(option.longestName() + value + ": " + sentence);
                    }
                });

        assertThat(definitions).containsKeys("--server", "--force", "-f");
        assertThat(definitions.values()).filteredOn(each -> each.size() > 1).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            swichover orders                         | did you mean 'heliograph switchover'?
            swichover status                         | did you mean 'heliograph switchover'?
            cluster lsit                             | did you mean 'heliograph cluster list'?
            cluster failover orders                  | did you mean 'heliograph failover'?
            configure orders                         | did you mean 'heliograph cluster configure'?
            failover orders --canidate db2:1         | did you mean '--candidate'?
            cluster configure a --no-autofailover    | did you mean '--no-auto-failover'?
            switchover orders db2:1                  | did you mean '--candidate db2:1'?
            pause --fro 2h                           | did you mean '--for'?
            failovers                                | did you mean 'heliograph failover'?
            """)
    void when_a_word_is_mistyped_then_the_error_suggests_the_right_one(String line, String suggestion) {
        Run.of(line.split(" ")).expectFailure(ExitCodes.USAGE, suggestion);
    }

    @Test
    void when_the_documentation_names_a_command_then_it_exists() throws IOException {
        // the start script handles warm-up
        Pattern command = Pattern.compile("(?m)(?:^|`)heliograph (?!warm-up)([a-z][a-z-]*)(?: ([a-z][a-z-]*))?");
        Map<String, CommandLine> known = root().getSubcommands();
        try (Stream<Path> files = Files.walk(Path.of("../../docs"))) {
            assertThat(files.filter(file -> file.toString().endsWith(".md")))
                    .isNotEmpty()
                    .allSatisfy(page -> command.matcher(Files.readString(page))
                            .results()
                            .forEach(use -> {
                                assertThat(known.keySet()).contains(use.group(1));
                                Set<String> verbs =
                                        known.get(use.group(1)).getSubcommands().keySet();
                                if (use.group(2) != null && !verbs.isEmpty()) {
                                    assertThat(verbs).contains(use.group(2));
                                }
                            }));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"../../docs", "../../README.md", "src/main", "../core/src/main", "../failover/src/main"})
    void when_a_page_or_a_message_gives_a_command_an_option_then_the_command_has_it(Path source) throws IOException {
        Pattern use = Pattern.compile("heliograph(?: [\\w:@./=-]+)+");
        CommandLine root = root();
        List<String> lines = new ArrayList<>();
        try (Stream<Path> files = Files.walk(source)) {
            for (Path file : files.filter(each -> each.toString().matches(".*\\.(md|java|js|yaml)"))
                    .toList()) {
                use.matcher(joinConcatenations(Files.readString(file)))
                        .results()
                        .forEach(each -> lines.add(each.group()));
            }
        }

        assertThat(lines)
                .isNotEmpty()
                .filteredOn(line -> hasUnknownOption(root, line))
                .isEmpty();
    }

    /** Turns {@code "a " + b + " c"} into {@code "a VALUE c"}. */
    private static String joinConcatenations(String text) {
        return text.replaceAll("\"\\s*\\+\\s*\"", "").replaceAll("\"\\s*\\+\\s*[\\w.()]+\\s*\\+\\s*\"", "VALUE");
    }

    private static boolean hasUnknownOption(CommandLine root, String line) {
        CommandLine command = root;
        for (String word : line.split(" ")) {
            command =
                    word.equals("heliograph") ? root : command.getSubcommands().getOrDefault(word, command);
            String option = word.replaceFirst("[=.:].*", "");
            if (command != root
                    && option.startsWith("--")
                    && !command.getCommandSpec().optionsMap().containsKey(option)
                    && !command.getCommandSpec().negatedOptionsMap().containsKey(option)) {
                return true;
            }
        }
        return false;
    }
}
