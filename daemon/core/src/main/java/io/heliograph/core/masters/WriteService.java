package io.heliograph.core.masters;

import io.heliograph.command.Command;
import io.heliograph.command.Command.AddCluster;
import io.heliograph.command.Command.AliasedMaster;
import io.heliograph.command.Command.Attributed;
import io.heliograph.command.Command.BeginGroup;
import io.heliograph.command.Command.BeginReparent;
import io.heliograph.command.Command.ConfigureCluster;
import io.heliograph.command.Command.Pause;
import io.heliograph.command.Command.PromoteMaster;
import io.heliograph.command.Command.RaiseEpoch;
import io.heliograph.command.Command.RaiseLevel;
import io.heliograph.command.Command.SetAlias;
import io.heliograph.command.Command.SetDetectedMaster;
import io.heliograph.command.Command.SetMaster;
import io.heliograph.command.Command.SubmitMasters;
import io.heliograph.command.CommandCodec;
import io.heliograph.command.FormatLevel;
import io.heliograph.command.Master;
import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.Rebuild;
import io.heliograph.command.failover.Reparent;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.masters.AddressResolver.ResolvedAddresses;
import io.heliograph.core.masters.MasterAddresses.Purpose;
import io.heliograph.core.masters.MasterAddresses.Resolved;
import io.heliograph.fsm.AmbiguousAddressException;
import io.heliograph.fsm.ClusterRegistry;
import io.heliograph.fsm.CommandResult;
import io.heliograph.fsm.DesiredState;
import io.heliograph.fsm.MasterChange;
import io.heliograph.fsm.Refused;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.fsm.ResultCodec;
import io.heliograph.kv.Entry;
import io.heliograph.kv.Revision;
import io.heliograph.kv.WriteSet;
import io.heliograph.net.HostPort;
import io.heliograph.raft.CommitOutcome;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.ReplicatedLog;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns a write into a command, appends it to the log and waits until it is committed, and applied on this node. Works
 * on every node.
 *
 * <p>Addresses are resolved before the append, because applying a command must have the same result on every node.
 *
 * <p>The first write of a new group first appends {@link BeginGroup}. It has the group's number, which distinguishes it
 * from other groups of the same name, and an epoch above the highest in its stores: otherwise the revisions of an
 * earlier group would fence it. A group restored from a snapshot always takes a new epoch, because another group may
 * have been restored from the same snapshot.
 *
 * <p>Threads: any. Every call but {@link #commit} blocks, for at most the request timeout and a few times
 * {@link MasterAddresses#TIMEOUT}.
 */
public final class WriteService {

    private static final Duration PAUSE = Duration.ofMillis(50);
    private static final Duration MAX_BATCH_WAIT = Duration.ofMillis(100);

    private static final Logger LOG = LoggerFactory.getLogger(WriteService.class);

    /** All commands of a request have the same stamp, so that none supersedes another. */
    private record Request(Origin origin, long stamp) {}

    private final ReplicatedLog log;
    private final Supplier<ReplicatedState> state;
    private final LongSupplier storesHighestEpoch;
    private final AddressResolver resolver;
    private final InstantSource clock;
    private final String prefix;
    private final Duration timeout;
    private final FormatLevel.Support formats;
    private final MasterAddresses addresses;
    private final CommandBatcher batcher;
    private final GroupClock groupClock;

    /** The request that this thread is serving; see {@link #onBehalfOf}. */
    @SuppressWarnings("ThreadLocalUsage") // one instance for each node
    private final ThreadLocal<@Nullable Request> request = new ThreadLocal<>();

    private final Object epochLock = new Object();
    /** The term in which this node made sure that the group has its epoch. */
    private volatile long epochCheckedInTerm = -1;

    /**
     * @param storesHighestEpoch reads the highest epoch in the stores of the group, 0 for none
     * @param prefix key prefix of masters
     * @param timeout time to commit one command
     * @param formats gives the level of each command; a command above the level of the group is rejected
     */
    public WriteService(
            ReplicatedLog log,
            Supplier<ReplicatedState> state,
            LongSupplier storesHighestEpoch,
            AddressResolver resolver,
            InstantSource clock,
            String prefix,
            Duration timeout,
            FormatLevel.Support formats) {
        this.log = log;
        this.state = state;
        this.storesHighestEpoch = storesHighestEpoch;
        this.resolver = resolver;
        this.clock = clock;
        this.prefix = prefix;
        this.timeout = timeout;
        this.formats = formats;
        this.addresses = new MasterAddresses(log, state, resolver);
        this.batcher = new CommandBatcher(MAX_BATCH_WAIT, entry -> log.append(entry, timeout));
        this.groupClock = new GroupClock(log, state, clock.instant(), System::nanoTime);
    }

    public GroupClock groupClock() {
        return groupClock;
    }

    /**
     * Runs a caller's write. Each command that it appends on this thread is rejected if it would undo a write that was
     * requested later. That needs format level 2.
     */
    public WriteOutcome onBehalfOf(Origin origin, Supplier<WriteOutcome> write) {
        request.set(new Request(origin, origin.stampOn(groupClock)));
        try {
            return write.get();
        } finally {
            request.remove();
        }
    }

    /**
     * Orders a request that appends no command of its own among the others, as {@link #onBehalfOf} does.
     *
     * @return empty if the request may proceed
     */
    public Optional<WriteOutcome> claim(Intent intent) {
        return isStamping()
                ? Optional.of(append(new Command.Barrier(), intent))
                        .filter(outcome -> !(outcome instanceof WriteOutcome.Committed))
                : Optional.empty();
    }

    private boolean isStamping() {
        return state.get().level() >= Command.Stamped.LEVEL;
    }

    /**
     * Registers a cluster. The master of a registered cluster is never changed.
     *
     * @param unresolvedOk whether to accept a master whose host cannot be resolved
     * @param settings of a new cluster; null to leave it unmonitored
     * @throws IllegalArgumentException if alias or master cannot be stored
     */
    public WriteOutcome add(String alias, HostPort master, boolean unresolvedOk, @Nullable ClusterSettings settings) {
        Resolved resolved = resolve(alias, master, Purpose.REQUEST).join();
        SetMaster command = new SetMaster(alias, prefix, resolved.masters().get(0), null, true, "", clock.millis(), 0);
        return (unresolvedOk ? Optional.<WriteOutcome>empty() : checkNew(alias, master, resolved))
                .orElseGet(() -> warn(resolved, append(new AddCluster(command, settings))));
    }

    /** The outcome of a request that leaves this cluster as it is. Appends nothing, and does not block. */
    public WriteOutcome.Committed unchanged(RegisteredCluster cluster) {
        List<Entry> entries =
                state.get().desired().get(cluster.head()).map(WriteSet::entries).orElse(List.of());
        CommandResult.Done done = new CommandResult.Done(cluster.revision(), false, entries);
        return new WriteOutcome.Committed(
                done.revision(),
                false,
                entries,
                List.of(),
                heads(done, state.get().lastIndex()),
                List.of());
    }

    /** Rejects a new cluster whose master cannot be resolved: its name is probably mistyped. */
    private Optional<WriteOutcome> checkNew(String alias, HostPort master, Resolved resolved) {
        if (!resolved.hasUnresolved()) {
            return Optional.empty();
        }
        WriteOutcome unresolved = new WriteOutcome.Refused(
                "the host " + master.host()
                        + " cannot be resolved to an address that other machines can use; check its name and /etc/hosts, or, if clients can resolve it, use heliograph cluster add --unresolved-ok");
        return catchUp()
                .or(() -> state.get().clusters().get(alias).isPresent() ? Optional.empty() : Optional.of(unresolved));
    }

    /**
     * Returns the alias of the cluster that a failover tool refers to. orchestrator passes the address of the old
     * master for a cluster that has no alias there, and may repeat the call after the failover.
     *
     * @throws AmbiguousAddressException if the address matches several clusters; so does every method that takes a hint
     */
    public String aliasOf(String given, HostPort next) {
        if (!isAddress(given)) {
            return state.get().clusters().formerAliases().current(given).orElse(given);
        }
        return state.get()
                .clusters()
                .ofMaster(given)
                .map(RegisteredCluster::alias)
                .orElseGet(() -> aliasAfterChange(given, next));
    }

    private String aliasAfterChange(String from, HostPort to) {
        Stream<String> changed = state.get().history().all().stream()
                .filter(change -> state.get().clusters().get(change.alias()).isPresent())
                .filter(change ->
                        change.from().toString().equals(from) && change.to().equals(canonical(to, change.alias())))
                .map(MasterChange::alias);
        return AmbiguousAddressException.only(from, changed).orElse(from);
    }

    private boolean isAddress(String given) {
        return given.contains(":") && state.get().clusters().named(given).isEmpty();
    }

    /** Returns the published address of the cluster's master if {@code address} is another name for it. */
    private HostPort canonical(HostPort address, String alias) {
        return state.get()
                .clusters()
                .get(alias)
                .flatMap(cluster -> findServer(address, List.of(cluster.master().address())))
                .orElse(address);
    }

    /**
     * Finds the server that has this address, possibly under another name. Blocks for at most
     * {@link MasterAddresses#TIMEOUT}.
     */
    public Optional<HostPort> findServer(HostPort address, List<HostPort> servers) {
        List<HostPort> samePort =
                servers.stream().filter(each -> each.port() == address.port()).toList();
        Optional<HostPort> sameName = samePort.stream()
                .filter(each -> withoutDot(each.host()).equalsIgnoreCase(withoutDot(address.host())))
                .findFirst();
        if (sameName.isPresent() || samePort.isEmpty()) {
            return sameName;
        }
        Map<String, Optional<ResolvedAddresses>> found = resolver.resolve(
                Stream.concat(samePort.stream(), Stream.of(address))
                        .map(HostPort::host)
                        .toList(),
                MasterAddresses.TIMEOUT);
        Optional<ResolvedAddresses> own = found.getOrDefault(address.host(), Optional.empty())
                .filter(each -> !each.equals(ResolvedAddresses.NONE));
        return samePort.stream()
                .filter(each -> own.isPresent() && own.equals(found.get(each.host())))
                .findFirst();
    }

    /**
     * Finds a cluster that has this server as its master or monitors it, by host name or IP address. Blocks for at most
     * {@link MasterAddresses#TIMEOUT}; a host that is not resolved by then is compared by name only.
     *
     * @param own the result is empty if the server also belongs to this cluster
     * @param others the aliases to search
     */
    public Optional<String> findOtherOwner(String own, HostPort server, Predicate<String> others) {
        ClusterRegistry clusters = state.get().clusters();
        if (clusters.get(own).stream()
                .flatMap(cluster -> hostsOf(cluster, server.port()))
                .anyMatch(server.host()::equals)) {
            return Optional.empty();
        }
        // the addresses of masters are in the state, which saves a lookup for each cluster that is not monitored
        Stream<String> monitored = clusters.monitored().stream().flatMap(cluster -> hostsOf(cluster, server.port()));
        Map<String, Optional<ResolvedAddresses>> resolved = resolver.resolve(
                Stream.concat(Stream.of(server.host()), monitored).toList(), MasterAddresses.TIMEOUT);
        Function<String, Stream<String>> names = host -> Stream.concat(
                Stream.of(withoutDot(host).toLowerCase(Locale.ROOT)),
                resolved.getOrDefault(host, Optional.empty()).stream().flatMap(at -> Stream.of(at.ipv4(), at.ipv6())));
        List<String> wanted =
                names.apply(server.host()).filter(name -> !name.isEmpty()).toList();
        Stream<RegisteredCluster> byMaster = Stream.concat(
                        wanted.stream(),
                        resolved.keySet().stream()
                                .filter(host -> names.apply(host).anyMatch(wanted::contains)))
                .flatMap(host -> clusters.withMasterOn(host, server.port()));
        List<String> owners = Stream.concat(byMaster, clusters.monitored().stream())
                .filter(cluster ->
                        hostsOf(cluster, server.port()).flatMap(names).anyMatch(wanted::contains))
                .map(RegisteredCluster::alias)
                .sorted()
                .toList();
        return owners.contains(own)
                ? Optional.empty()
                : owners.stream().filter(others).findFirst();
    }

    /** The hosts of a cluster's servers with this port, and the published IP addresses if the master is one of them. */
    private static Stream<String> hostsOf(RegisteredCluster cluster, int port) {
        Master master = cluster.master();
        return Stream.concat(
                        master.address().port() == port
                                ? Stream.of(master.address().host(), master.ipv4(), master.ipv6())
                                : Stream.of(),
                        cluster.monitoring().stream()
                                .flatMap(monitoring -> monitoring.servers().stream())
                                .filter(each -> each.port() == port)
                                .map(HostPort::host))
                .filter(host -> !host.isEmpty());
    }

    /** A fully qualified domain name may end with a dot. */
    private static String withoutDot(String host) {
        return host.endsWith(".") ? host.substring(0, host.length() - 1) : host;
    }

    /**
     * Publishes the master of a cluster, without probing it.
     *
     * @param given alias of the cluster, or its master's address; see {@link #aliasOf}
     * @param register whether to register the cluster if its alias is new; {@code expected} is ignored then
     * @param expected the write is rejected unless this is the current master; null skips the check
     * @param generation see {@link SetMaster#generation}; 0 for none
     * @param by the caller, for the history; may be empty
     * @throws IllegalArgumentException if alias, master or reason cannot be stored
     */
    public WriteOutcome publish(
            String given,
            HostPort master,
            boolean register,
            @Nullable HostPort expected,
            long generation,
            String reason,
            String by) {
        Command.checkAlias(given);
        // a cluster that this node does not know yet must not get a second name
        Optional<WriteOutcome> failure = isAddress(given) ? catchUp() : Optional.empty();
        if (failure.isPresent()) {
            return failure.get();
        }
        String alias = aliasOf(given, master);
        HostPort current = expected == null ? null : canonical(expected, alias);
        Resolved resolved = resolve(alias, master, Purpose.CHANGE_OF_MASTER).join();
        Optional<WriteOutcome> rejection = register ? checkNew(alias, master, resolved) : Optional.empty();
        if (rejection.isPresent()) {
            return rejection.get();
        }
        SetMaster command = new SetMaster(
                alias, prefix, resolved.masters().get(0), current, register, reason, clock.millis(), generation);
        WriteOutcome outcome = append(command, by);
        boolean isSame = outcome instanceof WriteOutcome.Committed done && !done.changed();
        return isSame
                ? refreshAddresses(List.of(alias))
                        .filter(WriteOutcome.Committed.class::isInstance)
                        .orElse(outcome)
                : warn(resolved, outcome);
    }

    /**
     * Republishes those masters whose host names the nodes now resolve to other IP addresses. Appends nothing if there
     * are none.
     *
     * @return empty if nothing has changed
     */
    public Optional<WriteOutcome> refreshAddresses(Collection<String> aliases) {
        List<AliasedMaster> changed = new ArrayList<>();
        addresses
                .refresh(aliases.stream()
                        .flatMap(alias -> state.get().clusters().get(alias).stream())
                        .toList())
                .forEach((alias, master) -> {
                    LOG.info(
                            "The address of {}, master of {}, has changed to {}",
                            master.address(),
                            alias,
                            ResolvedAddresses.of(master));
                    changed.add(new AliasedMaster(alias, master));
                });
        return changed.isEmpty() ? Optional.empty() : Optional.of(submitResolved(changed));
    }

    /**
     * One line for the status if this node resolves a master to a suspect address; as of {@link #refreshAddresses}.
     * Does not block.
     */
    public Optional<ActiveCondition> addressWarning() {
        return addresses.warning();
    }

    private CompletableFuture<Resolved> resolve(String alias, HostPort address, Purpose purpose) {
        Master published = state.get()
                .clusters()
                .get(alias)
                .map(RegisteredCluster::master)
                .filter(master -> master.address().equals(address))
                .orElse(new Master(address, "", ""));
        return addresses.resolve(List.of(published), purpose);
    }

    private static WriteOutcome warn(Resolved resolved, WriteOutcome outcome) {
        if (!(outcome instanceof WriteOutcome.Committed done) || !done.changed()) {
            return outcome;
        }
        resolved.warnings().forEach(warning -> LOG.warn("{}", warning));
        return done.with(resolved.warnings());
    }

    /**
     * The alias of the cluster with this alias, name or master. Returns an unknown hint as it is, for the state machine
     * to reject.
     */
    public String aliasOfHint(String hint) {
        return state.get().clusters().find(hint).map(RegisteredCluster::alias).orElse(hint);
    }

    /** Gives a cluster another alias. See {@link SetAlias} for the keys of the old one. */
    public WriteOutcome rename(String alias, String to) {
        Optional<String> oldHead = state.get().clusters().get(alias).map(RegisteredCluster::head);
        WriteOutcome outcome = append(new SetAlias(alias, to, prefix, clock.millis()));
        if (outcome instanceof WriteOutcome.Committed done
                && done.changed()
                && state.get().level() < FormatLevel.FORMER_ALIASES) {
            oldHead.ifPresent(head -> LOG.warn(
                    "Alias changed to {}; at format level 1, the key {} no longer follows the master", to, head));
        }
        return outcome;
    }

    /**
     * Removes a cluster. An alias that is not registered is no error, and can still have keys to delete.
     */
    public WriteOutcome remove(String alias, boolean deletesKeys) {
        WriteOutcome outcome =
                append(deletesKeys ? new Command.DeleteCluster(alias) : new Command.RemoveCluster(alias));
        if (!(outcome instanceof WriteOutcome.Refused refused)
                || refused.reason() != CommandResult.Reason.UNKNOWN_CLUSTER) {
            return outcome;
        }
        String head = state.get().clusters().formerAliases().headOf(alias).orElse(prefix + "/" + alias);
        // a plain entry has only one key
        return deletesKeys
                        && state.get()
                                .desired()
                                .get(head)
                                .filter(set -> set.keys().size() > 1)
                                .isPresent()
                ? append(new Command.DeleteEntry(head))
                : WriteOutcome.Committed.UNCHANGED;
    }

    /**
     * Publishes the master of one cluster again.
     *
     * @param hint the cluster's alias, its name, or its master's {@code host:port}
     */
    public WriteOutcome submit(String hint) {
        return submit(hint, clusters -> clusters.find(hint));
    }

    /** As {@link #submit(String)}, but a cluster cannot be named by its master. */
    public WriteOutcome submitAlias(String alias) {
        return submit(alias, clusters -> clusters.named(alias));
    }

    private WriteOutcome submit(String name, Function<ClusterRegistry, Optional<RegisteredCluster>> find) {
        return catchUp()
                .orElseGet(() -> find.apply(state.get().clusters())
                        .map(cluster -> submit(List.of(cluster)))
                        .orElseGet(() -> new WriteOutcome.Refused(
                                CommandResult.Reason.UNKNOWN_CLUSTER,
                                "no cluster has the alias '" + name + "'",
                                null)));
    }

    /** Publishes the masters of all clusters again. */
    public WriteOutcome submitAll() {
        return catchUp()
                .orElseGet(() -> submit(List.copyOf(state.get().clusters().all())));
    }

    /**
     * Waits until this node has applied every entry that was committed before: the write depends on its state.
     *
     * @return empty on success
     */
    public Optional<WriteOutcome> catchUp() {
        CommitOutcome outcome =
                log.append(CommandCodec.encode(new Command.Barrier()), timeout).join();
        if (outcome instanceof CommitOutcome.Committed committed && state.get().lastIndex() >= committed.index()) {
            return Optional.empty();
        }
        return Optional.of(new WriteOutcome.Unavailable(
                outcome instanceof CommitOutcome.Rejected rejected
                        ? rejected.message()
                        : "no majority responded within " + timeout.toMillis() + " ms; see heliograph status"));
    }

    /**
     * Waits until this node has applied what the leader knows to be committed. Appends nothing. If that leader fails,
     * it asks the next one as soon as it is elected.
     *
     * @return empty on success
     */
    public Optional<WriteOutcome> followLeader() {
        long end = System.nanoTime() + timeout.toNanos();
        CompletableFuture<Boolean> attempt = CompletableFuture.completedFuture(false);
        long askedInTerm = -1;
        do {
            long term = log.status().term();
            if (term != askedInTerm || !attempt.getNow(true)) {
                askedInTerm = term;
                attempt = log.catchUp(timeout).handle((index, failure) -> failure == null);
            }
            if (attempt.copy()
                    .completeOnTimeout(false, PAUSE.toMillis(), TimeUnit.MILLISECONDS)
                    .join()) {
                return Optional.empty();
            } else if (!attempt.getNow(true)) {
                LockSupport.parkNanos(PAUSE.toNanos());
            }
        } while (System.nanoTime() - end < 0);
        return Optional.of(new WriteOutcome.Unavailable("this node cannot reach a leader; see heliograph status"));
    }

    private WriteOutcome submit(List<RegisteredCluster> clusters) {
        Resolved resolved = addresses
                .resolve(clusters.stream().map(RegisteredCluster::master).toList(), Purpose.REQUEST)
                .join();
        List<AliasedMaster> masters = IntStream.range(0, clusters.size())
                .mapToObj(i -> new AliasedMaster(
                        clusters.get(i).alias(), resolved.masters().get(i)))
                .toList();
        return warn(resolved, submitResolved(masters));
    }

    private WriteOutcome submitResolved(List<AliasedMaster> masters) {
        Revision revision = Revision.NONE;
        List<Entry> entries = new ArrayList<>();
        Map<String, Revision> heads = new LinkedHashMap<>();
        for (int from = 0; from < masters.size(); from += Command.MAX_SUBMIT) {
            int to = Math.min(masters.size(), from + Command.MAX_SUBMIT);
            WriteOutcome outcome = append(new SubmitMasters(prefix, masters.subList(from, to), clock.millis()));
            if (!(outcome instanceof WriteOutcome.Committed committed)) {
                return from == 0
                        ? outcome
                        : new WriteOutcome.Unknown("only the first " + from + " of " + masters.size()
                                + " masters were certainly published");
            }
            revision = committed.revision();
            entries.addAll(committed.entries());
            heads.putAll(committed.heads());
        }
        return new WriteOutcome.Committed(revision, !entries.isEmpty(), entries, List.of(), heads, List.of());
    }

    /**
     * As {@link ConfigureCluster}.
     *
     * @param cluster the state that the new settings were checked against
     */
    public WriteOutcome configure(RegisteredCluster cluster, @Nullable ClusterSettings next) {
        return append(new ConfigureCluster(
                cluster.alias(), cluster.master().address(), cluster.settings().orElse(null), next));
    }

    /**
     * As {@link BeginReparent}.
     *
     * @param by the caller, for the history; may be empty
     */
    public WriteOutcome beginReparent(String alias, long revision, Reparent reparent, String by) {
        return append(new BeginReparent(alias, revision, reparent, clock.millis()), by);
    }

    /**
     * Returns the command that aborts the running reparent.
     *
     * @param expected see {@link Command.AbortReparent#expected}
     */
    public Command abortCommand(String alias, Command.AbortReparent.@Nullable Expected expected) {
        FailoverPolicy policy =
                state.get().clusters().get(alias).map(RegisteredCluster::policy).orElse(FailoverPolicy.NONE);
        return new Command.AbortReparent(
                alias, expected, clock.millis(), policy.timing().cooldownAfterAbortMillis());
    }

    /**
     * Commits {@link Command.BeginRebuild}, which is rejected unless the cluster still has the master that was checked.
     */
    public WriteOutcome beginRebuild(RegisteredCluster checked, HostPort server, Rebuild.Plan plan, String by) {
        return append(
                new Command.BeginRebuild(
                        checked.alias(), server, checked.master().address(), plan, clock.millis()),
                by);
    }

    /** Returns the command that ends the rebuild of a server. */
    public Command abortRebuildCommand(String alias, HostPort server) {
        return new Command.AbortRebuild(alias, server, clock.millis());
    }

    /**
     * Returns the command that begins or ends a pause of automatic failover, or the maintenance of a server.
     *
     * @param alias empty for all clusters
     * @param server in maintenance; null for the cluster
     * @param time zero ends it
     */
    public Command.Pause pauseCommand(String alias, @Nullable HostPort server, Duration time, String reason) {
        long now = clock.millis();
        return new Pause(alias, server, time.isZero() ? 0 : now + time.toMillis(), now, reason);
    }

    /**
     * Appends a command of the controller, without holding a thread while it waits for DNS or for the quorum. If the
     * command publishes a master, the key prefix and the IP addresses are filled in first.
     *
     * @param executor runs the checks before the append, which block only in a new or restored group, and during an
     *     upgrade
     */
    public CompletableFuture<WriteOutcome> commit(Command command, Executor executor) {
        if (command instanceof PromoteMaster promote) {
            return commitResolved(
                    promote.command(),
                    set -> new PromoteMaster(
                            promote.reparent(),
                            set,
                            promote.roles(),
                            promote.hasOldMasterReturned(),
                            promote.steps(),
                            promote.cooldownMillis(),
                            promote.process(),
                            promote.outcome()),
                    executor);
        }
        return command instanceof SetDetectedMaster detected
                ? commitResolved(detected.command(), set -> new SetDetectedMaster(set, detected.revision()), executor)
                : CompletableFuture.completedFuture(command).thenComposeAsync(this::startAppend, executor);
    }

    private CompletableFuture<WriteOutcome> commitResolved(
            SetMaster set, Function<SetMaster, Command> command, Executor executor) {
        return resolve(set.alias(), set.master().address(), Purpose.CHANGE_OF_MASTER)
                .thenComposeAsync(
                        resolved -> {
                            Master master = resolved.masters().get(0);
                            SetMaster filled = new SetMaster(
                                    set.alias(), prefix, master, null, false, set.reason(), set.decidedAt(), 0);
                            return startAppend(stampIfNewMaster(command.apply(filled), filled))
                                    .thenApply(outcome -> warn(resolved, outcome));
                        },
                        executor);
    }

    /** A request from before a failover must not undo it. */
    private Command stampIfNewMaster(Command command, SetMaster set) {
        boolean isNew = state.get()
                .clusters()
                .get(set.alias())
                .filter(cluster ->
                        !cluster.master().address().equals(set.master().address()))
                .isPresent();
        return isNew && isStamping() ? Intent.of(command).orElseThrow().stamp(groupClock.now(), command) : command;
    }

    /** Raises the epoch to at least this one and gives all write sets a revision of it. */
    public WriteOutcome raiseEpoch(long atLeast) {
        return appendNow(new RaiseEpoch(atLeast));
    }

    /** Raises the format level, after all members said that they can read it. */
    public WriteOutcome raiseLevel(int level) {
        return appendNow(new RaiseLevel(level));
    }

    /** Ends the migration from the draft format. The group must have the level of that command. */
    public WriteOutcome finishMigration() {
        return appendNow(new Command.FinishMigration());
    }

    /** Appends a command that needs no key prefix, IP addresses or time of this node. */
    public WriteOutcome append(Command command) {
        return Intent.of(command)
                .map(intent -> append(command, intent))
                .orElseGet(() -> startAppend(command).join());
    }

    private WriteOutcome append(Command command, Intent intent) {
        // a node that has just started, or was cut off, may not know the level yet
        Optional<WriteOutcome> failure = isStamping() || log.status().hasQuorum() ? Optional.empty() : catchUp();
        if (failure.isPresent()) {
            return failure.get();
        }
        Request served = request.get();
        if (served == null || !isStamping()) {
            return startAppend(command).join();
        }
        WriteOutcome outcome =
                startAppend(intent.stamp(served.stamp(), command)).join();
        if (outcome instanceof WriteOutcome.Refused refused
                && refused.reason() == CommandResult.Reason.SUPERSEDED
                && served.origin().isRacing()) {
            request.set(new Request(served.origin(), groupClock.now()));
            return append(command, intent);
        }
        return outcome;
    }

    /**
     * As {@link #append(Command)}.
     *
     * @param by the caller, for the history; may be empty
     */
    public WriteOutcome append(Command command, String by) {
        return append(by.isEmpty() ? command : new Attributed(by, command));
    }

    private CompletableFuture<WriteOutcome> startAppend(Command command) {
        return beginGroup()
                .or(() -> checkLevel(command))
                .map(CompletableFuture::completedFuture)
                .orElseGet(() -> batcher.append(command).thenApply(this::outcomeOf));
    }

    /** Rejects a command that a member could not read: that member would stop. */
    private Optional<WriteOutcome> checkLevel(Command command) {
        if (state.get().level() >= formats.highest()) {
            return Optional.empty();
        }
        int needed = formats.levelOf(command);
        if (needed <= state.get().level()) {
            return Optional.empty();
        }
        Optional<WriteOutcome> failure = catchUp();
        if (failure.isPresent() || needed <= state.get().level()) {
            return failure;
        }
        return Optional.of(
                new WriteOutcome.Unavailable("this needs format level " + needed + ", and the group has level "
                        + state.get().level() + " until all members run a version that knows it (heliograph status)"));
    }

    /**
     * Appends {@link BeginGroup} if the group has not written yet.
     *
     * @return empty if the write can proceed
     */
    private Optional<WriteOutcome> beginGroup() {
        long term = log.status().term();
        if (!mustBeginGroup(term)) {
            return Optional.empty();
        }
        // the state may look new only because this node has not applied all entries yet
        Optional<WriteOutcome> failure = catchUp();
        if (failure.isPresent() || !mustBeginGroup(term)) {
            return failure;
        }
        if (!isSoon(
                () -> state.get().isRestored()
                        || voteless().isEmpty()
                        || 2 * voteless().size() < log.members().size(),
                timeout)) {
            return Optional.of(new WriteOutcome.Unavailable(
                    "the new group accepts writes when a majority of its members has a vote; without one: "
                            + String.join(", ", voteless())));
        }
        synchronized (epochLock) {
            if (!mustBeginGroup(term)) {
                return Optional.empty();
            }
            WriteOutcome outcome = appendNow(new BeginGroup(firstEpoch(storesHighestEpoch.getAsLong()), log.group()));
            if (outcome instanceof WriteOutcome.Unknown unknown) {
                // the write itself was certainly not appended
                return Optional.of(new WriteOutcome.Unavailable(unknown.message()));
            }
            if (!(outcome instanceof WriteOutcome.Committed)) {
                return Optional.of(outcome);
            }
            epochCheckedInTerm = term;
            return Optional.empty();
        }
    }

    private List<String> voteless() {
        return log.members().stream()
                .filter(member -> !member.voting())
                .map(GroupMember::id)
                .toList();
    }

    private static boolean isSoon(BooleanSupplier condition, Duration limit) {
        long end = System.nanoTime() + limit.toNanos();
        while (!condition.getAsBoolean() && System.nanoTime() < end) {
            LockSupport.parkNanos(PAUSE.toNanos());
        }
        return condition.getAsBoolean();
    }

    private boolean mustBeginGroup(long term) {
        ReplicatedState now = state.get();
        return epochCheckedInTerm != term && (now.isRestored() || now.group() == 0);
    }

    /**
     * @param highest highest epoch in the stores
     */
    private long firstEpoch(long highest) {
        ReplicatedState now = state.get();
        if (highest >= Revision.MAX_EPOCH) {
            LOG.warn("A store has the highest possible epoch, {}: no write can be newer than its content", highest);
            return Revision.MAX_EPOCH;
        }
        if (now.isRestored()) {
            long next = Math.min(Math.max(highest, now.epoch()) + 1, Revision.MAX_EPOCH);
            LOG.info("Group restored from a snapshot; highest epoch in the stores {}, new epoch {}", highest, next);
            return next;
        }
        if (highest < now.epoch()) {
            return now.epoch();
        }
        LOG.info("Stores hold epoch {} of an earlier group; new epoch {}", highest, highest + 1);
        return highest + 1;
    }

    private WriteOutcome appendNow(Command command) {
        return outcomeOf(log.append(CommandCodec.encode(command), timeout).join());
    }

    private WriteOutcome outcomeOf(CommitOutcome outcome) {
        if (outcome instanceof CommitOutcome.Committed committed) {
            CommandResult result = ResultCodec.decode(committed.result().bytes());
            if (result instanceof CommandResult.Done done) {
                return new WriteOutcome.Committed(
                        done.revision(),
                        done.changed(),
                        done.entries(),
                        done.deleted(),
                        heads(done, committed.index()),
                        List.of());
            }
            Refused refused = (Refused) result;
            return new WriteOutcome.Refused(refused.reason(), refused.message(), refused.actual());
        }
        if (outcome instanceof CommitOutcome.Rejected rejected) {
            return new WriteOutcome.Unavailable(rejected.message());
        }
        return new WriteOutcome.Unknown(((CommitOutcome.Unknown) outcome).cause());
    }

    /**
     * The write sets of a command, head key to revision: the command's own, or the older one of a write set that the
     * command left as it was.
     */
    private Map<String, Revision> heads(CommandResult.Done done, long index) {
        DesiredState desired = state.get().desired();
        // a node that could not apply the entry in time knows no write set of it: no store counts as delivered
        boolean isApplied = state.get().lastIndex() >= index;
        Map<String, Revision> heads = new LinkedHashMap<>();
        Stream.concat(done.entries().stream().map(Entry::key), done.deleted().stream())
                .forEach(key -> {
                    if (isApplied) {
                        desired.get(key).ifPresent(set -> {
                            boolean isOlder = done.revision().isNewerThan(set.revision());
                            heads.put(set.head(), isOlder ? set.revision() : done.revision());
                        });
                    } else {
                        heads.put(key, done.revision());
                    }
                });
        return heads;
    }
}
