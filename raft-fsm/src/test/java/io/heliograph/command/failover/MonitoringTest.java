package io.heliograph.command.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.net.HostPort;
import java.util.List;
import org.junit.jupiter.api.Test;

class MonitoringTest {

    @Test
    void when_addresses_are_compared_then_their_order_is_that_of_their_texts() {
        List<String> texts =
                List.of("db1:3306", "db1:900", "db10:3306", "db1a:3306", "db2:3306", "A:1", "[::1]:1", "[fd00::1]:1");

        for (String one : texts) {
            for (String other : texts) {
                assertThat(Integer.signum(Monitoring.ORDER.compare(HostPort.parse(one), HostPort.parse(other))))
                        .as(one + " and " + other)
                        .isEqualTo(Integer.signum(one.compareTo(other)));
            }
        }
    }
}
