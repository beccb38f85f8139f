package io.heliograph.daemon.node;

import io.heliograph.fsm.StateMachine;
import io.heliograph.raft.RaftStateMachine;

/** Connects the state machine to the log: neither package knows the other. */
public record StateMachineAdapter(StateMachine machine) implements RaftStateMachine {

    @Override
    public byte[] apply(long index, byte[] command) {
        return machine.apply(index, command);
    }

    @Override
    public byte[] snapshot() {
        return machine.snapshot();
    }

    @Override
    public void restore(byte[] snapshot) {
        machine.restore(snapshot);
    }

    @Override
    public String digest() {
        return machine.comparableDigest();
    }
}
