package io.heliograph.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.failover.Monitoring;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.core.condition.UnencryptedSecret;
import io.heliograph.core.config.Configuration.DatabaseEncryption;
import io.heliograph.core.config.Configuration.DatabaseLoginFiles;
import io.heliograph.net.HostPort;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class DatabaseLoginProblemsTest {

    private static final List<HostPort> SERVERS = IntStream.rangeClosed(1, 7)
            .mapToObj(n -> new HostPort("db" + n, 3306))
            .toList();

    private static Optional<UnencryptedSecret> unencrypted(@Nullable DatabaseEncryption tls, List<HostPort> servers) {
        return DatabaseLoginProblems.unencrypted(
                Monitoring.Kind.MYSQL,
                new DatabaseLoginFiles("helio", Path.of("password"), tls, null, null, null, false),
                servers);
    }

    @Test
    void when_no_setting_permits_clear_text_then_one_condition_names_the_servers_and_the_setting() {
        ActiveCondition shown = UnencryptedSecret.condition(
                        unencrypted(null, SERVERS).stream().toList())
                .orElseThrow();

        assertThat(shown.kind()).isEqualTo(Condition.UNENCRYPTED_SECRET);
        assertThat(shown.severity()).isEqualTo(Condition.Severity.WARNING);
        assertThat(shown.message()).contains("db1:3306", "db5:3306 and 2 more");
        assertThat(shown.remedy().step()).contains("topology.mysql.tls");
        assertThat(unencrypted(null, List.of())).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"OPTIONAL", "NONE"})
    void when_the_setting_permits_clear_text_then_there_is_no_problem(DatabaseEncryption tls) {
        assertThat(unencrypted(tls, SERVERS)).isEmpty();
    }

    @Test
    void when_a_server_blocks_the_node_then_the_advice_lifts_the_block() {
        ActiveCondition shown = DatabaseLoginProblems.blocked(SERVERS).orElseThrow();

        assertThat(shown.kind()).isEqualTo(Condition.HOST_BLOCKED);
        assertThat(shown.remedy().command()).contains("-h db1", "set global max_connect_errors = 4294967295");
        assertThat(DatabaseLoginProblems.blocked(List.of())).isEmpty();
    }
}
