package io.heliograph.core.masters;

import io.heliograph.command.Command;
import io.heliograph.command.CommandCodec;
import io.heliograph.fsm.ResultCodec;
import io.heliograph.raft.CommitOutcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Appends the commands of many clusters as one {@link Command.Batch}. A command is appended at once, unless another one
 * is being committed. Those that arrive meanwhile share the next entry. Thread-safe; no method blocks.
 */
final class CommandBatcher {

    /** A quarter of what a log entry can hold. */
    private static final int MAX_BYTES = 256 * 1024;

    private record Waiting(Command command, CompletableFuture<CommitOutcome> outcome) {}

    private final Duration maxWait;
    private final Function<byte[], CompletableFuture<CommitOutcome>> log;

    /** The commands of the next entry, by alias. */
    private final Map<String, Waiting> next = new LinkedHashMap<>();

    private int nextBytes;
    private boolean isCommitting;

    /**
     * @param maxWait a commit that takes longer holds no command back: a decision must not reach the log late
     * @param log appends an entry; must not block
     */
    CommandBatcher(Duration maxWait, Function<byte[], CompletableFuture<CommitOutcome>> log) {
        this.maxWait = maxWait;
        this.log = log;
    }

    /**
     * The outcome has the result of this command alone. A command that cannot join the next batch gets an entry of its
     * own.
     */
    CompletableFuture<CommitOutcome> append(Command command) {
        byte[] bytes = CommandCodec.encode(command);
        String alias = Command.Batch.aliasOf(command).orElse(null);
        Waiting waiting = new Waiting(command, new CompletableFuture<>());
        boolean hasJoined;
        boolean isFirst;
        synchronized (this) {
            hasJoined = alias != null
                    && next.size() < Command.Batch.MAX_COMMANDS
                    && nextBytes + bytes.length <= MAX_BYTES
                    && next.putIfAbsent(alias, waiting) == null;
            nextBytes += hasJoined ? bytes.length : 0;
            isFirst = hasJoined && !isCommitting;
            isCommitting |= hasJoined;
        }
        if (isFirst) {
            commitNext();
        }
        return hasJoined ? waiting.outcome() : log.apply(bytes);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // the callers get the outcome
    private void commitNext() {
        List<Waiting> batch;
        synchronized (this) {
            batch = new ArrayList<>(next.values());
            next.clear();
            nextBytes = 0;
            isCommitting = !batch.isEmpty();
        }
        if (batch.isEmpty()) {
            return;
        }
        List<Command> commands = batch.stream().map(Waiting::command).toList();
        CompletableFuture<CommitOutcome> entry = CompletableFuture.completedFuture(commands)
                .thenApply(all -> CommandCodec.encode(all.size() == 1 ? all.get(0) : new Command.Batch(all)))
                .thenCompose(log);
        entry.handle((outcome, failure) -> true)
                .completeOnTimeout(false, maxWait.toMillis(), TimeUnit.MILLISECONDS)
                .thenRun(this::commitNext);
        entry.thenAccept(outcome -> complete(batch, outcome)).exceptionally(failure -> {
            batch.forEach(each -> each.outcome().completeExceptionally(failure));
            return null;
        });
    }

    private static void complete(List<Waiting> batch, CommitOutcome outcome) {
        if (batch.size() > 1 && outcome instanceof CommitOutcome.Committed committed) {
            List<byte[]> results = ResultCodec.split(committed.result().bytes());
            for (int i = 0; i < batch.size(); i++) {
                batch.get(i)
                        .outcome()
                        .complete(new CommitOutcome.Committed(
                                committed.index(), new CommitOutcome.ResultBytes(results.get(i))));
            }
        } else {
            batch.forEach(each -> each.outcome().complete(outcome));
        }
    }
}
