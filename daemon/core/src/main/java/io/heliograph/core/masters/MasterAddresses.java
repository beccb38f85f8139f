package io.heliograph.core.masters;

import static io.heliograph.core.masters.AddressResolver.ResolvedAddresses.NONE;

import io.heliograph.command.Master;
import io.heliograph.command.remedy.Remedy;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.core.group.GroupQuery;
import io.heliograph.core.group.QueriesProto;
import io.heliograph.core.group.QueryFormat;
import io.heliograph.core.masters.AddressResolver.ResolvedAddresses;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostLocal;
import io.heliograph.net.HostPort;
import io.heliograph.raft.ReplicatedLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides which IP addresses are published for a master. A node's answer for a name is only its own machine's view:
 * Debian, for one, maps the machine's name to 127.0.1.1. Therefore:
 *
 * <ul>
 *   <li>A {@link HostLocal} answer is not published; the other nodes' answers are taken instead. The exception is a
 *       group on loopback whose nodes all get the same loopback address, for a host that is not known to have another.
 *   <li>A published address changes only to one that more nodes get. See {@link Purpose} for the rest.
 *   <li>A host without a usable answer keeps its last known addresses: DNS must not block a failover.
 * </ul>
 *
 * <p>Threads: any.
 */
final class MasterAddresses {

    /** Time for this node to resolve all hosts of one write, and again for the other nodes if they are asked. */
    static final Duration TIMEOUT = Duration.ofSeconds(1);

    private static final int MAX_NAMED_HOSTS = 5;
    private static final int MAX_KNOWN_HOSTS = 10_000;

    enum Purpose {
        /**
         * Does not wait for other nodes, unless this node's answer is host-local; then it takes the first usable one.
         */
        CHANGE_OF_MASTER,
        /** An operator adds or submits a cluster: one node's answer is enough if no other contradicts it. */
        REQUEST,
        /** No operator has asked for it: a second node must agree before a published address changes. */
        REFRESH
    }

    /**
     * @param masters in the order in which they were given
     * @param hasUnresolved whether a host had no usable answer
     * @param warnings for the response, one line each
     */
    record Resolved(List<Master> masters, boolean hasUnresolved, List<String> warnings) {}

    /** This node's answer for a master, which is not what other machines should use. */
    private record Mismatch(Master published, ResolvedAddresses own) {}

    private static final QueryFormat<Set<String>, Map<String, ResolvedAddresses>> RESOLVE_QUERY = new QueryFormat<>(
            "resolve",
            QueriesProto.ResolveRequest.getDefaultInstance(),
            QueriesProto.ResolveResponse.getDefaultInstance()) {};

    private final ReplicatedLog log;
    private final Supplier<ReplicatedState> state;
    private final AddressResolver resolver;
    private final GroupQuery<Set<String>, Map<String, ResolvedAddresses>> query;
    /** Last resolved addresses by host, former masters included: they can be promoted again. */
    private final Map<String, ResolvedAddresses> resolvedBefore = new ConcurrentHashMap<>();
    /** By alias. */
    private final Map<String, Mismatch> mismatches = new ConcurrentSkipListMap<>();

    MasterAddresses(ReplicatedLog log, Supplier<ReplicatedState> state, AddressResolver resolver) {
        this.log = log;
        this.state = state;
        this.resolver = resolver;
        this.query = new GroupQuery<>(log, RESOLVE_QUERY, this::lookUp);
    }

    /** This node's answers, without the hosts that it cannot resolve. */
    private CompletableFuture<Map<String, ResolvedAddresses>> lookUp(Set<String> hosts) {
        return resolver.lookUp(hosts, TIMEOUT).thenApply(MasterAddresses::withoutFailures);
    }

    private static Map<String, ResolvedAddresses> withoutFailures(Map<String, Optional<ResolvedAddresses>> lookups) {
        Map<String, ResolvedAddresses> found = new HashMap<>();
        lookups.forEach((host, each) ->
                each.filter(addresses -> !addresses.equals(NONE)).ifPresent(addresses -> found.put(host, addresses)));
        return found;
    }

    private static Set<String> hosts(Stream<Master> masters) {
        return masters.map(master -> master.address().host()).collect(Collectors.toSet());
    }

    /**
     * Never fails, and completes within twice {@link #TIMEOUT}.
     *
     * @param masters each with the addresses that are published for it; with empty ones if it is new
     */
    CompletableFuture<Resolved> resolve(List<Master> masters, Purpose purpose) {
        boolean isUrgent = purpose == Purpose.CHANGE_OF_MASTER;
        return lookUp(hosts(masters.stream())).thenCompose(own -> {
            Set<String> doubtful = hosts(masters.stream()
                    .filter(master -> isDoubtful(master, own))
                    .filter(master -> !isUrgent
                            || own.getOrDefault(master.address().host(), NONE).isHostLocal()));
            return askOthers(doubtful, isUrgent).thenApply(others -> decide(masters, own, others, purpose));
        });
    }

    /** Whether this node's answer for a name is host-local, or is not the published one. */
    private static boolean isDoubtful(Master master, Map<String, ResolvedAddresses> own) {
        String host = master.address().host();
        ResolvedAddresses found = own.get(host);
        return found != null
                && !HostLocal.isExplicit(host)
                && (found.isHostLocal() || !found.routable().equals(ResolvedAddresses.of(master)));
    }

    /** The answers of the other members that respond in time. */
    private CompletableFuture<List<Map<String, ResolvedAddresses>>> askOthers(Set<String> hosts, boolean isUrgent) {
        List<Map<String, ResolvedAddresses>> answers = new CopyOnWriteArrayList<>();
        CompletableFuture<List<Map<String, ResolvedAddresses>>> result = new CompletableFuture<>();
        CompletableFuture<?>[] requests = log.members().stream()
                .filter(member ->
                        !hosts.isEmpty() && !member.id().equals(log.status().self()))
                .map(member -> query.send(member.id(), hosts, TIMEOUT).thenAccept(answer -> {
                    answers.add(answer);
                    if (isUrgent && answer.values().stream().anyMatch(found -> !found.isHostLocal())) {
                        result.complete(List.copyOf(answers));
                    }
                }))
                .toArray(CompletableFuture<?>[]::new);
        return result.applyToEither(
                CompletableFuture.allOf(requests).handle((done, failure) -> List.copyOf(answers)), first -> first);
    }

    private Resolved decide(
            List<Master> masters,
            Map<String, ResolvedAddresses> own,
            List<Map<String, ResolvedAddresses>> others,
            Purpose purpose) {
        boolean resolvesAllToIpv4 = masters.stream()
                .map(master -> master.address().host())
                .allMatch(host -> HostLocal.isExplicit(host)
                        ? host.equals(own.getOrDefault(host, NONE).ipv4())
                        : !own.getOrDefault(host, NONE).routable().ipv4().isEmpty());
        Map<String, ResolvedAddresses> known = resolvesAllToIpv4 ? Map.of() : knownAddresses(hosts(masters.stream()));
        int needed = purpose == Purpose.REQUEST ? 1 : Math.min(2, log.members().size());
        Map<String, Set<String>> warnings = new TreeMap<>();
        List<Master> resolved = new ArrayList<>();
        boolean hasUnresolved = false;
        for (Master master : masters) {
            String host = master.address().host();
            ResolvedAddresses mine = own.getOrDefault(host, NONE);
            ResolvedAddresses last = known.getOrDefault(host, NONE);
            List<ResolvedAddresses> answers = Stream.concat(Stream.of(own), others.stream())
                    .map(answer -> answer.getOrDefault(host, NONE))
                    .toList();
            ResolvedAddresses chosen = HostLocal.isExplicit(host)
                    ? mine
                    : elect(votes(answers, last), ResolvedAddresses.of(master), needed);
            if (chosen.equals(NONE)) {
                hasUnresolved = true;
                chosen = last;
                String outcome = last.equals(NONE) ? "without an IP address" : "with the last known IP address";
                warn(warnings, "published " + outcome + ", because the host cannot be resolved", host + " " + last);
            } else {
                remember(host, chosen);
                if (chosen.ipv4().isEmpty() && !last.ipv4().isEmpty()) {
                    String text = "published without an IPv4 address, because the host no longer has one";
                    warn(warnings, text, host + " " + last.ipv4());
                }
            }
            Master next = new Master(master.address(), chosen.ipv4(), chosen.ipv6());
            if (isMismatch(next, own)) {
                String text = log.status().self()
                        + " ignored its own address for the host, which is local to its machine or unconfirmed by the other nodes";
                warn(warnings, text, host + " " + mine);
            }
            resolved.add(next);
        }
        return new Resolved(
                resolved,
                hasUnresolved,
                warnings.entrySet().stream()
                        .map(each -> each.getKey() + ": " + abridged(List.copyOf(each.getValue()), ", "))
                        .toList());
    }

    /**
     * The answers that may be published.
     *
     * @param answers one for each node, this node's first
     */
    private List<ResolvedAddresses> votes(List<ResolvedAddresses> answers, ResolvedAddresses last) {
        ResolvedAddresses own = answers.get(0);
        boolean isOneMachine = HostLocal.isLoopback(own.preferred())
                && answers.stream().allMatch(own::equals)
                && last.routable().equals(NONE)
                && log.members().stream()
                        .allMatch(member -> HostLocal.isLoopback(
                                HostPort.parse(member.raft()).host()));
        // a host-local IPv4 address hides the real one, so that such an answer is incomplete
        boolean hasComplete = answers.stream().anyMatch(answer -> !answer.equals(NONE) && !answer.isHostLocal());
        List<ResolvedAddresses> routable = answers.stream()
                .filter(answer -> !hasComplete || !answer.isHostLocal())
                .map(ResolvedAddresses::routable)
                .filter(answer -> !answer.equals(NONE))
                .toList();
        return routable.isEmpty() && isOneMachine ? answers : routable;
    }

    /**
     * The most frequent vote, the first of equals, if it outvotes the published addresses; {@code NONE} without votes.
     */
    private static ResolvedAddresses elect(List<ResolvedAddresses> votes, ResolvedAddresses published, int needed) {
        ResolvedAddresses best = votes.stream()
                .max(Comparator.comparingInt(vote -> Collections.frequency(votes, vote)))
                .orElse(NONE);
        int count = Collections.frequency(votes, best);
        boolean isOutvoted = count >= needed && count > Collections.frequency(votes, published);
        return votes.isEmpty() || published.routable().equals(NONE) || isOutvoted ? best : published;
    }

    private static void warn(Map<String, Set<String>> warnings, String text, String host) {
        warnings.computeIfAbsent(text, unused -> new TreeSet<>()).add(host.strip());
    }

    private static String abridged(List<String> items, String separator) {
        int more = items.size() - MAX_NAMED_HOSTS;
        return items.stream().limit(MAX_NAMED_HOSTS).collect(Collectors.joining(separator))
                + (more > 0 ? " and " + more + " more" : "");
    }

    private void remember(String host, ResolvedAddresses addresses) {
        if (resolvedBefore.size() >= MAX_KNOWN_HOSTS) {
            resolvedBefore.clear();
        }
        resolvedBefore.put(host, addresses);
    }

    /**
     * The newest published addresses of the masters on these hosts, or else what this node has resolved for earlier
     * ones.
     */
    private Map<String, ResolvedAddresses> knownAddresses(Set<String> hosts) {
        Map<String, ResolvedAddresses> known = new HashMap<>();
        hosts.forEach(host -> known.put(host, resolvedBefore.getOrDefault(host, NONE)));
        hosts.stream()
                .flatMap(state.get().clusters()::withMasterOn)
                .sorted(Comparator.comparing(cluster -> cluster.revision().value()))
                .map(RegisteredCluster::master)
                .filter(master -> !ResolvedAddresses.of(master).equals(NONE))
                .forEach(master -> known.put(master.address().host(), ResolvedAddresses.of(master)));
        return known;
    }

    /**
     * Resolves the masters of these clusters again, and updates {@link #warning}. Blocks for at most three times
     * {@link #TIMEOUT}.
     *
     * @return by alias, the masters whose addresses must be republished
     */
    Map<String, Master> refresh(List<RegisteredCluster> clusters) {
        Map<String, Optional<ResolvedAddresses>> lookups =
                resolver.resolve(hosts(clusters.stream().map(RegisteredCluster::master)), TIMEOUT);
        Map<String, ResolvedAddresses> own = withoutFailures(lookups);
        Map<String, Master> changed = new TreeMap<>();
        List<RegisteredCluster> doubtful = new ArrayList<>();
        for (RegisteredCluster cluster : clusters) {
            Master master = cluster.master();
            ResolvedAddresses mine = own.get(master.address().host());
            if (mine != null
                    && (isDoubtful(master, own) || ResolvedAddresses.of(master).equals(NONE))) {
                doubtful.add(cluster);
            } else if (Optional.of(NONE).equals(lookups.get(master.address().host()))
                    && !ResolvedAddresses.of(master).equals(NONE)) {
                mismatches.put(cluster.alias(), new Mismatch(master, NONE)); // the name has stopped resolving
            } else {
                mismatches.remove(cluster.alias());
            }
        }
        List<Master> agreed = resolve(
                        doubtful.stream().map(RegisteredCluster::master).toList(), Purpose.REFRESH)
                .join()
                .masters();
        for (int i = 0; i < doubtful.size(); i++) {
            String alias = doubtful.get(i).alias();
            Master next = agreed.get(i);
            if (!next.equals(doubtful.get(i).master())) {
                changed.put(alias, next);
            }
            ResolvedAddresses mine = own.getOrDefault(next.address().host(), NONE);
            mismatches.compute(alias, (unused, before) -> isMismatch(next, own) ? new Mismatch(next, mine) : null);
        }
        mismatches.keySet().removeIf(alias -> state.get().clusters().get(alias).isEmpty());
        return changed;
    }

    /** A node that merely lacks the IPv6 address, as with a line in {@code /etc/hosts}, has no mismatch. */
    private static boolean isMismatch(Master published, Map<String, ResolvedAddresses> own) {
        ResolvedAddresses mine = own.getOrDefault(published.address().host(), NONE);
        return isDoubtful(published, own)
                && (mine.isHostLocal()
                        || !mine.preferred()
                                .equals(ResolvedAddresses.of(published).preferred()));
    }

    /**
     * The masters that this node resolves to no address, to a host-local one, or to another than the published one, and
     * the next step.
     */
    Optional<ActiveCondition> warning() {
        List<String> lines = new ArrayList<>();
        mismatches.forEach((alias, mismatch) -> {
            ResolvedAddresses published = ResolvedAddresses.of(mismatch.published);
            state.get()
                    .clusters()
                    .get(alias)
                    .filter(cluster -> cluster.master().equals(mismatch.published))
                    .ifPresent(cluster -> lines.add(mismatch.published.address().host() + " (master of " + alias
                            + ") to " + (mismatch.own.equals(NONE) ? "no address" : mismatch.own)
                            + (mismatch.own.isHostLocal() ? ", which is local to its machine" : "")
                            + ", and " + (published.equals(NONE) ? "no address" : published)
                            + " is published"));
        });
        String self = log.status().self();
        return lines.isEmpty()
                ? Optional.empty()
                : Optional.of(ActiveCondition.of(
                        Condition.DNS_FAILURE,
                        "the node " + self + " resolves " + abridged(lines, "; "),
                        Remedy.of("Correct DNS or /etc/hosts on " + self
                                + ". If its answer is right, correct them on the other nodes.")));
    }
}
