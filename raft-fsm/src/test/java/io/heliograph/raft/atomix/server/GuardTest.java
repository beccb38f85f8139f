package io.heliograph.raft.atomix.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.InstallRequest;
import io.atomix.protocols.raft.protocol.PollRequest;
import io.atomix.protocols.raft.protocol.RaftRequest;
import io.atomix.protocols.raft.protocol.TransferRequest;
import io.heliograph.raft.CommitOutcome;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.MemberChange;
import io.heliograph.raft.MembershipStatus.State;
import io.heliograph.raft.RaftRole;
import io.heliograph.raft.RaftStatus;
import io.heliograph.raft.atomix.Group;
import io.heliograph.raft.atomix.log.LogPosition;
import io.heliograph.raft.atomix.membership.MemberHistory.MemberList;
import io.heliograph.raft.atomix.membership.NodeIdentity;
import io.heliograph.raft.atomix.server.MessageCodec.Response;
import io.heliograph.testing.Patience;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Sends messages to one real node in orders in which the library alone breaks a rule of Raft.
 */
@Execution(ExecutionMode.CONCURRENT)
@Tag("raft")
class GuardTest {

    @TempDir
    Path directory;

    private ForgedPeers peers;

    @BeforeEach
    void start() throws Exception {
        peers = new ForgedPeers(directory);
    }

    @AfterEach
    void stop() {
        peers.close();
    }

    /** Lets the node lead in term 2, and commit. */
    private void lead() {
        peers.append(1, "b", 0, 0, 0, List.of());
        peers.transferLeadership(1);
        await().atMost(Group.PATIENCE)
                .until(() -> peers.node().status().isLeader()
                        && peers.node().status().hasQuorum());
    }

    private void awaitApplied(int count) {
        await().atMost(Group.PATIENCE).until(() -> peers.applied().size() == count);
        assertThat(peers.stops()).isEmpty();
    }

    @Test
    void when_a_node_voted_and_heard_the_leader_and_restarts_then_it_votes_for_no_other_candidate_in_that_term()
            throws Exception {
        assertThat(peers.vote(5, "b", 0, 0)).isTrue();
        peers.append(5, "b", 0, 0, 0, ForgedPeers.commands(5, 1, 1));
        assertThat(peers.vote(5, "c", 1, 5)).isFalse();
        peers.restart();

        assertThat(peers.vote(5, "c", 1, 5)).isFalse();
        assertThat(peers.vote(6, "c", 1, 5)).isTrue();
    }

    /**
     * Its first vote could otherwise elect a leader that lacks an entry that it acknowledged before it lost its disk.
     */
    @Test
    void when_a_node_was_admitted_with_an_empty_disk_then_it_rejects_candidates_with_a_shorter_log() throws Exception {
        peers.readmit(new LogPosition(7, 2));

        assertThat(peers.vote(3, "b", 6, 2)).isFalse();
        assertThat(peers.vote(3, "c", 7, 2)).isTrue();
    }

    /** Otherwise, a candidate that regards the node as a voter could wait for its vote forever. */
    @Test
    void when_a_node_had_no_vote_for_its_last_entries_then_it_votes_for_a_candidate_without_them() {
        peers.append(1, "b", 0, 0, 0, List.of(ForgedPeers.members(1, "a", "a", "b", "c")));
        peers.append(2, "b", 1, 1, 0, ForgedPeers.commands(2, 2, 1));

        assertThat(peers.vote(3, "c", 0, 0)).as("without the list").isFalse();
        assertThat(peers.vote(4, "c", 1, 1)).isTrue();
    }

    /** The library alone would raise the term at each timeout, and depose the leader when the network recovers. */
    @Test
    void when_a_candidate_gets_no_votes_then_it_raises_the_term_only_once() throws Exception {
        peers.restart(Duration.ofMillis(10));
        peers.ignoreMessages();
        peers.append(1, "b", 0, 0, 0, List.of());

        for (int term = 1; term <= 100; term++) {
            assertThat(peers.node().status().term()).isEqualTo(term);
            peers.transferLeadership(term);
            await().pollInterval(Duration.ofMillis(5))
                    .atMost(Group.PATIENCE)
                    .until(() -> peers.node().status().role() == RaftRole.FOLLOWER);
        }
    }

    @Test
    void when_votes_take_longer_than_the_election_timeout_then_the_candidate_waits_longer_and_wins() throws Exception {
        List<RaftRequest> received = peers.voteAfter(Duration.ofMillis(300));
        peers.restart(Duration.ofMillis(100));

        await().atMost(Group.PATIENCE).until(() -> received.stream().anyMatch(AppendRequest.class::isInstance));
    }

    @Test
    void when_a_node_is_a_candidate_then_it_grants_no_pre_vote() {
        peers.ignoreMessages();
        assertThat(peers.preVote(0, "c", 0, 0)).isTrue();

        peers.transferLeadership(1);

        assertThat(peers.preVote(2, "c", 0, 0)).isFalse();
    }

    /** The library alone would depose the leader that it has just elected. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void when_a_node_votes_for_another_while_it_asks_for_pre_votes_then_it_starts_no_election(boolean knowsTerm)
            throws Exception {
        if (knowsTerm) {
            peers.append(1, "c", 9, 1, 0, List.of());
        }
        CompletableFuture<Boolean> mayRespond = new CompletableFuture<>();
        List<RaftRequest> received = peers.grantOnePreVote(mayRespond);
        peers.restart(Duration.ofSeconds(1));
        await().atMost(Group.PATIENCE).until(() -> !received.isEmpty());
        assertThat(peers.vote(1, "c", 0, 0)).isTrue();

        mayRespond.complete(true);

        await().atMost(Group.PATIENCE).until(() -> received.size() > 1);
        assertThat(received).hasOnlyElementsOfType(PollRequest.class);
        assertThat(peers.node().status().term()).isEqualTo(1);
    }

    @Test
    void when_a_term_is_implausible_then_the_message_is_rejected() {
        peers.append(5, "b", 0, 0, 0, List.of());

        assertThatThrownBy(() -> peers.vote(Long.MAX_VALUE, "c", 0, 0)).hasStackTraceContaining("too far above");

        assertThat(peers.node().status().term()).isEqualTo(5);
    }

    @Test
    void when_a_heartbeat_verifies_no_entry_then_entries_of_an_old_term_are_not_committed() {
        peers.append(1, "b", 0, 0, 0, ForgedPeers.commands(1, 1, 5));

        peers.append(2, "c", 3, 1, 100, List.of());

        awaitApplied(3);
        assertThat(peers.node().status().commitIndex()).isEqualTo(3);
    }

    @Test
    void when_entries_follow_one_that_the_node_does_not_have_then_they_are_rejected() {
        Response response = peers.append(3, "b", 100, 3, 105, ForgedPeers.commands(3, 101, 5));

        assertThat(response).isEqualTo(new Response(3, false, 0));
        assertThat(peers.node().status().commitIndex()).isZero();
    }

    @Test
    void when_entries_conflict_then_they_are_replaced_and_only_the_new_ones_are_applied() throws Exception {
        peers.append(1, "b", 0, 0, 0, ForgedPeers.commands(1, 1, 20));
        peers.restart();

        peers.append(2, "c", 10, 1, 5, ForgedPeers.commands(2, 11, 10));
        peers.append(2, "c", 20, 2, 20, List.of());

        awaitApplied(20);
        assertThat(peers.applied().subList(0, 10)).allMatch(command -> command.startsWith("t1"));
        assertThat(peers.applied().subList(10, 20)).allMatch(command -> command.startsWith("t2"));
    }

    @Test
    void when_a_leader_sends_its_first_entries_again_then_the_later_ones_stay() {
        peers.append(1, "b", 0, 0, 0, ForgedPeers.commands(1, 1, 50));

        assertThat(peers.append(1, "b", 0, 0, 0, ForgedPeers.commands(1, 1, 10)))
                .isEqualTo(new Response(1, true, 10));

        assertThat(peers.vote(2, "c", 10, 1))
                .as("candidate without acknowledged entries")
                .isFalse();
        assertThat(peers.vote(3, "c", 50, 1)).isTrue();
    }

    @Test
    void when_a_committed_entry_is_sent_with_another_term_then_the_node_stops() {
        peers.append(1, "b", 0, 0, 5, ForgedPeers.commands(1, 1, 5));
        awaitApplied(5);

        Response response = peers.append(2, "c", 3, 1, 5, ForgedPeers.commands(2, 4, 2));

        assertThat(response.isOk()).isFalse();
        assertThat(peers.stops()).singleElement().asString().startsWith("11 the leader c has another entry 4");
        assertThat(peers.applied()).allMatch(command -> command.startsWith("t1"));
    }

    @Test
    void when_a_snapshot_is_already_applied_then_it_is_not_installed() throws Exception {
        peers.append(1, "b", 0, 0, 20, ForgedPeers.commands(1, 1, 20));
        awaitApplied(20);

        assertThat(peers.install(1, "b", 20, new byte[] {1, 2, 3}).isOk()).isTrue();
        peers.restart();
        peers.append(1, "b", 20, 1, 20, List.of());

        awaitApplied(20);
    }

    @Test
    void when_a_node_only_has_a_snapshot_then_it_compares_candidates_with_it() {
        peers.install(5, "b", 100, ForgedPeers.snapshot(100, 5, "one", "two"));
        awaitApplied(2);

        assertThat(peers.vote(6, "c", 99, 5)).isFalse();
        assertThat(peers.vote(7, "c", 200, 4)).isFalse();
        assertThat(peers.vote(8, "c", 100, 5)).isTrue();
        assertThat(peers.append(8, "c", 100, 5, 101, ForgedPeers.commands(8, 101, 1))
                        .isOk())
                .isTrue();
        awaitApplied(3);
    }

    /** The library alone would queue a task for each of these entries. */
    @Test
    void when_an_empty_node_installs_a_snapshot_with_a_high_index_then_it_continues_there() {
        long index = 20_000_000;
        peers.install(1, "b", index, ForgedPeers.snapshot(index, 1, "one"));
        peers.append(1, "b", index, 1, index + 1, ForgedPeers.commands(1, 7, 1));

        awaitApplied(2);
        assertThat(peers.applied()).containsExactly("one", "t1n7");
    }

    @Test
    void when_the_parts_of_a_snapshot_are_of_two_leaders_then_it_is_rejected_until_all_are_of_one() {
        byte[] old = ForgedPeers.snapshot(100, 1, "first leader", "x".repeat(1000));
        byte[] other = ForgedPeers.snapshot(100, 1, "other leader", "y".repeat(1000));
        int half = old.length / 2;

        assertThat(peers.install(1, "b", 100, 0, false, Arrays.copyOf(old, half))
                        .isOk())
                .isTrue();
        assertThat(peers.install(2, "c", 100, 1, true, Arrays.copyOfRange(other, half, other.length))
                        .isOk())
                .isFalse();
        assertThat(peers.install(2, "c", 100, 0, false, Arrays.copyOf(other, half))
                        .isOk())
                .isTrue();
        assertThat(peers.install(2, "c", 100, 1, true, Arrays.copyOfRange(other, half, other.length))
                        .isOk())
                .isTrue();

        awaitApplied(2);
        assertThat(peers.applied().get(0)).isEqualTo("other leader");
    }

    /** The library alone would stay a candidate, or a leader, in a term that it did not win. */
    @Test
    void when_the_first_message_of_a_new_leader_is_a_snapshot_then_a_candidate_follows_it() {
        peers.append(1, "b", 0, 0, 0, List.of());
        peers.transferLeadership(1);
        await().atMost(Group.PATIENCE).until(() -> peers.node().status().term() == 2);

        peers.install(7, "b", 50, ForgedPeers.snapshot(50, 7, "one"));

        awaitApplied(1);
        assertThat(peers.node().status())
                .extracting(RaftStatus::role, RaftStatus::term, RaftStatus::leaderOrNull)
                .containsExactly(RaftRole.FOLLOWER, 7L, "b");
    }

    @Test
    void when_a_leader_is_active_then_pre_votes_are_rejected() {
        assertThat(peers.preVote(1, "c", 0, 0)).isTrue();

        peers.append(1, "b", 0, 0, 0, List.of());

        assertThat(peers.preVote(1, "c", 0, 0)).isFalse();
    }

    @Test
    void when_a_member_list_is_truncated_then_the_previous_one_is_in_effect_again() {
        List<GroupMember> before = peers.node().members();
        peers.append(1, "b", 0, 0, 0, ForgedPeers.commands(1, 1, 3));
        peers.append(1, "b", 3, 1, 0, List.of(ForgedPeers.members(1, "", "a", "b", "c", "d")));
        assertThat(peers.node().members()).hasSize(4);

        peers.append(2, "c", 3, 1, 0, ForgedPeers.commands(2, 4, 1));

        assertThat(peers.node().members()).isEqualTo(before);
    }

    @Test
    void when_a_member_list_is_not_committed_then_it_is_in_effect_also_after_a_restart() throws Exception {
        peers.append(1, "b", 0, 0, 0, List.of(ForgedPeers.members(1, "", "a", "b", "c", "d")));
        peers.restart();

        assertThat(peers.node().members()).extracting(GroupMember::id).containsExactly("a", "b", "c", "d");
    }

    /** The candidate counts with its own member list; this node's may be older. */
    @Test
    void when_a_node_or_the_candidate_is_no_voter_in_its_list_then_it_still_votes() throws Exception {
        peers.append(1, "b", 0, 0, 1, List.of(ForgedPeers.members(1, "a", "a", "b", "c")));

        assertThat(peers.vote(2, "new", 0, 0)).as("short log").isFalse();
        assertThat(peers.vote(3, "new", 2, 2)).isTrue();
        assertThat(peers.vote(3, "b", 2, 2)).as("second vote").isFalse();
        peers.restart();
        assertThat(peers.vote(3, "b", 2, 2)).as("second vote after a restart").isFalse();
    }

    @Test
    void when_the_newest_list_gives_a_node_no_vote_then_it_starts_no_election() {
        peers.append(1, "b", 0, 0, 0, List.of(ForgedPeers.members(1, "a", "a", "b", "c")));
        peers.transferLeadership(1);
        await().during(Duration.ofSeconds(1))
                .atMost(Patience.seconds(10))
                .until(() -> peers.node().status().term() == 1);

        peers.append(2, "b", 0, 0, 0, List.of(ForgedPeers.members(2, "", "a", "b", "c")));
        peers.transferLeadership(2);

        await().atMost(Group.PATIENCE).until(() -> peers.node().status().term() == 3);
    }

    /** Otherwise, two majorities without a common member are possible (Ongaro, raft-dev, 2015). */
    @Test
    void when_a_new_leader_has_not_committed_an_entry_of_its_term_then_it_changes_no_members() {
        peers.followWithoutEntries();
        peers.append(1, "b", 0, 0, 0, List.of());
        peers.transferLeadership(1);
        await().atMost(Group.PATIENCE).until(() -> peers.node().status().isLeader());

        CommitOutcome outcome = peers.node()
                .changeMembers(new MemberChange.Remove("c"), Duration.ofSeconds(5))
                .join();

        assertThat(outcome)
                .isInstanceOfSatisfying(
                        CommitOutcome.Rejected.class,
                        rejected -> assertThat(rejected.reason()).isEqualTo(CommitOutcome.Reason.UNAVAILABLE));
    }

    /** The first response gives a new leader its majority. The second can be a moment later. */
    @Test
    void when_a_member_had_no_time_to_respond_to_a_new_leader_then_a_change_that_needs_it_waits() {
        CompletableFuture<Boolean> mayRespond = new CompletableFuture<>();
        peers.follow(0);
        peers.followOnOther(mayRespond);
        lead();

        CompletableFuture<CommitOutcome> outcome =
                peers.node().changeMembers(new MemberChange.Remove("b"), Group.PATIENCE);

        await().during(Duration.ofMillis(300))
                .atMost(Group.PATIENCE)
                .until(() -> !outcome.isDone() && peers.node().members().size() == 3);
        mayRespond.complete(true);
        assertThat(outcome).succeedsWithin(Group.PATIENCE).isInstanceOf(CommitOutcome.Committed.class);
    }

    @Test
    void when_a_leader_is_deposed_while_it_is_to_be_removed_then_the_change_waits_for_the_next_leader() {
        peers.follow(0);
        lead();
        CompletableFuture<CommitOutcome> outcome =
                peers.node().changeMembers(new MemberChange.Remove("a"), Duration.ofSeconds(4));

        peers.vote(3, "c", 1, 2);

        assertThat(outcome)
                .succeedsWithin(Group.PATIENCE)
                .isInstanceOfSatisfying(
                        CommitOutcome.Rejected.class,
                        rejected -> assertThat(rejected.reason()).isEqualTo(CommitOutcome.Reason.UNAVAILABLE));
    }

    /** If messages only get through in one direction, its heartbeats would keep the others from electing a leader. */
    @Test
    void when_a_leader_receives_no_responses_then_it_stops_sending_heartbeats() throws Exception {
        peers.restart(Duration.ofMillis(100));
        peers.followWithoutEntries();
        await().atMost(Group.PATIENCE).until(() -> peers.node().status().isLeader());

        List<RaftRequest> received = peers.ignoreMessages();

        await().atMost(Group.PATIENCE)
                .until(() -> !received.isEmpty() && received.get(received.size() - 1) instanceof PollRequest);
    }

    @Test
    void when_a_leader_can_commit_nothing_more_then_it_reports_no_quorum_before_it_steps_down() throws Exception {
        peers.restart(Duration.ofMillis(500));
        peers.follow(0);
        await().atMost(Group.PATIENCE).until(() -> peers.node().status().isLeader());
        await().atMost(Group.PATIENCE).until(() -> peers.node().status().hasQuorum());
        long term = peers.node().status().term();

        peers.rejectEntries();
        peers.node().append("one".getBytes(StandardCharsets.UTF_8), Group.PATIENCE);
        RaftStatus status = await().atMost(Group.PATIENCE).until(peers.node()::status, now -> !now.hasQuorum());

        assertThat(status).extracting(RaftStatus::isLeader, RaftStatus::term).containsExactly(true, term);
    }

    @Test
    void when_another_group_does_not_have_the_node_then_it_stays_in_its_own() {
        AtomicInteger requests = peers.identify(new NodeIdentity(
                State.MEMBER,
                new NodeIdentity.Group(1, 8),
                new LogPosition(100, 9),
                new MemberList(50, new TreeMap<>())));

        await().atMost(Group.PATIENCE).until(() -> requests.get() >= 3);

        assertThat(peers.node().membershipStatus().state()).isEqualTo(State.MEMBER);
    }

    /** An operator who was told that it failed does not expect another leader later. */
    @Test
    void when_a_transfer_has_failed_then_the_leader_does_not_continue_it() throws Exception {
        peers.restart(Duration.ofMillis(500));
        peers.follow(0);
        await().atMost(Group.PATIENCE).until(() -> peers.node().status().hasQuorum());
        long index = peers.node().status().commitIndex();
        peers.rejectEntries();
        CompletableFuture<CommitOutcome> write = peers.node().append(new byte[1], Group.PATIENCE);
        assertThat(peers.node().transferLeadership("b", Group.PATIENCE)).failsWithin(Group.PATIENCE);

        List<RaftRequest> received = peers.follow(index);

        assertThat(write).succeedsWithin(Group.PATIENCE).isInstanceOf(CommitOutcome.Committed.class);
        await().during(Duration.ofMillis(500))
                .atMost(Patience.seconds(10))
                .until(() -> received.stream().noneMatch(TransferRequest.class::isInstance));
    }

    /** Otherwise, it would report that it leads with a quorum, and no write would ever end. */
    @Test
    void when_a_leader_can_commit_nothing_then_it_reports_no_quorum_and_steps_down() throws Exception {
        peers.restart(Duration.ofMillis(100));
        peers.followWithoutEntries();
        await().atMost(Group.PATIENCE).until(() -> peers.node().status().isLeader());
        long term = peers.node().status().term();

        assertThat(peers.node().status().hasQuorum()).isFalse();

        await().atMost(Group.PATIENCE).until(() -> peers.node().status().term() > term);
    }

    /** Returns a list that receives the number of applied commands at each gap. */
    private List<Integer> recordGaps() {
        List<Integer> gaps = new CopyOnWriteArrayList<>();
        peers.node().onGap(() -> gaps.add(peers.applied().size()));
        return gaps;
    }

    @Test
    void when_a_follower_stays_in_contact_then_only_a_snapshot_is_a_gap() {
        List<Integer> gaps = recordGaps();
        peers.append(1, "b", 0, 0, 1, ForgedPeers.commands(1, 1, 1));
        awaitApplied(1);

        peers.install(1, "b", 100, ForgedPeers.snapshot(100, 1, "one", "two"));

        awaitApplied(2);
        assertThat(gaps).containsExactly(1);
    }

    @Test
    void when_a_heartbeat_ends_a_silence_then_the_gap_is_reported_without_waiting_for_an_entry() throws Exception {
        Duration timeout = Duration.ofMillis(200);
        peers.restart(timeout);
        peers.ignoreMessages();
        List<Integer> gaps = recordGaps();
        await().atMost(Group.PATIENCE)
                .until(() -> peers.node().status().lastContact().compareTo(timeout) > 0);

        peers.append(1, "b", 0, 0, 0, List.of());

        assertThat(gaps).containsExactly(0);
    }

    @Test
    void when_a_node_becomes_the_leader_after_a_silence_then_the_responses_of_a_majority_end_the_gap()
            throws Exception {
        peers.ignoreMessages();
        peers.restart(Duration.ofMillis(200));
        List<Integer> gaps = recordGaps();

        peers.followWithoutEntries();

        await().atMost(Group.PATIENCE).until(() -> !gaps.isEmpty());
        assertThat(peers.node().status().lastApplied()).isZero();
    }

    /** A new leader may not know yet what its predecessor committed. */
    @Test
    void when_a_new_leader_has_committed_nothing_then_the_state_does_not_count_as_current() {
        peers.append(1, "b", 0, 0, 5, ForgedPeers.commands(1, 1, 5));
        awaitApplied(5);
        Duration old = Duration.ofMillis(300);
        await().atMost(Patience.seconds(10))
                .until(() -> peers.node().status().lastContact().compareTo(old) > 0);

        peers.append(2, "c", 5, 1, 5, List.of());
        assertThat(peers.node().status().lastContact()).isGreaterThan(old);
        peers.append(2, "c", 5, 1, 10, ForgedPeers.commands(1, 6, 5));
        awaitApplied(10);
        assertThat(peers.node().status().lastContact()).isGreaterThan(old);
        long sent = System.nanoTime();
        peers.append(2, "c", 10, 1, 11, ForgedPeers.commands(2, 11, 1));
        awaitApplied(11);
        assertThat(peers.node().status().lastContact()).isLessThan(Duration.ofNanos(System.nanoTime() - sent));
    }

    /** Others may have committed entries that it does not have. */
    @Test
    void when_a_node_leads_and_commits_nothing_then_its_state_does_not_count_as_current() throws Exception {
        peers.restart(Duration.ofMillis(100));
        peers.followWithoutEntries();
        await().atMost(Group.PATIENCE).until(() -> peers.node().status().isLeader());

        await().atMost(Group.PATIENCE)
                .until(() -> peers.node().status().lastContact().toSeconds() >= 4);
    }

    /** The library alone would believe that the member still has it. */
    @Test
    void when_a_member_lost_the_snapshot_then_the_leader_sends_it_again() throws Exception {
        peers.install(1, "b", 50, ForgedPeers.snapshot(50, 1, "one"));
        peers.restart(Duration.ofMillis(100));

        List<RaftRequest> received = peers.followWithoutEntries();

        await().atMost(Group.PATIENCE)
                .until(() -> received.stream()
                                .filter(InstallRequest.class::isInstance)
                                .count()
                        > 1);
    }

    /**
     * The library alone would restart the transfer, and a distant member would get no snapshot while masters keep
     * changing.
     */
    @Test
    void when_there_is_a_newer_snapshot_between_two_parts_then_the_transfer_continues() throws Exception {
        String text = "x".repeat(60_000);
        byte[] snapshot =
                ForgedPeers.snapshot(50, 1, Collections.nCopies(40, text).toArray(String[]::new));
        peers.install(1, "b", 50, snapshot);
        peers.restart(Duration.ofMillis(500));
        peers.follow(50);

        List<InstallRequest> parts = peers.installOnOther(() -> peers.node()
                .append(new byte[1], Group.PATIENCE)
                .thenCompose(committed -> peers.node().takeSnapshot()));

        await().atMost(Group.PATIENCE).until(() -> parts.size() >= 3);
        assertThat(peers.node().status().snapshotIndex()).isGreaterThan(50);
        assertThat(List.copyOf(parts).subList(0, 3))
                .extracting(InstallRequest::snapshotIndex, InstallRequest::chunkOffset)
                .containsExactly(tuple(50L, 0), tuple(50L, 1), tuple(50L, 2));
    }

    @Test
    void when_entries_are_sent_again_that_are_only_in_the_snapshot_then_they_are_accepted() {
        peers.install(1, "b", 50, ForgedPeers.snapshot(50, 1, "one"));

        Response response = peers.append(1, "b", 10, 1, 10, ForgedPeers.commands(1, 11, 2));

        assertThat(response.isOk()).isTrue();
        assertThat(peers.append(1, "b", 50, 1, 51, ForgedPeers.commands(1, 51, 1))
                        .isOk())
                .isTrue();
        awaitApplied(2);
    }
}
