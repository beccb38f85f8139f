package io.heliograph.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.ClusterSettings;
import io.heliograph.command.Command;
import io.heliograph.command.FailoverPolicy;
import io.heliograph.command.Monitoring;
import io.heliograph.command.Placement;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import io.heliograph.daemon.fakes.StateMachineFixture;
import io.heliograph.net.HostPort;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.atomix.log.LogPosition;
import io.heliograph.raft.atomix.membership.MemberHistory.MemberList;
import io.heliograph.raft.atomix.snapshot.SnapshotEnvelope;
import io.heliograph.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code heliograph snapshot restore}. */
class RestoreCommandTest {

    @TempDir
    private Path directory;

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_a_cluster_has_automatic_failover_then_the_restore_says_that_it_is_paused(boolean isAutomatic)
            throws IOException {
        Path snapshot = save(isAutomatic ? FailoverPolicy.asynchronous(5000, List.of()) : FailoverPolicy.NONE);

        Run run = restore(snapshot);

        assertThat(run.out())
                .as(run.err())
                .contains("epoch 2", "restored 1 clusters")
                .doesNotContain("9999-");
        assertThat(run.out().contains("then run heliograph resume")).isEqualTo(isAutomatic);
    }

    @Test
    void when_the_new_log_cannot_replace_the_old_one_then_the_restore_says_what_it_has_left() throws IOException {
        Path snapshot = save(FailoverPolicy.NONE);
        Path data = directory.resolve("data");
        restore(snapshot);
        // a dangling link makes the name look unused, and the renaming fail
        Files.createSymbolicLink(data.resolve("raft.before-1"), data.resolve("missing"));

        Run run = Run.of(
                "snapshot", "restore", "--config=" + directory.resolve("h.yaml"), "--survivor", "--abandon-group=test");

        assertThat(run.exitCode()).as(run.err()).isEqualTo(ExitCodes.PARTIAL);
        assertThat(run.err()).contains("raft.new was created", "delete it and try again");
    }

    private Run restore(Path snapshot) throws IOException {
        String text =
                """
                group: test
                node: { id: dc1, data-dir: data }
                raft:
                  listen: "127.0.0.1:%1$d"
                  members: { dc1: { raft: "127.0.0.1:%1$d", http: "http://127.0.0.1:3000" } }
                http: { listen: "127.0.0.1:3000" }
                """
                        .formatted(FreePorts.next());
        Path configuration = Files.writeString(directory.resolve("h.yaml"), text);

        return Run.of(
                "snapshot",
                "restore",
                "--config",
                configuration.toString(),
                "--snapshot=" + snapshot,
                "--abandon-group",
                "test");
    }

    private Path save(FailoverPolicy policy) throws IOException {
        StateMachineFixture state = new StateMachineFixture();
        HostPort master = HostPort.parse("db1:1");
        state.setMaster("orders", master.toString());
        state.apply(new Command.ConfigureCluster(
                "orders",
                master,
                null,
                new ClusterSettings(
                        Monitoring.Kind.MYSQL, List.of(master, HostPort.parse("db2:1")), policy, Placement.NONE)));
        SnapshotEnvelope envelope = new SnapshotEnvelope(
                new LogPosition(state.machine().state().lastIndex(), 1),
                new MemberList(
                        1,
                        new TreeMap<>(
                                Map.of("dc1", new GroupMember("dc1", "127.0.0.1:1", "http://127.0.0.1:2", true)))),
                new SnapshotEnvelope.Bytes(state.machine().snapshot()));
        return Files.write(directory.resolve("saved"), envelope.encode());
    }
}
