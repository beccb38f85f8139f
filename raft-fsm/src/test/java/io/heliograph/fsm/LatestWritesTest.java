package io.heliograph.fsm;

import static io.heliograph.fsm.Machine.publish;
import static io.heliograph.fsm.Machine.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.heliograph.command.Command;
import io.heliograph.command.Command.Stamped;
import io.heliograph.command.CommandCodec;
import io.heliograph.command.FormatLevel;
import io.heliograph.fsm.CommandResult.Done;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LatestWritesTest {
    private final Machine machine = new Machine();

    @BeforeEach
    void raiseLevel() {
        machine.done(new Command.RaiseLevel(Stamped.LEVEL));
        machine.register("orders", "db1:3306");
        machine.register("shop", "db5:3306");
    }

    private static Stamped stamped(long stamp, String path, long intent, Command command) {
        return new Stamped(stamp, List.of(path.replace('/', '\n')), intent, command);
    }

    private static Stamped master(long stamp, String alias, int server) {
        return stamped(
                stamp,
                alias + "/master/",
                server,
                new Command.Attributed("hook", publish(alias, "db" + server + ":3306")));
    }

    @Test
    void when_stamped_writes_arrive_out_of_order_then_the_later_request_stays() {
        machine.done(master(20, "orders", 3));
        assertThat(machine.apply(master(10, "orders", 2))).isEqualTo(new Refused.Superseded());
        assertThat(machine.done(master(10, "orders", 3)).changed())
                .as("the same intent")
                .isFalse();
        assertThat(machine.apply(master(15, "orders", 2))).isEqualTo(new Refused.Superseded());
        assertThat(machine.apply(stamped(10, "orders/", 0, Machine.remove("orders"))))
                .as("the whole")
                .isEqualTo(new Refused.Superseded());
        assertThat(machine.apply(stamped(10, "orders/master/7/", 0, publish("orders", "db2:3306"))))
                .as("a part")
                .isEqualTo(new Refused.Superseded());
        machine.done(stamped(10, "order/", 0, put("a", "1")));

        byte[] results = machine.applyAt(
                machine.machine.state().lastIndex() + 1,
                CommandCodec.encode(new Command.Batch(List.of(master(19, "orders", 4), master(5, "shop", 6)))));
        assertThat(ResultCodec.split(results).stream().map(ResultCodec::decode))
                .hasExactlyElementsOfTypes(Refused.Superseded.class, Done.class);
        assertThat(machine.machine.state().history().of("shop"))
                .singleElement()
                .extracting(MasterChange::by)
                .isEqualTo("hook");
        assertThat(machine.machine
                        .state()
                        .clusters()
                        .get("orders")
                        .orElseThrow()
                        .master()
                        .address()
                        .host())
                .isEqualTo("db3");
    }

    @Test
    void when_a_node_restores_a_snapshot_then_it_rejects_the_same_writes() {
        machine.done(master(20, "orders", 3));
        for (int i = 0; i < LatestWrites.CAPACITY; i++) {
            machine.done(stamped(100 + i, "key/" + i + "/", 0, new Command.Barrier()));
        }
        Machine restored = new Machine();
        restored.machine.restore(machine.machine.snapshot());

        assertThat(restored.machine.digest()).isEqualTo(machine.machine.digest());
        assertThat(restored.machine.state().latestWrites().all()).hasSize(LatestWrites.CAPACITY);
        long next = restored.machine.state().lastIndex() + 1;
        assertThat(restored.applyAt(next, master(10, "orders", 2)))
                .as("a dropped subject")
                .isEqualTo(new Refused.Superseded());
        assertThat(restored.apply(stamped(50, "key/7/", 1, new Command.Barrier())))
                .isEqualTo(new Refused.Superseded());
        assertThat(restored.done(master(50, "orders", 2)).changed()).isTrue();
    }

    @Test
    void when_a_snapshot_has_a_dropped_stamp_then_every_earlier_write_is_rejected() {
        machine.machine.state().latestWrites().restore(List.of(), 50);
        machine.machine.restore(machine.machine.snapshot());

        assertThat(machine.apply(master(49, "orders", 2))).isEqualTo(new Refused.Superseded());
        assertThat(machine.done(master(50, "orders", 2)).changed()).isTrue();
    }

    @Test
    void when_a_publish_is_in_a_batch_then_it_needs_format_level_2() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new Command.Batch(List.of(publish("orders", "db2:3306"))));
        assertThat(FormatLevel.SUPPORTED.levelOf(new Command.Batch(List.of(master(1, "orders", 2)))))
                .isEqualTo(2);
    }
}
