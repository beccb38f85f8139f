package io.heliograph.daemon.http.v1;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.command.Command;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.FailoverRestrictions;
import io.heliograph.daemon.http.Client.Reply;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Adding, configuring and pausing clusters, on a node that cannot log in to any database. */
@Tag("ci")
class SettingsApiTest {

    private static final String ORDERS = "/v1/clusters/orders";
    private static final String ADD = "'master':'db1:3306','servers':['db2:3306','db3:3306']";
    private static final HostPort DB1 = HostPort.parse("db1:3306");
    private static final HostPort DB2 = HostPort.parse("db2:3306");

    private TestNode node;

    @BeforeEach
    void start() throws Exception {
        node = TestNode.alone();
        succeed("PUT", ORDERS, ADD);
    }

    @AfterEach
    void stop() {
        node.close();
    }

    /**
     * @param fields of a JSON object, with single quotes
     */
    private Reply call(String method, String path, String fields) {
        return node.client.call(method, path, "{" + fields.replace('\'', '"') + "}");
    }

    private JsonNode succeed(String method, String path, String fields) {
        Reply reply = call(method, path, fields);
        assertThat(reply.status()).as(reply.body()).isEqualTo(200);
        return reply.json();
    }

    private JsonNode configure(String fields) {
        return succeed("PATCH", ORDERS, fields).at("/cluster/monitoring");
    }

    private RegisteredCluster cluster() {
        return node.state.machine().state().clusters().get("orders").orElseThrow();
    }

    private void enableAutoFailover() {
        node.setPolicy(FailoverPolicy.lossless(new FailoverPolicy.AckWait(1, 1), List.of()));
    }

    @Test
    void when_a_data_centre_is_unknown_then_it_is_accepted_with_one_warning_that_suggests_a_known_one() {
        String mistyped = "'dataCentres':{'db1:3306':'dc1','db2:3306':'dc11'}";

        JsonNode first = succeed("PATCH", ORDERS, mistyped);

        assertThat(first.path("warnings").toString()).contains("'dc11'; did you mean 'dc1'?");
        assertThat(first.at("/cluster/monitoring/dataCentres/db2:3306").asText())
                .isEqualTo("dc11");
        assertThat(succeed("PATCH", ORDERS, mistyped).path("warnings")).isEmpty();
        assertThat(succeed(
                                "PUT",
                                "/v1/clusters/users",
                                "'master':'db4:1','servers':['db5:1'],'dataCentres':{'db4:1':'dc11','db5:1':'frankfurt'}")
                        .path("warnings")
                        .toString())
                .contains("'frankfurt'; known here: dc1, dc11")
                .doesNotContain("centre 'dc11'");
    }

    @Test
    void when_the_set_up_is_repeated_after_a_change_of_master_then_nothing_changes_and_no_server_is_checked() {
        enableAutoFailover();
        succeed("PUT", ORDERS + "/master", "'master':'db2:3306'");
        succeed("PUT", ORDERS + "/pause", "'for':'1h'");
        RegisteredCluster before = cluster();

        JsonNode added = succeed("PUT", ORDERS, ADD);
        JsonNode configured = succeed("PATCH", ORDERS, "'autoFailover':true");

        assertThat(cluster()).isEqualTo(before);
        assertThat(List.of(added, configured))
                .noneMatch(response -> response.path("changed").asBoolean());
        assertThat(added.at("/cluster/master").asText()).isEqualTo("db2:3306");
        assertThat(added.at("/warnings/0").asText()).startsWith("the master of orders stays db2:3306");
    }

    @Test
    void when_a_cluster_is_added_with_other_servers_then_none_is_removed() {
        JsonNode added = succeed("PUT", ORDERS, "'master':'db1:3306','servers':['db4:3306']");
        assertThat(added.at("/cluster/monitoring/servers")).hasSize(4);
        assertThat(added.path("changed").asBoolean()).isTrue();
        assertThat(added.at("/warnings/0").asText()).contains("cannot monitor these servers");
    }

    @Test
    void when_a_cluster_is_added_and_removed_at_once_then_the_addition_succeeds_as_a_whole() {
        for (int round = 0; round < 100; round++) {
            CompletableFuture<Reply> removal =
                    CompletableFuture.supplyAsync(() -> node.client.call("DELETE", ORDERS, ""));

            succeed("PUT", ORDERS, ADD);

            assertThat(removal.join().status()).isIn(200, 404);
            assertThat(node.state.machine().state().clusters().all())
                    .allMatch(cluster -> cluster.monitoring().isPresent());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"'master':'db1:3306'", ADD})
    void when_a_removal_follows_the_registration_then_the_cluster_is_not_registered_again(String fields) {
        node.log.afterCommand = command -> {
            node.log.afterCommand = next -> {};
            node.masters.append(new Command.RemoveCluster("users"));
        };

        JsonNode added = succeed("PUT", "/v1/clusters/users", fields);

        assertThat(added.path("changed").asBoolean()).isTrue();
        assertThat(node.client.get("/v1/clusters/users").status()).isEqualTo(404);
    }

    @Test
    void when_servers_are_added_to_a_registered_cluster_then_one_command_is_appended() {
        int appended = node.log.appended();

        JsonNode added = succeed("PUT", ORDERS, "'master':'db1:3306','servers':['db4:3306']");

        assertThat(node.log.appended()).isEqualTo(appended + 1);
        assertThat(added.at("/entries/0/value").asText()).isEqualTo("db1:3306");
    }

    @Test
    void when_the_settings_of_a_new_cluster_are_invalid_then_it_is_not_registered() {
        for (String fields : List.of(
                "'servers':['db1:3306']", "'dataCentres':{'db1:3306':'dc1'}", "'servers':['db2:1'],'kind':'oracle'")) {
            assertThat(call("PUT", "/v1/clusters/billing", "'master':'db1:3306'," + fields)
                            .status())
                    .isEqualTo(400);
        }
        assertThat(node.client.get("/v1/clusters/billing").status()).isEqualTo(404);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
                    'kind':'postgresql'               | 'kind':'mariadb'                 | kind
                    'addServers':['db4:3306']         | 'removeServers':['db4:3306']     | servers
                    'dataCentres':{'db2:3306':'dc2'}  | 'dataCentres':{'db2:3306':null}  | dataCentres
                    'maxDataLoss':'5s'                | 'maxDataLoss':'0s'               | maxDataLoss
                    'stallTimeout':'20s'              | 'stallTimeout':'default'         | stallTimeout
                    'failoverDelay':'90s'             | 'failoverDelay':'default'        | failoverDelay
                    'acksFrom':'any'                  | 'acksFrom':'default'             | acksFrom
                    'cooldown':'0s'                   | 'cooldown':'default'             | cooldown
                    'noPromote':['db3:3306']          | 'noPromote':[]                   | noPromote
                    'prefer':['db3:3306','db2:3306']  | 'prefer':[]                      | prefer
                    """)
    void when_one_setting_is_changed_then_the_others_stay_and_it_can_be_undone(
            String change, String undo, String field) {
        JsonNode original = configure("");
        JsonNode changed = configure(change);
        assertThat(changed.properties())
                .filteredOn(each -> !each.getValue().equals(original.get(each.getKey())))
                .extracting(each -> each.getKey())
                .containsExactly(field);
        assertThat(configure("'autoFailover':false")).isEqualTo(changed);
        assertThat(configure(undo)).isEqualTo(original);
    }

    @Test
    void when_several_settings_are_changed_then_one_command_is_appended() {
        long before = node.state.machine().state().lastIndex();
        JsonNode settings = configure(
                "'addServers':['db4:3306'],'removeServers':['db3:3306'],'prefer':['db4:3306'],'noPromote':['db2:3306']");
        assertThat(node.state.machine().state().lastIndex()).isEqualTo(before + 1);
        assertThat(settings.at("/prefer/0").asText()).isEqualTo("db4:3306");
    }

    @Test
    void when_a_server_is_removed_then_no_setting_mentions_it() {
        configure("'prefer':['db3:3306'],'noPromote':['db3:3306'],'dataCentres':{'db3:3306':'dc3'}");
        assertThat(configure("'removeServers':['db3:3306']").toString()).doesNotContain("db3");
    }

    @Test
    void when_every_data_centre_is_declared_then_failover_can_be_restricted_to_one_and_the_declarations_must_stay() {
        JsonNode settings =
                configure("'sameDcOnly':true,'dataCentres':{'db1:3306':'dc1','db2:3306':'dc2','db3:3306':'dc1'}");
        assertThat(settings.path("sameDcOnly").asBoolean()).isTrue();
        assertThat(node.client
                        .get(ORDERS + "/topology")
                        .json()
                        .at("/servers/1/dataCentre")
                        .asText())
                .isEqualTo("dc2");
        assertThat(call("PATCH", ORDERS, "'addServers':['db4:3306']").status()).isEqualTo(400);
        assertThat(configure("'sameDcOnly':false,'addServers':['db4:3306']").path("servers"))
                .hasSize(4);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
                    'removeServers':['db1:3306']                    | names the master
                    'removeServers':['db2:3306','db3:3306']         | 2 to 50
                    'removeServers':['db4:1'],'addServers':['db4:1'] | also added
                    'noPromote':['db2:2']                           | the field noPromote names db2:2
                    'prefer':['db2:2']                              | the field prefer names db2:2
                    'dataCentres':{'db2:2':'dc1'}                   | the field dataCentres names db2:2
                    'dataCentres':{'db2:3306':'dc 1'}               | the data centre of db2:3306
                    'dataCentres':['dc1']                           | should be an object
                    'sameDcOnly':true                               | none is declared for db1:3306, db2:3306, db3:3306
                    'maxDataLoss':'1s'                              | the field maxDataLoss should be a time from 3s
                    'maxDataLoss':'x'                               | the field maxDataLoss should be a time from 3s
                    'failoverDelay':'1s'                            | the field failoverDelay should be a time from 1400ms to 10m
                    'stallTimeout':'2s'                             | the field stallTimeout should be a time from 3s to 10m
                    'failoverDelay':'11m'                           | the field failoverDelay should be a time from 1400ms to 10m
                    'acksFrom':'near'                               | should be other-data-centre or any
                    'acksFrom':'other-data-centre'                  | needs the data centre of every server
                    'cooldown':'-1h'                                | the field cooldown should be a time from 0s to 30d
                    'monitor':false                                 | cannot be combined
                    """)
    void when_one_setting_is_invalid_then_none_is_changed(String fields, String problem) {
        RegisteredCluster before = cluster();
        Reply reply = call("PATCH", ORDERS, "'kind':'postgresql'," + fields);
        assertThat(reply.status()).isEqualTo(400);
        assertThat(reply.detail()).contains(problem);
        assertThat(cluster()).isEqualTo(before);
    }

    /** Any caller with the role write can have published that host. */
    @Test
    void when_monitoring_starts_without_naming_the_master_then_it_is_rejected() {
        assertThat(configure("'monitor':false").isMissingNode()).isTrue();
        assertThat(call("PATCH", ORDERS, "'autoFailover':true").status()).isEqualTo(409);
        assertThat(call("PATCH", ORDERS, "'addServers':['db2:3306','db3:3306']").detail())
                .endsWith("--server db1:3306");
        assertThat(configure("'addServers':['db1:3306','db3:3306']").path("servers"))
                .hasSize(2);
    }

    @ParameterizedTest
    @CsvSource(
            quoteCharacter = '"',
            value = {
                "'addServers':['db4:3306']",
                "'noPromote':['db2:3306']",
                "'maxDataLoss':'5s','acceptUnboundedLoss':true"
            },
            delimiter = '|')
    void when_a_change_affects_automatic_failover_then_the_servers_are_checked_again(String fields) {
        enableAutoFailover();
        RegisteredCluster before = cluster();
        Reply reply = call("PATCH", ORDERS, fields);
        assertThat(reply.status()).isEqualTo(409);
        assertThat(reply.json().path("problems")).isNotEmpty();
        assertThat(cluster()).isEqualTo(before);
    }

    /** No server of this test responds. */
    @Test
    void when_only_the_timing_changes_then_no_server_is_checked() {
        enableAutoFailover();
        FailoverPolicy.AckWait ackWait = cluster().policy().ackWait();
        JsonNode settings = configure("'failoverDelay':'90s','stallTimeout':'2m','cooldown':'120m'");
        assertThat(settings.path("cooldown").asText()).isEqualTo("2h");
        assertThat(cluster().policy().ackWait()).isEqualTo(ackWait);
        assertThat(cluster().policy().timing()).isEqualTo(new FailoverPolicy.Timing(90_000, 120_000, 7_200_000L));
    }

    @Test
    void when_a_cluster_is_made_strict_then_no_server_is_checked_and_a_maximum_data_loss_is_refused() {
        enableAutoFailover();

        assertThat(configure("'strict':true").path("strict").asBoolean()).isTrue();

        assertThat(call("PATCH", ORDERS, "'maxDataLoss':'5s'").status()).isEqualTo(400);
        assertThat(configure("'strict':false").path("strict").asBoolean()).isFalse();
    }

    @Test
    void when_the_node_has_no_leader_then_it_does_not_decide_from_its_own_state() {
        node.log.loseLeader();
        assertThat(call("PATCH", "/v1/clusters/unknown", "'autoFailover':false").status())
                .isEqualTo(503);
    }

    @Test
    void when_a_server_is_in_maintenance_then_its_cluster_is_found_and_resuming_the_cluster_does_not_end_it() {
        assertThat(node.client.get("/v1/clusters?server=db2:3306").json()).hasSize(1);
        assertThat(node.client.get("/v1/clusters?server=db4:3306").json()).isEmpty();
        long until = Instant.parse("2024-01-01T02:00:00Z").toEpochMilli();

        succeed("PUT", ORDERS + "/maintenance/db2:3306", "'for':'2h','reason':'upgrade'");
        succeed("PUT", ORDERS + "/pause", "'for':'2h'");
        succeed("PUT", "/v1/pause", "'for':'2h'");
        assertThat(cluster().restrictions().pausedUntil(null)).isEqualTo(until);
        assertThat(node.state.machine().state().pausedUntil()).isEqualTo(until);

        succeed("DELETE", "/v1/pause", "");
        succeed("DELETE", ORDERS + "/pause", "");
        assertThat(node.state.machine().state().pausedUntil()).isZero();
        assertThat(cluster().restrictions().pauses())
                .containsExactly(new FailoverRestrictions.Pause(DB2, until, "upgrade", ""));

        succeed("DELETE", ORDERS + "/maintenance/db2:3306", "");
        assertThat(cluster().restrictions().pauses()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
                    /v1/pause                                 | 'for':'0s'   | 400 | from 1m to 30d
                    /v1/pause                                 | 'for':'soon' | 400 | not 'soon'
                    /v1/clusters/orders/pause                 |              | 400 | the field for is missing
                    /v1/clusters/orders/maintenance/db4:3306  | 'for':'1h'   | 409 | db4:3306 is not a monitored server
                    /v1/clusters/billing/pause                | 'for':'1h'   | 409 | not monitored
                    """)
    void when_a_pause_is_invalid_then_it_is_rejected(String path, String fields, int status, String problem) {
        succeed("PUT", "/v1/clusters/billing", "'master':'db9:3306'");
        Reply reply = call("PUT", path, Objects.requireNonNullElse(fields, ""));
        assertThat(reply.status()).isEqualTo(status);
        assertThat(reply.detail()).contains(problem);
    }

    @Test
    void when_replicas_are_published_then_their_lag_survives_other_changes_until_the_option_is_off() {
        assertThat(configure("'publishReplicas':true").path("maxReplicaLag").asText())
                .isEqualTo("10s");
        configure("'maxReplicaLag':'3s'");
        assertThat(configure("'removeServers':['db3:3306']")
                        .path("maxReplicaLag")
                        .asText())
                .isEqualTo("3s");
        assertThat(call("PATCH", ORDERS, "'maxReplicaLag':'0s'").status()).isEqualTo(400);

        assertThat(configure("'publishReplicas':false").path("maxReplicaLag").isNull())
                .isTrue();
        assertThat(call("PATCH", ORDERS, "'maxReplicaLag':'3s'").status()).isEqualTo(400);

        configure("'monitor':false");
        assertThat(call("PATCH", ORDERS, "'publishReplicas':true").detail()).contains("not monitored");
    }
}
