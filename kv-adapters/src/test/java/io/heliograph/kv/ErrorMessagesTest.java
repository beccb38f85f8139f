package io.heliograph.kv;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.nio.file.AccessDeniedException;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

class ErrorMessagesTest {

    @Test
    void when_causes_repeat_a_message_then_it_appears_once() {
        IOException root = new IOException("Connection refused");
        RuntimeException failure =
                new RuntimeException("cannot connect", new RuntimeException("x: Connection refused", root));

        assertThat(ErrorMessages.oneLine(failure)).isEqualTo("cannot connect: x: Connection refused");
    }

    @Test
    void when_there_is_no_message_then_the_exception_type_is_put_into_words() {
        assertThat(ErrorMessages.oneLine(new ClosedChannelException())).isEqualTo("closed channel");
    }

    @Test
    void when_text_is_long_or_has_several_lines_then_one_short_line_remains() {
        assertThat(ErrorMessages.oneLine("a\r\n\tb\u0000c")).isEqualTo("a b c");
        assertThat(ErrorMessages.oneLine("x".repeat(1000))).hasSize(400).endsWith("…");
    }

    @Test
    void when_an_exception_only_wraps_another_or_names_a_file_then_no_class_is_named() {
        assertThat(ErrorMessages.oneLine(new CompletionException(new IOException("timed out"))))
                .isEqualTo("timed out");
        assertThat(ErrorMessages.oneLine(new AccessDeniedException("/etc/x"))).isEqualTo("access denied: /etc/x");
    }
}
