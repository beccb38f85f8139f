package io.heliograph.raft.atomix.server;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.RaftServer.Role;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.cluster.impl.DefaultRaftMember;
import io.atomix.protocols.raft.storage.system.Configuration;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.RaftSettings;
import io.heliograph.raft.atomix.log.LogEntry;
import io.heliograph.raft.atomix.log.LogListener;
import io.heliograph.raft.atomix.membership.MemberHistory;
import io.heliograph.raft.atomix.membership.MemberHistory.MemberList;
import io.heliograph.raft.net.MemberMessaging;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes the member list in the log to the library and the network. A list takes effect as soon as it is appended (Raft
 * paper, section 6; Ongaro's dissertation, section 4.1). The library would send its lists outside the log and never
 * roll one back.
 *
 * <p>Threads: the Raft thread.
 */
final class GroupMembership implements LogListener {

    private static final Logger LOG = LoggerFactory.getLogger(GroupMembership.class);

    /** The library ignores lists with a lower number, and commits lists itself up to the commit index. */
    private static final long FIRST_NUMBER = Long.MAX_VALUE / 2;

    private final RaftSettings settings;
    private final GuardedRaftContext raft;
    private final MemberHistory history;
    private final MemberMessaging network;
    private final Consumer<MemberList> listCommitted;
    private @Nullable MemberList inForce;
    /** The newest list that another member reported. */
    private MemberList reported = new MemberList(0, new TreeMap<>());
    /** Index of the newest list that is known to be committed. */
    private long committedList = -1;

    private long number = FIRST_NUMBER;
    private long termStart;

    /**
     * @param listCommitted receives each list that is committed
     */
    GroupMembership(
            RaftSettings settings,
            GuardedRaftContext raft,
            MemberHistory history,
            MemberMessaging network,
            Consumer<MemberList> listCommitted) {
        this.settings = settings;
        this.raft = raft;
        this.history = history;
        this.network = network;
        this.listCommitted = listCommitted;
    }

    /** Assumes the role that the newest list assigns. Called once. */
    void begin() {
        changed();
        raft.transition(hasVote() ? Role.FOLLOWER : Role.PROMOTABLE);
    }

    @Override
    public void appended(long index, LogEntry entry) {
        history.appended(index, entry);
        if (entry.type() == LogEntry.Type.TERM_START) {
            termStart = index;
        } else if (entry.type() == LogEntry.Type.MEMBERS) {
            changed();
        }
    }

    @Override
    public void truncated(long lastIndex) {
        history.truncated(lastIndex);
        changed();
    }

    /** A snapshot was installed. */
    void restored(MemberList list, long snapshotIndex) {
        history.restored(list, snapshotIndex);
        changed();
    }

    private void changed() {
        raft.setCanVote(hasVote(), history.latest().index());
        if (raft.getRole() == Role.LEADER || raft.getRole() == Role.INACTIVE) {
            apply();
        } else {
            // the library is handling a message, and must not change its role meanwhile
            raft.getThreadContext().execute(this::apply);
        }
    }

    private void apply() {
        MemberList latest = history.latest();
        if (latest.equals(inForce)) {
            return;
        }
        LOG.info("Members since entry {}: {}", latest.index(), latest.members().values());
        inForce = latest;
        Instant now = Instant.now();
        List<RaftMember> members = new ArrayList<>();
        for (GroupMember member : latest.members().values()) {
            RaftMember.Type type = member.voting() ? RaftMember.Type.ACTIVE : RaftMember.Type.PROMOTABLE;
            members.add(new DefaultRaftMember(MemberId.from(member.id()), type, now));
        }
        raft.getCluster().configure(new Configuration(number++, raft.getTerm(), now.toEpochMilli(), members));
        if (raft.getRole() == Role.LEADER) {
            raft.resetProgress();
        }
        connect();
        committed(raft.getCommitIndex());
    }

    /**
     * Updates the network's member addresses and the set of accepted senders. While the newest lists are not known to
     * be committed, a leader can also be elected by the members of the previous list, or by members that only other
     * nodes know.
     */
    void connect() {
        List<SortedMap<String, GroupMember>> lists = new ArrayList<>(history.since(raft.getCommitIndex()));
        if (reported.index() > history.at(raft.getCommitIndex()).index()) {
            lists.add(reported.members());
        }
        Map<String, Instant> accepted = new TreeMap<>();
        lists.forEach(list -> list.values()
                .forEach(member -> accepted.merge(
                        member.id(),
                        Instant.ofEpochSecond(member.certificatesSince()),
                        (one, other) -> one.isBefore(other) ? one : other)));
        network.accept(accepted);

        Map<String, String> addresses = new TreeMap<>();
        putAddresses(reported.members(), addresses);
        // include the configured nodes: they may belong to a newer group
        putAddresses(settings.members(), addresses);
        lists.forEach(list -> putAddresses(list, addresses));
        try {
            network.setMembers(addresses);
        } catch (IllegalArgumentException e) {
            LOG.error("Cannot connect to a member: {}", e.getMessage());
        }
    }

    private void putAddresses(Map<String, GroupMember> members, Map<String, String> addresses) {
        for (GroupMember member : members.values()) {
            String address = settings.resolved(member).raft();
            if (!address.isEmpty()) {
                addresses.put(member.id(), address);
            }
        }
    }

    /**
     * Records the member list that another node reports. This node may have missed membership changes, including the
     * one that added the current leader. Threads: any.
     */
    void reported(MemberList members) {
        raft.getThreadContext().execute(() -> {
            if (members.members().containsKey(settings.self())
                    && members.index() >= reported.index()
                    && !members.equals(reported)) {
                reported = members;
                connect();
            }
        });
    }

    /** Whether this node is a voter in the newest list, committed or not. */
    private boolean hasVote() {
        GroupMember own = history.latest().members().get(settings.self());
        return own != null && own.voting();
    }

    /**
     * A node is demoted only when the demotion is committed, because it may be needed to commit it. A leader sends
     * nothing to a removed member, so a node that receives its own removal has been added again; {@link GroupChecks}
     * detects actual removals.
     */
    void committed(long commitIndex) {
        MemberList committed = history.at(commitIndex);
        if (committed.index() > committedList) {
            committedList = committed.index();
            listCommitted.accept(committed);
            connect();
        }
        MemberList latest = history.latest();
        if (latest.index() > commitIndex) {
            return;
        }
        if (!hasVote() && raft.getRole() != Role.PROMOTABLE && raft.getRole() != Role.INACTIVE) {
            // a newer list would change the role again
            raft.getThreadContext().execute(() -> raft.transition(Role.PROMOTABLE));
        }
    }

    /**
     * Whether a leader may append another list: its own first entry and the newest list are committed. (Ongaro, "bug in
     * single-server membership changes", raft-dev, 2015)
     */
    boolean isSettled() {
        return raft.getCommitIndex() >= Math.max(termStart, history.latest().index());
    }
}
