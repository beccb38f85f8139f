package io.heliograph.failover.detect;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.failover.RoleState;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.ReplicationError;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.ServerStatus.Source;
import io.heliograph.failover.detect.PromotionDetector.Detection;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.model.ProbeResult.State;
import io.heliograph.failover.model.ServerHistory;
import io.heliograph.failover.model.TestServers;
import io.heliograph.failover.topology.KnownServers;
import io.heliograph.net.HostPort;
import io.heliograph.testing.ReferencePage;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Each row of the table in {@code docs/reference/topology.md}. The test writes the table. */
class DecisionTableTest {

    private static final HostPort MASTER = server('1');

    /**
     * A row. The published master is 1; the others were its replicas.
     *
     * @param servers for each server its number, {@code W} for writable, {@code r} for read-only, {@code x} for
     *     unreachable or {@code ?} for a failed probe, then {@code <} and its source, {@code +} if it replicates, and
     *     {@code *} if it was just repointed. A writable server was promoted after the master had stopped, unless
     *     {@code c} says that it was a copy before, or {@code n} that it was restarted. {@code e} is a restarted server
     *     with other data, {@code o} one without any, {@code u} a master with other replicas, and {@code l} one that
     *     accepts writes again since this moment
     * @param reported the server that a hook reports as promoted; 0 for none
     * @param master the published master afterwards
     */
    private record Row(String observed, String servers, int reported, int master, Condition condition) {
        Row(String observed, String servers, int master, Condition condition) {
            this(observed, servers, 0, master, condition);
        }

        @Override
        public String toString() {
            return observed;
        }
    }

    static List<Row> rows() {
        return List.of(
                new Row("db1 is writable and has replicas.", "1W 2r<1+ 3r<1+", 1, Condition.NONE),
                new Row("db1 is dead.", "1x 2r<1 3r<1", 1, Condition.DEAD_MASTER),
                new Row(
                        "db1 is dead. db2 was promoted, and db3 was repointed to it.",
                        "1x 2W 3r<2+* 4r<1",
                        2,
                        Condition.NONE),
                new Row(
                        "db1 is dead. Its only healthy replica, db2, was promoted.",
                        "1x 2W 3r<2+ 4x",
                        2,
                        Condition.NONE),
                new Row(
                        "db1 is dead. db2 was promoted, and db3 has db2 as its source but is not replicating.",
                        "1x 2W 3r<2",
                        2,
                        Condition.NONE),
                new Row(
                        "db1 is dead. db2 was promoted, but db3 still has db1 as its source.",
                        "1x 2W 3r<1",
                        1,
                        Condition.UNCONFIRMED_MASTER),
                new Row("db1 is dead. Both db2 and db3 were promoted.", "1x 2W 3W", 1, Condition.UNCONFIRMED_MASTER),
                new Row(
                        "db1 is dead. db2 is writable, but was detached before db1 died.",
                        "1x 2Wc",
                        1,
                        Condition.UNCONFIRMED_MASTER),
                new Row(
                        "db1 is dead. db2 is writable only because it has restarted.",
                        "1x 2Wn",
                        1,
                        Condition.UNCONFIRMED_MASTER),
                new Row("db2 was promoted, and db1 replicates from it.", "1r<2+* 2W 3r<1+", 2, Condition.NONE),
                new Row(
                        "db1 is still writable. db2 was promoted, and has taken all other replicas (not on MySQL).",
                        "1W 2W 3r<2+*",
                        2,
                        Condition.SPLIT_BRAIN),
                new Row(
                        "db2 was promoted, but db1 is still writable and has an unmonitored replica.",
                        "1Wu 2W 3r<2+*",
                        1,
                        Condition.SPLIT_BRAIN),
                new Row(
                        "db2 was detached and is writable, but db1 is still writable and has a replica.",
                        "1W 2Wc 3r<2+ 4r<1+",
                        1,
                        Condition.SPLIT_BRAIN),
                new Row(
                        "db2 was detached and is writable. db1 is read-only, but still has a replica.",
                        "1r 2W 3r<2+ 4r<1+",
                        1,
                        Condition.UNCONFIRMED_MASTER),
                new Row(
                        "The replicas reach db1, but the nodes do not.",
                        "1x 2r<1+ 3r<1+",
                        1,
                        Condition.UNREACHABLE_MASTER),
                new Row("db1 responds with an error.", "1? 2r<1 3W", 1, Condition.PROBE_FAILED),
                new Row("All servers are read-only.", "1r 2r<1+ 3r<1+", 1, Condition.MASTER_READ_ONLY),
                new Row(
                        "A different or empty server responds at the address of db1.",
                        "1We 2r<1 3r<1",
                        1,
                        Condition.DATA_CHANGED),
                new Row("db1 is not a monitored server.", "2r<1+ 3r<1+", 1, Condition.MASTER_UNMONITORED),
                new Row(
                        "All servers were repointed to an unmonitored one.",
                        "1r<9+* 2r<9+* 3r<9+*",
                        1,
                        Condition.MASTER_READ_ONLY),
                new Row("No replica is replicating.", "1W 2r<1 3r<1", 1, Condition.REPLICATION_STOPPED),
                new Row("A replica is writable.", "1W 2W<1+ 3r<1+", 1, Condition.WRITABLE_REPLICA),
                new Row("A replica responds with an error.", "1W 2r<1+ 3?", 1, Condition.NONE),
                new Row(
                        "A hook reports db2 as promoted, while db1 is still writable.",
                        "1W 2W<1 3r<1",
                        2,
                        2,
                        Condition.SPLIT_BRAIN),
                new Row(
                        "A hook reports db2 as promoted, but db2 lacks the data of db1.",
                        "1x 2We 3r<1",
                        2,
                        1,
                        Condition.DATA_CHANGED));
    }

    private static HostPort server(char number) {
        return new HostPort("db" + number, 3306);
    }

    private static ServerStatus status(String runId, String position, int replicas) {
        return TestServers.server("id", runId, position, replicas);
    }

    private static ClusterView view(String servers) {
        Map<HostPort, ProbeResult> all = new HashMap<>();
        boolean isAlive = servers.startsWith("1W") && !servers.startsWith("1Wl");
        for (String text : servers.split(" ")) {
            int source = text.indexOf('<');
            boolean isWritable = text.charAt(1) == 'W';
            boolean isMaster = text.charAt(0) == '1';
            boolean isCopy = text.contains("c");
            boolean isEmpty = text.contains("o");
            boolean isOther = text.contains("e");
            String runId = "run " + text.charAt(0);
            ServerStatus had = status(runId, "origin:1-9", 0);
            ServerStatus status = status(
                    text.contains("n") || isOther || isEmpty ? "second " + runId : runId,
                    isEmpty ? "" : isOther ? "other:1-2" : "origin:1-9",
                    text.contains("u") ? 1 : 0);
            ProbeResult probeResult = switch (text.charAt(1)) {
                case 'x' -> ProbeResult.without(State.UNREACHABLE, "");
                case '?' -> ProbeResult.without(State.FAILED, "");
                default ->
                    ProbeResult.reachable(
                                    isWritable, source < 0 ? null : server(text.charAt(source + 1)), text.contains("+"))
                            .withStatus(status);
            };
            long stopped = isAlive ? 0 : 9_000;
            long left = isCopy ? 30_000 : isWritable ? 5_000 : 0;
            all.put(
                    server(text.charAt(0)),
                    probeResult.withHistory(new ServerHistory(
                            isMaster ? had : ServerStatus.UNKNOWN,
                            isMaster ? ServerStatus.UNKNOWN : had,
                            isMaster ? stopped : ServerHistory.NEVER,
                            ServerHistory.NEVER,
                            isMaster ? ServerHistory.NEVER : text.contains("+") ? 0 : Math.max(left, stopped),
                            text.contains("*") ? 2_000 : ServerHistory.NEVER,
                            MASTER,
                            isWritable && !isMaster ? left - 1_000 : ServerHistory.NEVER,
                            isWritable,
                            null,
                            false,
                            false,
                            0,
                            null)));
        }
        return new ClusterView(ClusterView.Basis.MAJORITY, all, new HashSet<>(all.keySet()), Map.of(), Map.of());
    }

    private static Detection decide(String servers, int reported) {
        return decide(servers, reported, 0);
    }

    private static Detection decide(String servers, int reported, int unknown) {
        Map<HostPort, ServerStatus> known = new HashMap<>();
        ClusterView view = view(servers);
        view.servers()
                .keySet()
                .forEach(server ->
                        known.put(server, status("run " + server.host().charAt(2), "origin:1-5", 0)));
        known.remove(server((char) ('0' + unknown)));
        return PromotionDetector.decide(
                MASTER,
                known,
                RoleState.NONE,
                reported == 0 ? Set.of() : Set.of(server((char) ('0' + reported))),
                view);
    }

    @ParameterizedTest
    @MethodSource("rows")
    void when_servers_are_observed_then_master_and_condition_are_those_of_the_table(Row row) {
        Detection detection = decide(row.servers(), row.reported());
        assertThat(detection.newMaster().orElse(MASTER)).isEqualTo(server((char) ('0' + row.master())));
        assertThat(detection.condition()).isEqualTo(row.condition());
    }

    /** A compromised replica could otherwise replace a healthy master. */
    @Test
    void when_a_replica_is_repointed_to_an_unknown_server_then_a_writable_master_stays() {
        assertThat(decide("1W 2W 3r<2+*", 0, 2).newMaster()).isEmpty();
        assertThat(decide("1r 2W 3r<2+*", 0, 2).newMaster()).contains(server('2'));
    }

    /** A statement has failed on all replicas. Their receiver threads keep running, and send semi-sync ACKs. */
    @Test
    void when_replicas_receive_and_cannot_apply_then_the_master_is_not_dead() {
        ClusterView view = view("1x 2r<1 3r<1");
        assertThat(KnownServers.isMasterDead(MASTER, Map.of(), view)).isTrue();
        Source broken = new Source(
                "id",
                "db1",
                3306,
                false,
                true,
                false,
                -1,
                GtidSet.NONE,
                "an error",
                new ReplicationError(1062, false, null),
                false);
        ServerStatus replica = TestServers.server("id", "run 2", 0, 0, GtidSet.NONE, GtidSet.NONE, "log 7", 0)
                .with(false, List.of(broken));
        view.servers()
                .put(server('2'), ProbeResult.reachable(false, MASTER, false).withStatus(replica));
        assertThat(KnownServers.isMasterDead(MASTER, Map.of(), view)).isFalse();
    }

    @Test
    void when_the_master_accepts_writes_again_then_its_source_does_not_replace_it() {
        assertThat(decide("1r<2+* 2W 3r<1+", 0).newMaster()).contains(server('2'));
        assertThat(decide("1Wl<2+* 2W 3r<1+", 0).newMaster()).isEmpty();
    }

    @Test
    void when_a_server_is_empty_then_neither_a_tool_nor_a_replica_makes_it_the_master() {
        assertThat(decide("1x 2Wo 3r<1", 2).newMaster()).isEmpty();
        assertThat(decide("1x 2Wo 3r<2*", 0).newMaster()).isEmpty();
    }

    @Test
    void when_a_reported_server_cannot_be_the_master_then_the_reason_has_both_positions() {
        assertThat(decide("1x 2We 3r<1", 2).detail()).contains("db2:3306", "other:1-2", "origin:1-9");
    }

    @Test
    void when_a_reported_server_is_rejected_then_the_advice_is_about_the_server_with_the_problem() {
        Detection detection = decide("1x 2r<1 3Wc", 2);
        assertThat(detection.detail()).startsWith("db2:3306 was reported as promoted, but is read-only");
        assertThat(detection.condition()).isEqualTo(Condition.UNCONFIRMED_MASTER);
        assertThat(detection.server()).isEqualTo(server('3'));
    }

    @Test
    void when_the_table_is_compared_then_the_documentation_has_the_same() throws IOException {
        Stream<List<String>> rows = rows().stream()
                .map(row -> List.of(
                        row.observed(),
                        row.master() == 1 ? "stays" : "**new**",
                        row.condition() == Condition.NONE
                                ? ""
                                : "`" + row.condition().text() + "`"));
        ReferencePage.check(
                "topology.md",
                Map.of("decisions", ReferencePage.table(List.of("observed", "master", "condition"), rows)));
    }
}
