package io.heliograph.failover.preflight;

import io.heliograph.failover.db.Filters;
import io.heliograph.failover.db.Tables;
import io.heliograph.failover.explain.ReadinessText;
import io.heliograph.failover.explain.SchemaText;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.Checklist.Check;
import io.heliograph.failover.model.Checklist.Need;
import io.heliograph.failover.model.Checklist.State;
import io.heliograph.failover.model.Readiness;
import io.heliograph.failover.plan.Request;
import io.heliograph.failover.preflight.Doctor.Origin;
import io.heliograph.failover.roles.SetupCheck;
import io.heliograph.failover.runtime.LiveController;
import io.heliograph.failover.topology.Prerequisites;
import io.heliograph.failover.topology.Prerequisites.Violation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Lists what the controller's own checks say about a switchover and automatic failover. */
final class DoctorOperations {

    private final Examination exam;
    private final PreflightServers connections;
    private final LiveController controller;
    private final ReparentPlanner planner;

    DoctorOperations(
            Examination exam, PreflightServers connections, LiveController controller, ReparentPlanner planner) {
        this.exam = exam;
        this.connections = connections;
        this.controller = controller;
        this.planner = planner;
    }

    void check(Set<String> allowedUsers) {
        checkOperations(allowedUsers);
        checkPrerequisites();
    }

    private void checkOperations(Set<String> allowedUsers) {
        if (!exam.isMasterTrusted(connections)) {
            for (Need need : List.of(Need.SWITCHOVER, Need.AUTO_FAILOVER)) {
                exam.add(null, need, State.UNKNOWN, "not checked without an admin login on the master");
            }
            return;
        }
        ReparentPlanner.Plan plan =
                planner.plan(exam.cluster, Request.switchover(null, Set.of(), ""), allowedUsers, List.of());
        exam.conclude(Need.SWITCHOVER, plan.blockers(), "no blocker; would promote " + plan.candidate());
        List<Blocker> problems = new ArrayList<>();
        Optional<SetupCheck> setup = planner.setup().checkAutoFailover(exam.cluster, connections, problems);
        setup.map(SetupCheck::missingSettings).orElse(Map.of()).forEach((server, variables) -> {
            // the leader has not been able to set them
            if (exam.cluster.policy().isAutomatic()) {
                exam.add(server, Need.AUTO_FAILOVER, State.WARNING, "should have " + variables);
            } else {
                exam.add(server, Need.AUTO_FAILOVER, State.AUTOMATIC, "set by --auto-failover: " + variables);
            }
        });
        String enable = exam.origin == Origin.REGISTERED
                ? "heliograph cluster configure " + exam.cluster.alias() + " --auto-failover"
                : "apply the file with auto-failover: true";
        exam.conclude(
                Need.AUTO_FAILOVER, problems, exam.cluster.policy().isAutomatic() ? "on" : "can be enabled: " + enable);
        setup.flatMap(SetupCheck::commitCost)
                .ifPresent(cost -> exam.add(exam.master, Need.AUTO_FAILOVER, State.AUTOMATIC, cost));
        Readiness readiness = exam.cluster.policy().isAutomatic()
                ? controller.assess(exam.cluster.alias()).orElse(null)
                : null;
        if (readiness instanceof Readiness.Blocked blocked) {
            blocked.blockers()
                    .forEach(each -> exam.add(null, Need.AUTO_FAILOVER, State.WARNING, "blocked now: " + each.text()));
        } else if (readiness instanceof Readiness.Ready ready) {
            ready.warningMessages().forEach(each -> exam.add(null, Need.AUTO_FAILOVER, State.WARNING, each));
        }
        // a cluster that is ready has this among its warnings
        if (!(readiness instanceof Readiness.Ready) && controller.haveClientsCancelled(exam.cluster.alias())) {
            exam.add(null, Need.AUTO_FAILOVER, State.WARNING, ReadinessText.clientsCancelCommits(exam.master));
        }
    }

    /** Adds the violations that refuse no command. */
    private void checkPrerequisites() {
        List<Violation> violations =
                new Prerequisites(exam.cluster, planner.view(exam.cluster, connections)).relevant();
        for (Violation each : violations) {
            // the readiness has listed it for the whole cluster
            exam.remove(new Check(null, Need.AUTO_FAILOVER, State.WARNING, each.message()));
            if (!exam.isListed(each.server(), each.clause())) {
                exam.add(each.server(), Need.AUTO_FAILOVER, State.WARNING, each.clause());
            }
        }
        connections.statuses().forEach((server, status) -> {
            if (!Tables.whyUnknownIn(status).isEmpty()) {
                exam.add(
                        server,
                        Need.AUTO_FAILOVER,
                        State.WARNING,
                        SchemaText.unknownEngines(Tables.whyUnknownIn(status)));
            }
            if (!Filters.isBinaryLogKnown(status)) {
                exam.add(
                        server,
                        Need.AUTO_FAILOVER,
                        State.UNKNOWN,
                        "the filters of its binary log could not be read; that needs the privilege "
                                + status.flavor().binaryLogPrivilege());
            }
        });
    }
}
