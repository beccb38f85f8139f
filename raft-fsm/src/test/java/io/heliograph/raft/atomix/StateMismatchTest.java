package io.heliograph.raft.atomix;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import io.heliograph.raft.MemberChange;
import io.heliograph.raft.atomix.server.StateComparison;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes have applied one command. Then the state of one of them changes. */
@Tag("raft")
class StateMismatchTest {

    private Group group;
    private String leader;
    private String follower;
    private String third;

    @BeforeEach
    void startGroup(@TempDir Path directory) throws Exception {
        group = new Group(directory, "a", "b", "c").startAll();
        group.append("master=db1");
        leader = group.awaitSettled();
        List<String> others =
                group.logs.keySet().stream().filter(id -> !id.equals(leader)).toList();
        follower = others.get(0);
        third = others.get(1);
    }

    @AfterEach
    void stopGroup() {
        group.close();
    }

    private void corrupt(String id) {
        group.recorders.get(id).commands.set(0, "master=db2");
    }

    private void awaitMismatches(String id, String... expected) {
        await().atMost(Group.PATIENCE)
                .untilAsserted(
                        () -> assertThat(group.logs.get(id).mismatchedMembers()).containsExactly(expected));
    }

    private void awaitStop(String id) {
        await().atMost(Group.PATIENCE).until(() -> !group.stops.stops.isEmpty());
        group.stop(id);
        assertThat(group.stops.stops)
                .allMatch(stop -> stop.startsWith("11 the state of this node differs from that of a majority: "
                        + group.recorders.get(id).digest()));
    }

    @Test
    void when_the_leader_differs_then_it_stops_and_the_others_report_it_until_it_is_refilled() throws Exception {
        corrupt(leader);

        awaitStop(leader);
        for (String id : List.of(follower, third)) {
            group.logs.get(id).compareState().join();
            assertThat(group.logs.get(id).mismatchedMembers()).containsExactly(leader);
            assertThat(group.logs.get(id).agreeingMembers()).containsExactly(id.equals(third) ? follower : third);
        }

        group.wipe(leader);
        group.start(leader);
        awaitMismatches(follower);
        awaitMismatches(third);
    }

    @Test
    void when_a_node_has_stopped_then_its_directory_is_neither_started_nor_restored() throws Exception {
        corrupt(follower);
        awaitStop(follower);
        String message = group.stops.stops.get(0);
        group.close();
        group.stops.stops.clear();

        assertThat(group.start(follower).node()).isNull();
        assertThat(group.stops.stops).containsExactly(message);

        group.stop(follower);
        Path directory = group.directoryOf(follower);
        Path marker = directory.resolve(StateComparison.MARKER);
        assertThatIOException()
                .isThrownBy(() -> OfflineRaftDirectory.read(directory, new Group.Recorder()))
                .withMessageContaining("delete " + marker);
        Files.delete(marker);
        assertThat(OfflineRaftDirectory.read(directory, new Group.Recorder()).index())
                .isPositive();
    }

    @Test
    void when_no_majority_can_decide_then_both_nodes_report_the_mismatch_until_the_third_returns() throws Exception {
        group.stop(third);
        corrupt(follower);

        awaitMismatches(leader, follower);
        awaitMismatches(follower, leader);
        group.logs.values().forEach(log -> log.compareState().join());
        assertThat(group.stops.stops).isEmpty();

        group.start(third);
        awaitStop(follower);
    }

    /** The subject and the text are spelled out, because other versions depend on them. */
    @Test
    void when_a_member_sends_another_digest_then_it_is_reported_until_it_is_removed() {
        group.stop(third);
        AtomixReplicatedLog log = group.logs.get(leader);

        byte[] response = log.send(
                        leader,
                        Group.GROUP.subject() + "-digests",
                        (third + "\n1:other\n9:later").getBytes(StandardCharsets.UTF_8),
                        Group.PATIENCE)
                .join();

        assertThat(response)
                .asString(StandardCharsets.UTF_8)
                .startsWith(leader + "\n")
                .endsWith("\n" + group.recorders.get(leader).digest());
        assertThat(log.mismatchedMembers()).containsExactly(third);
        log.changeMembers(new MemberChange.Remove(third), Group.PATIENCE).join();
        awaitMismatches(leader);
    }
}
