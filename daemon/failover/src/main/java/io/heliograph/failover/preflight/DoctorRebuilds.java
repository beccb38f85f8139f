package io.heliograph.failover.preflight;

import static io.heliograph.failover.db.client.ServerRequest.outcomeOf;

import io.heliograph.failover.db.CopyFacts;
import io.heliograph.failover.db.client.MySqlInspector;
import io.heliograph.failover.explain.RebuildText;
import io.heliograph.failover.explain.SchemaText;
import io.heliograph.failover.model.Checklist.Need;
import io.heliograph.failover.model.Checklist.State;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.preflight.Doctor.Origin;
import io.heliograph.failover.preflight.NodeLogins.Logins;
import io.heliograph.failover.runtime.LiveController.User;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Checks what a rebuild needs: the clone plugin, the donor's accounts and the hooks. */
final class DoctorRebuilds {

    private final Examination exam;
    private final PreflightServers connections;

    DoctorRebuilds(Examination exam, PreflightServers connections) {
        this.exam = exam;
        this.connections = connections;
    }

    void check() {
        boolean needsHook = false;
        for (HostPort server : exam.servers) {
            MySqlInspector admin = connections.get(server);
            CopyFacts facts = connections.statuses().containsKey(server)
                    ? outcomeOf(admin::copyFacts).value()
                    : null;
            if (facts == null) {
                exam.add(server, Need.REBUILD, State.UNKNOWN, "not checked without an admin login");
            } else if (exam.rebuilds.usesClone(admin.last().flavor(), facts.hasClonePlugin())) {
                checkClonePlugin(server, facts);
                checkDonorAccounts(server, admin);
            } else {
                needsHook = true;
                if (admin.last().flavor().supportsClone()) {
                    exam.add(server, Need.REBUILD, State.WARNING, RebuildText.HOOK_INSTEAD_OF_CLONE);
                }
            }
        }
        checkHook(
                Hook.PRE_REBUILD,
                exam.cluster.policy().isAutoRebuild() ? State.MISSING : State.WARNING,
                "errant transactions cannot be saved");
        if (needsHook
                || exam.nodes.values().stream().anyMatch(node -> node.hooks().contains(Hook.REBUILD))) {
            checkHook(
                    Hook.REBUILD,
                    needsHook ? State.MISSING : State.WARNING,
                    "a server without the clone plugin cannot be rebuilt");
        }
    }

    private void checkClonePlugin(HostPort server, CopyFacts facts) {
        if (facts.hasClonePlugin()) {
            exam.add(server, Need.REBUILD, State.OK, "has the clone plugin");
            SchemaText.whyNotCloneable(facts.tables())
                    .ifPresent(why -> exam.add(
                            server,
                            Need.REBUILD,
                            facts.tables().persistent().isEmpty() ? State.UNKNOWN : State.MISSING,
                            why));
        } else {
            exam.add(server, Need.REBUILD, State.MISSING, "needs the clone plugin: plugin_load_add = mysql_clone.so");
            exam.needs(server).clonePlugin = true;
            exam.optionFiles.computeIfPresent(server, (unused, file) -> file.withClonePlugin());
        }
    }

    /** As in {@link DoctorAccounts}, only the master names the accounts that get a grant. */
    private void checkDonorAccounts(HostPort server, MySqlInspector admin) {
        Logins node = exam.nodes.get(exam.self);
        if (node == null || node.replicationUser().isEmpty()) {
            return;
        }
        String user = node.replicationUser();
        Map<String, Boolean> accounts =
                outcomeOf(() -> admin.donorAccounts(user)).result().orElse(Map.of());
        if (accounts.isEmpty()) {
            exam.add(
                    server,
                    Need.REBUILD,
                    State.UNKNOWN,
                    user + " needs backup_admin, which is checked once the accounts and grants above exist");
        }
        accounts.forEach((host, isGranted) -> {
            exam.add(
                    server,
                    Need.REBUILD,
                    isGranted ? State.OK : State.MISSING,
                    user + " from " + host + (isGranted ? " has backup_admin, or a role" : " lacks backup_admin"));
            if (!isGranted && server.equals(exam.master) && exam.origin != Origin.DECLARED_WITHOUT_MASTER) {
                exam.needs(exam.master)
                        .accounts
                        .add(exam.account(node, User.REPLICATION, user, host, false, List.of("backup_admin")));
            }
        });
    }

    /** Any node can become the leader, which runs the hook. */
    private void checkHook(Hook hook, State ifUnset, String consequence) {
        Map<Boolean, String> ids = exam.nodes.entrySet().stream()
                .collect(Collectors.groupingBy(
                        node -> node.getValue().hooks().contains(hook),
                        Collectors.mapping(Map.Entry::getKey, Collectors.joining(", "))));
        ids.forEach((isSet, names) -> exam.add(
                null,
                Need.REBUILD,
                isSet ? State.OK : ifUnset,
                "hooks." + hook.text()
                        + (isSet ? " is set on " + names : " is not set on " + names + ", so " + consequence)));
    }
}
