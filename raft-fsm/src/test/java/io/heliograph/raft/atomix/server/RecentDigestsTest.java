package io.heliograph.raft.atomix.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.NavigableSet;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RecentDigestsTest {

    private static final class Node {
        private long index;
        private long nanos;
        private int computed;
        private final RecentDigests digests = new RecentDigests(this::digest, () -> nanos);

        private String digest() {
            computed++;
            return index + ":hash";
        }

        void apply(int entries, int perSecond) {
            for (int i = 0; i < entries; i++) {
                nanos += 1_000_000_000L / perSecond;
                digests.applied(++index);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 7, 50, 300, 1000})
    void when_two_nodes_are_never_at_the_same_index_then_they_share_a_digest_of_the_last_three_seconds(int perSecond) {
        Node leader = new Node();
        Node follower = new Node();
        leader.apply(5 * perSecond + perSecond / 2, perSecond);
        follower.apply(4 * perSecond + 1, 2 * perSecond);

        for (int second = 0; second < 100; second++) {
            leader.apply(perSecond, perSecond);
            follower.apply(perSecond, perSecond);

            NavigableSet<Long> shared = leader.digests.all().navigableKeySet();
            shared.retainAll(follower.digests.all().keySet());
            assertThat(shared).last().matches(index -> index >= follower.index - 3L * perSecond);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {7, 50, 1000})
    void when_a_node_is_busy_then_it_computes_about_one_digest_a_second_and_keeps_few(int perSecond) {
        Node node = new Node();

        node.apply(100 * perSecond, perSecond);

        assertThat(node.computed).isBetween(80, 110);
        assertThat(node.digests.all()).hasSizeLessThan(40);
    }
}
