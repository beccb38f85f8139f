package io.heliograph.daemon.masters;

import io.heliograph.command.AccessToken;
import io.heliograph.command.Command;
import io.heliograph.command.Command.AliasedMaster;
import io.heliograph.command.Command.Attributed;
import io.heliograph.command.Command.BeginGroup;
import io.heliograph.command.Command.BeginMove;
import io.heliograph.command.Command.BlankMaster;
import io.heliograph.command.Command.CreateToken;
import io.heliograph.command.Command.DeleteCluster;
import io.heliograph.command.Command.DeleteEntry;
import io.heliograph.command.Command.EndMove;
import io.heliograph.command.Command.ForgetCluster;
import io.heliograph.command.Command.OpenMaster;
import io.heliograph.command.Command.Pause;
import io.heliograph.command.Command.Prefer;
import io.heliograph.command.Command.PutEntry;
import io.heliograph.command.Command.RaiseEpoch;
import io.heliograph.command.Command.RaiseLevel;
import io.heliograph.command.Command.RecordNotified;
import io.heliograph.command.Command.RevokeToken;
import io.heliograph.command.Command.SetAlias;
import io.heliograph.command.Command.SetKnown;
import io.heliograph.command.Command.SetMaster;
import io.heliograph.command.Command.SetObservedMaster;
import io.heliograph.command.Command.SetPolicy;
import io.heliograph.command.Command.SubmitMasters;
import io.heliograph.command.Command.UnwatchCluster;
import io.heliograph.command.Command.WatchCluster;
import io.heliograph.command.CommandCodec;
import io.heliograph.command.FailoverPolicy;
import io.heliograph.command.FormatLevel;
import io.heliograph.command.KnownServer;
import io.heliograph.command.Master;
import io.heliograph.command.Move;
import io.heliograph.command.Watch;
import io.heliograph.daemon.masters.AddressResolver.ResolvedAddresses;
import io.heliograph.fsm.ClusterRegistry;
import io.heliograph.fsm.CommandResult;
import io.heliograph.fsm.DesiredState;
import io.heliograph.fsm.Failover;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.fsm.ResultCodec;
import io.heliograph.kv.Entry;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import io.heliograph.raft.CommitOutcome;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.ReplicatedLog;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns a write into a command, appends it to the log and waits until it is committed, and applied on this node. Works on every
 * node.
 *
 * <p>Addresses are resolved before the append, because applying a command must have the same result on every node.
 *
 * <p>The first write of a new group first appends {@link BeginGroup}. It has the group's number, which distinguishes it
 * from other groups of the same name, and an epoch above the highest in its stores: otherwise the revisions of an earlier
 * group would fence it. A group restored from a snapshot always takes a new epoch, because another group may have been
 * restored from the same snapshot.
 *
 * <p>Threads: any. Every call blocks, for at most the request timeout and {@link #RESOLVE_TIMEOUT}.
 */
public final class WriteService {

    /** Time to resolve all hosts of one write. */
    static final Duration RESOLVE_TIMEOUT = Duration.ofSeconds(1);

    private static final Duration PAUSE = Duration.ofMillis(50);

    private static final int MAX_NAMED_HOSTS = 5;
    private static final int MAX_KNOWN_HOSTS = 10_000;
    private static final Logger LOG = LoggerFactory.getLogger(WriteService.class);

    private final ReplicatedLog log;
    private final Supplier<ReplicatedState> state;
    private final LongSupplier storesHighestEpoch;
    private final AddressResolver resolver;
    private final InstantSource clock;
    private final String prefix;
    private final Duration timeout;
    private final FormatLevel.Support formats;
    /** By host: a master can become the master again later. */
    private final Map<String, ResolvedAddresses> resolvedBefore = new ConcurrentHashMap<>();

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
    }

    /**
     * Sets the master of a cluster, and registers the cluster if its alias is new.
     *
     * @param unresolvedOk whether to register a cluster whose master has no known IP address
     * @param generation see {@link SetMaster#generation}; 0 for none
     * @param by the caller, for the failover history; may be empty
     * @throws IllegalArgumentException if alias or master cannot be stored
     */
    public WriteOutcome set(String alias, HostPort master, boolean unresolvedOk, long generation, String by) {
        return setMaster(alias, master, true, unresolvedOk, null, generation, "", by);
    }

    /** Rejects a new cluster whose master cannot be resolved: its name is probably mistyped. */
    private Optional<WriteOutcome> checkNew(String alias, HostPort master, Addresses addresses) {
        if (!addresses.unresolved().contains(master.host())) {
            return Optional.empty();
        }
        return catchUp()
                .or(() -> state.get().clusters().get(alias).isPresent()
                        ? Optional.empty()
                        : Optional.of(new WriteOutcome.Refused("the host " + master.host()
                                + " cannot be resolved; check its name, or register the cluster with unresolvedOk"
                                + " (cluster set --unresolved-ok) if clients can resolve it")));
    }

    /**
     * Sets the master of a registered cluster.
     *
     * @param register whether to register the cluster if its alias is new; {@code expected} does not matter then
     * @param expected the current master; the write is rejected if it is another one. Null accepts any
     * @param generation see {@link SetMaster#generation}; 0 for none
     * @param by the caller, for the failover history; may be empty
     * @throws IllegalArgumentException if alias, master or reason cannot be stored
     */
    public WriteOutcome failover(
            String alias,
            HostPort master,
            boolean register,
            @Nullable HostPort expected,
            long generation,
            String reason,
            String by) {
        return setMaster(alias, master, register, false, expected, generation, reason, by);
    }

    /**
     * Finds the cluster that a failover tool means. orchestrator passes the address of the old master for a cluster that has no alias
     * there, and may repeat the call after the failover.
     */
    public String aliasOf(String given, HostPort next) {
        if (!isOtherName(given)) {
            return given;
        }
        return state.get()
                .clusters()
                .ofMaster(given)
                .map(RegisteredCluster::alias)
                .orElseGet(() -> {
                    List<Failover> failovers = state.get().failovers().all();
                    for (int i = failovers.size() - 1; i >= 0; i--) {
                        if (failovers.get(i).from().toString().equals(given)
                                && failovers
                                        .get(i)
                                        .to()
                                        .equals(spelled(next, failovers.get(i).alias()))) {
                            return failovers.get(i).alias();
                        }
                    }
                    return given;
                });
    }

    private boolean isOtherName(String given) {
        return given.contains(":") && state.get().clusters().get(given).isEmpty();
    }

    /** The address of the cluster's master as it is published, if this is another name of that server. */
    private HostPort spelled(HostPort address, String alias) {
        HostPort master = state.get()
                .clusters()
                .get(alias)
                .map(cluster -> cluster.master().address())
                .orElse(address);
        if (master.equals(address) || master.port() != address.port()) {
            return address;
        }
        if (withoutDot(master.host()).equalsIgnoreCase(withoutDot(address.host()))) {
            return master;
        }
        Map<String, Optional<ResolvedAddresses>> found =
                resolver.resolve(List.of(master.host(), address.host()), RESOLVE_TIMEOUT);
        Optional<ResolvedAddresses> own = found.getOrDefault(address.host(), Optional.empty());
        return own.filter(addresses -> !addresses.equals(ResolvedAddresses.NONE))
                                .isPresent()
                        && own.equals(found.get(master.host()))
                ? master
                : address;
    }

    /** A complete name in DNS may end with a dot. */
    private static String withoutDot(String host) {
        return host.endsWith(".") ? host.substring(0, host.length() - 1) : host;
    }

    private WriteOutcome setMaster(
            String given,
            HostPort master,
            boolean register,
            boolean unresolvedOk,
            @Nullable HostPort expected,
            long generation,
            String reason,
            String by) {
        Command.checkAlias(given);
        // a cluster that this node does not know yet must not get a second name
        Optional<WriteOutcome> failure = isOtherName(given) ? catchUp() : Optional.empty();
        if (failure.isPresent()) {
            return failure.get();
        }
        String alias = aliasOf(given, master);
        HostPort current = expected == null ? null : spelled(expected, alias);
        Addresses addresses = resolve(List.of(master.host()));
        Optional<WriteOutcome> rejection =
                register && !unresolvedOk ? checkNew(alias, master, addresses) : Optional.empty();
        if (rejection.isPresent()) {
            return rejection.get();
        }
        SetMaster command = new SetMaster(
                alias, prefix, addresses.master(master), current, register, reason, clock.millis(), generation);
        WriteOutcome outcome = append(by.isEmpty() ? command : new Attributed(by, command));
        boolean isSame = outcome instanceof WriteOutcome.Committed done && !done.changed();
        return isSame
                ? followNames(List.of(alias))
                        .filter(WriteOutcome.Committed.class::isInstance)
                        .orElse(outcome)
                : addresses.warn(outcome);
    }

    /**
     * Publishes masters again whose host names lead to other addresses than before: a database can move, and keep its name. Appends
     * nothing otherwise.
     *
     * @return empty if nothing has changed
     */
    public Optional<WriteOutcome> followNames(Collection<String> aliases) {
        List<RegisteredCluster> clusters = aliases.stream()
                .flatMap(alias -> state.get().clusters().get(alias).stream())
                .toList();
        Map<String, Optional<ResolvedAddresses>> now = resolver.resolve(
                clusters.stream().map(each -> each.master().address().host()).toList(), RESOLVE_TIMEOUT);
        List<RegisteredCluster> moved = clusters.stream()
                .filter(cluster -> {
                    Master master = cluster.master();
                    return now.getOrDefault(master.address().host(), Optional.empty())
                            .filter(found -> !found.equals(ResolvedAddresses.NONE))
                            .filter(found -> !found.equals(new ResolvedAddresses(master.ipv4(), master.ipv6())))
                            .isPresent();
                })
                .toList();
        if (moved.isEmpty()) {
            return Optional.empty();
        }
        moved.forEach(cluster -> LOG.info(
                "The address of {}, master of {}, has changed", cluster.master().address(), cluster.alias()));
        return Optional.of(submit(moved));
    }

    /**
     * Addresses of the hosts of one write.
     *
     * @param unresolved hosts that could not be resolved
     * @param warnings for the response
     */
    private record Addresses(Map<String, ResolvedAddresses> byHost, Set<String> unresolved, List<String> warnings) {

        Master master(HostPort address) {
            ResolvedAddresses found = byHost.getOrDefault(address.host(), ResolvedAddresses.NONE);
            return new Master(address, found.ipv4(), found.ipv6());
        }

        WriteOutcome warn(WriteOutcome outcome) {
            if (!(outcome instanceof WriteOutcome.Committed done) || !done.changed() || warnings.isEmpty()) {
                return outcome;
            }
            warnings.forEach(warning -> LOG.warn("{}", warning));
            return new WriteOutcome.Committed(
                    done.revision(), true, done.entries(), done.deleted(), done.heads(), warnings);
        }
    }

    /** Resolves hosts, and takes the last known addresses of those that cannot be resolved: DNS must not delay a failover. */
    private Addresses resolve(List<String> hosts) {
        Map<String, Optional<ResolvedAddresses>> lookups = resolver.resolve(hosts, RESOLVE_TIMEOUT);
        Map<String, ResolvedAddresses> addresses = new HashMap<>();
        lookups.forEach((host, found) -> addresses.put(host, found.orElse(ResolvedAddresses.NONE)));
        if (addresses.values().stream().noneMatch(found -> found.ipv4().isEmpty())) {
            remember(addresses);
            return new Addresses(addresses, Set.of(), List.of());
        }
        Map<String, ResolvedAddresses> known = knownAddresses();
        Set<String> unresolved = new TreeSet<>();
        List<String> unknown = new ArrayList<>();
        List<String> old = new ArrayList<>();
        List<String> withoutIpv4 = new ArrayList<>();
        addresses.replaceAll((host, found) -> {
            ResolvedAddresses last = known.getOrDefault(host, ResolvedAddresses.NONE);
            if (!found.equals(ResolvedAddresses.NONE)) {
                if (found.ipv4().isEmpty() && !last.ipv4().isEmpty()) {
                    withoutIpv4.add(host + " " + last.ipv4());
                }
                return found;
            }
            unresolved.add(host);
            (last.equals(ResolvedAddresses.NONE) ? unknown : old).add((host + " " + last).strip());
            return last;
        });
        List<String> warnings = new ArrayList<>();
        warn(warnings, "published without an IP address, because the host cannot be resolved: ", unknown);
        warn(warnings, "published with the last known IP address, because the host cannot be resolved: ", old);
        warn(warnings, "published without an IPv4 address, because the host no longer has one: ", withoutIpv4);
        return new Addresses(addresses, unresolved, warnings);
    }

    private static void warn(List<String> warnings, String text, List<String> hosts) {
        if (!hosts.isEmpty()) {
            int more = hosts.size() - MAX_NAMED_HOSTS;
            warnings.add(text
                    + String.join(", ", hosts.subList(0, Math.min(hosts.size(), MAX_NAMED_HOSTS)))
                    + (more > 0 ? " and " + more + " more" : ""));
        }
    }

    private void remember(Map<String, ResolvedAddresses> addresses) {
        if (resolvedBefore.size() + addresses.size() > MAX_KNOWN_HOSTS) {
            resolvedBefore.clear();
        }
        resolvedBefore.putAll(addresses);
    }

    /** The newest published addresses of all masters, and what this node has resolved for earlier ones. */
    private Map<String, ResolvedAddresses> knownAddresses() {
        Map<String, ResolvedAddresses> known = new HashMap<>(resolvedBefore);
        state.get().clusters().all().stream()
                .sorted(Comparator.comparing(cluster -> cluster.revision().value()))
                .map(RegisteredCluster::master)
                .filter(master -> !(master.ipv4() + master.ipv6()).isEmpty())
                .forEach(master ->
                        known.put(master.address().host(), new ResolvedAddresses(master.ipv4(), master.ipv6())));
        return known;
    }

    /**
     * Gives a cluster another alias.
     *
     * @param hint its current alias, its name, or its master's {@code host:port}
     * @throws IllegalArgumentException if no cluster can have the new alias
     */
    public WriteOutcome setAlias(String hint, String to) {
        Command.checkAlias(to);
        return catchUp().orElseGet(() -> {
            // an unknown hint is rejected by the state machine
            String alias = state.get()
                    .clusters()
                    .find(hint)
                    .map(RegisteredCluster::alias)
                    .orElse(hint);
            return append(new SetAlias(alias, to, prefix, clock.millis()));
        });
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
        return submit(alias, clusters -> clusters.get(alias));
    }

    private WriteOutcome submit(String name, Function<ClusterRegistry, Optional<RegisteredCluster>> find) {
        return catchUp().orElseGet(() -> find.apply(state.get().clusters())
                .map(cluster -> submit(List.of(cluster)))
                .orElseGet(() -> new WriteOutcome.Refused(
                        CommandResult.Reason.UNKNOWN_CLUSTER, "no cluster has the alias '" + name + "'", null)));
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
    private Optional<WriteOutcome> catchUp() {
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

    private WriteOutcome submit(List<RegisteredCluster> clusters) {
        Addresses addresses = resolve(
                clusters.stream().map(each -> each.master().address().host()).toList());
        List<AliasedMaster> masters = clusters.stream()
                .map(each -> new AliasedMaster(
                        each.alias(), addresses.master(each.master().address())))
                .toList();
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
        return addresses.warn(
                new WriteOutcome.Committed(revision, !entries.isEmpty(), entries, List.of(), heads, List.of()));
    }

    /** Forgets a cluster; its keys stay. */
    public WriteOutcome forget(String alias) {
        return append(new ForgetCluster(alias));
    }

    /** Forgets a cluster and deletes its keys. */
    public WriteOutcome delete(String alias) {
        return append(new DeleteCluster(alias));
    }

    /** Deletes a plain entry, or all keys that a forgotten cluster left. */
    public WriteOutcome deleteEntry(String key) {
        return append(new DeleteEntry(key));
    }

    /** Sets a plain entry. */
    public WriteOutcome put(Entry entry) {
        return append(new PutEntry(entry));
    }

    /** Lets a caller use the HTTP API of every node. */
    public WriteOutcome createToken(AccessToken token) {
        return append(new CreateToken(token));
    }

    /** As {@link RevokeToken}. */
    public WriteOutcome revokeToken(String name, List<String> fileHashes, List<String> otherAdmins) {
        return append(new RevokeToken(name, fileHashes, otherAdmins));
    }

    /** As {@link RecordNotified}. */
    public WriteOutcome recordNotified(long revision) {
        return append(new RecordNotified(revision));
    }

    /** Makes the nodes observe the servers of a cluster. */
    public WriteOutcome watch(String alias, Watch.Kind kind, List<HostPort> servers) {
        return append(new WatchCluster(alias, kind, servers));
    }

    /** Ends {@link #watch}. */
    public WriteOutcome unwatch(String alias) {
        return append(new UnwatchCluster(alias));
    }

    /** As {@link SetKnown}. */
    public WriteOutcome setKnown(String alias, long revision, List<KnownServer> known) {
        return append(new SetKnown(alias, revision, known));
    }

    /** As {@link BlankMaster}. */
    public WriteOutcome blank(String alias, long revision) {
        return append(new BlankMaster(alias, revision, clock.millis()));
    }

    /** As {@link SetObservedMaster}. */
    public WriteOutcome publishObserved(String alias, HostPort master, long revision, String reason) {
        Addresses addresses = resolve(List.of(master.host()));
        SetMaster command =
                new SetMaster(alias, prefix, addresses.master(master), null, false, reason, clock.millis(), 0);
        return addresses.warn(append(new SetObservedMaster(command, revision)));
    }

    /**
     * As {@link BeginMove}.
     *
     * @param by the caller, for the failover history; may be empty
     */
    public WriteOutcome beginMove(String alias, long revision, Move move, String by) {
        Command command = new BeginMove(alias, revision, move, clock.millis());
        return append(by.isEmpty() ? command : new Attributed(by, command));
    }

    /** As {@link SetPolicy}. */
    public WriteOutcome setPolicy(String alias, FailoverPolicy policy) {
        return append(new SetPolicy(alias, policy));
    }

    /**
     * Pauses automatic failovers for some time, or ends a pause.
     *
     * @param alias empty for all clusters
     * @param server in maintenance; null for the cluster
     * @param time zero ends it
     */
    public WriteOutcome pause(String alias, @Nullable HostPort server, Duration time) {
        long now = clock.millis();
        return append(new Pause(alias, server, time.isZero() ? 0 : now + time.toMillis(), now));
    }

    /** As {@link Prefer}. */
    public WriteOutcome prefer(String alias, List<HostPort> preferred, boolean isLocal) {
        return append(new Prefer(alias, preferred, isLocal));
    }

    /** As {@link OpenMaster}. */
    public WriteOutcome openMaster(String alias, long move, HostPort master, String reason) {
        Addresses addresses = resolve(List.of(master.host()));
        SetMaster command =
                new SetMaster(alias, prefix, addresses.master(master), null, false, reason, clock.millis(), 0);
        return addresses.warn(append(new OpenMaster(move, command)));
    }

    /** As {@link EndMove}. */
    public WriteOutcome endMove(String alias, long move, List<HostPort> differing) {
        return append(new EndMove(alias, move, differing));
    }

    /** Raises the epoch to at least this one and gives all write sets a revision of it. */
    public WriteOutcome raiseEpoch(long atLeast) {
        return appendNow(new RaiseEpoch(atLeast));
    }

    /** Raises the format level, after all members said that they can read it. */
    public WriteOutcome raiseLevel(int level) {
        return appendNow(new RaiseLevel(level));
    }

    private WriteOutcome append(Command command) {
        return beginGroup().or(() -> checkLevel(command)).orElseGet(() -> appendNow(command));
    }

    /** Rejects a command that a member could not read: that member would stop. */
    private Optional<WriteOutcome> checkLevel(Command command) {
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
     * @return empty if the write can go on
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
        CommitOutcome outcome =
                log.append(CommandCodec.encode(command), timeout).join();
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
            CommandResult.Refused refused = (CommandResult.Refused) result;
            return new WriteOutcome.Refused(refused.reason(), refused.message(), refused.actual());
        }
        if (outcome instanceof CommitOutcome.Rejected rejected) {
            return new WriteOutcome.Unavailable(rejected.message());
        }
        return new WriteOutcome.Unknown(((CommitOutcome.Unknown) outcome).cause());
    }

    /**
     * The write sets of a command, head key to revision: the command's own, or the older one of a write set that the command
     * left as it was.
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
