package io.heliograph.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.heliograph.testing.Patience;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SecretFileTest {

    private static final Duration SOON = Patience.seconds(20);

    @TempDir
    private Path directory;

    @Tag("ci")
    @Test
    void when_the_file_changes_then_the_new_secret_is_read_and_an_empty_or_missing_file_changes_nothing()
            throws IOException {
        Path file = Files.writeString(directory.resolve("token"), " first\n");
        // some file systems give two writes within milliseconds the same time
        Files.setLastModifiedTime(file, FileTime.fromMillis(0));
        SecretFile secret = SecretFile.open(file);
        assertThat(secret.get()).isEqualTo("first");

        Files.writeString(file, "second");
        await().atMost(SOON).until(secret::get, "second"::equals);

        Files.writeString(file, "");
        await().during(Duration.ofSeconds(2)).atMost(SOON).until(secret::get, "second"::equals);
        Files.delete(file);
        await().during(Duration.ofSeconds(2)).atMost(SOON).until(secret::get, "second"::equals);

        Files.writeString(file, "third");
        await().atMost(SOON).until(secret::get, "third"::equals);
        assertThat(secret.toString()).doesNotContain("third");
    }

    @Test
    void when_the_file_is_missing_or_invalid_at_the_first_read_then_it_is_rejected() throws IOException {
        Path empty = Files.writeString(directory.resolve("empty"), "\n");

        assertThatThrownBy(() -> SecretFile.open(directory.resolve("nosuch"))).isInstanceOf(IOException.class);
        assertThatThrownBy(() -> SecretFile.open(empty)).hasMessageContaining("is empty");
        for (String bad : List.of("two words", "a\nb", "s3cr\u00e9t")) {
            Path file = Files.writeString(directory.resolve("bad"), bad);
            assertThatThrownBy(() -> SecretFile.open(file))
                    .hasMessageContaining("printable ASCII")
                    .hasMessageNotContaining(bad);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"\uFEFFs3cret", "s3cret\r\n", "\uFEFFs3cret \t\r\n\r\n", "\n s3cret"})
    void when_an_editor_has_saved_the_file_then_the_secret_is_that_of_a_clean_one(String text) throws IOException {
        Path file = Files.writeString(directory.resolve("secret"), text);

        assertThat(SecretFile.open(file).get()).isEqualTo("s3cret");
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-16", "UTF-16LE", "ISO-8859-1"})
    void when_the_file_has_another_encoding_then_the_error_names_the_cause(String encoding) throws IOException {
        String secret = encoding.startsWith("UTF") ? "s3cret" : "s3cr\u00e9t";
        Path file = Files.writeString(directory.resolve("secret"), secret, Charset.forName(encoding));

        assertThatThrownBy(() -> SecretFile.read(file)).hasMessage("cannot read " + file + ": it is not UTF-8 text");
    }
}
