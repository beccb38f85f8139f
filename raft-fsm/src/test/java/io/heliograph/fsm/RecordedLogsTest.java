package io.heliograph.fsm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Message;
import io.heliograph.command.Command;
import io.heliograph.command.CommandCodec;
import io.heliograph.command.FormatLevel;
import io.heliograph.command.failover.KnownServer;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Rebuild;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.Step;
import io.heliograph.format.CommandsProto;
import io.heliograph.format.SnapshotProto;
import io.heliograph.kv.Limits;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Replays logs that earlier builds have written, in the format of {@link io.heliograph.testing.LogRecorder}. */
@Tag("ci")
class RecordedLogsTest {

    private static final Path LOGS = Path.of("src", "test", "resources", "recorded-logs");

    private static final String WHAT_TO_DO = """
        Nodes with this build and nodes with an earlier one would diverge during a rolling upgrade.
        Do not record the log again. Let the proposer decide, or make the change depend on the next format level.
        See docs/design/development.md#change-a-format.
        """;

    /** The command types, events and completed operations that the replayed logs have had. */
    private final Set<Enum<?>> covered = new HashSet<>();

    /** The full names of the fields and enum values in their commands and snapshots. */
    private final Set<String> usedNames = new HashSet<>();

    static List<Path> files() throws IOException {
        try (Stream<Path> files = Files.list(LOGS)) {
            return files.sorted().toList();
        }
    }

    @ParameterizedTest
    @MethodSource("files")
    void when_a_recorded_log_is_replayed_then_each_entry_gives_its_recorded_digest(Path file) throws IOException {
        replay(file);
    }

    @Test
    void when_all_logs_are_replayed_then_they_cover_every_command_and_new_field_and_a_whole_failover_and_rebuild()
            throws IOException {
        for (Path file : files()) {
            replay(file);
        }

        assertThat(covered)
                .as("Record a log with what is missing; see docs/design/development.md#change-a-format")
                .contains(Command.Type.values())
                .contains(Step.Event.values())
                .contains(Reparent.Kind.SWITCHOVER, Reparent.Kind.AUTOMATIC_FAILOVER, Rebuild.Phase.COMPLETED);
        assertThat(FormatLevel.SUPPORTED.introducedAt().keySet())
                .as("Record a log with what is missing; see docs/design/development.md#change-a-format")
                .filteredOn(name -> !name.startsWith("heliograph.log.Refused.")) // results are not stored
                .isSubsetOf(usedNames);
    }

    /** These decide what a command does, or whether it is decoded, but a small log reaches none of them. */
    @Test
    void when_a_bound_of_the_state_is_compared_then_it_is_the_released_one() {
        Stream.of(
                        Map.entry(AccessTokens.MAX, 1_000),
                        Map.entry(DesiredState.MAX_DELETIONS, 10_000),
                        Map.entry(MasterHistory.CAPACITY, 1_000),
                        Map.entry(MasterHistory.MAX_TIMELINE_CHARS, 1_000_000),
                        Map.entry(OlderChanges.PER_CLUSTER, 3),
                        Map.entry(OlderChanges.MAX_REASON, 160),
                        Map.entry(LatestWrites.CAPACITY, 10_000),
                        Map.entry(Reparent.MAX_STEPS, 100),
                        Map.entry(Monitoring.MAX_SERVERS, 50),
                        Map.entry(KnownServer.MAX_GTID_SET_LENGTH, 4_000),
                        Map.entry(Step.MAX_REASON, 1_000),
                        Map.entry(Command.MAX_BY, 400),
                        Map.entry(Limits.MAX_KEY_BYTES, 512),
                        Map.entry(Limits.MAX_VALUE_BYTES, 524_288),
                        Map.entry(HostPort.MAX_HOST, 253),
                        Map.entry(Command.MAX_ALIAS, 128),
                        Map.entry(Command.MAX_PREFIX_BYTES, 100),
                        Map.entry(Command.MAX_SUBMIT, 500),
                        Map.entry(Command.Batch.MAX_COMMANDS, 100))
                .forEach(bound -> assertThat(bound.getKey()).as(WHAT_TO_DO).isEqualTo(bound.getValue()));
    }

    @Test
    void when_a_key_or_host_has_punctuation_then_only_the_released_characters_are_accepted() {
        assertThat(punctuationAcceptedBy(Limits::checkKey)).as(WHAT_TO_DO).isEqualTo("+,-./:=@_~");
        assertThat(punctuationAcceptedBy(host -> new HostPort(host, 1)))
                .as(WHAT_TO_DO)
                .isEqualTo("-._");
    }

    private static String punctuationAcceptedBy(Consumer<String> check) {
        return IntStream.range(0, 128)
                .filter(c -> !Character.isLetterOrDigit(c))
                .mapToObj(Character::toString)
                .filter(each -> catchThrowable(() -> check.accept("a" + each + "b")) == null)
                .collect(Collectors.joining());
    }

    private void replay(Path file) throws IOException {
        StateMachine machine = null;
        int number = 0;
        for (String line : Files.readAllLines(file)) {
            String place = file.getFileName() + ", line " + ++number;
            String[] words = line.split(" ");
            if (words[0].equals("group")) {
                machine = new StateMachine(words[1], new StateListener() {}, Integer.MAX_VALUE);
            } else if (!line.isEmpty()) {
                try {
                    replay(machine, words[0], words[1], Base64.getDecoder().decode(words[2]));
                } catch (RuntimeException | AssertionError e) {
                    throw new AssertionError(WHAT_TO_DO + place + ": " + e.getMessage(), e);
                }
            }
        }
    }

    private void replay(StateMachine machine, String action, String digest, byte[] bytes) throws IOException {
        if (action.equals("apply")) {
            Command command = CommandCodec.decode(bytes);
            machine.apply(Long.parseLong(digest.split(":")[0]), bytes);
            assertThat(machine.digest()).as("the digest after %s", command).isEqualTo(digest);
            covered.add(command.type());
            noteNames(CommandsProto.Command.parseFrom(bytes));
            covered.add(command.unwrapped().type());
        } else {
            machine.restore(bytes);
            noteNames(SnapshotProto.Snapshot.parseFrom(SnapshotCodec.messageOf(bytes)));
            assertThat(machine.digest())
                    .as("the digest of the recorded snapshot")
                    .isEqualTo(digest);
            machine.restore(machine.snapshot());
            assertThat(machine.digest())
                    .as("the digest of this build's snapshot")
                    .isEqualTo(digest);
        }
        machine.state().clusters().all().forEach(this::noteCoverage);
    }

    private void noteNames(Object value) {
        switch (value) {
            case Message message ->
                message.getAllFields().forEach((field, content) -> {
                    usedNames.add(field.getFullName());
                    noteNames(content);
                });
            case List<?> items -> items.forEach(this::noteNames);
            case EnumValueDescriptor constant -> usedNames.add(constant.getFullName());
            default -> {}
        }
    }

    private void noteCoverage(RegisteredCluster cluster) {
        Reparent reparent = cluster.reparentOrNull();
        if (reparent != null) {
            reparent.timeline().forEach(step -> covered.add(step.event()));
            Step.first(Step.Type.COMPLETED, reparent.timeline()).ifPresent(step -> covered.add(reparent.kind()));
        }
        cluster.roles().servers().values().stream()
                .flatMap(server -> Stream.ofNullable(server.rebuild()))
                .forEach(rebuild -> {
                    rebuild.timeline().forEach(step -> covered.add(step.event()));
                    covered.add(rebuild.phase());
                });
    }
}
