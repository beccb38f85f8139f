package io.heliograph.core.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.core.config.Configuration.ZooKeeperStore;
import io.heliograph.kv.zookeeper.ZooKeeperAccessSettings;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code auth-file}, {@code acl} and {@code tls} of a ZooKeeper store. */
class ZooKeeperStoreAccessTest {

    private static final String STORE = "stores:\n- { name: a, type: zookeeper, connect: z, ";

    @TempDir
    private Path directory;

    private ConfigFile config;

    @BeforeEach
    void makeFiles() throws Exception {
        config = new ConfigFile(directory);
        Files.writeString(directory.resolve("login"), "helio:s3cret\n");
    }

    private ZooKeeperAccessSettings access(String keys) throws Exception {
        return ((ZooKeeperStore)
                        config.load(ConfigFile.MINIMAL + STORE + keys).stores().get(0))
                .access()
                .settings();
    }

    private void expect(String keys, String... problems) {
        assertThat(config.problems(ConfigFile.MINIMAL + STORE + keys)).containsExactly(problems);
    }

    @Test
    void when_there_is_a_login_then_the_default_acl_is_creator() throws Exception {
        assertThat(access("auth-file: login }\n")).isEqualTo(new ZooKeeperAccessSettings("helio:s3cret", true, null));
        assertThat(access("auth-file: login, acl: open }\n"))
                .isEqualTo(new ZooKeeperAccessSettings("helio:s3cret", false, null));
        assertThat(access("acl: open }\n")).isEqualTo(ZooKeeperAccessSettings.OPEN);
        assertThat(access("auth-file: login }\n").toString()).doesNotContain("s3cret");
    }

    @Test
    void when_the_scheme_is_sasl_then_it_needs_a_login() throws Exception {
        assertThat(access("auth-file: login, auth-scheme: sasl }\n"))
                .isEqualTo(new ZooKeeperAccessSettings("helio:s3cret", true, true, null));
        expect("auth-scheme: sasl }\n", "h.yaml:9: stores.a.auth-scheme: 'sasl' needs an auth-file");
    }

    @Test
    void when_a_login_is_malformed_then_the_problem_does_not_contain_it() throws Exception {
        String problem = "h.yaml:9: stores.a.auth-file: a login is one line user:password, without spaces";
        for (String content :
                new String[] {"s3cret", ":s3cret", "helio:", "", "helio:s3 cret", "a:s3cret\nb:s3cret\n"}) {
            Files.writeString(directory.resolve("bad"), content);
            expect("auth-file: bad }\n", problem);
        }
        expect("auth-file: missing }\n", "h.yaml:9: stores.a.auth-file: there is no file missing");
        expect("auth-file: missing, acl: creator }\n", "h.yaml:9: stores.a.auth-file: there is no file missing");
    }

    @Test
    void when_the_acl_is_invalid_then_the_problem_names_it() {
        expect("acl: world }\n", "h.yaml:9: stores.a.acl: 'world' is not one of open, creator");
        expect("acl: creator }\n", "h.yaml:9: stores.a.acl: 'creator' needs an auth-file");
    }

    @Test
    void when_a_server_is_an_ip_address_then_tls_is_rejected() {
        for (String address : new String[] {"127.0.0.1", "10.0.0.1:2281", "zk-a,10.0.0.1", "[::1]:2281"}) {
            assertThat(config.problems(ConfigFile.MINIMAL
                            + "stores:\n- { name: a, type: zookeeper, connect: \"" + address
                            + "\", tls: { ca: nowhere } }\n"))
                    .containsExactly(
                            "h.yaml:9: stores.a.tls.ca: there is no file nowhere",
                            "h.yaml:9: stores.a.connect: with tls, use host names instead of IP addresses:"
                                    + " ZooKeeper's client would verify the name from reverse DNS");
        }
    }

    @Test
    void when_tls_is_incomplete_then_the_missing_key_is_reported() {
        expect("tls: { } }\n", "h.yaml:9: stores.a.tls.ca: is missing");
        expect("tls: { ca: nowhere } }\n", "h.yaml:9: stores.a.tls.ca: there is no file nowhere");
        expect(
                "tls: { ca: login, certificate: login } }\n",
                "h.yaml:9: stores.a.tls.key: is missing: certificate and key belong together");
        expect(
                "tls: { ca: login, password: x } }\n",
                "h.yaml:9: stores.a.tls.ca: login is not PEM text: it has no '-----BEGIN …-----' line",
                "h.yaml:9: stores.a.tls.password: is not a known key; known here: ca, certificate, key");
    }

    @Test
    void when_tls_files_are_invalid_then_each_is_reported() throws Exception {
        Files.writeString(
                directory.resolve("broken.pem"), "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n");
        Files.writeString(
                directory.resolve("broken.key"), "-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n");
        assertThat(config.problems(ConfigFile.MINIMAL + STORE
                        + "tls: { ca: broken.pem, certificate: login, key: broken.key } }\n"))
                .containsExactly(
                        "h.yaml:9: stores.a.tls.ca: broken.pem is damaged: cannot read its certificate",
                        "h.yaml:9: stores.a.tls.certificate: login is not PEM text: it has no '-----BEGIN …-----' line",
                        "h.yaml:9: stores.a.tls.key: broken.key holds no RSA, EC or Ed25519 key, or is damaged");
    }
}
