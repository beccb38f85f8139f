package io.heliograph.failover.preflight;

import static io.heliograph.failover.db.client.ServerRequest.outcomeOf;

import io.heliograph.failover.db.OptionFile;
import io.heliograph.failover.db.ServerNeeds;
import io.heliograph.failover.db.ServerNeeds.Account;
import io.heliograph.failover.db.client.LoginCheck;
import io.heliograph.failover.db.client.MySqlInspector;
import io.heliograph.failover.db.client.ServerRequest;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.Checklist;
import io.heliograph.failover.model.Checklist.Check;
import io.heliograph.failover.model.Checklist.Need;
import io.heliograph.failover.model.Checklist.State;
import io.heliograph.failover.preflight.Doctor.Origin;
import io.heliograph.failover.preflight.NodeLogins.Logins;
import io.heliograph.failover.runtime.LiveController.User;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One run of the {@link Doctor}: the cluster, how far its master is trusted, and the findings so far. */
final class Examination {

    /** Collects the {@link ServerNeeds} of one server. */
    static final class Needs {
        final Set<Account> accounts = new LinkedHashSet<>();
        final Set<String> gaps = new LinkedHashSet<>();
        List<String> semiSyncPlugins = List.of();
        boolean clonePlugin;
        boolean lockPlugin;
        boolean flushCommits;
        boolean connectErrors;

        @Nullable
        String writableReplicaId;

        ServerNeeds result() {
            return new ServerNeeds(
                    List.copyOf(accounts),
                    semiSyncPlugins,
                    clonePlugin,
                    lockPlugin,
                    flushCommits,
                    connectErrors,
                    writableReplicaId,
                    List.copyOf(gaps));
        }
    }

    final RegisteredCluster cluster;
    final Origin origin;
    final LoginCheck.Rebuilds rebuilds;
    final List<HostPort> servers;
    final HostPort master;
    /** The id of this node. */
    final String self;
    /** The nodes that responded, by id. */
    final Map<String, Logins> nodes = new TreeMap<>();

    final Map<HostPort, OptionFile> optionFiles = new HashMap<>();
    final Needs newServer = new Needs();
    boolean hasSuperReadOnly;

    private final List<Check> checks = new ArrayList<>();
    private final Map<HostPort, Needs> needs = new HashMap<>();

    Examination(RegisteredCluster cluster, Origin origin, LoginCheck.Rebuilds rebuilds, String self) {
        this.cluster = cluster;
        this.origin = origin;
        this.rebuilds = rebuilds;
        this.self = self;
        this.servers = cluster.servers();
        this.master = cluster.master().address();
    }

    /** Whether the master has responded, and is no stand-in, which could be a compromised replica. */
    boolean isMasterTrusted(PreflightServers connections) {
        return origin != Origin.DECLARED_WITHOUT_MASTER
                && connections.statuses().containsKey(master);
    }

    /** Empty if the query fails, or unless {@link #isMasterTrusted}. */
    <T> Optional<T> queryMaster(PreflightServers connections, Function<MySqlInspector, ServerRequest<T>> request) {
        return isMasterTrusted(connections)
                ? outcomeOf(request.apply(connections.get(master))).result()
                : Optional.empty();
    }

    /** If one user name serves several {@link User}s, its password is that of the first. */
    Account account(Logins node, User task, String name, String host, boolean isDenied, List<String> privileges) {
        User first = Stream.of(User.MONITOR, User.ADMIN)
                .filter(user -> servers.stream()
                        .flatMap(server -> node.login(user, server).result().stream())
                        .anyMatch(login -> login.user().equals(name)))
                .findFirst()
                .orElse(task);
        return new Account(
                name,
                host,
                first.name().toLowerCase(Locale.ROOT),
                node.ofCluster().contains(first),
                task != User.REPLICATION,
                isDenied,
                privileges);
    }

    void add(@Nullable HostPort server, Need need, State state, String message) {
        checks.add(new Check(server, need, state, message));
    }

    void remove(Check check) {
        checks.remove(check);
    }

    Needs needs(HostPort server) {
        return needs.computeIfAbsent(server, unused -> new Needs());
    }

    boolean isListed(@Nullable HostPort server, String message) {
        return checks.stream()
                .anyMatch(check -> check.state() == State.MISSING
                        && Objects.equals(check.server(), server)
                        && check.message().equals(message));
    }

    /** Lists each problem once, under its server, and then the verdict. */
    void conclude(Need need, List<Blocker> problems, String success) {
        for (Blocker problem : problems) {
            // the logins have lines of their own
            if (problem.kind() != Blocker.Kind.MISSING_PRIVILEGES
                    && !isListed(problem.server(), problem.text())
                    && !isListed(problem.server(), problem.textWithoutSubject())) {
                add(problem.server(), need, State.MISSING, problem.textWithoutSubject());
            }
        }

        if (problems.isEmpty()) {
            add(null, need, State.OK, success);
        } else if (checks.stream().noneMatch(check -> check.server() == null && check.need() == need)) {
            add(null, need, State.MISSING, "blocked by what is missing above");
        }
    }

    Checklist result() {
        checks.sort(Comparator.comparingInt(
                        (Check check) -> check.server() == null ? servers.size() : servers.indexOf(check.server()))
                .thenComparing(Check::need));
        return new Checklist(
                checks,
                servers.stream()
                        .map(server -> new Checklist.Remedy(
                                server, needs(server).result(), optionFiles.getOrDefault(server, OptionFile.UNKNOWN)))
                        .toList(),
                newServer.result(),
                hasSuperReadOnly);
    }
}
