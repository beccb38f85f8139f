package io.heliograph.daemon.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.heliograph.command.Command;
import io.heliograph.command.CommandCodec;
import io.heliograph.command.FormatLevel;
import io.heliograph.core.masters.AddressResolver;
import io.heliograph.core.masters.FormatUpgrade;
import io.heliograph.core.masters.WriteOutcome;
import io.heliograph.core.masters.WriteService;
import io.heliograph.fsm.StateListener;
import io.heliograph.fsm.StateMachine;
import io.heliograph.kv.Entry;
import io.heliograph.net.HostPort;
import io.heliograph.raft.CorruptLogException;
import io.heliograph.raft.FailStop;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.RaftSettings;
import io.heliograph.raft.ReplicatedLog;
import io.heliograph.raft.atomix.AtomixReplicatedLog;
import io.heliograph.raft.atomix.OfflineRaftDirectory;
import io.heliograph.testing.FreePorts;
import io.heliograph.testing.Patience;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A rolling upgrade of three nodes with real Raft logs, on real sockets and disks. The next version differs from this
 * one only in its {@link FormatLevel.Support}: it treats an existing command as new.
 */
class FormatUpgradeTest {

    private static final FormatLevel.Support CURRENT = FormatLevel.SUPPORTED;
    private static final FormatLevel.Support NEXT = new FormatLevel.Support(
            CURRENT.highest() + 1, Map.of("heliograph.log.Command.set_master", CURRENT.highest() + 1));
    private static final Duration TIMEOUT = Patience.seconds(30);

    private record Node(ReplicatedLog log, StateMachine machine, WriteService writes, FormatUpgrade upgrade) {}

    @TempDir
    private Path directory;

    private final Map<String, GroupMember> members = new TreeMap<>();
    private final Map<String, Node> running = new TreeMap<>();
    private final List<String> failStops = new CopyOnWriteArrayList<>();
    private final AddressResolver resolver = new AddressResolver(InetAddress::getAllByName);
    private int written;

    @AfterEach
    void close() {
        running.values().forEach(node -> node.log.close());
        resolver.close();
    }

    @Test
    @Tag("ci")
    void when_nodes_are_upgraded_one_by_one_then_the_new_format_waits_for_the_last_and_an_old_version_stops()
            throws Exception {
        startGroup();
        for (String id : List.of("dc1", "dc2")) {
            restart(id, NEXT);
            writeOnEveryNode();
        }
        assertLevelStays("dc3 has the old version");
        running.remove("dc3").log.close();
        assertLevelStays("dc3 may return with the old version");

        restart("dc3", NEXT);
        writeOnEveryNode();
        await().atMost(TIMEOUT).until(() -> {
            running.values().forEach(node -> node.upgrade.check());
            return running.values().stream()
                    .allMatch(node -> node.machine.state().level() == NEXT.highest());
        });
        assertThat(writeNewCommand()).isInstanceOf(WriteOutcome.Committed.class);
        assertThat(failStops).isEmpty();

        restart("dc3", CURRENT);
        await().atMost(TIMEOUT).until(() -> !failStops.isEmpty());
        assertThat(failStops.get(0)).startsWith("dc3 " + FailStop.STATE_MACHINE).contains("run a newer version");

        restart("dc3", NEXT);
        writeOnEveryNode();
        running.get("dc3").log.takeSnapshot().join();
        assertThatThrownBy(() -> restart("dc3", CURRENT))
                .isInstanceOf(CorruptLogException.class)
                .hasMessageContaining("run a newer version");

        restart("dc3", NEXT);
        writeOnEveryNode();
        assertThat(running.get("dc3").machine.state().clusters().get("orders")).isPresent();
    }

    private void startGroup() throws Exception {
        for (String id : List.of("dc1", "dc2", "dc3")) {
            members.put(id, new GroupMember(id, "127.0.0.1:" + FreePorts.next(), "http://" + id, true));
        }
        OfflineRaftDirectory.bootstrap(settings("dc1"));
        for (String id : members.keySet()) {
            restart(id, CURRENT);
        }
        await().atMost(TIMEOUT)
                .until(() -> running.values().stream()
                        .allMatch(node -> node.log.members().stream()
                                        .filter(GroupMember::voting)
                                        .count()
                                == members.size()));
        writeOnEveryNode();
    }

    private RaftSettings settings(String id) {
        return new RaftSettings(
                "test", id, members, members.get(id).raft(), directory.resolve(id), Duration.ofMillis(750), null);
    }

    /** Starts the node with this version, connected as the daemon connects it. Stops it first if it runs. */
    private void restart(String id, FormatLevel.Support version) throws Exception {
        Node before = running.remove(id);
        if (before != null) {
            before.log.close();
        }
        StateMachine machine = new StateMachine("test", new StateListener() {}, version.highest());
        ReplicatedLog log = AtomixReplicatedLog.open(
                settings(id),
                new StateMachineAdapter(machine),
                (exitCode, message, cause) -> failStops.add(id + " " + exitCode + " " + message),
                CommandCodec.encode(new Command.Barrier()),
                Map.of());
        WriteService writes = new WriteService(
                log, machine::state, () -> 0, resolver, InstantSource.system(), "mysql/master", TIMEOUT, version);
        running.put(
                id, new Node(log, machine, writes, new FormatUpgrade(log, machine::state, writes, version.highest())));
    }

    /** A write that is sent to a leader that has just stopped has an unknown outcome. */
    private void awaitLeader() {
        await().atMost(TIMEOUT)
                .ignoreExceptions()
                .until(() -> running.values().stream()
                        .allMatch(node -> node.log.barrier(TIMEOUT).join() > 0));
    }

    /** Also checks that every node has all earlier writes. */
    private void writeOnEveryNode() {
        awaitLeader();
        for (Node node : running.values()) {
            assertThat(node.writes.append(new Command.PutEntry(new Entry("key/" + written++, ""))))
                    .isInstanceOf(WriteOutcome.Committed.class);
        }
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(running.values())
                        .allSatisfy(node -> assertThat(
                                        node.machine.state().desired().all())
                                .filteredOn(set -> set.head().startsWith("key/"))
                                .hasSize(written)));
    }

    private WriteOutcome writeNewCommand() {
        return running.get("dc2")
                .writes
                .publish("orders", HostPort.parse("127.0.0.1:3306"), true, null, 0, "", "alice");
    }

    private void assertLevelStays(String reason) {
        Node leader = running.get("dc1");
        awaitLeader();
        leader.log.transferLeadership("dc1", TIMEOUT).join();
        await().atMost(TIMEOUT).until(() -> leader.log.status().isLeader());

        leader.upgrade.check();

        assertThat(writeNewCommand())
                .as(reason)
                .isInstanceOfSatisfying(
                        WriteOutcome.Unavailable.class,
                        refused -> assertThat(refused.message()).contains("needs format level " + NEXT.highest()));
        writeOnEveryNode();
        assertThat(leader.machine.state().level()).as(reason).isLessThan(NEXT.highest());
        assertThat(leader.machine.state().clusters().all()).as(reason).isEmpty();
    }
}
