package io.heliograph.daemon.fakes;

import io.heliograph.command.Command;
import io.heliograph.command.Command.PutEntry;
import io.heliograph.command.Command.SetMaster;
import io.heliograph.command.CommandCodec;
import io.heliograph.command.Master;
import io.heliograph.fsm.DesiredState;
import io.heliograph.fsm.StateListener;
import io.heliograph.fsm.StateMachine;
import io.heliograph.kv.Entry;
import io.heliograph.kv.WriteSet;
import io.heliograph.net.HostPort;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/** A real state machine without a Raft log. Tests apply commands to it directly. */
public final class StateMachineFixture implements StateListener {

    private final StateMachine machine = new StateMachine("test", this);
    private Consumer<Collection<String>> changes = heads -> {};
    private Runnable restores = () -> {};
    private long index;

    /** Sets the listeners for changed heads and for restored snapshots. */
    public void setListeners(Consumer<Collection<String>> onChange, Runnable onRestore) {
        changes = onChange;
        restores = onRestore;
    }

    public StateMachine machine() {
        return machine;
    }

    public DesiredState desired() {
        return machine.state().desired();
    }

    /** The write sets of the desired state, by head. */
    public Map<String, WriteSet> writeSets() {
        Map<String, WriteSet> wanted = new TreeMap<>();
        desired().all().forEach(set -> wanted.put(set.head(), set));
        return wanted;
    }

    public WriteSet writeSet(String head) {
        return desired().get(head).orElseThrow();
    }

    /** Gives the group its number, so that the next write appends only its own command. */
    public void beginGroup() {
        apply(new Command.BeginGroup(1, 7));
    }

    public void put(String key, String value) {
        apply(new PutEntry(new Entry(key, value)));
    }

    public void setMaster(String alias, String address) {
        Master master = new Master(HostPort.parse(address), "10.0.0.1", "");
        apply(new SetMaster(alias, "mysql/master", master, null, true, "", 0, 0));
    }

    public void apply(Command command) {
        // a controller can commit through FakeLog at the same time
        synchronized (machine) {
            index = Math.max(index, machine.state().lastIndex()) + 1;
            machine.apply(index, CommandCodec.encode(command));
        }
    }

    /** Applies a command at the index that another node gave it. */
    public void applyAt(long at, Command command) {
        index = at;
        machine.apply(at, CommandCodec.encode(command));
    }

    @Override
    public void changed(Collection<String> heads) {
        changes.accept(heads);
    }

    @Override
    public void restored() {
        restores.run();
    }
}
