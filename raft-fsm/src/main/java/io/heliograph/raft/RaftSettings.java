package io.heliograph.raft;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Settings of a node in its Raft group.
 *
 * @param groupName name of the group; nodes of another one are rejected
 * @param self id of this node, a key of {@code members}
 * @param members initial members by node id; later changes are in the log
 * @param listen {@code host:port} to listen on
 * @param directory directory of log, vote and snapshots
 * @param electionTimeout a follower starts an election after one to two timeouts without a heartbeat
 * @param tls certificates for mutual TLS between members; null for plain TCP
 * @param snapshotPartBytes snapshots are sent in chunks of this many bytes
 */
public record RaftSettings(
        String groupName,
        String self,
        Map<String, GroupMember> members,
        String listen,
        Path directory,
        Duration electionTimeout,
        @Nullable TlsFiles tls,
        int snapshotPartBytes) {

    private static final int DEFAULT_PART_BYTES = 1024 * 1024;

    public RaftSettings(
            String groupName,
            String self,
            Map<String, GroupMember> members,
            String listen,
            Path directory,
            Duration electionTimeout,
            @Nullable TlsFiles tls) {
        this(groupName, self, members, listen, directory, electionTimeout, tls, DEFAULT_PART_BYTES);
    }

    public RaftSettings {
        members = Collections.unmodifiableMap(new TreeMap<>(members));
        if (!members.containsKey(self)) {
            throw new IllegalArgumentException("node " + self + " is not one of the members " + members.keySet());
        }
    }

    /** Adds the addresses in this node's configuration if the member has none. */
    public GroupMember resolved(GroupMember member) {
        return member.resolved(members.get(member.id()));
    }

    /** Interval between heartbeats: a third of the election timeout, so followers tolerate the loss of two. */
    public Duration heartbeatInterval() {
        return electionTimeout.dividedBy(3);
    }
}
