package io.heliograph.core.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.core.fakes.FakeLog;
import io.heliograph.core.fakes.StateMachineFixture;
import io.heliograph.net.HostPort;
import io.heliograph.raft.GroupMember;
import io.heliograph.testing.Patience;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
class GroupQueryTest {

    private static final Duration TIMEOUT = Patience.seconds(3);

    private record Request(String alias, HostPort server) {}

    private static final Request REQUEST = new Request("orders", new HostPort("db1", 3306));
    private static final QueryFormat<Request, String> FORMAT = new QueryFormat<>(
            "test", QueriesProto.ProbeRequest.getDefaultInstance(), QueriesProto.DebugResponse.getDefaultInstance()) {};

    private final FakeLog one = new FakeLog("dc1", new StateMachineFixture().machine());
    private final FakeLog other = new FakeLog("dc2", new StateMachineFixture().machine());

    @BeforeEach
    void connect() {
        FakeLog.connect(one, other);
        one.members(List.of(GroupMember.asConfigured("dc1", true), GroupMember.asConfigured("dc2", true)));
    }

    private static GroupQuery<Request, String> query(FakeLog log) {
        return new GroupQuery<>(
                log,
                FORMAT,
                request -> CompletableFuture.completedFuture(log.status().self() + " got " + request));
    }

    @Test
    void when_a_request_is_broadcast_then_each_member_receives_it_unchanged() {
        GroupQuery<Request, String> query = query(one);
        query(other);

        assertThat(query.broadcast(REQUEST, TIMEOUT).join().values())
                .containsExactly(Optional.of("dc1 got " + REQUEST), Optional.of("dc2 got " + REQUEST));
    }

    @Test
    void when_a_member_does_not_serve_the_query_then_a_request_to_it_fails() {
        assertThat(query(one).send("dc2", REQUEST, TIMEOUT)).failsWithin(TIMEOUT);
    }

    private static Duration timeBroadcast(GroupQuery<Request, String> query) {
        long started = System.nanoTime();
        assertThat(query.broadcastToResponsive(REQUEST, TIMEOUT).join().values())
                .last()
                .isEqualTo(Optional.empty());
        return Duration.ofNanos(System.nanoTime() - started);
    }

    @Test
    void when_a_member_does_not_respond_then_only_the_first_request_waits_for_it() {
        GroupQuery<Request, String> query = query(one);
        query(other);
        other.becomeSilent();
        assertThat(timeBroadcast(query)).isGreaterThanOrEqualTo(TIMEOUT.minusMillis(50));
        assertThat(timeBroadcast(query)).isLessThan(TIMEOUT.dividedBy(2));
    }
}
