package io.heliograph.daemon.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.heliograph.command.failover.Step;
import io.heliograph.core.condition.Condition;
import io.heliograph.core.delivery.StoreStatus;
import io.heliograph.core.log.LogOutput;
import io.heliograph.daemon.health.Health;
import io.heliograph.daemon.health.Problem;
import io.heliograph.daemon.health.Reports;
import io.heliograph.daemon.health.Subject;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.ClusterStatus;
import io.heliograph.failover.model.Readiness;
import io.heliograph.fsm.MasterChange;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreResult;
import io.heliograph.net.HostPort;
import io.heliograph.raft.RaftRole;
import io.heliograph.raft.RaftStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.yaml.snakeyaml.Yaml;

/** Compares the metrics with their documentation, and checks that alerts and dashboard use only documented metrics. */
class MetricsTest {

    private static final Path ROOT = Path.of("../..");
    private static final Pattern TYPE = Pattern.compile("(?m)^# TYPE (\\S+) (\\S+)$");
    private static final Pattern ROW = Pattern.compile("(?m)^\\| `(heliograph_\\S+)` \\| (\\S+) \\| ([^|]*)\\| .+\\|$");
    private static final Pattern NAME = Pattern.compile("heliograph_[a-z_]+");

    private static MasterChange change(long revision, Instant time, String by) {
        return new MasterChange(
                "orders",
                MasterChange.Kind.PUBLISHED,
                HostPort.parse("db1:3306"),
                HostPort.parse("db2:3306"),
                "",
                new Revision(revision),
                time.toEpochMilli(),
                by,
                java.util.List.of(),
                null,
                0,
                null);
    }

    @Test
    void when_clusters_are_assessed_then_each_has_its_readiness_and_only_a_problem_is_a_condition() {
        assertThat(scrape().lines()
                        .filter(line ->
                                line.matches("heliograph_(failover_ready|cluster_condition|problem|named_master).*")))
                .containsExactlyInAnyOrder(
                        "heliograph_problem{cluster=\"\",condition=\"store-down\",node=\"dc1\",severity=\"warning\",store=\"consul\",subject=\"node/dc1\"} 1.0",
                        "heliograph_problem{cluster=\"orders\",condition=\"dead-master\",node=\"\",severity=\"critical\",store=\"\",subject=\"cluster/orders\"} 1.0",
                        "heliograph_named_master{cluster=\"orders\",data_centre=\"dc3\",master=\"db3:3306\"} 1.0",
                        "heliograph_failover_ready{auto=\"true\",cluster=\"orders\"} 0.0",
                        "heliograph_failover_ready{auto=\"false\",cluster=\"users\"} 1.0",
                        "heliograph_cluster_condition{cluster=\"orders\",condition=\"dead-master\",severity=\"critical\"} 1.0");
    }

    private static MasterChange failover(long outageMillis) {
        HostPort server = HostPort.parse("db1:3306");
        List<Step> timeline =
                List.of(new Step(0, Step.Type.WRITES_STOPPED, ""), new Step(outageMillis, Step.Type.PROMOTED, ""));
        return new MasterChange(
                "orders",
                MasterChange.Kind.FAILOVER,
                server,
                server,
                "",
                Revision.NONE,
                0,
                "",
                timeline,
                null,
                0,
                null);
    }

    @Test
    void when_a_cluster_has_failed_over_twice_then_the_last_outage_is_reported() {
        assertThat(scrape().lines().filter(line -> line.startsWith("heliograph_last_outage")))
                .containsExactly("heliograph_last_outage_seconds{cluster=\"orders\",kind=\"failover\"} 2.4");
    }

    @Test
    void when_the_lag_of_a_replica_is_unknown_then_it_is_not_reported_as_a_number() {
        assertThat(scrape().lines())
                .contains(
                        "heliograph_replication_lag_seconds{cluster=\"orders\",server=\"db2:1\"} 7.0",
                        "heliograph_replication_lag_seconds{cluster=\"orders\",server=\"db3:1\"} NaN");
    }

    private static String scrape() {
        Metrics metrics = new Metrics();
        Readiness blocked = new Readiness.Blocked(List.of(new Blocker(Blocker.Kind.PAUSED, "")));
        Readiness ready =
                new Readiness.Ready(HostPort.parse("db2:1"), "", List.of(HostPort.parse("db2:1")), 0L, List.of());
        metrics.watchLags(() -> Map.of("orders", Map.of(HostPort.parse("db2:1"), 7, HostPort.parse("db3:1"), -1)));
        metrics.watchTopology(
                () -> Map.of(
                        "orders",
                        new ClusterStatus(List.of(), null, blocked),
                        "users",
                        new ClusterStatus(List.of(), null, ready),
                        "carts",
                        ClusterStatus.INITIAL),
                "orders"::equals);
        metrics.watchRaft(() -> new RaftStatus("dc1", RaftRole.LEADER, 7, "dc1", true, Duration.ZERO, 12, 11, 10));
        metrics.watchWaits(() -> 3);
        metrics.watchLog(LogOutput.ofProcess());
        metrics.watchHealth(() -> new Health(
                List.of(),
                List.of(Reports.cluster("orders", ClusterStatus.INITIAL, Reports.oldMasterIn("dc3"))),
                List.of(
                        new Problem(Subject.cluster("orders"), Reports.condition(Condition.DEAD_MASTER, null)),
                        new Problem(Subject.store("dc1", "consul"), Reports.condition(Condition.STORE_DOWN, null)))));
        metrics.watchHistory(
                () -> List.of(
                        failover(9_000),
                        failover(2_400),
                        change(1, Instant.now().plusSeconds(9), "hook")),
                alias -> true);
        metrics.watchCertificate("http", () -> Optional.of(Instant.ofEpochSecond(1_900_000_000)));
        metrics.watchStores(() -> List.of(new StoreStatus(
                "consul",
                "consul",
                StoreStatus.State.DOWN,
                new Revision(5),
                new Revision(4),
                2,
                1500,
                1,
                Optional.of(Duration.ofSeconds(9)),
                "refused",
                false)));
        metrics.leaderChanged();
        metrics.requestCompleted(404);
        for (StoreResult.Type type : StoreResult.Type.values()) {
            metrics.attempted("consul", type);
        }
        metrics.drifted("consul");
        metrics.repaired("consul");
        metrics.took("consul", Duration.ofMillis(20));
        metrics.arrived("consul", Duration.ofMillis(20));
        return metrics.scrape();
    }

    private static String read(String file) throws IOException {
        return Files.readString(ROOT.resolve(file));
    }

    private static Map<String, String> documented() throws IOException {
        Map<String, String> rows = new TreeMap<>();
        Matcher row = ROW.matcher(read("docs/reference/metrics.md"));
        while (row.find()) {
            rows.put(row.group(1), row.group(2));
        }
        return rows;
    }

    @Test
    void when_all_metrics_exist_then_names_and_types_match_the_documentation() throws IOException {
        Map<String, String> scraped = new TreeMap<>();
        Matcher type = TYPE.matcher(scrape());
        while (type.find()) {
            if (type.group(1).startsWith("heliograph_")) {
                scraped.put(type.group(1), type.group(2));
            }
        }
        assertThat(scraped).isEqualTo(documented()).hasSizeGreaterThan(15);
    }

    @Test
    void when_logins_are_rejected_then_the_counter_rises_from_zero() {
        Metrics metrics = new Metrics();
        AtomicLong rejected = new AtomicLong();
        metrics.watchRejectedLogins(rejected::get);
        assertThat(metrics.scrape()).contains("heliograph_rejected_logins_total 0.0");

        rejected.set(2);

        assertThat(metrics.scrape()).contains("heliograph_rejected_logins_total 2.0");
    }

    @Test
    void when_metrics_have_labels_then_they_match_the_documentation() throws IOException {
        String scraped = scrape();
        Matcher row = ROW.matcher(read("docs/reference/metrics.md"));
        while (row.find()) {
            Set<String> labels = new TreeSet<>();
            Matcher sample = Pattern.compile("(?m)^" + row.group(1) + "(?:_count)?(?:\\{(.*)})? [0-9.E+-]+$")
                    .matcher(scraped);
            assertThat(sample.find()).as(row.group(1)).isTrue();
            if (sample.group(1) != null) {
                for (String label : sample.group(1).split(",")) {
                    labels.add(label.substring(0, label.indexOf('=')));
                }
            }
            Set<String> expected = new TreeSet<>(List.of(row.group(3).strip().split(", ")));
            expected.remove("");
            assertThat(labels).as(row.group(1)).isEqualTo(expected);
        }
    }

    @Test
    void when_values_were_recorded_then_the_scrape_contains_them() {
        assertThat(scrape())
                .contains("heliograph_raft_term 7.0")
                .contains("heliograph_raft_commit_index 12.0")
                .contains("heliograph_raft_applied_index 11.0")
                .contains("heliograph_raft_is_leader 1.0")
                .contains("heliograph_store_lag_seconds{store=\"consul\"} 1.5")
                .contains("heliograph_store_pending{store=\"consul\"} 2.0")
                .contains("heliograph_store_up{store=\"consul\"} 0.0")
                .contains("heliograph_fenced_writes_total{store=\"consul\"} 1.0")
                .contains("heliograph_drift_repairs_total{store=\"consul\"} 1.0")
                .contains("heliograph_leader_changes_total 1.0")
                .contains("heliograph_http_requests_total{status=\"404\"} 1.0")
                .contains("heliograph_certificate_expiry_timestamp_seconds{use=\"http\"} 1.9E9")
                .contains("heliograph_delivery_waits 3.0");
    }

    @Test
    void when_masters_change_then_each_is_counted_once_and_the_counter_starts_at_zero() {
        Metrics metrics = new Metrics();
        List<MasterChange> history = new ArrayList<>();
        metrics.watchHistory(() -> history, alias -> true);
        Instant later = Instant.now().plusSeconds(9);
        history.add(change(1, Instant.now().minusSeconds(60), "before-the-start"));
        history.add(change(2, later, ""));
        String series = "heliograph_master_changes_total{by=\"heliograph\",cluster=\"orders\",kind=\"published\"} ";

        assertThat(metrics.scrape()).contains(series + "0.0").doesNotContain("before-the-start");
        history.add(change(3, later, ""));
        history.add(change(3, later, "")); // in the same log entry
        assertThat(metrics.scrape()).contains(series + "1.0");
        assertThat(metrics.scrape()).contains(series + "3.0");
        assertThat(metrics.scrape()).contains(series + "3.0");
    }

    @Test
    void when_several_servers_scrape_at_once_then_each_gets_every_series() {
        Metrics metrics = new Metrics();
        Map<HostPort, Integer> lags = new HashMap<>();
        IntStream.rangeClosed(1, 50).forEach(port -> lags.put(new HostPort("db", port), 1));
        metrics.watchLags(() -> Map.of("orders", lags));

        List<CompletableFuture<Void>> scrapers = Stream.generate(() -> CompletableFuture.runAsync(
                        () -> IntStream.range(0, 20)
                                .forEach(i -> assertThat(metrics.scrape().lines())
                                        .filteredOn(line -> line.startsWith("heliograph_replication_lag_seconds"))
                                        .hasSameSizeAs(lags.keySet())),
                        task -> new Thread(task).start()))
                .limit(4)
                .toList();
        scrapers.forEach(CompletableFuture::join);
    }

    @Test
    void when_a_cluster_a_server_or_a_store_is_removed_then_its_series_disappear() {
        Metrics metrics = new Metrics();
        Set<String> clusters = new HashSet<>(Set.of("orders"));
        Map<HostPort, Integer> lags = new HashMap<>(Map.of(HostPort.parse("db2:1"), 7, HostPort.parse("db3:1"), 7));
        List<StoreStatus> stores = new ArrayList<>(List.of(new StoreStatus(
                "zk",
                "zookeeper",
                StoreStatus.State.DOWN,
                new Revision(5),
                new Revision(5),
                0,
                0,
                0,
                Optional.empty(),
                "",
                false)));
        metrics.watchHistory(() -> List.of(change(1, Instant.now().plusSeconds(9), "hook")), clusters::contains);
        metrics.watchLags(() -> Map.of("orders", lags));
        metrics.watchStores(() -> stores);
        metrics.attempted("zk", StoreResult.Type.FENCED);
        metrics.took("zk", Duration.ofMillis(20));
        assertThat(metrics.scrape())
                .contains("heliograph_master_changes_total{", "db3:1", "heliograph_store_writes_total{");

        lags.remove(HostPort.parse("db3:1"));
        stores.clear();
        assertThat(metrics.scrape()).contains("db2:1").doesNotContain("db3:1", "\"zk\"");
        clusters.clear();
        assertThat(metrics.scrape()).doesNotContain("orders");
        clusters.add("orders");
        assertThat(metrics.scrape()).contains("db2:1").doesNotContain("heliograph_master_changes_total{");
    }

    @Test
    void when_a_caller_has_control_characters_in_its_name_then_the_label_has_none() {
        Metrics metrics = new Metrics();
        metrics.watchHistory(() -> List.of(change(1, Instant.now().plusSeconds(9), "a\r\u001b\"b")), alias -> true);
        assertThat(metrics.scrape()).contains("{by=\"a??\\\"b\",");
    }

    @ParameterizedTest
    @EnumSource(StoreStatus.State.class)
    void when_a_store_is_in_a_state_then_its_gauges_show_it_and_its_counters_start_at_zero(StoreStatus.State state) {
        Metrics metrics = new Metrics();
        metrics.watchStores(() -> List.of(new StoreStatus(
                "zk", "zookeeper", state, new Revision(5), new Revision(5), 0, 0, 0, Optional.empty(), "", false)));
        assertThat(metrics.scrape())
                .contains("heliograph_store_up{store=\"zk\"} " + (state == StoreStatus.State.DOWN ? "0.0" : "1.0"))
                .contains(
                        "heliograph_store_fenced{store=\"zk\"} " + (state == StoreStatus.State.FENCED ? "1.0" : "0.0"))
                .contains(
                        "heliograph_store_parked{store=\"zk\"} " + (state == StoreStatus.State.PARKED ? "1.0" : "0.0"))
                .contains("heliograph_fenced_writes_total{store=\"zk\"} 0.0")
                .contains("heliograph_drift_found_total{store=\"zk\"} 0.0")
                .contains("heliograph_drift_repairs_total{store=\"zk\"} 0.0");
    }

    @Test
    void when_writes_have_results_then_the_documentation_names_each() throws IOException {
        String table = read("docs/reference/metrics.md");
        for (StoreResult.Type type : StoreResult.Type.values()) {
            assertThat(table).contains("`" + type.name().toLowerCase(Locale.ROOT) + "`");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"deploy/prometheus/heliograph.rules.yml", "deploy/grafana/heliograph.json"})
    void when_alerts_or_dashboard_use_metrics_then_they_are_documented(String file) throws IOException {
        Set<String> known = documented().keySet();
        Matcher name = NAME.matcher(read(file));
        int used = 0;
        while (name.find()) {
            used++;
            assertThat(known).contains(name.group().replaceAll("_bucket$", ""));
        }
        assertThat(used).isGreaterThan(5);
    }

    @Test
    void when_alerts_and_dashboard_are_parsed_then_they_have_the_required_fields() throws IOException {
        Map<String, List<Map<String, List<Map<String, Object>>>>> rules =
                new Yaml().load(read("deploy/prometheus/heliograph.rules.yml"));
        assertThat(rules.get("groups").get(0).get("rules"))
                .isNotEmpty()
                .allSatisfy(rule -> assertThat(rule).containsKeys("alert", "expr", "labels", "annotations"));
        assertThat(new ObjectMapper()
                        .readTree(read("deploy/grafana/heliograph.json"))
                        .path("panels"))
                .isNotEmpty()
                .allSatisfy(panel -> assertThat(
                                panel.path("targets").get(0).path("expr").asText())
                        .isNotEmpty());
    }
}
