package io.heliograph.raft.atomix;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.heliograph.raft.CommitOutcome;
import io.heliograph.raft.CommitOutcome.Committed;
import io.heliograph.raft.CommitOutcome.Reason;
import io.heliograph.raft.CommitOutcome.Rejected;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.MemberChange;
import io.heliograph.raft.MembershipStatus;
import io.heliograph.raft.NotBootstrappedException;
import io.heliograph.raft.RaftRole;
import io.heliograph.raft.net.MemberNetwork;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** How nodes become members and stop being members, and what an empty one must not do. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("raft")
class MembersTest {

    private static final Duration LIMIT = Patience.seconds(5);

    @TempDir
    Path directory;

    @Test
    void when_a_wiped_node_could_elect_one_that_lacks_a_write_then_it_does_not_and_the_write_survives()
            throws Exception {
        try (Group group = new Group(directory, "a", "b", "c").startAll()) {
            lead(group, "a");
            group.append("before");
            awaitApplied(group, "c", "before");
            group.stop("c");
            group.append("acknowledged by a and b");
            group.stop("a");
            group.stop("b");
            group.wipe("b");
            group.start("b");
            group.start("c");

            // c requests b's vote, and b has lost the entries that it acknowledged
            await().during(group.electionTimeout.multipliedBy(6))
                    .atMost(Group.PATIENCE)
                    .until(() -> group.currentLeader().isEmpty()
                            && group.logs.get("b").status().role() == RaftRole.INACTIVE
                            && group.logs.get("b").membershipStatus().state() == MembershipStatus.State.JOINING);
            group.start("a");

            for (String id : List.of("a", "b", "c")) {
                awaitApplied(group, id, "acknowledged by a and b");
            }
            awaitMembers(group, "a", "a", "b", "c");
            assertThat(group.stops.stops).isEmpty();
        }
    }

    @Test
    void when_a_node_is_added_then_it_catches_up_and_votes_and_when_it_is_removed_it_detects_that() throws Exception {
        try (Group group = new Group(directory, "a", "b", "c").startAll()) {
            group.append("before");
            group.logs.get(group.awaitLeader()).takeSnapshot().join();
            group.addAddress("d");

            assertThat(change(group, new MemberChange.Add("d", group.addresses.get("d"), "http://d")))
                    .isInstanceOf(Committed.class);
            group.start("d");
            awaitApplied(group, "d", "before");
            awaitMembers(group, "d", "a", "b", "c", "d");

            String leader = group.awaitLeader();
            String out = group.logs.keySet().stream()
                    .filter(id -> !id.equals(leader) && !id.equals("d"))
                    .findFirst()
                    .orElseThrow();
            assertThat(change(group, new MemberChange.Remove(out))).isInstanceOf(Committed.class);
            await().atMost(Group.PATIENCE)
                    .until(() -> group.logs.get(out).membershipStatus().state() == MembershipStatus.State.REMOVED);
            group.append("without it");
            assertThat(group.recorders.get(out).commands).doesNotContain("without it");

            group.stop(out);
            group.start(out);
            assertThat(group.logs.get(out).membershipStatus().note()).contains("this node was removed from its group");
            assertThat(group.stops.stops).isEmpty();
        }
    }

    @Test
    void when_a_new_member_has_the_log_but_does_not_apply_it_then_it_gets_no_vote() throws Exception {
        try (Group group = new Group(directory, "a", "b", "c").startAll()) {
            group.append("before");
            group.addAddress("d");
            assertThat(change(group, new MemberChange.Add("d", group.addresses.get("d"), "http://d")))
                    .isInstanceOf(Committed.class);
            Group.Recorder stuck = new Group.Recorder();
            CountDownLatch applying = stuck.block();

            group.start("d", group.members(), stuck);

            await().atMost(Group.PATIENCE)
                    .until(() -> applying.getCount() == 0
                            && group.logs.get("a").member("d").isPresent());
            await().during(group.electionTimeout.multipliedBy(4))
                    .atMost(Group.PATIENCE)
                    .until(() -> !group.logs.get("a").member("d").orElseThrow().voting());
        }
    }

    @Test
    void when_members_are_added_at_the_same_time_then_each_change_waits_for_the_one_before() throws Exception {
        try (Group group = new Group(directory, "a", "b", "c").startAll()) {
            group.append("before");
            AtomixReplicatedLog leader = group.logs.get(group.awaitLeader());
            List<MemberChange> changes = new ArrayList<>();
            for (String id : List.of("d", "e", "f")) {
                group.addAddress(id);
                changes.add(new MemberChange.Add(id, group.addresses.get(id), "http://" + id));
            }

            List<CompletableFuture<CommitOutcome>> outcomes = changes.stream()
                    .map(change -> leader.changeMembers(change, Group.PATIENCE))
                    .toList();

            assertThat(outcomes).map(CompletableFuture::join).hasOnlyElementsOfType(Committed.class);
            assertThat(leader.members()).hasSize(6);
        }
    }

    @Test
    void when_the_leader_is_missing_in_the_configuration_of_a_new_node_then_it_queries_other_members()
            throws Exception {
        try (Group group = new Group(directory, "a", "b", "c").startAll()) {
            group.append("before");
            group.addAddress("d");
            assertThat(change(group, new MemberChange.Add("d", group.addresses.get("d"), "http://d")))
                    .isInstanceOf(Committed.class);
            String follower = group.awaitFollower();

            Map<String, GroupMember> configured = new TreeMap<>(group.members());
            configured.keySet().retainAll(Set.of(follower, "d"));
            group.start("d", configured);

            awaitApplied(group, "d", "before");
        }
    }

    /** It must not accept an unknown node as the leader, either: it queries the members that it knows. */
    @Test
    void when_a_node_missed_that_the_leader_became_a_member_then_it_still_follows_the_leader() throws Exception {
        try (Group group = new Group(directory, "a", "b", "c").startAll()) {
            group.append("before");
            group.stop("c");
            group.addAddress("d");
            assertThat(change(group, new MemberChange.Add("d", group.addresses.get("d"), "http://d")))
                    .isInstanceOf(Committed.class);
            group.start("d");
            awaitMembers(group, "d", "a", "b", "c", "d");
            lead(group, "d");

            group.start("c");
            group.append("of the new leader");

            awaitApplied(group, "c", "of the new leader");
            assertThat(group.stops.stops).isEmpty();
        }
    }

    /** Two of three members are up, but one of them was down while the others were replaced. */
    @Test
    void when_no_member_that_a_node_knows_is_left_then_it_queries_the_configured_ones() throws Exception {
        try (Group group = new Group(directory, "a", "b", "c").startAll()) {
            group.append("before");
            group.stop("c");
            group.addAddress("d");
            assertThat(change(group, new MemberChange.Add("d", group.addresses.get("d"), "http://d")))
                    .isInstanceOf(Committed.class);
            group.start("d");
            awaitMembers(group, "d", "a", "b", "c", "d");
            lead(group, "d");
            group.append("settled");
            assertThat(change(group, new MemberChange.Remove("a"))).isInstanceOf(Committed.class);
            group.stop("a");
            group.stop("b");

            group.start("c");
            group.append("of two remaining members");

            awaitApplied(group, "c", "of two remaining members");
        }
    }

    @Test
    void when_a_node_restarts_then_it_still_rejects_a_removed_member_before_it_has_a_leader() throws Exception {
        try (Group group = new Group(directory, "a", "b", "c").startAll()) {
            group.append("before");
            lead(group, "a");
            assertThat(change(group, new MemberChange.Remove("c"))).isInstanceOf(Committed.class);
            await().atMost(Group.PATIENCE)
                    .until(() -> group.logs.get("c").membershipStatus().state() == MembershipStatus.State.REMOVED);
            List.copyOf(group.logs.keySet()).forEach(group::stop);

            group.start("a");

            try (MemberNetwork removed = MemberNetwork.open(
                    "test", "c", group.addresses.get("c"), Map.of("a", group.addresses.get("a")), null)) {
                assertThatThrownBy(() -> removed.send("a", Group.GROUP.subject(), new byte[0], LIMIT)
                                .join())
                        .hasStackTraceContaining("'c' is not a member");
            }
        }
    }

    @Test
    void when_a_change_is_not_possible_then_it_is_rejected_with_one_line() throws Exception {
        try (Group group = new Group(directory, "a", "b", "c").startAll()) {
            group.append("settled");

            assertThat(change(group, new MemberChange.Remove("x")))
                    .isEqualTo(new Rejected(Reason.REFUSED, "no member has the id 'x'"));
            assertThat(change(group, new MemberChange.Add("d", group.addresses.get("a"), "http://d")))
                    .isEqualTo(new Rejected(
                            Reason.REFUSED, "the address " + group.addresses.get("a") + " belongs to member a"));
            assertThat(change(group, new MemberChange.Add("a", group.addresses.get("a"), "http://a")))
                    .isInstanceOf(Committed.class);
        }
    }

    @Test
    void when_the_leader_is_removed_then_it_transfers_leadership_first() throws Exception {
        try (Group group = new Group(directory, "a", "b", "c").startAll()) {
            group.append("settled");
            String leader = group.awaitLeader();

            assertThat(change(group, new MemberChange.Remove(leader))).isInstanceOf(Committed.class);

            group.append("after");
            assertThat(group.awaitLeader()).isNotEqualTo(leader);
        }
    }

    @Test
    void when_the_remaining_members_have_no_majority_then_a_member_is_not_removed() throws Exception {
        try (Group group = new Group(directory, "a", "b", "c").startAll()) {
            group.append("settled");
            String leader = group.awaitLeader();
            List<String> others = group.logs.keySet().stream()
                    .filter(id -> !id.equals(leader))
                    .toList();
            group.stop(others.get(0));
            await().atMost(Group.PATIENCE)
                    .until(() -> !group.logs.get(leader).node().hasRecentResponse(others.get(0)));

            assertThat(change(group, new MemberChange.Remove(others.get(1))))
                    .isEqualTo(new Rejected(
                            Reason.REFUSED,
                            "the new list would have no majority: [" + others.get(0) + "] do not respond"));

            assertThat(change(group, new MemberChange.Remove(others.get(0)))).isInstanceOf(Committed.class);

            group.append("still serves");
        }
    }

    @Test
    void when_one_node_is_bootstrapped_then_the_others_join_and_vote() throws Exception {
        try (Group group = new Group(directory, "a", "b", "c")) {
            OfflineRaftDirectory.bootstrap(group.directoryOf("a"), "a", group.addresses.keySet(), 1, null, new byte[0]);
            group.start("c");
            await().atMost(Group.PATIENCE)
                    .until(() -> group.logs.get("c").membershipStatus().note().contains("run 'heliograph bootstrap'"));
            group.start("a");
            group.append("first");
            group.start("b");

            awaitMembers(group, "a", "a", "b", "c");
            awaitApplied(group, "b", "first");
            awaitApplied(group, "c", "first");
            assertThatThrownBy(() -> OfflineRaftDirectory.bootstrap(
                            group.directoryOf("a"), "a", group.addresses.keySet(), 1, null, new byte[0]))
                    .hasMessageContaining("this node belongs to a group already");
        }
    }

    /** Reverting a virtual machine, or restoring a file backup, does this. */
    @Test
    void when_a_node_starts_from_an_old_copy_then_the_leader_notices_and_it_catches_up_before_it_votes()
            throws Exception {
        try (Group group = new Group(directory, "a", "b", "c").startAll()) {
            lead(group, "a");
            group.append("before");
            awaitApplied(group, "b", "before");
            group.stop("b");
            Path copy = directory.resolve("copy");
            copy(group.directoryOf("b"), copy);
            group.start("b");
            group.append("acknowledged by b");
            awaitApplied(group, "b", "acknowledged by b");
            group.stop("b");
            group.wipe("b");
            copy(copy, group.directoryOf("b"));
            group.start("b");

            // a newer list in which it votes can only follow one in which it does not
            await().atMost(Group.PATIENCE)
                    .until(
                            () -> group.logs.get("a").node().latestMembers(),
                            list -> list.index() > 0 && list.members().get("b").voting());
            awaitApplied(group, "b", "acknowledged by b");
        }
    }

    private static void copy(Path from, Path to) throws IOException {
        Files.createDirectories(to);
        try (Stream<Path> files = Files.list(from)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                Files.copy(file, to.resolve(file.getFileName()));
            }
        }
    }

    /**
     * Otherwise, a first node with a lost disk would create a second group, and acknowledge writes that are lost later.
     */
    @Test
    void when_an_empty_node_only_knows_itself_then_it_does_not_start() throws Exception {
        try (Group group = new Group(directory, "a", "b")) {
            Map<String, GroupMember> alone = new TreeMap<>(group.members());
            alone.remove("b");

            assertThatThrownBy(() -> group.start("a", alone))
                    .isInstanceOf(NotBootstrappedException.class)
                    .hasMessageContaining("run 'heliograph bootstrap' once");
        }
    }

    @Test
    void when_two_nodes_are_bootstrapped_then_there_is_one_group() throws Exception {
        try (Group group = new Group(directory, "a", "b", "c")) {
            for (String id : List.of("a", "b")) {
                bootstrap(group, id);
                group.start(id);
            }
            group.start("c");
            awaitMembers(group, "c", "a", "b", "c");
            group.append("one group");
            for (String id : group.addresses.keySet()) {
                awaitApplied(group, id, "one group");
            }
        }
    }

    /** Each forms a majority with the third node, which may promise to join only one of them. */
    @Test
    void when_two_bootstrapped_nodes_do_not_reach_each_other_then_there_is_one_group() throws Exception {
        try (Group group = new Group(directory, "a", "b", "c")) {
            for (String id : List.of("a", "b")) {
                bootstrap(group, id);
                Map<String, GroupMember> known = new TreeMap<>(group.members());
                String other = id.equals("a") ? "b" : "a";
                known.put(other, new GroupMember(other, "127.0.0.1:1", "http://" + other, true));
                group.start(id, known);
            }
            group.start("c");
            await().atMost(Group.PATIENCE)
                    .until(() -> group.logs.values().stream()
                                    .filter(log -> log.membershipStatus().state() == MembershipStatus.State.MEMBER)
                                    .count()
                            >= 2);
            long founders = Stream.of("a", "b")
                    .filter(id -> group.logs.get(id).status().isLeader())
                    .count();
            assertThat(founders).isEqualTo(1);
            assertThat(group.logs.get("c").membershipStatus().note()).isEmpty();
        }
    }

    /** A first node with a lost disk, and partitioned from the others, would otherwise acknowledge writes alone. */
    @Test
    void when_no_peer_responds_to_a_bootstrapped_node_then_it_waits_and_joins_the_group_that_exists() throws Exception {
        try (Group group = new Group(directory, "a", "b", "c").startAll()) {
            group.append("acknowledged");
            group.stop("a");
            group.wipe("a");
            bootstrap(group, "a");
            group.stop("b");
            group.stop("c");

            group.start("a");
            await().atMost(Group.PATIENCE)
                    .until(() -> group.logs.get("a").membershipStatus().note().contains("start b, c"));
            assertThat(group.logs.get("a").members()).noneMatch(GroupMember::voting);
            assertThat(group.logs
                            .get("a")
                            .append(new byte[1], Duration.ofMillis(100))
                            .join())
                    .isInstanceOf(Rejected.class);

            group.start("b");
            group.start("c");
            awaitApplied(group, "a", "acknowledged");
        }
    }

    private static void bootstrap(Group group, String id) throws Exception {
        OfflineRaftDirectory.bootstrap(
                group.directoryOf(id),
                id,
                group.addresses.keySet(),
                OfflineRaftDirectory.newNumber(),
                null,
                new byte[0]);
    }

    /** Restores the state of a stopped node as a new group, in which it is alone. */
    private void restore(Group group, String id) throws Exception {
        restore(group, id, 9);
    }

    private static void restore(Group group, String id, long number) throws Exception {
        Group.Recorder state = new Group.Recorder();
        OfflineRaftDirectory.LogState last = OfflineRaftDirectory.read(group.directoryOf(id), state);
        group.wipe(id);
        OfflineRaftDirectory.bootstrap(group.directoryOf(id), id, List.of(id), number, last, state.snapshot());
        group.start(id);
    }

    @Test
    void when_a_group_is_restored_from_old_data_then_the_majority_continues_and_both_groups_report_the_conflict()
            throws Exception {
        try (Group group = new Group(directory, "a", "b", "c").startAll()) {
            group.append("known to all");
            awaitApplied(group, "c", "known to all");
            group.stop("c");
            group.append("acknowledged by a and b");

            restore(group, "c");

            for (String id : group.addresses.keySet()) {
                await(id)
                        .atMost(Group.PATIENCE)
                        .until(() ->
                                group.logs.get(id).membershipStatus().note().contains("another group"));
            }
            assertThat(group.logs.get("a").membershipStatus().state()).isEqualTo(MembershipStatus.State.MEMBER);
            assertThat(group.logs.get("a").append(new byte[1], LIMIT).join()).isInstanceOf(Committed.class);
        }
    }

    @Test
    void when_a_group_is_restored_with_all_data_then_it_replaces_the_old_one() throws Exception {
        try (Group group = new Group(directory, "a", "b", "c").startAll()) {
            lead(group, "c");
            group.append("known to all");
            group.stop("a");
            group.stop("b");
            group.stop("c");
            group.start("a");
            group.start("b");
            group.awaitLeader(); // only that is new

            restore(group, "c");

            for (String id : List.of("a", "b")) {
                await(id)
                        .atMost(Group.PATIENCE)
                        .until(() ->
                                group.logs.get(id).membershipStatus().state() == MembershipStatus.State.SUPERSEDED);
            }
        }
    }

    /** Terms and indexes of different groups say nothing about each other. */
    @Test
    void when_old_data_is_restored_twice_then_the_majority_continues() throws Exception {
        try (Group group = new Group(directory, "a", "b", "c").startAll()) {
            group.append("known to all");
            awaitApplied(group, "c", "known to all");
            group.stop("c");
            group.append("acknowledged by a and b");
            restore(group, "c", 9);
            await().atMost(Group.PATIENCE)
                    .until(() -> group.logs.get("c").status().isLeader());
            group.stop("c");
            restore(group, "c", 11);

            await().atMost(Group.PATIENCE)
                    .until(() -> group.logs.get("a").membershipStatus().note().contains("another group"));
            assertThat(group.logs.get("a").append(new byte[1], LIMIT).join()).isInstanceOf(Committed.class);
        }
    }

    private static void lead(Group group, String id) {
        group.awaitLeader();
        await().atMost(Group.PATIENCE).until(() -> {
            if (!group.awaitLeader().equals(id)) {
                group.logs
                        .get(group.awaitLeader())
                        .transferLeadership(id, LIMIT)
                        .exceptionally(error -> null)
                        .join();
            }
            return group.awaitLeader().equals(id);
        });
    }

    private static void awaitApplied(Group group, String id, String command) {
        await(id)
                .atMost(Group.PATIENCE)
                .until(() -> group.recorders.get(id).commands.contains(command));
    }

    private static void awaitMembers(Group group, String id, String... members) {
        await(id)
                .atMost(Group.PATIENCE)
                .untilAsserted(() -> assertThat(group.logs.get(id).members())
                        .filteredOn(GroupMember::voting)
                        .extracting(GroupMember::id)
                        .containsExactly(members));
    }

    private static CommitOutcome change(Group group, MemberChange change) {
        return group.logs
                .get(group.awaitLeader())
                .changeMembers(change, Group.PATIENCE)
                .join();
    }
}
