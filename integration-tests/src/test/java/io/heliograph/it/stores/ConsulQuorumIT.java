package io.heliograph.it.stores;

import static io.heliograph.it.stores.WriteSets.byKey;
import static io.heliograph.it.stores.WriteSets.cluster;
import static io.heliograph.it.stores.WriteSets.stored;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.heliograph.it.servers.ConsulCluster;
import io.heliograph.it.servers.ConsulServer;
import io.heliograph.it.servers.RealServer;
import io.heliograph.kv.Entry;
import io.heliograph.kv.MasterService;
import io.heliograph.kv.Owner;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreException;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.StoredEntry;
import io.heliograph.kv.WriteSet;
import io.heliograph.kv.consul.ConsulSettings;
import io.heliograph.kv.consul.ConsulStoreAdapter;
import io.heliograph.testing.Patience;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Three Consul servers, of which the leader, a follower, or the quorum is down. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("standalone")
@Tag("stores")
class ConsulQuorumIT {

    /** Shorter than the seven seconds for which Consul holds a request while it has no leader. */
    private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(1);

    /** Longer than that, so that Consul responds with an error. */
    private static final Duration LONG_TIMEOUT = Duration.ofSeconds(15);

    private static final Duration RECOVERY = Patience.seconds(60);

    /** As docs/how-to/connect/haproxy.md recommends. */
    private static final String ONLY_CURRENT_DNS = "dns_config { allow_stale = false }";

    private static final int QUEUED_READS = 20;

    private final ConsulCluster consul = ConsulCluster.start("quorum", 3, ONLY_CURRENT_DNS);
    private final List<StoreAdapter> opened = new ArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();

    @AfterEach
    void closeStores() {
        opened.forEach(StoreAdapter::close);
        opened.clear();
    }

    @AfterAll
    void closeServers() {
        threads.shutdownNow();
        consul.close();
    }

    private StoreAdapter open(ConsulServer agent, Duration timeout) {
        StoreAdapter store =
                ConsulStoreAdapter.open(new ConsulSettings("test", new Owner("orders"), agent.url(), null, timeout));
        opened.add(store);
        return store;
    }

    /** Longest duration of a batch, plus a second for a busy machine. */
    private static Duration maxDuration(Duration timeout) {
        return timeout.multipliedBy(4).plusSeconds(1);
    }

    /** Delivers write sets. Fails if the call takes too long. */
    private static List<StoreResult> deliver(StoreAdapter store, WriteSet... sets) {
        long start = System.nanoTime();
        List<StoreResult> results = store.deliver(List.of(sets));
        assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(maxDuration(SHORT_TIMEOUT));
        return results;
    }

    private static void assertUnconfirmed(StoreAdapter store, WriteSet... sets) {
        assertThat(deliver(store, sets))
                .hasSize(sets.length)
                .extracting(StoreResult::type)
                .isSubsetOf(SteadyWrites.UNCONFIRMED);
    }

    /** A proxy can query the DNS interface of any server. */
    @Test
    void when_a_master_is_delivered_then_the_dns_of_every_server_has_it() {
        StoreAdapter store = open(consul.leader(), LONG_TIMEOUT);
        int stale = 0;
        for (int i = 1; i <= 100; i++) {
            WriteSet set = new WriteSet(Revision.of(1, i), List.of(new Entry("dns", "db:3306")))
                    .withService(new MasterService("dns-master", List.of(), "dns", "10.0.0." + i, 3306));
            assertThat(store.deliver(List.of(set)).get(0)).isInstanceOf(StoreResult.Delivered.class);
            for (ConsulServer server : consul.servers()) {
                stale += server.lookUp("dns-master.service.consul").equals(List.of("10.0.0." + i)) ? 0 : 1;
            }
        }
        assertThat(stale).as("old addresses").isZero();
    }

    /** Accepts an unconfirmed result, or {@code Fenced} by {@code newer}. */
    private static void assertNotWritten(StoreResult result, Revision newer) {
        assertThat(result)
                .satisfiesAnyOf(
                        open -> assertThat(open.type()).isIn(SteadyWrites.UNCONFIRMED),
                        sure -> assertThat(sure).isEqualTo(new StoreResult.Fenced(newer)));
    }

    private static void assertUnreadable(StoreAdapter store, String prefix) {
        long start = System.nanoTime();
        assertThatThrownBy(() -> store.read(prefix)).isInstanceOf(StoreException.class);
        assertThatThrownBy(store::owner).isInstanceOf(StoreException.class);
        assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(maxDuration(SHORT_TIMEOUT));
    }

    /** Checks only the first response, because a server that has just restarted can lag. */
    private static void assertStored(StoreAdapter store, WriteSet set) {
        assertThat(byKey(Awaitility.await()
                        .atMost(RECOVERY)
                        .ignoreExceptionsInstanceOf(StoreException.class)
                        .until(() -> store.read(set.head()), entries -> true)))
                .isEqualTo(stored(set));
    }

    private static void assertDelivered(StoreAdapter store, WriteSet set) {
        Awaitility.await()
                .atMost(RECOVERY)
                .ignoreExceptionsInstanceOf(StoreException.class)
                .untilAsserted(() -> {
                    assertThat(deliver(store, set).get(0).type()).isIn(SteadyWrites.CONFIRMED);
                    assertThat(byKey(store.read(set.head()))).isEqualTo(stored(set));
                });
    }

    @Test
    void when_a_follower_is_killed_then_every_write_is_delivered_at_the_first_attempt() {
        List<ConsulServer> followers = consul.followers();
        StoreAdapter store = open(followers.get(0), LONG_TIMEOUT);
        assertDelivered(store, cluster("follower/a", 1));
        followers.get(1).stop();
        try {
            for (long revision = 2; revision < 30; revision++) {
                assertThat(deliver(store, cluster("follower/a", revision)))
                        .containsExactly(new StoreResult.Delivered());
            }
        } finally {
            consul.heal();
        }
        assertDelivered(open(followers.get(1), SHORT_TIMEOUT), cluster("follower/a", 30));
    }

    @Test
    void when_the_leader_is_killed_then_writes_continue_under_the_next_one_and_revisions_only_rise() throws Exception {
        ConsulServer leader = consul.leader();
        List<ConsulServer> others = consul.except(leader);
        try (SteadyWrites writes = steady(others.get(0), others.get(1), "killed/a");
                SteadyWrites more = steady(others.get(1), others.get(0), "killed/b")) {
            writes.awaitMore();
            leader.stop();
            assertThat(consul.leaderOf(others)).isNotSameAs(leader);
            writes.awaitMore();
            more.awaitMore();
            consul.heal();
            writes.awaitMore();
            writes.finish();
            more.finish();
        } finally {
            consul.heal();
        }
    }

    private SteadyWrites steady(ConsulServer writer, ConsulServer reader, String head) {
        return new SteadyWrites(
                open(writer, SHORT_TIMEOUT), open(reader, SHORT_TIMEOUT), head, maxDuration(SHORT_TIMEOUT));
    }

    @Test
    void when_the_quorum_is_lost_then_no_result_is_final_until_it_is_restored() throws Exception {
        List<ConsulServer> followers = consul.followers();
        ConsulServer agent = followers.get(0);
        StoreAdapter store = open(agent, SHORT_TIMEOUT);
        assertDelivered(store, cluster("quorum/a", 1));
        WriteSet newer = cluster("quorum/a", 2);
        WriteSet first = cluster("elsewhere/b", 2);
        StoreAdapter fresh = open(agent, SHORT_TIMEOUT);
        StoreAdapter patient = open(agent, LONG_TIMEOUT);
        consul.except(agent).forEach(RealServer::stop);
        try {
            // the first write set is current, but without a quorum Consul cannot confirm that
            assertUnconfirmed(store, cluster("quorum/a", 1), first);
            assertUnconfirmed(store, newer, first);
            awaitNoLeader(agent);
            Future<List<StoreResult>> patientResults = threads.submit(() -> patient.deliver(List.of(newer, first)));
            assertUnconfirmed(store, newer, first);
            assertUnconfirmed(fresh, newer, first);
            assertUnreadable(store, "quorum");

            assertThat(patientResults.get())
                    .hasSize(2)
                    .allSatisfy(result -> assertThat(result)
                            .isInstanceOfSatisfying(
                                    StoreResult.Unavailable.class,
                                    unavailable ->
                                            assertThat(unavailable.cause()).contains("No cluster leader")));
        } finally {
            consul.heal();
        }
        assertDelivered(store, newer);
        assertDelivered(store, first);
        assertDelivered(fresh, cluster("quorum/a", 3));
    }

    @Test
    void when_only_a_server_with_old_data_is_up_then_it_serves_no_reads_and_accepts_no_older_write() throws Exception {
        ConsulServer leader = consul.leader();
        ConsulServer behind = consul.except(leader).get(0);
        ConsulServer third = consul.except(leader).get(1);
        WriteSet newest = cluster("behind/a", 5);
        StoreAdapter ahead = open(third, LONG_TIMEOUT);
        assertThat(ahead.deliver(List.of(cluster("behind/a", 3)))).containsExactly(new StoreResult.Delivered());
        StoreAdapter store = open(behind, SHORT_TIMEOUT);
        assertDelivered(store, cluster("behind/b", 1));
        behind.pause();
        try {
            assertThat(ahead.deliver(List.of(newest))).containsExactly(new StoreResult.Delivered());
            leader.stop();
            third.stop();
        } finally {
            behind.resume();
        }
        try {
            awaitNoLeader(behind);
            assertThat(behind.getStale("behind/a")).as("stale read").isPresent();
            assertUnconfirmed(store, cluster("behind/a", 4));
            // current according to the old data of this server
            assertUnconfirmed(store, cluster("behind/a", 3), cluster("behind/b", 1));
            assertUnreadable(store, "behind");
            consul.except(behind).forEach(RealServer::startWithoutWaiting);

            Awaitility.await().atMost(RECOVERY).pollDelay(Duration.ZERO).until(() -> {
                StoreResult result = deliver(store, cluster("behind/a", 4)).get(0);
                assertNotWritten(result, newest.revision());
                return result.type() == StoreResult.Type.FENCED;
            });
        } finally {
            consul.heal();
        }
        assertStored(store, newest);
    }

    @Test
    void when_the_leader_resumes_after_a_pause_then_it_accepts_no_older_write_and_returns_no_old_data()
            throws Exception {
        ConsulServer old = consul.leader();
        List<ConsulServer> others = consul.except(old);
        StoreAdapter patient = open(old, LONG_TIMEOUT);
        StoreAdapter reader = open(others.get(0), SHORT_TIMEOUT);
        WriteSet newer = cluster("hanging/c", 9);
        assertDelivered(patient, cluster("hanging/c", 1));
        try (SteadyWrites through = steady(old, others.get(0), "hanging/a");
                SteadyWrites past = steady(others.get(1), old, "hanging/b")) {
            through.awaitMore();
            past.awaitMore();
            List<Future<Optional<List<StoredEntry>>>> reads = new ArrayList<>();
            Future<List<StoreResult>> older;
            old.pause();
            try {
                Awaitility.await().atMost(RECOVERY).until(() -> through.failures() > 0);
                assertThat(consul.leaderOf(others)).isNotSameAs(old);
                assertDelivered(reader, newer);
                older = threads.submit(() -> patient.deliver(List.of(cluster("hanging/c", 8))));
                for (int i = 0; i < QUEUED_READS; i++) {
                    StoreAdapter waiting = open(old, LONG_TIMEOUT);
                    reads.add(threads.submit(() -> readOrNothing(waiting, "hanging/c")));
                }
                // when this call ends, all requests above have been sent
                assertUnconfirmed(open(old, SHORT_TIMEOUT), cluster("hanging/c", 10));
            } finally {
                old.resume();
            }
            for (Future<Optional<List<StoredEntry>>> read : reads) {
                read.get().ifPresent(seen -> assertThat(byKey(seen)).isEqualTo(stored(newer)));
            }
            assertNotWritten(older.get().get(0), newer.revision());
            through.awaitMore();
            past.awaitMore();
            through.finish();
            past.finish();
        }
        assertStored(reader, newer);
    }

    private static void awaitNoLeader(ConsulServer agent) {
        Awaitility.await().atMost(RECOVERY).until(() -> "\"\"".equals(agent.call("GET", "/v1/status/leader", "")));
    }

    private static Optional<List<StoredEntry>> readOrNothing(StoreAdapter store, String prefix) {
        try {
            return Optional.of(store.read(prefix));
        } catch (StoreException e) {
            return Optional.empty();
        }
    }
}
