package io.heliograph.command;

import io.heliograph.command.ServerState.NoLossProof;
import io.heliograph.command.ServerState.SemiSyncRole;
import io.heliograph.kv.Entry;
import io.heliograph.net.HostPort;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Binary format of common types in the log and in snapshots. Big-endian; every list and string starts with its length.
 */
public final class BinaryFormat {

    private BinaryFormat() {}

    /** Writes a value. */
    public interface Writer<T> {
        void write(DataOutputStream out, T value) throws IOException;
    }

    /** Reads a value. */
    public interface Reader<T> {
        T read(DataInputStream in) throws IOException;
    }

    /** Returns the bytes that the writer produces for the value. */
    public static <T> byte[] encode(T value, Writer<T> writer) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(256);
        try {
            writer.write(new DataOutputStream(bytes), value);
        } catch (IOException e) {
            throw new UncheckedIOException("writing to memory", e);
        }
        return bytes.toByteArray();
    }

    /** Writes the number of items as an int, then each. */
    public static <T> void writeList(DataOutputStream out, Collection<T> items, Writer<T> writer) throws IOException {
        out.writeInt(items.size());
        for (T item : items) {
            writer.write(out, item);
        }
    }

    public static <T> List<T> readList(DataInputStream in, Reader<T> reader) throws IOException {
        return readItems(in, in.readInt(), reader);
    }

    static <T> List<T> readItems(DataInputStream in, int count, Reader<T> reader) throws IOException {
        List<T> items = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            items.add(reader.read(in));
        }
        return items;
    }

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
        writeList(out, addresses, BinaryFormat::writeHostPort);
    }

    /**
     * @throws IOException if there are more than {@link Monitoring#MAX_SERVERS}
     */
    public static List<HostPort> readHostPorts(DataInputStream in) throws IOException {
        int count = in.readInt();
        if (count < 0 || count > Monitoring.MAX_SERVERS) {
            throw new IOException(count + " addresses");
        }
        return readItems(in, count, BinaryFormat::readHostPort);
    }

    private static Monitoring.Kind readKind(DataInputStream in) throws IOException {
        return ofWireId(Monitoring.Kind.values(), Monitoring.Kind::wireId, in);
    }

    static void writeKnown(DataOutputStream out, List<KnownServer> known) throws IOException {
        out.writeInt(known.size());
        for (KnownServer each : known) {
            writeHostPort(out, each.server());
            writeString(out, each.runId());
            out.writeInt(each.starts());
            out.writeInt(each.timeline());
            writeString(out, each.position());
            writeString(out, each.gtidHistory());
        }
    }

    static List<KnownServer> readKnown(DataInputStream in) throws IOException {
        int count = in.readInt();
        if (count < 0 || count > Monitoring.MAX_SERVERS) {
            throw new IOException(count + " known servers");
        }
        return readItems(
                in,
                count,
                unused -> new KnownServer(
                        readHostPort(in), readString(in), in.readInt(), in.readInt(), readString(in), readString(in)));
    }

    /** Writes a byte, 0 for none, then the rest. */
    public static void writeMonitoring(DataOutputStream out, @Nullable Monitoring monitoring) throws IOException {
        out.writeByte(monitoring == null ? 0 : monitoring.kind().wireId());
        if (monitoring != null) {
            writeHostPorts(out, monitoring.servers());
            writePlacement(out, monitoring.placement());
            writeHostPorts(out, monitoring.lastReplicas());
            writeKnown(out, monitoring.known());
            writeRoleState(out, monitoring.roles());
        }
    }

    public static @Nullable Monitoring readMonitoring(DataInputStream in) throws IOException {
        in.mark(1);
        if (in.readUnsignedByte() == 0) {
            return null;
        }
        in.reset();
        return new Monitoring(
                readKind(in),
                readHostPorts(in),
                readPlacement(in),
                readHostPorts(in),
                readKnown(in),
                readRoleState(in));
    }

    private static void writeSemiSync(DataOutputStream out, SemiSync semiSync) throws IOException {
        writeHostPorts(out, semiSync.servers());
        out.writeInt(semiSync.requiredAcks());
        out.writeLong(semiSync.timeoutMillis());
    }

    private static SemiSync readSemiSync(DataInputStream in) throws IOException {
        return new SemiSync(readHostPorts(in), in.readInt(), in.readLong());
    }

    public static void writePolicy(DataOutputStream out, FailoverPolicy policy) throws IOException {
        out.writeByte(policy.mode().wireId());
        writeSemiSync(out, policy.semiSync());
        out.writeBoolean(policy.isStrict());
        out.writeLong(policy.maxDataLossMillis());
        writeHostPorts(out, policy.noPromote());
        out.writeLong(policy.timing().delayMillis());
        out.writeLong(policy.timing().stallTimeoutMillis());
        out.writeLong(policy.timing().cooldownMillis());
        out.writeBoolean(policy.isAutoRebuild());
    }

    public static FailoverPolicy readPolicy(DataInputStream in) throws IOException {
        return new FailoverPolicy(
                ofWireId(FailoverPolicy.Mode.values(), FailoverPolicy.Mode::wireId, in),
                readSemiSync(in),
                in.readBoolean(),
                in.readLong(),
                readHostPorts(in),
                new FailoverPolicy.Timing(in.readLong(), in.readLong(), in.readLong()),
                in.readBoolean());
    }

    /** Writes the sorted addresses, then their texts. */
    private static void writeTexts(DataOutputStream out, Map<HostPort, String> texts) throws IOException {
        List<HostPort> servers = Monitoring.sorted(List.copyOf(texts.keySet()));
        writeHostPorts(out, servers);
        for (HostPort server : servers) {
            writeString(out, texts.getOrDefault(server, ""));
        }
    }

    private static Map<HostPort, String> readTexts(DataInputStream in) throws IOException {
        Map<HostPort, String> texts = new HashMap<>();
        for (HostPort server : readHostPorts(in)) {
            texts.put(server, readString(in));
        }
        return texts;
    }

    private static void writePlacement(DataOutputStream out, Placement placement) throws IOException {
        writeTexts(out, placement.dataCentres());
        writeHostPorts(out, placement.preferred());
        out.writeBoolean(placement.isSameDcOnly());
    }

    private static Placement readPlacement(DataInputStream in) throws IOException {
        return new Placement(readTexts(in), readHostPorts(in), in.readBoolean());
    }

    static void writeRoleState(DataOutputStream out, RoleState state) throws IOException {
        out.writeLong(state.version());
        out.writeByte(state.protection().wireId());
        MasterState master = state.master();
        writeBooleans(
                out,
                master.mustEnableEvents(),
                master.mustEnableSemiSync(),
                master.isSemiSyncLeftOn(),
                master.isDurable());
        writeOptional(out, master.lostCommits(), (unused, lost) -> {
            writeString(out, lost.reusableGtids());
            writeHostPorts(out, lost.possibleHolders());
        });
        List<HostPort> servers = Monitoring.sorted(List.copyOf(state.servers().keySet()));
        writeHostPorts(out, servers);
        for (HostPort server : servers) {
            writeServerState(out, state.of(server));
        }
    }

    static RoleState readRoleState(DataInputStream in) throws IOException {
        long version = in.readLong();
        RoleState.Protection protection = ofWireId(RoleState.Protection.values(), RoleState.Protection::wireId, in);
        MasterState master = new MasterState(
                in.readBoolean(),
                in.readBoolean(),
                in.readBoolean(),
                in.readBoolean(),
                in.readBoolean() ? new MasterState.LostCommits(readString(in), readHostPorts(in)) : null);
        Map<HostPort, ServerState> servers = new HashMap<>();
        for (HostPort server : readHostPorts(in)) {
            servers.put(server, readServerState(in));
        }
        return new RoleState(version, protection, master, servers);
    }

    private static void writeServerState(DataOutputStream out, ServerState server) throws IOException {
        writeString(out, server.identity().id());
        writeString(out, server.identity().acceptedGtids());
        writeString(out, server.runId());
        writeVerdict(out, server.verdict());
        out.writeBoolean(server.isInSemiSyncSet());
        if (server.semiSyncRole() instanceof SemiSyncRole.Inside inside) {
            out.writeBoolean(inside.isVerified());
            out.writeLong(inside.relayLog().file());
            out.writeLong(inside.relayLog().start());
            out.writeLong(inside.relayLog().threadStarts());
        }
        writeHostPorts(out, server.formerSources());
        writeBooleans(out, server.startsWithAcks(), server.isDeclaredStopped());
        out.writeByte(ordinalOf(server.replacement()));
        out.writeByte(ordinalOf(server.pending().rejoin()));
        writeBooleans(out, server.startsReceiver(), server.startsApplier(), server.isBelowDonor());
        out.writeByte(ordinalOf(server.data().completeness()));
        writeNoLossProof(out, server.noLossProof());
        writeMissingSchemas(out, server.missingSchemas());
        writeOptional(out, server.rebuild(), BinaryFormat::writeRebuild);
    }

    private static ServerState readServerState(DataInputStream in) throws IOException {
        return new ServerState(
                new ServerState.Identity(readString(in), readString(in), readString(in)),
                readVerdict(in),
                in.readBoolean()
                        ? new SemiSyncRole.Inside(
                                in.readBoolean(), new RelayLog(in.readLong(), in.readLong(), in.readLong()))
                        : SemiSyncRole.OUTSIDE,
                new ServerState.UnseenAcks(readHostPorts(in), in.readBoolean(), in.readBoolean()),
                ofWireId(ServerState.Replacement.values(), BinaryFormat::ordinalOf, in),
                new ServerState.PendingWork(
                        ofWireId(ServerState.Rejoin.values(), BinaryFormat::ordinalOf, in),
                        in.readBoolean(),
                        in.readBoolean(),
                        in.readBoolean()),
                new ServerState.Data(
                        ofWireId(ServerState.Completeness.values(), BinaryFormat::ordinalOf, in),
                        readNoLossProof(in),
                        readMissingSchemas(in),
                        in.readBoolean() ? readRebuild(in) : null));
    }

    private static void writeVerdict(DataOutputStream out, Verdict verdict) throws IOException {
        if (verdict instanceof Verdict.Diverged diverged) {
            out.writeByte(2);
            out.writeByte(ordinalOf(diverged.cause()));
            writeString(out, verdict.gtids());
        } else if (verdict instanceof Verdict.Unchecked) {
            out.writeByte(1);
            writeString(out, verdict.gtids());
        } else {
            out.writeByte(0);
        }
    }

    private static Verdict readVerdict(DataInputStream in) throws IOException {
        return switch (in.readByte()) {
            case 0 -> Verdict.CONSISTENT;
            case 1 -> new Verdict.Unchecked(readString(in));
            case 2 -> new Verdict.Diverged(
                    ofWireId(Verdict.Cause.values(), BinaryFormat::ordinalOf, in), readString(in));
            default -> throw new IOException("unknown verdict");
        };
    }

    private static void writeNoLossProof(DataOutputStream out, NoLossProof proof) throws IOException {
        if (proof instanceof NoLossProof.Proven proven) {
            out.writeByte(2);
            writeString(out, proven.fencedGtids());
        } else if (proof instanceof NoLossProof.UntilFenced untilFenced) {
            out.writeByte(1);
            out.writeBoolean(untilFenced.wasSeenAwaitingAcks());
        } else {
            out.writeByte(0);
        }
    }

    private static NoLossProof readNoLossProof(DataInputStream in) throws IOException {
        return switch (in.readByte()) {
            case 0 -> NoLossProof.UNPROVEN;
            case 1 -> new NoLossProof.UntilFenced(in.readBoolean());
            case 2 -> new NoLossProof.Proven(readString(in));
            default -> throw new IOException("unknown stage of a proof");
        };
    }

    private static void writeBooleans(DataOutputStream out, boolean... values) throws IOException {
        for (boolean value : values) {
            out.writeBoolean(value);
        }
    }

    @SuppressWarnings("EnumOrdinal") // the golden files fix the order
    private static int ordinalOf(Enum<?> value) {
        return value.ordinal();
    }

    /** Writes a byte, 0 or 1, then the value if it is 1. */
    private static <T> void writeOptional(DataOutputStream out, @Nullable T value, Writer<T> writer)
            throws IOException {
        out.writeBoolean(value != null);
        if (value != null) {
            writer.write(out, value);
        }
    }

    private static void writeMissingSchemas(DataOutputStream out, MissingSchemas missing) throws IOException {
        writeString(out, missing.runId());
        writeList(out, missing.names(), BinaryFormat::writeString);
        out.writeInt(missing.count());
        out.writeBoolean(missing.isAccepted());
    }

    private static MissingSchemas readMissingSchemas(DataInputStream in) throws IOException {
        return new MissingSchemas(
                readString(in), readList(in, BinaryFormat::readString), in.readInt(), in.readBoolean());
    }

    static void writePlan(DataOutputStream out, Rebuild.Plan plan) throws IOException {
        writeHostPort(out, plan.donor());
        out.writeByte(plan.method().wireId());
        out.writeBoolean(plan.discardsErrant());
        writeList(out, plan.discardedSchemas(), BinaryFormat::writeString);
        out.writeInt(plan.automaticAttempt());
    }

    static Rebuild.Plan readPlan(DataInputStream in) throws IOException {
        return new Rebuild.Plan(
                readHostPort(in),
                ofWireId(Rebuild.Method.values(), Rebuild.Method::wireId, in),
                in.readBoolean(),
                readList(in, BinaryFormat::readString),
                in.readInt());
    }

    private static void writeRebuild(DataOutputStream out, Rebuild rebuild) throws IOException {
        out.writeLong(rebuild.id());
        writePlan(out, rebuild.plan());
        out.writeByte(rebuild.phase().wireId());
        writeOptional(out, rebuild.erasure(), BinaryFormat::writeErasure);
        out.writeLong(rebuild.progress().bytes());
        out.writeLong(rebuild.progress().totalBytes());
        writeOptional(out, rebuild.waitingFor(), BinaryFormat::writeWait);
        writeSteps(out, rebuild.timeline());
    }

    private static Rebuild readRebuild(DataInputStream in) throws IOException {
        return new Rebuild(
                in.readLong(),
                readPlan(in),
                ofWireId(Rebuild.Phase.values(), Rebuild.Phase::wireId, in),
                in.readBoolean() ? readErasure(in) : null,
                new Rebuild.Progress(in.readLong(), in.readLong()),
                in.readBoolean() ? readWait(in) : null,
                readSteps(in));
    }

    private static void writeErasure(DataOutputStream out, Rebuild.Erasure erasure) throws IOException {
        out.writeLong(erasure.term());
        writeHostPort(out, erasure.master());
        writeString(out, erasure.runId());
        writeString(out, erasure.gtids());
        writeString(out, erasure.previousClone());
        out.writeBoolean(erasure.wasIncomplete());
    }

    private static Rebuild.Erasure readErasure(DataInputStream in) throws IOException {
        return new Rebuild.Erasure(
                in.readLong(), readHostPort(in), readString(in), readString(in), readString(in), in.readBoolean());
    }

    /** Writes a byte, 0 or 1, then the settings if it is 1. */
    static void writeSettings(DataOutputStream out, @Nullable ClusterSettings settings) throws IOException {
        out.writeBoolean(settings != null);
        if (settings != null) {
            out.writeByte(settings.kind().wireId());
            writeHostPorts(out, settings.servers());
            writePolicy(out, settings.policy());
            writePlacement(out, settings.placement());
        }
    }

    static @Nullable ClusterSettings readSettings(DataInputStream in) throws IOException {
        return in.readBoolean()
                ? new ClusterSettings(readKind(in), readHostPorts(in), readPolicy(in), readPlacement(in))
                : null;
    }

    public static void writeRestrictions(DataOutputStream out, FailoverRestrictions restrictions) throws IOException {
        out.writeInt(restrictions.pauses().size());
        for (FailoverRestrictions.Pause each : restrictions.pauses()) {
            writeOptionalHostPort(out, each.server());
            out.writeLong(each.until());
            writeString(out, each.reason());
        }
        out.writeLong(restrictions.cooldownUntil());
    }

    public static FailoverRestrictions readRestrictions(DataInputStream in) throws IOException {
        List<FailoverRestrictions.Pause> pauses = readList(
                in, unused -> new FailoverRestrictions.Pause(readOptionalHostPort(in), in.readLong(), readString(in)));
        return new FailoverRestrictions(pauses, in.readLong());
    }

    public static void writeReparent(DataOutputStream out, Reparent reparent) throws IOException {
        out.writeLong(reparent.id());
        out.writeByte(reparent.kind().wireId());
        writeHostPort(out, reparent.from());
        writeHostPort(out, reparent.to());
        out.writeByte(reparent.phase().wireId());
        writeHostPorts(out, reparent.earlierMasters());

        writeSemiSync(out, reparent.baseline().semiSync());
        out.writeBoolean(reparent.baseline().isAsynchronous());
        writeHostPorts(out, reparent.baseline().witnesses());
        writeHostPorts(out, reparent.baseline().runningReceivers());
        writeHostPorts(out, reparent.baseline().runningAppliers());
        writeString(out, reparent.baseline().minimumGtids());
        writeProgress(out, reparent.progress());
        writeString(out, reparent.reason());
        writeString(out, reparent.by());
        writeSteps(out, reparent.timeline());
    }

    public static Reparent readReparent(DataInputStream in) throws IOException {

        return new Reparent(
                in.readLong(),
                ofWireId(Reparent.Kind.values(), Reparent.Kind::wireId, in),
                readHostPort(in),
                readHostPort(in),
                ofWireId(Reparent.Phase.values(), Reparent.Phase::wireId, in),
                readHostPorts(in),
                new Reparent.Baseline(
                        readSemiSync(in),
                        in.readBoolean(),
                        readHostPorts(in),
                        readHostPorts(in),
                        readHostPorts(in),
                        readString(in)),
                readProgress(in),
                readString(in),
                readString(in),
                readSteps(in));
    }

    public static void writeLoss(DataOutputStream out, MeasuredLoss loss) throws IOException {
        writeString(out, loss.gtids());
        out.writeLong(loss.count());
        out.writeBoolean(loss.isExact());
    }

    public static MeasuredLoss readLoss(DataInputStream in) throws IOException {
        return new MeasuredLoss(readString(in), in.readLong(), in.readBoolean());
    }

    static void writeProgress(DataOutputStream out, Reparent.Progress progress) throws IOException {
        writeList(out, progress.facts(), (unused, fact) -> out.writeByte(fact.wireId()));
        writeOptional(out, progress.postPromoteFailure(), BinaryFormat::writeString);
        writeOptional(out, progress.waitingFor(), BinaryFormat::writeWait);
    }

    private static void writeWait(DataOutputStream out, Reparent.Wait wait) throws IOException {
        writeString(out, wait.name());
        writeOptionalHostPort(out, wait.server());
        writeString(out, wait.message());
        writeString(out, wait.remedy().step());
        writeString(out, wait.remedy().command());
        writeOptional(out, wait.remedy().lastResort(), (unused, last) -> {
            writeString(out, last.step());
            writeString(out, last.command());
            writeString(out, last.cost());
        });
    }

    private static Reparent.Wait readWait(DataInputStream in) throws IOException {
        return new Reparent.Wait(readString(in), readOptionalHostPort(in), readString(in), readRemedy(in));
    }

    private static Remedy readRemedy(DataInputStream in) throws IOException {
        return new Remedy(
                readString(in),
                readString(in),
                in.readBoolean() ? new Remedy.LastResort(readString(in), readString(in), readString(in)) : null);
    }

    static Reparent.Progress readProgress(DataInputStream in) throws IOException {
        return new Reparent.Progress(
                Set.copyOf(readList(in, unused -> ofWireId(Reparent.Fact.values(), Reparent.Fact::wireId, in))),
                in.readBoolean() ? readString(in) : null,
                in.readBoolean() ? readWait(in) : null);
    }

    public static void writeSteps(DataOutputStream out, List<Step> steps) throws IOException {
        out.writeInt(steps.size());
        for (Step step : steps) {
            out.writeLong(step.time());
            out.writeByte(step.type().wireId());
            writeString(out, step.text());
        }
    }

    public static List<Step> readSteps(DataInputStream in) throws IOException {
        return readList(
                in,
                unused -> new Step(in.readLong(), ofWireId(Step.Type.values(), Step.Type::wireId, in), readString(in)));
    }

    /**
     * Reads one byte, and returns the value that has this number.
     *
     * @throws IOException if there is none
     */
    public static <T> T ofWireId(T[] values, ToIntFunction<T> wireId, DataInputStream in) throws IOException {
        int read = in.readUnsignedByte();
        return Arrays.stream(values)
                .filter(each -> wireId.applyAsInt(each) == read)
                .findFirst()
                .orElseThrow(() -> new IOException("unknown number " + read));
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

    public static void writeMaster(DataOutputStream out, Master master) throws IOException {
        writeHostPort(out, master.address());
        writeString(out, master.ipv4());
        writeString(out, master.ipv6());
    }

    public static Master readMaster(DataInputStream in) throws IOException {
        return new Master(readHostPort(in), readString(in), readString(in));
    }

    public static void writeStrings(DataOutputStream out, Collection<String> texts) throws IOException {
        writeList(out, texts, BinaryFormat::writeString);
    }

    public static List<String> readStrings(DataInputStream in) throws IOException {
        return readList(in, BinaryFormat::readString);
    }
}
