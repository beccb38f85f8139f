package io.heliograph.fsm;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.heliograph.format.RecordCodec;
import io.heliograph.format.ResultsProto;
import java.io.UncheckedIOException;
import java.util.List;

/** Encodes results as the messages of {@code results.proto}. Threads: any. */
public final class ResultCodec {

    private static final RecordCodec<CommandResult> CODEC =
            RecordCodec.lenient(CommandResult.class, ResultsProto.CommandResult.getDefaultInstance());

    private ResultCodec() {}

    public static byte[] encode(CommandResult result) {
        return CODEC.encode(result);
    }

    /** @throws io.heliograph.format.FormatException if the bytes are not a result */
    public static CommandResult decode(byte[] bytes) {
        return CODEC.decode(bytes);
    }

    /** Joins the encoded results of the commands of a batch. */
    static byte[] join(List<byte[]> results) {
        return ResultsProto.BatchResult.newBuilder()
                .addAllResults(results.stream().map(ByteString::copyFrom).toList())
                .build()
                .toByteArray();
    }

    /**
     * Splits the result of a batch into those of its commands, in their order, each for {@link #decode}.
     *
     * @throws UncheckedIOException if the bytes are damaged
     */
    public static List<byte[]> split(byte[] bytes) {
        try {
            return ResultsProto.BatchResult.parseFrom(bytes).getResultsList().stream()
                    .map(ByteString::toByteArray)
                    .toList();
        } catch (InvalidProtocolBufferException e) {
            throw new UncheckedIOException("damaged results of " + bytes.length + " bytes", e);
        }
    }
}
