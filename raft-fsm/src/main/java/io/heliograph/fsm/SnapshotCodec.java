package io.heliograph.fsm;

import io.heliograph.command.AccessToken;
import io.heliograph.command.BinaryFormat;
import io.heliograph.command.FormatLevel;
import io.heliograph.command.Reparent;
import io.heliograph.kv.Revision;
import io.heliograph.kv.WriteSet;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.zip.CRC32C;

/**
 * Binary format of the replicated state. Big-endian: the letters {@code HGST}, int {@link FormatLevel} of the group, group name, long
 * epoch, long last index, byte {@link ReplicatedState#isRestored}, long group number, write sets sorted by head,
 * clusters sorted by alias, history oldest first, tokens sorted by name, revoked hashes, long {@link ReplicatedState#notified}, long
 * {@link ReplicatedState#pausedUntil}, and the CRC32C of all this as an int.
 */
final class SnapshotCodec {

    static final int MAGIC = 0x48475354;

    private static final int CHECKSUM_BYTES = Integer.BYTES;

    private final String groupName;
    private final int highestLevel;

    /**
     * @param highestLevel snapshots of a higher {@link FormatLevel} are rejected
     */
    SnapshotCodec(String groupName, int highestLevel) {
        this.groupName = groupName;
        this.highestLevel = highestLevel;
    }

    byte[] encode(ReplicatedState state) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        try {
            out.writeInt(MAGIC);
            out.writeInt(state.level());
            BinaryFormat.writeString(out, groupName);
            out.writeLong(state.epoch());
            out.writeLong(state.lastIndex());
            out.writeBoolean(state.isRestored());
            out.writeLong(state.group());
            writeSets(out, List.copyOf(state.desired().all()));
            writeClusters(out, List.copyOf(state.clusters().all()));
            writeHistory(out, state.history().all());
            writeTokens(out, state.tokens());
            out.writeLong(state.notified());
            out.writeLong(state.pausedUntil());
            out.writeInt(crc(bytes.toByteArray(), bytes.size()));
        } catch (IOException e) {
            throw new UncheckedIOException("writing to memory", e);
        }
        return bytes.toByteArray();
    }

    /** What nodes with the same state have in common, without the time that encoding all of it takes. */
    byte[] encodeSummary(ReplicatedState state) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        try {
            BinaryFormat.writeString(out, groupName);
            out.writeInt(state.level());
            out.writeLong(state.epoch());
            out.writeLong(state.lastIndex());
            out.writeBoolean(state.isRestored());
            out.writeLong(state.group());
            out.writeLong(state.desired().hash());
            out.writeLong(state.clusters().hash());
            writeHistory(out, state.history().all());
            writeTokens(out, state.tokens());
            out.writeLong(state.notified());
            out.writeLong(state.pausedUntil());
        } catch (IOException e) {
            throw new UncheckedIOException("writing to memory", e);
        }
        return bytes.toByteArray();
    }

    /**
     * @throws SnapshotException if the snapshot is damaged, of an unknown version or of another group
     */
    ReplicatedState decode(byte[] bytes) {
        if (bytes.length < 3 * Integer.BYTES || ByteBuffer.wrap(bytes).getInt() != MAGIC) {
            throw new SnapshotException("not a snapshot: " + bytes.length + " bytes, without HGST at the start");
        }
        int level = ByteBuffer.wrap(bytes).getInt(Integer.BYTES);
        if (level > highestLevel) {
            throw new SnapshotException("the snapshot has format level " + level + ", this version knows up to "
                    + highestLevel + "; run a newer version of heliograph");
        }
        int body = bytes.length - CHECKSUM_BYTES;
        if (ByteBuffer.wrap(bytes).getInt(body) != crc(bytes, body)) {
            throw new SnapshotException("damaged snapshot: wrong checksum over " + body + " bytes");
        }
        DataInputStream in =
                new DataInputStream(new ByteArrayInputStream(bytes, 2 * Integer.BYTES, body - 2 * Integer.BYTES));
        try {
            return readBody(in, level);
        } catch (IOException | IllegalArgumentException e) {
            throw new SnapshotException("damaged snapshot: " + e.getMessage(), e);
        }
    }

    private ReplicatedState readBody(DataInputStream in, int level) throws IOException {
        String from = BinaryFormat.readString(in);
        if (!from.equals(groupName)) {
            throw new SnapshotException("the snapshot belongs to group '" + from + "', not '" + groupName + "'");
        }
        ReplicatedState state = new ReplicatedState(in.readLong(), in.readLong());
        if (in.readBoolean()) {
            state.markRestored();
        }
        state.setGroup(in.readLong());
        state.raiseLevel(level);
        readSets(in, state);
        readClusters(in, state);
        readHistory(in, state);
        state.setTokens(readTokens(in));
        state.setNotified(in.readLong());
        state.setPausedUntil(in.readLong());
        return state;
    }

    private static void writeSets(DataOutputStream out, List<WriteSet> sets) throws IOException {
        out.writeInt(sets.size());
        for (WriteSet set : sets) {
            writeSet(out, set);
        }
    }

    static void writeSet(DataOutputStream out, WriteSet set) throws IOException {
        out.writeLong(set.revision().value());
        out.writeLong(set.decidedAt());
        out.writeBoolean(set.isDeletion());
        BinaryFormat.writeEntries(out, set.entries());
    }

    private static void readSets(DataInputStream in, ReplicatedState state) throws IOException {
        int count = in.readInt();
        for (int i = 0; i < count; i++) {
            Revision revision = new Revision(in.readLong());
            long decidedAt = in.readLong();
            boolean deletion = in.readBoolean();
            WriteSet.Action action = deletion ? WriteSet.Action.DELETE : WriteSet.Action.SET;
            state.desired().put(new WriteSet(revision, decidedAt, action, BinaryFormat.readEntries(in)));
        }
    }

    private static void writeClusters(DataOutputStream out, List<RegisteredCluster> clusters) throws IOException {
        out.writeInt(clusters.size());
        for (RegisteredCluster each : clusters) {
            writeCluster(out, each);
        }
    }

    static void writeCluster(DataOutputStream out, RegisteredCluster cluster) throws IOException {
        BinaryFormat.writeString(out, cluster.alias());
        BinaryFormat.writeHostPort(out, cluster.name());
        BinaryFormat.writeString(out, cluster.prefix());
        BinaryFormat.writeMaster(out, cluster.master());
        out.writeLong(cluster.revision().value());
        out.writeLong(cluster.generation());
        BinaryFormat.writeMonitoring(out, cluster.monitoringOrNull());
        BinaryFormat.writePolicy(out, cluster.policy());
        Reparent reparent = cluster.reparentOrNull();
        out.writeBoolean(reparent != null);
        if (reparent != null) {
            BinaryFormat.writeReparent(out, reparent);
        }
        BinaryFormat.writeRestrictions(out, cluster.restrictions());
    }

    private static void readClusters(DataInputStream in, ReplicatedState state) throws IOException {
        int count = in.readInt();
        for (int i = 0; i < count; i++) {
            state.clusters()
                    .put(new RegisteredCluster(
                            BinaryFormat.readString(in),
                            BinaryFormat.readHostPort(in),
                            BinaryFormat.readString(in),
                            BinaryFormat.readMaster(in),
                            new Revision(in.readLong()),
                            in.readLong(),
                            BinaryFormat.readMonitoring(in),
                            BinaryFormat.readPolicy(in),
                            in.readBoolean() ? BinaryFormat.readReparent(in) : null,
                            BinaryFormat.readRestrictions(in)));
        }
    }

    private static void writeHistory(DataOutputStream out, List<MasterChange> history) throws IOException {
        out.writeInt(history.size());
        for (MasterChange each : history) {
            BinaryFormat.writeString(out, each.alias());
            out.writeByte(each.kind().wireId());
            BinaryFormat.writeHostPort(out, each.from());
            BinaryFormat.writeHostPort(out, each.to());
            BinaryFormat.writeString(out, each.reason());
            out.writeLong(each.revision().value());
            out.writeLong(each.decidedAt());
            BinaryFormat.writeString(out, each.by());
            BinaryFormat.writeSteps(out, each.timeline());
        }
    }

    private static void readHistory(DataInputStream in, ReplicatedState state) throws IOException {
        int count = in.readInt();
        for (int i = 0; i < count; i++) {
            state.history()
                    .add(new MasterChange(
                            BinaryFormat.readString(in),
                            BinaryFormat.ofWireId(MasterChange.Kind.values(), MasterChange.Kind::wireId, in),
                            BinaryFormat.readHostPort(in),
                            BinaryFormat.readHostPort(in),
                            BinaryFormat.readString(in),
                            new Revision(in.readLong()),
                            in.readLong(),
                            BinaryFormat.readString(in),
                            BinaryFormat.readSteps(in)));
        }
    }

    private static void writeTokens(DataOutputStream out, AccessTokens tokens) throws IOException {
        out.writeInt(tokens.byName().size());
        for (AccessToken each : tokens.byName().values()) {
            BinaryFormat.writeToken(out, each);
        }
        BinaryFormat.writeStrings(out, tokens.revoked());
    }

    private static AccessTokens readTokens(DataInputStream in) throws IOException {
        int count = in.readInt();
        Map<String, AccessToken> byName = new HashMap<>();
        for (int i = 0; i < count; i++) {
            AccessToken token = BinaryFormat.readToken(in);
            byName.put(token.name(), token);
        }
        return new AccessTokens(byName, Set.copyOf(BinaryFormat.readStrings(in)));
    }

    private static int crc(byte[] bytes, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, length);
        return (int) crc.getValue();
    }
}
