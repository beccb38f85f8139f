package io.heliograph.kv.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.heliograph.kv.Owner;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class JdbcSettingsTest {

    @ParameterizedTest
    @CsvSource({
        "jdbc:sqlite:/a/b.db, SQLITE",
        "jdbc:mariadb://h/d, MARIADB",
        "jdbc:mysql://h/d, MARIADB",
        "jdbc:postgresql://h/d, POSTGRESQL"
    })
    void when_the_url_is_supported_then_its_scheme_decides_the_dialect(String url, Dialect dialect) {
        assertThat(settings(url, "kv_store").dialect()).isEqualTo(dialect);
    }

    @Test
    void when_the_url_is_for_mysql_then_mariadbs_driver_accepts_it() {
        assertThat(Dialect.MARIADB.driverUrl("jdbc:mysql://h:3306/d?a=b")).isEqualTo("jdbc:mariadb://h:3306/d?a=b");
    }

    @ParameterizedTest
    @CsvSource({
        "jdbc:mariadb://h/d?USEAFFECTEDROWS=true&pool&a=b&socketTimeout=0, jdbc:mariadb://h/d?a=b",
        "jdbc:mariadb://h/pool?poolName=pool&x=autocommit=1, jdbc:mariadb://h/pool?poolName=pool&x=autocommit=1",
        "jdbc:postgresql://h/d?preferQueryMode=simple, jdbc:postgresql://h/d"
    })
    void when_the_url_has_ignored_options_then_the_driver_gets_only_the_others(String url, String expected) {
        assertThat(settings(url, "kv_store").dialect().driverUrl(url)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "jdbc:sqlite::memory:, in memory",
        "jdbc:sqlite:file:a?mode=memory, in memory",
        "jdbc:mysql://h/d?requireSSL=true, use sslMode",
        "jdbc:postgresql://h/d?currentSchema=a%, write it as %25"
    })
    void when_the_url_cannot_work_then_it_is_rejected(String url, String message) {
        assertThatThrownBy(() -> settings(url, "kv_store")).hasMessageContaining(message);
    }

    @Test
    void when_the_url_is_not_supported_then_the_message_does_not_quote_it() {
        assertThatThrownBy(() -> settings("jdbc:oracle:thin:scott/s3cret@h", "kv_store"))
                .hasMessageContaining("store 'test'")
                .hasMessageNotContaining("s3cret");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "kv store", "kv;drop", "a.b.c", "1kv", "kv\"", "kv--"})
    void when_the_table_name_needs_quoting_then_it_is_rejected(String table) {
        assertThatThrownBy(() -> settings("jdbc:sqlite:x", table)).hasMessageContaining("not a table name");
    }

    @Test
    void when_printed_then_no_secret_is_shown() {
        JdbcSettings settings = new JdbcSettings(
                "test",
                new Owner("orders"),
                "jdbc:mariadb://h/d?password=s3cret",
                "u",
                "s3cret",
                Duration.ofSeconds(1),
                "meta.kv_store");

        assertThat(settings.toString()).doesNotContain("s3cret");
        assertThat(settings.redact("jdbc:mariadb://h/d?password=s3cret: s3cret, password=other&x"))
                .isEqualTo("(url): ***, password=***&x");
    }

    private static JdbcSettings settings(String url, String table) {
        return new JdbcSettings("test", new Owner("orders"), url, null, null, Duration.ofSeconds(1), table);
    }
}
