package io.heliograph.failover.db;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the option file of a MySQL or MariaDB server must contain, whatever its role. It never enables semi-sync: a
 * replica that restarts during a failover could acknowledge writes of the old master, and a master must wait for ACKs
 * only once it has replicas.
 *
 * @param options for the section {@code [mysqld]}; includes values that are already in effect, because they may not
 *     survive a restart
 * @param restartFor the variables and plugins among them that are not in effect, and that only a restart loads
 */
public record OptionFile(List<Option> options, List<String> restartFor) {

    /** @param value null for an option without one */
    public record Option(String name, @Nullable String value) {

        /** The statement that applies a dynamic option until the next restart. */
        public String statement() {
            return "set global " + name + " = " + value;
        }
    }

    /**
     * The highest value of MariaDB. A server blocks a host after this many logins in a row were cut short, as the
     * probes of a hung server are. {@code skip_name_resolve} would help too, but locks out accounts with host names.
     */
    public static final Option MAX_CONNECT_ERRORS = new Option("max_connect_errors", "4294967295");

    /** For a server that could not be probed. */
    public static final OptionFile UNKNOWN = new OptionFile(List.of(), List.of());

    /**
     * @param master supplies the semi-sync settings that must follow the role
     * @param isLossless whether automatic failover relies on semi-sync
     * @param isPromotable false for a replica that is never promoted, and sends no ACKs
     * @param runsEvents whether the master has scheduled events
     */
    public static OptionFile of(
            ServerStatus status, ServerStatus master, boolean isLossless, boolean isPromotable, boolean runsEvents) {
        List<Option> options = new ArrayList<>();
        List<String> restartFor = new ArrayList<>();
        options.add(new Option(status.flavor().readOnlyVariable(), "1"));
        options.add(new Option(status.flavor().netTimeoutVariable(), String.valueOf(status.shortNetTimeoutSeconds())));
        options.add(MAX_CONNECT_ERRORS);
        if (!isPromotable) {
            return new OptionFile(options, restartFor);
        }
        restartFor.addAll(missingForBinaryLog(status.settings()));
        if (restartFor.contains("log_bin")) {
            // otherwise, this option would replace the name of the existing binary log
            options.add(new Option("log_bin", null));
        }
        options.add(new Option(logUpdatesVariable(status.settings()), "1"));
        Prerequisite.FLUSH_VARIABLES.forEach(variable -> options.add(new Option(variable, "1")));
        if (runsEvents) {
            options.add(new Option("event_scheduler", "ON"));
        }
        if (!isLossless) {
            return new OptionFile(options, restartFor);
        }
        List<String> sides = semiSyncSides(status);
        if (!status.supportsSemiSync()) {
            // loaded plugins survive a restart anyway, and MySQL logs an error for one that it finds twice
            sides.forEach(side -> options.add(new Option("plugin_load_add", "semisync_" + side + ".so")));
            restartFor.add("the semi-sync plugins, unless you install them with generate sql");
        }
        // "loose" lets MySQL start without the plugin
        String prefix = (status.flavor().needsSemiSyncPlugins() ? "loose_" : "") + "rpl_semi_sync_" + sides.get(0);
        options.add(new Option(
                prefix + "_timeout",
                String.valueOf(Math.max(Measure.operatorsTimeoutMillis(master), ServerStatus.DAY_MILLIS))));
        options.add(new Option(prefix + "_wait_point", RoleSettings.WAIT_POINT));
        return new OptionFile(options, restartFor);
    }

    /** For a server that has not loaded the clone plugin. */
    public OptionFile withClonePlugin() {
        return new OptionFile(
                Stream.concat(options.stream(), Stream.of(new Option("plugin_load_add", "mysql_clone.so")))
                        .toList(),
                Stream.concat(
                                restartFor.stream(),
                                Stream.of("the clone plugin, unless you install it with generate sql"))
                        .toList());
    }

    /**
     * The variables that must be on, but are not, for a server to pass replicated transactions on. Neither is dynamic.
     */
    public static List<String> missingForBinaryLog(Map<String, String> settings) {
        return List.of("log_bin", logUpdatesVariable(settings)).stream()
                .filter(variable -> !ServerStatus.isOn(settings.get(variable)))
                .toList();
    }

    private static String logUpdatesVariable(Map<String, String> settings) {
        return settings.containsKey("log_replica_updates") ? "log_replica_updates" : "log_slave_updates";
    }

    /**
     * The words for the two sides in the names of semi-sync's plugins and variables. MySQL cannot mix its old and new
     * plugins.
     */
    public static List<String> semiSyncSides(ServerStatus status) {
        boolean hasOldNames = status.settings().containsKey("rpl_semi_sync_master_enabled")
                || status.settings().containsKey("rpl_semi_sync_slave_enabled");
        return hasOldNames ? List.of("master", "slave") : List.of("source", "replica");
    }
}
