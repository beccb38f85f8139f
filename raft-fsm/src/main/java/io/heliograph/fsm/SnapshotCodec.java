package io.heliograph.fsm;

import io.heliograph.command.AccessToken;
import io.heliograph.command.BinaryFormat;
import io.heliograph.command.FormatLevel;
import io.heliograph.command.MeasuredLoss;
import io.heliograph.command.Reparent;
import io.heliograph.kv.Revision;
import io.heliograph.kv.WriteSet;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;

/**
 * Binary format of the replicated state. Big-endian: the letters {@code HGST}, int {@link FormatLevel} of the group,
 * group name, long epoch, long last index, byte {@link ReplicatedState#isRestored}, long group number, write sets
 * sorted by head, clusters sorted by alias, history oldest first, tokens sorted by name, revoked hashes, long
 * {@link ReplicatedState#notified}, long {@link ReplicatedState#pausedUntil}, the {@link RecentFailovers}; only if
 * {@link DesiredState#keepsNewerMasters} or a cluster waits, the long epoch of the restored snapshot and the
 * {@link DesiredState#inherited(String) inherited} heads with their revisions; the {@link ClusterRegistry#waiting}
 * aliases, if there are any; and the CRC32C of all this as an int.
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
        byte[] body = BinaryFormat.encode(state, this::writeBody);
        return ByteBuffer.allocate(body.length + CHECKSUM_BYTES)
                .put(body)
                .putInt(crc(body, body.length))
                .array();
    }

    private void writeBody(DataOutputStream out, ReplicatedState state) throws IOException {
        out.writeInt(MAGIC);
        out.writeInt(state.level());
        BinaryFormat.writeString(out, groupName);
        writePosition(out, state);
        BinaryFormat.writeList(out, state.desired().all(), SnapshotCodec::writeSet);
        BinaryFormat.writeList(out, state.clusters().all(), SnapshotCodec::writeCluster);
        writeRest(out, state);
        if (state.desired().keepsNewerMasters() || !state.clusters().waiting().isEmpty()) {
            out.writeLong(state.desired().snapshotEpoch);
            BinaryFormat.writeList(out, state.desired().inherited.entrySet(), (unused, each) -> {
                BinaryFormat.writeString(out, each.getKey());
                out.writeLong(each.getValue().value());
            });
        }
        writeWaiting(out, state);
    }

    private static void writeWaiting(DataOutputStream out, ReplicatedState state) throws IOException {
        if (!state.clusters().waiting().isEmpty()) {
            BinaryFormat.writeStrings(out, state.clusters().waiting());
        }
    }

    /** What nodes with the same state have in common, without the time that encoding all of it takes. */
    byte[] encodeSummary(ReplicatedState state) {
        return BinaryFormat.encode(state, (out, unused) -> {
            BinaryFormat.writeString(out, groupName);
            out.writeInt(state.level());
            writePosition(out, state);
            out.writeLong(state.desired().hash());
            out.writeLong(state.clusters().hash());
            writeRest(out, state);
            writeWaiting(out, state);
        });
    }

    private static void writePosition(DataOutputStream out, ReplicatedState state) throws IOException {
        out.writeLong(state.epoch());
        out.writeLong(state.lastIndex());
        out.writeBoolean(state.isRestored());
        out.writeLong(state.group());
    }

    /** Writes everything that follows the clusters. */
    private static void writeRest(DataOutputStream out, ReplicatedState state) throws IOException {
        BinaryFormat.writeList(out, state.history().all(), SnapshotCodec::writeChange);
        BinaryFormat.writeList(out, state.tokens().byName().values(), BinaryFormat::writeToken);
        BinaryFormat.writeStrings(out, state.tokens().revoked());
        out.writeLong(state.notified());
        out.writeLong(state.pausedUntil());
        writeFailovers(out, state.recentFailovers());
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
        BinaryFormat.readList(in, SnapshotCodec::readSet).forEach(state.desired()::put);
        BinaryFormat.readList(in, SnapshotCodec::readCluster).forEach(state.clusters()::put);
        BinaryFormat.readList(in, SnapshotCodec::readChange).forEach(state.history()::add);
        state.history().flush();
        state.setTokens(readTokens(in));
        state.setNotified(in.readLong());
        state.setPausedUntil(in.readLong());
        state.setRecentFailovers(readFailovers(in));
        if (in.available() > 0) {
            state.desired().snapshotEpoch = in.readLong();
            BinaryFormat.readList(in, unused -> Map.entry(BinaryFormat.readString(in), new Revision(in.readLong())))
                    .forEach(each -> state.desired().inherited.put(each.getKey(), each.getValue()));
        }
        if (in.available() > 0) {
            BinaryFormat.readStrings(in).forEach(state.clusters()::declare);
        }
        return state;
    }

    static void writeSet(DataOutputStream out, WriteSet set) throws IOException {
        out.writeLong(set.revision().value());
        out.writeLong(set.decidedAt());
        out.writeBoolean(set.isDeletion());
        BinaryFormat.writeList(out, set.entries(), BinaryFormat::writeEntry);
    }

    private static WriteSet readSet(DataInputStream in) throws IOException {
        return new WriteSet(
                new Revision(in.readLong()),
                in.readLong(),
                in.readBoolean() ? WriteSet.Action.DELETE : WriteSet.Action.SET,
                BinaryFormat.readList(in, BinaryFormat::readEntry));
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

    private static RegisteredCluster readCluster(DataInputStream in) throws IOException {
        return new RegisteredCluster(
                BinaryFormat.readString(in),
                BinaryFormat.readHostPort(in),
                BinaryFormat.readString(in),
                BinaryFormat.readMaster(in),
                new Revision(in.readLong()),
                in.readLong(),
                BinaryFormat.readMonitoring(in),
                BinaryFormat.readPolicy(in),
                in.readBoolean() ? BinaryFormat.readReparent(in) : null,
                BinaryFormat.readRestrictions(in));
    }

    private static void writeChange(DataOutputStream out, MasterChange change) throws IOException {
        BinaryFormat.writeString(out, change.alias());
        out.writeByte(change.kind().wireId());
        BinaryFormat.writeHostPort(out, change.from());
        BinaryFormat.writeHostPort(out, change.to());
        BinaryFormat.writeString(out, change.reason());
        out.writeLong(change.revision().value());
        out.writeLong(change.decidedAt());
        BinaryFormat.writeString(out, change.by());
        BinaryFormat.writeSteps(out, change.timeline());
        MeasuredLoss loss = change.loss();
        out.writeBoolean(loss != null);
        if (loss != null) {
            BinaryFormat.writeLoss(out, loss);
        }
    }

    private static MasterChange readChange(DataInputStream in) throws IOException {
        return new MasterChange(
                BinaryFormat.readString(in),
                BinaryFormat.ofWireId(MasterChange.Kind.values(), MasterChange.Kind::wireId, in),
                BinaryFormat.readHostPort(in),
                BinaryFormat.readHostPort(in),
                BinaryFormat.readString(in),
                new Revision(in.readLong()),
                in.readLong(),
                BinaryFormat.readString(in),
                BinaryFormat.readSteps(in),
                in.readBoolean() ? BinaryFormat.readLoss(in) : null);
    }

    private static void writeFailovers(DataOutputStream out, RecentFailovers recent) throws IOException {
        BinaryFormat.writeList(out, recent.lossy(), DataOutputStream::writeLong);
        BinaryFormat.writeList(out, recent.lossless(), DataOutputStream::writeLong);
        BinaryFormat.writeList(out, recent.released().entrySet(), (unused, each) -> {
            BinaryFormat.writeString(out, each.getKey());
            out.writeLong(each.getValue());
        });
    }

    private static RecentFailovers readFailovers(DataInputStream in) throws IOException {
        return new RecentFailovers(
                BinaryFormat.readList(in, DataInputStream::readLong),
                BinaryFormat.readList(in, DataInputStream::readLong),
                BinaryFormat.readList(in, unused -> Map.entry(BinaryFormat.readString(in), in.readLong())).stream()
                        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue, Math::max)));
    }

    private static AccessTokens readTokens(DataInputStream in) throws IOException {
        Map<String, AccessToken> byName = new HashMap<>();
        BinaryFormat.readList(in, BinaryFormat::readToken).forEach(token -> byName.put(token.name(), token));
        return new AccessTokens(byName, Set.copyOf(BinaryFormat.readStrings(in)));
    }

    private static int crc(byte[] bytes, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, length);
        return (int) crc.getValue();
    }
}
