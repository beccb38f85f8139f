package io.heliograph.core.masters;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.command.Command;
import io.heliograph.command.CommandCodec;
import io.heliograph.fsm.CommandResult;
import io.heliograph.fsm.ResultCodec;
import io.heliograph.fsm.StateListener;
import io.heliograph.fsm.StateMachine;
import io.heliograph.raft.CommitOutcome;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class CommandBatcherTest {

    private record Entry(byte[] bytes, CompletableFuture<CommitOutcome> outcome) {}

    private final StateMachine machine = new StateMachine("test", new StateListener() {});
    private final List<Entry> log = new CopyOnWriteArrayList<>();

    private CommandBatcher batcher = batcher(Duration.ofDays(1));

    private CommandBatcher batcher(Duration maxWait) {
        return new CommandBatcher(maxWait, bytes -> {
            Entry entry = new Entry(bytes, new CompletableFuture<>());
            log.add(entry);
            return entry.outcome();
        });
    }

    private CompletableFuture<CommitOutcome> declare(String alias) {
        return batcher.append(new Command.DeclareCluster(alias));
    }

    private void commit(int index) {
        Entry entry = log.get(index - 1);
        byte[] result = machine.apply(index, entry.bytes());
        entry.outcome().complete(new CommitOutcome.Committed(index, new CommitOutcome.ResultBytes(result)));
    }

    private static boolean hasChanged(CompletableFuture<CommitOutcome> outcome) {
        byte[] result = ((CommitOutcome.Committed) outcome.join()).result().bytes();
        return ((CommandResult.Done) ResultCodec.decode(result)).changed();
    }

    @Test
    void when_commands_arrive_during_a_commit_then_they_share_the_next_entry_and_each_gets_its_own_result() {
        var first = declare("a");
        var repeated = declare("a");
        var other = declare("b");
        assertThat(log).hasSize(1);

        commit(1);
        commit(2);

        assertThat(log).hasSize(2);
        assertThat(List.of(first, repeated, other))
                .extracting(CommandBatcherTest::hasChanged)
                .containsExactly(true, false, true);
    }

    @Test
    void when_a_command_cannot_join_the_batch_then_it_is_appended_at_once() {
        IntStream.rangeClosed(0, Command.Batch.MAX_COMMANDS - 1).forEach(i -> declare("c" + i));
        var sameCluster = declare("c1");
        var notOfACluster = batcher.append(new Command.Barrier());
        var last = declare("last");
        var tooMany = declare("too-many");

        assertThat(log)
                .extracting(entry -> CommandCodec.decode(entry.bytes()))
                .containsExactly(
                        new Command.DeclareCluster("c0"),
                        new Command.DeclareCluster("c1"),
                        new Command.Barrier(),
                        new Command.DeclareCluster("too-many"));
        IntStream.rangeClosed(1, 5).forEach(this::commit);
        assertThat(List.of(sameCluster, notOfACluster, last, tooMany)).allMatch(CompletableFuture::isDone);
    }

    @Test
    void when_a_commit_hangs_then_the_next_batch_is_appended_and_its_commands_share_an_unknown_outcome() {
        batcher = batcher(Duration.ofMillis(20));
        var hanging = declare("a");
        var outcomes = List.of(declare("b"), declare("c"));
        CommitOutcome unknown = new CommitOutcome.Unknown("no quorum");

        await().untilAsserted(() -> {
            log.stream().skip(1).forEach(entry -> entry.outcome().complete(unknown));
            assertThat(outcomes).allMatch(outcome -> unknown.equals(outcome.getNow(null)));
        });
        assertThat(hanging).isNotDone();
    }
}
