package io.heliograph.daemon.http.v1;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.AccessToken;
import io.heliograph.command.Command;
import io.heliograph.core.auth.Authenticator;
import io.heliograph.core.auth.Role;
import io.heliograph.core.auth.SecretHash;
import io.heliograph.core.auth.Tokens;
import io.heliograph.core.auth.Tokens.Token;
import io.heliograph.core.fakes.StateMachineFixture;
import io.heliograph.daemon.http.Client.Reply;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.testing.FreePorts;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
class TokensApiTest {

    private static final Token ADMIN = new Token(Role.ADMIN, SecretHash.ofGenerated("secret"));
    private static final String ADMINS = "admin.secret";

    /** Of {@code secret}, with a salt of 16 zeros: the first release has no time in its salts. */
    private static final String UNDATED_HASH = "Nvy9xHmTeIEf42A_Mn_mJrYp_cY8CVjMfub84hg3Uss";

    private final AtomicReference<TestNode> started = new AtomicReference<>();
    private volatile Duration ahead = Duration.ZERO;
    private final Authenticator authenticator = Authenticator.requiring(
            () -> Objects.requireNonNull(started.get()).tokens.get(),
            () -> Instant.now().plus(ahead));
    private TestNode node;

    @BeforeEach
    void start() throws Exception {
        node = new TestNode("dc1", Map.of("dc1", FreePorts.next()), authenticator, null, true);
        started.set(node);
        node.tokensFile = new Tokens(Map.of("admin", ADMIN), Map.of());
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private Reply call(String method, String path, String token, String body) {
        return node.client.call(
                method, path, body, Map.of("Authorization", "Bearer " + token, "Content-Type", "application/json"));
    }

    private Reply create(String body) {
        return call("POST", "/v1/tokens", ADMINS, body);
    }

    private int failover(String cluster, String token) {
        return call("PUT", "/v1/clusters/" + cluster, token, "{\"master\":\"127.0.0.1:3306\"}")
                .status();
    }

    @Test
    void when_a_token_is_created_then_it_works_as_described_until_it_is_revoked() {
        Reply created =
                create("{\"name\":\"hook\",\"role\":\"write\",\"clusters\":[\"orders\"],\"expiresIn\":\"90d\"}");
        String token = created.json().path("token").asText();
        assertThat(token).startsWith("hook.");
        assertThat(failover("orders", token)).isEqualTo(200);
        assertThat(failover("users", token)).isEqualTo(403);
        assertThat(call("GET", "/v1/tokens", token, "").status()).isEqualTo(403);
        assertThat(call("POST", "/v1/tokens", token, "{\"name\":\"x\",\"role\":\"admin\"}")
                        .status())
                .isEqualTo(403);

        Reply list = call("GET", "/v1/tokens", ADMINS, "");
        assertThat(list.body()).doesNotContain("sha256", token.substring(5));
        assertThat(list.json().findValuesAsText("name")).containsExactly("admin", "hook");
        assertThat(list.json().path(1).path("createdBy").asText()).isEqualTo("admin, token");

        assertThat(create("{\"name\":\"hook\",\"role\":\"read\"}").detail()).contains("revoke it first");
        assertThat(call("DELETE", "/v1/tokens/hook", ADMINS, "").status()).isEqualTo(200);
        assertThat(failover("orders", token)).isEqualTo(401);
        assertThat(call("DELETE", "/v1/tokens/hook", ADMINS, "").status()).isEqualTo(404);
    }

    /** The token stays in their files, so the operator need not edit each node. */
    @Test
    void when_a_token_of_the_tokens_files_is_revoked_then_all_nodes_reject_it() {
        assertThat(call("DELETE", "/v1/tokens/admin", ADMINS, "").detail())
                .contains("the only token that can always create others");
        create("{\"name\":\"soon\",\"role\":\"admin\",\"expiresIn\":\"1h\"}");
        assertThat(call("DELETE", "/v1/tokens/admin", ADMINS, "").status()).isEqualTo(409);
        String second = create("{\"name\":\"alice\",\"role\":\"admin\"}")
                .json()
                .path("token")
                .asText();
        assertThat(create("{\"name\":\"admin\",\"role\":\"read\"}").detail()).contains("choose another name");

        assertThat(call("DELETE", "/v1/tokens/admin", second, "").status()).isEqualTo(200);
        assertThat(call("GET", "/v1/tokens", ADMINS, "").status()).isEqualTo(401);
        assertThat(call("GET", "/v1/tokens", second, "").json().findValuesAsText("name"))
                .containsExactly("alice", "soon");
        Token rotated = new Token(Role.ADMIN, SecretHash.ofGenerated("new"));
        node.tokensFile = new Tokens(Map.of("admin", rotated), Map.of());
        assertThat(call("GET", "/v1/tokens", "admin.new", "").status()).isEqualTo(200);
    }

    @Test
    void when_the_state_has_an_admin_that_is_limited_to_clusters_then_it_cannot_log_in() {
        String hash = SecretHash.ofGenerated("secret").toString();
        node.commit(new Command.CreateToken(new AccessToken("team", "admin", List.of("orders"), hash, "", 0, 0)));

        assertThat(call("GET", "/v1/tokens", "team.secret", "").status()).isEqualTo(401);
        assertThat(call("DELETE", "/v1/tokens/team", ADMINS, "").status()).isEqualTo(200);
    }

    /** The token may have been revoked meanwhile. */
    @Test
    void when_a_node_was_cut_off_then_it_writes_nothing_until_it_knows_who_is_revoked() {
        node.log.loseLeader(Duration.ofMinutes(1));
        assertThat(failover("orders", ADMINS)).isEqualTo(503);
        assertThat(node.state.machine().state().clusters().all()).isEmpty();
        node.log.becomeLeader();
        assertThat(failover("orders", ADMINS)).isEqualTo(200);
    }

    @Test
    void when_a_token_has_expired_then_the_response_says_so() {
        String token = create("{\"name\":\"hook\",\"role\":\"write\",\"expiresIn\":\"1h\"}")
                .json()
                .path("token")
                .asText();
        ahead = Duration.ofMinutes(59);
        assertThat(failover("orders", token)).isEqualTo(200);
        ahead = Duration.ofMinutes(61);
        assertThat(failover("orders", token)).isEqualTo(401);
        assertThat(call("GET", "/v1/clusters", token, "").detail()).contains("the token hook expired at 20");
    }

    @Test
    void when_the_request_is_invalid_then_nothing_is_created() {
        for (String wrong : new String[] {
            "\"name\":\"a b\",\"role\":\"read\"",
            "\"name\":\"a\",\"role\":\"root\"",
            "\"name\":\"a\",\"role\":\"admin\",\"clusters\":[\"orders\"]",
            "\"name\":\"a\",\"role\":\"write\",\"clusters\":[]",
            "\"name\":\"a\",\"role\":\"write\",\"clusters\":\"orders\"",
            "\"name\":\"a\",\"role\":\"write\",\"clusters\":[\"*\"]",
            "\"name\":\"a\",\"role\":\"write\",\"expiresIn\":\"soon\"",
            "\"name\":\"a\",\"role\":\"write\",\"expiresIn\":\"0s\"",
            "\"name\":\"a\",\"role\":\"write\",\"hash\":\"secret\""
        }) {
            assertThat(create("{" + wrong + "}").status()).as(wrong).isEqualTo(400);
        }
        assertThat(node.state.machine().state().tokens().byName()).isEmpty();
    }

    @Test
    void when_the_group_is_restored_then_old_tokens_pass_only_health_checks_until_they_are_confirmed() {
        String hook = create("{\"name\":\"hook\",\"role\":\"write\"}")
                .json()
                .path("token")
                .asText();
        assertThat(failover("orders", hook)).isEqualTo(200);
        String hash = SecretHash.ofGenerated("new").toString();
        AccessToken admin = new AccessToken("restore-1", "admin", List.of(), hash, "", System.currentTimeMillis(), 0);
        node.state.machine().restore(node.state.machine().snapshotOfNextEpoch(7, 0, admin, List.of()));
        node.delivery.open();
        String fresh = "restore-1.new";

        for (String token : List.of(hook, ADMINS)) {
            assertThat(call("GET", "/v1/clusters", token, "").detail()).contains("heliograph token confirm");
            assertThat(failover("users", token)).isEqualTo(401);
            assertThat(call("POST", "/v1/tokens/admin/confirm", token, "").status())
                    .isEqualTo(401);
            assertThat(call("GET", "/health/master/orders/127.0.0.1:3306", token, "")
                            .status())
                    .isEqualTo(200);
            assertThat(call("GET", "/health/replica/orders/127.0.0.1:3306", token, "")
                            .status())
                    .isEqualTo(404);
        }
        assertThat(call("GET", "/health/master/orders/127.0.0.1:3306", "hook.wrong", "")
                        .status())
                .isEqualTo(401);
        assertThat(call("GET", "/v1/tokens", fresh, "").json().findValuesAsText("suspended"))
                .containsExactly("true", "true", "false");
        assertThat(call("DELETE", "/v1/tokens/restore-1", fresh, "").status())
                .as("a suspended administrator cannot take over")
                .isEqualTo(409);

        assertThat(call("POST", "/v1/tokens/hook/confirm", fresh, "").status()).isEqualTo(200);
        assertThat(failover("users", hook)).isEqualTo(200);
        assertThat(failover("users", ADMINS)).isEqualTo(401);
        assertThat(call("POST", "/v1/tokens/admin/confirm", fresh, "").status()).isEqualTo(200);
        assertThat(failover("users", ADMINS)).isEqualTo(200);
    }

    @Test
    void when_a_token_is_added_to_the_file_after_a_restore_then_it_needs_no_confirmation() {
        node.state
                .machine()
                .restore(node.state.machine().snapshotOfNextEpoch(7, 0, StateMachineFixture.RESTORE_ADMIN, List.of()));
        Token undated = new Token(Role.ADMIN, SecretHash.parse("sha256$AAAAAAAAAAAAAAAAAAAAAA$" + UNDATED_HASH));

        node.tokensFile = new Tokens(Map.of("admin", ADMIN, "undated", undated), Map.of());

        assertThat(call("GET", "/v1/tokens", ADMINS, "").status()).isEqualTo(200);
        assertThat(call("GET", "/v1/tokens", "undated.secret", "").detail()).contains("is suspended");
    }
}
