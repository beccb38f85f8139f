package io.heliograph.fsm;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.AccessToken;
import io.heliograph.command.Command.CreateToken;
import io.heliograph.command.Command.RevokeToken;
import io.heliograph.fsm.CommandResult.Reason;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Who may call the HTTP API. */
class StateMachineTokensTest {

    private final Machine m = new Machine();

    private static CreateToken create(String name, String hash, long createdAt, long expiresAt) {
        return new CreateToken(new AccessToken(name, "write", List.of(), hash, "alice", createdAt, expiresAt));
    }

    private AccessTokens tokens() {
        return m.machine.state().tokens();
    }

    @Test
    void when_a_name_is_in_use_then_only_the_same_token_is_accepted() {
        assertThat(m.done(create("hook", "a", 1, 0)).changed()).isTrue();
        assertThat(m.done(create("hook", "a", 2, 0)).changed()).isFalse();
        assertThat(m.refused(create("hook", "b", 3, 0)).reason()).isEqualTo(Reason.TOKEN_REFUSED);
        assertThat(tokens().byName().get("hook").createdAt()).isEqualTo(1);

        m.done(new RevokeToken("hook", List.of(), List.of()));
        assertThat(tokens().byName()).isEmpty();
        assertThat(m.refused(new RevokeToken("hook", List.of(), List.of())).reason())
                .isEqualTo(Reason.UNKNOWN_TOKEN);
        assertThat(m.done(create("hook", "b", 4, 0)).changed()).isTrue();
    }

    @Test
    void when_the_same_secret_gets_other_rights_then_it_is_refused() {
        m.done(create("hook", "a", 1, 0));
        AccessToken limited = new AccessToken("hook", "write", List.of("orders"), "a", "alice", 1, 0);
        assertThat(m.refused(new CreateToken(limited)).reason()).isEqualTo(Reason.TOKEN_REFUSED);
        assertThat(m.refused(create("hook", "a", 1, 9)).reason()).isEqualTo(Reason.TOKEN_REFUSED);
    }

    @Test
    void when_there_are_too_many_tokens_then_expired_ones_make_room() {
        m.done(create("old", "a", 0, 5));
        for (int i = 1; i < AccessTokens.MAX; i++) {
            m.done(create("t" + i, "b", 0, 0));
        }
        m.done(create("new", "c", 5, 0));
        assertThat(tokens().byName()).hasSize(AccessTokens.MAX).doesNotContainKey("old");
        assertThat(m.refused(create("another", "c", 5, 0)).message()).contains("1000 tokens");
    }

    @Test
    void when_a_token_of_a_file_is_revoked_then_its_hash_is_remembered() {
        assertThat(m.done(new RevokeToken("admin", List.of("a"), List.of())).changed())
                .isTrue();
        assertThat(m.done(new RevokeToken("admin", List.of("a"), List.of())).changed())
                .isFalse();
        assertThat(tokens().revoked()).containsExactly("a");
    }

    /** At the same time, on two nodes. */
    @Test
    void when_two_administrators_revoke_each_other_then_one_of_them_stays() {
        m.done(create("alice", "a", 1, 0));
        m.done(create("bob", "b", 1, 0));
        m.done(new RevokeToken("admin", List.of("file"), List.of("a", "b")));

        m.done(new RevokeToken("alice", List.of(), List.of("b")));
        assertThat(m.refused(new RevokeToken("bob", List.of(), List.of("a"))).message())
                .contains("the only token");
        assertThat(tokens().byName()).containsOnlyKeys("bob");
        assertThat(m.refused(new RevokeToken("bob", List.of(), List.of("file"))).reason())
                .isEqualTo(Reason.TOKEN_REFUSED);
    }
}
