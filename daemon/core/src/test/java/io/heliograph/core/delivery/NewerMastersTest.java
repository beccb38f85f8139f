package io.heliograph.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command;
import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.fakes.FakeStore;
import io.heliograph.core.fakes.StateMachineFixture;
import io.heliograph.core.layout.KeyLayout;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.kv.Owner;
import io.heliograph.kv.WriteSet;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A restored group, and stores that its predecessor wrote to after the snapshot. */
class NewerMastersTest {

    private static final String PREFIX = "mysql/master";
    private static final String HEAD = PREFIX + "/orders";

    private final StateMachineFixture old = new StateMachineFixture();
    private final StateMachineFixture restored = new StateMachineFixture();
    private final Delivery delivery =
            new Delivery(restored::desired, () -> new Owner("test", state().epoch(), 9), new Attempts());
    private NewerMasters newer = new NewerMasters(delivery, this::state, PREFIX);

    @BeforeEach
    void restore() {
        old.beginGroup();
        old.setMaster("orders", "db1:3306");
        restored.machine()
                .restore(old.machine().snapshotOfNextEpoch(9, 0, StateMachineFixture.RESTORE_ADMIN, List.of()));
        restored.apply(new Command.BeginGroup(3, 9));
        restored.setListeners(delivery::changed, delivery::changedAll);
        delivery.open();
    }

    private ReplicatedState state() {
        return restored.machine().state();
    }

    private RegisteredCluster orders() {
        return state().clusters().get("orders").orElseThrow();
    }

    /** A store that has the current state of the old group. */
    private FakeStore store(KeyLayout layout) {
        FakeStore store = new FakeStore();
        old.writeSets().values().forEach(set -> store.write(layout.arrange(set).orElseThrow()));
        return store;
    }

    private FakeStore storeWith(String master) {
        old.setMaster("orders", master);
        return store(KeyLayout.CLASSIC);
    }

    private void join(String name, FakeStore store, KeyLayout layout) {
        delivery.put(name, "fake", store, layout, DriftSettings.DEFAULT);
        settle();
    }

    private void settle() {
        delivery.workers().forEach(DeliveryWorker::step);
        newer.round(command -> {
            restored.apply(command);
            return CompletableFuture.completedFuture(null);
        });
        delivery.workers().forEach(DeliveryWorker::step);
    }

    private static List<String> masters(FakeStore store) {
        return store.written().stream()
                .filter(set -> set.head().equals(HEAD))
                .map(set -> set.entries().get(0).value())
                .toList();
    }

    private List<String> commands() {
        return newer.warnings().stream()
                .map(ActiveCondition::remedy)
                .map(remedy -> remedy.lastResort() == null
                        ? remedy.command()
                        : remedy.lastResort().command())
                .toList();
    }

    private void submit() {
        restored.apply(
                new Command.SubmitMasters(PREFIX, List.of(new Command.AliasedMaster("orders", orders().master())), 0));
    }

    @ParameterizedTest
    @CsvSource({"true, db3:3306", "false, db3:3306", "true, db1:3306", "false, db1:3306"})
    void when_stores_join_in_any_order_then_the_newest_master_wins(boolean newestFirst, String master) {
        FakeStore older = storeWith("db2:3306");
        FakeStore newest = storeWith(master);

        join("first", newestFirst ? newest : older, KeyLayout.CLASSIC);
        submit();
        // a restart of the node
        restored.machine().restore(restored.machine().snapshot());
        newer = new NewerMasters(delivery, this::state, PREFIX);
        join("second", newestFirst ? older : newest, KeyLayout.CLASSIC);

        assertThat(orders().master().address()).hasToString(master);
        assertThat(masters(newest)).containsOnly(master);
        assertThat(masters(older)).endsWith(master).doesNotContainSequence(master, "db2:3306");
        assertThat(delivery.status()).allMatch(store -> store.state() == StoreStatus.State.UP && store.pending() == 0);
    }

    @Test
    void when_the_group_blanks_the_dead_master_of_the_snapshot_then_a_store_keeps_its_successor() {
        FakeStore store = storeWith("db2:3306");
        ClusterSettings monitored = new ClusterSettings(
                Monitoring.Kind.MYSQL, List.of(orders().master().address(), HostPort.parse("db2:3306")));
        restored.apply(new Command.ConfigureCluster("orders", orders().master().address(), null, monitored));
        restored.apply(new Command.WithdrawMaster("orders", orders().revision().value(), 0, true));
        assertThat(state().isBlank(orders())).isTrue();

        join("consul", store, KeyLayout.CLASSIC);

        assertThat(masters(store)).containsOnly("db2:3306");
        assertThat(state().isBlank(orders())).isFalse();
    }

    @Test
    void when_a_store_has_a_newer_revision_of_the_withdrawn_master_then_that_does_not_confirm_it() {
        HostPort db1 = orders().master().address();
        ClusterSettings monitored =
                new ClusterSettings(Monitoring.Kind.MYSQL, List.of(db1, HostPort.parse("db2:3306")));
        old.apply(new Command.ConfigureCluster("orders", db1, null, monitored));
        withdrawInOldGroup();
        restored.machine()
                .restore(old.machine().snapshotOfNextEpoch(9, 0, StateMachineFixture.RESTORE_ADMIN, List.of()));
        restored.apply(new Command.BeginGroup(3, 9));
        withdrawInOldGroup();

        join("consul", store(KeyLayout.CLASSIC), KeyLayout.CLASSIC);

        assertThat(orders().revision()).isEqualTo(old.writeSets().get(HEAD).revision());
        assertThat(state().isWithdrawnUntilConfirmed(orders())).isTrue();
    }

    private void withdrawInOldGroup() {
        long revision = old.writeSets().get(HEAD).revision().value();
        old.apply(new Command.WithdrawMaster("orders", revision, 0, false));
    }

    @Test
    void when_the_operator_publishes_or_adopts_then_that_overrides_a_store_that_joins_later() {
        FakeStore store = storeWith("db2:3306");
        restored.setMaster("orders", "db1:3306");
        join("consul", store, KeyLayout.CLASSIC);
        assertThat(masters(store)).containsExactly("db2:3306", "db1:3306");

        old.setMaster("users", "db7:3306");
        restored.apply(new Command.RaiseEpoch(4));
        join("later", store(KeyLayout.CLASSIC), KeyLayout.CLASSIC);
        assertThat(state().clusters().get("users")).isEmpty();
    }

    @Test
    void when_a_store_has_newer_empty_keys_then_they_stay_empty_until_the_operator_publishes() {
        old.setMaster("orders", "db2:3306");
        FakeStore store = new FakeStore();
        store.write(old.writeSet(HEAD).blank());
        submit();

        join("consul", store, KeyLayout.CLASSIC);
        assertThat(masters(store)).containsExactly("");
        assertThat(commands()).containsExactly("heliograph publish orders db1:3306");

        restored.setMaster("orders", "db1:3306");
        assertThat(commands()).isEmpty();
        settle();
        assertThat(masters(store)).containsExactly("", "db1:3306");
    }

    @Test
    void when_clusters_were_added_and_deleted_then_the_new_one_is_registered_and_the_other_is_reported() {
        old.setMaster("users", "db7:3306");
        old.apply(new Command.DeleteCluster("orders"));
        FakeStore store = store(KeyLayout.CLASSIC);
        submit();

        join("consul", store, KeyLayout.CLASSIC);

        assertThat(state().clusters().get("users").orElseThrow().master().address())
                .hasToString("db7:3306");
        assertThat(store.sets().get(HEAD)).matches(WriteSet::isDeletion);
        assertThat(commands()).containsExactly("heliograph cluster remove orders --delete-keys");
    }

    @ParameterizedTest
    @CsvSource({
        "'{host} {port} {ipv4}', db2:3306,",
        "'server {master} check', db1:3306, heliograph publish orders db2:3306",
        "'{host}', db1:3306, ''"
    })
    void when_a_store_has_its_own_layout_then_the_group_takes_over_only_a_complete_master(
            String value, String master, String command) {
        KeyLayout layout = KeyLayout.of(Optional.of(Map.of("db/{alias}", value)), Optional.empty(), PREFIX);
        old.setMaster("orders", "db2:3306");
        FakeStore store = store(layout);

        join("consul", store, layout);

        assertThat(store.written()).allMatch(set -> set.entries().get(0).value().contains("db2"));
        assertThat(orders().master().address()).hasToString(master);
        assertThat(commands()).isEqualTo(command == null ? List.of() : List.of(command));
    }

    @ParameterizedTest
    @CsvSource({"ipv4, 192.0.2.2 backup", "ipv6, db2"})
    void when_a_stored_ip_address_is_other_text_then_the_group_does_not_take_it_over(String key, String value) {
        FakeStore store = storeWith("db2:3306");
        store.changeManually(HEAD + "/" + key, value);

        join("consul", store, KeyLayout.CLASSIC);

        assertThat(orders().master().address()).hasToString("db1:3306");
        assertThat(commands()).containsExactly("heliograph publish orders db2:3306");
    }

    @Test
    void when_a_cluster_gets_the_alias_of_a_removed_one_then_it_keeps_its_own_master() {
        FakeStore store = storeWith("db2:3306");
        restored.setMaster("shop", "db7:3306");
        restored.apply(new Command.RemoveCluster("orders"));
        restored.apply(new Command.SetAlias("shop", "orders", PREFIX, 0));

        join("consul", store, KeyLayout.CLASSIC);

        assertThat(orders().master().address()).hasToString("db7:3306");
        assertThat(masters(store)).endsWith("db7:3306");
    }

    @Test
    void when_a_store_belongs_to_a_group_of_another_name_then_its_masters_are_ignored() {
        FakeStore store = storeWith("db2:3306");
        store.setOwner("staging");

        join("consul", store, KeyLayout.CLASSIC);

        assertThat(orders().master().address()).hasToString("db1:3306");
    }

    @Test
    void when_a_monitored_cluster_is_restored_then_its_keys_stay_untouched_until_its_master_is_verified() {
        HostPort master = orders().master().address();
        old.apply(new Command.ConfigureCluster(
                "orders",
                master,
                null,
                new ClusterSettings(Monitoring.Kind.MYSQL, List.of(master, HostPort.parse("db2:3306")))));
        old.setMaster("users", "db9:3306");
        restored.machine()
                .restore(old.machine().snapshotOfNextEpoch(9, 0, StateMachineFixture.RESTORE_ADMIN, List.of()));
        restored.apply(new Command.BeginGroup(3, 9));
        FakeStore wiped = new FakeStore();

        join("consul", wiped, KeyLayout.CLASSIC);
        submit();
        settle();
        assertThat(wiped.written()).extracting(WriteSet::head).containsOnly(PREFIX + "/users");
        assertThat(delivery.status()).allMatch(store -> store.lagMillis() == 0);

        restored.apply(new Command.VerifyMaster("orders", orders().revision().value()));
        settle();
        assertThat(masters(wiped)).containsOnly("db1:3306");
    }
}
