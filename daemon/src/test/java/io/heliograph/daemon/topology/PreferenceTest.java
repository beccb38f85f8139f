package io.heliograph.daemon.topology;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.FailoverPolicy;
import io.heliograph.command.FailoverRestrictions;
import io.heliograph.command.Master;
import io.heliograph.command.Monitoring;
import io.heliograph.command.Placement;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class PreferenceTest {

    private static final HostPort MASTER = HostPort.parse("db1:3306");
    private static final HostPort FAR = HostPort.parse("db2:3306");
    private static final HostPort NEAR = HostPort.parse("db3:3306");

    private static final Map<HostPort, String> DECLARED = Map.of(MASTER, "dc1", NEAR, "dc1", FAR, "dc2");

    private static Preference of(Placement placement, FailoverRestrictions.Pause... pauses) {
        return Preference.of(new RegisteredCluster(
                "orders",
                MASTER,
                "mysql/master",
                new Master(MASTER, "", ""),
                Revision.NONE,
                0,
                new Monitoring(Monitoring.Kind.MYSQL, List.of(MASTER, FAR, NEAR), placement, List.of(), List.of()),
                FailoverPolicy.NONE,
                null,
                new FailoverRestrictions(List.of(pauses), 0)));
    }

    @Test
    void when_no_server_is_preferred_then_one_in_the_data_centre_of_the_master_ranks_first() {
        Preference preference = of(new Placement(DECLARED, List.of(), false));
        assertThat(preference.best(List.of(FAR, NEAR))).isEqualTo(NEAR);
        assertThat(preference.reason(NEAR)).isEqualTo("in the data centre of the master");
        assertThat(preference.reason(FAR)).isEmpty();
    }

    @Test
    void when_no_data_centre_is_declared_then_no_server_is_preferred_by_location() {
        assertThat(of(Placement.NONE)).isEqualTo(Preference.NONE);
    }

    @Test
    void when_a_server_is_preferred_then_its_data_centre_does_not_matter() {
        assertThat(of(new Placement(DECLARED, List.of(FAR), false)).best(List.of(NEAR, FAR)))
                .isEqualTo(FAR);
    }

    @Test
    void when_failover_is_restricted_to_the_same_data_centre_then_the_others_are_excluded() {
        assertThat(of(new Placement(DECLARED, List.of(), true)).excluded()).containsOnlyKeys(FAR);
    }

    @Test
    void when_a_server_is_in_maintenance_then_it_is_excluded_until_the_end() {
        long now = System.currentTimeMillis();
        Preference preference = of(
                new Placement(DECLARED, List.of(), false),
                new FailoverRestrictions.Pause(NEAR, now + 60_000, ""),
                new FailoverRestrictions.Pause(FAR, now - 1, ""));
        assertThat(preference.best(List.of(FAR, NEAR))).isEqualTo(FAR);
        assertThat(preference.excluded().get(NEAR)).startsWith("is in maintenance until 2");
    }
}
