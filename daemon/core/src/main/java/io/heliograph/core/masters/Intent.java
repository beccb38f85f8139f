package io.heliograph.core.masters;

import io.heliograph.command.Command;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * What a write wants, which decides whether it could undo another one. See {@link Command.Stamped}.
 *
 * @param subjects what it changes
 * @param value what it changes them to
 */
public record Intent(List<String> subjects, String value) {
    private static Intent of(Object value, String... path) {
        return new Intent(List.of(subject(path)), String.valueOf(value));
    }

    private static String subject(String... path) {
        return String.join("\n", path) + "\n";
    }

    /** @param change describes how the member is added, replaced or removed */
    public static Intent ofMember(String id, Object change) {
        return of(change, "member", id);
    }

    public static Intent ofLeader(String id) {
        return of(id, "leader");
    }

    /** Empty for a command that cannot undo a caller's write. */
    public static Optional<Intent> of(Command wrapped) {
        Command command = wrapped.unwrapped();
        return Optional.ofNullable(
                switch (command.type()) {
                    case SET_MASTER -> ofMaster((Command.SetMaster) command);
                    case SET_DETECTED_MASTER -> ofMaster(((Command.SetDetectedMaster) command).command());
                    case PROMOTE_MASTER -> ofMaster(((Command.PromoteMaster) command).command());
                    case BEGIN_REPARENT -> of(command, "cluster", ((Command.BeginReparent) command).alias(), "master");
                    case ABORT_REPARENT -> of("abort", "cluster", ((Command.AbortReparent) command).alias(), "master");
                    case ADD_CLUSTER ->
                        ofRegistration(((Command.AddCluster) command).command().alias());
                    case DECLARE_CLUSTER -> ofRegistration(((Command.DeclareCluster) command).alias());
                    case CONFIGURE_CLUSTER -> ofSettings((Command.ConfigureCluster) command);
                    case REMOVE_CLUSTER -> of("remove", "cluster", ((Command.RemoveCluster) command).alias());
                    case DELETE_CLUSTER -> of("delete", "cluster", ((Command.DeleteCluster) command).alias());
                    case SET_ALIAS -> ofRename((Command.SetAlias) command);
                    case PAUSE -> ofPause((Command.Pause) command);
                    case BEGIN_MAINTENANCE -> ofPause(((Command.BeginMaintenance) command).pause());
                    case MAINTAIN_DATA_CENTRE -> ofDataCentre((Command.MaintainDataCentre) command);
                    case ACKNOWLEDGE -> of("", "cluster", ((Command.Acknowledge) command).alias(), "acknowledgement");
                    case REJOIN ->
                        ofServer(command, ((Command.Rejoin) command).alias(), ((Command.Rejoin) command).server());
                    case DECLARE_STOPPED ->
                        ofServer(
                                command,
                                ((Command.DeclareStopped) command).alias(),
                                ((Command.DeclareStopped) command).server());
                    case BEGIN_REBUILD ->
                        ofServer(
                                command,
                                ((Command.BeginRebuild) command).alias(),
                                ((Command.BeginRebuild) command).server());
                    case ABORT_REBUILD ->
                        ofServer(
                                command,
                                ((Command.AbortRebuild) command).alias(),
                                ((Command.AbortRebuild) command).server());
                    case PUT_ENTRY ->
                        of(command, "key", ((Command.PutEntry) command).entry().key());
                    case DELETE_ENTRY -> of(command, "key", ((Command.DeleteEntry) command).key());
                    case CREATE_TOKEN ->
                        of(
                                command,
                                "token",
                                ((Command.CreateToken) command).token().name());
                    case REVOKE_TOKEN -> of("revoke", "token", ((Command.RevokeToken) command).name());
                    // These repeat or raise what is there, or are rejected when the state has changed.
                    case BARRIER,
                            SUBMIT_MASTERS,
                            RAISE_EPOCH,
                            RAISE_LEVEL,
                            FINISH_MIGRATION,
                            BEGIN_GROUP,
                            KEEP_MASTER,
                            WITHDRAW_MASTER,
                            SET_KNOWN,
                            SET_REPLICAS,
                            SET_ROLE_STATE,
                            ADVANCE_REPARENT,
                            RELEASE_FAILOVERS,
                            RECORD_LOSS,
                            RECORD_NOTIFIED,
                            CONFIRM_TOKEN,
                            VERIFY_MASTER,
                            RECORD_STORES,
                            FORGET_STORES,
                            ATTRIBUTED,
                            STAMPED,
                            BATCH -> null;
                });
    }

    /** Between two calls of a failover tool, the generation decides, and not the order in which they were made. */
    private static Intent ofMaster(Command.SetMaster set) {
        return set.generation() == 0
                ? of(set.master().address(), "cluster", set.alias(), "master")
                : of(set.master().address(), "cluster", set.alias(), "master", Long.toString(set.generation()));
    }

    /** It changes nothing about a registered cluster, so it can undo only a removal or a renaming. */
    private static Intent ofRegistration(String alias) {
        return of("register", "cluster", alias, "registration");
    }

    private static Intent ofSettings(Command.ConfigureCluster configure) {
        return of(String.valueOf(configure.next()), "cluster", configure.alias(), "settings");
    }

    private static Intent ofRename(Command.SetAlias rename) {
        return new Intent(
                List.of(subject("cluster", rename.from()), subject("cluster", rename.to())),
                rename.from() + " " + rename.to());
    }

    private static Intent ofPause(Command.Pause pause) {
        long millis = Math.max(0, pause.until() - pause.decidedAt());
        return of(millis, "cluster", pause.alias(), "pause", String.valueOf(pause.server()));
    }

    private static Intent ofDataCentre(Command.MaintainDataCentre command) {
        return of(Math.max(0, command.until() - command.decidedAt()), "data centre", command.dataCentre());
    }

    private static Intent ofServer(Command command, String alias, Object server) {
        return of(command.type(), "cluster", alias, "server", server.toString());
    }

    Command.Stamped stamp(long micros, Command command) {
        long hash =
                UUID.nameUUIDFromBytes(value.getBytes(StandardCharsets.UTF_8)).getLeastSignificantBits();
        return new Command.Stamped(micros, subjects, hash, command);
    }
}
