package io.heliograph.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.heliograph.command.AccessToken;
import io.heliograph.command.Command;
import io.heliograph.command.CommandCodec;
import io.heliograph.command.Master;
import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Placement;
import io.heliograph.core.auth.Authenticator;
import io.heliograph.core.auth.KnownTokens;
import io.heliograph.core.auth.Role;
import io.heliograph.core.auth.SecretHash;
import io.heliograph.core.auth.Tokens;
import io.heliograph.core.config.TokensFile;
import io.heliograph.core.fakes.StateMachineFixture;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import io.heliograph.fsm.StateListener;
import io.heliograph.fsm.StateMachine;
import io.heliograph.net.HostPort;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.atomix.log.DurableLog;
import io.heliograph.raft.atomix.log.LogEntry;
import io.heliograph.raft.atomix.log.LogPosition;
import io.heliograph.raft.atomix.log.RaftDirectory;
import io.heliograph.raft.atomix.membership.MemberHistory.MemberList;
import io.heliograph.raft.atomix.snapshot.SnapshotEnvelope;
import io.heliograph.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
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
                .contains("epoch 2", "restored 1 cluster and")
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

    @Test
    void when_an_entry_cannot_be_applied_then_only_its_index_lets_the_restore_drop_it() throws Exception {
        long kept = survive(publish("users"), new byte[] {-1}, publish("billing"));
        byte[] log = Files.readAllBytes(data("raft/log"));
        String advice = "--stop-before " + (kept + 1) + " --dry-run";

        survivor().expectFailure(1, "up to entry " + kept, advice);
        survivor("--stop-before=" + kept).expectFailure(1, advice);
        survivor("--stop-before=" + (kept + 2)).expectFailure(1, advice);
        Run dry = survivor("--stop-before=" + (kept + 1), "--dry-run");
        assertThat(data("raft/log")).hasBinaryContent(log);
        Run real = survivor("--stop-before=" + (kept + 1));

        assertThat(List.of(dry, real))
                .allSatisfy(run -> assertThat(run.out())
                        .as(run.err())
                        .containsSubsequence(
                                "2 clusters",
                                "as of index " + kept,
                                "entry " + kept + ": set-master users db2:1",
                                "drops these",
                                "unreadable command",
                                "set-master billing db2:1",
                                "a dropped master still takes effect")
                        .doesNotContain("secret"));
        assertThat(data("raft.before-1/log")).hasBinaryContent(log);
        assertThat(survivor("--dry-run").out()).contains("2 clusters", "drops no change");
        survivor("--stop-before=" + (kept + 1)).expectFailure(1, "If you have just restored this node, start it");
    }

    @Test
    void when_the_restore_overwrites_newer_masters_then_it_does_not_say_that_a_dropped_master_returns()
            throws Exception {
        long failing = survive(new byte[] {-1}, publish("billing"));

        Run run = survivor("--stop-before=" + failing, "--overwrite-newer-masters", "--dry-run");

        assertThat(run.out()).contains("set-master billing db2:1").doesNotContain("still takes effect");
    }

    @Test
    void when_only_the_snapshot_has_the_last_new_master_then_the_restore_still_names_it() throws Exception {
        survive(publish("orders"));
        survivor(); // moves the change from the log into a snapshot

        assertThat(survivor("--dry-run").out())
                .contains(
                        "the last change to keep is in the node's snapshot",
                        "the last master change to keep is to db2:1 in cluster orders, at 1970-01-01T00:00:00Z");
        JsonNode report = new ObjectMapper()
                .readTree(survivor("--dry-run", "--output=json").out());
        assertThat(report.at("/lastMasterChange/to").asText()).isEqualTo("db2:1");
    }

    @Test
    void when_an_entry_fails_halfway_then_the_restore_keeps_none_of_it() throws Exception {
        // the second command throws, because no key can have such a long value
        long failing = survive(CommandCodec.encode(new Command.Batch(List.of(
                new Command.AddCluster(setMaster("users", ""), null),
                new Command.AddCluster(setMaster("billing", "1".repeat(600_000)), null)))));

        Run run = survivor("--stop-before=" + failing, "--output=json");

        JsonNode report = new ObjectMapper().readTree(run.out());
        assertThat(report.path("clusters").asInt()).as(run.err()).isEqualTo(1);
        assertThat(report.path("dropped").findValuesAsText("summary"))
                .containsExactly("add-cluster users db2:1", "add-cluster billing db2:1");
    }

    @Test
    void when_no_entry_fails_then_the_restore_refuses_to_drop_one() throws Exception {
        String option = "--stop-before=" + survive(publish("users"));

        survivor(option).expectFailure(1, "omit --stop-before");
        offline("snapshot", "restore", "--abandon-group=test", "--snapshot=saved", option)
                .expectFailure(2, "needs --survivor");
    }

    @Test
    void when_a_restore_dies_between_its_renames_then_no_command_takes_the_node_for_empty() throws Exception {
        survive(publish("users"));
        survivor();
        Files.move(data("raft"), data("raft.new"));

        offline("bootstrap").expectFailure(10, "rename it to " + data("raft"));
        survivor().expectFailure(10, "rename it to " + data("raft"));

        Files.move(data("raft.new"), data("raft"));
        assertThat(survivor("--dry-run").out()).contains("2 clusters");
    }

    @Test
    void when_a_restore_dies_before_its_log_is_complete_then_the_advice_is_to_repeat_it() throws Exception {
        survive();
        survivor();
        Files.move(data("raft"), data("raft.new"));
        Files.delete(data("raft.new/identity"));

        restore(directory.resolve("saved")).expectFailure(10, "delete it and try again");
    }

    @Test
    void when_a_survivor_is_restored_then_only_the_new_admin_and_the_confirmed_tokens_work() throws Exception {
        survive(token("hook"), token("leaver"));
        TokensFile.write(
                directory.resolve("tokens.yaml"), new Tokens(Map.of("admin", inFile(), "read", inFile()), Map.of()));
        Path file = directory.resolve("h.yaml");
        Files.writeString(
                file, Files.readString(file).replace("\nhttp: {", "\nhttp: { auth: { tokens-file: tokens.yaml },"));
        byte[] log = Files.readAllBytes(data("raft/log"));

        survivor("--confirm-token=typo").expectFailure(1, "'typo' is unknown or revoked");
        assertThat(survivor("--dry-run").out())
                .contains("admin hook leaver read restore-1")
                .doesNotContain("restore-2");
        assertThat(data("raft/log")).hasBinaryContent(log);

        JsonNode report = new ObjectMapper()
                .readTree(survivor("--confirm-token=hook", "--confirm-token=read", "--output=json")
                        .out());

        assertThat(report.path("suspendedTokens"))
                .map(JsonNode::asText)
                .containsExactly("admin", "leaver", "restore-1");
        StateMachine restored = new StateMachine("test", new StateListener() {});
        restored.restore(Objects.requireNonNull(SnapshotEnvelope.read(RaftDirectory.open(data("raft"))))
                .application()
                .array());
        Authenticator authenticator = Authenticator.requiring(
                new KnownTokens(() -> Tokens.NONE, restored.state()::tokens), InstantSource.system());
        String bearer = "Bearer " + report.path("adminToken").asText();
        assertThat(authenticator
                        .authenticate(bearer, null, "here", false)
                        .caller()
                        .role())
                .isEqualTo(Role.ADMIN);
        assertThat(authenticator
                        .authenticate("Bearer hook.old", null, "here", false)
                        .caller()
                        .role())
                .isEqualTo(Role.WRITE);
        assertThatThrownBy(() -> authenticator.authenticate("Bearer leaver.old", null, "here", false))
                .hasMessageContaining("is suspended");
    }

    private static Tokens.Token inFile() {
        return new Tokens.Token(Role.READ, SecretHash.ofGenerated("old"));
    }

    private static byte[] token(String name) {
        String hash = SecretHash.ofGenerated("old").toString();
        return CommandCodec.encode(new Command.CreateToken(new AccessToken(name, "write", List.of(), hash, "", 1, 0)));
    }

    /** Creates a node with one cluster in its snapshot. Returns the index of the first command in its log. */
    private long survive(byte[]... commands) throws Exception {
        assertThat(restore(save(FailoverPolicy.NONE)).exitCode()).isZero();
        RaftDirectory files = RaftDirectory.open(data("raft"));
        LogPosition start = Objects.requireNonNull(SnapshotEnvelope.read(files)).position();
        DurableLog log = DurableLog.open(files, start, (code, message, cause) -> {
            throw new AssertionError(message, cause);
        });
        for (byte[] command : commands) {
            log.append(new LogEntry(LogEntry.Type.COMMAND, start.term(), command));
        }
        log.closeFile();
        return start.index() + 1;
    }

    private static byte[] publish(String alias) {
        return CommandCodec.encode(setMaster(alias, ""));
    }

    private static Command.SetMaster setMaster(String alias, String ipv4) {
        Master master = new Master(HostPort.parse("db2:1"), ipv4, "");
        return new Command.SetMaster(alias, "mysql/master", master, null, true, "secret", 1, 0);
    }

    private Path data(String name) {
        return directory.resolve("data").resolve(name);
    }

    private Run survivor(String... options) {
        return offline(Stream.concat(
                        Stream.of("snapshot", "restore", "--survivor", "--abandon-group=test"), Stream.of(options))
                .toArray(String[]::new));
    }

    private Run offline(String... arguments) {
        return Run.of(Stream.concat(Stream.of(arguments), Stream.of("--config=" + directory.resolve("h.yaml")))
                .toArray(String[]::new));
    }

    private Run restore(Path snapshot) throws IOException {
        String text = """
                group: test
                node: { id: dc1, data-dir: data }
                raft:
                  listen: "127.0.0.1:%1$d"
                  members: { dc1: { raft: "127.0.0.1:%1$d", http: "http://127.0.0.1:3000" } }
                http: { listen: "127.0.0.1:3000" }
                """.formatted(FreePorts.next());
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
