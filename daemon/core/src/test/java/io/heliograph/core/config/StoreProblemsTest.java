package io.heliograph.core.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Problems of stores. */
class StoreProblemsTest {

    @TempDir
    private Path directory;

    private ConfigFile config;

    @BeforeEach
    void makeFile() {
        config = new ConfigFile(directory);
    }

    /** The list starts in line 9. */
    private void expect(String stores, String... problems) {
        assertThat(config.problems(ConfigFile.MINIMAL + "stores:\n" + stores)).containsExactly(problems);
    }

    @Test
    void when_name_type_or_address_is_missing_then_it_is_reported() {
        expect("- { type: consul }\n", "h.yaml:9: stores.1.name: is missing", "h.yaml:9: stores.1.url: is missing");
        expect("- { name: a }\n", "h.yaml:9: stores.a.type: is missing");
        expect("- { name: a, type: zookeeper }\n", "h.yaml:9: stores.a.connect: is missing");
        expect("- { name: a, type: jdbc }\n", "h.yaml:9: stores.a.url: is missing");
    }

    @Test
    void when_the_type_is_unknown_then_the_known_types_are_listed() {
        expect(
                "- { name: a, type: redis, url: x }\n",
                "h.yaml:9: stores.a.type: 'redis' is not one of consul, zookeeper, jdbc, etcd, kubernetes");
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
                    type: etcd; endpoints: is missing
                    type: etcd, endpoints: ["http://e:99999"]; endpoints: 'http://e:99999' should be a URL with a port
                    type: etcd, endpoints: ["http://e:1", "https://f:1"]; endpoints: mixes http and https
                    type: etcd, endpoints: ["http://u:secret@e:1"]; endpoints: must not contain a login
                    type: etcd, endpoints: ["http://e:1"], prefix: /a; prefix: '/a' should end with a slash
                    type: etcd, endpoints: ["http://e:1"], user: u; password-file: is missing
                    type: kubernetes, namespace: n; kubeconfig: is missing, and this node does not run in a pod
                    type: kubernetes, namespace: N, url: "https://k"; namespace: 'N' should be up to 63
                    type: kubernetes, namespace: n, url: "http://k"; url: should begin with https://
                    type: kubernetes, namespace: n, url: "https://k", service-account: none; service-account: cannot read
                    type: kubernetes, namespace: n, kubeconfig: none; kubeconfig: cannot read
                    """)
    void when_an_etcd_or_kubernetes_store_has_a_mistake_then_one_problem_names_it(String keys, String problem) {
        assertThat(config.problems(ConfigFile.MINIMAL + "stores:\n- { name: a, " + keys + " }\n"))
                .singleElement()
                .asString()
                .startsWith("h.yaml:9: stores.a." + problem);
    }

    @Test
    void when_two_stores_have_the_same_namespace_then_the_second_is_rejected() throws IOException {
        Files.writeString(directory.resolve("token"), "token");
        Files.writeString(directory.resolve("ca.crt"), "");
        String keys = "type: kubernetes, namespace: n, url: \"https://k\", service-account: .";

        expect(
                "- { name: a, " + keys + " }\n- { name: b, port: 3307, " + keys + " }\n",
                "h.yaml:10: stores.b.namespace: is that of another store, which would write the same Services");
    }

    private static final String LAYOUT = ", layout: { keys: { \"{prefix}/{alias}\": \"{host}\" } }";

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
                    type: consul, url: "http://c:8500"; type: consul, url: "http://C:8500/"
                    type: consul, url: "http://c"; type: consul, url: "http://c", datacenters: all
                    type: consul, url: "http://c", datacenters: [x, y]; type: consul, url: "http://c", datacenters: [y]
                    type: zookeeper, connect: "a:2181,b:2181/x"; type: zookeeper, connect: "b:2181, a:2181/x/"
                    type: jdbc, url: "jdbc:sqlite:x"; type: jdbc, url: "jdbc:sqlite:x?a=b"
                    """)
    void when_two_stores_on_one_server_share_keys_then_they_need_the_same_layout(String one, String other)
            throws Exception {
        expect(
                "- { name: a, " + one + " }\n- { name: b, " + other + LAYOUT + " }\n",
                "h.yaml:10: stores.b.name: store 'a' has some of the same keys in another layout; use one"
                        + " layout for both, or different keys");
        for (String layout : List.of("", LAYOUT)) {
            expectValid(one + layout, other + layout);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
                    type: consul, url: "http://c"; type: consul, url: "http://d"
                    type: consul, url: "http://c", datacenters: [x]; type: consul, url: "http://c", datacenters: [y]
                    type: zookeeper, connect: "a/x"; type: zookeeper, connect: "a/y"
                    type: jdbc, url: "jdbc:sqlite:x"; type: jdbc, url: "jdbc:sqlite:x", table: other
                    """)
    void when_two_stores_are_on_different_servers_then_layouts_can_differ(String one, String other) throws Exception {
        expectValid(one, other + LAYOUT);
    }

    @Test
    void when_two_stores_on_one_server_have_different_keys_then_both_are_valid() throws Exception {
        expectValid(
                "type: zookeeper, connect: z",
                "type: zookeeper, connect: z, layout: { keys: {}, json: \"json/{alias}\" }");
    }

    private void expectValid(String one, String other) throws Exception {
        String stores = "stores:\n- { name: a, " + one + " }\n- { name: b, " + other + " }\n";
        assertThat(config.load(ConfigFile.MINIMAL + stores).stores())
                .extracting(Configuration.Store::name)
                .containsExactly("a", "b");
    }

    @Test
    void when_two_stores_have_the_same_name_then_the_second_is_reported() {
        expect(
                "- { name: a, type: zookeeper, connect: x }\n- { name: a, type: zookeeper, connect: y }\n"
                        + "- { name: internal, type: zookeeper, connect: z }\n",
                "h.yaml:10: stores.a.name: 'a' is the name of another store",
                "h.yaml:11: stores.internal.name: 'internal' is the name of another store");
    }

    @Test
    void when_an_isolated_node_would_empty_a_store_that_others_write_to_then_it_is_reported() {
        expect(
                "- { name: c, type: consul, url: \"http://c:8500\", datacenters: all, blank-without-quorum: 30s }\n",
                "h.yaml:9: stores.c.blank-without-quorum: needs 'datacenters: local': other nodes also write to the remote datacenters");
    }

    @Test
    void when_a_standby_writer_names_no_store_or_would_blank_it_then_it_is_reported() {
        expect(
                "- { name: c, type: consul, url: \"http://c:8500\", standby-for: dc3, blank-without-quorum: 30s }\n",
                "h.yaml:9: stores.c.standby-for: should be NODE/STORE, such as dc3/consul, not 'dc3'",
                "h.yaml:9: stores.c.blank-without-quorum: cannot be combined with standby-for; set it only on the store's own node");
    }

    @Test
    void when_a_name_is_reserved_for_a_datacenter_of_another_store_then_it_is_reported() {
        expect(
                "- { name: c@east, type: zookeeper, connect: z }\n"
                        + "- { name: c, type: consul, url: \"http://c:8500\", datacenters: all }\n",
                "h.yaml:10: stores.c.name: names like NAME@DATACENTER are reserved for the datacenters of Consul store NAME");
        expect(
                "- { name: c, type: consul, url: \"http://c:8500\", datacenters: [east] }\n"
                        + "- { name: c@east, type: zookeeper, connect: z }\n",
                "h.yaml:10: stores.c@east.name: names like NAME@DATACENTER are reserved for the datacenters of Consul store NAME");
    }

    @Test
    void when_a_consul_url_has_a_query_then_it_is_reported() {
        expect(
                "- { name: c, type: consul, url: \"http://c:8500/x?y=1\" }\n",
                "h.yaml:9: stores.c.url: store 'c': the url must be http://host:port or https://host:port, without ?"
                        + " and #");
    }

    @Test
    void when_a_key_belongs_to_another_type_then_it_is_unknown() {
        expect(
                "- { name: a, type: zookeeper, connect: z, password: x }\n",
                "h.yaml:9: stores.a.password: is not a known key; known here: type, name, connect, auth-file, auth-scheme, tls, acl, timeout, verify-interval, drift, blank-without-quorum, standby-for, layout");
    }

    @Test
    void when_an_address_is_invalid_then_the_message_of_the_store_adapter_is_reported() {
        expect(
                "- { name: a, type: consul, url: \"consul:8500\" }\n"
                        + "- { name: b, type: consul, url: \"http://user:secret@consul:8500\" }\n",
                "h.yaml:9: stores.a.url: store 'a': the url must be http://host:port or https://host:port,"
                        + " without a password",
                "h.yaml:10: stores.b.url: store 'b': the url must be http://host:port or https://host:port,"
                        + " without a password");
        expect(
                "- { name: a, type: zookeeper, connect: \"z:port\" }\n",
                "h.yaml:9: stores.a.connect: not a ZooKeeper server: 'z:port'; write host or host:port");
        expect(
                "- { name: a, type: jdbc, url: \"jdbc:oracle:x\" }\n",
                "h.yaml:9: stores.a.url: store 'a': the url must begin with jdbc:sqlite:, jdbc:mariadb:, jdbc:mysql:"
                        + " or jdbc:postgresql:");
    }

    @Test
    void when_a_secret_file_is_missing_then_it_is_reported() {
        expect(
                "- { name: a, type: consul, url: \"http://c\", token-file: t }\n"
                        + "- { name: b, type: jdbc, url: \"jdbc:sqlite:x\", password-file: sub/p }\n",
                "h.yaml:9: stores.a.token-file: there is no file t",
                "h.yaml:10: stores.b.password-file: there is no file sub/p");
    }

    @Test
    void when_a_secret_file_is_invalid_then_the_problem_does_not_contain_its_content() throws Exception {
        Files.write(directory.resolve("large"), new byte[64 * 1024 + 1]);
        Files.write(directory.resolve("binary"), new byte[] {'p', 'a', 's', 's', (byte) 0xff});
        Files.createDirectory(directory.resolve("folder"));
        assertThat(config.problems(ConfigFile.MINIMAL + """
                        stores:
                        - { name: a, type: consul, url: "http://a", token-file: large }
                        - { name: b, type: consul, url: "http://b", token-file: binary }
                        - { name: c, type: consul, url: "http://c", token-file: folder }
                        """))
                .hasSize(3)
                .noneMatch(line -> line.contains("pass"))
                .satisfiesExactly(
                        line -> assertThat(line)
                                .isEqualTo("h.yaml:9: stores.a.token-file: large is too large for a secret"),
                        line -> assertThat(line).startsWith("h.yaml:10: stores.b.token-file: cannot read binary"),
                        line -> assertThat(line).startsWith("h.yaml:11: stores.c.token-file: cannot read folder"));
    }

    @Test
    void when_datacenters_are_invalid_then_the_allowed_values_are_listed() {
        expect(
                "- { name: a, type: consul, url: \"http://a\", datacenters: some }\n"
                        + "- { name: b, type: consul, url: \"http://b\", datacenters: [] }\n"
                        + "- { name: c, type: consul, url: \"http://c\", datacenters: [dc1, dc1] }\n"
                        + "- { name: d, type: consul, url: \"http://d\", datacenters: [dc1, \"a/b\"] }\n",
                "h.yaml:9: stores.a.datacenters: should be local, all, or a list of different names",
                "h.yaml:10: stores.b.datacenters: should be local, all, or a list of different names",
                "h.yaml:11: stores.c.datacenters: should be local, all, or a list of different names",
                "h.yaml:12: stores.d.datacenters: 'a/b' is not a valid name of a Consul datacenter");
    }

    @Test
    void when_options_of_a_store_are_invalid_then_each_is_reported() {
        expect(
                "- { name: a, type: zookeeper, connect: z, drift: ignore, verify-interval: 10ms }\n"
                        + "- { name: b, type: zookeeper, connect: y, drift: overwrite }\n",
                "h.yaml:9: stores.a.verify-interval: 10ms is not between 1s and 86400s",
                "h.yaml:9: stores.a.drift: 'ignore' is not one of repair, alert",
                "h.yaml:10: stores.b.drift: 'overwrite' is not one of repair, alert");
    }

    @Test
    void when_a_layout_is_invalid_then_its_template_is_reported() {
        String store = "- { name: a, type: zookeeper, connect: z, layout: ";
        expect(
                store + "{ keys: { \"masters/all\": \"{master}\" } } }\n",
                "h.yaml:9: stores.a.layout: key 'masters/all' needs {alias} as a segment of its own, once: without it two"
                        + " clusters would have the same key");
        expect(
                store + "{ keys: { \"m/{alias}/x\": a, \"m/x/{alias}\": b } } }\n",
                "h.yaml:9: stores.a.layout: keys 'm/{alias}/x' and 'm/x/{alias}' can be the same key");
        expect(
                store + "{ json: \"{prefix}/{alias}\" } }\n",
                "h.yaml:9: stores.a.layout: keys '{prefix}/{alias}' and '{prefix}/{alias}' can be the same key");
        expect(
                store + "{ keys: { \"m/{alias}\": \"{hots}\" } } }\n",
                "h.yaml:9: stores.a.layout: value '{hots}': {hots} is not one of [alias, master, host, port, ipv4, ipv6]");
        expect(store + "{ keys: {} } }\n", "h.yaml:9: stores.a.layout: a layout needs a key");
        expect(
                store + "{ templates: x } }\n",
                "h.yaml:9: stores.a.layout.templates: is not a known key; known here: keys, json");
    }
}
