package io.heliograph.daemon.http.v1;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.daemon.http.OpenApi;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.json.JsonField;
import io.heliograph.daemon.json.NotEmpty;
import io.heliograph.daemon.json.Range;
import io.heliograph.daemon.json.RequestSchema;
import io.heliograph.daemon.json.ResponseSchema;
import io.heliograph.net.HostPort;
import java.lang.reflect.AnnotatedParameterizedType;
import java.lang.reflect.AnnotatedType;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.net.URI;
import java.net.URISyntaxException;
import java.time.Instant;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.platform.commons.support.ReflectionSupport;

/**
 * Compares the records of requests and responses with {@code openapi.yaml}. It begins at each record with a
 * {@link RequestSchema} or {@link ResponseSchema}, and follows its components. No record of the handlers, and no schema
 * of an operation, may be left over.
 */
class RecordSchemasTest {

    /** The records among the handlers that are never JSON. Private ones need not be listed. */
    private static final String NOT_JSON =
            ".*\\.(\\w+Api|Capacity|ClusterJson|ClusterRename|DryRuns|LocalNode|WaitOptions)";

    private static final Map<Class<?>, String> SCALARS = Map.ofEntries(
            Map.entry(String.class, "string"),
            Map.entry(HostPort.class, "string"),
            Map.entry(Instant.class, "string"),
            Map.entry(boolean.class, "boolean"),
            Map.entry(Boolean.class, "boolean"),
            Map.entry(int.class, "integer"),
            Map.entry(Integer.class, "integer"),
            Map.entry(long.class, "integer"),
            Map.entry(Long.class, "integer"),
            Map.entry(double.class, "number"),
            Map.entry(Double.class, "number"));

    /** An object schema, in a request or in a response. */
    private record Use(JsonNode schema, boolean isRequest) {}

    /** The records of one schema. Together they must have its fields, and each must have the required ones. */
    private static final class Found {
        final Set<String> records = new TreeSet<>();
        final Set<String> fields = new TreeSet<>();
        final Set<String> optional = new TreeSet<>();
    }

    private final Map<Use, Found> found = new HashMap<>();
    private final Set<Class<?>> compared = new HashSet<>();
    private final Set<String> mismatches = new TreeSet<>();

    @Test
    void when_records_are_compared_with_the_document_then_they_agree_and_none_is_left_out() throws URISyntaxException {
        URI mainClasses = RequestSchema.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI();
        List<Class<?>> records = ReflectionSupport.findAllClassesInClasspathRoot(
                mainClasses, Class::isRecord, name -> name.startsWith("io.heliograph.daemon."));
        records.forEach(this::compareAnnotated);
        found.forEach((use, all) -> {
            expect(all.records + ": fields", all.fields, fieldsOf(use.schema));
            Set<String> required = fieldsOf(use.schema);
            required.removeAll(all.optional);
            expect(
                    all.records + ": required",
                    required,
                    texts(use.schema.path("required").valueStream()));
        });
        records.stream()
                .filter(type -> type.getPackageName().matches(".*\\.http\\.(v1|write)")
                        && !Modifier.isPrivate(type.getModifiers())
                        && !type.getName().matches(NOT_JSON)
                        && !compared.contains(type))
                .forEach(type -> mismatches.add(type.getName() + " has no schema"));
        for (OpenApi.Operation operation : OpenApi.OPERATIONS) {
            JsonNode definition = operation.definition();

            Stream.concat(
                            objectsIn(requestOf(definition)).map(schema -> new Use(schema, true)),
                            objectsIn(responseOf(definition)).map(schema -> new Use(schema, false)))
                    .filter(use -> !found.containsKey(use))
                    .forEach(use -> mismatches.add(operation + " has no record for " + fieldsOf(use.schema)));
        }
        assertThat(mismatches).isEmpty();
    }

    private void compareAnnotated(Class<?> type) {
        RequestSchema request = type.getAnnotation(RequestSchema.class);
        if (request != null) {
            compareRecord(type, requestOf(operation(request.value())), true, false);
        }
        ResponseSchema response = type.getAnnotation(ResponseSchema.class);
        if (response != null) {
            JsonNode named = OpenApi.DOCUMENT.at("/components/schemas/" + response.value());
            compareRecord(
                    type,
                    named.isMissingNode() ? responseOf(operation(response.value())) : named,
                    false,
                    response.isPart());
        }
    }

    /** @param alternatives if it has several object schemas, the record is compared with the most similar one */
    private void compareRecord(Class<?> type, JsonNode alternatives, boolean isRequest, boolean isPart) {
        Set<String> names = JsonField.of(type).stream().map(JsonField::name).collect(Collectors.toSet());
        JsonNode schema = objectsIn(alternatives)
                .min(Comparator.comparingInt(
                        each -> without(names, fieldsOf(each)).size()
                                + without(fieldsOf(each), names).size()))
                .orElse(alternatives);
        Found all = found.computeIfAbsent(new Use(schema, isRequest), unused -> new Found());
        all.records.add(type.getName());
        all.fields.addAll(names);
        all.optional.addAll(isPart ? names : without(fieldsOf(schema), names));
        compared.add(type);
        for (JsonField field : JsonField.of(type)) {
            compared.add(field.component().getDeclaringRecord());
            boolean isOmissible = field.component().getAccessor().isAnnotationPresent(JsonInclude.class)
                    || (field.isNullable()
                            && field.component().getDeclaringRecord().isAnnotationPresent(JsonInclude.class));
            if (isRequest ? !field.isRequiredInRequest() : isOmissible || field.isInOptionalGroup()) {
                all.optional.add(field.name());
            }
            String where = type.getName() + "." + field.name();
            JsonNode property = resolve(schema.path("properties").path(field.name()));
            // in a request, null stands for an absent field, and the document does not list it
            compareValue(
                    where,
                    field.component().getAnnotatedType(),
                    field.isNullable() && !isOmissible && !isRequest,
                    property,
                    isRequest);
            if (isRequest) {
                compareLimits(where, field, property);
            }
        }
    }

    private void compareLimits(String where, JsonField field, JsonNode schema) {
        expect(where + ": not empty", field.component().isAnnotationPresent(NotEmpty.class), schema.has("minItems"));
        if (typesOf(schema).contains("integer")) {
            Range range = field.component().getAnnotation(Range.class);
            expect(
                    where + ": range",
                    range == null ? List.of() : List.of(range.min(), range.max()),
                    List.of(
                            schema.path("minimum").asLong(Long.MIN_VALUE),
                            schema.path("maximum").asLong(Long.MAX_VALUE)));
        }
    }

    private void compareValue(
            String where, AnnotatedType annotated, boolean isNullable, JsonNode schema, boolean isRequest) {
        Class<?> type = (Class<?>)
                (annotated.getType() instanceof ParameterizedType generic ? generic.getRawType() : annotated.getType());
        String kind;
        if (annotated instanceof AnnotatedParameterizedType container) {
            kind = type == Map.class ? "object" : "array";
            AnnotatedType element = container.getAnnotatedActualTypeArguments()[type == Map.class ? 1 : 0];
            compareValue(
                    where + "[]",
                    element,
                    element.isAnnotationPresent(Nullable.class),
                    resolve(schema.path(type == Map.class ? "additionalProperties" : "items")),
                    isRequest);
        } else if (type.isEnum()) {
            kind = "string";
            if (schema.has("enum")) {
                expect(
                        where + ": values",
                        texts(Arrays.stream(type.getEnumConstants()).map(Json::tree)),
                        texts(schema.path("enum").valueStream().filter(JsonNode::isTextual)));
            }
        } else if (SCALARS.containsKey(type)) {
            kind = SCALARS.get(type);
            expect(
                    where + ": is a time",
                    type == Instant.class,
                    schema.path("format").asText().equals("date-time"));
        } else if (type.isRecord() || type.isSealed()) {
            kind = "object";
            (type.isRecord() ? Stream.of(type) : Arrays.stream(type.getPermittedSubclasses()))
                    .forEach(each -> compareRecord(each, schema, isRequest, false));
        } else {
            kind = type.getName();
        }
        expect(where + ": type", isNullable ? Set.of(kind, "null") : Set.of(kind), typesOf(schema));
    }

    private void expect(String what, Object inCode, Object inDocument) {
        if (!inCode.equals(inDocument)) {
            mismatches.add(what + " " + inCode + ", but the document has " + inDocument);
        }
    }

    private static JsonNode operation(String id) {
        return OpenApi.OPERATIONS.stream()
                .map(OpenApi.Operation::definition)
                .filter(each -> each.path("operationId").asText().equals(id))
                .findFirst()
                .orElseThrow(() -> new AssertionError("the document has no " + id));
    }

    private static JsonNode requestOf(JsonNode operation) {
        return operation.at("/requestBody/content/application~1json/schema");
    }

    private static JsonNode responseOf(JsonNode operation) {
        return operation.at("/responses/200/content/application~1json/schema");
    }

    private static JsonNode resolve(JsonNode schema) {
        return schema.has("$ref")
                ? resolve(OpenApi.DOCUMENT.at(schema.get("$ref").asText().substring(1)))
                : schema;
    }

    /** The schema itself if it has fixed fields; otherwise such schemas among its alternatives or items. */
    private static Stream<JsonNode> objectsIn(JsonNode reference) {
        JsonNode schema = resolve(reference);
        return schema.has("properties")
                ? Stream.of(schema)
                : Stream.concat(schema.path("oneOf").valueStream(), Stream.ofNullable(schema.get("items")))
                        .flatMap(RecordSchemasTest::objectsIn);
    }

    private static Set<String> typesOf(JsonNode schema) {
        if (schema.has("type")) {
            JsonNode type = schema.get("type");
            return texts(type.isArray() ? type.valueStream() : Stream.of(type));
        }
        Stream<String> ofValues = Stream.concat(
                        schema.path("enum").valueStream(), Stream.ofNullable(schema.get("const")))
                .map(value -> value.getNodeType().name().toLowerCase(Locale.ROOT));
        return Stream.concat(
                        ofValues, schema.path("oneOf").valueStream().flatMap(each -> typesOf(resolve(each)).stream()))
                .collect(Collectors.toSet());
    }

    private static Set<String> fieldsOf(JsonNode schema) {
        return schema.path("properties")
                .propertyStream()
                .map(Map.Entry::getKey)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static Set<String> texts(Stream<JsonNode> values) {
        return values.map(JsonNode::asText).collect(Collectors.toCollection(TreeSet::new));
    }

    private static List<String> without(Set<String> names, Set<String> others) {
        return names.stream().filter(name -> !others.contains(name)).toList();
    }
}
