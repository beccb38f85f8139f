package io.heliograph.raft.atomix.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.raft.GroupMember;
import io.heliograph.raft.MemberChange;
import io.heliograph.raft.RaftSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class MemberListUpdateTest {

    /** Otherwise, any holder of the old node's certificate could act as the member. */
    @Test
    void when_a_member_is_replaced_then_it_has_no_vote_and_needs_a_new_certificate() {
        TreeMap<String, GroupMember> members = new TreeMap<>();
        members.put("a", new GroupMember("a", "10.0.0.1:1", "http://a", true));
        members.put("b", new GroupMember("b", "10.0.0.2:1", "http://b", true));
        RaftSettings leader =
                new RaftSettings("test", "a", members, "10.0.0.1:1", Path.of("unused"), Duration.ofSeconds(1), null);

        SortedMap<String, GroupMember> next =
                MemberListUpdate.apply(new MemberChange.Replace("b", "10.0.0.3:1", "http://c"), members, leader);

        assertThat(next).hasSize(2).containsEntry("a", members.get("a"));
        assertThat(next.get("b")).satisfies(replaced -> {
            assertThat(replaced.raft()).isEqualTo("10.0.0.3:1");
            assertThat(replaced.voting()).isFalse();
            assertThat(replaced.certificatesSince()).isPositive();
        });
    }
}
