package io.heliograph.core.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.core.auth.Role;
import io.heliograph.core.auth.SecretHash;
import io.heliograph.core.auth.Tokens;
import io.heliograph.core.auth.Tokens.Token;
import io.heliograph.core.config.Configuration.Auth;
import io.heliograph.core.config.Configuration.HttpTls;
import io.heliograph.core.fakes.FakeClock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code http.auth}, {@code http.tls} and the tokens file. */
class HttpAccessTest {

    private static final Path CERTIFICATES = Path.of("src", "test", "resources", "tls");
    private static final String LISTEN = "http: { listen: \"127.0.0.1:3000\" }";
    private static final String AUTH =
            ConfigFile.MINIMAL.replace(LISTEN, "http: { listen: \"0.0.0.0:3000\", auth: { tokens-file: t.yaml } }");
    private static final String TLS = ConfigFile.MINIMAL
            .replace(
                    LISTEN,
                    "http: { listen: \"127.0.0.1:3000\", tls: { certificate: node.pem, key: node.key, client-ca: ca.pem } }")
            .replace("http://", "https://");

    @TempDir
    private Path directory;

    private ConfigFile config;
    private Path tokens;

    @BeforeEach
    void write() throws Exception {
        config = new ConfigFile(directory);
        tokens = directory.resolve("t.yaml");
        TokensFile.write(tokens, known("alice", Role.ADMIN, "dc1", Role.READ));
        for (String name : List.of("node.pem", "node.key", "ca.pem")) {
            Files.copy(CERTIFICATES.resolve(name), directory.resolve(name));
        }
    }

    private static Tokens known(String first, Role firstRole, String second, Role secondRole) {
        return new Tokens(
                Map.of(
                        first, new Token(firstRole, SecretHash.ofGenerated(first + "-secret")),
                        second, new Token(secondRole, SecretHash.ofGenerated(second + "-secret"))),
                Map.of());
    }

    @Test
    void when_a_tokens_file_is_set_then_any_listen_address_is_allowed() throws Exception {
        assertThat(config.load(AUTH).http().auth()).isEqualTo(new Auth(tokens));
    }

    @Test
    void when_the_tokens_file_is_invalid_then_all_its_problems_are_reported() throws Exception {
        Files.writeString(tokens, """
                tokens:
                  alice: { role: boss, hash: "sha256$a$b" }
                  bob: { hash: secret-in-clear }
                  "b d": { role: read, hash: "%s", color: red }
                certificates:
                  CN=x: { role: read }
                others: {}
                """.formatted(SecretHash.ofGenerated("x")));
        assertThat(config.problems(AUTH))
                .contains(
                        "t.yaml:2: tokens.alice.role: should be one of read, write, admin, not 'boss'",
                        "t.yaml:3: tokens.bob.role: is missing",
                        "t.yaml:3: tokens.bob.hash: is not a hash written by 'heliograph token create'",
                        "t.yaml:6: certificates.CN=x.name: is missing",
                        "t.yaml:7: others: is not a known key; known here: tokens, certificates")
                .anySatisfy(line -> assertThat(line).startsWith("t.yaml:4: tokens.b d.color: is not a known key"))
                .noneSatisfy(line -> assertThat(line).contains("secret-in-clear"));
        Files.delete(tokens);
        assertThat(config.problems(AUTH)).containsExactly("t.yaml: there is no such file");
    }

    @Test
    void when_auth_is_neither_none_nor_a_block_then_it_is_reported() {
        assertThat(config.problems(
                        ConfigFile.MINIMAL.replace(LISTEN, "http: { listen: \"127.0.0.1:3000\", auth: token }")))
                .containsExactly("h.yaml:7: http.auth: should be 'none' or a block with tokens-file, not 'token'");
        assertThat(config.problems(AUTH.replace("tokens-file: t.yaml", "")))
                .containsExactly("h.yaml:7: http.auth.tokens-file: is missing");
    }

    @Test
    void when_certificates_are_valid_then_they_are_used() throws Exception {
        assertThat(config.load(TLS).http().tls())
                .isEqualTo(new HttpTls(
                        directory.resolve("node.pem"), directory.resolve("node.key"), directory.resolve("ca.pem")));
        assertThat(config.load(TLS.replace(", client-ca: ca.pem", "")).http().tls())
                .isEqualTo(new HttpTls(directory.resolve("node.pem"), directory.resolve("node.key"), null));
    }

    @Test
    void when_certificates_are_invalid_then_each_is_reported() throws Exception {
        Files.writeString(directory.resolve("node.key"), "no key");
        Files.delete(directory.resolve("ca.pem"));
        assertThat(config.problems(TLS))
                .hasSize(2)
                .anySatisfy(line -> assertThat(line).startsWith("h.yaml:7: http.tls.key: "))
                .anySatisfy(line -> assertThat(line).startsWith("h.yaml:7: http.tls.client-ca: "));
    }

    @Test
    void when_the_server_has_tls_but_its_member_url_is_http_then_it_is_reported() {
        assertThat(config.problems(TLS.replace("https://", "http://")))
                .containsExactly("h.yaml:7: http.tls.certificate: the HTTP server uses TLS, so this node's address in"
                        + " raft.members should begin with https, not http://127.0.0.1:3000");
    }

    @Test
    void when_state_changing_gets_is_not_true_or_false_then_it_is_reported() throws Exception {
        String on =
                ConfigFile.MINIMAL.replace(LISTEN, "http: { listen: \"127.0.0.1:3000\", state-changing-gets: true }");
        assertThat(config.load(on).http().stateChangingGets()).isTrue();
        assertThat(config.load(ConfigFile.MINIMAL).http().stateChangingGets()).isFalse();
        assertThat(config.problems(on.replace("true", "no")))
                .containsExactly("h.yaml:7: http.state-changing-gets: should be true or false, not 'no'");
    }

    @Test
    void when_tokens_are_written_then_they_are_read_unchanged_and_only_by_the_owner() throws Exception {
        Tokens odd = new Tokens(
                Map.of("null", new Token(Role.READ, SecretHash.ofGenerated("x"))),
                Map.of("CN=\"a\\, b\"\\+c", new io.heliograph.core.auth.Caller("d: {e}", Role.WRITE, "certificate")));
        TokensFile.write(tokens, odd);
        assertThat(TokensFile.read(tokens).toString()).isEqualTo(odd.toString());
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(tokens)))
                .isEqualTo("rw-------");
        assertThat(directory.toFile().list()).noneMatch(name -> name.startsWith(".tokens-"));
    }

    @Test
    void when_a_tokens_file_is_replaced_then_group_access_and_symbolic_link_stay() throws Exception {
        Files.setPosixFilePermissions(tokens, PosixFilePermissions.fromString("rw-r--r--"));
        Path link = directory.resolve("link.yaml");
        Files.createSymbolicLink(link, tokens);
        TokensFile.write(link, known("bob", Role.READ, "carol", Role.READ));
        assertThat(link).isSymbolicLink();
        assertThat(TokensFile.read(tokens).tokens()).containsOnlyKeys("bob", "carol");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(tokens)))
                .isEqualTo("rw-r-----");
    }

    /**
     * A file can become valid without a new time and size: by a change of permissions, or while it is being written.
     */
    @Test
    void when_an_invalid_file_is_fixed_with_the_same_time_and_size_then_it_is_reloaded() throws Exception {
        FakeClock clock = new FakeClock();
        ReloadingTokens live = ReloadingTokens.open(tokens, clock);
        String good = Files.readString(tokens).replace("alice", "bobby");
        FileTime time = FileTime.from(Instant.parse("2030-01-01T00:00:00Z"));
        Files.writeString(tokens, "[" + good.substring(1));
        Files.setLastModifiedTime(tokens, time);
        clock.advance(Duration.ofSeconds(1));
        assertThat(live.get().tokens()).containsOnlyKeys("alice", "dc1");
        Files.writeString(tokens, good);
        Files.setLastModifiedTime(tokens, time);
        clock.advance(Duration.ofSeconds(1));
        assertThat(live.get().tokens()).containsOnlyKeys("bobby", "dc1");
    }

    @Test
    void when_the_clock_is_set_back_then_a_revoked_token_becomes_invalid() throws Exception {
        FakeClock clock = new FakeClock();
        ReloadingTokens live = ReloadingTokens.open(tokens, clock);
        TokensFile.write(tokens, known("bob", Role.READ, "carol", Role.READ));
        clock.advance(Duration.ofHours(-1));
        assertThat(live.get().tokens()).containsOnlyKeys("bob", "carol");
    }

    @Test
    void when_the_file_changes_then_it_is_reloaded_within_a_second_unless_it_is_invalid() throws Exception {
        FakeClock clock = new FakeClock();
        ReloadingTokens live = ReloadingTokens.open(tokens, clock);
        assertThat(live.get().tokens()).containsOnlyKeys("alice", "dc1");

        TokensFile.write(tokens, known("bob", Role.READ, "carol", Role.READ));
        assertThat(live.get().tokens()).containsOnlyKeys("alice", "dc1");
        clock.advance(Duration.ofSeconds(1));
        assertThat(live.get().tokens()).containsOnlyKeys("bob", "carol");

        Files.writeString(tokens, "tokens: [");
        Files.setLastModifiedTime(tokens, FileTime.from(Instant.parse("2030-01-01T00:00:00Z")));
        clock.advance(Duration.ofSeconds(1));
        assertThat(live.get().tokens()).containsOnlyKeys("bob", "carol");
        Files.delete(tokens);
        clock.advance(Duration.ofSeconds(1));
        assertThat(live.get().tokens()).containsOnlyKeys("bob", "carol");
        TokensFile.write(tokens, known("dave", Role.READ, "erin", Role.READ));
        clock.advance(Duration.ofSeconds(1));
        assertThat(live.get().tokens()).containsOnlyKeys("dave", "erin");
    }

    @Test
    void when_the_file_is_empty_then_the_tokens_stay_but_the_last_token_can_be_revoked() throws Exception {
        FakeClock clock = new FakeClock();
        ReloadingTokens live = ReloadingTokens.open(tokens, clock);
        Files.writeString(tokens, "");
        clock.advance(Duration.ofSeconds(1));
        assertThat(live.get().tokens()).containsOnlyKeys("alice", "dc1");
        TokensFile.write(tokens, Tokens.NONE);
        clock.advance(Duration.ofSeconds(1));
        assertThat(live.get().tokens()).isEmpty();
    }
}
