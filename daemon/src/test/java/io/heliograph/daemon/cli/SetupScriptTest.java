package io.heliograph.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.daemon.db.Flavor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code doctor --sql} and {@code --cnf} against a node that lies. */
class SetupScriptTest {

    private static final String HONEST =
            """
            {"master": "db1:3306", "servers": [{"server": "db1:3306",
              "accounts": [{"user": "heliograph_admin", "host": "10.0.1.5", "login": "admin", "privileges": ["reload"]}],
              "semiSyncPlugins": ["source", "replica"], "writableReplicaId": "22",
              "options": [{"name": "read_only", "value": "1"}, {"name": "plugin_load_add", "value": "semisync_source.so"}]}]}""";

    @TempDir
    Path passwords;

    private Run run(String option, String response) throws IOException {
        Files.writeString(passwords.resolve("admin.password"), "secret");
        Files.writeString(passwords.resolve("payments.admin.password"), "other");
        try (FakeServer node = new FakeServer().respond(200, response)) {
            return option.equals("--sql")
                    ? Run.at(node, "doctor", "orders", option, "--passwords", passwords.toString())
                    : Run.at(node, "doctor", "orders", option);
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            textBlock =
                    """
            --sql | heliograph_admin   | root
            --sql | heliograph_admin   | ""
            --sql | heliograph_admin   | heliograph\\nsystem id
            --sql | 10.0.1.5           | %
            --sql | 10.0.1.5           | 10.0.1._
            --sql | 10.0.1.5           | 0.0.0.0/0.0.0.0
            --sql | 10.0.1.5           | ""
            --sql | 10.0.1.5           | x'; system id
            --sql | admin              | payments.admin
            --sql | reload             | all privileges
            --sql | reload             | reload, file
            --sql | reload             | select on shop.*
            --sql | source             | source.so''; system id
            --sql | 22                 | 22' or '1
            --cnf | read_only          | skip_grant_tables
            --cnf | 1                  | 0
            --cnf | 1                  | 1\\ninit_file = x
            --cnf | semisync_source.so | semisync_source.so;other.so
            """)
    void when_the_node_forges_a_value_then_nothing_is_printed(String option, String honest, String forged)
            throws IOException {
        assertThat(run(option, HONEST).exitCode()).isZero();
        assertThat(run(option, HONEST.replace('"' + honest + '"', '"' + forged + '"')))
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
                flavor.accountsPrivilege(),
                String.join("\",\"", flavor.adminPrivileges(false, true)));

        assertThat(run("--sql", HONEST.replace("reload", all.toLowerCase(Locale.ROOT)))
                        .out())
                .containsSubsequence("create user if not exists", "grant " + flavor.probePrivilege());
    }
}
