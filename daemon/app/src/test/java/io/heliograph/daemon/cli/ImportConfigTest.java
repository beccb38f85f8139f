package io.heliograph.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.core.auth.Role;
import io.heliograph.core.config.Configuration;
import io.heliograph.core.config.Configuration.ConsulStore;
import io.heliograph.core.config.Configuration.ConsulTls;
import io.heliograph.core.config.Configuration.Member;
import io.heliograph.core.config.Configuration.ZooKeeperStore;
import io.heliograph.core.config.ConfigurationLoader;
import io.heliograph.core.config.TokensFile;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code heliograph import-config}. */
@Tag("interfaces")
class ImportConfigTest {

    private static final String EVERYTHING = """
            {
              "Debug": true,
              "ListenAddress": ":3000",
              "HTTPAdvertise": "http://10.0.2.5:3000",
              "KVClusterMasterPrefix": "/mysql/master",
              "ConsulAddress": "127.0.0.1:8500",
              "ConsulScheme": "http",
              "ConsulAclToken": "acl-secret",
              "ConsulCrossDataCenterDistribution": true,
              "ConsulKVStoreProvider": "consul-txn",
              "ConsulMaxKVsPerTransaction": 64,
              "ZkAddress": "srv-a,srv-b:12181,srv-c",
              "RaftEnabled": true,
              "RaftBind": "10.0.2.5",
              "RaftAdvertise": "10.0.2.5",
              "RaftDataDir": "/var/lib/orchestrator/",
              "DefaultRaftPort": 10008,
              "RaftNodes": ["10.0.1.5", "10.0.2.5", "10.0.3.5:10009"],
              "AuthenticationMethod": "basic",
              "HTTPAuthUser": "ops",
              "HTTPAuthPassword": "a good password",
              "UseSSL": false,
              "MySQLTopologyUser": "orc"
            }
            """;

    @TempDir
    private Path directory;

    private Run run(String json, String... more) throws IOException {
        Path file = directory.resolve("orchestrator.conf.json");
        Files.writeString(file, json);
        String[] all = new String[more.length + 2];
        all[0] = "import-config";
        all[1] = file.toString();
        System.arraycopy(more, 0, all, 2, more.length);
        return Run.of(all);
    }

    private Path written() {
        return directory.resolve("h.yaml");
    }

    @Test
    void when_all_settings_are_present_then_each_is_converted_or_listed_and_no_secret_is_printed() throws Exception {
        Run run = run(EVERYTHING, "--to", written().toString(), "--group", "shop");
        assertThat(run.err()).isEmpty();
        assertThat(run.exitCode()).isZero();
        Configuration read = ConfigurationLoader.load(written(), Map.of("HELIOGRAPH_RAFT_TLS", "none"));
        assertThat(read.group()).isEqualTo("shop");
        assertThat(read.node().id()).isEqualTo("dc2");
        assertThat(read.node().dataDir()).isEqualTo(Path.of("/var/lib/heliograph"));
        assertThat(read.raft().listen()).isEqualTo("10.0.2.5:10008");
        assertThat(read.raft().members())
                .isEqualTo(Map.of(
                        "dc1", new Member("10.0.1.5:10008", "http://10.0.1.5:3000"),
                        "dc2", new Member("10.0.2.5:10008", "http://10.0.2.5:3000"),
                        "dc3", new Member("10.0.3.5:10009", "http://10.0.3.5:3000")));
        assertThat(read.http().listen()).isEqualTo("0.0.0.0:3000");
        assertThat(read.kv().masterPrefix()).isEqualTo("mysql/master");
        ConsulStore consul = (ConsulStore) read.stores().get(0);
        assertThat(consul.url()).isEqualTo("http://127.0.0.1:8500");
        assertThat(consul.datacenters()).isEqualTo(ConsulStore.ALL);
        assertThat(consul.tokenFile()).isEqualTo(directory.resolve("consul.token"));
        assertThat(((ZooKeeperStore) read.stores().get(1)).connect()).isEqualTo("srv-a:2181,srv-b:12181,srv-c:2181");
        assertThat(read.stores())
                .allSatisfy(store -> assertThat(store.options().drift()).isEqualTo(Configuration.DriftPolicy.ALERT));
        assertThat(TokenCommandTest.role(directory.resolve("tokens.yaml"), "ops.a good password"))
                .isEqualTo(Role.ADMIN);
        assertThat(directory.resolve("consul.token")).hasContent("acl-secret");
        for (String secret : new String[] {"consul.token", "tokens.yaml"}) {
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(directory.resolve(secret))))
                    .isEqualTo("rw-------");
        }
        Run.of("check-config", "--config", written().toString()).expectFailure(ExitCodes.USAGE, "set tls");
        expectNotesWithoutSecrets(run);
    }

    private void expectNotesWithoutSecrets(Run run) throws IOException {
        assertThat(run.out())
                .contains("dropped without a counterpart: ", "RaftDataDir")
                .contains("topology: is missing", "raft.tls: is missing", "heliograph bootstrap")
                .contains("MySQLTopologyUser: is not converted; in Heliograph: topology.mysql")
                .contains("ConsulKVStoreProvider: is not needed")
                .contains("ConsulMaxKVsPerTransaction: is not needed")
                .contains("RaftNodes: the nodes are named dc1, dc2")
                .contains("HTTPAuthPassword: tokens.yaml has a hash of it");
        String all = run.out() + run.err() + Files.readString(written());
        assertThat(all).doesNotContain("acl-secret").doesNotContain("a good password");
        assertThat(Files.readString(written())).startsWith("# Converted from orchestrator's configuration.");
    }

    /** orchestrator waits for each command before it runs the next. */
    @Test
    void when_orchestrator_runs_other_commands_then_the_publication_comes_first() throws Exception {
        String json = "{\"PostMasterFailoverProcesses\": [\"notify everybody\"]}";
        assertThat(run(json).out()).containsSubsequence("heliograph-publish", "notify everybody");
    }

    @Test
    void when_other_commands_make_the_master_writable_then_the_publication_comes_last() throws Exception {
        String json =
                "{\"PostMasterFailoverProcesses\": [\"make-writable\"], \"ApplyMySQLPromotionAfterMasterFailover\": false}";
        assertThat(run(json).out()).containsSubsequence("make-writable", "heliograph-publish");
    }

    @ParameterizedTest
    @CsvSource({
        "PreFailoverProcesses, pre-failover",
        "PreGracefulTakeoverProcesses, pre-failover",
        "PostMasterFailoverProcesses, post-promote",
        "PostFailoverProcesses, post-promote",
        "PostGracefulTakeoverProcesses, post-promote"
    })
    void when_orchestrator_has_a_hook_then_a_note_names_its_counterpart(String key, String hook) throws Exception {
        assertThat(run("{\"" + key + "\": [\"move-address\"]}").out()).containsPattern(key + ": .*hooks." + hook);
    }

    @Test
    void when_a_process_runs_before_a_failover_then_it_is_not_taken_for_a_fence() throws Exception {
        assertThat(run("{\"PreFailoverProcesses\":[\"echo\"]}").out())
                .contains("hooks.pre-failover")
                .doesNotContain("fence");
    }

    @Test
    void when_a_setting_that_is_always_on_was_off_then_a_note_says_so() throws Exception {
        assertThat(run("{\"ApplyMySQLPromotionAfterMasterFailover\":false}").out())
                .contains("ApplyMySQLPromotionAfterMasterFailover: is not converted; in Heliograph: always on");
    }

    @Test
    void when_the_configuration_is_printed_then_no_file_is_written() throws Exception {
        Run run = run(EVERYTHING);
        assertThat(run.exitCode()).isZero();
        assertThat(run.out())
                .contains("group: masters")
                .contains("datacenters: all")
                .doesNotContain("acl-secret");
        assertThat(run.err().lines())
                .containsExactly(
                        "heliograph: consul.token was not written; use --to",
                        "heliograph: tokens.yaml was not written; use --to");
        assertThat(directory.toFile().list()).containsExactly("orchestrator.conf.json");
    }

    @Test
    void when_settings_are_missing_then_orchestrators_defaults_apply() throws Exception {
        assertThat(run("{}", "--to", written().toString()).exitCode()).isZero();
        Configuration read = ConfigurationLoader.load(written(), Map.of());
        assertThat(read.raft().members())
                .isEqualTo(Map.of("dc1", new Member("127.0.0.1:10008", "http://127.0.0.1:3000")));
        assertThat(read.http().listen()).isEqualTo("0.0.0.0:3000");
        assertThat(read.http().auth()).as("closed until there are tokens").isNotNull();
        assertThat(read.stores()).isEmpty();
        assertThat(Files.readString(written())).contains("AuthenticationMethod: is empty; create tokens");
    }

    @Test
    void when_several_orchestrators_can_share_a_backend_then_a_note_asks_for_one_group() throws Exception {
        assertThat(run("{\"RaftEnabled\": false}", "--to", written().toString()).out())
                .contains("RaftEnabled: ", "create one group for all of them");
    }

    @Test
    void when_a_file_already_exists_then_nothing_is_written() throws Exception {
        Path token = directory.resolve("tokens.yaml");
        Files.writeString(token, "mine");
        run(EVERYTHING, "--to", written().toString()).expectFailure(ExitCodes.REFUSED, "tokens.yaml already exists");
        assertThat(written()).doesNotExist();
        assertThat(directory.resolve("consul.token")).doesNotExist();
        assertThat(token).hasContent("mine");
    }

    @Test
    void when_the_directory_of_the_output_is_missing_then_the_error_names_it() throws IOException {
        Path missing = directory.resolve("missing");

        run(EVERYTHING, "--to", missing.resolve("imported.yaml").toString())
                .expectFailure(ExitCodes.REFUSED, missing + " does not exist");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "[]; should be a JSON object",
                "{; is not JSON",
                "{} {}; is not JSON",
                "{\"UseSSL\": true}; UseSSL: needs SSLCertFile and SSLPrivateKeyFile",
                "{\"consuladdress\": \"127.0.0.1:8500\"}; consuladdress: should be written ConsulAddress",
                "{\"ConsulAddress\": 5}; ConsulAddress: should be text",
                "{\"RaftEnabled\": \"yes\"}; RaftEnabled: should be true or false",
                "{\"RaftNodes\": \"a,b\"}; RaftNodes: should be a list",
                "{\"RaftNodes\": [1]}; RaftNodes: should be a list of text",
                "{\"DefaultRaftPort\": \"10008\"}; DefaultRaftPort: should be a whole number"
            })
    void when_the_file_is_invalid_then_one_line_names_the_key(String json, String problem) throws Exception {
        run(json, "--to", written().toString()).expectFailure(ExitCodes.USAGE, problem);
        assertThat(written()).doesNotExist();
    }

    /** The converted configuration must not allow access that orchestrator denied. */
    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "{\"AuthenticationMethod\": \"basic\"}; create tokens with 'heliograph token create'",
                "{\"AuthenticationMethod\": \"proxy\"}; has no counterpart",
                "{\"AuthenticationMethod\": \"basic\", \"HTTPAuthUser\": \"a b\", \"HTTPAuthPassword\": \"x\"}; a b",
                "{\"AuthenticationMethod\": \"x\\ngroup: y\\u2028\"}; x?group: y?",
            })
    void when_orchestrator_required_authentication_then_heliograph_does_too(String json, String note) throws Exception {
        Run run = run(json, "--to", written().toString());
        assertThat(run.exitCode()).as(run.err()).isZero();
        assertThat(run.out()).contains(note);
        assertThat(ConfigurationLoader.load(written(), Map.of()).http().auth()).isNotNull();
        assertThat(TokensFile.read(directory.resolve("tokens.yaml")).tokens()).isEmpty();
    }

    @Test
    void when_orchestrator_required_client_certificates_then_heliograph_requires_authentication() throws Exception {
        for (String name : new String[] {"node.pem", "node.key", "ca.pem"}) {
            Files.copy(Path.of("../core/src/test/resources/tls", name), directory.resolve(name));
        }
        String json = """
                {"UseSSL": true, "UseMutualTLS": true, "SSLCertFile": "node.pem", "SSLPrivateKeyFile": "node.key",
                 "SSLCAFile": "ca.pem"}
                """;
        assertThat(run(json, "--to", written().toString()).exitCode()).isZero();
        Configuration.Http http = ConfigurationLoader.load(written(), Map.of()).http();
        assertThat(http.auth()).isNotNull();
        assertThat(http.tls()).isNotNull();
        assertThat(http.tls().clientCa()).isEqualTo(directory.resolve("ca.pem"));
    }

    @Test
    void when_orchestrator_listened_on_a_unix_socket_then_heliograph_listens_on_loopback() throws Exception {
        Run run = run(
                "{\"ListenSocket\": \"/run/orchestrator.sock\"}",
                "--to",
                written().toString());
        assertThat(run.out()).contains("ListenSocket: has no counterpart");
        assertThat(ConfigurationLoader.load(written(), Map.of()).http().listen())
                .isEqualTo("127.0.0.1:3000");
    }

    @Test
    void when_addresses_have_orchestrators_formats_then_they_are_converted() throws Exception {
        String json = """
                {"ConsulAddress": "https://consul:8501", "ZkAddress": "srv-a, srv-b:12181,", "RaftNodes": null,
                 "RaftEnabled": null, "DefaultRaftPort": null, "KVClusterMasterPrefix": "/", "URLPrefix": "/orc"}
                """;
        Run run = run(json, "--to", written().toString());
        assertThat(run.err()).isEmpty();
        Configuration read = ConfigurationLoader.load(written(), Map.of());
        assertThat(((ConsulStore) read.stores().get(0)).url()).isEqualTo("https://consul:8501");
        assertThat(((ZooKeeperStore) read.stores().get(1)).connect()).isEqualTo("srv-a:2181,srv-b:12181");
        assertThat(read.kv().masterPrefix()).isEqualTo("mysql/master");
        assertThat(run.out())
                .contains("KVClusterMasterPrefix: puts masters at the top")
                .contains("URLPrefix: has no counterpart: clients that use '/orc'");
        Files.delete(written());
        assertThat(run("{\"ConsulAddress\": \"unix:///run/consul.sock\", \"KVClusterMasterPrefix\": \"\"}")
                        .out())
                .contains("ConsulAddress: Unix sockets are not supported")
                .contains("KVClusterMasterPrefix: puts masters at the top");
    }

    @Test
    void when_orchestrator_used_tls_for_consul_then_the_store_does_too() throws Exception {
        for (String name : new String[] {"node.pem", "node.key", "ca.pem"}) {
            Files.copy(Path.of("../core/src/test/resources/tls", name), directory.resolve(name));
        }
        String json = """
                {"ConsulAddress": "https://consul:8501", "ConsulTLSCAFile": "%1$s/ca.pem", "ConsulTLSCertFile": "%1$s/node.pem",
                 "ConsulTLSPrivateKeyFile": "%1$s/node.key", "RemoveForgottenClustersFromKV": true,
                 "ConsulTLSServerName": "server.dc1.consul"}
                """.formatted(directory);
        Run run = run(json, "--to", written().toString());
        assertThat(run.out())
                .contains("RemoveForgottenClustersFromKV: use 'heliograph cluster remove --delete-keys'")
                .doesNotContain("ConsulTLS");
        ConsulStore store = (ConsulStore)
                ConfigurationLoader.load(written(), Map.of()).stores().get(0);
        assertThat(store.tls())
                .isEqualTo(new ConsulTls(
                        directory.resolve("ca.pem"),
                        directory.resolve("node.pem"),
                        directory.resolve("node.key"),
                        "server.dc1.consul"));
        Files.delete(directory.resolve("ca.pem"));
        assertThat(run(json).out()).contains("ConsulTLSCAFile: cannot be read here");
    }

    @Test
    void when_the_group_name_is_invalid_then_nothing_is_written() throws Exception {
        run("{}", "--to", written().toString(), "--group", "my shop").expectFailure(ExitCodes.USAGE, "my shop");
        assertThat(written()).doesNotExist();
    }

    @Test
    void when_there_is_no_file_then_the_error_says_so() {
        Run.of("import-config", directory.resolve("nosuch.json").toString())
                .expectFailure(ExitCodes.USAGE, "nosuch.json: there is no such file");
    }

    @Test
    void when_orchestrator_used_https_for_consul_without_a_ca_then_a_note_asks_for_one() throws Exception {
        assertThat(run("{\"ConsulAddress\": \"127.0.0.1:8501\", \"ConsulScheme\": \"https\"}")
                        .out())
                .contains("ConsulAddress: uses https", "tls.ca");
    }
}
