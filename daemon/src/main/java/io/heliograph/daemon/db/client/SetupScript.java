package io.heliograph.daemon.db.client;

import io.heliograph.daemon.db.OptionFile;
import io.heliograph.daemon.db.ServerStatus;
import io.heliograph.daemon.db.Statement;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The SQL with which an administrator prepares one MySQL or MariaDB server. Heliograph never runs it. It can be run more than once, and
 * contains no password. Only the statements for accounts are written to the binary log, and they fail on a replica. Not thread-safe.
 */
public final class SetupScript {

    /**
     * @param host may contain wildcards
     * @param passwordFile as in {@link Statement}
     */
    public record Account(String user, String host, String passwordFile) {

        /** As {@code 'user'@'host'}. */
        @Override
        public String toString() {
            return "'" + ServerSession.quoted(user) + "'@'" + ServerSession.quoted(host) + "'";
        }
    }

    /**
     * Ends the script on a replica, where an account would be an errant transaction: {@code sql_mode} rejects the text, and quotes it in
     * its error. On the master, it turns {@code NO_BACKSLASH_ESCAPES} off, which the string literals rely on.
     */
    private static final String MASTER_ONLY =
            """
            set session sql_mode = if(concat(@@global.read_only) in ('0', 'OFF') and not exists (select 1 from information_schema.processlist \
            where command = 'Slave_IO' or state = 'Waiting for source to send event'), '', 'run this on the writable master')""";

    private final Set<Statement> accounts = new LinkedHashSet<>();
    private final Map<Account, Set<String>> grants = new LinkedHashMap<>();
    private final List<String> local = new ArrayList<>();
    private final Set<String> gaps = new LinkedHashSet<>();

    /** Leaves an existing account as it is. */
    public void create(Account account) {
        accounts.add(new Statement("create user if not exists " + account + " identified by", account.passwordFile()));
    }

    public void setPassword(Account account) {
        accounts.add(new Statement("alter user " + account + " identified by", account.passwordFile()));
    }

    /**
     * @param account must exist on every server, or be {@link #create created} first: MariaDB would create it without a password
     * @param privileges as in {@link LoginCheck}
     */
    public void grant(Account account, Collection<String> privileges) {
        grants.computeIfAbsent(account, unused -> new LinkedHashSet<>())
                .addAll(privileges.stream()
                        .map(each -> each.toLowerCase(Locale.ROOT))
                        .toList());
    }

    public void grantReplication(Account account) {
        grant(account, List.of(Privileges.REPLICATION));
    }

    public void set(String variable, String value) {
        local.add("set global " + variable + " = " + value);
    }

    /** Ends the script on any other server, in the way of {@link #MASTER_ONLY}: on the master, it would stop all writes. */
    public void setReadOnly(ServerStatus replica) {
        local.add("set session sql_mode = if(@@global.%s = '%s', '', 'run this on the replica that it was printed for')"
                .formatted(replica.flavor().idVariable(), ServerSession.quoted(replica.id())));
        set(replica.flavor().readOnlyVariable(), "1");
    }

    /**
     * Installs those of MySQL's semi-sync plugins that are not loaded. {@code INSTALL PLUGIN} has no {@code IF NOT EXISTS}, and is refused
     * under {@code super_read_only}; {@code read_only} stays on meanwhile.
     *
     * @param status {@link ServerStatus#UNKNOWN} if the server could not be probed
     */
    public void installSemiSync(ServerStatus status) {
        local.add("set @super_read_only = @@global.super_read_only, global super_read_only = 0");
        List<String> sides = OptionFile.semiSyncSides(status);
        for (int i = 0; i < 2; i++) {
            local.add(
                    ("set @install = if(exists (select 1 from information_schema.plugins where plugin_name regexp '^rpl_semi_sync_(%s)'),"
                                    + " 'do 0', 'install plugin rpl_semi_sync_%2$s soname ''semisync_%2$s.so''')")
                            .formatted(i == 0 ? "source|master" : "replica|slave", sides.get(i)));
            local.addAll(List.of("prepare install from @install", "execute install"));
        }
        set("super_read_only", "@super_read_only");
    }

    /** Records why statements may be missing; one line. */
    public void addGap(String cause) {
        gaps.add(cause);
    }

    public List<String> gaps() {
        return List.copyOf(gaps);
    }

    /** In the order in which they must run; empty if there is nothing to do. */
    public List<Statement> statements() {
        List<Statement> all = new ArrayList<>();
        if (!grants.isEmpty()) {
            all.add(new Statement("set names utf8mb4", ""));
            all.add(new Statement(MASTER_ONLY, ""));
            all.addAll(accounts);
        }
        grants.forEach((account, privileges) -> {
            String global =
                    privileges.stream().filter(each -> !each.contains(" on ")).collect(Collectors.joining(", "));
            Stream.concat(
                            Stream.of(global + " on *.*").filter(unused -> !global.isEmpty()),
                            privileges.stream().filter(each -> each.contains(" on ")))
                    .forEach(each -> all.add(new Statement("grant " + each + " to " + account, "")));
        });
        local.forEach(sql -> all.add(new Statement(sql, "")));
        return all;
    }
}
