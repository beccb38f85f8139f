package io.heliograph.raft.atomix;

import io.heliograph.raft.CommitOutcome;
import io.heliograph.raft.CommitOutcome.Committed;
import io.heliograph.raft.CommitOutcome.Rejected;
import io.heliograph.raft.CorruptLogException;
import io.heliograph.raft.FailStop;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.MemberChange;
import io.heliograph.raft.MembershipStatus.State;
import io.heliograph.raft.NotBootstrappedException;
import io.heliograph.raft.RaftSettings;
import io.heliograph.raft.RaftStateMachine;
import io.heliograph.raft.RaftStatus;
import io.heliograph.raft.atomix.log.DurableLog;
import io.heliograph.raft.atomix.log.LogPosition;
import io.heliograph.raft.atomix.log.VoteRecord;
import io.heliograph.raft.atomix.membership.MemberHistory.MemberList;
import io.heliograph.raft.atomix.membership.NodeIdentity;
import io.heliograph.raft.atomix.simulation.VirtualDisk;
import io.heliograph.raft.atomix.simulation.VirtualNetwork;
import io.heliograph.raft.atomix.simulation.VirtualTime;
import io.heliograph.raft.net.MemberMessaging;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.LongFunction;
import java.util.stream.Collectors;

/**
 * One simulated run of a group: random writes, faults and membership changes, then a fault-free period in which the
 * group must recover. The seed determines every event.
 *
 * <p>At every moment, each term has at most one leader, each node votes once per term, all nodes apply the same
 * commands, and every acknowledged entry is on a majority of the disks. A node that claims to be current as of some
 * moment has every write that was acknowledged before it.
 *
 * <p>After the faults, a leader must commit its last entry without another write, a new write must commit, every
 * earlier write must have an outcome, and every member must catch up. A follower whose disk hangs must cause no
 * election. With one slow disk, the other nodes must apply a write within three times the one-way latency. Requests on
 * a slow link do not delay each other.
 */
final class History {

    /** The events and the violations; a correct history has no violations. */
    static final class Report {
        final Map<String, Integer> counts = new TreeMap<>();
        final List<String> violations = new ArrayList<>();
        final List<String> events = new ArrayList<>();

        void count(String what, int number) {
            counts.merge(what, number, Integer::sum);
        }

        @Override
        public String toString() {
            return String.join("\n", violations) + "\n" + counts;
        }
    }

    private static final long MILLISECOND = 1_000_000;
    private static final Duration ELECTION_TIMEOUT = Duration.ofMillis(200);
    private static final Duration TIMEOUT = Duration.ofSeconds(1);
    /** Snapshots are sent in parts. */
    private static final int PART_BYTES = 128;

    private static final byte[] BARRIER = new byte[0];
    private static final int EVENTS = 200;
    private static final long SETTLED = 5 * ELECTION_TIMEOUT.toNanos();
    private static final long SLOW_FSYNC = 40 * MILLISECOND;
    /** Allowance for the fsyncs of fast disks and for thread scheduling. */
    private static final long FAST = 6 * MILLISECOND;
    /** Bytes per second, 0.5 Mbit/s. */
    private static final long SLOW_LINE = 64_000;

    private final class Node implements FailStop, RaftStateMachine {
        final String id;
        final VirtualDisk disk;
        VirtualTime.Process process;
        AtomixReplicatedLog log;
        boolean isConfigured;
        /** Whether the disk was replaced, and the node has not been promoted to voter again. */
        boolean hasLostDisk;
        /** Whether its removal was requested since its last start with an empty disk. */
        boolean wasRemoved;
        /** The start counts as a contact until there is one. */
        long firstContact;

        long chain;
        long applied;
        long appliedAt;

        Node(String id) {
            this.id = id;
            this.disk = new VirtualDisk(random.split());
            this.process = new VirtualTime.Process(random.split());
            process.kill();
        }

        boolean isUp() {
            return process.isAlive();
        }

        /** Whether it belongs to a group that was restored beside the first one, until it is wiped. */
        boolean isRestored() {
            try {
                NodeIdentity identity = NodeIdentity.read(disk);
                return identity != null && identity.group().incarnation() > 1;
            } catch (CorruptLogException e) {
                return false;
            }
        }

        void start(Map<String, GroupMember> members) {
            release();
            process = new VirtualTime.Process(random.split());
            firstContact = 0;
            chain = 0;
            applied = 0;
            time.runAs(process, () -> open(members));
        }

        void release() {
            if (log != null && log.node() != null) {
                log.node().release();
            }
        }

        private void open(Map<String, GroupMember> members) {
            try {
                RaftSettings settings = new RaftSettings(
                        "test", id, members, "127.0.0.1:1", scratch.resolve(id), ELECTION_TIMEOUT, null, PART_BYTES);
                log = null;
                log = AtomixReplicatedLog.open(
                        settings,
                        disk,
                        AtomixReplicatedLog.identity(settings, disk),
                        network.open(id, process),
                        this,
                        this,
                        BARRIER,
                        Map.of());
                log.onLeadershipChange(this::leadershipChanged);
            } catch (NotBootstrappedException e) {
                process.kill();
            } catch (IOException | CorruptLogException e) {
                process.kill();
                if (!String.valueOf(e.getMessage()).contains("Input/output error")) {
                    violation(id + " does not start: " + e.getMessage());
                }
            }
        }

        private void leadershipChanged() {
            RaftStatus status = log.status();
            if (status.isLeader() && !isRestored()) {
                String before = leaders.putIfAbsent(status.term(), id);
                if (before == null) {
                    report.count("elections", 1);
                    event(id + " leads term " + status.term());
                } else if (!before.equals(id)) {
                    violation("term " + status.term() + " has two leaders: " + before + " and " + id);
                }
            }
        }

        @Override
        public void stop(int exitCode, String message, Throwable cause) {
            if (!message.contains("Input/output error")) {
                violation(id + " ends with exit code " + exitCode + ": " + message);
            }
            event(id + " ends: " + message);
            process.kill();
        }

        // ---- the state is a hash of all commands

        @Override
        public byte[] apply(long index, byte[] command) {
            if (isRestored()) {
                return new byte[0];
            }
            String text = new String(command, StandardCharsets.UTF_8);
            if (rejected.contains(text)) {
                violation(text + " was rejected, and is applied");
            }
            commands.add(text);
            chain = 31 * chain + (command.length == 0 ? 0 : index * 1_000_003 + text.hashCode());
            checkChain(index);
            return new byte[0];
        }

        private void checkChain(long index) {
            applied = index;
            appliedAt = time.now();
            Long expected = chains.putIfAbsent(index, chain);
            if (expected != null && expected != chain) {
                violation(id + " applied another history up to entry " + index);
            }
        }

        @Override
        public byte[] snapshot() {
            return ByteBuffer.allocate(snapshotBytes)
                    .putLong(applied)
                    .putLong(chain)
                    .array();
        }

        @Override
        public void restore(byte[] snapshot) {
            ByteBuffer bytes = ByteBuffer.wrap(snapshot);
            report.count(applied == 0 ? "snapshots restored at start" : "snapshots installed", 1);
            applied = bytes.getLong();
            chain = bytes.getLong();
            if (applied > 0 && !isRestored()) {
                checkChain(applied);
            }
        }

        @Override
        public String digest() {
            return applied + ":" + chain;
        }
    }

    /** For a state whose last entries may not be committed. */
    private static final RaftStateMachine IGNORED = new RaftStateMachine() {
        @Override
        public byte[] apply(long index, byte[] command) {
            return new byte[0];
        }

        @Override
        public byte[] snapshot() {
            return new byte[0];
        }

        @Override
        public void restore(byte[] snapshot) {
            // never called in the simulation
        }

        @Override
        public String digest() {
            return "";
        }
    };

    private final SplittableRandom random;
    private final VirtualTime time;
    private final VirtualNetwork network;
    private final Path scratch;
    private final Report report = new Report();
    private final Map<String, Node> nodes = new TreeMap<>();
    private final Map<Long, String> leaders = new HashMap<>();
    private final Map<Long, Long> chains = new HashMap<>();
    /** All commands that any node has applied, and those that certainly were not appended. */
    private final Set<String> commands = new HashSet<>();

    private final Set<String> rejected = new HashSet<>();
    /** Writes without an outcome, with the process that sent them. */
    private final Map<String, VirtualTime.Process> unanswered = new HashMap<>();

    private final TreeMap<Long, Long> acknowledgedAt = new TreeMap<>();
    private long lastAcknowledged;
    private long lastWipe = -SETTLED;
    private long lastRemoval = -SETTLED;
    private int writes;
    /** A large snapshot has many parts, and replaces most of the log. */
    private final int snapshotBytes;

    private History(long seed, Path scratch) {
        this.random = new SplittableRandom(seed);
        this.time = new VirtualTime(random.split());
        this.network = new VirtualNetwork(time, random.split());
        this.scratch = scratch;
        this.snapshotBytes = random.nextInt(4) == 0 ? 20 * PART_BYTES : 16;
    }

    /** Runs the history of a seed. Returns violations, counts and events. {@code VirtualLoader} loads this class. */
    public record Runner(Path scratch) implements LongFunction<String[]> {
        @Override
        public String[] apply(long seed) {
            Path own = scratch.resolve(String.valueOf(Thread.currentThread().threadId()));
            Report report = new History(seed, own).run();
            return new String[] {
                String.join("\n", report.violations),
                report.counts.entrySet().stream().map(Map.Entry::toString).collect(Collectors.joining(",")),
                String.join("\n", report.events)
            };
        }
    }

    private void event(String text) {
        report.events.add(time.now() / MILLISECOND + " ms: " + text);
    }

    private void violation(String text) {
        event("VIOLATION " + text);
        report.violations.add(text);
    }

    private Report run() {
        try {
            found(3 + random.nextInt(3));
            for (int i = 0; i < EVENTS && report.violations.isEmpty(); i++) {
                act();
                time.run(random.nextLong(random.nextInt(10) == 0 ? 500 * MILLISECOND : 60 * MILLISECOND));
                nodes.values().stream()
                        .filter(node -> node.isUp() && !node.isRestored())
                        .forEach(this::checkContact);
            }
            if (report.violations.isEmpty()) {
                heal();
            }
        } catch (RuntimeException | IOException e) {
            java.io.StringWriter trace = new java.io.StringWriter();
            e.printStackTrace(new java.io.PrintWriter(trace));
            violation("exception: " + trace);
        }
        for (Node node : nodes.values()) {
            node.release();
            report.count("truncations", node.disk.truncations());
        }
        return report;
    }

    private void found(int size) throws IOException {
        TreeMap<String, GroupMember> members = new TreeMap<>();
        for (int i = 0; i < size + 1; i++) {
            Node node = new Node(String.valueOf((char) ('a' + i)));
            nodes.put(node.id, node);
            node.isConfigured = i < size;
            if (node.isConfigured) {
                members.put(node.id, GroupMember.asConfigured(node.id, true));
            }
        }
        NodeIdentity identity = new NodeIdentity(
                State.MEMBER, new NodeIdentity.Group(1, 7), LogPosition.START, new MemberList(0, members));
        // as operators do it: one node is bootstrapped, or by mistake two, and the others join
        int founders = random.nextInt(4) == 0 ? 1 + random.nextInt(2) : 0;
        int number = 0;
        for (Node node : nodes.values()) {
            if (node.isConfigured) {
                if (number < founders) {
                    bootstrap(node);
                } else if (founders == 0) {
                    offline(node, () -> {
                        VoteRecord.create(node.disk, 0);
                        DurableLog.create(node.disk, LogPosition.START);
                        identity.write(node.disk);
                    });
                }
                number++;
                node.start(configuration());
            }
        }
    }

    private interface Command {
        void run() throws IOException, CorruptLogException;
    }

    /** Runs a command of an operator on the disk of a stopped node. */
    private void offline(Node node, Command command) {
        node.disk.repair();
        time.runAs(VirtualTime.Process.command(random.split()), () -> {
            try {
                command.run();
            } catch (IOException | CorruptLogException e) {
                throw new IllegalStateException(e);
            }
        });
    }

    private void bootstrap(Node node) {
        event("bootstrap " + node.id);
        report.count("bootstraps", 1);
        long number = random.nextLong() | 1;
        offline(
                node,
                () -> OfflineRaftDirectory.bootstrap(node.disk, node.id, configured(), number, null, new byte[0]));
    }

    private List<String> configured() {
        return nodes.values().stream()
                .filter(node -> node.isConfigured)
                .map(node -> node.id)
                .toList();
    }

    private Map<String, GroupMember> configuration() {
        TreeMap<String, GroupMember> members = new TreeMap<>();
        nodes.keySet()
                .forEach(id ->
                        members.put(id, new GroupMember(id, "127.0.0.1:" + (int) id.charAt(0), "http://" + id, true)));
        return members;
    }

    private Node anyNode() {
        return List.copyOf(nodes.values()).get(random.nextInt(nodes.size()));
    }

    private void act() {
        Node node = anyNode();
        int choice = random.nextInt(100);
        if (choice < 35) {
            write(node);
        } else if (choice < 40) {
            awaitBarrier(node);
        } else if (!node.isUp()) {
            if (node.isConfigured) {
                if (random.nextInt(4) == 0 && node.disk.losePower()) {
                    report.count("torn writes", 1);
                }
                event("start " + node.id);
                node.start(configuration());
            }
        } else if (choice < 46) {
            event("kill " + node.id);
            node.disk.killAfter(random.nextInt(4));
        } else if (choice < 50) {
            event("power loss of " + node.id);
            losePower(node);
        } else if (choice < 51) {
            event("power loss of all");
            nodes.values().stream().filter(Node::isUp).forEach(this::losePower);
        } else if (choice < 53) {
            wipe(node);
        } else if (choice < 60) {
            Node other = anyNode();
            event("cut " + node.id + " to " + other.id);
            network.cut(node.id, other.id);
            if (random.nextBoolean()) {
                network.cut(other.id, node.id);
            }
        } else if (choice < 64) {
            event("cut off " + node.id);
            nodes.keySet().forEach(other -> {
                network.cut(node.id, other);
                network.cut(other, node.id);
            });
        } else if (choice < 74) {
            event("connect all");
            network.connectAll();
        } else if (choice < 78) {
            int loss = random.nextInt(3) == 0 ? random.nextInt(40) : 0;
            int delay = 1 + random.nextInt(40);
            event("network: " + loss + " % lost, up to " + delay + " ms");
            network.setQuality(loss, delay);
        } else if (choice < 86) {
            event("snapshot of " + node.id);
            time.runAs(node.process, () -> node.log.takeSnapshot().exceptionally(error -> null));
        } else if (choice < 89) {
            Node to = anyNode();
            event("transfer leadership to " + to.id);
            leading(leader -> leader.transferLeadership(to.id, TIMEOUT).exceptionally(error -> null));
        } else if (choice < 92) {
            event("clock of " + node.id + " jumps");
            node.process.setClock((random.nextBoolean() ? 1 : -1) * (long) random.nextInt(10_000_000));
        } else if (choice < 93) {
            event("disk error of " + node.id);
            node.disk.failNextForce();
        } else if (choice < 94) {
            disturb(node);
        } else if (choice < 95) {
            restore(node);
        } else {
            changeMembers(node);
        }
    }

    private void disturb(Node node) {
        long time = random.nextLong(1000 * MILLISECOND);
        switch (random.nextInt(5)) {
            case 0 -> {
                event("disk of " + node.id + " stalls");
                node.process.stallDisk(time);
            }
            case 1 -> {
                event("disk of " + node.id + " is slow");
                node.process.slowDisk(time / 10);
            }
            case 2 -> {
                event(node.id + " is frozen");
                node.process.freeze(time);
            }
            case 3 -> {
                event("slow lines");
                network.setBandwidth(SLOW_LINE);
            }
            default -> removeAndAdd(node);
        }
    }

    /** A node that runs is removed and added again, perhaps before it notices. */
    private void removeAndAdd(Node node) {
        leading(leader -> {
            if (time.now() < lastWipe + SETTLED || isFounding()) {
                return;
            }
            lastRemoval = time.now();
            event("remove " + node.id + ", and add it again");
            node.wasRemoved = true;
            leader.changeMembers(new MemberChange.Remove(node.id), TIMEOUT)
                    .thenCompose(removed -> leader.changeMembers(
                            new MemberChange.Add(node.id, "127.0.0.1:" + (int) node.id.charAt(0), "http://" + node.id),
                            TIMEOUT))
                    .thenAccept(added -> {
                        if (added instanceof Committed) {
                            startAgain(node);
                        }
                    });
        });
    }

    private void leading(java.util.function.Consumer<AtomixReplicatedLog> action) {
        for (Node node : nodes.values()) {
            if (node.isUp() && !node.isRestored() && node.log.status().isLeader()) {
                time.runAs(node.process, () -> action.accept(node.log));
            }
        }
    }

    /** Sends a write to any node, leader or not. */
    private void write(Node node) {
        String command =
                "c" + writes++ + (random.nextInt(500) == 0 ? " ".repeat(MemberMessaging.LARGE_REQUEST_BYTES) : "");
        if (!node.isUp() || node.log == null || node.isRestored()) {
            return;
        }
        unanswered.put(command, node.process);
        time.runAs(
                node.process,
                () -> node.log
                        .append(command.getBytes(StandardCharsets.UTF_8), TIMEOUT)
                        .thenAccept(outcome -> {
                            unanswered.remove(command);
                            if (node.isRestored()) {
                                return; // it has joined the other group meanwhile
                            }
                            if (outcome instanceof Committed committed) {
                                report.count("acknowledged writes", 1);
                                acknowledged(node, committed.index());
                            } else if (outcome instanceof Rejected) {
                                report.count("rejected writes", 1);
                                rejected.add(command);
                                if (commands.contains(command)) {
                                    violation(command + " is applied, and was rejected");
                                }
                            }
                        }));
    }

    /** After a barrier, a node has applied every write that was acknowledged before. */
    private void awaitBarrier(Node node) {
        long acknowledged = lastAcknowledged;
        if (node.isUp() && !node.isRestored()) {
            time.runAs(
                    node.process,
                    () -> node.log.barrier(TIMEOUT).whenComplete((index, error) -> {
                        if (error == null && !node.isRestored()) {
                            report.count("barriers", 1);
                            if (node.applied < acknowledged) {
                                violation(node.id + " lacks entry " + acknowledged + " after barrier " + index);
                            }
                        }
                    }));
        }
    }

    /**
     * The state of a node is at least as new as its last contact. Its leader may respond up to two election timeouts
     * late, and a repeated message travels for up to 200 ms, another timeout.
     */
    private void checkContact(Node node) {
        long contact = time.now() - node.log.status().lastContact().toNanos();
        if (node.log.node() != null && node.firstContact == 0) {
            node.firstContact = contact;
        }
        // a paused process receives old messages when it resumes
        long checked = Math.max(node.firstContact, node.process.frozenUntil() + ELECTION_TIMEOUT.toNanos());
        Map.Entry<Long, Long> missing = acknowledgedAt.higherEntry(node.applied);
        if (node.firstContact > 0
                && contact > checked
                && missing != null
                && contact > missing.getValue() + 3 * ELECTION_TIMEOUT.toNanos()) {
            violation(node.id + " claims a contact at " + contact / MILLISECOND + " ms, and lacks entry "
                    + missing.getKey() + ", acknowledged at " + missing.getValue() / MILLISECOND + " ms");
        }
    }

    private void acknowledged(Node node, long index) {
        acknowledgedAt.putIfAbsent(index, time.now());
        lastAcknowledged = Math.max(lastAcknowledged, index);
        if (!chains.containsKey(index)) {
            violation("entry " + index + " was acknowledged and not applied");
        }
        if (node.applied < index) {
            return; // the leader has applied it, this node is behind
        }
        LogPosition entry = node.log.node().positionOf(index);
        // a member list is in effect before it is committed, and before this node has it
        MemberList newest = nodes.values().stream()
                .filter(each -> each.isUp() && !each.isRestored() && each.log.node() != null)
                .map(each -> each.log.node().latestMembers())
                .max(Comparator.comparingLong(MemberList::index))
                .orElseThrow();
        if (!isOnMajority(entry, node.log.node().latestMembers())
                && !isOnMajority(entry, node.log.node().committedMembers())
                && !isOnMajority(entry, newest)) {
            violation(entry + " was acknowledged, and is not on a majority of the disks");
        }
    }

    private boolean isOnMajority(LogPosition entry, MemberList list) {
        List<String> voters = list.members().values().stream()
                .filter(GroupMember::voting)
                .map(GroupMember::id)
                .toList();
        // the entry was on a disk that has just been replaced
        long holders = voters.stream()
                .filter(id -> nodes.get(id).hasLostDisk || nodes.get(id).disk.has(entry))
                .count();
        return holders > voters.size() / 2;
    }

    private void losePower(Node node) {
        node.process.kill();
        node.disk.losePower();
        report.count("power losses", 1);
    }

    /** Replaces a disk. */
    private void wipe(Node node) {
        if (!isReplaceable(node)) {
            return;
        }
        event("wipe " + node.id);
        node.process.kill();
        node.disk.wipe();
        node.hasLostDisk = true;
        lastWipe = time.now();
        report.count("wiped disks", 1);
        if (isWhole() && random.nextInt(3) == 0) {
            bootstrap(node); // it must join the group that exists
        }
    }

    /**
     * Whether the group has all configured nodes. Those that it has removed could otherwise be the majority that a new
     * group needs.
     */
    private boolean isWhole() {
        boolean[] isWhole = new boolean[1];
        leading(leader -> isWhole[0] = leader.members().stream()
                .map(GroupMember::id)
                .collect(Collectors.toSet())
                .containsAll(configured()));
        return isWhole[0];
    }

    /** Whether a node waits for a majority, to begin a new group. */
    private boolean isFounding() {
        return nodes.values().stream().anyMatch(node -> {
            try {
                NodeIdentity identity = NodeIdentity.read(node.disk);
                return identity != null && identity.state() == State.MEMBER && !identity.hasBegun();
            } catch (CorruptLogException e) {
                return false;
            }
        });
    }

    /**
     * Whether the group can afford the loss of a disk: of the voters, a minority may have lost theirs. The leader must
     * have committed an entry of its term. Before that, a member that is down may be the only one that can win an
     * election, and need this one's vote because of a member list that was never committed.
     */
    private boolean isReplaceable(Node node) {
        List<MemberList> lists = new ArrayList<>();
        leading(leader -> {
            MemberList committed = leader.node().committedMembers();
            RaftStatus status = leader.status();
            if (committed.equals(leader.node().latestMembers())
                    && leader.node().positionOf(status.commitIndex()).term() == status.term()) {
                lists.add(committed);
            }
        });
        // a removal is retried until its timeout, and its last attempt can then still be on its way
        if (lists.size() != 1 || time.now() < lastRemoval + TIMEOUT.toNanos() + SETTLED || node.isRestored()) {
            return false;
        }
        Map<String, GroupMember> members = lists.get(0).members();
        nodes.values().stream()
                .filter(other -> other.isUp() && other.applied > 0 && members.get(other.id) != null)
                .filter(other -> members.get(other.id).voting() && !other.isRestored())
                .forEach(other -> other.hasLostDisk = false);
        // a non-voter may be promoted at this very moment
        return members.values().stream().allMatch(next -> isMinorityLost(node, votersWith(next, members.values())));
    }

    /**
     * Restores a node that is partitioned, after the others have acknowledged another write. It runs beside the group
     * until it is wiped.
     */
    private void restore(Node node) {
        if (!node.isUp() || node.applied == 0 || !isReplaceable(node)) {
            return;
        }
        event("restore " + node.id + " alone");
        nodes.keySet().forEach(other -> {
            network.cut(node.id, other);
            network.cut(other, node.id);
        });
        boolean isMember = node.log.membershipStatus().state() == State.MEMBER;
        long last = isMember ? node.log.node().last().index() : 0;
        node.process.kill();
        node.hasLostDisk = true;
        lastWipe = time.now();
        // otherwise, the restored group has everything, and replaces the first one
        if (!isMember || !commitsWrite() || lastAcknowledged <= last) {
            node.disk.wipe();
            return;
        }
        long number = random.nextLong() | 1;
        offline(node, () -> {
            OfflineRaftDirectory.LogState state =
                    OfflineRaftDirectory.read(Path.of(node.id), node.disk, IGNORED, Long.MAX_VALUE);
            byte[] snapshot = node.snapshot();
            node.disk.wipe();
            OfflineRaftDirectory.bootstrap(node.disk, node.id, configured(), number, state, snapshot);
        });
        report.count("restored groups", 1);
        node.start(configuration());
    }

    /** An operator keeps the group that has more writes. */
    private void wipeRestored() {
        nodes.values().stream().filter(this::isInOtherGroup).forEach(node -> {
            event("wipe " + node.id + ", which is in another group");
            node.process.kill();
            node.disk.wipe();
            node.start(configuration());
        });
    }

    /** A member that was cut off with the restored node, and had no more writes, has left the group. */
    private boolean isInOtherGroup(Node node) {
        return node.isRestored() || (node.isUp() && node.log.membershipStatus().state() == State.SUPERSEDED);
    }

    private static List<GroupMember> votersWith(GroupMember next, Collection<GroupMember> members) {
        return members.stream()
                .filter(member -> member.voting() || member.equals(next))
                .toList();
    }

    private boolean isMinorityLost(Node next, Collection<GroupMember> members) {
        long lost = members.stream()
                .filter(member ->
                        nodes.get(member.id()).hasLostDisk || member.id().equals(next.id))
                .count();
        return lost <= (members.size() - 1) / 2;
    }

    private void changeMembers(Node node) {
        leading(leader -> {
            boolean isMember =
                    leader.members().stream().anyMatch(member -> member.id().equals(node.id));
            MemberChange change = isMember
                    ? new MemberChange.Remove(node.id)
                    : new MemberChange.Add(node.id, "127.0.0.1:" + (int) node.id.charAt(0), "http://" + node.id);
            // a permanent failure cannot be foreseen at the moment when the member becomes necessary for the quorum
            if (isMember && (time.now() < lastWipe + SETTLED || isFounding())) {
                return;
            }
            lastRemoval = time.now();
            node.wasRemoved |= isMember;
            event("" + change);
            leader.changeMembers(change, TIMEOUT).thenAccept(outcome -> {
                if (outcome instanceof Committed) {
                    report.count("member changes", 1);
                    event("committed: " + change);
                    node.wasRemoved |= isMember; // it may have been wiped since the request, as with seed 1395957988
                    if (!isMember) {
                        startAgain(node);
                    }
                }
            });
        });
    }

    /** Starts an added node; if it was a member before, as documented with an empty directory. */
    private void startAgain(Node node) {
        if (!node.isConfigured || (node.isUp() && node.log.membershipStatus().state() == State.REMOVED)) {
            node.process.kill();
            node.disk.wipe();
            node.isConfigured = true;
            node.wasRemoved = false;
            node.start(configuration());
        }
    }

    /** A node can notice its removal after it was added again. It cannot have become a voter before that. */
    private void startRemovedAgain() {
        leading(leader -> leader.members().stream()
                .filter(member -> !member.voting() && nodes.get(member.id()).wasRemoved)
                .forEach(member -> startAgain(nodes.get(member.id()))));
    }

    /**
     * Ends all faults. Within ten election timeouts, there must be one leader that commits, and all other members must
     * follow it.
     */
    private void heal() {
        event("heal");
        network.connectAll();
        network.setQuality(0, 2);
        wipeRestored();
        for (Node node : nodes.values()) {
            node.disk.repair();
            node.process.slowDisk(0);
            if (!node.isUp() && node.isConfigured) {
                node.start(configuration());
            }
        }
        time.run(10 * ELECTION_TIMEOUT.toNanos());
        long[] last = new long[1];
        leading(leader -> last[0] = leader.node().last().index());
        time.run(3 * ELECTION_TIMEOUT.toNanos());
        leading(leader -> {
            if (leader.status().commitIndex() < last[0]) {
                violation("the leader does not commit entry " + last[0] + " without another write: " + state());
            }
        });
        if (!commitsWrite()) {
            violation("no leader commits: " + state());
            return;
        }
        for (int i = 0; i < 20 && !isCaughtUp(); i++) {
            wipeRestored();
            startRemovedAgain();
            time.run(5 * ELECTION_TIMEOUT.toNanos());
        }
        if (!unanswered.isEmpty()) {
            time.run(3 * TIMEOUT.toNanos());
            unanswered.values().removeIf(process -> !process.isAlive());
        }
        if (!isCaughtUp()) {
            violation("not everybody catches up: " + state());
        } else if (!unanswered.isEmpty()) {
            violation("no outcome for " + unanswered.keySet());
        } else {
            disturbOnce();
        }
    }

    /** A healthy group survives the failure of a minority. */
    private void disturbOnce() {
        List<Node> voters = new ArrayList<>();
        leading(leader -> leader.members().stream()
                .filter(GroupMember::voting)
                .sorted(Comparator.comparing(
                        member -> !member.id().equals(leader.status().self())))
                .forEach(member -> voters.add(nodes.get(member.id()))));
        if (voters.size() < 3) {
            return;
        }
        switch (random.nextInt(15)) {
            case 0, 1, 2 -> stallLeader();
            case 3, 4 -> {
                event("the disks are slow, and the leader dies");
                voters.forEach(voter -> voter.process.slowDisk(ELECTION_TIMEOUT.toNanos() * 7 / 10));
                voters.get(0).process.kill();
                boolean isWritten = false;
                // split votes are more frequent than with fast disks
                for (int i = 0; i < 10 && !isWritten; i++) {
                    isWritten = commitsWrite();
                }
                if (!isWritten) {
                    violation("no leader is elected with slow disks: " + state());
                }
            }
            case 5, 6 -> {
                event("a minority dies");
                voters.subList(0, (voters.size() - 1) / 2).forEach(voter -> voter.process.kill());
                time.run(10 * ELECTION_TIMEOUT.toNanos());
                if (!commitsWrite()) {
                    violation("a minority is missed: " + state());
                }
            }
            case 7 -> {
                Node cutOff = voters.get(1);
                event("cut the leader from " + cutOff.id);
                network.cut(voters.get(0).id, cutOff.id);
                network.cut(cutOff.id, voters.get(0).id);
                time.run(10_000 * MILLISECOND);
                commitsWrite();
                time.run(1_000 * MILLISECOND);
                if (!isCaughtUp()) {
                    violation("the leader does not reach every member: " + state());
                }
            }
            case 8 -> {
                event("a large write over slow lines, while a member is down");
                voters.get(1).process.kill();
                network.setBandwidth(SLOW_LINE);
                Node leader = voters.get(0);
                List<CommitOutcome> outcomes = new ArrayList<>();
                time.runAs(
                        leader.process,
                        () -> leader.log
                                .append(new byte[3 * MemberMessaging.LARGE_REQUEST_BYTES], TIMEOUT.multipliedBy(3))
                                .thenAccept(outcomes::add));
                time.run(3 * TIMEOUT.toNanos());
                if (!outcomes.stream().allMatch(Committed.class::isInstance) || outcomes.isEmpty()) {
                    violation("a large write is not committed: " + outcomes + state());
                }
            }
            case 9 -> {
                event("the disk of a follower stalls");
                voters.get(1).process.stallDisk(Long.MAX_VALUE / 2);
                int elections = report.counts.get("elections");
                for (int i = 0; i < 10; i++) {
                    commitsWrite();
                }
                if (report.counts.get("elections") > elections) {
                    violation("a follower without a disk changes the leader: " + state());
                }
            }
            case 10, 11 -> writeWithSlowDisk(voters);
            default -> {
                // most histories end here
            }
        }
    }

    /** A node delivers a write after its own fsync, and need not wait for that of another, or for a heartbeat. */
    private void writeWithSlowDisk(List<Node> voters) {
        Node leader = voters.get(0);
        Node slow = voters.get(random.nextInt(voters.size()));
        long way = random.nextBoolean() ? 2 : 20;
        event("the disk of " + slow.id + " is slow; up to " + way + " ms between the nodes");
        slow.process.slowDisk(SLOW_FSYNC);
        network.setQuality(0, way);
        for (int i = 0; i < 10; i++) {
            long start = time.now();
            byte[] command = ("with a slow disk " + i).getBytes(StandardCharsets.UTF_8);
            time.runAs(leader.process, () -> leader.log.append(command, TIMEOUT));
            time.run(100 * MILLISECOND + random.nextLong(100 * MILLISECOND));
            for (Node node : voters) {
                long nanos = node.appliedAt - start - (node == slow ? SLOW_FSYNC : 0);
                long ways = node == leader ? 2 : 3;
                if (nanos < 0 || nanos > ways * way * MILLISECOND + FAST) {
                    violation(node.id + " applies a write of " + leader.id + " after " + nanos / MILLISECOND
                            + " ms, although only the disk of " + slow.id + " is slow");
                }
            }
        }
    }

    /** If the leader's disk does not respond any more, the others must elect another one. */
    private void stallLeader() {
        leading(leader -> {
            event("the leader's disk stalls");
            nodes.get(leader.status().self()).process.stallDisk(Long.MAX_VALUE / 2);
        });
        nodes.values().forEach(this::write);
        time.run(10 * ELECTION_TIMEOUT.toNanos());
        if (!commitsWrite()) {
            violation("a leader with a stalled disk is not replaced: " + state());
        }
    }

    private boolean commitsWrite() {
        int before = report.counts.getOrDefault("acknowledged writes", 0);
        nodes.values().forEach(this::write);
        time.run(5 * ELECTION_TIMEOUT.toNanos());
        return report.counts.getOrDefault("acknowledged writes", 0) > before;
    }

    /** Whether every member has the whole log, and every other configured node knows that it is not a member. */
    private boolean isCaughtUp() {
        Set<String> members = new HashSet<>();
        leading(leader -> leader.members().forEach(member -> members.add(member.id())));
        return nodes.values().stream().filter(node -> node.isConfigured).allMatch(node -> {
            State state = node.log.membershipStatus().state();
            return members.contains(node.id)
                    ? state == State.MEMBER && node.applied >= lastAcknowledged
                    : state == State.REMOVED || isRemoved(node);
        });
    }

    /** An empty node that is not in the member list is not admitted. */
    private boolean isRemoved(Node node) {
        return node.log.membershipStatus().note().contains("is not a member; add it first");
    }

    private String state() {
        StringBuilder text = new StringBuilder("last acknowledged " + lastAcknowledged);
        for (Node node : nodes.values()) {
            text.append("\n  ").append(node.id).append(' ');
            text.append(node.isUp() && node.log.node() != null ? node.log.node() + " " : "");
            text.append(node.isUp() ? node.log.status() + " " + node.log.membershipStatus() : "down");
        }
        return text.toString();
    }
}
