package io.heliograph.failover.db;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The application tables of a MySQL or MariaDB server that keep rows outside InnoDB.
 *
 * @param engines one entry for each engine that has such a table
 * @param whyUnknown why there may be more, with the remedy; empty if the list is complete
 * @param scanTime how long the query took
 */
public record Tables(List<Engine> engines, String whyUnknown, Duration scanTime) {
    /** The keys of the {@link #settings}. */
    private static final String PERSISTENT = "tables_outside_innodb";

    private static final String IN_MEMORY = "tables_in_memory";
    private static final String WHY_UNKNOWN = "tables_unknown";

    /** The nodes send each other the findings in every round. */
    private static final int MAX_FINDING = 500;

    /**
     * The tables of one storage engine. All names are safe to print.
     *
     * @param tables the first few, as {@code schema.table}
     * @param count the number of all
     */
    public record Engine(String name, List<String> tables, int count) {
        boolean isMemory() {
            return name.equalsIgnoreCase("MEMORY");
        }

        @Override
        public String toString() {
            return String.join(", ", tables)
                    + (count > tables.size() ? " and " + (count - tables.size()) + " more" : "") + " (" + name + ")";
        }
    }

    public static Tables unknown(String why, Duration scanTime) {
        return new Tables(List.of(), why, scanTime);
    }

    /** Those whose rows survive a restart, but not a clone (MySQL manual, "Clone Plugin Limitations"). */
    public List<Engine> persistent() {
        return engines.stream().filter(engine -> !engine.isMemory()).toList();
    }

    /**
     * Those that a restart empties. The server writes that to its binary log, even as a replica (MySQL manual,
     * "Replication and MEMORY Tables").
     */
    public List<Engine> inMemory() {
        return engines.stream().filter(Engine::isMemory).toList();
    }

    /** For example {@code shop.rates, shop.zones (MyISAM), shop.cache (MEMORY)}. */
    public static String names(List<Engine> engines) {
        return engines.stream().map(Engine::toString).collect(Collectors.joining(", "));
    }

    /** What a {@link ServerStatus} carries of this result, for the checks of {@link Prerequisite}. */
    public Map<String, String> settings() {
        return Map.of(
                PERSISTENT,
                finding("has tables outside InnoDB: ", persistent()),
                IN_MEMORY,
                finding("keeps tables only in memory: ", inMemory()),
                WHY_UNKNOWN,
                whyUnknown);
    }

    private static String finding(String start, List<Engine> engines) {
        String text = engines.isEmpty() ? "" : start + names(engines);
        return text.length() > MAX_FINDING ? text.substring(0, MAX_FINDING) + "..." : text;
    }

    static String persistentFinding(ServerStatus status) {
        return status.settings().getOrDefault(PERSISTENT, "");
    }

    static String memoryFinding(ServerStatus status) {
        return status.settings().getOrDefault(IN_MEMORY, "");
    }

    /** The {@link #whyUnknown} of this node's last listing; empty if it was complete, or there was none. */
    public static String whyUnknownIn(ServerStatus status) {
        return status.settings().getOrDefault(WHY_UNKNOWN, "");
    }
}
