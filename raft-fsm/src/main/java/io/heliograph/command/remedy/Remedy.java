package io.heliograph.command.remedy;

import io.heliograph.net.HostPort;
import org.jspecify.annotations.Nullable;

/**
 * What the operator can do about a problem. Each text consists of whole sentences. Each command is complete, so that it
 * can be pasted into a shell.
 *
 * @param step the safe next step, which never loses an acknowledged write; empty if the rule knows none
 * @param command carries out that step; empty for an action on a host, and for waiting
 * @param lastResort for when the safe step is impossible, or too slow; null for none
 * @param action what the command does; null if no {@link Action.Kind} describes it
 */
public record Remedy(
        String step,
        String command,
        @Nullable LastResort lastResort,
        @Nullable Action action) {

    public static final Remedy NONE = of("");

    /**
     * @param cost what it can lose, or put at risk
     * @param action what the command does; null if no {@link Action.Kind} describes it
     */
    public record LastResort(
            String step,
            String command,
            String cost,
            @Nullable Action action) {}

    /**
     * A command as data, so that no program has to parse it. It applies to the cluster that has the problem.
     *
     * @param server the server that the command names; null for none
     */
    public record Action(Kind kind, @Nullable HostPort server) {

        public enum Kind {
            FAILOVER,
            /** Never a safe step. Its server is the candidate. */
            FORCE_FAILOVER,
            RESUME,
            /**
             * Ends the pause of all clusters, which can start a lossy failover of another cluster. So the command of a
             * safe step is only the dry run, and the operator must read its result first.
             */
            RESUME_ALL,
            ACKNOWLEDGE,
            END_MAINTENANCE,
            /** Aborts the rebuild of its server. Without a server, it aborts the switchover or failover. */
            ABORT,
            REJOIN,
            REBUILD
        }
    }

    public static Remedy of(String step) {
        return of(step, "");
    }

    public static Remedy of(String step, String command) {
        return of(step, command, null);
    }

    public static Remedy of(String step, String command, @Nullable Action action) {
        return new Remedy(step, command, null, action);
    }

    /** A remedy without a safe step. */
    public static Remedy ofLastResort(String step, String command, String cost) {
        return ofLastResort(step, command, cost, null);
    }

    public static Remedy ofLastResort(String step, String command, String cost, @Nullable Action action) {
        return new Remedy("", "", new LastResort(step, command, cost, action), null);
    }

    /** Takes the safe step and the last resort from the other remedy, each only if this one has none. */
    public Remedy or(Remedy other) {
        Remedy safe = step.isEmpty() ? other : this;
        return new Remedy(safe.step, safe.command, lastResort == null ? other.lastResort : lastResort, safe.action);
    }

    public Remedy withoutLastResort() {
        return of(step, command, action);
    }

    /** Whether either of its steps has a command. */
    public boolean hasCommand() {
        return !command.isEmpty() || lastResort != null;
    }

    /** All of it in one line, to follow a message that has no full stop; empty for {@link #NONE}. */
    public String afterMessage() {
        String safe = (step.isEmpty() ? "" : " " + step) + (command.isEmpty() ? "" : " Run: " + command);
        String last = lastResort == null
                ? ""
                : (command.isEmpty() ? "" : " -") + " Last resort: " + lastResort.step + " " + lastResort.cost
                        + " Run: " + lastResort.command;
        return equals(NONE) ? "" : "." + safe + last;
    }
}
