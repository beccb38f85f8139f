package io.heliograph.fsm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.InvalidProtocolBufferException;
import io.heliograph.command.Command;
import io.heliograph.command.CommandCodec;
import io.heliograph.command.failover.AcksFrom;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.FailoverRestrictions;
import io.heliograph.command.failover.LossFinding;
import io.heliograph.command.failover.MeasuredLoss;
import io.heliograph.command.failover.ServerState;
import io.heliograph.format.SnapshotProto;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Migrates logs that the state machine of commit c97bf6ce has applied. In their files, {@code group NAME} begins a log,
 * and {@code apply INDEX COMMAND SNAPSHOT} has an entry and the snapshot after it, both in hexadecimal.
 * {@code restore SNAPSHOT} begins a log that follows a snapshot.
 */
class DraftMigrationTest {

    private static final byte[] FINISH = CommandCodec.encode(new Command.FinishMigration());

    /** @param command empty for the snapshot that a log starts with */
    private record Entry(long index, String command, String snapshot) {}

    private record Log(String group, List<Entry> entries) {

        /** The state of a node with the snapshot after {@code from} entries, and with the log up to {@code to}. */
        StateMachine migrate(int from, int to) {
            DraftMigration migration = new DraftMigration(group);
            StateMachine machine = new StateMachine(group, new StateListener() {});
            if (from > 0) {
                machine.restore(migration.convertSnapshot(bytes(entries.get(from - 1).snapshot)));
            }
            for (Entry entry : entries.subList(from, to)) {
                machine.apply(entry.index, migration.convertCommand(entry.index, bytes(entry.command)));
            }
            return machine;
        }
    }

    private static byte[] bytes(String hex) {
        return HexFormat.of().parseHex(hex);
    }

    private static List<Log> logs(String name) throws IOException {
        List<Log> logs = new ArrayList<>();
        Path file = Path.of("src/test/resources/draft-format", name + ".txt.gz");
        try (InputStream in = new GZIPInputStream(Files.newInputStream(file))) {
            for (String line : new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .toList()) {
                List<String> words = List.of(line.split(" "));
                if (words.get(0).equals("apply")) {
                    logs.get(logs.size() - 1)
                            .entries
                            .add(new Entry(Long.parseLong(words.get(1)), words.get(2), words.get(3)));
                } else if (words.get(0).equals("restore")) {
                    Entry start = new Entry(0, "", words.get(1));
                    logs.add(new Log(logs.get(logs.size() - 1).group, new ArrayList<>(List.of(start))));
                } else {
                    logs.add(new Log(words.get(1), new ArrayList<>()));
                }
            }
        }
        return logs;
    }

    private static SnapshotProto.Snapshot finished(StateMachine machine) throws InvalidProtocolBufferException {
        machine.apply(machine.state().lastIndex() + 1, FINISH);
        return SnapshotProto.Snapshot.parseFrom(SnapshotCodec.messageOf(machine.snapshot()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"settings", "rules", "simulation"})
    void when_nodes_have_their_snapshots_at_different_entries_then_they_get_the_same_state(String name)
            throws IOException {
        for (Log log : logs(name)) {
            int size = log.entries.size();
            int first = size > 0 && log.entries.get(0).command.isEmpty() ? 1 : 0;
            for (int to = first + 1; to <= size; to++) {
                assertThat(finished(log.migrate(to - 1, to)))
                        .as("after %s", log.entries.get(to - 1))
                        .isEqualTo(finished(log.migrate(to, to)));
            }
            assertThat(finished(log.migrate(first, size))).isEqualTo(finished(log.migrate(size, size)));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void when_a_field_has_changed_then_it_gets_its_safe_reading(boolean hasSnapshot) throws IOException {
        Log log = logs("settings").get(0);
        int size = log.entries.size();
        StateMachine machine = log.migrate(hasSnapshot ? size : 0, size);
        finished(machine);
        ReplicatedState state = machine.state();

        RegisteredCluster orders = state.clusters().get("orders").orElseThrow();
        assertThat(orders.policy().ackWait()).isEqualTo(new FailoverPolicy.AckWait(1, 86_400_000));
        assertThat(orders.policy().acksFrom())
                .as("the master's neighbour db2 was left out")
                .isEqualTo(AcksFrom.OTHER_DATA_CENTRE);
        assertThat(orders.policy().timing().cooldownMillis()).isZero();
        assertThat(orders.roles().isProtected()).isTrue();
        assertThat(orders.roles().all(ServerState::isDeclaredStopped)).containsExactly(HostPort.parse("db4:3306"));
        assertThat(orders.roles().of(HostPort.parse("db2:3306")).noLossProof())
                .isEqualTo(new ServerState.NoLossProof.Fenced("0-2-9", false));
        assertThat(orders.isWithdrawn()).isTrue();
        assertThat(state.isBlank(orders)).isTrue();
        assertThat(state.pausedUntil()).isEqualTo(4_102_444_800_000L);

        RegisteredCluster users = state.clusters().get("users").orElseThrow();
        assertThat(users.isWithdrawn()).isFalse();
        assertThat(users.formerMaster())
                .extracting(Tenure.FormerMaster::address)
                .isEqualTo(HostPort.parse("db5:3306"));
        assertThat(state.history().of("users").get(0).loss())
                .isEqualTo(new MeasuredLoss("0-5:8-9", 2, false, LossFinding.UNKNOWN, "", 0, 0));
    }

    @Test
    void when_a_migration_is_finished_then_the_tenure_follows_from_the_history() {
        Machine machine = new Machine();
        machine.done(new Command.RaiseLevel(Command.FinishMigration.LEVEL));
        machine.register("orders", "db1:3306");
        Revision second = machine.done(Machine.setMaster("orders", "db2:3306", null, false))
                .revision();
        Revision third = machine.done(Machine.setMaster("orders", "db3:3306", null, false))
                .revision();
        machine.done(new Command.Attributed("alice", new Command.Pause("", null, 2, 1, "upgrade")));

        machine.done(new Command.FinishMigration());

        ReplicatedState state = machine.machine.state();
        Tenure tenure = state.clusters().get("orders").orElseThrow().tenure();
        assertThat(tenure.since()).isEqualTo(third);
        assertThat(tenure.former())
                .extracting(Tenure.FormerMaster::address, Tenure.FormerMaster::since)
                .containsExactly(HostPort.parse("db2:3306"), second);
        assertThat(state.pause()).isEqualTo(new FailoverRestrictions.Pause(null, 2, "", ""));
    }

    @Test
    void when_a_node_restarts_during_a_migration_then_its_snapshot_keeps_the_mark_until_the_end() {
        Machine machine = new Machine();
        machine.done(new Command.RaiseLevel(Command.FinishMigration.LEVEL));
        machine.machine.state().setMigrating(true);

        machine.machine.restore(machine.machine.snapshot());

        assertThat(machine.machine.state().isMigrating()).isTrue();
        machine.done(new Command.FinishMigration());
        assertThat(machine.machine.state().isMigrating()).isFalse();
    }

    @Test
    void when_all_servers_could_send_acks_then_the_choice_stays_open() throws IOException {
        ReplicatedState state = logs("settings").get(0).migrate(2, 2).state();

        assertThat(state.clusters().get("orders").orElseThrow().policy().acksFrom())
                .isNull();
    }

    @Test
    void when_a_state_is_from_a_draft_snapshot_then_it_is_compared_only_after_the_migration() throws IOException {
        Log log = logs("settings").get(0);
        StateMachine machine = log.migrate(4, 6);
        String empty = log.migrate(0, 0).digest();
        machine.restore(machine.snapshot());
        assertThat(machine.comparableDigest()).isEqualTo(empty);

        finished(machine);
        assertThat(machine.comparableDigest()).isEqualTo(machine.digest()).isNotEqualTo(empty);
    }

    @Test
    void when_files_are_in_the_draft_format_then_a_snapshot_or_one_entry_shows_it() throws IOException {
        Entry addCluster = logs("settings").get(0).entries.get(1);

        assertThat(DraftMigration.isNeeded(bytes(addCluster.snapshot), List.of()))
                .isTrue();
        assertThat(DraftMigration.isNeeded(null, List.of(bytes(addCluster.command))))
                .isTrue();
        assertThatThrownBy(() -> CommandCodec.decode(bytes(addCluster.command))).hasMessageContaining("draft format");
    }

    @Test
    void when_entries_and_snapshots_are_released_ones_then_none_is_migrated() throws IOException {
        for (Path file : RecordedLogsTest.files()) {
            for (String line : Files.readAllLines(file)) {
                List<String> words = List.of(line.split(" "));
                if (words.size() == 3) {
                    byte[] bytes = Base64.getDecoder().decode(words.get(2));
                    assertThat(
                                    words.get(0).equals("apply")
                                            ? DraftMigration.isNeeded(null, List.of(bytes))
                                            : DraftMigration.isNeeded(bytes, List.of()))
                            .as(line)
                            .isFalse();
                }
            }
        }
    }
}
