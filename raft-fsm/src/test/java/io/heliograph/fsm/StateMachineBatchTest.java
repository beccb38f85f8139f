package io.heliograph.fsm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.heliograph.command.Command;
import io.heliograph.command.CommandCodec;
import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.LossFinding;
import io.heliograph.command.failover.MeasuredLoss;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Placement;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class StateMachineBatchTest {

    private final Machine m = new Machine();

    @BeforeEach
    void monitorThreeClusters() {
        for (String alias : List.of("a", "b", "c")) {
            List<HostPort> servers = List.of(HostPort.parse(alias + "1:3306"), HostPort.parse(alias + "2:3306"));
            m.done(new Command.AddCluster(
                    Machine.setMaster(alias, alias + "1:3306", null, true),
                    new ClusterSettings(Monitoring.Kind.MYSQL, servers, FailoverPolicy.NONE, Placement.NONE)));
        }
    }

    private ReplicatedState state() {
        return m.machine.state();
    }

    private Command promotion(String alias) {
        long revision = state().clusters().get(alias).orElseThrow().revision().value();
        return new Command.SetDetectedMaster(Machine.publish(alias, alias + "2:3306"), revision);
    }

    private List<CommandResult> apply(Command... commands) {
        byte[] entry = CommandCodec.encode(new Command.Batch(List.of(commands)));
        return ResultCodec.split(m.applyAt(state().lastIndex() + 1, entry)).stream()
                .map(ResultCodec::decode)
                .toList();
    }

    @Test
    void when_one_command_of_a_batch_is_outdated_then_the_others_are_applied() {
        Command outdated = new Command.SetDetectedMaster(Machine.publish("b", "b2:3306"), 1);

        List<CommandResult> results = apply(promotion("a"), outdated, promotion("c"));

        assertThat(results)
                .extracting(result -> result instanceof CommandResult.Done done && done.changed())
                .containsExactly(true, false, true);
        assertThat(state().clusters().all())
                .extracting(cluster -> cluster.master().address().host())
                .containsExactly("a2", "b1", "c2");
        assertThat(m.masterChanges).containsExactly(4L);
    }

    @Test
    void when_a_batch_changes_several_masters_then_delivery_learns_of_them_once_and_finds_their_history() {
        List<Integer> seen = new ArrayList<>();
        StateMachine[] machine = new StateMachine[1];
        machine[0] = new StateMachine(Machine.CLUSTER, new StateListener() {
            @Override
            public void changed(Collection<String> heads) {
                seen.add(machine[0].state().history().all().size());
            }
        });
        machine[0].restore(m.machine.snapshot());

        machine[0].apply(4, CommandCodec.encode(new Command.Batch(List.of(promotion("a"), promotion("b")))));

        assertThat(seen).containsExactly(2);
    }

    @Test
    void when_the_loss_of_one_change_of_a_batch_is_recorded_then_the_others_have_none() {
        apply(promotion("a"), promotion("b"));
        MeasuredLoss loss = new MeasuredLoss("0-1:8-9", 2, true, LossFinding.UNKNOWN, "", 0, 0);

        m.applyAt(5, new Command.RecordLoss("b", Machine.revision(4).value(), loss));

        assertThat(state().history().of("a")).extracting(MasterChange::loss).containsOnlyNulls();
        assertThat(state().history().of("b")).extracting(MasterChange::loss).containsExactly(loss);
    }

    /** A store would reject the second write, because it has the same revision. */
    @Test
    void when_two_commands_change_one_cluster_then_they_form_no_batch() {
        List<Command> commands = List.of(new Command.WithdrawMaster("a", 1, 1, true), promotion("a"));

        assertThatIllegalArgumentException().isThrownBy(() -> new Command.Batch(commands));
    }
}
