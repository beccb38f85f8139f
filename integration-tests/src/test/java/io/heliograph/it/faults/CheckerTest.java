package io.heliograph.it.faults;

import static io.heliograph.it.faults.SyntheticRun.KEY;
import static io.heliograph.it.faults.SyntheticRun.MASTER;
import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.it.faults.Violation.Category;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class CheckerTest {

    private static void assertFound(SyntheticRun run, Category category, String text) {
        assertThat(run.check()).anySatisfy(violation -> {
            assertThat(violation.category()).isEqualTo(category);
            assertThat(violation.text()).contains(text);
        });
    }

    @Test
    void when_all_responses_are_consistent_then_nothing_is_reported() {
        List<Violation> found = new SyntheticRun()
                .committed("v1", 0, 10, 1)
                .committed("v2", 5, 20, 3)
                .committed("v3", 6, 21, 2)
                .refused("v4", 22, 30)
                .unknown("v5", 23, 40)
                .read("v3", 25, 26, 2)
                .read("v2", 27, 28, 3)
                .read("v5", 50, 51, 7)
                .registered("m1", 0, 22, 4)
                .publish("m2", "m1", 30, 40, 5)
                .publishRefused("m3", "m1", "m2", 35, 45)
                .publish("m4", null, 46, 50, 6)
                .listed("m1", "m2", 5)
                .listed("m2", "m4", 6)
                .holds(KEY, "v5", 7)
                .holds(MASTER, "m4", 6)
                .holds(MASTER + "/port", "3306", 6)
                .check();
        assertThat(found).isEmpty();
    }

    @Test
    void when_the_responses_fit_one_order_then_no_revision_is_needed() {
        assertThat(new SyntheticRun()
                        .registered("m1", 0, 10, 0)
                        .publish("m2", "m1", 20, 60, 0)
                        .publish("m3", "m2", 30, 50, 0)
                        .publishRefused("m4", "m1", "m3", 40, 70)
                        .numbered("m5", 7, null, 80, 90, 0)
                        .numbered("m6", 6, "m5", 85, 95, 0)
                        .holds(MASTER, "m5", 0)
                        .checkWithoutRevisions())
                .isEmpty();
    }

    @Test
    void when_one_addition_overlaps_two_successful_removals_then_no_order_fits() {
        Operation addition = ofTransientCluster(Operation.Kind.ADD, "m1", 0, 100);
        Operation first = ofTransientCluster(Operation.Kind.REMOVE, null, 10, 20);
        Operation second = ofTransientCluster(Operation.Kind.REMOVE, null, 30, 40);
        Operation another = ofTransientCluster(Operation.Kind.ADD, "m2", 0, 100);

        assertThat(RegisterCheck.check(new CheckerInput(List.of(addition, first, second), List.of(), List.of(), 0)))
                .hasSize(1);
        assertThat(RegisterCheck.check(
                        new CheckerInput(List.of(addition, first, second, another), List.of(), List.of(), 0)))
                .isEmpty();
    }

    private static Operation ofTransientCluster(Operation.Kind kind, @Nullable String master, long start, long end) {
        String key = Requests.MASTERS + Requests.TRANSIENT;
        return new Operation(
                start, kind, key, master, null, 0, "dc1", start, end, Operation.Outcome.DONE, 0, null, "200");
    }

    @Test
    void when_an_acknowledged_change_is_lost_then_no_order_fits_whatever_the_revisions_say() {
        SyntheticRun base = new SyntheticRun().registered("m1", 0, 10, 1).publish("m2", "m1", 20, 30, 2);
        assertThat(base.publish("m3", "m1", 40, 50, 3).checkWithoutRevisions())
                .singleElement()
                .asString()
                .contains("the master is m2", "#3");
    }

    @Test
    void when_the_last_master_or_the_generation_is_older_then_no_order_fits() {
        assertThat(new SyntheticRun()
                        .registered("m1", 0, 10, 1)
                        .publish("m2", null, 20, 30, 2)
                        .holds(MASTER, "m1", 2)
                        .checkWithoutRevisions())
                .singleElement()
                .asString()
                .contains("in the end, it is m1");
        assertThat(new SyntheticRun()
                        .numbered("m1", 7, null, 0, 10, 1)
                        .numbered("m2", 7, null, 20, 30, 2)
                        .checkWithoutRevisions())
                .hasSize(1);
    }

    @Test
    void when_an_unknown_write_was_never_seen_then_nothing_is_reported() {
        List<Violation> found = new SyntheticRun()
                .unknown("v1", 0, 10)
                .committed("v2", 20, 30, 5)
                .holds(KEY, "v2", 5)
                .check();
        assertThat(found).isEmpty();
    }

    @Test
    void when_an_acknowledged_write_is_missing_then_it_is_lost() {
        assertFound(new SyntheticRun().committed("v1", 0, 10, 1), Category.LOST, "holds nothing instead of #1");
    }

    @Test
    void when_the_final_value_is_not_the_newest_write_then_the_newest_is_lost() {
        SyntheticRun run = new SyntheticRun()
                .committed("v1", 0, 10, 1)
                .committed("v2", 20, 30, 2)
                .holds(KEY, "v1", 1);
        assertFound(run, Category.LOST, "instead of #2");
    }

    @Test
    void when_a_write_is_missing_on_one_node_then_it_is_lost_and_the_nodes_are_divergent() {
        SyntheticRun run = new SyntheticRun()
                .committed("v1", 0, 10, 1)
                .holds(KEY, "v1", 1)
                .otherNode("100:bb", Map.of(), Map.of());
        assertFound(run, Category.LOST, "dc2 holds nothing");
        assertFound(run, Category.DIVERGENT, "digests differ");
        assertFound(run, Category.DIVERGENT, "entries differ");
    }

    @Test
    void when_a_node_is_behind_then_only_its_applied_index_is_reported() {
        List<Violation> found = new SyntheticRun()
                .committed("v1", 0, 10, 1)
                .holds(KEY, "v1", 1)
                .otherNode("90:bb", Map.of(), Map.of())
                .check();
        assertThat(found).containsExactly(Violation.other("final applied indexes differ: dc2 90, dc1 100"));
    }

    @Test
    void when_two_acknowledged_writes_share_a_revision_then_one_is_lost() {
        SyntheticRun run = new SyntheticRun()
                .committed("v1", 0, 10, 1)
                .committed("v2", 20, 30, 1)
                .holds(KEY, "v2", 1);
        assertFound(run, Category.LOST, "the same revision");
    }

    @Test
    void when_a_read_shows_another_write_at_an_acknowledged_revision_then_it_is_lost() {
        SyntheticRun run = new SyntheticRun()
                .committed("v1", 0, 10, 1)
                .unknown("v2", 0, 10)
                .read("v2", 20, 30, 1)
                .committed("v3", 40, 50, 2)
                .holds(KEY, "v3", 2);
        assertFound(run, Category.LOST, "revision 1 is");
    }

    @Test
    void when_a_write_appears_at_a_second_revision_then_it_was_written_twice() {
        SyntheticRun run = new SyntheticRun()
                .committed("v1", 0, 10, 1)
                .committed("v2", 20, 30, 2)
                .holds(KEY, "v1", 3);
        assertFound(run, Category.OTHER, "written twice");
    }

    @Test
    void when_a_change_is_listed_twice_then_it_was_written_twice() {
        SyntheticRun run = new SyntheticRun()
                .registered("m1", 0, 5, 1)
                .publish("m2", null, 10, 20, 2)
                .listed("m1", "m2", 2)
                .listed("m2", "m2", 3)
                .holds(MASTER, "m2", 3);
        assertFound(run, Category.OTHER, "written twice: in the history as");
    }

    @Test
    void when_an_acknowledged_change_is_not_listed_then_it_is_lost() {
        SyntheticRun run = new SyntheticRun()
                .registered("m1", 0, 5, 1)
                .publish("m2", null, 10, 20, 2)
                .publish("m3", null, 30, 40, 3)
                .listed("m1", "m3", 3)
                .holds(MASTER, "m3", 3);
        assertFound(run, Category.LOST, "not in the history");
    }

    @Test
    void when_a_change_is_older_than_the_list_then_it_is_not_lost() {
        List<Violation> found = new SyntheticRun()
                .registered("m1", 0, 5, 1)
                .publish("m2", null, 10, 20, 2)
                .publish("m3", null, 30, 40, 3)
                .listed("m2", "m3", 3)
                .completeFrom(3)
                .holds(MASTER, "m3", 3)
                .check();
        assertThat(found).isEmpty();
    }

    @Test
    void when_a_change_does_not_start_from_the_previous_master_then_it_is_divergent() {
        SyntheticRun run = new SyntheticRun()
                .registered("m1", 0, 5, 1)
                .publish("m2", null, 10, 20, 2)
                .publish("m3", null, 30, 40, 3)
                .listed("m1", "m2", 2)
                .listed("m1", "m3", 3)
                .holds(MASTER, "m3", 3);
        assertFound(run, Category.DIVERGENT, "does not start from the previous master");
    }

    @Test
    void when_a_publish_is_executed_without_the_expected_master_then_it_is_reported() {
        SyntheticRun run = new SyntheticRun()
                .registered("m1", 0, 5, 1)
                .publish("m2", null, 10, 20, 2)
                .publish("m3", "m1", 11, 21, 3)
                .listed("m1", "m2", 2)
                .listed("m2", "m3", 3)
                .holds(MASTER, "m3", 3);
        assertFound(run, Category.OTHER, "not the expected one");
    }

    @Test
    void when_a_refusal_returns_a_master_that_was_replaced_before_then_it_is_out_of_order() {
        SyntheticRun run = new SyntheticRun()
                .registered("m1", 0, 5, 1)
                .publish("m2", null, 10, 20, 2)
                .publish("m3", null, 30, 40, 3)
                .publishRefused("m4", "m1", "m2", 50, 60)
                .listed("m1", "m2", 2)
                .listed("m2", "m3", 3)
                .holds(MASTER, "m3", 3);
        assertFound(run, Category.OTHER, "out of order");
    }

    @Test
    void when_refusals_return_masters_in_the_wrong_order_then_one_is_out_of_order() {
        SyntheticRun run = new SyntheticRun()
                .registered("m1", 0, 5, 1)
                .publish("m2", null, 10, 100, 2)
                .publishRefused("m3", "m9", "m2", 20, 30)
                .publishRefused("m4", "m9", "m1", 40, 50)
                .listed("m1", "m2", 2)
                .holds(MASTER, "m2", 2);
        assertFound(run, Category.OTHER, "out of order");
    }

    @Test
    void when_a_refusal_returns_the_expected_master_then_it_is_reported() {
        SyntheticRun run = new SyntheticRun()
                .registered("m1", 0, 5, 1)
                .publishRefused("m2", "m1", "m1", 10, 20)
                .holds(MASTER, "m1", 1);
        assertFound(run, Category.OTHER, "the returned master is the expected one");
    }

    @Test
    void when_a_later_write_has_the_lower_revision_then_it_is_out_of_order() {
        SyntheticRun run = new SyntheticRun()
                .committed("v1", 0, 10, 2)
                .committed("v2", 20, 30, 1)
                .holds(KEY, "v1", 2);
        assertFound(run, Category.OTHER, "out of order");
    }

    @Test
    void when_an_unknown_write_has_a_lower_revision_than_an_earlier_one_then_it_is_out_of_order() {
        SyntheticRun run = new SyntheticRun()
                .committed("v1", 0, 10, 5)
                .unknown("v2", 20, 30)
                .read("v2", 25, 35, 4)
                .holds(KEY, "v1", 5);
        assertFound(run, Category.OTHER, "out of order");
    }

    @Test
    void when_a_refused_write_is_seen_then_it_is_reported() {
        SyntheticRun run = new SyntheticRun().refused("v1", 0, 10).holds(KEY, "v1", 3);
        assertFound(run, Category.OTHER, "refused, but written");
    }

    @Test
    void when_a_value_was_never_written_then_it_is_reported() {
        assertFound(new SyntheticRun().holds(KEY, "v1", 3), Category.OTHER, "never written");
    }

    @Test
    void when_a_node_shows_an_older_value_after_a_newer_one_then_it_went_backwards() {
        SyntheticRun run = new SyntheticRun()
                .committed("v1", 0, 10, 1)
                .committed("v2", 20, 30, 2)
                .read("v2", 40, 41, 2)
                .read("v1", 50, 51, 1)
                .holds(KEY, "v2", 2);
        assertFound(run, Category.OTHER, "went backwards");
    }

    @Test
    void when_a_node_no_longer_returns_a_key_then_it_went_backwards() {
        SyntheticRun run = new SyntheticRun()
                .committed("v1", 0, 10, 1)
                .read("v1", 40, 41, 1)
                .read(null, 50, 51, 0)
                .holds(KEY, "v1", 1);
        assertFound(run, Category.OTHER, "went backwards");
    }

    @Test
    void when_a_value_is_read_before_it_is_written_then_it_is_reported() {
        SyntheticRun run = new SyntheticRun()
                .read("v1", 0, 5, 1)
                .committed("v1", 10, 20, 1)
                .holds(KEY, "v1", 1);
        assertFound(run, Category.OTHER, "read before it was written");
    }

    @Test
    void when_the_internal_store_differs_from_the_state_then_it_is_divergent() {
        Versioned right = new Versioned("v1", 1);
        SyntheticRun run = new SyntheticRun()
                .committed("v1", 0, 10, 1)
                .holds(KEY, "v1", 1)
                .otherNode("100:aa", Map.of(KEY, right), Map.of(KEY, new Versioned("v0", 0)));
        assertFound(run, Category.DIVERGENT, "internal store of dc2");
    }

    @Test
    void when_a_write_is_acknowledged_without_a_revision_then_it_is_reported() {
        assertFound(new SyntheticRun().committed("v1", 0, 10, 0), Category.OTHER, "without a revision");
    }

    @Test
    void when_no_node_returns_its_final_state_then_it_is_reported() {
        assertThat(Checker.check(new CheckerInput(List.of(), List.of(), List.of(), 0)))
                .containsExactly(Violation.other("no node returned its final state"));
    }
}
