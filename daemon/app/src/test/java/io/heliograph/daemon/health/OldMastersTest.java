package io.heliograph.daemon.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.command.Command;
import io.heliograph.command.KnownStore;
import io.heliograph.command.Master;
import io.heliograph.core.delivery.DriftSettings;
import io.heliograph.core.fakes.FakeStore;
import io.heliograph.core.layout.KeyLayout;
import io.heliograph.daemon.http.Client;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.daemon.http.Trio;
import io.heliograph.fsm.MasterHistory;
import io.heliograph.kv.StoreResult;
import io.heliograph.net.HostPort;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.awaitility.core.ThrowingRunnable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What dc1 reports about the Consul of dc3. The fixture dates its changes to 1970, so they are overdue. */
@Tag("interfaces")
class OldMastersTest {

    private final FakeStore consul = new FakeStore();
    private Trio trio;

    @BeforeEach
    void start() throws IOException {
        trio = new Trio().open();
        trio.setMaster("orders", "db0:3306");
        trio.setMaster("orders", "db1:3306");
        put(trio.dc3, "consul", null);
        recordWhenDelivered(trio.dc3);
    }

    @AfterEach
    void stop() {
        trio.close();
    }

    private void put(TestNode node, String name, @Nullable String standbyFor) {
        node.delivery.put(
                name,
                "consul",
                consul,
                KeyLayout.CLASSIC,
                new DriftSettings(DriftSettings.Policy.ALERT, Duration.ofSeconds(1)),
                Duration.ZERO,
                standbyFor);
    }

    private static void soon(ThrowingRunnable assertion) {
        await().atMost(Patience.seconds(15)).pollDelay(Duration.ZERO).untilAsserted(assertion);
    }

    private static void recordWhenDelivered(TestNode node) {
        soon(() -> assertThat(node.delivery.status()).allMatch(store -> store.pending() == 0));
        node.recorder.recordChanges();
    }

    private Health health() {
        return trio.dc1.health.health().join();
    }

    private void expectProblems(String... expected) {
        soon(() -> assertThat(health().problems())
                .extracting(each -> each.severity() + " " + each.subject() + " "
                        + each.condition().kind().text())
                .containsExactly(expected));
        // the cache can be refreshed between the two calls
        soon(() -> assertThat(trio.dc1.health.cachedProblems().problems())
                .as("for the notifications")
                .isEqualTo(trio.dc1.health.cached().problems()));
    }

    private static String inDc3(ClusterReport cluster) {
        NamedMaster named = cluster.named().get(2);
        return named.state() + " " + named.master() + " " + named.evidence();
    }

    private void expectNamed(String expected) {
        soon(() -> assertThat(health().clusters())
                .extracting(OldMastersTest::inDc3)
                .containsOnly(expected));
    }

    private void publishAt(long millis, String master) {
        Command command = new Command.SetMaster(
                "orders",
                "mysql/master",
                new Master(HostPort.parse(master), "10.0.0.1", ""),
                null,
                false,
                "",
                millis,
                0);
        List.of(trio.dc1, trio.dc2, trio.dc3).forEach(node -> node.state.apply(command));
    }

    private void loseStoreFromFile() {
        trio.dc3.delivery.remove("consul");
        trio.dc3.recorder.recordChanges();
    }

    private Client.Reply publishAndWait(String wait) {
        return trio.dc1.client.call("PUT", "/v1/clusters/orders/master?" + wait, "{\"master\":\"db2:3306\"}");
    }

    private int retire(String store) {
        return trio.dc1
                .client
                .call("DELETE", "/v1/members/dc3/stores/" + store, "")
                .status();
    }

    @Test
    void when_a_silent_node_misses_a_change_then_the_first_step_is_to_stop_the_writes_of_the_old_master() {
        trio.dc3.log.close();
        expectProblems("WARNING dc3 node-down");

        trio.setMaster("orders", "db2:3306");
        trio.setMaster("orders", "db3:3306");

        expectProblems("CRITICAL dc3 old-master");
        expectNamed("OLD db1:3306 LAST_KNOWN");
        assertThat(health().problems().get(0).condition().remedy().step())
                .startsWith("Make sure that db1:3306 accepts no writes.");
        assertThat(trio.dc1
                        .client
                        .get("/v1/clusters/orders")
                        .json()
                        .at("/problems/0/name")
                        .asText())
                .isEqualTo("old-master");
    }

    @Test
    void when_the_master_changes_back_then_a_silent_node_may_have_delivered_the_one_in_between() {
        trio.dc3.log.close();
        trio.setMaster("orders", "db2:3306");
        trio.setMaster("orders", "db1:3306");

        expectNamed("OLD null UNKNOWN");
    }

    @Test
    void when_the_proposer_of_a_change_has_a_clock_that_is_ahead_then_the_grace_period_still_ends() {
        trio.dc3.log.close();
        publishAt(System.currentTimeMillis() + 3_600_000, "db2:3306");

        assertThat(inDc3(health().clusters().get(0))).isEqualTo("PENDING db1:3306 LAST_KNOWN");
        expectNamed("OLD db1:3306 LAST_KNOWN");
    }

    @Test
    void when_another_change_follows_a_missed_one_then_the_grace_period_does_not_begin_again() {
        trio.dc3.log.close();
        publishAt(1_000, "db2:3306");
        publishAt(System.currentTimeMillis(), "db3:3306");

        assertThat(health().problems().get(0).condition().since()).isEqualTo(Instant.ofEpochSecond(1));
    }

    private void setMasters(int clusters, String master) {
        trio.setMaster("orders", master);
        IntStream.range(1, clusters).forEach(i -> trio.setMaster("c" + i, master));
    }

    @Test
    void when_more_masters_change_than_the_history_holds_then_each_is_found_and_all_are_one_problem() {
        setMasters(MasterHistory.CAPACITY + 10, "db1:3306");
        recordWhenDelivered(trio.dc3);
        trio.dc3.log.close();

        setMasters(MasterHistory.CAPACITY + 10, "db2:3306");

        expectProblems("CRITICAL dc3 old-master");
        expectNamed("OLD db1:3306 LAST_KNOWN");
    }

    @Test
    void when_a_store_works_through_a_mass_change_then_it_is_critical_only_after_it_has_stalled() {
        setMasters(300, "db1:3306");
        recordWhenDelivered(trio.dc3);
        Semaphore writes = new Semaphore(150);
        consul.respondWith((store, set) -> {
            writes.acquireUninterruptibly();
            return store.write(set);
        });
        try {
            setMasters(300, "db2:3306");

            soon(() -> assertThat(health().clusters())
                    .extracting(OldMastersTest::inDc3)
                    .containsOnly("CURRENT db2:3306 CONFIRMED", "PENDING db1:3306 LAST_KNOWN"));
            expectProblems("CRITICAL dc3 old-master");
        } finally {
            writes.release(1_000);
        }
        expectProblems();
    }

    @Test
    void when_a_store_rejects_one_master_then_other_writes_do_not_excuse_it_and_its_value_is_read() {
        consul.respondWith(
                (store, set) -> set.head().endsWith("orders") ? new StoreResult.Rejected("denied") : store.write(set));
        trio.setMaster("orders", "db2:3306");

        AtomicInteger port = new AtomicInteger();
        soon(() -> {
            trio.setMaster("users", "db9:" + port.incrementAndGet());
            assertThat(inDc3(health().clusters().get(0))).startsWith("OLD db1:3306");
        });
        // the drift check waits until the store is idle
        soon(() -> assertThat(inDc3(health().clusters().get(0))).isEqualTo("OLD db1:3306 READ"));
        consul.heal();
        expectProblems();
    }

    @Test
    void when_another_client_writes_an_old_master_and_drift_is_not_repaired_then_that_is_critical() {
        consul.changeManually("mysql/master/orders", "db0:3306");
        expectNamed("OLD db0:3306 READ");

        consul.changeManually("mysql/master/orders", "db1:3306");
        expectProblems();
    }

    @Test
    void when_a_worker_restarts_while_its_store_is_down_then_the_log_says_what_the_store_has() {
        consul.respondWith((store, set) -> new StoreResult.Unavailable("down"));
        put(trio.dc3, "consul", null);
        trio.dc3.recorder.recordChanges();
        expectProblems("WARNING dc3/consul store-down");

        trio.setMaster("orders", "db2:3306");
        trio.dc3.recorder.recordChanges();
        expectNamed("OLD db1:3306 LAST_KNOWN");
    }

    @Test
    void when_a_store_is_missing_then_it_is_undelivered_until_it_is_retired() {
        assertThat(retire("consul")).isEqualTo(409);
        loseStoreFromFile();
        expectProblems("WARNING dc3/consul store-missing");

        Client.Reply reply = publishAndWait("wait=all&timeout=1s");
        assertThat(reply.status()).isEqualTo(202);
        assertThat(reply.json().at("/delivered/dc3/consul")).hasToString("false");
        assertThat(trio.dc1.client.get("/v1/history").json().at("/0/delivered/dc3/consul"))
                .hasToString("null");
        expectProblems("CRITICAL dc3 old-master");

        assertThat(retire("mistyped")).isEqualTo(409);
        assertThat(retire("consul")).isEqualTo(200);
        expectProblems();
        assertThat(publishAndWait("wait=all").status()).isEqualTo(200);
    }

    @Test
    void when_a_standby_writes_a_missing_store_then_it_is_delivered() {
        loseStoreFromFile();
        put(trio.dc2, "other", "dc3/consul");
        recordWhenDelivered(trio.dc2);

        assertThat(publishAndWait("wait=all").status()).isEqualTo(200);
        expectProblems("WARNING dc3/consul store-missing");
    }

    @Test
    void when_another_type_of_store_takes_the_name_then_the_first_store_is_missing() {
        trio.dc3.delivery.put("consul", "etcd", new FakeStore(), KeyLayout.CLASSIC, DriftSettings.DEFAULT);
        recordWhenDelivered(trio.dc3);

        assertThat(publishAndWait("wait=all&timeout=1s").status()).isEqualTo(202);
        expectProblems("CRITICAL dc3 old-master");
        assertThat(retire("consul")).isEqualTo(200);
        assertThat(trio.dc1.state.machine().state().stores().all())
                .extracting(KnownStore::type)
                .containsExactly("etcd");
    }

    @Test
    void when_nothing_changes_then_nothing_is_recorded() {
        long index = trio.dc1.state.machine().state().lastIndex();
        trio.dc1.recorder.recordChanges();
        trio.dc3.recorder.recordChanges();

        assertThat(trio.dc1.state.machine().state().lastIndex()).isEqualTo(index);
    }

    @Test
    void when_a_member_is_removed_then_the_leader_forgets_its_stores() {
        trio.dc1.recorder.recordChanges();
        trio.dc1.log.members(trio.dc1.log.members().stream()
                .filter(member -> !member.id().equals("dc3"))
                .toList());
        trio.dc1.recorder.recordChanges();

        assertThat(trio.dc1.state.machine().state().stores().all()).isEmpty();
    }

    @Test
    void when_a_node_has_yet_to_rejoin_a_restored_group_then_its_stores_are_missing() {
        trio.dc1.log.members(List.of(trio.dc1.log.member("dc1").orElseThrow()));
        trio.dc1.recorder.recordChanges();

        expectProblems("WARNING dc3/consul store-missing");
        trio.setMaster("orders", "db2:3306");
        expectProblems("CRITICAL dc3 old-master");
        assertThat(retire("consul")).isEqualTo(200);
        expectProblems();
    }

    @Test
    void when_a_node_fails_after_it_has_read_an_old_master_then_the_problem_stays() {
        consul.changeManually("mysql/master/orders", "db0:3306");
        expectNamed("OLD db0:3306 READ");
        trio.dc3.recorder.recordChanges();
        trio.dc3.log.close();

        expectNamed("OLD db0:3306 LAST_KNOWN");
    }

    @Test
    void when_a_store_rejects_one_cluster_then_the_changes_of_the_others_are_still_recorded() {
        consul.respondWith(
                (store, set) -> set.head().endsWith("users") ? new StoreResult.Rejected("denied") : store.write(set));
        trio.setMaster("users", "db9:3306");
        expectProblems("WARNING dc3/consul store-behind");
        trio.setMaster("orders", "db2:3306");
        soon(() -> assertThat(inDc3(health().clusters().get(0))).isEqualTo("CURRENT db2:3306 CONFIRMED"));
        trio.dc3.recorder.recordChanges();
        trio.dc3.log.close();

        expectProblems("WARNING dc3 node-down");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void when_another_cluster_takes_the_alias_of_a_removed_one_then_that_is_a_change_of_master(boolean byRename) {
        trio.dc3.log.close();
        trio.dc1.commit(new Command.RemoveCluster("orders"));
        trio.setMaster(byRename ? "next" : "orders", "db2:3306");
        if (byRename) {
            trio.dc1.commit(new Command.SetAlias("next", "orders", "mysql/master", 0));
        }

        expectNamed("OLD db1:3306 LAST_KNOWN");
    }

    @Test
    void when_a_cluster_is_registered_again_then_only_a_store_that_has_missed_a_change_is_stale() {
        trio.dc3.log.close();
        trio.dc1.commit(new Command.RemoveCluster("orders"));
        trio.setMaster("orders", "db1:3306");
        expectProblems("WARNING dc3 node-down");

        trio.setMaster("orders", "db2:3306");
        trio.dc1.commit(new Command.RemoveCluster("orders"));
        trio.setMaster("orders", "db2:3306");

        expectNamed("OLD db1:3306 LAST_KNOWN");
    }

    @Test
    void when_a_store_misses_the_deletion_of_a_cluster_then_it_is_stale_for_the_next_one_with_that_alias() {
        trio.dc3.log.close();
        trio.dc1.commit(new Command.DeleteCluster("orders"));

        trio.setMaster("orders", "db2:3306");

        expectNamed("OLD null UNKNOWN");
    }

    @Test
    void when_a_stale_cluster_is_renamed_to_an_alias_that_was_deleted_earlier_then_it_stays_stale() {
        trio.setMaster("shop", "db9:3306");
        trio.dc1.commit(new Command.DeleteCluster("shop"));
        trio.setMaster("orders", "db2:3306");
        recordWhenDelivered(trio.dc3);
        trio.dc3.log.close();
        trio.setMaster("orders", "db3:3306");

        trio.dc1.commit(new Command.SetAlias("orders", "shop", "mysql/master", 0));

        expectNamed("OLD db2:3306 LAST_KNOWN");
    }
}
