package io.heliograph.core.masters;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.awaitility.Awaitility.await;

import io.heliograph.command.Command;
import io.heliograph.command.FormatLevel;
import io.heliograph.command.Master;
import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Placement;
import io.heliograph.core.fakes.FakeClock;
import io.heliograph.core.fakes.FakeLog;
import io.heliograph.core.fakes.StateMachineFixture;
import io.heliograph.fsm.CommandResult.Reason;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.kv.Entry;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import io.heliograph.raft.CommitOutcome;
import io.heliograph.raft.GroupMember;
import io.heliograph.testing.Patience;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
class WriteServiceTest {

    private static final HostPort DB1 = HostPort.parse("db1:3306");
    private static final HostPort DB2 = HostPort.parse("db2:3306");

    private final CountDownLatch hanging = new CountDownLatch(1);
    private final StateMachineFixture state = new StateMachineFixture();
    private final FakeLog log = new FakeLog("dc1", state.machine());
    private final FakeClock clock = new FakeClock();
    private final AddressResolver resolver = new AddressResolver(this::lookup);
    private volatile long storesEpoch;
    private final WriteService masters = new WriteService(
            log,
            state.machine()::state,
            () -> storesEpoch,
            resolver,
            clock,
            "mysql/master",
            Duration.ofSeconds(1),
            FormatLevel.SUPPORTED);
    private volatile boolean hangs;
    private volatile String address = "10.0.0.1";

    private InetAddress[] lookup(String host) throws UnknownHostException {
        if (hangs) {
            try {
                hanging.await();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
        if (host.equals("nosuch")) {
            throw new UnknownHostException(host);
        }
        return new InetAddress[] {InetAddress.getByName(host.equals("other") ? "10.0.0.77" : address)};
    }

    @AfterEach
    void close() {
        hanging.countDown();
        resolver.close();
    }

    private String ipv4() {
        return state.writeSet("mysql/master/a").entries().get(3).value();
    }

    @Test
    void when_a_master_is_set_then_the_command_has_its_addresses() {
        WriteOutcome outcome = masters.add("a", DB1, false, null);
        assertThat(outcome)
                .isEqualTo(new WriteOutcome.Committed(
                        Revision.of(1, 2),
                        true,
                        state.writeSet("mysql/master/a").entries(),
                        List.of(),
                        Map.of("mysql/master/a", Revision.of(1, 2)),
                        List.of()));
        assertThat(ipv4()).isEqualTo("10.0.0.1");
    }

    @Test
    void when_the_controller_publishes_a_master_then_no_thread_waits_for_its_address() {
        masters.add("a", DB1, false, null);
        RegisteredCluster cluster = state.machine().state().clusters().get("a").orElseThrow();
        masters.configure(
                cluster,
                new ClusterSettings(Monitoring.Kind.MYSQL, List.of(DB1, DB2), FailoverPolicy.NONE, Placement.NONE));
        Command.SetMaster set = new Command.SetMaster("a", "unset", new Master(DB2, "", ""), null, false, "", 0, 0);
        hangs = true;
        address = "10.0.0.2";

        CompletableFuture<WriteOutcome> outcome = masters.commit(
                new Command.SetDetectedMaster(set, cluster.revision().value()), Runnable::run);
        hanging.countDown();

        assertThat(outcome.join()).isInstanceOf(WriteOutcome.Committed.class);
        assertThat(ipv4()).isEqualTo("10.0.0.2");
    }

    @Test
    void when_a_write_has_a_lower_generation_than_the_master_then_it_is_refused() {
        masters.add("a", DB1, false, null);

        assertThat(masters.publish("a", DB2, false, null, 7, "", "alice")).isInstanceOf(WriteOutcome.Committed.class);
        assertThat(masters.publish("a", DB1, true, null, 6, "", "")).isInstanceOf(WriteOutcome.Refused.class);
    }

    @Test
    void when_a_store_holds_writes_of_an_earlier_group_then_the_first_write_has_a_higher_epoch() {
        storesEpoch = 4;

        masters.add("a", DB1, false, null);

        assertThat(state.writeSet("mysql/master/a").revision().epoch()).isEqualTo(5);
        storesEpoch = 9;
        masters.add("b", DB1, false, null);
        assertThat(state.writeSet("mysql/master/b").revision().epoch())
                .as("second write")
                .isEqualTo(5);
    }

    /** Two of four members have lost their disks. */
    @Test
    void when_an_empty_node_catches_up_with_an_old_group_then_its_write_does_not_wait_for_votes() {
        log.members(Stream.of("dc1", "dc2", "dc3", "dc4")
                .map(id -> new GroupMember(id, "", "", id.compareTo("dc2") > 0))
                .toList());
        assertThat(masters.add("a", DB1, false, null)).isInstanceOf(WriteOutcome.Unavailable.class);
        log.whenCatchingUp = () -> {
            state.apply(new Command.BeginGroup(1, 7));
            state.setMaster("other", "db9:3306");
        };
        assertThat(masters.add("a", DB1, false, null)).isInstanceOf(WriteOutcome.Committed.class);
    }

    private void restoreASnapshot() {
        StateMachineFixture old = new StateMachineFixture();
        old.setMaster("quiet", "db1:3306");
        state.machine().restore(old.machine().snapshotOfNextEpoch(7, 0, StateMachineFixture.RESTORE_ADMIN, List.of()));
    }

    @Test
    void when_a_group_was_restored_then_its_first_write_is_newer_than_all_stores() {
        restoreASnapshot();
        storesEpoch = 2;

        masters.add("a", DB1, false, null);

        assertThat(state.writeSet("mysql/master/a").revision().epoch()).isEqualTo(3);
        assertThat(state.writeSet("mysql/master/quiet").revision())
                .as("keeps the snapshot's revision, so that it overwrites no newer master")
                .isEqualTo(Revision.of(1, 1));
        storesEpoch = 9;
        masters.add("b", DB1, false, null);
        assertThat(state.writeSet("mysql/master/b").revision().epoch()).isEqualTo(3);
    }

    @Test
    void when_a_group_was_restored_and_the_stores_are_empty_then_it_still_takes_a_new_epoch() {
        restoreASnapshot();

        masters.add("a", DB1, false, null);

        assertThat(state.writeSet("mysql/master/a").revision().epoch()).isEqualTo(3);
    }

    @Test
    void when_the_stores_have_lower_epochs_then_the_epoch_stays() {
        storesEpoch = 0;

        masters.add("a", DB1, false, null);

        assertThat(state.writeSet("mysql/master/a").revision()).isEqualTo(Revision.of(1, 2));
    }

    @Test
    void when_a_store_has_the_highest_possible_epoch_then_writes_continue() {
        storesEpoch = Revision.MAX_EPOCH;

        assertThat(masters.add("a", DB1, false, null)).isInstanceOf(WriteOutcome.Committed.class);
    }

    @Test
    void when_the_epoch_cannot_be_committed_then_the_first_write_is_not_made() {
        storesEpoch = 4;
        log.respondWith(new CommitOutcome.Unknown("no answer"));

        assertThat(masters.add("a", DB1, false, null)).isInstanceOf(WriteOutcome.Unavailable.class);

        assertThat(log.appended()).isEqualTo(1);
        log.respondWith(null);
        masters.add("a", DB1, false, null);
        assertThat(state.writeSet("mysql/master/a").revision().epoch()).isEqualTo(5);
    }

    private static final HostPort UNKNOWN = HostPort.parse("nosuch:1");

    private static List<String> warnings(WriteOutcome outcome) {
        return ((WriteOutcome.Committed) outcome).warnings();
    }

    @Test
    void when_a_cluster_is_registered_with_an_unknown_host_then_it_is_rejected_unless_that_is_allowed() {
        assertThat(masters.add("a", UNKNOWN, false, null))
                .isInstanceOfSatisfying(
                        WriteOutcome.Refused.class,
                        refused -> assertThat(refused.message()).startsWith("the host nosuch cannot be resolved"));
        assertThat(log.appended()).isZero();

        assertThat(warnings(masters.add("a", UNKNOWN, true, null)))
                .containsExactly("published without an IP address, because the host cannot be resolved: nosuch");

        assertThat(ipv4()).isEmpty();
    }

    @Test
    void when_a_host_cannot_be_resolved_then_it_is_published_with_a_warning() {
        masters.add("a", DB1, false, null);

        assertThat(warnings(masters.publish("a", UNKNOWN, false, null, 0, "", "")))
                .hasSize(1);

        assertThat(ipv4()).isEmpty();
    }

    @Test
    void when_dns_hangs_then_publish_uses_the_last_known_address() {
        masters.add("a", DB1, false, null);
        masters.publish("a", DB2, false, null, 0, "", "");
        hangs = true;
        long before = System.nanoTime();

        assertThat(warnings(masters.publish("a", DB1, false, null, 0, "", "")))
                .containsExactly("published with the last known IP address, because the host cannot be resolved:"
                        + " db1 10.0.0.1");

        assertThat(Duration.ofNanos(System.nanoTime() - before)).isLessThan(Duration.ofSeconds(10));
        assertThat(ipv4()).isEqualTo("10.0.0.1");
    }

    @Test
    void when_a_host_has_only_an_ipv6_address_any_more_then_that_is_published_with_a_warning() {
        masters.add("a", DB1, false, null);
        address = "2001:db8::1";
        await().atMost(Patience.seconds(10)).untilAsserted(() -> {
            List<String> warnings = warnings(masters.submit("a"));
            assertThat(ipv4()).isEmpty();
            assertThat(warnings)
                    .containsExactly(
                            "published without an IPv4 address, because the host no longer has one: db1 10.0.0.1");
        });
    }

    @Test
    void when_another_master_is_published_then_the_history_has_reason_and_time() {
        masters.add("a", DB1, false, null);
        clock.advance(Duration.ofSeconds(5));
        assertThat(masters.publish("a", DB2, false, DB1, 0, "dead", "")).isInstanceOf(WriteOutcome.Committed.class);
        assertThat(state.machine().state().history().all()).singleElement().satisfies(failover -> {
            assertThat(failover.reason()).isEqualTo("dead");
            assertThat(failover.decidedAt()).isEqualTo(clock.millis());
        });
    }

    @Test
    void when_the_expected_master_has_another_name_then_publish_succeeds() {
        masters.add("a", DB1, false, null);

        assertThat(masters.publish("a", DB2, false, HostPort.parse("DB1.:3306"), 0, "", ""))
                .isInstanceOf(WriteOutcome.Committed.class);
        assertThat(masters.publish("a", DB1, false, HostPort.parse("db2:3307"), 0, "", ""))
                .isInstanceOf(WriteOutcome.Refused.class);
        assertThat(masters.publish("a", DB1, false, HostPort.parse("nosuch:3306"), 0, "", ""))
                .isInstanceOf(WriteOutcome.Refused.class);

        masters.add("b", HostPort.parse("nosuch:3306"), true, null);
        assertThat(masters.publish("b", DB2, false, HostPort.parse("NoSuch.:3306"), 0, "", ""))
                .as("without DNS")
                .isInstanceOf(WriteOutcome.Committed.class);
    }

    /** A late hook of orchestrator, which names the cluster by its old master. */
    @Test
    void when_a_late_call_has_another_name_of_the_new_master_then_it_still_means_that_cluster() {
        HostPort old = HostPort.parse("db9:3306");
        masters.add("a", old, true, null);
        masters.publish("a", DB1, false, null, 0, "", "");

        assertThat(masters.aliasOf(old.toString(), HostPort.parse("DB1.:3306"))).isEqualTo("a");
        assertThat(masters.aliasOf(old.toString(), HostPort.parse("db2:3307"))).isEqualTo(old.toString());
    }

    @Test
    void when_the_state_machine_rejects_a_write_then_the_outcome_has_its_reason() {
        assertThat(masters.publish("nosuch", DB1, false, null, 0, "", ""))
                .isEqualTo(new WriteOutcome.Refused(Reason.UNKNOWN_CLUSTER, "no cluster has the alias 'nosuch'", null));
        masters.add("a", DB1, false, null);
        assertThat(masters.publish("a", DB2, false, HostPort.parse("other:3306"), 0, "", ""))
                .isEqualTo(new WriteOutcome.Refused(
                        Reason.UNEXPECTED_MASTER, "the master of 'a' is db1:3306, not other:3306", DB1));
        assertThat(masters.append(new Command.PutEntry(new Entry("mysql/master/a", "x"))))
                .isInstanceOf(WriteOutcome.Refused.class);
        assertThat(masters.append(new Command.RemoveCluster("nosuch"))).isInstanceOf(WriteOutcome.Refused.class);
        assertThat(masters.submit("nosuch")).isInstanceOf(WriteOutcome.Refused.class);
    }

    @Test
    void when_masters_are_submitted_then_they_are_resolved_again() {
        masters.add("a", DB1, false, null);
        address = "10.0.0.99";
        await().atMost(Patience.seconds(10)).untilAsserted(() -> {
            assertThat(masters.submit("a")).isInstanceOf(WriteOutcome.Committed.class);
            assertThat(ipv4()).isEqualTo("10.0.0.99");
        });
    }

    @Test
    void when_resolving_hangs_while_submitting_then_the_known_addresses_stay() {
        masters.add("a", DB1, false, null);
        hangs = true;
        masters.submitAll();
        assertThat(ipv4()).isEqualTo("10.0.0.1");
        assertThat(state.writeSet("mysql/master/a").revision()).isEqualTo(Revision.of(1, 3));
    }

    @Test
    void when_there_are_more_clusters_than_fit_into_a_command_then_there_are_several_commands() {
        state.beginGroup();
        for (int i = 0; i < 501; i++) {
            state.setMaster("a" + i, "db1:3306");
        }
        WriteOutcome.Committed all = (WriteOutcome.Committed) masters.submitAll();
        assertThat(log.appended()).isEqualTo(2);
        assertThat(all.entries()).hasSize(501 * 5);
        assertThat(all.revision()).isEqualTo(Revision.of(1, 504));
    }

    @Test
    void when_there_are_no_clusters_then_submitting_all_changes_nothing() {
        assertThat(masters.submitAll())
                .isEqualTo(new WriteOutcome.Committed(Revision.NONE, false, List.of(), List.of(), Map.of(), List.of()));
    }

    @Test
    void when_the_name_of_a_master_leads_elsewhere_then_naming_it_again_publishes_the_new_address() {
        masters.publish("a", DB1, true, null, 0, "", "");
        int before = log.appended();
        assertThat(masters.publish("a", DB1, true, null, 0, "", ""))
                .isInstanceOfSatisfying(
                        WriteOutcome.Committed.class,
                        same -> assertThat(same.changed()).isFalse());
        assertThat(masters.refreshAddresses(List.of("a"))).isEmpty();
        assertThat(log.appended()).isEqualTo(before + 1);

        address = "10.0.0.9";
        masters.publish("a", DB1, true, null, 0, "", "");
        assertThat(ipv4()).isEqualTo("10.0.0.9");

        address = "10.0.0.8";
        assertThat(masters.refreshAddresses(List.of("a"))).isPresent();
        assertThat(ipv4()).isEqualTo("10.0.0.8");
    }

    @Test
    void when_the_name_of_a_master_leads_elsewhere_then_a_node_with_a_quorum_notices_it() {
        masters.publish("a", DB1, true, null, 0, "", "");
        AddressRefresher names = new AddressRefresher(log, state.machine()::state, masters);
        address = "10.0.0.9";
        log.loseLeader();
        names.round();
        assertThat(ipv4()).isEqualTo("10.0.0.1");
        log.becomeLeader();
        names.round();
        assertThat(ipv4()).isEqualTo("10.0.0.9");
    }

    /** orchestrator passes the address of the old master as the alias of a cluster that has none there. */
    @Test
    void when_a_tool_names_a_cluster_by_its_old_master_then_that_cluster_gets_the_new_one() {
        masters.publish("a", DB1, true, null, 0, "", "");
        masters.publish("db1:3306", DB2, true, null, 0, "", "");
        masters.publish("db1:3306", DB2, true, null, 0, "repeated", "");

        assertThat(state.machine().state().clusters().all())
                .singleElement()
                .satisfies(cluster -> assertThat(cluster.master().address()).isEqualTo(DB2));
    }

    @Test
    void when_there_is_no_leader_then_nothing_is_appended() {
        state.setMaster("a", "db1:3306");
        log.loseLeader();
        assertThat(List.of(
                        masters.publish("a", DB2, true, null, 0, "", ""),
                        masters.publish("a", DB2, false, null, 0, "", ""),
                        masters.submit("a"),
                        masters.submit("nosuch"),
                        masters.submitAll(),
                        masters.append(new Command.RemoveCluster("a")),
                        masters.append(new Command.PutEntry(new Entry("k", "v")))))
                .hasOnlyElementsOfType(WriteOutcome.Unavailable.class);
        assertThat(log.appended()).isZero();
    }

    /** An empty node that waits for its admission gets writes, too. */
    @Test
    void when_a_new_node_has_no_leader_then_writes_do_not_wait_for_each_other() {
        log.loseLeader();
        ExecutorService threads = Executors.newFixedThreadPool(5);
        long started = System.nanoTime();
        List<CompletableFuture<WriteOutcome>> writes = Stream.generate(() -> CompletableFuture.supplyAsync(
                        () -> masters.append(new Command.PutEntry(new Entry("k", "v"))), threads))
                .limit(5)
                .toList();

        assertThat(writes).allSatisfy(write -> assertThat(write.join()).isInstanceOf(WriteOutcome.Unavailable.class));
        assertThat(Duration.ofNanos(System.nanoTime() - started)).isLessThan(Duration.ofSeconds(3));
        threads.shutdown();
    }

    @Test
    void when_the_log_rejects_an_append_or_does_not_know_then_the_outcome_says_so() {
        masters.append(new Command.PutEntry(new Entry("k", "1")));
        log.respondWith(new CommitOutcome.Unknown("lost touch"));
        assertThat(masters.append(new Command.PutEntry(new Entry("k", "v"))))
                .isEqualTo(new WriteOutcome.Unknown("lost touch"));
        for (CommitOutcome.Reason reason : CommitOutcome.Reason.values()) {
            log.respondWith(new CommitOutcome.Rejected(reason, "no"));
            assertThat(masters.append(new Command.PutEntry(new Entry("k", "v"))))
                    .isEqualTo(new WriteOutcome.Unavailable("no"));
        }
    }

    @Test
    void when_an_alias_or_a_reason_cannot_be_stored_then_nothing_is_appended() {
        assertThatIllegalArgumentException().isThrownBy(() -> masters.add("a/b", DB1, false, null));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> masters.publish("a", DB1, false, null, 0, "r".repeat(1001), ""));
        assertThat(log.appended()).isZero();
    }
}
