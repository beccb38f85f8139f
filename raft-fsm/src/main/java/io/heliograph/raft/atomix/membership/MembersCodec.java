package io.heliograph.raft.atomix.membership;

import io.heliograph.raft.GroupMember;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Encodes a member list: byte version, short count, then for each member its id, Raft address and HTTP URL (each a
 * short length and modified UTF-8), a byte 1 if it votes, and the long {@link GroupMember#certificatesSince}.
 */
public final class MembersCodec {

    private static final byte VERSION = 1;

    private MembersCodec() {}

    public static byte[] encode(Map<String, GroupMember> members) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            out.writeByte(VERSION);
            out.writeShort(members.size());
            for (GroupMember member : new TreeMap<>(members).values()) {
                out.writeUTF(member.id());
                out.writeUTF(member.raft());
                out.writeUTF(member.http());
                out.writeBoolean(member.voting());
                out.writeLong(member.certificatesSince());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    /** @throws IOException if the bytes are not a member list of this version */
    public static SortedMap<String, GroupMember> decode(byte[] bytes) throws IOException {
        try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes))) {
            int version = in.readByte();
            if (version != VERSION) {
                throw new IOException("member list of version " + version + " is not supported, only " + VERSION);
            }
            int count = in.readUnsignedShort();
            TreeMap<String, GroupMember> members = new TreeMap<>();
            for (int i = 0; i < count; i++) {
                GroupMember member =
                        new GroupMember(in.readUTF(), in.readUTF(), in.readUTF(), in.readBoolean(), in.readLong());
                members.put(member.id(), member);
            }
            if (in.available() > 0) {
                throw new IOException("member list with " + in.available() + " extra bytes");
            }
            return Collections.unmodifiableSortedMap(members);
        }
    }
}
