package io.heliograph.core.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.heliograph.core.auth.Tokens.Token;
import io.heliograph.core.fakes.FakeClock;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Authentication by token, password and certificate, and its limits. */
@Tag("ci")
class AuthenticatorTest {

    private static final String HERE = "192.0.2.7";
    private static final Token ALICE = new Token(Role.WRITE, SecretHash.ofGenerated("s3cret"));
    private static final Token OLD = new Token(Role.ADMIN, SecretHash.ofPassword("a long password", 1_000));

    private final FakeClock clock = new FakeClock();
    private Tokens tokens = new Tokens(
            Map.of("alice", ALICE, "old", OLD),
            Map.of("CN=deploy,O=Example", new Caller("deploy", Role.READ, "certificate")));
    private final Authenticator authenticator = Authenticator.requiring(() -> tokens, clock);

    private static String basic(String pair) {
        return "Basic " + Base64.getEncoder().encodeToString(pair.getBytes(StandardCharsets.UTF_8));
    }

    private Caller identify(@Nullable String header, @Nullable String subject, String address) throws AuthException {
        return authenticator.authenticate(header, subject, address, false).caller();
    }

    private AuthException rejected(@Nullable String header, String address) {
        AuthException failure = catchThrowableOfType(AuthException.class, () -> identify(header, null, address));
        assertThat(failure).as("authenticated with " + header).isNotNull();
        return failure;
    }

    @Test
    void when_authentication_is_disabled_then_every_caller_is_admin() throws Exception {
        assertThat(Authenticator.open().authenticate(null, null, HERE, false).caller())
                .isEqualTo(new Caller("anonymous", Role.ADMIN, "open"));
        assertThat(Authenticator.open().isRequired()).isFalse();
    }

    @Test
    void when_the_token_is_valid_then_the_caller_is_authenticated() throws Exception {
        Caller alice = new Caller("alice", Role.WRITE, "token");
        assertThat(identify("Bearer alice.s3cret", null, HERE)).isEqualTo(alice);
        assertThat(identify("bearer  alice.s3cret", null, HERE)).isEqualTo(alice);
    }

    @Test
    void when_name_and_password_are_valid_then_the_caller_is_authenticated() throws Exception {
        assertThat(identify(basic("alice:s3cret"), null, HERE)).isEqualTo(new Caller("alice", Role.WRITE, "basic"));
        assertThat(identify(basic("alice:alice.s3cret"), null, HERE).name()).isEqualTo("alice");
        for (int i = 0; i < 2; i++) {
            assertThat(identify(basic("old:a long password"), null, HERE).role())
                    .isEqualTo(Role.ADMIN);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "Bearer alice.s3crets",
                "Bearer alice.",
                "Bearer alice",
                "Bearer .s3cret",
                "Bearer bob.s3cret",
                "Bearer",
                "",
                "alice.s3cret",
                "Basic !!!",
                "Basic YWxpY2U=",
                "Digest alice.s3cret",
                "Bearer alice.s3cret extra"
            })
    void when_the_token_is_wrong_then_it_is_rejected_and_the_error_does_not_contain_it(String header) {
        AuthException failure = rejected(header, HERE);
        assertThat(failure.kind()).isEqualTo(AuthException.Kind.UNKNOWN);
        assertThat(failure).hasMessage("unknown token: check for a typing error, or whether the token was revoked");
    }

    @Test
    void when_there_are_no_credentials_then_the_error_says_what_to_send() {
        assertThat(rejected(null, HERE))
                .hasMessage("authentication required: send a token in the Authorization header, as 'Bearer …'");
    }

    @Test
    void when_the_subject_of_a_certificate_is_known_then_the_caller_is_authenticated() throws Exception {
        assertThat(identify(null, "CN=deploy,O=Example", HERE))
                .isEqualTo(new Caller("deploy", Role.READ, "certificate"));
        assertThat(catchThrowableOfType(AuthException.class, () -> identify(null, "CN=other", HERE)))
                .hasMessage("the certificate of CN=other is not in the tokens file");
    }

    @Test
    void when_a_token_is_revoked_or_changed_then_its_cached_login_is_invalid() throws Exception {
        assertThat(identify("Bearer alice.s3cret", null, HERE).role()).isEqualTo(Role.WRITE);
        tokens = new Tokens(Map.of("alice", new Token(Role.READ, ALICE.hash())), Map.of());
        assertThat(identify("Bearer alice.s3cret", null, HERE).role()).isEqualTo(Role.READ);
        tokens = new Tokens(Map.of("alice", new Token(Role.READ, SecretHash.ofGenerated("another"))), Map.of());
        rejected("Bearer alice.s3cret", HERE);
        tokens = Tokens.NONE;
        rejected("Bearer alice.another", HERE);
    }

    @Test
    void when_a_token_or_certificate_changes_then_an_authenticated_caller_becomes_invalid() throws Exception {
        AuthenticatedCaller token = authenticator.authenticate("Bearer alice.s3cret", null, HERE, false);
        AuthenticatedCaller again = authenticator.authenticate("Bearer alice.s3cret", null, HERE, false);
        AuthenticatedCaller certificate = authenticator.authenticate(null, "CN=deploy,O=Example", HERE, false);
        Tokens before = tokens;
        for (Tokens changed : List.of(
                Tokens.NONE,
                new Tokens(
                        Map.of("alice", new Token(Role.READ, ALICE.hash())),
                        Map.of("CN=deploy,O=Example", new Caller("deploy", Role.WRITE, "certificate"))),
                new Tokens(Map.of("alice", new Token(Role.WRITE, SecretHash.ofGenerated("s3cret"))), Map.of()))) {
            for (AuthenticatedCaller each : List.of(token, again, certificate)) {
                tokens = before;
                assertThat(each.isValid().getAsBoolean()).isTrue();
                tokens = changed;
                assertThat(each.isValid().getAsBoolean())
                        .as(each + " " + changed)
                        .isFalse();
            }
        }
        assertThat(Authenticator.open()
                        .authenticate(null, null, HERE, false)
                        .isValid()
                        .getAsBoolean())
                .isTrue();
    }

    @Test
    void when_too_many_logins_of_an_address_fail_then_only_this_address_must_wait() throws Exception {
        assertThat(identify("Bearer alice.s3cret", null, HERE).name()).isEqualTo("alice");
        for (int i = 0; i < AddressLimiter.MAX_FAILURES; i++) {
            assertThat(rejected("Bearer alice.guess" + i, HERE).kind()).isEqualTo(AuthException.Kind.UNKNOWN);
        }
        AuthException failure = rejected(basic("old:a long password"), HERE);
        assertThat(failure.kind()).isEqualTo(AuthException.Kind.TOO_MANY);
        assertThat(failure.retryAfter()).isEqualTo(Duration.ofMinutes(1));
        assertThat(identify("Bearer alice.s3cret", null, HERE).name())
                .as("a cached login still works after failures of the same address")
                .isEqualTo("alice");
        assertThat(identify(basic("old:a long password"), null, "192.0.2.8").name())
                .isEqualTo("old");

        clock.advance(Duration.ofMinutes(1));
        assertThat(identify(basic("old:a long password"), null, HERE).name()).isEqualTo("old");
        assertThat(rejected("Bearer alice.guess", HERE).kind()).isEqualTo(AuthException.Kind.UNKNOWN);
    }

    @Test
    void when_an_address_has_too_many_failures_then_a_generated_token_still_works() throws Exception {
        for (int i = 0; i <= AddressLimiter.MAX_FAILURES; i++) {
            rejected("Bearer alice.guess" + i, HERE);
        }
        assertThat(rejected("Bearer alice.guess", HERE).kind()).isEqualTo(AuthException.Kind.TOO_MANY);
        assertThat(identify("Bearer alice.s3cret", null, HERE).name()).isEqualTo("alice");
    }

    @Test
    void when_many_passwords_are_guessed_at_once_then_at_most_the_limit_is_checked() throws Exception {
        Token costly = new Token(Role.ADMIN, SecretHash.ofPassword("a long password", 30_000));
        tokens = new Tokens(Map.of("old", costly), Map.of());
        ExecutorService threads = Executors.newFixedThreadPool(40);
        try {
            List<Callable<AuthException>> guesses =
                    Collections.nCopies(40, () -> rejected(basic("old:guess " + UUID.randomUUID()), HERE));
            List<AuthException.Kind> kinds = new ArrayList<>();
            for (Future<AuthException> each : threads.invokeAll(guesses)) {
                kinds.add(each.get().kind());
            }
            assertThat(kinds)
                    .filteredOn(kind -> kind == AuthException.Kind.UNKNOWN)
                    .hasSizeBetween(1, AddressLimiter.MAX_FAILURES);
        } finally {
            threads.shutdownNow();
        }
        tokens = new Tokens(Map.of("old", OLD), Map.of());
        assertThat(identify(basic("old:a long password"), null, "192.0.2.9").name())
                .isEqualTo("old");
    }

    @Test
    void when_many_requests_send_the_same_valid_password_at_once_then_all_are_authenticated() throws Exception {
        Token costly = new Token(Role.ADMIN, SecretHash.ofPassword("a long password", 300_000));
        tokens = new Tokens(Map.of("old", costly), Map.of());
        int callers = 30;
        CyclicBarrier together = new CyclicBarrier(callers);
        ExecutorService threads = Executors.newFixedThreadPool(callers);
        try {
            List<Callable<String>> calls = Collections.nCopies(callers, () -> {
                together.await();
                return identify(basic("old:a long password"), null, HERE).name();
            });
            for (Future<String> each : threads.invokeAll(calls)) {
                assertThat(each.get()).isEqualTo("old");
            }
        } finally {
            threads.shutdownNow();
        }
    }

    @Test
    void when_passwords_are_valid_then_they_do_not_count_as_failures() throws Exception {
        for (int i = 0; i < 3 * AddressLimiter.MAX_FAILURES; i++) {
            tokens = new Tokens(Map.of("old", new Token(i % 2 == 0 ? Role.READ : Role.ADMIN, OLD.hash())), Map.of());
            assertThat(identify(basic("old:a long password"), null, HERE).name())
                    .isEqualTo("old");
        }
    }

    @Test
    void when_a_password_starts_with_the_token_name_then_it_is_valid() throws Exception {
        tokens = new Tokens(
                Map.of("ops", new Token(Role.READ, SecretHash.ofPassword("ops.a password", 1_000))), Map.of());
        assertThat(identify(basic("ops:ops.a password"), null, HERE).name()).isEqualTo("ops");
    }

    @Test
    void when_the_clock_is_set_back_then_no_address_waits_longer_than_a_minute() {
        for (int i = 0; i <= AddressLimiter.MAX_FAILURES; i++) {
            rejected("Bearer alice.guess" + i, HERE);
        }
        clock.advance(Duration.ofHours(-1));
        assertThat(rejected("Bearer alice.guess", HERE).kind()).isEqualTo(AuthException.Kind.UNKNOWN);
    }

    @ParameterizedTest
    @CsvSource({
        "READ, READ, true",
        "READ, WRITE, false",
        "READ, ADMIN, false",
        "WRITE, READ, true",
        "WRITE, WRITE, true",
        "WRITE, ADMIN, false",
        "ADMIN, READ, true",
        "ADMIN, WRITE, true",
        "ADMIN, ADMIN, true",
    })
    void when_a_role_is_given_then_it_includes_these(Role role, Role needed, boolean allowed) {
        Caller caller = new Caller("x", role, "token");
        AuthException failure = catchThrowableOfType(AuthException.class, () -> Authenticator.require(caller, needed));
        assertThat(failure == null).isEqualTo(allowed);
        if (failure != null) {
            assertThat(failure.kind()).isEqualTo(AuthException.Kind.FORBIDDEN);
            assertThat(failure).hasMessage("x has the role " + role.word() + "; this needs " + needed.word());
        }
    }

    @Test
    void when_credentials_are_rejected_then_they_are_counted_but_valid_and_missing_ones_are_not() throws Exception {
        identify("Bearer alice.s3cret", null, HERE);
        rejected(null, HERE);
        assertThat(authenticator.rejectedLogins()).isZero();

        rejected("Bearer alice.guessed", HERE);
        assertThat(catchThrowableOfType(AuthException.class, () -> identify(null, "CN=unknown", HERE)))
                .isNotNull();
        tokens = new Tokens(Map.of("alice", new Token(Role.WRITE, ALICE.hash(), List.of(), clock.millis())), Map.of());
        assertThat(rejected("Bearer alice.s3cret", HERE)).hasMessageContaining("expired");
        tokens = Tokens.NONE;
        rejected("Bearer alice.s3cret", HERE);

        assertThat(authenticator.rejectedLogins()).isEqualTo(4);
    }
}
