package io.heliograph.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.core.auth.Role;
import io.heliograph.core.config.Configuration;
import io.heliograph.core.config.Configuration.Member;
import io.heliograph.core.config.ConfigurationLoader;
import io.heliograph.core.config.TokensFile;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import io.heliograph.daemon.node.SecurityWarnings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code heliograph init}. */
@Tag("ci")
class InitCommandTest {

    @TempDir
    private Path parent;

    private Path directory() {
        return parent.resolve("orders");
    }

    private Run init(String... nodes) {
        List<String> all = new ArrayList<>(
                List.of("init", "--group", "orders", "--directory", directory().toString()));
        all.addAll(List.of(nodes));
        return Run.of(all.toArray(String[]::new));
    }

    private Configuration load(String id) throws Exception {
        return ConfigurationLoader.load(directory().resolve(id).resolve("heliograph.yaml"), Map.of());
    }

    private String modeOf(String file) throws IOException {
        return PosixFilePermissions.toString(
                Files.getPosixFilePermissions(directory().resolve(file)));
    }

    private String read(String file) throws IOException {
        return Files.readString(directory().resolve(file)).strip();
    }

    @Test
    void when_the_directory_is_world_writable_then_nothing_is_created() throws Exception {
        Files.createDirectory(directory());
        Files.setPosixFilePermissions(directory(), PosixFilePermissions.fromString("rwxrwxrwx"));

        init("dc1=10.0.1.5").expectFailure(ExitCodes.USAGE, "is world-writable");
    }

    /** Loading checks the certificate, its host, and the token of each node. */
    private String copy(String node, String host) {
        return "  tar -C " + directory() + "/" + node + " -c . | ssh " + host
                + " sudo -u heliograph tar -C /etc/heliograph -x";
    }

    @Test
    void when_a_group_is_created_then_each_node_has_a_valid_and_secure_configuration() throws Exception {
        init("--store=consul", "dc1=10.0.1.5", "dc2=db.example.org", "dc3=[fd00::5]:3001,10009")
                .expectDone(
                        directory() + ": created dc1, dc2, dc3",
                        copy("dc1", "10.0.1.5"),
                        copy("dc2", "db.example.org"),
                        copy("dc3", "fd00::5"),
                        "  sudo -u heliograph heliograph bootstrap   # on dc1, once",
                        "  sudo systemctl enable --now heliograph   # on each node");

        for (String id : List.of("dc1", "dc2", "dc3")) {
            Configuration node = load(id);
            assertThat(node.node().id()).isEqualTo(id);
            assertThat(node.raft().listen())
                    .isEqualTo(
                            id.equals("dc2")
                                    ? "0.0.0.0:10008"
                                    : node.raft().members().get(id).raft());
            assertThat(node.raft().members())
                    .isEqualTo(Map.of(
                            "dc1", new Member("10.0.1.5:10008", "https://10.0.1.5:3000"),
                            "dc2", new Member("db.example.org:10008", "https://db.example.org:3000"),
                            "dc3", new Member("[fd00::5]:10009", "https://[fd00::5]:3001")));
            assertThat(SecurityWarnings.of(node)).isEmpty();
        }
        for (Role role : List.of(Role.ADMIN, Role.WRITE, Role.READ)) {
            assertThat(TokenCommandTest.role(
                            directory().resolve("dc3/tokens.yaml"), read("cli/" + role.word() + ".token")))
                    .isEqualTo(role);
        }
    }

    @Test
    void when_it_runs_inside_the_files_of_a_group_then_no_second_group_is_created() throws Exception {
        init("dc1=10.0.1.5");
        Path inside = directory().resolve("orders");

        Run.of("init", "--group", "orders", "--directory", inside.toString(), "dc1=10.0.1.5", "dc2=10.0.2.5")
                .expectFailure(ExitCodes.USAGE, "run this command in the directory that contains it");

        assertThat(inside).doesNotExist();
    }

    @Test
    void when_files_are_created_then_only_their_owner_can_read_secrets() throws Exception {
        init("dc1=10.0.1.5");

        for (String each : List.of("", "dc1", "cli")) {
            assertThat(modeOf(each)).isEqualTo("rwx------");
        }
        for (String each : List.of(
                "ca.p12",
                "dc1/node.key",
                "dc1/tokens.yaml",
                "cli/admin.token",
                "cli/admin.password",
                "dc1/admin.password")) {
            assertThat(modeOf(each)).isEqualTo("rw-------");
        }
    }

    @Test
    void when_a_node_is_added_then_the_others_keep_their_files() throws Exception {
        init("dc1=10.0.1.5", "dc2=10.0.2.5");
        String certificate = read("dc1/node.pem");
        String configuration = read("dc1/heliograph.yaml");
        String admin = read("cli/admin.token");

        init("dc1=10.0.1.5", "dc2=10.0.2.5", "dc3=10.0.3.5")
                .expectDone(
                        directory() + ": created dc3",
                        "  # no store on dc3: repeat this command with --store, or add one to heliograph.yaml",
                        "  heliograph member add dc3 --raft 10.0.3.5:10008 --http https://10.0.3.5:3000",
                        copy("dc3", "10.0.3.5") + "   # then start the node");

        assertThat(read("dc1/node.pem")).isEqualTo(certificate);
        assertThat(read("dc1/heliograph.yaml")).isEqualTo(configuration);
        assertThat(read("cli/admin.token")).isEqualTo(admin);
        assertThat(directory().resolve("dc3/tokens.yaml"))
                .hasSameTextualContentAs(directory().resolve("dc1/tokens.yaml"));
        assertThat(load("dc3").raft().members()).hasSize(3);
    }

    @Test
    void when_a_node_is_added_then_it_gets_the_database_passwords_of_the_group() throws Exception {
        init("dc1=10.0.1.5");
        String before = read("cli/admin.password");

        init("dc1=10.0.1.5", "dc2=10.0.2.5");

        for (String id : List.of("dc1", "dc2")) {
            Configuration.Topology logins = load(id).topology();
            assertThat(logins.mysql().passwordFile()).hasContent(read("cli/monitor.password"));
            assertThat(logins.admin().passwordFile()).hasContent(before);
            assertThat(logins.replication().passwordFile()).hasContent(read("cli/replication.password"));
            assertThat(logins.mysql().trustServerKeys()).isFalse();
        }
        assertThat(read("cli/replication.password")).hasSizeBetween(24, 32).isNotEqualTo(before);

        Files.delete(directory().resolve("cli/admin.password"));
        init("dc1=10.0.1.5", "dc2=10.0.2.5", "dc3=10.0.3.5")
                .expectFailure(ExitCodes.REFUSED, "admin.password", "copy it from an existing node");
        assertThat(directory().resolve("dc3")).doesNotExist();
    }

    @Test
    void when_no_option_permits_clear_text_then_database_connections_need_tls() throws Exception {
        init("dc1=10.0.1.5");
        init("--database-tls", "optional", "dc1=10.0.1.5", "dc2=10.0.2.5");

        assertThat(load("dc1").topology().mysql().tls()).isEqualTo(Configuration.DatabaseEncryption.REQUIRED);
        assertThat(load("dc2").topology().mysql().tls()).isEqualTo(Configuration.DatabaseEncryption.OPTIONAL);

        String ca = directory().resolve("cli/ca.pem").toString();
        init("--database-tls", "none", "--database-ca", ca, "dc1=10.0.1.5", "dc2=10.0.2.5", "dc3=10.0.3.5")
                .expectFailure(ExitCodes.USAGE, "--database-tls");
        assertThat(directory().resolve("dc3")).doesNotExist();
    }

    @Test
    void when_the_trust_in_database_servers_is_given_then_new_nodes_get_it() throws Exception {
        init("--trust-server-keys", "dc1=10.0.1.5");
        Path ca = directory().resolve("cli/ca.pem");

        init("--database-ca", ca.toString(), "dc1=10.0.1.5", "dc2=10.0.2.5");
        init("dc1=10.0.1.5", "dc2=10.0.2.5", "dc3=10.0.3.5");

        assertThat(load("dc1").topology().mysql().trustServerKeys()).isTrue();
        assertThat(load("dc3").topology().mysql().ca()).hasSameTextualContentAs(ca);
        assertThat(load("dc2").topology().mysql().ca())
                .hasParentRaw(directory().resolve("dc2"))
                .hasSameTextualContentAs(ca);
    }

    @Test
    void when_the_database_ca_is_not_a_certificate_then_nothing_is_written() throws Exception {
        Path ca = Files.writeString(parent.resolve("ca.pem"), "garbage");

        init("--database-ca", ca.toString(), "dc1=10.0.1.5").expectFailure(ExitCodes.USAGE, "--database-ca: ");

        assertThat(directory()).doesNotExist();
    }

    @Test
    void when_the_cli_is_configured_then_only_the_same_group_can_replace_its_settings() throws Exception {
        Map<String, String> home = Map.of("HOME", parent.toString());
        Path settings = parent.resolve(".config/heliograph");
        String[] init = {"init", "--configure-cli", "--group=orders", "--directory=" + directory(), "dc1=10.0.1.5"};
        assertThat(Run.with(home, init).exitCode()).isZero();
        assertThat(Run.with(home, init).exitCode()).isZero();

        Path other = parent.resolve("other");
        Run.with(home, "init", "--configure-cli", "--group=other", "--directory=" + other, "dc1=10.0.1.6")
                .expectFailure(ExitCodes.REFUSED, "has the settings of another group");

        assertThat(other).doesNotExist();
        assertThat(settings.resolve("cli.yaml")).content().contains("10.0.1.5");
        assertThat(settings.resolve("admin.token")).hasContent(read("cli/admin.token"));
        assertThat(modeOf("../.config/heliograph/admin.token")).isEqualTo("rw-------");
    }

    @Test
    void when_a_token_was_revoked_or_rotated_then_a_new_node_does_not_bring_the_old_one_back() throws Exception {
        init("dc1=10.0.1.5", "dc2=10.0.2.5");
        String tokens = directory().resolve("tokens.yaml").toString();
        String rotated = directory().resolve("cli/write.token").toString();
        Run.of("token", "revoke", "write", "--tokens-file", tokens).expectDone();
        Run.of("token", "create", "write-2", "--role", "write", "--tokens-file", tokens, "--secret-file", rotated)
                .expectDone();
        String secret = read("cli/write.token");
        String ofNode = read("dc1/tokens.yaml");

        init("dc1=10.0.1.5", "dc2=10.0.2.5", "dc3=10.0.3.5");

        assertThat(read("cli/write.token")).isEqualTo(secret).startsWith("write-2.");
        assertThat(read("dc1/tokens.yaml")).isEqualTo(ofNode);
        assertThat(TokensFile.read(directory().resolve("dc3/tokens.yaml")).tokens())
                .containsOnlyKeys("admin", "read", "write-2");
    }

    @Test
    void when_an_existing_node_or_the_ca_is_missing_then_nothing_is_written() throws Exception {
        init("dc1=10.0.1.5", "dc2=10.0.2.5");

        init("dc3=10.0.3.5").expectFailure(ExitCodes.USAGE, "also name the existing nodes: dc1, dc2");
        Files.delete(directory().resolve("ca.p12"));
        init("dc1=10.0.1.5", "dc2=10.0.2.5", "dc3=10.0.3.5").expectFailure(ExitCodes.REFUSED, "ca.p12", "restore it");

        Files.delete(directory().resolve("tokens.yaml"));
        init("dc1=10.0.1.5", "dc2=10.0.2.5", "dc3=10.0.3.5")
                .expectFailure(ExitCodes.REFUSED, "tokens.yaml", "restore it");

        assertThat(directory().resolve("dc3")).doesNotExist();
        assertThat(directory().resolve("ca.p12")).doesNotExist();
    }

    @Test
    void when_the_ca_file_is_damaged_then_the_error_names_it_and_the_certificates_stay() throws Exception {
        init("dc1=10.0.1.5");
        String key = read("dc1/node.key");
        Files.writeString(directory().resolve("ca.p12"), "garbage");

        init("--renew", "dc1=10.0.1.5")
                .expectFailure(ExitCodes.REFUSED, "cannot read " + directory().resolve("ca.p12"));

        assertThat(read("dc1/node.key")).isEqualTo(key);
    }

    @Test
    void when_certificates_are_renewed_then_the_same_ca_signs_new_ones() throws Exception {
        init("dc1=10.0.1.5");
        String certificate = read("dc1/node.pem");
        String ca = read("dc1/ca.pem");

        assertThat(init("--renew", "dc1=10.0.1.5").out()).contains("no new node, renewed all certificates");

        assertThat(read("dc1/node.pem")).isNotEqualTo(certificate);
        assertThat(read("dc1/ca.pem")).isEqualTo(ca);
        load("dc1");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            quoteCharacter = '`',
            value = {
                "--store=redis; --store should be consul, zookeeper or etcd",
                "--store=dc1=consul; there is no node 'dc1'",
                "--store=consul:agent:8500; the url must be http://host:port",
                "--store=etcd:https://e1; should be a URL with a port",
                "--store=zookeeper:zk1:x; --store zookeeper: ",
                "--data-dir=~/data; begins with ~",
                "--database-ca=~/ca.pem; begins with ~",
                "dc1; 'dc1' is not NODE=HOST, for example dc1=10.0.1.5",
                "dc1=fd00::5; 'dc1=fd00::5' is not NODE=HOST",
                "dc1=10.0.1.5:3000; is not NODE=HOST",
                "a/b=10.0.1.5; is not NODE=HOST",
                "dc1=a b; 'a b' is neither a host name nor an address",
                "dc1=db_1.example.org; 'db_1.example.org' cannot be used in a certificate",
                "dc1=10.0.1.500; '10.0.1.500' cannot be used in a certificate",
                "dc1=x:0,1; port 0 is not between 1 and 65535",
                "cli=10.0.1.5; a node cannot have the id 'cli'",
                "dc0=10.0.1.4; 10.0.1.4:10008 is given twice",
                "dc9=10.0.1.5; dc9 is given twice"
            })
    void when_a_node_is_invalid_then_one_line_names_it_and_nothing_is_written(String node, String problem) {
        init("dc9=10.0.1.4", node).expectFailure(ExitCodes.USAGE, problem);

        assertThat(directory()).doesNotExist();
    }

    @Test
    void when_the_files_cannot_be_written_then_one_line_says_so() throws Exception {
        Files.writeString(directory(), "a file");

        init("dc1=10.0.1.5").expectFailure(ExitCodes.REFUSED, "cannot create the files in " + directory());
    }

    /** {@code deploy/samples} show what the command creates. */
    @ParameterizedTest
    @ValueSource(strings = {"dc1", "dc2", "dc3"})
    void when_a_group_is_created_then_its_configurations_are_the_samples(String id) throws Exception {
        init("dc1=10.0.1.5", "dc2=10.0.2.5", "dc3=10.0.3.5");

        assertThat(directory().resolve(id).resolve("heliograph.yaml"))
                .hasSameTextualContentAs(Path.of("../..", "deploy", "samples", id + ".yaml"));
    }

    @Test
    void when_init_fails_halfway_then_the_error_names_only_the_files_that_it_has_written() throws Exception {
        init("dc1=10.0.1.5");
        Files.writeString(directory().resolve("dc3"), "not a directory");
        Run run = init("dc1=10.0.1.5", "dc2=10.0.2.5", "dc3=10.0.3.5");
        run.expectFailure(ExitCodes.PARTIAL, "dc2/node.pem was written");
        assertThat(run.err()).doesNotContain("dc1/");
    }

    @Test
    void when_the_cli_cannot_be_configured_then_the_error_says_that_the_group_is_complete() throws Exception {
        Files.writeString(parent.resolve(".config"), "not a directory");
        Run.with(
                        Map.of("HOME", parent.toString()),
                        "init",
                        "--configure-cli",
                        "--group=g",
                        "--directory=" + directory(),
                        "dc1=10.0.1.5")
                .expectFailure(ExitCodes.PARTIAL, "are complete", "--configure-cli");
    }

    @Test
    void when_stores_are_given_then_each_node_has_its_own() throws Exception {
        init(
                "--store=consul",
                "--store=dc1=zookeeper:zk1,zk2:2182/a",
                "--store=dc2=etcd:https://e1:2379/,https://[fd00::2]:2379",
                "dc1=10.0.1.5",
                "dc2=10.0.2.5");

        assertThat(load("dc1").stores())
                .satisfiesExactly(
                        consul -> assertThat(consul).hasFieldOrPropertyWithValue("url", "http://127.0.0.1:8500"),
                        zookeeper -> assertThat(zookeeper).hasFieldOrPropertyWithValue("connect", "zk1,zk2:2182/a"));
        assertThat(load("dc2").stores())
                .satisfiesExactly(
                        consul -> assertThat(consul.type()).isEqualTo("consul"),
                        etcd -> assertThat(etcd)
                                .hasFieldOrPropertyWithValue(
                                        "endpoints", List.of("https://e1:2379/", "https://[fd00::2]:2379")));
        init("--store=etcd", "--store=dc1=etcd", "dc1=10.0.1.5", "dc2=10.0.2.5")
                .expectFailure(ExitCodes.USAGE, "dc1 would have etcd twice");
    }

    @Test
    void when_it_is_repeated_then_existing_nodes_get_only_the_stores_and_the_token_that_they_lack() throws Exception {
        assertThat(init("--store=dc1=etcd", "dc1=10.0.1.5", "dc2=10.0.2.5").out())
                .contains("no store on dc2:");
        String first = read("dc1/heliograph.yaml");
        Files.delete(directory().resolve("dc1/read.token"));

        Run again = init("--store=consul", "dc1=10.0.1.5", "dc2=10.0.2.5");

        assertThat(again.out()).contains("dc1 -c read.token |", "dc2 -c heliograph.yaml |");
        assertThat(again.err()).contains("--store did not change dc1;");
        assertThat(read("dc1/heliograph.yaml")).isEqualTo(first);
        assertThat(read("dc1/read.token")).isEqualTo(read("cli/read.token"));
        assertThat(modeOf("dc1/read.token")).isEqualTo("rw-------");
        init("--store=dc2=consul", "dc1=10.0.1.5", "dc2=10.0.2.5").expectDone(directory() + ": no new node");
        assertThat(load("dc2").stores()).extracting(Configuration.Store::type).containsExactly("consul");
    }

    @Test
    void when_the_cli_settings_were_edited_then_a_new_node_changes_only_their_endpoints() throws Exception {
        init("dc1=10.0.1.5");
        Files.writeString(
                directory().resolve("cli/cli.yaml"),
                "\uFEFFendpoints: \r\n# first\r\n  - https://10.0.1.5:3000\r\noutput: json\r\n");

        init("dc1=10.0.1.5", "dc2=10.0.2.5");

        assertThat(read("cli/cli.yaml").lines())
                .containsExactly("endpoints: [\"https://10.0.1.5:3000\", \"https://10.0.2.5:3000\"]", "output: json");
    }
}
