package io.heliograph.command;

import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Message;
import io.heliograph.command.failover.AddressRange;
import io.heliograph.command.failover.LossOutcome;
import io.heliograph.command.failover.Rebuild;
import io.heliograph.command.failover.ServerState;
import java.util.List;
import java.util.Map;

/**
 * Levels of the format of commands and snapshots. The level of a group is the highest one that all its members can
 * read. It is part of the replicated state, starts at {@link #FIRST} and never falls. Commands of a higher level are
 * not written.
 *
 * <p>A format that changes after a release gets the next level in {@link #SUPPORTED}.
 * {@code docs/design/development.md#change-a-format} describes how.
 */
public final class FormatLevel {

    /** All formats of the first release. */
    public static final int FIRST = 1;

    /** The highest level that has been released. Nothing may be added to it. Raise it when you release a higher one. */
    public static final int RELEASED = FIRST;

    /** The level of a restored group, which can suspend tokens and hold masters back. */
    public static final int RESTORED = 2;

    /** The level from which the keys of a renamed cluster's old alias follow its master. */
    public static final int FORMER_ALIASES = 2;

    /** The level from which other clusters' changes of master do not displace all of a cluster's own. */
    public static final int OLDER_CHANGES = 2;

    /** What this version can read. */
    public static final Support SUPPORTED = new Support(
            2,
            Map.ofEntries(
                    Map.entry("heliograph.log.Command.stamped", Command.Stamped.LEVEL),
                    Map.entry("heliograph.log.Refused.superseded", Command.Stamped.LEVEL),
                    Map.entry("heliograph.log.GroupState.latest_writes", Command.Stamped.LEVEL),
                    Map.entry("heliograph.log.GroupState.dropped_stamp", Command.Stamped.LEVEL),
                    Map.entry("heliograph.log.PromoteMaster.outcome", LossOutcome.LEVEL),
                    Map.entry("heliograph.log.MasterChange.outcome_at_promotion", LossOutcome.LEVEL),
                    Map.entry("heliograph.log.MeasuredLoss.unconfirmed", LossOutcome.LEVEL),
                    Map.entry("heliograph.log.Step.max_lost_seconds", LossOutcome.LEVEL),
                    Map.entry("heliograph.log.ServerState.displacement", ServerState.Displacement.LEVEL),
                    Map.entry("heliograph.log.Command.finish_migration", Command.FinishMigration.LEVEL),
                    Map.entry("heliograph.log.GroupState.is_migrating", Command.FinishMigration.LEVEL),
                    Map.entry("heliograph.log.Placement.admitted", AddressRange.LEVEL),
                    Map.entry("heliograph.log.Placement.binlog_clients", AddressRange.LEVEL),
                    Map.entry("heliograph.log.Command.begin_maintenance", Command.BeginMaintenance.LEVEL),
                    Map.entry("heliograph.log.Refused.last_ack_sender", Command.BeginMaintenance.LEVEL),
                    Map.entry("heliograph.log.Command.maintain_data_centre", Command.MaintainDataCentre.LEVEL),
                    Map.entry("heliograph.log.GroupState.data_centre_maintenance", Command.MaintainDataCentre.LEVEL),
                    Map.entry(
                            "heliograph.log.FailoverRestrictions.avoided_data_centres",
                            Command.MaintainDataCentre.LEVEL),
                    Map.entry("heliograph.log.GroupState.former_heads", FORMER_ALIASES),
                    Map.entry("heliograph.log.GroupState.older_changes", OLDER_CHANGES),
                    Map.entry("heliograph.log.Rebuild.is_unacknowledged", Rebuild.ACKNOWLEDGEMENT_LEVEL),
                    Map.entry(
                            "heliograph.log.ReparentFact.REPARENT_FACT_CHOSEN_IN_DATA_CENTRE",
                            Command.MaintainDataCentre.LEVEL),
                    Map.entry("heliograph.log.Command.confirm_token", RESTORED),
                    Map.entry("heliograph.log.Command.verify_master", RESTORED),
                    Map.entry("heliograph.log.AccessTokens.suspension", RESTORED),
                    Map.entry("heliograph.log.GroupState.unverified_aliases", RESTORED)));

    private FormatLevel() {}

    /**
     * The formats that one version of Heliograph can read.
     *
     * @param highest its highest level
     * @param introducedAt the level of each field and enum value that {@link #FIRST} does not have, by its full name,
     *     such as {@code heliograph.log.Pause.reason}. A command type is a field of the message {@code Command}
     */
    public record Support(int highest, Map<String, Integer> introducedAt) {

        public Support {
            introducedAt = Map.copyOf(introducedAt);
        }

        /**
         * Returns the level that a group needs before this command may be appended. Only the fields that it uses count.
         */
        public int levelOf(Command command) {
            return introducedAt.isEmpty() ? FIRST : levelOfValue(CommandCodec.toMessage(command));
        }

        private int levelOfValue(Object value) {
            if (value instanceof Message message) {
                return message.getAllFields().entrySet().stream()
                        .mapToInt(field ->
                                Math.max(levelOfName(field.getKey().getFullName()), levelOfValue(field.getValue())))
                        .max()
                        .orElse(FIRST);
            } else if (value instanceof List<?> items) {
                return items.stream().mapToInt(this::levelOfValue).max().orElse(FIRST);
            }
            return value instanceof EnumValueDescriptor constant ? levelOfName(constant.getFullName()) : FIRST;
        }

        /** Returns the level that has introduced a field or an enum value. */
        public int levelOfName(String fullName) {
            return introducedAt.getOrDefault(fullName, FIRST);
        }
    }
}
