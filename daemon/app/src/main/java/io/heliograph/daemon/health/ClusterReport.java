package io.heliograph.daemon.health;

import io.heliograph.command.Master;
import io.heliograph.command.remedy.Remedy;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.core.condition.Condition.Severity;
import io.heliograph.core.condition.Impact;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.explain.Commands;
import io.heliograph.failover.model.ClusterStatus;
import io.heliograph.failover.model.Readiness;
import io.heliograph.failover.runtime.LiveController;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.fsm.Tenure;
import io.heliograph.net.HostPort;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Judges one cluster, as this node sees it.
 *
 * @param dataCentres of the servers for which the operator has declared one
 * @param isWithdrawn see {@link RegisteredCluster#isWithdrawn}
 * @param isAutomatic whether automatic failover is on, even if paused
 * @param status null if it is not monitored
 * @param named one for each data centre; empty until the nodes have been queried
 * @param rejected see {@link Tenure#rejected}
 * @param hold why a node does not deliver it; null if all do
 */
public record ClusterReport(
        String alias,
        Master master,
        Map<HostPort, String> dataCentres,
        boolean isWithdrawn,
        boolean isAutomatic,
        @Nullable ClusterStatus status,
        List<NamedMaster> named,
        Tenure.@Nullable RejectedPublish rejected,
        @Nullable ActiveCondition hold) {

    private static final String WITHDRAWN = "its master is withdrawn, and no master has been published since";

    static ClusterReport of(
            RegisteredCluster cluster,
            LiveController controller,
            List<NamedMaster> named,
            @Nullable ActiveCondition hold) {
        return new ClusterReport(
                cluster.alias(),
                cluster.master(),
                cluster.monitoring().map(each -> each.placement().dataCentres()).orElse(Map.of()),
                cluster.isWithdrawn(),
                cluster.policy().isAutomatic(),
                controller.status(cluster.alias()).orElse(null),
                named,
                cluster.tenure().rejected(),
                hold);
    }

    /** Null unless the keys wait for a probe of the restored master. */
    static @Nullable ActiveCondition holdAfterRestore(RegisteredCluster cluster, ReplicatedState state) {
        // the controller has its own condition for a withdrawn master
        if (!state.clusters().isUnverified(cluster.alias()) || cluster.isWithdrawn()) {
            return null;
        }
        return ActiveCondition.of(
                        Condition.UNCONFIRMED_MASTER,
                        "its keys stay as they are until a probe finds the restored master "
                                + cluster.master().address() + " writable, and no rival",
                        Remedy.of(
                                "If that lasts, find the real master, and publish it.", Commands.show(cluster.alias())))
                .withImpact(Impact.DOUBTFUL_MASTER);
    }

    /** The worst first. A warning that follows from the fault of a server is a consequence of that fault. */
    public List<Problem> problems() {
        List<ActiveCondition> conditions = conditions();
        if (conditions.isEmpty()) {
            return List.of();
        }
        List<Problem> remaining = conditions.stream()
                .map(each -> new Problem(Subject.cluster(alias), each))
                .collect(Collectors.toCollection(ArrayList::new));
        List<Problem> problems = new ArrayList<>();
        while (!remaining.isEmpty()) {
            Problem next = remaining.remove(0); // the status lists causes first
            HostPort server = next.condition().server();
            problems.add(next.absorb(
                    remaining,
                    each -> server != null
                            && server.equals(each.condition().cause())
                            && each.condition().impact() == Impact.NO_FAILOVER));
        }
        problems.sort(Problem.WORST_FIRST);
        return problems;
    }

    /** Those of the controller, and those that the replicated state shows. */
    private List<ActiveCondition> conditions() {
        List<ActiveCondition> all = new ArrayList<>(status == null ? List.of() : status.conditions());
        all.removeIf(each -> each.severity() == Severity.OK);
        if (isWithdrawn && all.stream().noneMatch(each -> each.severity() == Severity.CRITICAL)) {
            all.add(ActiveCondition.of(
                    Condition.DEAD_MASTER,
                    WITHDRAWN,
                    all.stream()
                            .min(Comparator.comparing(ActiveCondition::impact))
                            .map(ActiveCondition::remedy)
                            .orElse(Advice.start(master.address()))));
        } else if (all.isEmpty() && isAutomatic && !(readiness() instanceof Readiness.Ready)) {
            // a blocker is a condition, but this node may have no assessment
            all.add(ActiveCondition.of(
                    Condition.FAILOVER_UNAVAILABLE,
                    "this node cannot confirm that its automatic failover is ready",
                    Remedy.of("If that lasts, check this node's login to the servers.", Commands.doctor(alias))));
        }
        if (master.ipv4().isEmpty() && master.ipv6().isEmpty()) {
            String host = master.address().host();
            all.add(ActiveCondition.of(
                            Condition.DNS_FAILURE,
                            "the name " + host + " does not resolve, so no IP address is published",
                            Remedy.of(
                                    "Add " + host
                                            + " to DNS. The nodes then publish its address by themselves. If the name is mistyped, publish the right one."))
                    .withImpact(Impact.NO_MASTER_FOUND));
        }
        oldMasters().forEach(old -> all.add(old.condition(alias, master.address())));
        if (hold != null) {
            all.add(hold);
        }
        if (rejected != null) {
            all.add(conditionOf(rejected));
        }
        return all;
    }

    /** Whether any data centre is in this state. */
    public boolean names(NamedMaster.State state) {
        for (NamedMaster each : named) {
            if (each.state() == state) {
                return true;
            }
        }
        return false;
    }

    List<NamedMaster> oldMasters() {
        return names(NamedMaster.State.OLD)
                ? named.stream()
                        .filter(each -> each.state() == NamedMaster.State.OLD)
                        .toList()
                : List.of();
    }

    private ActiveCondition conditionOf(Tenure.RejectedPublish publish) {
        Remedy remedy =
                Remedy.of("Ask your failover tool which server is the master. If that is not " + master.address()
                        + ", publish it without a generation. Otherwise, end this warning with heliograph acknowledge "
                        + alias + ", which also ends a cooldown.");
        return ActiveCondition.of(
                        Condition.PUBLISH_REJECTED,
                        "a caller" + (publish.by().isEmpty() ? "" : " (" + publish.by() + ")") + " tried to publish "
                                + publish.master() + ", but its generation " + publish.generation()
                                + " was not newer than that of the published master",
                        remedy)
                .withSince(Instant.ofEpochMilli(publish.decidedAt()));
    }

    private @Nullable Readiness readiness() {
        return status == null ? null : status.readiness();
    }

    public Severity severity() {
        List<Problem> problems = problems();
        return problems.isEmpty() ? Severity.OK : Problem.worstOf(problems.stream());
    }

    public Badge health() {
        List<Problem> problems = problems();
        if (!problems.isEmpty()) {
            return Badge.of(problems.get(0));
        } else if (status == null || status.equals(ClusterStatus.INITIAL)) {
            return new Badge(null, status == null ? "not monitored" : "not probed");
        }
        return new Badge(
                Severity.OK,
                status.conditions().isEmpty() ? "healthy" : status.condition().text());
    }

    /** The worst of the {@link #problems} that is about one server; empty if none is. */
    public Optional<Problem> problemOf(HostPort server) {
        return problems().stream()
                .filter(each -> server.equals(serverOf(each.condition())))
                .findFirst();
    }

    /** Null for a condition of the whole cluster, such as a pause. */
    private @Nullable HostPort serverOf(ActiveCondition condition) {
        return switch (condition.kind()) {
            case DEAD_MASTER,
                    UNREACHABLE_MASTER,
                    MASTER_READ_ONLY,
                    WRITES_BLOCKED,
                    UNCONFIRMED_MASTER,
                    COMMITTING_ALONE,
                    PROBE_FAILED,
                    DATA_CHANGED,
                    TOO_MANY_CONNECTIONS,
                    UNMET_PREREQUISITE -> Objects.requireNonNullElse(condition.server(), master.address());
            default -> condition.server();
        };
    }

    /**
     * The readiness in a few words; null if automatic failover is off. During an outage that starts no failover, it
     * must not suggest that one will come.
     */
    public @Nullable String failover() {
        if (!isAutomatic) {
            return null;
        } else if (status == null || status.readiness() == null) {
            return "unknown";
        } else if (status.readiness() instanceof Readiness.Blocked blocked) {
            return "blocked: " + blocked.blockers().get(0).kind().text();
        }
        boolean isOtherOutage = status.worst().severity() == Severity.CRITICAL && !status.has(Condition.DEAD_MASTER);
        return isOtherOutage ? "only if the master dies" : "ready";
    }

    /** Whether a problem of this cluster says that a server in this data centre does not respond. */
    boolean isOutageIn(String dataCentre, Problem problem) {
        HostPort server = Objects.requireNonNullElse(problem.condition().server(), master.address());
        return dataCentre.equals(dataCentres.get(server))
                && (problem.is(Condition.DEAD_REPLICA)
                        || problem.is(Condition.DEAD_MASTER)
                        || problem.is(Condition.UNREACHABLE_MASTER));
    }
}
