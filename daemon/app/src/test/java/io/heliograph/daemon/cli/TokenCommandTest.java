package io.heliograph.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.heliograph.core.auth.AuthException;
import io.heliograph.core.auth.AuthenticatedCaller;
import io.heliograph.core.auth.Authenticator;
import io.heliograph.core.auth.Role;
import io.heliograph.core.auth.Tokens;
import io.heliograph.core.config.TokensFile;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import io.heliograph.daemon.http.TestNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code heliograph token}. */
@Tag("ci")
class TokenCommandTest {

    @TempDir
    private Path directory;

    private Path file() {
        return directory.resolve("tokens.yaml");
    }

    /** The role that a server with this tokens file grants to the bearer token. */
    static Role role(Path tokensFile, String bearer) throws Exception {
        Tokens tokens = TokensFile.read(tokensFile);
        return Authenticator.requiring(() -> tokens, InstantSource.system())
                .authenticate("Bearer " + bearer, null, "192.0.2.1", false)
                .caller()
                .role();
    }

    private Run token(String... arguments) {
        String[] all = new String[arguments.length + 3];
        all[0] = "token";
        System.arraycopy(arguments, 0, all, 1, arguments.length);
        all[arguments.length + 1] = "--tokens-file";
        all[arguments.length + 2] = file().toString();
        return Run.of(all);
    }

    @Test
    void when_a_token_is_for_some_clusters_then_it_may_change_no_others() throws Exception {
        assertThat(token("create", "hook", "--role", "write", "--cluster", "orders", "--cluster", "eu-*")
                        .exitCode())
                .isZero();
        assertThat(TokensFile.read(file()).tokens().get("hook").clusters()).containsExactly("orders", "eu-*");
        assertThat(token("list").out()).containsPattern("hook +write +orders eu-\\* +never +tokens file");
        for (String wrong : List.of("", "*", "eu-*-orders")) {
            token("create", "other", "--role", "write", "--cluster", wrong)
                    .expectFailure(ExitCodes.USAGE, "--cluster should be an alias");
        }
        Files.writeString(file(), Files.readString(file()).replace("\"orders\", \"eu-*\"", ""));
        token("list").expectFailure(ExitCodes.USAGE, "clusters: should be an alias");
    }

    @Test
    void when_an_admin_is_limited_to_clusters_then_the_command_and_the_file_are_rejected() throws Exception {
        token("create", "team", "--role", "admin", "--cluster", "orders")
                .expectFailure(ExitCodes.USAGE, "--cluster cannot limit the role admin");
        assertThat(file()).doesNotExist();

        assertThat(token("create", "team", "--role", "write", "--cluster", "orders")
                        .exitCode())
                .isZero();
        Files.writeString(file(), Files.readString(file()).replace("role: write", "role: admin"));
        token("list").expectFailure(ExitCodes.USAGE, "clusters: cannot limit the role admin");
    }

    @Test
    void when_a_reader_is_limited_to_clusters_then_the_command_is_rejected_but_an_existing_file_opens()
            throws Exception {
        token("create", "team", "--role", "read", "--cluster", "orders")
                .expectFailure(ExitCodes.USAGE, "--cluster cannot limit the role read");
        assertThat(file()).doesNotExist();

        token("create", "team", "--role", "write", "--cluster", "orders");
        Files.writeString(file(), Files.readString(file()).replace("role: write", "role: read"));
        assertThat(token("list").exitCode()).isZero();
    }

    @Test
    void when_no_tokens_file_is_named_then_the_group_gets_the_token() throws Exception {
        try (TestNode node = TestNode.alone()) {
            String url = "http://127.0.0.1:" + node.port();
            String bearer = Run.atUrl(
                            url, "token", "create", "hook", "--role=write", "--cluster=eu-*", "--expires-in=90d")
                    .out()
                    .strip();
            AuthenticatedCaller hook = Authenticator.requiring(node.tokens, InstantSource.system())
                    .authenticate("Bearer " + bearer, null, "192.0.2.1", false);
            assertThat(hook.caller().mayChange("eu-orders")).isTrue();
            assertThat(hook.caller().mayChange("orders")).isFalse();
            assertThat(Run.atUrl(url, "token", "list").out()).containsPattern("hook +write +eu-\\* +20.* group");

            Run.atUrl(url, "token", "revoke", "hook").expectDone();
            assertThat(hook.isValid().getAsBoolean()).isFalse();
            Run.atUrl(url, "token", "revoke", "hook").expectFailure(ExitCodes.REFUSED, "there is no token 'hook'");
        }
        token("create", "hook", "--role", "write", "--expires-in", "90d")
                .expectFailure(ExitCodes.USAGE, "tokens in a file do not expire");
    }

    @Test
    void when_a_token_is_created_then_it_is_printed_and_valid() throws Exception {
        Run run = token("create", "alice", "--role", "write");
        String bearer = run.out().strip();
        run.expectDone(bearer);
        assertThat(bearer).matches("alice\\.[A-Za-z0-9_-]{43}");
        assertThat(role(file(), bearer)).isEqualTo(Role.WRITE);
        assertThat(Files.readString(file())).doesNotContain(bearer.substring("alice.".length()));

        token("create", "bob", "--role", "read");
        assertThat(token("list").out()).contains("alice", "bob");
        token("revoke", "alice").expectDone();
        assertThat(token("list").out()).doesNotContain("alice").contains("bob");
        assertThatThrownBy(() -> role(file(), bearer)).isInstanceOf(AuthException.class);
    }

    @Test
    void when_the_token_is_written_to_a_file_then_only_its_owner_can_read_it() throws Exception {
        Path secret = directory.resolve("alice.token");
        token("create", "alice", "--role", "read", "--secret-file", secret.toString())
                .expectDone();
        assertThat(role(file(), Files.readString(secret).strip())).isEqualTo(Role.READ);
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(secret)))
                .isEqualTo("rw-------");
    }

    @Test
    void when_a_password_is_given_then_it_is_never_printed() throws Exception {
        Path password = directory.resolve("password");
        Files.writeString(password, "a long password\n");
        token("create", "old", "--role", "admin", "--password-file", password.toString())
                .expectDone();
        assertThat(role(file(), "old.a long password")).isEqualTo(Role.ADMIN);
        Files.writeString(password, "short");
        token("create", "older", "--role", "admin", "--password-file", password.toString())
                .expectFailure(ExitCodes.REFUSED, "fewer than 12 characters");
    }

    @Test
    void when_a_token_command_fails_then_it_prints_one_line_and_the_file_is_unchanged() throws Exception {
        token("create", "alice", "--role", "boss").expectFailure(ExitCodes.USAGE, "not 'boss'");
        token("create", "a.b", "--role", "read").expectFailure(ExitCodes.USAGE, "a.b");
        token("list").expectFailure(ExitCodes.USAGE, "there is no such file");
        assertThat(file()).doesNotExist();
        token("create", "alice", "--role", "read");
        String before = Files.readString(file());
        token("create", "alice", "--role", "admin").expectFailure(ExitCodes.REFUSED, "already");
        token("revoke", "bob").expectFailure(ExitCodes.REFUSED, "no token 'bob'");
        Run.of("token").expectFailure(ExitCodes.USAGE, "missing command");
        assertThat(Files.readString(file())).isEqualTo(before);
    }
}
