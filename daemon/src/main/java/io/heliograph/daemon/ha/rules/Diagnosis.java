package io.heliograph.daemon.ha.rules;

import io.heliograph.command.FailoverPolicy;
import io.heliograph.command.Monitoring;
import io.heliograph.command.Reparent;
import io.heliograph.daemon.db.MissingPrivileges;
import io.heliograph.daemon.db.ServerStatus;
import io.heliograph.daemon.db.ServerStatus.BlockedWrites.Cause;
import io.heliograph.daemon.ha.model.Blocker;
import io.heliograph.daemon.ha.model.ClusterStatus;
import io.heliograph.daemon.ha.model.ClusterView;
import io.heliograph.daemon.ha.model.Condition;
import io.heliograph.daemon.ha.model.Condition.Severity;
import io.heliograph.daemon.ha.model.Readiness;
import io.heliograph.daemon.ha.rules.PromotionDetector.Verdict;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumSet;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A cluster's condition as it is shown to the operator. What a failover would do comes from the {@link Readiness} alone.
 *
 * @param master the master that was published at the time; null if that does not matter
 * @param advice the next step; may be empty
 * @param command a complete command that ends the condition; empty if there is none, or if it could do harm
 */
public record Diagnosis(Verdict verdict, @Nullable HostPort master, String advice, String command) {

    public static final Diagnosis NONE = new Diagnosis(Verdict.keep(Condition.NONE), null, "", "");

    /** A failover that has not chosen a master after this time is critical, even if it names no blocker. */
    private static final Duration MAX_FAILOVER = Duration.ofSeconds(15);
    /** Conditions that matter less than a blocker. */
    private static final Set<Condition> MINOR = EnumSet.of(
            Condition.NONE,
            Condition.DEAD_REPLICA,
            Condition.REPLICA_PROBE_FAILED,
            Condition.REPLICATION_STOPPED,
            Condition.REPLICA_LAGGING,
            Condition.NO_REPLICA,
            Condition.FAILOVER_UNAVAILABLE);

    /** A condition that no probe has revealed. */
    public static Diagnosis of(RegisteredCluster cluster, Condition condition) {
        HostPort master = cluster.master().address();
        return new Diagnosis(Verdict.keep(condition), master, condition.advice(cluster.alias(), master), "");
    }

    /** For a master that this node has demoted, while it has no quorum. */
    public static Diagnosis selfFenced(RegisteredCluster cluster, HostPort unconfirmed) {
        HostPort master = cluster.master().address();
        return new Diagnosis(
                new Verdict(
                        null,
                        Condition.MASTER_READ_ONLY,
                        master + " was demoted, because " + selfFencingCause(unconfirmed)),
                master,
                "the leader makes it writable when the quorum is back, unless it has been replaced. If you are sure that no other"
                        + " node has promoted a replica, run "
                        + Condition.MASTER_READ_ONLY.command(cluster.alias(), master),
                "");
    }

    /** For a master that this node, which has no quorum, must demote, but cannot. */
    public static Diagnosis selfFencingFailed(RegisteredCluster cluster, String error) {
        HostPort master = cluster.master().address();
        return new Diagnosis(
                new Verdict(
                        null,
                        Condition.STALE_WRITABLE_SERVER,
                        master + " may have been replaced, and this node, which has no quorum, cannot demote it"),
                master,
                error,
                Condition.SPLIT_BRAIN.command(cluster.alias(), master));
    }

    public static String selfFencingCause(HostPort unconfirmed) {
        return "this node has no quorum, and cannot confirm that " + unconfirmed + " receives from the master";
    }

    /** For a cluster with a running reparent. */
    public static Diagnosis running(RegisteredCluster cluster) {
        boolean isFailover = Objects.requireNonNull(cluster.reparentOrNull()).isFailover();
        return of(cluster, isFailover ? Condition.FAILOVER_RUNNING : Condition.SWITCHOVER_RUNNING);
    }

    /**
     * Adds advice and a command to a verdict.
     *
     * @param millis the wall clock, in milliseconds since 1970
     */
    public static Diagnosis of(RegisteredCluster cluster, Verdict seen, ClusterView view, long millis) {
        String alias = cluster.alias();
        HostPort master = cluster.master().address();
        Verdict verdict = seen.condition() == Condition.DEAD_MASTER && cluster.isInMaintenance(master, millis)
                ? new Verdict(
                        seen.masterOrNull(),
                        Condition.MASTER_IN_MAINTENANCE,
                        "the master is unreachable, and is in maintenance "
                                + Blocker.until(cluster.restrictions().pausedUntil(master)))
                : seen;
        HostPort server = Objects.requireNonNullElse(verdict.server(), master);
        if (verdict.server() != null
                && !cluster.monitoring().orElseThrow().servers().contains(server)) {
            // check who published it before the nodes log in there
            return new Diagnosis(
                    verdict, master, Condition.MASTER_UNMONITORED.advice(alias, server), "heliograph history " + alias);
        }
        Condition condition = verdict.condition();
        String advice = condition.advice(alias, server);
        boolean advisesRemoval = condition == Condition.DEAD_REPLICA || condition == Condition.ERRANT_TRANSACTIONS;
        if (advisesRemoval && cluster.monitoring().orElseThrow().servers().size() <= 2) {
            advice += " --server REPLACEMENT, because a monitored cluster needs two servers";
        }
        return new Diagnosis(verdict, master, advice, command(cluster, condition, server, view, millis));
    }

    private static String command(
            RegisteredCluster cluster, Condition condition, HostPort server, ClusterView view, long millis) {
        boolean isMySql = cluster.monitoring().orElseThrow().kind() == Monitoring.Kind.MYSQL;
        String usual = condition.command(cluster.alias(), server);
        ServerStatus status = view.get(server).server();
        String role = status.id().contains("-") ? "source" : "master"; // only MySQL has a UUID
        return switch (condition) {
            case WRITES_BLOCKED -> Objects.requireNonNull(status.blockedWrites())
                                    .cause()
                            == Cause.SEMI_SYNC_ACK
                    ? cluster.policy().isStrict() && cluster.policy().isLossless()
                            ? "heliograph cluster configure " + cluster.alias() + " --no-strict"
                            : Condition.mysql(server, "set global rpl_semi_sync_" + role + "_enabled = 0")
                    : Condition.DEAD_MASTER.command(cluster.alias(), server);
            case DEAD_MASTER, STALE_WRITABLE_SERVER -> isMySql
                    ? usual
                    : Candidates.forSwitchover(cluster, view, millis).eligible().stream()
                            .findFirst()
                            .map(standby ->
                                    "psql -h " + standby.host() + " -p " + standby.port() + " -c 'select pg_promote()'")
                            .orElse("");
            case UNCONFIRMED_PROMOTION -> usual;
            case MASTER_IN_MAINTENANCE -> "heliograph resume --server " + server;
            case MASTER_READ_ONLY -> isMySql && !status.sources().isEmpty()
                    // after an abort or a restore, the published master can still be a replica
                    ? Condition.mysql(server, "stop replica; reset replica all; set global read_only = 0")
                    : isMySql ? usual : "";
            default -> isMySql ? usual : "";
        };
    }

    /** The same diagnosis without a new master. */
    public Diagnosis withoutProposal() {
        return new Diagnosis(
                new Verdict(null, verdict.condition(), verdict.detail(), verdict.server()), master, advice, command);
    }

    /**
     * Combines this diagnosis with what the running reparent waits for, or else with what an automatic failover would do.
     *
     * @param revisionAge time since the cluster's revision last changed
     */
    public Diagnosis with(
            RegisteredCluster cluster,
            @Nullable Blocker waitingFor,
            @Nullable Readiness readiness,
            Duration revisionAge) {
        Condition condition = verdict.condition();
        Reparent reparent = cluster.reparentOrNull();
        if (verdict.masterOrNull() != null) {
            return this;
        }
        boolean isFailover = reparent != null && reparent.isFailover();
        if (waitingFor != null) {
            return isFailover
                    ? blocked(Condition.DEAD_MASTER, "the failover is blocked", waitingFor)
                    : blocked(
                            condition.severity() == Severity.CRITICAL ? condition : Condition.SWITCHOVER_RUNNING,
                            "the switchover is blocked",
                            waitingFor);
        }
        if (isFailover && cluster.isDemoting() && revisionAge.compareTo(MAX_FAILOVER) > 0) {
            return new Diagnosis(
                    new Verdict(null, Condition.DEAD_MASTER, "the master is unreachable, and its failover is slow"),
                    master,
                    "check its timeline, and that the group has a leader",
                    "");
        }
        FailoverPolicy policy = cluster.policy();
        if (condition == Condition.MASTER_READ_ONLY
                && policy.isAutomatic()
                && readiness instanceof Readiness.Blocked blocked) {
            // making a restarted master writable by hand would leave semi-sync off
            return blocked.blockers().stream()
                    .filter(blocker -> blocker.kind() == Blocker.Kind.PAUSED)
                    .findFirst()
                    .map(pause -> blocked(condition, "the master is read-only, and stays so", pause))
                    .orElse(this);
        }
        if (condition == Condition.DEAD_MASTER && policy.isAutomatic()) {
            // the readiness is about another master until the next round
            Readiness current = cluster.master().address().equals(master) ? readiness : null;
            if (current instanceof Readiness.Blocked blocked) {
                return blocked(
                        condition,
                        "the master is unreachable, and automatic failover is blocked",
                        blocked.blockers().get(0));
            }
            long delay = policy.timing().delayMillis();
            String start = delay > FailoverPolicy.Timing.DEFAULT.delayMillis()
                    ? " starts when the master has been dead for " + DataLoss.seconds(delay)
                    : " is starting";
            return new Diagnosis(
                    verdict,
                    master,
                    current instanceof Readiness.Ready ready
                            ? "an automatic failover to " + ready.candidate() + start
                            : "automatic failover is on",
                    "");
        }
        if (policy.isAutomatic() && MINOR.contains(condition) && readiness instanceof Readiness.Blocked blocked) {
            Blocker first = blocked.blockers().get(0);
            return first.message().startsWith("automatic failover is ")
                    ? new Diagnosis(
                            new Verdict(null, Condition.FAILOVER_UNAVAILABLE, first.message()),
                            master,
                            "",
                            first.command())
                    : blocked(Condition.FAILOVER_UNAVAILABLE, "automatic failover is unavailable", first);
        }
        if (condition == Condition.NONE && readiness instanceof Readiness.Ready ready) {
            return ready.warnings().stream()
                    .filter(warning -> warning.startsWith(MissingPrivileges.PREFIX))
                    .findFirst()
                    .map(warning -> blocked(
                            Condition.FAILOVER_UNAVAILABLE,
                            "an automatic failover could not fence or repoint every server",
                            new Blocker(Blocker.Kind.MISSING_PRIVILEGES, warning)))
                    .orElse(this);
        }
        return this;
    }

    private Diagnosis blocked(Condition condition, String symptom, Blocker blocker) {
        return new Diagnosis(
                new Verdict(null, condition, symptom, blocker.server()), master, blocker.message(), blocker.command());
    }

    /**
     * @param before the cluster's last status; null for none
     */
    public ClusterStatus status(
            String alias, @Nullable Readiness readiness, @Nullable ClusterStatus before, Instant now) {
        Condition condition = verdict.condition();
        HostPort proposal = verdict.masterOrNull();
        boolean isHealthy = condition == Condition.NONE;
        return new ClusterStatus(
                condition,
                isHealthy ? Instant.EPOCH : before != null && before.condition() == condition ? before.since() : now,
                proposal == null
                        ? verdict.description() + (advice.isEmpty() ? "" : ": " + advice)
                        : proposal + " is the new master" + (isHealthy ? "" : "; " + condition.description()),
                isHealthy || !command.isEmpty() ? command : "heliograph cluster show " + alias,
                proposal,
                readiness);
    }
}
