package io.heliograph.fsm;

import io.heliograph.command.AccessToken;
import io.heliograph.command.Command;
import io.heliograph.command.Command.AliasedMaster;
import io.heliograph.command.Command.PutEntry;
import io.heliograph.command.Command.RemoveCluster;
import io.heliograph.command.Command.SetMaster;
import io.heliograph.command.Command.SubmitMasters;
import io.heliograph.command.CommandCodec;
import io.heliograph.command.FormatLevel;
import io.heliograph.command.Master;
import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.fsm.CommandResult.Done;
import io.heliograph.kv.Entry;
import io.heliograph.kv.Revision;
import io.heliograph.kv.WriteSet;
import io.heliograph.net.HostPort;
import io.heliograph.testing.LogRecorder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;

/** A state machine with short methods for tests. Records the events of its listener. */
final class Machine implements StateListener {

    static final String CLUSTER = "test";
    static final String PREFIX = "mysql/master";
    static final AccessToken RESTORE_ADMIN = new AccessToken("restore-1", "admin", List.of(), "new", "", 5_000, 0);

    final List<String> events = new ArrayList<>();
    /** Log indexes of the changes of master, each of which makes the node take a snapshot. */
    final List<Long> masterChanges = new ArrayList<>();

    /** Log indexes of the changes of configuration, which do the same. */
    final List<Long> configurationChanges = new ArrayList<>();

    final StateMachine machine;
    private final LogRecorder recorder;
    private long index;

    Machine() {
        this(FormatLevel.SUPPORTED.highest());
    }

    Machine(int highestLevel) {
        machine = new StateMachine(CLUSTER, this, highestLevel);
        recorder = new LogRecorder(CLUSTER, machine::digest, machine::snapshot);
    }

    @Override
    public void changed(Collection<String> heads) {
        heads.forEach(head -> {
            WriteSet set = machine.state().desired().get(head).orElseThrow();
            events.add("changed " + head + " " + set.revision().index());
        });
    }

    @Override
    public void masterChanged(long at) {
        masterChanges.add(at);
        events.add("masterChanged " + at);
    }

    @Override
    public void configurationChanged(long at) {
        configurationChanges.add(at);
    }

    @Override
    public void restored() {
        recorder.restored();
        events.add("restored " + machine.state().lastIndex());
    }

    CommandResult apply(Command command) {
        return applyAt(index + 1, command);
    }

    CommandResult applyAt(long at, Command command) {
        return ResultCodec.decode(applyAt(at, CommandCodec.encode(command)));
    }

    byte[] applyAt(long at, byte[] command) {
        byte[] result = machine.apply(at, command);
        recorder.applied(command);
        index = at;
        return result;
    }

    CommandResult register(String alias, String master) {
        return apply(setMaster(alias, master, null, true));
    }

    /** Returns a command that replaces the current settings; null stops monitoring. */
    Command configure(String alias, ClusterSettings next) {
        RegisteredCluster cluster = machine.state().clusters().get(alias).orElseThrow();
        return new Command.ConfigureCluster(
                alias, cluster.master().address(), cluster.settings().orElse(null), next);
    }

    Done done(Command command) {
        return (Done) apply(command);
    }

    Refused refused(Command command) {
        return (Refused) apply(command);
    }

    static SetMaster setMaster(String alias, String master, String expected, boolean register) {
        return setMaster(alias, master, expected, register, 0);
    }

    static SetMaster setMaster(String alias, String master, String expected, boolean register, long generation) {
        HostPort expectedMaster = expected == null ? null : HostPort.parse(expected);
        return new SetMaster(alias, PREFIX, master(master), expectedMaster, register, "because", 1234, generation);
    }

    static SetMaster publish(String alias, String master) {
        return setMaster(alias, master, null, false);
    }

    static SubmitMasters submit(AliasedMaster... masters) {
        return new SubmitMasters(PREFIX, Arrays.asList(masters), 99);
    }

    static AliasedMaster aliased(String alias, String address, String ipv4) {
        return new AliasedMaster(alias, new Master(HostPort.parse(address), ipv4, ""));
    }

    static RemoveCluster remove(String alias) {
        return new RemoveCluster(alias);
    }

    static PutEntry put(String key, String value) {
        return new PutEntry(new Entry(key, value));
    }

    static Master master(String address) {
        return new Master(HostPort.parse(address), "10.0.0.1", "");
    }

    static Revision revision(long at) {
        return Revision.of(1, at);
    }

    String value(String key) {
        return machine.state().desired().owning(key).stream()
                .flatMap(set -> set.entries().stream())
                .filter(entry -> entry.key().equals(key))
                .map(Entry::value)
                .findFirst()
                .orElse("nothing");
    }

    Revision revisionOf(String key) {
        return machine.state().desired().owning(key).map(WriteSet::revision).orElse(Revision.NONE);
    }
}
