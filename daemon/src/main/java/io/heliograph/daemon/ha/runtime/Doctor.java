package io.heliograph.daemon.ha.runtime;

import static io.heliograph.daemon.db.client.ServerRequest.outcomeOf;

import io.heliograph.command.Monitoring;
import io.heliograph.daemon.db.CopyFacts;
import io.heliograph.daemon.db.Filters;
import io.heliograph.daemon.db.GtidSet;
import io.heliograph.daemon.db.OptionFile;
import io.heliograph.daemon.db.Outcome;
import io.heliograph.daemon.db.ServerNeeds;
import io.heliograph.daemon.db.ServerNeeds.Account;
import io.heliograph.daemon.db.ServerStatus;
import io.heliograph.daemon.db.SourceTls;
import io.heliograph.daemon.db.Tables;
import io.heliograph.daemon.db.client.LoginCheck;
import io.heliograph.daemon.db.client.MySqlInspector;
import io.heliograph.daemon.db.client.ReplicationLogin;
import io.heliograph.daemon.db.client.ReplicationTest;
import io.heliograph.daemon.db.client.ServerRequest;
import io.heliograph.daemon.group.GroupQuery;
import io.heliograph.daemon.ha.explain.RebuildText;
import io.heliograph.daemon.ha.explain.SchemaText;
import io.heliograph.daemon.ha.model.Blocker;
import io.heliograph.daemon.ha.model.Checklist;
import io.heliograph.daemon.ha.model.Checklist.Check;
import io.heliograph.daemon.ha.model.Checklist.Need;
import io.heliograph.daemon.ha.model.Checklist.State;
import io.heliograph.daemon.ha.model.Hook;
import io.heliograph.daemon.ha.model.Readiness;
import io.heliograph.daemon.ha.plan.Request;
import io.heliograph.daemon.ha.topology.Prerequisites;
import io.heliograph.daemon.ha.topology.Prerequisites.Violation;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.kv.ServerText;
import io.heliograph.net.HostPort;
import io.heliograph.raft.ReplicatedLog;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds the {@link Checklist} of a MySQL or MariaDB cluster. Every node tests its own logins; everything else comes
 * from the {@link ReparentPlanner}. It writes nothing to the servers, but the master opens a temporary replication
 * channel, as in a dry run.
 *
 * <p><b>Threads:</b> any; {@link #check} blocks for up to several seconds.
 */
public final class Doctor {

    private static final Duration LOGIN_TIMEOUT = Duration.ofSeconds(6);
    private static final List<String> REPLICATION = List.of("replication slave");

    /** A database user of the nodes. In lower case, it names the password file. */
    public enum User {
        MONITOR,
        ADMIN,
        REPLICATION
    }

    /** Where the servers and the master of a cluster come from. */
    public enum Origin {
        REGISTERED,
        /**
         * An administrator's request names the servers. The master is the published one, the only writable one, or
         * named, too.
         */
        DECLARED,
        /**
         * As {@link #DECLARED}, but the nodes cannot tell the master. Any server stands in for it, and so is not
         * trusted.
         */
        DECLARED_WITHOUT_MASTER
    }

    /**
     * @param isDeclared whether an administrator has named these servers in the request, so that each node may log in
     *     to them
     */
    private record LoginRequest(
            String alias, List<HostPort> servers, LoginCheck.Rebuilds rebuilds, boolean isDeclared) {}

    /**
     * One node's response.
     *
     * @param logins by server, for the monitoring and the admin user; empty if the node has no MySQL login
     * @param replicationUser empty for none
     * @param ofCluster the users that are configured for this cluster alone
     */
    private record Logins(
            Map<User, Map<HostPort, Outcome<LoginCheck>>> logins,
            String replicationUser,
            Set<User> ofCluster,
            Set<Hook> hooks) {}

    /** Collects the {@link ServerNeeds} of one server. */
    private static final class Needs {
        final Set<Account> accounts = new LinkedHashSet<>();
        final Set<String> gaps = new LinkedHashSet<>();
        List<String> semiSyncPlugins = List.of();
        boolean clonePlugin;
        boolean flushCommits;

        @Nullable
        String writableReplicaId;

        ServerNeeds result() {
            return new ServerNeeds(
                    List.copyOf(accounts),
                    semiSyncPlugins,
                    clonePlugin,
                    flushCommits,
                    writableReplicaId,
                    List.copyOf(gaps));
        }
    }

    private final ReplicatedLog log;
    private final String self;
    private final LiveController controller;
    private final LiveController.Settings settings;
    private final Executor threads;
    private final GroupQuery<LoginRequest, Logins> query;

    Doctor(ReplicatedLog log, LiveController controller, LiveController.Settings settings, Executor threads) {
        this.log = log;
        this.self = log.status().self();
        this.controller = controller;
        this.settings = settings;
        this.threads = threads;
        this.query =
                new GroupQuery<>(log, "logins", new GroupQuery.Type<>() {}, new GroupQuery.Type<>() {}, this::logIn);
    }

    private CompletableFuture<Logins> logIn(LoginRequest request) {
        Map<User, Map<HostPort, Outcome<LoginCheck>>> logins = new ConcurrentHashMap<>();
        List<CompletableFuture<?>> running = new ArrayList<>();
        NamedServers.Request named = controller
                .named()
                .name(request.alias(), Monitoring.Kind.MYSQL, request.isDeclared() ? request.servers() : List.of());
        for (User user : hasLogin() ? List.of(User.MONITOR, User.ADMIN) : List.<User>of()) {
            Map<HostPort, Outcome<LoginCheck>> results =
                    logins.computeIfAbsent(user, unused -> new ConcurrentHashMap<>());
            for (HostPort server : request.servers()) {
                running.add(CompletableFuture.supplyAsync(
                                () -> LoginCheck.run(
                                        Objects.requireNonNull(settings.probes().get(Monitoring.Kind.MYSQL)),
                                        server,
                                        user == User.ADMIN,
                                        request.rebuilds()),
                                threads)
                        .completeOnTimeout(
                                Outcome.failed(Outcome.State.UNREACHABLE, "no response in time"),
                                LOGIN_TIMEOUT.toMillis(),
                                TimeUnit.MILLISECONDS)
                        .thenAccept(outcome -> results.put(server, outcome)));
            }
        }
        ReplicationLogin replication = settings.replication().apply(request.alias());
        return CompletableFuture.allOf(running.toArray(CompletableFuture<?>[]::new))
                .whenComplete((done, failure) -> named.close())
                .thenApply(done -> new Logins(
                        logins,
                        replication == null ? "" : replication.user(),
                        settings.usersOfCluster().apply(request.alias()),
                        Set.copyOf(settings.hooks().keySet())));
    }

    private boolean hasLogin() {
        return controller.kinds().contains(Monitoring.Kind.MYSQL);
    }

    /**
     * Checks a cluster. A failed query is part of the result, and is not thrown.
     *
     * @param cluster must be monitored as MySQL or MariaDB
     * @param origin unless the cluster is registered, the caller must be an administrator, and have added the servers
     *     to the {@link NamedServers}
     * @param includesRebuild whether to check what a rebuild needs even if automatic rebuild is off
     * @param allowedUsers see {@link ReparentPlanner#plan(RegisteredCluster, Request, Set)}
     */
    public Checklist check(
            RegisteredCluster cluster, Origin origin, boolean includesRebuild, Set<String> allowedUsers) {
        // one hook serves all clusters, and may be able to copy only MariaDB
        LoginCheck.Rebuilds rebuilds = controller.isConfigured(Hook.REBUILD) && !includesRebuild
                ? LoginCheck.Rebuilds.CLONE_IF_LOADED
                : LoginCheck.Rebuilds.CLONE_IF_SUPPORTED;
        return new Examination(
                        cluster,
                        origin,
                        allowedUsers,
                        includesRebuild || cluster.policy().isAutoRebuild() ? rebuilds : LoginCheck.Rebuilds.NEVER)
                .run();
    }

    /** The state of one {@link #check}. */
    private final class Examination {
        private final RegisteredCluster cluster;
        private final Origin origin;
        private final Set<String> allowedUsers;
        private final List<HostPort> servers;
        private final HostPort master;
        private final LoginCheck.Rebuilds rebuilds;
        private final ReparentPlanner planner = controller.planner(false);
        /** The nodes that responded, by id. */
        private final Map<String, Logins> nodes = new TreeMap<>();

        private final List<Check> checks = new ArrayList<>();
        private final Map<HostPort, Needs> needs = new HashMap<>();
        private final Map<HostPort, OptionFile> optionFiles = new HashMap<>();

        private final Needs newServer = new Needs();
        private boolean hasSuperReadOnly;

        Examination(RegisteredCluster cluster, Origin origin, Set<String> allowedUsers, LoginCheck.Rebuilds rebuilds) {
            this.allowedUsers = allowedUsers;
            this.origin = origin;
            this.rebuilds = rebuilds;
            this.cluster = cluster;
            this.servers = cluster.servers();
            this.master = cluster.master().address();
        }

        Checklist run() {
            query.broadcast(
                            new LoginRequest(cluster.alias(), servers, rebuilds, origin != Origin.REGISTERED),
                            LOGIN_TIMEOUT.plusSeconds(2))
                    .join()
                    .forEach((member, response) -> checkNode(member.id(), response.orElse(null)));
            for (User user : List.of(User.MONITOR, User.ADMIN)) {
                servers.forEach(server -> checkLogins(user, server));
            }
            if (hasLogin() && servers.contains(master)) {
                try (PreflightServers connections = planner.connect(cluster)) {
                    checkReplicationUser(connections);
                    checkSettings(connections);
                    checkOperations(connections);
                    checkPrerequisites(connections);
                    describeNewServer(connections);
                    if (rebuilds != LoginCheck.Rebuilds.NEVER) {
                        checkRebuild(connections);
                    }
                }
            } else {
                String cause = hasLogin()
                        ? "the master " + master + " is not monitored"
                        : "the node that responded has no login";
                add(null, Need.SWITCHOVER, State.UNKNOWN, "the servers were not checked: " + cause);
                servers.forEach(server -> needs(server).gaps.add(cause));
                newServer.gaps.add(cause);
            }
            checks.sort(Comparator.comparingInt(
                            (Check check) -> check.server() == null ? servers.size() : servers.indexOf(check.server()))
                    .thenComparing(Check::need));
            return new Checklist(
                    checks,
                    servers.stream()
                            .map(server -> new Checklist.Remedy(
                                    server,
                                    needs(server).result(),
                                    optionFiles.getOrDefault(server, OptionFile.UNKNOWN)))
                            .toList(),
                    newServer.result(),
                    hasSuperReadOnly);
        }

        private void add(@Nullable HostPort server, Need need, State state, String message) {
            checks.add(new Check(server, need, state, message));
        }

        private Needs needs(HostPort server) {
            return needs.computeIfAbsent(server, unused -> new Needs());
        }

        // ---- accounts

        private void checkNode(String id, @Nullable Logins response) {
            String problem = "node " + id;
            if (response == null) {
                problem += " does not respond, so its logins are unknown";
                add(null, Need.MONITORING, State.UNKNOWN, problem);
            } else if (response.logins().isEmpty()) {
                problem += " has no login: set topology.mysql in its configuration";
                add(null, Need.MONITORING, State.MISSING, problem);
            } else {
                nodes.put(id, response);
                if (response.replicationUser().isEmpty()) {
                    add(
                            null,
                            Need.SWITCHOVER,
                            State.MISSING,
                            problem + " has no replication user: set topology.replication in its configuration");
                }
                return;
            }
            needs(master).gaps.add(problem);
            newServer.gaps.add(problem);
        }

        private static Outcome<LoginCheck> login(Logins node, User user, HostPort server) {
            return Objects.requireNonNull(
                    node.logins().getOrDefault(user, Map.of()).get(server));
        }

        /** Nodes with the same result share a line. */
        private void checkLogins(User user, HostPort server) {
            Need need = user == User.MONITOR ? Need.MONITORING : Need.SWITCHOVER;
            Map<Check, List<String>> results = new LinkedHashMap<>();
            nodes.forEach((id, node) -> {
                Outcome<LoginCheck> outcome = login(node, user, server);
                results.computeIfAbsent(describe(server, need, outcome), unused -> new ArrayList<>())
                        .add(id);
                outcome.result()
                        .filter(login ->
                                login.denial().isEmpty() && !login.forRebuild().isEmpty())
                        .map(login -> new Check(
                                server,
                                Need.REBUILD,
                                State.MISSING,
                                login.user() + " lacks " + names(login.forRebuild())))
                        .ifPresent(check -> results.computeIfAbsent(check, unused -> new ArrayList<>())
                                .add(id));
                outcome.result().ifPresent(login -> repair(id, node, user, server, login));
                if (outcome.state() != Outcome.State.OK && server.equals(master)) {
                    needs(master).gaps.add("node " + id + " cannot log in: " + outcome.message());
                }
            });
            results.forEach((check, ids) -> add(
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
                return new Check(
                        server, need, State.WARNING, login.user() + " should have " + names(login.recommended()));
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
            LoginCheck onMaster =
                    servers.contains(master) ? login(node, user, master).value() : null;
            if (login.lacking().isEmpty() || onMaster == null) {
                return;
            }
            Logins trusted = Optional.ofNullable(nodes.get(self))
                    .filter(own -> login(own, user, master).value() != null)
                    .orElse(node);
            LoginCheck expected = login(trusted, user, master).result().orElseThrow();
            if (!expected.user().equals(onMaster.user()) || !expected.all().containsAll(onMaster.lacking())) {
                needs(master)
                        .gaps
                        .add("node " + id + " reports another user or other privileges than node " + self
                                + " needs; if that is intended, run this command against " + id);
                return;
            }
            boolean isDenied = !onMaster.denial().isEmpty();
            String host = isDenied && isAddressOf(id, login.host()) ? login.host() : onMaster.host();
            if (origin == Origin.DECLARED_WITHOUT_MASTER && !isAddressOf(id, host) && !isNamedByAll(node, user, host)) {
                needs(master)
                        .gaps
                        .add("the servers disagree on the address of node " + id + "; name the master with --master");
                return;
            }
            // one server may name the node by its IP address, and another by its host name
            if (!host.equals(login.host())
                    && resolve(login.host()).noneMatch(resolve(host).toList()::contains)) {
                needs(master)
                        .gaps
                        .add(server + " knows node " + id + " as " + login.host()
                                + ", which the master does not confirm; check that server's accounts");
                return;
            }
            if (!isDenied && !login.denial().isEmpty()) {
                needs(master)
                        .gaps
                        .add(server + " denies a login of node " + id
                                + " that the master accepts; if the account exists on that server, check its password");
            }
            if (!expected.all().containsAll(login.lacking())) {
                needs(master)
                        .gaps
                        .add(login.user() + " lacks privileges on " + server + " that it does not need on the master");
            }
            boolean existsEverywhere = servers.stream().allMatch(each -> login(node, user, each)
                    .result()
                    .filter(other -> other.denial().isEmpty() && other.host().equals(host))
                    .isPresent());
            List<String> privileges = expected.all().stream()
                    .filter(each -> !existsEverywhere || login.lacking().contains(each))
                    .map(each -> each.toLowerCase(Locale.ROOT))
                    .toList();
            if (!privileges.isEmpty()) {
                needs(master)
                        .accounts
                        .add(account(
                                trusted,
                                user,
                                expected.user(),
                                host,
                                isDenied && !login.denial().isEmpty(),
                                privileges));
            }
        }

        private boolean isNamedByAll(Logins node, User user, String host) {
            return servers.stream().allMatch(server -> login(node, user, server)
                    .result()
                    .filter(login -> login.host().equals(host))
                    .isPresent());
        }

        private boolean isAddressOf(String id, String host) {
            // a node may resolve its own name to loopback, as with Debian's 127.0.1.1
            if (id.equals(self) && isInterfaceAddress(host)) {
                return true;
            }
            return log.member(id)
                    .filter(member -> !member.raft().isEmpty())
                    .map(member -> HostPort.parse(member.raft()).host())
                    .filter(own -> own.equalsIgnoreCase(host) || resolve(own).anyMatch(host::equals))
                    .isPresent();
        }

        /** If one user name serves several {@link User}s, its password is that of the first. */
        private Account account(
                Logins node, User task, String name, String host, boolean isDenied, List<String> privileges) {
            User first = Stream.of(User.MONITOR, User.ADMIN)
                    .filter(user -> servers.stream()
                            .flatMap(server -> login(node, user, server).result().stream())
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

        /**
         * Only the master can test the password: on a replica, a second channel would disturb the first. For a replica,
         * this only looks its account up on the master.
         */
        private void checkReplicationUser(PreflightServers connections) {
            ReplicationLogin login = settings.replication().apply(cluster.alias());
            Logins node = nodes.get(self);
            if (login == null || node == null) {
                return;
            }
            boolean isInUse = queryMaster(connections, admin -> () -> admin.hasReplicaWithUser(login.user()))
                    .orElse(false);
            Outcome<ReplicationTest> test = testReplication(connections);
            List<Account> accounts = new ArrayList<>();
            clientAddresses(connections).forEach((server, addresses) -> {
                if (addresses.isEmpty()) {
                    add(server, Need.SWITCHOVER, State.UNKNOWN, "its host name cannot be resolved");
                    needs(master).gaps.add(server.host() + " cannot be resolved");
                }
                for (String address : addresses) {
                    Account account = account(node, User.REPLICATION, login.user(), address, false, REPLICATION);
                    accounts.add(account);
                    checkReplicationAccount(connections, server, account, server.equals(master) ? test : null, isInUse);
                }
            });
            // a denial is listed unless a missing account explains it
            boolean isDenied = test.result()
                    .filter(result -> result.result() == ReplicationTest.Result.ACCESS_DENIED
                            && isListed(master, result.message()))
                    .isPresent();
            if (isDenied && isInUse) {
                needs(master)
                        .gaps
                        .add(
                                "replicas are logged in as " + login.user()
                                        + ", and a new password could lock them out: correct topology.replication, or name another user there");
            } else if (isDenied) {
                for (Account account : accounts) {
                    needs(master)
                            .accounts
                            .add(account(node, User.REPLICATION, account.user(), account.host(), true, REPLICATION));
                }
            }
        }

        /**
         * @param test the result of {@link #testReplication}; null for a replica
         * @param isInUse whether replicas log in as this user; a new account could then hide theirs, so it must be
         *     known to be missing
         */
        private void checkReplicationAccount(
                PreflightServers connections,
                HostPort server,
                Account account,
                @Nullable Outcome<ReplicationTest> test,
                boolean isInUse) {
            String subject = account.user() + " from " + account.host();
            ReplicationTest result = test == null ? null : test.value();
            if (result != null && result.isOk()) {
                add(server, Need.SWITCHOVER, State.OK, subject + " can replicate");
                return;
            }
            List<String> names = resolve(server.host()).anyMatch(account.host()::equals)
                    ? List.of(account.host(), server.host())
                    : List.of(account.host());
            Optional<Boolean> exists =
                    queryMaster(connections, admin -> () -> admin.hasReplicationAccount(account.user(), names));
            if (!exists.orElse(true)) {
                add(server, Need.SWITCHOVER, State.MISSING, subject + " has no account that may replicate");
            } else if (result != null) {
                add(server, Need.SWITCHOVER, State.MISSING, result.message());
            } else if (exists.isEmpty()) {
                add(
                        server,
                        Need.SWITCHOVER,
                        State.UNKNOWN,
                        subject + " was not checked: the master's accounts cannot be listed");
            } else if (test != null) {
                add(server, Need.SWITCHOVER, State.UNKNOWN, subject + " was not tested: " + test.message());
            } else {
                add(server, Need.SWITCHOVER, State.OK, subject + " has an account");
            }
            if (!exists.orElse(isInUse)) {
                needs(master).accounts.add(account);
            }
        }

        /** Whether the master has responded, and is no stand-in, which could be a compromised replica. */
        private boolean isMasterTrusted(PreflightServers connections) {
            return origin != Origin.DECLARED_WITHOUT_MASTER
                    && connections.statuses().containsKey(master);
        }

        /** Empty if the query fails, or unless {@link #isMasterTrusted}. */
        private <T> Optional<T> queryMaster(
                PreflightServers connections, Function<MySqlInspector, ServerRequest<T>> request) {
            return isMasterTrusted(connections)
                    ? outcomeOf(request.apply(connections.get(master))).result()
                    : Optional.empty();
        }

        /**
         * The IP addresses from which each server may connect to the others: usually its own. If the master sees a
         * replica come from elsewhere, because of NAT or a second interface, that replica gets every address that
         * belongs to no server.
         */
        private Map<HostPort, List<String>> clientAddresses(PreflightServers connections) {
            Map<HostPort, List<String>> addresses = new LinkedHashMap<>();
            for (HostPort server : servers) {
                // Linux connects from 127.0.0.1, whichever loopback address the server listens on
                addresses.put(
                        server,
                        resolve(server.host())
                                .map(ip -> ip.startsWith("127.") ? "127.0.0.1" : ip)
                                .toList());
            }
            List<String> seen = queryMaster(connections, admin -> admin::replicaHosts).orElse(List.of()).stream()
                    .distinct()
                    .flatMap(Doctor::resolve)
                    .toList();
            List<String> unexplained = seen.stream()
                    .filter(ip -> !addresses.containsValue(List.of(ip)))
                    .toList();
            String id = connections.get(master).last().id();
            addresses.replaceAll((server, own) -> {
                boolean isConnected = connections.get(server).last().sources().stream()
                        .anyMatch(source -> source.isReceiving() && source.id().equals(id));
                return isConnected && !unexplained.isEmpty() && Collections.disjoint(own, seen) ? unexplained : own;
            });
            return addresses;
        }

        /** Tests whether the master could replicate from a replica. */
        private Outcome<ReplicationTest> testReplication(PreflightServers connections) {
            List<HostPort> usable = connections.statuses().entrySet().stream()
                    .filter(each -> each.getValue().replicationBlockers().isEmpty())
                    .map(Map.Entry::getKey)
                    .toList();
            ServerStatus source = connections.get(master).last();
            return usable.stream()
                    .filter(server -> !connections.get(server).last().id().equals(source.id()))
                    .filter(server -> usable.contains(master) && source.isWritable() && !cluster.isDemoting())
                    .filter(server ->
                            isMasterTrusted(connections) && source.sources().isEmpty())
                    .findFirst()
                    .map(replica -> outcomeOf(() -> connections
                            .get(master)
                            .testReplicationFrom(
                                    replica,
                                    SourceTls.of(connections.get(replica).last()))))
                    .orElse(Outcome.failed(
                            Outcome.State.NOT_SENT, "that needs a writable master and a replica, with GTIDs"));
        }

        // ---- a server that does not replicate

        /**
         * As in {@link #repair}, the users and privileges are this node's own, and the master names the hosts. A copy
         * brings all other accounts.
         */
        private void describeNewServer(PreflightServers connections) {
            Logins own = nodes.get(self);
            ServerStatus source = connections.statuses().get(master);
            if (own == null || source == null || !isMasterTrusted(connections)) {
                newServer.gaps.add("the admin user cannot log in to the master");
                return;
            }
            for (User user : List.of(User.MONITOR, User.ADMIN)) {
                nodes.forEach((id, node) -> {
                    LoginCheck expected = login(own, user, master).value();
                    LoginCheck found = login(node, user, master).value();
                    if (expected == null || found == null || !found.denial().isEmpty()) {
                        newServer.gaps.add("node " + id + " cannot log in to the master");
                    } else {
                        List<String> privileges = expected.all().stream()
                                .map(each -> each.toLowerCase(Locale.ROOT))
                                .toList();
                        newServer.accounts.add(account(own, user, expected.user(), found.host(), false, privileges));
                    }
                });
            }
            hasSuperReadOnly = !source.flavor().canBypassReadOnly();
            if (source.flavor().needsSemiSyncPlugins() && source.supportsSemiSync()) {
                newServer.semiSyncPlugins = OptionFile.semiSyncSides(source);
            }
            newServer.clonePlugin = rebuilds != LoginCheck.Rebuilds.NEVER
                    && queryMaster(connections, admin -> admin::copyFacts)
                            .filter(facts -> rebuilds.usesClone(source.flavor(), facts.hasClonePlugin()))
                            .isPresent();
            connections.statuses().forEach((server, status) -> {
                if (!server.equals(master) && status.sources().isEmpty() && lacksPrivileges(server)) {
                    needs(server)
                            .gaps
                            .add(
                                    server
                                            + " lacks privileges, and gets no grants from the master, because it does not replicate; use --new-server instead of --server");
                }
            });
        }

        private boolean lacksPrivileges(HostPort server) {
            return nodes.values().stream()
                    .flatMap(node -> Stream.of(User.MONITOR, User.ADMIN)
                            .flatMap(user -> login(node, user, server).result().stream()))
                    .anyMatch(login -> !login.lacking().isEmpty());
        }

        // ---- settings

        private void checkSettings(PreflightServers connections) {
            boolean allowsNoDataLoss = cluster.policy().maxDataLossMillis() == 0;
            ServerStatus source = connections.get(master).last();

            boolean runsEvents =
                    queryMaster(connections, admin -> admin::runsEvents).orElse(false);
            for (HostPort server : servers) {
                ServerStatus status = connections.statuses().get(server);
                ServerStatus known = Objects.requireNonNullElse(status, ServerStatus.UNKNOWN);
                boolean isPromotable = !cluster.policy().noPromote().contains(server) || known.isSemiSyncReplica();
                List<LoginCheck> logins = nodes.values().stream()
                        .flatMap(node -> login(node, User.ADMIN, server).result().stream())
                        .toList();
                if (logins.isEmpty() && status == null) {
                    needs(server)
                            .gaps
                            .add(server + " cannot be probed: "
                                    + connections.outcome(server).message());
                } else if (isPromotable
                        && (allowsNoDataLoss || source.isSemiSyncMaster())
                        && !known.supportsSemiSync()
                        && logins.stream().allMatch(LoginCheck::needsSemiSyncPlugins)) {
                    needs(server).semiSyncPlugins = OptionFile.semiSyncSides(known);
                }
                if (status == null) {
                    add(server, Need.SWITCHOVER, State.UNKNOWN, "its settings were not checked");
                    continue;
                }
                optionFiles.put(server, OptionFile.of(status, source, allowsNoDataLoss, isPromotable, runsEvents));
                checkSettings(server, status, isPromotable);

                // the preflight checks report only that such a server does not replicate
                GtidSet errant = status.errantComparedTo(source);
                if (connections.statuses().containsKey(master)
                        && !server.equals(master)
                        && !status.isReplicating()
                        && !errant.isEmpty()) {
                    add(
                            server,
                            Need.SWITCHOVER,
                            State.WARNING,
                            "has errant transactions: " + errant + "; save them, then rebuild the server");
                }
                needs(server).flushCommits = (isPromotable || server.equals(master)) && !status.flushesCommits();
            }
        }

        private void checkSettings(HostPort server, ServerStatus status, boolean isPromotable) {
            List<String> problems = new ArrayList<>(status.replicationBlockers());
            problems.addAll(isPromotable ? status.promotionBlockers() : List.of());
            problems.forEach(problem -> add(server, Need.SWITCHOVER, State.MISSING, problem));
            if (problems.isEmpty()) {
                add(
                        server,
                        Need.SWITCHOVER,
                        State.OK,
                        "version " + status.version() + ", GTIDs" + (isPromotable ? ", binary log" : ""));
            }
            status.sources().stream()
                    .map(ServerStatus.Source::host)
                    .filter(host -> !NetUtil.isValidIpV4Address(host) && !NetUtil.isValidIpV6Address(host))
                    .forEach(
                            host -> add(
                                    server,
                                    Need.AUTO_FAILOVER,
                                    State.NOTE,
                                    "its source is the host name " + ServerText.name(host)
                                            + ", so a hanging resolver blocks STOP REPLICA during a failover; on this server, set"
                                            + " options timeout:1 attempts:1 in /etc/resolv.conf, or list the servers in /etc/hosts"));
            if (status.isWritable() && !status.sources().isEmpty() && !server.equals(master)) {
                add(server, Need.SWITCHOVER, State.WARNING, "is a replica, but accepts writes");
                needs(server).writableReplicaId = status.id();
            }
        }

        // ---- rebuild

        private void checkRebuild(PreflightServers connections) {
            boolean needsHook = false;
            for (HostPort server : servers) {
                MySqlInspector admin = connections.get(server);
                CopyFacts facts = connections.statuses().containsKey(server)
                        ? outcomeOf(admin::copyFacts).value()
                        : null;
                if (facts == null) {
                    add(server, Need.REBUILD, State.UNKNOWN, "not checked without an admin login");
                } else if (rebuilds.usesClone(admin.last().flavor(), facts.hasClonePlugin())) {
                    checkClonePlugin(server, facts);
                    checkDonorAccounts(server, admin);
                } else {
                    needsHook = true;
                    if (admin.last().flavor().supportsClone()) {
                        add(server, Need.REBUILD, State.WARNING, RebuildText.HOOK_INSTEAD_OF_CLONE);
                    }
                }
            }
            checkHook(
                    Hook.PRE_REBUILD,
                    cluster.policy().isAutoRebuild() ? State.MISSING : State.WARNING,
                    "errant transactions cannot be saved");
            if (needsHook
                    || nodes.values().stream().anyMatch(node -> node.hooks().contains(Hook.REBUILD))) {
                checkHook(
                        Hook.REBUILD,
                        needsHook ? State.MISSING : State.WARNING,
                        "a server without the clone plugin cannot be rebuilt");
            }
        }

        private void checkClonePlugin(HostPort server, CopyFacts facts) {
            if (facts.hasClonePlugin()) {
                add(server, Need.REBUILD, State.OK, "has the clone plugin");
                SchemaText.whyNotCloneable(facts.tables())
                        .ifPresent(why -> add(
                                server,
                                Need.REBUILD,
                                facts.tables().persistent().isEmpty() ? State.UNKNOWN : State.MISSING,
                                why));
            } else {
                add(server, Need.REBUILD, State.MISSING, "needs the clone plugin: plugin_load_add = mysql_clone.so");
                needs(server).clonePlugin = true;
                optionFiles.computeIfPresent(server, (unused, file) -> file.withClonePlugin());
            }
        }

        /** As in {@link #repair}, only the master names the accounts that get a grant. */
        private void checkDonorAccounts(HostPort server, MySqlInspector admin) {
            Logins node = nodes.get(self);
            if (node == null || node.replicationUser().isEmpty()) {
                return;
            }
            String user = node.replicationUser();
            Map<String, Boolean> accounts =
                    outcomeOf(() -> admin.donorAccounts(user)).result().orElse(Map.of());
            if (accounts.isEmpty()) {
                add(
                        server,
                        Need.REBUILD,
                        State.UNKNOWN,
                        user + " needs backup_admin, which is checked once the accounts and grants above exist");
            }
            accounts.forEach((host, isGranted) -> {
                add(
                        server,
                        Need.REBUILD,
                        isGranted ? State.OK : State.MISSING,
                        user + " from " + host + (isGranted ? " has backup_admin, or a role" : " lacks backup_admin"));
                if (!isGranted && server.equals(master) && origin != Origin.DECLARED_WITHOUT_MASTER) {
                    needs(master)
                            .accounts
                            .add(account(node, User.REPLICATION, user, host, false, List.of("backup_admin")));
                }
            });
        }

        /** Any node can become the leader, which runs the hook. */
        private void checkHook(Hook hook, State ifUnset, String consequence) {
            Map<Boolean, String> ids = nodes.entrySet().stream()
                    .collect(Collectors.groupingBy(
                            node -> node.getValue().hooks().contains(hook),
                            Collectors.mapping(Map.Entry::getKey, Collectors.joining(", "))));
            ids.forEach((isSet, names) -> add(
                    null,
                    Need.REBUILD,
                    isSet ? State.OK : ifUnset,
                    "hooks." + hook.text()
                            + (isSet ? " is set on " + names : " is not set on " + names + ", so " + consequence)));
        }

        // ---- the controller's checks

        private void checkOperations(PreflightServers connections) {
            if (!isMasterTrusted(connections)) {
                for (Need need : List.of(Need.SWITCHOVER, Need.AUTO_FAILOVER)) {
                    add(null, need, State.UNKNOWN, "not checked without an admin login on the master");
                }
                return;
            }
            ReparentPlanner.Plan plan = planner.plan(cluster, Request.switchover(null, Set.of(), ""), allowedUsers);
            conclude(Need.SWITCHOVER, plan.blockers(), "no blocker; would promote " + plan.candidate());
            List<Blocker> problems = new ArrayList<>();
            planner.checkAutoFailover(cluster, connections, problems).forEach((server, variables) -> {
                // the leader has not been able to set them
                if (cluster.policy().isAutomatic()) {
                    add(server, Need.AUTO_FAILOVER, State.WARNING, "should have " + variables);
                } else {
                    add(server, Need.AUTO_FAILOVER, State.AUTOMATIC, "set by --auto-failover: " + variables);
                }
            });
            String enable = origin == Origin.REGISTERED
                    ? "heliograph cluster configure " + cluster.alias() + " --auto-failover"
                    : "apply the file with auto-failover: true";
            conclude(Need.AUTO_FAILOVER, problems, cluster.policy().isAutomatic() ? "on" : "can be enabled: " + enable);
            Readiness readiness = cluster.policy().isAutomatic()
                    ? controller.assess(cluster.alias()).orElse(null)
                    : null;
            if (readiness instanceof Readiness.Blocked blocked) {
                blocked.blockers()
                        .forEach(each -> add(null, Need.AUTO_FAILOVER, State.WARNING, "blocked now: " + each.text()));
            } else if (readiness instanceof Readiness.Ready ready) {
                ready.warnings().forEach(each -> add(null, Need.AUTO_FAILOVER, State.WARNING, each));
            }
        }

        /** Adds the violations that refuse no command. */
        private void checkPrerequisites(PreflightServers connections) {
            List<Violation> violations = new Prerequisites(cluster, planner.view(cluster, connections)).relevant();
            for (Violation each : violations) {
                // the readiness has listed it for the whole cluster
                checks.remove(new Check(null, Need.AUTO_FAILOVER, State.WARNING, each.message()));
                if (!isListed(each.server(), each.clause())) {
                    add(each.server(), Need.AUTO_FAILOVER, State.WARNING, each.clause());
                }
            }
            connections.statuses().forEach((server, status) -> {
                if (!Tables.whyUnknownIn(status).isEmpty()) {
                    add(
                            server,
                            Need.AUTO_FAILOVER,
                            State.WARNING,
                            SchemaText.unknownEngines(Tables.whyUnknownIn(status)));
                }
                if (!Filters.isBinaryLogKnown(status)) {
                    add(
                            server,
                            Need.AUTO_FAILOVER,
                            State.UNKNOWN,
                            "the filters of its binary log could not be read; that needs the privilege "
                                    + status.flavor().binaryLogPrivilege());
                }
            });
        }

        private boolean isListed(@Nullable HostPort server, String message) {
            return checks.stream()
                    .anyMatch(check -> check.state() == State.MISSING
                            && Objects.equals(check.server(), server)
                            && check.message().equals(message));
        }

        /** Lists each problem once, under its server, and then the verdict. */
        private void conclude(Need need, List<Blocker> problems, String success) {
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
    }

    /** The host's IP address; empty if it cannot be resolved. */
    private static Stream<String> resolve(String host) {
        try {
            return Stream.of(NetUtil.toAddressString(InetAddress.getByName(host)));
        } catch (UnknownHostException e) {
            return Stream.empty();
        }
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
