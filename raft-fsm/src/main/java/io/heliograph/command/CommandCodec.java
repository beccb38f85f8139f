package io.heliograph.command;

import com.google.protobuf.Message;
import io.heliograph.format.CommandsProto;
import io.heliograph.format.DraftFormat;
import io.heliograph.format.FormatException;
import io.heliograph.format.RecordCodec;

/** Encodes commands as the message {@code Command} of {@code commands.proto}. Threads: any. */
public final class CommandCodec {

    private static final RecordCodec<Command> CODEC =
            RecordCodec.exact(Command.class, CommandsProto.Command.getDefaultInstance());

    private CommandCodec() {}

    public static byte[] encode(Command command) {
        return CODEC.encode(command);
    }

    static Message toMessage(Command command) {
        return CODEC.toMessage(command);
    }

    /**
     * @throws UndecodableCommandException if the bytes are damaged, or have any field or enum value that this version
     *     does not know
     */
    public static Command decode(byte[] bytes) {
        try {
            return CODEC.decode(bytes);
        } catch (FormatException e) {
            if (DraftFormat.isDraftCommand(bytes)) {
                throw new UndecodableCommandException(
                        "a node with the draft format has written the command; stop all nodes, and upgrade them together",
                        e);
            }
            throw new UndecodableCommandException(
                    e.isUnknown()
                            ? e.getMessage() + "; run a newer version of heliograph"
                            : "a command of " + bytes.length + " bytes is in a format that this version cannot read: "
                                    + e.getMessage(),
                    e);
        }
    }
}
