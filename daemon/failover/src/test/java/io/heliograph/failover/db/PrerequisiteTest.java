package io.heliograph.failover.db;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PrerequisiteTest {

    private static ServerStatus status(Map<String, String> settings) {
        return new ServerStatus(
                        "1",
                        "1",
                        0,
                        0,
                        GtidSet.NONE,
                        GtidSet.NONE,
                        "",
                        0,
                        true,
                        List.of(),
                        List.of(),
                        List.of(),
                        List.of(),
                        Map.of(),
                        null,
                        settings)
                .withFailoverWarnings();
    }

    @ParameterizedTest
    @CsvSource({
        "10.5.20, false",
        "10.10.7, true",
        "10.11.8, true",
        "10.11.9, false",
        "11.3.2, true",
        "11.4.2, true",
        "11.4.3, false",
        "11.8.1, false"
    })
    void when_a_mariadb_master_has_started_with_acks_then_only_older_releases_truncate(
            String version, boolean truncates) {
        ServerStatus master = status(Map.of("version", version + "-MariaDB", "rpl_semi_sync_slave_enabled", "ON"));
        ServerStatus replica = master.with(false, List.of(ServerStatus.Source.of("2", "db2", 3306, true)));

        assertThat(master.truncatesAfterCrash()).isEqualTo(truncates);
        assertThat(replica.truncatesAfterCrash()).isFalse();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            Replicate_Ignore_DB         | mysql,sys                      | NO_SYSTEM_REPLICATION_FILTER
            Replicate_Wild_Ignore_Table | performance\\_schema.%,mysql.% | NO_SYSTEM_REPLICATION_FILTER
            Replicate_Wild_Ignore_Table | mysql%.%                       | NO_REPLICATION_FILTER
            Replicate_Ignore_Table      | mysql.user,shop.orders         | NO_REPLICATION_FILTER
            Replicate_Ignore_DB         | mysql.old                      | NO_REPLICATION_FILTER
            Replicate_Do_DB             | mysql                          | NO_REPLICATION_FILTER
            Replicate_Rewrite_DB        | (shop,other)                   | NO_REPLICATION_FILTER
            Binlog_Ignore_DB            | mysql                          | NO_SYSTEM_BINLOG_FILTER
            Binlog_Do_DB                | mysql                          | NO_BINLOG_FILTER
            """)
    void when_a_filter_can_drop_application_data_then_it_is_no_filter_of_system_schemas(
            String column, String rules, Prerequisite violated) {
        assertThat(status(Filters.settings(Map.of(column, rules))).findings()).containsOnlyKeys(violated);
    }

    @Test
    void when_a_list_of_filters_is_cut_off_then_it_is_not_trusted_and_its_finding_is_safe_to_show() {
        String rules = "mysql.<!channel>\n," + "mysql.t,".repeat(10) + "mysql." + "t".repeat(10_000) + ",shop.orders";

        ServerStatus status = status(Filters.settings(Map.of("Replicate_Ignore_Table", rules)));

        assertThat(status.findings().get(Prerequisite.NO_REPLICATION_FILTER))
                .hasSizeLessThan(400)
                .doesNotContain("<", "\n");
    }
}
