package io.heliograph.core.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import com.google.protobuf.UnknownFieldSet;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.model.Report;
import io.heliograph.format.FormatException;
import io.heliograph.format.RecordCodec;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Each query has a golden request and response, in the text format of Protocol Buffers. {@link SchemaCompatibilityTest}
 * fixes the numbers that belong to the names.
 */
class QueryCompatibilityTest {

    private static final Path GOLDEN = Path.of("src", "test", "resources", "golden", "queries");
    private static final String WHAT_TO_DO =
            "Earlier builds send these messages, so change no golden file. A new query needs two new ones. See docs/design/development.md#change-a-format.";
    private static final int NEWER = 999;
    private static final HostPort DB1 = new HostPort("db1", 3306);

    /** A request or a response. */
    private record Direction<T>(Message prototype, RecordCodec<T> codec) {

        Message decodeAndEncode(byte[] bytes) {
            return codec.toMessage(codec.decode(bytes));
        }
    }

    /** By the name of the golden file. */
    private static final Map<String, Direction<?>> DIRECTIONS = new TreeMap<>();

    @BeforeAll
    static void findQueries() throws Exception {
        for (String module : List.of("core", "failover", "app")) {
            findQueriesIn(Path.of("..", module, "src", "main", "java"));
        }
    }

    private static void findQueriesIn(Path sources) throws Exception {
        try (Stream<Path> files = Files.walk(sources)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                if (Files.readString(file).contains("static final QueryFormat<")) {
                    addQueries(Class.forName(sources.relativize(file)
                            .toString()
                            .replace(".java", "")
                            .replace('/', '.')));
                }
            }
        }
    }

    private static void addQueries(Class<?> sender) throws IllegalAccessException {
        for (Field field : sender.getDeclaredFields()) {
            if (field.getType() == QueryFormat.class) {
                field.setAccessible(true);
                QueryFormat<?, ?> format = (QueryFormat<?, ?>) field.get(null);
                DIRECTIONS.put(format.name + "-request.txtpb", new Direction<>(format.requestMessage, format.requests));
                DIRECTIONS.put(
                        format.name + "-response.txtpb", new Direction<>(format.responseMessage, format.responses));
            }
        }
    }

    static List<String> files() {
        return List.of(GOLDEN.toFile().list());
    }

    private static Message golden(String file) throws IOException {
        Message.Builder message = DIRECTIONS.get(file).prototype.newBuilderForType();
        String text = Files.readString(GOLDEN.resolve(file));
        assertThat(text)
                .as(WHAT_TO_DO)
                .startsWith("# proto-message: " + message.getDescriptorForType().getFullName() + "\n");
        TextFormat.merge(text, message);
        return message.build();
    }

    @Test
    void when_the_queries_are_listed_then_they_are_those_of_the_golden_files() {
        assertThat(DIRECTIONS.keySet()).as(WHAT_TO_DO).containsExactlyInAnyOrderElementsOf(files());
    }

    @ParameterizedTest
    @MethodSource("files")
    void when_a_golden_message_has_a_field_of_a_newer_version_then_all_other_fields_are_understood(String file)
            throws IOException {
        Message golden = golden(file);
        Message newer = golden.toBuilder()
                .setUnknownFields(
                        UnknownFieldSet.newBuilder().mergeVarintField(NEWER, 1).build())
                .build();

        assertThat(DIRECTIONS.get(file).decodeAndEncode(newer.toByteArray()))
                .as(WHAT_TO_DO)
                .isEqualTo(golden);
    }

    @ParameterizedTest
    @MethodSource("files")
    void when_bytes_are_changed_then_decoding_gives_a_valid_message_or_a_format_exception(String file)
            throws IOException {
        Direction<?> direction = DIRECTIONS.get(file);
        byte[] golden = golden(file).toByteArray();
        Random random = new Random(Long.getLong("tests.seed", 0));
        for (int i = 0; i < 10 * golden.length; i++) {
            byte[] bytes = golden.clone();
            random.ints(1 + i % 3, 0, bytes.length).forEach(place -> bytes[place] = (byte) random.nextInt());
            Message understood;
            try {
                understood = direction.decodeAndEncode(bytes);
            } catch (FormatException e) {
                continue;
            }
            assertThat(direction.decodeAndEncode(understood.toByteArray())).isEqualTo(understood);
        }
    }

    @Test
    void when_a_report_has_an_unknown_state_then_that_probe_is_no_evidence_and_the_rest_counts() throws IOException {
        Report unreachable = reportWithState(QueriesProto.ProbeState.PROBE_STATE_UNREACHABLE_VALUE);
        Report newer = reportWithState(NEWER);

        assertThat(merged(unreachable, unreachable)).isEqualTo(ProbeResult.State.UNREACHABLE);
        assertThat(merged(unreachable, newer)).isEqualTo(ProbeResult.State.NOT_PROBED);
        assertThat(newer.clusters().get("orders")).containsOnlyKeys(new HostPort("db2", 3306));
        assertThat(newer.clusters().get("orders").values())
                .allMatch(probe -> probe.isReachable() && probe.server().blockedWrites() == null);
        assertThat(newer.hooks()).containsExactly(Hook.PRE_FAILOVER);
    }

    /** The golden report, with this state for db1, an unknown hook, and an unknown cause of blocked writes on db2. */
    private static Report reportWithState(int state) throws IOException {
        String file = "observations-response.txtpb";
        QueriesProto.ObservationsResponse golden = (QueriesProto.ObservationsResponse) golden(file);
        QueriesProto.ProbeResult probe = golden.getClustersOrThrow("orders").getServersOrThrow(DB1.toString());
        QueriesProto.ProbeResult.Builder blocked = probe.toBuilder();
        blocked.getServerBuilder().getBlockedWritesBuilder().setCauseValue(NEWER);
        Message changed = golden.toBuilder()
                .addHooksValue(NEWER)
                .putClusters(
                        "orders",
                        QueriesProto.ProbeResults.newBuilder()
                                .putServers(
                                        DB1.toString(),
                                        probe.toBuilder().setStateValue(state).build())
                                .putServers("db2:3306", blocked.build())
                                .build())
                .build();
        return (Report) DIRECTIONS.get(file).codec.decode(changed.toByteArray());
    }

    private static ProbeResult.State merged(Report one, Report other) {
        return ClusterView.merge(
                        List.of(DB1),
                        List.of(one.clusters().get("orders"), other.clusters().get("orders")),
                        Long.MAX_VALUE,
                        3)
                .orElseThrow()
                .get(DB1)
                .state();
    }

    @Test
    void when_the_only_value_of_a_response_is_unknown_or_missing_then_it_is_no_response() {
        for (int finding : List.of(0, NEWER)) {
            byte[] bytes = QueriesProto.ProbeResponse.newBuilder()
                    .setFindingValue(finding)
                    .build()
                    .toByteArray();

            assertThatThrownBy(
                            () -> DIRECTIONS.get("probe-response.txtpb").codec.decode(bytes))
                    .hasMessage("unknown value " + finding + " of Finding");
        }
    }
}
