package io.heliograph.failover.db.client;

import java.io.IOException;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Moves the scheduled events with the master's role. Not thread-safe. */
final class ScheduledEvents {

    private static final Logger LOG = LoggerFactory.getLogger(ScheduledEvents.class);
    private final AdminSession admin;

    ScheduledEvents(AdminSession admin) {
        this.admin = admin;
    }

    /** Carries out {@link Operation.EnableEvents}. */
    boolean enable(@Nullable Set<String> disabled) throws ServerError, IOException {
        if (disabled != null) {
            trySetEvents(true, disabled);
            return true;
        }
        return admin.run("select event_name from information_schema.events where status like '%SIDE_DISABLED' limit 1")
                .isEmpty();
    }

    /** Disables the events of a master that is being demoted. */
    void disable() throws IOException {
        trySetEvents(false, Set.of());
    }

    /** Carries out {@link Operation.DisableEvents}. In the binary log, the statements would be errant transactions. */
    void disableOnReplica() throws ServerError, IOException {
        try {
            admin.run("set session sql_log_bin = 0");
            setEvents(false, Set.of());
            admin.run("set session sql_log_bin = 1");
        } catch (ServerError | IOException | RuntimeException e) {
            admin.disconnect(); // no later statement may bypass the binary log
            throw e;
        }
    }

    /** Only logs an error of the server, because events must not block a reparent. */
    private void trySetEvents(boolean isMaster, Set<String> disabled) throws IOException {
        try {
            setEvents(isMaster, disabled);
        } catch (ServerError e) {
            LOG.warn(
                    "{}: cannot {} scheduled events: {}",
                    admin.address(),
                    isMaster ? "enable" : "disable",
                    e.getMessage());
        }
    }

    /**
     * Enables scheduled events on a new master, or disables them on a demoted one. The statements replicate, but
     * replicas keep their events disabled. {@code ALTER EVENT} stores the session's settings, so the session first
     * takes those of the event.
     *
     * @param disabled events that stay disabled on a master
     */
    private void setEvents(boolean isMaster, Set<String> disabled) throws ServerError, IOException {
        String off = admin.flavor().disableOnReplica();
        for (Map<String, String> event :
                admin.run("select event_schema as s, event_name as n, definer as d, sql_mode as m,"
                        + " time_zone as z, character_set_client as c, collation_connection as l"
                        + " from information_schema.events where status "
                        + (isMaster ? "like '%SIDE_DISABLED'" : "= 'ENABLED'"))) {
            boolean isOn = !disabled.contains(event.getOrDefault("s", "") + "." + event.getOrDefault("n", ""));
            String definer = event.getOrDefault("d", "");
            checkQuotable(
                    event.getOrDefault("c", ""), definer + event.getOrDefault("s", "") + event.getOrDefault("n", ""));
            int at = definer.lastIndexOf('@');
            admin.run("set session sql_mode = '" + event.getOrDefault("m", "") + "', time_zone = '"
                    + event.getOrDefault("z", "SYSTEM") + "', character_set_client = "
                    + event.getOrDefault("c", "utf8mb4") + ", collation_connection = "
                    + event.getOrDefault("l", "utf8mb4_general_ci"));
            try {
                admin.change("alter definer = " + name(definer.substring(0, at)) + "@"
                        + name(definer.substring(at + 1))
                        + " event " + name(event.getOrDefault("s", "")) + "." + name(event.getOrDefault("n", ""))
                        + " "
                        + (!isMaster ? off : isOn ? "enable" : "disable"));
            } finally {
                admin.session().post("set names utf8mb4");
                admin.session().post("set session sql_mode = '', time_zone = default");
            }
        }
    }

    /**
     * The creator of an event chooses its name and its character set. In these sets, a backtick can be the second byte
     * of a character, so that a name which is sent as UTF-8 could end its own quotes.
     */
    private static void checkQuotable(String characterSet, String names) throws ServerError {
        if (Set.of("big5", "cp932", "gb18030", "gbk", "sjis").contains(characterSet)
                && names.chars().anyMatch(c -> c > 127)) {
            throw new ServerError("an event with the character set " + characterSet
                    + " has a name that is not ASCII; create it again with utf8mb4");
        }
    }

    private static String name(String text) {
        return "`" + text.replace("`", "``") + "`";
    }
}
