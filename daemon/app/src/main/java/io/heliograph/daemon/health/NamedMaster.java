package io.heliograph.daemon.health;

import io.heliograph.command.remedy.Remedy;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.net.HostPort;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Which server the stores of one data centre name as the master of one cluster. If they differ, it describes the worst.
 *
 * @param node the id of the node that writes that store
 * @param store the store's name on that node
 * @param master null if it is unknown, or if the store names none
 * @param since the time of the first change of master that the store has missed; null if it has missed none
 */
public record NamedMaster(
        String dataCentre,
        String node,
        String store,
        State state,
        @Nullable HostPort master,
        Evidence evidence,
        @Nullable Instant since) {

    /** How the store compares with the log, the best first. */
    public enum State {
        CURRENT,
        /** The keys are empty, or this kind of store cannot publish the master. */
        NONE,
        /** The store has not confirmed the master yet, but that is no sign of an old master. */
        PENDING,
        /** A silent node has no external store, the store is ahead of this node, or the cluster is held. */
        UNKNOWN,
        /** See {@link Condition#OLD_MASTER}. */
        OLD
    }

    /** How the value is known, the most reliable first. */
    public enum Evidence {
        /** A drift check has read it from the store. */
        READ,
        /** The store has accepted it, and still responds. */
        CONFIRMED,
        /** It is the last value that the store is known to have accepted. */
        LAST_KNOWN,
        UNKNOWN
    }

    /** The condition of a cluster for the state {@link State#OLD}. */
    ActiveCondition condition(String alias, HostPort current) {
        String finding = switch (evidence) {
            case READ -> "names " + master + " for " + alias + ", as read from the store " + path();
            case CONFIRMED, LAST_KNOWN ->
                "was last known to name " + master + " for " + alias + ", in the store " + path();
            case UNKNOWN ->
                "has not confirmed the master of " + alias + ", and the value in the store " + path() + " is unknown";
        };
        Remedy remedy = Remedy.of(
                "Make sure that "
                        + (master == null
                                ? "no old master of " + alias + " accepts writes"
                                : master + " accepts no writes")
                        + ". Then see why " + dataCentre + " has missed the change.",
                "heliograph status");
        return ActiveCondition.of(Condition.OLD_MASTER, "the data centre " + dataCentre + " " + finding, remedy)
                .withFact("the master is " + current
                        + (since == null
                                ? ""
                                : ", and the store has been behind since " + since.truncatedTo(ChronoUnit.SECONDS)))
                .withSince(Objects.requireNonNullElse(since, Instant.EPOCH));
    }

    private String path() {
        return node + "/" + store;
    }
}
