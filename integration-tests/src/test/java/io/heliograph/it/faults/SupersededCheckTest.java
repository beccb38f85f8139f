package io.heliograph.it.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.it.faults.Operation.Kind;
import io.heliograph.it.faults.Operation.Outcome;
import io.heliograph.it.watch.StoreWatch.View;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests which masters the stores of dc1 must not show, after each kind of {@link Absences}. */
class SupersededCheckTest {
    private static final String HEAD = "mysql/master/main";
    private static final Set<Cuts.Pair> ISOLATION = Set.of(new Cuts.Pair("dc2", "dc1"), new Cuts.Pair("dc3", "dc1"));

    private final AtomicLong time = new AtomicLong();
    private final Absences absences = new Absences(time::incrementAndGet, List.of("dc1", "dc2", "dc3", "spare"));
    private final List<Operation> history = new ArrayList<>();

    @BeforeEach
    void start() {
        List.of("dc1", "dc2", "dc3").forEach(absences::starting);
    }

    @Test
    void when_a_node_was_stopped_then_only_masters_published_and_superseded_meanwhile_are_forbidden() {
        publish("a");
        absences.stopped("dc1");
        publish("b", "c", "d");
        absences.starting("dc1");
        publish("e", "f");

        assertThat(forbidden()).containsExactly("b", "c");
    }

    @Test
    void when_requests_overlap_the_ends_of_the_absence_then_they_forbid_nothing() {
        publish(HEAD, "a", Outcome.DONE, () -> absences.stopped("dc1"));
        publish("b");
        publish(HEAD, "c", Outcome.DONE, () -> absences.starting("dc1"));

        assertThat(forbidden()).isEmpty();
    }

    @Test
    void when_a_publish_is_unacknowledged_or_for_another_cluster_then_it_supersedes_nothing() {
        absences.stopped("dc1");
        publish("a");
        publish(HEAD, "b", Outcome.UNKNOWN, () -> {});
        publish(HEAD + "2", "c", Outcome.DONE, () -> {});
        absences.starting("dc1");

        assertThat(forbidden()).isEmpty();
    }

    @Test
    void when_a_node_was_paused_then_it_was_away_only_after_an_election_timeout() {
        absences.paused("dc1");
        publish("a", "b");
        absences.resuming("dc1");
        absences.paused("dc1");
        publish("c", "d");
        passElectionTimeout();
        absences.resuming("dc1");

        assertThat(forbidden()).containsExactly("c");
    }

    @Test
    void when_a_node_was_cut_off_then_the_time_in_which_the_network_changed_does_not_count() {
        absences.changeCuts(ISOLATION, () -> publish("a"));
        publish("b", "c");
        absences.reportedNoLeader("dc1", passElectionTimeout());
        absences.changeCuts(Set.of(), () -> publish("d"));

        assertThat(forbidden()).containsExactly("b");
    }

    @Test
    void when_a_node_does_not_confirm_a_cut_after_an_election_timeout_then_it_was_not_away() {
        absences.changeCuts(ISOLATION, () -> {});
        absences.reportedNoLeader("dc1", absences.now());
        publish("a", "b");
        passElectionTimeout();
        absences.changeCuts(Set.of(), () -> {});

        assertThat(forbidden()).isEmpty();
    }

    @Test
    void when_a_node_with_an_intact_link_starts_then_the_isolation_ends() {
        absences.changeCuts(ISOLATION, () -> {});
        publish("a", "b");
        absences.reportedNoLeader("dc1", passElectionTimeout());
        absences.starting("spare");
        publish("c");
        absences.changeCuts(Set.of(), () -> {});

        assertThat(forbidden()).containsExactly("a");
    }

    @Test
    void when_a_node_is_restored_then_only_later_absences_count() {
        absences.stopped("dc1");
        publish("a", "b");
        absences.starting("dc1");
        absences.restoring("dc1");
        absences.stopped("dc1");
        publish("c", "d");
        absences.starting("dc1");

        assertThat(forbidden()).containsExactly("c");
    }

    private long passElectionTimeout() {
        return time.addAndGet(FaultRun.ELECTION_TIMEOUT.toNanos());
    }

    private void publish(String... masters) {
        for (String master : masters) {
            publish(HEAD, master, Outcome.DONE, () -> {});
        }
    }

    private void publish(String head, String master, Outcome outcome, Runnable meanwhile) {
        long start = absences.now();
        meanwhile.run();
        long revision = history.size() + 1L;
        history.add(new Operation(
                revision,
                Kind.PUBLISH,
                head,
                master,
                null,
                0,
                "dc2",
                start,
                absences.now(),
                outcome,
                revision,
                null,
                ""));
    }

    /** The masters that cause a violation if a store shows them now. */
    private List<String> forbidden() {
        SupersededCheck check = new SupersededCheck(history, absences.of("dc1"));
        return history.stream()
                .map(publish -> new View(
                        "consul", publish.key(), String.valueOf(publish.value()), publish.revision(), absences.now()))
                .filter(view -> !check.check(List.of(view), 0).isEmpty())
                .map(View::master)
                .toList();
    }
}
