package io.heliograph.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.command.Command;
import io.heliograph.command.Master;
import io.heliograph.core.fakes.FakeClock;
import io.heliograph.core.fakes.FakeStore;
import io.heliograph.core.fakes.StateMachineFixture;
import io.heliograph.core.layout.KeyLayout;
import io.heliograph.core.layout.ServiceTemplate;
import io.heliograph.kv.Owner;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.WriteSet;
import io.heliograph.net.HostPort;
import io.heliograph.testing.Patience;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A node that restarts while it is isolated, with a snapshot that is older than its store. */
class RestartWithoutQuorumTest {

    private static final String PREFIX = "mysql/master";
    private static final String ORDERS = PREFIX + "/orders";
    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final Duration TOO_LONG = LIMIT.plusSeconds(1);

    private final FakeStore store = new FakeStore();
    /** The state of the majority. */
    private final StateMachineFixture group = new StateMachineFixture();

    private StateMachineFixture node = group;
    private KeyLayout layout = KeyLayout.CLASSIC;
    private Duration lastContact = Duration.ZERO;
    private byte[] snapshot;
    private DeliveryWorker worker;

    static Stream<KeyLayout> layouts() {
        return Stream.of(
                KeyLayout.CLASSIC,
                KeyLayout.CLASSIC.withServices(PREFIX, ServiceTemplate.DEFAULT),
                KeyLayout.of(Optional.of(Map.of("{alias}/writer", "{master}")), Optional.of("{alias}/json"), PREFIX),
                KeyLayout.of(Optional.of(Map.of()), Optional.of("json/{alias}"), PREFIX));
    }

    @BeforeEach
    void takeSnapshot() {
        group.apply(new Command.BeginGroup(2, 7));
        publish("orders", "db1:3306");
        publish("users", "db3:3306");
        publish("retired", "db9:3306");
        group.apply(new Command.RemoveCluster("retired"));
        group.put("feature/x", "old");
        snapshot = group.machine().snapshot();
    }

    /** With a time, which the JSON key contains. */
    private void publish(String alias, String address) {
        Master master = new Master(HostPort.parse(address), "10.0.0.1", "");
        group.apply(new Command.SetMaster(alias, PREFIX, master, null, true, "", 1_000, 0));
    }

    private Owner owner() {
        return new Owner(
                "test", node.machine().state().epoch(), node.machine().state().group());
    }

    private void startWorker() {
        QuorumLoss quorum = new QuorumLoss("consul", LIMIT, () -> lastContact, new CatchUp());
        worker = new DeliveryWorker(
                new StoreWithLayout("consul", "fake", store, layout, node::desired, quorum, new CatchUp()),
                new DriftSettings(DriftSettings.Policy.ALERT, Duration.ofMinutes(1)),
                this::owner,
                new Attempts(),
                new FakeClock(),
                new Random(7));
    }

    private void deliver() {
        worker.changedAll();
        for (int i = 0; i < 6; i++) {
            worker.step();
        }
    }

    /** Delivers the current state, and returns what the store holds then. */
    private Map<String, WriteSet> deliverAndRestart() {
        store.write(layout.arrange(group.writeSet(PREFIX + "/retired")).orElseThrow());
        startWorker();
        deliver();
        restart();
        return store.sets();
    }

    private void restart() {
        node = new StateMachineFixture();
        node.machine().restore(snapshot);
        startWorker();
    }

    private void isolateFor(Duration time) {
        lastContact = time;
        worker.stepBeforeCatchUp(PREFIX);
    }

    private void catchUp() {
        lastContact = Duration.ZERO;
        node.machine().restore(group.machine().snapshot());
        deliver();
    }

    /** The values in the store that name a database server. */
    private List<String> masters() {
        return store.sets().values().stream()
                .flatMap(set -> set.entries().stream())
                .flatMap(entry ->
                        Pattern.compile("db[0-9]").matcher(entry.value()).results())
                .map(MatchResult::group)
                .distinct()
                .toList();
    }

    @ParameterizedTest
    @MethodSource("layouts")
    void when_the_store_is_newer_than_the_snapshot_then_all_masters_are_blanked_until_the_catch_up(KeyLayout given) {
        layout = given;
        publish("orders", "db2:3306");
        publish("shop", "db4:3306");
        group.put("feature/x", "new");
        Map<String, WriteSet> before = deliverAndRestart();

        isolateFor(LIMIT);
        assertThat(store.sets()).isEqualTo(before);
        isolateFor(TOO_LONG);

        assertThat(masters()).as("only the removed cluster").containsExactly("db9");
        assertThat(store.sets().get("feature/x")).isEqualTo(before.get("feature/x"));
        store.sets()
                .forEach((head, set) ->
                        assertThat(set.revision()).isEqualTo(before.get(head).revision()));
        assertThat(store.write(layout.arrange(node.writeSet(ORDERS)).orElseThrow()))
                .isInstanceOf(StoreResult.Fenced.class);
        assertThat(worker.status().lastError()).contains("no quorum");
        catchUp();
        assertThat(store.sets()).isEqualTo(before);
    }

    @ParameterizedTest
    @MethodSource("layouts")
    void when_the_keys_were_blank_before_the_restart_then_they_stay_blank_until_the_catch_up(KeyLayout given) {
        layout = given;
        Map<String, WriteSet> before = deliverAndRestart();
        isolateFor(TOO_LONG);
        group.apply(new Command.RemoveCluster("users"));
        int attempts = store.attempts();

        for (Duration time : List.of(TOO_LONG, Duration.ZERO)) {
            restart();
            isolateFor(time);
            assertThat(masters()).containsExactly("db9");
            assertThat(store.attempts()).isEqualTo(attempts);
        }

        catchUp();
        await().atMost(Patience.seconds(10)).untilAsserted(() -> {
            worker.step();
            assertThat(store.sets()).isEqualTo(before);
        });
    }

    @Test
    void when_other_keys_are_among_the_masters_then_they_stay() {
        group.apply(new Command.DeleteCluster("users"));
        group.put(PREFIX + "/users", "plain");
        group.put(PREFIX + "/users/hostname", "plain");
        group.put(PREFIX + "/" + "x".repeat(Command.MAX_ALIAS + 1), "plain");
        Master earlier = new Master(HostPort.parse("db8:3306"), "", "");
        store.write(new WriteSet(Revision.of(1, 500), earlier.entries(PREFIX, "of-earlier-group")));
        deliverAndRestart();
        int before = store.written().size();

        isolateFor(TOO_LONG);

        assertThat(store.written().stream().skip(before))
                .extracting(WriteSet::head)
                .containsExactly(ORDERS);
    }

    @Test
    void when_the_store_belongs_to_a_later_group_then_its_masters_stay() {
        Map<String, WriteSet> before = deliverAndRestart();
        store.setOwner(new Owner("test", 3, 8).text());
        store.writeAs(FakeStore.OWNER);
        isolateFor(TOO_LONG);
        assertThat(store.sets()).isEqualTo(before);
    }

    @Test
    void when_the_node_has_no_snapshot_then_nothing_is_blanked() {
        snapshot = new StateMachineFixture().machine().snapshot();
        Map<String, WriteSet> before = deliverAndRestart();
        isolateFor(TOO_LONG);
        assertThat(store.sets()).isEqualTo(before);
    }

    @Test
    void when_the_store_is_down_then_it_is_blanked_when_it_is_back() {
        deliverAndRestart();
        store.failReads(true);
        isolateFor(TOO_LONG);
        assertThat(worker.status().state()).isEqualTo(StoreStatus.State.DOWN);
        store.failReads(false);
        store.respondWith((each, set) -> new StoreResult.Unavailable("connection refused"));
        isolateFor(TOO_LONG);
        store.heal();
        isolateFor(TOO_LONG);
        assertThat(masters()).containsExactly("db9");
        assertThat(worker.status().state()).isNotEqualTo(StoreStatus.State.DOWN);
    }

    @Test
    void when_the_store_is_too_large_to_list_then_the_clusters_of_the_snapshot_are_blanked() {
        publish("orders", "db2:3306");
        deliverAndRestart();
        store.exceedReadLimit(true);
        isolateFor(TOO_LONG);
        assertThat(masters()).containsExactly("db9");
    }

    @Test
    void when_delivery_is_not_open_then_its_thread_blanks_and_writes_no_stale_value() {
        group.put("feature/x", "new");
        publish("shop", "db4:3306");
        Map<String, WriteSet> before = deliverAndRestart();
        Map<String, WriteSet> withoutEntry = store.sets();
        withoutEntry.remove("feature/x");
        store.restore(withoutEntry);
        AtomicReference<Duration> contact = new AtomicReference<>(TOO_LONG);
        try (Delivery delivery = new Delivery(node::desired, this::owner, new Attempts())) {
            delivery.put("consul", "fake", store, layout, DriftSettings.DEFAULT, LIMIT, null);
            delivery.setQuorumCheck(contact::get, PREFIX);
            delivery.changedAll();
            delivery.start();
            await().atMost(Patience.seconds(10)).until(() -> masters().equals(List.of("db9")));
            assertThat(store.sets()).doesNotContainKey("feature/x");

            node.machine().restore(group.machine().snapshot());
            contact.set(Duration.ZERO);
            delivery.open();
            await().atMost(Patience.seconds(10)).until(() -> store.sets().equals(before));
        }
    }
}
