package io.heliograph.daemon.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.networknt.schema.InputFormat;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SchemaRegistryConfig;
import com.networknt.schema.SpecificationVersion;
import io.heliograph.daemon.http.Client.Reply;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.yaml.snakeyaml.Yaml;

/** The document {@code openapi.yaml}. {@link Client} checks every response under {@code /v1} against it. */
public final class OpenApi {

    /**
     * @param template path with parameters, such as {@code /v1/members/{id}}
     */
    public record Operation(String method, String template, JsonNode definition) {

        boolean matches(String requestMethod, String path) {
            return method.equals(requestMethod)
                    && PATHS.computeIfAbsent(template, OpenApi::pathPattern)
                            .matcher(path)
                            .matches();
        }

        @Override
        public String toString() {
            return method + " " + template;
        }
    }

    public static final JsonNode DOCUMENT = load();
    public static final List<Operation> OPERATIONS = operations();

    private static final Map<JsonNode, Schema> SCHEMAS = new ConcurrentHashMap<>();
    private static final Map<String, Pattern> PATHS = new ConcurrentHashMap<>();

    private OpenApi() {}

    private static JsonNode load() {
        try (InputStream in = OpenApi.class.getResourceAsStream("v1/openapi.yaml")) {
            return new ObjectMapper().valueToTree(new Yaml().load(in));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<Operation> operations() {
        List<Operation> operations = new ArrayList<>();
        DOCUMENT.path("paths")
                .forEachEntry((template, item) -> item.forEachEntry((method, definition) -> {
                    if (!method.equals("parameters")) {
                        operations.add(new Operation(method.toUpperCase(Locale.ROOT), template, definition));
                    }
                }));
        return List.copyOf(operations);
    }

    /** Only a key can contain slashes. */
    private static Pattern pathPattern(String template) {
        return Pattern.compile(template.replace("{key}", ".+").replaceAll("\\{\\w+}", "[^/]+"));
    }

    /**
     * @param target path, with or without a query
     */
    public static Optional<Operation> find(String method, String target) {
        String path = target.replaceFirst("/?(\\?.*)?$", ""); // the router ignores a trailing slash
        return OPERATIONS.stream()
                .filter(operation -> operation.matches(method, path))
                .findFirst();
    }

    /** Fails unless the response has the documented media type and schema. An undocumented status must be an error. */
    static void check(String method, String target, Reply reply) {
        String description = method + " " + target + ": " + reply.status() + " " + reply.body();
        JsonNode response = find(method, target)
                .map(operation -> operation.definition().path("responses").get(Integer.toString(reply.status())))
                .orElseGet(() -> {
                    assertThat(reply.status()).as(description).isGreaterThanOrEqualTo(400);
                    return DOCUMENT.at("/components/responses/Problem");
                });
        String type = reply.type().replaceAll(";.*", "");
        assertThat(response.path("content").fieldNames())
                .toIterable()
                .as(description)
                .contains(type);
        if (type.endsWith("json")) {
            Schema schema =
                    SCHEMAS.computeIfAbsent(response.path("content").path(type).path("schema"), OpenApi::compile);
            JsonNode body = reply.json();
            if (body.path("detail").asText().matches("(each value of )?the field .*")) {
                assertThat(body.path("detail").asText())
                        .as(description)
                        .contains("the field " + body.path("field").asText("?"));
            }
            // a schema that resolves its references on demand is not thread-safe
            synchronized (schema) {
                assertThat(schema.validate(body.toString(), InputFormat.JSON))
                        .as(description)
                        .isEmpty();
            }
        }
    }

    /**
     * References are resolved on demand. Preloading would compile a component again for every path that leads to it.
     */
    private static Schema compile(JsonNode schema) {
        ObjectNode withReferences = schema.deepCopy();
        withReferences.set("components", DOCUMENT.path("components"));
        SchemaRegistryConfig config = SchemaRegistryConfig.builder()
                .formatAssertionsEnabled(true)
                .preloadSchema(false)
                .build();
        return SchemaRegistry.withDefaultDialect(
                        SpecificationVersion.DRAFT_2020_12, registry -> registry.schemaRegistryConfig(config))
                .getSchema(withReferences.toString(), InputFormat.JSON);
    }
}
