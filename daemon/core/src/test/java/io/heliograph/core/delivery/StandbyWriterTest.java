package io.heliograph.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.core.fakes.FakeClock;
import io.heliograph.core.fakes.FakeStore;
import io.heliograph.core.fakes.StateMachineFixture;
import io.heliograph.core.layout.KeyLayout;
import io.heliograph.kv.Limits;
import io.heliograph.kv.Owner;
import io.heliograph.kv.StoreResult;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Two nodes write to one store: its own node, which blanks it after 30 s without a quorum, and a standby. */
class StandbyWriterTest {

    private static final String PREFIX = "mysql/master";
    private static final Duration SECOND = Duration.ofSeconds(1);

    private final FakeStore store = new FakeStore();
    private final FakeClock clock = new FakeClock();
    /** What the standby's credentials must not write, by head. */
    private final Set<String> deniedToStandby = new HashSet<>();

    private final Writer own = new Writer(Duration.ofSeconds(30));
    private final Writer standby = new Writer(Duration.ZERO);

    private final class Writer {
        final StateMachineFixture state = new StateMachineFixture();
        final CatchUp catchUp = new CatchUp();
        final Duration limit;
        DeliveryWorker worker;
        boolean isRunning = true;
        boolean hasQuorum = true;
        boolean isCaughtUp;
        Duration lastContact = Duration.ZERO;

        Writer(Duration limit) {
            this.limit = limit;
            restart();
        }

        void restart() {
            isCaughtUp = false;
            lastContact = Duration.ZERO;
            QuorumLoss quorum = new QuorumLoss("consul", limit, () -> lastContact, catchUp);
            worker = new DeliveryWorker(
                    new StoreWithLayout("consul", "fake", store, KeyLayout.CLASSIC, state::desired, quorum, catchUp),
                    new DriftSettings(DriftSettings.Policy.REPAIR, Duration.ofMinutes(1)),
                    () -> new Owner("test", 1, 7),
                    new Attempts(),
                    clock,
                    new Random(7));
            state.setListeners(worker::changed, worker::changedAll);
        }

        void second() {
            lastContact = hasQuorum ? Duration.ZERO : lastContact.plus(SECOND);
            if (hasQuorum && !isCaughtUp) {
                isCaughtUp = true;
                worker.changedAll();
            }
            if (isRunning && !isCaughtUp) {
                worker.stepBeforeCatchUp(PREFIX);
            } else if (isRunning && limit.isZero()) {
                worker.stepAsStandby();
            } else if (isRunning) {
                worker.stepAsPrimary(PREFIX);
            }
        }
    }

    @BeforeEach
    void publish() {
        own.state.setMaster("orders", "db1:3306");
        standby.state.setMaster("orders", "db1:3306");
        assertThat(mastersDuring(70)).containsExactly("db1:3306");
    }

    /** The values of the head key after each step, in order. */
    private Set<String> mastersDuring(int seconds) {
        Set<String> seen = new LinkedHashSet<>();
        for (int i = 0; i < seconds; i++) {
            clock.advance(SECOND);
            for (Writer writer : new Writer[] {own, standby}) {
                store.respondWith((fake, set) -> writer == standby && deniedToStandby.contains(set.head())
                        ? new StoreResult.Rejected("denied")
                        : fake.write(set));
                writer.second();
                seen.add(store.sets().get(PREFIX + "/orders").entries().get(0).value());
            }
        }
        return seen;
    }

    @Test
    void when_its_node_is_isolated_then_the_store_is_blank_only_while_the_standby_is_gone_too() {
        own.hasQuorum = false;
        assertThat(mastersDuring(200)).containsExactly("db1:3306");
        standby.state.setMaster("orders", "db2:3306");
        assertThat(mastersDuring(200)).containsExactly("db1:3306", "db2:3306");

        for (int round = 0; round < 2; round++) {
            standby.isRunning = false;
            assertThat(mastersDuring(25)).containsExactly("db2:3306");
            assertThat(mastersDuring(10)).containsExactly("db2:3306", "");
            assertThat(own.worker.status().lastError()).contains("blanked");
            assertThat(own.worker.status().isBlanked()).isTrue();

            standby.isRunning = true;
            mastersDuring(3);
            assertThat(mastersDuring(200)).containsExactly("db2:3306");
            assertThat(own.worker.status().lastError()).isEmpty();
        }
    }

    @Test
    void when_the_store_rejects_a_master_of_the_standby_then_its_isolated_node_blanks_it() {
        standby.state.setMaster("users", "db7:3306");
        own.hasQuorum = false;
        deniedToStandby.add(PREFIX + "/users");
        mastersDuring(40);
        assertThat(mastersDuring(200)).containsExactly("");

        deniedToStandby.clear();
        mastersDuring(70);
        assertThat(mastersDuring(200)).containsExactly("db1:3306");
    }

    @Test
    void when_the_standby_cannot_catch_up_then_the_isolated_node_blanks_the_store() {
        own.hasQuorum = false;
        standby.catchUp.recordGap(standby.worker.status().headRevision());
        assertThat(mastersDuring(40)).as("nothing is held back yet").containsExactly("db1:3306");
        standby.state.setMaster("orders", "db2:3306");

        assertThat(mastersDuring(40)).containsExactly("db1:3306", "");
        assertThat(standby.worker.status().lastError()).contains("caught up");
    }

    @Test
    void when_the_store_rejects_only_a_plain_entry_of_the_standby_then_it_is_not_blanked() {
        standby.state.put("flag", "on");
        own.hasQuorum = false;
        deniedToStandby.add("flag");
        assertThat(mastersDuring(200)).containsExactly("db1:3306");
    }

    @Test
    void when_a_standby_is_added_to_a_blank_store_and_fails_then_the_store_is_blanked_again() {
        store.changeManually(Limits.HEARTBEAT, null);
        standby.isRunning = false;
        own.hasQuorum = false;
        own.restart();
        assertThat(mastersDuring(40)).containsExactly("db1:3306", "");

        standby.isRunning = true;
        assertThat(mastersDuring(10)).endsWith("db1:3306");

        standby.isRunning = false;
        assertThat(mastersDuring(40)).containsExactly("db1:3306", "");
    }

    @Test
    void when_neither_writer_has_a_quorum_then_the_standby_does_not_restore_the_masters() {
        own.hasQuorum = false;
        standby.hasQuorum = false;
        assertThat(mastersDuring(35)).containsExactly("db1:3306", "");
        assertThat(mastersDuring(200)).containsExactly("");

        own.hasQuorum = true;
        assertThat(mastersDuring(200)).containsExactly("db1:3306");
    }

    @Test
    void when_its_node_restarts_without_a_quorum_then_it_leaves_the_store_to_the_standby() {
        own.hasQuorum = false;
        own.restart();
        assertThat(mastersDuring(200)).containsExactly("db1:3306");

        standby.hasQuorum = false;
        assertThat(mastersDuring(40)).containsExactly("db1:3306", "");

        own.isRunning = false;
        standby.hasQuorum = true;
        standby.restart();
        mastersDuring(3);
        assertThat(mastersDuring(200)).containsExactly("db1:3306");
    }
}
