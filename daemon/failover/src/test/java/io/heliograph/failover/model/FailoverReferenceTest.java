package io.heliograph.failover.model;

import static io.heliograph.testing.ReferencePage.javadoc;
import static io.heliograph.testing.ReferencePage.markdown;
import static io.heliograph.testing.ReferencePage.table;

import io.heliograph.command.failover.Step;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.db.Prerequisite;
import io.heliograph.testing.ReferencePage;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Generates {@code docs/reference/failover.md} from {@link Blocker.Kind}, {@link Prerequisite} and {@link Step.Type}.
 */
class FailoverReferenceTest {

    @Test
    void when_the_page_is_generated_then_it_equals_the_committed_one() throws IOException {
        ReferencePage.check(
                "failover.md", Map.of("blockers", blockers(), "prerequisites", prerequisites(), "steps", steps()));
    }

    private static String blockers() {
        return table(
                List.of("blocker", "cause and remedy"),
                Stream.of(Blocker.Kind.values())
                        .map(Blocker.Kind::text)
                        .distinct()
                        .sorted()
                        .map(name -> List.of(withRunbook(name), javadoc(".", kindNamed(name)))));
    }

    /** Of several kinds with one name, the constant of that name describes all. */
    private static Blocker.Kind kindNamed(String name) {
        return Blocker.Kind.valueOf(name.toUpperCase(Locale.ROOT).replace('-', '_'));
    }

    private static String withRunbook(String name) {
        boolean isCondition = Stream.of(Condition.values()).map(Condition::text).anyMatch(name::equals);
        return isCondition ? "[`%s`](../runbooks/%<s.md)".formatted(name) : "`" + name + "`";
    }

    private static String prerequisites() {
        return table(
                List.of("prerequisite", "risk if a server violates it", "`--auto-failover`", "rules out", "remedy"),
                Stream.of(Prerequisite.values())
                        .map(row -> List.of(
                                "`" + row.text() + "`",
                                row.reason(),
                                row.setup().text(),
                                row.ruledOut().isEmpty() ? "nothing" : ruledOut(row),
                                markdown(row.remedy()))));
    }

    private static String ruledOut(Prerequisite row) {
        return row.ruledOut().stream().sorted().map(Prerequisite.Use::text).collect(Collectors.joining("; "));
    }

    private static String steps() {
        return table(
                List.of("step", "meaning"),
                Stream.of(Step.Type.values())
                        .sorted(Comparator.comparing(Step.Type::text))
                        .map(type -> List.of("`" + type.text() + "`", javadoc("../../raft-fsm", type))));
    }
}
