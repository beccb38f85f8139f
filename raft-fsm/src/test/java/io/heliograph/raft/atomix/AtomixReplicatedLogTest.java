package io.heliograph.raft.atomix;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.heliograph.raft.CommitOutcome;
import io.heliograph.raft.CommitOutcome.Committed;
import io.heliograph.raft.CommitOutcome.Reason;
import io.heliograph.raft.CommitOutcome.Rejected;
import io.heliograph.raft.CommitOutcome.Unknown;
import io.heliograph.raft.MemberChange;
import io.heliograph.raft.RaftRole;
import io.heliograph.raft.RaftStatus;
import io.heliograph.raft.RequestFailedException;
import io.heliograph.raft.atomix.log.DurableLog;
import io.heliograph.raft.atomix.log.RaftDirectory;
import io.heliograph.raft.atomix.log.VoteRecord;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@Execution(ExecutionMode.CONCURRENT)
@Tag("raft")
class AtomixReplicatedLogTest {

    @TempDir
    Path directory;

    private static void awaitCommands(Group group, String id, List<String> expected) {
        await().atMost(Group.PATIENCE)
                .untilAsserted(
                        () -> assertThat(group.recorders.get(id).commands).isEqualTo(expected));
    }

    private static List<String> numbered(int from, int to) {
        return IntStream.range(from, to).mapToObj(i -> "c" + i).toList();
    }

    @Test
    void when_leader_appends_then_every_node_applies_in_order() throws Exception {
        try (Group group = new Group(directory, "a", "b", "c").startAll()) {
            numbered(0, 20).forEach(group::append);

            for (String id : group.addresses.keySet()) {
                awaitCommands(group, id, numbered(0, 20));
            }
            assertThat(group.stops.stops).isEmpty();
        }
    }

    @Test
    void when_a_command_is_committed_then_followers_apply_it_without_waiting_for_a_heartbeat() throws Exception {
        try (Group group = new Group(directory, "a", "b", "c")) {
            group.electionTimeout = Duration.ofSeconds(4);
            group.startAll();
            group.append("first");
            List<Long> millis = new ArrayList<>();
            for (int i = 0; i < 9; i++) {
                String command = "command " + i;
                group.append(command);
                long committed = System.nanoTime();
                await().atMost(Group.PATIENCE)
                        .pollInterval(Duration.ofMillis(5))
                        .until(() ->
                                group.recorders.values().stream().allMatch(each -> each.commands.contains(command)));
                millis.add(Duration.ofNanos(System.nanoTime() - committed).toMillis());
            }

            // a heartbeat comes every 800 ms
            assertThat(millis.stream().sorted().toList().get(4))
                    .as(millis.toString())
                    .isLessThan(200);
        }
    }

    @Test
    void when_one_node_is_the_whole_group_then_it_leads_and_keeps_its_log_over_a_restart() throws Exception {
        try (Group group = new Group(directory, "a").startAll()) {
            numbered(0, 5).forEach(group::append);
            group.stop("a");
            group.start("a");
            numbered(5, 7).forEach(group::append);

            awaitCommands(group, "a", numbered(0, 7));
        }
    }

    @Test
    void when_a_follower_appends_then_it_has_applied_the_command_when_the_outcome_is_known() throws Exception {
        try (Group group = new Group(directory, "a", "b", "c").startAll()) {
            String follower = group.awaitFollower();
            for (String command : numbered(0, 20)) {
                CommitOutcome outcome = appendOn(group, follower, command);

                assertThat(outcome).isInstanceOf(Committed.class);
                assertThat(group.recorders.get(follower).commands).endsWith(command);
            }
            assertThat(group.recorders.get(follower).commands).isEqualTo(numbered(0, 20));
        }
    }

    private static CommitOutcome appendOn(Group group, String id, String command) {
        return group.logs
                .get(id)
                .append(command.getBytes(StandardCharsets.UTF_8), group.electionTimeout.multipliedBy(10))
                .join();
    }

    @Test
    void when_the_leader_dies_then_a_follower_holds_a_write_until_the_next_leader_is_elected() throws Exception {
        try (Group group = new Group(directory, "a", "b", "c").startAll()) {
            group.append("before");
            String follower = group.awaitFollower();
            String leader = group.awaitLeader();
            group.stop(leader);
            // a request on the connection that is being closed has an unknown outcome
            await().atMost(Group.PATIENCE)
                    .until(() -> group.logs
                            .get(follower)
                            .send(leader, "any", new byte[0], Duration.ofSeconds(1))
                            .handle((response, failure) -> RequestFailedException.in(failure) != null)
                            .join());

            assertThat(appendOn(group, follower, "after")).isInstanceOf(Committed.class);
            awaitCommands(group, follower, List.of("before", "after"));
        }
    }

    @Test
    void when_there_is_no_leader_then_a_follower_rejects_a_write_in_time() throws Exception {
        try (Group group = new Group(directory, "a", "b", "c").startAll()) {
            group.append("before");
            String follower = group.awaitFollower();
            List.copyOf(group.addresses.keySet()).stream()
                    .filter(id -> !id.equals(follower))
                    .forEach(group::stop);
            await().atMost(Group.PATIENCE)
                    .until(() -> group.logs.get(follower).status().leader().isEmpty());

            CommitOutcome outcome = group.logs
                    .get(follower)
                    .append(new byte[] {1}, Duration.ofSeconds(1))
                    .join();

            assertThat(outcome).isInstanceOfSatisfying(Rejected.class, rejected -> {
                assertThat(rejected.reason()).isEqualTo(Reason.UNAVAILABLE);
                assertThat(rejected.message()).contains("no leader within 1000 ms");
            });
        }
    }

    @Test
    void when_the_leader_dies_before_it_responds_then_the_outcome_is_unknown() throws Exception {
        try (Group group = new Group(directory, "a", "b", "c").startAll()) {
            group.append("before");
            String leader = group.awaitSettled();
            String follower = group.awaitFollower();
            CountDownLatch applying = group.recorders.get(leader).block();
            CompletableFuture<CommitOutcome> outcome =
                    group.logs.get(follower).append(new byte[] {'x'}, Duration.ofSeconds(5));
            assertThat(applying.await(Patience.seconds(10).toSeconds(), TimeUnit.SECONDS))
                    .isTrue();

            group.stop(leader);

            assertThat(outcome.get(Patience.seconds(10).toSeconds(), TimeUnit.SECONDS))
                    .isInstanceOf(Unknown.class);
            awaitCommands(group, follower, List.of("before", "x"));
        }
    }

    @Test
    void when_the_result_is_too_large_for_a_response_then_the_command_is_not_sent_again() throws Exception {
        try (Group group = new Group(directory, "a", "b", "c").startAll()) {
            String leader = group.awaitSettled();
            String follower = group.awaitFollower();
            group.recorders.get(leader).resultBytes = 10 * 1024 * 1024;

            assertThat(appendOn(group, follower, "large")).isInstanceOf(Unknown.class);

            group.recorders.get(leader).resultBytes = 0;
            group.append("after");
            awaitCommands(group, follower, List.of("large", "after"));
        }
    }

    @Test
    void when_a_follower_is_removed_while_it_writes_then_no_committed_write_is_reported_as_rejected() throws Exception {
        try (Group group = new Group(directory, "a", "b", "c").startAll()) {
            String leader = group.awaitSettled();
            String follower = group.awaitFollower();
            Map<String, CompletableFuture<CommitOutcome>> writes = new LinkedHashMap<>();
            CompletableFuture<CommitOutcome> removal = new CompletableFuture<>();
            for (int i = 0; i < 1_000; i++) {
                String command = Integer.toString(i);
                writes.put(
                        command,
                        group.logs
                                .get(follower)
                                .append(command.getBytes(StandardCharsets.UTF_8), Duration.ofSeconds(2)));
                if (i == 100) {
                    writes.get("0").join(); // otherwise, the removal can overtake all writes
                    removal = group.logs
                            .get(leader)
                            .changeMembers(new MemberChange.Remove(follower), Duration.ofSeconds(5));
                }
            }

            assertThat(removal.join()).isInstanceOf(Committed.class);
            Map<String, CommitOutcome> outcomes = new LinkedHashMap<>();
            writes.forEach((command, outcome) -> outcomes.put(command, outcome.join()));
            group.append("end");
            List<String> commands = group.recorders.get(leader).commands;
            outcomes.forEach((command, outcome) -> {
                if (!(outcome instanceof Unknown)) {
                    assertThat(commands.contains(command))
                            .as("%s: %s", command, outcome)
                            .isEqualTo(outcome instanceof Committed);
                }
            });
            assertThat(outcomes.values()).hasAtLeastOneElementOfType(Committed.class);
        }
    }

    @Test
    void when_a_follower_has_caught_up_then_it_has_applied_what_was_committed_and_nothing_was_appended()
            throws Exception {
        try (Group group = new Group(directory, "a", "b", "c").startAll()) {
            long index = group.append("before");
            AtomixReplicatedLog follower = group.logs.get(group.awaitFollower());

            assertThat(follower.catchUp(Duration.ofSeconds(5)).join()).isEqualTo(index);

            assertThat(follower.status().lastApplied()).isEqualTo(index);
        }
    }

    @Test
    void when_a_node_is_the_only_voter_then_it_leads_without_waiting_for_a_timeout() throws Exception {
        try (Group group = new Group(directory, "a")) {
            group.electionTimeout = Group.PATIENCE.multipliedBy(2);
            group.startAll();
            group.append("first");
            group.stop("a");
            group.start("a");
            group.append("second");
            awaitCommands(group, "a", List.of("first", "second"));
        }
    }

    @Test
    void when_command_is_larger_than_an_entry_then_it_is_refused_and_the_next_one_works() throws Exception {
        try (Group group = new Group(directory, "a", "b", "c").startAll()) {
            String follower = group.awaitFollower();

            CommitOutcome outcome = group.logs
                    .get(follower)
                    .append(new byte[DurableLog.MAX_COMMAND_BYTES + 1], Duration.ofSeconds(2))
                    .join();

            assertThat(outcome)
                    .isInstanceOfSatisfying(
                            Rejected.class,
                            rejected -> assertThat(rejected.reason()).isEqualTo(Reason.TOO_LARGE));
            group.append("after");
            awaitCommands(group, "a", List.of("after"));
        }
    }

    @Test
    void when_majority_is_gone_then_append_ends_unknown_or_rejected_in_time_and_works_again_later() throws Exception {
        try (Group group = new Group(directory, "a", "b", "c").startAll()) {
            group.append("before");
            String leader = group.awaitLeader();
            List<String> others = group.addresses.keySet().stream()
                    .filter(id -> !id.equals(leader))
                    .toList();
            others.forEach(group::stop);

            long started = System.nanoTime();
            CommitOutcome outcome = group.logs
                    .get(leader)
                    .append(new byte[] {'x'}, Duration.ofSeconds(2))
                    .join();

            assertThat(outcome).isNotInstanceOf(CommitOutcome.Committed.class);
            assertThat(Duration.ofNanos(System.nanoTime() - started)).isLessThan(Duration.ofSeconds(4));
            await().atMost(Group.PATIENCE)
                    .until(() -> !group.logs.get(leader).status().hasQuorum());
            for (String id : others) {
                group.start(id);
            }
            group.append("after");
            for (String id : group.addresses.keySet()) {
                await().atMost(Group.PATIENCE)
                        .until(() -> group.recorders.get(id).commands.contains("after"));
            }
        }
    }

    @Test
    void when_a_follower_is_alone_then_the_time_since_its_last_contact_grows() throws Exception {
        try (Group group = new Group(directory, "a", "b", "c").startAll()) {
            String follower = group.awaitFollower();
            AtomixReplicatedLog log = group.logs.get(follower);
            assertThat(log.status().hasQuorum()).isTrue();
            assertThat(log.status().lastContact()).isLessThan(group.electionTimeout.multipliedBy(2));

            List.copyOf(group.addresses.keySet()).stream()
                    .filter(id -> !id.equals(follower))
                    .forEach(group::stop);
            long alone = System.nanoTime();

            // its own elections do not count as contact; the first one starts at least an election timeout after the
            // last heartbeat
            Duration silence = group.electionTimeout.multipliedBy(5);
            await().atMost(Group.PATIENCE)
                    .until(() -> System.nanoTime() - alone
                            > silence.plus(group.electionTimeout.dividedBy(2)).toNanos());
            assertThat(log.status().hasQuorum()).isFalse();
            assertThat(log.status().lastContact()).isGreaterThanOrEqualTo(silence);
        }
    }

    /** Otherwise, it would accept writes with an unknown outcome until its next check. */
    @Test
    void when_a_leader_has_lost_its_majority_then_it_never_reports_that_it_leads() throws Exception {
        try (Group group = new Group(directory, "a", "b", "c").startAll()) {
            String leader = group.awaitSettled();
            AtomixReplicatedLog log = group.logs.get(leader);
            long connected = System.nanoTime();
            List.copyOf(group.addresses.keySet()).stream()
                    .filter(id -> !id.equals(leader))
                    .forEach(group::stop);

            RaftStatus at = log.status();
            while (at.hasQuorum()) {
                at = log.status();
            }
            assertThat(at.lastContact())
                    .isBetween(
                            group.electionTimeout.multipliedBy(2),
                            Duration.ofNanos(System.nanoTime() - connected).plus(group.electionTimeout));

            assertThat(at.role()).isNotEqualTo(RaftRole.LEADER);
            assertThat(at.leader()).isEmpty();
            assertThat(log.append(new byte[] {'x'}, Duration.ofSeconds(2)).join())
                    .isInstanceOfSatisfying(
                            Rejected.class,
                            rejected -> assertThat(rejected.reason()).isEqualTo(Reason.UNAVAILABLE));
        }
    }

    @Test
    void when_a_snapshot_is_requested_then_its_file_exists_and_a_restart_replays_nothing_older() throws Exception {
        try (Group group = new Group(directory, "a", "b", "c").startAll()) {
            numbered(0, 10).forEach(group::append);
            String id = group.awaitFollower();
            awaitCommands(group, id, numbered(0, 10));

            long index = group.logs.get(id).takeSnapshot().get();

            RaftStatus status = group.logs.get(id).status();
            assertThat(index).isEqualTo(status.snapshotIndex()).isEqualTo(status.lastApplied());
            assertThat(group.directoryOf(id).resolve("snapshot")).exists();
            group.stop(id);
            group.start(id);
            assertThat(group.recorders.get(id).restores).isEqualTo(1);
            group.append("c10");
            awaitCommands(group, id, numbered(0, 11));
        }
    }

    @Test
    void when_follower_is_wiped_twice_and_the_log_is_compacted_then_the_same_leader_sends_it_the_snapshot()
            throws Exception {
        try (Group group = new Group(directory, "a", "b", "c")) {
            // on a busy machine, the same leader must send the snapshot twice
            group.electionTimeout = Duration.ofSeconds(3);
            group.startAll();
            numbered(0, 50).forEach(group::append);
            String leader = group.awaitLeader();
            String wiped = group.awaitFollower();
            for (AtomixReplicatedLog log : group.logs.values()) {
                log.takeSnapshot().get();
            }

            for (int round = 0; round < 2; round++) {
                group.stop(wiped);
                group.wipe(wiped);
                group.start(wiped);
                String last = "round" + round;
                group.append(last);
                await().atMost(Group.PATIENCE)
                        .until(() -> group.recorders.get(wiped).commands.contains(last));
                assertThat(group.recorders.get(wiped).commands).isEqualTo(group.recorders.get(leader).commands);
                assertThat(group.recorders.get(wiped).restores).isEqualTo(1);
            }
            assertThat(group.awaitLeader()).isEqualTo(leader);
            assertThat(group.stops.stops).isEmpty();
        }
    }

    @Test
    void when_follower_waits_at_a_barrier_then_it_has_applied_what_was_committed_before() throws Exception {
        try (Group group = new Group(directory, "a", "b", "c").startAll()) {
            String follower = group.awaitFollower();
            numbered(0, 10).forEach(group::append);

            group.logs.get(follower).barrier(Duration.ofSeconds(5)).get();

            assertThat(group.recorders.get(follower).commands).isEqualTo(numbered(0, 10));
        }
    }

    @Test
    void when_leadership_is_transferred_then_the_other_node_leads() throws Exception {
        try (Group group = new Group(directory, "a", "b", "c").startAll()) {
            group.append("before");
            String leader = group.awaitLeader();
            String next = group.awaitFollower();

            group.logs
                    .get(leader)
                    .transferLeadership(next, Duration.ofSeconds(5))
                    .get();

            await().atMost(Group.PATIENCE).until(() -> group.awaitLeader().equals(next));
        }
    }

    @Test
    void when_leadership_is_transferred_under_load_then_every_write_has_a_known_outcome() throws Exception {
        try (Group group = new Group(directory, "a", "b", "c").startAll()) {
            group.append("before");
            List<CompletableFuture<CommitOutcome>> outcomes = new ArrayList<>();
            for (int transfer = 0; transfer < 5; transfer++) {
                String next = group.awaitFollower();
                AtomixReplicatedLog leader = group.logs.get(group.awaitLeader());
                // the other follower passes the request on
                String any = group.logs.keySet().stream()
                        .filter(id -> !id.equals(next))
                        .skip(transfer % 2)
                        .findFirst()
                        .orElseThrow();
                CompletableFuture<Void> transferred =
                        group.logs.get(any).transferLeadership(next, Duration.ofSeconds(5));
                while (!transferred.isDone()) {
                    for (int i = 0; i < 10; i++) {
                        outcomes.add(leader.append(new byte[] {'x'}, Duration.ofSeconds(5)));
                    }
                    CompletableFuture.anyOf(outcomes.get(outcomes.size() - 1), transferred)
                            .get();
                }
                transferred.get();
                await().atMost(Group.PATIENCE).until(() -> group.awaitLeader().equals(next));
            }
            assertThat(outcomes)
                    .extracting(CompletableFuture::join)
                    .hasAtLeastOneElementOfType(CommitOutcome.Committed.class)
                    .doesNotHaveAnyElementsOfTypes(CommitOutcome.Unknown.class);
        }
    }

    @Test
    void when_leadership_is_transferred_to_a_dead_member_then_it_fails_soon_and_writes_continue() throws Exception {
        try (Group group = new Group(directory, "a", "b", "c").startAll()) {
            group.append("before");
            String dead = group.awaitFollower();
            AtomixReplicatedLog leader = group.logs.get(group.awaitLeader());
            group.stop(dead);
            await().atMost(Group.PATIENCE).until(() -> !leader.node().hasRecentResponse(dead));

            assertThatThrownBy(() ->
                            leader.transferLeadership(dead, Group.PATIENCE).get(1, TimeUnit.SECONDS))
                    .hasMessageContaining(dead + " does not respond");

            group.append("after");
        }
    }

    /** The caller's timeout must not leave the leader in a transfer that never ends. */
    @Test
    void when_the_caller_of_a_transfer_times_out_then_writes_continue() throws Exception {
        try (Group group = new Group(directory, "a", "b", "c").startAll()) {
            group.append("before");
            String dead = group.awaitFollower();
            AtomixReplicatedLog leader = group.logs.get(group.awaitLeader());
            group.stop(dead);

            assertThatThrownBy(() -> leader.transferLeadership(dead, Duration.ofMillis(1))
                            .join())
                    .hasCauseInstanceOf(TimeoutException.class);

            group.append("after");
        }
    }

    @Test
    void when_a_snapshot_is_large_then_an_empty_node_gets_all_its_parts() throws Exception {
        try (Group group = new Group(directory, "a", "b", "c").startAll()) {
            String text = "x".repeat(60_000);
            for (int i = 0; i < 100; i++) {
                group.append(i + text);
            }
            String wiped = group.awaitFollower();
            // every possible leader must have compacted the entries
            group.logs.values().forEach(log -> log.takeSnapshot().join());
            group.stop(wiped);
            group.wipe(wiped);

            group.start(wiped);

            await().atMost(Group.PATIENCE)
                    .until(() -> group.recorders.get(wiped).commands.size() == 100);
            assertThat(group.recorders.get(wiped).restores).isPositive();
        }
    }

    /** A snapshot takes long in a large group. */
    @Test
    void when_nothing_was_applied_since_the_last_snapshot_then_no_new_one_is_taken() throws Exception {
        try (Group group = new Group(directory, "a").startAll()) {
            group.append("one");
            long index = group.logs.get("a").takeSnapshot().join();
            group.recorders.get("a").failSnapshot = true;

            assertThat(group.logs.get("a").takeSnapshot())
                    .succeedsWithin(Group.PATIENCE)
                    .isEqualTo(index);
        }
    }

    @Test
    void when_leadership_is_transferred_to_an_unknown_node_then_the_error_says_so() throws Exception {
        try (Group group = new Group(directory, "a").startAll()) {
            assertThat(group.logs.get("a").transferLeadership("unknown", Group.PATIENCE))
                    .failsWithin(Group.PATIENCE)
                    .withThrowableThat()
                    .withMessageContaining("no voter has the id 'unknown'");
        }
    }

    /** The only other node that has the write is down. The restored node's stores contain the write's index. */
    @Test
    void when_an_old_copy_of_a_node_is_started_then_it_rejects_candidates_that_lack_the_writes_in_its_stores()
            throws Exception {
        try (Group group = new Group(directory, "a", "b", "c").startAll()) {
            group.append("first");
            group.stop("a");
            Path copy = directory.resolve("copy");
            copy(group.directoryOf("a"), copy);
            group.start("a");
            group.stop("c");
            long index = group.append("second");
            awaitCommands(group, "a", List.of("first", "second"));
            group.stop("a");
            group.stop("b");
            group.wipe("a");
            copy(copy, group.directoryOf("a"));

            group.written = Map.of(Group.GROUP.number(), index);
            group.start("a");
            group.written = Map.of();
            group.start("c");
            await().during(group.electionTimeout.multipliedBy(6))
                    .atMost(Group.PATIENCE)
                    .until(() -> group.currentLeader().isEmpty());

            group.start("b");
            group.append("third");
            awaitCommands(group, "a", List.of("first", "second", "third"));
            awaitCommands(group, "c", List.of("first", "second", "third"));
        }
    }

    private static void copy(Path from, Path to) throws IOException {
        Files.createDirectories(to);
        try (Stream<Path> files = Files.list(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(file.getFileName()));
            }
        }
    }

    @Test
    void when_the_vote_record_is_older_than_the_log_then_the_node_does_not_start() throws Exception {
        try (Group group = new Group(directory, "a").startAll()) {
            group.append("one");
            group.stop("a");
            VoteRecord.create(RaftDirectory.open(group.directoryOf("a")), 0);

            assertThatThrownBy(() -> group.start("a")).hasMessageContaining("the vote record is older than the log");
        }
    }

    @Test
    void when_apply_throws_then_the_node_fail_stops_and_the_entry_does_not_count_as_applied() throws Exception {
        try (Group group = new Group(directory, "a").startAll()) {
            group.append("fine");
            Group.Recorder recorder = group.recorders.get("a");
            recorder.failApply = true;
            long before = group.logs.get("a").status().lastApplied();

            group.logs.get("a").append(new byte[] {'x'}, Duration.ofSeconds(1)).join();

            await().atMost(Group.PATIENCE).until(() -> !group.stops.stops.isEmpty());
            assertThat(group.stops.stops)
                    .singleElement()
                    .asString()
                    .startsWith("11 cannot apply entry " + (before + 1) + ": apply fails on purpose")
                    .contains("keep the data directory", "docs/how-to/restore.md");
            assertThat(group.logs.get("a").status().lastApplied()).isEqualTo(before);
        }
    }

    @Test
    void when_taking_a_snapshot_throws_then_the_node_fail_stops() throws Exception {
        try (Group group = new Group(directory, "a").startAll()) {
            group.append("fine");
            group.recorders.get("a").failSnapshot = true;

            group.logs.get("a").takeSnapshot();

            await().atMost(Group.PATIENCE).until(() -> !group.stops.stops.isEmpty());
            assertThat(group.stops.stops)
                    .singleElement()
                    .asString()
                    .startsWith("11 cannot take a snapshot: snapshot fails on purpose");
        }
    }

    @Test
    void when_the_port_is_in_use_then_opening_fails_with_one_line() throws Exception {
        Group group = new Group(directory, "a");
        group.bootstrap("a");
        String address = group.addresses.get("a");
        int port = Integer.parseInt(address.substring(address.indexOf(':') + 1));
        try (ServerSocket taken = new ServerSocket(port, 1, java.net.InetAddress.getByName("127.0.0.1"))) {
            assertThat(taken.isBound()).isTrue();
            assertThatThrownBy(() -> group.start("a"))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("cannot listen on raft.listen " + address);
        }
    }
}
