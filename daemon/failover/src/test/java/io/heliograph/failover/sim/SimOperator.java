package io.heliograph.failover.sim;

import io.heliograph.command.Command;
import io.heliograph.command.Master;
import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Placement;
import io.heliograph.command.failover.Rebuild;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.remedy.Remedy;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.control.step.Query;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.ClusterStatus;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.plan.Request;
import io.heliograph.failover.rebuild.RebuildCheck;
import io.heliograph.failover.reparent.Preflight;
import io.heliograph.failover.roles.ErrantRepair;
import io.heliograph.failover.roles.RejoinCheck;
import io.heliograph.failover.roles.SetupCheck;
import io.heliograph.failover.roles.UnsafeCheck;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.fsm.CommandResult;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The operator. A command line becomes the Raft command that the API would append, or a statement on a server.
 *
 * <p>It decides from the status, the Raft log and the leader's {@link #read} of the servers. It touches a server only
 * to act on it, and then learns the result of that action.
 */
public final class SimOperator {

    private static final String ALIAS = Simulation.ALIAS;
    private static final String DISCARD = " --discard-errant";
    private static final Pattern MYSQL = Pattern.compile("mysql -h (\\S+) -P (\\d+) -e '(.*)'");

    private static final Pattern READS =
            Pattern.compile("^heliograph (cluster show|doctor|history) | -e '(show|select) ");

    /** After a repair, the operator lets the status catch up, because the replicas of that server are affected, too. */
    private static final long REPAIR_MILLIS = 3_000;

    private final Simulation sim;

    /** Whether the operator has taken over the servers, and must restore their topology and semi-sync settings. */
    public boolean mustTidy;

    /** Why the last switchover or failover was refused. */
    public List<Blocker> refusal = List.of();

    private int interventions;

    SimOperator(Simulation sim) {
        this.sim = sim;
    }

    /** Counts accepted commands and manual repairs. Ending a cooldown, a pause or a maintenance does not count. */
    public int interventions() {
        return interventions;
    }

    private long wallMillis() {
        SimNode leader = sim.log.leader();
        return (leader == null ? sim.nodes.get(0) : leader).wallMillis();
    }

    public boolean commit(Command command) {
        return sim.log.leader() != null && sim.log.commit(null, command) instanceof CommandResult.Done;
    }

    private Command.SetMaster setMaster(HostPort master) {
        return new Command.SetMaster(
                ALIAS, Simulation.PREFIX, new Master(master, "", ""), null, true, "", wallMillis(), 0);
    }

    // ---- settings

    void addCluster() {
        Setup setup = sim.setup;
        Map<HostPort, String> dataCentres = new HashMap<>();
        sim.servers.all().forEach(each -> dataCentres.put(each.address(), "dc" + setup.dataCentres.get(each.index())));
        List<HostPort> monitored = new ArrayList<>(addresses(server -> !setup.unmonitored.contains(server)));
        dataCentres.keySet().retainAll(monitored);
        if (setup.hasVirtualAddress) {
            monitored.add(0, SimServers.VIRTUAL);
        }
        HostPort master = monitored.get(0);
        ClusterSettings settings = new ClusterSettings(
                setup.kind(),
                monitored,
                setup.isAutomatic ? automatic() : FailoverPolicy.manual(addresses(setup.noPromote::contains)),
                new Placement(dataCentres, List.of(), setup.isSameDcOnly));
        sim.log.commit(null, new Command.AddCluster(setMaster(master), null));
        sim.log.commit(null, new Command.ConfigureCluster(ALIAS, master, null, settings));
    }

    private List<HostPort> addresses(Predicate<Integer> number) {
        return sim.servers.all().stream()
                .filter(each -> number.test(each.index() + 1))
                .map(SimServer::address)
                .toList();
    }

    private FailoverPolicy automatic() {
        Setup setup = sim.setup;
        List<HostPort> noPromote = addresses(setup.noPromote::contains);
        FailoverPolicy policy = setup.requiredAcks == 0
                ? FailoverPolicy.asynchronous(setup.maxDataLossMillis, noPromote)
                : FailoverPolicy.lossless(
                        new FailoverPolicy.AckWait(setup.requiredAcks, SimServers.DAY_MILLIS), noPromote);
        return policy.withTiming(setup.timing)
                .withAcksFrom(setup.acksFrom)
                .withStrict(setup.isStrict)
                .withAutoRebuild(setup.isAutoRebuild);
    }

    public boolean configure(UnaryOperator<ClusterSettings> change) {
        ClusterSettings current = sim.cluster().settings().orElseThrow();
        return commit(new Command.ConfigureCluster(ALIAS, sim.master().address(), current, change.apply(current)));
    }

    private boolean place(UnaryOperator<Placement> change) {
        return configure(each ->
                new ClusterSettings(each.kind(), each.servers(), each.policy(), change.apply(each.placement())));
    }

    public void disableAutomaticFailover() {
        configure(settings -> settings.withPolicy(FailoverPolicy.manual(List.of())));
    }

    public void prefer(SimServer server) {
        place(each -> new Placement(each.dataCentres(), List.of(server.address()), each.isSameDcOnly()));
    }

    /** Commits the policy that the API would, and leaves the rest to the leader. */
    private boolean enableAutomaticFailover() {
        ClusterSettings next = sim.cluster().settings().orElseThrow().withPolicy(automatic());
        SetupCheck check = new SetupCheck(sim.cluster(), next, read());
        refusal = check.problems();
        return refusal.isEmpty() && configure(each -> next.withPolicy(check.policy()));
    }

    public ClusterView read() {
        Map<HostPort, Outcome<ServerStatus>> outcomes = probeAll();
        return Replicas.view(
                sim.cluster(),
                ClusterView.Basis.PREFLIGHT,
                sim.leader().ask(new Query.Names(sim.cluster(), Outcome.successes(outcomes))),
                outcomes,
                null);
    }

    private ProbeResult shown(SimServer server) {
        return read().actual(server.address());
    }

    private Map<HostPort, Outcome<ServerStatus>> probeAll() {
        Map<HostPort, Outcome<ServerStatus>> outcomes = new LinkedHashMap<>();
        sim.cluster()
                .servers()
                .forEach(address -> outcomes.put(address, probe(sim.leader(), sim.servers.get(address))));
        return outcomes;
    }

    private boolean rejoin(HostPort server) {
        refusal = RejoinCheck.blocker(sim.cluster(), read(), server).stream().toList();
        if (refusal.isEmpty()) {
            sim.safety.onStartedByOperator(sim.servers.get(server));
        }
        return refusal.isEmpty()
                && commit(new Command.Rejoin(ALIAS, server, sim.master().address()));
    }

    private boolean rebuild(List<String> words) {
        HostPort server = HostPort.parse(words.get(3));
        RebuildCheck check = new RebuildCheck(
                sim.cluster(),
                read(),
                server,
                new RebuildCheck.Options(
                        option(words, "--donor"),
                        null,
                        words.contains("--discard-errant"),
                        words.stream()
                                .dropWhile(word -> !word.equals("--discard-schema"))
                                .skip(1)
                                .limit(1)
                                .toList(),
                        0),
                new RebuildCheck.Site(
                        sim.log.state(),
                        sim.setup.hooksOn(sim.leader().index()),
                        each -> Outcome.ok(sim.rebuilds.facts(sim.servers.get(each))),
                        wallMillis()));
        refusal = check.blockers();
        refusal.forEach(blocker -> sim.trace("refused: " + blocker.text()));
        return refusal.isEmpty()
                && commit(new Command.BeginRebuild(ALIAS, server, sim.master().address(), check.plan(), wallMillis()));
    }

    /** The operator first makes sure of it, as the message demands. */
    private boolean declareStopped(SimServer server) {
        server.powerOff();
        Optional<String> refused = unsafeCheck(server.address()).refusalOfDeclaration();
        refused.ifPresent(reason -> sim.trace("refused: " + reason));
        return refused.isEmpty() && commit(new Command.DeclareStopped(ALIAS, server.address()));
    }

    private UnsafeCheck unsafeCheck(HostPort server) {
        return new UnsafeCheck(sim.cluster(), server, each -> Optional.of(read().actual(each)));
    }

    /**
     * Pauses automatic failover, or puts a server into maintenance.
     *
     * @param millis 0 resumes
     */
    public boolean pause(@Nullable SimServer server, long millis) {
        long now = wallMillis();
        sim.trace("the operator pauses " + (server == null ? "the cluster" : server) + " for " + millis + " ms");
        HostPort address = server == null ? null : server.address();
        return commit(new Command.Pause(ALIAS, address, millis == 0 ? 0 : now + millis, now, ""));
    }

    public void restore(byte[] backup) {
        sim.trace("the operator restores the group");
        mustTidy = true;
        sim.log.restore(backup);
    }

    // ---- command lines

    /** The command of the safe step, and then that of the last resort, as far as there are any. */
    public static List<String> commandsOf(Remedy remedy) {
        return Stream.of(
                        remedy.command(),
                        remedy.lastResort() == null ? "" : remedy.lastResort().command())
                .filter(command -> !command.isEmpty())
                .toList();
    }

    /**
     * Runs the first command that is accepted: of the worst condition first, and its safe step before its last resort.
     */
    public boolean follow(ClusterStatus status) {
        return worstFirst(status)
                .anyMatch(each -> runSafeCommand(each.remedy())
                        || (isUnconfirmedAfterRestore(each) ? confirmMaster() : takeLastResort(each.remedy())));
    }

    /** Takes the first safe step that changes something. That can be the start of a server. */
    public boolean followSafely(ClusterStatus status, Consumer<SimServer> start) {
        return worstFirst(status).map(ActiveCondition::remedy).anyMatch(remedy -> {
            List<SimServer> down = sim.servers.all().stream()
                    .filter(server -> shown(server).isDown())
                    .filter(server -> asksToStart(remedy, server))
                    .toList();
            if (down.isEmpty()) {
                return runSafeCommand(remedy);
            }
            sim.promises.beforeSafeStep(remedy);
            down.forEach(start);
            return true;
        });
    }

    private static Stream<ActiveCondition> worstFirst(ClusterStatus status) {
        return status.conditions().stream().sorted(Comparator.comparing(ActiveCondition::impact));
    }

    private boolean runSafeCommand(Remedy remedy) {
        if (isOneOf(remedy, Advice.reviewLoss(ALIAS)) || isAboutNeedlessRebuild(remedy)) {
            return run("heliograph acknowledge " + ALIAS);
        } else if (remedy.equals(Advice.AWAIT_APPLIER.or(Advice.abortToKeepMaster(ALIAS)))) {
            Reparent.Wait wait = sim.reparent().progress().waitingFor();
            return wait != null && unblockApplier(sim.servers.get(wait.server()));
        }

        return changesSomething(remedy.command())
                && !hasFailedToSave(remedy.command())
                && run(remedy.command(), () -> sim.promises.beforeSafeStep(remedy));
    }

    /** A server that needs a rebuild has another condition, which advises it. */
    private boolean isAboutNeedlessRebuild(Remedy remedy) {
        return sim.status().worst().severity() != Condition.Severity.CRITICAL
                && sim.servers.all().stream()
                        .anyMatch(
                                server -> isOneOf(remedy, Advice.repeatOrAcknowledgeRebuild(ALIAS, server.address())));
    }

    /** Returns false if the server's process list shows no lock. */
    private boolean unblockApplier(SimServer server) {
        if (!server.isApplierBlocked()) {
            return false;
        }
        intervene("ends the lock on " + server);
        server.setApplierBlocked(false);
        return true;
    }

    /** Whether this is a rebuild whose last run has told the operator that the errant transactions cannot be saved. */
    private boolean hasFailedToSave(String command) {
        Rebuild last = command.startsWith("heliograph rebuild ")
                ? sim.cluster()
                        .roles()
                        .of(HostPort.parse(command.split(" ")[3]))
                        .rebuild()
                : null;
        return last != null && last.lastStep().text().contains(DISCARD);
    }

    /** If the command is refused, does what the refusal says. */
    public boolean takeLastResort(Remedy remedy) {
        Remedy.LastResort last = remedy.lastResort();
        refusal = List.of();
        return last != null && (run(last.command(), () -> sim.promises.beforeLastResort(last)) || followRefusal());
    }

    /** Runs the first command that the last refusal names, and that is accepted. */
    public boolean followRefusal() {
        return refusal.stream().flatMap(blocker -> commandsOf(blocker.remedy()).stream()).toList().stream()
                .anyMatch(this::run);
    }

    private static boolean isUnconfirmedAfterRestore(ActiveCondition condition) {
        return condition.kind() == Condition.UNCONFIRMED_MASTER && condition.server() == null;
    }

    /** Returns false if the server's host says that it is running already. */
    private boolean start(SimServer server) {
        if (server.isRunning()) {
            return false;
        }
        intervene("starts " + server);
        server.restart(true);
        return true;
    }

    /** As the safe step says, starts the servers that are down, and compares the GTID positions. */
    private boolean confirmMaster() {
        sim.servers.all().stream().filter(server -> shown(server).isDown()).forEach(this::start);
        ClusterView view = read();
        // "cluster show" also lists a server that is recorded as incomplete
        List<HostPort> tops = sim.cluster().servers().stream()
                .filter(server -> view.actual(server).isReachable())
                .filter(server -> view.actual(server).source() == null || Replicas.isPromoted(view.actual(server)))
                .toList();
        Predicate<HostPort> isNewest = server -> tops.stream()
                .allMatch(other -> view.actual(server)
                        .server()
                        .executed()
                        .contains(view.actual(other).server().executed()));
        HostPort published = sim.cluster().master().address();
        // if the positions do not decide, the roles show which server the applications wrote to last
        HostPort newest = tops.stream()
                .max(Comparator.comparing(isNewest::test)
                        .thenComparing(server -> view.actual(server).writable())
                        .thenComparing(view::hasRunningReplica)
                        .thenComparing(published::equals))
                .orElse(published);
        // the runbook has this step, and the refusal of "publish" names it
        boolean needsAcceptance = sim.cluster().roles().of(newest).isIncomplete();
        return run("heliograph " + (needsAcceptance ? "unsafe accept-data " : "publish ") + ALIAS + " " + newest);
    }

    private static boolean changesSomething(String command) {
        return !command.isEmpty() && !READS.matcher(command).find();
    }

    /** Returns false if the command is refused, or only prints something. */
    public boolean run(String command) {
        return run(command, sim.promises::end);
    }

    private boolean run(String command, Runnable promise) {
        promise.run();
        boolean isAccepted = dispatch(command);
        if (!isAccepted) {
            sim.promises.end();
        }
        if (isAccepted
                && !command.equals("heliograph acknowledge " + ALIAS)
                && !command.startsWith("heliograph resume")
                && !command.endsWith(" --end")) {
            interventions++;
        }
        return isAccepted;
    }

    private boolean dispatch(String command) {
        if (!changesSomething(command) || sim.log.leader() == null) {
            return false;
        }
        sim.trace("$ " + command);
        Matcher mysql = MYSQL.matcher(command);
        if (mysql.matches()) {
            return execute(sim.servers.get(HostPort.parse(mysql.group(1) + ":" + mysql.group(2))), mysql.group(3));
        }
        List<String> words = List.of(command.split(" "));
        if (words.contains("release-failovers")) {
            return sim.status().awaitsFailoverLimit()
                    && commit(new Command.ReleaseFailovers(List.of(ALIAS), wallMillis()));
        }

        return switch (words.get(1)) {
            case "switchover", "failover" -> reparent(words);
            case "rebuild" -> rebuild(words);
            case "abort" -> {
                if (words.size() > 3) {
                    yield commit(new Command.AbortRebuild(ALIAS, HostPort.parse(words.get(3)), wallMillis()));
                }
                mustTidy |= sim.cluster().isReparenting();
                yield commit(new Command.AbortReparent(
                        ALIAS,
                        null,
                        wallMillis(),
                        sim.cluster().policy().timing().cooldownAfterAbortMillis()));
            }
            case "acknowledge" -> commit(new Command.Acknowledge(ALIAS, null));
            case "unsafe" ->
                words.get(2).equals("declare-stopped")
                        ? declareStopped(sim.servers.get(HostPort.parse(words.get(4))))
                        : acceptData(HostPort.parse(words.get(4)));
            case "maintenance" -> {
                if (!words.contains("--end")) {
                    throw new IllegalArgumentException("the operator does not know the command " + command);
                }
                yield commit(new Command.Pause(ALIAS, HostPort.parse(words.get(2)), 0, wallMillis(), ""));
            }
            case "rejoin" -> rejoin(HostPort.parse(words.get(3)));
            // the dry run for all clusters shows no other cluster here, so the operator goes ahead
            case "resume" -> commit(new Command.Pause(words.contains(ALIAS) ? ALIAS : "", null, 0, wallMillis(), ""));
            case "publish" -> {
                mustTidy = true;
                yield commit(setMaster(HostPort.parse(words.get(3))));
            }
            default ->
                switch (command.replace("heliograph cluster configure " + ALIAS + " ", "")) {
                    case "--auto-failover" -> enableAutomaticFailover();
                    case "--no-strict" ->
                        configure(each -> each.withPolicy(each.policy().withStrict(false)));
                    case "--no-same-dc-only" ->
                        place(each -> new Placement(each.dataCentres(), each.preferred(), false));
                    default -> throw new IllegalArgumentException("the operator does not know the command " + command);
                };
        };
    }

    /** The operator first makes the check that the advice demands. */
    private boolean acceptData(HostPort server) {
        if (sim.cluster().monitoring().orElseThrow().kind() == Monitoring.Kind.MYSQL) {
            ErrantRepair repair = new ErrantRepair(sim.cluster(), read(), server);
            if (repair.isNeeded() && repair.blocker().isEmpty()) {
                return reviewStatements(sim.servers.get(server), repair.gtids())
                        && commit(new Command.SetRoleState(
                                ALIAS, sim.cluster().revision().value(), repair.begun()));
            }
        }
        ActiveCondition worst = sim.status().worst();
        // a promoted server is ahead of the published one, and the message asks only whether its data is complete
        boolean isPromoted = worst.kind() == Condition.UNCONFIRMED_MASTER && Objects.equals(server, worst.server());
        boolean needsChecksums = !isPromoted && sim.cluster().roles().of(server).isDiverged();
        return (!needsChecksums || compareChecksums(sim.servers.get(server)))
                && (!unsafeCheck(server).hasDataToAccept() || commit(new Command.Acknowledge(ALIAS, server)));
    }

    /** Reads the statements that the dry run lists, and no others. Returns whether they are harmless. */
    private boolean reviewStatements(SimServer server, GtidSet listed) {
        sim.trace("the operator reads the statements " + listed + " of " + server);
        return server.missingOn(sim.master()).stream().map(server::gtidOf).noneMatch(listed::contains);
    }

    /** Checks the data, as {@link Advice#acceptData} says. Returns false if it differs, or if a server is down. */
    private boolean compareChecksums(SimServer server) {
        sim.trace("the operator compares the checksums of " + server + " and " + sim.master());
        return server.isRunning() && sim.master().isRunning() && !server.differsFrom(sim.master());
    }

    private static @Nullable HostPort option(List<String> words, String name) {
        return words.contains(name) ? HostPort.parse(words.get(words.indexOf(name) + 1)) : null;
    }

    /** Why the leader would refuse a failover or a rejoin now; empty if it would not, and for any other command. */
    public List<Blocker> dryRun(String command) {
        List<String> words = List.of(command.split(" "));
        if (command.startsWith("heliograph failover ")) {
            return preflight(words).blockers();
        }
        return command.startsWith("heliograph rejoin ")
                ? RejoinCheck.blocker(sim.cluster(), read(), HostPort.parse(words.get(3))).stream()
                        .toList()
                : List.of();
    }

    /** The API's checks, on the leader. Those that need further queries, such as for privileges, always pass. */
    public Preflight preflight(List<String> words) {
        SimNode node = sim.leader();
        RegisteredCluster cluster = sim.cluster();
        HostPort candidate = option(words, "--candidate");
        Preflight preflight = new Preflight(
                cluster,
                words.get(1).equals("failover")
                        ? Request.failover(candidate, words.contains("--force"), "")
                                .withSkipsHooks(words.contains("--skip-hooks"))
                        : Request.switchover(
                                candidate,
                                Arrays.stream(Blocker.Kind.values())
                                        .filter(kind -> words.contains(kind.text()))
                                        .collect(Collectors.toSet()),
                                ""),
                probeAll(),
                statuses -> node.ask(new Query.Names(cluster, statuses)),
                node.ask(new Query.Probes(List.of(ALIAS)))
                        .get(ALIAS)
                        .get(cluster.master().address()),
                wallMillis());
        if (words.get(1).equals("switchover") && preflight.blockers().isEmpty()) {
            preflight.checkPurged(sim.servers
                    .get(Objects.requireNonNull(preflight.candidate()))
                    .purged());
        }
        return preflight;
    }

    private boolean reparent(List<String> words) {
        Preflight preflight = preflight(words);
        refusal = preflight.blockers();
        if (!refusal.isEmpty()) {
            sim.trace("refused: " + refusal.stream().map(Blocker::text).toList());
            return false;
        }
        return commit(
                new Command.BeginReparent(ALIAS, sim.cluster().revision().value(), preflight.reparent(), wallMillis()));
    }

    private Outcome<ServerStatus> probe(SimNode node, SimServer server) {
        if (server.state() == SimServer.State.KILLED
                && sim.network.isConnected(Network.host(node), Network.host(server))) {
            return Outcome.refused();
        } else if (!node.reaches(server)) {
            return Outcome.failed(Outcome.State.UNREACHABLE, "no response");
        }
        return server.isOutOfConnections()
                ? Outcome.failed(Outcome.State.ERROR, "Too many connections")
                : Outcome.ok(server.status());
    }

    // ---- servers

    private boolean execute(SimServer server, String statement) {
        if (!server.isRunning()) {
            return false;
        }
        if (statement.equals("stop replica; reset replica all; set global read_only = 0")) {
            server.changeSource(null);
            makeWritable(server);
        } else if (statement.equals("kill " + server.lockHolder)) {
            server.setGlobalLock(false);
            return true;
        } else if (statement.equals("start replica sql_thread")) {
            sim.safety.onStartedByOperator(server);
            server.startApplier();
            return true;
        } else if (statement.equals("set global read_only = 0")) {
            makeWritable(server);
        } else if (statement.equals("set global read_only = 1")) {
            server.killClients();
            server.beginReadOnly();
            if (server.isReadOnlyPending()) {
                server.kill(); // the statement hangs, so the operator stops the server, as the status advises
            }
        } else if (statement.matches("set global rpl_semi_sync_(source|master)_enabled = 0")) {
            sim.safety.onSemiSyncOffByHand(server);
            server.setWaitsForAcks(false);
        } else {
            throw new IllegalArgumentException("the operator does not know the statement " + statement);
        }
        mustTidy = true;
        return true;
    }

    private void makeWritable(SimServer server) {
        server.setWritable();
        sim.safety.onWritableByHand(server);
        sim.safety.onSemiSyncOffByHand(server);
    }

    /** Promotes a replica without Heliograph, and without semi-sync. */
    public void promoteByHand(SimServer next, boolean repointsOthers) {
        if (!next.isRunning()
                || sim.cluster().roles().isOutOfService(next.address())
                || next.transactions().isEmpty()) {
            return;
        }
        sim.trace("the operator promotes " + next + (repointsOthers ? ", and repoints the others" : ""));
        mustTidy = true;
        next.changeSource(null);
        makeWritable(next);
        next.setWaitsForAcks(false);
        for (SimServer other : sim.servers.all()) {
            if (repointsOthers && other != next && other.isRunning() && other.source() != null) {
                other.changeSource(next);
                other.startReplication();
            }
        }
    }

    /** Ends pauses and maintenance, or else repairs the servers. Returns false if there was nothing to do. */
    public boolean repairServers() {
        SimServer master = sim.master();
        if (!shown(master).writable()) {
            return false;
        } else if (sim.status().conditions().stream().anyMatch(SimOperator::isUnconfirmedAfterRestore)) {
            return confirmMaster();
        }
        boolean hasRepaired = sim.log.state().pausedUntil() > wallMillis() && run("heliograph resume");
        hasRepaired |= sim.cluster().restrictions().pausedUntil(null) > wallMillis() && pause(null, 0);
        for (SimServer each : sim.servers.all()) {
            // a wall clock that was ahead, or a restored snapshot, has made it outlast its fault
            if (sim.cluster().isInMaintenance(each.address(), wallMillis())) {
                hasRepaired |= pause(each, 0);
            }
        }
        if (hasRepaired) {
            return true; // the leader gets its turn first
        }
        for (SimServer each : sim.servers.all()) {
            if (each != master
                    && master == sim.master()
                    && (followAdviceOn(each) || restoreOwnSettings(each, master))) {
                hasRepaired = true;
                sim.run(REPAIR_MILLIS);
            }
        }
        if (ownsSemiSync() && sim.setup.sendsAcks(1) && !shown(master).server().isSemiSyncMaster()) {
            intervene("enables semi-sync on " + master);
            master.setRequiredAcks(Math.max(1, sim.setup.requiredAcks));
            master.setWaitsForAcks(true);
            sim.run(REPAIR_MILLIS);
            hasRepaired = true;
        }
        return hasRepaired;
    }

    private void intervene(String action) {
        sim.trace("the operator " + action);
        sim.promises.end();
        interventions++;
    }

    /** Only lossless automatic failover maintains semi-sync. */
    private boolean ownsSemiSync() {
        return !sim.cluster().policy().isAutomatic()
                || (mustTidy && !sim.cluster().policy().isLossless());
    }

    /**
     * Discards errant transactions only after the product has said that it cannot save them. Returns false if the
     * operator must copy the data.
     */
    private boolean startRebuild(SimServer server) {

        String command = "heliograph rebuild " + ALIAS + " " + server.address();
        return run(hasFailedToSave(command) ? command + DISCARD : command)
                || (refusal.stream().anyMatch(blocker -> blocker.kind() == Blocker.Kind.ERRANT_TRANSACTIONS)
                        && run(command + DISCARD));
    }

    /**
     * Waits for a rebuild. Aborts it only if the status says that it is blocked, and the cause is a fault or the lack
     * of a donor.
     */
    private boolean superviseRebuild(SimServer server) {
        if (!sim.runUntil(
                        () -> sim.cluster()
                                .roles()
                                .runningRebuild(server.address())
                                .isEmpty(),
                        sim.rebuilds.copyMillis + 20_000)
                && sim.status().has(Condition.REBUILD_STALLED)) {
            Reparent.Wait wait = sim.cluster()
                    .roles()
                    .runningRebuild(server.address())
                    .orElseThrow()
                    .waitingFor();
            if (wait != null
                    && (!wait.name().equals(Blocker.Kind.WAITING.text())
                            || (shown(server).source() != null
                                    && !shown(server).server().isReplicating()))) {
                run("heliograph abort " + ALIAS + " " + server.address());
            }
        }
        return true;
    }

    /** Compares the safe steps with those that {@link Advice} makes, so that their wording does not matter. */
    private static boolean isOneOf(Remedy shown, Remedy... known) {
        return Stream.of(known).anyMatch(each -> each.withoutLastResort().equals(shown.withoutLastResort()));
    }

    private boolean asksToStart(Remedy remedy, SimServer server) {
        HostPort master = sim.cluster().master().address();
        return isOneOf(
                        remedy,
                        Advice.start(server.address()),
                        Advice.reconnectReplica(server.address(), master),
                        Advice.START_REPLICAS,
                        Advice.findNewestServer(ALIAS))
                || (server == sim.master()
                        && sim.cluster().servers().stream()
                                .anyMatch(replica -> isOneOf(remedy, Advice.startMasterFirst(replica, master))));
    }

    private boolean followAdviceOn(SimServer server) {
        if (sim.cluster().roles().runningRebuild(server.address()).isPresent()) {
            return superviseRebuild(server);
        }
        return worstFirst(sim.status())
                .filter(each -> server.address().equals(each.server()))
                .anyMatch(each -> perform(each.remedy(), server));
    }

    /** Takes the safe step, also if that is work on the server's host. The only last resort is a rebuild. */
    private boolean perform(Remedy remedy, SimServer server) {
        HostPort address = server.address();
        if (isRebuild(remedy.action())) {
            return replaceData(server);
        } else if (isOneOf(remedy, Advice.start(address)) && start(server)) {
            // the runbook dead-replica says to rebuild a server that does not start
            return !shown(server).isDown() || replaceData(server);
        } else if (isOneOf(remedy, Advice.repairApplier(ALIAS, address))) {
            intervene("starts the applier of " + server);
            server.startApplier();
            sim.run(REPAIR_MILLIS);
            return !shown(server).server().hasApplierError() || replaceData(server);
        } else if (remedy.lastResort() != null && isRebuild(remedy.lastResort().action())) {
            return replaceData(server);
        } else if (isOneOf(remedy, Advice.repairReceiver(address))) {
            intervene("starts the receiver of " + server);
            sim.safety.onStartedByOperator(server);
            server.startReceiver();
            return true;
        }
        return runSafeCommand(remedy);
    }

    private static boolean isRebuild(Remedy.@Nullable Action action) {
        return action != null && action.kind() == Remedy.Action.Kind.REBUILD;
    }

    /** If the command cannot do it, follows {@code docs/runbooks/errant-transactions.md#rebuild-manually}. */
    private boolean replaceData(SimServer server) {
        sim.safety.onAdvisedRebuild(server);
        if (sim.cluster().roles().runningRebuild(server.address()).isPresent()
                || (sim.setup.canRebuild && startRebuild(server))) {
            return superviseRebuild(server);
        }
        intervene("rebuilds " + server);
        sim.safety.onRebuild(server);
        server.rebuildFrom(sim.master());
        sim.erasures.onCopied(server);
        acceptData(server.address());
        attach(server);
        return true;
    }

    private void attach(SimServer server) {
        sim.safety.onStartedByOperator(server);
        String rejoin = "heliograph rejoin " + ALIAS + " " + server.address();
        if (!run(rejoin) && followRefusal()) {
            run(rejoin);
        }
    }

    /** Restores what Heliograph does not manage. {@link Liveness} lists this among its exemptions. */
    private boolean restoreOwnSettings(SimServer server, SimServer master) {
        boolean sendsAcks = sim.setup.sendsAcks(server.index() + 1);
        ClusterView view = read();
        ProbeResult replica = view.get(server.address());
        ServerStatus status = replica.server();
        if (!status.isReplicating()
                || !view.rootOf(server.address(), master.address()).equals(master.address())) {
            return false;
        } else if (mustTidy && sendsAcks && !master.address().equals(replica.source())) {
            intervene("detaches " + server);
            server.changeSource(null);
            attach(server);
            return true;
        } else if (ownsSemiSync() && (status.isSemiSyncMaster() || (sendsAcks && !status.isAcknowledging()))) {
            intervene("corrects semi-sync on " + server);
            server.setWaitsForAcks(false);
            server.stopReceiver();
            server.setSendsAcks(sendsAcks);
            server.startReceiver();
            return true;
        }
        return false;
    }
}
