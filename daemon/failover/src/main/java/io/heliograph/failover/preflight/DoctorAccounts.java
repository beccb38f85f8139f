package io.heliograph.failover.preflight;

import static io.heliograph.failover.db.client.ReplicationAccounts.resolve;

import io.heliograph.failover.db.OptionFile;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.client.LoginCheck;
import io.heliograph.failover.model.Checklist.Check;
import io.heliograph.failover.model.Checklist.Need;
import io.heliograph.failover.model.Checklist.State;
import io.heliograph.failover.preflight.Doctor.Origin;
import io.heliograph.failover.preflight.NodeLogins.Logins;
import io.heliograph.failover.runtime.LiveController.User;
import io.heliograph.net.HostPort;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.ReplicatedLog;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Checks the nodes' logins, and derives the accounts that the master or a new server needs. */
final class DoctorAccounts {

    private final Examination exam;
    private final ReplicatedLog log;

    DoctorAccounts(Examination exam, ReplicatedLog log) {
        this.exam = exam;
        this.log = log;
    }

    void check(Map<GroupMember, Optional<Logins>> responses) {
        responses.forEach((member, response) -> checkNode(member.id(), response.orElse(null)));
        for (User user : List.of(User.MONITOR, User.ADMIN)) {
            exam.servers.forEach(server -> checkLogins(user, server));
        }
    }

    private void checkNode(String id, @Nullable Logins response) {
        String problem = "node " + id;
        if (response == null) {
            problem += " does not respond, so its logins are unknown";
            exam.add(null, Need.MONITORING, State.UNKNOWN, problem);
        } else if (response.logins().isEmpty()) {
            problem += " has no login: set topology.mysql in its configuration";
            exam.add(null, Need.MONITORING, State.MISSING, problem);
        } else {
            exam.nodes.put(id, response);
            if (response.replicationUser().isEmpty()) {
                exam.add(
                        null,
                        Need.SWITCHOVER,
                        State.MISSING,
                        problem + " has no replication user: set topology.replication in its configuration");
            }
            return;
        }
        exam.needs(exam.master).gaps.add(problem);
        exam.newServer.gaps.add(problem);
    }

    /** Nodes with the same result share a line. */
    private void checkLogins(User user, HostPort server) {
        Need need = user == User.MONITOR ? Need.MONITORING : Need.SWITCHOVER;
        Map<Check, List<String>> results = new LinkedHashMap<>();
        exam.nodes.forEach((id, node) -> {
            Outcome<LoginCheck> outcome = node.login(user, server);
            results.computeIfAbsent(describe(server, need, outcome), unused -> new ArrayList<>())
                    .add(id);
            outcome.result()
                    .filter(login ->
                            login.denial().isEmpty() && !login.forRebuild().isEmpty())
                    .map(login -> new Check(
                            server, Need.REBUILD, State.MISSING, login.user() + " lacks " + names(login.forRebuild())))
                    .ifPresent(check -> results.computeIfAbsent(check, unused -> new ArrayList<>())
                            .add(id));
            outcome.result().ifPresent(login -> repair(id, node, user, server, login));
            if (outcome.state() != Outcome.State.OK && server.equals(exam.master)) {
                exam.needs(exam.master).gaps.add("node " + id + " cannot log in: " + outcome.message());
            }
        });
        results.forEach((check, ids) -> exam.add(
                server, check.need(), check.state(), "from " + String.join(", ", ids) + ": " + check.message()));
    }

    private static Check describe(HostPort server, Need need, Outcome<LoginCheck> outcome) {
        LoginCheck login = outcome.value();
        if (login == null) {
            State state = outcome.state() == Outcome.State.ERROR ? State.MISSING : State.UNKNOWN;
            return new Check(server, need, state, "no login: " + outcome.message());
        } else if (!login.denial().isEmpty()) {
            return new Check(server, need, State.MISSING, login.user() + " cannot log in: " + login.denial());
        } else if (!login.missing().isEmpty()) {
            return new Check(server, need, State.MISSING, login.user() + " lacks " + names(login.missing()));
        } else if (!login.recommended().isEmpty()) {
            return new Check(server, need, State.WARNING, login.user() + " should have " + names(login.recommended()));
        }
        return new Check(server, need, State.OK, login.user() + " logs in, and has its privileges");
    }

    private static String names(List<String> privileges) {
        return String.join(", ", privileges).toLowerCase(Locale.ROOT);
    }

    /**
     * Adds what a login lacks on any server to the master's accounts, from where it replicates. A replica must not
     * decide who gets access to the master: the privileges are limited to those that the master needs, and the host
     * is the one that the master names, or the member's address. A login that works on the master keeps its account
     * and password: a more specific account would shadow it. The user and the privileges are this node's own, not a
     * peer's, unless this node has no result from the master.
     */
    private void repair(String id, Logins node, User user, HostPort server, LoginCheck login) {
        LoginCheck onMaster = exam.servers.contains(exam.master)
                ? node.login(user, exam.master).value()
                : null;
        if (login.lacking().isEmpty() || onMaster == null) {
            return;
        }
        Logins trusted = Optional.ofNullable(exam.nodes.get(exam.self))
                .filter(own -> own.login(user, exam.master).value() != null)
                .orElse(node);
        LoginCheck expected = trusted.login(user, exam.master).result().orElseThrow();
        if (!expected.user().equals(onMaster.user()) || !expected.all().containsAll(onMaster.lacking())) {
            exam.needs(exam.master)
                    .gaps
                    .add("node " + id + " reports another user or other privileges than node " + exam.self
                            + " needs; if that is intended, run this command against " + id);
            return;
        }
        boolean isDenied = !onMaster.denial().isEmpty();
        String host = isDenied && isAddressOf(id, login.host()) ? login.host() : onMaster.host();
        if (exam.origin == Origin.DECLARED_WITHOUT_MASTER
                && !isAddressOf(id, host)
                && !isNamedByAll(node, user, host)) {
            exam.needs(exam.master)
                    .gaps
                    .add("the servers disagree on the address of node " + id + "; name the master with --master");
            return;
        }
        // one server may name the node by its IP address, and another by its host name
        if (!host.equals(login.host())
                && resolve(login.host()).noneMatch(resolve(host).toList()::contains)) {
            exam.needs(exam.master)
                    .gaps
                    .add(server + " knows node " + id + " as " + login.host()
                            + ", which the master does not confirm; check that server's accounts");
            return;
        }
        if (!isDenied && !login.denial().isEmpty()) {
            exam.needs(exam.master)
                    .gaps
                    .add(server + " denies a login of node " + id
                            + " that the master accepts; if the account exists on that server, check its password");
        }
        if (!expected.all().containsAll(login.lacking())) {
            exam.needs(exam.master)
                    .gaps
                    .add(login.user() + " lacks privileges on " + server + " that it does not need on the master");
        }
        boolean existsEverywhere = exam.servers.stream()
                .allMatch(each -> node.login(user, each)
                        .result()
                        .filter(other ->
                                other.denial().isEmpty() && other.host().equals(host))
                        .isPresent());
        List<String> privileges = expected.all().stream()
                .filter(each -> !existsEverywhere || login.lacking().contains(each))
                .map(each -> each.toLowerCase(Locale.ROOT))
                .toList();
        if (!privileges.isEmpty()) {
            exam.needs(exam.master)
                    .accounts
                    .add(exam.account(
                            trusted,
                            user,
                            expected.user(),
                            host,
                            isDenied && !login.denial().isEmpty(),
                            privileges));
        }
    }

    private boolean isNamedByAll(Logins node, User user, String host) {
        return exam.servers.stream()
                .allMatch(server -> node.login(user, server)
                        .result()
                        .filter(login -> login.host().equals(host))
                        .isPresent());
    }

    private boolean isAddressOf(String id, String host) {
        // a node may resolve its own name to loopback, as with Debian's 127.0.1.1
        if (id.equals(exam.self) && isInterfaceAddress(host)) {
            return true;
        }
        return log.member(id)
                .filter(member -> !member.raft().isEmpty())
                .map(member -> HostPort.parse(member.raft()).host())
                .filter(own -> own.equalsIgnoreCase(host) || resolve(own).anyMatch(host::equals))
                .isPresent();
    }

    /**
     * As in {@link #repair}, the users and privileges are this node's own, and the master names the hosts. A copy
     * brings all other accounts.
     */
    void describeNewServer(PreflightServers connections) {
        Logins own = exam.nodes.get(exam.self);
        ServerStatus source = connections.statuses().get(exam.master);
        if (own == null || source == null || !exam.isMasterTrusted(connections)) {
            exam.newServer.gaps.add("the admin user cannot log in to the master");
            return;
        }
        for (User user : List.of(User.MONITOR, User.ADMIN)) {
            exam.nodes.forEach((id, node) -> {
                LoginCheck expected = own.login(user, exam.master).value();
                LoginCheck found = node.login(user, exam.master).value();
                if (expected == null || found == null || !found.denial().isEmpty()) {
                    exam.newServer.gaps.add("node " + id + " cannot log in to the master");
                } else {
                    List<String> privileges = expected.all().stream()
                            .map(each -> each.toLowerCase(Locale.ROOT))
                            .toList();
                    exam.newServer.accounts.add(
                            exam.account(own, user, expected.user(), found.host(), false, privileges));
                }
            });
        }
        exam.hasSuperReadOnly = !source.flavor().canBypassReadOnly();
        if (source.flavor().needsSemiSyncPlugins() && source.supportsSemiSync()) {
            exam.newServer.semiSyncPlugins = OptionFile.semiSyncSides(source);
        }
        exam.newServer.clonePlugin = exam.rebuilds != LoginCheck.Rebuilds.NEVER
                && exam.queryMaster(connections, admin -> admin::copyFacts)
                        .filter(facts -> exam.rebuilds.usesClone(source.flavor(), facts.hasClonePlugin()))
                        .isPresent();
        connections.statuses().forEach((server, status) -> {
            if (!server.equals(exam.master) && status.sources().isEmpty() && lacksPrivileges(server)) {
                exam.needs(server)
                        .gaps
                        .add(
                                server
                                        + " lacks privileges, and gets no grants from the master, because it does not replicate; use --new-server instead of naming it");
            }
        });
    }

    private boolean lacksPrivileges(HostPort server) {
        return exam.nodes.values().stream()
                .flatMap(node ->
                        Stream.of(User.MONITOR, User.ADMIN).flatMap(user -> node.login(user, server).result().stream()))
                .anyMatch(login -> !login.lacking().isEmpty());
    }

    /** Excludes loopback: in an account, it would mean the database server itself. */
    private static boolean isInterfaceAddress(String host) {
        InetAddress address = NetUtil.createInetAddressFromIpAddressString(host);
        try {
            return address != null
                    && !address.isLoopbackAddress()
                    && NetworkInterface.getByInetAddress(address) != null;
        } catch (SocketException e) {
            return false;
        }
    }
}
