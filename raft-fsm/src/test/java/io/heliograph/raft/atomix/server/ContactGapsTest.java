package io.heliograph.raft.atomix.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

/** With an election timeout of zero, the node is always in a gap. {@link GuardTest} has the cases with messages. */
class ContactGapsTest {

    private int reports;

    @Test
    void when_entries_are_applied_during_a_gap_then_it_is_reported_before_the_first_and_again_at_its_end() {
        ContactGaps gaps = new ContactGaps(Duration.ZERO, () -> false, () -> reports++);

        gaps.beforeEntry();
        gaps.beforeEntry();
        assertThat(reports).isEqualTo(1);

        gaps.recordContact(System.nanoTime());
        assertThat(reports).isEqualTo(2);
    }

    @Test
    void when_the_node_is_the_only_voter_then_silence_is_no_gap() {
        new ContactGaps(Duration.ZERO, () -> true, () -> reports++).beforeEntry();

        assertThat(reports).isZero();
    }
}
