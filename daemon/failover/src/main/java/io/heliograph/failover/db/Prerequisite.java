package io.heliograph.failover.db;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/**
 * What automatic failover requires of a MySQL or MariaDB server. Each row has a check, a reason, a remedy, and what a
 * violation rules out. Publishing and plain monitoring require none of them. The table in {@code
 * docs/reference/failover.md} is generated from this one.
 *
 * <p>A check returns a <em>finding</em>: a clause that continues a sentence whose subject is the server. It is empty if
 * the row is met. A row whose facts are not in one server's status has the check {@link #notInStatus}.
 */
public enum Prerequisite {
    DURABLE_COMMITS(
            Prerequisite::checkDurability,
            "a crash can remove acknowledged commits",
            "set sync_binlog = 1 and innodb_flush_log_at_trx_commit = 1, and start it without options that truncate"
                    + " the binary log",
            Setup.REFUSED,
            Use.RESUMPTION),
    UNIQUE_IDENTITY(
            Prerequisite::notInStatus,
            "replication can skip writes, or a failover can confuse two servers",
            "give each server its own server_id and server_uuid, and list it under one address",
            Setup.REFUSED,
            Use.CANDIDATE,
            Use.DONOR),
    NO_REPLICATION_FILTER(
            Filters::ofReplication,
            "a replica can have the GTID of a write without its rows",
            "remove the filters and rebuild it, or mark it with --no-promote",
            Setup.NEEDS_ONE_CANDIDATE,
            Use.CANDIDATE,
            Use.DONOR,
            Use.ACKS),
    NO_BINLOG_FILTER(
            Filters::ofBinaryLog,
            "its replicas do not receive every write",
            "restart it without binlog_do_db and binlog_ignore_db, and rebuild the servers that have replicated from it",
            Setup.NEEDS_ONE_CANDIDATE,
            Use.CANDIDATE,
            Use.DONOR,
            Use.ACKS,
            Use.REPLACEMENT),
    /** Unless all servers have the same filters, they violate {@link #NO_REPLICATION_FILTER} instead. */
    NO_SYSTEM_REPLICATION_FILTER(
            Filters::ofReplicatedSystemSchemas,
            "it can lack accounts and grants",
            "change accounts on every server, or remove the filters",
            Setup.WARNS),
    /** Unless all servers have the same filters, they violate {@link #NO_BINLOG_FILTER} instead. */
    NO_SYSTEM_BINLOG_FILTER(
            Filters::ofLoggedSystemSchemas,
            "its replicas can lack accounts and grants",
            "change accounts on every server, or remove the filters",
            Setup.WARNS),
    NO_SKIPPED_ERRORS(
            Prerequisite::checkApplier,
            "its applier silently drops the changes that it cannot apply",
            "remove that setting and rebuild it, or mark it with --no-promote",
            Setup.NEEDS_ONE_CANDIDATE,
            Use.CANDIDATE,
            Use.DONOR,
            Use.ACKS),
    NO_STATEMENT_FORMAT(
            Prerequisite::checkFormat,
            "a nondeterministic statement writes different rows on its replicas",
            "set binlog_format = ROW",
            Setup.WARNS,
            Use.NO_LOSS),
    INNODB_TABLES(
            Tables::persistentFinding,
            "a crash can lose their rows, and a clone leaves them empty",
            "convert them to InnoDB on the master",
            Setup.WARNS,
            Use.CLONE,
            Use.NO_LOSS),
    NO_MEMORY_TABLES(
            Tables::memoryFinding,
            "a restart empties them, which gives a replica an errant transaction",
            "convert them to InnoDB on the master",
            Setup.WARNS,
            Use.NO_LOSS),
    REPLICATION_AT_STARTUP(
            Prerequisite::checkStartup,
            "replication stays stopped after a restart",
            "remove that option, or run heliograph rejoin after each restart",
            Setup.WARNS);

    /** What {@code --auto-failover} does about a violation. */
    public enum Setup {
        REFUSED("is refused"),
        NEEDS_ONE_CANDIDATE("needs one candidate that meets it"),
        WARNS("warns");

        private final String text;

        Setup(String text) {
            this.text = text;
        }

        /** Continues a sentence whose subject is the option. */
        public String text() {
            return text;
        }
    }

    /** What a violation can rule out. */
    public enum Use {
        RESUMPTION("resuming the server automatically as the master after its restart"),
        CANDIDATE("the server as a candidate"),
        DONOR("the server as a donor"),
        CLONE("the server as the donor of a clone"),
        ACKS("the server as a sender of ACKs"),
        REPLACEMENT("every candidate while the server is the master"),
        NO_LOSS("the promise of no loss, for the affected writes");

        private final String text;

        Use(String text) {
            this.text = text;
        }

        /** The object of "rules out". */
        public String text() {
            return text;
        }
    }

    /** The variables that must be 1 for {@link ServerStatus#flushesCommits}. Both are dynamic. */
    public static final List<String> FLUSH_VARIABLES = List.of("sync_binlog", "innodb_flush_log_at_trx_commit");

    @SuppressWarnings("ImmutableEnumChecker") // references to static methods
    private final Function<ServerStatus, String> check;

    private final String reason;
    private final String remedy;
    private final Setup setup;

    @SuppressWarnings("ImmutableEnumChecker") // Set.of
    private final Set<Use> ruledOut;

    Prerequisite(Function<ServerStatus, String> check, String reason, String remedy, Setup setup, Use... ruledOut) {
        this.check = check;
        this.reason = reason;
        this.remedy = remedy;
        this.setup = setup;
        this.ruledOut = Set.of(ruledOut);
    }

    /** The name in messages and in the documentation, such as {@code durable-commits}. */
    public String text() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** What can happen if it is violated; one clause in lower case. */
    public String reason() {
        return reason;
    }

    /** What the operator should do with the server; one imperative clause in lower case. */
    public String remedy() {
        return remedy;
    }

    public Setup setup() {
        return setup;
    }

    /** Empty if a violation is only a warning. */
    public Set<Use> ruledOut() {
        return ruledOut;
    }

    /** Adds the reason and the remedy to a finding. */
    public String explain(String finding) {
        return withReason(finding) + "; " + remedy;
    }

    public String withReason(String finding) {
        return finding + ", so " + reason;
    }

    // ---- the checks

    /** See {@link ServerStatus#findings}. A variable that the server has not reported violates nothing. */
    static Map<Prerequisite, String> check(ServerStatus status) {
        Map<Prerequisite, String> findings = new EnumMap<>(Prerequisite.class);
        for (Prerequisite row : values()) {
            String finding = row.check.apply(status);
            if (!finding.isEmpty()) {
                findings.put(row, finding);
            }
        }
        return findings.isEmpty() ? Map.of() : findings;
    }

    private static String notInStatus(ServerStatus unused) {
        return "";
    }

    private static String checkDurability(ServerStatus status) {
        List<String> found = new ArrayList<>();
        FLUSH_VARIABLES.forEach(variable -> addUnless("1", variable, status, found));
        if (status.truncatesAfterCrash()) {
            found.add(status.truncatingOption() + ", which truncates its binary log at recovery");
        }
        return has(found);
    }

    private static String checkApplier(ServerStatus status) {
        List<String> found = new ArrayList<>();
        addUnless("OFF", "slave_skip_errors", status, found);
        addUnless("OFF", "replica_skip_errors", status, found);
        addUnless("STRICT", "slave_exec_mode", status, found);
        addUnless("STRICT", "replica_exec_mode", status, found);
        return has(found);
    }

    private static String checkFormat(ServerStatus status) {
        return "STATEMENT".equals(status.settings().get("binlog_format")) ? "has binlog_format = STATEMENT" : "";
    }

    /** MariaDB 10.11 has no variable for the option, so only its effect shows: a receiver that has never run. */
    private static String checkStartup(ServerStatus status) {
        if (ServerStatus.isOn(status.settings().get("skip_replica_start"))) {
            return "has skip_replica_start";
        }
        boolean hasNeverRun = "0".equals(status.settings().get("com_change_master"))
                && "0".equals(status.settings().get("com_stop_slave"))
                && status.sources().stream()
                        .anyMatch(source -> source.id().equals("0")
                                && !source.isStarted()
                                && !source.isApplying()
                                && source.error().isEmpty());
        return hasNeverRun ? "seems to have skip_slave_start" : "";
    }

    private static void addUnless(String required, String variable, ServerStatus status, List<String> found) {
        String value = status.settings().getOrDefault(variable, "");
        if (!value.isEmpty() && !value.equals(required)) {
            found.add(Filters.assignment(variable, value));
        }
    }

    private static String has(List<String> settings) {
        return settings.isEmpty() ? "" : "has " + String.join(" and ", settings);
    }
}
