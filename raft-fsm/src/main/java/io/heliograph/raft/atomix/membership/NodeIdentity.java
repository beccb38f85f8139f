package io.heliograph.raft.atomix.membership;

import io.heliograph.raft.CorruptLogException;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.MembershipStatus.State;
import io.heliograph.raft.atomix.log.ChecksummedFile;
import io.heliograph.raft.atomix.log.DurableFiles;
import io.heliograph.raft.atomix.log.LogPosition;
import io.heliograph.raft.atomix.membership.MemberHistory.MemberList;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The group that a node belongs to. File {@code identity}, a {@link ChecksummedFile}; an empty node has none. Nodes
 * also send it to each other.
 *
 * @param state state of the node in this group
 * @param group the group
 * @param committed a committed log entry. A node that joined may have acknowledged it before it lost its disk, so it
 *     rejects candidates whose log ends before this entry
 * @param members a committed member list
 */
public record NodeIdentity(State state, Group group, LogPosition committed, MemberList members) {

    /**
     * A group. Nodes of different groups do not exchange Raft messages.
     *
     * @param incarnation 1, and higher after each {@code heliograph snapshot restore}: the new group replaces the old
     *     one
     * @param number random number, different for each new group; also recorded in the group's stores
     * @param origin its initial state
     */
    public record Group(long incarnation, long number, Origin origin) {

        /** A group that began empty. */
        public Group(long incarnation, long number) {
            this(incarnation, number, Origin.NONE);
        }

        /** Subject of the group's Raft messages. */
        public String subject() {
            return "heliograph-" + incarnation + "-" + Long.toHexString(number);
        }
    }

    /**
     * The state that a group was restored from. The restored group supersedes the original group only if the original
     * has no later writes.
     *
     * @param group number of the group that the state belonged to; 0 if unknown, or for a group that began empty
     * @param last last log entry in the state
     */
    public record Origin(long group, LogPosition last) {
        static final Origin NONE = new Origin(0, LogPosition.START);
    }

    private static final String FILE = "identity";
    private static final int VERSION = 3;

    /** An empty node. */
    public static final NodeIdentity NONE =
            new NodeIdentity(State.JOINING, new Group(0, 0), LogPosition.START, new MemberList(0, new TreeMap<>()));

    /** The identity of a new group's first node: the only one that votes until others have joined. */
    public static NodeIdentity first(String self, Iterable<String> ids, Group group) {
        TreeMap<String, GroupMember> members = new TreeMap<>();
        ids.forEach(id -> members.put(id, GroupMember.asConfigured(id, id.equals(self))));
        return new NodeIdentity(State.MEMBER, group, LogPosition.START, new MemberList(0, members));
    }

    /** Whether the group has started: it has committed an entry, or has progressed beyond its initial member list. */
    public boolean hasBegun() {
        return committed.index() > 0
                || members.index() > 0
                || members.members().values().stream()
                                .filter(GroupMember::voting)
                                .count()
                        != 1;
    }

    public NodeIdentity withState(State newState) {
        return new NodeIdentity(newState, group, committed, members);
    }

    /**
     * Reads the identity of a node, null for an empty one.
     *
     * @throws CorruptLogException if the file is damaged, or of another version
     */
    public static @Nullable NodeIdentity read(DurableFiles files) throws CorruptLogException {
        try {
            byte[] body = ChecksummedFile.read(files, FILE);
            return body == null ? null : decode(body);
        } catch (IOException e) {
            throw new CorruptLogException("node identity: " + e.getMessage() + DurableFiles.REJOIN, e);
        }
    }

    /** Replaces the file; durable on return. */
    public void write(DurableFiles files) throws IOException {
        ChecksummedFile.write(files, FILE, encode());
    }

    public byte[] encode() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            out.writeInt(VERSION);
            out.writeByte(number(state));
            out.writeLong(group.incarnation);
            out.writeLong(group.number);
            out.writeLong(group.origin.group);
            out.writeLong(group.origin.last.index());
            out.writeLong(group.origin.last.term());
            out.writeLong(committed.index());
            out.writeLong(committed.term());
            out.writeLong(members.index());
            out.write(MembersCodec.encode(members.members()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    /** @throws IOException if the bytes are not an identity of this version */
    public static NodeIdentity decode(byte[] bytes) throws IOException {
        try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes))) {
            int version = in.readInt();
            if (version != VERSION) {
                throw new IOException("identity of version " + version + " is not supported, only " + VERSION);
            }
            State state = state(in.readByte());
            Group group = new Group(
                    in.readLong(),
                    in.readLong(),
                    new Origin(in.readLong(), new LogPosition(in.readLong(), in.readLong())));
            LogPosition committed = new LogPosition(in.readLong(), in.readLong());
            long membersIndex = in.readLong();
            Map<String, GroupMember> members = MembersCodec.decode(in.readAllBytes());
            return new NodeIdentity(state, group, committed, new MemberList(membersIndex, new TreeMap<>(members)));
        }
    }

    private static int number(State state) {
        return switch (state) {
            case JOINING -> 1;
            case MEMBER -> 2;
            case REMOVED -> 3;
            case SUPERSEDED -> 4;
        };
    }

    private static State state(int number) throws IOException {
        for (State state : State.values()) {
            if (number(state) == number) {
                return state;
            }
        }
        throw new IOException("identity with unknown state " + number);
    }
}
