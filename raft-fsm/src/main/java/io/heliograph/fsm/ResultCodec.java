package io.heliograph.fsm;

import io.heliograph.command.BinaryFormat;
import io.heliograph.fsm.CommandResult.Done;
import io.heliograph.fsm.CommandResult.Reason;
import io.heliograph.fsm.CommandResult.Refused;
import io.heliograph.kv.Revision;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;

/** Binary format of results, from the state machine to the caller on the same node. Never stored. */
public final class ResultCodec {

    private static final int DONE = 1;
    private static final int REFUSED = 2;

    private ResultCodec() {}

    public static byte[] encode(CommandResult result) {
        return BinaryFormat.encode(result, ResultCodec::write);
    }

    /** Joins the encoded results of the commands of a batch. */
    static byte[] join(List<byte[]> results) {
        return BinaryFormat.encode(
                results,
                (out, all) -> BinaryFormat.writeList(out, all, (same, result) -> {
                    out.writeInt(result.length);
                    out.write(result);
                }));
    }

    /**
     * Splits the result of a batch into those of its commands, in their order, each for {@link #decode}.
     *
     * @throws UncheckedIOException if the bytes end early
     */
    public static List<byte[]> split(byte[] bytes) {
        try {
            return BinaryFormat.readList(
                    new DataInputStream(new ByteArrayInputStream(bytes)), in -> in.readNBytes(in.readInt()));
        } catch (IOException e) {
            throw new UncheckedIOException("damaged results of " + bytes.length + " bytes", e);
        }
    }

    private static void write(DataOutputStream out, CommandResult result) throws IOException {
        if (result instanceof Done done) {
            out.writeByte(DONE);
            out.writeLong(done.revision().value());
            out.writeBoolean(done.changed());
            BinaryFormat.writeList(out, done.entries(), BinaryFormat::writeEntry);
            BinaryFormat.writeStrings(out, done.deleted());
        } else if (result instanceof Refused refused) {
            out.writeByte(REFUSED);
            out.writeByte(refused.reason().wireId());
            BinaryFormat.writeString(out, refused.message());
            BinaryFormat.writeOptionalHostPort(out, refused.actual());
        }
    }

    /**
     * @throws UncheckedIOException if the bytes are not a result
     */
    public static CommandResult decode(byte[] bytes) {
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
        try {
            return in.readByte() == DONE ? readDone(in) : readRefused(in);
        } catch (IOException e) {
            throw new UncheckedIOException("damaged result of " + bytes.length + " bytes", e);
        }
    }

    private static Done readDone(DataInputStream in) throws IOException {
        return new Done(
                new Revision(in.readLong()),
                in.readBoolean(),
                BinaryFormat.readList(in, BinaryFormat::readEntry),
                BinaryFormat.readStrings(in));
    }

    private static Refused readRefused(DataInputStream in) throws IOException {
        return new Refused(
                BinaryFormat.ofWireId(Reason.values(), Reason::wireId, in),
                BinaryFormat.readString(in),
                BinaryFormat.readOptionalHostPort(in));
    }
}
