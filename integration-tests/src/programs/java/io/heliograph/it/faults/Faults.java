package io.heliograph.it.faults;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Starts each kind of fault. Only one fault at a time can hold the process of a node. Threads: the caller's only. */
final class Faults {
    /** How long a restored node runs beside the group. */
    private static final Duration BESIDE = Duration.ofSeconds(3);

    private static final int PADDING_ENTRIES = 32;

    /** An entry of this size fills a message of the leader to a node that catches up. */
    private static final int PADDING_BYTES = 32 * 1024;

    private final Group group;
    private final Cuts cuts;
    private final Client client;
    private final Requests requests;
    private final Random random;
    private final Network network;
    private final FaultStores stores;
    private final Set<String> held = ConcurrentHashMap.newKeySet();
    private @Nullable WipeRecovery wipe;
    private @Nullable MemberChange change;

    Faults(
            Group group,
            Cuts cuts,
            Client client,
            Requests requests,
            Random random,
            Network network,
            FaultStores stores) {
        this.group = group;
        this.cuts = cuts;
        this.client = client;
        this.requests = requests;
        this.random = random;
        this.network = network;
        this.stores = stores;
    }

    void release(Set<String> nodes) {
        held.removeAll(nodes);
    }

    // --- choosing -----------------------------------------------------------------------------------------------

    private List<FaultNode> free() {
        return group.active().stream()
                .filter(node -> !held.contains(node.id()) && node.isRunning())
                .toList();
    }

    private Optional<FaultNode> anyFree() {
        List<FaultNode> free = free();
        return free.isEmpty() ? Optional.empty() : Optional.of(free.get(random.nextInt(free.size())));
    }

    private Optional<FaultNode> freeLeader() {
        return group.leader().filter(node -> !held.contains(node.id()));
    }

    private List<FaultNode> shuffled() {
        List<FaultNode> nodes = new ArrayList<>(group.active());
        Collections.shuffle(nodes, random);
        return nodes;
    }

    private Set<String> hold(Collection<FaultNode> nodes) {
        Set<String> ids = nodes.stream().map(FaultNode::id).collect(Collectors.toCollection(TreeSet::new));
        held.addAll(ids);
        return ids;
    }

    // --- processes ----------------------------------------------------------------------------------------------

    Optional<Fault> kill() {
        return anyFree().map(node -> kill(List.of(node), "kill -9 " + node));
    }

    Optional<Fault> killLeader() {
        return freeLeader().map(node -> kill(List.of(node), "kill -9 the leader, " + node));
    }

    Optional<Fault> killAll() {
        List<FaultNode> free = free();
        return free.isEmpty() ? Optional.empty() : Optional.of(kill(free, "kill -9 all at once: " + free));
    }

    private Fault kill(List<FaultNode> nodes, String description) {
        Set<String> ids = hold(nodes);
        nodes.parallelStream().forEach(FaultNode::kill9);
        return new Fault(description, ids, () -> nodes.forEach(group::launch));
    }

    Optional<Fault> terminate() {
        return anyFree().map(node -> {
            Set<String> ids = hold(List.of(node));
            node.terminate();
            return new Fault("SIGTERM " + node, ids, () -> group.launch(node));
        });
    }

    Optional<Fault> pause() {
        return anyFree().map(node -> pause(node, "pause " + node));
    }

    Optional<Fault> pauseLeader() {
        return freeLeader().map(node -> pause(node, "pause the leader, " + node));
    }

    private Fault pause(FaultNode node, String description) {
        Set<String> ids = hold(List.of(node));
        node.pause();
        return new Fault(description, ids, node::resume);
    }

    /** Pauses a Consul or an etcd. */
    Optional<Fault> pauseStore() {
        FaultNode node = shuffled().get(0);
        List<FaultStores.Store> own = stores.of(node.id());
        if (own.isEmpty()) {
            return Optional.empty();
        }
        FaultStores.Store store = own.get(random.nextInt(own.size()));
        String name = store.type() + " of " + node;
        if (!held.add(name)) {
            return Optional.empty();
        }
        store.server().pause();
        return Optional.of(new Fault("pause the " + name, Set.of(name), store.server()::resume));
    }

    Optional<Fault> restartStorm() {
        return anyFree().map(node -> {
            Set<String> ids = hold(List.of(node));
            RestartStorm storm = new RestartStorm(node, group, new Random(random.nextLong()));
            storm.start();
            return new Fault("restart storm on " + node, ids, storm::end);
        });
    }

    /**
     * Deletes the data of a node. Possible only after the previously wiped node has recovered, and while all members
     * vote. If one of three members is still catching up, the other two are the whole majority, and another lost disk
     * would lose it permanently.
     */
    Optional<Fault> wipe() {
        return replaceable().map(node -> {
            Set<String> ids = hold(List.of(node));
            node.kill9();
            node.wipe();
            WipeRecovery started = recovery(node);
            return new Fault("wipe " + node, ids, () -> {
                group.launch(node);
                started.watch();
            });
        });
    }

    /** A node that can lose its data without a loss for the group. */
    private Optional<FaultNode> replaceable() {
        boolean wiping = wipe != null && !wipe.isDone();
        boolean changing = change != null && !change.isDone();
        return wiping || changing || !group.allMembersVote() ? Optional.empty() : anyFree();
    }

    private WipeRecovery recovery(FaultNode node) {
        WipeRecovery started = new WipeRecovery(node, group, client, requests);
        wipe = started;
        return started;
    }

    /** Replaces the log of a node by an older copy of it. */
    Optional<Fault> oldCopy() {
        return replaceable().map(node -> {
            Set<String> ids = hold(List.of(node));
            node.kill9();
            node.saveCopy();
            group.launch(node);
            WipeRecovery started = recovery(node);
            return new Fault("old copy of " + node, ids, () -> {
                node.kill9();
                node.restoreCopy();
                group.launch(node);
                started.watch();
            });
        });
    }

    /** Wipes a node that is cut off from the others, and tries to create a second group there. Clients reach it. */
    Optional<Fault> bootstrap() {
        return replaceable().map(node -> {
            Set<String> ids = hold(List.of(node));
            Set<Cuts.Pair> pairs = between(List.of(node), group.active(), true);
            cuts.add(pairs);
            node.kill9();
            node.wipe();
            node.runOffline("bootstrap");
            group.launch(node);
            WipeRecovery started = recovery(node);
            return new Fault("bootstrap on " + node + " while it is cut off", ids, () -> {
                cuts.remove(pairs);
                started.watch();
            });
        });
    }

    /**
     * Restores a node that is cut off from all other nodes and clients. If the others have committed a write since, the
     * links come back, and the others must continue. Otherwise the restored group has their whole log and would
     * supersede them, so the node stays cut off. Then an operator wipes the node and its stores.
     */
    Optional<Fault> restore() {
        if (!network.supportsOneWayCuts()) {
            return Optional.empty();
        }
        return replaceable().map(node -> {
            Set<String> ids = hold(List.of(node));
            Set<Cuts.Pair> links = between(List.of(node), group.active(), true);
            Set<Cuts.Pair> clients =
                    Set.of(new Cuts.Pair(Cuts.CLIENTS, node.id()), new Cuts.Pair(node.id(), Cuts.CLIENTS));
            cuts.add(links);
            cuts.add(clients);
            node.kill9();
            node.restoreAsSurvivor();
            group.launch(node);
            WipeRecovery started = recovery(node);
            return new Fault("restore " + node + " while it is cut off", ids, () -> {
                if (commitsWithout(node)) {
                    cuts.remove(links);
                    pause(BESIDE);
                    node.kill9();
                } else {
                    System.out.println("the restored " + node + " stays cut off: the others committed no write");
                    node.kill9();
                    cuts.remove(links);
                }
                cuts.remove(clients);
                node.wipeWithStores();
                group.launch(node);
                started.watch();
            });
        });
    }

    /** Writes through each of the other nodes; returns whether any write was committed. */
    private boolean commitsWithout(FaultNode absent) {
        return commitsAny(group.active().stream()
                .filter(node -> !node.equals(absent))
                .map(node -> requests.put(node, "faults/after-restore")));
    }

    /** Sends the writes concurrently, and waits until all have ended. */
    private static boolean commitsAny(Stream<CompletableFuture<Operation>> writes) {
        List<CompletableFuture<Operation>> sent = writes.toList();
        sent.forEach(CompletableFuture::join);
        return sent.stream().anyMatch(write -> write.join().isCommitted());
    }

    private static void pause(Duration time) {
        try {
            TimeUnit.MILLISECONDS.sleep(time.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    // --- machines -----------------------------------------------------------------------------------------------

    Optional<Fault> slowDisk() {
        Duration fsync = Duration.ofMillis(20 + random.nextInt(1_000));
        return impairable()
                .map(node -> impair(
                        node,
                        "fsync of " + node + " takes " + fsync.toMillis() + " ms",
                        disk -> disk.slowDisk(fsync),
                        false));
    }

    Optional<Fault> fullDisk() {
        return impairable().map(node -> impair(node, "full disk of " + node, Impairment::fullDisk, true));
    }

    private Optional<FaultNode> impairable() {
        return Impairment.isPossible() ? anyFree() : Optional.empty();
    }

    private Fault impair(FaultNode node, String description, Consumer<Impairment> begin, boolean mayExit) {
        Set<String> ids = hold(List.of(node));
        node.impair(begin, mayExit);
        return new Fault(description, ids, () -> node.recover(client));
    }

    /**
     * Shifts the clock of a node by up to an hour. Skips a node that is still starting: it would rightly refuse a
     * certificate that is not yet valid by its clock.
     */
    Optional<Fault> clock() {
        Duration ahead = Duration.ofSeconds(random.nextInt(7_200) - 3_600);
        return impairable().filter(FaultNode::hasStarted).map(node -> {
            Set<String> ids = hold(List.of(node));
            node.shiftClock(ahead);
            return new Fault("clock of " + node + " is shifted by " + ahead, ids, () -> node.shiftClock(Duration.ZERO));
        });
    }

    // --- links --------------------------------------------------------------------------------------------------

    private static Set<Cuts.Pair> between(Collection<FaultNode> some, Collection<FaultNode> others, boolean bothWays) {
        Set<Cuts.Pair> pairs = new LinkedHashSet<>();
        for (FaultNode one : some) {
            for (FaultNode other : others) {
                if (!one.equals(other)) {
                    pairs.add(new Cuts.Pair(one.id(), other.id()));
                    if (bothWays) {
                        pairs.add(new Cuts.Pair(other.id(), one.id()));
                    }
                }
            }
        }
        return pairs;
    }

    private Fault cut(String description, Set<Cuts.Pair> pairs) {
        cuts.add(pairs);
        return new Fault(description, Set.of(), () -> cuts.remove(pairs));
    }

    Optional<Fault> cut() {
        List<FaultNode> nodes = shuffled();
        Set<Cuts.Pair> pairs = between(nodes.subList(0, 1), nodes.subList(1, 2), true);
        return Optional.of(cut("cut between " + nodes.get(0) + " and " + nodes.get(1), pairs));
    }

    /** Cuts one direction of the links between one node and some others. */
    Optional<Fault> cutOneWay() {
        if (!network.supportsOneWayCuts()) {
            return Optional.empty();
        }
        List<FaultNode> nodes = random.nextBoolean() ? leaderFirst() : shuffled();
        List<FaultNode> others = nodes.subList(1, 2 + random.nextInt(nodes.size() - 1));
        List<FaultNode> one = nodes.subList(0, 1);
        boolean outwards = random.nextBoolean();
        Set<Cuts.Pair> pairs = outwards ? between(one, others, false) : between(others, one, false);
        return Optional.of(cut("cut one way: " + pairs, pairs));
    }

    private List<FaultNode> leaderFirst() {
        List<FaultNode> nodes = shuffled();
        group.leader().ifPresent(leader -> {
            nodes.remove(leader);
            nodes.add(0, leader);
        });
        return nodes;
    }

    /** Leaves each node only the links to its two neighbours. */
    Optional<Fault> ring() {
        List<FaultNode> nodes = shuffled();
        Set<Cuts.Pair> pairs = between(nodes, nodes, false);
        for (int i = 0; i < nodes.size(); i++) {
            pairs.removeAll(between(nodes.subList(i, i + 1), List.of(nodes.get((i + 1) % nodes.size())), true));
        }
        return pairs.isEmpty() ? Optional.empty() : Optional.of(cut("ring of " + nodes, pairs));
    }

    /** Splits the nodes into two groups that cannot reach each other. */
    Optional<Fault> split() {
        List<FaultNode> nodes = shuffled();
        int size = 1 + random.nextInt(nodes.size() / 2);
        List<FaultNode> some = List.copyOf(nodes.subList(0, size));
        Set<Cuts.Pair> pairs = between(some, nodes.subList(size, nodes.size()), true);
        return Optional.of(cut("split " + some + " from the rest", pairs));
    }

    Optional<Fault> isolateLeader() {
        return group.leader().map(leader -> {
            Set<Cuts.Pair> pairs = between(List.of(leader), group.active(), true);
            if (network.supportsOneWayCuts() && random.nextInt(3) == 0) {
                pairs.add(new Cuts.Pair(Cuts.CLIENTS, leader.id()));
                pairs.add(new Cuts.Pair(leader.id(), Cuts.CLIENTS));
                return cut("isolate the leader, " + leader + ", from clients too", pairs);
            }
            return cut("isolate the leader, " + leader, pairs);
        });
    }

    /**
     * Pauses or isolates a node, and changes every master twice just before the node returns. The workload rarely
     * does that, because its writers wait for the absent node.
     */
    Optional<Fault> missChanges() {
        return anyFree().map(node -> {
            Fault away = random.nextBoolean()
                    ? pause(node, "pause " + node)
                    : cut("isolate " + node, between(List.of(node), group.active(), true));
            return new Fault(away.description() + " while the masters change", away.held(), () -> {
                group.leader().filter(leader -> !leader.equals(node)).ifPresent(this::changeMasters);
                away.end().run();
            });
        });
    }

    /** The padding makes a node that catches up apply the first change many round trips before the second. */
    private void changeMasters(FaultNode leader) {
        if (publishAll(leader)) {
            commitsAny(Stream.generate(() -> requests.put(leader, "faults/padding", PADDING_BYTES))
                    .limit(PADDING_ENTRIES));
            publishAll(leader);
        }
    }

    private boolean publishAll(FaultNode leader) {
        return commitsAny(Workload.ALIASES.stream().map(alias -> requests.publish(leader, alias, null, 0)));
    }

    /** Drops the responses of a node to clients, and sometimes their requests too. */
    Optional<Fault> cutClients() {
        if (!network.supportsOneWayCuts()) {
            return Optional.empty();
        }
        FaultNode node = shuffled().get(0);
        Set<Cuts.Pair> pairs = new LinkedHashSet<>(Set.of(new Cuts.Pair(node.id(), Cuts.CLIENTS)));
        if (random.nextBoolean()) {
            pairs.add(new Cuts.Pair(Cuts.CLIENTS, node.id()));
        }
        return Optional.of(cut("cut clients from " + node + ": " + pairs, pairs));
    }

    /** Kills a majority of the nodes, or cuts all links between nodes. */
    Optional<Fault> loseMajority() {
        if (random.nextBoolean()) {
            return Optional.of(cut("cut all links between nodes", between(group.active(), group.active(), true)));
        }
        int majority = group.active().size() / 2 + 1;
        List<FaultNode> free = new ArrayList<>(free());
        Collections.shuffle(free, random);
        if (free.size() < majority) {
            return Optional.empty();
        }
        List<FaultNode> stopped = List.copyOf(free.subList(0, majority));
        return Optional.of(kill(stopped, "kill -9 a majority: " + stopped));
    }

    // --- requests of operators ----------------------------------------------------------------------------------

    /** Requests snapshots from some nodes without waiting for the responses. */
    Optional<Fault> snapshot() {
        List<FaultNode> nodes =
                shuffled().subList(0, 1 + random.nextInt(group.active().size()));
        nodes.forEach(node -> client.send(node.url(), "POST", "/v1/snapshots", null, Client.TIMEOUT));
        return Optional.of(Fault.momentary("snapshot at " + List.copyOf(nodes)));
    }

    Optional<Fault> transfer() {
        List<FaultNode> nodes = shuffled();
        String body = Client.json(Map.of("to", nodes.get(0).id()));
        client.send(nodes.get(1).url(), "POST", "/v1/leader", body, Client.TIMEOUT);
        return Optional.of(
                Fault.momentary("transfer leadership to " + nodes.get(0) + ", requested from " + nodes.get(1)));
    }

    /** Adds the spare node to the group. If there is none, removes a member, which becomes the spare node. */
    Optional<Fault> members() {
        if (!network.supportsOneWayCuts() || (change != null && !change.isDone())) {
            return Optional.empty();
        }
        Optional<FaultNode> spare = group.spare();
        Optional<FaultNode> chosen = spare.isPresent() ? spare : random.nextInt(3) == 0 ? freeLeader() : anyFree();
        return chosen.map(node -> {
            Set<String> ids = hold(List.of(node));
            MemberChange started =
                    new MemberChange(node, spare.isPresent(), group, client, requests, network, () -> release(ids));
            change = started;
            started.start();
            return Fault.momentary((spare.isPresent() ? "member joins: " : "member leaves: ") + node);
        });
    }

    /** Waits for the last member change. Returns an error message if it does not finish within the timeout. */
    Optional<String> unfinishedMemberChange(Duration timeout) throws InterruptedException {
        MemberChange last = change;
        return last == null || last.awaitDone(timeout)
                ? Optional.empty()
                : Optional.of("member change did not finish within " + timeout.toSeconds()
                        + " s after all faults ended: " + last);
    }
}
