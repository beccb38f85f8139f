package io.heliograph.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.failover.db.Flavor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code heliograph generate} against a node that lies. */
class SetupScriptTest {

    private static final String HONEST = """
            {"master": "db1:3306", "servers": [{"server": "db1:3306",
              "accounts": [{"user": "heliograph_admin", "host": "10.0.1.5", "login": "admin", "privileges": ["reload"]}],
              "semiSyncPlugins": ["source", "replica"], "writableReplicaId": "22",
              "options": [{"name": "read_only", "value": "1"}, {"name": "plugin_load_add", "value": "semisync_source.so"}]}]}""";

    @TempDir
    Path passwords;

    private Run run(String command, String response, String... more) throws IOException {
        Files.writeString(passwords.resolve("monitor.password"), "monitor");
        Files.writeString(passwords.resolve("replication.password"), "replication");
        Files.writeString(passwords.resolve("admin.password"), "secret");
        Files.writeString(passwords.resolve("payments.admin.password"), "other");
        try (FakeServer node = new FakeServer().respond(200, response)) {
            return command.equals("sql")
                    ? Run.at(
                            node,
                            Stream.concat(
                                            Stream.of(
                                                    "generate", command, "orders", "--passwords", passwords.toString()),
                                            Stream.of(more))
                                    .toArray(String[]::new))
                    : Run.at(node, "generate", command, "orders");
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            sql         | heliograph_admin   | root
            sql         | heliograph_admin   | heliograph_admin2
            sql         | heliograph_admin   | heliograph_monitor
            sql         | heliograph_admin   | heliograph_repl
            sql         | admin              | replication
            sql         | reload             | backup_admin
            sql         | heliograph_admin   | ""
            sql         | heliograph_admin   | heliograph\\nsystem id
            sql         | 10.0.1.5           | %
            sql         | 10.0.1.5           | 10.0.1._
            sql         | 10.0.1.5           | 0.0.0.0/0.0.0.0
            sql         | 10.0.1.5           | ""
            sql         | 10.0.1.5           | x'; system id
            sql         | admin              | payments.admin
            sql         | reload             | all privileges
            sql         | reload             | reload, file
            sql         | reload             | select on shop.*
            sql         | source             | source.so''; system id
            sql         | 22                 | 22' or '1
            option-file | read_only          | skip_grant_tables
            option-file | 1                  | 0
            option-file | 1                  | 1\\ninit_file = x
            option-file | semisync_source.so | semisync_source.so;other.so
            """)
    void when_the_node_forges_a_value_then_nothing_is_printed(String command, String honest, String forged)
            throws IOException {
        assertThat(run(command, HONEST).exitCode()).isZero();
        assertThat(run(command, HONEST.replace('"' + honest + '"', '"' + forged + '"')))
                .returns("", Run::out)
                .returns(1, Run::exitCode);
    }

    @ParameterizedTest
    @ValueSource(strings = {"10.11.9-MariaDB", "8.0.40", "8.4.3"})
    void when_a_flavor_needs_a_privilege_then_it_is_granted_after_the_account_is_created(String version)
            throws IOException {
        Flavor flavor = Flavor.of(version);
        String all = String.join(
                "\",\"",
                flavor.probePrivilege(),
                String.join("\",\"", flavor.accountsPrivileges()),
                String.join("\",\"", flavor.adminPrivileges(false, true)));

        assertThat(run("sql", HONEST.replace("reload", all.toLowerCase(Locale.ROOT)))
                        .out())
                .containsSubsequence("create user if not exists", "grant " + flavor.probePrivilege());
    }

    @ParameterizedTest
    @CsvSource({
        "heliograph_monitor, monitor, process",
        "heliograph_monitor, monitor, slave monitor",
        "heliograph_monitor, monitor, replication client",
        "heliograph_monitor, monitor, select on performance_schema.replication_group_members",
        "heliograph_repl, replication, replication slave",
        "repl, replication, replication slave"
    })
    void when_a_privilege_belongs_to_another_role_then_nothing_is_printed(String user, String login, String own)
            throws IOException {
        String forged = HONEST.replace("heliograph_admin", user).replace("admin", login);

        assertThat(run("sql", forged.replace("reload", own), "--user=repl").out())
                .contains("grant " + own);
        assertThat(run("sql", forged, "--user=repl")).returns("", Run::out).returns(1, Run::exitCode);
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void when_the_operator_names_the_hosts_then_no_other_gets_admin_privileges(boolean denied, boolean forNode)
            throws IOException {
        String forged =
                HONEST.replace("\"login\"", "\"denied\": %s, \"forNode\": %s, \"login\"".formatted(denied, forNode));

        assertThat(run("sql", forged, "--account-host=10.0.1.5").out()).contains("10.0.1.5");
        assertThat(run("sql", forged, "--account-host=10.0.2.%").out()).doesNotContain("10.0.1.5");
        assertThat(run("sql", forged, "--account-host=10.0.2.%", "--user=heliograph_admin")
                        .out())
                .doesNotContain("10.0.1.5");
    }

    @Test
    void when_the_cluster_has_its_own_password_file_then_the_node_cannot_choose_that_of_the_group() throws IOException {
        Files.writeString(passwords.resolve("orders.admin.password"), "own");

        assertThat(run("sql", HONEST).out()).contains("identified by 'own'").doesNotContain("secret");
    }
}
