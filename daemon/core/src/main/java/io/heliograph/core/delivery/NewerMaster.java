package io.heliograph.core.delivery;

import io.heliograph.command.Command.KeepMaster;
import io.heliograph.command.Command.SetMaster;
import io.heliograph.command.Master;
import io.heliograph.command.remedy.Remedy;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.core.layout.StoredMaster;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A cluster that the old group wrote to a store after the snapshot that this group was restored from.
 *
 * @param revision its revision in the store
 * @param known its master in this group; null if the cluster is not registered
 * @param stored its keys in the store; null if they were deleted
 */
public record NewerMaster(
        String store,
        String alias,
        Revision revision,
        @Nullable Master known,
        @Nullable StoredMaster stored) {

    /** The command that makes it the group's master; empty if the store does not name it completely. */
    public Optional<KeepMaster> command(String prefix, long millis) {
        return master().map(master -> new KeepMaster(
                new SetMaster(alias, prefix, master, null, true, "newer than the restored snapshot", millis, 0),
                revision));
    }

    private Optional<Master> master() {
        return Optional.ofNullable(stored)
                .flatMap(keys -> known != null && keys.matches(known) ? Optional.of(known) : keys.master());
    }

    /** Whether only the revision is newer, as after a {@code submit}. */
    public boolean isSame() {
        return known != null && master().equals(Optional.of(known));
    }

    /** What the store holds, in a few words. */
    public String text() {
        if (stored == null || stored.isBlank()) {
            return stored == null ? "no keys" : "empty keys";
        }
        return stored.address().map(HostPort::toString).orElse("another master");
    }

    /** What the operator must decide; empty if the group takes the master over by itself. */
    public Optional<ActiveCondition> warning() {
        if (master().isPresent()) {
            return Optional.empty();
        }
        return Optional.of(ActiveCondition.of(
                Condition.STORE_CONFLICT,
                "store " + store + " has " + text() + " for " + alias + ", which is newer than the snapshot",
                remedy()));
    }

    private Remedy remedy() {
        String publish = (known == null ? "heliograph cluster add " : "heliograph publish ") + alias + " ";
        Remedy find = Remedy.of("Find the master, and name it with " + publish + "HOST:PORT.");
        if (stored == null) {
            return find.or(Remedy.ofLastResort(
                    "If the cluster is retired, remove it.",
                    "heliograph cluster remove " + alias + " --delete-keys",
                    "Its keys are deleted in every store."));
        }
        Optional<HostPort> address = stored.address();
        if (address.isPresent()) {
            return Remedy.of("Publish that master to the other stores.", publish + address.get());
        }
        return known == null || !stored.isBlank()
                ? find
                : find.or(Remedy.ofLastResort(
                        "Publish the master that the snapshot names.",
                        publish + known.address(),
                        "If it has been replaced since, applications write to the wrong server."));
    }
}
