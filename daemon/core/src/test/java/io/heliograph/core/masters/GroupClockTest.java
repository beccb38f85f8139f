package io.heliograph.core.masters;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.command.Command;
import io.heliograph.command.CommandCodec;
import io.heliograph.core.fakes.FakeLog;
import io.heliograph.core.fakes.StateMachineFixture;
import io.heliograph.raft.GroupMember;
import io.heliograph.testing.Patience;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class GroupClockTest {
    private static final Instant START = Instant.ofEpochSecond(1_000_000);
    private static final long HOUR_AHEAD = TimeUnit.SECONDS.toMicros(START.getEpochSecond() + 3_600);

    private final StateMachineFixture state = new StateMachineFixture();
    private final FakeLog one = new FakeLog("dc1", state.machine());
    private final GroupClock slow = new GroupClock(one, state.machine()::state, START, () -> 0);

    @Test
    void when_wall_clocks_differ_then_one_exchange_gives_both_nodes_the_later_time() {
        for (boolean isFastOneAsking : List.of(true, false)) {
            StateMachineFixture other = new StateMachineFixture();
            FakeLog first = new FakeLog("dc1", state.machine());
            FakeLog second = new FakeLog("dc2", other.machine());
            List<GroupMember> members =
                    List.of(GroupMember.asConfigured("dc1", true), GroupMember.asConfigured("dc2", true));
            FakeLog.connect(first.members(members), second.members(members));
            GroupClock behind = new GroupClock(first, state.machine()::state, START, () -> 0);
            GroupClock ahead = new GroupClock(second, other.machine()::state, START.plus(Duration.ofHours(1)), () -> 0);

            (isFastOneAsking ? ahead : behind).synchronize();

            await().atMost(Patience.seconds(5)).until(() -> behind.now() == HOUR_AHEAD);
            assertThat(ahead.now()).isEqualTo(HOUR_AHEAD);
        }
    }

    @Test
    void when_the_log_has_a_later_stamp_then_the_clock_jumps_past_it() {
        one.append(
                        CommandCodec.encode(new Command.Stamped(HOUR_AHEAD, List.of("a\n"), 0, new Command.Barrier())),
                        Duration.ofSeconds(1))
                .join();
        assertThat(slow.now()).isGreaterThan(HOUR_AHEAD);
    }
}
