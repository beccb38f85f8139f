package io.heliograph.fsm;

/**
 * What a command would do; see {@link StateMachine#dryRun}. Both states are copies that hold at most one cluster.
 *
 * @param after equal to {@code before} if the result is a rejection
 */
public record DryRun(CommandResult result, ReplicatedState before, ReplicatedState after) {}
