package io.heliograph.kv;

import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.commons.lang3.StringUtils;

/**
 * What Heliograph repeats of the text that an SQL server sends, be it a monitored database or a store.
 *
 * <p>Error messages quote statements and rows, with passwords and personal data. Their quotes can be nested or
 * unbalanced, so that no part of a message is safe to keep: an error is described by its code alone.
 *
 * <p>Threads: any.
 */
public final class ServerText {

    private static final int MAX_NAME = 100;
    private static final Pattern NOT_IN_NAME = Pattern.compile("[^\\p{L}\\p{N}_$.@%:/+~-]");

    /**
     * Codes, then their kind, close to the servers' own words. Sources: "Server Error Message Reference" of MySQL,
     * "MariaDB Error Codes", and "PostgreSQL Error Codes".
     */
    private static final Map<String, String> KINDS = parse("""
            1021 1114 53100=Disk or table full
            1032=Can't find record
            1037 1041 53200=Out of memory
            1040 1203 1226 53300=Too many connections
            1044 1045 1698=Access denied
            1142 1143 1227 42501=Access denied: a privilege is missing
            1524=Access denied: unknown user, or its authentication plugin is not loaded
            3118 4151=Access denied: the account is locked
            3955=Access denied: the account is blocked after too many failed logins
            3032=The server is in offline_mode
            28000=Access denied: unknown role, or no entry in pg_hba.conf
            28P01=Access denied: password authentication failed
            1820 1862=The password has expired
            1129=Host is blocked because of many connection errors
            1130=Host is not allowed to connect
            3159=Connections without TLS are prohibited
            1047=The server is not ready
            1053 57P01=Server shutdown in progress
            57P03=The database system is starting up, recovering or shutting down
            1049 3D000=Unknown database
            1051 1146 42P01=Table does not exist
            1054 42703=Unknown column
            1007 1050 1060 1061 42P07=Database, table, column or index already exists
            1062 1586 23505=Duplicate entry
            1048 1364 23502=A column has no value
            1451 1452 23503=A foreign key constraint fails
            3819 4025 23514=A check constraint fails
            1406 22001=Data too long
            1366 22021 22P05=Incorrect value for a column
            1677 13146=Column types differ from those of the source
            1644 P0001=A trigger or routine raised an error
            1064 42601=Syntax error
            1193=Unknown system variable
            1231=Wrong value for a variable
            1396=Operation on a user failed
            1153=Packet bigger than max_allowed_packet
            1205 55P03=Lock wait timeout exceeded
            1213 40P01=Deadlock found
            40001=Serialization failure
            1317 1927 1969 3024 57014=Statement interrupted or timed out
            1290 1792 1836 25006=The server is read-only, or another option prevents the statement
            26000 42P05=Prepared statement is missing or already exists
            1198 3021 3081=Replication must be stopped first
            1200=The server is not configured as a replica
            1201 1872=Replication metadata cannot be initialized
            1236 13114=The source cannot send the binary log: transactions are purged, or the replica has others
            1593 13117=Fatal replication error, such as equal server ids
            1594 1595 13121 13122=Relay log read or write failure
            1947 1950=GTID conflicts with the binary log
            3634=Another clone is running
            3707=No supervisor restarts the server
            3862=The donor of the clone failed, or refused the login
            3864 3865 3866=The donor has another version, operating system or platform
            3867 3868 3869 3870=The donor has other character sets, settings or plugins
            1158 1159 1160 1161=Network error
            3857=A backup holds the instance lock
            2002 2003=Can't connect to server
            2005=Unknown server host
            2006 2013=Lost connection to server
            2026=TLS connection error
            2061=Authentication requires a secure connection
            """);

    private ServerText() {}

    private static Map<String, String> parse(String table) {
        Map<String, String> kinds = new HashMap<>();
        table.lines()
                .map(line -> line.split("=", 2))
                .forEach(row -> Pattern.compile(" ").splitAsStream(row[0]).forEach(code -> kinds.put(code, row[1])));
        return Map.copyOf(kinds);
    }

    /**
     * Describes an error, such as {@code Duplicate entry (error 1062)}. For an unlisted code, the text refers to the
     * server's log.
     *
     * @param code the error number of MySQL or MariaDB, or the SQLSTATE of PostgreSQL; anything else is left out
     */
    public static String error(String code) {
        return KINDS.getOrDefault(code, "See the server's log")
                + (code.matches("[0-9A-Z]{1,5}") ? " (error " + code + ")" : " (invalid error code)");
    }

    /**
     * A version, account, host or table name as one word of at most 100 characters. Spaces, quotes and markup become
     * question marks.
     */
    public static String name(String text) {
        return NOT_IN_NAME.matcher(StringUtils.left(text, MAX_NAME)).replaceAll("?");
    }
}
