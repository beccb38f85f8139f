package io.heliograph.command;

import java.util.Map;

/**
 * Levels of the format of commands and snapshots. The level of a group is the highest one that all its members can
 * read. It is part of the replicated state, starts at {@link #FIRST} and never falls. Commands of a higher level are
 * not written.
 *
 * <p>A format that changes after a release gets the next level in {@link #SUPPORTED}. {@code CONTRIBUTING.md} describes
 * how.
 */
public final class FormatLevel {

    /** All formats of the first release. */
    public static final int FIRST = 1;

    /** What this version can read. */
    public static final Support SUPPORTED = new Support(FIRST, Map.of());

    private FormatLevel() {}

    /**
     * The formats that one version of Heliograph can read.
     *
     * @param highest its highest level
     * @param introducedAt the level of each command type that {@link #FIRST} does not have
     */
    public record Support(int highest, Map<Command.Type, Integer> introducedAt) {

        public Support {
            introducedAt = Map.copyOf(introducedAt);
        }

        /** Returns the level that a group needs before this command may be appended. */
        public int levelOf(Command command) {
            return command instanceof Command.Attributed attributed
                    ? levelOf(attributed.command())
                    : introducedAt.getOrDefault(command.type(), FIRST);
        }
    }
}
