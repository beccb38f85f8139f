package io.heliograph.daemon.http;

import static io.heliograph.testing.ReferencePage.javadoc;
import static io.heliograph.testing.ReferencePage.table;

import io.heliograph.daemon.http.OpenApi.Operation;
import io.heliograph.daemon.http.server.ProblemKind;
import io.heliograph.testing.ReferencePage;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Generates {@code docs/reference/api.md} from {@code openapi.yaml} and {@link ProblemKind}. */
class ApiReferenceTest {

    private static final String CLUSTER = "/v1/clusters/{alias}/";

    @Test
    void when_the_page_is_generated_then_it_equals_the_committed_one() throws IOException {
        Predicate<String> isCluster = path -> path.startsWith("/v1/clusters");
        ReferencePage.check(
                "api.md",
                Map.of("clusters", routes(isCluster), "others", routes(isCluster.negate()), "errors", errors()));
    }

    private static String routes(Predicate<String> isWanted) {
        return table(
                List.of("request", "role", "purpose"),
                OpenApi.OPERATIONS.stream()
                        .filter(operation -> isWanted.test(operation.template()))
                        .sorted(Comparator.comparing(Operation::template))
                        .map(operation -> List.of(
                                "`" + operation.toString().replace(CLUSTER, "…/") + "`",
                                operation.definition().path("x-role").asText(),
                                operation.definition().path("summary").asText())));
    }

    private static String errors() {
        return table(
                List.of("status", "type", "cause"),
                Stream.of(ProblemKind.values())
                        .map(kind -> List.of(
                                String.valueOf(kind.response("").status()),
                                "`" + kind.name().toLowerCase(Locale.ROOT).replace('_', '-') + "`",
                                javadoc(".", kind)))
                        .sorted(Comparator.comparing(row -> row.get(0))));
    }
}
