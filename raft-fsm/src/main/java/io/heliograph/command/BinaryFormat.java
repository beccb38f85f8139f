package io.heliograph.command;

import io.heliograph.kv.Entry;
import io.heliograph.net.HostPort;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Binary format of common types in the log and in snapshots. Big-endian; every list and string starts with its length.
 */
public final class BinaryFormat {

    private BinaryFormat() {}

    /** Writes the length as an int, then UTF-8. */
    public static void writeString(DataOutputStream out, String text) throws IOException {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        out.writeInt(bytes.length);
        out.write(bytes);
    }

    /**
     * @throws IOException if the length is negative or beyond the end, or the bytes are not UTF-8
     */
    public static String readString(DataInputStream in) throws IOException {
        int length = in.readInt();
        if (length < 0 || length > in.available()) {
            throw new EOFException("a string of " + length + " bytes where " + in.available() + " are left");
        }
        byte[] bytes = in.readNBytes(length);
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString();
        } catch (CharacterCodingException e) {
            throw new IOException("a string that is not UTF-8", e);
        }
    }

    public static void writeHostPort(DataOutputStream out, HostPort address) throws IOException {
        writeString(out, address.host());
        out.writeInt(address.port());
    }

    public static HostPort readHostPort(DataInputStream in) throws IOException {
        return new HostPort(readString(in), in.readInt());
    }

    public static void writeHostPorts(DataOutputStream out, List<HostPort> addresses) throws IOException {
        out.writeInt(addresses.size());
        for (HostPort address : addresses) {
            writeHostPort(out, address);
        }
    }

    /**
     * @throws IOException if there are more than {@code limit}
     */
    public static List<HostPort> readHostPorts(DataInputStream in, int limit) throws IOException {
        int count = in.readInt();
        if (count < 0 || count > limit) {
            throw new IOException(count + " addresses");
        }
        List<HostPort> addresses = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            addresses.add(readHostPort(in));
        }
        return addresses;
    }

    static Watch.Kind readKind(DataInputStream in) throws IOException {
        return ofWireId(Watch.Kind.values(), Watch.Kind::wireId, in);
    }

    static void writeKnown(DataOutputStream out, List<KnownServer> known) throws IOException {
        out.writeInt(known.size());
        for (KnownServer each : known) {
            writeHostPort(out, each.server());
            writeString(out, each.run());
            out.writeInt(each.starts());
            out.writeInt(each.timeline());
            writeString(out, each.position());
        }
    }

    static List<KnownServer> readKnown(DataInputStream in) throws IOException {
        int count = in.readInt();
        if (count < 0 || count > Watch.MAX_SERVERS) {
            throw new IOException(count + " known servers");
        }
        List<KnownServer> known = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            known.add(new KnownServer(readHostPort(in), readString(in), in.readInt(), in.readInt(), readString(in)));
        }
        return known;
    }

    /** Writes a byte, 0 for none, then the rest. */
    public static void writeWatch(DataOutputStream out, @Nullable Watch watch) throws IOException {
        out.writeByte(watch == null ? 0 : watch.kind().wireId());
        if (watch != null) {
            writeHostPorts(out, watch.servers());
            writeHostPorts(out, watch.eligible());
            writeKnown(out, watch.known());
        }
    }

    public static @Nullable Watch readWatch(DataInputStream in) throws IOException {
        in.mark(1);
        if (in.readUnsignedByte() == 0) {
            return null;
        }
        in.reset();
        return new Watch(
                readKind(in),
                readHostPorts(in, Watch.MAX_SERVERS),
                readHostPorts(in, Watch.MAX_SERVERS),
                readKnown(in));
    }

    private static void writeSemiSync(DataOutputStream out, SemiSync semiSync) throws IOException {
        writeHostPorts(out, semiSync.servers());
        out.writeInt(semiSync.needed());
        out.writeLong(semiSync.timeoutMillis());
    }

    private static SemiSync readSemiSync(DataInputStream in) throws IOException {
        return new SemiSync(readHostPorts(in, Watch.MAX_SERVERS), in.readInt(), in.readLong());
    }

    public static void writePolicy(DataOutputStream out, FailoverPolicy policy) throws IOException {
        writeSemiSync(out, policy.semiSync());
        writeHostPorts(out, policy.never());
        out.writeLong(policy.lastAt());
    }

    public static FailoverPolicy readPolicy(DataInputStream in) throws IOException {
        return new FailoverPolicy(readSemiSync(in), readHostPorts(in, Watch.MAX_SERVERS), in.readLong());
    }

    public static void writeWishes(DataOutputStream out, FailoverWishes wishes) throws IOException {
        writeHostPorts(out, wishes.preferred());
        out.writeBoolean(wishes.isLocal());
        out.writeInt(wishes.pauses().size());
        for (FailoverWishes.Pause each : wishes.pauses()) {
            writeOptionalHostPort(out, each.server());
            out.writeLong(each.until());
        }
    }

    public static FailoverWishes readWishes(DataInputStream in) throws IOException {
        List<HostPort> preferred = readHostPorts(in, Watch.MAX_SERVERS);
        boolean isLocal = in.readBoolean();
        int count = in.readInt();
        List<FailoverWishes.Pause> pauses = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            pauses.add(new FailoverWishes.Pause(readOptionalHostPort(in), in.readLong()));
        }
        return new FailoverWishes(preferred, isLocal, pauses);
    }

    public static void writeMove(DataOutputStream out, Move move) throws IOException {
        out.writeByte(move.phase().wireId());
        out.writeLong(move.id());
        out.writeByte(move.kind().wireId());
        writeHostPort(out, move.from());
        writeHostPort(out, move.to());
        writeOptionalHostPort(out, move.before());
        writeHostPorts(out, move.witnesses());
        writeSemiSync(out, move.semiSync());
        writeHostPorts(out, move.differing());
        out.writeInt(move.samples().size());
        for (Move.Sample each : move.samples()) {
            out.writeLong(each.time());
            writeString(out, each.position());
        }
        writeString(out, move.reason());
        writeString(out, move.by());
    }

    public static Move readMove(DataInputStream in) throws IOException {
        Move.Phase phase = ofWireId(Move.Phase.values(), Move.Phase::wireId, in);
        long id = in.readLong();
        Move.Kind kind = ofWireId(Move.Kind.values(), Move.Kind::wireId, in);
        HostPort from = readHostPort(in);
        HostPort to = readHostPort(in);
        HostPort before = readOptionalHostPort(in);
        List<HostPort> witnesses = readHostPorts(in, Watch.MAX_SERVERS);
        SemiSync semiSync = readSemiSync(in);
        List<HostPort> differing = readHostPorts(in, Watch.MAX_SERVERS);
        int count = in.readInt();
        List<Move.Sample> samples = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            samples.add(new Move.Sample(in.readLong(), readString(in)));
        }
        return new Move(
                id,
                kind,
                from,
                to,
                phase,
                before,
                witnesses,
                semiSync,
                differing,
                samples,
                readString(in),
                readString(in));
    }

    private static <T> T ofWireId(T[] values, ToIntFunction<T> wireId, DataInputStream in) throws IOException {
        int read = in.readUnsignedByte();
        return Arrays.stream(values)
                .filter(each -> wireId.applyAsInt(each) == read)
                .findFirst()
                .orElseThrow(() -> new IOException("unknown number " + read));
    }

    /** Writes the number of texts, then each. */
    public static void writeStrings(DataOutputStream out, Collection<String> texts) throws IOException {
        out.writeInt(texts.size());
        for (String text : texts) {
            writeString(out, text);
        }
    }

    public static List<String> readStrings(DataInputStream in) throws IOException {
        int count = in.readInt();
        List<String> texts = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            texts.add(readString(in));
        }
        return texts;
    }

    public static void writeToken(DataOutputStream out, AccessToken token) throws IOException {
        writeString(out, token.name());
        writeString(out, token.role());
        writeStrings(out, token.clusters());
        writeString(out, token.hash());
        writeString(out, token.createdBy());
        out.writeLong(token.createdAt());
        out.writeLong(token.expiresAt());
    }

    public static AccessToken readToken(DataInputStream in) throws IOException {
        return new AccessToken(
                readString(in),
                readString(in),
                readStrings(in),
                readString(in),
                readString(in),
                in.readLong(),
                in.readLong());
    }

    /** Writes a byte, 0 or 1, then the address if it is 1. */
    public static void writeOptionalHostPort(DataOutputStream out, @Nullable HostPort address) throws IOException {
        out.writeBoolean(address != null);
        if (address != null) {
            writeHostPort(out, address);
        }
    }

    public static @Nullable HostPort readOptionalHostPort(DataInputStream in) throws IOException {
        return in.readBoolean() ? readHostPort(in) : null;
    }

    public static void writeEntry(DataOutputStream out, Entry entry) throws IOException {
        writeString(out, entry.key());
        writeString(out, entry.value());
    }

    public static Entry readEntry(DataInputStream in) throws IOException {
        return new Entry(readString(in), readString(in));
    }

    public static void writeEntries(DataOutputStream out, List<Entry> entries) throws IOException {
        out.writeInt(entries.size());
        for (Entry entry : entries) {
            writeEntry(out, entry);
        }
    }

    public static List<Entry> readEntries(DataInputStream in) throws IOException {
        int count = in.readInt();
        List<Entry> entries = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            entries.add(readEntry(in));
        }
        return entries;
    }

    public static void writeMaster(DataOutputStream out, Master master) throws IOException {
        writeHostPort(out, master.address());
        writeString(out, master.ipv4());
        writeString(out, master.ipv6());
    }

    public static Master readMaster(DataInputStream in) throws IOException {
        return new Master(readHostPort(in), readString(in), readString(in));
    }
}
