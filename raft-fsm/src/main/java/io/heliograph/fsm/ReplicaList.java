package io.heliograph.fsm;

import io.heliograph.kv.Entry;
import io.heliograph.kv.Revision;
import io.heliograph.kv.WriteSet;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The replicas of one cluster that serve reads. The stores hold them in one key, separated by commas.
 *
 * @param key the replica prefix, a slash and the alias
 * @param replicas sorted as text; may be empty
 */
public record ReplicaList(String key, Revision revision, List<HostPort> replicas) {

    static ReplicaList of(WriteSet set) {
        String value = set.entries().get(0).value();
        return new ReplicaList(
                set.head(),
                set.revision(),
                value.isEmpty()
                        ? List.of()
                        : Stream.of(value.split(",")).map(HostPort::parse).toList());
    }

    WriteSet toWriteSet() {
        String value = replicas.stream().map(HostPort::toString).collect(Collectors.joining(","));
        return new WriteSet(revision, List.of(new Entry(key, value)));
    }

    /**
     * Whether publishing these replicas under this key would change nothing. A list from an earlier epoch must be
     * published again, because the stores of a restored group can hold a newer one.
     */
    public boolean isSameAs(String otherKey, List<HostPort> others, long epoch) {
        return key.equals(otherKey) && replicas.equals(others) && revision.epoch() == epoch;
    }
}
