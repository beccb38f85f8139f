package io.heliograph.daemon.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.command.Command;
import io.heliograph.command.CommandCodec;
import io.heliograph.command.FormatLevel;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.core.masters.AddressResolver;
import io.heliograph.core.masters.FormatUpgrade;
import io.heliograph.core.masters.WriteService;
import io.heliograph.daemon.cli.Run;
import io.heliograph.fsm.MasterChange;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.fsm.StateListener;
import io.heliograph.fsm.StateMachine;
import io.heliograph.net.HostPort;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.RaftSettings;
import io.heliograph.raft.ReplicatedLog;
import io.heliograph.raft.atomix.AtomixReplicatedLog;
import io.heliograph.raft.atomix.OfflineRaftDirectory;
import io.heliograph.testing.FreePorts;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Opens the files that three nodes of commit c97bf6ce have written, with a failover of real MariaDB servers. dc1 has a
 * late snapshot, and dc2 has none. dc3 has an early one, and has missed the last two writes.
 */
@Tag("ci")
class DraftDirectoryTest {

    private static final String GROUP = "quickstart";
    private static final Duration TIMEOUT = Patience.seconds(30);

    private record Node(ReplicatedLog log, StateMachine machine, FormatUpgrade upgrade) {}

    @TempDir
    private Path directory;

    private final Map<String, GroupMember> members = new TreeMap<>();
    private final List<Node> running = new ArrayList<>();
    private final List<String> failStops = new CopyOnWriteArrayList<>();
    private final AddressResolver resolver = new AddressResolver(InetAddress::getAllByName);

    @BeforeEach
    void unpack() throws IOException {
        try (FileSystem zip = FileSystems.newFileSystem(Path.of("src/test/resources/golden/draft-format.zip"));
                Stream<Path> all = Files.walk(zip.getPath(""))) {
            for (Path file : all.filter(Files::isRegularFile).toList()) {
                Path target = directory.resolve(file.toString());
                Files.createDirectories(target.resolveSibling(""));
                Files.copy(file, target);
            }
        }
    }

    @AfterEach
    void close() {
        running.forEach(node -> node.log.close());
        resolver.close();
    }

    @Test
    void when_the_nodes_start_then_all_get_every_write_and_the_same_state() throws Exception {
        for (String id : List.of("dc1", "dc2", "dc3")) {
            members.put(id, new GroupMember(id, "127.0.0.1:" + FreePorts.next(), "http://" + id, true));
        }
        for (String id : members.keySet()) {
            migrate(id);
            start(id);
        }
        await().atMost(TIMEOUT)
                .ignoreExceptions()
                .until(() -> running.stream()
                        .allMatch(node -> node.log.barrier(TIMEOUT).join() > 0));
        assertNoMismatch();

        await().atMost(TIMEOUT).until(() -> {
            running.forEach(node -> node.upgrade.check());
            return running.stream().noneMatch(node -> node.machine.state().isMigrating())
                    && running.stream()
                                    .map(node -> node.machine.digest())
                                    .distinct()
                                    .count()
                            == 1;
        });
        assertNoMismatch();
        running.forEach(node -> assertHasAllWrites(node.machine.state()));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void when_a_node_crashes_during_its_migration_then_the_next_start_completes_it(boolean isBetweenRenames)
            throws Exception {
        Path data = directory.resolve("dc1");
        Map<String, String> draft = files(data.resolve("raft"));
        migrate("dc1");
        Map<String, String> migrated = files(data.resolve("raft"));

        Files.move(data.resolve("raft"), data.resolve("raft.migrated"));
        if (!isBetweenRenames) {
            Files.move(data.resolve("raft.before-1"), data.resolve("raft"));
            Files.writeString(data.resolve("raft.migrated/log"), "half");
            Files.delete(data.resolve("raft.migrated/vote"));
        }
        migrate("dc1");
        migrate("dc1");

        assertThat(files(data.resolve("raft"))).isEqualTo(migrated).isNotEqualTo(draft);
        assertThat(files(data.resolve("raft.before-1"))).isEqualTo(draft);
        assertThat(data.resolve("raft.before-2")).doesNotExist();
        assertHasAllWrites(read("dc1"));
    }

    @Test
    void when_a_survivor_is_restored_then_a_dry_run_keeps_its_log_and_the_new_group_has_every_write() throws Exception {
        Path raft = directory.resolve("dc2/raft");
        Map<String, String> draft = files(raft);

        restore("dc2", "--survivor", "--dry-run");
        assertThat(files(raft)).isEqualTo(draft);

        restore("dc2", "--survivor");
        assertThat(masterOf(read("dc2"), "users")).isEqualTo(HostPort.parse("127.0.0.63:3306"));
        assertThat(read("dc2").history().of("orders")).hasSize(1);
    }

    @Test
    void when_a_saved_snapshot_is_restored_then_the_new_group_has_its_state() throws Exception {
        restore("dc4", "--snapshot=" + directory.resolve("saved.snapshot"));

        ReplicatedState state = read("dc4");
        assertThat(state.isMigrating()).isFalse();
        assertThat(masterOf(state, "users")).isEqualTo(HostPort.parse("127.0.0.62:3306"));
        assertHasFailover(state);
    }

    private static void assertHasAllWrites(ReplicatedState state) {
        assertThat(masterOf(state, "users")).isEqualTo(HostPort.parse("127.0.0.63:3306"));
        assertThat(state.history().of("users")).extracting(MasterChange::reason).containsExactly("first", "last");
        assertThat(state.desired().get("app/mode")).isPresent();
        assertThat(state.desired().get("app/late")).isPresent();
        assertThat(state.tokens().byName()).containsOnlyKeys("deploy");
        assertThat(state.pausedUntil()).isPositive();
        assertHasFailover(state);
    }

    private static void assertHasFailover(ReplicatedState state) {
        RegisteredCluster orders = state.clusters().get("orders").orElseThrow();
        MasterChange failover = state.history().of("orders").get(0);
        assertThat(failover.kind()).isEqualTo(MasterChange.Kind.FAILOVER);
        assertThat(orders.master().address()).isEqualTo(failover.to());
        assertThat(orders.isWithdrawn()).isFalse();
        assertThat(orders.policy().ackWait()).isEqualTo(new FailoverPolicy.AckWait(1, 86_400_000));
        assertThat(orders.restrictions().cooldownUntil()).isEqualTo(failover.decidedAt() + 3_600_000);
        assertThat(orders.restrictions().pauseOf(failover.from()).reason()).isEqualTo("patching");
    }

    private static HostPort masterOf(ReplicatedState state, String alias) {
        return state.clusters().get(alias).orElseThrow().master().address();
    }

    private void assertNoMismatch() {
        for (Node node : running) {
            node.log.compareState().join();
            assertThat(node.log.mismatchedMembers()).isEmpty();
        }
        assertThat(failStops).isEmpty();
    }

    private void migrate(String id) throws Exception {
        try (DataDirectory data = DataDirectory.open(directory.resolve(id), GROUP, id)) {
            DraftDirectory.migrate(data, GROUP);
        }
    }

    private ReplicatedState read(String id) throws Exception {
        StateMachine machine = new StateMachine(GROUP, new StateListener() {});
        OfflineRaftDirectory.read(directory.resolve(id + "/raft"), new StateMachineAdapter(machine));
        return machine.state();
    }

    private void start(String id) throws Exception {
        StateMachine machine = new StateMachine(GROUP, new StateListener() {});
        Path raft = directory.resolve(id + "/raft");
        ReplicatedLog log = AtomixReplicatedLog.open(
                new RaftSettings(GROUP, id, members, members.get(id).raft(), raft, Duration.ofMillis(750), null),
                new StateMachineAdapter(machine),
                (exitCode, message, cause) -> failStops.add(id + " " + message),
                CommandCodec.encode(new Command.Barrier()),
                Map.of());
        FormatLevel.Support formats = FormatLevel.SUPPORTED;
        WriteService writes = new WriteService(
                log, machine::state, () -> 0, resolver, InstantSource.system(), "mysql/master", TIMEOUT, formats);
        running.add(new Node(log, machine, new FormatUpgrade(log, machine::state, writes, formats.highest())));
    }

    private void restore(String id, String... options) throws IOException {
        String text = """
                group: quickstart
                node: { id: %1$s, data-dir: %1$s }
                raft:
                  listen: "127.0.0.1:%2$d"
                  members: { %1$s: { raft: "127.0.0.1:%2$d", http: "http://127.0.0.1:3000" } }
                http: { listen: "127.0.0.1:3000" }
                """.formatted(id, FreePorts.next());
        Path file = Files.writeString(directory.resolve("heliograph.yaml"), text);
        Run run = Run.of(Stream.concat(
                        Stream.of("snapshot", "restore", "--config", file.toString(), "--abandon-group", GROUP),
                        Stream.of(options))
                .toArray(String[]::new));
        assertThat(run.exitCode()).as(run.err()).isZero();
    }

    private static Map<String, String> files(Path raft) throws IOException {
        Map<String, String> files = new TreeMap<>();
        try (Stream<Path> all = Files.list(raft)) {
            for (Path file : all.toList()) {
                files.put(String.valueOf(file.getFileName()), HexFormat.of().formatHex(Files.readAllBytes(file)));
            }
        }
        return files;
    }
}
