package io.heliograph.core.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("ci")
class SecretHashTest {

    @Test
    void when_a_secret_is_generated_then_it_is_unique_and_only_it_matches_its_hash() {
        String secret = SecretHash.generate();
        SecretHash hash = SecretHash.ofGenerated(secret);
        assertThat(secret).matches("[A-Za-z0-9_-]{43}");
        assertThat(SecretHash.generate()).isNotEqualTo(secret);
        assertThat(hash.matches(secret)).isTrue();
        assertThat(hash.matches(secret + "x")).isFalse();
        assertThat(hash.matches("")).isFalse();
        assertThat(hash.toString()).doesNotContain(secret);
        assertThat(SecretHash.ofGenerated(secret).toString()).as("salted").isNotEqualTo(hash.toString());
    }

    @Test
    void when_a_hash_is_written_and_read_then_it_still_matches() {
        assertThat(SecretHash.parse(SecretHash.ofGenerated("abc").toString()).matches("abc"))
                .isTrue();
        SecretHash password = SecretHash.ofPassword("correct horse", 1_000);
        SecretHash read = SecretHash.parse(password.toString());
        assertThat(read.matches("correct horse")).isTrue();
        assertThat(read.matches("correct hors")).isFalse();
        assertThat(read.isSlow()).isTrue();
    }

    @Test
    void when_a_password_is_hashed_then_it_takes_as_many_rounds_as_it_should() {
        assertThat(SecretHash.ofPassword("correct horse").toString()).startsWith("pbkdf2-sha256$600000$");
    }

    /** The hash was created by Python's hashlib.pbkdf2_hmac. */
    @Test
    void when_another_implementation_made_the_hash_then_it_matches() {
        SecretHash hash =
                SecretHash.parse("pbkdf2-sha256$4096$TmFDbC1hbmQ$FxdfY3libtTCqG6ZmeKElJlkvmS1VEo9b7lExcT3snw");
        assertThat(hash.matches("Password")).isTrue();
        assertThat(hash.matches("password")).isFalse();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "secret",
                "sha256$",
                "sha256$AAAAAAAAAAAAAAAA",
                "sha256$AAAA$AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA",
                "sha256$AAAAAAAAAAAAAAAA$AAAA",
                "sha256$!!!!!!!!!!!!!!!!$AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA",
                "md5$AAAAAAAAAAAAAAAA$AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA",
                "pbkdf2-sha256$0$AAAAAAAAAAAAAAAA$AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA",
                "pbkdf2-sha256$99999999999$AAAAAAAAAAAAAAAA$AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA",
                "pbkdf2-sha256$10000001$AAAAAAAAAAAAAAAA$AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"
            })
    void when_a_hash_is_malformed_then_the_error_does_not_contain_it(String text) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> SecretHash.parse(text))
                .withMessage("is not a hash written by 'heliograph token create'");
    }
}
