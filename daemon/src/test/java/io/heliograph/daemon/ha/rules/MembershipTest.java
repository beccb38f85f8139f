package io.heliograph.daemon.ha.rules;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.daemon.db.GtidSet;
import io.heliograph.daemon.db.ServerStatus;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MembershipTest {

    private static final HostPort MASTER = HostPort.parse("db2:3306");
    private static final HostPort FORMER = HostPort.parse("db1:3306");
    private static final String FORMER_ID = new UUID(0, 1).toString();
    private static final String MASTER_ID = new UUID(0, 2).toString();

    private static boolean mustRemember(String logged, String position) {
        ServerStatus master = ServerStatus.of(MASTER_ID, "run", GtidSet.parse(position));
        ServerStatus former = ServerStatus.of(FORMER_ID, "run", GtidSet.parse(position));
        ServerStatus before = ServerStatus.of("", "run", GtidSet.parse(logged));
        return Membership.mustRemember(
                Map.of(MASTER, master.with(true, List.of()), FORMER, former), Map.of(MASTER, before, FORMER, before));
    }

    @Test
    void when_the_log_lacks_gtids_of_a_former_master_then_the_members_are_recorded() {
        assertThat(mustRemember(FORMER_ID + ":1-7", FORMER_ID + ":1-42")).isTrue();
    }

    @Test
    void when_the_log_lacks_only_the_own_gtids_of_the_master_then_nothing_is_recorded() {
        assertThat(mustRemember(FORMER_ID + ":1-42", FORMER_ID + ":1-42," + MASTER_ID + ":1-9"))
                .isFalse();
    }

    @Test
    void when_the_position_is_too_long_for_the_log_then_it_is_not_recorded_again_and_again() {
        String position = IntStream.rangeClosed(1, 100)
                .mapToObj(each -> new UUID(0, each) + ":1-42")
                .collect(Collectors.joining(","));

        assertThat(mustRemember("", position)).isFalse();
    }
}
