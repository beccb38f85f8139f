package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.terminal.CliException;
import io.heliograph.failover.db.Flavor;
import io.heliograph.failover.db.OptionFile;
import io.heliograph.kv.ServerText;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * Builds the output of {@code heliograph generate} for one server. The operator passes it to root, but the
 * facts come from a node, which is trusted less. So every line is a template of this class, and every value is either
 * the operator's or has passed {@link #checked}. No message of the node is printed, not even as a comment.
 *
 * <p>The SQL can be run more than once. Only the statements for accounts are written to the binary log, and they fail
 * on a replica.
 */
final class SetupScript {

    /** The host of an account, possibly with wildcards or a netmask (MySQL manual, "Specifying Account Names"). */
    static final String HOST_PATTERN = "[A-Za-z0-9.:%_/-]{1,255}";

    private static final String SINGLE_HOST = "[A-Za-z0-9.:-]+";

    /** A network of at most 65,536 addresses. */
    private static final String ADMITTED_RANGE = "[0-9.]{7,15}/255\\.255\\.[0-9.]{3,7}";

    /**
     * The users that {@code init} configures, by role. Any other user or role needs the operator's consent: a node
     * could otherwise have the password of root set to one that it knows, or evade a {@code REQUIRE} clause with a new
     * user.
     */
    private static final Map<String, String> DEFAULT_USERS =
            Map.of("monitor", "heliograph_monitor", "admin", "heliograph_admin", "replication", "heliograph_repl");

    private static final String OPTIONS = String.join(
            "|",
            "(read_only|super_read_only|log_slave_updates|log_replica_updates|sync_binlog) = 1",
            "(slave|replica)_net_timeout = [0-9]{1,2}",
            "max_connect_errors = [1-9][0-9]{6,18}",
            "log_bin",
            "event_scheduler = ON",
            "plugin_load_add = semisync_(master|slave|source|replica)\\.so",
            "plugin_load_add = mysql_clone\\.so",
            "(loose_)?rpl_semi_sync_(master|source)_(timeout = [1-9][0-9]{7,18}|wait_point = AFTER_SYNC)",
            "innodb_flush_log_at_trx_commit = 1");

    private static final String REPLICATION_PRIVILEGES = "replication slave|backup_admin";

    private static final String MONITOR_PRIVILEGES =
            "process|replication client|slave monitor|select on performance_schema\\.replication_(group_members|connection_(configuration|status))"
                    + "|select on performance_schema\\.(metadata_locks|threads|error_log)";

    private static final String ADMIN_PRIVILEGES = String.join(
            "|",
            MONITOR_PRIVILEGES,
            "references|show databases|clone_admin|select on (performance_schema\\.(\\*|user_variables_by_thread)|mysql\\.(global_grants|role_edges|db|tables_priv))",
            "reload|event|binlog monitor|replication slave",
            "(replication slave|replication master|read_only|connection|binlog) admin|set user",
            "(replication_slave|system_variables|connection)_admin|system_user|set_user_id|set_any_definer",
            "select on mysql\\.\\*",
            "select \\(user, host, password_lifetime, repl_slave_priv, insert_priv, update_priv, delete_priv\\) on mysql\\.user");

    /**
     * Ends the script on a replica, where an account would be an errant transaction: {@code sql_mode} rejects the text,
     * and quotes it in its error. On the master, it turns {@code NO_BACKSLASH_ESCAPES} and {@code ANSI_QUOTES} off,
     * which the string literals rely on.
     */
    private static final String MASTER_ONLY = """
            set session sql_mode = if(concat(@@global.read_only) in ('0', 'OFF') and not exists (select 1 from information_schema.processlist \
            where command = 'Slave_IO' or state = 'Waiting for source to send event'), '', 'run this on the writable master')""";

    /**
     * Ends the script in the same way on a replica, and on a master. On a read-only server, a dump thread can be left
     * over from a test of the login.
     */
    private static final String NEW_SERVER_ONLY = """
            set session sql_mode = if(not exists (select 1 from information_schema.processlist \
            where command = 'Slave_IO' or state = 'Waiting for source to send event' \
            or (command like 'Binlog Dump%' and concat(@@global.read_only) in ('0', 'OFF'))), \
            '', 'run this on a server that neither replicates nor has replicas')""";

    /**
     * Reads the {@code REQUIRE} clause of the account itself, or else the strictest of its user; by length, the types
     * sort as none, {@code ANY}, {@code X509}, {@code SPECIFIED}. The master looks it up, because a node may be unable
     * to, or may lie.
     */
    private static final String FIND_REQUIRE = """
            set @require = (select case cast(ssl_type as binary) when '' then 'none' when 'ANY' then 'ssl' when 'X509' then 'x509' \
            else concat_ws(' and ', if(length(x509_subject), concat('subject ', quote(x509_subject)), null), \
            if(length(x509_issuer), concat('issuer ', quote(x509_issuer)), null), \
            if(length(ssl_cipher), concat('cipher ', quote(ssl_cipher)), null)) end from mysql.user where user = %s \
            order by host = %s desc, length(ssl_type) desc, length(x509_subject) > 0 desc, length(x509_issuer) > 0 desc, host limit 1)""";

    private static final String SUSPEND_SUPER_READ_ONLY =
            "set @super_read_only = @@global.super_read_only, global super_read_only = 0";

    private static final String RESTORE_SUPER_READ_ONLY = "set global super_read_only = @super_read_only";

    private record Account(String user, String host, String passwordFile) {

        @Override
        public String toString() {
            return literal(user) + "@" + literal(host);
        }
    }

    private final JsonNode needs;
    private final Map<Account, Set<String>> grants = new LinkedHashMap<>();
    private final Set<Account> denied = new LinkedHashSet<>();

    /**
     * @param needs one of the {@code servers} of the API's checklist
     * @param users the values of {@code --user}
     * @param hosts the values of {@code --account-host}
     * @param hasFile whether the password file with the given name exists
     * @throws CliException if a value is invalid, or needs one of these options
     */
    SetupScript(JsonNode needs, String alias, List<String> users, List<String> hosts, Predicate<String> hasFile) {
        this.needs = needs;
        Set<String> unconfirmed = new LinkedHashSet<>();
        for (JsonNode each : needs.path("accounts")) {
            String user = each.path("user").asText();
            String host = checked("host", each.path("host").asText(), HOST_PATTERN);
            String login = checked("login", each.path("login").asText(), "monitor|admin|replication");
            String ownFile = alias + "." + login + ".password";
            String file = each.path("ofCluster").asBoolean() || hasFile.test(ownFile) ? ownFile : login + ".password";
            boolean isConfirmed = users.contains(user);
            if (!isConfirmed && !user.equals(DEFAULT_USERS.get(login))) {
                unconfirmed.add("the " + login + " user " + ServerText.name(user)
                        + ": if it is the one in the nodes' configuration, name it with --user");
                continue;
            }
            // only a confirmed user can have several roles, with the password of the first
            boolean isForNode = !login.equals("replication")
                    && (!isConfirmed || each.path("forNode").asBoolean());
            String ofNode = isConfirmed || login.equals("admin") ? ADMIN_PRIVILEGES : MONITOR_PRIVILEGES;
            String allowed = isForNode ? ofNode : REPLICATION_PRIVILEGES;
            boolean isDenied = each.path("denied").asBoolean();
            boolean isConfined = isForNode && !hosts.isEmpty();
            // an account that works keeps its host: another one, with only the missing privileges, could shadow it
            boolean isNarrow = host.matches(SINGLE_HOST) || (!isForNode && host.matches(ADMITTED_RANGE));
            if (!hosts.contains(host) && (!isNarrow || (isConfined && !isDenied))) {
                unconfirmed.add(
                        "the host " + host + ": if the nodes' accounts should have it, name it with --account-host");
            }
            List<String> names = ApiClient.strings(each.path("privileges"));
            for (String name : names) {
                if (!checked("privilege", name, ADMIN_PRIVILEGES + "|" + REPLICATION_PRIVILEGES)
                        .matches(allowed)) {
                    unconfirmed.add(
                            "the " + login + " user " + ServerText.name(user)
                                    + " with the privileges of another role: if the nodes' configuration gives it both roles, name it with --user");
                }
            }
            for (String chosen : isConfined && isDenied ? hosts : List.of(host)) {
                Account account = new Account(user, chosen, file);
                grants.computeIfAbsent(account, unused -> new LinkedHashSet<>()).addAll(names);
                if (isDenied) {
                    denied.add(account);
                }
            }
        }
        if (!unconfirmed.isEmpty()) {
            throw CliException.refused(CliException.list(
                    "no statements were printed, because these accounts need your confirmation",
                    List.copyOf(unconfirmed)));
        }
    }

    /** Whether a server of the API's checklist needs any statement. */
    static boolean isNeeded(JsonNode needs) {
        return !needs.path("accounts").isEmpty()
                || !needs.path("semiSyncPlugins").isEmpty()
                || needs.path("clonePlugin").asBoolean()
                || needs.path("lockPlugin").asBoolean()
                || needs.path("flushCommits").asBoolean()
                || needs.path("connectErrors").asBoolean()
                || needs.hasNonNull("writableReplicaId");
    }

    /**
     * The lines for the section {@code [mysqld]}.
     *
     * @throws CliException if an option or its value is not one that Heliograph needs
     */
    static List<String> options(JsonNode needs) {
        return needs.path("options")
                .valueStream()
                .map(each -> each.path("name").asText()
                        + (each.hasNonNull("value") ? " = " + each.path("value").asText() : ""))
                .map(line -> checked("option", line, OPTIONS))
                .toList();
    }

    /** The accounts that the statements create or change, as {@code 'user'@'host'}. */
    List<String> accounts() {
        return grants.keySet().stream().map(Account::toString).toList();
    }

    /**
     * The statements in the order in which they must run, without semicolons.
     *
     * @param passwords reads the password file with the given name
     * @throws CliException if a value is invalid
     */
    List<String> statements(UnaryOperator<String> passwords) {
        List<String> sql = new ArrayList<>();
        if (!grants.isEmpty()) {
            sql.addAll(List.of("set names utf8mb4", MASTER_ONLY));
        }
        addAccounts(sql, passwords);
        addSettings(sql);
        return sql;
    }

    /**
     * As {@link #statements}, for the checklist's {@code newServer}. Nothing is written to the binary log, so the
     * server stays empty.
     */
    List<String> statementsForNewServer(UnaryOperator<String> passwords) {
        List<String> sql = new ArrayList<>(List.of("set names utf8mb4", NEW_SERVER_ONLY, "set sql_log_bin = 0"));
        boolean hasSuperReadOnly = needs.path("hasSuperReadOnly").asBoolean();
        if (hasSuperReadOnly) {
            sql.add(SUSPEND_SUPER_READ_ONLY);
        }
        addAccounts(sql, passwords);
        if (hasSuperReadOnly) {
            sql.add(RESTORE_SUPER_READ_ONLY);
        }
        addSettings(sql);
        return sql;
    }

    private void addAccounts(List<String> sql, UnaryOperator<String> passwords) {
        grants.forEach((account, privileges) -> {
            addAccount(sql, account, passwords.apply(account.passwordFile()));
            addGrants(sql, account, privileges);
        });
    }

    private void addSettings(List<String> sql) {
        List<String> plugins = ApiClient.strings(needs.path("semiSyncPlugins"));
        boolean needsClone = needs.path("clonePlugin").asBoolean();
        if (!plugins.isEmpty() || needsClone) {
            addPlugins(sql, plugins, needsClone);
        }
        if (needs.hasNonNull("writableReplicaId")) {
            addReadOnly(
                    sql, checked("server id", needs.path("writableReplicaId").asText(), "[0-9a-fA-F-]{1,36}"));
        }
        if (needs.path("flushCommits").asBoolean()) {
            sql.add("set global sync_binlog = 1, global innodb_flush_log_at_trx_commit = 1");
        }
        if (needs.path("connectErrors").asBoolean()) {
            sql.add(OptionFile.MAX_CONNECT_ERRORS.statement());
        }
        if (needs.path("lockPlugin").asBoolean()) {
            // some packages lack the library, and the script must not fail there
            sql.add("set @install = if(exists (" + Flavor.MISSING_LOCK_PLUGIN
                    + "), 'install soname ''metadata_lock_info''', 'do 0')");
            sql.addAll(List.of("prepare install from @install", "execute install"));
        }
    }

    /**
     * Precedes every grant: where the account is missing, a grant would create it without a password on MariaDB, and
     * stop a replica's applier on MySQL. One statement creates it, so that it never exists without its {@code REQUIRE}
     * clause.
     */
    private void addAccount(List<String> sql, Account account, String password) {
        String identified = account + " identified by " + literal(password);
        sql.add(FIND_REQUIRE.formatted(literal(account.user()), literal(account.host())));
        sql.add("set @create = concat(" + literal("create user if not exists " + identified + " require ", "\"")
                + ", ifnull(convert(@require using utf8mb4), 'none'))");
        sql.addAll(List.of("prepare create_user from @create", "execute create_user"));
        if (denied.contains(account)) {
            sql.add("alter user " + identified);
        }
    }

    private static void addGrants(List<String> sql, Account account, Set<String> privileges) {
        String global =
                privileges.stream().filter(each -> !each.contains(" on ")).collect(Collectors.joining(", "));
        if (!global.isEmpty()) {
            sql.add("grant " + global + " on *.* to " + account);
        }
        privileges.stream()
                .filter(each -> each.contains(" on "))
                .forEach(each -> sql.add("grant " + each + " to " + account));
    }

    /**
     * {@code INSTALL PLUGIN} has no {@code IF NOT EXISTS}, and is refused under {@code super_read_only};
     * {@code read_only} stays on.
     */
    private static void addPlugins(List<String> sql, List<String> sides, boolean needsClone) {
        sql.add(SUSPEND_SUPER_READ_ONLY);
        for (String side : sides) {
            String names = side.matches("source|master") ? "source|master" : "replica|slave";
            addPlugin(
                    sql,
                    "^rpl_semi_sync_(" + names + ")",
                    "rpl_semi_sync_" + checked("plugin", side, names),
                    "semisync_" + side);
        }
        if (needsClone) {
            addPlugin(sql, "^clone$", "clone", "mysql_clone");
        }
        sql.add(RESTORE_SUPER_READ_ONLY);
    }

    private static void addPlugin(List<String> sql, String unlessLoaded, String name, String library) {
        sql.add(("set @install = if(exists (select 1 from information_schema.plugins where plugin_name regexp '%s'),"
                        + " 'do 0', 'install plugin %s soname ''%s.so''')")
                .formatted(unlessLoaded, name, library));
        sql.addAll(List.of("prepare install from @install", "execute install"));
    }

    /**
     * Ends the script on any other server, in the way of {@link #MASTER_ONLY}: on the master, it would stop all writes.
     */
    private static void addReadOnly(List<String> sql, String id) {
        Flavor flavor = Flavor.ofId(id);
        sql.add("set session sql_mode = if(@@global.%s = '%s', '', 'run this on the replica that it was printed for')"
                .formatted(flavor.idVariable(), id));
        sql.add("set global " + flavor.readOnlyVariable() + " = 1");
    }

    private static String checked(String what, String value, String allowed) {
        if (!value.matches(allowed)) {
            throw unexpected(what, value);
        }
        return value;
    }

    static CliException unexpected(String what, String value) {
        return CliException.refused(
                "the node responded with the unexpected " + what + " '" + ServerText.name(value)
                        + "'; unless it runs another version than this command, a node or a database server may be compromised");
    }

    private static String literal(String text) {
        return literal(text, "'");
    }

    private static String literal(String text, String quote) {
        return quote + text.replace("\\", "\\\\").replace(quote, quote + quote) + quote;
    }
}
