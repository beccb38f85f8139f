package io.heliograph.command;

import io.heliograph.command.Command.AbortRebuild;
import io.heliograph.command.Command.AbortReparent;
import io.heliograph.command.Command.Acknowledge;
import io.heliograph.command.Command.AddCluster;
import io.heliograph.command.Command.AdvanceReparent;
import io.heliograph.command.Command.AliasedMaster;
import io.heliograph.command.Command.Attributed;
import io.heliograph.command.Command.Barrier;
import io.heliograph.command.Command.Batch;
import io.heliograph.command.Command.BeginGroup;
import io.heliograph.command.Command.BeginRebuild;
import io.heliograph.command.Command.BeginReparent;
import io.heliograph.command.Command.BlankMaster;
import io.heliograph.command.Command.ConfigureCluster;
import io.heliograph.command.Command.CreateToken;
import io.heliograph.command.Command.DeclareCluster;
import io.heliograph.command.Command.DeclareStopped;
import io.heliograph.command.Command.DeleteCluster;
import io.heliograph.command.Command.DeleteEntry;
import io.heliograph.command.Command.KeepMaster;
import io.heliograph.command.Command.Pause;
import io.heliograph.command.Command.PromoteMaster;
import io.heliograph.command.Command.PutEntry;
import io.heliograph.command.Command.RaiseEpoch;
import io.heliograph.command.Command.RaiseLevel;
import io.heliograph.command.Command.RecordLoss;
import io.heliograph.command.Command.RecordNotified;
import io.heliograph.command.Command.Rejoin;
import io.heliograph.command.Command.ReleaseFailovers;
import io.heliograph.command.Command.RemoveCluster;
import io.heliograph.command.Command.RevokeToken;
import io.heliograph.command.Command.SetAlias;
import io.heliograph.command.Command.SetDetectedMaster;
import io.heliograph.command.Command.SetKnown;
import io.heliograph.command.Command.SetMaster;
import io.heliograph.command.Command.SetRoleState;
import io.heliograph.command.Command.SubmitMasters;
import io.heliograph.kv.Revision;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;

/**
 * Binary format of commands: byte format version, byte {@link Command.Type#wireId}, then the fields in the order of the
 * record. Old logs must stay readable, so a released format never changes.
 */
public final class CommandCodec {

    private static final int VERSION = 1;

    private CommandCodec() {}

    public static byte[] encode(Command command) {
        return BinaryFormat.encode(command, (out, unused) -> {
            out.writeByte(VERSION);
            writeBody(out, command);
        });
    }

    private static void writeBody(DataOutputStream out, Command command) throws IOException {
        out.writeByte(command.type().wireId());
        switch (command.type()) {
            case BARRIER -> {}
            case SET_MASTER -> writeSetMaster(out, (SetMaster) command);
            case RAISE_LEVEL -> out.writeInt(((RaiseLevel) command).atLeast());
            case ADD_CLUSTER -> {
                writeSetMaster(out, ((AddCluster) command).command());
                BinaryFormat.writeSettings(out, ((AddCluster) command).settings());
            }
            case CONFIGURE_CLUSTER -> {
                BinaryFormat.writeString(out, ((ConfigureCluster) command).alias());
                BinaryFormat.writeHostPort(out, ((ConfigureCluster) command).master());
                BinaryFormat.writeSettings(out, ((ConfigureCluster) command).expected());
                BinaryFormat.writeSettings(out, ((ConfigureCluster) command).next());
            }
            case SET_KNOWN -> {
                BinaryFormat.writeString(out, ((SetKnown) command).alias());
                out.writeLong(((SetKnown) command).revision());
                BinaryFormat.writeKnown(out, ((SetKnown) command).known());
            }
            case KEEP_MASTER -> {
                writeSetMaster(out, ((KeepMaster) command).command());
                out.writeLong(((KeepMaster) command).stored().value());
            }
            case SET_DETECTED_MASTER -> {
                out.writeLong(((SetDetectedMaster) command).revision());
                writeSetMaster(out, ((SetDetectedMaster) command).command());
            }
            case BLANK_MASTER -> {
                BinaryFormat.writeString(out, ((BlankMaster) command).alias());
                out.writeLong(((BlankMaster) command).revision());
                out.writeLong(((BlankMaster) command).decidedAt());
            }
            case SUBMIT_MASTERS -> writeSubmitMasters(out, (SubmitMasters) command);
            case REMOVE_CLUSTER -> BinaryFormat.writeString(out, ((RemoveCluster) command).alias());
            case DELETE_ENTRY -> BinaryFormat.writeString(out, ((DeleteEntry) command).key());
            case DELETE_CLUSTER -> BinaryFormat.writeString(out, ((DeleteCluster) command).alias());
            case RAISE_EPOCH -> out.writeLong(((RaiseEpoch) command).atLeast());
            case BEGIN_GROUP -> {
                out.writeLong(((BeginGroup) command).atLeast());
                out.writeLong(((BeginGroup) command).group());
            }
            case PUT_ENTRY -> BinaryFormat.writeEntry(out, ((PutEntry) command).entry());
            case SET_ALIAS -> writeSetAlias(out, (SetAlias) command);
            case CREATE_TOKEN -> BinaryFormat.writeToken(out, ((CreateToken) command).token());
            case REVOKE_TOKEN -> {
                BinaryFormat.writeString(out, ((RevokeToken) command).name());
                BinaryFormat.writeStrings(out, ((RevokeToken) command).fileHashes());
                BinaryFormat.writeStrings(out, ((RevokeToken) command).otherAdmins());
            }

            case RECORD_NOTIFIED -> out.writeLong(((RecordNotified) command).revision());
            case BEGIN_REPARENT -> {
                BinaryFormat.writeString(out, ((BeginReparent) command).alias());
                out.writeLong(((BeginReparent) command).revision());
                BinaryFormat.writeReparent(out, ((BeginReparent) command).reparent());
                out.writeLong(((BeginReparent) command).decidedAt());
                FailoverLimit limit = ((BeginReparent) command).limit();
                out.writeBoolean(limit != null);
                if (limit != null) {
                    out.writeInt(limit.count());
                    out.writeLong(limit.periodMillis());
                }
            }
            case RELEASE_FAILOVERS -> {
                BinaryFormat.writeStrings(out, ((ReleaseFailovers) command).aliases());
                out.writeLong(((ReleaseFailovers) command).decidedAt());
            }
            case RECORD_LOSS -> {
                BinaryFormat.writeString(out, ((RecordLoss) command).alias());
                out.writeLong(((RecordLoss) command).revision());
                BinaryFormat.writeLoss(out, ((RecordLoss) command).loss());
            }
            case PROMOTE_MASTER -> {
                out.writeLong(((PromoteMaster) command).reparent());
                writeSetMaster(out, ((PromoteMaster) command).command());
                BinaryFormat.writeRoleState(out, ((PromoteMaster) command).roles());
                out.writeBoolean(((PromoteMaster) command).hasOldMasterReturned());
                BinaryFormat.writeSteps(out, ((PromoteMaster) command).steps());
            }
            case ADVANCE_REPARENT -> {
                BinaryFormat.writeString(out, ((AdvanceReparent) command).alias());
                out.writeLong(((AdvanceReparent) command).reparent());
                out.writeByte(((AdvanceReparent) command).phase().wireId());
                BinaryFormat.writeProgress(out, ((AdvanceReparent) command).progress());
                BinaryFormat.writeSteps(out, ((AdvanceReparent) command).steps());
            }
            case ABORT_REPARENT -> {
                BinaryFormat.writeString(out, ((AbortReparent) command).alias());
                AbortReparent.Expected expected = ((AbortReparent) command).expected();
                out.writeBoolean(expected != null);
                if (expected != null) {
                    out.writeLong(expected.id());
                    out.writeByte(expected.phase().wireId());
                }
                out.writeLong(((AbortReparent) command).decidedAt());
            }
            case SET_ROLE_STATE -> {
                BinaryFormat.writeString(out, ((SetRoleState) command).alias());
                out.writeLong(((SetRoleState) command).revision());
                BinaryFormat.writeRoleState(out, ((SetRoleState) command).state());
            }
            case ACKNOWLEDGE -> {
                BinaryFormat.writeString(out, ((Acknowledge) command).alias());
                BinaryFormat.writeOptionalHostPort(out, ((Acknowledge) command).server());
            }
            case DECLARE_CLUSTER -> BinaryFormat.writeString(out, ((DeclareCluster) command).alias());
            case BEGIN_REBUILD -> {
                BeginRebuild begin = (BeginRebuild) command;
                BinaryFormat.writeString(out, begin.alias());
                BinaryFormat.writeHostPort(out, begin.server());
                BinaryFormat.writeHostPort(out, begin.master());
                BinaryFormat.writePlan(out, begin.plan());
                out.writeLong(begin.decidedAt());
            }
            case ABORT_REBUILD -> {
                AbortRebuild abort = (AbortRebuild) command;
                BinaryFormat.writeString(out, abort.alias());
                BinaryFormat.writeHostPort(out, abort.server());
                out.writeLong(abort.decidedAt());
            }
            case REJOIN -> {
                BinaryFormat.writeString(out, ((Rejoin) command).alias());
                BinaryFormat.writeHostPort(out, ((Rejoin) command).server());
                BinaryFormat.writeHostPort(out, ((Rejoin) command).master());
            }
            case DECLARE_STOPPED -> {
                BinaryFormat.writeString(out, ((DeclareStopped) command).alias());
                BinaryFormat.writeHostPort(out, ((DeclareStopped) command).server());
            }
            case PAUSE -> {
                BinaryFormat.writeString(out, ((Pause) command).alias());
                BinaryFormat.writeOptionalHostPort(out, ((Pause) command).server());
                out.writeLong(((Pause) command).until());
                out.writeLong(((Pause) command).decidedAt());
                BinaryFormat.writeString(out, ((Pause) command).reason());
            }
            case ATTRIBUTED -> {
                BinaryFormat.writeString(out, ((Attributed) command).by());
                writeBody(out, ((Attributed) command).command());
            }
            case BATCH -> BinaryFormat.writeList(out, ((Batch) command).commands(), CommandCodec::writeBody);
        }
    }

    /**
     * @throws UndecodableCommandException if the bytes are not a command of a known version
     */
    public static Command decode(byte[] bytes) {
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
        try {
            int version = in.readUnsignedByte();
            if (version != VERSION) {
                throw new UndecodableCommandException("unknown command format " + version + ", this version knows "
                        + VERSION + "; run a newer version of heliograph");
            }
            Command command = readBody(in, in.readUnsignedByte());
            if (in.available() > 0) {
                throw new UndecodableCommandException(
                        in.available() + " extra bytes after a command of type " + command.type());
            }
            return command;
        } catch (IOException | IllegalArgumentException e) {
            throw new UndecodableCommandException(
                    "damaged command of " + bytes.length + " bytes: " + e.getMessage(), e);
        }
    }

    private static Command readBody(DataInputStream in, int wireId) throws IOException {
        Command.Type type = Arrays.stream(Command.Type.values())
                .filter(each -> each.wireId() == wireId)
                .findFirst()
                .orElseThrow(() -> new UndecodableCommandException(
                        "unknown command type " + wireId + "; run a newer version of heliograph"));
        return switch (type) {
            case BARRIER -> new Barrier();
            case SET_MASTER -> readSetMaster(in);
            case RAISE_LEVEL -> new RaiseLevel(in.readInt());
            case ADD_CLUSTER -> new AddCluster(readSetMaster(in), BinaryFormat.readSettings(in));
            case CONFIGURE_CLUSTER -> new ConfigureCluster(
                    BinaryFormat.readString(in),
                    BinaryFormat.readHostPort(in),
                    BinaryFormat.readSettings(in),
                    BinaryFormat.readSettings(in));
            case SET_KNOWN -> new SetKnown(BinaryFormat.readString(in), in.readLong(), BinaryFormat.readKnown(in));
            case KEEP_MASTER -> new KeepMaster(readSetMaster(in), new Revision(in.readLong()));
            case SET_DETECTED_MASTER -> {
                long revision = in.readLong();
                yield new SetDetectedMaster(readSetMaster(in), revision);
            }
            case BLANK_MASTER -> new BlankMaster(BinaryFormat.readString(in), in.readLong(), in.readLong());
            case SUBMIT_MASTERS -> readSubmitMasters(in);
            case REMOVE_CLUSTER -> new RemoveCluster(BinaryFormat.readString(in));
            case DELETE_ENTRY -> new DeleteEntry(BinaryFormat.readString(in));
            case DELETE_CLUSTER -> new DeleteCluster(BinaryFormat.readString(in));
            case RAISE_EPOCH -> new RaiseEpoch(in.readLong());
            case BEGIN_GROUP -> new BeginGroup(in.readLong(), in.readLong());
            case PUT_ENTRY -> new PutEntry(BinaryFormat.readEntry(in));
            case SET_ALIAS -> new SetAlias(
                    BinaryFormat.readString(in),
                    BinaryFormat.readString(in),
                    BinaryFormat.readString(in),
                    in.readLong());
            case CREATE_TOKEN -> new CreateToken(BinaryFormat.readToken(in));
            case REVOKE_TOKEN -> new RevokeToken(
                    BinaryFormat.readString(in), BinaryFormat.readStrings(in), BinaryFormat.readStrings(in));
            case RECORD_NOTIFIED -> new RecordNotified(in.readLong());
            case BEGIN_REPARENT -> new BeginReparent(
                    BinaryFormat.readString(in),
                    in.readLong(),
                    BinaryFormat.readReparent(in),
                    in.readLong(),
                    in.readBoolean() ? new FailoverLimit(in.readInt(), in.readLong()) : null);
            case RELEASE_FAILOVERS -> new ReleaseFailovers(BinaryFormat.readStrings(in), in.readLong());
            case RECORD_LOSS -> new RecordLoss(BinaryFormat.readString(in), in.readLong(), BinaryFormat.readLoss(in));
            case PROMOTE_MASTER -> new PromoteMaster(
                    in.readLong(),
                    readSetMaster(in),
                    BinaryFormat.readRoleState(in),
                    in.readBoolean(),
                    BinaryFormat.readSteps(in));
            case ADVANCE_REPARENT -> new AdvanceReparent(
                    BinaryFormat.readString(in),
                    in.readLong(),
                    readPhase(in),
                    BinaryFormat.readProgress(in),
                    BinaryFormat.readSteps(in));
            case ABORT_REPARENT -> new AbortReparent(
                    BinaryFormat.readString(in),
                    in.readBoolean() ? new AbortReparent.Expected(in.readLong(), readPhase(in)) : null,
                    in.readLong());
            case SET_ROLE_STATE -> new SetRoleState(
                    BinaryFormat.readString(in), in.readLong(), BinaryFormat.readRoleState(in));
            case ACKNOWLEDGE -> new Acknowledge(BinaryFormat.readString(in), BinaryFormat.readOptionalHostPort(in));
            case DECLARE_CLUSTER -> new DeclareCluster(BinaryFormat.readString(in));
            case BEGIN_REBUILD -> new BeginRebuild(
                    BinaryFormat.readString(in),
                    BinaryFormat.readHostPort(in),
                    BinaryFormat.readHostPort(in),
                    BinaryFormat.readPlan(in),
                    in.readLong());
            case ABORT_REBUILD -> new AbortRebuild(
                    BinaryFormat.readString(in), BinaryFormat.readHostPort(in), in.readLong());
            case REJOIN -> new Rejoin(
                    BinaryFormat.readString(in), BinaryFormat.readHostPort(in), BinaryFormat.readHostPort(in));
            case DECLARE_STOPPED -> new DeclareStopped(BinaryFormat.readString(in), BinaryFormat.readHostPort(in));
            case PAUSE -> new Pause(
                    BinaryFormat.readString(in),
                    BinaryFormat.readOptionalHostPort(in),
                    in.readLong(),
                    in.readLong(),
                    BinaryFormat.readString(in));
            case ATTRIBUTED -> new Attributed(BinaryFormat.readString(in), readNested(in));
            case BATCH -> new Batch(BinaryFormat.readList(in, CommandCodec::readNested));
        };
    }

    /** Checks the type before it decodes the command, because deep nesting would overflow the stack. */
    private static Command readNested(DataInputStream in) throws IOException {
        int wireId = in.readUnsignedByte();
        if (wireId == Command.Type.ATTRIBUTED.wireId() || wireId == Command.Type.BATCH.wireId()) {
            throw new IOException("batches and attributed commands are not nested");
        }
        return readBody(in, wireId);
    }

    private static void writeSetAlias(DataOutputStream out, SetAlias command) throws IOException {
        BinaryFormat.writeString(out, command.from());
        BinaryFormat.writeString(out, command.to());
        BinaryFormat.writeString(out, command.prefix());
        out.writeLong(command.decidedAt());
    }

    private static void writeSetMaster(DataOutputStream out, SetMaster command) throws IOException {
        BinaryFormat.writeString(out, command.alias());
        BinaryFormat.writeString(out, command.prefix());
        BinaryFormat.writeMaster(out, command.master());
        BinaryFormat.writeOptionalHostPort(out, command.expected());
        out.writeBoolean(command.register());
        BinaryFormat.writeString(out, command.reason());
        out.writeLong(command.decidedAt());
        out.writeLong(command.generation());
    }

    private static SetMaster readSetMaster(DataInputStream in) throws IOException {
        return new SetMaster(
                BinaryFormat.readString(in),
                BinaryFormat.readString(in),
                BinaryFormat.readMaster(in),
                BinaryFormat.readOptionalHostPort(in),
                in.readBoolean(),
                BinaryFormat.readString(in),
                in.readLong(),
                in.readLong());
    }

    private static void writeSubmitMasters(DataOutputStream out, SubmitMasters command) throws IOException {
        BinaryFormat.writeString(out, command.prefix());
        out.writeInt(command.masters().size());
        for (AliasedMaster each : command.masters()) {
            BinaryFormat.writeString(out, each.alias());
            BinaryFormat.writeMaster(out, each.master());
        }
        out.writeLong(command.decidedAt());
    }

    private static SubmitMasters readSubmitMasters(DataInputStream in) throws IOException {
        String prefix = BinaryFormat.readString(in);
        int count = in.readInt();
        if (count < 0 || count > Command.MAX_SUBMIT) {
            throw new IOException(count + " masters in one command");
        }
        List<AliasedMaster> masters = BinaryFormat.readItems(
                in, count, unused -> new AliasedMaster(BinaryFormat.readString(in), BinaryFormat.readMaster(in)));
        return new SubmitMasters(prefix, masters, in.readLong());
    }

    private static Reparent.Phase readPhase(DataInputStream in) throws IOException {
        return BinaryFormat.ofWireId(Reparent.Phase.values(), Reparent.Phase::wireId, in);
    }
}
