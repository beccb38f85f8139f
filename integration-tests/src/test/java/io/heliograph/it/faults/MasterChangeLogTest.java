package io.heliograph.it.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class MasterChangeLogTest {
    private final Findings findings = new Findings();
    private final MasterChangeLog log = new MasterChangeLog(findings);

    private static MasterChange change(long revision) {
        return new MasterChange("faults1", "m" + (revision - 1), "m" + revision, "", revision);
    }

    /** Newest first, as many as a node keeps. */
    private static List<MasterChange> fullListUpTo(long newest) {
        List<MasterChange> list = new ArrayList<>();
        for (long revision = newest; revision > newest - MasterChangeLog.KEPT_PER_NODE; revision--) {
            list.add(change(revision));
        }
        return list;
    }

    @Test
    void when_lists_overlap_then_the_history_is_complete() {
        log.add("dc1", List.of(change(2), change(1)));
        log.add("dc2", fullListUpTo(1_001));
        assertThat(log.completeFrom()).isZero();
        assertThat(log.all()).hasSize(1_001);
        assertThat(findings.all()).isEmpty();
    }

    @Test
    void when_a_full_list_follows_a_gap_then_the_history_is_complete_after_its_oldest_revision() {
        log.add("dc1", List.of(change(2), change(1)));
        log.add("dc2", fullListUpTo(1_003));
        assertThat(log.completeFrom()).isEqualTo(5);
    }

    @Test
    void when_two_nodes_list_different_changes_at_one_revision_then_it_is_divergent() {
        log.add("dc1", List.of(change(1)));
        log.add("dc2", List.of(new MasterChange("faults1", "m0", "m9", "", 1)));
        assertThat(findings.count(Violation.Category.DIVERGENT)).isEqualTo(1);
    }

    @Test
    void when_clusters_share_a_revision_then_every_node_must_list_all_of_them() {
        List<MasterChange> batch = List.of(change(1), new MasterChange("faults2", "m0", "m9", "", 1));
        log.add("dc1", batch);
        log.add("dc2", batch);
        assertThat(findings.all()).isEmpty();

        log.add("dc3", List.of(change(1)));
        assertThat(findings.count(Violation.Category.DIVERGENT)).isEqualTo(1);
    }

    @Test
    void when_a_cluster_changes_twice_at_one_revision_then_it_is_reported() {
        log.add("dc1", List.of(change(1), new MasterChange("faults1", "m1", "m9", "", 1)));
        assertThat(findings.count(Violation.Category.OTHER)).isEqualTo(1);
    }

    @Test
    void when_a_list_is_not_sorted_then_it_is_reported() {
        log.add("dc1", List.of(change(1), change(2)));
        assertThat(findings.count(Violation.Category.OTHER)).isEqualTo(1);
    }
}
