package io.heliograph.daemon.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.daemon.fakes.FakeLog;
import io.heliograph.daemon.fakes.StateMachineFixture;
import io.heliograph.net.HostPort;
import io.heliograph.raft.GroupMember;
import io.heliograph.testing.Patience;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class GroupQueryTest {

    private static final Duration TIMEOUT = Patience.seconds(3);

    private record Question(HostPort server, Map<HostPort, Integer> weights) {}

    private final FakeLog one = new FakeLog("dc1", new StateMachineFixture().machine());
    private final FakeLog other = new FakeLog("dc2", new StateMachineFixture().machine());

    @BeforeEach
    void connect() {
        FakeLog.connect(one, other);
        one.members(List.of(GroupMember.asConfigured("dc1", true), GroupMember.asConfigured("dc2", true)));
    }

    private static GroupQuery<Question, String> query(FakeLog log) {
        return new GroupQuery<>(
                log,
                "test",
                new GroupQuery.Type<>() {},
                new GroupQuery.Type<>() {},
                question -> CompletableFuture.completedFuture(log.status().self() + " got " + question));
    }

    @Test
    void when_all_members_are_asked_then_each_one_gets_the_question_as_it_was() {
        GroupQuery<Question, String> query = query(one);
        query(other);
        HostPort server = new HostPort("db1", 3306);
        Question question = new Question(server, Map.of(server, 7));

        assertThat(query.askAll(question, TIMEOUT).join().values())
                .containsExactly(Optional.of("dc1 got " + question), Optional.of("dc2 got " + question));
    }

    @Test
    void when_a_member_does_not_serve_the_question_then_asking_it_fails() {
        assertThat(query(one).ask("dc2", new Question(new HostPort("a", 1), Map.of()), TIMEOUT))
                .failsWithin(TIMEOUT);
    }

    private static Duration ask(GroupQuery<Question, String> query) {
        long started = System.nanoTime();
        assertThat(query.askResponsive(new Question(new HostPort("a", 1), Map.of()), TIMEOUT)
                        .join()
                        .values())
                .last()
                .isEqualTo(Optional.empty());
        return Duration.ofNanos(System.nanoTime() - started);
    }

    @Test
    void when_a_member_gives_no_answer_then_only_the_first_question_waits_for_it() {
        GroupQuery<Question, String> query = query(one);
        query(other);
        other.becomeSilent();
        assertThat(ask(query)).isGreaterThanOrEqualTo(TIMEOUT.minusMillis(50));
        assertThat(ask(query)).isLessThan(TIMEOUT.dividedBy(2));
    }
}
