package io.heliograph.raft.atomix.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.raft.GroupMember;
import io.heliograph.raft.atomix.log.LogEntry;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class MemberHistoryTest {

    private final MemberHistory history = new MemberHistory(new MemberHistory.MemberList(0, members("a")));

    private static SortedMap<String, GroupMember> members(String... ids) {
        TreeMap<String, GroupMember> members = new TreeMap<>();
        for (String id : ids) {
            members.put(id, GroupMember.asConfigured(id, true));
        }
        return members;
    }

    private static LogEntry entry(String... ids) {
        return new LogEntry(LogEntry.Type.MEMBERS, 1, MembersCodec.encode(members(ids)));
    }

    @Test
    void when_a_snapshot_replaces_a_log_with_an_uncommitted_list_then_the_list_of_the_snapshot_is_in_effect() {
        history.appended(20, entry("a", "b"));
        history.appended(40, entry("a", "b", "uncommitted"));

        history.truncated(99);
        history.restored(new MemberHistory.MemberList(20, members("a", "b")), 99);

        assertThat(history.latest().index()).isEqualTo(20);
        assertThat(history.latest().members()).containsOnlyKeys("a", "b");
    }

    @Test
    void when_a_list_was_appended_after_the_snapshot_then_it_stays_in_effect() {
        history.appended(20, entry("a", "b"));
        history.appended(40, entry("a", "b", "c"));

        history.restored(new MemberHistory.MemberList(20, members("a", "b")), 30);

        assertThat(history.latest().index()).isEqualTo(40);
        assertThat(history.at(35).members()).containsOnlyKeys("a", "b");
    }

    @Test
    void when_a_snapshot_is_older_than_the_known_list_then_it_changes_nothing() {
        history.restored(new MemberHistory.MemberList(20, members("a", "b")), 30);

        history.restored(new MemberHistory.MemberList(10, members("a")), 15);
        history.truncated(12);

        assertThat(history.latest().index()).isEqualTo(20);
    }
}
