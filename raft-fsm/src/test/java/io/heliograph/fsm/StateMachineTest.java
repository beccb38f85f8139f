package io.heliograph.fsm;

import static io.heliograph.fsm.Machine.aliased;
import static io.heliograph.fsm.Machine.publish;
import static io.heliograph.fsm.Machine.put;
import static io.heliograph.fsm.Machine.remove;
import static io.heliograph.fsm.Machine.revision;
import static io.heliograph.fsm.Machine.setMaster;
import static io.heliograph.fsm.Machine.submit;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.heliograph.command.Command;
import io.heliograph.command.Command.Barrier;
import io.heliograph.command.Command.SetMaster;
import io.heliograph.command.CommandCodec;
import io.heliograph.command.UndecodableCommandException;
import io.heliograph.fsm.CommandResult.Done;
import io.heliograph.fsm.CommandResult.Reason;
import io.heliograph.kv.Entry;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class StateMachineTest {

    private final Machine m = new Machine();

    @Test
    void when_a_cluster_is_registered_then_its_five_entries_have_the_revision_of_the_command() {
        CommandResult result = m.applyAt(7, setMaster("orders", "db1:3306", null, true));
        List<Entry> entries = Machine.master("db1:3306").entries("mysql/master", "orders");
        assertThat(result).isEqualTo(new Done(revision(7), true, entries));
        assertThat(m.machine
                        .state()
                        .desired()
                        .get("mysql/master/orders")
                        .orElseThrow()
                        .entries())
                .isEqualTo(entries);
        assertThat(m.events).containsExactly("changed mysql/master/orders 7");
        assertThat(m.machine.state().history().all()).isEmpty();
    }

    @Test
    void when_the_same_master_is_set_again_then_nothing_changes() {
        m.register("orders", "db1:3306");
        m.events.clear();
        Done again = m.done(setMaster("orders", "db1:3306", null, true));
        assertThat(again.revision()).isEqualTo(revision(1));
        assertThat(again.changed()).isFalse();
        assertThat(again.entries()).hasSize(5);
        assertThat(m.revisionOf("mysql/master/orders")).isEqualTo(revision(1));
        assertThat(m.events).isEmpty();
        assertThat(m.machine.state().history().all()).isEmpty();
    }

    @Test
    void when_the_listener_receives_a_change_of_master_then_the_history_contains_it() {
        AtomicReference<StateMachine> machine = new AtomicReference<>();
        List<Integer> known = new ArrayList<>();
        machine.set(new StateMachine(Machine.CLUSTER, new StateListener() {
            @Override
            public void changed(Collection<String> heads) {
                known.add(machine.get().state().history().all().size());
            }

            @Override
            public void masterChanged(long index) {
                // not needed
            }

            @Override
            public void restored() {
                // not needed
            }
        }));
        machine.get().apply(1, CommandCodec.encode(setMaster("orders", "db1:3306", null, true)));
        machine.get().apply(2, CommandCodec.encode(setMaster("orders", "db2:3306", null, true)));
        assertThat(known).containsExactly(0, 1);
    }

    @Test
    void when_a_master_changes_then_all_entries_the_history_and_the_listener_show_it() {
        m.register("orders", "db1:3306");
        m.done(publish("orders", "db2:3307"));
        assertThat(m.value("mysql/master/orders")).isEqualTo("db2:3307");
        assertThat(m.value("mysql/master/orders/hostname")).isEqualTo("db2");
        assertThat(m.value("mysql/master/orders/port")).isEqualTo("3307");
        assertThat(m.machine.state().history().all())
                .containsExactly(new MasterChange(
                        "orders",
                        MasterChange.Kind.PUBLISHED,
                        HostPort.parse("db1:3306"),
                        HostPort.parse("db2:3307"),
                        "because",
                        revision(2),
                        1234,
                        "",
                        List.of(),
                        null,
                        0,
                        null));
        assertThat(m.events)
                .containsExactly("changed mysql/master/orders 1", "changed mysql/master/orders 2", "masterChanged 2");
    }

    @Test
    void when_a_command_has_a_caller_then_the_history_names_the_caller() {
        m.register("orders", "db1:3306");
        Done done = m.done(new Command.Attributed("alice, token", publish("orders", "db2:3307")));
        assertThat(done.revision()).isEqualTo(revision(2));
        assertThat(m.machine.state().history().all())
                .extracting(MasterChange::by)
                .containsExactly("alice, token");
    }

    @Test
    void when_an_alias_changes_then_the_master_is_published_there_and_the_old_keys_stay() {
        m.register("orders", "db1:3306");
        m.done(publish("orders", "db2:3307"));
        Done done = m.done(new Command.SetAlias("orders", "sales", Machine.PREFIX, 5));
        assertThat(done.revision()).isEqualTo(revision(3));
        assertThat(m.machine.state().clusters().get("orders")).isEmpty();
        RegisteredCluster sales = m.machine.state().clusters().get("sales").orElseThrow();
        assertThat(sales.name()).isEqualTo(HostPort.parse("db1:3306"));
        assertThat(m.value("mysql/master/sales")).isEqualTo("db2:3307");
        assertThat(m.value("mysql/master/orders")).isEqualTo("db2:3307");
        assertThat(m.events).endsWith("changed mysql/master/sales 3");

        m.done(publish("sales", "db3:3306"));
        assertThat(m.value("mysql/master/sales")).isEqualTo("db3:3306");
        assertThat(m.value("mysql/master/orders")).isEqualTo("db2:3307");
    }

    @Test
    void when_the_new_alias_is_the_old_one_or_in_use_or_the_cluster_unknown_then_nothing_changes() {
        m.register("orders", "db1:3306");
        m.register("sales", "db2:3306");
        assertThat(m.done(new Command.SetAlias("orders", "orders", Machine.PREFIX, 5))
                        .changed())
                .isFalse();
        assertThat(m.refused(new Command.SetAlias("orders", "sales", Machine.PREFIX, 5))
                        .message())
                .isEqualTo("the alias 'sales' is that of another cluster");
        assertThat(m.refused(new Command.SetAlias("nosuch", "x", Machine.PREFIX, 5))
                        .reason())
                .isEqualTo(CommandResult.Reason.UNKNOWN_CLUSTER);
        assertThat(m.machine.state().clusters().all()).hasSize(2);
        assertThat(m.value("mysql/master/sales")).isEqualTo("db2:3306");
    }

    @Test
    void when_a_master_changes_then_the_cluster_keeps_its_name() {
        m.register("orders", "db1:3306");
        m.done(publish("orders", "db2:3306"));
        ClusterRegistry clusters = m.machine.state().clusters();
        assertThat(clusters.find("db1:3306").orElseThrow().alias()).isEqualTo("orders");
        assertThat(clusters.find("db2:3306").orElseThrow().alias()).isEqualTo("orders");
        assertThat(clusters.find("orders").orElseThrow().name()).isEqualTo(HostPort.parse("db1:3306"));
        assertThat(clusters.find("db2").orElseThrow().alias()).isEqualTo("orders");
        assertThat(clusters.find("db3")).isEmpty();
        assertThat(clusters.find("db3:3306")).isEmpty();
        m.done(publish("orders", "db3:3306"));
        assertThat(clusters.find("db2")).isEmpty();
        m.done(Machine.remove("orders"));
        assertThat(clusters.find("db1")).isEmpty();
        assertThat(clusters.find("db3")).isEmpty();
    }

    @Test
    void when_clusters_have_the_same_master_then_its_address_is_ambiguous() {
        m.register("b", "db2:3306");
        m.register("a", "db1:3306");
        m.done(publish("b", "db9:3306"));
        m.done(publish("a", "db9:3306"));
        assertThatThrownBy(() -> m.machine.state().clusters().find("db9"))
                .isInstanceOfSatisfying(AmbiguousAddressException.class, ambiguous -> {
                    assertThat(ambiguous.describe(alias -> true)).startsWith("db9:3306 matches 2 clusters: a, b;");
                    assertThat(ambiguous.describe("b"::equals))
                            .startsWith("db9:3306 matches 2 clusters, among them b;");
                });
        assertThat(m.machine.state().clusters().find("db")).isEmpty();
    }

    @Test
    void when_a_hint_is_the_first_master_of_one_of_two_clusters_that_have_it_then_it_is_ambiguous() {
        m.register("a", "db1:3306");
        m.register("b", "db2:3306");
        m.done(publish("a", "db2:3306"));
        assertThatThrownBy(() -> m.machine.state().clusters().find("db2:3306"))
                .isInstanceOf(AmbiguousAddressException.class);
    }

    @Test
    void when_a_master_of_an_unknown_cluster_is_published_then_the_command_is_rejected() {
        Refused refused = m.refused(publish("nosuch", "db1:3306"));
        assertThat(refused.reason()).isEqualTo(Reason.UNKNOWN_CLUSTER);
        assertThat(refused.message()).contains("'nosuch'");
        assertThat(m.machine.state().clusters().all()).isEmpty();
        assertThat(m.machine.state().desired().size()).isZero();
        assertThat(m.events).isEmpty();
    }

    @Test
    void when_another_master_was_expected_then_the_rejection_contains_the_current_one() {
        m.register("orders", "db1:3306");
        Refused refused = m.refused(setMaster("orders", "db2:3306", "db9:3306", false));
        assertThat(refused.reason()).isEqualTo(Reason.UNEXPECTED_MASTER);
        assertThat(refused.actual()).isEqualTo(HostPort.parse("db1:3306"));
        assertThat(refused.message()).contains("orders", "db1:3306", "db9:3306");
        assertThat(m.value("mysql/master/orders")).isEqualTo("db1:3306");
    }

    @Test
    void when_the_expected_master_is_the_current_one_then_it_changes() {
        m.register("orders", "db1:3306");
        assertThat(m.done(setMaster("orders", "db2:3306", "db1:3306", false)).changed())
                .isTrue();
        assertThat(m.value("mysql/master/orders")).isEqualTo("db2:3306");
    }

    @Test
    void when_the_new_master_is_current_already_but_another_was_expected_then_the_command_is_rejected() {
        m.register("orders", "db2:3306");
        assertThat(m.refused(setMaster("orders", "db2:3306", "db1:3306", false)).actual())
                .isEqualTo(HostPort.parse("db2:3306"));
    }

    private static SetMaster numbered(String master, long generation) {
        return setMaster("orders", master, null, false, generation);
    }

    @Test
    void when_a_master_has_an_older_generation_then_it_is_rejected_and_names_the_master() {
        m.register("orders", "db1:3306");
        m.done(numbered("db2:3306", 7));
        for (SetMaster late : List.of(numbered("db1:3306", 6), numbered("db1:3306", 7))) {
            Refused refused = m.refused(late);
            assertThat(refused.reason()).isEqualTo(Reason.OLD_GENERATION);
            assertThat(refused.actual()).isEqualTo(HostPort.parse("db2:3306"));
        }
        assertThat(m.value("mysql/master/orders")).isEqualTo("db2:3306");
        assertThat(m.done(numbered("db1:3306", 8)).changed()).isTrue();
    }

    @Test
    void when_a_publish_with_a_generation_is_repeated_then_nothing_changes() {
        m.register("orders", "db1:3306");
        SetMaster first = setMaster("orders", "db2:3306", "db1:3306", false, 7);
        Revision revision = m.done(first).revision();
        Done again = m.done(first);
        assertThat(again.changed()).isFalse();
        assertThat(again.revision()).isEqualTo(revision);
    }

    @Test
    void when_an_operator_changes_the_master_without_a_generation_then_older_ones_stay_rejected() {
        m.register("orders", "db1:3306");
        m.done(numbered("db2:3306", 7));
        m.done(publish("orders", "db3:3306"));
        m.done(submit(aliased("orders", "db3:3306", "")));
        m.done(new Command.RaiseEpoch(9));
        assertThat(m.refused(numbered("db2:3306", 7)).reason()).isEqualTo(Reason.OLD_GENERATION);
    }

    @Test
    void when_an_operator_has_published_the_same_master_then_the_call_of_the_tool_still_counts() {
        m.register("orders", "db1:3306");
        m.done(publish("orders", "db2:3306"));
        assertThat(m.done(setMaster("orders", "db2:3306", "db1:3306", false, 8)).changed())
                .isFalse();
        assertThat(m.refused(numbered("db3:3306", 7)).reason()).isEqualTo(Reason.OLD_GENERATION);
    }

    @Test
    void when_the_master_stays_but_its_generation_rises_then_older_ones_are_rejected() {
        m.register("orders", "db1:3306");
        assertThat(m.done(numbered("db1:3306", 7)).changed()).isFalse();
        assertThat(m.refused(numbered("db2:3306", 6)).reason()).isEqualTo(Reason.OLD_GENERATION);
    }

    @Test
    void when_the_format_level_is_raised_then_it_never_falls() {
        Machine newer = new Machine(2);
        newer.done(new Command.RaiseLevel(2));
        assertThat(newer.done(new Command.RaiseLevel(1)).changed()).isFalse();
        assertThat(newer.machine.state().level()).isEqualTo(2);
    }

    @Test
    void when_masters_are_submitted_then_only_known_clusters_are_republished() {
        m.register("a", "db1:3306");
        m.events.clear();
        Done done = m.done(submit(aliased("a", "db1:3306", "10.9.9.9"), aliased("nosuch", "db2:3306", "")));
        assertThat(done.revision()).isEqualTo(revision(2));
        assertThat(done.entries()).hasSize(5);
        assertThat(m.value("mysql/master/a/ipv4")).isEqualTo("10.9.9.9");
        assertThat(m.revisionOf("mysql/master/a")).isEqualTo(revision(2));
        assertThat(m.value("mysql/master/nosuch")).isEqualTo("nothing");
        assertThat(m.events).containsExactly("changed mysql/master/a 2");
    }

    @Test
    void when_a_submitted_master_is_outdated_then_the_current_one_is_republished() {
        m.register("a", "db1:3306");
        m.done(publish("a", "db2:3306"));
        Done done = m.done(submit(aliased("a", "db1:3306", "10.9.9.9")));
        assertThat(done.entries().get(0).value()).isEqualTo("db2:3306");
        assertThat(m.value("mysql/master/a")).isEqualTo("db2:3306");
        assertThat(m.value("mysql/master/a/ipv4")).isEqualTo("10.0.0.1");
        assertThat(m.machine.state().clusters().get("a").orElseThrow().revision())
                .isEqualTo(revision(3));
        assertThat(m.machine.state().history().all()).hasSize(1);
    }

    @Test
    void when_only_unknown_clusters_are_submitted_then_nothing_changes() {
        Done done = m.done(submit(aliased("nosuch", "db1:3306", "")));
        assertThat(done).isEqualTo(new Done(Revision.NONE, false, List.of()));
        assertThat(m.events).isEmpty();
    }

    @Test
    void when_a_cluster_is_removed_then_its_keys_stay() {
        m.register("a", "db1:3306");
        m.events.clear();
        assertThat(m.done(remove("a")).changed()).isTrue();
        assertThat(m.machine.state().clusters().get("a")).isEmpty();
        assertThat(m.value("mysql/master/a")).isEqualTo("db1:3306");
        assertThat(m.events).isEmpty();
        assertThat(m.refused(remove("a")).reason()).isEqualTo(Reason.UNKNOWN_CLUSTER);
    }

    @Test
    void when_a_removed_cluster_is_registered_again_then_it_has_a_higher_revision_and_a_new_name() {
        m.register("a", "db1:3306");
        m.done(remove("a"));
        m.register("a", "db2:3306");
        assertThat(m.revisionOf("mysql/master/a")).isEqualTo(revision(3));
        assertThat(m.machine.state().clusters().get("a").orElseThrow().name()).isEqualTo(HostPort.parse("db2:3306"));
    }

    @Test
    void when_a_plain_entry_is_set_again_then_nothing_changes() {
        assertThat(m.done(put("k", "1"))).isEqualTo(new Done(revision(1), true, List.of(new Entry("k", "1"))));
        assertThat(m.done(put("k", "1"))).isEqualTo(new Done(revision(1), false, List.of(new Entry("k", "1"))));
        assertThat(m.done(put("k", "2")).revision()).isEqualTo(revision(3));
        assertThat(m.value("k")).isEqualTo("2");
        assertThat(m.events).containsExactly("changed k 1", "changed k 3");
    }

    @Test
    void when_a_key_belongs_to_a_cluster_then_a_plain_entry_cannot_use_it() {
        m.register("a", "db1:3306");
        for (String key : List.of("mysql/master/a", "mysql/master/a/port", "mysql/master/a/ipv6")) {
            Refused refused = m.refused(put(key, "x"));
            assertThat(refused.reason()).isEqualTo(Reason.KEY_IN_USE);
            assertThat(refused.message()).contains("'" + key + "'", "'mysql/master/a'");
        }
        assertThat(m.done(put("mysql/master/a/other", "x")).changed()).isTrue();
    }

    @Test
    void when_a_cluster_is_registered_over_plain_entries_then_it_replaces_them() {
        m.done(put("mysql/master/a", "old"));
        m.done(put("mysql/master/a/port", "old"));
        m.register("a", "db1:3306");
        assertThat(m.machine.state().desired().size()).isEqualTo(1);
        assertThat(m.value("mysql/master/a/port")).isEqualTo("3306");
    }

    @Test
    void when_there_are_too_many_history_entries_then_the_oldest_are_removed() {
        m.register("a", "db0:1");
        for (int port = 2; port <= 1102; port++) {
            m.done(publish("a", "db0:" + port));
        }
        List<MasterChange> kept = m.machine.state().history().all();
        assertThat(kept).hasSize(1000);
        assertThat(kept.get(0).to()).isEqualTo(HostPort.parse("db0:103"));
        assertThat(kept.get(999).to()).isEqualTo(HostPort.parse("db0:1102"));
    }

    @Test
    void when_an_index_does_not_rise_then_the_command_is_not_applied() {
        m.applyAt(5, put("k", "1"));
        for (long index : new long[] {5, 4, 0, -1}) {
            assertThatIllegalStateException()
                    .isThrownBy(() -> m.applyAt(index, put("k", "2")))
                    .withMessageContaining("5");
        }
        assertThat(m.value("k")).isEqualTo("1");
        assertThat(m.machine.state().lastIndex()).isEqualTo(5);
    }

    @Test
    void when_a_command_cannot_be_decoded_then_the_index_is_unchanged() {
        m.applyAt(5, put("k", "1"));
        assertThatThrownBy(() -> m.machine.apply(6, new byte[] {9, 9})).isInstanceOf(UndecodableCommandException.class);
        assertThat(m.machine.state().lastIndex()).isEqualTo(5);
    }

    @Test
    void when_a_barrier_is_applied_or_a_command_rejected_then_only_the_index_changes() {
        String before = hash();
        assertThat(m.applyAt(3, new Barrier())).isEqualTo(new Done(Revision.NONE, false, List.of()));
        m.applyAt(4, publish("nosuch", "db1:3306"));
        assertThat(m.machine.state().lastIndex()).isEqualTo(4);
        assertThat(m.machine.digest()).startsWith("4:");
        assertThat(before).isNotEqualTo(hash());
        assertThat(m.events).isEmpty();
    }

    private String hash() {
        return m.machine.digest().replaceFirst("^[0-9]+:", "");
    }

    @Test
    void when_a_state_is_restored_then_the_listener_is_called_afterwards() {
        Machine other = new Machine();
        other.register("a", "db1:3306");
        m.machine.restore(other.machine.snapshot());
        assertThat(m.events).containsExactly("restored 1");
        assertThat(m.machine.digest()).isEqualTo(other.machine.digest());
        assertThat(m.value("mysql/master/a")).isEqualTo("db1:3306");
    }

    @Test
    void when_a_snapshot_is_damaged_then_the_state_is_unchanged() {
        m.register("a", "db1:3306");
        byte[] bytes = m.machine.snapshot();
        bytes[bytes.length / 2] ^= 1;
        String before = m.machine.digest();
        m.events.clear();
        assertThatThrownBy(() -> m.machine.restore(bytes)).isInstanceOf(SnapshotException.class);
        assertThat(m.machine.digest()).isEqualTo(before);
        assertThat(m.events).isEmpty();
    }

    @Test
    void when_states_differ_then_their_digests_differ() {
        Machine other = new Machine();
        m.register("a", "db1:3306");
        other.register("a", "db1:3307");
        assertThat(m.machine.digest()).matches("1:[0-9a-f]{16}").isNotEqualTo(other.machine.digest());
        assertThat(m.machine.digest()).isEqualTo(m.machine.digest());
    }
}
