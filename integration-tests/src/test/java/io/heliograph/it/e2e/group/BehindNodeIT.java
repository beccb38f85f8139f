package io.heliograph.it.e2e.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.e2e.DataCentres;
import io.heliograph.it.faults.Impairment;
import io.heliograph.it.servers.ScriptTools;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The follower dc1 still hears the leader dc2, but its Consul misses a change of master. */
@Tag("stores")
class BehindNodeIT {

    private static final String HEAD = "mysql/master/orders";
    private static final String OLD = "127.0.0.21:3306";
    private static final String NEW = "127.0.0.22:3306";

    private static DataCentres centres;
    private static Impairment disk;

    @BeforeAll
    static void start(@TempDir Path directory) {
        disk = new Impairment(directory);
        Map<String, String> impaired = Impairment.environment(directory, ScriptTools.faultsLibrary(directory));
        centres = DataCentres.start(builder -> builder.withRaftRelays()
                .electionTimeout(Duration.ofMillis(1500))
                .environmentFor("dc1", impaired));
    }

    @AfterAll
    static void stop() {
        if (centres != null) {
            centres.close();
        }
    }

    @BeforeEach
    void publishEverywhere() {
        centres.group.awaitLeader().post("/v1/leader", Map.of("to", "dc2")).orThrow();
        centres.node("dc2").publish("orders", OLD).orThrow();
        centres.awaitMaster("orders", OLD, DataCentres.IDS);
        centres.group.awaitIdleLog();
    }

    @AfterEach
    void repairAndCatchUp() {
        disk.end();
        centres.group.healAll();
        soon(() -> assertThat(heliograph("status --check", "dc1").stdout()).contains("All is well: 3 data centres"));
    }

    @Test
    void when_the_disk_of_the_first_endpoint_hangs_then_the_check_is_critical_and_names_the_disk() {
        disk.slowDisk(Duration.ofHours(1));
        centres.node("dc2").publish("orders", NEW).orThrow();

        expectCritical("disk-stalled");
        assertThat(heliograph("status --check", "dc1", "dc2").exitCode()).isEqualTo(2);
        assertThat(centres.node("dc1").log()).contains("disk-stalled");
        CliResult preferred = heliograph("cluster list", "dc1", "dc2");
        assertThat(preferred.stdout()).contains(NEW);
        assertThat(preferred.stderr()).isEmpty();
        assertThat(heliograph("cluster list", "dc1").stderr()).contains("found no current node");
    }

    @Test
    void when_a_firewall_is_one_way_then_every_node_names_it_and_none_claims_a_lost_quorum() {
        centres.group.cut("dc1");
        centres.awaitNoLeader("dc1");
        centres.node("dc2").publish("orders", NEW).orThrow();
        centres.group.healTowards("dc1");

        expectCritical("leader-unreachable");
        assertThat(heliograph("status", "dc1").stdout()).doesNotContain("no-quorum");
    }

    @Test
    void when_a_firewall_keeps_the_others_from_a_node_then_they_name_it_until_that_node_falls_silent() {
        centres.group.cut("dc1");
        centres.group.healFrom("dc1");
        soon(() -> assertThat(
                        heliograph("status --check", "dc1", "dc2").stdout().replaceAll("\\s+", " "))
                .contains("Let dc2 connect to dc1", "A firewall must allow both directions"));

        centres.group.cut("dc1");
        soon(() -> assertThat(heliograph("status", "dc2").stdout())
                .contains("dc1 does not respond")
                .doesNotContain("firewall"));
    }

    private static void expectCritical(String cause) {
        for (String id : List.of("dc2", "dc1")) {
            soon(() -> assertThat(heliograph("status", id).stdout())
                    .startsWith("CRITICAL")
                    .contains(cause)
                    .doesNotContain("Repair the store"));
        }
        assertThat(centres.consul("dc1").get(HEAD)).hasValue(OLD);
    }

    private static CliResult heliograph(String command, String... endpoints) {
        List<String> arguments = new ArrayList<>(List.of(command.split(" ")));
        for (String id : endpoints) {
            arguments.addAll(List.of("-e", centres.node(id).httpUri().toString()));
        }
        return centres.group.cli(arguments.toArray(String[]::new));
    }

    private static void soon(ThrowingRunnable assertion) {
        await().atMost(DataCentres.SOON).pollInterval(Duration.ofSeconds(1)).untilAsserted(assertion);
    }
}
