package io.heliograph.failover.control.probe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.heliograph.command.Command;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.failover.control.VirtualNode;
import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.control.step.Memo;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.model.Now;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.SimServers;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What counts as news in the probes of a busy cluster. */
class NewsTest {
    private static final List<HostPort> SERVERS = List.of(HostPort.parse("db1:3306"), HostPort.parse("db2:3306"));

    private final SimServers servers = new SimServers();
    private final VirtualNode node = new VirtualNode(Duration.ZERO, Monitoring.Kind.MYSQL);
    private final News news = new News();

    private News.Version start(String version) {
        SERVERS.forEach(address -> servers.add(address, version));
        servers.replicateFrom(master(), 0);
        node.environment = call -> call instanceof Call.Probe probe
                ? Outcome.ok(servers.get(probe.server()).probe())
                : null;
        node.add("orders", Monitoring.Kind.MYSQL, SERVERS);
        News.Version first = afterWritingFor(10);
        assertThat(first.isSteady()).isTrue();
        return first;
    }

    private SimServer master() {
        return servers.get(SERVERS.get(0));
    }

    private SimServer replica() {
        return servers.get(SERVERS.get(1));
    }

    private News.Version afterWritingFor(int seconds) {
        for (int i = 0; i < 10 * seconds; i++) {
            master().write();
            servers.advance(100);
            node.runFor(Duration.ofMillis(100));
        }
        return news.observe(
                node.state(),
                node.cluster("orders"),
                node.probesOf("orders"),
                new Now(node.moment(), Instant.ofEpochMilli(node.millis())));
    }

    @ParameterizedTest
    @ValueSource(strings = {SimServer.MARIADB, SimServer.NEWER_MYSQL})
    void when_only_the_master_commits_then_there_is_no_news_for_a_minute(String version) {
        News.Version before = start(version);

        assertThat(afterWritingFor(55)).isEqualTo(before);
        assertThat(afterWritingFor(10)).isNotEqualTo(before);
    }

    @Test
    void when_the_masters_writes_have_followed_an_errant_one_then_that_is_news() {
        News.Version before = start(SimServer.MARIADB);

        assertThat(replica().writeAsAdmin(transaction -> {})).isTrue();

        assertThat(afterWritingFor(6)).isNotEqualTo(before);
    }

    /** Each reused sequence number changes which of the errant transactions certainly exist. */
    @Test
    void when_the_master_reuses_the_sequence_numbers_of_errant_writes_then_that_is_news_until_it_has_passed_them() {
        start(SimServer.MARIADB);
        for (int i = 0; i < 200; i++) {
            assertThat(replica().writeAsAdmin(transaction -> {})).isTrue();
        }

        News.Version reusing = afterWritingFor(8);
        assertThat(afterWritingFor(8)).isNotEqualTo(reusing);

        News.Version passed = afterWritingFor(16);
        assertThat(afterWritingFor(8)).isEqualTo(passed);
    }

    @Test
    void when_a_receiver_stalls_then_that_is_news() {
        News.Version before = start(SimServer.NEWER_MYSQL);

        replica().setDiskFull(true);

        assertThat(afterWritingFor(20)).isNotEqualTo(before);
    }

    @Test
    void when_a_pause_expires_then_that_is_news() {
        start(SimServer.MARIADB);
        node.apply(new Command.Pause("", null, node.millis() + 1_500, node.millis(), ""));
        News.Version paused = afterWritingFor(1);

        assertThat(afterWritingFor(1)).isNotEqualTo(paused);
    }

    @Test
    void when_a_server_has_no_source_then_the_cluster_is_not_steady() {
        start(SimServer.MARIADB);

        replica().stopReplication();
        replica().changeSource(null);

        assertThat(afterWritingFor(6).isSteady()).isFalse();
    }

    @Test
    void when_a_skipped_rule_would_have_another_result_then_tests_fail() {
        Memo<String> memo = new Memo<>();
        memo.get(Optional.of(1), () -> "ready");

        assertThatThrownBy(() -> memo.get(Optional.of(1), () -> "blocked")).isInstanceOf(AssertionError.class);
        assertThat(memo.get(Optional.of(2), () -> "blocked")).isEqualTo("blocked");
    }

    @Test
    void when_the_probes_are_late_then_that_is_news_once_and_the_cluster_stays_steady() {
        News.Version before = start(SimServer.MARIADB);
        node.environment = call -> null;

        News.Version late = afterWritingFor(12);

        assertThat(late).isEqualTo(new News.Version(before.number() + 1, true, false));
        assertThat(afterWritingFor(12)).isEqualTo(late);
    }
}
