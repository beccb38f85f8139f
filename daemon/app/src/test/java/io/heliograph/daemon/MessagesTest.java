package io.heliograph.daemon;

import static java.util.stream.Collectors.toList;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.source.tree.BinaryTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.ConditionalExpressionTree;
import com.sun.source.tree.ExpressionTree;
import com.sun.source.tree.LiteralTree;
import com.sun.source.tree.MethodInvocationTree;
import com.sun.source.tree.NewClassTree;
import com.sun.source.tree.ParenthesizedTree;
import com.sun.source.tree.Tree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreeScanner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Compares all log lines and error messages in the source code with {@code golden/messages.txt}, so that other tests
 * need not assert on sentences, and a review shows every new wording. {@code -Dheliograph.write-messages=true} updates
 * the file.
 */
@Tag("ci")
class MessagesTest {

    private static final Path GOLDEN = Path.of("src", "test", "resources", "golden", "messages.txt");
    private static final Pattern LOG_CALL = Pattern.compile("LOG\\.(trace|debug|info|warn|error)|(context\\.)?log");
    private static final Pattern MESSAGE_TYPE =
            Pattern.compile(".*(Exception|Problem|Refused|Invalid|InvalidField|Unavailable|Unknown|Uncertain)(<>)?");
    private static final Pattern FACTORY_CALL = Pattern.compile(
            "HttpProblem\\.(badRequest|conflict)|Decision\\.(invalid|conflict)|CliException\\.(usage|refused)");
    private static final Pattern WORDS = Pattern.compile("[a-z]+[,:]? [a-z{]");

    @Test
    void when_messages_are_collected_then_they_are_those_of_the_golden_file() throws IOException {
        List<String> messages = messages();
        if (Boolean.getBoolean("heliograph.write-messages")) {
            Files.write(GOLDEN, messages);
        }

        assertThat(messages).hasSizeGreaterThan(300).isEqualTo(Files.readAllLines(GOLDEN));
    }

    private static List<String> messages() throws IOException {
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        List<String> messages = new ArrayList<>();
        try (StandardJavaFileManager files = compiler.getStandardFileManager(null, null, null)) {
            JavacTask task = (JavacTask) compiler.getTask(
                    null, files, null, List.of("-proc:none"), null, files.getJavaFileObjectsFromPaths(sources()));
            for (CompilationUnitTree unit : task.parse()) {
                String file =
                        Path.of(unit.getSourceFile().toUri()).getFileName().toString();
                Set<String> found = new TreeSet<>();
                new MessageScanner().scan(unit, found);
                found.forEach(message -> messages.add(file.replace(".java", ": ") + message));
            }
        }
        return messages;
    }

    private static List<Path> sources() throws IOException {
        List<Path> sources = new ArrayList<>();
        for (String module : List.of("kv-adapters", "raft-fsm", "daemon/core", "daemon/failover", "daemon/app")) {
            try (Stream<Path> files = Files.walk(Path.of("../..", module, "src", "main", "java"))) {
                sources.addAll(files.filter(file -> file.toString().endsWith(".java"))
                        .sorted()
                        .collect(toList()));
            }
        }
        return sources;
    }

    /**
     * Collects string expressions in log calls, and in constructors and factories of exceptions, problems and outcomes.
     */
    private static final class MessageScanner extends TreeScanner<Void, Set<String>> {

        @Override
        public Void visitMethodInvocation(MethodInvocationTree call, Set<String> found) {
            String method = call.getMethodSelect().toString();
            if (LOG_CALL.matcher(method).matches()
                    || method.endsWith("problem")
                    || FACTORY_CALL.matcher(method).matches()) {
                call.getArguments().forEach(argument -> add(argument, found));
            }
            return super.visitMethodInvocation(call, found);
        }

        @Override
        public Void visitNewClass(NewClassTree call, Set<String> found) {
            if (MESSAGE_TYPE.matcher(call.getIdentifier().toString()).matches()) {
                call.getArguments().forEach(argument -> add(argument, found));
            }
            return super.visitNewClass(call, found);
        }

        private static void add(ExpressionTree argument, Set<String> found) {
            String text = text(argument).replace("\n", "\\n");
            if (WORDS.matcher(text).find()) {
                found.add(text);
            }
        }

        /** Literals as they are, everything else as {@code {}}. */
        private static String text(Tree expression) {
            if (expression instanceof LiteralTree literal && literal.getValue() != null) {
                return literal.getValue().toString();
            }
            if (expression instanceof BinaryTree sum && sum.getKind() == Tree.Kind.PLUS) {
                return text(sum.getLeftOperand()) + text(sum.getRightOperand());
            }
            if (expression instanceof ParenthesizedTree inner) {
                return text(inner.getExpression());
            }
            if (expression instanceof ConditionalExpressionTree choice) {
                return "(" + text(choice.getTrueExpression()) + "|" + text(choice.getFalseExpression()) + ")";
            }
            return "{}";
        }
    }
}
