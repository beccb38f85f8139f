package io.heliograph.format;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.heliograph.format.ModelProto.Absence;
import io.heliograph.format.ModelProto.AckWait;
import io.heliograph.format.ModelProto.AcksFrom;
import io.heliograph.format.ModelProto.ClusterSettings;
import io.heliograph.format.ModelProto.FailoverMode;
import io.heliograph.format.ModelProto.FailoverPolicy;
import io.heliograph.format.ModelProto.LossFinding;
import io.heliograph.format.ModelProto.MeasuredLoss;
import io.heliograph.format.ModelProto.Placement;
import io.heliograph.format.ModelProto.RoleState;
import io.heliograph.format.ModelProto.ServerState;
import io.heliograph.format.ModelProto.UnseenAcks;
import io.heliograph.format.SnapshotProto.RegisteredCluster;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Converts the messages of the draft of format level 1, which commit c97bf6ce wrote. The draft has no version number of
 * its own. Today's schema parses it, and these fields differ:
 *
 * <table>
 *   <caption>The conversion</caption>
 *   <tr><th>draft<th>level 1
 *   <tr><td>a withdrawal always blanks the keys<td>{@code blanks_keys} is set
 *   <tr><td>a policy has a {@code SemiSync}<td>{@code AckWait}, and {@code acks_from} for its list of servers
 *   <tr><td>an absent cooldown is 0<td>an explicit 0
 *   <tr><td>{@code is_declared_stopped}<td>{@code absence}
 *   <tr><td>{@code Proven}, which did not count commits without an ACK<td>{@code Fenced}, not proven; the same bytes
 *   <tr><td>a loss has no finding, and could be wrongly called exact<td>unknown, and not exact
 *   <tr><td>a cluster has no tenure<td>an empty one
 * </table>
 */
public enum DraftFormat {
    /** Converts to level 1. */
    TO_LEVEL_1,

    /**
     * Also replaces the semi-sync timeout by a hash of the draft's {@code SemiSync}, so that two policies are equal
     * only if they were in the draft. The result serves to repeat the draft's decisions, and must not be stored.
     */
    FOR_REPLAY;

    /** The numbers in the draft's {@code SemiSync}. The field between them is read as today's timeout. */
    private static final int SERVERS = 1;

    private static final int TIMEOUT_MILLIS = 3;

    /** Whether the bytes are a command with something that only the draft has written. */
    public static boolean isDraftCommand(byte[] bytes) {
        try {
            return isDraft(CommandsProto.Command.parseFrom(bytes));
        } catch (InvalidProtocolBufferException e) {
            return false;
        }
    }

    /** Whether the bytes are the message of a snapshot with something that only the draft has written. */
    public static boolean isDraftSnapshot(byte[] bytes) {
        try {
            SnapshotProto.Snapshot snapshot = SnapshotProto.Snapshot.parseFrom(bytes);
            return snapshot.getClustersCount() == 0
                    ? isDraft(snapshot.getGroup())
                    : !snapshot.getClusters(0).hasTenure();
        } catch (InvalidProtocolBufferException e) {
            return false;
        }
    }

    private static boolean isDraft(Message message) {
        return (message instanceof AckWait wait && !serversOf(wait).isEmpty())
                || (message instanceof UnseenAcks acks && acks.getAbsence() == Absence.ABSENCE_UNSPECIFIED)
                || (message instanceof MeasuredLoss loss && loss.getFinding() == LossFinding.LOSS_FINDING_UNSPECIFIED)
                || message.getAllFields().values().stream()
                        .flatMap(value -> value instanceof List<?> items ? items.stream() : Stream.of(value))
                        .anyMatch(value -> value instanceof Message part && isDraft(part));
    }

    /** @throws FormatException if the bytes are no command */
    public byte[] convertCommand(byte[] draft) {
        return convert(CommandsProto.Command.getDefaultInstance(), draft);
    }

    /** @throws FormatException if the bytes are not the message of a snapshot */
    public byte[] convertSnapshot(byte[] draft) {
        return convert(SnapshotProto.Snapshot.getDefaultInstance(), draft);
    }

    private byte[] convert(Message prototype, byte[] draft) {
        try {
            return convertAll(prototype.getParserForType().parseFrom(draft)).toByteArray();
        } catch (InvalidProtocolBufferException e) {
            throw FormatException.invalid(e);
        }
    }

    private Message convertAll(Message draft) {
        Message message = convertOwnFields(draft);
        Message.Builder result = message.toBuilder();
        message.getAllFields().forEach((field, value) -> result.setField(field, convertValue(value)));
        return result.build();
    }

    private Object convertValue(Object value) {
        if (value instanceof List<?> items) {
            return items.stream().map(this::convertValue).toList();
        }
        return value instanceof Message message ? convertAll(message) : value;
    }

    private Message convertOwnFields(Message draft) {
        return switch (draft) {
            case CommandsProto.WithdrawMaster command ->
                command.toBuilder().setBlanksKeys(true).build();
            case CommandsProto.BeginReparent command ->
                command.toBuilder().setBlanksKeys(true).build();
            case ClusterSettings settings ->
                settings.toBuilder()
                        .setPolicy(policy(settings.getPolicy(), settings.getServersList(), settings.getPlacement()))
                        .build();
            case RegisteredCluster cluster -> cluster(cluster);
            case RoleState roles
            when isDraft(roles) ->
                // not without a sign of the draft: level 1's servers would all become declared stopped
                roles(roles);
            case MeasuredLoss loss
            when isDraft(loss) ->
                loss.toBuilder()
                        .setFinding(LossFinding.LOSS_FINDING_UNKNOWN)
                        .setIsExact(false)
                        .build();
            default -> draft;
        };
    }

    private RegisteredCluster cluster(RegisteredCluster draft) {
        RegisteredCluster.Builder cluster = draft.toBuilder();
        cluster.getTenureBuilder().setSince(draft.getRevision());
        if (draft.hasPolicy()) {
            SnapshotProto.Monitoring monitoring = draft.getMonitoring();
            cluster.setPolicy(policy(draft.getPolicy(), monitoring.getServersList(), monitoring.getPlacement()));
            cluster.getMonitoringBuilder().setRoles(roles(monitoring.getRoles()));
        }
        return cluster.build();
    }

    private static RoleState roles(RoleState draft) {
        RoleState.Builder roles = draft.toBuilder();
        draft.getServersMap().forEach((address, server) -> roles.putServers(address, server(server)));
        return roles.build();
    }

    /** The draft's {@code true} has the number of {@code ABSENCE_NONE}. */
    private static ServerState server(ServerState draft) {
        boolean isDeclaredStopped = draft.getUnseenAcks().getAbsenceValue() == 1;
        ServerState.Builder server = draft.toBuilder();
        server.getUnseenAcksBuilder()
                .setAbsence(isDeclaredStopped ? Absence.ABSENCE_DECLARED_STOPPED : Absence.ABSENCE_NONE);
        return server.build();
    }

    private FailoverPolicy policy(FailoverPolicy draft, List<String> servers, Placement placement) {
        FailoverPolicy.Builder policy = draft.toBuilder();
        // a log without automatic failover may not be recognized as a draft, so both readings must agree on it
        if (draft.getMode() == FailoverMode.FAILOVER_MODE_AUTOMATIC) {
            policy.getTimingBuilder().setCooldownMillis(draft.getTiming().getCooldownMillis());
        }
        AckWait semiSync = draft.getAckWait();
        List<String> senders = serversOf(semiSync);
        if (!senders.isEmpty()) {
            long timeout = semiSync.getUnknownFields().getField(TIMEOUT_MILLIS).getVarintList().stream()
                    .findFirst()
                    .orElse(0L);
            policy.setAckWait(AckWait.newBuilder()
                    .setRequiredAcks((int) semiSync.getTimeoutMillis())
                    .setTimeoutMillis(
                            this == FOR_REPLAY ? List.of(senders, timeout).hashCode() : timeout));
            if (excludesNeighbours(senders, servers, placement.getDataCentresMap())) {
                policy.setAcksFrom(AcksFrom.ACKS_FROM_OTHER_DATA_CENTRE);
            }
        }
        return policy.build();
    }

    private static List<String> serversOf(AckWait semiSync) {
        return semiSync.getUnknownFields().getField(SERVERS).getLengthDelimitedList().stream()
                .map(ByteString::toStringUtf8)
                .toList();
    }

    /**
     * Whether the list leaves out all neighbours of one of its servers. As the master, that server has waited for an
     * ACK from another data centre, and must continue doing so.
     */
    private static boolean excludesNeighbours(
            List<String> senders, List<String> servers, Map<String, String> dataCentres) {
        if (!dataCentres.keySet().containsAll(servers)) {
            return false;
        }
        Collection<String> ofSenders = senders.stream().map(dataCentres::get).toList();
        return servers.stream()
                .filter(server -> !senders.contains(server))
                .anyMatch(server -> Collections.frequency(ofSenders, dataCentres.get(server)) == 1);
    }
}
