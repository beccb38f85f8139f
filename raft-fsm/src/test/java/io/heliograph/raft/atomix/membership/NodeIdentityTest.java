package io.heliograph.raft.atomix.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.heliograph.raft.MembershipStatus.State;
import io.heliograph.raft.atomix.log.LogPosition;
import io.heliograph.raft.atomix.membership.MemberHistory.MemberList;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class NodeIdentityTest {

    @Test
    void when_a_group_was_restored_then_its_identity_says_from_which_state() throws Exception {
        NodeIdentity identity = new NodeIdentity(
                State.MEMBER,
                new NodeIdentity.Group(2, 7, new NodeIdentity.Origin(6, new LogPosition(5, 3))),
                new LogPosition(9, 4),
                new MemberList(8, new TreeMap<>()));
        assertThat(NodeIdentity.decode(identity.encode())).isEqualTo(identity);
    }

    @Test
    void when_a_later_version_wrote_the_identity_then_it_is_rejected() {
        byte[] bytes = new NodeIdentity(
                        State.MEMBER,
                        new NodeIdentity.Group(1, 7),
                        LogPosition.START,
                        new MemberList(0, new TreeMap<>()))
                .encode();
        bytes[Integer.BYTES - 1] = 4;

        assertThatThrownBy(() -> NodeIdentity.decode(bytes)).hasMessageContaining("version 4 is not supported");
    }
}
